//! A fault of a service that runs elsewhere: a command that starts it, and one that undoes it.
//!
//! No message quotes a command, which may hold a password.

use super::outlast;
use anyhow::{Context, anyhow};
use seedstorm_load::cli::LoadCommand;
use seedstorm_load::notation::USUAL_LENGTH;
use seedstorm_load::{CancelToken, FaultLog, Hooks, LoadError, Started, run_with_hooks};
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const FORM: &str = "for a URL, a fault is a pair of commands, as in \
    `at 5s run \"docker stop db\" undo \"docker start db\" for 2s`. A name for the report may come before `run`";

/// Runs each command when it reads a line, and prints its exit code. If Seedstorm is killed, the input ends, so the
/// fault is still undone. The traps keep this shell alive, and are not inherited.
const GUARDIAN: &str = r#"trap : TERM PIPE HUP
exec 3>&1 1>&2
sh -c "$SEEDSTORM_RUN" </dev/null 3>&-; echo $? >&3 2>/dev/null
read -r _
sh -c "$SEEDSTORM_UNDO" </dev/null 3>&-; echo $? >&3 2>/dev/null
read -r _
kill -s KILL 0"#;

/// How long a command may take; and how long one that starts a fault may, once the load is over.
const PATIENCE: Duration = Duration::from_secs(60);
const GRACE: Duration = Duration::from_secs(5);
const GLANCE: Duration = Duration::from_millis(10);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Pair {
    at: Duration,
    /// From the end of `run` to the start of `undo`.
    lasts: Duration,
    name: String,
    run: String,
    undo: String,
}

impl Pair {
    fn parse(text: &str) -> Option<Self> {
        let words = shlex::split(text)?;
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let (words, lasts) = match &words[..] {
            [words @ .., "for", length] => (words, humantime::parse_duration(length).ok()?),
            words => (words, USUAL_LENGTH),
        };
        let ["at", at, name @ .., "run", run, "undo", undo] = words else { return None };
        let name = if name.is_empty() {
            "command".to_owned()
        } else {
            name.join(" ").replace(char::is_control, " ")
        };
        let at = humantime::parse_duration(at).ok()?;
        Some(Pair { at, lasts, name, run: (*run).to_owned(), undo: (*undo).to_owned() })
    }
}

pub(super) fn run(load: &LoadCommand, faults: &[String]) -> anyhow::Result<u8> {
    let parse = |(number, text): (usize, &String)| {
        Pair::parse(text).with_context(|| format!("--fault {number}: {FORM}"))
    };
    let pairs = (1..).zip(faults).map(parse).collect::<Result<Vec<_>, _>>()?;
    let mut options = load.options()?;
    outlast(
        &mut options,
        pairs.iter().map(|pair| pair.at.saturating_add(pair.lasts)).max().unwrap_or_default(),
    )?;
    options.check()?;
    load.reporting().run(&options.cancel, &[], |progress| {
        let (load, over) = (options.cancel.clone(), CancelToken::new());
        let mut nemesis = Nemesis { pairs: &pairs, load, over, threads: Vec::new(), guardians: Vec::new() };
        run_with_hooks(&options, progress, &mut nemesis)
    })
}

struct Nemesis<'a> {
    pairs: &'a [Pair],
    /// Cancelled by Ctrl-C, and when a command fails.
    load: CancelToken,
    over: CancelToken,
    threads: Vec<JoinHandle<anyhow::Result<Option<Guardian>>>>,
    /// What an undo has started in the background serves until the results have been read back.
    guardians: Vec<Guardian>,
}

impl Hooks for Nemesis<'_> {
    fn injects_faults(&self) -> bool {
        true
    }

    fn begin(&mut self, run: &Started) -> Result<(), LoadError> {
        for (number, pair) in (1..).zip(self.pairs.iter().cloned()) {
            let (begin, log, load, over) =
                (run.begin, run.faults.clone(), self.load.clone(), self.over.clone());
            let thread = std::thread::Builder::new().name("fault".into()).spawn(move || {
                let injected = inject(&pair, begin, &log, &|| load.is_cancelled() || over.is_cancelled());
                injected.inspect_err(|_| load.cancel()).map_err(|error| anyhow!("--fault {number}: {error}"))
            });
            self.threads
                .push(thread.map_err(|source| LoadError::Start { what: "the thread of a fault", source })?);
        }
        Ok(())
    }

    fn end(&mut self, _cancelled: bool) -> Result<(), LoadError> {
        self.over.cancel();
        let mut errors = Vec::new();
        for thread in self.threads.drain(..) {
            match thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
                Ok(guardian) => self.guardians.extend(guardian),
                Err(error) => errors.push(error.to_string()),
            }
        }
        if errors.is_empty() { Ok(()) } else { Err(LoadError::Nodes(errors.join("; "))) }
    }
}

impl Drop for Nemesis<'_> {
    /// For a load that has ended with an error of its own.
    fn drop(&mut self) {
        if let Err(error) = self.end(true) {
            seedstorm_console::eprintln!("error: {error}");
        }
    }
}

/// `None` if the load `is_over` before the fault is due.
fn inject(
    pair: &Pair,
    begin: Instant,
    log: &FaultLog,
    is_over: &dyn Fn() -> bool,
) -> anyhow::Result<Option<Guardian>> {
    let wait_until = |moment: Instant| {
        while !is_over() && Instant::now() < moment {
            std::thread::sleep(GLANCE.min(moment.saturating_duration_since(Instant::now())));
        }
    };
    wait_until(begin + pair.at);
    if is_over() {
        return Ok(None);
    }
    let _active = log.begin(&pair.name, vec!["target".to_owned()]);
    let mut guardian = Guardian::start(pair).map_err(|error| anyhow!("cannot run sh: {error}"))?;
    let started = guardian.wait(is_over);
    if started == Ok(true) {
        wait_until(Instant::now() + pair.lasts);
    }
    // Also after a failure, which may have had half of its effect.
    guardian.proceed();
    match (started, guardian.wait(&|| false)) {
        (_, Err(error)) => Err(anyhow!("the `undo` command {error}; the fault may still be in effect")),
        (Err(error), _) => Err(anyhow!("the `run` command {error}; its `undo` was run")),
        _ => Ok(Some(guardian)),
    }
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum Failure {
    #[error("exited with {0}")]
    Code(String),
    #[error("did not end within {PATIENCE:?}")]
    Hung,
    #[error("lost its shell")]
    Lost,
}

/// The shell that runs both commands. Dropping it kills whatever they have left running.
struct Guardian {
    shell: Child,
    codes: Receiver<String>,
}

impl Guardian {
    fn start(pair: &Pair) -> io::Result<Self> {
        let ((reader, writer), (sender, codes)) = (io::pipe()?, mpsc::channel());
        let forward =
            move || BufReader::new(reader).lines().map_while(Result::ok).try_for_each(|it| sender.send(it));
        std::thread::Builder::new().name("fault".into()).spawn(forward)?;
        let mut command = Command::new("/bin/sh");
        command.args(["-c", GUARDIAN]).env("SEEDSTORM_RUN", &pair.run).env("SEEDSTORM_UNDO", &pair.undo);
        // Ctrl-C at the terminal must not interrupt the undo.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        Ok(Guardian { shell: command.stdin(Stdio::piped()).stdout(writer).spawn()?, codes })
    }

    fn proceed(&mut self) {
        // If the shell is gone, waiting for it says so.
        let _ = self.shell.stdin.as_mut().map(|input| input.write_all(b"\n"));
    }

    /// For the command that is under way. False if it was cut short because the load `is_over`.
    fn wait(&self, is_over: &dyn Fn() -> bool) -> Result<bool, Failure> {
        let (began, mut over_since) = (Instant::now(), None);
        while began.elapsed() < PATIENCE && over_since.is_none_or(|since: Instant| since.elapsed() < GRACE) {
            match self.codes.recv_timeout(GLANCE) {
                Ok(code) => return if code == "0" { Ok(true) } else { Err(Failure::Code(code)) },
                Err(RecvTimeoutError::Disconnected) => return Err(Failure::Lost),
                Err(RecvTimeoutError::Timeout) => over_since = over_since.or(is_over().then(Instant::now)),
            }
        }
        self.signal(false);
        let has_ended = self.codes.recv_timeout(GRACE).is_ok();
        if has_ended && over_since.is_some() { Ok(false) } else { Err(Failure::Hung) }
    }

    /// Its whole process group.
    fn signal(&self, #[cfg_attr(not(unix), allow(unused_variables))] kills: bool) {
        #[cfg(unix)]
        {
            use rustix::process::{Pid, Signal, kill_process_group};
            let _ = kill_process_group(
                Pid::from_child(&self.shell),
                if kills { Signal::KILL } else { Signal::TERM },
            );
        }
    }
}

impl Drop for Guardian {
    fn drop(&mut self) {
        self.signal(true);
        let _ = self.shell.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pair_is_read_as_a_shell_would() {
        let pair = Pair::parse(r#"at 5s fail over run "kill $(cat 'a b')" undo for for 1s"#).unwrap();
        assert_eq!((pair.at.as_secs(), pair.lasts.as_secs()), (5, 1));
        assert_eq!([pair.name, pair.run, pair.undo], ["fail over", "kill $(cat 'a b')", "for"]);
        assert_eq!(Pair::parse("at 1s run a undo b").map(|pair| pair.lasts), Some(USUAL_LENGTH));
        for wrong in
            ["at 1s crash db", "at 1s run a", "at 1s run a b undo c", "at noon run a undo b", "at 1s run 'a"]
        {
            assert_eq!(Pair::parse(wrong), None, "{wrong}");
        }
    }
}
