//! The compressed headers of HTTP/2 (RFC 7541), as far as they are printable. The crate `h2` keeps its decoder private.

use super::headers::Headers;
use std::collections::VecDeque;

/// Appendix A.
const STATIC: &str = ":authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|\
    :status=200|:status=204|:status=206|:status=304|:status=400|:status=404|:status=500|accept-charset|\
    accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|access-control-allow-origin|age|allow|\
    authorization|cache-control|content-disposition|content-encoding|content-language|content-length|content-location|\
    content-range|content-type|cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|\
    if-range|if-unmodified-since|last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization|range|\
    referer|refresh|retry-after|server|set-cookie|strict-transport-security|transfer-encoding|user-agent|vary|via|\
    www-authenticate";
const STATIC_ENTRIES: usize = 61;
/// The letters whose codes have 5 to 15 bits. The code of appendix B is canonical, so that their order gives it.
const LETTERS: [&str; 11] = [
    "012aceiost",
    " %-./3456789=A_bdfghlmnpru",
    ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
    "&*,;XZ",
    "",
    "!\"()?",
    "'+|",
    "#>",
    "\0$@[]~",
    "^}",
    "<`{",
];
/// As many as a table of 64 KiB can have. Keeping more than the sender does is harmless.
const MOST_ENTRIES: usize = 2048;
const MOST_HEADERS: usize = 64;
const LONGEST_STRING: usize = 4096;

/// What one end has sent before, the latest first.
#[derive(Default)]
pub(super) struct Table(VecDeque<(String, String)>);

impl Table {
    /// Adds the headers of a block. `None` if it has a flaw, after which the table is of no use.
    pub(super) fn read(&mut self, mut block: &[u8], headers: &mut Headers) -> Option<()> {
        while let Some(first) = block.first().copied() {
            let header = match first {
                0x80.. => self.entry(integer(&mut block, 7)?)?,
                0x20..0x40 => {
                    integer(&mut block, 5)?;
                    continue;
                }
                _ => {
                    let name = match integer(&mut block, if first >= 0x40 { 6 } else { 4 })? {
                        0 => string(&mut block)?,
                        index => self.entry(index)?.0,
                    };
                    (name, string(&mut block)?)
                }
            };
            if (0x40..0x80).contains(&first) {
                self.0.push_front(header.clone());
                self.0.truncate(MOST_ENTRIES);
            }
            headers.extend((headers.len() < MOST_HEADERS).then_some(header));
        }
        Some(())
    }

    fn entry(&self, index: usize) -> Option<(String, String)> {
        if index > STATIC_ENTRIES {
            return self.0.get(index - STATIC_ENTRIES - 1).cloned();
        }
        let entry = STATIC.split('|').nth(index.checked_sub(1)?)?;
        let (name, value) = entry.split_once('=').unwrap_or((entry, ""));
        Some((name.to_owned(), value.to_owned()))
    }
}

fn integer(block: &mut &[u8], bits: u32) -> Option<usize> {
    let most = (1 << bits) - 1;
    let start = usize::from(*block.split_off_first()?) & most;
    if start < most {
        Some(start)
    } else {
        usize::try_from(super::protobuf::varint(block)?).ok()?.checked_add(most)
    }
}

fn string(block: &mut &[u8]) -> Option<String> {
    let is_coded = *block.first()? >= 0x80;
    let length = integer(block, 7)?;
    let bytes = &block.split_off(..length)?[..length.min(LONGEST_STRING)];
    Some(if is_coded { huffman(bytes) } else { String::from_utf8_lossy(bytes).into_owned() })
}

/// Up to the first letter with a longer code.
fn huffman(bytes: &[u8]) -> String {
    // `code` counts from the first code that has so many bits.
    let (mut text, mut code, mut bits) = (String::new(), 0, 0_usize);
    for bit in bytes.iter().flat_map(|byte| (0..8).rev().map(move |place| usize::from(byte >> place & 1))) {
        (code, bits) = (code << 1 | bit, bits + 1);
        let Some(row) = bits.checked_sub(5) else { continue };
        let Some(letters) = LETTERS.get(row) else { return text + "…" };
        match letters.as_bytes().get(code) {
            Some(letter) => {
                text.push(char::from(*letter));
                (code, bits) = (0, 0);
            }
            None => code -= letters.len(),
        }
    }
    text
}
