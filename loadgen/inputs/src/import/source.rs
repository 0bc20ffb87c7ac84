//! Reads the files that a draft is made from, and standard input, within limits.

use anyhow::{bail, ensure};
use percent_encoding::percent_decode_str;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// The largest input. Browsers put every image of a recording into its HAR file.
const BYTES_MAX: u64 = 256 << 20;

/// The text of a file, or of standard input for `-`: UTF-8, or UTF-16 with a byte order mark.
pub fn read_input(path: &Path) -> anyhow::Result<String> {
    let too_large = format!("it is larger than {} MiB", BYTES_MAX >> 20);
    let input: Box<dyn Read> = if path == Path::new("-") {
        Box::new(std::io::stdin())
    } else {
        let file = File::open(path)?;
        ensure!(file.metadata()?.len() <= BYTES_MAX, too_large);
        Box::new(file)
    };
    let mut bytes = Vec::new();
    ensure!(input.take(BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 <= BYTES_MAX, too_large);
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    if is_malformed {
        let line = text.split('\u{fffd}').next().unwrap_or_default().matches('\n').count() + 1;
        bail!("line {line} is not UTF-8; save the file in that encoding");
    }
    Ok(text.into_owned())
}

/// A file that a document refers to. Somebody else may have written the document, so it cannot name just any file.
pub fn read_beside(directory: &Path, reference: &str) -> anyhow::Result<String> {
    ensure!(!reference.contains("://"), "a file's references to URLs are not followed; download it");
    let name = percent_decode_str(reference).decode_utf8_lossy();
    let path = Path::new(&*name);
    let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
    ensure!(
        path.is_relative() && ["json", "yaml", "yml"].iter().any(|known| extension == *known),
        "only relative paths that end in .json, .yaml or .yml are followed"
    );
    let path = directory.join(path);
    ensure!(path.metadata()?.is_file(), "it is not a regular file");
    read_input(&path)
}
