//! Replies that turn a request away and say where it belongs: HTTP's 307 and 308, and Redis Cluster's MOVED and ASK.

use http::Uri;

/// Where a request is to be sent instead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Redirect {
    /// An address or a name; `None` for the machine that has answered.
    pub(crate) host: Option<String>,
    /// `None` for the port that has answered.
    pub(crate) port: Option<u16>,
    /// HTTP: whether the other end speaks TLS, if the reply says so.
    pub(crate) is_encrypted: Option<bool>,
    /// HTTP: the path with its query.
    pub(crate) path: Option<String>,
    /// RESP: the slot is on its way there, so `ASKING` has to come first.
    pub(crate) is_asking: bool,
}

impl Redirect {
    /// Of the header `Location`, if that is a URL of HTTP or begins with a slash.
    pub(super) fn of_location(location: &str, is_encrypted: bool) -> Option<Self> {
        let location = location.split('#').next()?;
        let uri: Uri = match location.strip_prefix("//") {
            Some(rest) => format!("http{}://{rest}", if is_encrypted { "s" } else { "" }).parse().ok()?,
            None => location.parse().ok()?,
        };
        let path = Some(uri.query().map_or(uri.path().to_owned(), |query| format!("{}?{query}", uri.path())));
        let (is_encrypted, usual_port) = match uri.scheme_str() {
            None => return location.starts_with('/').then(|| Redirect { path, ..Redirect::default() }),
            Some("http") => (false, 80),
            Some("https") => (true, 443),
            Some(_) => return None,
        };
        Some(Redirect {
            host: Some(uri.host()?.trim_matches(['[', ']']).to_owned()),
            port: Some(uri.port_u16().unwrap_or(usual_port)),
            is_encrypted: Some(is_encrypted),
            path,
            is_asking: false,
        })
    }

    /// Of an error such as `MOVED 3999 10.0.0.2:6379`. An empty host is the one that has answered.
    pub(super) fn of_resp_error(text: &str) -> Option<Self> {
        let [kind @ ("MOVED" | "ASK"), _slot, address] = Vec::from_iter(text.split(' '))[..] else {
            return None;
        };
        let (host, port) = address.rsplit_once(':')?;
        Some(Redirect {
            host: (!host.is_empty()).then(|| host.trim_matches(['[', ']']).to_owned()),
            port: Some(port.parse().ok()?),
            is_asking: kind == "ASK",
            ..Redirect::default()
        })
    }

    /// False if it leads to another path than that of `asked`, such as a login page. A slash at the end does not count.
    pub(crate) fn keeps_the_path(&self, asked: &str) -> bool {
        let bare =
            |it: &str| it.split('?').next().unwrap_or_default().trim_end_matches('/').replace(' ', "%20");
        self.path.as_deref().is_none_or(|path| bare(path) == bare(asked))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_location_is_a_url_or_a_path() {
        let place = |location| {
            let Redirect { host, port, path, .. } = Redirect::of_location(location, true)?;
            Some(format!("{} {} {}", host.unwrap_or_default(), port.unwrap_or(0), path?))
        };
        assert_eq!(place("http://db-2?a=1#top").as_deref(), Some("db-2 80 /?a=1"));
        assert_eq!(place("//[::1]/items").as_deref(), Some("::1 443 /items"));
        assert_eq!(place("/items/").as_deref(), Some(" 0 /items/"));
        assert_eq!([place("items"), place("ftp://db/items"), place("")], [None, None, None]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn an_error_of_a_cluster_names_host_and_port(is_asking: bool, host in "[a-z0-9.:-]{0,12}", port: u16, other in ".*") {
            let text = format!("{} 7 {host}:{port}", if is_asking { "ASK" } else { "MOVED" });
            let host = Some(host).filter(|host| !host.is_empty());
            let expected = Redirect { host, port: Some(port), is_asking, ..Redirect::default() };
            prop_assert_eq!(Redirect::of_resp_error(&text), Some(expected));
            prop_assert_eq!(Redirect::of_resp_error(&format!("ERR {other}")), None);
            prop_assert!(Redirect::of_location(&other, false).is_none_or(|it| it.path.is_some()));
        }
    }
}
