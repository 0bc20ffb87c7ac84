//! The JSON of etcd's gateway, in which no key and no value can be read as it is sent.

use crate::stream::first;
use crate::text::line::ROOM;
use crate::text::previews::as_text;
use data_encoding::BASE64;

const CODED: [&str; 3] = ["key", "value", "range_end"];
/// Every answer begins with these, which are long and always the same.
const LEFT_OUT: [&str; 2] = ["cluster_id", "member_id"];

pub(super) fn is_its(path: &str) -> bool {
    path.starts_with("/v3/kv/") || path.starts_with("/v3/lease/") || path == "/v3/watch"
}

/// `"value":base64(13)` for `"value":"MTM="`. `None` unless the body is text.
pub(super) fn readable(body: &[u8]) -> Option<String> {
    let parts = Vec::from_iter(as_text(first(body, 4 * ROOM as u64))?.split('"'));
    let (mut text, mut rest) = (parts[0].to_owned(), &parts[1..]);
    // A quote stands before each of the rest.
    while let [part, behind @ ..] = rest {
        rest = behind;
        if let [colon, value, next, behind @ ..] = behind
            && colon.trim() == ":"
        {
            if LEFT_OUT.contains(part) && *next == "," {
                text += if text.ends_with("…,") { "" } else { "…," };
                rest = behind;
                continue;
            } else if CODED.contains(part)
                && let Ok(bytes) = BASE64.decode(value.as_bytes())
                && let Some(plain) = as_text(&bytes)
            {
                text += &format!("\"{part}\"{colon}base64({plain}){next}");
                rest = behind;
                continue;
            }
        }
        text.extend(["\"", part]);
    }
    Some(text)
}
