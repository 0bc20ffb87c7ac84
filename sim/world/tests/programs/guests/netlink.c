// What the kernel tells of the guest's own sockets and of the loopback interface. It changes nothing.
#include "net.h"
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

// Gives the number of rows, or minus the error number. The last row stays in `row`.
static char row[4096];
static int ask(int protocol, int kind, int flags, void *body, int len) {
    int fd = socket(AF_NETLINK, SOCK_RAW, protocol), rows = 0;
    struct nlmsghdr *it = (void *)buffer;
    *it = (struct nlmsghdr){NLMSG_LENGTH(len), kind, NLM_F_REQUEST | flags};
    memcpy(NLMSG_DATA(it), body, len);
    send(fd, it, it->nlmsg_len, 0);
    for (;;)
        for (it = (void *)buffer, len = recv(fd, buffer, 1 << 16, 0); NLMSG_OK(it, len); it = NLMSG_NEXT(it, len)) {
            if (it->nlmsg_type == NLMSG_DONE || it->nlmsg_type == NLMSG_ERROR) return *(int *)NLMSG_DATA(it) ?: rows;
            memcpy(row, NLMSG_DATA(it), NLMSG_PAYLOAD(it, 0) % sizeof row);
            rows++;
        }
}
static int inode(int fd) { return fstat(fd, &status), status.st_ino; }
// The state and the unread bytes of a socket in a table of /proc/net.
static int listed(const char *path, int fd) {
    FILE *file = fopen(path, "r");
    for (int state, unread, number; fgets(buffer, 999, file);)
        if (sscanf(buffer, "%*s %*s %*s %x %*x:%x %*s %*s %*s %*s %d", &state, &unread, &number) == 3 &&
            number == inode(fd))
            return 100 * state + unread;
    return 0;
}

static void tables(void) {
    struct sockaddr_in address;
    int server = bound(SOCK_STREAM, &address), client = socket(AF_INET, SOCK_STREAM, 0);
    SHOW(listed("/proc/net/tcp", server));
    SHOW(listen(server, 5), listed("/proc/net/tcp", server));
    connect(client, AT(address));
    int accepted = accept(server, 0, 0);
    SHOW(write(client, "abc", 3), ready(accepted, POLLIN, -1), listed("/proc/self/net/tcp", accepted));
    sprintf(row, "0100007F:%04X 0100007F:", ntohs(address.sin_port));
    SHOW(strstr(buffer, row) != 0);
    SHOW(listed("/proc/net/udp", bound(SOCK_DGRAM, &address)));
    SHOW(listed("/proc/net/udp", server));
}

static void diagnosis(void) {
    struct sockaddr_in address;
    int server = bound(SOCK_STREAM, &address);
    listen(server, 5);
    struct {
        struct inet_diag_req_v2 request;
        struct nlattr head;
        struct inet_diag_bc_op program[2];
    } inet = {{AF_INET, IPPROTO_TCP, .idiag_states = 1 << TCP_LISTEN, .id = {address.sin_port}},
              {12, INET_DIAG_REQ_BYTECODE},
              {{INET_DIAG_BC_S_GE, 8, 12}, {.no = ntohs(address.sin_port)}}};
#define SOCKETS(flags, body) ask(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, flags, &body, sizeof body)
    SHOW(SOCKETS(NLM_F_DUMP, inet));
    struct inet_diag_msg *found = (void *)row;
    SHOW(found->idiag_inode == inode(server) && found->idiag_uid == getuid());
    SHOW(found->idiag_wqueue);
    SHOW(found->id.idiag_src[0]);
    inet.program[0].code = INET_DIAG_BC_S_LE;
    inet.program[1].no--;
    SHOW(SOCKETS(NLM_F_DUMP, inet));
    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends);
    struct unix_diag_req local = {AF_UNIX, .udiag_ino = inode(ends[0]), UDIAG_SHOW_PEER, {-1, -1}};
    SHOW(SOCKETS(NLM_F_ACK, local));
    SHOW(((struct unix_diag_msg *)row)->udiag_type);
    SHOW(*(int *)(row + sizeof(struct unix_diag_msg) + 4) == inode(ends[1]));
}

static void routes(void) {
#define LINK(kind, index) ask(NETLINK_ROUTE, kind, NLM_F_ACK, &(struct ifinfomsg){.ifi_index = index}, 16)
    SHOW(LINK(RTM_GETLINK, 1));
    SHOW(((struct ifinfomsg *)row)->ifi_type);
    SHOW(LINK(RTM_GETLINK, 1 << 30));
    SHOW(LINK(RTM_NEWLINK, 1 << 30));
    int fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
    SHOW(option(fd, SOL_SOCKET, SO_DOMAIN));
    SHOW(set(fd, SOL_SOCKET, 9999, 1));
    SHOW(bind(fd, &(struct sockaddr){AF_INET}, 16));
    SHOW(connect(fd, &(struct sockaddr){AF_NETLINK}, 16));
}

int main(int count, char **arguments) {
    become_user();
    AREA(tables);
    AREA(diagnosis);
    AREA(routes);
    return 2;
}
