//! Linearizable reads a second: each confirmed by a quorum.

use super::place::Place;
use super::replicated::{self, Rivalry, Work};
use super::table::{Bar, Peer, Row};
use super::{FiguresOptions, etcd};

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    let work = Work {
        name: "reads",
        connections: 256,
        each: 1.0,
        ours: include_str!("scripts/reads_ours.lua"),
        fill: Some(include_str!("scripts/writes_ours.lua")),
        rival: Some(Rivalry {
            fill: Some(include_str!("scripts/writes_etcd.lua")),
            ..etcd::rivalry(include_str!("scripts/reads_etcd.lua"))
        }),
        check: |_, _, _| Ok(()),
    };
    let found = replicated::measure(place, options, &work)?;
    Ok(Row {
        rival: found.rival,
        peer: "etcd 3.2 on 3 x 8 vCPU: 141,578/s",
        spoiled: found.spoiled,
        ..Row::new("linearizable reads", "reads/s", found.ours, Bar::AtLeastTimes(8.0, Peer::Rival))
    })
}
