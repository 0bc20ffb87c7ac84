// Opening, binding and connecting sockets, and their options.
#include "net.h"

static void opening(void) {
    SHOW(socket(AF_INET, SOCK_STREAM | 0x100, 0));
    SHOW(socket(-1, SOCK_STREAM, 0));
    SHOW(socket(AF_INET, 12, 0));
    SHOW(socket(AF_INET, SOCK_RDM, 0));
    SHOW(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP));
    SHOW(socket(AF_INET, SOCK_STREAM, -1));
    SHOW(socket(AF_INET, SOCK_RAW, IPPROTO_TCP));
    SHOW(socket(AF_UNIX, SOCK_STREAM, IPPROTO_TCP));
    SHOW(socket(AF_NETLINK, SOCK_STREAM, 0));
    SHOW(socketpair(AF_INET, SOCK_STREAM, 0, ends));
    SHOW(socketpair(AF_INET, SOCK_STREAM, IPPROTO_UDP, ends));
    struct sockaddr_in address;
    int server = bound(SOCK_STREAM, &address), client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    listen(server, 1);
    SHOW(bind(client, (void *)&address, 8));
    SHOW(bind(socket(AF_UNIX, SOCK_STREAM, 0), AT(address)));
    SHOW(connect(99, 0, 1));
    SHOW(getsockname(server, (void *)buffer, &(socklen_t){-1}));
    SHOW(accept4(server, 0, 0, 1));
    connect(client, AT(address));
    SHOW(accept(server, 0, 0), ready(client, POLLOUT, 0));
    // The accepted connection still holds the port.
    SHOW(close(server), bind(socket(AF_INET, SOCK_STREAM, 0), AT(address)));
}

static int peer(int fd) {
    struct ucred who;
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &(socklen_t){sizeof who});
    return who.pid;
}

static void paths(void) {
    struct sockaddr_un path = {AF_UNIX, "socket"}, shown = {0};
    memset(buffer, 'd', 200);
    mkdir(buffer, 0700);
    chdir(buffer);
    int server = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0), own = getpid();
    umask(027);
    SHOW(bind(server, AT(path)));
    SHOW(stat("socket", &status), status.st_mode);
    SHOW(getsockname(server, (void *)&shown, &(socklen_t){sizeof shown}), strcmp(shown.sun_path, "socket"));
    listen(server, 0);
    SHOW(peer(client));
    SHOW(connect(socket(AF_UNIX, SOCK_SEQPACKET, 0), AT(path)));
    SHOW(chmod("socket", 0500), connect(client, AT(path)));
    chmod("socket", 0700);
    int child = CHILD(connect(client, AT(path)); _exit(peer(client) == own));
    SHOW(ended(child, 0));
    int late = socket(AF_UNIX, SOCK_STREAM, 0);
    setsockopt(late, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){0, 2000}, 16);
    SHOW(connect(late, AT(path)));
    SHOW(close(client), peer(accept(server, 0, 0)) == child);
}

static void options(void) {
    int tcp = socket(AF_INET, SOCK_STREAM, 0), udp = socket(AF_INET, SOCK_DGRAM, 0);
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_REUSEADDR, "\1", 1));
    SHOW(setsockopt(udp, SOL_IP, IP_TTL, "\7", 1), option(udp, SOL_IP, IP_TTL));
    SHOW(set(udp, SOL_IP, IP_TTL, -1));
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_KEEPALIVE, buffer, -1));
    SHOW(getsockopt(tcp, SOL_SOCKET, SO_TYPE, buffer, &(socklen_t){-1}));
    SHOW(set(udp, SOL_TCP, TCP_NODELAY, 1));
    SHOW(option(udp, SOL_TCP, TCP_NODELAY));
    SHOW(set(tcp, SOL_IPV6, IPV6_TCLASS, 1));
    SHOW(set(tcp, SOL_SOCKET, SO_RCVTIMEO, 1));
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 1000000}, 16));
    SHOW(setsockopt(tcp, SOL_TCP, TCP_CONGESTION, "none", 4));
    SHOW(set(tcp, SOL_TCP, TCP_SYNCNT, 0));
    SHOW(set(tcp, SOL_TCP, TCP_SYNCNT, 2), option(tcp, SOL_TCP, TCP_SYNCNT));
    SHOW(option(tcp, SOL_SOCKET, SO_RCVLOWAT));
    struct sockaddr_in address;
    SHOW(listen(tcp = bound(SOCK_STREAM, &address), 1), option(tcp, SOL_TCP, TCP_INFO) & 0xff);
    SHOW(shutdown(tcp, SHUT_RD), option(tcp, SOL_SOCKET, SO_ACCEPTCONN));
}

// For a simulation only, in which this address is beyond `eth0`.
static void fragments(void) {
    struct sockaddr_in far = {AF_INET, htons(9), {inet_addr("192.0.2.1")}};
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    SHOW(sendto(udp, buffer, 1473, 0, AT(far)));
    SHOW(set(udp, SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO), sendto(udp, buffer, 1472, 0, AT(far)));
    SHOW(sendto(udp, buffer, 1473, 0, AT(far)));
}

// Linux accepts these.
static void unsimulated(void) {
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    SHOW(set(udp, SOL_IP, IP_FREEBIND, 1));
    SHOW(set(udp, SOL_IP, IP_MULTICAST_ALL, 0));
    SHOW(set(udp, SOL_IP, IP_OPTIONS, 0x01010101));
    SHOW(set(udp, SOL_SOCKET, SO_RCVLOWAT, 9));
}

int main(int count, char **arguments) {
    become_user();
    AREA(opening);
    AREA(paths);
    AREA(options);
    AREA(fragments);
    AREA(unsimulated);
    return 2;
}
