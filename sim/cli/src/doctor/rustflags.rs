//! Does cargo pass `--cfg madsim` to the compiler in the current directory?
//!
//! Cargo merges configuration files, `cfg(...)` tables and several environment variables by rules of its own, so it
//! is asked instead of imitated: it prints the compiler's configuration for an empty crate in a temporary directory.
//! It finds its configuration from the current directory, wherever the manifest is.

use super::finding::Finding;
use super::program::{self, ProgramError};
use std::process::Command;
use std::{env, fs};

/// The variables that replace the flags of all configuration files, even when empty. The first that is set wins.
const OVERRIDES: [&str; 2] = ["CARGO_ENCODED_RUSTFLAGS", "RUSTFLAGS"];

const PROBE_MANIFEST: &str = r#"
[package]
name = "seedstorm-doctor-probe"
version = "0.0.0"
edition = "2021"

[lib]
path = "lib.rs"

[workspace]
"#;

const CONFIGURE: &str = "add to .cargo/config.toml beside your Cargo.toml:
[target.'cfg(all())']
rustflags = [\"--cfg\", \"madsim\"]";

/// Whether the compiler gets the flag, or why cargo did not say.
type HasFlag = Result<bool, ProgramError>;

/// What was measured.
pub(super) struct Facts {
    /// Without the overriding variables; `None` outside a crate.
    configured: Option<HasFlag>,
    /// The overriding variable that is set, and the outcome with it.
    exported: Option<(&'static str, HasFlag)>,
}

impl Facts {
    pub(super) fn measure() -> Self {
        let here = env::current_dir();
        let in_crate =
            here.is_ok_and(|here| here.ancestors().any(|level| level.join("Cargo.toml").is_file()));
        let exported = OVERRIDES.into_iter().find(|name| env::var_os(name).is_some());
        Self {
            configured: in_crate.then(|| ask_cargo(&OVERRIDES)),
            exported: exported.map(|name| (name, ask_cargo(&[]))),
        }
    }

    pub(super) fn findings(&self) -> [Finding; 2] {
        [self.configuration(), self.environment()]
    }

    fn configuration(&self) -> Finding {
        const CHECK: &str = "cfg-madsim";
        match (&self.configured, &self.exported) {
            (None, _) => Finding::skip(CHECK, "no Cargo.toml here or above: run this in your crate"),
            (Some(Err(error)), _) => Finding::skip(CHECK, format!("cargo {error}")),
            (Some(Ok(true)), _) => Finding::ok(CHECK, "cargo's configuration sets `--cfg madsim`"),
            (Some(Ok(false)), Some((name, Ok(true)))) => Finding::warn(
                CHECK,
                format!("only {name} sets `--cfg madsim`: other shells lack it"),
                CONFIGURE,
            ),
            (Some(Ok(false)), _) => {
                Finding::fail(CHECK, "cargo's configuration does not set `--cfg madsim` here", CONFIGURE)
            }
        }
    }

    fn environment(&self) -> Finding {
        const CHECK: &str = "rustflags";
        match &self.exported {
            None => Finding::ok(CHECK, "RUSTFLAGS is not set"),
            Some((name, Ok(true))) => Finding::ok(CHECK, format!("{name} includes `--cfg madsim`")),
            Some((name, Ok(false))) => Finding::fail(
                CHECK,
                format!("{name} replaces cargo's configured flags, and lacks `--cfg madsim`"),
                format!("`unset {name}`, or add the flag to it"),
            ),
            Some((name, Err(error))) => Finding::skip(CHECK, format!("{name} is set, but cargo {error}")),
        }
    }
}

/// Compiles nothing: with `--print`, the compiler stops before it reads the source.
fn ask_cargo(without: &[&str]) -> HasFlag {
    let probe = tempfile::tempdir()?;
    let (manifest, target) = (probe.path().join("Cargo.toml"), probe.path().join("target"));
    fs::write(&manifest, PROBE_MANIFEST)?;
    fs::write(probe.path().join("lib.rs"), "")?;
    let mut cargo = Command::new("cargo");
    cargo.args(["rustc", "--offline", "--manifest-path"]).arg(manifest).args(["--", "--print", "cfg"]);
    // The user's build directories stay untouched, and a compiler cache gets no chance to go online.
    cargo.env("CARGO_TARGET_DIR", &target).env("CARGO_BUILD_BUILD_DIR", &target);
    cargo.env("RUSTC_WRAPPER", "").env("RUSTC_WORKSPACE_WRAPPER", "");
    for name in without {
        cargo.env_remove(name);
    }
    Ok(program::output(&mut cargo)?.lines().any(|line| line == "madsim"))
}

#[cfg(test)]
mod tests {
    use super::super::finding::Status;
    use super::*;

    fn findings(configured: Option<HasFlag>, exported: Option<HasFlag>) -> [Finding; 2] {
        Facts { configured, exported: exported.map(|has_flag| ("RUSTFLAGS", has_flag)) }.findings()
    }

    #[test]
    fn a_crate_needs_the_flag() {
        let [configuration, environment] = findings(Some(Ok(true)), None);
        configuration.assert(Status::Ok, "sets `--cfg madsim`");
        environment.assert(Status::Ok, "not set");
        findings(Some(Ok(false)), None)[0].assert(Status::Fail, "[target.'cfg(all())']");
    }

    #[test]
    fn an_exported_variable_replaces_the_configuration() {
        let [configuration, environment] = findings(Some(Ok(true)), Some(Ok(false)));
        configuration.assert(Status::Ok, "sets");
        environment.assert(Status::Fail, "unset RUSTFLAGS");
        let [configuration, environment] = findings(Some(Ok(false)), Some(Ok(true)));
        configuration.assert(Status::Warn, "only RUSTFLAGS");
        environment.assert(Status::Ok, "includes");
    }

    #[test]
    fn what_was_not_measured_is_skipped() {
        findings(None, None)[0].assert(Status::Skip, "run this in your crate");
        for finding in findings(Some(Err(ProgramError::Missing)), Some(Err(ProgramError::Missing))) {
            finding.assert(Status::Skip, "cargo is not on PATH");
        }
    }
}
