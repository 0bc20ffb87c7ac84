// What the guests share that are compared with Linux. Each takes the name of an area, makes its system calls and prints
// what they give.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(...)                                                                                                      \
    ({                                                                                                                 \
        errno = 0;                                                                                                     \
        long r_ = (long)(__VA_ARGS__);                                                                                 \
        dprintf(1, "%s = %ld %d\n", #__VA_ARGS__, r_, r_ == -1 ? errno : 0);                                           \
        r_;                                                                                                            \
    })
#define CHILD(...)                                                                                                     \
    ({                                                                                                                 \
        int pid_ = fork();                                                                                             \
        if (!pid_) {                                                                                                   \
            __VA_ARGS__;                                                                                               \
            _exit(0);                                                                                                  \
        }                                                                                                              \
        pid_;                                                                                                          \
    })
#define AREA(name)                                                                                                     \
    if (!strcmp(arguments[1], #name)) return name(), 0
#define RW (PROT_READ | PROT_WRITE)

static char buffer[1 << 20];
static int ends[2];
static struct stat status;
static volatile int handled;
static sigjmp_buf escape;

static int ended(int pid, int options) {
    int word = -2;
    waitpid(pid, &word, options);
    return word & ~0x80;
}
static void on(int signal, void *handler, int flags) {
    sigaction(signal, &(struct sigaction){.sa_handler = handler, .sa_flags = flags}, 0);
}
static void jump(int signal, siginfo_t *info) {
    stack_t now;
    sigaltstack(0, &now);
    siglongjmp(escape, 1000 * signal + 10 * info->si_code + now.ss_flags);
}
static int touch(volatile char *address) {
    int how = sigsetjmp(escape, 1);
    if (!how) *address = 1;
    return how;
}
static int entries(const char *path) {
    struct dirent **list;
    return scandir(path, &list, 0, 0);
}
static int put(const char *path, const char *text) {
    int fd = open(path, O_RDWR | O_CREAT, 0755);
    write(fd, text, strlen(text));
    return fd;
}

// Root is refused nothing. In a simulation it is a user already.
static void become_user(void) {
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    if (geteuid() == 0 && (system("chown -R 1000:1000 .") || setgid(1000) || setuid(1000))) exit(3);
}
