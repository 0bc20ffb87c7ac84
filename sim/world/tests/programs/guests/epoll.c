// When epoll reports, and when it does not; and the same for `SIGIO`.
#include "net.h"
#include <sys/epoll.h>
#include <sys/eventfd.h>

#define WATCH(epoll, how, fd, wanted) epoll_ctl(epoll, EPOLL_CTL_##how, fd, &(struct epoll_event){wanted})
#define READY(epoll, wait_ms) epoll_wait(epoll, &(struct epoll_event){0}, 1, wait_ms)

static void edges(void) {
    for (int kind = SOCK_STREAM; kind <= SOCK_DGRAM; kind++) {
        int epoll = epoll_create1(0);
        socketpair(AF_UNIX, kind, 0, ends);
        WATCH(epoll, ADD, ends[0], EPOLLIN | EPOLLET);
        write(ends[1], "abcd", 4);
        write(ends[1], "efgh", 4);
        SHOW(READY(epoll, 0));
        SHOW(read(ends[0], buffer, 3), READY(epoll, 5));
        SHOW(write(ends[1], "i", 1), READY(epoll, 0));
        SHOW(READY(epoll, 5));
    }
}

static void await_sleep(int pid) {
    for (char path[99], state = 0; state != 'S'; usleep(20000)) {
        sprintf(path, "/proc/%d/stat", pid);
        FILE *file = fopen(path, "r");
        fscanf(file, "%*d %*s %c", &state);
        fclose(file);
    }
}

static void exclusive(void) {
    int event = eventfd(0, 0), epoll = epoll_create1(0), waiters[3];
    SHOW(epoll_create(0));
    SHOW(epoll_create1(1));
    SHOW(WATCH(epoll, ADD, event, EPOLLIN | EPOLLEXCLUSIVE | EPOLLONESHOT));
    SHOW(WATCH(epoll, ADD, epoll_create1(0), EPOLLIN | EPOLLEXCLUSIVE));
    SHOW(WATCH(epoll, ADD, event, EPOLLIN | EPOLLEXCLUSIVE));
    SHOW(WATCH(epoll, MOD, event, EPOLLIN));
    pipe(ends);
    for (int i = 0; i < 3; i++) {
        waiters[i] = CHILD(epoll = epoll_create1(0); WATCH(epoll, ADD, event, EPOLLIN | EPOLLET | EPOLLEXCLUSIVE);
                           write(ends[1], "w", 1); _exit(READY(epoll, -1)));
        read(ends[0], buffer, 1);
        await_sleep(waiters[i]);
    }
    for (int i = 0; i < 3; i++) {
        SHOW(eventfd_write(event, 1), ended(-1, 0));
        SHOW(usleep(20000), waitpid(-1, 0, WNOHANG));
    }
    // Nobody sleeps in this one, so it has kept no event from the others.
    SHOW(READY(epoll, 0));
}

static void note(int signal) { handled = signal; }

static void sigio(void) {
    on(SIGIO, note, 0);
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    SHOW(fcntl(ends[0], F_SETOWN, 1 << 30));
    SHOW(fcntl(ends[0], F_SETOWN, getpid()));
    SHOW(fcntl(ends[0], F_GETOWN) == getpid());
    SHOW(write(ends[1], "a", 1), usleep(20000), handled);
    SHOW(fcntl(ends[0], F_SETFL, O_ASYNC), usleep(20000), handled);
    SHOW(write(ends[1], "b", 1), usleep(20000), handled);
}

int main(int count, char **arguments) {
    AREA(edges);
    AREA(sigio);
    AREA(exclusive);
    return 2;
}
