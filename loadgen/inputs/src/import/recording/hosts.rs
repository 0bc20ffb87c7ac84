//! Which hosts of a recording get load. A page also talks to analytics, fonts and payment providers, which get none.

use super::Exchange;
use crate::import::ImportError;
use crate::import::MissingLinks;
use crate::import::draft::Purpose;
use std::collections::BTreeMap;
use url::Url;

/// Which requests of a recording are kept.
#[derive(Clone, Debug, Default, clap::Args)]
#[non_exhaustive]
pub struct Selection {
    /// Keep the requests to this host; repeatable. The first becomes the target, and the others get load at their
    /// recorded URLs [default: the host of the first request's site that is written to most]
    #[arg(long = "host", value_name = "HOST", conflicts_with_all = ["file", "openapi"])]
    pub hosts: Vec<String>,

    /// Keep a HAR file's images, scripts, style sheets and fonts
    #[arg(long, conflicts_with_all = ["file", "openapi", "curl"])]
    pub assets: bool,

    /// Those of this host that lead to the simulated system, the first to the target.
    #[arg(skip)]
    ports: Vec<u16>,

    /// Those that a replay has shown.
    #[arg(skip)]
    pub(super) links: MissingLinks,
}

pub(super) fn origin(url: &Url) -> String {
    url.origin().ascii_serialization()
}

/// `example.org` for `api.example.org`. Only a guess at a default: `--host` decides.
fn site(url: &Url) -> Vec<&str> {
    if matches!(url.host_str(), Some("127.0.0.1" | "[::1]"))
        || url.domain().is_some_and(|it| it.ends_with(".localhost"))
    {
        return vec!["localhost"];
    }
    url.domain()
        .map_or_else(|| url.host_str().into_iter().collect(), |name| name.rsplit('.').take(2).collect())
}

/// Whether `wanted` is the URL's host, its host and port, or its origin.
fn is_named(url: &Url, wanted: &str) -> bool {
    let host = url.host_str().unwrap_or_default();
    let with_port = format!("{host}:{}", url.port_or_known_default().unwrap_or_default());
    [host, &with_port, &origin(url)]
        .iter()
        .any(|name| name.eq_ignore_ascii_case(wanted.trim_end_matches('/')))
}

/// The origin with the most requests; of several, the earliest.
fn busiest<'a>(urls: impl Iterator<Item = &'a Url>) -> Option<String> {
    let mut counts = BTreeMap::new();
    for (place, url) in urls.enumerate() {
        counts.entry(origin(url)).or_insert((0, std::cmp::Reverse(place))).0 += 1;
    }
    counts.into_iter().max_by_key(|(_, rank)| *rank).map(|(origin, _)| origin)
}

impl Selection {
    pub(in crate::import) fn of_a_replay(ports: &[u16], links: &MissingLinks) -> Self {
        Self { ports: ports.to_vec(), links: links.clone(), ..Self::default() }
    }

    /// The place of its port among those that lead to the system.
    fn port_of(&self, url: &Url) -> Option<usize> {
        self.ports
            .iter()
            .position(|it| site(url) == ["localhost"] && url.port_or_known_default() == Some(*it))
    }

    /// The origin of the target's port, if it is written to, or if the system file says where the other ports lead.
    fn by_its_port(&self, exchanges: &[Exchange]) -> Option<String> {
        let own = || exchanges.iter().filter(|it| self.port_of(&it.url) == Some(0));
        let has_others = exchanges.iter().any(|it| self.port_of(&it.url) > Some(0));
        let found = busiest(own().filter(|it| has_others || it.method != "GET").map(|it| &it.url));
        found.or_else(|| has_others.then(|| format!("http://localhost:{}", self.ports[0])))
    }

    /// Removes the requests to other hosts, and returns the origin that the target stands for.
    pub(super) fn retain(
        &self,
        exchanges: &mut Vec<Exchange>,
        left_out: &mut Vec<String>,
        purpose: Purpose,
    ) -> Result<Option<String>, ImportError> {
        let urls = || exchanges.iter().map(|exchange| &exchange.url);
        let Some(first) = urls().next() else { return Ok(None) };
        if let Some(absent) = self.hosts.iter().find(|wanted| !urls().any(|url| is_named(url, wanted))) {
            let example = busiest(urls()).unwrap_or_default();
            return Err(ImportError::Invalid(format!("no request goes to {absent}; most go to {example}")));
        }
        let target = match self.hosts.first() {
            Some(wanted) => busiest(urls().filter(|url| is_named(url, wanted))),
            None => {
                // Where one server has the pages and another the API, a flow is about the one that is written to.
                let writes = exchanges.iter().filter(|it| it.method != "GET");
                let is_own = |url: &&Url| site(url) == site(first);
                // A recording may begin on any page. Elsewhere than on localhost, a write may be a beacon.
                let is_local = |url: &&Url| site(url) == ["localhost"];
                let written = writes.map(|it| &it.url);
                let by_writes =
                    busiest(written.clone().filter(is_own)).or_else(|| busiest(written.filter(is_local)));
                self.by_its_port(exchanges).or(by_writes).or_else(|| busiest(urls().filter(is_own)))
            }
        };
        let mut others: BTreeMap<String, usize> = BTreeMap::new();
        exchanges.retain(|Exchange { url, .. }| {
            let is_kept = Some(origin(url)) == target
                || self.port_of(url) > Some(0)
                || self.hosts.iter().skip(1).any(|wanted| is_named(url, wanted));
            if !is_kept {
                *others.entry(origin(url)).or_default() += 1;
            }
            is_kept
        });
        let advice = if purpose == Purpose::Load { "; see --host" } else { "" };
        let reason = |(origin, count)| format!("requests to {origin} ({count}){advice}");
        left_out.extend(others.into_iter().map(reason));
        Ok(target)
    }
}
