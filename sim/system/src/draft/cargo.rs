//! A draft for the first binary of a Cargo package.

use super::text::line;
use super::workloads::availability;
use super::{Checks, Draft};
use crate::FileError;
use crate::file::read_small;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

const USUAL_PORT: u16 = 8080;

pub(super) fn draft(manifest: &Path) -> Result<Draft, FileError> {
    let refuse =
        |cause: &dyn std::fmt::Display| FileError::of(manifest, &format!("`cargo metadata` failed: {cause}"));
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or("cargo".into()));
    cargo
        .args(["metadata", "--no-deps", "--offline", "--format-version", "1", "--manifest-path"])
        .arg(manifest);
    let output = cargo.output().map_err(|error| refuse(&error))?;
    let metadata: Value = serde_json::from_slice(&output.stdout)
        .map_err(|_| refuse(&String::from_utf8_lossy(&output.stderr).trim()))?;
    let directory = manifest.with_file_name(".").canonicalize().unwrap_or_default();
    let path = |value: &Value| PathBuf::from(value.as_str().unwrap_or_default());
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let mut targets = packages.flat_map(|package| package["targets"].as_array()).flatten();
    let Some(binary) =
        targets.find(|it| it["kind"][0] == "bin" && path(&it["src_path"]).starts_with(&directory))
    else {
        return Ok(Draft::example());
    };

    let program = path(&metadata["target_directory"]).join("debug").join(path(&binary["name"]));
    let port = port_in(&read_small(&path(&binary["src_path"])).unwrap_or_default()).unwrap_or(USUAL_PORT);
    let mut notes =
        vec![format!("port {port} is a guess. The program must listen on 0.0.0.0, and not on 127.0.0.1")];
    notes.extend((!program.exists()).then(|| "run `cargo build` first".to_owned()));
    let program = program.strip_prefix(&directory).unwrap_or(&program).display().to_string();
    let name = binary["name"].as_str().unwrap_or_default();
    let machine = format!(
        "\n[[machine]]\n{}{}env = {{ PORT = {port} }}\nready = {{ tcp = {port} }}\n",
        line("name", name),
        line("command", vec![program]),
    );
    let checks = Checks::without_requests(availability(name, port, "/"), name);
    Ok(Draft::new(manifest.display(), &machine, notes).checking(checks, None))
}

/// The number behind the first address in a source file: `"0.0.0.0:3000"`, or `([0, 0, 0, 0], 3000)`.
fn port_in(source: &str) -> Option<u16> {
    let source = source.replace([' ', '"'], "").replace(',', ".");
    let after = |address: &str| {
        let rest = source.split_once(address)?.1.trim_start_matches([':', ']', '.']);
        rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok().filter(|port| *port > 0)
    };
    ["0.0.0.0", "[::]", "127.0.0.1", "localhost"].into_iter().find_map(after)
}
