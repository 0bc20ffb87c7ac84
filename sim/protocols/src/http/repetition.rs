//! What tells a server that a call repeats an earlier one, by the conventions of HTTP and of public APIs.

/// Parts of the names under which providers take an idempotency key. docs/flows.md lists them.
const KEYS: [&str; 5] =
    ["idempoten", "paypal-request-id", "repeatability-request-id", "deduplication", "clienttoken"];

/// Calls with the same key have one effect. The key of a PUT or a DELETE is its first line. `learned` has more names of
/// keys, each as a request spells it before its separator, in small letters.
pub(crate) fn idempotency_key(request: &[u8], learned: &[String]) -> Option<String> {
    let text = String::from_utf8_lossy(request).to_lowercase();
    if text.starts_with("put ") || text.starts_with("delete ") {
        return text.lines().next().map(str::to_owned);
    }
    // Its value alone: the line may be a whole body, with a time that differs in each try.
    let value = |rest: &str| {
        let rest = rest.trim_start_matches(' ').strip_prefix([':', '=', '>'])?.trim_start_matches(' ');
        let word = match rest.strip_prefix('"') {
            Some(quoted) => quoted.split('"').next()?,
            None => rest.split(['\r', '\n', '&', ',', '}', '<']).next()?.trim(),
        };
        (!["", "null", "true", "false"].contains(&word) && !word.starts_with('{')).then(|| word.to_owned())
    };
    let is_in_a_name = |it: char| it.is_alphanumeric() || "-_\" ".contains(it);
    let usual = |key: &&str| {
        text.match_indices(key).find_map(|(at, _)| value(text[at..].trim_start_matches(is_in_a_name)))
    };
    // The name of a form's field may be the end of another's.
    let begins = |at: usize| !text[..at].ends_with(|it: char| it.is_alphanumeric() || "-_]".contains(it));
    let own = |key: &String| {
        let mut places = text.match_indices(key).filter(|(at, _)| key.starts_with('\n') || begins(*at));
        places.find_map(|(at, _)| value(&text[at + key.len()..]))
    };
    learned.iter().find_map(own).or_else(|| KEYS.iter().find_map(usual))
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_idempotency_key_is_its_value_alone() {
        for (request, key) in [
            ("POST /a HTTP/1.1\r\nIdempotency-Key: K-1\r\n\r\n", Some("k-1")),
            (r#"{"idempotency_key": "k-1", "sent_at": 17}"#, Some("k-1")),
            (r#"{"idempotency_key": "", "amount": 5}"#, None),
            (r#"{"idempotency_key": null}"#, None),
            (r#"{"idempotent": true}"#, None),
            ("a=1&ClientToken=k-1&at=17", Some("k-1")),
            (r#"{"href": "/a", "ref": 17}"#, Some("17")),
            ("customer_ref=c1&ref=k9", Some("k9")),
            ("Idempotency-Key: try-2\r\n\r\nref=k9", Some("k9")),
            ("PUT /a/1 HTTP/1.1\r\n", Some("put /a/1 http/1.1")),
            ("POST /idempotent HTTP/1.1\r\nhost: a\r\n", None),
        ] {
            assert_eq!(
                super::idempotency_key(request.as_bytes(), &["\"ref\"".into(), "ref".into()]).as_deref(),
                key,
                "{request}"
            );
        }
    }
}
