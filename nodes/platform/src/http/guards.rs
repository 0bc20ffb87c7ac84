//! The guards of a node: one for clients, at whichever address they come, and one for peers that have proven nothing
//! yet. So no client can take what peers and the store need.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use replica::options::STRANGERS;
use rt::guard::{Guard, Limits};
use std::sync::atomic::AtomicU64;

/// The listeners of the HTTP API, in measurements.
pub const API: &str = "api";

/// What a node's listeners stand behind.
#[derive(Clone, Debug, Default)]
pub struct Guards {
    /// Of the API's listeners, and of the apps' own.
    pub clients: Guard,
    /// Of the peer address, until a peer has proven that it is one.
    pub peers: Guard,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ListenerLabel {
    listener: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct EndLabels {
    listener: &'static str,
    reason: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct LimitLabels {
    guard: &'static str,
    limit: &'static str,
}

impl Guards {
    /// Allows clients what `limits` say, as far as the process has file handles: half of them are for clients, an
    /// eighth for strangers at the peer address, and the rest for peers and the store.
    pub fn limit(&self, limits: Limits, file_handles: Option<usize>) {
        let part = |of: usize| file_handles.map_or(usize::MAX, |handles| (handles / of).max(1));
        if part(2) < limits.connections {
            let (wanted, connections) = (limits.connections, part(2));
            tracing::warn!(
                wanted,
                connections,
                "too few file handles for all connections: raise `ulimit -n`"
            );
        }
        let (connections, per_address) = (limits.connections.min(part(2)), limits.per_address.min(part(4)));
        self.clients.limit(Limits { connections, per_address, ..limits });
        let connections = STRANGERS.connections.min(part(8));
        let per_address = STRANGERS.per_address.min(part(16));
        self.peers.limit(Limits { connections, per_address, ..STRANGERS });
    }

    /// Puts what came of connections into a registry, to be encoded.
    pub fn register(&self, registry: &mut Registry) {
        let open = Family::<ListenerLabel, Gauge>::default();
        let ended = Family::<EndLabels, Counter>::default();
        for (listener, counts) in [&self.clients, &self.peers].into_iter().flat_map(Guard::counts) {
            open.get_or_create(&ListenerLabel { listener })
                .set(i64::try_from(counts.open).unwrap_or(i64::MAX));
            for (reason, count) in counts.ended {
                ended.get_or_create(&EndLabels { listener, reason: reason.label() }).inc_by(count);
            }
        }
        registry.register("seedstorm_connections", "Connections that are open, by listener", open);
        let help = "Connections that this node has ended, or not taken, by listener and reason";
        registry.register("seedstorm_connections_ended", help, ended);
        self.register_limits(registry);
    }

    fn register_limits(&self, registry: &mut Registry) {
        let counts = Family::<LimitLabels, Gauge>::default();
        let times = Family::<LimitLabels, Gauge<f64, AtomicU64>>::default();
        for (guard, limits) in [("clients", self.clients.limits()), ("peers", self.peers.limits())] {
            for (limit, count) in [("total", limits.connections), ("per_address", limits.per_address)] {
                counts
                    .get_or_create(&LimitLabels { guard, limit })
                    .set(i64::try_from(count).unwrap_or(i64::MAX));
            }
            for (limit, time) in [("head", limits.head), ("idle", limits.idle), ("stall", limits.stall)] {
                times.get_or_create(&LimitLabels { guard, limit }).set(time.as_secs_f64());
            }
        }
        registry.register("seedstorm_connection_limit", "Connections that may be open", counts);
        registry.register(
            "seedstorm_connection_timeout_seconds",
            "How long a connection is waited for",
            times,
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn handles_are_kept_for_peers_and_the_store() {
        let guards = Guards::default();
        guards.limit(Limits::default(), Some(128));
        let (clients, peers) = (guards.clients.limits(), guards.peers.limits());
        assert_eq!((clients.connections, clients.per_address), (64, 32));
        assert!(clients.connections + peers.connections <= 96);
        guards.limit(Limits::default(), None);
        assert_eq!(guards.clients.limits(), Limits::default());
    }
}
