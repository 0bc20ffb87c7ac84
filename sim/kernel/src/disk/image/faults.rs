//! Faults as the disk meets them: where damage lands, and which operation an error strikes.

use super::Image;
use crate::disk::caller::Caller;
use crate::disk::content::{Content, Used, nth_of};
use crate::disk::errno::error;
use crate::disk::fault::{DiskFault, Operation};
use crate::disk::inode::Ino;
use crate::disk::window::Window;
use crate::injection::{Bites, Injection};
use crate::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// Share of damaged sectors that are aimed at bytes that are likely to be read again.
const AIMED: f64 = 0.75;

/// Most of a disk is padding, or was superseded long ago. So any file is as likely as any other, whatever its size, and
/// within it each doubling of age is as likely as the one before.
fn aim(files: &[(Ino, Used<'_>)], rng: &mut Rng) -> Option<(Ino, usize)> {
    let (ino, newest_first) = rng.pick(files).filter(|_| rng.chance(AIMED))?;
    let count = newest_first.count() as u64;
    let among = 2 << rng.between(0, u64::from(count.ilog2()));
    Some((*ino, newest_first.get(rng.below(count.min(among)) as usize)?))
}

impl Image {
    pub(in crate::disk) fn injure(&mut self, fault: DiskFault, injection: Injection, mut rng: Rng) {
        match fault {
            DiskFault::Rot { sectors } => {
                for (ino, sector) in self.old_sectors(sectors, &mut rng) {
                    if let Ok(content) = self.content(ino) {
                        content.rot(sector, injection, &mut rng);
                    }
                }
            }
            DiskFault::LatentSectorError { sectors } => {
                for (ino, sector) in self.old_sectors(sectors, &mut rng) {
                    if let Ok(content) = self.content(ino) {
                        content.make_unreadable(sector, injection);
                    }
                }
            }
            _ => self.faults.begin(injection, fault, rng),
        }
    }

    /// Up to `count` different sectors that damage may hit, of files that have a name. Most are aimed.
    fn old_sectors(&mut self, count: u64, rng: &mut Rng) -> BTreeSet<(Ino, usize)> {
        for ino in self.busy_where(|content| content.live().is_shared()) {
            self.collect_stores(ino);
        }
        let named = self.inodes.iter().filter(|(_, inode)| inode.links > 0);
        let files = named.filter_map(|(ino, inode)| Some((*ino, inode.content()?)));
        let runs =
            |(ino, content): (Ino, &Content)| content.old_sectors().into_iter().map(move |run| (ino, run));
        let old = Vec::from_iter(files.clone().flat_map(runs));
        let mut left: u64 = old.iter().map(|(_, run)| run.len() as u64).sum();
        let used = files.map(|(ino, content)| (ino, content.used_sectors()));
        let used = Vec::from_iter(used.filter(|(_, sectors)| sectors.count() > 0));
        let mut drawn: BTreeSet<_> = (0..count.min(left)).filter_map(|_| aim(&used, rng)).collect();
        // The last one takes the place of each that is drawn. A list of all would be as long as the disk is large.
        let mut moved = BTreeMap::new();
        while (drawn.len() as u64) < count && left > 0 {
            let place = rng.below(left);
            left -= 1;
            let last = moved.remove(&left).unwrap_or(left);
            let taken = if place == left { last } else { moved.insert(place, last).unwrap_or(place) };
            drawn.extend(nth_of(old.iter().cloned(), taken as usize));
        }
        drawn
    }

    /// Ends a fault. False if it is none of this disk's.
    pub(in crate::disk) fn mend(&mut self, injection: Injection) -> bool {
        self.contents().for_each(|content| content.forget_stray(injection));
        if let Some((frozen, _)) = &mut self.frozen {
            frozen.mend(injection);
        }
        self.faults.end(injection)
    }

    /// Does `act` with the faults and the crash point that are in force for this caller.
    pub(in crate::disk) fn as_met_by<T>(&mut self, who: &Caller, act: impl FnOnce(&mut Self) -> T) -> T {
        let lifted = who.is_spared.then(|| (std::mem::take(&mut self.faults), self.armed.take()));
        let output = act(self);
        if let Some(lifted) = lifted {
            (self.faults, self.armed) = lifted;
        }
        output
    }

    /// Does `act` on a volume, with the faults of a machine's disk, and has it noted as that machine's doing.
    pub(in crate::disk) fn as_visited_from<T>(
        &mut self,
        home: &mut Image,
        window: &Arc<Window>,
        act: impl FnOnce(&mut Self) -> T,
    ) -> T {
        (self.scribe, self.window) = (home.scribe.clone(), Some(window.clone()));
        std::mem::swap(&mut self.faults, &mut home.faults);
        let output = act(self);
        std::mem::swap(&mut self.faults, &mut home.faults);
        output
    }

    pub(in crate::disk) fn slowness(&self, rng: &mut Rng, bites: &mut Bites) -> Option<Duration> {
        self.faults.slowness(rng, bites)
    }

    pub(in crate::disk) fn stall(&self) -> Option<Injection> {
        self.faults.stall()
    }

    /// Bites since the last call. None of what happens after the crash point: it never happened.
    pub(in crate::disk) fn take_bitten(&mut self) -> Vec<Injection> {
        let bitten = std::mem::take(&mut self.bitten);
        if self.frozen.is_some() { Vec::new() } else { bitten }
    }

    pub(super) fn strike(&mut self, operation: Operation) -> io::Result<()> {
        let Some((injection, _)) = self.faults.strike(operation) else { return Ok(()) };
        self.bitten.push(injection);
        Err(error(libc::EIO))
    }

    /// A change is permitted and about to happen: a crash point or a write error may come between.
    pub(super) fn begin_change(&mut self) -> io::Result<()> {
        self.operation();
        self.strike(Operation::Write)
    }
}
