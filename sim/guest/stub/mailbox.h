// The memory that a guest's process shares with the harness. src/host/mailbox.rs mirrors it.
#pragma once
#include <asm/unistd.h>
#include <stdint.h>

#define STUB_BASE 0x6f0000000000ul
#define MAILBOX_BASE (STUB_BASE + 0x100000)
#define MAILBOX_BYTES 0xb000
// `struct mailbox`, which the desk follows.
#define LETTER_BYTES 0x1000
// The rest is the signal stack, so the harness reads and edits a trapped thread's registers in place.
#define HEADER_BYTES 0x4000

enum side { STUB, HARNESS };
// What follows the errands.
enum request { RUN, REPORT };
enum errand_kind { SYSTEM_CALL, MAP_BLOB, POKE, FORK, HINT };

struct errand {
    uint64_t kind, number, arguments[6];
    char file[32];
};

struct clocks {
    uint64_t monotonic_ns, wall_ns;
    uint64_t reads, wall_reads;
    // Those that the stub has answered.
    uint64_t calls;
};

struct mailbox {
    uint32_t turn, request;
    uint32_t asleep[2];
    uint32_t yields, padding;
    // Of the last errand that was done. One that fails ends the list.
    int64_t result;
    uint64_t frame, signal;
    uint64_t fs_base, gs_base;
    struct clocks clocks;
    // Those that have interrupted the stub itself, and that the harness has not counted yet.
    uint64_t ticks;
    int64_t harness_pid;
    uint64_t errand_count;
    struct errand errands[40];
};

#define MAILBOX ((struct mailbox *)MAILBOX_BASE)

static inline long system_call(long number, const uint64_t arguments[6]) {
    register uint64_t fourth __asm__("r10") = arguments[3];
    register uint64_t fifth __asm__("r8") = arguments[4];
    register uint64_t sixth __asm__("r9") = arguments[5];
    long result;
    __asm__ volatile("syscall"
                     : "=a"(result)
                     : "0"(number), "D"(arguments[0]), "S"(arguments[1]), "d"(arguments[2]), "r"(fourth), "r"(fifth),
                       "r"(sixth)
                     : "rcx", "r11", "memory");
    return result;
}

#define CALL(name, ...) system_call(__NR_##name, (const uint64_t[6]){__VA_ARGS__})
#define ADDRESS(pointer) ((uint64_t)(pointer))
