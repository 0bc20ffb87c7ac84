//! The run's own targets, and the way to any other URL.

use super::Message;
use crate::connection::{Address, Client};
use reqwest::Url;
use std::borrow::Cow;
use std::sync::Arc;

/// Finds where requests go.
#[derive(Clone, Debug)]
pub(crate) struct Router {
    client: Arc<Client>,
    /// At least one.
    own: Vec<Address>,
}

impl Router {
    pub(crate) fn new(client: Arc<Client>, own: Vec<Address>) -> Self {
        Self { client, own }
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

    /// Aims a message at a URL, or at a reference that is relative to where it goes now.
    ///
    /// # Errors
    /// Why it cannot go there, without quoting the URL: it may come from an answer, and hold a secret.
    pub(crate) fn aim<'a>(&'a self, message: &mut Message<'a>, reference: &str) -> Result<(), String> {
        let here = message.url().ok_or("the request has no valid URL")?;
        let url = here.join(reference).map_err(|error| format!("not a valid URL: {error}"))?;
        // With a `host` header, the service names itself otherwise than we reach it.
        if !is_same_origin(&here, &url) {
            let address = self.client.address(&url).map_err(|error| error.to_string())?;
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
