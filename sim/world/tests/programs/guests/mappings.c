// Calls on memory.
#include "show.h"

#include <sys/shm.h>

#define OWN (MAP_PRIVATE | MAP_ANONYMOUS)
#define PAGE 4096

static void refusals(void) {
    int fd = put("file", "hello");
    char *own = mmap(0, 2 * PAGE, RW, OWN, -1, 0), *shared = mmap(0, PAGE, RW, MAP_SHARED, fd, 0);
    SHOW(mmap(0, 0, RW, MAP_PRIVATE, 99, 0));
    SHOW(mmap(0, 1, RW, MAP_SHARED_VALIDATE | MAP_ANONYMOUS, -1, 0));
    SHOW(mmap(0, 1, RW, MAP_SHARED_VALIDATE | 0x400, fd, 0));
    SHOW(mmap(0, 1, RW, MAP_PRIVATE | MAP_GROWSDOWN, fd, 0));
    SHOW(mmap(0, 1, PROT_READ, MAP_PRIVATE, open("/dev/null", O_RDONLY), 0));
    SHOW(mmap(0, 1, RW, MAP_SHARED, open("/dev/zero", O_RDONLY), 0));
    SHOW(mprotect(mmap(0, 1, PROT_READ, MAP_SHARED, open("/dev/zero", O_RDONLY), 0), 1, RW));
    SHOW(mprotect(own, PAGE, RW | PROT_GROWSDOWN));
    SHOW(mremap(own, PAGE, 0, 0));
    SHOW(mremap(own, PAGE, PAGE, 0x100));
    SHOW(mremap(own, PAGE, PAGE, MREMAP_FIXED, shared));
    SHOW(mremap(own, 2 * PAGE, PAGE, MREMAP_FIXED | MREMAP_MAYMOVE, own + PAGE));
    SHOW(msync(shared, 1, MS_SYNC | MS_ASYNC));
    SHOW(msync(shared, 1, 8));
    SHOW(madvise(0, PAGE, 99));
    SHOW(madvise(shared, PAGE, MADV_FREE));
    SHOW(memfd_create("name", 0x100));
    SHOW(memfd_create(memset(buffer, 'x', 250), 0));
    SHOW(syscall(SYS_membarrier, 3, 0));
    SHOW(shmdt(shared));
    struct shmid_ds about;
    int segment = shmget(IPC_PRIVATE, 99, 0600);
    SHOW(shmctl(segment, 99, &about));
    SHOW(shmctl(segment, IPC_STAT, &about), about.shm_perm.mode = 0640, shmctl(segment, IPC_SET, &about));
    SHOW(about.shm_perm.mode = 0, shmctl(segment, IPC_STAT, &about), about.shm_perm.mode);
    shmctl(segment, IPC_RMID, 0);
}

static void limits(void) {
    char *own = mmap(0, 4 * PAGE, RW, OWN, -1, 0);
    setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){2 * PAGE, 2 * PAGE});
    SHOW(mlock(0, 1));
    SHOW(mlock2(own, 1, 2));
    SHOW(mlockall(0));
    SHOW(mlock(own + 1, PAGE));
    SHOW(mlock(own + 2 * PAGE, 1));
    SHOW(mmap(0, PAGE, RW, OWN | MAP_LOCKED, -1, 0));
    SHOW(madvise(own, PAGE, MADV_DONTNEED));
    SHOW(msync(own, PAGE, MS_INVALIDATE));
    SHOW(ended(CHILD(_exit(madvise(own, PAGE, MADV_DONTNEED))), 0));
    SHOW(munlock(own, 2 * PAGE), madvise(own, PAGE, MADV_DONTNEED));
    setrlimit(RLIMIT_DATA, &(struct rlimit){64 << 20, 64 << 20});
    SHOW(mmap(0, 64 << 20, RW, OWN, -1, 0));
    SHOW(sbrk(64 << 20));
    SHOW(mremap(own, 4 * PAGE, 64 << 20, MREMAP_MAYMOVE));
    SHOW(mmap(0, 64 << 20, PROT_READ, OWN, -1, 0) != MAP_FAILED);
    setrlimit(RLIMIT_AS, &(struct rlimit){128 << 20, 128 << 20});
    SHOW(mmap(0, 64 << 20, PROT_NONE, OWN, -1, 0));
}

static void effects(void) {
    on(SIGSEGV, jump, SA_SIGINFO);
    long size = 16 << 20;
    char *hole = mmap(0, size, PROT_NONE, OWN, -1, 0), *own = mmap(0, PAGE, RW, OWN, -1, 0);
    munmap(hole + PAGE, size - PAGE);
    setrlimit(RLIMIT_STACK, &(struct rlimit){4 << 20, 4 << 20});
    char *top = mmap(hole + size - PAGE, PAGE, RW, OWN | MAP_FIXED | MAP_GROWSDOWN, -1, 0);
    SHOW(touch(top - 1));
    SHOW(touch(top - 9 * PAGE), msync(top - 9 * PAGE, 10 * PAGE, 0));
    SHOW(touch(top - (5 << 20)));
    SHOW(mprotect(top, PAGE, PROT_READ | PROT_GROWSDOWN), touch(top - PAGE));

    SHOW(madvise(own, PAGE, MADV_DONTFORK));
    ended(CHILD(SHOW(touch(own)); SHOW(msync(own, PAGE, 0))), 0);
    SHOW(madvise(own, PAGE, MADV_DOFORK));
    ended(CHILD(SHOW(touch(own))), 0);

    int fd = put("file", "hello");
    char *shared = mmap(0, PAGE, RW, MAP_SHARED, fd, 0);
    futimens(fd, (struct timespec[]){{1, 0}, {1, 0}});
    SHOW(touch(shared), msync(shared, 1, MS_SYNC), fstat(fd, &status), status.st_mtime > 1);
    shared[1] = 2;
    futimens(fd, (struct timespec[]){{7, 0}, {7, 0}});
    SHOW(munmap(shared, 1), close(fd), stat("file", &status), status.st_mtime);
}

// Not compared: it stores to two pages of a durable file, and syncs the first by a mapping or with `O_DSYNC`.
static void sync_first_page(const char *how) {
    int fd = open("/data/file", O_RDWR | O_CREAT, 0600);
    write(fd, memset(buffer, 'a', 2 * PAGE), 2 * PAGE);
    fsync(fd);
    char *shared = mmap(0, 2 * PAGE, RW, MAP_SHARED, fd, 0);
    shared[PAGE - 1] = shared[PAGE] = 'b';
    if (!strcmp(how, "msync")) msync(shared, 1, MS_SYNC);
    if (!strcmp(how, "dsync")) write(open("/data/file", O_WRONLY | O_DSYNC), "c", 1);
}

int main(int count, char **arguments) {
    if (count > 2) return sync_first_page(arguments[2]), 0;
    become_user();
    AREA(refusals);
    AREA(limits);
    AREA(effects);
    return 2;
}
