//! `max_outage` and `max_latency` of a workload.

use super::clients::{Clients, Source};
use super::outages::Service;
use super::review::{Found, drawn};
use super::stretches::{Spell, Stretch, stretches};
use super::{Halt, Host};
use check::history::Outcome;
use rt::time::sleep;
use seedstorm_workloads::journal::Entry;
use std::time::Duration;

/// Where the user's own client says "fail" to one of these, the system may have answered properly.
const CONDITIONAL: [&str; 6] = ["acquire", "cas", "release", "renew", "transfer", "txn"];
/// So long without a slow operation shows that the system is quick again.
const LOOK: Duration = Duration::from_secs(2);

fn ns(time: Duration) -> u64 {
    time.as_nanos() as u64
}

/// A watch lasts for as long as it listens.
fn has_a_latency(function: &str) -> bool {
    function != "watch"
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

    /// For the time between these two moments. What it finds is reported beside what the other checkers do.
    pub(super) fn check_bounds(&self, from_ns: u64, to_ns: u64) {
        let (driver, workload) = (self.driver, &self.load.workload);
        // A known end of a program brings an outage of its own.
        let has_stopped = driver.notes().aside.findings.iter().any(|it| it.checker == "no-stop");
        if workload.max_outage.or(workload.max_latency).is_none() || has_stopped || driver.is_any_down() {
            return;
        }
        let healed_ns = driver.notes().healed_ns;
        let spells =
            Vec::from_iter(driver.host.spells().into_iter().map(|it| it.with_its_aftermath(healed_ns)));
        let stretches = stretches(&driver.system.machines, &spells, from_ns, to_ns);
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
            [
                self.too_long_an_outage(&service, &stretches, counts),
                self.too_slow(&service, &stretches, counts),
            ]
        });
        for found in found.into_iter().flatten() {
            let found = Found { evidence: driver.system.about(self.load, &found.evidence), ..found };
            if let Err(Halt::Violation(found)) =
                driver.unless_known(Halt::Violation(driver.weigh(found, None).into()))
            {
                let notes = &mut *driver.notes();
                notes.culprit.get_or_insert(self.load.index);
                notes.breaches.push(*found);
            }
        }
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
        Found { checker: checker.to_owned(), at_ns: since(at_ns), evidence, window, ..Found::default() }
    }

    fn moment(&self, ns: u64) -> String {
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
