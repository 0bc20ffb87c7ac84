// The part of the mailbox that saves hand-overs and copies. src/host/desk.rs mirrors it.
#pragma once
#include "mailbox.h"

#define MOST_LOCAL_CALLS 32
#define MOST_WAITERS 64
#define MOST_EXCERPTS 8
#define EXCERPT_BYTES 0x2000

enum local { GETTID, GETPID, FUTEX, EPOLL_WAIT, EPOLL_PWAIT, READ, RECVFROM, TIMERFD_SETTIME, LOCAL_KINDS };

// What the harness knows before a thread runs. It holds until the next hand-over, since nothing else runs meanwhile.
struct promises {
    // How many more calls of each kind may be answered here, and how many in all.
    uint32_t left[LOCAL_KINDS], most;
    int32_t tid, pid;
    // Descriptors: an epoll without events, one whose read would block, and a timer.
    int32_t idle, drained, timer;
    // The word of each thread that waits on a futex.
    uint64_t waiter_count, waiters[MOST_WAITERS];
};

struct local_call {
    uint64_t number, source, arguments[6];
    int64_t result;
    // The `itimerspec` of a timer.
    uint64_t setting[4];
};

struct span {
    uint64_t address, len;
};

struct desk {
    struct promises promises;
    // `clocks.calls` counts them.
    struct local_call journal[MOST_LOCAL_CALLS];
    // Copies of the guest's memory. The bytes of each follow those of the one before.
    uint64_t excerpt_count;
    struct span excerpts[MOST_EXCERPTS];
    uint8_t bytes[EXCERPT_BYTES];
};

#define DESK ((struct desk *)(MAILBOX_BASE + LETTER_BYTES))
_Static_assert(LETTER_BYTES + sizeof(struct desk) <= HEADER_BYTES, "the desk reaches into the signal stack");
