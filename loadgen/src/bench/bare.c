// The least that a closed loop can cost: one send and one receive for each request, and no parsing.
//
//   bare PORT CONNECTIONS SECONDS
//
// It waits with epoll, or with io_uring if it is compiled with -DURING. Each reply must fit into one read.
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <time.h>

enum { MOST_CONNECTIONS = 256, REPLY_BYTES = 2048 };

static const char REQUEST[] = "GET / HTTP/1.1\r\nhost: bare\r\n\r\n";
static int sockets[MOST_CONNECTIONS], connections;
static char replies[MOST_CONNECTIONS][REPLY_BYTES];

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static int dial(int port) {
    struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address) < 0) err(1, "connect");
    if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) < 0) err(1, "TCP_NODELAY");
    return fd;
}

#ifdef URING
#include <liburing.h>

static struct io_uring ring;

// Queues a request and the read of its reply. Only the read completes, unless the send fails.
static void ask(int connection) {
    struct io_uring_sqe *entry = io_uring_get_sqe(&ring);
    io_uring_prep_send(entry, connection, REQUEST, sizeof REQUEST - 1, 0);
    io_uring_sqe_set_flags(entry, IOSQE_FIXED_FILE | IOSQE_CQE_SKIP_SUCCESS);
    entry = io_uring_get_sqe(&ring);
    io_uring_prep_recv(entry, connection, replies[connection], REPLY_BYTES, 0);
    io_uring_sqe_set_flags(entry, IOSQE_FIXED_FILE);
    io_uring_sqe_set_data64(entry, connection);
    entry->ioprio |= IORING_RECVSEND_POLL_FIRST;
}

static void run_until(double end) {
    unsigned flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
    if (io_uring_queue_init(2 * MOST_CONNECTIONS, &ring, flags) < 0) errx(1, "this system refuses io_uring");
    if (io_uring_register_files(&ring, sockets, connections) < 0) errx(1, "cannot register the sockets");
    for (int connection = 0; connection < connections; connection++) ask(connection);
    while (now() < end) {
        struct io_uring_cqe *done;
        io_uring_submit_and_wait(&ring, 1);
        while (io_uring_peek_cqe(&ring, &done) == 0) {
            if (done->res <= 0) errx(1, "a connection has ended");
            ask(io_uring_cqe_get_data64(done));
            io_uring_cqe_seen(&ring, done);
        }
    }
}
#else
#include <sys/epoll.h>

static void ask(int connection) {
    if (send(sockets[connection], REQUEST, sizeof REQUEST - 1, 0) < 0) err(1, "send");
}

static void run_until(double end) {
    struct epoll_event events[MOST_CONNECTIONS];
    int poller = epoll_create1(0);
    for (int connection = 0; connection < connections; connection++) {
        struct epoll_event wanted = {EPOLLIN | EPOLLET, {.u32 = connection}};
        if (epoll_ctl(poller, EPOLL_CTL_ADD, sockets[connection], &wanted) < 0) err(1, "epoll");
        ask(connection);
    }
    while (now() < end) {
        int ready = epoll_wait(poller, events, MOST_CONNECTIONS, 1000);
        for (int place = 0; place < ready; place++) {
            int connection = events[place].data.u32;
            if (recv(sockets[connection], replies[connection], REPLY_BYTES, 0) <= 0) errx(1, "a connection has ended");
            ask(connection);
        }
    }
}
#endif

int main(int count, char **arguments) {
    connections = count == 4 ? atoi(arguments[2]) : 0;
    if (connections < 1 || connections > MOST_CONNECTIONS) errx(2, "usage: bare PORT CONNECTIONS SECONDS");
    for (int connection = 0; connection < connections; connection++) sockets[connection] = dial(atoi(arguments[1]));
    run_until(now() + atof(arguments[3]));
    return 0;
}
