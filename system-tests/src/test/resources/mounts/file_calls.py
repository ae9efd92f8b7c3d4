"""Links, exchanges, holes and copies: file_calls.py CHECK HERE THERE. THERE shows the directory HERE through another, shared mount."""

import ctypes
import errno
import os
import random
import shutil
import struct
import sys
import time
from collections.abc import Callable
from pathlib import Path

MIB = 1 << 20
RENAME_NOREPLACE, RENAME_EXCHANGE = 1, 2

check = sys.argv[1]
here, there = (Path(directory, check) for directory in sys.argv[2:])
libc = ctypes.CDLL(None, use_errno=True)
noise = random.Random(1).randbytes


def error_of(call: Callable[..., object], *arguments: object) -> int | None:
    try:
        call(*arguments)
    except OSError as e:
        return e.errno
    return 0


def publish() -> None:
    """An exclusive mount needs it before others look."""
    fd = os.open(here, os.O_RDONLY)
    os.fsync(fd)
    os.close(fd)


def expect(files: dict[str, bytes]) -> None:
    """Both mounts have these files, and no others."""
    publish()
    for root in (here, there):
        for name, data in files.items():
            assert (root / name).read_bytes() == data, root / name
        assert {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()} == set(files), root


def eventually(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def link() -> None:
    (here / "d").mkdir()
    one, two, three = here / "one", here / "d/two", here / "three"
    one.write_bytes(b"first")
    os.link(one, two)
    os.link(two, three)
    assert {(path.stat().st_ino, path.stat().st_nlink) for path in (one, two, three)} == {(one.stat().st_ino, 3)}
    assert error_of(os.link, one, two) == errno.EEXIST
    assert error_of(os.link, here / "d", here / "e") == errno.EPERM
    assert error_of(os.link, one, here / ("n" * 256)) == errno.ENAMETOOLONG
    expect({"one": b"first", "d/two": b"first", "three": b"first"})

    large = noise(200_000)
    two.write_bytes(large)
    three.chmod(0o604)
    # Two names of one file: POSIX says that both stay.
    one.rename(three)
    expect({"one": large, "d/two": large, "three": large})
    assert (there / "one").stat().st_mode == one.stat().st_mode == 0o100604
    assert (there / "one").samefile(there / "d/two")

    (here / "new").write_bytes(b"new")
    (here / "new").rename(three)
    with one.open("r+b", buffering=0) as file:
        one.unlink()
        assert os.fstat(file.fileno()).st_nlink == 1
        file.truncate(0)
        file.write(b"last")
        os.fsync(file.fileno())
        expect({"d/two": b"last", "three": b"new"})
        two.unlink()
        assert os.fstat(file.fileno()).st_nlink == 0
        assert os.pread(file.fileno(), 10, 0) == b"last"
    expect({"three": b"new"})


def tmpfile() -> None:
    """FUSE has O_TMPFILE from Linux 6.1 on."""
    if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 1):
        return
    descriptors = os.open("/proc/self/fd", os.O_RDONLY)

    def give_name(fd: int, name: str) -> None:
        os.link(str(fd), here / name, src_dir_fd=descriptors, follow_symlinks=True)

    named, dropped, hidden = (os.open(here, os.O_TMPFILE | os.O_RDWR | flag, 0o600) for flag in (0, 0, os.O_EXCL))
    data = noise(100_000)
    for fd in (named, dropped, hidden):
        os.write(fd, data)
        assert (os.fstat(fd).st_nlink, os.fstat(fd).st_mode) == (0, 0o100600)
    expect({})
    assert error_of(give_name, hidden, "hidden") == errno.ENOENT
    (here / "taken").write_bytes(b"taken")
    assert error_of(give_name, named, "taken") == errno.EEXIST
    give_name(named, "named")
    assert os.fstat(named).st_nlink == 1
    os.write(named, b"more")
    for fd in (named, dropped, hidden):
        os.close(fd)
    expect({"named": data + b"more", "taken": b"taken"})


def exchange() -> None:
    def swap(one: str, other: str, flags: int = RENAME_EXCHANGE) -> int:
        failed = libc.renameat2(-100, bytes(here / one), -100, bytes(here / other), flags)
        return ctypes.get_errno() if failed else 0

    files = {"a": b"a", "b": b"bb", "d/x": b"x", "e/sub/y": b"y"}
    for name, data in files.items():
        (here / name).parent.mkdir(parents=True, exist_ok=True)
        (here / name).write_bytes(data)
    expect(files)
    with (here / "a").open("ab") as file:
        assert swap("a", "b") == 0
        file.write(b"+")
    expect(files | {"a": b"bb", "b": b"a+"})
    assert swap("d", "e") == 0
    assert swap("a", "d/sub") == 0
    assert swap("b", "absent") == errno.ENOENT
    assert swap("d", "d/sub") == errno.EINVAL
    assert swap("a", "b", RENAME_EXCHANGE | RENAME_NOREPLACE) == errno.EINVAL
    publish()
    eventually(lambda: (there / "a").is_dir() and (there / "d/sub").is_file())
    expect({"a/y": b"y", "b": b"a+", "d/sub": b"bb", "e/x": b"x"})


def data_ranges(path: Path) -> list[tuple[int, int]]:
    """Returns the ranges in MiB."""
    fd = os.open(path, os.O_RDONLY)
    ranges, end = [], 0
    while error_of(os.lseek, fd, end, os.SEEK_DATA) != errno.ENXIO:
        start = os.lseek(fd, end, os.SEEK_DATA)
        end = os.lseek(fd, start, os.SEEK_HOLE)
        assert start % MIB == end % MIB == 0, (start, end)
        ranges.append((start // MIB, end // MIB))
    os.close(fd)
    return ranges


def seek() -> None:
    fd = os.open(here / "sparse", os.O_RDWR | os.O_CREAT)
    assert error_of(os.lseek, fd, 0, os.SEEK_HOLE) == errno.ENXIO
    os.ftruncate(fd, 8 * MIB)
    assert data_ranges(here / "sparse") == []
    os.pwrite(fd, noise(3 * MIB), MIB)
    os.pwrite(fd, noise(MIB), 7 * MIB)
    assert data_ranges(here / "sparse") == [(1, 4), (7, 8)]
    assert libc.fallocate(fd, 3, ctypes.c_long(2 * MIB), ctypes.c_long(MIB)) == 0
    assert data_ranges(here / "sparse") == [(1, 2), (3, 4), (7, 8)]
    assert (os.lseek(fd, 5, os.SEEK_HOLE), os.lseek(fd, MIB + 5, os.SEEK_DATA)) == (5, MIB + 5)
    for offset in (-1, 8 * MIB, 1 << 62):
        assert error_of(os.lseek, fd, offset, os.SEEK_DATA) == error_of(os.lseek, fd, offset, os.SEEK_HOLE) == errno.ENXIO
    os.close(fd)
    publish()
    assert data_ranges(there / "sparse") == [(1, 2), (3, 4), (7, 8)]


def copy() -> None:
    data = noise(MIB) + bytes(MIB) + noise(MIB)
    source, target = (os.open(here / name, os.O_RDWR | os.O_CREAT) for name in ("source", "target"))
    for offset in (0, 2 * MIB):
        os.pwrite(source, data[offset : offset + MIB], offset)
    os.write(target, b"former")
    assert os.pread(target, 10, 0) == b"former"
    assert os.copy_file_range(source, target, 1 << 62, 0, 0) == len(data)
    # A copy by the kernel would have filled the hole.
    assert data_ranges(here / "target") == [(0, 1), (2, 3)]
    assert os.copy_file_range(source, target, MIB, len(data), 0) == 0

    copied = bytearray(data)
    for fd, start, to, length in ((source, 7, 100, 10), (source, 3, 2 * MIB + 1, MIB + 11), (target, 1, 4 * MIB, 2 * MIB)):
        copied.extend(bytes(max(0, to - len(copied))))
        copied[to : to + length] = (data if fd == source else copied)[start : start + length]
        assert os.copy_file_range(fd, target, length, start, to) == length
        assert os.pread(target, 8 * MIB, 0) == copied, (start, to, length)
    assert error_of(os.copy_file_range, source, target, 2 * MIB, 0, 1 << 60) == errno.EFBIG
    os.pwrite(source, b"changed", 0)
    os.close(source)
    os.close(target)
    expect({"source": b"changed" + data[7:], "target": bytes(copied)})


def setuid() -> None:
    """A copy into a file clears its privileges, as a write does, unless the process has CAP_FSETID."""
    (here / "source").write_bytes(noise(2 * MIB))
    source, target = (os.open(here / name, os.O_RDWR | os.O_CREAT) for name in ("source", "target"))
    os.fchmod(target, 0o6755)
    assert libc.capset(struct.pack("Ii", 0x20080522, 0), bytes(24)) == 0
    assert os.copy_file_range(source, target, 2 * MIB, 0, 0) == 2 * MIB
    os.close(target)
    os.close(source)
    publish()
    assert (there / "target").stat().st_mode == 0o100755
    eventually(lambda: (here / "target").stat().st_mode == 0o100755)


here.mkdir()
try:
    globals()[check]()
finally:
    shutil.rmtree(here)
os.fsync(os.open(here.parent, os.O_RDONLY))
