//! A `Cargo.toml` that is moved, while what it depends on beside its project is not.

use std::io;
use std::path::Path;
use toml::{Table, Value};

/// The `text` of the manifest in `folder`, with every `path` made absolute that leads out of `project`. All else stays
/// as it is written, so that patches apply.
///
/// # Errors
/// If `project` does not exist.
pub fn anchored(mut text: String, folder: &Path, project: &Path) -> io::Result<String> {
    // What is wrong with it is for cargo to say.
    let Ok(manifest) = text.parse::<Table>() else { return Ok(text) };
    let project = project.canonicalize()?;
    for path in paths(&manifest) {
        let Ok(place) = folder.join(path).canonicalize() else { continue };
        if !place.starts_with(&project) {
            let absolute = Value::from(place.to_string_lossy().as_ref()).to_string();
            text = text.replace(&format!("\"{path}\""), &absolute).replace(&format!("'{path}'"), &absolute);
        }
    }
    Ok(text)
}

/// The values of all keys `path`, in tables of any depth.
fn paths(table: &Table) -> Vec<&str> {
    let deeper = table.values().filter_map(Value::as_table).flat_map(paths);
    table.get("path").and_then(Value::as_str).into_iter().chain(deeper).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_paths_that_leave_the_project_become_absolute() {
        let project = Path::new(env!("CARGO_MANIFEST_DIR"));
        let manifest = |outside: &str| {
            format!("[dependencies]\nown = {{ path = '../examples' }} # stays\nrt = {{ path = {outside} }}\n")
        };
        let absolute = Value::from(project.join("../rt").canonicalize().unwrap().to_str().unwrap());
        for outside in ["\"../../rt\"", "'../../rt'"] {
            let moved = anchored(manifest(outside), &project.join("src"), project).unwrap();
            assert_eq!(moved, manifest(&absolute.to_string()));
        }
    }
}
