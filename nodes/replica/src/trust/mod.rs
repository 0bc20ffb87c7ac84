//! Why a node believes that another one belongs to its cluster.
//!
//! **What peers prove.** Every cluster has a secret. Who dials draws a nonce and says who it is, whom it
//! calls and which cluster it knows; who listens answers with a nonce of its own; then each shows, with
//! HMAC-SHA256 under the secret, that it knows it (`handshake`). A proof covers the whole handshake: both
//! nonces, both nodes, both clusters, both incarnations, the protocol, and which side it comes from. So none can
//! be used again, sent back to whoever made it, or taken for another node's. The dialling side goes first:
//! a stranger who calls gets a nonce and nothing to try secrets on. The secret itself is on no wire.
//!
//! **After that** every frame goes sealed (`seal`): AES-256-GCM under a key for each direction, made of
//! the secret and the handshake, with the frame's number as its nonce. Somebody on the path can neither
//! read nor change a frame, nor drop, repeat or swap any, without the connection ending; he can delay and
//! end connections, and count bytes. There is no exchange of keys: who records connections and learns the
//! secret later can read them then.
//!
//! **With certificates** a connection is TLS 1.3 before anything else: both sides show a certificate that the
//! cluster's authority has signed ([`rt::tls::Mutual`]). The handshake goes on inside it and frames need no
//! seal of their own; keys are forgotten with the connection. No names are compared: peers are reached under
//! whatever addresses somebody wrote down, which may change and which certificates need not know. What is
//! proven is "the authority signed me", the same as "I know the secret"; so the authority must sign for this
//! cluster only. Where it signs for others too, the cluster has a secret *as well*: proofs in the handshake
//! then cover the TLS connection, so that who has only one of the two gets nowhere, not even between two
//! members.
//!
//! **Without either** a node speaks with processes of its own machine only, whoever they are. The same
//! handshake is made, under a key that everybody knows.
//!
//! **Guests** (node 0) know the secret and belong to nobody yet. They may introduce themselves, ask who
//! lives at an address, and ask to join; nothing else.
//!
//! **The cluster's id** keeps two clusters apart that have the same secret, when an address in a
//! configuration is the other one's. It is random. The leader of group 0 draws it once the cluster is
//! founded (the table of members exists, and everybody speaks format 5) and puts it into that group's log,
//! where the first one stands for ever. Nodes learn it from there *and from nowhere else*: the log has one
//! leader, so no two nodes of a cluster ever believe in different ids, and nobody can be talked into a
//! foreign one by whoever he happens to reach first. It is kept in the store and shown in every handshake.
//! Two nodes that know different ones do not talk. Who knows none yet (a newcomer, a node of a cluster
//! that is being formed or upgraded, one that was away) is let in on the secret alone: it could not learn
//! it otherwise. That leaves the moments in which *both* clusters are being formed to the secret alone,
//! so give different clusters different secrets. The number that protocol 1 compared (always 1) still
//! stands in stores, and decides nothing.
//!
//! **One incarnation at a time.** An id belongs to a data folder, and only one process may live on it
//! (`incarnations`): a copied folder that is started beside the original would give the same votes twice.
//! Each start counts an incarnation in the folder, durably, and draws a token. Both are shown in the handshake. Who
//! is called by an incarnation that it does not know yet asks the process at the id's own address: if that is
//! another one, it is the holder, and the caller is refused. So is one whose count is lower than what was
//! seen (an old copy), and one that comes while the other is still heard. The limit: who cannot reach the
//! holder and has not heard it for a while cannot know it.
//!
//! **Moving to certificates**, a node that has one talks with those that have none yet (`tls_optional`), as long
//! as they know the secret: it takes what comes, and tries without TLS where it calls and TLS fails.
//!
//! **Moving from protocol 1**, which proved nothing: with `accept_unproven` a node takes calls of that
//! protocol as well, and falls back to it where it calls. Whoever reaches the peer port can then pretend
//! to be an old node. It is meant for the time of an upgrade, and for nothing else.

pub(crate) mod handshake;
pub(crate) mod incarnations;
pub(crate) mod seal;
#[cfg(test)]
mod tests;

use hmac::{Hmac, KeyInit, Mac};
use rt::net::TcpStream;
use rt::tls::{Connection, Distrust, Mutual, Unaccepted};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use std::fmt;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use subtle::ConstantTimeEq;

/// Shortest secret, in characters: 128 bits as hexadecimal digits.
pub const SECRET_CHARACTERS: usize = 32;

/// What every node of a cluster knows, and nobody else.
#[derive(Clone)]
pub struct Secret([u8; 32]);

/// A text that is no secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a cluster's secret has {SECRET_CHARACTERS} or more visible ASCII characters in one line")]
pub struct BadSecret;

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

impl Secret {
    /// The secret that is written as `text`; space around it does not count.
    pub fn new(text: &str) -> Result<Self, BadSecret> {
        let text = text.trim();
        if text.len() < SECRET_CHARACTERS || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(BadSecret);
        }
        Ok(Secret(Secret::named(text.as_bytes())))
    }

    /// A new one, as text: 64 hexadecimal digits.
    pub fn draw() -> String {
        let mut bytes = [0; 32];
        rt::random::fill(&mut bytes);
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// One that nobody keeps: for the nodes of one process.
    pub fn random() -> Self {
        Secret(Secret::named(Secret::draw().as_bytes()))
    }

    /// What nodes without a secret use: everybody knows it.
    fn public() -> Self {
        Secret(Secret::named(b""))
    }

    fn named(text: &[u8]) -> [u8; 32] {
        mac(text, "seedstorm secret", &[])
    }

    /// A code over `parts` that only who knows the secret can make; `label` says what for.
    fn code(&self, label: &str, parts: &[&[u8]]) -> [u8; 32] {
        mac(&self.0, label, parts)
    }

    /// True if `code` is the one over `parts`. Takes as long whatever is wrong with it.
    fn proves(&self, code: &[u8; 32], label: &str, parts: &[&[u8]]) -> bool {
        self.code(label, parts).ct_eq(code).into()
    }
}

/// HMAC-SHA256 over a label and parts, each with its length before it: no two lists have the same bytes.
fn mac(key: &[u8], label: &str, parts: &[&[u8]]) -> [u8; 32] {
    // HMAC takes keys of any length: `None` cannot be.
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(key) else { return [0; 32] };
    for part in [label.as_bytes()].iter().chain(parts) {
        mac.update(&(part.len() as u64).to_le_bytes());
        mac.update(part);
    }
    mac.finalize().into_bytes().into()
}

/// One run of a process on a data folder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incarnation {
    /// Counts the starts on that folder, from 1; 0 for who has none.
    pub number: u64,
    /// Tells two starts of the same number apart, on two copies of a folder.
    pub token: u64,
}

/// What a node shows other nodes, and what it asks of them. Clones share what can change.
#[derive(Clone, Debug)]
pub struct Credentials {
    /// The cluster's secret; without it and without certificates only processes of this machine are talked to.
    pub secret: Option<Secret>,
    /// The node's certificate, and whose certificates it believes: then peers speak TLS.
    pub tls: Option<Mutual>,
    /// Peers without certificates are talked to as well, if they know the secret.
    pub tls_optional: bool,
    /// Nodes that speak protocol 1, and so prove nothing, are talked to as well.
    pub accept_unproven: bool,
    /// What protocol 1 calls the cluster's number.
    pub number: u64,
    /// The newest protocol that this node speaks.
    pub protocol: u32,
    /// This run of the process.
    pub incarnation: Incarnation,
    /// The cluster's id; 0 as long as it is not known.
    identity: Arc<AtomicU64>,
    /// The data folder here belongs to the id that is shown.
    holds: Arc<AtomicBool>,
}

impl Credentials {
    /// Those of a node that knows no id of its cluster yet.
    pub fn new(secret: Option<Secret>) -> Self {
        Credentials {
            secret,
            tls: None,
            tls_optional: false,
            accept_unproven: false,
            number: 1,
            protocol: crate::format::PROTOCOL,
            incarnation: Incarnation::default(),
            identity: Arc::default(),
            holds: Arc::default(),
        }
    }

    /// The cluster's id; 0 as long as it is not known.
    pub fn identity(&self) -> u64 {
        self.identity.load(Ordering::Relaxed)
    }

    /// The cluster's id is known, for ever.
    pub fn identify(&self, cluster: u64) {
        self.identity.store(cluster, Ordering::Relaxed);
    }

    /// True if the data folder belongs to the id that this node shows.
    pub fn holds(&self) -> bool {
        self.holds.load(Ordering::Relaxed)
    }

    /// The data folder belongs to the id that this node shows, or does not.
    pub fn hold(&self, holds: bool) {
        self.holds.store(holds, Ordering::Relaxed);
    }

    fn key(&self) -> Secret {
        self.secret.clone().unwrap_or_else(Secret::public)
    }

    /// True if `address` may be talked to at all.
    pub(crate) fn allows(&self, address: std::net::SocketAddr) -> bool {
        let certified = self.tls.is_some() && !self.tls_optional;
        self.secret.is_some() || certified || address.ip().to_canonical().is_loopback()
    }

    /// A connection that this node has made, as peers use it.
    pub(crate) async fn dialled(&self, stream: TcpStream) -> io::Result<Connection> {
        match &self.tls {
            Some(tls) => tls.connector().connect(stream, "").await,
            None => Ok(stream.into()),
        }
    }

    /// A connection that came in, as peers use it.
    pub(crate) async fn accepted(&self, stream: TcpStream) -> io::Result<Connection> {
        let Some(tls) = &self.tls else { return Ok(stream.into()) };
        match tls.acceptor().accept(stream).await {
            Ok(stream) => Ok(stream),
            Err(Unaccepted::Plain(stream)) if self.tls_optional => Ok(stream),
            Err(Unaccepted::Plain(_)) => Err(Distrust::Plain.into()),
            Err(Unaccepted::Failed(error)) => Err(error),
        }
    }
}
