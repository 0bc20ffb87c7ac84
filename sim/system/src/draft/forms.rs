//! The forms of secrets: what only looks like one, and what a stand-in has to keep.

use seedstorm_template::secrets::find;
use std::ops::Range;

pub(super) const STAND_IN: &str = "simulated-secret";
/// From this length on, a secret is taken for a key, whose length and alphabet a program may insist on.
const KEY_BYTES: usize = 16;
/// The last words of names that are about a secret.
const SETTINGS: &str = "age attempts audience backend class count days domain driver engine expiration expires expiry \
    filename format hasher hashers header host hostname hours interval issuer language lifetime limit location manager \
    max min minutes mode namespace port prefix region rounds samesite scheme seconds size source storage store \
    strategy user username validators version";
/// Values that say how a secret is kept or checked.
const METHODS: &str = "argon2 argon2i argon2id auto bcrypt cookie file header jwt keycloak ldap local oauth oauth2 oidc \
    openid pbkdf2 plain saml scrypt sha1 sha256 sha512 simple";
/// Of the files that hold secrets.
const EXTENSIONS: &str = "cert conf crt env jks json key keytab p12 pem pfx pub txt yaml yml";
/// Those of them with which a password may end.
const WORDS: &str = "cert conf env key pub txt";
/// The last words of names whose value is a user, a separator and a password.
const LOGINS: &str = "auth credentials login";

fn has(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|known| known.eq_ignore_ascii_case(word))
}

pub(super) fn is_mixed(text: &str) -> bool {
    text.contains(char::is_numeric) && text.contains(char::is_alphabetic)
}

pub(super) fn has_both_cases(text: &str) -> bool {
    text.contains(char::is_uppercase) && text.contains(char::is_lowercase)
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_made_of(text: &str, signs: &str) -> bool {
    text.chars().all(|letter| letter.is_ascii_alphanumeric() || signs.contains(letter))
}

/// Base64 may begin with a slash too, but hardly with a word. A password may end as the name of a file does.
fn is_a_path(text: &str) -> bool {
    let text = text.trim_start_matches("file://").trim_start_matches("file:");
    let is_a_word =
        |part: &str| part.chars().all(|letter| letter.is_ascii_lowercase() || "-_".contains(letter));
    let names_a_file = text.rsplit_once('.').is_some_and(|(stem, end)| {
        !stem.is_empty()
            && has(EXTENSIONS, end)
            && (!has(WORDS, end) || is_a_word(stem) || stem.contains('/'))
    });
    let top = text.strip_prefix('/').and_then(|rest| rest.split('/').next());
    let is_rooted = ["./", "../", "~/"].iter().any(|start| text.starts_with(start))
        || top.is_some_and(|top| {
            top.len() > 2 && is_a_word(top) && text[1..].contains('/') && !text.split('/').any(is_random)
                || top.len() < 12 && text[1..].contains('/') && !text.contains(char::is_uppercase)
        });
    (is_rooted || names_a_file) && is_made_of(text, "/._-~")
}

/// Of a password, behind its method and its cost.
pub(super) fn is_a_hash(text: &str) -> bool {
    text.starts_with('$') && text.matches('$').count() > 2 && text.len() >= 32
}

/// A JSON Web Token.
pub(super) fn is_a_token(text: &str) -> bool {
    text.starts_with("eyJ") && text.matches('.').count() == 2 && is_made_of(text, "._-")
}

/// No setting looks so.
fn is_random(text: &str) -> bool {
    let numbers = text.split(|letter: char| !letter.is_numeric()).filter(|it| !it.is_empty()).count();
    let is_key = is_mixed(text) && numbers > 1 && is_made_of(text, "+/=");
    is_key && (text.len() >= 12 && has_both_cases(text) || text.len() >= 20)
}

/// What stands where a secret would, and only says where that is or how it is checked.
pub(super) fn is_a_reference(text: &str) -> bool {
    let is_variable = text.strip_prefix('$').is_some_and(|rest| {
        rest.starts_with(['{', '(']) || is_made_of(rest, "_") && !(is_mixed(rest) && has_both_cases(rest))
    });
    let is_a_neighbour = text.strip_prefix("http://").is_some_and(|rest| {
        !rest.contains(['@', '?']) && !rest.split('/').next().unwrap_or_default().contains('.')
    });
    is_variable
        || is_a_neighbour
        || text.starts_with("/run/secrets/")
        || is_a_path(text)
        || has(METHODS, text)
}

/// Where the value of a variable has secrets. A stand-in for `SECRET_BACKEND` would keep a program from starting.
pub(super) fn in_value(name: &str, value: &str) -> Vec<Range<usize>> {
    let last = name.rsplit(['_', '.']).next().unwrap_or_default();
    let has_ending = value.rsplit_once('.').is_some_and(|(_, end)| has(EXTENSIONS, end));
    let is_at_the_top = value.strip_prefix('/').is_some_and(|rest| rest.chars().all(char::is_lowercase));
    // Confluent's images take the names of files under the first.
    let names_a_file = name.contains("_SSL_") && last == "CREDENTIALS"
        || has("cert credentials key secrets", last)
            && !name.contains("SECRET_KEY")
            && (has_ending || is_at_the_top)
            && is_made_of(value, "/._-");
    if has(SETTINGS, last) && !is_random(value) || names_a_file {
        return find::in_text(value);
    }
    let mut places = find::in_value(name, value);
    let is_a_user = |user: &str| {
        user.len() < KEY_BYTES && user.starts_with(char::is_lowercase) && is_made_of(user, "._-@")
    };
    let is_a_name = |user: &str| {
        user.split_once('@').is_some_and(|(_, host)| host.contains('.'))
            || user.len() < KEY_BYTES && user.chars().all(char::is_alphabetic)
    };
    let login = value.split_once([':', '/']).filter(|(user, rest)| {
        (is_a_user(user) || is_a_name(user) && value[user.len()..].starts_with(':'))
            && !rest.is_empty()
            && !(user.contains('@') && rest.parse::<u16>().is_ok())
            && !rest.starts_with('/')
    });
    if let Some((user, _)) = login.filter(|_| has(LOGINS, last) && !is_a_path(value)) {
        places
            .iter_mut()
            .filter(|place| place.start == 0)
            .for_each(|place| place.start = (user.len() + 1).min(place.end));
    }
    places
}

/// Without the escapes of a URL.
pub(super) fn unescaped(secret: &str) -> Vec<u8> {
    let mut parts = secret.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let code =
            part.get(..2).filter(|code| is_hex(code)).and_then(|code| u8::from_str_radix(code, 16).ok());
        bytes.push(code.unwrap_or(b'%'));
        bytes.extend(&part.as_bytes()[if code.is_some() { 2 } else { 0 }..]);
    }
    bytes
}

/// `text` with its end overwritten by a number, unless that is 0.
fn numbered(text: &str, number: usize) -> String {
    let digits = if number == 0 { String::new() } else { format!("{number:02}") };
    format!("{}{digits}", &text[..text.len().saturating_sub(digits.len())])
}

/// One of the form of `secret`, which no other `number` gives. It needs no escapes in a URL, but for its padding.
pub(crate) fn stand_in(secret: &str, number: usize) -> String {
    // Before a key, a word or two say what kind of key it is.
    let words = Vec::from_iter(secret.split(' '));
    if (2..=3).contains(&words.len()) && words.last().is_some_and(|it| it.len() >= 2 * KEY_BYTES) {
        let word = |it: &str| if it.len() < KEY_BYTES { it.to_owned() } else { stand_in(it, number) };
        return Vec::from_iter(secret.split(' ').map(word)).join(" ");
    }
    let is_key = |rest: &str| rest.len() >= KEY_BYTES && is_mixed(rest) && is_made_of(rest, "+/=");
    let tagged = secret.rsplit_once(['_', ':']).filter(|(tag, rest)| {
        is_key(rest)
            && tag.split('_').all(|word| (2..=6).contains(&word.len()) && !word.contains(char::is_uppercase))
    });
    if let Some((_, key)) = tagged.filter(|(tag, _)| tag.len() <= 10) {
        return format!("{}{}", &secret[..secret.len() - key.len()], stand_in(key, number));
    } else if is_a_token(secret) {
        // Its header says HS256, and its claims are empty.
        return format!("eyJhbGciOiJIUzI1NiJ9.e30.{}", numbered("simulatedsecret0", number));
    } else if is_a_hash(secret) {
        let is_drawn = |part: &str| part.len() >= 8 && !part.contains(['=', ',']) && !has(METHODS, part);
        let part =
            |part: &str| if is_drawn(part) { format!("{number:.<0$}", part.len()) } else { part.to_owned() };
        return Vec::from_iter(secret.split('$').map(part)).join("$");
    }
    let (body, is_uuid) = (
        Some(secret.trim_end_matches('=')).filter(|it| it.len() >= KEY_BYTES).unwrap_or(secret),
        secret.split('-').map(str::len).eq([8, 4, 4, 4, 12]),
    );
    // Some servers refuse a password without capitals, digits and signs.
    let is_complex = body.contains(char::is_uppercase) && !body.chars().all(char::is_alphabetic);
    match body.len() {
        _ if secret.bytes().all(|byte| byte.is_ascii_digit()) => {
            format!("1{number:0>0$}", secret.len().max(1) - 1)
        }
        ..KEY_BYTES if is_complex => format!("Simulated-secret-{}", number + 1),
        ..KEY_BYTES if number == 0 => STAND_IN.to_owned(),
        ..KEY_BYTES => format!("{STAND_IN}-{}", number + 1),
        _ if is_uuid && is_hex(&secret.replace('-', "")) => {
            numbered("aaaaaaaa-aaaa-4aaa-aaaa-aaaaaaaaaaaa", number)
        }
        length if is_hex(secret) => numbered(&"a".repeat(length), number),
        length => {
            let start =
                if is_made_of(body, "+/") || !is_complex { "simulatedsecret0" } else { "Simulated-secre0" };
            let start = if length == KEY_BYTES && is_complex {
                start.replacen('s', "S", 1)
            } else {
                start.to_owned()
            };
            format!("{}{}{}", numbered(&start, number), "A".repeat(length - KEY_BYTES), &secret[body.len()..])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_key_keeps_its_length_and_its_alphabet(
            key in "[0-9a-f]{16,64}|[0-9A-Za-z+/]{22}==|[0-9]{4,20}",
            number in 0..999_usize,
        ) {
            let other = stand_in(&key, number);
            prop_assert_eq!((other.len(), is_made_of(&other, "=")), (key.len(), true));
            prop_assert!(!is_hex(&key) || is_hex(&other));
        }

        #[test]
        fn different_secrets_get_different_ones(secret in "\\PC{0,40}|\\$2y\\$10\\$[a-z]{53}", number in 0..999_usize) {
            prop_assume!(!secret.starts_with('$') || secret.len() == 60);
            prop_assert_ne!(stand_in(&secret, number), stand_in(&secret, number + 1));
        }
    }
}
