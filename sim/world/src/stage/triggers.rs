//! Code of the scenario that runs at a write, a sync, a log line or a message of a stock program. A fault at such a
//! moment can also be data in a plan: see [`crate::Fault::aimed`].

use super::Stage;
use guest::Trigger;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::sync::oneshot;

impl Stage {
    /// Calls `act` at the very moment at which a stock program on `machine` meets `trigger`, before the program runs
    /// on. The result tells what happened then; it need not be awaited, and never ends if the moment never comes. A
    /// sweep in which it comes in no seed is inconclusive.
    ///
    /// ```
    /// use seedstorm::guest::{Command, Trigger};
    /// use seedstorm::prelude::*;
    ///
    /// let run = run(7, async |stage: Stage| {
    ///     stage.program("db", Command::new("sh").args(["-c", "echo new >draft; mv draft state; exit 1"]));
    ///     let moment = stage.when("db", Trigger::rename("*/state"), |stage| stage.power_loss("db"));
    ///     assert_eq!(moment.await, "rename /data/draft to /data/state");
    /// });
    /// assert_eq!((run.verdict, run.faults.counts["power_loss"].bit), (Verdict::Held, 1));
    /// ```
    ///
    /// # Panics
    /// If there is no machine of this name.
    #[track_caller]
    pub fn when(&self, machine: &str, trigger: Trigger, act: impl FnOnce(&Stage) + 'static) -> Moment {
        let ((sender, moment), stage) = (oneshot::channel(), self.clone());
        let (mut once, place) = (Some((act, sender)), std::panic::Location::caller().to_string());
        self.witness
            .evidence()
            .triggers
            .entry(place.clone())
            .or_insert((format!("{trigger} on {machine}"), false));
        trigger.arm(self.find(machine), move |what| {
            if let Some((act, sender)) = once.take() {
                stage.timeline().note(format!("{}{what}", seedstorm_story::compat::TRIGGER));
                stage.witness.evidence().triggers.entry(place.clone()).or_default().1 = true;
                act(&stage);
                // Nobody need wait for it.
                let _ = sender.send(what.to_owned());
            }
            false
        });
        Moment(moment)
    }
}

/// Waits for the moment of [`Stage::when`], and gives words for what has happened.
#[derive(Debug)]
pub struct Moment(oneshot::Receiver<String>);

impl Future for Moment {
    type Output = String;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<String> {
        // The sender is dropped only with the whole run.
        Pin::new(&mut self.0).poll(cx).map(Result::unwrap_or_default)
    }
}
