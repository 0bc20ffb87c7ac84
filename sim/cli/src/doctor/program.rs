//! Runs another program and reads its output, without letting it hang `doctor` or download anything.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Generous: cargo may be waiting for a lock that a build holds.
const TIME_LIMIT: Duration = Duration::from_secs(30);

/// Why a program gave no answer. Reads as the end of a sentence that begins with the program's name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ProgramError {
    #[error("is not on PATH")]
    Missing,
    #[error("did not finish in time")]
    TimedOut,
    #[error("failed ({0})")]
    Failed(String),
}

impl From<io::Error> for ProgramError {
    fn from(error: io::Error) -> Self {
        Self::Failed(error.to_string())
    }
}

/// The first line of `program --version`.
pub(super) fn version(program: &str) -> Result<String, ProgramError> {
    let text = output(Command::new(program).arg("--version"))?;
    Ok(printable(text.lines().next().unwrap_or_default()))
}

/// The standard output of a command that succeeded.
pub(super) fn output(command: &mut Command) -> Result<String, ProgramError> {
    output_within(command, TIME_LIMIT)
}

fn output_within(command: &mut Command, limit: Duration) -> Result<String, ProgramError> {
    // Files, because a pipe that nobody reads would block the program.
    let (stdout, stderr) = (tempfile::tempfile()?, tempfile::tempfile()?);
    command.stdin(Stdio::null()).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?);
    // rustup would otherwise download the toolchain that a rust-toolchain.toml names.
    command.env("RUSTUP_AUTO_INSTALL", "0").env("CARGO_TERM_COLOR", "never");
    let mut child = command.spawn().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => ProgramError::Missing,
        _ => error.into(),
    })?;
    let deadline = Instant::now() + limit;
    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if Instant::now() >= deadline {
            child.kill()?;
            child.wait()?;
            return Err(ProgramError::TimedOut);
        }
        std::thread::sleep(Duration::from_millis(5));
    };
    if status.success() {
        return Ok(contents(stdout)?);
    }
    let messages = contents(stderr)?;
    let reason = messages.lines().find(|line| line.contains("error")).or(messages.lines().next());
    Err(ProgramError::Failed(reason.map_or_else(|| status.to_string(), printable)))
}

fn contents(mut file: File) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Another program's text, without the characters that a terminal would act on.
pub(super) fn printable(line: &str) -> String {
    line.trim().replace(char::is_control, " ")
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn shell(script: &str) -> Result<String, ProgramError> {
        output(Command::new("sh").args(["-c", script]))
    }

    #[test]
    fn output_larger_than_a_pipe_is_read() {
        assert_eq!(shell("head -c 200000 /dev/zero").map(|text| text.len()), Ok(200_000));
    }

    #[test]
    fn a_failure_gives_its_reason() {
        let failed = |reason: &str| Err(ProgramError::Failed(reason.to_owned()));
        assert_eq!(shell(r"printf 'warning: a\nerror: \033[2Jb\n' >&2; exit 1"), failed("error:  [2Jb"));
        assert_eq!(shell("exit 3"), failed("exit status: 3"));
        assert_eq!(version("seedstorm-no-such-program"), Err(ProgramError::Missing));
    }

    #[test]
    fn a_program_that_hangs_is_stopped() {
        let outcome = output_within(Command::new("sleep").arg("600"), Duration::from_millis(20));
        assert_eq!(outcome, Err(ProgramError::TimedOut));
    }
}
