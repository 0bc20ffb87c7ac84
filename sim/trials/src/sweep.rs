//! Some defects show in one step as well as in another: a store's settings, a pool, a missing timeout. For those, the
//! sweep tries only the likeliest step, and the second pass has the others. Pure.

use crate::kinds::{columns, is_of_service};
use crate::lab::Asset;
use crate::rehearsal::Rehearsal;
use crate::subjects::Subject;
use seedstorm_plan::TrialKind;
use seedstorm_protocols::trace::Peer;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// What a power loss can take data from, by its machine.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Store {
    Server(usize),
    Files(usize),
    /// The step was heard to change nothing, so its data may be anywhere.
    Unknown,
}

impl Rehearsal {
    /// `steps` has the step of each of the `subjects`.
    pub(crate) fn choose_representatives(&self, steps: &[usize], subjects: &mut [Subject]) {
        let candidates =
            |kind| Vec::from_iter((0..steps.len()).filter(|index| subjects[*index].can_have(kind)));
        let is_minor = |index: usize| (subjects[index].is_incidental, subjects[index].can_wait);
        let mut chosen = Vec::new();
        // The more servers a request calls, and the more it holds meanwhile, the more can run out.
        for kind in columns().into_iter().map(|column| column.kind).filter(|kind| is_of_service(*kind)) {
            let rank = |index: &usize| {
                let tried_with = self.tried_with(steps[*index]);
                let ways = BTreeSet::from_iter(tried_with.iter().flat_map(|(step, _)| self.ways(*step)));
                (is_minor(*index), Reverse(ways.len()), subjects[*index].cost)
            };
            let mut candidates = candidates(kind);
            candidates.retain(|index| {
                kind != TrialKind::SlowDependency || self.has_a_dependency_of_its_own(steps[*index])
            });
            chosen.extend(candidates.into_iter().min_by_key(rank).map(|index| (index, kind)));
        }
        let mut by_likelihood = candidates(TrialKind::PowerLoss);
        by_likelihood.sort_by_key(|index| (is_minor(*index), self.has_loose_ends(steps[*index])));
        let mut covered = BTreeSet::new();
        for index in by_likelihood {
            let mut stores = self.stores_of(steps[index]);
            if !stores.is_subset(&covered) || self.is_acknowledged_early(steps[index]) {
                covered.append(&mut stores);
                chosen.push((index, TrialKind::PowerLoss));
            }
        }
        for (index, kind) in chosen {
            subjects[index].represents.insert(kind);
        }
    }

    /// Whether a step or a read that is tried with it has a dependency other than the application behind its proxy.
    fn has_a_dependency_of_its_own(&self, step: usize) -> bool {
        let mut requests = self.tried_with(step).into_iter().map(|(request, _)| request);
        requests.any(|request| self.dependencies(request).any(|(_, call)| !self.passes_on(request, call)))
    }

    /// Whether a step changes data after its reply, and no trial of a job would break that off.
    fn is_acknowledged_early(&self, step: usize) -> bool {
        let profile = &self.profiles[step];
        !self.has_jobs(step) && self.data_changes(profile).any(|change| profile.late_changes.contains(change))
    }

    fn stores_of(&self, step: usize) -> BTreeSet<Store> {
        let profile = &self.profiles[step];
        let changed = self.data_changes(profile).map(|(asset, _)| asset);
        let changed =
            changed.filter(|asset| !matches!(asset, Asset::File(..)) && !self.session_keys.contains(asset));
        // A queue may be empty again by the time that it is read, and some stores cannot be read at all.
        let sent = profile
            .own
            .iter()
            .filter(|event| !event.is_external && !self.is_only_for_sessions_and_caches(event));
        let sent = sent.filter(|event| event.statement.is_opaque || self.protocol_of(&event.peer).is_some());
        let servers = sent.filter_map(|event| match event.peer {
            Peer::Server(machine, _) => Some(machine),
            Peer::File(_) => None,
        });
        let mut stores = BTreeSet::from_iter(changed.map(Asset::machine).chain(servers).map(Store::Server));
        stores.extend(self.data_files(step).map(|file| Store::Files(file.machine())));
        if stores.is_empty() {
            stores.insert(Store::Unknown);
        }
        stores
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{REDIS, WEB, WORKER, event, rehearsal, step_that_adds_to, write};
    use crate::rehearsal::{StepProfile, Touch};
    use seedstorm_protocols::Statement;

    #[test]
    fn each_store_has_one_power_loss_and_each_kind_of_service_one_step() {
        let mut steps = ["orders", "mails", "uploads", "imports", "notes", "drafts"].map(step_that_adds_to);
        steps[1].own.push(write(WEB, REDIS, "queue"));
        let file = |path: &str| (Asset::File(WEB, path.into()), Touch::Updated(String::new()));
        steps[2].changes.insert(file("/tmp/part"));
        steps[2].temporary_files.insert(file("/tmp/part").0);
        steps[3].changes.insert(file("/data/import"));
        steps[5].late_changes.insert(file("/data/draft"));
        let subjects = rehearsal(steps.into()).subjects(0);
        let chosen = |kind| {
            Vec::from_iter((0..subjects.len()).filter(|step| subjects[*step].represents.contains(&kind)))
        };
        assert_eq!(chosen(TrialKind::PowerLoss), [0, 1, 3, 5]);
        for kind in [
            TrialKind::Crowd,
            TrialKind::Again,
            TrialKind::SlowDependency,
            TrialKind::Deploy,
            TrialKind::Later,
        ] {
            assert_eq!(chosen(kind), [1], "{kind:?}");
        }
    }

    #[test]
    fn the_application_behind_a_proxy_is_no_slow_dependency_of_the_sweep() {
        for (call, is_swept) in [
            ("POST /orders/?/pay", false),
            ("POST /orders/7/pay", false),
            ("PUT /orders/?/pay", true),
            ("POST /invoices/?/pay", true),
            ("POST /orders/?", true),
        ] {
            let mut step = StepProfile {
                method: "POST".into(),
                path: "/orders/7/pay?fast=1".into(),
                ..step_that_adds_to("orders")
            };
            step.own.insert(0, event(WEB, WORKER, Statement { shape: call.into(), ..Statement::default() }));
            let [subject] = &rehearsal(vec![step]).subjects(0)[..] else { panic!("one step is on trial") };
            assert!(subject.can_have(TrialKind::SlowDependency), "{call}");
            assert_eq!(subject.represents.contains(&TrialKind::SlowDependency), is_swept, "{call}");
        }
    }
}
