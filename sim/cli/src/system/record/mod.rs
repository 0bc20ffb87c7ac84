//! `seedstorm record`: a visit to the simulated system becomes its flow.
//!
//! | module | what it holds |
//! |---|---|
//! | `session` | the visit under way |
//! | `script` | the command that makes it |
//! | `secrets` | the file that has those for which no stand-in works |
//! | `replay` | the visit on a fresh system |
//! | `attempts` | replays with other secrets, until one works |
//! | `sockets` | the connections of this host's clients |

mod attempts;
mod replay;
mod script;
mod secrets;
mod session;
mod sockets;

use super::locate::system_file;
use anyhow::{Context, anyhow, bail, ensure};
use attempts::Attempt;
use replay::Replay;
use seedstorm_console::{CancelToken, eprintln, print, println, read_text};
use seedstorm_load::Recorded;
use seedstorm_system::own_secrets::StandIns;
use seedstorm_system::{FILE_NAME, SystemScenario, visit};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

#[derive(clap::Args)]
pub(crate) struct Record {
    /// The system file, or its directory [default: ./seedstorm.toml]
    #[arg(value_name = "FILE")]
    named: Option<PathBuf>,
    /// The name of the visit, beside the system file
    #[arg(long, value_name = "NAME", default_value = "visit.toml")]
    out: String,
    /// Replaces a visit of that name
    #[arg(long)]
    force: bool,
    /// Serves the workload's machines on this port; 0 takes a free one [default: as `ports` or `port` has it]
    #[arg(long)]
    port: Option<u16>,
    /// A suite or a script that makes the visit, in place of you
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
    /// The text that it has last given to the visit's file.
    #[arg(skip)]
    written: RefCell<Option<String>>,
}

/// The file is the old one or the new one, whatever happens. Without a `mode`, it keeps its own.
fn replace(path: &Path, text: &str, mode: Option<u32>) -> std::io::Result<()> {
    let path = path.canonicalize().unwrap_or(path.to_owned());
    let mut new = NamedTempFile::new_in(path.with_file_name("."))?;
    new.write_all(text.as_bytes())?;
    new.as_file().sync_all()?;
    let usual = || path.metadata().map_or(Permissions::from_mode(0o644), |it| it.permissions());
    fs::set_permissions(&new, mode.map_or_else(usual, Permissions::from_mode))?;
    Ok(new.persist(path).map(drop)?)
}

fn left_out(draft: &str) {
    let all = draft.lines().filter_map(|it| it.strip_prefix("# Left out: "));
    all.for_each(|it| println!("left out: {it}"));
}

impl Record {
    pub(super) fn run(self) -> anyhow::Result<u8> {
        let file = system_file(self.named.as_ref(), None)?;
        let (path, text) = (
            file.with_file_name("").join(&self.out),
            read_text(&file).with_context(|| format!("cannot read {}", file.display()))?,
        );
        let secrets_file = Path::new(".").join(path.with_extension(visit::SECRETS));
        self.check_the_places(&file, [&path, &secrets_file])?;
        let stand_ins = StandIns::find(&file.with_file_name(""), &text);
        let scenario = SystemScenario::new(stand_ins.read_the_system(&file)?);
        let (mut capture, trouble) = session::serve(&scenario, self.port, &self.command)?;
        capture.look_for(stand_ins.distinct().map(|(_, secret)| secret.clone()));
        let Recorded { text: draft, secrets, recheck } = capture
            .visit(&Default::default())
            .map_err(|error| anyhow!(trouble.clone().unwrap_or(format!("nothing was recorded: {error}"))))?;
        let mut draft = stand_ins.hide(&draft);
        let (defaults, mut own) = secrets::defaults(&file, &capture.scripts(), &secrets, &stand_ins)?;
        self.write(&file, &draft, &defaults, &[])?;
        let steps = draft.matches("\n[[flow.step]]").count();
        println!("\nwrote {} with {steps} steps, and named it in {}", path.display(), file.display());
        // The visit is safe, so from now on the first signal ends the command, however the visit has ended.
        CancelToken::on_ctrl_c().cancel();
        if let Some(trouble) = trouble {
            left_out(&draft);
            bail!("{trouble}\nThe visit has all that was recorded until then.");
        }
        let (mut replay, mut passed) = self.try_it((&file, &recheck), &draft, &defaults, &own)?;
        let (restored, of_the_system) = stand_ins.beside(&read_text(&path)?).restore(&read_text(&file)?);
        // The system may have a hash of the password, for which no stand-in works.
        let is_refused = !replay.is_usable || !replay.unlike.is_empty();
        if is_refused && !replay.replies.is_empty() && !own.is_empty() && !of_the_system.is_empty() {
            eprintln!("\nTrying again with the secrets of your Compose file too.");
            let all = BTreeMap::from_iter(own.clone().into_iter().chain(&of_the_system));
            let attempt =
                Attempt { system: Some(restored), passed: own.keys().copied().collect(), variables: &all };
            if let Some(better) =
                self.try_instead((&file, &recheck), (&draft, &defaults), &attempt, (&replay, &passed))?
            {
                (replay, passed) = (better, attempt.passed);
                own = all;
            }
        }
        let links = recheck.missing_links(&replay.replies);
        if !links.is_empty() {
            eprintln!(
                "\nSome steps send values that their replies no longer have. Trying again with those linked."
            );
            let linked = stand_ins.hide(&capture.visit(&links)?.text);
            let second = match passed.is_empty() {
                true => self.try_it((&file, &recheck), &linked, &defaults, &own)?,
                false => {
                    self.write(&file, &linked, &defaults, &passed)?;
                    (Replay::of(&file, &recheck, &own)?, passed.clone())
                }
            };
            if !replay.is_better_than(&second.0) {
                (draft, (replay, passed)) = (linked, second);
            }
            self.write(&file, &draft, &defaults, &passed)?;
        }
        left_out(&draft);
        if !passed.is_empty() {
            secrets::keep(&secrets_file, &own)?;
        }
        self.conclude(&file, &replay)
    }

    /// Before the system of the `file` is started, whether its visit and the secrets of that can be written.
    fn check_the_places(&self, file: &Path, [path, secrets_file]: [&Path; 2]) -> anyhow::Result<()> {
        ensure!(
            path.extension().is_some_and(|it| it == "toml")
                && path.canonicalize().ok() != Some(file.canonicalize()?),
            "--out has to name another file that ends in .toml"
        );
        for it in [path, secrets_file].into_iter().filter(|_| !self.force) {
            ensure!(
                it.symlink_metadata().is_err(),
                "{} is there already; --force replaces it, and --out names another",
                it.display()
            );
        }
        NamedTempFile::new_in(path.with_file_name("."))
            .with_context(|| format!("cannot write {}", path.display()))?;
        Ok(())
    }

    fn conclude(&self, file: &Path, replay: &Replay) -> anyhow::Result<u8> {
        let named = if file == Path::new(FILE_NAME) {
            String::new()
        } else {
            format!(" {}", shlex::try_quote(&file.to_string_lossy())?)
        };
        let visit = file.with_file_name("").join(&self.out);
        if !replay.is_usable {
            let remedy = if replay.replies.iter().any(|it| !it.0) {
                format!(
                    "The visit does not repeat as it is. In {}, correct or delete the first step that has FAILED.",
                    visit.display()
                )
            } else {
                format!(
                    "The dry run has failed, but not at a step of the visit. Correct {} as it says above.",
                    file.display()
                )
            };
            println!("\n{remedy}\nnext: seedstorm test{named} --dry-run");
            return Ok(2);
        }
        println!();
        for name in replay.unlike.iter().filter_map(|step| replay.names.get(*step)) {
            println!(
                "`{name}` gets another kind of reply than it did in the visit, so it may have been refused."
            );
        }
        if replay.failed != Some(0) {
            println!(
                "The trials leave out the steps that have FAILED or were skipped. Unless they only show the progress of a job, correct \
                 them in {}.",
                visit.display()
            );
        }
        let steps = if replay.is_faithful() { "Every step" } else { "Every other step" };
        println!("{steps} repeats.\nnext: seedstorm test{named} --for 10m");
        Ok(0)
    }

    /// The visit, and its name in the system `file`. The variables that are `passed` have no defaults.
    fn write(
        &self,
        file: &Path,
        draft: &str,
        defaults: &BTreeMap<&String, String>,
        passed: &[&String],
    ) -> anyhow::Result<()> {
        let with_default = |text: String, (name, value): (&&String, &String)| {
            text.replace(&format!("${{env:{name}}}"), &format!("${{env:{name}:-{value}}}"))
        };
        let (path, draft) = (
            file.with_file_name("").join(&self.out),
            defaults.iter().filter(|it| !passed.contains(it.0)).fold(draft.to_owned(), with_default),
        );
        // Replays take minutes, and the user may begin to correct the visit meanwhile.
        let edited = self.written.replace(Some(draft.clone())).zip(read_text(&path).ok());
        if let Some((_, text)) = edited.filter(|(own, now)| own != now) {
            let copy = path.with_extension("edited.toml");
            replace(&copy, &text, None).with_context(|| format!("cannot write {}", copy.display()))?;
            eprintln!(
                "warning: {} is written again, so your edits of it are in {}",
                path.display(),
                copy.display()
            );
        }
        if let Err(error) = replace(&path, &draft, None) {
            print!("{draft}");
            bail!(
                "cannot write {}: {error}. The visit is printed above; save it, and name it as `scenario`",
                path.display()
            );
        }
        let by_hand =
            || format!("cannot change {}. Add scenario = {:?} to its workload", file.display(), self.out);
        let text = visit::with_the_visit(&read_text(file)?, &self.out, passed)
            .filter(|it| visit::without_a_visit(it) != *it);
        replace(file, &text.with_context(by_hand)?, None).with_context(by_hand)
    }
}
