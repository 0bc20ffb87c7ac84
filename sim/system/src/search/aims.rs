//! Which call site gets which fault next. Breadth comes before depth: a first pass gives each site its likeliest fault,
//! and only then do the other passes take turns.

use super::draft::{Company, Draft};
use super::draw::Draw;
use super::hand::in_turn;
use super::survey::Site;
use super::target::action;
use seedstorm::plan::model::{Action, Deed, Property, Step};
use seedstorm::plan::{Cue, Kind, When};
use {Deed::*, Kind::*, Side::*};

/// The system calls that the restarts of one seed may cost.
const CALLS_OF_RESTARTS: u64 = 600_000;

/// Of so many later turns, one goes on repeating the first pass, since a campaign may begin at any seed.
const ROUND: u64 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Before,
    After,
}

/// Faults that go together in a seed. A stop would cut a pause short, and clear up after an error.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pass {
    /// Most is at stake just before a sync, and just after a name or a length has changed or a message has left.
    Likeliest,
    OtherStops,
    /// Among crashes, what an orderly stop loses would be taken for theirs.
    OrderlyStops,
    /// They leave what was done so far as it is, where a power loss would damage or remove it.
    Interruptions,
    Errors,
    /// Few of them, for a technique that lets a stop follow each.
    SingleErrors,
    /// A program that has given up over a failed write syncs no more.
    FailedSyncs,
    Pauses,
}

/// A fault, and the site that it waits for.
pub(super) type Aim<'a> = (&'a Site, Step);

impl Pass {
    /// The likeliest first.
    fn faults(self, deed: Deed) -> &'static [(Side, Kind)] {
        match (self, deed) {
            (Pass::Likeliest, Sync) => {
                &[(Before, TornPowerLoss), (Before, PowerLoss), (Before, TornPowerLoss), (After, Crash)]
            }
            (Pass::Likeliest, Rename | Reply) => &[(After, PowerLoss), (After, Crash)],
            (Pass::OtherStops, Sync) => &[(After, ContainerRestart), (After, PowerLoss)],
            (Pass::OtherStops, Write) => &[(After, TornPowerLoss), (Before, Crash)],
            (Pass::OtherStops, Reply) => &[(After, ContainerRestart), (After, PowerLoss)],
            // A power loss may undo a change of names, and with it the state in between.
            (Pass::OtherStops, Rename) => &[(Before, Crash)],
            (Pass::OtherStops, _) => &[(After, PowerLoss)],
            (Pass::OrderlyStops, _) => &[(After, Terminate)],
            (Pass::Interruptions, Rename) => &[(Before, Crash), (After, Crash)],
            (Pass::Likeliest | Pass::Interruptions, _) => &[(After, Crash)],
            (Pass::Errors, Write) => &[(Before, WriteError), (Before, DiskFull)],
            (Pass::FailedSyncs, Sync) => &[(Before, FailedSync)],
            (Pass::Errors | Pass::SingleErrors, Write | Rename | Change) => &[(Before, WriteError)],
            (Pass::Errors | Pass::SingleErrors | Pass::FailedSyncs, _) => &[],
            (Pass::Pauses, Sync | Rename | Write) => &[(Before, ThreadPause), (After, Pause)],
            (Pass::Pauses, _) => &[(After, ThreadPause), (After, Pause)],
        }
    }
}

/// The faults of one seed.
pub(super) struct Batch<'a> {
    pub(super) pass: Pass,
    pub(super) aims: Vec<Aim<'a>>,
    /// No companion may keep a site from being reached in the first pass.
    pub(super) company: Company,
    /// These sites have had no fault yet, and are worth a short trial. A database by itself is not: its checks cost
    /// more than its requests.
    pub(super) is_short: bool,
}

impl<'a> Draw<'a> {
    /// The sites that `rank` gives a place, the lowest first. Those of the user's own programs come before those of a
    /// database that they call, and lines of a log come last.
    pub(super) fn sites<R: Ord>(&self, rank: impl Fn(&Site) -> Option<R>) -> Vec<&'a Site> {
        let (all, system) = (&self.survey.sites, &self.target.system);
        let served = system.loads.iter().flat_map(|load| &load.targets).map(|it| &system.machines[*it].group);
        let own =
            Vec::from_iter(served.chain(all.iter().filter(|it| it.calls_a_service(all)).map(|it| &it.group)));
        let mut sites = Vec::from_iter(all.iter().filter(|site| !site.is_stray && rank(site).is_some()));
        sites.sort_by_cached_key(|it| (!own.contains(&&it.group), it.call.deed == Log, rank(it), it.key()));
        sites
    }

    /// So many stops, or fewer for a system whose starts are dear.
    pub(super) fn affordable(&self, stops: usize) -> usize {
        stops.min((CALLS_OF_RESTARTS / self.survey.start_calls.max(1)).max(3) as usize)
    }

    /// The next sites of each list, as many as it says for stops. The last of `passes` is also the first pass.
    pub(super) fn batch(&mut self, passes: &[Pass], lists: &[(Vec<&'a Site>, usize)]) -> Option<Batch<'a>> {
        let faults = |pass: Pass, site: &Site| {
            Vec::from_iter(pass.faults(site.call.deed).iter().filter(|it| self.allows(it.1)))
        };
        let fitting = |pass, sites: &[&'a Site]| {
            Vec::from_iter(sites.iter().copied().filter(|it| !faults(pass, it).is_empty()))
        };
        let seeds =
            |pass| lists.iter().map(|(sites, most)| fitting(pass, sites).len().div_ceil(*most) as u64).max();
        let passes = Vec::from_iter(passes.iter().copied().filter(|pass| seeds(*pass) > Some(0)));
        let breadth = seeds(*passes.last()?)?;
        // Each repetition of the first pass gives a site its next fault.
        let (later, turn, repetition) = match self.turn.checked_sub(breadth) {
            None => (None, self.turn, 0),
            Some(turn) if turn % ROUND == ROUND - 1 => {
                (None, turn / ROUND % breadth, 1 + turn / ROUND / breadth)
            }
            Some(turn) => (Some(turn - turn / ROUND), 0, 0),
        };
        let (pass, turn) = later.map_or(Some((*passes.last()?, turn)), |turn| in_turn(&passes, turn))?;
        let mut chosen = Vec::new();
        for (sites, most) in lists {
            let mut sites = fitting(pass, sites);
            // A line of a log mostly stands beside a call that matters more.
            if later.is_some() && pass == Pass::Likeliest && sites.iter().any(|it| it.call.deed != Log) {
                sites.retain(|it| it.call.deed != Log);
            }
            // Where faults crowd, each undoes what the one before has brought about. That pays only for breadth.
            let part = match pass {
                Pass::Pauses => 6,
                Pass::FailedSyncs | Pass::SingleErrors => 3,
                _ => later.map_or(1, |_| 2),
            };
            let (most, count) = (most.div_ceil(part).min(3 * sites.len()), sites.len());
            let first = (turn % (1 << 32)) as usize * most;
            for number in (first..first + most).filter(|number| later.is_some() || *number < count) {
                let (site, depth) = (
                    sites[number % count],
                    later.map_or(repetition, |_| (number / count + number % count) as u64),
                );
                chosen.extend(in_turn(&faults(pass, site), depth).map(|(fault, _)| (site, *fault)));
            }
        }
        self.breadth = breadth;
        let aims =
            chosen.into_iter().filter_map(|(site, fault)| Some((site, self.step_at(site, fault)?))).collect();
        let (company, all) = (later.map_or(Company::Afterwards, |_| Company::Any), &self.survey.sites);
        let is_short =
            pass == Pass::Likeliest && self.turn < breadth && all.iter().any(|it| it.calls_a_service(all));
        Some(Batch { pass, aims, company, is_short })
    }

    /// On one of the site's machines.
    fn step_at(&mut self, site: &Site, (side, kind): (Side, Kind)) -> Option<Step> {
        let node = self.rng.pick(&site.machines)?.clone();
        let cue = if side == Before { Cue::BeforeSite } else { Cue::Site };
        let when = When::new(cue(site.call.to_string())).on(&node);
        let for_ms = match kind {
            // Before the next write has covered it up, or after a retry and its acknowledgement. It is over before a
            // program that has ended is restarted.
            FailedSync => self.magnitude(14, 900),
            _ if kind.has(Property::Freezes) => self.magnitude(100, 6000),
            _ => self.magnitude(10, 300),
        };
        let action = match kind {
            TornPowerLoss => {
                // A new file shows nothing without its name. An old one can have its data without its new length.
                let keeps_journal = site.visits == 0 || !site.call.follows_change || self.rng.chance(0.5);
                Action::TornPowerLoss { node, keeps_journal }
            }
            WriteError => Action::WriteError { node, after: 1 },
            // None at all, or room for the beginning of the write.
            DiskFull => Action::DiskFull { node, free_bytes: self.rng.below(2) * self.magnitude(1, 8192) },
            _ => action(kind, &[node])?,
        };
        Some(Step::new(0, for_ms, action).aimed(when))
    }
}

/// All wait from the same moment on. Two faults at one call would be one, so a second waits for the site's next visit.
pub(super) fn waiting(aims: &[Aim<'_>]) -> Draft {
    Draft::of(aims.iter().enumerate().map(|(place, (_, step))| {
        at_visit(
            step.clone(),
            aims[..=place].iter().filter(|(_, other)| other.when == step.when).count() as u64,
        )
    }))
}

pub(super) fn at_visit(step: Step, nth: u64) -> Step {
    Step { when: step.when.map(|when| when.nth(nth)), ..step }
}
