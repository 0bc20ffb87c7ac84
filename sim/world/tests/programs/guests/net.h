// What the guests share that compare socket calls with Linux. They talk only to their own sockets, over loopback.
#include "show.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/un.h>

#define AT(address) (void *)&(address), sizeof(address)

static int bound(int kind, struct sockaddr_in *address) {
    int fd = socket(AF_INET, kind, 0);
    *address = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    bind(fd, AT(*address));
    getsockname(fd, (void *)address, &(socklen_t){sizeof *address});
    return fd;
}
static int set(int fd, int level, int name, int value) { return setsockopt(fd, level, name, &value, sizeof value); }
static int option(int fd, int level, int name) {
    int value;
    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ?: value;
}
static int ready(int fd, int events, int wait_ms) {
    struct pollfd it = {fd, events};
    poll(&it, 1, wait_ms);
    return it.revents;
}
