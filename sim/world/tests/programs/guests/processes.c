// What supervisors use. It signals only itself and its own descendants.
#include "show.h"
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

// Shows a row of a process's status.
static void show_row(int pid, const char *name) {
    sprintf(buffer, "/proc/%d/status", pid);
    FILE *file = fopen(buffer, "r");
    while (file && fgets(buffer, 999, file))
        if (!strncmp(buffer, name, strlen(name))) dprintf(1, "%s", buffer);
}

static void pidfds(void) {
    siginfo_t info;
    int child = CHILD(pause()), fd = syscall(SYS_pidfd_open, child, O_NONBLOCK);
    struct pollfd end = {fd, POLLIN};
    SHOW(syscall(SYS_pidfd_open, child, 1));
    SHOW(syscall(SYS_pidfd_send_signal, 999, 0, 0, 0));
    SHOW(syscall(SYS_pidfd_send_signal, 1, 0, 0, 0));
    SHOW(fcntl(fd, F_GETFD));
    SHOW(poll(&end, 1, 0));
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED));
    SHOW(syscall(SYS_pidfd_send_signal, fd, SIGTERM, 0, 0));
    SHOW(poll(&end, 1, -1));
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED), info.si_status);
    SHOW(syscall(SYS_pidfd_send_signal, fd, 0, 0, 0));
    // As Go finds out whether there are pidfds: with a child that sends no signal at its end.
    if (!(child = syscall(SYS_clone, CLONE_PIDFD, 0, &fd))) _exit(3);
    SHOW(waitpid(child, 0, 0));
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED | __WCLONE), info.si_status);
}

static void *beget(void *child) {
    *(int *)child = CHILD(prctl(PR_SET_PDEATHSIG, SIGTERM); write(ends[1], "x", 1); pause());
    return (void *)read(ends[0], buffer, 1);
}

static void orphans(void) {
    int child, is_on;
    pipe(ends);
    SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1), prctl(PR_GET_CHILD_SUBREAPER, &is_on), is_on);
    SHOW(ended(CHILD(CHILD(read(ends[0], buffer, 1); _exit(7))), 0));
    SHOW(write(ends[1], "x", 1), ended(-1, 0));
    pthread_t parent;
    pthread_create(&parent, 0, beget, &child);
    SHOW(pthread_join(parent, 0), ended(child, 0));
    SHOW(waitid(P_PID, child = CHILD(prctl(PR_SET_NAME, "late")), &(siginfo_t){0}, WEXITED | WNOWAIT));
    show_row(child, "Name");
    show_row(child, "State");
    SHOW(waitpid(child, 0, WEXITED));
    SHOW(waitid(P_PID, child, 0, WNOHANG));
    SHOW(waitid(P_PID, 0, 0, WEXITED));
    struct rusage usage;
    SHOW(ended(child, 0), getrusage(RUSAGE_CHILDREN, &usage), usage.ru_utime.tv_usec + usage.ru_stime.tv_usec > 0);
    SHOW(getrusage(9, &usage));
    int own = getpid();
    SHOW(ended(CHILD(SHOW(setpgid(own, 0)); SHOW(setpgid(0, 1 << 30)); setsid(); SHOW(setpgid(0, 0))), 0));
}

static void controls(void) {
    // Chromium counts its threads in this way.
    SHOW(stat("/proc/self/task", &status), status.st_nlink);
    SHOW(prctl(PR_SET_DUMPABLE, 2));
    SHOW(prctl(PR_SET_DUMPABLE, 0), prctl(PR_GET_DUMPABLE));
    SHOW(prctl(PR_SET_DUMPABLE, 1), prctl(PR_SET_NO_NEW_PRIVS, 0, 0, 0, 0));
    SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0));
    SHOW(prctl(PR_SET_KEEPCAPS, 1), prctl(PR_GET_KEEPCAPS));
    SHOW(prctl(PR_SET_TIMERSLACK, 777), ended(CHILD(SHOW(prctl(PR_GET_TIMERSLACK))), 0));
    SHOW(prctl(PR_CAPBSET_DROP, 0));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, 0, 0, 0));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, 0, 0, 0));
    sigset_t set = {0};
    sigaddset(&set, SIGUSR2);
    sigprocmask(SIG_SETMASK, &set, 0);
    kill(getpid(), SIGUSR2);
    umask(027);
    const char *rows[] = {"Umask", "ShdPnd", "SigBlk", "CapEff", "NoNewPrivs"};
    for (int i = 0; i < 5; i++) show_row(getpid(), rows[i]);
    SHOW(syscall(SYS_rt_sigprocmask, SIG_BLOCK, &set, 0, 4));
    SHOW(sigaltstack(&(stack_t){buffer, 77, sizeof buffer}, 0));
    SHOW(signalfd(-1, &set, 1));
    SHOW(syscall(SYS_tgkill, getpid(), -1, 0));
    SHOW(syscall(SYS_getrandom, buffer, 1, 77));
    SHOW(chroot("."));
}

static void priorities(void) {
    cpu_set_t cores = {0};
    SHOW(sched_setaffinity(0, sizeof cores, &cores));
    sched_getaffinity(0, sizeof cores, &cores);
    for (int core = 0; CPU_COUNT(&cores) > 1; core++) CPU_CLR(core, &cores);
    SHOW(sched_setaffinity(0, sizeof cores, &cores), sched_getaffinity(0, sizeof cores, &cores), CPU_COUNT(&cores));
    SHOW(sched_getaffinity(1 << 30, sizeof cores, &cores));
    SHOW(sched_getscheduler(-1));
    SHOW(sched_get_priority_max(77));
    SHOW(sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){1}));
    setrlimit(RLIMIT_RTPRIO, &(struct rlimit){0, 0});
    setrlimit(RLIMIT_NICE, &(struct rlimit){0, 0});
    SHOW(sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}));
    SHOW(sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0}), sched_getscheduler(0));
    SHOW(setpriority(PRIO_PROCESS, 0, 99), ended(CHILD(SHOW(getpriority(PRIO_PROCESS, 0))), 0));
    SHOW(setpriority(PRIO_PROCESS, 0, 18));
    SHOW(setpriority(9, 0, 19));
    SHOW(ended(CHILD(setrlimit(RLIMIT_CPU, &(struct rlimit){0, 9}); for (;;) getppid()), 0));
    SHOW(setrlimit(RLIMIT_NPROC, &(struct rlimit){1, 1}), CHILD());
}

// These two are for a simulation only: a host's answers depend on how it is set up, and on who runs the test.
static void probes(void) {
    SHOW(unshare(CLONE_NEWUSER));
    SHOW(syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0));
    SHOW(syscall(SYS_seccomp, 0, 0, 0));
    SHOW(syscall(9999));
}

static void strangers(void) {
    int own = getpid();
    ended(CHILD(setuid(7); SHOW(kill(own, SIGKILL)); SHOW(setpriority(PRIO_PROCESS, own, 1))), 0);
}

int main(int count, char **arguments) {
    AREA(probes);
    AREA(strangers);
    become_user();
    // A change of user has switched it off, and with it /proc/self belongs to root.
    prctl(PR_SET_DUMPABLE, 1);
    AREA(pidfds);
    AREA(orphans);
    AREA(controls);
    AREA(priorities);
    return 2;
}
