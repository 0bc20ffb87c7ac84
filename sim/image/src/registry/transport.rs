//! HTTP for a caller that blocks. It starts no thread: a process with two can neither fork nor enter a user namespace.

use crate::Cause;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::redirect::Policy;
use reqwest::{Client, RequestBuilder, Response, Url};
use std::error::Error;
use std::net::{IpAddr, ToSocketAddrs};
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};

const CONNECT_LIMIT: Duration = Duration::from_secs(15);
const SILENCE_LIMIT: Duration = Duration::from_secs(60);
const MOST_REDIRECTS: usize = 10;
const MOST_DOCUMENT_BYTES: usize = 4 << 20;

pub(super) struct Transport {
    pub(super) client: Client,
    runtime: Runtime,
}

struct OnThisThread;

impl Resolve for OnThisThread {
    fn resolve(&self, name: Name) -> Resolving {
        let found = (name.as_str(), 0).to_socket_addrs();
        Box::pin(std::future::ready(found.map(|all| Box::new(all) as Addrs).map_err(Into::into)))
    }
}

pub(super) fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    host == "localhost" || host.trim_matches(['[', ']']).parse().is_ok_and(|it: IpAddr| it.is_loopback())
}

/// Whether a registry may send its client there. Only one on loopback may name plain HTTP, and only on loopback.
pub(super) fn may_follow(url: &Url, from_loopback: bool) -> bool {
    url.scheme() == "https" || url.scheme() == "http" && from_loopback && is_loopback(url)
}

/// The innermost cause, which has no URL: that of a download is often signed.
fn unreachable(error: reqwest::Error) -> Cause {
    let error = error.without_url();
    let causes = std::iter::successors(Some(&error as &dyn Error), |&error| error.source());
    match causes.last().map(ToString::to_string).unwrap_or_default() {
        text if text.contains("certificate") => Cause::Untrusted(text),
        text => Cause::Unreachable(text),
    }
}

impl Transport {
    pub(super) fn new(is_loopback: bool) -> Result<Self, Cause> {
        let builder = || {
            let redirects = Policy::custom(move |attempt| {
                if attempt.previous().len() > MOST_REDIRECTS {
                    attempt.error("it redirects without end")
                } else if may_follow(attempt.url(), is_loopback) {
                    attempt.follow()
                } else {
                    attempt.error("it redirects to plain HTTP")
                }
            });
            let builder = Client::builder()
                .user_agent(concat!("seedstorm/", env!("CARGO_PKG_VERSION")))
                .connect_timeout(CONNECT_LIMIT)
                .read_timeout(SILENCE_LIMIT)
                .dns_resolver(OnThisThread)
                .redirect(redirects)
                .referer(false)
                // Nobody would notice that an idle connection is closed while a layer is merged.
                .pool_max_idle_per_host(0)
                // A digest is that of the compressed bytes.
                .no_gzip();
            if is_loopback { builder.no_proxy() } else { builder }
        };
        // A host without certificates can still speak plain HTTP.
        let client =
            builder().build().or_else(|_| builder().tls_certs_only([]).build()).map_err(unreachable)?;
        Ok(Transport { client, runtime: Builder::new_current_thread().enable_all().build()? })
    }

    pub(super) fn send(&self, request: RequestBuilder) -> Result<Response, Cause> {
        // Its timers are made when it is sent, and need the runtime.
        self.runtime.block_on(async { request.send().await }).map_err(unreachable)
    }

    pub(super) fn receive(
        &self,
        mut answer: Response,
        mut take: impl FnMut(&[u8]) -> Result<(), Cause>,
    ) -> Result<(), Cause> {
        self.runtime.block_on(async {
            while let Some(piece) = answer.chunk().await.map_err(unreachable)? {
                take(&piece)?;
            }
            Ok(())
        })
    }

    pub(super) fn document(&self, answer: Response) -> Result<Vec<u8>, Cause> {
        let mut bytes = Vec::new();
        self.receive(answer, |piece| {
            bytes.extend_from_slice(piece);
            let fits = bytes.len() <= MOST_DOCUMENT_BYTES;
            if fits { Ok(()) } else { Err(Cause::Protocol("has sent a document of more than 4 MiB")) }
        })?;
        Ok(bytes)
    }
}
