// Has every kind of memory that a fork of its world could lose or leak, in two processes with two threads each. How long
// a thread sleeps depends on all that it has read, so one wrong byte changes the rest of the run.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PAGE = 4096, WORDS = PAGE / 8, KINDS = 6 };
static volatile uint64_t *counters[KINDS], *private_view, *sealed_view;
static int file, detached;
static __thread uint64_t own;

static uint64_t *map(int pages, int flags, int fd) { return mmap(0, pages * PAGE, PROT_READ | PROT_WRITE, flags, fd, 0); }

static void *work(void *first) {
    for (own = (uint64_t)first;; usleep(20000 + own % 9973)) {
        for (int kind = 0; kind < KINDS; kind++) own = own * 31 + ++*counters[kind];
        // A page of a private mapping shows the file until it is stored to.
        pwrite(file, &own, sizeof own, PAGE + 8);
        own += private_view[WORDS + 1] % 1000 + sealed_view[0];
        uint64_t *segment = shmat(detached, 0, 0);
        own += ++*segment;
        shmdt(segment);
        if (own % 64 == 0 && fork() == 0) _exit(0);
        waitpid(-1, 0, WNOHANG);
    }
}

int main(void) {
    file = open("/data/file", O_RDWR | O_CREAT, 0600);
    ftruncate(file, 2 * PAGE);
    detached = shmget(IPC_PRIVATE, PAGE, 0600);
    counters[0] = map(1, MAP_SHARED | MAP_ANONYMOUS, -1);
    counters[1] = map(1, MAP_SHARED, file) + 2;
    counters[2] = shmat(shmget(IPC_PRIVATE, PAGE, 0600), 0, 0);
    counters[3] = private_view = map(2, MAP_PRIVATE, file);
    sealed_view = map(1, MAP_PRIVATE, file);
    sealed_view[0] = 77;
    mprotect((void *)sealed_view, PAGE, PROT_READ);
    int is_child = fork() == 0;
    madvise((void *)(counters[4] = map(1, MAP_PRIVATE | MAP_ANONYMOUS, -1)), PAGE, MADV_WIPEONFORK);
    madvise((void *)(counters[5] = map(1, MAP_PRIVATE | MAP_ANONYMOUS, -1)), PAGE, MADV_DONTFORK);
    pthread_t other;
    pthread_create(&other, 0, work, (void *)(1l + is_child));
    puts("is up"), fflush(stdout);
    work((void *)(3l + is_child));
}
