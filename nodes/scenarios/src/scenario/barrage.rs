//! Faults on top of those that a seed has drawn.
//!
//! A campaign has time for few seeds, and a mistake in a short step shows only in a few of the faults that land there.
//! A seed costs what its clients and heartbeats cost, so trying the same thing twenty times in it is nearly free.

use super::{Chores, ClusterKnobs, machine_names};
use check::sort::SharedSort;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::{Family, POINT};
use seedstorm::{Fault, FaultKind, Plan};

/// Shares of seeds with a barrage, with a minority of wrong clocks, and with a power loss of all machines in the end.
const BARRAGE: f64 = 0.55;
const WRONG_CLOCKS: f64 = 0.15;
const COLD_START: f64 = 0.3;

/// Between a leader's append and its commit, and within an election.
const APPENDED: &str = "watch: a leader appended an entry";
const VOTED: &str = "watch: a replica voted";

/// Coverage points within steps that every run with restarts or partitions may take.
pub(super) const RECOVERING: [&str; 11] = [
    APPENDED,
    VOTED,
    "driver: a piece of a snapshot arrived",
    "watch: a snapshot was installed",
    "watch: a replica was elected",
    "driver: a conflicting suffix was cut off",
    "driver: a log was compacted",
    "driver: a snapshot was installed over a log with entries",
    "store: a start found records behind the checkpoint",
    "store: a segment of the log was free again",
    "group: a retry was answered from the dedup table",
];

/// Where a volley may go.
struct Targets {
    machine: String,
    leader: String,
    /// The same machine for all volleys of a seed: only one may be damaged.
    frail: String,
    others: Vec<String>,
}

/// Faults that come together, with times from 0.
type Volley = fn(&mut Rng, Targets) -> Vec<Fault>;

const VOLLEYS: [Volley; 11] = [
    uncommitted_entry,
    broken_election,
    blackout,
    torn_write,
    torn_step,
    lost_leader,
    lagging_member,
    short_of_room,
    failed_write,
    failed_sync,
    broken_links,
];

fn fault(at_ms: u64, for_ms: u64, kind: FaultKind) -> Fault {
    Fault { at_ms, for_ms, kind }
}

/// A leader goes with an entry that it has not yet committed.
fn uncommitted_entry(rng: &mut Rng, _: Targets) -> Vec<Fault> {
    let node = format!("{POINT}{APPENDED}");
    let kind = match rng.below(4) {
        0 => FaultKind::Pause { node },
        1 => FaultKind::PowerLoss { nodes: vec![node] },
        _ => FaultKind::Isolate { node },
    };
    vec![fault(0, rng.between(1300, 2800), kind)]
}

/// A leader dies, and whoever votes next is hit before anybody hears of it.
fn broken_election(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let node = format!("{POINT}{VOTED}");
    let kind =
        if rng.chance(0.6) { FaultKind::Isolate { node } } else { FaultKind::Crash { nodes: vec![node] } };
    vec![
        fault(0, rng.between(100, 1500), FaultKind::Crash { nodes: vec![at.leader] }),
        fault(0, rng.between(50, 2000), kind),
    ]
}

/// Every machine starts from its disk, with writes under way. Clients get some time first.
fn blackout(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let nodes = [vec![at.machine], at.others].concat();
    vec![fault(rng.between(1500, 3000), rng.between(20, 200), FaultKind::PowerLoss { nodes })]
}

fn torn_write(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    vec![fault(0, 500, FaultKind::PowerLossAtWrite { node: at.machine, operations: rng.between(1, 30) })]
}

/// The power goes a few disk operations into a step of recovery.
fn torn_step(rng: &mut Rng, _: Targets) -> Vec<Fault> {
    let Some(point) = rng.pick(&RECOVERING) else { return Vec::new() };
    let (node, most) = (format!("{POINT}{point}"), 2 << rng.below(4));
    vec![fault(0, 400, FaultKind::PowerLossAtWrite { node, operations: rng.between(1, most) })]
}

/// A leader is replaced while it has entries that nobody else has, and may die as it gives them up.
fn lost_leader(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let kind = if rng.chance(0.7) {
        FaultKind::Isolate { node: at.leader }
    } else {
        FaultKind::Pause { node: at.leader }
    };
    let mut faults = vec![fault(0, rng.between(1300, 3000), kind)];
    let nodes = vec![format!("{POINT}driver: a conflicting suffix was cut off")];
    faults.extend(rng.chance(0.5).then(|| fault(0, 200, FaultKind::Crash { nodes })));
    faults
}

/// A member misses enough for a snapshot, whose transfer breaks.
fn lagging_member(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let (for_ms, node) = (rng.between(800, 2000), format!("{POINT}driver: a piece of a snapshot arrived"));
    let breaks = match rng.below(3) {
        0 => FaultKind::Isolate { node },
        1 => FaultKind::Crash { nodes: vec![node] },
        _ => FaultKind::ResetConnections { left: vec![at.machine.clone()], right: at.others },
    };
    let down = fault(0, for_ms, FaultKind::Crash { nodes: vec![at.machine] });
    vec![down, fault(for_ms + rng.below(300), rng.between(50, 1200), breaks)]
}

fn short_of_room(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let free_bytes = (1 << rng.below(17)) - 1;
    vec![fault(0, rng.between(300, 2000), FaultKind::DiskFull { node: at.machine, free_bytes })]
}

fn failed_write(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    vec![fault(0, 700, FaultKind::WriteError { node: at.machine, after: rng.between(1, 20) })]
}

/// The node is restarted by its supervisor, finds in the page cache what the disk has lost, and then loses power.
fn failed_sync(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let fails = fault(0, 400, FaultKind::SyncError { node: at.frail.clone(), after: rng.between(1, 3) });
    vec![fails, fault(rng.between(600, 1200), 100, FaultKind::PowerLoss { nodes: vec![at.frail] })]
}

fn broken_links(rng: &mut Rng, at: Targets) -> Vec<Fault> {
    let (left, right) = (vec![at.machine], at.others);
    let cut = FaultKind::CutOneWay { from: right.clone(), to: left.clone() };
    // Requests arrive, their answers do not, and then the connection breaks.
    let for_ms = rng.between(100, 800);
    vec![fault(0, for_ms + 10, cut), fault(for_ms, 1, FaultKind::ResetConnections { left, right })]
}

/// Adds faults of `kinds` to some plans.
pub(super) fn add(plan: &mut Plan, kinds: &[&str]) {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "barrage");
    let cluster = ClusterKnobs::of(&plan.knobs);
    let machines = machine_names(cluster.workers);
    let mut added = if rng.chance(BARRAGE) { barrage(&mut rng, plan, &cluster) } else { Vec::new() };
    if rng.chance(COLD_START) {
        added.push(fault(plan.duration_ms, 100, FaultKind::PowerLoss { nodes: machines.clone() }));
    }
    // Models allow for one wrong clock.
    if rng.chance(WRONG_CLOCKS) && cluster.models == 0 && kinds.contains(&"clock_offset") {
        plan.faults.retain(|fault| fault.kind.family() != Family::Clock);
        added.extend(wrong_clocks(&mut rng, machines, plan.duration_ms));
    }
    let is_risky = Chores::of(&plan.knobs).takes_risks();
    added.retain(|it| {
        kinds.contains(&it.kind.name()) && it.at_ms <= plan.duration_ms && !(is_risky && it.kind.damages())
    });
    plan.faults.extend(added);
    plan.faults.shared_sort_by_key(|fault| fault.at_ms);
}

/// Three kinds of volleys in turn, from the start of the load to its end.
fn barrage(rng: &mut Rng, plan: &Plan, cluster: &ClusterKnobs) -> Vec<Fault> {
    let mut machines = machine_names(cluster.workers);
    let volleys: Vec<Volley> = (0..3).filter_map(|_| rng.pick(&VOLLEYS).copied()).collect();
    let Some(frail) = rng.pick(&machines).cloned().filter(|_| machines.len() > 2) else { return Vec::new() };
    let (mut faults, mut at_ms) = (Vec::new(), rng.between(500, 1500));
    for volley in volleys.iter().cycle() {
        if at_ms > plan.duration_ms {
            break;
        }
        let first = rng.below(machines.len() as u64) as usize;
        machines.rotate_left(first);
        let leader = format!("@leader:{}", rng.between(0, cluster.partitions));
        let targets = Targets {
            machine: machines[0].clone(),
            leader,
            frail: frail.clone(),
            others: machines[1..].to_vec(),
        };
        let drawn = volley(rng, targets);
        let lasts_ms = drawn.iter().map(|fault| fault.at_ms + fault.for_ms).max().unwrap_or(0);
        faults.extend(drawn.into_iter().map(|fault| Fault { at_ms: at_ms + fault.at_ms, ..fault }));
        at_ms += rng.between(lasts_ms / 2, lasts_ms + 200);
    }
    faults
}

/// As many clocks as may be are wrong throughout, and agree with each other.
fn wrong_clocks(rng: &mut Rng, mut machines: Vec<String>, for_ms: u64) -> Vec<Fault> {
    let first = rng.below(machines.len() as u64) as usize;
    machines.rotate_left(first);
    machines.truncate((machines.len() - 1) / 2);
    let ms = (3500 << (2 * rng.below(10))) * if rng.chance(0.5) { 1 } else { -1 };
    machines.into_iter().map(|node| fault(0, for_ms, FaultKind::ClockOffset { node, ms })).collect()
}
