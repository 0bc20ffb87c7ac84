//! What the generator and the nodes of the invented load run did, made to fit its seconds.

use crate::model::{Gauge, LoadDetail, LoadSecond};

const NODES: [&str; 3] = ["worker-1", "worker-2", "worker-3"];
const USERS: u64 = 512;

pub(super) fn of(seconds: &[LoadSecond]) -> LoadDetail {
    let mut detail = LoadDetail::default();
    for (at, second) in (0_u64..).zip(seconds) {
        let slice = detail.at(at);
        slice.count(second.intended_p50_us, second.ok * 4 / 5);
        slice.count(second.intended_p50_us * 2, second.ok / 6);
        slice.count(second.intended_p99_us, second.ok / 30);
        let under_way = second.offered * second.intended_p50_us / 1_000_000;
        slice.record(Gauge::Requests, "in flight", under_way.min(USERS));
        slice.record(Gauge::Requests, "queued", under_way.saturating_sub(USERS));
        slice.record(Gauge::Errors, "shed", second.failed * 2 / 3);
        slice.record(Gauge::Errors, "ambiguous", second.failed.div_ceil(3));
        slice.record(Gauge::CpuPercent, "generator", 8 + second.sent / 114);
        slice.record(Gauge::CpuPercent, "all nodes", 20 + second.sent / 32);
        slice.record(Gauge::PacerLagUs, "pacer", 40 + (second.offered - second.sent) * 1_000);
        for (tenths, node) in (3_u64..).zip(NODES) {
            slice.record(Gauge::CommitUs, node, second.service_p50_us * (tenths + 3) / 10);
            slice.record(Gauge::FsyncUs, node, second.service_p50_us * tenths / 10);
        }
        for group in 1..=4_usize {
            let changes = usize::from(group == 1 && at > 160);
            let node = NODES[(group - 1 + changes) % NODES.len()];
            detail.saw_leader(node, group as u64, 1 + changes as u64, second.at_seconds);
        }
    }
    detail
}
