// Lets up to three directories of a process run out of space at a chosen write. damage.sh preloads it, and FillingDisks.java controls it.
// A small file system would not do: it fails only the writes that need more space than any write before them.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#define DISKS 3
#define REAL(name) \
    static typeof(name) *real; \
    if (!real) real = dlsym(RTLD_NEXT, #name)

static struct disk {
    char root[PATH_MAX], counted[PATH_MAX];
    _Atomic int is_limited, writes_left;
} disks[DISKS];

// Allows so many writes to paths that begin with `counted`. The next one fails, and so do all later writes below `root`.
void limit_disk(int number, const char *root, const char *counted, int writes) {
    struct disk *disk = &disks[number];
    snprintf(disk->root, PATH_MAX, "%s", root);
    snprintf(disk->counted, PATH_MAX, "%s", counted);
    disk->writes_left = writes;
    disk->is_limited = 1;
}

// Returns how many writes were still allowed; negative if the disk was full.
int free_disk(int number) {
    disks[number].is_limited = 0;
    return disks[number].writes_left;
}

static int is_full(const char *path, int writes) {
    for (struct disk *disk = disks; disk < disks + DISKS; disk++) {
        if (disk->is_limited && strstr(path, disk->root) == path) {
            return (disk->writes_left -= strstr(path, disk->counted) == path ? writes : 0) < 0;
        }
    }
    return 0;
}

static int refuses(int fd) {
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, PATH_MAX - 1) < 0 || !is_full(path, 1)) return 0;
    errno = ENOSPC;
    return 1;
}

ssize_t write(int fd, const void *bytes, size_t count) {
    REAL(write);
    return refuses(fd) ? -1 : real(fd, bytes, count);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    REAL(writev);
    return refuses(fd) ? -1 : real(fd, parts, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    REAL(pwrite64);
    return refuses(fd) ? -1 : real(fd, bytes, count, offset);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t offset) {
    return pwrite64(fd, bytes, count, offset);
}

int statvfs64(const char *path, struct statvfs64 *result) {
    REAL(statvfs64);
    int status = real(path, result);
    if (status == 0 && is_full(path, 0)) result->f_bavail = result->f_bfree = 0;
    return status;
}
