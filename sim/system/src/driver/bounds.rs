//! `max_outage` and `max_latency` of a workload.

use super::Host;
use super::clients::{Clients, Source};
use super::findings::Found;
use super::outages::Service;
use super::review::drawn;
use super::stretches::{Spell, Stretch, stretches};
use check::history::Outcome;
use rt::time::sleep;
use seedstorm_workloads::journal::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Where the user's own client says "fail" to one of these, the system may have answered properly.
const CONDITIONAL: [&str; 6] = ["acquire", "cas", "release", "renew", "transfer", "txn"];
/// These may rightly wait for something to happen.
const MAY_WAIT: [&str; 3] = ["acquire", "dequeue", "watch"];
/// So long without a slow operation shows that the system is quick again.
const LOOK: Duration = Duration::from_secs(2);

fn ns(time: Duration) -> u64 {
    time.as_nanos() as u64
}

/// A watch lasts for as long as it listens.
fn has_a_latency(function: &str) -> bool {
    function != "watch"
}

/// Requests that break a bound at the same time wait for the same thing. The first stands for them all.
fn merged(mut all: Vec<Found>) -> Vec<Found> {
    let time = |it: &Found| {
        it.window.first().map_or(0, |it| it.begin_ns)..it.window.last().map_or(0, |it| it.end_ns)
    };
    all.sort_by(|one, other| (one.checker(), one.at_ns).cmp(&(other.checker(), other.at_ns)));
    all.dedup_by(|next, first| next.checker() == first.checker() && time(next).start < time(first).end);

    all
}

impl<H: Host> Clients<'_, H> {
    /// How long after a fault operations may still be slow.
    fn grace(&self) -> Duration {
        self.load.workload.max_outage.unwrap_or(self.driver.recovery())
    }

    /// After the recovery. Without it, a run would end before a slowness that lasts could count.
    pub(super) async fn wait_until_it_is_quick(&self) {
        let (Some(bound), host) = (self.load.workload.max_latency, self.driver.host) else { return };
        let due_ns = self.driver.notes().healed_ns + ns(self.grace());
        loop {
            let from_ns = host.now_ns();
            sleep(LOOK.max(bound * 2)).await;
            let is_slow = |it: &Entry| {
                let end_ns = it.end_ns.unwrap_or(host.now_ns());
                end_ns >= from_ns
                    && end_ns.saturating_sub(it.begin_ns) > ns(bound)
                    && has_a_latency(&it.call.f)
            };
            if from_ns >= due_ns || !self.with_history(|history| history.iter().any(is_slow)) {
                return;
            }
        }
    }

    /// From the end of the warm-up to the final reads. A run that ends earlier has another finding for the time since it
    /// last served.
    fn time_in_service(&self) -> Option<(u64, u64)> {
        let (from_ns, until_ns) = {
            let notes = self.driver.notes();
            (notes.served_from_ns?, notes.served_until_ns)
        };
        let last_served = |history: &[Entry]| {
            let served = history.iter().filter(|it| matches!(it.outcome, Outcome::Ok(_)));
            let last =
                BTreeMap::from_iter(served.filter_map(|it| Some(((&it.call.f, &it.call.node), it.end_ns?))));
            last.into_values().filter(|ns| *ns >= from_ns).min()
        };
        Some((from_ns, until_ns.or_else(|| self.with_history(last_served))?))
    }

    /// What it finds is reported beside what the other checkers do.
    pub(super) fn check_bounds(&self) {
        let (driver, workload) = (self.driver, &self.load.workload);
        let Some((from_ns, to_ns)) =
            workload.max_outage.or(workload.max_latency).and_then(|_| self.time_in_service())
        else {
            return;
        };
        let spells = driver.disturbances();
        let between = |(from_ns, to_ns)| stretches(&driver.system.machines, &spells, from_ns, to_ns);
        let stretches = Vec::from_iter(driver.at_full_pace(from_ns, to_ns).into_iter().flat_map(between));
        self.count_what_is_bounded(&stretches);
        let run = if let Source::BuiltIn(run) = &self.source { Some(run) } else { None };
        let (declined, misled, unexpected) =
            run.map(|run| (run.declined(), run.misled(), run.unexpected_requests())).unwrap_or_default();
        let is_declined = |it: &Entry| match run {
            Some(_) => declined.contains(&it.id),
            None => matches!(it.outcome, Outcome::Rejected(_)) && CONDITIONAL.contains(&&*it.call.f),
        };
        let hidden = Vec::from_iter(unexpected.iter().map(|(title, _)| driver.hide(title)));
        let counts = |function: &str| hidden.iter().all(|it| it != function);
        let names = |is_out: bool| {
            let own = self.load.targets.iter().filter(|index| driver.is_out(**index) == is_out);
            Vec::from_iter(own.map(|index| &*driver.system.machines[*index].name))
        };
        let (machines, gone) = (run.map(|_| names(false)), names(true));
        let found = self.with_history(|history| {
            let service = Service { history, is_declined: &is_declined, machines, gone, misled: &misled };
            // Each request and each stretch by itself, so that a known breach hides no other.
            let functions = BTreeSet::from_iter(history.iter().map(|it| &*it.call.f).filter(|it| counts(it)));
            let mut found = Vec::new();
            for (function, stretches) in
                functions.into_iter().flat_map(|it| stretches.chunks(1).map(move |one| (it, one)))
            {
                let counts = |it: &str| it == function;
                let outage = self.too_long_an_outage(&service, stretches, counts);
                found.extend(outage.or_else(|| self.too_long_a_stall(&service, stretches, function)));
                found.extend(self.too_slow(&service, stretches, counts));
            }
            found
        });
        let unknown =
            found.into_iter().filter_map(|it| driver.sift(driver.weigh(it.about(driver.system, self.load))));
        for found in merged(unknown.collect()) {
            let notes = &mut *driver.notes();
            notes.culprit.get_or_insert(self.load.index);
            notes.pending.push(found);
        }
    }

    fn count_what_is_bounded(&self, stretches: &[Stretch<'_>]) {
        let workload = &self.load.workload;
        let all = Vec::from_iter(stretches.iter().map(|it| it.from_ns..it.to_ns));
        let quiet = Vec::from_iter(stretches.iter().filter_map(|it| it.quiet(ns(self.grace()))));
        for (checker, times) in [
            workload.max_outage.and(Some(("outage", all))),
            workload.max_latency.and(Some(("latency", quiet))),
        ]
        .into_iter()
        .flatten()
        {
            let is_inside = |it: &&Entry| times.iter().any(|time| time.contains(&it.begin_ns));
            let count = self.with_history(|history| history.iter().filter(is_inside).count());
            let covered_ns = times.iter().map(|time| time.end - time.start).sum();
            self.driver.notes().count(
                &self.driver.system.about(self.load, checker),
                count as u64,
                covered_ns,
            );
        }
    }

    /// An outage in which clients wait, and so fail no try.
    fn too_long_a_stall(
        &self,
        service: &Service<'_>,
        stretches: &[Stretch<'_>],
        function: &str,
    ) -> Option<Found> {
        let bound = self.load.workload.max_outage.filter(|_| !MAY_WAIT.contains(&function))?;
        let (time, operation, stretch) = service.longest_stall(stretches, function)?;
        // All clients may happen to wait for a request that always takes long.
        service.usual_ns(function).filter(|usual_ns| *usual_ns * 2 < time.end - time.start)?;
        let evidence = format!(
            "no `{function}` was answered for {:.3} s, from {} to {}, and `max_outage` is {bound:?}. {} It kept this waiting: {}",
            (time.end - time.start) as f64 / 1e9,
            self.moment(time.start),
            self.moment(time.end),
            self.faults_around(stretch),
            drawn(operation, None).text,
        );
        let due_ns = time.start + ns(bound + self.load.workload.pauses());
        (due_ns < time.end).then(|| self.found("outage", due_ns, evidence, &[operation]))
    }

    fn too_long_an_outage(
        &self,
        service: &Service<'_>,
        stretches: &[Stretch<'_>],
        counts: impl Fn(&str) -> bool,
    ) -> Option<Found> {
        let bound = self.load.workload.max_outage?;
        let (outage, stretch) =
            service.longest_outage(stretches, counts).filter(|(it, _)| it.length_ns() > ns(bound))?;
        let evidence = format!(
            "no `{}` was served for {:.3} s, from {} to {}, and `max_outage` is {bound:?}. {} The last try: {}",
            outage.last.call.f,
            outage.length_ns() as f64 / 1e9,
            self.moment(outage.from_ns),
            self.moment(outage.last.begin_ns),
            self.faults_around(stretch),
            drawn(outage.last, None).text,
        );
        Some(self.found("outage", outage.from_ns + ns(bound), evidence, &[outage.first, outage.last]))
    }

    fn too_slow(
        &self,
        service: &Service<'_>,
        stretches: &[Stretch<'_>],
        counts: impl Fn(&str) -> bool,
    ) -> Option<Found> {
        let bound = self.load.workload.max_latency?;
        let slowest = service.slowest(stretches, ns(self.grace()), |it| counts(it) && has_a_latency(it));
        let (operation, took_ns, stretch) = slowest.filter(|(_, took_ns, _)| *took_ns > ns(bound))?;
        let evidence = format!(
            "a `{}` took {:.3} s, from {} to {}, and `max_latency` is {bound:?}. {} It was: {}",
            operation.call.f,
            took_ns as f64 / 1e9,
            self.moment(operation.begin_ns),
            self.moment(operation.begin_ns + took_ns),
            self.faults_around(stretch),
            drawn(operation, None).text,
        );
        Some(self.found("latency", operation.begin_ns + ns(bound), evidence, &[operation]))
    }

    fn found(&self, checker: &str, at_ns: u64, evidence: String, operations: &[&Entry]) -> Found {
        let since = |ns: u64| ns.saturating_sub(self.driver.host.origin_ns());
        let mut window = Vec::from_iter(operations.iter().map(|it| drawn(it, None)));
        window.iter_mut().for_each(|it| (it.begin_ns, it.end_ns) = (since(it.begin_ns), since(it.end_ns)));
        let mut found = Found { window, ..Found::new(checker, since(at_ns), evidence) };
        // Which request meets an outage first is chance.
        found.signature.request =
            operations.first().filter(|_| checker != "outage").map(|it| it.call.f.clone());
        found
    }

    pub(super) fn moment(&self, ns: u64) -> String {
        format!("{:.3} s", (ns as f64 - self.driver.host.origin_ns() as f64) / 1e9)
    }

    fn faults_around(&self, stretch: &Stretch<'_>) -> String {
        let name = |spell: &Spell| match &spell.machines[..] {
            [] => format!("`{}`", spell.kind.name()),
            machines => format!("`{}` of {}", spell.kind.name(), machines.join(", ")),
        };
        let since = |spell: &&Spell| format!("{} since {}", name(spell), self.moment(spell.from_ns));
        match (&stretch.in_force[..], stretch.last) {
            ([], None) => "There had been no fault.".to_owned(),
            ([], Some(last)) => {
                format!("The last fault, {}, had ended at {}.", name(last), self.moment(last.to_ns))
            }
            (all, _) => format!(
                "Only a minority was away, through {}.",
                Vec::from_iter(all.iter().map(since)).join(" and ")
            ),
        }
    }
}
