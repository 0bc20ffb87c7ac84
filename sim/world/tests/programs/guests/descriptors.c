// Calls on open files, and locks. The directory `given` is there before: in a simulation, in the read-only layer.
#include "show.h"

#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

static void bad_arguments(void) {
    int fd = put("file", "hello"), given = open("given/a", O_RDONLY), top = open("given", O_RDONLY);
    pipe(ends);
    SHOW(dup3(fd, 50, O_NONBLOCK));
    SHOW(syscall(SYS_close_range, 50, 60, 1));
    SHOW(eventfd(0, 2));
    SHOW(pread(given, buffer, 1, -1));
    SHOW(pwrite(ends[1], "x", 1, -1));
    SHOW(pread(top, buffer, 1, 0));
    SHOW(readv(fd, &(struct iovec){buffer, -1}, 1));
    SHOW(lseek(ends[0], 0, SEEK_DATA));
    SHOW(ftruncate(given, 0));
    SHOW(ftruncate(ends[1], 0));
    SHOW(ftruncate(99, -1));
    SHOW(fallocate(given, 0, 0, 1));
    SHOW(fallocate(ends[1], 0, 0, 1));
    SHOW(fallocate(fd, 0, -1, 1));
    SHOW(posix_fadvise(fd, 0, 0, 6));
    SHOW(posix_fadvise(ends[0], 0, 0, 0));
    SHOW(readahead(open("file", O_WRONLY), 0, 1));
    SHOW(readahead(ends[0], 0, 1));
    SHOW(sync_file_range(fd, 0, 1, 8));
    SHOW(sync_file_range(fd, -1, 1, 0));
    SHOW(sync_file_range(ends[0], 0, 1, 0));
    SHOW(syncfs(99));
    SHOW(tee(fd, ends[1], 1, 0));
    SHOW(sendfile(given, fd, 0, 0));
    SHOW(sendfile(open("file", O_WRONLY | O_APPEND), given, 0, 1));
    SHOW(sendfile(fd, given, &(off_t){-1}, 1));
    SHOW(sendfile(fd, ends[0], &(off_t){0}, 1));
    SHOW(write(ends[1], buffer, 9000), fcntl(ends[1], F_SETPIPE_SZ, 4096));
}

static void only_a_path(void) {
    int fd = open("given/a", O_PATH);
    SHOW(fstat(fd, &status));
    SHOW(fcntl(fd, F_GETFD));
    SHOW(fcntl(fd, F_SETFL, 0));
    SHOW(lseek(fd, 0, SEEK_SET));
    SHOW(fsync(fd));
    SHOW(fchmod(fd, 0600));
    SHOW(flock(fd, LOCK_SH));
    SHOW(ioctl(fd, FIONREAD, buffer));
    SHOW(mmap(0, 1, PROT_READ, MAP_PRIVATE, fd, 0));
    SHOW(syscall(SYS_getdents64, open("given", O_PATH), buffer, 999));
}

static void size_limit(void) {
    int fd = put("file", "hello");
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){8, 8});
    SHOW(write(fd, "world", 5));
    SHOW(ended(CHILD(write(fd, "x", 1)), 0));
    signal(SIGXFSZ, SIG_IGN);
    SHOW(write(fd, "x", 1));
    SHOW(pwrite(fd, "abc", 3, 6));
    SHOW(ftruncate(fd, 9));
    SHOW(truncate("file", 9));
    SHOW(ftruncate(fd, 2));
}

static int lock(int fd, int command, int kind, long start) {
    return fcntl(fd, command, &(struct flock){.l_type = kind, .l_start = start, .l_len = 1});
}

static void locks(void) {
    int first = open("given/a", O_RDONLY), second = open("given/a", O_RDONLY), top = open("given/sub", O_RDONLY);
    SHOW(flock(first, LOCK_EX));
    SHOW(flock(second, LOCK_SH | LOCK_NB));
    // This copies it to the disk.
    int writer = open("given/a", O_RDWR);
    SHOW(flock(writer, LOCK_SH | LOCK_NB));
    SHOW(close(first), flock(writer, LOCK_EX | LOCK_NB));
    SHOW(flock(second, LOCK_SH | LOCK_NB));
    SHOW(flock(top, LOCK_EX), put("given/sub/new", ""), flock(open("given/sub", O_RDONLY), LOCK_SH | LOCK_NB));
    pipe(ends);
    SHOW(flock(ends[0], LOCK_EX), flock(ends[1], LOCK_EX | LOCK_NB));

    int reader = open("given/b", O_RDONLY), copy = dup(reader);
    SHOW(lock(reader, F_SETLK, F_WRLCK, 0));
    SHOW(lock(reader, F_SETLK, F_RDLCK, 0));
    ended(CHILD(SHOW(lock(open("given/b", O_RDWR), F_SETLK, F_WRLCK, 0))), 0);
    close(copy);
    ended(CHILD(SHOW(lock(open("given/b", O_RDWR), F_SETLK, F_WRLCK, 0))), 0);
    SHOW(fcntl(writer, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK, .l_pid = 1}));
    SHOW(fcntl(writer, F_SETLK, &(struct flock){.l_type = F_WRLCK, .l_start = __LONG_MAX__, .l_len = 2}));

    // Each waits for the other. Whichever asks last is refused, and lets the other go on.
    int fd = put("file", ""), child;
    lock(fd, F_SETLK, F_WRLCK, 0);
    child = CHILD(lock(fd, F_SETLK, F_WRLCK, 1); write(ends[1], "x", 1);
                  _exit(lock(fd, F_SETLKW, F_WRLCK, 0) ? errno : 0));
    read(ends[0], buffer, 1);
    int refusal = lock(fd, F_SETLKW, F_WRLCK, 1) ? errno : 0;
    SHOW(close(fd), refusal + (ended(child, 0) >> 8));
}

int main(int count, char **arguments) {
    become_user();
    AREA(bad_arguments);
    AREA(only_a_path);
    AREA(size_limit);
    AREA(locks);
    return 2;
}
