//! Text files as people and other programs write them.

use std::io;
use std::path::Path;

/// Reads a text in UTF-8, or in UTF-16 with a byte-order mark, as `>` of Windows PowerShell writes it. The mark is left
/// out.
///
/// # Errors
/// Those of the file; one that is in another encoding is refused with the line.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode(std::fs::read(path)?).map_err(|reason| io::Error::new(io::ErrorKind::InvalidData, reason))
}

/// What the line of a syntax error has that comes with pasting from a page or a chat, and that an editor hardly shows.
pub fn pasted_by_mistake(text: &str, offset: usize) -> Option<String> {
    let start = text.get(..offset)?.rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next()?;
    if line.starts_with("```") {
        return Some("this line is a fence of Markdown; delete it".to_owned());
    }
    line.chars().find_map(|letter| {
        let (what, remedy) = match letter {
            '\u{a0}' | '\u{202f}' => ("a no-break space", "type a plain space"),
            '\u{2000}'..='\u{200a}' | '\u{3000}' => ("a typographic space", "type a plain space"),
            '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => ("an invisible character", "delete it"),
            '‘' | '’' | '“' | '”' | '„' => ("a typographic quote", "type a plain quote"),
            _ => return None,
        };
        Some(format!("this line has {what} (U+{:04X}); {remedy}", u32::from(letter)))
    })
}

fn decode(mut bytes: Vec<u8>) -> Result<String, String> {
    let unit: fn([u8; 2]) -> u16 = match bytes.as_slice() {
        [0xff, 0xfe, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] => u16::from_be_bytes,
        [0xef, 0xbb, 0xbf, ..] => return utf8(bytes.split_off(3)),
        _ => return utf8(bytes),
    };
    // Half a unit at the end is left out.
    let units: Vec<u16> = bytes[2..].as_chunks().0.iter().copied().map(unit).collect();
    String::from_utf16(&units).map_err(|_| "it is marked as UTF-16, and is something else".to_owned())
}

fn utf8(bytes: Vec<u8>) -> Result<String, String> {
    String::from_utf8(bytes).map_err(|error| {
        let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = good.iter().filter(|byte| **byte == b'\n').count() + 1;
        format!("line {line} is not in UTF-8: save the file in this encoding")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_in_each_encoding_that_is_marked() {
        let text = "a = \"ü\"\r\n";
        let marked = format!("\u{feff}{text}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        for bytes in [
            text.as_bytes().to_vec(),
            marked.clone().into_bytes(),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes.clone()).as_deref(), Ok(text), "{bytes:?}");
        }
    }

    #[test]
    fn another_encoding_is_refused_with_its_line() {
        // Windows-1252, and a surrogate alone.
        assert!(decode(b"a\nb\n\xfc".to_vec()).is_err_and(|reason| reason.starts_with("line 3 ")));
        assert!(decode(vec![0xff, 0xfe, 0x00, 0xd8]).is_err_and(|reason| reason.contains("UTF-16")));
    }
}
