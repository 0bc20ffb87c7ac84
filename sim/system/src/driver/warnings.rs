//! What is suspicious and not proven: errors while nothing is wrong, and a workload that hardly reaches the system.

use super::clients::{Clients, Source};
use super::findings::Found;
use super::stretches::Spell;
use super::{Driver, Host};
use check::history::Outcome;
use reports::record::{Excuse, Warning};
use seedstorm_plan::Kind;
use seedstorm_template::secrets::cut;
use seedstorm_workloads::journal::Entry;

/// After a fault, for pools to notice their dead connections.
const SETTLING_NS: u64 = 5_000_000_000;
/// Requests that a warning names.
const MOST_NAMED: usize = 5;

/// Since when nothing has been wrong, if that holds between these two moments.
fn calm_since(spells: &[Spell], from_ns: u64, to_ns: u64) -> Option<u64> {
    let begun = spells.iter().filter(|spell| spell.from_ns <= to_ns);
    Some(begun.map(|spell| spell.to_ns.saturating_add(SETTLING_NS)).max().unwrap_or(0))
        .filter(|ns| *ns <= from_ns)
}

fn failure(operation: &Entry) -> Option<&str> {
    match &operation.outcome {
        Outcome::Rejected(reason) | Outcome::Unknown(reason) => operation.end_ns.and(Some(reason)),
        Outcome::Ok(_) => None,
    }
}

impl<H: Host> Driver<'_, H> {
    /// The faults with what outlasts them, and the times in which something excused has kept the system from serving.
    pub(super) fn disturbances(&self) -> Vec<Spell> {
        let (spells, notes) = (self.host.spells(), self.notes());
        let healed_ns = if notes.healed_ns == 0 { u64::MAX } else { notes.healed_ns };
        let half_done = notes.roster.unfinished.iter().map(|it| Spell {
            kind: Kind::Operation,
            machines: Vec::new(),
            from_ns: it.since_ns,
            to_ns: u64::MAX,
        });
        let faults = spells.into_iter().map(|it| it.with_its_aftermath(healed_ns));
        faults.chain(notes.aside.downtimes.clone()).chain(half_done).collect()
    }

    /// Whether the system had served by this moment, and no fault had come yet.
    pub(super) fn was_calm(&self, at_ns: u64) -> bool {
        let from_ns = self.notes().served_from_ns;
        from_ns.is_some_and(|ns| ns <= at_ns) && calm_since(&self.disturbances(), at_ns, at_ns) == Some(0)
    }

    /// An entry of `[[known]]` silences a warning as it does a violation. What its evidence quotes of a program has to
    /// follow a colon, so that `--no-payloads` can leave it out.
    pub(crate) fn warn(&self, found: Found) {
        let found = self.weigh(found);
        let (entries, notes) = (self.entries_for(&found), &mut *self.notes());
        if !entries.is_empty() {
            notes.excuse(found, Excuse::Accepted { entries });
        } else if notes.record.warnings.iter().all(|it| it.signature != found.signature) {
            notes.record.warnings.push(Warning { signature: found.signature, text: found.evidence });
        }
    }
}

impl<H: Host> Clients<'_, H> {
    pub(super) fn warn_of_failing_requests(&self) {
        let (driver, served_from_ns) = (self.driver, self.driver.notes().served_from_ns);
        let (Source::BuiltIn(run), Some(from_ns)) = (&self.source, served_from_ns) else { return };
        let (health, spells) = (run.health(), driver.disturbances());
        let found = self.with_history(|history| {
            let errors = health.values().flat_map(|it| {
                [
                    ("server-error", &it.server_errors),
                    ("wrong-reply", &it.wrong_replies),
                    ("no-answer", &it.silences),
                ]
            });
            // Under a real load, a timeout is a figure of that load.
            let errors = errors.filter(|(name, _)| H::CAN_RUN_CONTROL || *name != "no-answer");
            let errors = errors
                .filter_map(|(name, ids)| self.errors_while_calm(history, (name, ids), &spells, from_ns));
            let idle = health
                .iter()
                .filter(|(_, it)| !it.has_succeeded)
                .map(|(name, it)| (driver.hide(name), it.is_silent));
            Vec::from_iter(errors.chain(self.never_working(history, &Vec::from_iter(idle), health.len())))
        });
        found.into_iter().for_each(|found| driver.warn(found.about(driver.system, self.load)));
    }

    /// Of one request. After a fault, it counts once its machine has served it again.
    fn errors_while_calm(
        &self,
        history: &[Entry],
        (checker, ids): (&str, &[u64]),
        spells: &[Spell],
        from_ns: u64,
    ) -> Option<Found> {
        let request = &history.get(*ids.first()? as usize)?.call.f;
        let own = || history.iter().filter(|it| it.call.f == *request);
        let served = Vec::from_iter(own().filter(|it| matches!(it.outcome, Outcome::Ok(_))));
        let is_calm = |it: &&Entry| {
            let Some(since_ns) = it.end_ns.and_then(|end_ns| calm_since(spells, it.begin_ns, end_ns)) else {
                return false;
            };
            // A follower may turn every write away with a 500.
            let mut before =
                served[..served.partition_point(|ok| ok.begin_ns < it.begin_ns)].iter().rev().take(100);
            let has_served = before.any(|ok| ok.begin_ns >= since_ns && ok.call.node == it.call.node);
            let has_no_leader = self.load.targets.len() == 1 || served.is_empty();
            has_served || since_ns == 0 && it.begin_ns >= from_ns && has_no_leader
        };
        let failed = Vec::from_iter(ids.iter().filter_map(|id| history.get(*id as usize)).filter(is_calm));
        let first = failed.first()?;
        let text = format!(
            "`{request}` failed {} of {} times although no fault was in force, first at {}: {}",
            failed.len(),
            own().count(),
            self.moment(first.begin_ns),
            failure(first)?
        );
        let mut found =
            Found::new(checker, first.begin_ns.saturating_sub(self.driver.host.origin_ns()), text);
        found.signature.request = Some(request.clone());
        Some(found)
    }

    /// `idle` are those of `all` requests that have never succeeded, each with whether it is not even answered.
    fn never_working(&self, history: &[Entry], idle: &[(String, bool)], all: usize) -> Option<Found> {
        let is_most = idle.len() * 2 > all;
        let first_failure = |name: &String| history.iter().filter(|it| it.call.f == *name).find_map(failure);
        let is_listed = self.load.workload.checker.is_none();
        let has_recovered = self.driver.notes().served_until_ns.is_some();
        let telling =
            Vec::from_iter(idle.iter().filter(|(_, is_silent)| is_most || *is_silent && has_recovered));
        let named = telling
            .iter()
            .take(MOST_NAMED)
            .map(|(name, _)| format!("`{name}` ({})", cut(first_failure(name).unwrap_or_default(), 60)));
        let text = format!(
            "{} of the {all} requests never succeeded, so what lies behind them was not tested: {}",
            idle.len(),
            Vec::from_iter(named).join(", ")
        );
        (is_listed && !telling.is_empty()).then(|| self.driver.found("failing-requests", text))
    }
}
