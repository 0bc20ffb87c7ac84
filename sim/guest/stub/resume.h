// Returns to the guest without `rt_sigreturn`, which costs a third of a trap. Only registers have to be restored, since
// the handler runs with the same mask of signals as the guest.
#pragma once
#include "mailbox.h"
#include <stddef.h>

#include <asm/sigcontext.h>
#include <asm/signal.h>
#include <asm/ucontext.h>

// It faults between `resume` and `resumed` if the registers are invalid.
__attribute__((visibility("hidden"), noreturn)) void resume(const struct sigcontext *registers);
__attribute__((visibility("hidden"))) extern const char resumed[];
__asm__(".text\n"
        ".globl resume, resumed\n"
        // The extended state, with the features that Linux has saved.
        "resume: mov 184(%rdi), %rcx; mov 472(%rcx), %eax; mov 476(%rcx), %edx; xrstor64 (%rcx)\n"
        // What `iretq` loads at once: ss, rsp, the flags, cs and rip.
        "        movzwl 150(%rdi), %eax; push %rax; push 120(%rdi); push 136(%rdi)\n"
        "        movzwl 144(%rdi), %eax; push %rax; push 128(%rdi)\n"
        "        mov 0(%rdi), %r8; mov 8(%rdi), %r9; mov 16(%rdi), %r10; mov 24(%rdi), %r11\n"
        "        mov 32(%rdi), %r12; mov 40(%rdi), %r13; mov 48(%rdi), %r14; mov 56(%rdi), %r15\n"
        "        mov 72(%rdi), %rsi; mov 80(%rdi), %rbp; mov 88(%rdi), %rbx; mov 96(%rdi), %rdx\n"
        "        mov 104(%rdi), %rax; mov 112(%rdi), %rcx; mov 64(%rdi), %rdi\n"
        "        iretq\n"
        "resumed:\n");
_Static_assert(offsetof(struct sigcontext, rdi) == 64 && offsetof(struct sigcontext, rip) == 128 &&
                   offsetof(struct sigcontext, cs) == 144 && offsetof(struct sigcontext, fpstate) == 184 &&
                   offsetof(struct _fpstate, sw_reserved.xfeatures) == 472,
               "`resume` has these offsets");

// The slow way, on which Linux checks the registers.
__attribute__((noreturn)) static void return_through(uint64_t frame) {
    __asm__ volatile("mov %0, %%rsp; syscall" : : "r"(frame), "a"(__NR_rt_sigreturn) : "memory");
    __builtin_unreachable();
}
