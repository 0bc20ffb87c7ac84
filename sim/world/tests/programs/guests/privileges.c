// How the entry script of an image stops being root. It starts as root, so a test cannot ask its host: privileges.txt
// is what Linux prints for `privileges all`.
#include "show.h"
#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sys/prctl.h>

// Docker leaves these to root, so the output is the same in a container.
enum { CHOWN = 1 << CAP_CHOWN, GID = 1 << CAP_SETGID, UID = 1 << CAP_SETUID, PCAP = 1 << CAP_SETPCAP };
enum { SOME = CHOWN | GID | UID | PCAP };
static char *self;

static int set(unsigned effective, unsigned permitted, unsigned inheritable) {
    struct __user_cap_data_struct data[2] = {{effective, permitted, inheritable}};
    return syscall(SYS_capset, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3}, data);
}

static void show(void) {
    struct __user_cap_data_struct data[2];
    syscall(SYS_capget, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3}, data);
    dprintf(1, "%d:%d %x %x %x;", geteuid(), getegid(), data->effective & SOME, data->permitted & SOME,
            data->inheritable & SOME);
    FILE *file = fopen("/proc/self/status", "r");
    while (fgets(buffer, 999, file))
        if (!strncmp(buffer, "Cap", 3)) dprintf(1, " %.6s %lx", buffer, strtol(buffer + 7, 0, 16) & SOME);
    dprintf(1, "\n");
}

static void show_next_program(void) { ended(CHILD(execl(self, self, "show", NULL)), 0); }

static void as_gosu(void) {
    SHOW(setgroups(0, 0) || setgid(7) || setuid(7));
    show();
    SHOW(setgid(0));
    SHOW(set(GID, GID, 0));
    SHOW(chroot("/"));
}

static void as_setpriv(void) {
    SHOW(prctl(PR_SET_KEEPCAPS, 1) || setresuid(7, 7, 7));
    show();
    SHOW(setresgid(7, 7, 7));
    SHOW(set(SOME, SOME, 0) || setresgid(7, 7, 7) || setgroups(0, 0));
    SHOW(prctl(PR_CAPBSET_DROP, CAP_SETUID), prctl(PR_CAPBSET_READ, CAP_SETUID));
    SHOW(prctl(PR_CAPBSET_DROP, 99));
    SHOW(set(SOME, SOME, UID));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_CHOWN, 0, 0));
    SHOW(set(SOME, SOME, CHOWN) || prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_CHOWN, 0, 0));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_CHOWN, 0, 0));
    show_next_program();
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0));
    show_next_program();
}

static void as_root(void) {
    SHOW(chroot("/"));
    SHOW(seteuid(7));
    show();
    SHOW(seteuid(0));
    SHOW(prctl(PR_CAPBSET_DROP, CAP_CHOWN) || set(PCAP, PCAP, 0));
    SHOW(setuid(7));
    show_next_program();
    SHOW(prctl(PR_SET_SECUREBITS, SECBIT_NOROOT | SECBIT_NOROOT_LOCKED), prctl(PR_GET_SECUREBITS));
    SHOW(prctl(PR_SET_SECUREBITS, 0));
    show_next_program();
}

static void all(void) {
    set(SOME | 1 << CAP_SYS_CHROOT, SOME | 1 << CAP_SYS_CHROOT, 0);
    ended(CHILD(as_gosu()), 0);
    ended(CHILD(as_setpriv()), 0);
    ended(CHILD(as_root()), 0);
}

// Only for a simulation, which has one root.
static void jail(void) { SHOW(chroot("/tmp")); }

int main(int count, char **arguments) {
    self = arguments[0];
    AREA(show);
    AREA(all);
    AREA(jail);
    return 2;
}
