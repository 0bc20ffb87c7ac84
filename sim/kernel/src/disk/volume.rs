//! Volumes: file systems that several machines have mounted, as containers on one host do.
//!
//! A volume has one page cache, and so is coherent. It meets the disk faults of whichever machine makes a call, and its
//! operations count towards that machine's crash point. Others may have seen the call, so the volume keeps all of it.
//! It loses what is not durable when the last of its machines that runs loses its power.

use super::handle::Disk;
use super::mounted::Mounted;
use super::view::{View, Visit};
use super::window::Window;
use super::{DiskState, Snapshot};
use crate::machine::MachineId;
use crate::{State, World};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The inodes of volumes have numbers from here on, which no disk and no tmpfs reaches.
pub(crate) const FIRST_SHARED_INODE: u64 = 2 << 32;

impl World {
    /// Mounts what the volume of this name has at `top` at `place` of the current machine. The result takes the paths
    /// of the volume. The first call for a name makes an empty one.
    ///
    /// # Errors
    /// Outside of a machine.
    #[doc(hidden)]
    pub fn mount_volume(&self, name: &str, top: &Path, place: &Path) -> io::Result<Disk> {
        let Disk(own) = self.disk()?;
        let state = self.state().volume(name);
        let window = Arc::new(Window { top: top.into(), place: place.into() });
        Ok(self.add_mount(own, Mounted { state, window, is_volume: true }))
    }

    /// All volumes, with their names.
    #[doc(hidden)]
    pub fn snapshot_volumes(&self) -> Vec<(String, Snapshot)> {
        self.state().volumes.iter().map(|(name, it)| (name.clone(), it.lock().copy())).collect()
    }

    /// Makes a volume with these files, all of them durable.
    #[doc(hidden)]
    pub fn restore_volume(&self, name: &str, snapshot: &Snapshot) {
        let volume = self.state().volume(name);
        volume.lock().restore(snapshot.clone());
    }

    /// Says that a machine has this tmpfs, or its own disk, at `place`. Unix sockets that are bound there lie on it.
    #[doc(hidden)]
    pub fn mount(&self, Disk(own): &Disk, place: &Path) {
        let window = Arc::new(Window { top: place.into(), place: place.into() });
        self.add_mount(own.clone(), Mounted { state: own.state.clone(), window, is_volume: false });
    }

    fn add_mount(&self, own: View, mounted: Mounted) -> Disk {
        let mut state = self.state();
        let mounts = &mut state.machines[own.machine.index()].mounts;
        mounts.insert(mounted.window.place.clone(), mounted.clone());
        mounted.seen_from(own)
    }

    /// The file system that the current machine has at a canonical path, and the path on that.
    ///
    /// # Errors
    /// Outside of a machine.
    #[doc(hidden)]
    pub fn disk_at(&self, path: &Path) -> io::Result<(Disk, PathBuf)> {
        let Disk(own) = self.disk()?;
        let state = self.state();
        let mut mounts = state.machines[own.machine.index()].mounts.values().rev();
        let found = mounts.find_map(|it| Some((it.clone(), it.window.inner(path)?)));
        drop(state);
        Ok(match found {
            Some((mounted, inner)) => (mounted.seen_from(own), inner),
            None => (Disk(own), path.into()),
        })
    }

    /// Makes all that was written to the volumes of a machine durable.
    #[doc(hidden)]
    pub fn sync_volumes(&self, machine: MachineId) {
        for Mounted { state, .. } in self.state().volumes_of(machine) {
            let mut volume = state.lock();
            volume.advance(self.now_ns());
            volume.sync_all();
        }
    }

    /// A machine has done its work for good: its volumes are synced, and no longer count on its power.
    #[doc(hidden)]
    pub fn unmount_volumes(&self, machine: MachineId) {
        self.sync_volumes(machine);
        self.state().machines[machine.index()].mounts.clear();
    }

    /// These machines, and all that share a volume with them in which something is not durable yet. Those are on one
    /// host, so none loses its power alone.
    #[doc(hidden)]
    pub fn on_the_same_power(&self, mut machines: Vec<MachineId>) -> Vec<MachineId> {
        let state = self.state();
        let mut next = 0;
        while let Some(machine) = machines.get(next).copied() {
            next += 1;
            let dirty = state.volumes_of(machine).filter(|it| it.state.lock().is_dirty(self.now_ns()));
            for other in Vec::from_iter(dirty.flat_map(|it| state.users_of(&it.state))) {
                if !machines.contains(&other) {
                    machines.push(other);
                }
            }
        }
        machines
    }
}

impl Mounted {
    fn seen_from(self, own: View) -> Disk {
        if !self.is_volume {
            return Disk(View { state: self.state, ..own });
        }
        let visit = Visit { home: own.state.clone(), life: own.incarnation, window: self.window };
        let incarnation = self.state.lock().incarnation;
        Disk(View { state: self.state, incarnation, visit: Some(Arc::new(visit)), ..own })
    }

    /// Its files by their paths on the machine, as [`World::disk_files`] gives them.
    pub(super) fn files(
        &self,
        wanted: impl Fn(&Path) -> bool,
    ) -> impl Iterator<Item = (PathBuf, (u64, u64))> {
        let files = self.state.lock().files(|path| self.window.outer(path).is_some_and(|it| wanted(&it)));
        files.into_iter().filter_map(|(path, file)| Some((self.window.outer(&path)?, file)))
    }

    pub(super) fn add_to(&self, snapshot: &mut Snapshot) {
        snapshot.graft(self.state.lock().copy(), &self.window);
    }

    pub(crate) fn tear_next_power_loss(&self, keeps_journal: bool) {
        self.state.lock().next_tear = Some(keeps_journal);
    }
}

impl State {
    fn volume(&mut self, name: &str) -> DiskState {
        let State { volumes, new_disks, .. } = self;
        let first_ino = FIRST_SHARED_INODE + ((volumes.len() as u64) << 32);
        let make = || {
            let volume = new_disks.make();
            volume.lock().number_from(first_ino);
            volume
        };
        volumes.entry(name.to_owned()).or_insert_with(make).clone()
    }

    pub(crate) fn volumes_of(&self, machine: MachineId) -> impl Iterator<Item = &Mounted> {
        self.machines[machine.index()].mounts.values().filter(|it| it.is_volume)
    }

    fn users_of<'a>(&'a self, volume: &'a DiskState) -> impl Iterator<Item = MachineId> + 'a {
        let all = (0..self.machines.len()).map(MachineId::from_index);
        all.filter(|machine| self.volumes_of(*machine).any(|it| Arc::ptr_eq(&it.state.0, &volume.0)))
    }

    /// The processes of a machine are dead. Their openings are closed as they are dropped.
    pub(crate) fn leave_mounts(&mut self, machine: MachineId) {
        self.machines[machine.index()].mounts.retain(|_, it| it.is_volume);
        self.volumes_of(machine).for_each(|it| it.state.lock().locks.release(machine));
    }

    /// Takes from a machine's disk what is not durable, and from the volumes that no other machine keeps powered.
    /// Gives the number of writes that are lost.
    pub(crate) fn cut_power(&mut self, id: MachineId, now_ns: u64) -> u64 {
        let is_kept = |it: &Mounted| {
            self.users_of(&it.state).any(|user| user != id && self.machines[user.index()].running)
        };
        let volumes = Vec::from_iter(self.volumes_of(id).filter(|it| !is_kept(it)).cloned());
        let State { machines, disk_rng, sparing, .. } = self;
        let machine = &mut machines[id.index()];
        machine.powered = false;
        let sparing = sparing.as_ref().filter(|it| it.at_ns <= now_ns);
        let mut cut = |disk: &mut super::Image, window: Option<&Window>| {
            let before = disk.counters.lost_writes;
            let spares = |it: &super::Sparing, path: &Path| {
                let outer = window.map_or(Some(path.into()), |window| window.outer(path));
                outer.is_some_and(|path| it.spares(now_ns, &machine.name, &path))
            };
            match sparing {
                Some(it) => disk.power_loss_sparing(now_ns, disk_rng, |path| spares(it, path)),
                None => disk.power_loss(now_ns, disk_rng),
            }
            disk.counters.lost_writes - before
        };
        let mut disk = machine.disk.lock();
        let (own, mut shared) = (cut(&mut disk, None), 0);
        for Mounted { state, window, .. } in &volumes {
            let mut volume = state.lock();
            shared += volume.as_visited_from(&mut disk, window, |volume| cut(volume, Some(window)));
            // What is still open on it is stale.
            volume.incarnation += 1;
        }
        disk.counters.lost_writes += shared;
        own + shared
    }
}
