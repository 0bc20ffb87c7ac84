// What `sendmsg` and `recvmsg` pass beside the bytes.
#include "net.h"

static struct msghdr got;
static _Alignas(struct cmsghdr) char control[256];

static int pass(int fd, void *to, int to_len, int level, int kind, void *data, int len) {
    struct iovec part = {"ab", 2};
    struct msghdr message = {to, to_len, &part, 1, control, CMSG_SPACE(len)};
    *(struct cmsghdr *)control = (struct cmsghdr){CMSG_LEN(len), level, kind};
    memcpy(CMSG_DATA((struct cmsghdr *)control), data, len);
    return sendmsg(fd, &message, 0);
}
static int take(int fd, int room, int flags) {
    static struct iovec part = {buffer, 99};
    got = (struct msghdr){0, 0, &part, 1, control, room};
    return recvmsg(fd, &got, flags);
}
// A word of the control message of this kind that was taken last.
static int word(int kind, int index) {
    for (struct cmsghdr *it = CMSG_FIRSTHDR(&got); it; it = CMSG_NXTHDR(&got, it))
        if (it->cmsg_type == kind) return ((int *)CMSG_DATA(it))[index];
    return -2;
}

static void credentials(void) {
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    write(ends[0], "early", 5);
    SHOW(set(ends[1], SOL_SOCKET, SO_PASSCRED, 1), option(ends[1], SOL_SOCKET, SO_PASSCRED));
    write(ends[0], "a", 1);
    write(ends[0], "b", 1);
    int child = CHILD(write(ends[0], "child", 5));
    ended(child, 0);
    SHOW(take(ends[1], 99, 0));
    SHOW(word(SCM_CREDENTIALS, 0));
    SHOW(take(ends[1], 99, 0));
    SHOW(word(SCM_CREDENTIALS, 0) == getpid() && word(SCM_CREDENTIALS, 1) == getuid());
    SHOW(take(ends[1], 20, 0), got.msg_flags);
    SHOW(word(SCM_CREDENTIALS, 0) == child);
    SHOW(pass(ends[0], 0, 0, SOL_SOCKET, SCM_CREDENTIALS, &(struct ucred){getpid(), 0, 0}, 12));
    SHOW(pass(ends[0], 0, 0, SOL_SOCKET, SCM_CREDENTIALS, &(struct ucred){getpid(), getuid(), getgid()}, 12));
    SHOW(pass(ends[0], 0, 0, SOL_SOCKET, SCM_CREDENTIALS, buffer, 4));
    SHOW(pass(ends[0], 0, 0, SOL_SOCKET, 99, buffer, 4));
}

// As `sd_notify` does: from sockets that are not connected.
static void rights(void) {
    struct sockaddr_un path = {AF_UNIX, "socket"};
    int server = socket(AF_UNIX, SOCK_DGRAM, 0), one = socket(AF_UNIX, SOCK_DGRAM, 0), file = put("file", "abc");
    bind(server, AT(path));
    sendto(socket(AF_UNIX, SOCK_DGRAM, 0), "plain", 5, 0, AT(path));
    SHOW(pass(one, AT(path), SOL_SOCKET, SCM_RIGHTS, &file, 4));
    SHOW(pass(one, AT(path), SOL_SOCKET, SCM_RIGHTS, (int[]){file, file, file}, 12));
    SHOW(pass(one, AT(path), SOL_SOCKET, SCM_RIGHTS, &(int){99}, 4));
    SHOW(take(server, 99, 0), got.msg_controllen);
    SHOW(take(server, 99, MSG_PEEK), pread(word(SCM_RIGHTS, 0), buffer, 9, 0));
    SHOW(take(server, 99, MSG_CMSG_CLOEXEC), fcntl(word(SCM_RIGHTS, 0), F_GETFD));
    SHOW(take(server, CMSG_LEN(8), 0), got.msg_flags);
    SHOW(got.msg_controllen);
    SHOW(sendto(one, "x", 1, MSG_OOB, AT(path)));
    SHOW(sendmsg(one, &(struct msghdr){.msg_iovlen = 2000}, 0));
    socketpair(AF_UNIX, SOCK_DGRAM, 0, ends);
    SHOW(shutdown(ends[0], SHUT_WR), send(ends[0], "x", 1, 0));
}

static void headers(void) {
    struct sockaddr_in address, from;
    int server = bound(SOCK_DGRAM, &address), client = socket(AF_INET, SOCK_DGRAM, 0);
    set(server, SOL_IP, IP_PKTINFO, 1);
    set(server, SOL_IP, IP_RECVTTL, 1);
    set(server, SOL_IP, IP_RECVTOS, 1);
    set(client, SOL_IP, IP_TOS, 16);
    SHOW(pass(client, AT(address), SOL_IP, IP_TTL, &(int){7}, 4));
    SHOW(take(server, 199, 0), got.msg_controllen);
    SHOW(word(IP_PKTINFO, 0));
    SHOW(word(IP_PKTINFO, 2));
    SHOW(word(IP_TTL, 0));
    SHOW(word(IP_TOS, 0) & 0xff);
    SHOW(pass(client, AT(address), SOL_IP, IP_TTL, &(int){0}, 4));
    SHOW(pass(client, AT(address), SOL_IP, IP_PKTINFO, &(struct in_pktinfo){0, {htonl(INADDR_LOOPBACK + 1)}}, 12));
    SHOW(recvfrom(server, buffer, 9, 0, (void *)&from, &(socklen_t){sizeof from}), from.sin_addr.s_addr);
    sendto(client, "x", 1, 0, AT(address));
    struct mmsghdr two[2] = {0};
    SHOW(recvmmsg(server, two, 2, 0, &(struct timespec){0, -1}));
    SHOW(recvmmsg(server, two, 2, 0, &(struct timespec){0, 0}));
    server = bound(SOCK_STREAM, &address);
    listen(server, 1);
    connect(client = socket(AF_INET, SOCK_STREAM, 0), AT(address));
    CHILD(write(client, "ab", 2); usleep(2000); write(client, "cd", 2));
    SHOW(recv(accept(server, 0, 0), buffer, 4, MSG_PEEK | MSG_WAITALL));
}

int main(int count, char **arguments) {
    become_user();
    AREA(credentials);
    AREA(rights);
    AREA(headers);
    return 2;
}
