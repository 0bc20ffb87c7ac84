//! Keeps a simulation and its guests on one core. Only one of them runs at a time, and a hand-over between two cores
//! costs several times as much as one on the same core.

use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// Simulations on one core, beyond which nobody counts.
const MOST_SHARERS: usize = 16;

/// Pins this thread, and the processes that it starts, to the core with the fewest simulations.
///
/// The result is the claim on that core: a name in the abstract socket namespace, which other harnesses see and which
/// ends with its process. Any failure here costs only speed.
pub(super) fn pin() -> Option<UnixDatagram> {
    let (allowed, current) = (sched_getaffinity(None).ok()?, sched_getcpu());
    if allowed.count() == 1 {
        return None;
    }
    let cores = (current..CpuSet::MAX_CPU).chain(0..current).filter(|core| allowed.is_set(*core));
    let mut seats = (0..MOST_SHARERS).flat_map(|seat| cores.clone().map(move |core| (core, seat)));
    let claim = seats.find_map(|(core, seat)| {
        let name = SocketAddr::from_abstract_name(format!("seedstorm/core/{core}/{seat}")).ok()?;
        Some((core, UnixDatagram::bind_addr(&name).ok()?))
    });
    let mut only = CpuSet::new();
    only.set(claim.as_ref().map_or(current, |(core, _)| *core));
    sched_setaffinity(None, &only).ok()?;
    claim.map(|(_, socket)| socket)
}
