//! One VictoriaMetrics, which keeps metrics as ours does, without copies and without a sync for what it acknowledges.

use super::cluster::{Cluster, Kind, Member};
use super::place::Place;
use super::replicated::Rivalry;
use bytes::Bytes;
use loadgen::reserve_address;
use std::path::Path;

/// What it does of a figure's work: this script of wrk's.
pub(super) fn rivalry(script: &'static str) -> Rivalry {
    let begin = |place: &Place| place.victoria.as_deref().map(|program| start(place, program)).transpose();
    Rivalry { name: "Victoria", start: begin, script, fill: None }
}

fn start(place: &Place, program: &Path) -> anyhow::Result<Cluster> {
    let folder = place.fresh_folder("victoria")?;
    let api = reserve_address()?;
    let member = Member {
        program: program.to_owned(),
        arguments: vec![
            format!("-storageDataPath={}", folder.join("data").display()),
            format!("-httpListenAddr={api}"),
        ],
        log: folder.join("log"),
        api,
        child: None,
    };
    let kind = Kind {
        name: "VictoriaMetrics",
        ready: "/health",
        write: ("/write", Bytes::from_static(b"failover value=1.5")),
        leads: |_, _| Ok(true),
        serving: |leader| vec![leader],
    };
    Cluster::start(kind, vec![member], &place.http)
}
