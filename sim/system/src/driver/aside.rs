//! Findings that a `[[known]]` entry sets aside, and how far a run goes on after one.
//!
//! It goes on, so that an entry hides nothing else. A machine that a known finding has stopped is *down*, and so is one
//! whose operation was left half done. Whatever the others then do wrong counts, but not what they fail to do: they may
//! need it to serve, or to have every write.

use super::findings::{Found, WAITS};
use super::{Driver, Halt, Host, Next, Notes, Phase, Spell};
use crate::known::Known;
use crate::system::System;
use reports::record::{Excuse, Finding};
use seedstorm_plan::Kind;
use std::collections::{BTreeMap, BTreeSet};

/// Between a known end of a program and its next start.
const RESTART_NS: u64 = 1_000_000_000;

/// For the `fault` of an entry.
pub(crate) trait FaultRecord {
    /// Whether a fault of this kind that began by this moment, on the axis of findings, has taken effect.
    fn has_taken_effect(&self, kind: &str, by_ns: u64) -> bool;
}

/// What a run keeps for its entries.
#[derive(Default)]
pub(crate) struct Aside {
    /// By entry and machine: after how many deaths that has last printed the entry's `log`. `None`: in a past life.
    sightings: BTreeMap<(usize, String), Option<u32>>,
    /// By machine, after how many deaths it has gone down. A later fault starts it again.
    down: BTreeMap<usize, u32>,
    restarted: BTreeSet<usize>,
    /// The times for which known findings have kept machines away, as a crash would have.
    pub(super) downtimes: Vec<Spell>,
}

impl Aside {
    pub(super) fn hear(&mut self, system: &System, machine: &str, line: &str, deaths: u32) {
        for (index, entry) in system.known.iter().enumerate() {
            if entry.log.as_ref().is_some_and(|text| line.contains(text)) {
                self.sightings.insert((index, machine.to_owned()), Some(deaths));
            }
        }
    }

    /// For a host that counts a supervisor's restart as a death: what was printed since the last fault still counts.
    pub(crate) fn carry_over(&mut self, machine: &str, deaths: u32) {
        let own =
            self.sightings.iter_mut().filter(|((_, name), life)| name == machine && **life == Some(deaths));
        own.for_each(|(_, life)| *life = Some(deaths + 1));
    }
}

impl Notes {
    /// Hides the secrets of a finding, and notes the entries that fit it now. `deaths` are those of a machine so far.
    pub(crate) fn weigh(&self, system: &System, mut found: Found, deaths: impl Fn(usize) -> u32) -> Found {
        let (secrets, signature) = (self.outputs.secrets(system), &mut found.signature);
        let texts = found
            .window
            .iter_mut()
            .map(|it| &mut it.text)
            .chain([&mut found.evidence, &mut signature.checker]);
        texts
            .chain(found.clues.texts_mut())
            .chain(&mut signature.request)
            .chain(&mut signature.function)
            .chain(
                signature.error.as_mut().filter(|_| signature.machine.is_none() && found.machine.is_none()),
            )
            .for_each(|it| *it = secrets.hide(it));
        let evidence = self.with_synonyms(&found.evidence);
        // An entry may spell the elements of a page as the release 4f6a6bd2 does.
        let is_quoted =
            |text: &String| evidence.contains(text) || evidence.contains(&text.replace(">[]", ">"));
        let is_of_this_life = |index: usize, name: &String, life| {
            system.machines[index].name == *name && life == Some(deaths(index))
        };
        let was_printed = |entry: usize| {
            let mut seen = self.aside.sightings.iter().filter(|((own, _), _)| *own == entry);
            seen.any(|((_, name), life)| match (found.machine, found.checker()) {
                (Some(index), _) => is_of_this_life(index, name, *life),
                (None, "recovery") => (0..system.machines.len()).any(|it| is_of_this_life(it, name, *life)),
                (None, _) => true,
            })
        };
        let fits = |(index, entry): &(usize, &Known)| {
            // A program that ends after a restart does not start again either.
            let is_failed_start = (&*entry.signature.checker, found.checker()) == ("starts-again", "no-stop")
                && entry.log.is_some()
                && found.machine.is_some_and(|it| deaths(it) > 0);
            let is_there = |machine: usize| entry.machines.contains(&system.machines[machine].name);
            (entry.signature.checker == found.checker() || is_failed_start)
                && entry
                    .signature
                    .of_one_run()
                    .parts()
                    .all(|part| found.signature.parts().any(|it| it == part))
                && (entry.machines.is_empty() || found.machine.is_some_and(is_there))
                && entry.evidence.as_ref().is_none_or(is_quoted)
                && (entry.log.is_none() || was_printed(*index))
        };
        found.known = system.known.iter().enumerate().filter(fits).map(|(index, _)| index).collect();
        found
    }
}

impl System {
    /// The entries that have set a finding aside.
    pub(crate) fn entries_of<'s>(&'s self, finding: &Finding) -> Vec<&'s Known> {
        let Some(Excuse::Known { entries } | Excuse::Accepted { entries }) = &finding.excuse else {
            return Vec::new();
        };
        self.known.iter().filter(|entry| entries.contains(&entry.name)).collect()
    }
}

impl<H: Host> Driver<'_, H> {
    pub(super) fn weigh(&self, found: Found) -> Found {
        let deaths = Vec::from_iter((0..self.system.machines.len()).map(|index| self.host.deaths(index)));
        self.notes().weigh(self.system, found, |index| deaths[index])
    }

    /// The names of the entries that fit a finding that was weighed. An entry's fault must have come before it.
    pub(super) fn entries_for(&self, found: &Found) -> Vec<String> {
        let by_ns = found.done_by_ns.unwrap_or(found.at_ns);
        let has_begun = |name| self.notes().roster.begun_ns.get(name).is_some_and(|ns| *ns <= by_ns);
        let entries = found.known.iter().map(|index| &self.system.known[*index]).filter(
            |Known { signature, .. }| {
                signature.fault.as_ref().is_none_or(|kind| self.host.has_taken_effect(kind, by_ns))
                    && signature.operation.as_ref().is_none_or(has_begun)
            },
        );
        entries.map(|entry| entry.name.clone()).collect()
    }

    /// Gives such a finding back, unless it is known.
    pub(super) fn sift(&self, found: Found) -> Option<Found> {
        let entries = self.entries_for(&found);
        if entries.is_empty() {
            return Some(found);
        }
        self.notes().excuse(found, Excuse::Known { entries });
        None
    }

    /// `Ok` if it is a known finding, which is then kept.
    pub(crate) fn unless_known(&self, halt: Halt) -> Result<(), Halt> {
        let Halt::Violation(found) = halt else { return Err(halt) };
        self.sift(*found).map_or(Ok(()), |found| Err(Halt::Violation(found.into())))
    }

    /// What follows a known end of a program. It gets one more start, if the file expects it to survive being killed.
    pub(super) fn after_known_exit(&self, index: usize) -> Next {
        let mut kinds = self.system.faults.mix.groups.iter().flatten();
        let may_restart =
            kinds.any(|kind| ["crash", "power_loss"].contains(kind)) && self.phase() < Phase::Final;
        if !(may_restart && self.notes().aside.restarted.insert(index)) {
            self.take_down(index, self.host.now_ns());
            return Next::Leave;
        }
        self.note_downtime(index, self.host.now_ns(), self.host.now_ns() + RESTART_NS);
        let (name, notes) = (&self.system.machines[index].name, &mut *self.notes());
        let own = notes.aside.sightings.iter_mut().filter(|((_, machine), _)| machine == name);
        own.for_each(|(_, life)| *life = None);
        notes.end_life(name);
        Next::Restart
    }

    fn note_downtime(&self, index: usize, from_ns: u64, to_ns: u64) {
        let machines = vec![self.system.machines[index].name.clone()];
        self.notes().aside.downtimes.push(Spell { kind: Kind::Crash, machines, from_ns, to_ns });
    }

    pub(super) fn take_down(&self, index: usize, since_ns: u64) {
        self.note_downtime(index, since_ns, u64::MAX);
        let deaths = self.host.deaths(index);
        self.notes().aside.down.insert(index, deaths);
    }

    pub(super) fn is_down(&self, index: usize) -> bool {
        let since = self.notes().aside.down.get(&index).copied();
        let is_in_doubt =
            self.notes().roster.unfinished.as_ref().is_some_and(|it| it.machines.contains(&index));
        is_in_doubt || since.is_some_and(|deaths| deaths == self.host.deaths(index))
    }

    pub(super) fn is_any_down(&self) -> bool {
        let is_half_done = self.notes().roster.unfinished.is_some();
        is_half_done || (0..self.system.machines.len()).any(|index| self.is_down(index))
    }

    /// Whether it need not serve.
    pub(super) fn may_refuse(&self, index: usize) -> bool {
        self.host.is_damaged(index) || self.is_down(index) || self.is_out(index)
    }

    /// Of the machines that should serve, how many are down, and how many there are.
    pub(super) fn servers_down(&self) -> (usize, usize) {
        let loads = &self.system.loads;
        let serves =
            |index: &usize| loads.is_empty() || loads.iter().any(|load| load.targets.contains(index));
        let servers = Vec::from_iter((0..self.system.machines.len()).filter(serves));
        let servers =
            Vec::from_iter(servers.iter().filter(|index| self.is_down(**index) || !self.is_out(**index)));
        (servers.iter().filter(|index| self.is_down(***index)).count(), servers.len())
    }

    pub(super) fn cut_short(&self, why: impl Into<String>) {
        self.notes().record.cut_short.get_or_insert_with(|| why.into());
    }

    /// Why the system need not be ready or serve, if there is a reason. `unready` is a machine that is not ready.
    fn excuse_for_waiting(&self, unready: Option<usize>) -> Option<Excuse> {
        let down = self.notes().aside.down.clone();
        if let Some((index, _)) = down.into_iter().find(|(index, deaths)| *deaths == self.host.deaths(*index))
        {
            return Some(Excuse::MachineDown { machine: self.system.machines[index].name.clone() });
        }
        let operation = self.notes().roster.unfinished.clone()?;
        // Mere commands may leave a machine locked or drained, but it has to come back from a stop.
        let was_stopped = unready.is_some_and(|index| self.host.deaths(index) > operation.deaths[index]);
        (!(was_stopped && operation.machines.is_empty()))
            .then_some(Excuse::HalfDone { operation: operation.name })
    }

    /// What has ended the phases, unless it is known or may follow from a machine that is down.
    pub(super) fn unless_excused(&self, last: Halt) -> Option<Halt> {
        let why = match self.unless_known(last) {
            Ok(()) => "the known finding left nothing to go on with".to_owned(),
            Err(Halt::Violation(found)) if WAITS.contains(&found.checker()) => {
                let checker = found.checker().to_owned();
                let Some(excuse) =
                    self.excuse_for_waiting(found.machine.filter(|_| checker == "starts-again"))
                else {
                    return Some(Halt::Violation(found));
                };
                self.notes().excuse(*found, excuse);
                format!("a machine stayed down, which may be why `{checker}` failed too; that is not counted")
            }
            Err(Halt::Inconclusive(_)) if self.is_any_down() => "a machine stayed down".to_owned(),
            Err(halt) => return Some(halt),
        };
        self.cut_short(why);
        None
    }
}
