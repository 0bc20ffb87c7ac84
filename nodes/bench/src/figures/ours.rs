//! The cluster: a control node and some workers.

use super::cluster::{Cluster, Kind, Member};
use super::failover::KEY;
use super::http::Http;
use super::place::Place;
use anyhow::Context;
use bytes::Bytes;
use loadgen::reserve_address;
use serde_json::Value;
use std::path::Path;

/// Partitions of the cluster.
pub(super) const PARTITIONS: u32 = 4;

/// Starts one with two workers in a directory of its own.
pub(super) fn start(place: &Place) -> anyhow::Result<Cluster> {
    start_in(&place.fresh_folder("ours")?, &place.node, &["run"], 2, &place.http)
}

/// Starts one in `folder`. `run` is what `program` needs to be a node.
pub(super) fn start_in(
    folder: &Path,
    program: &Path,
    run: &[&str],
    workers: u64,
    http: &Http,
) -> anyhow::Result<Cluster> {
    let nodes = 1..=workers + 1;
    let peers = nodes.clone().map(|id| Ok(format!("{id}={}", reserve_address()?)));
    let peers = peers.collect::<anyhow::Result<Vec<_>>>()?.join(",");
    let mut members = Vec::new();
    for id in nodes {
        let role = if id == 1 { "control" } else { "worker" };
        let api = reserve_address()?;
        let data = folder.join(id.to_string()).display().to_string();
        let (id, partitions) = (id.to_string(), PARTITIONS.to_string());
        let start = ["--role", role, "--id", &id, "--listen", &api, "--data", &data];
        let rest = ["--peers", &peers, "--partitions", &partitions];
        members.push(Member {
            program: program.to_owned(),
            arguments: run.iter().chain(&start).chain(&rest).map(ToString::to_string).collect(),
            log: folder.join(format!("{id}.log")),
            api,
            child: None,
        });
    }
    let kind = Kind {
        name: "our cluster",
        ready: "/readyz",
        write: ("/metrics", Bytes::from(format!("{{\"metric_name\":\"{KEY}\",\"value\":1.5}}"))),
        leads,
        // The workers; the control node leads no partition while they live.
        serving: |_| vec![1, 2],
    };
    Cluster::start(kind, members, http)
}

fn leads(http: &Http, api: &str) -> anyhow::Result<bool> {
    let answer: Value = serde_json::from_slice(&http.get(api, "/replicas")?)?;
    let wanted = platform::partition::group_of(KEY, PARTITIONS);
    let wanted = serde_json::to_value(wanted)?;
    let groups = answer["groups"].as_array().context("no groups in /replicas")?;
    Ok(groups.iter().any(|group| group["group"] == wanted && group["leads"] == true))
}
