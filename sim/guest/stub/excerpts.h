// Copies what a system call points to into the mailbox, where the harness reads it without a call of its own. A copy is
// only a cache: the harness asks the kernel for whatever is missing, and so finds the guest's `EFAULT`.
#pragma once
#include "desk.h"
#include <asm/ioctls.h>
#include <linux/futex.h>

#define PAGE 4096ul
// As the first piece that `Memory::string` reads.
#define TEXT_BYTES 256
#define MOST_BUFFERS (MOST_EXCERPTS - 2)

// False if `from` is not readable: the handler of that fault then goes on at `copied`.
__attribute__((visibility("hidden"))) int try_copy(void *to, uint64_t from, uint64_t len);
__attribute__((visibility("hidden"))) extern const char copying[], copied[];
__asm__(".text\n"
        ".globl try_copy, copying, copied\n"
        "try_copy: mov %rdx, %rcx; xor %eax, %eax\n"
        "copying:  rep movsb; inc %eax\n"
        "copied:   ret\n");

static int copy_in(void *to, uint64_t from, uint64_t len) {
    return from && from < STUB_BASE && try_copy(to, from, len);
}

static uint64_t excerpted_bytes;

// Gives the copy, or null.
static const void *excerpt(uint64_t address, uint64_t len) {
    uint8_t *copy = DESK->bytes + excerpted_bytes;
    if (!len || len > EXCERPT_BYTES - excerpted_bytes || DESK->excerpt_count >= MOST_EXCERPTS) return 0;
    if (!copy_in(copy, address, len)) return 0;
    DESK->excerpts[DESK->excerpt_count++] = (struct span){address, len};
    excerpted_bytes += len;
    return copy;
}

static void excerpt_text(uint64_t address) {
    uint64_t to_the_border = PAGE - address % PAGE;
    excerpt(address, to_the_border < TEXT_BYTES ? to_the_border : TEXT_BYTES);
}

static void excerpt_buffers(uint64_t array, uint64_t count) {
    const struct span *buffers = count <= MOST_BUFFERS ? excerpt(array, count * sizeof *buffers) : 0;
    for (uint64_t index = 0; buffers && index < count; index++) excerpt(buffers[index].address, buffers[index].len);
}

// For the calls that servers make most.
static void excerpt_operands(uint64_t number, const uint64_t argument[6]) {
    const uint64_t *header, command = (uint32_t)argument[1] & FUTEX_CMD_MASK;
    excerpted_bytes = 0;
    switch (number) {
    case __NR_write: case __NR_pwrite64: case __NR_sendto: case __NR_connect: excerpt(argument[1], argument[2]); break;
    case __NR_writev: case __NR_pwritev: excerpt_buffers(argument[1], argument[2]); break;
    case __NR_sendmsg:
        if ((header = excerpt(argument[1], 48))) excerpt_buffers(header[2], header[3]);
        break;
    case __NR_readv: excerpt(argument[1], argument[2] * sizeof(struct span)); break;
    case __NR_futex:
        if (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) excerpt(argument[0], 4), excerpt(argument[3], 16);
        break;
    case __NR_nanosleep: excerpt(argument[0], 16); break;
    case __NR_clock_nanosleep: excerpt(argument[2], 16); break;
    case __NR_timerfd_settime: excerpt(argument[2], 32); break;
    case __NR_poll: excerpt(argument[0], argument[1] * 8); break;
    case __NR_ppoll: excerpt(argument[0], argument[1] * 8), excerpt(argument[2], 16); break;
    case __NR_epoll_ctl: excerpt(argument[3], 12); break;
    case __NR_rt_sigaction: excerpt(argument[1], 32); break;
    case __NR_rt_sigprocmask: excerpt(argument[1], 8); break;
    case __NR_setsockopt: excerpt(argument[3], (uint32_t)argument[4]); break;
    case __NR_ioctl:
        if ((uint32_t)argument[1] == FIONBIO) excerpt(argument[2], 4);
        break;
    case __NR_open: case __NR_stat: case __NR_lstat: case __NR_access: case __NR_readlink:
        excerpt_text(argument[0]);
        break;
    case __NR_openat: case __NR_newfstatat: case __NR_statx: excerpt_text(argument[1]); break;
    }
}
