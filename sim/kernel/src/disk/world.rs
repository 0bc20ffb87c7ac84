//! Disks in a world: which one a task writes to, their faults, and what is done to them from outside.

use super::view::View;
use super::{Caller, Disk, DiskFault, DiskModel, Snapshot, Sparing, Store};
use crate::acts::What;
use crate::injection::Injection;
use crate::machine::MachineId;
use crate::rng::{Purpose, Rng};
use crate::timer::Sleep;
use crate::{State, World};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

impl World {
    /// Has power losses spare files, from a moment that has not come yet.
    #[doc(hidden)]
    pub fn set_sparing(&self, sparing: Option<Sparing>) {
        self.state.lock().sparing = sparing;
    }

    /// Has the disks and volumes that are added from now on keep most of their bytes in an empty file of the host.
    /// Writes become durable when they go there, so this is only for a world without faults, which is never forked.
    #[doc(hidden)]
    pub fn spill_disks_to(&self, store: Store) {
        self.state().new_disks.spill = Some(store);
    }

    /// The disk of the machine that the current task runs on.
    pub fn disk(&self) -> io::Result<Disk> {
        let machine = self.current_machine()?;
        let state = self.state();
        let known = &state.machines[machine.index()];
        let (state, incarnation) = (known.disk.clone(), known.incarnation);
        // A machine's own process is the first.
        let caller = Caller { pid: crate::trace::here().process + 1, ..Caller::default() };
        Ok(Disk(View { state, machine, incarnation, clock: self.clock().clone(), caller, visit: None }))
    }

    /// A new, empty tmpfs for the current machine. No fault reaches it, and it lasts for as long as it is held.
    ///
    /// # Errors
    /// Outside of a machine.
    pub fn memory_disk(&self) -> io::Result<Disk> {
        let (Disk(view), state) = (self.disk()?, self.state().new_disks.make());
        state.lock().become_tmpfs(view.incarnation);
        Ok(Disk(View { state, ..view }))
    }

    /// True if nothing is on a machine's disk.
    pub fn is_disk_empty(&self, machine: MachineId) -> bool {
        let state = self.state();
        state.machines[machine.index()].disk.lock().is_empty() && state.volumes_of(machine).next().is_none()
    }

    /// What is on a machine's disk and its volumes, as programs see it now. Taking it changes nothing.
    pub fn snapshot_disk(&self, machine: MachineId) -> Snapshot {
        let state = self.state();
        let mut snapshot = state.machines[machine.index()].disk.lock().copy();
        state.volumes_of(machine).for_each(|volume| volume.add_to(&mut snapshot));
        snapshot
    }

    /// Replaces what is on a machine's disk, durably. Files that are open on it become stale.
    pub fn restore_disk(&self, machine: MachineId, snapshot: &Snapshot) {
        self.state().machines[machine.index()].disk.lock().restore(snapshot.clone());
    }

    /// Makes all that was written so far durable on every disk, as half a minute of waiting would. A disk that stalls,
    /// and one whose [model](DiskModel) promises nothing without a sync, stay as they are.
    pub fn write_back_disks(&self) {
        let state = self.state();
        for disk in state.machines.iter().map(|machine| &machine.disk).chain(state.volumes.values()) {
            disk.lock().write_back_all(self.now_ns());
        }
    }

    /// Chooses what survives a power loss on every machine, also on those that are added later.
    pub fn set_disk_model(&self, model: DiskModel) {
        let machines = {
            let mut state = self.state();
            state.new_disks.model = model;
            state.machines.len()
        };
        (0..machines).for_each(|index| self.set_disk_model_of(MachineId::from_index(index), model));
    }

    /// Chooses what survives a power loss on one machine. It also applies to what is unsynced already.
    pub fn set_disk_model_of(&self, machine: MachineId, model: DiskModel) {
        let state = self.state();
        let mut disk = state.machines[machine.index()].disk.lock();
        disk.advance(self.now_ns());
        disk.model = model;
    }

    /// What survives a power loss on a machine.
    pub fn disk_model(&self, machine: MachineId) -> DiskModel {
        self.state().machines[machine.index()].disk.lock().model
    }

    /// Injects a fault into the disk of a machine. It stays with the disk through restarts of the machine
    /// until [`World::mend`] ends it; damage that is done by then stays.
    pub fn injure_disk(&self, machine: MachineId, fault: DiskFault) -> Injection {
        let mut state = self.state();
        let State { machines, disk_rng, bites, .. } = &mut *state;
        let injection = bites.begin();
        // One draw each, whatever the fault does with it.
        let rng = Rng::new(disk_rng.bits(), Purpose::Disk);
        let mut disk = machines[machine.index()].disk.lock();
        disk.advance(self.now_ns());
        disk.injure(fault, injection, rng);
        injection
    }

    /// Puts an empty disk into a machine. What was injected into the old one and is still in force
    /// (an armed error, slowness, a capacity) holds for the new one.
    ///
    /// # Panics
    /// If a process runs on the machine.
    pub fn wipe_disk(&self, machine: MachineId) {
        let state = self.state();
        let machine = &state.machines[machine.index()];
        assert!(!machine.running, "{} runs: its disk cannot be taken out", machine.name);
        machine.disk.lock().restore(Default::default());
    }

    /// Puts into machine `to` a copy of the disk of `from` as programs see it now, all of it durable: a
    /// back-up, restored.
    ///
    /// # Panics
    /// If a process runs on `to`.
    pub fn copy_disk(&self, from: MachineId, to: MachineId) {
        let state = self.state();
        let copy = state.machines[from.index()].disk.lock().copy();
        let machine = &state.machines[to.index()];
        assert!(!machine.running, "{} runs: its disk cannot be taken out", machine.name);
        machine.disk.lock().restore(copy);
    }

    /// The files on a disk as programs see them now, of those that are `wanted` by name: their length, and a
    /// hash over what is in them.
    pub fn disk_files(
        &self,
        machine: MachineId,
        wanted: impl Fn(&Path) -> bool,
    ) -> BTreeMap<PathBuf, (u64, u64)> {
        let state = self.state();
        let mut files = state.machines[machine.index()].disk.lock().files(&wanted);
        files.extend(state.volumes_of(machine).flat_map(|volume| volume.files(&wanted)));
        files
    }

    /// Ends a disk's injection, if it is one.
    pub(crate) fn mend_disk(&self, injection: Injection) {
        for machine in &self.state().machines {
            if machine.disk.lock().mend(injection) {
                machine.disk.0.mended.notify_waiters();
            }
        }
    }

    /// Waits as long as the faults in force on a machine's disk say.
    pub async fn hold_disk_work(&self, machine: MachineId) {
        let delay = {
            let mut state = self.state();
            let State { machines, disk_rng, bites, .. } = &mut *state;
            machines[machine.index()].disk.lock().slowness(disk_rng, bites)
        };
        if let Some(delay) = delay {
            Sleep::new(self.clock.now_instant() + delay).await;
        }
        let mut first = true;
        loop {
            let shared = {
                let mut state = self.state();
                let State { machines, bites, .. } = &mut *state;
                let disk = &machines[machine.index()].disk;
                let Some(stall) = disk.lock().stall() else { return };
                if std::mem::take(&mut first) {
                    bites.bite(stall);
                    self.note_act(machine, || What::CallFails {
                        call: "write or sync",
                        about: "the disk".into(),
                        result: "it waits, because the disk has stalled".into(),
                    });
                }
                disk.0.clone()
            };
            crate::waits::note(crate::waits::Wait::Disk);
            shared.mended.notified().await;
        }
    }
}
