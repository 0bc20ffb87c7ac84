//! Faults of disks and clocks, through a library that is preloaded. One that no call has met is an error.

use super::cluster::Cluster;
use super::faults::LEADER;
use super::means::{Means, Setting};
use crate::system::System;
use seedstorm_load::shim::Row;
use seedstorm_plan::model::Action;
use std::io;
use std::time::Duration;

pub(super) fn needs_shim(action: &Action) -> bool {
    matches!(Means::of(action), Some(Means::Shim(_)))
}

/// The machines that a fault may come to hit.
pub(super) fn candidates<'a>(system: &'a System, action: &'a Action) -> impl Iterator<Item = usize> + 'a {
    action.machines().into_iter().flat_map(|name| match name {
        LEADER => (0..system.machines.len()).collect(),
        _ => system.named(name),
    })
}

impl Cluster {
    pub(super) async fn intercept(&self, setting: Setting, index: usize, lasts: Duration) -> io::Result<()> {
        let control = &self.shim.as_ref().ok_or(io::ErrorKind::Unsupported)?.controls[index];
        let (row, ran_in_full) = match setting {
            Setting::Disk { row, value, spread } => {
                if matches!(row, Row::Full | Row::Write | Row::Sync) {
                    self.nodes[index].excuse();
                }
                control.arm(row, value, spread)?;
                let ran_in_full = self.wait(lasts).await;
                control.disarm(row)?;
                (row, ran_in_full)
            }
            Setting::Clock { ms, stays } => {
                control.shift_clock(ms)?;
                let ran_in_full = self.wait(lasts).await;
                if !stays {
                    control.shift_clock(-ms)?;
                }
                (Row::Clock, ran_in_full)
            }
        };
        if control.was_hit(row)? || !ran_in_full {
            return Ok(());
        }
        let reason = match control.was_hit(Row::Loaded)? {
            true => {
                "made no call to libc that it applies to. Let it last longer; Go programs make none at all"
            }
            false => "did not load the library for it, which needs glibc, and a TMPDIR without noexec",
        };
        Err(io::Error::other(format!("{} {reason}", self.system.machines[index].name)))
    }
}
