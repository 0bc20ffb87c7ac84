//! Single metrics a second: one replicated, synced write a request.

use super::place::Place;
use super::replicated::{self, Work};
use super::table::{Bar, Peer, Row};
use super::{FiguresOptions, etcd};

/// Single metrics, each a request, over this many connections.
pub(super) fn work(name: &'static str, connections: usize) -> Work {
    Work {
        name,
        connections,
        each: 1.0,
        ours: include_str!("scripts/writes_ours.lua"),
        fill: None,
        rival: Some(etcd::rivalry(include_str!("scripts/writes_etcd.lua"))),
        check: |_, _, _| Ok(()),
    }
}

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Vec<Row>> {
    let found = replicated::measure(place, options, &work("writes", 256))?;
    let rate = Row {
        rival: found.rival,
        peer: "etcd 3.2 on 3 x 8 vCPU: 44,341/s (leader only), 50,104/s (all members); \
               TiKV on 16 vCPU: 8,805/s",
        spoiled: found.spoiled,
        ..Row::new("single-metric writes", "writes/s", found.ours, Bar::AtLeastTimes(4.0, Peer::Rival))
    };
    let slowest = Row {
        name: "single-metric writes, p99",
        unit: "ms",
        ours: found.ours_p99_ms,
        bar: Bar::AtMostTimes(0.4, Peer::Rival),
        rival: found.rival_p99_ms,
        peer: "",
        ..rate.clone()
    };
    let switches = Row {
        spoiled: rate.spoiled.clone(),
        ..Row::new(
            "context switches a write",
            "switches",
            found.ours_switches,
            Bar::AtMostTimes(0.5, Peer::Other),
        )
    };
    Ok(vec![rate, slowest, switches])
}
