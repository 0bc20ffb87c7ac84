//! An address that requests go to, in the parts that a request needs.

use crate::LoadError;
use crate::connection::{Target, Wire};
use reqwest::Url;

/// Where to connect, and what every request to it says.
#[derive(Clone, Debug)]
pub struct Address {
    /// Where to connect.
    pub target: Target,
    /// What paths begin with; ends in a slash.
    pub base: String,
    /// The header `host`.
    pub host: String,
}

impl Address {
    /// The parts of all addresses of a run.
    ///
    /// # Errors
    /// If a URL has no host.
    pub fn all(urls: &[Url], wire: Wire) -> Result<Vec<Self>, LoadError> {
        urls.iter().enumerate().map(|(number, url)| Self::new(number, url, wire)).collect()
    }

    /// The parts of a URL that was found good; `number` counts the addresses of a run. The URL decides about TLS.
    ///
    /// # Errors
    /// If it has no host.
    pub fn new(number: usize, url: &Url, wire: Wire) -> Result<Self, LoadError> {
        let address = url.host_str().zip(url.port_or_known_default());
        let reason = || format!("`{url}` has no host");
        let (host, port) =
            address.ok_or_else(|| LoadError::Option { option: "--target", reason: reason() })?;
        let named_port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        Ok(Self {
            // An IPv6 address stands in brackets in a URL, and nowhere else.
            target: Target {
                number,
                host: host.trim_matches(['[', ']']).to_owned(),
                port,
                wire: Wire { tls: url.scheme() == "https", ..wire },
            },
            base: url.path().to_owned(),
            host: format!("{host}{named_port}"),
        })
    }
}
