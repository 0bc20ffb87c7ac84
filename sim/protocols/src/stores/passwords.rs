//! What may be a store's password in the configuration of the system under test.

use percent_encoding::percent_decode_str;

const MOST: usize = 12;
const LONGEST: usize = 256;
const STORES: [&str; 11] =
    ["postgres", "pg", "sql", "maria", "mongo", "redis", "valkey", "db", "data", "requirepass", "@tcp("];
const QUOTES: [char; 3] = ['"', '\'', '`'];

/// Candidates in the names and values of environments, arguments and files: the likeliest first, and at most twelve. An
/// option and its value may be two pairs in a row.
pub fn passwords_in(texts: &[(String, String)]) -> Vec<String> {
    let (mut found, mut before) = (Vec::new(), "");
    for (name, text) in texts {
        let text = text.trim_start_matches('\u{feff}');
        let label = if before.starts_with("--") && is_password(before) { before } else { name };
        if is_password(label.trim_end_matches(".txt")) {
            found.push((!names_a_store(label), text.trim_end_matches(['\r', '\n']).to_owned()));
        }
        let mut section = "";
        for line in text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
            if line.starts_with('[') || line.ends_with([':', '{']) {
                section = line;
            }
            let is_unlikely = ![name, section, line].into_iter().any(names_a_store);
            found.extend(in_addresses(line).chain(in_settings(line)).map(|it| (is_unlikely, it)));
        }
        before = text;
    }
    found.sort_by_key(|(is_unlikely, _)| *is_unlikely);
    let mut passwords = Vec::new();
    for (_, it) in found {
        let is_possible =
            (1..=LONGEST).contains(&it.len()) && !it.contains(char::is_control) && !it.starts_with("${");
        if is_possible && passwords.len() < MOST && !passwords.contains(&it) {
            passwords.push(it);
        }
    }
    passwords
}

fn is_password(name: &str) -> bool {
    let small = name.to_ascii_lowercase();
    let ends = ["pass", "passwd", "pwd", "_pw", "masterauth", "cli_auth"];
    (small.contains("password") || ends.iter().any(|end| small.ends_with(end)))
        && !["file", "empty_password", "oldpwd"].iter().any(|end| small.ends_with(end))
        && !name.contains(['=', ' '])
        && name != "PWD"
}

fn names_a_store(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    STORES.iter().any(|store| text.contains(store))
}

/// As in `postgres://user:password@host` and `user:password@tcp(host)/database`.
fn in_addresses(line: &str) -> impl Iterator<Item = String> {
    line.split([' ', '"', '\'']).filter_map(|word| {
        let (login, host) = word.rsplit_once('@')?;
        match login.split_once("://") {
            Some((_, login)) => Some(decoded(login.split_once(':')?.1)),
            None => Some(login.split_once(':').filter(|_| host.contains(['(', '/']))?.1.to_owned()),
        }
    })
}

/// As in `PASSWD = x`, `"password": "x"`, `--requirepass x`, `Pwd=x;`, `IDENTIFIED BY 'x'` and `?password=x&`.
fn in_settings(line: &str) -> Vec<String> {
    let is_gap = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
    let (mut found, mut at) = (Vec::new(), 0);
    for piece in line.split_inclusive(is_gap) {
        let (name, start) = (piece.trim_end_matches(is_gap), at);
        at += piece.len();
        let rest = &line[start + name.len()..];
        let rest = rest.strip_prefix(QUOTES).unwrap_or(rest);
        let is_grant = name.eq_ignore_ascii_case("by") && rest.starts_with(" '");
        if !(is_password(name) || is_grant)
            || !rest.starts_with([' ', '\t', '=', ':', ','])
            || found.len() > MOST
        {
            continue;
        }
        let rest = rest.trim_start();
        let value = ["=>", "=", ":", ","]
            .iter()
            .find_map(|sign| rest.strip_prefix(sign))
            .unwrap_or(rest)
            .trim_start();
        let up_to = |ends: &[char]| value.split(ends).next().unwrap_or_default();
        match value.chars().next() {
            Some(quote) if QUOTES.contains(&quote) => {
                found.extend(value.split(quote).nth(1).map(str::to_owned))
            }
            _ if line[..start].ends_with(['?', '&']) => found.push(decoded(up_to(&['&', ' ', '"', '\'']))),
            _ => {
                found.push(up_to(&[' ', ';', ',', '"', '\'']).to_owned());
                // A setting with a line of its own may have any of those in its value.
                found.extend((start == 0).then(|| value.to_owned()));
            }
        }
    }
    found
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
