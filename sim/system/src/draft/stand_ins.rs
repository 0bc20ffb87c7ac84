//! Stand-ins for secrets. A draft may be checked in, and a simulated system only needs its machines to agree.

use seedstorm_template::secrets::find;
use std::collections::BTreeSet;
use std::ops::Range;

pub(super) const STAND_IN: &str = "simulated-secret";
/// From this length on, a secret is taken for a key, whose length and alphabet a program may insist on.
const KEY_BYTES: usize = 20;
/// The last words of names that are about a secret.
const SETTINGS: &str = "age backend days engine expiration expires expiry header host hostname hours language lifetime \
    minutes mode port region rounds seconds version";
/// Each is looked for in every text.
const MOST_REMEMBERED: usize = 1000;

/// Remembers what it has replaced.
#[derive(Default)]
pub(crate) struct StandIns {
    replaced: BTreeSet<String>,
    /// Those that are names too, and so are not looked for in other texts.
    forgotten: BTreeSet<String>,
}

/// Equal secrets get equal ones, also where one of them is escaped for a URL. A stand-in gets itself.
fn stand_in(secret: &str) -> String {
    if let Some(key) = secret.strip_prefix("base64:") {
        return format!("base64:{}", stand_in(key));
    }
    let body = secret.replace("%3D", "=");
    let (body, padded) = (body.trim_end_matches('='), body.len());
    let unescape = |(index, rest): (usize, &str)| match rest.split_at_checked(2) {
        _ if index == 0 => rest.to_owned(),
        Some((code, rest)) if is_hex(code) => format!("%{rest}"),
        _ => format!("%{rest}"),
    };
    let meant = String::from_iter(body.split('%').enumerate().map(unescape));
    let length = meant.len();
    // Some servers refuse a password without capitals, digits and signs.
    let is_complex = meant.contains(char::is_uppercase) && !meant.chars().all(char::is_alphabetic);
    match secret {
        _ if secret.bytes().all(|byte| byte.is_ascii_digit()) => "1".repeat(length),
        _ if length < KEY_BYTES && is_complex => "Simulated-secret-1".to_owned(),
        _ if length < KEY_BYTES => STAND_IN.to_owned(),
        _ if is_hex(&secret.replace('-', "")) => secret.replace(|letter: char| letter != '-', "a"),
        _ => format!("simulatedsecret0{}{}", "A".repeat(length - 16), "=".repeat(padded - body.len())),
    }
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// It cannot be anything but the secret, whereas `postgres` may be the password and the user at once.
pub(super) fn is_distinct(secret: &str) -> bool {
    secret.len() >= 12 || secret.len() >= 8 && is_mixed(secret)
}

fn is_mixed(text: &str) -> bool {
    text.contains(char::is_numeric) && text.contains(char::is_alphabetic)
}

/// Where the value of a variable has secrets. A stand-in for `SECRET_BACKEND` would keep a program from starting.
pub(super) fn in_value(name: &str, value: &str) -> Vec<Range<usize>> {
    let last = name.rsplit(['_', '.']).next().unwrap_or_default();
    let is_a_setting = SETTINGS.split_whitespace().any(|word| word.eq_ignore_ascii_case(last));
    if is_a_setting { find::in_text(value) } else { find::in_value(name, value) }
}

/// What stands where a secret would, and only says where that is.
fn is_a_reference(text: &str) -> bool {
    let is_variable = text.strip_prefix('$').is_some_and(|rest| {
        rest.starts_with(['{', '(']) || rest.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    });
    let is_a_neighbour = text.strip_prefix("http://").is_some_and(|rest| {
        !rest.contains(['@', '?']) && !rest.split('/').next().unwrap_or_default().contains('.')
    });
    is_variable || is_a_neighbour || text.starts_with("/run/secrets/")
}

/// What no person has made up: long runs of letters and digits, or a whole value in Base64.
fn generated(text: &str) -> Vec<Range<usize>> {
    let is_base64 = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte));
    let has_both_cases = text.contains(char::is_uppercase) && text.contains(char::is_lowercase);
    let is_whole = is_base64 && has_both_cases && !text.starts_with('/');
    let runs = text.split(|letter: char| !is_whole && !letter.is_ascii_alphanumeric());
    let start = |run: &str| run.as_ptr().addr() - text.as_ptr().addr();
    let found = runs.filter(|run| run.len() >= KEY_BYTES && is_mixed(run));
    found.map(|run| start(run)..start(run) + run.len()).collect()
}

impl StandIns {
    pub(super) fn is_empty(&self) -> bool {
        self.replaced.is_empty()
    }

    /// What the services have in the place of this secret, if it was replaced.
    pub(super) fn of(&self, secret: &str) -> Option<String> {
        (self.replaced.contains(secret) || self.forgotten.contains(secret)).then(|| stand_in(secret))
    }

    /// The text with a stand-in at each of these places. Those that overlap are one.
    pub(super) fn at(&mut self, text: &str, mut places: Vec<Range<usize>>) -> String {
        places.retain(|place| !place.is_empty() && !is_a_reference(&text[place.clone()]));
        places.sort_by_key(|place| place.start);
        places.dedup_by(|next, first| {
            let overlaps = next.start < first.end;
            first.end = if overlaps { first.end.max(next.end) } else { first.end };
            overlaps
        });
        let (mut shown, mut end) = (String::new(), 0);
        for place in places {
            let secret = &text[place.clone()];
            let other = stand_in(secret);
            if other != secret && self.replaced.len() < MOST_REMEMBERED {
                self.replaced.insert(secret.to_owned());
            }
            shown.extend([&text[end..place.start], &other]);
            end = place.end;
        }
        shown + &text[end..]
    }

    pub(super) fn in_variable(&mut self, name: &str, value: &str) -> String {
        self.at(value, in_value(name, value))
    }

    /// What is kept out of the Compose file may be a secret under any name.
    pub(super) fn in_private_variable(&mut self, name: &str, value: &str) -> String {
        self.at(value, [in_value(name, value), generated(value)].concat())
    }

    pub(super) fn in_file(&mut self, text: &str) -> String {
        self.at(text, [find::in_text(text), generated(text), self.known_in(text)].concat())
    }

    /// Where a text has secrets that were replaced elsewhere, and that cannot be anything else.
    pub(super) fn repeated_in(&self, text: &str) -> Vec<Range<usize>> {
        let distinct = self.replaced.iter().filter(|secret| is_distinct(secret));
        let found = distinct.flat_map(|secret| text.match_indices(secret.as_str()));
        found.map(|(at, secret)| at..at + secret.len()).collect()
    }

    /// The same in a file, where the others count too if they stand as secrets do.
    pub(super) fn known_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut places = find::in_text(text);
        places.push(0..text.trim_end().len());
        places.retain(|place| self.replaced.contains(&text[place.clone()]));
        [places, self.repeated_in(text)].concat()
    }

    /// These are names, even if they are passwords too.
    pub(super) fn forget<'a>(&mut self, names: impl Iterator<Item = &'a String>) {
        for name in names.filter(|name| is_distinct(name)) {
            self.forgotten.extend(self.replaced.take(name));
        }
    }
}
