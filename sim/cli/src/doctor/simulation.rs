//! Can this host build and simulate a Rust service? The system, the toolchain and git.

use super::finding::Finding;
use super::program::{self, ProgramError, printable};
use super::rustflags;
use std::process::Command;
use std::{env, fs};

/// The oldest supported Rust, which all packages of the workspace share.
const OLDEST_RUST: &str = env!("CARGO_PKG_RUST_VERSION");

/// The first line of a program's `--version`, or why there is none.
type Version = Result<String, ProgramError>;

/// What was measured.
pub(super) struct Facts {
    /// As in [`env::consts::OS`].
    os: &'static str,
    cargo: Version,
    rustc: Version,
    /// The command, and whether it builds a program.
    c_compiler: (String, Result<(), ProgramError>),
    git: Version,
    flags: rustflags::Facts,
}

impl Facts {
    pub(super) fn measure() -> Self {
        let compiler = env::var("CC").ok().filter(|command| !command.trim().is_empty());
        let compiler = compiler.unwrap_or_else(|| "cc".to_owned());
        Self {
            os: env::consts::OS,
            cargo: program::version("cargo"),
            rustc: program::version("rustc"),
            c_compiler: (printable(&compiler), build_c_program(&compiler)),
            git: program::version("git"),
            flags: rustflags::Facts::measure(),
        }
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        let tools = [
            operating_system(self.os),
            rust_tool("cargo", &self.cargo),
            rust_tool("rustc", &self.rustc),
            c_compiler(&self.c_compiler.0, &self.c_compiler.1),
            git(&self.git),
        ];
        tools.into_iter().chain(self.flags.findings()).collect()
    }
}

/// A compiler that prints its version may still lack the C library's headers or a linker.
fn build_c_program(compiler: &str) -> Result<(), ProgramError> {
    let directory = tempfile::tempdir()?;
    let source = directory.path().join("probe.c");
    fs::write(&source, "#include <stdlib.h>\nint main(void) { return EXIT_SUCCESS; }\n")?;
    // CC may hold a wrapper or flags: `ccache gcc`.
    let mut words = compiler.split_whitespace();
    let mut command = Command::new(words.next().unwrap_or(compiler));
    program::output(command.args(words).arg(&source).arg("-o").arg(directory.path().join("probe"))).map(drop)
}

fn operating_system(os: &str) -> Finding {
    const CHECK: &str = "os";
    match os {
        "linux" => Finding::ok(CHECK, os),
        _ => Finding::fail(CHECK, format!("{os}: the simulator needs Linux"), "use a Linux container or VM"),
    }
}

/// The major and minor number of `1.100` or `1.102.0-nightly`.
fn release(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split('.').map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

fn rust_tool(name: &'static str, version: &Version) -> Finding {
    let line = match version {
        Ok(line) => line,
        Err(error) => {
            let fix = format!("install Rust {OLDEST_RUST} or newer: https://rustup.rs");
            return Finding::fail(name, format!("{name} {error}"), fix);
        }
    };
    match line.split_whitespace().nth(1).and_then(release) {
        None => Finding::skip(name, format!("no version number in {line:?}")),
        found if found >= release(OLDEST_RUST) => Finding::ok(name, line),
        Some(_) => Finding::fail(
            name,
            format!("{line} is older than {OLDEST_RUST}"),
            "`rustup update`, and raise the version in rust-toolchain.toml if there is one",
        ),
    }
}

fn c_compiler(command: &str, built: &Result<(), ProgramError>) -> Finding {
    const CHECK: &str = "c-compiler";
    match built {
        Ok(()) => Finding::ok(CHECK, format!("`{command}` compiles and links a program")),
        Err(error) => Finding::fail(
            CHECK,
            format!("`{command}` {error}: Rust needs it to link and to build C dependencies"),
            "install gcc and the C library's headers (Debian: build-essential), or set CC",
        ),
    }
}

fn git(version: &Version) -> Finding {
    const CHECK: &str = "git";
    match version {
        Ok(line) => Finding::ok(CHECK, line),
        Err(error) => Finding::warn(
            CHECK,
            format!("git {error}: no bisection, no mutants, and no commit in reports"),
            "install git; to merge shards without it, set SEEDSTORM_COMMIT where they run",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::Status;
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers() {
        let (major, minor) = release(OLDEST_RUST).expect("the manifest names a version");
        let rustc =
            |version: String| rust_tool("rustc", &Ok(format!("rustc {version} (0123abc 2026-01-01)")));
        rustc(format!("{major}.{minor}.0")).assert(Status::Ok, "rustc");
        rustc(format!("{major}.{}.0-nightly", minor + 100)).assert(Status::Ok, "nightly");
        rustc(format!("{major}.{}.9", minor - 1)).assert(Status::Fail, "rustup update");
        rustc("1.9.0".to_owned()).assert(Status::Fail, &format!("older than {OLDEST_RUST}"));
        rustc("unknown".to_owned()).assert(Status::Skip, "no version number");
    }

    #[test]
    fn only_git_is_optional() {
        rust_tool("cargo", &Err(ProgramError::Missing)).assert(Status::Fail, "cargo is not on PATH");
        let no_headers = Err(ProgramError::Failed("stdlib.h: No such file".to_owned()));
        c_compiler("cc", &no_headers).assert(Status::Fail, "`cc` failed (stdlib.h");
        c_compiler("clang", &Ok(())).assert(Status::Ok, "`clang`");
        git(&Err(ProgramError::Missing)).assert(Status::Warn, "install git");
        git(&Ok("git version 2.47.3".to_owned())).assert(Status::Ok, "2.47.3");
    }

    #[test]
    fn the_simulator_needs_linux() {
        operating_system("linux").assert(Status::Ok, "linux");
        operating_system("macos").assert(Status::Fail, "needs Linux");
    }
}
