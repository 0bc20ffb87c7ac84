//! What faults need that know what a machine runs: second processes under a node's id, liars,
//! hostile clients, older versions.

use super::hostile::{Attackers, Hostile};
use super::liar::{Liar, topic};
use super::place::Lives;
use crate::checkers::watch::{Double, Watch};
use crate::recovery::ruined::Originals;
use crate::scenario::{Knobs, api_of, machine_names};
use check::RollbackFacts;
use parking_lot::{Mutex, MutexGuard};
use replica::{Credentials, NodeId};
use rt::sim::World;
use rt::sim::machine::MachineId;
use seedstorm::FaultKind;
use seedstorm::nemesis::FaultHooks;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Helps the nemesis. Clones share what it knows.
#[derive(Clone)]
pub(crate) struct Hooks {
    world: Arc<World>,
    knobs: Knobs,
    watch: Arc<Watch>,
    machines: Arc<BTreeMap<String, MachineId>>,
    lives: Arc<Lives>,
    originals: Originals,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// Set when what runs on a stranger's machine was noticed.
    noticed: BTreeMap<MachineId, Arc<AtomicBool>>,
    strangers: u8,
    attackers: Attackers,
    /// By machine: when an older version was put on it, and what was on its disk then.
    before: BTreeMap<String, (u64, Files)>,
    rollbacks: Vec<RollbackFacts>,
}

type Files = BTreeMap<PathBuf, (u64, u64)>;

impl Hooks {
    pub(crate) fn new(
        world: &Arc<World>,
        knobs: &Knobs,
        watch: &Arc<Watch>,
        machines: &BTreeMap<String, MachineId>,
        lives: &Lives,
    ) -> Self {
        Hooks {
            world: world.clone(),
            knobs: knobs.clone(),
            watch: watch.clone(),
            machines: Arc::new(machines.clone()),
            lives: Arc::new(lives.clone()),
            originals: Originals::default(),
            state: Arc::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// What nodes have set aside.
    pub(crate) fn originals(&self) -> &Originals {
        &self.originals
    }

    /// Every older version that was started on newer data.
    pub(crate) fn rollbacks(&self) -> Vec<RollbackFacts> {
        self.state().rollbacks.clone()
    }

    fn files(&self, machine: &str) -> Files {
        let machine = self.machines.get(machine).copied();
        machine.map(|machine| self.world.disk_files(machine, |_| true)).unwrap_or_default()
    }

    /// A process under the id of `node`, with its options but for the addresses that it listens on.
    fn double(&self, machine: &str, node: NodeId, number: u8, noticed: Arc<AtomicBool>) -> MachineId {
        let mut options = self.knobs.node_options(node);
        let ip = stranger_ip(number);
        options.listen = format!("{ip}:8080");
        options.peer_listen = format!("{ip}:9090");
        if number % 2 == 1 {
            // Whoever started it wrote down where it is; else it was given its victim's configuration as it is.
            options.peers.insert(node, options.peer_listen.clone());
        }
        self.knobs.system.configure(&self.knobs.values, ip, &mut options);
        options.observer = Some(Arc::new(Double { watch: self.watch.clone(), number: u64::from(number) }));
        self.world.add_machine(&format!("{machine}-double-{number}"), ip, move || {
            let (options, noticed) = (options.clone(), noticed.clone());
            async move {
                // What becomes of it is its own affair: it may be refused, join as somebody else, or wait.
                if let Ok(mut node) = server::start(options).await {
                    noticed.store(true, Ordering::Relaxed);
                    rt::reachable!("impostor: a second process ran under an id");
                    let _ = node.ended().await;
                }
            }
        })
    }

    /// A new machine for a second process or a liar.
    fn false_peer(
        &self,
        fault: &FaultKind,
        machine: &str,
        node: NodeId,
        noticed: &Arc<AtomicBool>,
    ) -> Option<MachineId> {
        let number = {
            let mut state = self.state();
            state.strangers = state.strangers.checked_add(1)?;
            state.strangers
        };
        let stranger = match fault {
            FaultKind::Impostor { .. } => self.double(machine, node, number, noticed.clone()),
            FaultKind::Liar { what, .. } => {
                let options = self.knobs.node_options(node);
                let mut own = Credentials::new(options.secret);
                own.accept_unproven = options.accept_unproven_peers;
                own.tls = options.tls.peers;
                let liar = Liar {
                    own,
                    victim: node,
                    nodes: self.knobs.nodes(),
                    groups: self.knobs.cluster.partitions,
                    topic: topic(*what),
                    told: noticed.clone(),
                };
                let name = format!("liar-{number}");
                self.world.add_machine(&name, stranger_ip(number), move || liar.clone().run())
            }
            _ => return None,
        };
        // It is there, and waits for its entrance.
        self.world.crash(stranger);
        Some(stranger)
    }
}

impl FaultHooks for Hooks {
    fn strangers(&self, fault: &FaultKind, machine: &str) -> Vec<MachineId> {
        let mut nodes = (1..).zip(machine_names(self.knobs.cluster.workers));
        let Some((node, _)) = nodes.find(|(_, name)| name == machine) else { return Vec::new() };
        let noticed = Arc::<AtomicBool>::default();
        let strangers = match fault {
            FaultKind::Hostile { how, .. } => {
                let hostile = Hostile { target: api_of(node), how: *how, noticed: noticed.clone() };
                self.state().attackers.assign(&self.world, &hostile)
            }
            _ => self.false_peer(fault, machine, node, &noticed).into_iter().collect(),
        };
        self.state().noticed.extend(strangers.iter().map(|stranger| (*stranger, noticed.clone())));
        strangers
    }

    fn was_noticed(&self, stranger: MachineId) -> bool {
        self.state().noticed.get(&stranger).is_some_and(|noticed| noticed.load(Ordering::Relaxed))
    }

    fn older(&self, machine: &str) -> bool {
        let Some(lived) = self.lives.get(machine) else { return false };
        // Who began with the oldest format and was never started anew has nothing that is newer.
        let old = lived.is_first() && self.knobs.first_format() == 1;
        let before = self.files(machine);
        if old || before.is_empty() || !lived.is_to_be_older(true) {
            return false;
        }
        self.state().before.insert(machine.into(), (self.world.now_ns(), before));
        true
    }

    fn ruin(&self, machine: &str, damage: &mut dyn FnMut()) {
        match self.machines.get(machine) {
            Some(id) => self.originals.through(damage, &self.world, machine, *id),
            None => damage(),
        }
    }

    fn own_again(&self, machine: &str) {
        let Some(lived) = self.lives.get(machine) else { return };
        lived.is_to_be_older(false);
        let refused = lived.take_refused();
        rt::sometimes!(refused.is_some(), "rollback: an older version refused newer data");
        let after = self.files(machine);
        let mut state = self.state();
        let Some((at_ns, before)) = state.before.remove(machine) else { return };
        let names = before.keys().chain(after.keys().filter(|name| !before.contains_key(*name)));
        let touched = names.filter(|name| before.get(*name) != after.get(*name));
        let touched = touched.map(|name| name.display().to_string()).collect();
        state.rollbacks.push(RollbackFacts { machine: machine.into(), at_ns, refused, touched });
    }
}

fn stranger_ip(number: u8) -> IpAddr {
    IpAddr::V4(Ipv4Addr::new(10, 0, 3, number))
}
