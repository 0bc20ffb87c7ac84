//! Hides secrets in a response that is quoted: services echo the credentials that they refuse.

use data_encoding::BASE64;

const HIDDEN: &str = "[hidden]";
/// Shorter words of a header would match all over the response.
const SHORTEST_WORD: usize = 4;

/// `text` without the `secrets`, their longer words, or the password in Basic credentials.
pub(super) fn redact<'a>(text: &str, secrets: impl Iterator<Item = &'a str>) -> String {
    let mut words: Vec<String> = Vec::new();
    for secret in secrets {
        let parts = secret.split([' ', '\t', ',', ';', '=', '"']).filter(|word| word.len() >= SHORTEST_WORD);
        words.extend([secret].into_iter().chain(parts).map(str::to_owned));
        words.extend(basic_password(secret));
    }
    words.retain(|word| !word.trim().is_empty());
    // A word may begin with a shorter one.
    words.sort_by_key(|word| std::cmp::Reverse(word.len()));
    let (mut out, mut rest) = (String::new(), text);
    while let Some(first) = rest.chars().next() {
        let word = words.iter().find(|word| rest.starts_with(word.as_str()));
        let (found, after) = rest.split_at(word.map_or(first.len_utf8(), String::len));
        out += if word.is_some() { HIDDEN } else { found };
        rest = after;
    }
    out
}

fn basic_password(header: &str) -> Option<String> {
    let credentials = BASE64.decode(header.strip_prefix("Basic ")?.as_bytes()).ok()?;
    Some(String::from_utf8_lossy(&credentials).split_once(':')?.1.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn echoed_credentials_are_hidden() {
        // The last is ann:pw.
        let secrets = ["", "Bearer abc123", "id=s3cret; v=2", "Basic YW5uOnB3"];
        let text = redact("ü: bad token abc123, cookie s3cret, password pw (YW5uOnB3)", secrets.into_iter());
        assert_eq!(text, "ü: bad token [hidden], cookie [hidden], password [hidden] ([hidden])");
    }
}
