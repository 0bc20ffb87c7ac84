//! Faults of disks that show something only where they meet.
//!
//! Some mistakes need two or three faults on one machine, within milliseconds, in one order: a sync that fails,
//! and a loss of power before the next one. Drawn one by one they hardly ever meet like that. So some seeds are about
//! one such coincidence, which happens again and again until their end, and nothing else does.
//!
//! Numbers of operations count what a store does that writes what it is given to the end of a file, syncs it, and
//! copies it to its tables now and then. Elsewhere the faults meet all the same, at another moment.

use super::DrawInput;
use crate::plan::{Fault, FaultKind, Kind};
use rt::sim::rng::{Purpose, Rng};

/// Draws the faults of one occurrence, on a machine, from a moment on.
type DrawAt = fn(&mut Rng, &str, u64) -> Vec<Fault>;

/// Where it happens. What damages a machine happens at one place: no second one may be damaged before the first one was
/// replaced.
#[derive(Clone, Copy)]
enum Place {
    /// On any machine, each time on another one.
    Anywhere,
    /// On one machine.
    OneMachine,
    /// On the machine that leads one group: it writes most. Only for faults that begin at the same time.
    OneLeader,
}

struct Coincidence {
    /// What it takes.
    kinds: &'static [Kind],
    /// How many seeds are about it.
    chance: f64,
    /// From one occurrence to the next.
    every_ms: (u64, u64),
    place: Place,
    draw: DrawAt,
}

/// Where so many kinds may be drawn, seeds have more to look for than disks,
const MANY_KINDS: usize = 20;
/// and this share of the chances is left.
const AMONG_MANY: f64 = 0.2;

const ALL: &[Coincidence] = &[
    Coincidence {
        kinds: &[Kind::DiskFull, Kind::Terminate],
        chance: 0.1,
        every_ms: (1500, 3500),
        place: Place::Anywhere,
        draw: full_at_a_stop,
    },
    Coincidence {
        kinds: &[Kind::Wipe, Kind::DiskFull],
        chance: 0.16,
        every_ms: (8500, 10_000),
        place: Place::OneMachine,
        draw: full_while_it_joins,
    },
    Coincidence {
        kinds: &[Kind::SyncError, Kind::PowerLossAtWrite],
        chance: 0.08,
        every_ms: (2000, 3500),
        place: Place::OneMachine,
        draw: power_goes_after_a_failed_sync,
    },
    Coincidence {
        kinds: &[Kind::MisdirectedWrite, Kind::PowerLossAtWrite],
        chance: 0.14,
        every_ms: (3000, 4500),
        place: Place::OneLeader,
        draw: power_goes_after_a_stray_write,
    },
    Coincidence {
        kinds: &[Kind::DiskFull, Kind::Crash],
        chance: 0.12,
        every_ms: (1500, 2500),
        place: Place::Anywhere,
        draw: full_before_a_death,
    },
];

/// The faults of this seed, if it is about a coincidence.
pub(super) fn again_and_again(seed: u64, input: &DrawInput) -> Option<Vec<Fault>> {
    let mut rng = Rng::named(seed, Purpose::Plan, "coincidence");
    let scale = if input.kinds.len() > MANY_KINDS { AMONG_MANY } else { 1.0 };
    let mut possible = ALL.iter().filter(|one| one.kinds.iter().all(|kind| input.has(*kind)));
    let drawn = possible.find(|one| rng.chance(one.chance * scale))?;
    let machine = rng.pick(&input.machines).filter(|_| input.machines.len() > 1)?;
    let leader = rng.pick(&input.selectors).unwrap_or(machine);
    let (least, most) = drawn.every_ms;
    let mut faults = Vec::new();
    // A cluster that never came up has nothing to lose.
    let mut at_ms = input.duration_ms / 20 + rng.between(800, 2000);
    while at_ms < input.duration_ms {
        let place = match drawn.place {
            Place::Anywhere => rng.pick(&input.machines)?,
            Place::OneMachine => machine,
            Place::OneLeader => leader,
        };
        faults.extend((drawn.draw)(&mut rng, place, at_ms));
        at_ms += rng.between(least, most);
    }
    faults.retain(|fault| fault.at_ms <= input.duration_ms);
    (!faults.is_empty()).then_some(faults)
}

/// The last thing that a process writes finds no room. Had the disk been full before, it would write nothing more.
fn full_at_a_stop(rng: &mut Rng, machine: &str, at_ms: u64) -> Vec<Fault> {
    let stop = FaultKind::Terminate { nodes: vec![machine.into()] };
    let full = FaultKind::DiskFull { node: machine.into(), free_bytes: 0 };
    vec![
        Fault { at_ms, for_ms: rng.between(50, 1500), kind: stop },
        Fault { at_ms: at_ms + rng.below(13), for_ms: rng.between(50, 2500), kind: full },
    ]
}

/// What a process kept in spite of a full disk is gone with it: its next life has to know no less than it promised.
fn full_before_a_death(rng: &mut Rng, machine: &str, at_ms: u64) -> Vec<Fault> {
    let full = FaultKind::DiskFull { node: machine.into(), free_bytes: 0 };
    let death = FaultKind::Crash { nodes: vec![machine.into()] };
    vec![
        Fault { at_ms, for_ms: rng.between(500, 1500), kind: full },
        // A moment later no process tries to write any more.
        Fault { at_ms: at_ms + rng.between(50, 200), for_ms: rng.between(50, 500), kind: death },
    ]
}

/// A new disk has room for an empty store, and not for all that its node writes until it is a member.
fn full_while_it_joins(rng: &mut Rng, machine: &str, at_ms: u64) -> Vec<Fault> {
    let down_ms = rng.between(50, 800);
    let free_bytes = rng.between(32 << 10, 66 << 10);
    let full = FaultKind::DiskFull { node: machine.into(), free_bytes };
    vec![
        Fault { at_ms, for_ms: down_ms, kind: FaultKind::Wipe { node: machine.into() } },
        // It joins when the others have given its old self up, and that takes five seconds.
        Fault { at_ms: at_ms + rng.below(down_ms), for_ms: down_ms + rng.between(6000, 8000), kind: full },
    ]
}

/// Whoever takes the second try for a success has answered, and what was written since is not synced yet.
fn power_goes_after_a_failed_sync(rng: &mut Rng, machine: &str, at_ms: u64) -> Vec<Fault> {
    let fails = FaultKind::SyncError { node: machine.into(), after: 1 };
    // A write, its sync, another try; then the next write, or its sync.
    let power = FaultKind::PowerLossAtWrite { node: machine.into(), operations: rng.between(4, 5) };
    vec![
        Fault { at_ms, for_ms: rng.between(500, 1500), kind: fails },
        Fault { at_ms, for_ms: rng.between(500, 1500), kind: power },
    ]
}

/// A write is missing where it should be, those behind it are there, and nothing else holds any of them yet.
fn power_goes_after_a_stray_write(rng: &mut Rng, machine: &str, at_ms: u64) -> Vec<Fault> {
    let stray = FaultKind::MisdirectedWrite { node: machine.into(), after: 1 };
    // The write and its sync, the next one and its sync: now the first one shows.
    let power = FaultKind::PowerLossAtWrite { node: machine.into(), operations: rng.between(5, 8) };
    vec![
        // The restart at its end comes when the power is back.
        Fault { at_ms, for_ms: 1500, kind: stray },
        Fault { at_ms, for_ms: rng.between(300, 900), kind: power },
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::FaultProfile;
    use std::collections::BTreeMap;

    fn input(profile: FaultProfile) -> DrawInput {
        DrawInput {
            machines: ["a", "b", "c"].map(str::to_owned).to_vec(),
            clients: Vec::new(),
            selectors: Vec::new(),
            duration_ms: 20_000,
            max_faults: 12,
            kinds: profile.kinds(),
        }
    }

    /// How many of a thousand seeds are about which coincidence.
    fn count(profile: FaultProfile) -> BTreeMap<Vec<&'static str>, u64> {
        let mut found = BTreeMap::new();
        for seed in 0..1000 {
            let Some(faults) = again_and_again(seed, &input(profile)) else { continue };
            let mut kinds: Vec<&str> = faults.iter().map(|fault| fault.kind.name()).collect();
            kinds.sort_unstable();
            kinds.dedup();
            *found.entry(kinds).or_default() += 1;
        }
        found
    }

    #[test]
    fn each_has_its_share_of_a_campaign_about_disks() {
        let found = count(FaultProfile::Disk);
        assert_eq!(found.len(), ALL.len(), "{found:?}");
        assert!(found.values().all(|seeds| (40..200).contains(seeds)), "{found:?}");
        // The others have something else to look for.
        assert!((1..200).contains(&count(FaultProfile::Swarm).values().sum::<u64>()));
        assert_eq!(count(FaultProfile::Network), BTreeMap::new());
    }

    #[test]
    fn one_machine_has_all_that_damages() {
        for seed in 0..1000 {
            let faults = again_and_again(seed, &input(FaultProfile::Disk)).unwrap_or_default();
            assert!(faults.is_sorted_by_key(|fault| fault.at_ms), "seed {seed}");
            let mut damaged: Vec<&str> = faults
                .iter()
                .filter(|fault| fault.kind.damages())
                .flat_map(|fault| fault.kind.machines())
                .collect();
            damaged.dedup();
            assert!(damaged.len() <= 1, "seed {seed}: {damaged:?}");
        }
    }
}
