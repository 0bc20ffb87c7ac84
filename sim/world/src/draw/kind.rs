//! One fault: where it hits, and how hard.

use super::DrawInput;
use crate::plan::{Blocked, CLIENTS, FaultKind, Folder, Group, Hostility, Kind, Lie, Order, Shape};
use rt::sim::rng::Rng;

/// Kinds that only cut machines off from each other. A single machine is cut off from its clients instead.
const AMONG_MACHINES: [Kind; 4] = [Kind::Isolate, Kind::Bridge, Kind::MajoritiesRing, Kind::DeposedLeaders];

type Sides = (Vec<String>, Vec<String>);

/// Where faults may hit.
#[derive(Clone, Copy)]
pub(super) struct Places<'a> {
    machines: &'a [String],
    clients: &'a [String],
    selectors: &'a [String],
    /// The one machine, or selector, that all of them hit.
    only: Option<&'a str>,
}

impl<'a> Places<'a> {
    pub(super) fn of(input: &'a DrawInput) -> Self {
        let DrawInput { machines, clients, selectors, .. } = input;
        Places { machines, clients, selectors, only: None }
    }

    pub(super) fn only(self, place: &'a str) -> Self {
        Places { only: Some(place), ..self }
    }

    /// True if there is one machine, however often it is named.
    fn is_lone(self) -> bool {
        self.machines.windows(2).all(|pair| pair[0] == pair[1])
    }
}

pub(super) fn draw(rng: &mut Rng, kind: Kind, places: Places<'_>) -> FaultKind {
    network(rng, kind, places)
        .or_else(|| process(rng, kind, places))
        .or_else(|| disk(rng, kind, places))
        .or_else(|| clock(rng, kind, places))
        .or_else(|| beyond(rng, kind, places))
        .unwrap_or_else(|| FaultKind::Isolate { node: one(rng, places) })
}

fn network(rng: &mut Rng, kind: Kind, places: Places<'_>) -> Option<FaultKind> {
    let is_open = places.clients.iter().any(|client| client == CLIENTS);
    // Clients' links break as well, if not as often.
    let all = [places.machines, places.clients].concat();
    let machines: &[String] = if rng.chance(0.3) && !is_open { &all } else { places.machines };
    let mut sides = match places.only {
        Some(only) => against(rng, only, machines),
        None => split(rng, machines),
    };
    let mut kind = kind;
    if is_open && Group::Network.has(kind) {
        if places.is_lone() && AMONG_MACHINES.contains(&kind) {
            kind = Kind::CutSymmetric;
        }
        sides = with_clients(rng, kind, sides, places);
    }
    let (from, to) = sides;
    let (left, right) = (from.clone(), to.clone());
    Some(match kind {
        Kind::CutSymmetric => FaultKind::CutSymmetric { left, right },
        Kind::CutOneWay => FaultKind::CutOneWay { from, to },
        Kind::DeposedLeaders => {
            let node = places.only.map(str::to_owned).or_else(|| rng.pick(places.selectors).cloned());
            let node = node.unwrap_or_else(|| one(rng, places));
            FaultKind::DeposedLeaders { node, after_ms: rng.below(500) }
        }
        Kind::Bridge => bridge(rng, places.machines)?,
        Kind::MajoritiesRing => FaultKind::MajoritiesRing { nodes: shuffled(rng, places.machines) },
        Kind::Clog => FaultKind::Clog { from, to },
        Kind::Flapping => FaultKind::Flapping { left, right, period_ms: rng.between(20, 1500) },
        Kind::SlowLink => slow_link(rng, from, to),
        Kind::LossyLink => FaultKind::LossyLink { from, to, loss_percent: rng.between(2, 60) },
        Kind::ThinLink => FaultKind::ThinLink {
            from,
            to,
            bytes_per_s: 1 << rng.between(10, 17),
            queue_bytes: 1 << rng.between(12, 16),
        },
        Kind::BlockedConnects => {
            let how = [Blocked::Hang, Blocked::Refuse, Blocked::Reset];
            FaultKind::BlockedConnects { from, to, how: *rng.pick(&how)? }
        }
        Kind::ResetConnections => FaultKind::ResetConnections { left, right },
        Kind::ForgottenConnections => FaultKind::ForgottenConnections { left, right },
        _ => return None,
    })
}

/// The sides of a fault between machines, or in their place sides with clients on them.
fn with_clients(rng: &mut Rng, kind: Kind, (mut from, mut to): Sides, places: Places<'_>) -> Sides {
    let named: Vec<String> = places.clients.iter().filter(|name| *name != CLIENTS).cloned().collect();
    let one_client = rng.chance(0.5).then(|| rng.pick(&named).cloned()).flatten();
    let client = one_client.unwrap_or_else(|| CLIENTS.to_owned());
    // Clients dial; nobody dials them.
    let is_from_client = kind == Kind::BlockedConnects || rng.chance(0.5);
    // Where no client has started yet there may never be one, and a fault of theirs alone would be wasted.
    if places.is_lone() || !named.is_empty() && rng.chance(0.2) {
        let all = !places.is_lone() && places.only.is_none() && rng.chance(0.5);
        let servers = if all { places.machines.to_vec() } else { vec![one(rng, places)] };
        return if is_from_client { (vec![client], servers) } else { (servers, vec![client]) };
    }
    if rng.chance(0.25) {
        (if is_from_client { &mut from } else { &mut to }).push(client);
    }
    (from, to)
}

fn slow_link(rng: &mut Rng, from: Vec<String>, to: Vec<String>) -> FaultKind {
    let shapes = [Shape::Fixed, Shape::Uniform, Shape::Exponential, Shape::TwoMode];
    let shape = rng.pick(&shapes).copied().unwrap_or(Shape::Fixed);
    // From hardly noticeable to beyond an election timeout.
    let typical_ms = 1 << rng.between(2, 9);
    FaultKind::SlowLink { from, to, shape, typical_ms, worst_ms: typical_ms * rng.between(2, 8) }
}

fn bridge(rng: &mut Rng, machines: &[String]) -> Option<FaultKind> {
    let mut others = shuffled(rng, machines);
    let bridge = others.pop()?;
    if others.len() < 2 {
        return None;
    }
    let right = others.split_off(rng.between(1, others.len() as u64 - 1) as usize);
    Some(FaultKind::Bridge { left: others, right, bridge })
}

fn process(rng: &mut Rng, kind: Kind, places: Places<'_>) -> Option<FaultKind> {
    Some(match kind {
        Kind::Crash => FaultKind::Crash { nodes: some(rng, places) },
        Kind::PowerLoss => FaultKind::PowerLoss { nodes: some(rng, places) },
        Kind::PowerLossAtWrite => {
            FaultKind::PowerLossAtWrite { node: one(rng, places), operations: rng.between(1, 60) }
        }
        Kind::Pause => FaultKind::Pause { node: one(rng, places) },
        Kind::Wipe => FaultKind::Wipe { node: one(rng, places) },
        Kind::RollingRestart => {
            FaultKind::RollingRestart { nodes: all_of(rng, places), down_ms: rng.between(20, 800) }
        }
        Kind::Terminate => FaultKind::Terminate { nodes: some(rng, places) },
        Kind::RollingTerminate => {
            FaultKind::RollingTerminate { nodes: all_of(rng, places), down_ms: rng.between(20, 800) }
        }
        _ => return None,
    })
}

fn disk(rng: &mut Rng, kind: Kind, places: Places<'_>) -> Option<FaultKind> {
    let node = one(rng, places);
    let after = rng.between(1, 40);
    Some(match kind {
        Kind::ReadError => FaultKind::ReadError { node, after: rng.between(1, 8) },
        Kind::WriteError => FaultKind::WriteError { node, after },
        Kind::SyncError => FaultKind::SyncError { node, after: rng.between(1, 10) },
        // From none at all to room for a page or two: a store uses what it has freed first.
        Kind::DiskFull => {
            let magnitude = rng.between(1, 13);
            FaultKind::DiskFull { node, free_bytes: rng.below(1 << magnitude) }
        }
        // From none at all to some hundred pages; all machines mostly, a majority now and then.
        Kind::DisksFull => {
            let (all, magnitude) = (all_of(rng, places), rng.between(1, 20));
            let nodes = if rng.chance(0.7) { once(all) } else { some(rng, places) };
            FaultKind::DisksFull { nodes, free_bytes: rng.below(1 << magnitude) }
        }
        Kind::SlowDisk => {
            let min_ms = rng.below(200);
            FaultKind::SlowDisk { node, min_ms, max_ms: min_ms + rng.between(10, 600) }
        }
        Kind::StalledDisk => FaultKind::StalledDisk { node },
        Kind::BitRot => FaultKind::BitRot { node, sectors: rng.between(1, 30) },
        Kind::LatentSectorError => FaultKind::LatentSectorError { node, sectors: rng.between(1, 30) },
        Kind::MisdirectedWrite => FaultKind::MisdirectedWrite { node, after },
        _ => return None,
    })
}

fn clock(rng: &mut Rng, kind: Kind, places: Places<'_>) -> Option<FaultKind> {
    let node = one(rng, places);
    // From a second to ten years, either way.
    let size = 1000i64 << rng.between(0, 28);
    let ms = if rng.chance(0.5) { size } else { -size };
    Some(match kind {
        Kind::ClockOffset => FaultKind::ClockOffset { node, ms },
        Kind::ClockJump => FaultKind::ClockJump { node, ms },
        Kind::ClockDrift => {
            // Crystals are off by 200 ppm at most; broken ones and virtual machines by far more.
            let ppm = 1i64 << rng.between(7, 17);
            FaultKind::ClockDrift { node, ppm: if rng.chance(0.5) { ppm } else { -ppm } }
        }
        Kind::ClockStrobe => FaultKind::ClockStrobe { node, ms, period_ms: rng.between(5, 1000) },
        // From an old machine to one that hardly moves.
        Kind::SlowCpu => FaultKind::SlowCpu { node, times: 1 << rng.between(2, 8) },
        _ => return None,
    })
}

/// Strangers, other versions, and damage beyond the atlas.
fn beyond(rng: &mut Rng, kind: Kind, places: Places<'_>) -> Option<FaultKind> {
    Some(match kind {
        Kind::Impostor => {
            let folder = if rng.chance(0.5) { Folder::Empty } else { Folder::Copied };
            FaultKind::Impostor { node: one(rng, places), folder }
        }
        Kind::Liar => {
            let lies = [Lie::Terms, Lie::Indexes, Lie::Commits, Lie::Snapshots, Lie::Frames, Lie::Forged];
            FaultKind::Liar { node: one(rng, places), what: *rng.pick(&lies)? }
        }
        Kind::Hostile => {
            let all = [Hostility::SlowReader, Hostility::SlowWriter, Hostility::Silent, Hostility::Flood];
            FaultKind::Hostile { node: one(rng, places), how: *rng.pick(&all)? }
        }
        Kind::Rollback => FaultKind::Rollback { node: one(rng, places) },
        Kind::Ruin => {
            let how = if rng.chance(0.5) { Order::Together } else { Order::OneAfterTheOther };
            // All of them mostly. Two are a majority of everything that three machines hold.
            let all = places.machines.len() as u64;
            let ruined = match rng.below(10) {
                0..3 => 2,
                3..6 => rng.between(2, all),
                _ => all,
            };
            let nodes = shuffled(rng, places.machines).into_iter().take(ruined as usize).collect();
            FaultKind::Ruin { nodes, how }
        }
        _ => return None,
    })
}

/// A machine, or with good odds one that matters.
fn one(rng: &mut Rng, places: Places<'_>) -> String {
    if let Some(only) = places.only {
        return only.to_owned();
    }
    let leader = rng.chance(0.5).then(|| rng.pick(places.selectors)).flatten();
    leader.or_else(|| rng.pick(places.machines)).cloned().unwrap_or_default()
}

/// All machines in some order, if there is not one place only.
fn all_of(rng: &mut Rng, places: Places<'_>) -> Vec<String> {
    places.only.map_or_else(|| shuffled(rng, places.machines), |only| vec![only.to_owned()])
}

/// One machine mostly, a majority or all now and then.
fn some(rng: &mut Rng, places: Places<'_>) -> Vec<String> {
    if places.only.is_some() {
        return vec![one(rng, places)];
    }
    let all = places.machines.len() as u64;
    once(match rng.below(10) {
        0..6 => vec![one(rng, places)],
        6..9 => shuffled(rng, places.machines).into_iter().take((all / 2 + 1) as usize).collect(),
        _ => places.machines.to_vec(),
    })
}

/// A lone machine is among the places twice, so that a cut has two sides.
fn once(mut machines: Vec<String>) -> Vec<String> {
    machines.dedup();
    machines
}

/// One machine against all others, either way round. (A selector may be among the others, too: nothing lies between a
/// machine and itself.)
fn against(rng: &mut Rng, only: &str, machines: &[String]) -> (Vec<String>, Vec<String>) {
    let others = machines.iter().filter(|name| *name != only).cloned().collect();
    let sides = (vec![only.to_owned()], others);
    if rng.chance(0.5) { sides } else { (sides.1, sides.0) }
}

/// Two sides without a common machine, neither empty; some machines may be on neither.
fn split(rng: &mut Rng, machines: &[String]) -> (Vec<String>, Vec<String>) {
    let mut left = shuffled(rng, machines);
    let size = rng.between(1, (left.len() as u64).saturating_sub(1)) as usize;
    let mut right = left.split_off(size.min(left.len()));
    // Half of the cuts take in every machine: halves, a minority against the rest.
    let kept = if rng.chance(0.5) { right.len() as u64 } else { rng.between(1, right.len() as u64) };
    right.truncate(kept as usize);
    (left, right)
}

fn shuffled(rng: &mut Rng, items: &[String]) -> Vec<String> {
    let mut items = items.to_vec();
    for place in (1..items.len()).rev() {
        items.swap(place, rng.below(place as u64 + 1) as usize);
    }
    items
}
