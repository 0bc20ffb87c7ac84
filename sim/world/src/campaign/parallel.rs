//! Numbered work on several threads.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc;

/// Does `work` for each of `numbers`, on `jobs` threads at a time, and hands what comes of it to `done`, in the order
/// in which it is finished. Each thread has a state of its own, such as a [`super::WorkerSlot`], which is given back in
/// the end.
///
/// ```
/// let mut squares = Vec::new();
/// let worked = seedstorm::campaign::in_parallel(2, 1..5, || 0, |sum, n| { *sum += n; n * n }, |n| squares.push(n));
/// squares.sort();
/// assert_eq!((squares, worked.iter().sum()), (vec![1, 4, 9, 16], 10));
/// ```
pub fn in_parallel<S: Send, T: Send>(
    jobs: usize,
    numbers: Range<u64>,
    state: impl Fn() -> S + Sync,
    work: impl Fn(&mut S, u64) -> T + Sync,
    done: impl FnMut(T),
) -> Vec<S> {
    let until_all_are_done = |state: &mut S, number| Some(work(state, number));
    in_parallel_while(jobs, numbers, state, until_all_are_done, done)
}

/// The same until a thread's `work` gives `None`: that thread takes no more. A thread goes on only when `done` has
/// had its result, so what `done` decides holds for that thread's next `work`.
pub fn in_parallel_while<S: Send, T: Send>(
    jobs: usize,
    numbers: Range<u64>,
    state: impl Fn() -> S + Sync,
    work: impl Fn(&mut S, u64) -> Option<T> + Sync,
    mut done: impl FnMut(T),
) -> Vec<S> {
    // By place and not by number: beyond the last number there may be none.
    let (next, count) = (AtomicU64::new(0), numbers.end.saturating_sub(numbers.start));
    let jobs = u64::try_from(jobs.max(1)).unwrap_or(u64::MAX).min(count);
    let (sender, results) = mpsc::channel();
    let one = |sender: mpsc::Sender<(T, mpsc::Sender<()>)>| {
        let mut state = state();
        loop {
            let place = next.fetch_add(1, Ordering::Relaxed);
            let result = if place < count { work(&mut state, numbers.start + place) } else { None };
            let Some(result) = result else { return state };
            let (receipt, received) = mpsc::channel();
            if sender.send((result, receipt)).is_err() || received.recv().is_err() {
                return state;
            }
        }
    };
    std::thread::scope(|scope| {
        let begin = |_| {
            let (sender, one) = (sender.clone(), &one);
            scope.spawn(move || one(sender))
        };
        let threads: Vec<_> = (0..jobs).map(begin).collect();
        drop(sender);
        for (result, receipt) in results {
            done(result);
            // Its thread waits for this, so it cannot be gone.
            let _ = receipt.send(());
        }
        let state = |thread: std::thread::ScopedJoinHandle<'_, S>| {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        };
        threads.into_iter().map(state).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::AtomicBool;
    use std::time::Duration;

    #[test]
    fn no_work_follows_a_result_that_ends_it_however_late_that_is_looked_at() {
        let (has_ended, mut done) = (AtomicBool::new(false), Vec::new());
        let work = |(): &mut (), number| (!has_ended.load(Ordering::Relaxed)).then_some(number);
        let take = |number| {
            std::thread::sleep(Duration::from_millis(5));
            has_ended.store(number >= 3, Ordering::Relaxed);
            done.push(number);
        };
        in_parallel_while(1, 0..25, || (), work, take);
        assert_eq!(done, [0, 1, 2, 3]);
    }

    #[test]
    fn a_panic_over_a_result_leaves_no_thread_waiting() {
        let run = || in_parallel(3, 0..u64::MAX, || (), |(), number| number, |_| panic!("no room for it"));
        assert!(std::panic::catch_unwind(run).is_err());
    }

    #[test]
    fn the_last_numbers_are_the_last() {
        let last = u64::MAX - 3..u64::MAX;
        let mut done = Vec::new();
        let work = |(): &mut (), number: u64| {
            assert!(last.contains(&number), "{number}");
            number
        };
        in_parallel(3, last.clone(), || (), work, |number| done.push(number));
        done.sort_unstable();
        assert_eq!(done, last.collect::<Vec<_>>());
    }
}
