//! From the bytes of a file to its text, and positions in that. Lines end in LF, CRLF or CR.

use super::error::{Cause, DataError, MAX_BYTES};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use std::borrow::Cow;

/// How the files begin that are mistaken for CSV.
const SIGNATURES: [(&[u8], &str); 4] = [
    (b"PK\x03\x04", "a workbook (.xlsx, .ods) or a ZIP archive"),
    (b"\xd0\xcf\x11\xe0", "an Excel workbook (.xls)"),
    (b"\x1f\x8b", "a gzip archive"),
    (b"SQLite format 3\0", "an SQLite database"),
];

/// The text of a file, without a byte order mark. It contains no NUL.
pub(super) fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, DataError> {
    if bytes.len() > MAX_BYTES {
        return Err(Cause::TooLarge { limit: MAX_BYTES >> 20, unit: "MiB" }.into());
    }
    if let Some((_, kind)) = SIGNATURES.iter().find(|(signature, _)| bytes.starts_with(signature)) {
        return Err(Cause::NotText(kind).into());
    }
    let (declared, bytes) = match (Encoding::for_bom(bytes), bytes) {
        (Some((encoding, length)), _) => (Some(encoding), &bytes[length..]),
        (None, [1..=127, 0, 1..=127, 0, ..]) => (Some(UTF_16LE), bytes),
        (None, [0, 1..=127, 0, 1..=127, ..]) => (Some(UTF_16BE), bytes),
        (None, _) => (None, bytes),
    };
    let encoding = declared.unwrap_or_else(|| if is_windows_1252(bytes) { WINDOWS_1252 } else { UTF_8 });
    let (text, is_malformed) = encoding.decode_without_bom_handling(bytes);
    if text.contains('\0') {
        return Err(Cause::NotText("binary data or UTF-32").into());
    }
    if is_malformed {
        return Err(error_at(&text, text.find(char::REPLACEMENT_CHARACTER).unwrap_or(0), Cause::Encoding));
    }
    Ok(text)
}

/// Any bytes decode as Windows-1252, so this looks for signs against it: UTF-8 elsewhere in the file, bytes that it
/// leaves unassigned, and whole words outside ASCII, as in the code pages of other scripts.
fn is_windows_1252(bytes: &[u8]) -> bool {
    str::from_utf8(bytes).is_err()
        && bytes.utf8_chunks().all(|chunk| chunk.valid().is_ascii())
        && !bytes.iter().any(|byte| matches!(byte, 0x81 | 0x8d | 0x8f | 0x90 | 0x9d))
        && bytes.split(u8::is_ascii).all(|run| run.len() < 5)
}

/// The offset of the line after the first `count`, or the end.
pub(super) fn after_lines(text: &str, count: usize) -> usize {
    count.checked_sub(1).map_or(0, |last| line_starts(text).nth(last).unwrap_or(text.len()))
}

/// The number of the line that `offset` is in.
pub(super) fn line_at(text: &str, offset: usize) -> usize {
    1 + line_starts(text).take_while(|start| *start <= offset).count()
}

/// An error in the line that `offset` is in.
pub(super) fn error_at(text: &str, offset: usize, cause: Cause) -> DataError {
    DataError { file: None, line: Some(line_at(text, offset)), cause }
}

/// The offsets of all lines but the first.
fn line_starts(text: &str) -> impl Iterator<Item = usize> {
    let bytes = text.as_bytes();
    memchr::memchr2_iter(b'\r', b'\n', bytes)
        .filter(|end| !bytes[*end..].starts_with(b"\r\n"))
        .map(|end| end + 1)
}
