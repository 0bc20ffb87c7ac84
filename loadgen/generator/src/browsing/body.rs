//! Files and multipart forms as bodies.

use seedstorm_load_inputs::media_type;
use std::io::{self, Read};
use std::path::Path;

/// Each request in flight holds a copy of its body.
const BODY_BYTES_MAX: u64 = 256 << 20;
/// Fixed, so that one seed sends the same bytes; long enough not to occur in a file by chance.
const BOUNDARY: &str = "seedstorm-9f3c1b7e5a2d48c6b0e4d71a8c52f936";

/// Reads a body to its end.
pub fn read_body(source: io::Result<impl Read>) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    if source?.take(BODY_BYTES_MAX + 1).read_to_end(&mut body)? as u64 > BODY_BYTES_MAX {
        return Err(io::Error::other(format!("a body may have {} MiB at most", BODY_BYTES_MAX >> 20)));
    }
    Ok(body)
}

/// The headers of a part.
#[derive(Clone, Debug)]
pub struct PartHead(String);

impl PartHead {
    /// A part with a file name and no type gets the type that its name suggests.
    pub fn new(name: &str, filename: Option<&str>, content_type: Option<&str>) -> Self {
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

    /// `None` unless each of the lines is a header.
    pub(crate) fn of_lines(text: &str) -> Option<Self> {
        let lines = Vec::from_iter(text.lines());
        let is_a_header = |line: &&str| line.contains(':') && !line.contains('\r');
        (!lines.is_empty() && lines.iter().all(is_a_header)).then(|| Self(lines.join("\r\n")))
    }
}

/// A `multipart/form-data` body.
#[derive(Default)]
pub struct Multipart(Vec<u8>);

impl Multipart {
    /// The value of its `content-type`.
    pub fn content_type() -> String {
        format!("multipart/form-data; boundary={BOUNDARY}")
    }

    /// Appends a part.
    pub fn add(&mut self, PartHead(head): &PartHead, contents: &[u8]) {
        for piece in [b"--", BOUNDARY.as_bytes(), b"\r\n", head.as_bytes(), b"\r\n\r\n", contents, b"\r\n"] {
            self.0.extend_from_slice(piece);
        }
    }

    /// The whole body.
    pub fn finish(mut self) -> Vec<u8> {
        self.0.extend(format!("--{BOUNDARY}--\r\n").bytes());
        self.0
    }
}
