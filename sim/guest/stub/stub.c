// The one program that the host's kernel ever executes for a guest. The harness maps the guest's code beside it. A
// seccomp filter turns each system call of that code into a signal, whose handler answers a few calls by itself and
// hands the turn to the harness for all others.
#include "local.h"
#include "resume.h"

#include <asm/siginfo.h>
#include <linux/audit.h>
#include <linux/fcntl.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/mman.h>
#include <linux/prctl.h>
#include <linux/resource.h>
#include <linux/sched.h>
#include <linux/seccomp.h>

#define ITIMER_PROF 2
// As TICK in src/host/process.rs.
#define TICK_US 4000
#define LOAD(place) __atomic_load_n(&(place), __ATOMIC_SEQ_CST)
#define STORE(place, value) __atomic_store_n(&(place), value, __ATOMIC_SEQ_CST)

// Exit codes, which src/host/process.rs puts into words.
enum failure { ORPHANED = 1, NO_MAILBOX, NO_SIGNALS, NO_TSC_TRAP, NO_SECCOMP };

// Private memory: on the shared stack, a forked child would overwrite its parent's frames. Linux takes it for a part of
// the signal stack, so the frames of signals that interrupt the stub go here, and not over the guest's.
__attribute__((used, aligned(16))) static char own_stack[0x8000];
__attribute__((visibility("hidden"))) extern const char code_end[];
static uint64_t own_ticks;

__asm__(".text\n"
        ".globl _start, obey_on_own_stack\n"
        "_start:            lea own_stack+0x8000(%rip), %rsp; call set_up\n"
        "obey_on_own_stack: lea own_stack+0x8000(%rip), %rsp; call obey\n");
__attribute__((visibility("hidden"), noreturn)) void obey_on_own_stack(const siginfo_t *, struct ucontext *);

static void require(long result, enum failure failure) {
    if (result < 0) CALL(exit_group, failure);
}

// The harness that has executed the stub. Forks are its children too, also those for a branch of that harness.
static long parent;

// What a child does not inherit.
static void attach(long mailbox) {
    require(CALL(mmap, MAILBOX_BASE, MAILBOX_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, mailbox),
            NO_MAILBOX);
    if (!parent) parent = MAILBOX->harness_pid;
    if (parent != MAILBOX->harness_pid) {
        // It is killed with the branch's group.
        require(CALL(setpgid, 0, MAILBOX->harness_pid), ORPHANED);
        // Yama lets only ancestors reach its memory. Without Yama this fails.
        CALL(prctl, PR_SET_PTRACER, MAILBOX->harness_pid);
    }
    require(CALL(prctl, PR_SET_PDEATHSIG, SIGKILL), ORPHANED);
    // The harness may have died before the line above.
    require(CALL(getppid, 0) == parent ? 0 : -1, ORPHANED);
    static const long ticks[4] = {0, TICK_US, 0, TICK_US};
    require(CALL(setitimer, ITIMER_PROF, ADDRESS(ticks)), NO_SIGNALS);
}

static void await_request(void) {
    STORE(MAILBOX->turn, HARNESS);
    if (LOAD(MAILBOX->asleep[HARNESS])) CALL(futex, ADDRESS(&MAILBOX->turn), FUTEX_WAKE, 1);
    for (uint32_t left = LOAD(MAILBOX->yields); left && LOAD(MAILBOX->turn) == HARNESS; left--) CALL(sched_yield, 0);
    STORE(MAILBOX->asleep[STUB], 1);
    while (LOAD(MAILBOX->turn) == HARNESS) CALL(futex, ADDRESS(&MAILBOX->turn), FUTEX_WAIT, HARNESS);
    STORE(MAILBOX->asleep[STUB], 0);
}

static long map_blob(struct errand *errand) {
    long file = CALL(open, ADDRESS(errand->file), errand->number);
    if (file < 0) return file;
    errand->arguments[4] = file;
    long address = system_call(__NR_mmap, errand->arguments);
    CALL(close, file);
    return address;
}

static long fork_process(const struct errand *errand) {
    long mailbox = CALL(open, ADDRESS(errand->file), O_RDWR);
    if (mailbox < 0) return mailbox;
    // A sibling, so that it dies with the harness and not with this process.
    long child = CALL(clone, CLONE_PARENT | SIGCHLD);
    if (child == 0) attach(mailbox);
    CALL(close, mailbox);
    return child;
}

static long do_errands(void) {
    long result = 0;
    for (uint64_t done = 0; done < MAILBOX->errand_count && result >= 0; done++) {
        struct errand *errand = &MAILBOX->errands[done];
        switch (errand->kind) {
        case MAP_BLOB: result = map_blob(errand); break;
        case POKE: *(volatile uint8_t *)errand->arguments[0] = errand->number; break;
        case FORK: result = fork_process(errand); break;
        case HINT: system_call(errand->number, errand->arguments); break;
        default: result = system_call(errand->number, errand->arguments);
        }
    }
    return result;
}

// False if the harness has to answer.
static int answer(const siginfo_t *signal, struct sigcontext *thread) {
    if (signal->si_signo != SIGSYS || signal->si_arch != AUDIT_ARCH_X86_64) return 0;
    const uint64_t arguments[6] = {thread->rdi, thread->rsi, thread->rdx, thread->r10, thread->r8, thread->r9};
    const struct local_call *call = answer_locally(signal->si_syscall, ADDRESS(signal->si_call_addr), arguments);
    if (call) thread->rax = call->result;
    else excerpt_operands(signal->si_syscall, arguments);
    return call != 0;
}

static void hand_over(void) {
    uint64_t fs_base, gs_base;
    __asm__ volatile("rdfsbase %0; rdgsbase %1" : "=r"(fs_base), "=r"(gs_base));
    MAILBOX->fs_base = fs_base, MAILBOX->gs_base = gs_base;
    MAILBOX->ticks += __atomic_exchange_n(&own_ticks, 0, __ATOMIC_RELAXED);
    uint32_t request;
    do {
        await_request();
        request = MAILBOX->request;
        MAILBOX->result = do_errands();
    } while (request != RUN || MAILBOX->result < 0);
    if (MAILBOX->fs_base != fs_base) __asm__ volatile("wrfsbase %0" : : "r"(MAILBOX->fs_base));
    if (MAILBOX->gs_base != gs_base) __asm__ volatile("wrgsbase %0" : : "r"(MAILBOX->gs_base));
}

__attribute__((used, noreturn)) static void obey(const siginfo_t *signal, struct ucontext *frame) {
    MAILBOX->signal = ADDRESS(signal), MAILBOX->frame = ADDRESS(frame), DESK->excerpt_count = 0;
    if (!answer(signal, &frame->uc_mcontext)) hand_over();
    resume(&frame->uc_mcontext);
}

__attribute__((noreturn)) static void on_signal(int number, const siginfo_t *signal, struct ucontext *frame) {
    const uint64_t at = frame->uc_mcontext.rip;
    // The stub's only invalid instruction makes the first frame.
    if (at < STUB_BASE || at >= ADDRESS(code_end) || number == SIGILL) obey_on_own_stack(signal, frame);
    if (number == SIGPROF) __atomic_add_fetch(&own_ticks, 1, __ATOMIC_RELAXED);
    else if (at == ADDRESS(copying)) frame->uc_mcontext.rip = ADDRESS(copied);
    else if (at >= ADDRESS(resume) && at < ADDRESS(resumed)) return_through(MAILBOX->frame);
    else CALL(kill, CALL(getpid, 0), SIGKILL);
    return_through(ADDRESS(frame));
}

static void catch_signals(void) {
    static const unsigned char caught[] = {SIGSYS, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGPROF};
    stack_t stack = {.ss_sp = own_stack, .ss_size = MAILBOX_BASE + MAILBOX_BYTES - ADDRESS(own_stack)};
    struct sigaction action = {.sa_handler = (__sighandler_t)ADDRESS(on_signal),
                               .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTORER | SA_NODEFER | SA_RESTART};
    // All others stay blocked: Ctrl-C in a terminal is for the harness to handle.
    uint64_t blocked = ~0ul;
    require(CALL(sigaltstack, ADDRESS(&stack)), NO_SIGNALS);
    for (size_t index = 0; index < sizeof caught; index++) {
        require(CALL(rt_sigaction, caught[index], ADDRESS(&action), 0, sizeof blocked), NO_SIGNALS);
        blocked &= ~(1ul << (caught[index] - 1));
    }
    require(CALL(rt_sigprocmask, SIG_SETMASK, ADDRESS(&blocked), 0, sizeof blocked), NO_SIGNALS);
}

static void trap_foreign_calls(void) {
    static struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, instruction_pointer) + 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, STUB_BASE >> 32, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {.len = sizeof rules / sizeof *rules, .filter = rules};
    require(CALL(prctl, PR_SET_NO_NEW_PRIVS, 1), NO_SECCOMP);
    require(CALL(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, ADDRESS(&program)), NO_SECCOMP);
}

__attribute__((used, noreturn)) static void set_up(void) {
    static const uint64_t all_signals = ~0ul, no_core_file[2] = {0, 0};
    CALL(rt_sigprocmask, SIG_SETMASK, ADDRESS(&all_signals), 0, sizeof all_signals);
    attach(0);
    CALL(close_range, 0, ~0u);
    CALL(setrlimit, RLIMIT_CORE, ADDRESS(no_core_file));
    CALL(prctl, PR_SET_NAME, ADDRESS("seedstorm-guest"));
    require(CALL(prctl, PR_SET_TSC, PR_TSC_SIGSEGV), NO_TSC_TRAP);
    trap_foreign_calls();
    catch_signals();
    // The first signal frame, which the harness fills with the registers of the guest's first thread. It goes to
    // the top of the signal stack only if the stack pointer is elsewhere.
    __asm__ volatile("xor %esp, %esp; ud2");
    __builtin_unreachable();
}
