//! Converts between the frozen [`Fault`], which programs build and match, and the [`Step`] that Seedstorm works on.
//!
//! | module | what it holds |
//! |---|---|
//! | `kinds` | how a kind without a variant travels in a [`crate::FaultKind`] |
//! | `aims` | how a moment travels in the name of a machine |

pub(crate) mod aims;
mod kinds;

use crate::model::{Action, Step};
use crate::{Fault, Kind, Plan};

impl From<&Fault> for Step {
    fn from(fault: &Fault) -> Self {
        let Fault { at_ms, for_ms, kind } = fault.unaimed();
        Step { at_ms, for_ms, action: kind.into(), when: fault.when() }
    }
}

impl From<Step> for Fault {
    fn from(Step { at_ms, for_ms, action, when }: Step) -> Self {
        when.iter().fold(Fault { at_ms, for_ms, kind: action.into() }, Fault::aimed)
    }
}

impl Step {
    /// One for each of these.
    pub fn all_of(faults: &[Fault]) -> Vec<Step> {
        faults.iter().map(Step::from).collect()
    }
}

#[doc(hidden)]
impl Plan {
    /// Whether its one fault is a `flow_trial`. Such a run does its own search, and has its own passing runs.
    pub fn is_a_trial(&self) -> bool {
        matches!(&self.faults[..], [only] if only.kind.kind() == Kind::FlowTrial)
    }

    /// The earlier steps that its trial names.
    pub fn steps_before_its_trial(&self) -> Vec<String> {
        match self.faults.first().map(|fault| Step::from(fault).action) {
            Some(Action::FlowTrial { after, .. }) => after.unwrap_or_default(),
            _ => Vec::new(),
        }
    }

    /// Its faults.
    pub fn steps(&self) -> Vec<Step> {
        Step::all_of(&self.faults)
    }

    /// The same plan with these faults in place of its own.
    #[must_use]
    pub fn with_steps(self, steps: impl IntoIterator<Item = Step>) -> Plan {
        Plan { faults: steps.into_iter().map(Fault::from).collect(), ..self }
    }

    /// Shows each fault to `change`. One that stays the same keeps its spelling.
    pub fn change_steps(&mut self, mut change: impl FnMut(&mut Step)) {
        for fault in &mut self.faults {
            let before = Step::from(&*fault);
            let mut step = before.clone();
            change(&mut step);
            if step != before {
                *fault = step.into();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CLIENTS, Cue, Kind, NOBODY, THERE, When};
    use serde_json::{Value, json};

    const TEXTS: [&str; 7] = ["a", "db-2", "\"]\\ ü\n", "@leader", THERE, NOBODY, CLIENTS];

    /// A linear congruential generator: without the feature `sim` the crate has no other.
    struct Dice(u64);

    impl Dice {
        fn below(&mut self, end: usize) -> usize {
            self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (self.0 >> 33) as usize % end
        }

        fn text(&mut self) -> String {
            TEXTS[self.below(TEXTS.len())].into()
        }

        fn field(&mut self, kind: Kind, name: &str) -> Value {
            match (name, kind) {
                ("node" | "bridge" | "name" | "step" | "other" | "at", _) => self.text().into(),
                ("after", Kind::FlowTrial) => json!([self.text()]),
                ("nodes" | "left" | "from", _) => (0..=self.below(3)).map(|_| self.text()).collect(),
                ("right" | "to" | "stalled_in" | "busy", _) => {
                    (0..self.below(3)).map(|_| self.text()).collect()
                }
                ("applied" | "keeps_journal" | "thorough" | "kills", _) => (self.below(2) == 0).into(),
                ("shape", _) => "two_mode".into(),
                ("folder", _) => "copied".into(),
                ("what", _) => "terms".into(),
                ("edge", _) => json!(crate::Edge::LeapDay),
                ("zone", _) => json!(crate::Zone::Berlin),
                ("how", Kind::Hostile) => "flood".into(),
                ("how", Kind::Ruin) => "together".into(),
                ("how", Kind::FlowTrial) => "race".into(),
                ("how", _) => "refuse".into(),
                _ => self.below(1 << 30).into(),
            }
        }

        fn step(&mut self, kind: Kind) -> Step {
            let mut fields = json!({ "kind": kind.name() });
            kind.info().fields.iter().for_each(|name| fields[name] = self.field(kind, name));
            let cues = [Cue::NewPoint, Cue::Message, Cue::Point(self.text()), Cue::BeforeSite(self.text())];
            let when = cues.get(self.below(5)).cloned().map(|cue| When {
                on: (self.below(2) == 0).then(|| "a".into()),
                nth: 1 + self.below(2) as u64,
                whole_run: !cue.is_point() && self.below(2) == 0,
                cue,
            });
            let [at_ms, for_ms] = [(); 2].map(|()| self.below(9000) as u64);
            Step { at_ms, for_ms, action: serde_json::from_value(fields).unwrap(), when }
        }
    }

    #[test]
    fn any_step_comes_back_from_the_frozen_types_and_from_a_file() {
        let head = Plan::from_toml("scenario = 's'\nseed = 1\nduration_ms = 9").unwrap();
        for seed in 0..50 {
            let mut dice = Dice(seed);
            let steps = Vec::from_iter(Kind::ALL.iter().map(|kind| dice.step(*kind)));
            let plan = head.clone().with_steps(steps.clone());
            assert_eq!(plan.steps(), steps, "seed {seed}");
            assert_eq!(Plan::from_toml(&plan.to_toml()).as_ref(), Ok(&plan), "seed {seed}");
            for ((fault, step), kind) in plan.faults.iter().zip(steps).zip(Kind::ALL) {
                let plain = fault.unaimed().kind;
                assert_eq!((fault.kind.kind(), step.kind()), (*kind, *kind));
                assert!(
                    plain.machines() == step.action.machines() || plain.machines() == [NOBODY],
                    "{step:?}"
                );
                assert_eq!(plain.later().map(Into::into), kind.is_later().then_some(step.action));
            }
        }
    }
}
