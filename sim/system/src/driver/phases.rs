//! One run. A system has to work before anything is done to it: until then, whatever goes wrong says that the file is
//! wrong, and not that the system is.

use super::clients::Clients;
use super::patience::until;
use super::review::{Found, Review};
use super::{Driver, Halt, Host, Phase, TestCommands};
use crate::system::Load;
use futures::future::{OptionFuture, join_all, try_join, try_join_all, try_join3};
use seedstorm_workloads::journal::Entry;
use std::collections::BTreeSet;

/// The verdict of a run, with its secrets hidden. It is a pass if it has neither violations nor `inconclusive`.
#[derive(Default)]
pub(crate) struct Conclusion {
    pub(crate) violations: Vec<Found>,
    /// Why it is no pass even without violations.
    pub(crate) inconclusive: Option<String>,
    /// See [`Halt::FailedClosed`].
    pub(crate) has_failed_closed: bool,
    /// When the final reads of the first workload began, if they have succeeded.
    pub(crate) final_reads_ns: Option<u64>,
}

impl Conclusion {
    fn take(&mut self, halt: Halt) {
        match halt {
            Halt::Violation(found) => self.violations.push(*found),
            Halt::Inconclusive(reason) => drop(self.inconclusive.get_or_insert(reason)),
            Halt::FailedClosed => self.has_failed_closed = true,
        }
    }
}

impl<H: Host> Driver<'_, H> {
    pub(crate) async fn run(&self) -> Conclusion {
        let is_halted = || !self.notes().halts.is_empty();
        let ended = rt::select! {
            () = until(|| is_halted() && self.host.can_end()) => Ok(()),
            ended = self.go_through_the_phases() => ended,
            never = self.attend_starts() => match never {},
        };
        // What a phase has met after a halt is its consequence.
        let last = ended.err().filter(|_| !is_halted()).and_then(|halt| self.unless_excused(halt));
        self.conclude(last)
    }

    async fn bring_up(&self, has_faults: bool) -> Result<(), Halt> {
        self.host.prepare_disks().await?;
        let start = async {
            self.start_machines().await?;
            if has_faults { self.inject_faults().await } else { Ok(()) }
        };
        try_join(start, self.run_jobs()).await?;
        self.wait_until_all_are_ready().await
    }

    async fn go_through_the_phases(&self) -> Result<(), Halt> {
        let at_start = self.host.has_faults_at_start();
        self.bring_up(at_start).await?;
        self.notes().was_up = true;
        self.notes().phase = Phase::WarmUp;
        let tests = self.host.test_commands().await?;
        let mut clients = Vec::new();
        for load in &self.system.loads {
            clients.push(self.set_up_clients(load).await?);
        }
        let faults = async {
            if !at_start {
                self.inject_faults().await?;
            }
            self.notes().phase = Phase::Recovery;
            self.wait_until_all_are_ready().await
        };
        let drive = async {
            let Some(Err(halt)) = OptionFuture::from(tests.as_ref().map(TestCommands::drive)).await else {
                return Ok(());
            };
            self.unless_known(halt).map(|()| self.cut_short("the test commands ended with the known one"))
        };
        let ordeal = try_join3(faults, self.watch_invariants(), drive);
        self.serve_through(&clients, async { ordeal.await.map(drop) }).await?;

        if self.servers_down().0 > 0 {
            self.cut_short("a machine that should serve stayed down, so lost writes were not looked for");
        }
        // The last test command counts on all machines, and on drivers that have come to their end.
        if let Some(tests) = &tests {
            if self.is_any_down() {
                self.cut_short("a machine stayed down");
            } else if self.notes().aside.cut_short.is_none() {
                tests.conclude().await.or_else(|halt| self.unless_known(halt))?;
            }
        }
        self.check_invariants_finally().await?;
        if clients.is_empty() && !self.notes().has_checked {
            let reason = "the machines ran, but no operation succeeded: add a [workload] or an [[invariant]]";
            return Err(Halt::Inconclusive(reason.into()));
        }
        Ok(())
    }

    /// The workloads take each step together, up to their final reads.
    async fn serve_through(
        &self,
        clients: &[Clients<'_, H>],
        ordeal: impl Future<Output = Result<(), Halt>>,
    ) -> Result<(), Halt> {
        if clients.is_empty() {
            return ordeal.await;
        }
        let serve = async {
            let serving = try_join_all(clients.iter().map(Clients::warm_up)).await?;
            let from_ns = self.host.now_ns();
            ordeal.await?;
            try_join_all(clients.iter().map(Clients::recover)).await?;
            join_all(clients.iter().map(Clients::wait_until_it_is_quick)).await;
            self.notes().phase = Phase::Final;
            Ok((serving, from_ns, self.host.now_ns()))
        };
        let (_, (serving, from_ns, to_ns)) =
            try_join(try_join_all(clients.iter().map(Clients::run)), serve).await?;
        try_join_all(clients.iter().zip(&serving).map(|(it, serving)| it.read_finally(serving))).await?;
        clients.iter().for_each(|it| it.check_bounds(from_ns, to_ns));
        Ok(())
    }

    async fn inject_faults(&self) -> Result<(), Halt> {
        self.notes().phase = Phase::Faults;
        rt::select! {
            injected = self.host.inject_faults() => injected?,
            () = self.follow_the_leader() => {}
        }
        self.notes().phase = Phase::Recovery;
        self.notes().healed_ns = self.host.now_ns();
        if self.system.machines[0].leads.is_some() {
            let is_known = self.notes().leaders.latest().is_some();
            self.host.require("the `leader` probe named no machine in any seed".into(), is_known);
        }
        Ok(())
    }

    pub(super) fn review<'h>(&self, load: &'h Load, history: &'h [Entry]) -> Review<'h> {
        let final_reads_ns = self.notes().of(load).final_reads_ns;
        // A file that asks for time to pass promises that its data lasts, unless it names a lifetime.
        let has_lifetime = load.workload.checker.as_ref().is_some_and(|checker| checker.ttl.is_some());
        let may_expire = self.system.faults.is_plain || has_lifetime;
        let passings_ns = if may_expire { self.host.passings_ns() } else { Vec::new() };
        Review {
            workload: &load.workload,
            history,
            final_reads_ns,
            origin_ns: self.host.origin_ns(),
            passings_ns,
            rewinds_ns: self.notes().roster.rewinds_ns.clone(),
        }
    }

    /// The findings that are not known, and why it is no pass even without any.
    fn check_history(&self, load: &Load) -> (Vec<Found>, Option<String>) {
        let is_complete = self.notes().of(load).is_complete;
        let (found, undecided) =
            self.host.with_history(load, |history| self.review(load, history).findings(is_complete));
        let sift = |found: Found| {
            let found =
                self.weigh(Found { evidence: self.system.about(load, &found.evidence), ..found }, None);
            self.notes().aside.sift(found)
        };
        (found.into_iter().filter_map(sift).collect(), undecided.map(|doubt| self.system.about(load, &doubt)))
    }

    /// `last` has ended the phases. The history is checked as far as it goes.
    fn conclude(&self, last: Option<Halt>) -> Conclusion {
        let mut conclusion = Conclusion::default();
        let (halts, has_served) = {
            let notes = &mut *self.notes();
            let first = self.system.loads.first().map(|load| notes.of(load));
            conclusion.final_reads_ns = first.and_then(|it| it.final_reads_ns.filter(|_| it.is_complete));
            (std::mem::take(&mut notes.halts), notes.was_up && notes.phase > Phase::WarmUp)
        };
        halts.into_iter().for_each(|halt| conclusion.take(halt));
        // A client that could not be understood has left a history that proves nothing.
        let (mut found, mut undecided) = (Vec::new(), None);
        for load in self.system.loads.iter().filter(|_| has_served && conclusion.inconclusive.is_none()) {
            let (own, doubt) = self.check_history(load);
            if found.is_empty() && !own.is_empty() {
                self.notes().culprit = Some(load.index);
            }
            found.extend(own);
            undecided = undecided.or(doubt);
        }
        // One bug often shows as several kinds of anomalies.
        let entries = BTreeSet::from_iter(found.iter().map(|found| &*found.entry));
        let of_history = Vec::from_iter(entries).join("\n\n");
        found.iter_mut().for_each(|found| found.entry.clone_from(&of_history));
        conclusion.violations.extend(found);
        last.into_iter().for_each(|halt| conclusion.take(halt));
        conclusion.violations.append(&mut self.notes().breaches);
        let spins = if conclusion.violations.is_empty() { self.spins() } else { Vec::new() };
        let remarks = Vec::from_iter(spins.iter().map(|spin| self.hide(spin)).chain(self.versions()));
        self.notes().remarks.extend(remarks);
        if conclusion.has_failed_closed {
            self.notes().remarks.insert("the damaged machine refuses to serve".to_owned());
        } else if self.notes().aside.cut_short.is_none() {
            conclusion.inconclusive = conclusion.inconclusive.or(undecided);
        }

        let Conclusion { violations, inconclusive, .. } = &mut conclusion;
        let texts = violations.iter_mut().flat_map(|Found { evidence, window, .. }| {
            window.iter_mut().map(|operation| &mut operation.text).chain([evidence])
        });
        texts.chain(inconclusive).for_each(|text| *text = self.hide(text));
        let offer = |it: &Found| (it.evidence.clone(), (it.entry.clone(), it.entry == of_history));
        self.notes().offers.extend(conclusion.violations.iter().map(offer));
        conclusion
    }
}
