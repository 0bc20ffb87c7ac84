/* Preloaded into a node: makes its disk and its wall clock misbehave as the file SEEDSTORM_SHIM says (see shim.rs).
 * Covers the calls of libc that rt::disk writes with, and with ANY_PROGRAM the other usual ones.
 * Reads, sockets, logs and the monotonic clock stay as they are. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* As `Row` and `Field` in shim.rs. */
enum { LOADED, CLOCK, SLOW, STALL, FULL, WRITE, SYNC, ROWS };
static struct row { _Atomic int64_t on, value, spread, hits; } unmapped[ROWS], *rows = unmapped;

#define REAL(name) ({ \
    static void *_Atomic found; \
    if (!found) found = dlsym(RTLD_NEXT, #name); \
    (__typeof__(&name))found; })

__attribute__((constructor)) static void load(void) {
    const char *path = getenv("SEEDSTORM_SHIM");
    int fd = path ? open(path, O_RDWR) : -1;
    if (fd < 0) return;
    void *mapped = mmap(NULL, sizeof unmapped, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    if (mapped != MAP_FAILED) rows = mapped;
    rows[LOADED].hits++;
}

static int hit(int row) { return rows[row].on && ++rows[row].hits; }
static int fail(int error) { errno = error; return -1; }

/* Waits as the disk does. True if this is the operation that fails. */
static int operate(int row) {
    if (hit(SLOW)) {
        int64_t ms = rows[SLOW].value + random() % ((uint64_t)rows[SLOW].spread + 1);
        struct timespec left = { ms / 1000, ms % 1000 * 1000000 };
        while (nanosleep(&left, &left) && errno == EINTR) {}
    }
    while (hit(STALL)) usleep(2000);
    return rows[row].on && --rows[row].value == 0 && hit(row);
}

/* Takes the room for a file to reach `size`. True if there is not enough. */
static int lacks_room(int fd, int64_t size, int may_shrink) {
    struct stat file;
    if (!rows[FULL].on || fstat(fd, &file)) return 0;
    int64_t growth = size - file.st_size;
    if (growth > 0 && growth > rows[FULL].value) return hit(FULL);
    if (growth > 0 || may_shrink) rows[FULL].value -= growth;
    return 0;
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    if (operate(WRITE)) return fail(EIO);
    return lacks_room(fd, offset + count, 0) ? fail(ENOSPC) : REAL(pwrite64)(fd, bytes, count, offset);
}

int ftruncate64(int fd, off64_t size) {
    return lacks_room(fd, size, 1) ? fail(ENOSPC) : REAL(ftruncate64)(fd, size);
}

int fdatasync(int fd) { return operate(SYNC) ? fail(EIO) : REAL(fdatasync)(fd); }
int fsync(int fd) { return operate(SYNC) ? fail(EIO) : REAL(fsync)(fd); }

/* A node on a full disk makes room by removing its reserve. */
int unlink(const char *path) {
    struct stat file;
    int counts = rows[FULL].on && !lstat(path, &file), result = REAL(unlink)(path);
    if (counts && !result) rows[FULL].value += file.st_size;
    return result;
}

int statvfs(const char *path, struct statvfs *found) {
    int result = REAL(statvfs)(path, found);
    if (!result && hit(FULL)) {
        int64_t left = rows[FULL].value;
        found->f_bavail = found->f_bfree = left > 0 ? left / found->f_frsize : 0;
    }
    return result;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    /* An allocator such as jemalloc reads the clock while it starts, and dlsym would allocate. */
    if (rows == unmapped) return syscall(SYS_clock_gettime, clock, now);
    int result = REAL(clock_gettime)(clock, now);
    if (result || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)) return result;
    rows[CLOCK].hits++;
    int64_t ms = rows[CLOCK].value, ns = now->tv_nsec + (ms % 1000 + 1000) * 1000000;
    now->tv_sec += ms / 1000 - 1 + ns / 1000000000;
    now->tv_nsec = ns % 1000000000;
    return 0;
}

#ifdef ANY_PROGRAM
/* True, with errno set, if a write to `fd` fails. A negative offset is the file's own. */
static int refuses(int fd, int64_t offset, size_t count) {
    struct stat file;
    int is_armed = rows[SLOW].on || rows[STALL].on || rows[FULL].on || rows[WRITE].on;
    if (!is_armed || fstat(fd, &file) || !S_ISREG(file.st_mode)) return 0;
    if (operate(WRITE)) return fail(EIO);
    if (offset < 0) offset = fcntl(fd, F_GETFL) & O_APPEND ? file.st_size : lseek(fd, 0, SEEK_CUR);
    return lacks_room(fd, offset + count, 0) ? fail(ENOSPC) : 0;
}

static size_t total(const struct iovec *parts, int count) {
    size_t bytes = 0;
    while (count-- > 0) bytes += parts[count].iov_len;
    return bytes;
}

ssize_t write(int fd, const void *bytes, size_t count) {
    return refuses(fd, -1, count) ? -1 : REAL(write)(fd, bytes, count);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t offset) { return pwrite64(fd, bytes, count, offset); }
int ftruncate(int fd, off_t size) { return ftruncate64(fd, size); }

ssize_t writev(int fd, const struct iovec *parts, int count) {
    return refuses(fd, -1, total(parts, count)) ? -1 : REAL(writev)(fd, parts, count);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t offset) {
    return refuses(fd, offset, total(parts, count)) ? -1 : REAL(pwritev64)(fd, parts, count, offset);
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset) {
    return pwritev64(fd, parts, count, offset);
}

int gettimeofday(struct timeval *now, void *zone) {
    struct timespec fine;
    clock_gettime(CLOCK_REALTIME, &fine);
    *now = (struct timeval){ fine.tv_sec, fine.tv_nsec / 1000 };
    if (zone) *(struct timezone *)zone = (struct timezone){ 0 };
    return 0;
}

time_t time(time_t *also) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return also ? *also = now.tv_sec : now.tv_sec;
}
#endif
