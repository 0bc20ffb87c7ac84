// Calls that take a path, with the arguments and flags that Linux refuses. The directory `given` is there before, with
// the files `a`, `b` and `sub/c`: in a simulation, in the read-only layer.
#include "show.h"

#include <sys/socket.h>
#include <sys/time.h>

#define UNKNOWN 0x40000000

static void bad_flags(void) {
    struct statx extended;
    int fd = put("file", "hello");
    symlink("file", "link");
    SHOW(fstatat(AT_FDCWD, "file", &status, UNKNOWN));
    SHOW(statx(AT_FDCWD, "file", UNKNOWN, 0, &extended));
    SHOW(statx(AT_FDCWD, "file", AT_STATX_SYNC_TYPE, 0, &extended));
    SHOW(statx(AT_FDCWD, "file", 0, STATX__RESERVED, &extended));
    SHOW(access("given/a", 8));
    SHOW(syscall(SYS_faccessat2, AT_FDCWD, "file", R_OK, UNKNOWN));
    SHOW(unlinkat(AT_FDCWD, "file", UNKNOWN));
    SHOW(linkat(AT_FDCWD, "file", AT_FDCWD, "new", AT_SYMLINK_NOFOLLOW));
    SHOW(fchownat(AT_FDCWD, "file", -1, -1, UNKNOWN));
    SHOW(utimensat(AT_FDCWD, "file", 0, UNKNOWN));
    SHOW(syscall(SYS_utimensat, fd, 0, 0, AT_SYMLINK_NOFOLLOW));
    SHOW(syscall(SYS_utimensat, AT_FDCWD, 0, 0, 0));
    SHOW(syscall(SYS_utimes, "file", (struct timeval[]){{0, UTIME_NOW}, {0, 0}}));
    SHOW(renameat2(AT_FDCWD, "none", AT_FDCWD, "new", RENAME_NOREPLACE | RENAME_EXCHANGE));
    SHOW(renameat2(AT_FDCWD, "given/a", AT_FDCWD, "new", RENAME_EXCHANGE));
    SHOW(readlink("link", buffer, 0));
    SHOW(readlink("", buffer, 9));
    SHOW(truncate("given/a", -1));
    SHOW(truncate("/dev/null", 0));
    SHOW(open("new", O_PATH | O_CREAT, 0600));
    SHOW(open(".", O_TMPFILE | O_RDONLY, 0600));
}

static void names(void) {
    put("file", "hello");
    mkdir("directory", 0700);
    symlink("directory", "link");
    symlink("none", "dangling");
    SHOW(symlink("file/", "slashed"), stat("slashed", &status));
    SHOW(symlink("file", "new/"));
    SHOW(link("file", "new/"));
    SHOW(mkfifo("new/", 0600));
    SHOW(rename("file", "new/"));
    SHOW(rename("link/", "new"));
    SHOW(link("/proc/version", "new"));
    SHOW(rmdir("link/"));
    SHOW(unlink("link/"));
    SHOW(unlink("directory/"));
    SHOW(mkdir("dangling/", 0700));
    SHOW(rename("directory/", "other/"));
    SHOW(stat(strcat(strcpy(buffer, "given/"), memset(buffer + 999, 'x', 256)), &status));
    SHOW(mkdir("other/one", 0700), mkdir("other/two", 0700), rename("other/two", "two"), stat("other", &status),
         status.st_nlink);
    int top = open("given/sub", O_RDONLY), len = SHOW(syscall(SYS_getdents, top, buffer, 999)), files = 0;
    for (int at = 0, size; at < len; at += size) {
        size = *(unsigned short *)(buffer + at + 16);
        files += buffer[at + size - 1] == DT_REG && !strcmp(buffer + at + 18, "c");
    }
    SHOW(files);
}

static void modes(void) {
    umask(022);
    SHOW(mknod("node", S_IFDIR | 0700, 0));
    SHOW(mknod("node", S_IFMT | 0700, 0));
    SHOW(mknod("socket", S_IFSOCK | 0600, 0), stat("socket", &status), status.st_mode);
    SHOW(mkfifo("fifo", 0420), stat("fifo", &status), status.st_mode);
    SHOW(open("fifo", O_RDWR));
    SHOW(chmod("fifo", 0600), stat("fifo", &status), status.st_mode);
    int fifo = open("fifo", O_RDWR);
    SHOW(fchmod(fifo, 0640), fstat(fifo, &status), status.st_mode);
    SHOW(truncate("fifo", 0));
    SHOW(chmod("/dev/null", 0666));
    SHOW(access("/dev/null", W_OK));
    SHOW(access("/proc/version", W_OK));
    SHOW(mkdir("closed", 0600), chdir("closed"));
    stat("given/b", &status);
    long modified = status.st_mtime;
    SHOW(chmod("given/b", 0400), stat("given/b", &status), status.st_mtime == modified);
}

// What has no name left is opened anew, with an offset and flags of its own.
static void reopening(void) {
    char path[99];
    int removed = put("file", "payload"), memory = memfd_create("name", 0), sockets[2];
    unlink("file");
    write(memory, "bytes", 5);
    pipe(ends);
    socketpair(AF_UNIX, SOCK_STREAM, 0, sockets);
#define AGAIN(fd, flags) (sprintf(path, "/proc/self/fd/%d", fd), open(path, flags))
    SHOW(read(AGAIN(removed, O_RDONLY), buffer, 99));
    SHOW(read(AGAIN(memory, O_RDONLY), buffer, 99));
    SHOW(write(AGAIN(memory, O_RDONLY), "x", 1));
    SHOW(AGAIN(removed, O_WRONLY | O_TRUNC), lseek(removed, 0, SEEK_END));
    SHOW(AGAIN(removed, O_NOFOLLOW));
    SHOW(chmod(path, 0600), fstat(removed, &status), status.st_mode);
    SHOW(AGAIN(sockets[0], O_RDWR));
    // A reader of the read-only layer sees what is written later.
    int reader = open("given/a", O_RDONLY);
    write(open("given/a", O_WRONLY | O_APPEND), "more", 4);
    SHOW(read(reader, buffer, 99));
    SHOW(fstat(reader, &status), status.st_size);
    SHOW(read(AGAIN(ends[0], O_RDONLY | O_NONBLOCK), buffer, 1));
    SHOW(fcntl(ends[0], F_GETFL) & O_NONBLOCK);
}

int main(int count, char **arguments) {
    become_user();
    AREA(bad_flags);
    AREA(names);
    AREA(modes);
    AREA(reopening);
    return 2;
}
