// Timers on CPU time, overruns, and what is wrong with an argument.
#include "show.h"
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>

static void note(int signal) { handled = signal; }
static long now_ns(int clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}
static int work(void) {
    for (long end_ns = now_ns(CLOCK_PROCESS_CPUTIME_ID) + 2000000000; !handled;)
        if (now_ns(CLOCK_PROCESS_CPUTIME_ID) > end_ns) break;
    return handled;
}

static void cpu(void) {
    on(SIGPROF, note, 0);
    on(SIGVTALRM, note, 0);
    on(SIGUSR1, note, 0);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {9}}, 0);
    SHOW(usleep(2000), handled);
    SHOW(setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {0, 1000}}, 0), work());
    struct itimerval left;
    SHOW(getitimer(ITIMER_PROF, &left), left.it_value.tv_usec);
    handled = 0;
    SHOW(setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value = {0, 1000}}, 0), work());
    timer_t timer;
    handled = 0;
    SHOW(timer_create(CLOCK_THREAD_CPUTIME_ID, &(struct sigevent){.sigev_signo = SIGUSR1}, &timer));
    long start_ns = now_ns(CLOCK_THREAD_CPUTIME_ID);
    SHOW(timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 500000}}, 0), work());
    SHOW(now_ns(CLOCK_THREAD_CPUTIME_ID) - start_ns >= 500000);
    // As .NET measures a pause of its processor: it doubles the work until that takes a microsecond.
    long rounds = 1;
    for (long took_ns = 0; took_ns < 1000 && rounds < 1 << 24; rounds *= 2) {
        start_ns = now_ns(CLOCK_MONOTONIC);
        for (volatile long round = 0; round < rounds; round++) {}
        took_ns = now_ns(CLOCK_MONOTONIC) - start_ns;
    }
    SHOW(rounds < 1 << 24);
}

static void spin(void) {
    on(SIGVTALRM, note, 0);
    setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value = {0, 1000}}, 0);
    while (!handled) {}
    SHOW(handled);
}

static void overruns(void) {
    sigset_t set = {0};
    siginfo_t info;
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, 0);
    timer_t timer;
    timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGUSR1}, &timer);
    timer_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, 0);
    SHOW(usleep(10000), sigwaitinfo(&set, &info));
    SHOW(info.si_overrun >= 5);
    SHOW(timer_getoverrun(timer) == info.si_overrun);
    SHOW(timer_settime(timer, 0, 0, 0));
    SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = 77}, &timer));
    SHOW(timer_create(CLOCK_MONOTONIC_RAW, 0, &timer));
    SHOW(clock_nanosleep(CLOCK_MONOTONIC_COARSE, 0, &(struct timespec){0, 1}, 0));
    SHOW(getitimer(ITIMER_REAL, 0));
    SHOW(timerfd_create(CLOCK_PROCESS_CPUTIME_ID, 0));
    SHOW(timerfd_create(CLOCK_MONOTONIC, 1));
    SHOW(timerfd_settime(timerfd_create(CLOCK_MONOTONIC, 0), 4, &(struct itimerspec){0}, 0));
}

int main(int count, char **arguments) {
    AREA(cpu);
    AREA(spin);
    AREA(overruns);
    return 2;
}
