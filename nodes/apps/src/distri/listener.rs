//! The byte protocol: `[apps.distri] listen = "127.0.0.1:3000"` opens it. Frames: `client::distri::frame`.
//!
//! Bounded: connections, by the node's guard of clients; the bytes of frames under way (`platform::memory`); the
//! time for a frame. A frame that makes no sense is answered; one that is too long, or does not come, costs the
//! connection. Off loopback, and with strict authentication, every connection begins with the token, but for those
//! of nodes, which prove their key.

use super::functions::Functions;
use super::nodes::{self, Cloud};
use super::services;
use client::distri::{Request, Response, frame, hex, prove};
use futures::future::{Either, select};
use http::StatusCode;
use platform::Auth;
use platform::app::BindError;
use platform::cluster::Cluster;
use platform::http::auth::is_loopback;
use platform::http::auth::is_token;
use platform::http::error::ApiError;
use platform::http::guards::Guards;
use platform::memory::{Memory, SMALL_BYTES, Share, Taken};
use replica::ReadError;
use rt::guard::{Place, Reason, Usage};
use rt::net::{TcpListener, TcpStream};
use rt::task::TaskGroup;
use rt::time;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt};

/// How long a connection may say nothing: longer than at the API, where clients are told.
const IDLE: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(200);
/// Bytes of a frame that are read before other tasks get their turn.
const PIECE_BYTES: usize = 64 << 10;

/// The table `[apps.distri]`.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    /// Where the byte protocol listens; nowhere without.
    pub listen: Option<String>,
    /// Where others reach it, if that is not where it listens.
    pub address: Option<String>,
    /// A file with the secret key of this node, 64 hexadecimal digits; without, it draws one at every start.
    pub key_file: Option<String>,
    /// Public keys of all nodes, in hexadecimal; without any, those count that nodes tell each other.
    pub nodes: Vec<String>,
}

fn allowed(settings: &Settings) -> Result<Vec<[u8; 32]>, String> {
    let key = |text: &String| {
        hex::key(text).ok_or_else(|| format!("distri: nodes: {text:?} is no key; 64 hexadecimal digits are"))
    };
    settings.nodes.iter().map(key).collect()
}

/// Refuses settings that make no sense; says those that hold.
///
/// # Errors
/// A text that says what is allowed.
pub fn check_settings(cluster: &Cluster) -> Result<serde_json::Value, String> {
    let settings: Settings = cluster.settings("distri")?;
    allowed(&settings)?;
    for (name, address) in [("listen", &settings.listen), ("address", &settings.address)] {
        let port = |address: &String| address.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
        if let Some(address) = address.as_ref().filter(|address| port(address).is_none()) {
            return Err(format!("distri: {name}: {address:?} is no address; host:port is"));
        }
    }
    let options = cluster.options();
    let known = options.token == client::DEV_TOKEN && !options.open;
    if let Some(listen) = settings.listen.as_ref().filter(|listen| known && !is_loopback(listen)) {
        let text = "is reached from elsewhere, and everybody knows the development token: set another one";
        return Err(format!("distri: listen: {listen:?} {text}"));
    }
    if let Some(path) = &settings.key_file {
        let secret =
            read_key(Path::new(path)).map_err(|error| format!("distri: key_file: {path}: {error}"))?;
        cluster.own::<Cloud>().set_secret(secret);
    }
    serde_json::to_value(settings).map_err(|error| error.to_string())
}

fn read_key(path: &Path) -> io::Result<[u8; 32]> {
    let file = rt::disk::open_existing(path)?;
    let wrong = || io::Error::new(io::ErrorKind::InvalidData, "64 hexadecimal digits are wanted");
    let length = usize::try_from(file.size_bytes()?).ok().filter(|length| *length <= 1_024);
    let mut text = vec![0; length.ok_or_else(wrong)?];
    file.read_at(0, &mut text)?;
    std::str::from_utf8(&text).ok().and_then(|text| hex::key(text.trim())).ok_or_else(wrong)
}

/// Where others reach the byte protocol that listens on `bound`; `None` if nobody said it.
fn reached(settings: &Settings, bound: SocketAddr) -> Option<String> {
    let told = settings.address.clone();
    told.or_else(|| (!bound.ip().is_unspecified()).then(|| bound.to_string()))
}

/// Binds the address of the byte protocol, if there is one: a node that cannot have it does not start.
///
/// # Errors
/// [`BindError`].
pub async fn bind(cluster: &Cluster) -> Result<(), BindError> {
    // Checked when the node started.
    let settings: Settings = cluster.settings("distri").unwrap_or_default();
    if let Some(address) = settings.listen {
        let bound = TcpListener::bind(&address).await;
        let listener = bound.map_err(|source| BindError { address, source })?;
        cluster.own::<Cloud>().set_listener(listener);
    }
    Ok(())
}

/// Serves the byte protocol for as long as the node runs.
pub async fn run(cluster: Cluster) {
    // Checked when the node started.
    let settings: Settings = cluster.settings("distri").unwrap_or_default();
    let Some(listener) = cluster.own::<Cloud>().take_listener() else {
        return nodes::keep_time(cluster).await;
    };
    let keys = allowed(&settings).unwrap_or_default();
    tracing::info!(listen = settings.listen, "byte protocol");
    let (admission, memory) = (cluster.own::<Guards>().clients.admission("distri"), cluster.own::<Memory>());
    let tasks = TaskGroup::default();
    let bound = listener.local_addr();
    let exposed = !bound.as_ref().is_ok_and(|bound| bound.ip().is_loopback());
    let rules = Arc::new(Rules { keys, exposed });
    match bound.map(|bound| reached(&settings, bound)) {
        Ok(Some(address)) => tasks.spawn(nodes::live(cluster.clone(), address)),
        _ => tracing::warn!("distri: `address` is not set, so other nodes cannot find this one"),
    }
    loop {
        let (stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "accept failed");
                time::sleep(PAUSE).await;
                continue;
            }
        };
        let Some(place) = admission.enter(peer.ip()) else { continue };
        let (cluster, rules) = (cluster.clone(), rules.clone());
        let (share, patience) = (memory.share(peer.ip()), admission.limits().stall);
        let peer = Peer { usage: place.usage(), share, patience };
        tasks.spawn(async move {
            if let Err(error) = while_placed(place, converse(&cluster, stream, &peer, &rules)).await {
                tracing::debug!(%error, "connection of the byte protocol ended");
            }
        });
    }
}

/// What a connection does, for as long as it has its place.
async fn while_placed(mut place: Place, work: impl Future<Output = io::Result<()>>) -> io::Result<()> {
    rt::select! {
        ended = work => ended,
        () = place.lost() => Err(io::ErrorKind::ConnectionAborted.into()),
    }
}

/// Who is at the other end, and what it may take.
struct Peer {
    usage: Arc<Usage>,
    share: Share,
    /// How long a frame that has begun may take.
    patience: Duration,
}

impl Peer {
    /// The rest of a frame of `length` bytes, and the memory that it takes.
    async fn read<R: AsyncRead + Unpin>(
        &self,
        reader: &mut R,
        length: usize,
    ) -> io::Result<(Vec<u8>, Taken)> {
        self.usage.moved();
        let mut payload = Vec::new();
        let first = frame::read_until(reader, &mut payload, length.min(SMALL_BYTES));
        self.in_time(first, Reason::SlowBody).await?;
        let taken = self.share.take(length).await?;
        self.in_time(read_in_pieces(reader, &mut payload, length), Reason::SlowBody).await?;
        Ok((payload, taken))
    }

    async fn in_time(&self, work: impl Future<Output = io::Result<()>>, reason: Reason) -> io::Result<()> {
        let done = time::timeout(self.patience, work).await;
        done.inspect_err(|_| self.usage.ended(reason)).map_err(slow)?
    }
}

/// Reads until `payload` has `length` bytes. A fast sender never lets a read wait: in one go, a few frames of megabytes
/// would keep all I/O threads from everybody else for a tenth of a second.
async fn read_in_pieces<R: AsyncRead + Unpin>(
    reader: &mut R,
    payload: &mut Vec<u8>,
    length: usize,
) -> io::Result<()> {
    payload.reserve_exact(length.saturating_sub(payload.len()));
    loop {
        let end = length.min(payload.len() + PIECE_BYTES);
        frame::read_until(reader, payload, end).await?;
        if end == length {
            return Ok(());
        }
        rt::task::yield_now().await;
    }
}

/// Who may ask.
struct Rules {
    /// Keys of nodes; without any, those that nodes tell each other.
    keys: Vec<[u8; 32]>,
    /// The protocol can be reached from elsewhere.
    exposed: bool,
}

impl Rules {
    /// True if clients need the token, as things are now.
    fn want_token(&self, cluster: &Cluster) -> bool {
        let options = cluster.options();
        (self.exposed && !options.open) || options.auth == Auth::Strict
    }
}

/// What a connection has proved.
#[derive(Default)]
struct Proof {
    challenge: Option<[u8; prove::CHALLENGE_BYTES]>,
    node: bool,
    token: bool,
}

async fn converse(cluster: &Cluster, stream: TcpStream, peer: &Peer, rules: &Rules) -> io::Result<()> {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let mut proof = Proof::default();
    // A byte that came early, while the request before was at work.
    let mut early: Option<u8> = None;
    loop {
        let Some(length) = next_length(&mut reader, early.take()).await? else { return Ok(()) };
        let (payload, taken) = peer.read(&mut reader, length).await?;
        peer.usage.set_at_work(true);
        let request = Request::decode(&payload);
        drop(payload);
        let answer = match request {
            Ok(request) => {
                let mut byte = [0];
                let work = pin!(answer(cluster, request, &mut proof, rules));
                let ended = pin!(reader.read(&mut byte));
                match select(work, ended).await {
                    Either::Left((answer, _)) => answer,
                    // Nobody waits any more: the work is dropped.
                    Either::Right((Ok(0) | Err(_), _)) => return Ok(()),
                    Either::Right((Ok(_), work)) => {
                        early = Some(byte[0]);
                        work.await
                    }
                }
            }
            Err(text) => Err(ApiError::invalid("invalid-frame", text)),
        };
        peer.usage.set_at_work(false);
        let mut response = respond(cluster, answer).encode();
        // Memory is free again when the answer is out: who reads nothing could else have any number of them.
        let more = peer.share.try_take(response.len().saturating_sub(length));
        if more.is_none() {
            response = respond(cluster, Err(ApiError::Read(ReadError::Busy))).encode();
        }
        peer.in_time(frame::write(&mut writer, &response), Reason::Unread).await?;
        drop((taken, more));
        peer.usage.moved();
    }
}

fn slow(_: time::Elapsed) -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "the frame did not come in time")
}

async fn next_length<R: AsyncRead + Unpin>(reader: &mut R, early: Option<u8>) -> io::Result<Option<usize>> {
    let early: &[u8] = early.as_slice();
    let mut reader = early.chain(reader);
    time::timeout(IDLE, frame::read_length(&mut reader)).await.map_err(slow)?
}

async fn answer(
    cluster: &Cluster,
    request: Request,
    proof: &mut Proof,
    rules: &Rules,
) -> Result<Vec<u8>, ApiError> {
    match request.service.as_str() {
        "Challenge" => {
            let mut challenge = [0; prove::CHALLENGE_BYTES];
            rt::random::fill(&mut challenge);
            proof.challenge = Some(challenge);
            Ok(challenge.into())
        }
        "Prove" => {
            let signer =
                proof.challenge.take().and_then(|challenge| prove::verify(&request.data, &challenge));
            proof.node = match signer {
                Some(key) => nodes::is_node(cluster, &rules.keys, &key).await,
                None => false,
            };
            let text = "the signature is not that of a node over this connection's last challenge";
            let error = || ApiError::app(StatusCode::FORBIDDEN, "not-a-node", "Not a node", text);
            if proof.node { Ok(Vec::new()) } else { Err(error()) }
        }
        "Token" => {
            proof.token = is_token(&request.data, &cluster.options().token);
            if proof.token { Ok(Vec::new()) } else { Err(unauthorized()) }
        }
        _ if rules.want_token(cluster) && !proof.token && !proof.node => Err(unauthorized()),
        _ => services::call(cluster, request, proof.node).await,
    }
}

fn unauthorized() -> ApiError {
    let text = "send the service `Token` with this cluster's token first on every connection";
    ApiError::app(StatusCode::UNAUTHORIZED, "unauthorized", "Token missing or wrong", text)
}

fn respond(cluster: &Cluster, answer: Result<Vec<u8>, ApiError>) -> Response {
    let load = cluster.own::<Functions>().load();
    match answer {
        Ok(data) => Response { status: 200, load, data },
        Err(error) => {
            let problem = error.to_problem();
            Response { status: problem.status, load, data: client::to_json(&problem) }
        }
    }
}
