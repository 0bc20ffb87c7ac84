//! `futex(2)`. Only one thread runs at a time, so a read and a write of the word are atomic together.

use crate::abi::{OrErrno, Result, Stop, Unit, fail, fail_if};
use crate::tasks::{Restart, Thread};
use crate::time::{ClockId, Deadline};
use libc::*;

calls! { |thread|
    futex(word: Pointer, operation: Flags, value: Int, timeout: Timespec, other: Pointer, third: Flags) => {
        fail_if(!word.is_multiple_of(4), EINVAL)?;
        let clock = if operation & FUTEX_CLOCK_REALTIME == 0 { ClockId::Monotonic } else { ClockId::Wall };
        // The calls that do not wait have a second count in place of the timeout.
        let (second, third) = (timeout as i32, third.cast_unsigned());
        match operation & FUTEX_CMD_MASK {
            FUTEX_WAIT => thread.futex_wait(word, value, ANY, thread.timeout(timeout, Unit::Nanos)?).await,
            FUTEX_WAIT_BITSET => thread.futex_wait(word, value, third, thread.deadline(timeout, clock)?).await,
            FUTEX_WAKE => Ok(thread.yield_to(thread.futex_wake(word, value, ANY)).await),
            FUTEX_WAKE_BITSET => Ok(thread.yield_to(thread.futex_wake(word, value, third)).await),
            FUTEX_CMP_REQUEUE if thread.memory().get::<u32>(word)? != third => fail(EAGAIN),
            FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => Ok(thread.futex_requeue(word, value, other, second)),
            FUTEX_WAKE_OP => {
                let more = thread.futex_operate(other, third)?.then(|| thread.futex_wake(other, second, ANY));
                Ok(thread.futex_wake(word, value, ANY) + more.unwrap_or(0))
            }
            FUTEX_LOCK_PI => thread.futex_lock(word, thread.deadline(timeout, ClockId::Wall)?).await,
            FUTEX_LOCK_PI2 => thread.futex_lock(word, thread.deadline(timeout, clock)?).await,
            FUTEX_TRYLOCK_PI => thread.futex_try_lock(word)?.map_or(Ok(0), |_| fail(EAGAIN)),
            FUTEX_UNLOCK_PI => thread.futex_unlock(word),
            _ => Err(Stop::Unmodelled),
        }
    };
}

pub(super) const ANY: u32 = u32::MAX;

impl Thread {
    async fn futex_wait(
        &self,
        word: u64,
        expected: i32,
        bitset: u32,
        deadline: Option<Deadline>,
    ) -> Result<usize> {
        fail_if(bitset == 0, EINVAL)?;
        fail_if(self.memory().get::<i32>(word)? != expected, EAGAIN)?;
        let waiting = self.system.futexes.wait(self.futex_key(word), bitset, self.waker());
        let restart = if deadline.is_some() { Restart::Never } else { Restart::IfAsked };
        let began_ns = self.system.world.now_ns();
        let woken = self.wait(deadline, restart, |_| Ok(waiting.is_woken().then_some(0))).await;
        self.note_a_wait(began_ns);
        woken?.or_errno(ETIMEDOUT)
    }

    fn futex_wake(&self, word: u64, most: i32, bitset: u32) -> usize {
        self.system.futexes.wake(self.futex_key(word), most.max(1) as usize, bitset)
    }

    fn futex_requeue(&self, from: u64, most_woken: i32, to: u64, most_moved: i32) -> usize {
        let (futexes, from) = (&self.system.futexes, self.futex_key(from));
        futexes.wake(from, most_woken as usize, ANY)
            + futexes.requeue(from, self.futex_key(to), most_moved as usize)
    }

    /// Changes a word as `FUTEX_OP` encodes it, and gives what its old value compared to.
    fn futex_operate(&self, word: u64, encoded: u32) -> Result<bool> {
        let [operand, compared] = [8, 20].map(|shift| (encoded << shift).cast_signed() >> 20);
        let operand = if encoded >> 31 == 0 { operand } else { 1 << (operand & 31) };
        let old: i32 = self.memory().get(word)?;
        let results = [operand, old.wrapping_add(operand), old | operand, old & !operand, old ^ operand];
        self.memory().put(word, *results.get((encoded >> 28 & 7) as usize).or_errno(ENOSYS)?)?;
        let comparisons = [i32::eq, i32::ne, i32::lt, i32::le, i32::gt, i32::ge];
        Ok(comparisons.get((encoded >> 24 & 15) as usize).or_errno(ENOSYS)?(&old, &compared))
    }

    /// Gives the word if another thread holds the lock. Either way its holder has to unlock it through the kernel.
    fn futex_try_lock(&self, word: u64) -> Result<Option<i32>> {
        let (old, own) = (self.memory().get::<u32>(word)? | FUTEX_WAITERS, self.tid().cast_unsigned());
        fail_if(old & FUTEX_TID_MASK == own, EDEADLK)?;
        let is_held = old & FUTEX_TID_MASK != 0;
        self.memory().put(word, if is_held { old } else { old | own })?;
        Ok(is_held.then_some(old.cast_signed()))
    }

    async fn futex_lock(&self, word: u64, deadline: Option<Deadline>) -> Result<usize> {
        while let Some(held) = self.futex_try_lock(word)? {
            match self.futex_wait(word, held, ANY, deadline).await {
                // This call is made again after any handler: glibc would take `EINTR` for success.
                Err(Stop::Interrupted { .. }) => return self.repeat_call(),
                woken => woken?,
            };
        }
        Ok(0)
    }

    fn futex_unlock(&self, word: u64) -> Result<usize> {
        fail_if(self.memory().get::<u32>(word)? & FUTEX_TID_MASK != self.tid().cast_unsigned(), EPERM)?;
        self.memory().put(word, 0u32)?;
        self.futex_wake(word, 1, ANY);
        Ok(0)
    }
}
