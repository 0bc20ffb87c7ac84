//! The invented events of one seed.

use super::rng::Rng;
use super::timeline::{END, NODES};
use crate::recording::{Event, MessageKind, MomentKind, OperationKind, Recording, ReplicaState, What};

const CLIENTS: [&str; 4] = ["client-0", "client-1", "client-2", "client-3"];
/// An entry of the log takes this many events.
const EVENTS_AN_ENTRY: u64 = 40;

/// `count` events over the whole run of seed `seed`.
pub fn of(seed: u64, count: u64) -> Recording {
    let mut rng = Rng::new(seed ^ 0xeae7);
    let machines = NODES.iter().chain(&CLIENTS).map(|name| (*name).to_owned()).collect();
    let length_ns = (END * 1e9) as u64;
    let events = (0..count).map(|index| event(&mut rng, index, length_ns / count * index)).collect();
    let turning_points = [(0.4, "deciding fault: crash"), (0.5, "point of no return")];
    let turning_points =
        turning_points.map(|(share, what)| ((END * share * 1e9) as u64, what.to_owned())).into();
    Recording { machines, events, turning_points }
}

fn event(rng: &mut Rng, index: u64, at_ns: u64) -> Event {
    let (node, client) = (rng.below(6) as usize, 7 + rng.below(3) as usize);
    let later = |rng: &mut Rng, longest_ms: f64| at_ns + (rng.between(0.2, longest_ms) * 1e6) as u64;
    let moment = |kind, text: &str| What::Moment { kind, text: text.to_owned() };
    let (machine, what) = match rng.below(1000) {
        0..550 => {
            let kind = match rng.below(40) {
                0 => MessageKind::Connect,
                1 => MessageKind::Close,
                _ => MessageKind::Data,
            };
            let (from, to) = if rng.chance(0.2) { (client, node) } else { (node, (node + 1) % 6) };
            let arrives_ns = (!rng.chance(0.02)).then(|| later(rng, 8.0));
            (from, What::Message { kind, to, arrives_ns, bytes: 60 + rng.below(900) })
        }
        550..700 => (node, moment(MomentKind::Write, "/data/journal")),
        700..780 => (node, moment(MomentKind::Sync, "/data/journal")),
        780..940 => {
            let last = index / EVENTS_AN_ENTRY;
            let commit = last.saturating_sub(rng.below(2));
            let state = ReplicaState { term: 1 + at_ns / 9_000_000_000, last, commit, applied: commit };
            (node, What::Replica { group: 1 + node as u64 / 3, state })
        }
        940..990 => {
            let kind = match rng.below(20) {
                0 => OperationKind::Rejected,
                1 => OperationKind::Unknown,
                2..10 => OperationKind::ReadOk,
                _ => OperationKind::WriteOk,
            };
            let ends_ns = (!index.is_multiple_of(997)).then(|| later(rng, 60.0));
            let text = format!("{{append:{{series:series-{},value:{index}}}}}", rng.below(6));
            (client, What::Operation { kind, ends_ns, text })
        }
        990..996 => (node, moment(MomentKind::Mark, "a retry was answered from the dedup table")),
        996..998 => (node, moment(MomentKind::Buggify, "a pooled connection is stale")),
        998 => (node, moment(MomentKind::Connection, "connection 17: reset")),
        _ => (node, moment(MomentKind::Process, if rng.chance(0.5) { "crash" } else { "start" })),
    };
    Event { at_ns, machine, what }
}
