//! Files and multipart forms as bodies.

use std::io::{self, Read};
use std::path::Path;

/// Each request in flight holds a copy of its body.
const BODY_BYTES_MAX: u64 = 256 << 20;
/// Fixed, so that one seed sends the same bytes; long enough not to occur in a file by chance.
const BOUNDARY: &str = "seedstorm-9f3c1b7e5a2d48c6b0e4d71a8c52f936";
/// What servers that check uploads expect of common files.
const MEDIA_TYPES: [(&str, &str); 11] = [
    ("csv", "text/csv"),
    ("gif", "image/gif"),
    ("html", "text/html"),
    ("jpeg", "image/jpeg"),
    ("jpg", "image/jpeg"),
    ("json", "application/json"),
    ("pdf", "application/pdf"),
    ("png", "image/png"),
    ("svg", "image/svg+xml"),
    ("txt", "text/plain"),
    ("xml", "application/xml"),
];

/// Reads a body to its end.
pub(crate) fn read_body(source: io::Result<impl Read>) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    if source?.take(BODY_BYTES_MAX + 1).read_to_end(&mut body)? as u64 > BODY_BYTES_MAX {
        return Err(io::Error::other(format!("a body may have {} MiB at most", BODY_BYTES_MAX >> 20)));
    }
    Ok(body)
}

/// The media type of a file, by its name.
pub(crate) fn media_type(file: &Path) -> &'static str {
    let extension = file.extension().unwrap_or_default();
    let known = MEDIA_TYPES.iter().find(|(known, _)| extension.eq_ignore_ascii_case(known));
    known.map_or("application/octet-stream", |(_, media_type)| media_type)
}

/// The headers of a part.
#[derive(Clone, Debug)]
pub(crate) struct PartHead(String);

impl PartHead {
    /// A part with a file name and no type gets the type that its name suggests.
    pub(crate) fn new(name: &str, filename: Option<&str>, content_type: Option<&str>) -> Self {
        // As the HTML standard has browsers do it.
        let quoted = |text: &str| text.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
        let mut head = format!("Content-Disposition: form-data; name=\"{}\"", quoted(name));
        head.extend(filename.map(|filename| format!("; filename=\"{}\"", quoted(filename))));
        let content_type = content_type.or(filename.map(|filename| media_type(Path::new(filename))));
        head.extend(
            content_type.map(|text| format!("\r\nContent-Type: {}", text.replace(char::is_control, ""))),
        );
        Self(head)
    }
}

/// A `multipart/form-data` body.
#[derive(Default)]
pub(crate) struct Multipart(Vec<u8>);

impl Multipart {
    pub(crate) fn content_type() -> String {
        format!("multipart/form-data; boundary={BOUNDARY}")
    }

    pub(crate) fn add(&mut self, PartHead(head): &PartHead, contents: &[u8]) {
        for piece in [b"--", BOUNDARY.as_bytes(), b"\r\n", head.as_bytes(), b"\r\n\r\n", contents, b"\r\n"] {
            self.0.extend_from_slice(piece);
        }
    }

    pub(crate) fn finish(mut self) -> Vec<u8> {
        self.0.extend(format!("--{BOUNDARY}--\r\n").bytes());
        self.0
    }
}
