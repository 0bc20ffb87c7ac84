//! Which job runs which seed. Seeds that share a boot go to one job, which then boots once. No result depends on it.

use super::in_parallel_while;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

/// Between two looks of a job that waits for room.
const LOOK: Duration = Duration::from_millis(20);

/// Hands out each number once. Neighbours that have the same `family` belong together.
pub(super) struct Dealer<F> {
    family: F,
    state: Mutex<State>,
}

struct State {
    left: Range<u64>,
    hands: Vec<VecDeque<u64>>,
}

impl<F: Fn(u64) -> u64 + Sync> Dealer<F> {
    pub(super) fn new(numbers: Range<u64>, jobs: usize, family: F) -> Self {
        let jobs = u64::try_from(jobs).unwrap_or(u64::MAX).min(numbers.end - numbers.start).max(1);
        Dealer { family, state: State { left: numbers, hands: vec![VecDeque::new(); jobs as usize] }.into() }
    }

    fn next(&self, job: usize) -> Option<u64> {
        let State { left, hands } = &mut *self.state.lock();
        if hands[job].is_empty() {
            let first = left.clone().next().map(&self.family);
            let hand =
                VecDeque::from_iter(left.clone().take_while(|number| Some((self.family)(*number)) == first));
            left.start += hand.len() as u64;
            // When no family is left, a boot is better than a processor that idles.
            let fullest = hands.iter_mut().max_by_key(|hand| hand.len())?;
            hands[job] = if hand.is_empty() { fullest.split_off(fullest.len() / 2) } else { hand };
        }
        hands[job].pop_front()
    }

    /// Has each job `work` on its numbers while `goes_on` holds and that gives something. Another call goes on with
    /// those that are left.
    pub(super) fn deal<T: Send>(
        &self,
        goes_on: impl Fn() -> bool + Sync,
        work: impl Fn(usize, u64) -> Option<T> + Sync,
        done: impl FnMut(T),
    ) {
        self.deal_among(|| usize::MAX, goes_on, work, done);
    }

    /// The same, where only the first jobs have room, as many as `fitting` says. The others wait before they take a
    /// number, so that none of them seems slow.
    pub(super) fn deal_among<T: Send>(
        &self,
        fitting: impl Fn() -> usize + Sync,
        goes_on: impl Fn() -> bool + Sync,
        work: impl Fn(usize, u64) -> Option<T> + Sync,
        done: impl FnMut(T),
    ) {
        let (jobs, next_job) = (self.state.lock().hands.len(), AtomicUsize::new(0));
        let has_ended = AtomicBool::new(false);
        let work = |job: &mut usize, _| {
            while *job >= fitting() {
                (!has_ended.load(Ordering::Relaxed)).then(|| std::thread::sleep(LOOK))?;
            }
            let ending = Ending(&has_ended);
            let result = work(*job, goes_on().then(|| self.next(*job))??)?;
            std::mem::forget(ending);
            Some(result)
        };
        in_parallel_while(jobs, 0..u64::MAX, || next_job.fetch_add(1, Ordering::Relaxed), work, done);
    }
}

/// Tells the jobs that wait that one has ended, even by a panic.
struct Ending<'a>(&'a AtomicBool);

impl Drop for Ending<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_job_keeps_to_a_family_until_none_is_left() {
        let dealer = Dealer::new(0..7, 2, |number| number / 5);
        let dealt = [0, 1, 1, 1, 0, 1, 0, 0].map(|job| dealer.next(job));
        assert_eq!(dealt, [Some(0), Some(5), Some(6), Some(3), Some(1), Some(4), Some(2), None]);
    }

    #[test]
    fn every_number_is_dealt_once_however_many_jobs_there_are() {
        for (jobs, count) in [(1, 100), (3, 100), (200, 100), (2, 0)] {
            let mut dealt = Vec::new();
            Dealer::new(0..count, jobs, |number| number / 25).deal(
                || true,
                |_, it| Some(it),
                |it| dealt.push(it),
            );
            dealt.sort_unstable();
            assert_eq!(dealt, Vec::from_iter(0..count));
        }
    }
}
