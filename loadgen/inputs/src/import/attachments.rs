//! Playwright can write each body into a file beside its HAR file, and then names that in `_file`.

use super::ImportError;
use data_encoding::BASE64;
use serde_json::Value;
use std::path::Path;

/// Of all of them together.
const BYTES_MAX: u64 = 256 << 20;

/// Puts their bytes into the `entries`. Without a `folder`, they count as not recorded.
pub(super) fn read(entries: &mut [Value], folder: Option<&Path>) -> Result<(), ImportError> {
    let mut left = BYTES_MAX;
    for (place, entry) in (1..).zip(entries) {
        for pointer in ["/request/postData", "/response/content"] {
            let Some(Value::Object(body)) = entry.pointer_mut(pointer) else { continue };
            let Some((Value::String(name), folder)) = body.get("_file").zip(folder) else { continue };
            let bytes = contents(folder, name, &mut left).map_err(|reason| {
                ImportError::Invalid(format!("entry {place}: cannot read {name:?}: {reason}"))
            })?;
            body.insert("text".to_owned(), BASE64.encode(&bytes).into());
            body.insert("encoding".to_owned(), "base64".into());
        }
    }
    Ok(())
}

/// Somebody else may have written the HAR file, so it cannot name just any file.
fn contents(folder: &Path, name: &str, left: &mut u64) -> Result<Vec<u8>, String> {
    if name.contains(['/', '\\']) || name.starts_with('.') {
        return Err("a body has to be in a file directly beside the HAR file".to_owned());
    }
    let path = folder.join(name);
    let advice = "keep the files that Playwright has written together";
    let found = path.symlink_metadata().map_err(|error| format!("{error}; {advice}"))?;
    if !found.is_file() {
        return Err("it is not a regular file".to_owned());
    }
    *left =
        left.checked_sub(found.len()).ok_or(format!("the bodies have more than {} MiB", BYTES_MAX >> 20))?;
    std::fs::read(path).map_err(|error| error.to_string())
}
