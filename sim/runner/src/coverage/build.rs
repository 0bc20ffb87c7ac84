//! The program once more, with counters in the chosen packages.

use anyhow::{Context, bail, ensure};
use seedstorm::scenario::Program;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// What `cargo metadata` says, as far as it is needed.
#[derive(Deserialize)]
pub(super) struct Workspace {
    #[serde(rename = "workspace_root")]
    pub(super) root: PathBuf,
    target_directory: PathBuf,
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    manifest_path: PathBuf,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    /// `dev` or `build`; none for an ordinary one.
    kind: Option<String>,
}

fn cargo(program: &Program) -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.current_dir(&program.directory);
    cargo
}

impl Workspace {
    pub(super) fn of(program: &Program) -> anyhow::Result<Self> {
        ensure!(program.directory.is_dir(), "the sources that this program was built from are gone");
        let output = cargo(program).args(["metadata", "--no-deps", "--format-version", "1"]).output();
        let output = output.context("cannot run cargo")?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        serde_json::from_slice(&output.stdout).context("cannot read what `cargo metadata` says")
    }

    /// The folders whose code counts. Scenarios, which are in `tests` and `examples`, do not.
    pub(super) fn sources(&self, packages: &[String]) -> anyhow::Result<Vec<PathBuf>> {
        let source = |name: &String| {
            let Some(package) = self.packages.iter().find(|package| package.name == *name) else {
                let known: Vec<&str> = self.packages.iter().map(|package| package.name.as_str()).collect();
                bail!("unknown package {name:?}; expected one of {}", known.join(", "));
            };
            Ok(package.manifest_path.with_file_name("src"))
        };
        packages.iter().map(source).collect()
    }

    /// These packages, and all that use them, however indirectly.
    fn with_dependents<'a>(&'a self, packages: &'a [String]) -> BTreeSet<&'a str> {
        let mut found: BTreeSet<&str> = packages.iter().map(String::as_str).collect();
        loop {
            let is_found = |used: &Dependency| used.kind.is_none() && found.contains(used.name.as_str());
            let mut others = self.packages.iter().filter(|package| !found.contains(package.name.as_str()));
            let Some(next) = others.find(|package| package.dependencies.iter().any(is_found)) else {
                return found;
            };
            found.insert(&next.name);
        }
    }

    /// A target directory of its own, so that the instrumented program does not replace the running one.
    pub(super) fn target(&self) -> PathBuf {
        self.target_directory.join("coverage")
    }

    /// Compiles the program with counters of lines and branches, and returns its path.
    pub(super) fn build(&self, program: &Program, packages: &[String]) -> anyhow::Result<PathBuf> {
        let target = self.target();
        let dependents: Vec<&str> =
            self.with_dependents(packages).into_iter().chain([program.package]).collect();
        // `test` is the same as `dev`, unless a workspace optimises it for its simulations.
        let mut cargo = wrapped(program, packages, (&target, "test"), include_str!("rustc.sh"))?;
        cargo.env("SEEDSTORM_DEPENDENTS", dependents.join(" "));
        // A build script that uses a chosen package would leave its counts among the sources.
        compile(cargo.env("LLVM_PROFILE_FILE", target.join("build.profraw")))?;
        Ok(crate::mutants::binary(program, &target, "debug"))
    }
}

/// Compiles the program so that its runs tell which edges of `packages` they take, and returns its path. It has the
/// profile of this program, by which failures are replayed.
pub(crate) fn build_with_edges(program: &Program, packages: &[String]) -> anyhow::Result<PathBuf> {
    let workspace = Workspace::of(program)?;
    workspace.sources(packages)?;
    let target = workspace.target_directory.join("edges");
    let (profile, folder) = if cfg!(debug_assertions) { ("dev", "debug") } else { ("release", "release") };
    compile(&mut wrapped(program, packages, (&target, profile), include_str!("edges.sh"))?)?;
    Ok(crate::mutants::binary(program, &target, folder))
}

/// A build in which the script `wrapper` adds flags for `packages`.
fn wrapped(
    program: &Program,
    packages: &[String],
    (target, profile): (&Path, &str),
    wrapper: &str,
) -> anyhow::Result<Command> {
    let path = target.join("rustc.sh");
    write_script(&path, wrapper).with_context(|| format!("cannot write {}", path.display()))?;
    let mut cargo = cargo(program);
    cargo
        .arg("build")
        .args(program.cargo_arguments())
        .args(["--profile", profile, "--target-dir"])
        .arg(target);
    for package in packages {
        // Cargo does not know what a wrapper adds. An unusual setting makes it build again when the choice changes.
        cargo.arg("--config").arg(format!("profile.{profile}.package.{package}.codegen-units=255"));
    }
    cargo.env("RUSTC_WRAPPER", path).env("SEEDSTORM_COUNTED", packages.join(" "));
    Ok(cargo)
}

/// Cargo's progress goes to standard error.
fn compile(cargo: &mut Command) -> anyhow::Result<()> {
    let status = cargo.stdin(Stdio::null()).status().context("cannot run cargo")?;
    ensure!(status.success(), "the instrumented build failed; cargo's messages are above");
    Ok(())
}

fn write_script(path: &Path, text: &str) -> std::io::Result<()> {
    path.parent().map(fs::create_dir_all).transpose()?;
    fs::write(path, text)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn workspace() -> Workspace {
        let package = |name: &str, used: &str, kind: Option<&str>| {
            let dependencies = json!([{ "name": used, "kind": kind }]);
            json!({ "name": name, "manifest_path": format!("/w/{name}/Cargo.toml"), "dependencies": dependencies })
        };
        let packages = [
            package("server", "api", None),
            package("api", "store", None),
            package("store", "codec", None),
            package("codec", "store", Some("dev")),
        ];
        let metadata =
            json!({ "workspace_root": "/w", "target_directory": "/w/target", "packages": packages });
        serde_json::from_value(metadata).unwrap()
    }

    #[test]
    fn whatever_may_compile_a_generic_function_is_instrumented() {
        assert_eq!(workspace().with_dependents(&["store".into()]), ["api", "server", "store"].into());
    }

    #[test]
    fn a_package_has_to_be_in_the_workspace() {
        assert_eq!(workspace().sources(&["api".into()]).unwrap(), [Path::new("/w/api/src")]);
        let error = workspace().sources(&["apy".into()]).unwrap_err().to_string();
        assert_eq!(error, "unknown package \"apy\"; expected one of server, api, store, codec");
    }
}
