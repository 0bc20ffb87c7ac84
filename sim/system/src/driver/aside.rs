//! Findings that a `[[known]]` entry sets aside, and how far a run goes on after one.
//!
//! It goes on, so that an entry hides nothing else. A machine that a known finding has stopped is *down*, and so is one
//! whose operation was left half done. Whatever the others then do wrong counts, but not what they fail to do: they may
//! need it to serve, or to have every write.

use super::review::Found;
use super::{Driver, Halt, Host, Next, Phase};
use crate::known::Known;
use crate::system::System;
use reports::causes::LAST_WORDS;
use seedstorm_story::dumps::steady_part;
use std::collections::{BTreeMap, BTreeSet};

/// An ordinary line is taken for the reason of an exit only if it is this fresh.
const FRESH_NS: u64 = 1_000_000_000;
/// An error far above the end of a log counts if it is this fresh. An orderly shutdown may follow it.
const DYING_NS: u64 = 5_000_000_000;

/// For the `fault` of an entry.
pub(crate) trait FaultRecord {
    /// Whether a fault of this kind has taken effect so far.
    fn has_taken_effect(&self, kind: &str) -> bool;
}

/// What a run keeps for its entries.
#[derive(Default)]
pub(crate) struct Aside {
    /// The first of each checker and set of entries.
    pub(crate) findings: Vec<Found>,
    /// Why the run has not had all of its checks.
    pub(crate) cut_short: Option<String>,
    /// By entry and machine: after how many deaths that has last printed the entry's `log`. `None`: in a past life.
    sightings: BTreeMap<(usize, String), Option<u32>>,
    /// By machine, after how many deaths it has gone down. A later fault starts it again.
    down: BTreeMap<usize, u32>,
    restarted: BTreeSet<usize>,
}

/// A finding, as entries see it.
pub(crate) struct Scene<'a> {
    pub(crate) checker: &'a str,
    pub(crate) evidence: &'a str,
    /// The machine that it is about, with its deaths.
    pub(crate) machine: Option<(&'a str, u32)>,
    /// The machines whose logs count, each since so many deaths; `None`: all that was printed in the run.
    pub(crate) logs: Option<Vec<(&'a str, u32)>>,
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

    /// The entries that fit, but for their `fault`.
    pub(crate) fn candidates(&self, system: &System, scene: &Scene<'_>) -> Vec<usize> {
        let evidence = system.secrets.hide(scene.evidence);
        let checker = system.secrets.hide(scene.checker);
        let was_printed = |index: usize| {
            let mut seen = self.sightings.iter().filter(|((entry, _), _)| *entry == index);
            seen.any(|((_, machine), life)| {
                let is_meant = |(name, deaths): &(&str, u32)| name == machine && Some(*deaths) == *life;
                scene.logs.as_ref().is_none_or(|logs| logs.iter().any(is_meant))
            })
        };
        let fits = |(index, entry): &(usize, &Known)| {
            // A program that ends after a restart does not start again either.
            let is_failed_start = (&*entry.checker, scene.checker) == ("starts-again", "no-stop")
                && entry.log.is_some()
                && scene.machine.is_some_and(|(_, deaths)| deaths > 0);
            let is_there = |(name, _): (&str, u32)| entry.machines.iter().any(|it| it == name);
            (entry.checker == checker || is_failed_start)
                && (entry.machines.is_empty() || scene.machine.is_some_and(is_there))
                && entry.evidence.as_ref().is_none_or(|text| evidence.contains(text))
                && (entry.log.is_none() || was_printed(*index))
        };
        system.known.iter().enumerate().filter(fits).map(|(index, _)| index).collect()
    }

    /// Gives a finding back unless it is known.
    pub(crate) fn sift(&mut self, found: Found) -> Option<Found> {
        if found.known.is_empty() {
            return Some(found);
        }
        if self.findings.iter().all(|it| (&it.checker, &it.known) != (&found.checker, &found.known)) {
            self.findings.push(found);
        }
        None
    }

    /// What was set aside and why, for whoever looks at this run alone.
    pub(crate) fn remarks(&self, system: &System) -> Vec<String> {
        let remark = |Found { checker, evidence, known, .. }: &Found| {
            let reasons = Vec::from_iter(known.iter().map(|index| &*system.known[*index].reason)).join("; ");
            format!("set aside as known ({reasons}): {checker}: {}", system.secrets.hide(evidence))
        };
        let rest = self.cut_short.iter().map(|why| format!("the run was cut short: {why}"));
        self.findings.iter().map(remark).chain(rest).collect()
    }

    /// The entries that have set something aside.
    pub(crate) fn entries<'s>(&self, system: &'s System) -> Vec<&'s Known> {
        let all = BTreeSet::from_iter(self.findings.iter().flat_map(|found| &found.known));
        all.into_iter().map(|index| &system.known[*index]).collect()
    }
}

impl<H: Host> Driver<'_, H> {
    /// Notes the entries that fit a finding at this moment, and the one that would.
    pub(super) fn weigh(&self, mut found: Found, machine: Option<usize>) -> Found {
        // One that is set aside never reaches the conclusion, and entries do not know the secrets of jobs.
        found.evidence = self.hide(&found.evidence);
        let life = |index: usize| (&*self.system.machines[index].name, self.host.deaths(index));
        let logs = match machine {
            Some(index) => Some(vec![life(index)]),
            None => {
                (found.checker == "recovery").then(|| (0..self.system.machines.len()).map(life).collect())
            }
        };
        let evidence = self.notes().with_synonyms(&found.evidence);
        let scene = Scene { checker: &found.checker, evidence: &evidence, machine: machine.map(life), logs };
        let candidates = self.notes().aside.candidates(self.system, &scene);
        found.known = self.with_their_faults(candidates);
        found.entry = self.system.offer(&found.checker, &[]);
        if let Some(part) =
            found.evidence.lines().next().filter(|_| found.checker == "recovery").and_then(complaint)
        {
            found.entry = self.system.offer(&found.checker, &[("evidence", part)]);
        }
        found
    }

    pub(crate) fn with_their_faults(&self, mut entries: Vec<usize>) -> Vec<usize> {
        entries
            .retain(|index| self.system.known[*index].fault.is_none_or(|it| self.host.has_taken_effect(it)));
        entries
    }

    /// Ties a finding of `no-stop` or `starts-again` to its machine, and to what that has said in this life.
    pub(super) fn blame(&self, index: usize, halt: Halt, has_crashed: bool) -> Halt {
        let Halt::Violation(mut found) = halt else { return halt };
        let (machine, is_stop) = (&self.system.machines[index], found.checker == "no-stop");
        let (deaths, now_ns) = (self.host.deaths(index), self.host.now_ns());
        let words = {
            let notes = self.notes();
            let recent_ns = if is_stop { now_ns.saturating_sub(DYING_NS) } else { 0 };
            let life = notes.life(&machine.name, deaths, recent_ns);
            let is_fresh = life.last_ns.is_some_and(|at_ns| now_ns.saturating_sub(at_ns) < FRESH_NS);
            let (takes_any, is_banner) =
                (!is_stop || is_fresh && !has_crashed, |it: &str| notes.banners.contain(it));
            let error = life.error_beyond(&found.evidence, |line| steady_part(line).is_some_and(is_banner));
            found.evidence.extend(error.map(|error| format!("\nIts last error:{error}")));
            life.reason(takes_any, is_banner).map(str::to_owned)
        };
        let mut keys = vec![("machine", &*machine.group)];
        let ending = found.evidence.lines().next().filter(|_| is_stop).and_then(ending).map(str::to_owned);
        keys.extend(ending.as_deref().map(|ending| ("evidence", ending)));
        if let Some(words) = &words {
            keys = vec![("log", words)];
            found.evidence.extend(is_stop.then(|| format!("{LAST_WORDS}{words}")));
        }
        let entry = self.system.offer(&found.checker, &keys);
        Halt::Violation(Found { entry, ..self.weigh(*found, Some(index)) }.into())
    }

    /// `Ok` if it is a known finding, which is then kept.
    pub(super) fn unless_known(&self, halt: Halt) -> Result<(), Halt> {
        let Halt::Violation(found) = halt else { return Err(halt) };
        self.notes().aside.sift(*found).map_or(Ok(()), |found| Err(Halt::Violation(found.into())))
    }

    /// What follows a known end of a program. It gets one more start, if the file expects it to survive being killed.
    pub(super) fn after_known_exit(&self, index: usize) -> Next {
        let mut kinds = self.system.faults.groups.iter().flatten();
        let may_restart =
            kinds.any(|kind| ["crash", "power_loss"].contains(kind)) && self.phase() < Phase::Final;
        if !(may_restart && self.notes().aside.restarted.insert(index)) {
            self.take_down(index);
            return Next::Leave;
        }
        let (name, notes) = (&self.system.machines[index].name, &mut *self.notes());
        let own = notes.aside.sightings.iter_mut().filter(|((_, machine), _)| machine == name);
        own.for_each(|(_, life)| *life = None);
        notes.end_life(name);
        Next::Restart
    }

    pub(super) fn take_down(&self, index: usize) {
        let deaths = self.host.deaths(index);
        self.notes().aside.down.insert(index, deaths);
    }

    pub(super) fn is_down(&self, index: usize) -> bool {
        let since = self.notes().aside.down.get(&index).copied();
        let is_in_doubt = self.notes().roster.unfinished.as_ref().is_some_and(|it| it.contains(&index));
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
        self.notes().aside.cut_short.get_or_insert_with(|| why.into());
    }

    /// What has ended the phases, unless it is known or may follow from a machine that is down.
    pub(super) fn unless_excused(&self, last: Halt) -> Option<Halt> {
        let why = match self.unless_known(last) {
            Ok(()) => "the known finding left nothing to go on with".to_owned(),
            Err(Halt::Violation(found))
                if self.is_any_down() && ["starts-again", "recovery"].contains(&&*found.checker) =>
            {
                let checker = found.checker;
                format!("a machine stayed down, which may be why `{checker}` failed too; that is not counted")
            }
            Err(Halt::Inconclusive(_)) if self.is_any_down() => "a machine stayed down".to_owned(),
            Err(halt) => return Some(halt),
        };
        self.cut_short(why);
        None
    }
}

/// `exited with code 1`, from the first line of a finding of `no-stop`.
fn ending(line: &str) -> Option<&str> {
    let how = line.split_once(": ")?.1;
    let how = how.split_once("(pid ").and_then(|(_, rest)| rest.split_once(") ")).map_or(how, |(_, how)| how);
    how.trim_start_matches("it ").split(" accessing ").next()
}

/// What is particular about the first line of a finding of `recovery`.
fn complaint(line: &str) -> Option<&str> {
    let complaint = line.split_once(" to recover, ").map_or(line, |(_, complaint)| complaint);
    // An entry without the request would set aside the failures of all others.
    let request =
        complaint.split_inclusive("` was not served").next().filter(|it| it.len() < complaint.len());
    request.or_else(|| steady_part(complaint))
}
