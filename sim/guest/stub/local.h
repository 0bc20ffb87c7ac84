// Answers the calls whose results the harness has promised, and writes them into the journal. The harness carries out
// their effects at the next hand-over, before anything else runs. Whatever is unusual about a call makes it trap.
#pragma once
#include "excerpts.h"
#include <asm/errno.h>

#define SECOND_NS 1000000000ul
#define MSG_PEEK 2
#define MSG_DONTWAIT 0x40
#define TFD_TIMER_ABSTIME 1
// Far below the most that `epoll_wait` accepts.
#define MOST_EVENTS 0x100000
// A shorter read of an eventfd is invalid.
#define COUNTER_BYTES 8

static enum local kind_of(uint64_t number) {
    switch (number) {
    case __NR_gettid: return GETTID;
    case __NR_getpid: return GETPID;
    case __NR_futex: return FUTEX;
    case __NR_epoll_wait: return EPOLL_WAIT;
    case __NR_epoll_pwait: return EPOLL_PWAIT;
    case __NR_read: return READ;
    case __NR_recvfrom: return RECVFROM;
    case __NR_timerfd_settime: return TIMERFD_SETTIME;
    default: return LOCAL_KINDS;
    }
}

// Takes waiters off the list, and gives their number. Which of them wake is up to the harness.
static int64_t wake(struct promises *promises, uint64_t word, int32_t most) {
    int64_t woken = 0;
    for (uint64_t index = promises->waiter_count; index-- > 0 && (!woken || woken < most);) {
        if (promises->waiters[index] != word) continue;
        promises->waiters[index] = promises->waiters[--promises->waiter_count];
        woken++;
    }
    return woken;
}

static int is_time(const uint64_t time[2]) { return (int64_t)time[0] >= 0 && time[1] < SECOND_NS; }

// True if the promises cover the call, which then has its result.
static int is_promised(struct promises *promises, enum local kind, struct local_call *call) {
    const uint64_t *argument = call->arguments;
    const int32_t fd = argument[0];
    switch (kind) {
    case GETTID: call->result = promises->tid; return 1;
    case GETPID: call->result = promises->pid; return 1;
    case FUTEX:
        if (((int32_t)argument[1] & FUTEX_CMD_MASK) != FUTEX_WAKE || argument[0] % 4) return 0;
        call->result = wake(promises, argument[0], argument[2]);
        return 1;
    case EPOLL_WAIT:
    case EPOLL_PWAIT:
        call->result = 0;
        return fd == promises->idle && (uint32_t)argument[2] - 1 < MOST_EVENTS && !(int32_t)argument[3] &&
               (kind == EPOLL_WAIT || !argument[4]);
    case READ:
    case RECVFROM:
        call->result = -EAGAIN;
        return fd == promises->drained && (int64_t)argument[2] >= COUNTER_BYTES &&
               (kind == READ || !((int32_t)argument[3] & ~(MSG_PEEK | MSG_DONTWAIT)));
    case TIMERFD_SETTIME:
        call->result = 0;
        return fd == promises->timer && !((int32_t)argument[1] & ~TFD_TIMER_ABSTIME) && !argument[3] &&
               copy_in(call->setting, argument[2], sizeof call->setting) && is_time(call->setting) &&
               is_time(call->setting + 2);
    default: return 0;
    }
}

// Gives the entry of the journal, or null if the harness has to answer.
static const struct local_call *answer_locally(uint64_t number, uint64_t source, const uint64_t arguments[6]) {
    struct promises *promises = &DESK->promises;
    enum local kind = kind_of(number);
    if (kind == LOCAL_KINDS || !promises->left[kind] || MAILBOX->clocks.calls >= promises->most) return 0;
    struct local_call *call = &DESK->journal[MAILBOX->clocks.calls];
    call->number = number, call->source = source;
    for (int index = 0; index < 6; index++) call->arguments[index] = arguments[index];
    if (!is_promised(promises, kind, call)) return 0;
    promises->left[kind]--, MAILBOX->clocks.calls++;
    return call;
}
