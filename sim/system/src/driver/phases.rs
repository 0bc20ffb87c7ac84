//! One run. A system has to work before anything is done to it: until then, whatever goes wrong says that the file is
//! wrong, and not that the system is.

use super::clients::Clients;
use super::findings::Found;
use super::patience::until;
use super::{Conclusion, Driver, Errand, Halt, Host, Phase, TestCommands};
use futures::future::{FutureExt, OptionFuture, join_all, try_join, try_join_all, try_join3};

impl<'a, H: Host> Driver<'a, H> {
    pub(crate) async fn run(&'a self) -> Conclusion {
        let mut clients = Vec::new();
        let differences =
            self.system.left_out.iter().map(|it| format!("{}{it}", reports::record::DIFFERENCE));
        let differences = Vec::from_iter(differences.map(|it| self.hide(&it)));
        self.notes().record.omissions.extend(differences);
        let is_halted = || !self.notes().halts.is_empty();
        let ended = rt::select! {
            () = until(|| is_halted() && self.host.can_end()) => Ok(()),
            ended = self.go_through_the_phases(&mut clients) => ended,
            never = self.attend_starts() => match never {},
        };
        self.host.show(String::new);
        // What a phase has met after a halt is its consequence.
        let last = ended.err().filter(|_| !is_halted()).and_then(|halt| self.unless_excused(halt));
        self.conclude(last, &clients)
    }

    /// In place of a run: only until these machines are ready, and these jobs have ended.
    #[cfg(feature = "sim")]
    pub(crate) async fn bring_up_only(&self, part: &crate::preparation::Part) -> Result<(), Halt> {
        let machines = try_join_all(part.machines.iter().map(async |index| {
            self.start_in_its_turn(*index).await?;
            self.wait_until_ready(*index).await
        }));
        let jobs = try_join_all(part.jobs.iter().map(|index| self.run_job(*index)));
        rt::select! {
            () = until(|| !self.notes().halts.is_empty()) => Err(self.notes().halts.remove(0)),
            ended = try_join(machines, jobs) => ended.map(drop),
            never = self.attend_starts() => match never {},
        }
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

    async fn go_through_the_phases(&'a self, clients: &mut Vec<Clients<'a, H>>) -> Result<(), Halt> {
        let at_start = self.host.has_faults_at_start();
        self.bring_up(at_start).await?;
        self.notes().was_up = true;
        self.notes().phase = Phase::WarmUp;
        self.tell_status();
        match self.host.errand() {
            Errand::Faults => {}
            Errand::Trial(index) => return self.put_on_trial(&self.system.loads[index]).await,
            Errand::Serve => std::future::pending().await,
            Errand::DryRun => return self.try_the_workloads().await,
        }
        let tests = self.host.test_commands().await?;
        for load in &self.system.loads {
            clients.push(self.set_up_clients(load).await?);
        }
        self.try_the_suspected_invariant().await?;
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
        self.serve_through(clients, async { ordeal.await.map(drop) }).await?;

        if self.servers_down().0 > 0 {
            self.cut_short("a machine that should serve stayed down, so lost writes were not looked for");
        }
        // The last test command counts on all machines, and on drivers that have come to their end.
        if let Some(tests) = &tests {
            if self.is_any_down() {
                self.cut_short("a machine stayed down");
            } else if self.notes().record.cut_short.is_none() {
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

    /// A step of all workloads. Only a new violation that stands by itself ends it for the others, who may yet find one.
    async fn all_or_the_worst<T>(
        &self,
        steps: impl Iterator<Item = impl Future<Output = Result<T, Halt>>>,
    ) -> Result<Vec<T>, Halt> {
        let is_new = |found: &Found| self.entries_for(found).is_empty();
        let unless_certain = |ended| match ended {
            Err(Halt::Violation(found)) if found.control.is_none() && is_new(&found) => {
                Err(Halt::Violation(found))
            }
            other => Ok(other),
        };
        let (mut done, mut halts) = (Vec::new(), Vec::new());
        for ended in try_join_all(steps.map(|step| step.map(unless_certain))).await? {
            ended.map_or_else(|halt| halts.push(halt), |it| done.push(it));
        }
        halts
            .sort_by_key(|halt| if let Halt::Violation(found) = halt { u8::from(!is_new(found)) } else { 2 });
        let mut halts = halts.into_iter();
        let Some(worst) = halts.next() else { return Ok(done) };
        // The known ones among the others still go into the record.
        halts.for_each(|halt| drop(self.unless_known(halt)));
        Err(worst)
    }

    /// The workloads take each step together, up to their final reads.
    async fn serve_through(
        &self,
        clients: &[Clients<'_, H>],
        ordeal: impl Future<Output = Result<(), Halt>>,
    ) -> Result<(), Halt> {
        let ordeal = async {
            let now_ns = self.host.now_ns();
            self.notes().served_from_ns = Some(now_ns);
            ordeal.await
        };
        if clients.is_empty() {
            return ordeal.await.map(|()| self.warn_of_a_long_backoff());
        }
        let serve = async {
            let serving = self.all_or_the_worst(clients.iter().map(Clients::warm_up)).await?;

            ordeal.await?;
            self.all_or_the_worst(clients.iter().map(Clients::recover)).await?;
            self.warn_of_a_long_backoff();
            join_all(clients.iter().map(Clients::wait_until_it_is_quick)).await;
            self.notes().phase = Phase::Final;
            self.notes().served_until_ns = Some(self.host.now_ns());
            Ok(serving)
        };
        let (_, serving) = try_join(try_join_all(clients.iter().map(Clients::run)), serve).await?;
        self.all_or_the_worst(clients.iter().zip(&serving).map(|(it, serving)| it.read_finally(serving)))
            .await?;

        Ok(())
    }

    pub(crate) async fn inject_faults(&self) -> Result<(), Halt> {
        self.notes().phase = Phase::Faults;
        self.tell_status();
        rt::select! {
            injected = self.host.inject_faults() => injected?,
            () = self.follow_the_leader() => {}
        }
        self.notes().phase = Phase::Recovery;
        self.notes().healed_ns = self.host.now_ns();
        self.tell_status();
        if self.system.machines[0].leads.is_some() {
            let is_known = self.notes().leaders.latest().is_some();
            self.host.require("the `leader` probe named no machine in any seed".into(), is_known);
        }
        Ok(())
    }
}
