//! Disks that are prepared once. The set-up runs in a world of its own with a fixed seed, so a run is the same whether
//! it had to wait for that or found it done.

use super::{Command, SpawnError};
use crate::fs::NEWEST_FILE_S;
use crate::inputs;
use kernel::clock::ClockFault;
use kernel::disk::Snapshot;
use kernel::machine::MachineId;
use kernel::{Options, Simulation, World};
use parking_lot::Mutex;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// Worlds begin on a seeded day of the year that follows. Set-ups run before all of them, so that their certificates
/// are valid and their files are not from the future.
const SETUP_TIME_MS: i64 = (NEWEST_FILE_S.cast_signed() + 23 * 3600) * 1000;

#[derive(Clone, PartialEq)]
struct Recipe {
    machine: (String, IpAddr),
    steps: Vec<Command>,
}

struct Prepared {
    disk: Snapshot,
    host_files: Vec<PathBuf>,
}

impl Command {
    /// Fills the machine's disk if that is empty: at its first start, and after it was wiped.
    pub(super) fn prepare_disk(&self, world: &World, machine: MachineId) -> Result<(), SpawnError> {
        static PREPARED: Mutex<Vec<(Recipe, Prepared)>> = Mutex::new(Vec::new());
        if self.setup.is_empty() || !world.is_disk_empty(machine) {
            return Ok(());
        }
        let on_this_machine = |step: &Command| Command {
            root: self.root.clone(),
            hardware: self.hardware,
            owner: self.owner,
            secrets: [&self.secrets[..], &step.secrets].concat(),
            shares: [&self.shares[..], &step.shares].concat(),
            files: self.files.clone().into_iter().chain(step.files.clone()).collect(),
            environment: self.environment.clone().into_iter().chain(step.environment.clone()).collect(),
            setup: Vec::new(),
            ..step.clone()
        };
        let recipe =
            Recipe { machine: world.host(machine), steps: self.setup.iter().map(on_this_machine).collect() };
        let mut all = PREPARED.lock();
        let index = all.iter().position(|(known, _)| *known == recipe).unwrap_or(all.len());
        if index == all.len() {
            let steps = recipe.clone();
            let ran = Simulation::run(0, Options::default(), |world| steps.run(world));
            all.push((recipe, ran.map_err(|error| SpawnError::Setup(error.to_string()))??));
        }
        let (_, Prepared { disk, host_files }) = &all[index];
        host_files.iter().for_each(|path| inputs::note_read(path));
        world.restore_disk(machine, disk);
        Ok(())
    }
}

impl Recipe {
    async fn run(self, world: Arc<World>) -> Result<Prepared, SpawnError> {
        let machine = world.add_machine(&self.machine.0, self.machine.1, std::future::pending::<()>);
        world.disturb_clock(machine, ClockFault::Jump { ms: SETUP_TIME_MS - world.wall_ms().cast_signed() });
        for step in self.steps {
            let run = async move {
                let mut child = step.spawn()?;
                let exit = child.wait().await;
                if exit.success() { Ok(()) } else { Err(SpawnError::Setup(child.epitaph(&exit))) }
            };
            world
                .spawn_on(machine, run)
                .await
                .map_err(|stopped| SpawnError::Setup(stopped.to_string()))??;
        }
        Ok(Prepared { disk: world.snapshot_disk(machine), host_files: inputs::host_files() })
    }
}
