//! `seedstorm record`: a visit to the simulated system becomes its flow.
//!
//! | module | what it holds |
//! |---|---|
//! | `session` | the visit under way |
//! | `sockets` | the connections of this host's clients |

mod session;
mod sockets;

use super::locate::system_file;
use anyhow::{Context, anyhow, bail, ensure};
use seedstorm_console::{eprintln, print, println, read_text};
use seedstorm_system::{FILE_NAME, System, SystemScenario, visit};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::NamedTempFile;

/// A shorter password may stand in a file by chance.
const SHORTEST_KEY: usize = 8;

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

/// How many steps do not repeat, or `None` if the dry run has failed in another way. It shows each reply.
fn replay(file: &Path, variables: &BTreeMap<&String, &String>) -> anyhow::Result<Option<usize>> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["test", "--dry-run", "--json", "--"]).arg(file).envs(variables).stderr(Stdio::inherit());
    let ended = command.output().context("cannot start the replay")?;
    let answer: Value = serde_json::from_slice(&ended.stdout).unwrap_or_default();
    let lines = answer["requests"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let failed = lines.filter(|it| !it.starts_with("ok ")).count();
    Ok((failed > 0 || ended.status.success()).then_some(failed))
}

impl Record {
    pub(super) fn run(self) -> anyhow::Result<u8> {
        let file = system_file(self.named.as_ref(), None)?;
        let (path, text) = (
            file.with_file_name("").join(&self.out),
            read_text(&file).with_context(|| format!("cannot read {}", file.display()))?,
        );
        ensure!(
            path.extension().is_some_and(|it| it == "toml")
                && path.canonicalize().ok() != Some(file.canonicalize()?),
            "--out has to name another file that ends in .toml"
        );
        let secrets_file = Path::new(".").join(path.with_extension("secrets"));
        for it in [&path, &secrets_file].into_iter().filter(|_| !self.force) {
            ensure!(
                it.symlink_metadata().is_err(),
                "{} is there already; --force replaces it, and --out names another",
                it.display()
            );
        }
        NamedTempFile::new_in(path.with_file_name("."))
            .with_context(|| format!("cannot write {}", path.display()))?;
        let system = System::parse(&file, &visit::without_a_visit(&text)).map_err(|error| match secrets_file
            .exists()
        {
            true => anyhow!("{error}\nIf a variable is missing, run `. {}` first.", secrets_file.display()),
            false => error.into(),
        });
        let scenario = SystemScenario::new(system?);
        let (capture, trouble) = session::serve(&scenario, self.port, &self.command)?;
        let (draft, secrets) = capture
            .visit()
            .map_err(|error| anyhow!(trouble.clone().unwrap_or(format!("nothing was recorded: {error}"))))?;
        let stack = text.lines().filter(|it| !it.trim_start().starts_with('#')).collect::<String>()
            + &capture.scripts();
        let is_public = |value: &str| value.len() >= SHORTEST_KEY && stack.contains(value);
        let (defaults, replaced) = visit::defaults(&secrets, is_public);
        let own = BTreeMap::from_iter(replaced.into_iter().map(|it| (it, &secrets[it])));
        self.write(&file, &draft, &defaults, &[])?;
        println!(
            "\nwrote {} with {} steps, and named it in {}",
            path.display(),
            draft.matches("\n[[flow.step]]").count(),
            file.display()
        );
        let left_out = draft.lines().filter_map(|it| it.strip_prefix("# Left out: "));
        left_out.filter(|it| !it.starts_with("static assets")).for_each(|it| println!("left out: {it}"));
        if let Some(trouble) = trouble {
            bail!("{trouble}\nThe visit has all that was recorded until then.");
        }
        let (failed, source) = self.try_it((&file, &secrets_file), &draft, defaults, &own)?;
        let named = if file == Path::new(FILE_NAME) {
            String::new()
        } else {
            format!(" {}", shlex::try_quote(&file.to_string_lossy())?)
        };
        match failed {
            Some(0) => println!("\nEvery step repeats.\nnext: {source}seedstorm test{named} --for 10m"),
            _ => println!(
                "\nThe visit does not repeat as it is. In {}, mend or delete the first step that has FAILED.\nnext: {source}seedstorm test{named} --dry-run",
                path.display()
            ),
        }
        Ok(if failed == Some(0) { 0 } else { 2 })
    }

    /// Replays the visit with stand-ins, and if that fails with the user's `own` secrets. Gives what [`replay`] does, and
    /// the beginning of a command line that has the secrets which it needs.
    fn try_it(
        &self,
        (file, secrets_file): (&Path, &Path),
        draft: &str,
        defaults: BTreeMap<&String, String>,
        own: &BTreeMap<&String, &String>,
    ) -> anyhow::Result<(Option<usize>, String)> {
        let failed = replay(file, &BTreeMap::new())?;
        if failed == Some(0) || own.is_empty() {
            return Ok((failed, String::new()));
        }
        eprintln!(
            "\nThat was with stand-ins for the secrets that you have sent. Trying again with those themselves."
        );
        let (mut public, before) = (defaults.clone(), read_text(file)?);
        public.retain(|name, _| !own.contains_key(name));
        self.write(file, draft, &public, &Vec::from_iter(own.keys().copied()))?;
        let changed = read_text(file)?;
        match replay(file, own)? {
            Some(now) if failed.is_none_or(|it| now < it) => {
                Ok((Some(now), keep_secrets(secrets_file, own)?))
            }
            _ => {
                // The user may have edited it meanwhile.
                if read_text(file)? == changed {
                    replace(file, &before, None)?;
                }
                self.write(file, draft, &defaults, &[]).map(|()| (failed, String::new()))
            }
        }
    }

    /// The visit, and its name in the system `file`. The variables that are `passed` come from the shell.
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
        let (path, draft) =
            (file.with_file_name("").join(&self.out), defaults.iter().fold(draft.to_owned(), with_default));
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

/// Writes them where only this user can read them, and gives the beginning of a command line that reads them.
fn keep_secrets(path: &Path, secrets: &BTreeMap<&String, &String>) -> anyhow::Result<String> {
    let line =
        |(name, value): (&&String, &&String)| Ok(format!("export {name}={}\n", shlex::try_quote(value)?));
    let text = secrets.iter().map(line).collect::<anyhow::Result<String>>()?;
    replace(path, &text, Some(0o600)).with_context(|| format!("cannot write {}", path.display()))?;
    println!(
        "\nThe system takes no stand-ins, so the visit reads its secrets from your shell. They are in {}: do not commit it.",
        path.display()
    );
    Ok(format!(". {} && ", shlex::try_quote(&path.to_string_lossy())?))
}
