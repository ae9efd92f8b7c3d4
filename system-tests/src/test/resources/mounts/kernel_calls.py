"""System calls that Java lacks, on two mounts of one volume: kernel_calls.py CHECK FIRST SECOND. MountCommandTest runs it."""

import ctypes
import errno
import fcntl
import mmap
import os
import struct
import sys
import tempfile
import time

check, first, second = sys.argv[1:]
a, b = f"{first}/{check}", f"{second}/{check}"


def write(path, data, mode="wb"):
    with open(path, mode) as file:
        file.write(data)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as e:
        return e.errno
    return 0


def sendfile():
    """Neither sendfile nor RWF_APPEND asks for the size."""
    expected = b""
    write(a, expected)
    for turn in range(8):
        read(b)
        expected += b"line %d\n" % turn
        write(a, b"line %d\n" % turn, "ab")
        fd = os.open(b, os.O_RDWR)
        if turn % 2:
            os.pwritev(fd, [b"appended\n"], 0, os.RWF_APPEND)
            expected += b"appended\n"
        with tempfile.TemporaryFile() as copy:
            os.sendfile(copy.fileno(), fd, 0, 1000)
            assert os.pread(copy.fileno(), 1000, 0) == expected, turn
        os.close(fd)
    assert read(a) == expected


def follow():
    """The reads of a file that is changing bypass the page cache, and agree with its mappings."""
    write(a, b"first\n")
    with open(b, "rb", buffering=0) as reader, mmap.mmap(reader.fileno(), 0, prot=mmap.PROT_READ) as mapping:
        assert reader.read(100) == b"first\n"
        with open(b, "r+b", buffering=0) as file, mmap.mmap(file.fileno(), 0) as writable:
            assert file.read(100) == b"first\n"
            writable[:1] = b"F"
            assert os.pread(reader.fileno(), 100, 0) == b"First\n"
            os.pwrite(file.fileno(), b"I", 1)
        assert mapping[:] == b"FIrst\n"


def exclusive():
    """The second mount knows each name, which the first then removes."""
    creations = {
        "file": lambda path: os.close(os.open(path, os.O_CREAT | os.O_EXCL)),
        "directory": os.mkdir,
        "link": lambda path: os.symlink("target", path),
        "fifo": os.mkfifo,
    }
    for kind, create in creations.items():
        create(a + kind)
        os.lstat(b + kind)
        (os.rmdir if kind == "directory" else os.unlink)(a + kind)
        create(b + kind)
        assert error_of(create, a + kind) == errno.EEXIST


def direct():
    """The cluster refuses a write beyond the largest size of a file, and the next write reports that."""
    block = mmap.mmap(-1, 4096)
    fd = os.open(a, os.O_RDWR | os.O_CREAT | os.O_DIRECT)
    os.pwrite(fd, block, 0)
    os.fsync(fd)
    for has_true_size in (True, False):
        os.pwrite(fd, block, 1 << 50)
        # It waits for the commit, and leaves the error to the descriptor.
        os.chmod(a, 0o600)
        if has_true_size:
            with open(b, "r+b") as other:
                other.seek(8192)
                other.write(b"B" * 8192)
        assert error_of(os.pwrite, fd, block, 1 << 20) == errno.EFBIG
        assert read(b)[8192:] == b"B" * 8192
        assert error_of(os.fsync, fd) == errno.EFBIG
    os.ftruncate(fd, 100)
    os.posix_fallocate(fd, 0, 200)
    os.close(fd)
    assert read(b) == bytes(200)


def locks():
    """Reads ahead delay the RELEASE of a closed file, whose address the next one gets."""
    write(a, b"")
    os.truncate(a, 32 << 20)
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    rival = os.open(b, os.O_RDWR)

    def lock_range(fd, waits):
        command = fcntl.F_OFD_SETLKW if waits else fcntl.F_OFD_SETLK
        fcntl.fcntl(fd, command, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 1, 0))

    def lock_file(fd, waits):
        fcntl.flock(fd, fcntl.LOCK_EX | (0 if waits else fcntl.LOCK_NB))

    for lock in (lock_file, lock_range) * 2:
        former = os.open(a, os.O_RDWR)
        lock(former, True)
        os.posix_fadvise(former, 0, 0, os.POSIX_FADV_DONTNEED)
        for offset in range(0, 32 << 20, 2 << 20):
            os.posix_fadvise(former, offset, 1 << 20, os.POSIX_FADV_WILLNEED)
        os.close(former)
        holder = os.open(a, os.O_RDWR)
        lock(holder, True)
        for offset in range(0, 32 << 20, 2 << 20):
            os.pread(holder, 1, offset)
            assert error_of(lock, rival, False) == errno.EAGAIN
        os.close(holder)
    lock_file(rival, True)
    lock_range(rival, True)


def idmapped():
    """What a container runtime does for a pod with hostUsers: false. Linux before 6.12 cannot."""
    if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 12):
        return
    libc = ctypes.CDLL(None, use_errno=True)
    new_user_namespace, open_tree, mount_setattr = 0x10000000, 428, 442
    ready, done = os.pipe()
    child = os.fork()
    if child == 0:
        libc.unshare(new_user_namespace)
        os.write(done, b".")
        time.sleep(600)
        os._exit(0)
    os.read(ready, 1)
    try:
        for name in ("uid_map", "gid_map"):
            write(f"/proc/{child}/{name}", b"1000 0 1")
        namespace = os.open(f"/proc/{child}/ns/user", os.O_RDONLY)
    finally:
        os.kill(child, 9)
    tree = libc.syscall(open_tree, -100, first.encode(), 1)
    attributes = struct.pack("QQQQ", 0x100000, 0, 0, namespace)
    assert libc.syscall(mount_setattr, tree, b"", 0x1000, attributes, 32) == 0, os.strerror(ctypes.get_errno())
    os.chown(first, 1000, 1000)
    os.close(os.open(check, os.O_CREAT | os.O_WRONLY, dir_fd=tree))
    os.chown(first, 0, 0)
    assert (os.stat(check, dir_fd=tree).st_uid, os.stat(b).st_uid) == (0, 1000)


globals()[check]()
