//! How credentials are sent, and kept out of what is shown. Pure.

use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use seedstorm_template::secrets::{MASK, is_secret};

/// The value of `authorization` for `user:password`.
pub fn basic_auth(credentials: &[u8]) -> String {
    format!("Basic {}", BASE64.encode(credentials))
}

/// The same for the credentials of a URL, if it has any.
pub fn url_credentials(url: &Url) -> Option<String> {
    let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    (credentials != ":").then(|| basic_auth(&percent_decode_str(&credentials).collect::<Vec<u8>>()))
}

/// A URL that is safe to show. Text that does not parse loses everything up to its last `@`.
pub fn without_credentials(text: &str) -> String {
    shown_path(&match Url::parse(text).ok().filter(Url::has_host) {
        Some(url) if url.username().is_empty() && url.password().is_none() => text.to_owned(),
        Some(mut url) => {
            // Both fail only for a URL that cannot hold credentials.
            let _cleared = (url.set_username(""), url.set_password(None));
            url.into()
        }
        None => text.rsplit_once('@').map_or_else(|| text.to_owned(), |(_, rest)| format!("{MASK}@{rest}")),
    })
}

/// A path without the values of parameters whose names speak of a secret. A placeholder stays, unless it has a default.
pub fn shown_path(path: &str) -> String {
    let Some((path, query)) = path.split_once('?') else { return path.to_owned() };
    let shown = |pair: &str| match pair.split_once('=') {
        Some((name, value)) if is_secret(name) && (!value.starts_with("${") || value.contains(":-")) => {
            format!("{name}={MASK}")
        }
        _ => pair.to_owned(),
    };
    format!("{path}?{}", query.split('&').map(shown).collect::<Vec<_>>().join("&"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_keeps_all_but_its_secrets() {
        let shown =
            shown_path("/a?q=shoes&api_key=s3cret&token=${token}&author=ann&flag&key=${env:K:-s3cret}");
        assert_eq!(shown, "/a?q=shoes&api_key=***&token=${token}&author=ann&flag&key=***");
        assert_eq!(without_credentials("http://ann:pw@db/?token=s3cret"), "http://db/?token=***");
    }
}
