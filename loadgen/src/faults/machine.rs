//! Carries out faults of disks and clocks. One that no call of the node ran into is an error.

use super::nodes::Nodes;
use super::plan::{Fault, FaultKind};
use seedstorm_load::FaultLog;
use seedstorm_load::shim::Row;
use std::io;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// How long a node may take to end after an I/O error.
const ENDING: Duration = Duration::from_secs(10);
const LOOK: Duration = Duration::from_millis(20);

/// Brings a fault about and ends it.
pub(super) async fn carry_out(nodes: &Nodes, fault: &Fault, log: &FaultLog) -> io::Result<()> {
    let names: Vec<String> = fault.kind.nodes().into_iter().map(str::to_owned).collect();
    let hit = nodes.find(&names).await;
    if hit.is_empty() {
        return Err(io::Error::other(format!("no node is {}", names.join(", "))));
    }
    let (active, from) = (log.begin(fault.kind.name(), nodes.names(&hit)), Instant::now());
    let to = match fault.kind.disk() {
        Some(setting) => disk(nodes, &hit, setting, from + fault.lasts).await?,
        None => clock(nodes, hit[0], fault).await?,
    };
    active.ended_at(to);
    Ok(())
}

async fn clock(nodes: &Nodes, place: usize, fault: &Fault) -> io::Result<Instant> {
    let (control, ms) = (nodes.control(place)?, fault.kind.clock_ms().unwrap_or_default());
    control.shift_clock(ms)?;
    sleep(fault.lasts).await;
    if matches!(fault.kind, FaultKind::ClockOffset { .. }) {
        control.shift_clock(ms.saturating_neg())?;
    }
    check_hit(nodes, place, Row::Clock)?;
    Ok(Instant::now())
}

async fn disk(
    nodes: &Nodes,
    hit: &[usize],
    (row, value, spread): (Row, u64, u64),
    end: Instant,
) -> io::Result<Instant> {
    hit.iter().try_for_each(|place| nodes.control(*place)?.arm(row, value, spread))?;
    // A node ends on an I/O error by design, and is started again as by a supervisor. These faults hit one node.
    let may_still_end = matches!(row, Row::Write | Row::Sync) && !restart(nodes, hit[0], row, end).await?;
    tokio::time::sleep_until(end.into()).await;
    hit.iter().try_for_each(|place| nodes.control(*place)?.disarm(row))?;
    hit.iter().try_for_each(|place| check_hit(nodes, *place, row))?;
    let ended_late = may_still_end && restart(nodes, hit[0], row, end + ENDING).await?;
    Ok(if ended_late { Instant::now() } else { end })
}

/// Starts the node again if it ends of the error before `until`; true if so.
async fn restart(nodes: &Nodes, place: usize, row: Row, until: Instant) -> io::Result<bool> {
    while Instant::now() < until {
        let was_hit = nodes.control(place)?.was_hit(row)?;
        if was_hit && nodes.has_ended(place) {
            nodes.kill(place).await;
            nodes.revive(place).await?;
            return Ok(true);
        }
        sleep(LOOK).await;
    }
    Ok(false)
}

fn check_hit(nodes: &Nodes, place: usize, row: Row) -> io::Result<()> {
    let control = nodes.control(place)?;
    let reason = match (control.was_hit(row)?, control.was_hit(Row::Loaded)?) {
        (true, _) => return Ok(()),
        (false, true) => {
            "made no call that it applies to; let it last longer, or name a node that holds data"
        }
        (false, false) => "did not load the shim; it needs dynamic linking, and TMPDIR without noexec",
    };
    Err(io::Error::other(format!("not injected: {} {reason}", nodes.names(&[place]).concat())))
}
