// `edges WHAT [ARGUMENT…]` does one thing at the edge of what can be simulated. It is only ever run in a simulation.
#define _GNU_SOURCE
#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static volatile long flag, total;
static char **given;

static pthread_t start(void *(*body)(void *)) {
    pthread_t thread;
    pthread_create(&thread, 0, body, 0);
    return thread;
}

static void *raise_flag(void *nothing) {
    usleep(100000);
    flag = 1;
    return 0;
}

static void *increment(void *nothing) {
    long seen = total;
    given[0] ? gettid() : getppid();
    total = seen + 1;
    return 0;
}

static void race(void) {
    pthread_t one = start(increment), other = start(increment);
    pthread_join(one, 0), pthread_join(other, 0);
    printf("%ld", total);
}

static void spin(void) {
    start(raise_flag);
    // Its state cycles, so where it was interrupted would show.
    while (!flag) total = (total + 1) % 3;
    printf("%ld", total);
}

static void count(void) {
    start(raise_flag);
    while (!flag) total++;
}

// Its registers come round as in a spin, but its memory does not.
static void compute(void) {
    __asm__ volatile("1: decq %0; jnz 1b" : "+m"(*(total = 100000000, &total)));
    printf("%ld", total);
}

static void watch_clock(void) {
    start(raise_flag);
    while (!flag) total += time(0) > 0;
    printf("%ld", total);
}

static void *raise_flag_soon(void *nothing) {
    usleep(2000);
    flag = 1;
    return 0;
}

// Prints how many calls it has made meanwhile, and in how many microseconds.
static void ask_on(void) {
    struct timespec from, to;
    clock_gettime(CLOCK_MONOTONIC, &from);
    start(raise_flag_soon);
    while (!flag || total < 100) total += gettid() > 0;
    clock_gettime(CLOCK_MONOTONIC, &to);
    printf("%ld %ld", total, (to.tv_sec - from.tv_sec) * 1000000 + (to.tv_nsec - from.tv_nsec) / 1000);
}

static void entropy(void) {
    unsigned long long values[6] = {__rdtsc(), time(0), *(long *)getauxval(AT_RANDOM)};
    getrandom(values + 3, 8, 0);
    read(open("/dev/urandom", O_RDONLY), values + 4, 8);
    __asm__ volatile("rdrand %0" : "=r"(values[5]));
    for (int index = 0; index < 6; index++) printf("%llu ", values[index]);
}

static void processor(void) {
    unsigned brand[13] = {0};
    for (unsigned leaf = 0x80000002, *at = brand; leaf <= 0x80000004; leaf++, at += 4)
        __cpuid(leaf, at[0], at[1], at[2], at[3]);
    printf("%s, %ld cores", (char *)brand, sysconf(_SC_NPROCESSORS_ONLN));
}

__attribute__((noinline)) static void innermost(void) { *(volatile int *)(flag + 16) = 1; }
__attribute__((noinline)) static void crash(void) { innermost(), total++; }
static void unknown_call(void) { syscall(SYS_msgget, 0x1234, 0x56); }
static void io_uring(void) { printf("%d", syscall(SYS_io_uring_setup, 1, 0) == -1 && errno == ENOSYS); }
static void deadlock(void) { pthread_join(start((void *)pause), 0); }

static void fill_memory(void) {
    for (int mib = 0; mib < 1024; mib++) total += *(volatile char *)memset(malloc(1 << 20), 1, 1 << 20);
}

static void fork_many(void) {
    for (int pid; total < 100 && (pid = fork()) >= 0; total++)
        if (pid == 0) pause();
    printf("%ld %d", total, errno == EAGAIN);
}

// Stores `ss` through a mapping and syncs it, then changes the second letter without a sync.
static void store(void) {
    int file = open("mapped", O_RDWR | O_CREAT, 0600);
    ftruncate(file, 2);
    char *bytes = mmap(0, 2, PROT_READ, MAP_SHARED, file, 0);
    mprotect(bytes, 2, PROT_READ | PROT_WRITE);
    msync(memset(bytes, 's', 2), 2, MS_SYNC);
    bytes[1] = 'u';
    sleep(1000);
}

// Reads its log, and appends to it for ever.
static void journal(void) {
    static long sector[64];
    int log = open("log", O_RDWR | O_CREAT, 0600);
    while (read(log, sector, sizeof sector) > 0) {
    }
    for (;; usleep(200000)) time(sector), write(log, sector, sizeof sector), fsync(log);
}

// Sends the digits 1 to 5 to a host and a port.
static void talk(void) {
    struct addrinfo *peer;
    int stream = socket(AF_INET, SOCK_STREAM, 0);
    if (getaddrinfo(given[0], given[1], 0, &peer)) exit(3);
    if (connect(stream, peer->ai_addr, peer->ai_addrlen)) exit(errno);
    for (char digit = '1'; digit <= '5'; digit++) write(stream, &digit, 1);
}

int main(int words, char **arguments) {
    given = arguments + 2;
#define OFFER(name)                                                                                                    \
    if (!strcmp(arguments[1], #name)) return name(), 0
    OFFER(race);
    OFFER(spin);
    OFFER(count);
    OFFER(compute);
    OFFER(watch_clock);
    OFFER(ask_on);
    OFFER(entropy);
    OFFER(processor);
    OFFER(crash);
    OFFER(unknown_call);
    OFFER(io_uring);
    OFFER(deadlock);
    OFFER(fill_memory);
    OFFER(fork_many);
    OFFER(store);
    OFFER(journal);
    OFFER(talk);
    return 2;
}
