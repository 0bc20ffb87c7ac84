//! An address that requests go to, in the parts that a request needs.

use super::dial::Resolver;
use super::network::Network;
use super::pool::Pool;
use super::tls::Tls;
use super::wire_bytes::WireBytes;
use crate::LoadError;
use prost_reflect::DescriptorPool;
use reqwest::Url;
use std::fmt;
use std::sync::Arc;
use tokio::sync::OnceCell;

/// The schemes of URLs that can be loaded. Every second one is the one before it under TLS.
pub const SCHEMES: [&str; 6] = ["http", "https", "ws", "wss", "grpc", "grpcs"];

/// How a service is spoken to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Wire {
    /// Under TLS.
    pub tls: bool,
    /// HTTP/2 in place of HTTP/1.1.
    pub http2: bool,
    /// Any certificate will do.
    pub insecure: bool,
}

/// What a request becomes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Protocol {
    /// An HTTP request.
    #[default]
    Http,
    /// A message on a WebSocket.
    WebSocket,
    /// A gRPC call.
    Grpc,
}

/// Where requests go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// From zero, without gaps.
    pub number: usize,
    /// Name or IP address.
    pub host: String,
    /// TCP port.
    pub port: u16,
    /// TLS, and the version of HTTP.
    pub wire: Wire,
    /// What the URL's scheme asks for.
    pub protocol: Protocol,
    /// What the clones of this target share.
    pub origin: Origin,
}

impl Target {
    pub(crate) fn network(&self) -> Option<&dyn Network> {
        self.origin.0.network.as_deref()
    }
}

/// What all users share of one target: its IP addresses, HTTP/2 connections and gRPC descriptors.
///
/// It does not tell targets apart, so all are equal.
#[derive(Clone, Default)]
pub struct Origin(pub(super) Arc<Shared>);

#[derive(Default)]
pub(super) struct Shared {
    /// `None`: the system's authorities, and no client certificate.
    pub(super) tls: Option<Arc<Tls>>,
    /// `None`: this host's, through tokio.
    pub(super) network: Option<Arc<dyn Network>>,
    pub(super) bytes: Arc<WireBytes>,
    pub(super) resolver: Resolver,
    pub(super) pool: Pool,
    pub(super) descriptors: OnceCell<DescriptorPool>,
}

impl PartialEq for Origin {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Origin {}

impl fmt::Debug for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Origin").finish_non_exhaustive()
    }
}

/// Where to connect, and what every request to it says.
#[derive(Clone, Debug)]
pub struct Address {
    /// Where to connect.
    pub target: Target,
    /// What paths begin with: the path of the URL, a slash at least.
    pub base: String,
    /// The header `host`.
    pub host: String,
}

impl Address {
    /// The parts of all addresses of a run.
    ///
    /// # Errors
    /// As [`Address::new`].
    pub fn all(urls: &[Url], wire: Wire) -> Result<Vec<Self>, LoadError> {
        urls.iter().enumerate().map(|(number, url)| Self::new(number, url, wire)).collect()
    }

    /// The parts of a URL; `number` counts the addresses of a run. The scheme decides about TLS and the protocol.
    ///
    /// # Errors
    /// If it has no host, or a scheme that is not among [`SCHEMES`].
    pub fn new(number: usize, url: &Url, wire: Wire) -> Result<Self, LoadError> {
        // No error quotes the URL, which may hold a password.
        let refuse = |reason| LoadError::Option { option: "URL", reason };
        let scheme = url.scheme();
        let place = SCHEMES.iter().position(|known| *known == scheme);
        let place = place
            .ok_or_else(|| refuse(format!("the scheme `{scheme}` is not one of {}", SCHEMES.join(", "))))?;
        let host = url.host_str().filter(|host| !host.is_empty());
        let host = host.ok_or_else(|| refuse(format!("no host follows `{scheme}://`")))?;
        let tls = place % 2 == 1;
        let (protocol, http2) =
            [(Protocol::Http, wire.http2), (Protocol::WebSocket, false), (Protocol::Grpc, true)][place / 2];
        let named_port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        Ok(Self {
            target: Target {
                number,
                // An IPv6 address stands in brackets in a URL, and nowhere else.
                host: host.trim_matches(['[', ']']).to_ascii_lowercase(),
                port: url.port().unwrap_or(if tls { 443 } else { 80 }),
                wire: Wire { tls, http2, ..wire },
                protocol,
                origin: Origin::default(),
            },
            base: if url.path().is_empty() { "/" } else { url.path() }.to_owned(),
            host: format!("{host}{named_port}"),
        })
    }
}
