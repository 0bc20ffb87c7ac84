//! How credentials are sent, and kept out of what is shown. Pure.

use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use reqwest::Url;

/// A name that contains one of these holds a secret.
const PARTS: [&str; 15] = [
    "password",
    "passwd",
    "passphrase",
    "passcode",
    "secret",
    "credential",
    "apikey",
    "accesskey",
    "privatekey",
    "authorization",
    "signature",
    "csrf",
    "xsrf",
    "sessid",
    "cardnumber",
];
/// So does a name that ends in one of these: `access_token`, but not `token_type` or `max_tokens`.
const ENDINGS: [&str; 6] = ["token", "sessionid", "cookie", "assertion", "verifier", "samlresponse"];
/// And one whose last word is one of these: `X-Auth`, but not `author`.
const LAST_WORDS: [&str; 14] = [
    "auth",
    "authentication",
    "key",
    "pass",
    "pwd",
    "pw",
    "pin",
    "otp",
    "totp",
    "jwt",
    "sig",
    "sid",
    "session",
    "cvv",
];
/// Names that the rules above would take for those of secrets.
const HARMLESS: [&str; 7] =
    ["idempotencykey", "sortkey", "partitionkey", "primarykey", "cachekey", "pagetoken", "nexttoken"];

/// Whether a header, field or parameter of this name holds a secret.
pub(crate) fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let (joined, last): (String, _) =
        (words.clone().collect(), words.clone().next_back().unwrap_or_default());
    !HARMLESS.iter().any(|harmless| joined.ends_with(harmless))
        && (PARTS.iter().any(|part| joined.contains(part))
            || ENDINGS.iter().any(|ending| joined.ends_with(ending))
            || LAST_WORDS.contains(&last))
}

/// The value of `authorization` for `user:password`.
pub(crate) fn basic_auth(credentials: &[u8]) -> String {
    format!("Basic {}", BASE64.encode(credentials))
}

/// The same for the credentials of a URL, if it has any.
pub(crate) fn url_credentials(url: &Url) -> Option<String> {
    let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    (credentials != ":").then(|| basic_auth(&percent_decode_str(&credentials).collect::<Vec<u8>>()))
}

/// A URL that is safe to show. Text that does not parse loses everything up to its last `@`.
pub(crate) fn without_credentials(text: &str) -> String {
    match Url::parse(text).ok().filter(Url::has_host) {
        Some(url) if url.username().is_empty() && url.password().is_none() => text.to_owned(),
        Some(mut url) => {
            // Both fail only for a URL that cannot hold credentials.
            let _cleared = (url.set_username(""), url.set_password(None));
            url.into()
        }
        None => text.rsplit_once('@').map_or_else(|| text.to_owned(), |(_, rest)| format!("…@{rest}")),
    }
}

/// A path without the values of parameters whose names speak of a secret. Placeholders stay.
pub(crate) fn shown_path(path: &str) -> String {
    let Some((path, query)) = path.split_once('?') else { return path.to_owned() };
    let shown = |pair: &str| match pair.split_once('=') {
        Some((name, value)) if is_secret(name) && !value.starts_with("${") => format!("{name}=…"),
        _ => pair.to_owned(),
    };
    format!("{path}?{}", query.split('&').map(shown).collect::<Vec<_>>().join("&"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_keeps_all_but_its_secrets() {
        let shown = shown_path("/a?q=shoes&api_key=s3cret&token=${token}&author=ann&flag");
        assert_eq!(shown, "/a?q=shoes&api_key=…&token=${token}&author=ann&flag");
    }
}
