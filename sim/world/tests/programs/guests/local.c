// Calls that the stub may answer, each beside its unusual forms, and bad pointers in the calls whose memory it copies.
#include "net.h"
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

#define FUTEX(word, operation, ...) syscall(SYS_futex, word, FUTEX_##operation, __VA_ARGS__)

static pthread_t start(void *body, long argument) {
    pthread_t thread;
    pthread_create(&thread, 0, body, (void *)argument);
    return thread;
}
static long joined(pthread_t thread) {
    void *result;
    pthread_join(thread, &result);
    return (long)result;
}
static long is_first(void) { return gettid() == getpid(); }

static void polls(void) {
    struct epoll_event event = {EPOLLIN};
    int epoll = epoll_create1(0), parent = getpid();
    SHOW(is_first() + 2 * joined(start(is_first, 0)) + 4 * is_first());
    SHOW(ended(CHILD(_exit(is_first() + 2 * (getpid() == parent))), 0));
    pipe(ends);
    epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event);
    SHOW(epoll_wait(epoll, &event, 1, 0) + epoll_wait(epoll, &event, 1, 0) + epoll_pwait(epoll, &event, 1, 0, 0));
    SHOW(epoll_wait(epoll, &event, 0, 0));
    SHOW(epoll_wait(epoll, &event, INT_MAX, 0));
    SHOW(epoll_wait(ends[0], &event, 1, 0));
    SHOW(epoll_pwait(epoll, &event, 1, 0, (void *)8));
    SHOW(write(ends[1], "x", 1), epoll_wait(epoll, &event, 1, 0) + epoll_wait(epoll, &event, 1, 0));
    SHOW(read(ends[0], buffer, 1), epoll_wait(epoll, &event, 1, 0) + epoll_wait(epoll, &event, 1, 0));
    SHOW(close(epoll), epoll_wait(epoll, &event, 1, 0));
}

static void *write_later(void) { return usleep(2000), write(ends[1], "late", 4), NULL; }

static void reads(void) {
    int counter = eventfd(1, EFD_NONBLOCK);
    SHOW(read(counter, buffer, 8), read(counter, buffer, 4));
    SHOW(eventfd_write(counter, 1), read(counter, buffer, 8), read(counter, buffer, 8));
    for (int is_socket = 0; is_socket < 2; is_socket++) {
        is_socket ? socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) : pipe2(ends, O_NONBLOCK);
#define DRAIN (write(ends[1], "x", 1), read(ends[0], buffer, 64))
        SHOW(DRAIN, read(ends[0], buffer, 64));
        SHOW(DRAIN, read(ends[0], buffer, 0));
        SHOW(DRAIN, recv(ends[0], buffer, 64, MSG_PEEK));
        SHOW(DRAIN, write(ends[1], "y", 1), read(ends[0], buffer, 64));
        SHOW(DRAIN, fcntl(ends[0], F_SETFL, 0), start(write_later, 0), read(ends[0], buffer, 64) > 0);
        fcntl(ends[0], F_SETFL, O_NONBLOCK), usleep(20000), read(ends[0], buffer, 64);
        SHOW(DRAIN, close(ends[1]), read(ends[0], buffer, 64));
        SHOW(dup2(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), ends[0]), read(ends[0], buffer, 64));
    }
}

static void timers(void) {
    struct itimerspec far = {.it_value = {900}}, near = {.it_value = {0, 1000}}, old = {0};
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    SHOW(timerfd_settime(timer, 0, &far, 0), timerfd_settime(timer, 0, &near, 0), read(timer, buffer, 8));
    SHOW(timerfd_settime(timer, 0, &near, 0), timerfd_settime(timer, 0, &far, 0), ready(timer, POLLIN, 0));
    SHOW(timerfd_settime(timer, 0, &near, &old), old.it_value.tv_sec > 800);
    SHOW(ready(timer, POLLIN, 9000), timerfd_settime(timer, 0, &far, 0), ready(timer, POLLIN, 0));
    SHOW(timerfd_settime(timer, TFD_TIMER_ABSTIME, &near, 0), read(timer, buffer, 8));
    SHOW(timerfd_settime(timer, 0, &(struct itimerspec){.it_value = {0, 1000000000}}, 0));
    SHOW(timerfd_settime(timer, 0, &(struct itimerspec){.it_interval = {-1}}, 0));
    SHOW(timerfd_settime(timer, 4, &far, 0));
    SHOW(timerfd_settime(timer, 0, (void *)8, 0));
    SHOW(dup2(1, timer), timerfd_settime(timer, 0, &far, 0));
}

static volatile int word, turn;

static long wait_on(int *address) { return FUTEX(address, WAIT, 0, 0); }
static void await_waiters(volatile int *address, int count) {
    while (FUTEX(address, CMP_REQUEUE, 0, INT_MAX, address, 0) < count) usleep(1000);
}
// It hangs if a wait goes by a word that was read before the other thread ran.
static long take_turns(long own) {
    for (int round = 0; round < 300; round++) {
        while (turn != own) FUTEX(&turn, WAIT_PRIVATE, !own, 0);
        turn = !own;
        FUTEX(&turn, WAKE_PRIVATE, 1);
    }
    return 0;
}

static void wakes(void) {
    // More than the stub is told of, too.
    for (int count = 5; count < 100; count += 70) {
        for (int index = 0; index < count; index++) start(wait_on, (long)&word);
        await_waiters(&word, count);
        SHOW(FUTEX(&turn, WAKE, 1));
        SHOW(FUTEX((char *)&word + 1, WAKE, 1));
        long two = FUTEX(&word, WAKE, 2), one = FUTEX(&word, WAKE, 0), rest = FUTEX(&word, WAKE, INT_MAX);
        SHOW(1000 * rest + 100 * two + 10 * one + FUTEX(&word, WAKE, 1));
    }
    int *shared = mmap(0, 4096, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), child = CHILD(_exit(wait_on(shared)));
    SHOW(await_waiters(shared, 1), FUTEX(shared, WAKE, 1));
    SHOW(ended(child, 0));
    pthread_t other = start(take_turns, 1);
    SHOW(take_turns(0) + joined(other));
}

static void pointers(void) {
    char *page = mmap(0, 8192, RW, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), *end = page + 4096;
    char *beyond_file = mmap(0, 8192, PROT_READ, MAP_SHARED, put("short", "x"), 0) + 4096;
    mprotect(end, 4096, PROT_NONE);
    pipe(ends);
    char *bad[] = {end, beyond_file, (char *)8, (char *)(1ul << 62), (char *)-4096};
    for (int index = 0; index < 5; index++) {
        SHOW(write(ends[1], bad[index], 8));
        SHOW(syscall(SYS_writev, ends[1], bad[index], 1));
        SHOW(syscall(SYS_writev, ends[1], &(struct iovec){bad[index], 8}, 1));
        SHOW(open(bad[index], O_RDONLY));
        SHOW(FUTEX(bad[index], WAIT, 0, 0));
        SHOW(syscall(SYS_rt_sigprocmask, SIG_BLOCK, bad[index], 0, 8));
    }
    SHOW(syscall(SYS_nanosleep, end - 8, 0));
    SHOW(access(strcpy(end - 6, "short"), R_OK));
    SHOW(access(memset(end - 6, 'x', 6), R_OK));
    // The registers outlive a fault in the stub, and the program's own faults are still its own.
    double kept = 1.5;
    long number = SYS_write;
    __asm__ volatile("syscall" : "+x"(kept), "+a"(number) : "D"(ends[1]), "S"(end), "d"(8) : "rcx", "r11");
    SHOW(kept == 1.5);
    on(SIGSEGV, jump, SA_SIGINFO);
    SHOW(touch(end));
}

int main(int count, char **arguments) {
    AREA(polls);
    AREA(reads);
    AREA(timers);
    AREA(wakes);
    AREA(pointers);
    return 2;
}
