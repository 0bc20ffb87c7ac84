//! The run's own targets, and the way to any other URL.

use super::Message;
use crate::connection::{Address, Client, Target};
use reqwest::Url;
use std::borrow::Cow;
use std::sync::Arc;

/// Finds where requests go.
#[derive(Clone, Debug)]
pub(crate) struct Router {
    client: Arc<Client>,
    /// At least one.
    own: Vec<Address>,
    /// In a simulation, the `host:port` that each of these ports of this host leads to.
    pub(crate) ports: Vec<(u16, String)>,
}

impl Router {
    pub(crate) fn new(client: Arc<Client>, own: Vec<Address>) -> Self {
        Self { client, own, ports: Vec::new() }
    }

    /// The target of arrival `seq`: they take turns.
    pub(crate) fn address(&self, seq: u64) -> &Address {
        &self.own[(seq % self.own.len() as u64) as usize]
    }

    pub(crate) fn addresses(&self) -> &[Address] {
        &self.own
    }

    /// Whether the user named this server, so that it may see the user's credentials.
    pub(crate) fn is_own(&self, address: &Address) -> bool {
        self.own.iter().any(|own| own.target == address.target)
    }

    fn at(&self, scheme: &str, server: &str) -> Result<Address, String> {
        let url = Url::parse(&format!("{scheme}://{server}"))
            .map_err(|error| format!("not a valid URL: {error}"))?;
        self.client.address(&url).map_err(|error| error.to_string())
    }

    /// Makes it a message on a WebSocket of the server that it goes to.
    pub(crate) fn open_a_socket(&self, message: &mut Message<'_>) -> Result<(), String> {
        let Address { target: Target { host, port, wire, .. }, base, host: name } = &*message.address;
        let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
        let target = self.at(if wire.tls { "wss" } else { "ws" }, &format!("{host}:{port}"))?.target;
        message.address = Cow::Owned(Address { target, base: base.clone(), host: name.clone() });
        Ok(())
    }

    /// Aims a message at a URL, or at a reference that is relative to where it goes now.
    ///
    /// # Errors
    /// Why it cannot go there, without quoting the URL: it may come from an answer, and hold a secret.
    pub(crate) fn aim<'a>(&'a self, message: &mut Message<'a>, reference: &str) -> Result<(), String> {
        let here = message.url().ok_or("the request has no valid URL")?;
        let url = here.join(reference).map_err(|error| format!("not a valid URL: {error}"))?;
        // With a `host` header, the service names itself otherwise than we reach it.
        if !is_same_origin(&here, &url) {
            let is_local = url
                .host_str()
                .is_some_and(|it| it == "127.0.0.1" || it.rsplit('.').next() == Some("localhost"));
            let address =
                match self.ports.iter().find(|it| is_local && url.port_or_known_default() == Some(it.0)) {
                    Some((_, server)) => {
                        Address { host: url.authority().to_owned(), ..self.at(url.scheme(), server)? }
                    }
                    None => self.client.address(&url).map_err(|error| error.to_string())?,
                };
            let own = self.own.iter().find(|own| own.target == address.target);
            message.address = own.map_or(Cow::Owned(address), Cow::Borrowed);
            message.host = None;
        }
        let query = url.query().map(|query| format!("?{query}")).unwrap_or_default();
        message.path = format!("/{}{query}", url.path().strip_prefix('/').unwrap_or(url.path()));
        Ok(())
    }
}

/// `Url::origin` knows no gRPC.
fn is_same_origin(one: &Url, other: &Url) -> bool {
    (one.scheme(), one.host_str(), one.port()) == (other.scheme(), other.host_str(), other.port())
}
