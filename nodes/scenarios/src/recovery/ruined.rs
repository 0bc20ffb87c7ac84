//! After copies were ruined beyond what is survived: what is still served, what nodes say, and what became of
//! what they set aside.

use super::aftermath::{Aftermath, tell};
use check::ruin::{Original, RuinFacts, Said};
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::time::{self, Instant};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Pause between two looks at the disks.
const LOOK: Duration = Duration::from_millis(200);
/// How long nodes may take to find out that nobody serves any more, and to say so.
const PATIENCE: Duration = Duration::from_secs(10);

/// Files that were set aside, by machine and by a hash over what is in them.
#[derive(Clone, Default)]
pub(crate) struct Originals {
    seen: Arc<Mutex<BTreeMap<(String, u64), Original>>>,
    /// Set at the end: a task that waits for ever keeps its world for ever.
    over: Arc<AtomicBool>,
}

/// What was set aside keeps its name and gets an ending; whatever may come after it.
fn is_aside(file: &Path) -> bool {
    file.file_name().is_some_and(|name| name.to_string_lossy().contains(".damaged"))
}

/// What nodes have set aside, with the machines that it lies on.
pub(crate) fn set_aside(world: &World, machines: &BTreeMap<String, MachineId>) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (machine, id) in machines {
        let files = world.disk_files(*id, is_aside).into_keys();
        found.extend(files.map(|file| (machine.clone(), file.display().to_string())));
    }
    found
}

impl Originals {
    /// Looks at all disks until the facts are taken.
    pub(crate) fn watch(&self, world: &Arc<World>, machines: &BTreeMap<String, MachineId>) {
        let (originals, world, machines) = (self.clone(), world.clone(), machines.clone());
        rt::task::spawn(async move {
            while !originals.over.load(Ordering::Relaxed) {
                originals.look(&world, &machines);
                time::sleep(LOOK).await;
            }
        });
    }

    /// Does `damage` to a machine's disk. What was set aside there before is damaged too, and that is nobody's
    /// fault.
    pub(crate) fn through(&self, damage: &mut dyn FnMut(), world: &World, machine: &str, id: MachineId) {
        let before = world.disk_files(id, is_aside);
        damage();
        let after = world.disk_files(id, is_aside);
        let mut seen = self.seen.lock();
        for (file, (_, hash)) in before {
            let original = seen.remove(&(machine.to_owned(), hash));
            if let (Some(original), Some((_, hash))) = (original, after.get(&file)) {
                seen.insert((machine.to_owned(), *hash), original);
            }
        }
    }

    fn look(&self, world: &World, machines: &BTreeMap<String, MachineId>) {
        let mut seen = self.seen.lock();
        for (machine, id) in machines {
            for (file, (_, hash)) in world.disk_files(*id, is_aside) {
                rt::reachable!("ruin: damaged data were set aside");
                let (file, seen_ns) = (file.display().to_string(), world.now_ns());
                let original = Original { machine: machine.clone(), file, seen_ns, kept: false };
                seen.entry((machine.clone(), hash)).or_insert(original);
            }
        }
    }

    /// What was seen, and whether it is still there.
    fn found(&self, world: &World, machines: &BTreeMap<String, MachineId>) -> Vec<Original> {
        let seen = self.seen.lock();
        let kept = |machine: &str, hash| {
            let files = machines.get(machine).map(|id| world.disk_files(*id, |_| true));
            files.is_some_and(|files| files.values().any(|(_, found)| *found == hash))
        };
        let original = |((machine, hash), original): (&(String, u64), &Original)| Original {
            kept: kept(machine, *hash),
            ..original.clone()
        };
        seen.iter().map(original).collect()
    }

    /// Everything to be checked, except what is read back.
    pub(crate) fn facts(
        &self,
        world: &World,
        machines: &BTreeMap<String, MachineId>,
        heard: Heard,
    ) -> RuinFacts {
        self.over.store(true, Ordering::Relaxed);
        self.look(world, machines);
        let Heard { nodes, silent, serves } = heard;
        RuinFacts { originals: self.found(world, machines), nodes, silent, serves }
    }
}

/// What the nodes say after a ruin.
#[derive(Default)]
pub(crate) struct Heard {
    nodes: Vec<Said>,
    /// Machines whose nodes did not answer.
    silent: Vec<String>,
    /// Something could be read or written.
    pub(crate) serves: bool,
}

/// Gives the cluster some time, and then asks: what nodes say of themselves, and whether anything is served.
pub(crate) async fn ask(mut aftermath: Aftermath) -> Heard {
    aftermath.recovery = PATIENCE;
    let mut heard = Heard { serves: aftermath.serves().await, ..Heard::default() };
    let http = rt::http::Client::new(rt::http::ClientOptions::default());
    // Whoever was just started again has time to say something.
    let deadline = Instant::now() + PATIENCE;
    for (machine, endpoint) in &aftermath.endpoints {
        let answer = loop {
            let answer = tell(&http, endpoint, "/readyz", &aftermath.token).await;
            if answer.is_some() || Instant::now() >= deadline {
                break answer;
            }
            time::sleep(LOOK).await;
        };
        let Some((ready, words)) = answer else {
            heard.silent.push(machine.clone());
            continue;
        };
        if !ready {
            rt::reachable!("ruin: a node says that it cannot take part");
        }
        heard.nodes.push(Said { machine: machine.clone(), ready, words });
    }
    heard
}
