//! A storm is a violation only if the same load is carried without the faults, and if it comes at other costs too.

use crate::driver::traffic::OVERLOAD;
use crate::simulation::SystemScenario;
use crate::simulation::context::Watched;
use reports::record::{Excuse, Finding, Warning};
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Kind, Knob};
use seedstorm::scenario::{Keep, Outcome, Trial};
use std::cell::Cell;

/// It changes no run. A case holds it, so that every host comes to the same verdict.
pub(in crate::simulation) const ANSWER_US: Knob = Knob {
    name: "answer_us",
    low: 0,
    high: u64::MAX,
    about: "The CPU time that an answer of the busy machine has really taken",
};
const TICK_US: u64 = 4000;
/// A price that is so many times the measured cost is far from the truth.
const DEAREST: u64 = 8;
/// One that is more than so many times has to be halved, too.
const NEAR: u64 = 2;
/// With fewer requests a second, an answer would cost as much as the usual timeouts allow.
const LOWEST_RATE: u64 = 25;
/// A thread that waits for a core has accepted its work, and cannot shed it as a real one might.
const LONGEST_QUEUE: u64 = 64;
/// When the fault of the real load comes.
const REAL_FAULT_S: u64 = 8;

fn is_a_storm(finding: &Finding) -> bool {
    finding.signature.checker == OVERLOAD && finding.excuse.is_none()
}

/// With `quarters` quarters of its rate, at the cost that keeps the machine as busy; or with no costs.
fn varied(plan: &Plan, quarters: u64, has_costs: bool) -> Plan {
    let mut plan = plan.clone();
    plan.change_steps(|step| match &mut step.action {
        Action::OpenLoad { percent, busy, .. } => {
            *percent = (*percent * quarters / 4).max(1);
            busy.retain(|_| has_costs);
        }
        Action::Surge { percent } => *percent = (*percent * quarters / 4).max(1),
        _ => {}
    });
    plan
}

impl SystemScenario {
    pub(in crate::simulation) fn confirm_a_storm(
        &self,
        outcome: &mut Outcome,
        watched: &Watched,
        keep: Keep,
        is_wanted: impl Fn() -> bool,
    ) {
        if !outcome.result.record().findings.iter().any(is_a_storm) {
            return;
        }
        let Watched { effort, price_ns, .. } = watched;
        // What other threads compute is no cost of an answer.
        let ticks = if effort.answering_ticks * 2 < effort.ticks { 0 } else { effort.answering_ticks };
        let measured = || ticks * TICK_US / effort.answers.max(1);
        let cost_us =
            price_ns.map(|_| *outcome.plan.knobs.entry(ANSWER_US.name.into()).or_insert_with(measured));
        let percent = price_ns.zip(cost_us).and_then(|(price_ns, us)| (price_ns / 10).checked_div(us));
        let percent = percent.filter(|it| *it <= DEAREST * 100 && effort.longest_queue <= LONGEST_QUEUE);
        let command = self.load_line(&outcome.plan, watched.rate, percent.unwrap_or(100).max(100));
        let has_others = !outcome.result.record().violations().all(is_a_storm);
        let was_cut = Cell::new(false);
        let excuse =
            (is_wanted() || has_others).then(|| self.excuse(&outcome.plan, watched, percent, keep, &was_cut));
        outcome.result.amend(|record| {
            let Some(storm) = record.findings.iter_mut().find(|it| is_a_storm(it)) else { return };
            storm.clues.curve.iter_mut().for_each(|curve| curve.command.clone_from(&command));
            storm.excuse = excuse.flatten();
            let Some(excuse) = &storm.excuse else { return };
            record.offers.retain(|offer| offer.signature != storm.signature);
            record
                .omissions
                .insert(format!("a run ended at an overload that does not count, because {excuse}"));
            if *excuse == Excuse::Unconfirmed || was_cut.get() {
                let doubt = if was_cut.get() {
                    "a run that was to confirm this has not ended:"
                } else {
                    "if work were dearer,"
                };
                let text = format!("{doubt} {}", storm.violation.evidence);
                record.warnings.push(Warning { signature: storm.signature.clone(), text });
            }
        });
        let mut remarks = self.system.remarks(&outcome.result.record());
        remarks.retain(|it| !outcome.remarks.contains(it));
        outcome.remarks.extend(remarks);
        outcome.remarks.extend(command.map(|line| format!("to try the overload on real processes: {line}")));
    }

    /// `price_percent` is the price in percent of the measured cost, unless it is far from that.
    fn excuse(
        &self,
        plan: &Plan,
        watched: &Watched,
        price_percent: Option<u64>,
        keep: Keep,
        was_cut: &Cell<bool>,
    ) -> Option<Excuse> {
        let run = |plan: Plan, is_patient| {
            let (scenario, mut seen) = (SystemScenario { is_patient, ..self.clone() }, None);
            let outcome = Trial::new(plan, keep).in_attempts(|trial| {
                let (outcome, aftermath) = scenario.simulate(trial);
                seen = aftermath.watched;
                Ok(outcome)
            });
            was_cut.set(was_cut.get() || seen.is_none());
            let has_a_storm = outcome.is_ok_and(|it| it.result.record().findings.iter().any(is_a_storm));
            (has_a_storm, seen.is_some_and(|it| it.is_carried_at_the_end))
        };
        let mut steps = plan.steps();
        let began_ms = steps.iter().find(|it| it.kind() == Kind::OpenLoad)?.at_ms;
        steps.retain(|it| it.at_ms < began_ms || it.kind() == Kind::OpenLoad);
        steps
            .iter_mut()
            .filter(|it| it.kind() == Kind::OpenLoad)
            .for_each(|it| it.for_ms = watched.lasted_ms);
        if !run(plan.clone().with_steps(steps), false).1 {
            return Some(Excuse::Overloaded);
        }
        let lasts = |quarters, has_costs, is_patient| run(varied(plan, quarters, has_costs), is_patient).0;
        // The programs really do their work, so the longest run has the fewest requests.
        let slowest = if watched.rate >= 4 * LOWEST_RATE { 1 } else { 2 };
        let lasts_at_other_costs =
            |percent| lasts(slowest, true, true) && (percent <= NEAR * 100 || lasts(8, true, false));
        let is_confirmed = price_percent.is_some_and(lasts_at_other_costs) || lasts(4, false, true);
        (!is_confirmed).then_some(if watched.price_ns.is_some() {
            Excuse::Unconfirmed
        } else {
            Excuse::Recovered
        })
    }

    /// At `percent` of the simulated rate, real costs keep the machine as busy as its price did.
    fn load_line(&self, plan: &Plan, rate: u64, percent: u64) -> Option<String> {
        let mut steps = plan.steps().into_iter().skip_while(|it| it.kind() != Kind::OpenLoad);
        let (Action::OpenLoad { percent: usual, .. }, Step { action, for_ms, .. }) =
            (steps.next()?.action, steps.next()?)
        else {
            return None;
        };
        let (rps, length_s) = (rate * percent / 100, for_ms.div_ceil(1000));
        let flags = match action {
            _ if steps.next().is_some() || self.system.unchecked_load()?.index > 0 => return None,
            Action::Pause { node } => {
                format!("--rps {rps} --fault 'at {REAL_FAULT_S}s pause {node} for {length_s}s'")
            }
            Action::Surge { percent } => {
                format!(
                    "--schedule spike:{rps}..{},at={REAL_FAULT_S}s,for={length_s}s",
                    rps + rps * percent / usual
                )
            }
            _ => return None,
        };
        let variables = self.system.variables().iter().filter(|it| !it.is_secret);
        let set = variables
            .filter_map(|it| Some(format!("{}={} ", it.name, shlex::try_quote(it.value.as_ref()?).ok()?)));
        let (here, file) = (std::env::current_dir().ok()?, self.system.files.last()?);
        let file = shlex::try_quote(file.strip_prefix(here).unwrap_or(file).to_str()?).ok()?;
        let duration_s = REAL_FAULT_S + length_s + (3 * length_s).max(10) + 2;
        Some(format!("{}seedstorm load {file} --duration {duration_s}s {flags}", String::from_iter(set)))
    }
}
