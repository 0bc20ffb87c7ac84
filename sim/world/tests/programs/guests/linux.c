// `linux AREA` makes system calls and prints what they give. Its output must be the same on Linux and in a simulation,
// under any schedule. It writes only to its working directory, and talks only to its own sockets.
#include "show.h"

#include <arpa/inet.h>
#include <linux/futex.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <spawn.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/un.h>

static int events(int fd, int wait_ms) {
    struct pollfd it = {fd, POLLIN | POLLRDHUP | (wait_ms ? 0 : POLLOUT)};
    poll(&it, 1, wait_ms);
    return it.revents;
}
static void count(int signal) { handled++; }
static void feed(int signal) { write(ends[1], "x", 1); }

// The directory `given` is there before, with the files `a`, `b` and `sub/c`: in a simulation, in the read-only layer.
static void files(void) {
    int fd = put("file", "hello"), copy = dup(fd), top;
    SHOW(lseek(copy, 0, SEEK_CUR));
    SHOW(pread(fd, buffer, 99, 2));
    SHOW(read(fd, buffer, 9));
    SHOW(lseek(fd, -9, SEEK_END));
    SHOW(writev(fd, (struct iovec[]){{"ab", 2}, {"", 0}, {"c", 1}}, 3));
    SHOW(write(fd, (void *)8, 1));
    SHOW(write(99, "", 0));
    SHOW(open("file", O_CREAT | O_EXCL, 0));
    SHOW(open("file/", O_RDONLY));
    SHOW(open(".", O_WRONLY));
    SHOW(open("no/file", O_CREAT, 0));
    SHOW(symlink("loop", "loop"));
    SHOW(stat("loop", &status));
    SHOW(readlink("loop", buffer, 2));
    SHOW(open("loop", O_NOFOLLOW));
    SHOW(mkdir("old", 0700));
    top = open("old", O_RDONLY);
    SHOW(rename("old", "new"));
    SHOW(linkat(AT_FDCWD, "file", top, "link", 0));
    SHOW(stat("new/../new/link", &status), status.st_nlink);
    SHOW(rmdir("new"));
    SHOW(unlink("new"));
    SHOW(fsync(top));
    SHOW(read(top, buffer, 1));
    SHOW(rmdir("new/."));
    SHOW(rename("new/..", "up"));
    SHOW(open("slash/", O_CREAT, 0));
    SHOW(write(open("given/a", O_WRONLY | O_APPEND), "more", 4));
    SHOW(stat("given/a", &status), status.st_size);
    SHOW(rename("given/b", "given/a"));
    SHOW(access("given/b", F_OK));
    SHOW(entries("given"));
    SHOW(rmdir("given/sub"));
    SHOW(unlink("given/sub/c"));
    SHOW(rmdir("given/sub"));
    SHOW(mkdir("given/sub", 0700));
    SHOW(entries("given/sub"));
    SHOW(symlink("../file", "given/b"));
    SHOW(stat("given/b", &status), status.st_size);
    SHOW(unlink("given/b"));
    SHOW(entries("given"));
    SHOW(futimens(fd, (struct timespec[]){{1, 0}, {77, 0}}), fstat(fd, &status), status.st_mtime);
    SHOW(sendfile(put("copy", ""), fd, &(off_t){1}, 99));
    SHOW(fcntl(dup3(fd, 50, O_CLOEXEC), F_GETFD));
    SHOW(fcntl(fd, F_DUPFD, 50));
    struct flock lock = {.l_type = F_WRLCK, .l_start = 2, .l_len = 3};
    SHOW(fcntl(fd, F_SETLK, &lock));
    SHOW(flock(fd, LOCK_EX));
    SHOW(flock(open("file", O_RDONLY), LOCK_SH | LOCK_NB));
    ended(CHILD(SHOW(fcntl(fd, F_SETLK, &lock)); SHOW(fcntl(fd, F_GETLK, &lock), lock.l_pid == getppid())), 0);
    int waiter = CHILD(_exit(fcntl(fd, F_SETLKW, &lock)));
    SHOW(close(copy), ended(waiter, 0));
    SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, 3}), dup(0));
}

static void polling(void) {
    struct epoll_event found[4];
    int epoll = epoll_create1(0), outer = epoll_create1(0), counter = eventfd(2, EFD_SEMAPHORE | EFD_NONBLOCK);
#define WATCH(epoll, how, fd, wanted) epoll_ctl(epoll, EPOLL_CTL_##how, fd, &(struct epoll_event){wanted})
#define READY(epoll) epoll_wait(epoll, found, 4, 0)
    pipe2(ends, O_NONBLOCK);
    SHOW(read(ends[0], buffer, 1));
    SHOW(write(ends[0], "x", 1));
    SHOW(lseek(ends[0], 0, 0));
    SHOW(events(ends[1], 0));
    SHOW(events(99, 0));
    SHOW(WATCH(epoll, ADD, ends[0], EPOLLIN));
    SHOW(WATCH(epoll, ADD, ends[0], EPOLLIN));
    SHOW(WATCH(epoll, MOD, ends[1], 0));
    SHOW(WATCH(outer, ADD, epoll, EPOLLIN));
    SHOW(WATCH(epoll, ADD, outer, EPOLLIN));
    SHOW(WATCH(epoll, ADD, put("file", ""), EPOLLIN));
    SHOW(READY(outer));
    feed(0);
    SHOW(READY(outer));
    SHOW(READY(epoll));
    SHOW(READY(epoll));
    WATCH(epoll, MOD, ends[0], EPOLLIN | EPOLLET);
    SHOW(READY(epoll));
    SHOW(READY(epoll));
    feed(0);
    SHOW(READY(epoll));
    WATCH(epoll, MOD, ends[0], EPOLLIN | EPOLLONESHOT);
    SHOW(READY(epoll));
    feed(0);
    SHOW(READY(epoll));
    SHOW(WATCH(epoll, DEL, ends[0], 0));
    SHOW(WATCH(epoll, DEL, ends[0], 0));
    SHOW(WATCH(epoll, ADD, ends[0], EPOLLIN), READY(epoll));
    fd_set set = {0};
    FD_SET(ends[0], &set);
    FD_SET(ends[1], &set);
    SHOW(select(1024, &set, 0, 0, 0));
    SHOW(FD_ISSET(ends[1], &set));
    SHOW(read(ends[0], buffer, 9));
    SHOW(write(ends[1], buffer, sizeof buffer) == fcntl(ends[1], F_GETPIPE_SZ));
    SHOW(write(ends[1], "x", 1));
    SHOW(close(ends[1]), events(ends[0], 0));
    SHOW(close(ends[0]), READY(epoll));
    SHOW(read(counter, buffer, 4));
    SHOW(read(counter, buffer, 8), read(counter, buffer, 8));
    SHOW(read(counter, buffer, 8));
    int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    SHOW(read(timer, buffer, 8));
    timerfd_settime(timer, 0, &(struct itimerspec){.it_value = {0, 999999}}, 0);
    SHOW(events(timer, -1));
    SHOW(read(timer, buffer, 8), buffer[0]);
    SHOW(mkfifo("fifo", 0600));
    SHOW(open("fifo", O_WRONLY | O_NONBLOCK));
    int writer = CHILD(write(open("fifo", O_WRONLY), buffer, sizeof buffer)), fifo = open("fifo", O_RDONLY);
    SHOW(read(fifo, buffer, 5));
    SHOW(fread(buffer, 1, sizeof buffer, fdopen(fifo, "r")));
    SHOW(ended(writer, 0));
}

static void signals(void) {
    sigset_t set = {0}, none = {0};
    siginfo_t info;
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGRTMIN);
    on(SIGUSR1, count, 0);
    on(SIGRTMIN, count, 0);
    sigprocmask(SIG_BLOCK, &set, 0);
    raise(SIGUSR1);
    raise(SIGUSR1);
    raise(SIGRTMIN);
    raise(SIGRTMIN);
    SHOW(handled);
    SHOW(sigprocmask(SIG_UNBLOCK, &set, 0), handled);
    sigprocmask(SIG_BLOCK, &set, 0);
    SHOW(raise(SIGUSR1), sigsuspend(&none));
    SHOW(raise(SIGUSR1), handled);
    SHOW(ppoll(0, 0, 0, &none));
    SHOW(handled);
    SHOW(sigqueue(getpid(), SIGRTMIN, (union sigval){42}), sigwaitinfo(&set, &info), info.si_int);
    SHOW(sigtimedwait(&set, 0, &(struct timespec){0, 1000}));
    SHOW(kill(getpid(), 99));
    SHOW(signal(SIGKILL, count));
    timer_t timer;
    timer_create(CLOCK_REALTIME, &(struct sigevent){.sigev_signo = SIGUSR1}, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 999999}}, 0);
    SHOW(read(signalfd(-1, &set, 0), buffer, 999));
    SHOW(((struct signalfd_siginfo *)buffer)->ssi_code);
    pipe(ends);
    on(SIGALRM, feed, SA_RESTART);
    ualarm(2000, 0);
    SHOW(read(ends[0], buffer, 1));
    on(SIGALRM, count, 0);
    ualarm(2000, 2000);
    int got = read(ends[0], buffer, 1), left = sleep(900);
    ualarm(0, 0);
    SHOW(got);
    SHOW(left > 800);
    close(ends[0]);
    SHOW(ended(CHILD(feed(0)), 0));
    signal(SIGPIPE, SIG_IGN);
    SHOW(write(ends[1], "x", 1));
    SHOW(ended(CHILD(on(SIGUSR2, count, SA_RESETHAND); raise(SIGUSR2); SHOW(1); raise(SIGUSR2)), 0));
    sigaltstack(&(stack_t){buffer, 0, sizeof buffer}, 0);
    on(SIGSEGV, jump, SA_SIGINFO | SA_ONSTACK);
    SHOW(touch(0));
    SHOW(touch("text"));
}

static void processes(void) {
    int pid = CHILD(pause());
    SHOW(waitpid(pid, 0, WNOHANG));
    SHOW(kill(pid, SIGSTOP), ended(pid, WUNTRACED));
    SHOW(kill(pid, SIGCONT), ended(pid, WCONTINUED));
    SHOW(setpgid(pid, pid), kill(-pid, SIGTERM), ended(-pid, 0));
    SHOW(wait(0));
    SHOW(ended(CHILD(abort()), 0));
    siginfo_t info;
    pid = CHILD(_exit(7));
    SHOW(waitid(P_PID, pid, &info, WEXITED | WNOWAIT), info.si_status);
    SHOW(kill(pid, 0));
    SHOW(ended(-1, 0));
    SHOW(ended(CHILD(_exit(setsid() == getpid())), 0));
    close(put("script", "#!/bin/sh -e\necho $0 $1 $A; test ! -e /dev/fd/40; false; echo on\n"));
    close(put("junk", "junk"));
    dup3(1, 40, O_CLOEXEC);
    char *arguments[] = {"name", "first", 0}, *environment[] = {"A=b", 0};
    SHOW(posix_spawn(&pid, "./script", 0, 0, arguments, environment), ended(pid, 0));
    SHOW(posix_spawn(&pid, "./missing", 0, 0, arguments, environment));
    SHOW(execv("junk", arguments));
    SHOW(execv(".", arguments));
    SHOW(ended(CHILD(fexecve(open("/bin/sh", O_RDONLY), (char *[]){"sh", "-c", "exit 4", 0}, environment)), 0));
    signal(SIGCHLD, SIG_IGN);
    CHILD();
    SHOW(wait(0));
}

static void memory(void) {
    on(SIGSEGV, jump, SA_SIGINFO);
    on(SIGBUS, jump, SA_SIGINFO);
    char *own = mmap(0, 3 * 4096, RW, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    SHOW(munmap(own + 4096, 1), touch(own + 4096));
    SHOW(mprotect(own, 3 * 4096, RW));
    SHOW(munmap(own + 1, 1));
    SHOW(touch(own));
    SHOW(mmap(own, 1, RW, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0));
    SHOW(mremap(own, 4096, 1 << 20, 0));
    SHOW(*(own = mremap(own, 4096, 1 << 20, MREMAP_MAYMOVE)));
    SHOW(madvise(own, 1, MADV_DONTNEED), *own);
    int fd = put("file", "abc"), segment = shmget(IPC_PRIVATE, 99, 0600), unnamed = memfd_create("name", 0);
    char *file = mmap(0, 8192, RW, MAP_SHARED, fd, 0),
         *given = mmap(0, 1, PROT_READ, MAP_SHARED, open("given/a", O_RDONLY), 0);
    SHOW(touch(file), pread(fd, buffer, 1, 0), *buffer);
    SHOW(pwrite(fd, "z", 1, 1), file[1]);
    SHOW(touch(file + 4096));
    SHOW(msync(file, 1, MS_SYNC));
    SHOW(*given);
    SHOW(mprotect(given, 1, RW));
    SHOW(mmap(0, 1, RW, MAP_SHARED, open("file", O_RDONLY), 0));
    SHOW(touch(mmap(0, 1, RW, MAP_SHARED, open("given/b", O_RDWR), 0)), read(open("given/b", O_RDONLY), buffer, 1),
         *buffer);
    char *shared = shmat(segment, 0, 0);
    shmctl(segment, IPC_RMID, 0);
    ftruncate(unnamed, 99);
    sem_t *done = mmap(0, 99, RW, MAP_SHARED, unnamed, 0);
    sem_init(done, 1, 0);
    CHILD(usleep(999); *own = *shared = 5; sem_post(mmap(0, 99, RW, MAP_SHARED, unnamed, 0)));
    SHOW(sem_wait(done));
    SHOW(*own);
    SHOW(*shared);
    SHOW(shmdt(shared), touch(shared));
}

static pthread_mutex_t mutex;
static void *add(void *sum) {
    for (int i = 0; i < 50; i++) {
        pthread_mutex_lock(&mutex);
        int old = *(int *)sum;
        sched_yield();
        *(int *)sum = old + 1;
        pthread_mutex_unlock(&mutex);
    }
    return 0;
}
static void *die_holding(void *_) {
    pthread_mutex_lock(&mutex);
    return 0;
}
static void *outlive(void *first) {
    pthread_join((pthread_t)first, 0);
    execl("/bin/sh", "sh", "-c", "exit 9", NULL);
    return 0;
}
static pthread_t start(void *body, void *argument) {
    pthread_t it;
    pthread_create(&it, 0, body, argument);
    return it;
}

static void threads(void) {
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    for (int protocol = PTHREAD_PRIO_NONE, sum = 0; protocol <= PTHREAD_PRIO_INHERIT; protocol++) {
        pthread_mutexattr_setprotocol(&kind, protocol);
        pthread_mutex_init(&mutex, &kind);
        pthread_t one = start(add, &sum), other = start(add, &sum);
        SHOW(add(&sum), pthread_join(one, 0), pthread_join(other, 0), sum);
    }
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&mutex, &kind);
    SHOW(pthread_join(start(die_holding, 0), 0), pthread_mutex_lock(&mutex));
    int word = 1;
    SHOW(syscall(SYS_futex, &word, FUTEX_WAIT, 2, 0));
    SHOW(syscall(SYS_futex, &word, FUTEX_WAIT, 1, &(struct timespec){0, 999}));
    SHOW(syscall(SYS_futex, ends, FUTEX_WAKE_OP, 1, 1, &word, FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 1)), word);
    pthread_t sleeper = start(pause, 0);
    SHOW(pthread_cancel(sleeper), pthread_join(sleeper, 0));
    SHOW(ended(CHILD(start(outlive, (void *)pthread_self()); pthread_exit(0)), 0));
}

static int bound(int kind, struct sockaddr_in *address) {
    int fd = socket(AF_INET, kind, 0);
    *address = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    bind(fd, (void *)address, sizeof *address);
    getsockname(fd, (void *)address, &(socklen_t){sizeof *address});
    return fd;
}
static int option(int fd, int level, int name) {
    int value;
    return getsockopt(fd, level, name, &value, &(socklen_t){4}) ?: value;
}

static void sockets(void) {
    struct sockaddr_in address;
    int server = bound(SOCK_STREAM, &address), client = socket(AF_INET, SOCK_STREAM, 0);
#define TO (void *)&address, sizeof address
    SHOW(connect(socket(AF_INET, SOCK_STREAM, 0), TO));
    SHOW(listen(server, 1), connect(client, TO));
    SHOW(connect(client, TO));
    int accepted = accept(server, 0, 0), sender = CHILD(_exit(write(client, buffer, sizeof buffer) >> 20));
    SHOW(recv(accepted, buffer, 1, MSG_PEEK));
    SHOW(recv(accepted, buffer, sizeof buffer, MSG_WAITALL));
    SHOW(ended(sender, 0));
    SHOW(setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 999}, 16), read(client, buffer, 1));
    SHOW(setsockopt(client, SOL_TCP, TCP_KEEPIDLE, &(int){9}, 4), option(client, SOL_TCP, TCP_KEEPIDLE));
    SHOW(option(server, SOL_SOCKET, SO_ACCEPTCONN));
    SHOW(option(client, SOL_SOCKET, 9999));
    SHOW(option(put("file", "abc"), SOL_SOCKET, SO_TYPE));
    SHOW(shutdown(client, SHUT_WR), events(accepted, -1));
    SHOW(read(accepted, buffer, 1));
    SHOW(send(client, "x", 1, MSG_NOSIGNAL));
    server = bound(SOCK_DGRAM, &address);
    client = socket(AF_INET, SOCK_DGRAM, 0);
    SHOW(sendto(client, "hello", 5, 0, TO));
    SHOW(recv(server, buffer, 2, MSG_TRUNC));
    SHOW(recv(server, buffer, 2, MSG_DONTWAIT));
    SHOW(connect(client, TO), connect(client, &(struct sockaddr){AF_UNSPEC}, 16));
    SHOW(send(client, "x", 1, 0));
    struct sockaddr_un path = {AF_UNIX, "given/socket"};
    server = socket(AF_UNIX, SOCK_STREAM, 0);
    client = socket(AF_UNIX, SOCK_STREAM, 0);
    SHOW(bind(server, (void *)&path, sizeof path));
    SHOW(bind(client, (void *)&path, sizeof path));
    SHOW(listen(server, 1), connect(client, (void *)&path, sizeof path));
    SHOW(option(accepted = accept(server, 0, 0), SOL_SOCKET, SO_PEERCRED) == getpid());
    struct {
        struct cmsghdr head;
        int fd;
    } rights = {{CMSG_LEN(4), SOL_SOCKET, SCM_RIGHTS}, open("file", O_RDONLY)};
    struct iovec part = {buffer, 2};
    struct msghdr message = {0, 0, &part, 1, &rights, sizeof rights};
    SHOW(sendmsg(client, &message, 0));
    write(client, "later", 5);
    close(rights.fd);
    part.iov_len = 99;
    rights.fd = -1;
    SHOW(recvmsg(accepted, &message, 0));
    SHOW(read(rights.fd, buffer, 9));
    SHOW(recvmsg(accepted, &message, 0));
    SHOW(message.msg_controllen);
    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends);
    write(ends[0], "one", 3);
    write(ends[0], "three", 5);
    close(ends[0]);
    SHOW(read(ends[1], buffer, 2));
    SHOW(read(ends[1], buffer, 99));
    SHOW(read(ends[1], buffer, 99));
}

int main(int count, char **arguments) {
    // What the harness of the real run may have passed on.
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    signal(SIGPIPE, SIG_DFL);
    for (int fd = 3; fd < 100; fd++) close(fd);
    AREA(files);
    AREA(polling);
    AREA(signals);
    AREA(processes);
    AREA(memory);
    AREA(threads);
    AREA(sockets);
    return 2;
}
