//! Replicas' steps on their way to the checkers, to the trace and to the timeline.

use check::RaftJudges;
use check::observation::{Observation, Step as Seen};
use parking_lot::{Mutex, MutexGuard};
use replica::observe::{Observer, Step};
use replica::{GroupId, NodeId};
use reports::model::Leadership;
use rt::profile::{Section, span};
use rt::sim::World;
use rt::sim::trace::Event;
use seedstorm::timeline::Lanes;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Sees every step of every replica.
pub struct Watch {
    world: Arc<World>,
    state: Mutex<State>,
    /// What was found so far, for those outside: it survives a panic that ends the simulation.
    found: Found,
    /// For the timeline and the debugger.
    lanes: Lanes,
}

/// Violations found so far.
pub type Found = Arc<Mutex<Vec<check::Violation>>>;

#[derive(Default)]
struct State {
    judges: RaftJudges,
    leaders: BTreeMap<GroupId, Leader>,
    leaderships: Vec<Leadership>,
    /// The highest index that any replica of a group has applied.
    applied: BTreeMap<GroupId, u64>,
    elections: u64,
    snapshots_installed: u64,
    steps: Vec<(u16, Observation)>,
    /// Number of each node's machine.
    machines: BTreeMap<NodeId, u16>,
}

#[derive(Clone, Copy)]
struct Leader {
    node: NodeId,
    term: u64,
    since_ns: u64,
}

/// What was seen.
#[derive(Default)]
pub struct Observations {
    /// Who led when.
    pub leaderships: Vec<Leadership>,
    /// Leaders elected.
    pub elections: u64,
    /// Snapshots that replicas have installed, on all nodes.
    pub snapshots_installed: u64,
    /// Every step with the number of its machine, if events are kept.
    pub steps: Vec<(u16, Observation)>,
}

impl Watch {
    /// Has seen nothing yet.
    pub fn new(world: Arc<World>, found: Found) -> Arc<Self> {
        Watch::shown_in(Lanes::default(), world, found)
    }

    /// The same, and it adds every step to `lanes`.
    pub(crate) fn shown_in(lanes: Lanes, world: Arc<World>, found: Found) -> Arc<Self> {
        Arc::new(Watch { world, state: Mutex::default(), found, lanes })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The machine that leads a group now, as far as elections tell.
    pub fn leader(&self, group: GroupId) -> Option<NodeId> {
        self.lock().leaders.get(&group).map(|leader| leader.node)
    }

    /// How far each group is known to have committed.
    pub(crate) fn committed(&self) -> BTreeMap<GroupId, u64> {
        self.lock().applied.clone()
    }

    /// Name of the machine that a node lives on. A machine whose disk was lost gets another node.
    pub fn machine_of(&self, node: NodeId) -> Option<String> {
        let number = self.lock().machines.get(&node).copied()?;
        self.world.machine_names().get(usize::from(number).checked_sub(1)?).cloned()
    }

    fn report(&self, violations: Vec<check::Violation>) {
        for mut violation in violations {
            violation.evidence = with_machines(&violation.evidence, |node| self.machine_of(node));
            self.found.lock().push(violation);
        }
    }

    /// Everything seen; leaderships that last end now.
    pub fn observations(&self, names: &BTreeMap<NodeId, String>) -> Observations {
        let now = self.world.now_ns();
        let machines = self.world.machine_names();
        let mut state = self.lock();
        let place = |number: &u16| machines.get(usize::from(*number).checked_sub(1)?).cloned();
        let newcomers: BTreeMap<NodeId, String> =
            state.machines.iter().filter_map(|(node, number)| Some((*node, place(number)?))).collect();
        for (group, leader) in std::mem::take(&mut state.leaders) {
            state.leaderships.push(leadership(group, leader, now));
        }
        for leadership in &mut state.leaderships {
            let name = leadership.node.parse().ok();
            let name = name.and_then(|id: NodeId| names.get(&id).or(newcomers.get(&id)));
            leadership.node = name.cloned().unwrap_or_else(|| leadership.node.clone());
        }
        Observations {
            leaderships: std::mem::take(&mut state.leaderships),
            elections: state.elections,
            snapshots_installed: state.snapshots_installed,
            steps: std::mem::take(&mut state.steps),
        }
    }
}

/// Checkers know nodes by their ids; plans and timelines know machines.
fn with_machines(evidence: &str, machine_of: impl Fn(NodeId) -> Option<String>) -> String {
    let mut parts = evidence.split("node ");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let (id, rest) = part.split_at(part.bytes().take_while(u8::is_ascii_digit).count());
        let machine = id.parse().ok().and_then(&machine_of).map(|name| format!(" ({name})"));
        format!("{text}node {id}{}{rest}", machine.unwrap_or_default())
    })
}

fn leadership(group: GroupId, leader: Leader, until_ns: u64) -> Leadership {
    Leadership {
        node: leader.node.to_string(),
        group,
        term: leader.term,
        from_seconds: leader.since_ns as f64 / 1e9,
        to_seconds: until_ns as f64 / 1e9,
    }
}

impl State {
    fn leads(&mut self, node: NodeId, group: GroupId, term: u64, now: u64) {
        self.elections += 1;
        let leader = Leader { node, term, since_ns: now };
        // A leader of an older term may not know yet that it is none any more.
        if self.leaders.get(&group).is_none_or(|known| known.term < term)
            && let Some(old) = self.leaders.insert(group, leader)
        {
            self.leaderships.push(self::leadership(group, old, now));
        }
    }

    fn leads_no_more(&mut self, node: NodeId, group: GroupId, now: u64) {
        if self.leaders.get(&group).is_some_and(|known| known.node == node)
            && let Some(old) = self.leaders.remove(&group)
        {
            self.leaderships.push(self::leadership(group, old, now));
        }
    }
}

impl Observer for Watch {
    fn observe(&self, node: NodeId, group: GroupId, step: Step) {
        let _span = span(Section::Judges);
        let at_ns = self.world.now_ns();
        let (kind, detail) = in_trace(step);
        let machine = rt::sim::whereabouts().map_or(0, |(machine, _)| machine);
        self.world.record(machine, kind, group, detail);
        self.lanes.raft(group, seen(step));
        let mut state = self.lock();
        mark(node, step, state.leaders.get(&group));
        match step {
            Step::BecameLeader { term } => state.leads(node, group, term, at_ns),
            Step::Started { .. } => {
                state.machines.insert(node, machine);
                state.leads_no_more(node, group, at_ns);
            }
            Step::SteppedDown { .. } | Step::Removed => state.leads_no_more(node, group, at_ns),
            Step::SnapshotInstalled { .. } => state.snapshots_installed += 1,
            Step::Applied { index, .. } => {
                let highest = state.applied.entry(group).or_default();
                *highest = index.max(*highest);
            }
            _ => {}
        }
        let known = state.judges.violations().len();
        let observation = Observation { at_ns, node, group, step: seen(step) };
        state.judges.observe(&observation);
        if self.world.is_recording() {
            state.steps.push((machine, observation));
        }
        let new = state.judges.violations()[known..].to_vec();
        drop(state);
        self.report(new);
    }
}

/// Watches a process that runs under the id of another one.
pub(crate) struct Double {
    pub(crate) watch: Arc<Watch>,
    /// Tells it from other doubles.
    pub(crate) number: u64,
}

impl Observer for Double {
    fn observe(&self, node: NodeId, group: GroupId, step: Step) {
        let _span = span(Section::Judges);
        let watch = &self.watch;
        let at_ns = watch.world.now_ns();
        let (kind, detail) = in_trace(step);
        let machine = rt::sim::whereabouts().map_or(0, |(machine, _)| machine);
        watch.world.record(machine, kind, group, detail);
        watch.lanes.raft(group, seen(step));
        let mut state = watch.lock();
        let known = state.judges.violations().len();
        let observation = Observation { at_ns, node, group, step: seen(step) };
        state.judges.observe_double(self.number, &observation);
        if watch.world.is_recording() {
            state.steps.push((machine, observation));
        }
        let new = state.judges.violations()[known..].to_vec();
        drop(state);
        watch.report(new);
    }
}

/// Coverage points for faults to aim at. They are reached on the replica's machine.
fn mark(node: NodeId, step: Step, leader: Option<&Leader>) {
    match step {
        Step::Appended { .. } if leader.is_some_and(|leader| leader.node == node) => {
            rt::reachable!("watch: a leader appended an entry");
        }
        Step::HardState { term, vote: 1.., .. } if leader.is_none_or(|leader| leader.term < term) => {
            rt::reachable!("watch: a replica voted");
        }
        Step::BecameLeader { .. } => rt::reachable!("watch: a replica was elected"),
        Step::SnapshotInstalled { .. } => rt::reachable!("watch: a snapshot was installed"),
        Step::Removed => rt::reachable!("watch: a replica was deleted"),
        _ => {}
    }
}

fn in_trace(step: Step) -> (&'static str, u64) {
    let mix = |a: u64, b: u64| a.rotate_left(32) ^ b;
    match step {
        Step::Started { term, last_index, .. } => ("raft_started", mix(term, last_index)),
        Step::HardState { term, vote, commit } => ("raft_hard_state", mix(mix(term, vote), commit)),
        Step::BecameLeader { term } => ("raft_leader", term),
        Step::SteppedDown { term } => ("raft_stepped_down", term),
        Step::Appended { index, term, hash } => ("raft_appended", mix(mix(index, term), hash)),
        Step::Applied { index, term, hash } => ("raft_applied", mix(mix(index, term), hash)),
        Step::SnapshotInstalled { index, term } => ("raft_snapshot", mix(index, term)),
        Step::Removed => ("raft_removed", 0),
        Step::StateHash { index, hash } => ("raft_state", mix(index, hash)),
    }
}

/// What a replica's step says in the trace, in words; `None` for other events.
pub(crate) fn in_words(event: &Event) -> Option<String> {
    let Event { kind, subject: group, detail, .. } = event;
    // As `mix` has put them together.
    let (high, low) = (detail >> 32, detail & u64::from(u32::MAX));
    Some(match *kind {
        "raft_started" => format!("starts its copy of group {group} in term {high}, with {low} log entries"),
        "raft_hard_state" => format!("stores term, vote and commit index of group {group}"),
        "raft_leader" => format!("leads group {group} from now on, in term {detail}"),
        "raft_stepped_down" => format!("does not lead group {group} any more, in term {detail}"),
        "raft_appended" => format!("appends an entry to the log of group {group}"),
        "raft_applied" => format!("applies an entry of group {group}"),
        "raft_snapshot" => format!("installs a snapshot of group {group} up to entry {high}, of term {low}"),
        "raft_removed" => format!("is no longer a member of group {group}"),
        "raft_state" => format!("has applied all of group {group}: its state is hashed"),
        _ => return None,
    })
}

fn seen(step: Step) -> Seen {
    match step {
        Step::Started { term, vote, commit, applied, last_index, last_term } => {
            Seen::Started { term, vote, commit, applied, last_index, last_term }
        }
        Step::HardState { term, vote, commit } => Seen::HardState { term, vote, commit },
        Step::BecameLeader { term } => Seen::BecameLeader { term },
        Step::SteppedDown { term } => Seen::SteppedDown { term },
        Step::Appended { index, term, hash } => Seen::Appended { index, term, hash },
        Step::Applied { index, term, hash } => Seen::Applied { index, term, hash },
        Step::SnapshotInstalled { index, term } => Seen::SnapshotInstalled { index, term },
        Step::Removed => Seen::Removed,
        Step::StateHash { index, hash } => Seen::StateHash { index, hash },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn evidence_names_the_machine_of_a_node() {
        let named =
            with_machines("node 3, group 3: no node but node 31", |id| (id == 3).then(|| "worker-2".into()));
        assert_eq!(named, "node 3 (worker-2), group 3: no node but node 31");
    }

    #[test]
    fn steps_are_read_from_the_trace() {
        let words = |step| {
            let (kind, detail) = in_trace(step);
            in_words(&Event { at_ns: 0, node: 1, task: 0, kind, subject: 2, detail })
        };
        let started = Step::Started { term: 3, vote: 1, commit: 9, applied: 8, last_index: 17, last_term: 3 };
        assert_eq!(words(started).unwrap(), "starts its copy of group 2 in term 3, with 17 log entries");
        let installed = words(Step::SnapshotInstalled { index: 40, term: 5 }).unwrap();
        assert_eq!(installed, "installs a snapshot of group 2 up to entry 40, of term 5");
        assert_eq!(words(Step::BecameLeader { term: 6 }).unwrap(), "leads group 2 from now on, in term 6");
    }
}
