//! The commands of a set-up, and the world of its own in which they run.

use super::cache::scratch;
use crate::fs::{Answers, NEWEST_FILE_S};
use crate::inputs;
use crate::isolation::Isolation;
use crate::launch::{Command, SpawnError};
use kernel::clock::ClockFault;
use kernel::disk::Snapshot;
use kernel::{Options, Simulation, World};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// Worlds begin on a seeded day of the year that follows. Set-ups run before all of them, so that their certificates
/// are valid and their files are not from the future.
const SETUP_TIME_MS: i64 = (NEWEST_FILE_S.cast_signed() + 23 * 3600) * 1000;
/// The CPU time of a set-up, which is that of a boot.
const SETUP_MINUTES: u32 = 20;

#[derive(Clone, PartialEq)]
pub(super) struct Recipe {
    pub(super) machine: (String, IpAddr),
    pub(super) steps: Vec<Command>,
}

/// What a set-up or a [`super::Preparation`] has left.
#[doc(hidden)]
pub struct Prepared {
    pub(super) disks: Vec<Snapshot>,
    /// Of whoever has made them.
    pub notes: Vec<u8>,
    /// What was read for them, which the record of a case names.
    pub(super) host_files: Vec<OsString>,
    pub(super) answers: Answers,
    /// The cache is in use, and does not take them.
    pub is_refused: bool,
}

impl Prepared {
    pub(super) fn of_this_simulation(notes: Vec<u8>, disks: Vec<Snapshot>) -> Self {
        let host_files = inputs::host_files().into_iter().map(PathBuf::into_os_string).collect();
        Prepared { disks, notes, host_files, answers: Answers::recorded(), is_refused: false }
    }

    /// Gives the disks to this thread's simulation, which then depends on all that they do.
    pub fn take_up(&self) -> &[Snapshot] {
        self.host_files.iter().for_each(|path| inputs::note_read(path.as_ref()));
        self.answers.note_again();
        &self.disks
    }
}

impl Recipe {
    pub(super) fn of(program: &Command, machine: (String, IpAddr)) -> Self {
        let on_this_machine = |step: &Command| Command {
            root: program.root.clone(),
            container: program.container.clone(),
            isolation: Isolation { init: None, is_read_only: false, ..program.isolation.clone() },
            hardware: program.hardware,
            owner: program.owner,
            secrets: [&program.secrets[..], &step.secrets].concat(),
            shares: [&program.shares[..], &step.shares].concat(),
            mounts: [&program.mounts[..], &step.mounts].concat(),
            files: program.files.clone().into_iter().chain(step.files.clone()).collect(),
            environment: program.environment.clone().into_iter().chain(step.environment.clone()).collect(),
            setup: Vec::new(),
            ..step.clone()
        };
        Recipe { machine, steps: program.setup.iter().map(on_this_machine).collect() }
    }

    /// The paths that no step lists. Every report and case that is written beside a system file adds one.
    pub(super) fn unlisted(&self) -> BTreeSet<PathBuf> {
        let of_any = self.steps.iter().flat_map(|step| &step.unlisted);
        of_any.filter(|path| self.steps.iter().all(|step| step.unlisted.contains(path))).cloned().collect()
    }

    pub(super) fn run(&self) -> Result<Prepared, SpawnError> {
        let ran = crate::spins::Attempt::default().repeat(|attempt| {
            let recipe = self.clone();
            Simulation::run(
                0,
                Options { wall_limit: kernel::stopwatch::FITTED, ..Options::default() },
                move |world| {
                    world.allow_wall_time(SETUP_MINUTES);
                    attempt.begin();
                    recipe.run_in(world)
                },
            )
        });
        ran.map_err(|error| SpawnError::Setup(error.to_string()))?
    }

    async fn run_in(self, world: Arc<World>) -> Result<Prepared, SpawnError> {
        Answers::record(self.unlisted());
        kernel::outside(scratch).into_iter().for_each(|store| world.spill_disks_to(store));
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
        Ok(Prepared::of_this_simulation(Vec::new(), vec![world.snapshot_disk(machine)]))
    }
}
