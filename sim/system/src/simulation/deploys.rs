//! What a run makes of orderly stops, killed processes and new addresses.

use super::context::Context;
use crate::driver::{Driver, Found, Host, Phase, Spell};
use crate::launcher::text::moved;
use crate::system::{Machine, Process};
use check::history::Outcome;
use seedstorm::guest::work::{self, Dropped};
use seedstorm::plan::Kind;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::spec::Protocol;

/// Between the end of a process and what follows from it.
const CONSEQUENCE_NS: u64 = 1_000_000_000;

impl Context {
    /// A program may end when one of its processes is killed, as PostgreSQL's and Celery's supervisors do.
    pub(super) fn has_lost_a_process(&self, index: usize) -> bool {
        let is_recent = |it: &Spell| it.kind == Kind::OomKill && it.to_ns + CONSEQUENCE_NS >= self.now_ns();
        let name = &self.system.machines[index].name;
        self.phase() >= Phase::Faults
            && self.spells().iter().any(|it| is_recent(it) && it.machines.contains(name))
    }

    /// With the address that the machine has now in place of its `${host}`. `None` if that is the same.
    pub(super) fn readdressed(
        &self,
        machine: &Machine,
        process: &Process,
        words: &[String],
    ) -> Option<Process> {
        let world = self.stage.world();
        let now = Some(world.host(world.machine_named(&machine.name)?).1).filter(|ip| *ip != machine.host)?;
        let text = |text: &String| moved(text, &[(machine.host.to_string(), now.to_string())]);
        let env = process.env.iter().map(|(name, value)| (name.clone(), text(value))).collect();
        Some(Process { words: words.iter().map(text).collect(), env, ..process.clone() })
    }

    /// Clients of other protocols expect to reconnect, and their servers do not promise more.
    pub(super) fn warn_of_dropped_requests(&self, histories: &[Vec<Entry>]) {
        let (all, world) = (work::dropped(), self.stage.world());
        let spells = if all.is_empty() || self.phase() < Phase::Faults { return } else { self.spells() };
        // Members of a cluster send each other streams that are never answered.
        let own = Vec::from_iter(self.stage.machines().into_values().map(|id| world.host(id).1));
        let is_of_a_client = |it: &&Dropped| !own.contains(&it.peer);
        let loads = self.system.loads.iter().zip(histories);
        for (load, history) in loads.filter(|(load, _)| load.spec.protocol == Some(Protocol::Http)) {
            for Dropped { machine, read_ns, closed_ns, .. } in all.iter().filter(is_of_a_client) {
                let name = world.host(*machine).0;
                let mut in_force =
                    spells.iter().filter(|it| it.from_ns <= *closed_ns && it.to_ns >= *read_ns);
                // A later request has raced with the closing of an idle connection, which no server can avoid.
                let is_orderly = |it: &Spell| it.kind == Kind::Terminate && it.from_ns >= *read_ns;
                let is_alone =
                    in_force.next().is_some_and(|it| is_orderly(it) && it.machines == [name.clone()])
                        && in_force.next().is_none();
                let is_lost = |it: &&Entry| {
                    let has_ended =
                        it.end_ns.is_some_and(|ns| (*closed_ns..closed_ns + CONSEQUENCE_NS).contains(&ns));
                    let is_there = it.call.node.as_ref() == Some(&name) && it.begin_ns <= *read_ns;
                    has_ended && is_there && !matches!(it.outcome, Outcome::Ok(_))
                };
                let Some(lost) = history.iter().find(is_lost).filter(|_| is_alone) else { continue };
                let text = format!(
                    "{name} had read a request when it was asked to end, and closed its connection without an answer, so \
                     each deploy may lose some. The request: `{}`",
                    lost.call.f
                );
                let machine = self.system.named(&name).pop();
                let mut found = Found { machine, ..Found::new("dropped-request", *closed_ns, text) };
                found.signature.machine = machine.map(|index| self.system.machines[index].group.clone());
                Driver::new(self).warn(found.about(&self.system, load));
            }
        }
    }
}
