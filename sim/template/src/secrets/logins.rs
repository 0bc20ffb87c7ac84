//! Secrets that their shape gives away: passwords in URLs and data source names, private keys, JSON Web Tokens.

use super::names::{GENERATED_BYTES, is_in_name};

pub(super) fn secrets(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let words = text.split(|letter: char| letter.is_whitespace() || "\"'<>".contains(letter));
    for word in words.filter(|word| word.contains('@')) {
        if word.contains("://") {
            found.extend(word.split("://").zip(word.split("://").skip(1)).filter_map(in_url));
        } else {
            found.extend(in_data_source_name(word));
        }
    }
    let is_token = |word: &&str| word.starts_with("eyJ") && word.matches('.').count() >= 2;
    found.extend(text.split(|letter| !is_in_name(letter)).filter(is_token));
    let keys = text.split("-----BEGIN ").skip(1).filter_map(|block| block.split_once("PRIVATE KEY-----"));
    found.extend(keys.filter_map(|(_, rest)| Some(rest.split_once("-----END")?.0.trim())));
    found
}

/// `user:password@host`, or `token@host`.
fn in_url<'a>((scheme, rest): (&str, &'a str)) -> Option<&'a str> {
    let login = rest.split('/').next()?.rsplit_once('@')?.0;
    let Some(password) = password(login) else {
        let is_token =
            scheme.ends_with("nats") || login.len() >= GENERATED_BYTES && !login.contains(['$', '?']);
        return is_token.then_some(login);
    };
    let is_port_and_query = password.split_once('?').is_some_and(|(port, _)| port.parse::<u16>().is_ok());
    (!is_port_and_query).then_some(password)
}

/// `user:password@tcp(host:3306)/name` and its kin, which have no scheme.
fn in_data_source_name(word: &str) -> Option<&str> {
    let (login, place) = word.rsplit_once('@')?;
    if login.contains("jdbc:oracle:") {
        return Some(login.split_once('/')?.1);
    }
    let password = password(login)?;
    let user = login[..login.len() - password.len() - 1].rsplit('=').next()?;
    let is_user = user.starts_with('$') || user.chars().all(is_in_name);
    (is_user && place.contains(['(', '/', ':']) && !place.starts_with("sha256:")).then_some(password)
}

/// What follows the first colon, apart from those in a variable such as `${USER:-ann}`.
pub(super) fn password(login: &str) -> Option<&str> {
    let mut depth = 0;
    let colon = login.bytes().position(|byte| {
        depth += i32::from(byte == b'{') - i32::from(byte == b'}');
        byte == b':' && depth <= 0
    })?;
    Some(&login[colon + 1..])
}
