//! Names and addresses of a run's machines.

use replica::{NodeId, Secret};
use rt::tls::{Authorities, Identity, Mutual, Pem};
use std::net::{IpAddr, Ipv4Addr};

/// `control`, `worker-1`, …
pub fn machine_names(workers: u64) -> Vec<String> {
    std::iter::once("control".to_owned()).chain((1..=workers).map(|n| format!("worker-{n}"))).collect()
}

/// `client-1`, …
pub fn client_names(clients: u64) -> Vec<String> {
    (1..=clients).map(|n| format!("client-{n}")).collect()
}

/// `@leader:0`, …: whoever leads a Raft group at that moment.
pub(super) fn selectors(partitions: u64) -> impl Iterator<Item = String> {
    (0..=partitions).map(|group| format!("@leader:{group}"))
}

/// Token of simulated clusters.
pub const TOKEN: &str = "simulated-cluster-token";

/// The secret of simulated clusters.
///
/// # Panics
/// Never: it is long enough.
pub fn secret() -> Secret {
    Secret::new("the-secret-of-every-simulated-cluster").expect("a sound secret")
}

/// What peers of simulated clusters show each other, all the same: nobody looks at names. The certificate's key is
/// known to everybody who has this repository.
///
/// # Panics
/// Never: the files fit together, and are valid for a century.
pub(super) fn certificates() -> Mutual {
    let certificate = Pem::new("node.pem", include_str!("../../../../tests/certificates/node.pem"));
    let key = Pem::new("node-key.pem", include_str!("../../../../tests/certificates/node-key.pem"));
    let authority = Pem::new("authority.pem", include_str!("../../../../tests/certificates/authority.pem"));
    let own = Identity::new(&certificate, &key).expect("a certificate and its key");
    Mutual::new(&own, &Authorities::new(&authority).expect("an authority")).expect("signed by it")
}

/// Number of the operator's address: no plan has so many nodes.
pub(crate) const OPERATOR_NUMBER: u64 = 210;

/// Address of a node's machine.
pub fn ip_of(id: NodeId) -> IpAddr {
    // A plan has 101 nodes at most.
    IpAddr::V4(Ipv4Addr::new(10, 0, 0, id as u8))
}

/// API address of a node.
pub fn api_of(id: NodeId) -> String {
    format!("{}:8080", ip_of(id))
}

/// Address of a node for other nodes.
pub fn peer_of(id: NodeId) -> String {
    format!("{}:9090", ip_of(id))
}

/// Address of a client's machine.
pub fn client_ip(client: u32) -> IpAddr {
    // A scenario has sixteen clients at most.
    IpAddr::V4(Ipv4Addr::new(10, 0, 1, client as u8 + 1))
}
