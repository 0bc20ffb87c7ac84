//! Waiting for several files: `poll`, `select` and epoll.

use crate::abi::{OrErrno, Record, Result, Unit, fail_if};
use crate::files::{BROKEN, Epoll, File, READABLE, WRITABLE};
use crate::tasks::{Restart, Thread};
use crate::time::Deadline;
use libc::*;

calls! { |thread|
    poll(list: Pointer, count: Size, timeout_ms: Int) => thread.poll(list, count, thread.after_ms(timeout_ms)).await;
    ppoll(list: Pointer, count: Size, timeout: Timespec, mask: Pointer, size: Size) =>
        thread.with_mask([mask, size], thread.poll(list, count, thread.timeout(timeout, Unit::Nanos)?)).await;
    select(count: Int, read: Pointer, write: Pointer, urgent: Pointer, timeout: Pointer) =>
        thread.select(count, [read, write, urgent], timeout, Unit::Micros).await;
    pselect6(count: Int, read: Pointer, write: Pointer, urgent: Pointer, timeout: Timespec, mask: Pointer) => {
        let mask = thread.memory().get_optional(mask)?.unwrap_or([0; 2]);
        thread.with_mask(mask, thread.select(count, [read, write, urgent], timeout, Unit::Nanos)).await
    };
    epoll_create(size: Int) => fail_if(size <= 0, EINVAL).and_then(|()| thread.process.open(Epoll::default(), O_RDWR));
    epoll_create1(flags: Flags) => {
        fail_if(flags & !EPOLL_CLOEXEC != 0, EINVAL)?;
        thread.process.open(Epoll::default(), O_RDWR | flags)
    };
    epoll_ctl(epoll: Fd, operation: Int, fd: Fd, event: Pointer) => thread.epoll_control(epoll, operation, fd, event);
    epoll_wait(epoll: Fd, events: Pointer, most: Int, timeout_ms: Int) =>
        thread.epoll_wait(epoll, events, most, thread.after_ms(timeout_ms)).await;
    epoll_pwait(epoll: Fd, events: Pointer, most: Int, timeout_ms: Int, mask: Pointer, size: Size) =>
        thread.with_mask([mask, size], thread.epoll_wait(epoll, events, most, thread.after_ms(timeout_ms))).await;
    epoll_pwait2(epoll: Fd, events: Pointer, most: Int, timeout: Timespec, mask: Pointer, size: Size) => {
        let deadline = thread.timeout(timeout, Unit::Nanos)?;
        thread.with_mask([mask, size], thread.epoll_wait(epoll, events, most, deadline)).await
    };
}

/// `EP_MAX_EVENTS`.
const MOST_EVENTS: i32 = i32::MAX / size_of::<epoll_event>() as i32;

impl Thread {
    /// A negative timeout is none.
    fn after_ms(&self, timeout_ms: i32) -> Option<Deadline> {
        u64::try_from(timeout_ms).ok().map(|ms| self.system.clock.after(ms * 1_000_000))
    }

    /// Waits until one of the descriptors has one of its events, and gives what each has.
    async fn await_any(&self, wanted: &[[i32; 2]], deadline: Option<Deadline>) -> Result<Vec<i32>> {
        let ready = |&[fd, events]: &[i32; 2]| match self.process.file(fd) {
            Ok(description) => description.ready(events) & events,
            Err(_) => i32::from(POLLNVAL) * i32::from(fd >= 0),
        };
        let found = self.wait(deadline, Restart::Never, |waker| {
            let found: Vec<i32> = wanted.iter().map(ready).collect();
            if found.iter().any(|events| *events != 0) {
                return Ok(Some(found));
            }
            for [fd, events] in wanted {
                self.process.file(*fd).iter().for_each(|description| description.file.watch(*events, waker));
            }
            Ok(None)
        });
        Ok(found.await?.unwrap_or_else(|| vec![0; wanted.len()]))
    }

    async fn poll(&self, address: u64, count: u64, deadline: Option<Deadline>) -> Result<usize> {
        let count = u64::from(count as u32);
        fail_if(count > self.process.descriptor_limit(), EINVAL)?;
        // The second word of a `pollfd` has the events in its lower half, and the results in its upper.
        let mut list: Vec<[i32; 2]> = self.memory().read(address, count)?;
        let wanted: Vec<_> = list.iter().map(|[fd, events]| [*fd, events & 0xffff | BROKEN]).collect();
        let found = self.await_any(&wanted, deadline).await;
        let results = found.iter().flatten().chain(std::iter::repeat(&0));
        list.iter_mut()
            .zip(results)
            .for_each(|([_, events], result)| *events = *events & 0xffff | result << 16);
        self.memory().write(address, bytemuck::cast_slice(&list))?;
        Ok(found?.iter().filter(|events| **events != 0).count())
    }

    async fn select(&self, count: i32, sets: [u64; 3], timeout: u64, unit: Unit) -> Result<usize> {
        const EVENTS: [i32; 3] = [READABLE | BROKEN, WRITABLE | EPOLLERR, EPOLLPRI];
        fail_if(count < 0, EINVAL)?;
        // Programs pass their limit of descriptors, far beyond the end of their sets.
        let highest = self.process.state().descriptors.iter().last().map_or(0, |(fd, _)| fd);
        let count = count.min((highest / 64 + 1) * 64);
        let (bytes, deadline) = ((count as u64).div_ceil(64) * 8, self.timeout(timeout, unit)?);
        let (sets, mut wanted) = (sets.into_iter().zip(EVENTS).filter(|(set, _)| *set != 0), Vec::new());
        for (set, events) in sets.clone() {
            let bits: Vec<u8> = self.memory().read(set, bytes)?;
            wanted.extend(
                (0..count).filter(|fd| bits[*fd as usize / 8] >> (fd % 8) & 1 == 1).map(|fd| [fd, events]),
            );
        }
        let found = self.await_any(&wanted, deadline).await;
        // The timeout may lie in read-only memory, which Linux does not mind.
        let _ = deadline
            .map(|deadline| self.memory().put(timeout, unit.encode(self.system.clock.left_ns(deadline))));
        let found = found?;
        fail_if(found.contains(&POLLNVAL.into()), EBADF)?;
        let ready = wanted.iter().zip(&found).filter(|(_, found)| **found != 0).map(|(wanted, _)| *wanted);
        for (set, events) in sets {
            let mut bits = vec![0u8; bytes as usize];
            ready
                .clone()
                .filter(|[_, of]| *of == events)
                .for_each(|[fd, _]| bits[fd as usize / 8] |= 1 << (fd % 8));
            self.memory().write(set, &bits)?;
        }
        Ok(ready.count())
    }

    fn epoll_control(&self, epoll: i32, operation: i32, fd: i32, event: u64) -> Result<()> {
        let [events, low, high]: [i32; 3] =
            if operation == EPOLL_CTL_DEL { [0; 3] } else { self.memory().get(event)? };
        let (epoll, file) = (self.process.file(epoll)?, self.process.file(fd)?);
        let contests = self.process.state().contests.clone();
        epoll.downcast::<Epoll>().or_errno(EINVAL)?.control(
            operation,
            fd,
            &file,
            (events, bytemuck::cast([low, high])),
            &contests,
        )
    }

    async fn epoll_wait(
        &self,
        fd: i32,
        address: u64,
        most: i32,
        deadline: Option<Deadline>,
    ) -> Result<usize> {
        let description = self.process.file(fd)?;
        let epoll =
            description.downcast::<Epoll>().filter(|_| (1..=MOST_EVENTS).contains(&most)).or_errno(EINVAL)?;
        let _sleeper = epoll.sleeper();
        let found = self.wait(deadline, Restart::Never, |waker| {
            let found = epoll.collect(most as usize);
            if found.is_empty() {
                epoll.watch(READABLE, waker);
            }
            Ok(Some(found).filter(|found| !found.is_empty()))
        });
        let found = found.await?.unwrap_or_default();
        let packed = found.iter().fold(Record::default(), |all, (events, data)| all.and(*events).and(*data));
        self.memory().put_record(address, packed).map(|()| found.len())
    }
}
