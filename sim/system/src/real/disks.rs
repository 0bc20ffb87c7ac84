//! Faults of disks and clocks, through a library that is preloaded. One that no call has met is an error.

use super::cluster::Cluster;
use super::faults::LEADER;
use crate::system::System;
use seedstorm_load::shim::Row;
use seedstorm_plan::FaultKind;
use std::io;
use std::time::Duration;

/// The shim's row, with its value and spread.
fn disk_setting(kind: &FaultKind) -> Option<(Row, u64, u64)> {
    use FaultKind as F;
    Some(match *kind {
        F::SlowDisk { min_ms, max_ms, .. } => (Row::Slow, min_ms, max_ms.saturating_sub(min_ms)),
        F::StalledDisk { .. } => (Row::Stall, 0, 0),
        F::DiskFull { free_bytes, .. } | F::DisksFull { free_bytes, .. } => (Row::Full, free_bytes, 0),
        F::WriteError { after, .. } => (Row::Write, after, 0),
        F::SyncError { after, .. } => (Row::Sync, after, 0),
        _ => return None,
    })
}

pub(super) fn needs_shim(kind: &FaultKind) -> bool {
    disk_setting(kind).is_some()
        || matches!(kind, FaultKind::ClockOffset { .. } | FaultKind::ClockJump { .. })
}

/// The machines that a fault may come to hit.
pub(super) fn candidates<'a>(system: &'a System, kind: &'a FaultKind) -> impl Iterator<Item = usize> + 'a {
    kind.machines().into_iter().flat_map(|name| match name {
        LEADER => (0..system.machines.len()).collect(),
        _ => system.named(name),
    })
}

impl Cluster {
    pub(super) async fn intercept(&self, kind: &FaultKind, index: usize, lasts: Duration) -> io::Result<()> {
        let control = &self.shim.as_ref().ok_or(io::ErrorKind::Unsupported)?.controls[index];
        let (row, ran_in_full) = match (disk_setting(kind), kind) {
            (Some((row, value, spread)), _) => {
                if matches!(row, Row::Full | Row::Write | Row::Sync) {
                    self.nodes[index].excuse();
                }
                control.arm(row, value, spread)?;
                let ran_in_full = self.wait(lasts).await;
                control.disarm(row)?;
                (row, ran_in_full)
            }
            (None, FaultKind::ClockOffset { ms, .. } | FaultKind::ClockJump { ms, .. }) => {
                control.shift_clock(*ms)?;
                let ran_in_full = self.wait(lasts).await;
                if matches!(kind, FaultKind::ClockOffset { .. }) {
                    control.shift_clock(-ms)?;
                }
                (Row::Clock, ran_in_full)
            }
            (None, _) => return Err(io::ErrorKind::Unsupported.into()),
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
