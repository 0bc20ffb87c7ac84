//! How old the system is when the faults of a seed begin, and which seeds share that past.
//!
//! Faults that always hit a newborn system find its first unsynced file again and again, and nothing behind it.

use super::draft::{Beginning, Draft};
use super::hand::Hand;
use super::target::Target;
use super::techniques::start_date;
use super::triggers::spell_out;
use reports::marks::Age;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::draw::DrawInput;
use seedstorm::plan::model::Property;
use seedstorm::plan::shortcuts::SETTLED_MS;
use seedstorm::plan::{Group, Kind, Knob, Past};
use seedstorm::scenario::Choice;
use seedstorm::{Fault, Plan};

/// How long the families serve before their faults, one after the other.
const AGES_MS: [u64; 7] = [5000, 10_000, 2000, 20_000, 3000, 2000, 4000];
/// What their lulls may cost, likewise. The seeds of a family have the same knobs, so that they can share a boot.
const CALLS_OF_A_LULL: [u64; 4] = [100_000, 100_000, 1_000_000, 100_000];
/// Earlier faults begin within this time, and last for it at most.
const EARLIER_MS: u64 = 1500;
/// From the first of them until the seed's own.
const SURVIVING_MS: u64 = 4000;
/// The calm before a seed's first fault is part of the past, but for a rest: what a system does once a second is met in
/// every phase.
const LEAD_MS: u64 = 1000;
/// A family with test commands has so many boots, since each chooses one template.
const TEMPLATES: u64 = 5;

pub(crate) const LULL_CALLS: Knob = Knob {
    name: seedstorm::nemesis::LULL_CALLS,
    low: 1,
    high: u64::MAX,
    about: "Clients slow down during a long fault, which ends early after so many more system calls",
};

impl Target {
    /// The deck of ages. What a trigger waits for may happen only in a young system, so half of its seeds have one.
    pub(super) fn beginnings(&self) -> [Beginning; 13] {
        let [young, grown, survivor] = [Age::FirstStart, Age::GrownUp, Age::Survivor].map(Beginning::Shared);
        let own = Beginning::OwnBoot;
        let [one, two] = if self.system.faults.triggers.is_empty() { [grown; 2] } else { [own, young] };
        [one, one, grown, survivor, young, grown, two, grown, own, two, grown, survivor, young]
    }

    /// Those of the file, or of a profile without what only a file can promise to survive.
    pub(crate) fn kinds(&self, choice: Choice) -> Vec<&'static str> {
        let Some(profile) = choice.faults else { return self.system.faults.mix.groups.concat() };
        let is_survived = |kind: &Kind| !Group::Endless.has(*kind) && !Group::Damage.has(*kind);
        profile.group().kinds().into_iter().filter(is_survived).map(Kind::name).collect()
    }

    /// Gives a calm plan the faults of a draft, and puts a past before them.
    pub(super) fn with_past(&self, calm: Plan, draft: Draft, choice: Choice) -> Plan {
        let (seed, family) = (calm.seed, calm.seed / self.family());
        // A machine may still be starting after its earlier faults, and need not survive hours in the middle of that.
        let passes_time = draft.steps.iter().any(|step| step.kind().has(Property::PassesTime));
        let mut plan = Plan { duration_ms: draft.span_ms, ..calm }.with_steps(draft.steps);
        plan.knobs.extend(draft.settled_ms.map(|ms| (SETTLED_MS.name.into(), ms.min(SETTLED_MS.high))));
        spell_out(&self.system, &mut plan);
        // A trigger that has stayed a knob waits from the first moment.
        let is_alone = self.system.faults.at_start || plan.knobs.contains_key(&Plan::trigger_knob(0));
        let dealt = || Hand::new(seed).deal(&self.beginnings()).filter(|_| !plan.faults.is_empty());
        let beginning = draft.beginning.or_else(dealt).filter(|_| !is_alone).unwrap_or(Beginning::OwnBoot);
        if choice.faults.is_none() && draft.beginning.is_some() {
            plan.knobs.extend(
                Hand::new(family).deal(&CALLS_OF_A_LULL).map(|calls| (LULL_CALLS.name.into(), calls)),
            );
        }
        let boot_seed = family * self.family() + self.system.tests.as_ref().map_or(0, |_| seed % TEMPLATES);
        let grown = Past::grown(boot_seed, AGES_MS[(family % AGES_MS.len() as u64) as usize]);
        if choice.faults.is_none() && matches!(beginning, Beginning::Shared(_)) {
            plan.knobs.extend(start_date(&self.system, family, grown.branch_ms));
        }
        match beginning {
            Beginning::OwnBoot => plan,
            Beginning::Shared(Age::FirstStart) => plan.after(Past::young(boot_seed)),
            Beginning::Shared(Age::Survivor) if !passes_time => {
                let earlier = self.earlier_faults(grown, choice);
                let more_ms = if earlier.is_empty() { 0 } else { SURVIVING_MS };
                let mut plan = without_calm(plan).after(grown.longer_by(more_ms));
                plan.faults.splice(..0, earlier);
                plan
            }
            Beginning::Shared(_) => without_calm(plan).after(grown),
        }
    }

    /// A stop and one other fault, of the file's kinds that are over when they end. The first begins as soon as the system
    /// is grown up, so that the seeds without them share the most.
    fn earlier_faults(&self, grown: Past, choice: Choice) -> Vec<Fault> {
        let mut rng = Rng::named(grown.boot_seed, Purpose::Plan, "earlier faults");
        let mut faults = Vec::new();
        for groups in [&[Group::Stops][..], &[Group::Links, Group::Stops, Group::Slowness]] {
            let fits =
                |name: &&str| Kind::named(name).is_some_and(|kind| groups.iter().any(|it| it.has(kind)));
            let kinds = self.kinds(choice).into_iter().filter(fits).collect();
            let input = DrawInput { duration_ms: EARLIER_MS, max_faults: 2, kinds, ..self.input.clone() };
            let Some(fault) = seedstorm::draw(rng.bits(), &input).pop() else { continue };
            let at_ms = grown.branch_ms + if faults.is_empty() { 0 } else { fault.at_ms };
            faults.push(Fault { at_ms, for_ms: fault.for_ms.min(EARLIER_MS), ..fault });
        }
        faults
    }
}

fn without_calm(mut plan: Plan) -> Plan {
    let first_ms = plan.faults.iter().map(|fault| fault.at_ms).min().unwrap_or(0);
    let calm_ms = first_ms - first_ms % LEAD_MS;
    plan.faults.iter_mut().for_each(|fault| fault.at_ms -= calm_ms);
    plan.duration_ms -= calm_ms;
    plan
}
