//! What a run does about faults that last for minutes, and about clocks that were set back by as much. Only a plan with
//! the knob `lull_calls` has any of this.

use super::SystemScenario;
use super::context::Context;
use crate::driver::{Leeway, NO_LOSS, Phase};
use crate::search::LULL_CALLS;
use reports::record::{Excuse, Signature, Warning};
use rt::time::{Instant, sleep};
use seedstorm::Plan;
use seedstorm::plan::NOBODY;
use seedstorm::plan::model::{Action, Step};
use seedstorm::scenario::{Keep, Outcome, Trial};
use std::time::Duration;

/// Between two looks at whether a lull is over.
const LOOK: Duration = Duration::from_millis(500);
/// Each rest lasts for this part of the lull so far, so ten minutes have some dozens of them.
const REST_PART: u32 = 4;
/// Few lifetimes of data or tokens are shorter, and a run without a lull takes about as long.
const SHORTEST_LIFETIME: Duration = Duration::from_secs(20);

impl Context {
    /// Returns at once, unless there is a lull.
    pub(super) async fn rest_in_a_lull(&self) {
        // Asking for the nemesis any earlier would appoint the stage's own.
        let since_ns = || {
            (self.phase() == Phase::Faults)
                .then(|| self.stage.nemesis().lulls())
                .filter(|it| it.open > 0)?
                .since_ns
        };
        let Some(from_ns) = since_ns() else { return };
        self.shared.leeway.lock().slowed_ns = Some(from_ns);
        let until = Instant::now() + Duration::from_nanos(self.stage.world().now_ns() - from_ns) / REST_PART;
        while Instant::now() < until && since_ns().is_some() {
            sleep(LOOK).await;
        }
    }

    /// When the faults have ended.
    pub(super) fn note_the_leeway(&self) {
        let lulls = self.stage.nemesis().lulls();
        if lulls.was_cut {
            self.omit("a long fault ended early, because the programs were too busy to wait cheaply".into());
        }
        let lag = self.system.machines.iter().map(|it| self.clock_lag(&it.name)).max().unwrap_or_default();
        *self.shared.leeway.lock() =
            Leeway { slowed_ns: lulls.since_ns, outage: lulls.longest, clock_lag: lag };
    }

    /// How far the faults that are due by now set a machine's clock back for good. A fork has the same ones.
    pub(super) fn clock_lag(&self, machine: &str) -> Duration {
        let is_drawn = self.knobs.contains_key(LULL_CALLS.name);
        let load_ns = self.shared.tally.lock().load_ns.filter(|_| is_drawn);
        let now_ms = load_ns.map_or(0, |ns| (self.stage.world().now_ns() - ns) / 1_000_000);
        let lag_ms = |step: Step| match step.action {
            Action::ClockJump { node, ms: ms @ ..0 } if node == machine && step.at_ms < now_ms => {
                ms.unsigned_abs()
            }
            _ => 0,
        };
        Duration::from_millis(self.stage.plan().steps().into_iter().map(lag_ms).sum())
    }
}

impl SystemScenario {
    /// Whether a checker may fail only because data or a token has expired. A system that survives the hours of `calendar`
    /// serves at any age, and a file that names that technique promises that its data lasts too.
    fn may_be_of_expiry(&self, checker: &str) -> bool {
        let has_hours = self.search.lets_hours_pass();
        match checker {
            "no-stop" | "no-crash" | "starts-again" | "outage" | "latency" => false,
            // Money does not expire.
            "wrong-total" | "negative-balance" => false,
            _ if NO_LOSS.contains(&checker) => false,
            "recovery" => {
                !has_hours
                    && self
                        .system
                        .loads
                        .iter()
                        .any(|it| it.client.is_some() || it.workload.extracts_in_its_setup())
            }
            _ if self.system.invariants.iter().any(|it| it.checker() == checker) => !has_hours,
            _ => !has_hours || self.system.faults.is_plain,
        }
    }

    /// Such a failure after an `outage` does not count if mere waiting has it too, for as long as the run has `lasted`.
    pub(super) fn excuse_what_has_expired(
        &self,
        outcome: &mut Outcome,
        [outage, lasted]: [Duration; 2],
        keep: Keep,
        is_wanted: impl Fn() -> bool,
    ) {
        let found = |it: &Outcome| Vec::from_iter(it.result.violations.iter().map(|it| it.judge.clone()));
        let may_be = !found(outcome).is_empty() && found(outcome).iter().all(|it| self.may_be_of_expiry(it));
        if outage < SHORTEST_LIFETIME || !may_be || !is_wanted() {
            return;
        }
        let nothing = Action::Crash { nodes: vec![NOBODY.into()] };
        let wait = Step::new(outcome.plan.duration_ms, lasted.as_millis() as u64, nothing);
        let mut calm: Plan = outcome.plan.clone().with_steps([wait]);
        calm.knobs.insert(LULL_CALLS.name.into(), LULL_CALLS.high);
        let control = Trial::new(calm, keep).in_attempts(|trial| Ok(self.simulate(trial).0));
        if control.is_ok_and(|control| found(outcome).iter().all(|it| found(&control).contains(it))) {
            let text = format!(
                "`{}` failed after a fault of {} s, and fails after as long a wait without any fault. So something is \
                 taken to have expired. If that is right, set `longest` in [faults] below its lifetime",
                found(outcome)[0],
                outage.as_secs()
            );
            outcome.result.amend(|record| {
                record.findings.iter_mut().for_each(|it| _ = it.excuse.get_or_insert(Excuse::Expired));
                record.offers.clear();
                let signature = Signature::of("expired-data");
                if self.system.known.iter().all(|entry| entry.signature != signature) {
                    record.warnings.push(Warning { signature, text });
                }
            });
            let mut remarks = self.system.remarks(&outcome.result.record());
            remarks.retain(|it| !outcome.remarks.contains(it));
            outcome.remarks.extend(remarks);
        }
    }
}
