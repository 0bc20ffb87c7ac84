//! The tries of a write, recorded so that a refusal is binding.
//!
//! A refusal promises that the try had no effect. A retry that succeeds hides a broken promise, so a refused try is an
//! operation of its own, and some writes are given up there. From the first try of unknown outcome on, all tries are
//! one operation: under their key they take effect once, where a checker would let each of them do so.

use crate::scenario::workload::outcome_of;
use check::history::Outcome;
use client::{CallError, Retries};
use rt::sim::rng::Rng;
use seedstorm::Recorder;
use std::time::Duration;

/// Share of the writes that are given up at their first refusal.
const GIVEN_UP: f64 = 0.5;
/// Refusals of one write that are operations of their own. An outage brings hundreds, which only cost the checkers time.
const OWN_REFUSALS: usize = 3;

/// A write that is about to be sent.
pub(super) struct Write<'a, C, A> {
    pub(super) recorder: &'a Recorder<C, A>,
    pub(super) client: u32,
    pub(super) call: C,
    /// Without an idempotency key there is one try.
    pub(super) key: Option<&'a str>,
    /// A try that fails after so long is the last one.
    pub(super) patience: Duration,
    /// At which error it is given up, unless the outcome of an earlier try is unknown.
    pub(super) gives_up_at: fn(&CallError) -> bool,
}

/// What came of the tries of a write.
#[derive(Debug, Default)]
pub(super) struct Tried {
    /// The last one was answered.
    pub(super) is_answered: bool,
    /// What was said of each one whose outcome is unknown.
    pub(super) doubts: Vec<String>,
}

/// True if a node refused, as against one that was not reached.
pub(super) fn is_refusal(error: &CallError) -> bool {
    matches!(error, CallError::Rejected { status: 1.., .. })
}

/// `at` for some writes; the others are not given up while there is time.
pub(super) fn sometimes(rng: &mut Rng, at: fn(&CallError) -> bool) -> fn(&CallError) -> bool {
    if rng.chance(GIVEN_UP) { at } else { |_| false }
}

impl<C: Clone, A: Clone> Write<'_, C, A> {
    /// Tries it with `once`, and records what comes of it.
    pub(super) async fn send<F: Future<Output = Result<A, CallError>>>(self, once: impl Fn() -> F) -> Tried {
        let Write { recorder, client, call, key, patience, gives_up_at } = self;
        let mut retries = Retries::new(key, patience);
        let (mut tried, mut refusals) = (Tried::default(), 0);
        let mut id = recorder.call(client, call.clone());
        loop {
            let error = match once().await {
                Ok(answer) => {
                    recorder.answer(id, Outcome::Ok(answer));
                    return Tried { is_answered: true, ..tried };
                }
                Err(error) => error,
            };
            let was_certain = tried.doubts.is_empty();
            if let CallError::Unknown(text) = &error {
                tried.doubts.push(text.clone());
            }
            if was_certain && gives_up_at(&error) {
                recorder.answer(id, outcome_of(&error));
                return tried;
            }
            if was_certain && is_refusal(&error) && refusals < OWN_REFUSALS {
                refusals += 1;
                recorder.answer(id, outcome_of(&error));
                if retries.wait_after(error).await.is_err() {
                    return tried;
                }
                id = recorder.call(client, call.clone());
            } else if let Err(last) = retries.wait_after(error).await {
                recorder.answer(id, outcome_of(&last));
                return tried;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::workload::OperationSpan;
    use client::problem::Problem;
    use parking_lot::Mutex;
    use rt::sim::{Options, Simulation};

    fn refused(status: u16) -> CallError {
        CallError::Rejected { status, problem: Box::new(Problem::default()) }
    }

    fn unknown() -> CallError {
        CallError::Unknown(String::new())
    }

    /// Outcomes that are recorded of a write whose tries fail like that, and then succeed.
    fn recorded(key: Option<&'static str>, gives_up: bool, errors: &[CallError]) -> Vec<&'static str> {
        let errors = Mutex::new(Vec::from(errors).into_iter());
        let history = Simulation::run(1, Options::default(), move |world| async move {
            let recorder: Recorder<(), ()> = Recorder::new(world);
            let gives_up_at: fn(&CallError) -> bool = if gives_up { is_refusal } else { |_| false };
            let patience = Duration::from_secs(1);
            let write = Write { recorder: &recorder, client: 1, call: (), key, patience, gives_up_at };
            write.send(|| std::future::ready(errors.lock().next().map_or(Ok(()), Err))).await;
            recorder.history()
        });
        history.unwrap().iter().map(|one| OperationSpan::of(one, true).outcome.name()).collect()
    }

    #[test]
    fn the_first_refusals_are_operations_of_their_own() {
        assert_eq!(recorded(Some("k"), false, &[refused(503)]), ["rejected", "ok"]);
        let many = vec![refused(503); 9];
        assert_eq!(recorded(Some("k"), false, &many), ["rejected", "rejected", "rejected", "ok"]);
        assert_eq!(recorded(None, false, &many), ["rejected"]);
    }

    #[test]
    fn only_the_word_of_a_node_makes_a_client_give_up() {
        assert_eq!(recorded(Some("k"), true, &[refused(503)]), ["rejected"]);
        assert_eq!(recorded(Some("k"), true, &[refused(0)]), ["ok"]);
    }

    #[test]
    fn a_refusal_says_nothing_of_an_earlier_try() {
        assert_eq!(recorded(Some("k"), true, &[unknown(), refused(503)]), ["ok"]);
        let in_vain = [vec![unknown()], vec![refused(503); 99]].concat();
        assert_eq!(recorded(Some("k"), true, &in_vain), ["unknown"]);
    }
}
