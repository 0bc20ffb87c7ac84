//! The Prometheus text: the node's own measurements, its raft groups, and what its apps add.

use super::account::Account;
use super::guards::Guards;
use super::scrapes::Scrapes;
use crate::cluster::Cluster;
use crate::memory::Memory;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::{Extensions, HeaderMap, header};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use replica::driver::{MemoryStatus, RoomStatus, Status};
use std::collections::BTreeSet;
use std::sync::atomic::AtomicU64;

const OPENMETRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
/// The older format, in which `# EOF` is a comment.
const PLAIN: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The label `group` of what is measured for each raft group.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct GroupLabel {
    /// 0 is the meta group.
    pub group: u64,
}

/// `GET /prometheus`, and `GET /metrics` where nothing else was asked for.
pub async fn prometheus(
    State(cluster): State<Cluster>,
    headers: HeaderMap,
    extensions: Extensions,
) -> Response {
    let accept = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let (media_type, form): (_, fn(&str) -> String) =
        if accept.contains("openmetrics") { (OPENMETRICS, openmetrics) } else { (PLAIN, plain) };
    let turn = match cluster.own::<Scrapes>().admit(extensions.get::<Account>().cloned()).await {
        Ok(turn) => turn,
        Err(error) => return error.into_response(),
    };
    let mut registry = Registry::default();
    cluster.metrics().register(&mut registry);
    cluster.own::<Guards>().register(&mut registry);
    register_process(&mut registry);
    register_messages(&mut registry, &cluster);
    register_budgets(&mut registry, &cluster);
    register_clock(&mut registry, &cluster);
    register_groups(&mut registry, &cluster.status().await);
    for measure in cluster.options().catalogue.apps.iter().filter_map(|app| app.measure) {
        measure(&cluster, &mut registry).await;
    }
    let body = turn.encode(registry, form).await;
    body.map(|body| ([(header::CONTENT_TYPE, media_type)], body)).into_response()
}

/// In the older format a counter's type stands beside the name that its samples have.
fn plain(text: &str) -> String {
    let types = text.lines().filter_map(|line| line.strip_prefix("# TYPE "));
    let counters: BTreeSet<&str> = types.filter_map(|line| line.strip_suffix(" counter")).collect();
    let mut plain = String::with_capacity(text.len() + 16 * counters.len());
    for line in text.split_inclusive('\n') {
        let words: Vec<&str> = line.splitn(4, ' ').collect();
        match words.as_slice() {
            ["#", kind, name, rest] if counters.contains(name) => {
                plain.extend(["# ", *kind, " ", *name, "_total ", *rest]);
            }
            _ => plain.push_str(line),
        }
    }
    plain
}

/// OpenMetrics wants no sum of a histogram with bounds below zero, for it could fall, and no count without a sum.
fn openmetrics(text: &str) -> String {
    let below_zero: BTreeSet<(&str, &str)> = text.lines().filter_map(below_zero).collect();
    let mut open = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        if total(line).is_none_or(|series| !below_zero.contains(&series)) {
            open.push_str(line);
        }
    }
    open
}

/// Name and labels of a histogram, if the line is a bucket of it that ends below zero.
fn below_zero(line: &str) -> Option<(&str, &str)> {
    let (name, rest) = line.split_once("_bucket{le=\"-")?;
    let (labels, _) = rest.split_once("\",")?.1.rsplit_once('}')?;
    Some((name, labels))
}

/// The same, if the line is its sum or its count.
fn total(line: &str) -> Option<(&str, &str)> {
    let (name, rest) = line.split_once("_sum{").or_else(|| line.split_once("_count{"))?;
    let (labels, _) = rest.rsplit_once('}')?;
    Some((name, labels))
}

/// By the names that all Prometheus clients use.
fn register_process(registry: &mut Registry) {
    let usage = rt::process::usage();
    let cpu = Counter::<f64, AtomicU64>::default();
    cpu.inc_by(usage.cpu.as_secs_f64());
    // The format adds `_total`.
    registry.register("process_cpu_seconds", "Total user and system CPU time spent in seconds", cpu);
    let help = "Resident memory size in bytes";
    show(registry, "process_resident_memory_bytes", help, whole(usage.resident_bytes));
}

fn show(registry: &mut Registry, name: &str, help: &str, value: i64) {
    let gauge = Gauge::<i64>::default();
    gauge.set(value);
    registry.register(name, help, gauge);
}

/// Gauges are signed; numbers beyond 2^63 are out of reach.
fn whole(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn register_messages(registry: &mut Registry, cluster: &Cluster) {
    let help = "Memory of large requests and answers that are under way";
    let memory = cluster.own::<Memory>();
    show(registry, "seedstorm_message_bytes", help, whole(memory.taken_bytes()));
    let help = "What large requests and answers may take";
    show(registry, "seedstorm_message_budget_bytes", help, whole(memory.total_bytes()));
    let help = "Writes that wait for a leader, or for its answer";
    let (waiting, budget) = cluster.waiting_write_bytes();
    show(registry, "seedstorm_waiting_write_bytes", help, whole(waiting));
    let help = "What waiting writes may take";
    show(registry, "seedstorm_waiting_write_budget_bytes", help, whole(budget));
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct AppLabel {
    app: &'static str,
}

fn register_budgets(registry: &mut Registry, cluster: &Cluster) {
    let budgets = Family::<AppLabel, Gauge>::default();
    let apps = cluster.options().catalogue.apps;
    for (app, bytes) in apps.iter().filter_map(|app| Some((app.name, app.budget_bytes?))) {
        budgets.get_or_create(&AppLabel { app }).set(whole(bytes as u64));
    }
    registry.register(
        "seedstorm_state_budget_bytes",
        "What the state of an app may take in a group",
        budgets,
    );
}

/// Left out as long as the cluster's time is not known here.
fn register_clock(registry: &mut Registry, cluster: &Cluster) {
    let (Some(now_ms), Some(offset_ms)) = (cluster.agreed_ms(), cluster.clock_offset_ms()) else { return };
    let mut show = |name: &str, help: &str, seconds: f64| {
        let gauge = Gauge::<f64, AtomicU64>::default();
        gauge.set(seconds);
        registry.register(name, help, gauge);
    };
    let help = "What a majority of the members' clocks agree on, since the Unix epoch";
    show("seedstorm_cluster_time_seconds", help, now_ms as f64 / 1e3);
    let help = "By how much this machine's clock is ahead of the cluster's time";
    show("seedstorm_clock_offset_seconds", help, offset_ms as f64 / 1e3);
}

fn register_groups(registry: &mut Registry, status: &Status) {
    type Column = (&'static str, &'static str, fn(&replica::driver::GroupStatus) -> u64);
    let columns: [Column; 9] = [
        ("seedstorm_raft_is_leader", "1 if this node leads the group", |g| u64::from(g.leads)),
        ("seedstorm_raft_term", "Raft term", |g| g.term),
        ("seedstorm_raft_commit_index", "Last committed index", |g| g.commit),
        ("seedstorm_raft_applied_index", "Last applied index", |g| g.applied),
        ("seedstorm_idempotency_keys", "Keys remembered", |g| g.dedup_keys as u64),
        ("seedstorm_idempotency_key_bytes", "What keys take that are remembered for a time", |g| {
            g.dedup_bytes
        }),
        ("seedstorm_state_bytes", "What the group's state takes in memory, about", |g| g.state_bytes),
        ("seedstorm_raft_log_bytes", "What the group's log takes in memory", |g| g.log_bytes),
        ("seedstorm_raft_snapshots_sent_or_installed", "Snapshots since the start", |g| g.snapshots),
    ];
    for (name, help, value) in columns {
        let family = Family::<GroupLabel, Gauge>::default();
        for group in &status.groups {
            family.get_or_create(&GroupLabel { group: group.group }).set(whole(value(group)));
        }
        registry.register(name, help, family);
    }
    register_room(registry, status.room);
    register_data(registry, status.memory);
}

fn register_data(registry: &mut Registry, memory: MemoryStatus) {
    let help = "What states and idempotency keys of all groups take in memory, about";
    show(registry, "seedstorm_data_bytes", help, whole(memory.data_bytes));
    let help = "What they may take before no state grows";
    show(registry, "seedstorm_data_budget_bytes", help, whole(memory.data_budget_bytes));
    let help = "What logs may take in memory that are kept for members that lag";
    show(registry, "seedstorm_raft_log_budget_bytes", help, whole(memory.log_budget_bytes));
}

fn register_room(registry: &mut Registry, room: RoomStatus) {
    let help = "Free bytes on the disk of the data directory";
    show(registry, "seedstorm_disk_free_bytes", help, room.free_bytes.map_or(-1, whole));
    let help = "Free bytes below which no new writes are taken";
    show(registry, "seedstorm_disk_mark_bytes", help, whole(room.mark_bytes));
    let help = "1 if the disk is nearly full and no new writes are taken";
    show(registry, "seedstorm_read_only", help, i64::from(room.read_only));
}

#[cfg(test)]
mod tests {
    use super::{openmetrics, plain};

    const TEXT: &str = "# HELP a How many.\n# TYPE a counter\na_total{x=\"1\"} 3\n\
                        # HELP h Values.\n# TYPE h histogram\n\
                        h_sum{m=\"up\"} 5\nh_count{m=\"up\"} 1\nh_bucket{le=\"8.0\",m=\"up\"} 1\n\
                        h_sum{m=\"down\"} -3\nh_count{m=\"down\"} 1\nh_bucket{le=\"-2.0\",m=\"down\"} 1\n# EOF\n";

    #[test]
    fn the_older_format_names_counters_as_their_samples() {
        let text = plain(TEXT);
        assert!(text.starts_with("# HELP a_total How many.\n# TYPE a_total counter\na_total{"), "{text}");
        assert_eq!(text.replace(" a_total ", " a "), TEXT, "and changes nothing else");
    }

    #[test]
    fn what_can_fall_has_no_sum() {
        let gone = "h_sum{m=\"down\"} -3\nh_count{m=\"down\"} 1\n";
        assert_eq!(openmetrics(TEXT), TEXT.replace(gone, ""));
    }
}
