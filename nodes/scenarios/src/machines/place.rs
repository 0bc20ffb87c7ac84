//! Machines of a run: the cluster's nodes, watched over by a supervisor, and the clients.

use crate::checkers::watch::Watch;
use crate::scenario::{Chores, Knobs, SPARES, client_ip, ip_of, machine_names};
use parking_lot::Mutex;
use replica::NodeId;
use replica::driver::DriverError;
use rt::process::Termination;
use rt::sim::World;
use rt::sim::machine::MachineId;
use seedstorm::{Nemesis, Stage};
use server::{NodeOptions, StartError};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;

/// How long a process that ended stays down before its supervisor starts it again.
const RESTART: Duration = Duration::from_millis(500);

/// A node's process that ended by itself.
pub(crate) struct Ended {
    machine: String,
    node: NodeId,
    reason: String,
    /// Its store said no: that is what it does when its disk does.
    store: bool,
    /// It found that it is no member any more.
    is_removed: bool,
}

/// News of processes that ended.
pub(crate) type Endings = mpsc::UnboundedReceiver<Ended>;

/// What is known of the lives of each machine's node.
pub(crate) type Lives = BTreeMap<String, Arc<Lived>>;

/// The lives of a machine's node, and what is to be said to the next one.
#[derive(Default)]
pub(crate) struct Lived {
    /// How often it was started.
    starts: AtomicU32,
    /// It is an older version that is started next.
    older: AtomicBool,
    /// Why the older version did not run, if it did not.
    refused: Mutex<Option<String>>,
    /// What it is started with; `None` while the machine is out of service.
    options: Mutex<Option<NodeOptions>>,
    /// The operator removes it, so it is to end by itself.
    retires: AtomicBool,
    /// The checkers of Raft no longer hear of its steps.
    unwatched: AtomicBool,
}

impl Lived {
    pub(crate) fn options(&self) -> Option<NodeOptions> {
        self.options.lock().clone()
    }

    /// Holds from the machine's next start.
    pub(crate) fn set_options(&self, options: Option<NodeOptions>) {
        *self.options.lock() = options;
    }

    /// When the node next ends as removed, that is no violation, and the machine goes out of service.
    pub(crate) fn expect_retirement(&self) {
        self.retires.store(true, Ordering::Relaxed);
    }

    /// Holds from the machine's next start.
    pub(crate) fn stop_watching(&self) {
        self.unwatched.store(true, Ordering::Relaxed);
    }

    pub(crate) fn has_retired(&self) -> bool {
        self.options.lock().is_none()
    }

    /// True if nothing has started it anew so far.
    pub(crate) fn is_first(&self) -> bool {
        self.starts.load(Ordering::Relaxed) == 1
    }

    /// An older version is started next, or its own again. False if it is so already.
    pub(crate) fn is_to_be_older(&self, older: bool) -> bool {
        self.older.swap(older, Ordering::Relaxed) != older
    }

    /// Takes what the older version said last.
    pub(crate) fn take_refused(&self) -> Option<String> {
        self.refused.lock().take()
    }
}

/// The oldest format: older than that of every directory which today's version has written to.
const OLDEST: u32 = 1;

/// The cluster's machines by name, with a node on each.
pub(crate) fn place_nodes(
    world: &Arc<World>,
    knobs: &Knobs,
    watch: &Arc<Watch>,
) -> (BTreeMap<String, MachineId>, Lives, Endings) {
    let (sender, endings) = mpsc::unbounded_channel();
    let mut lives = Lives::new();
    let mut place = |number: u64, name: String, options: Option<NodeOptions>| {
        let first_format = if options.is_some() { knobs.first_format() } else { replica::format::FORMAT };
        let lived = Arc::new(Lived { options: Mutex::new(options), ..Lived::default() });
        lives.insert(name.clone(), lived.clone());
        let (sender, place, watch) = (sender.clone(), name.clone(), watch.clone());
        let machine = world.add_machine(&name, ip_of(number), move || {
            let older = lived.older.load(Ordering::Relaxed);
            let options = lived.options().map(|mut options| {
                if !lived.unwatched.load(Ordering::Relaxed) {
                    options.observer = Some(watch.clone());
                }
                if older {
                    options.tuning.format = OLDEST;
                } else if lived.starts.fetch_add(1, Ordering::Relaxed) == 0 {
                    options.tuning.format = first_format;
                }
                options
            });
            let (place, sender, lived) = (place.clone(), sender.clone(), lived.clone());
            async move {
                // The machine stays up, for the operator's tools.
                let Some(options) = options else { return std::future::pending().await };
                let Some(ended) = node(options, place).await else { return };
                if older {
                    *lived.refused.lock() = Some(ended.reason);
                } else if ended.is_removed && lived.retires.swap(false, Ordering::Relaxed) {
                    lived.set_options(None);
                } else {
                    // Nobody listens any more at the end of the run.
                    let _ = sender.send(ended);
                }
            }
        });
        (name, machine)
    };
    let founders = knobs.nodes().into_iter().zip(machine_names(knobs.cluster.workers));
    let mut machines: BTreeMap<_, _> =
        founders.map(|(id, name)| place(id, name, Some(knobs.node_options(id)))).collect();
    let needed = Chores::of(&knobs.values).machines();
    let spares = (0..).zip(SPARES).filter(|(_, name)| needed.contains(name));
    machines.extend(spares.map(|(spare, name)| place(knobs.spare_number(spare), name.into(), None)));
    (machines, lives, endings)
}

/// Upgrades the nodes that nothing has started anew so far, one after the other, if they began old.
pub(crate) async fn upgrade(
    nemesis: &Nemesis,
    knobs: &Knobs,
    machines: &BTreeMap<String, MachineId>,
    lives: &Lives,
) {
    if knobs.first_format() == replica::format::FORMAT {
        return;
    }
    for (name, machine) in machines {
        if !SPARES.contains(&name.as_str()) && lives.get(name).is_some_and(|lived| lived.is_first()) {
            nemesis.restart(*machine, RESTART).await;
            // The others are to have a leader again before the next one goes.
            rt::time::sleep(RESTART * 4 * knobs.pace()).await;
        }
    }
}

/// A node's process. It ends when it must not go on, which it tells, and when it is asked to.
async fn node(options: NodeOptions, machine: String) -> Option<Ended> {
    let node = options.id;
    // Every node lives on a machine.
    let mut termination = Termination::listen().ok()?;
    let started = rt::select! {
        started = server::start(options) => started,
        () = termination.asked() => return None,
    };
    let mut is_removed = false;
    let (reason, store) = match started {
        Err(error) => (error.to_string(), is_store_error(&error)),
        Ok(mut node) => {
            let ended = rt::select! {
                ended = node.ended() => ended,
                () = termination.asked() => {
                    rt::reachable!("storm: a node was asked to end");
                    match node.stop().await {
                        Ok(()) => return None,
                        failed => failed,
                    }
                }
            };
            match ended {
                Err(error) => (error.to_string(), error.is_store()),
                Ok(()) => {
                    is_removed = true;
                    ("it takes itself for removed from the cluster".into(), false)
                }
            }
        }
    };
    Some(Ended { machine, node, reason, store, is_removed })
}

fn is_store_error(error: &StartError) -> bool {
    let StartError::Replica(error) = error else { return false };
    matches!(error, replica::StartError::Store { .. } | replica::StartError::Driver(DriverError::Store(_)))
}

/// Starts processes again that ended because their disk failed, as an init system would, until the run
/// ends. One that ended for another reason stays down: that is a violation.
pub(crate) fn supervise(
    nemesis: Nemesis,
    stage: Stage,
    machines: BTreeMap<String, MachineId>,
    mut endings: Endings,
) {
    rt::task::spawn(async move {
        while let Some(ended) = endings.recv().await {
            let Some(machine) = machines.get(&ended.machine).copied() else { continue };
            if ended.store && nemesis.has_disk_failed(machine) {
                let nemesis = nemesis.clone();
                // On its own: others may end meanwhile.
                rt::task::spawn(async move { nemesis.restart(machine, RESTART).await });
            } else {
                let Ended { node, reason, .. } = ended;
                let at = stage.world().now_ns() as f64 / 1e9;
                stage.note_stop(format!("node {node} stopped by itself at t={at:.3} s: {reason}"));
            }
        }
    });
}

/// Machines for clients. The first one is for looking at the aftermath; it takes no part in the load.
pub(crate) fn place_clients(world: &Arc<World>, knobs: &Knobs) -> Vec<MachineId> {
    // A scenario has sixteen clients at most.
    let count = knobs.cluster.clients as u32 + 1;
    let place = |client| {
        world.add_machine(&format!("client-{client}"), client_ip(client), std::future::pending::<()>)
    };
    (0..count).map(place).collect()
}
