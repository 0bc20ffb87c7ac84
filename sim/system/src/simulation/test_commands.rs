//! Test commands as Antithesis documents them. A run has one template; the prefix of a command's name says when it
//! runs.
//!
//! | prefix | runs |
//! |---|---|
//! | `first_` | one of them, before all others and before the faults |
//! | `parallel_driver_` | again and again, beside others and copies of itself |
//! | `serial_driver_` | again and again, beside no other driver |
//! | `singleton_driver_` | once, as the only driver of its run |
//! | `anytime_` | beside any driver |
//! | `eventually_` | after the faults, when the drivers have been killed |
//! | `finally_` | after the faults, when the drivers have ended by themselves |

use super::context::Context;
use crate::driver::patience::until;
use crate::driver::{Driver, Halt, Phase, TestCommands};
use crate::system::Process;
use futures::future::{try_join, try_join_all};
use rt::sim::machine::MachineId;
use rt::sim::rng::{Purpose, Rng};
use rt::time::sleep;
use std::cell::{Cell, RefCell, RefMut};
use std::time::Duration;

const DRIVERS: [&str; 3] = ["parallel_driver_", "serial_driver_", "singleton_driver_"];
const ENDINGS: [&str; 2] = ["eventually_", "finally_"];
/// It runs on the client's machine, so it sees an image's files too.
const LIST: &str =
    r#"for file in "$0"/* "$0"/*/*; do if [ -f "$file" ]; then printf '%s\0' "$file"; fi; done"#;
const MOST_PARALLEL: u64 = 4;
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
/// A command that takes longer is killed.
const LONGEST: Duration = Duration::from_secs(300);

pub(super) struct Template<'a> {
    context: &'a Context,
    process: &'a Process,
    machine: MachineId,
    /// Their paths.
    commands: Vec<String>,
    /// With the seed that it is a stream of.
    rng: RefCell<Option<(u64, Rng)>>,
    has_killed: Cell<bool>,
}

fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or_default()
}

fn has_prefix(path: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| split(path).1.starts_with(prefix))
}

/// Whether a file among the commands is none, and does not say so.
fn is_misnamed(path: &str, prefixes: &[&str]) -> bool {
    let is_aside = |path| has_prefix(path, &["helper_", "__", "README"]);
    !(path.is_empty() || has_prefix(path, prefixes) || is_aside(path) || is_aside(split(path).0))
}

/// `template/command`.
fn title(path: &str) -> String {
    format!("{}/{}", split(split(path).0).1, split(path).1).replace(char::is_control, " ")
}

fn success_of(path: &str) -> String {
    format!("{} exited with 0", title(path))
}

impl Context {
    /// Picks a template, and runs its `first_` command.
    pub(super) async fn choose_template<'a>(&'a self, process: &'a Process) -> Result<Template<'a>, Halt> {
        let (directory, world) = (&process.words[0], self.stage.world().clone());
        let machine = self.stage.client(async move { world.current_machine().ok() }).await.ok().flatten();
        let machine = machine.unwrap_or_else(|| self.observer());
        let list = self.command(process, &["sh".into(), "-c".into(), LIST.into(), directory.clone()]).quiet();
        let listed =
            self.execute(machine, list, LONGEST).await.map(|output| output.text()).unwrap_or_default();
        let prefixes = [&DRIVERS[..], &ENDINGS, &["first_", "anytime_"]].concat();
        let is_command =
            |path: &&str| has_prefix(path, &prefixes) && !has_prefix(split(path).0, &["helper_"]);
        let all: Vec<&str> = listed.split('\0').filter(is_command).collect();
        for path in listed.split('\0').filter(|path| is_misnamed(path, &prefixes)) {
            let (driver, title) = (Driver::new(self), title(path));
            let text = format!(
                "{title} never runs. Begin its name with one of {}, or with helper_",
                prefixes.join(", ")
            );
            let mut found = driver.found("unused-command", text);
            found.signature.request = Some(title);
            driver.warn(found);
        }
        all.iter().for_each(|path| self.reach(success_of(path), false));

        let mut templates: Vec<&str> = all.iter().map(|path| split(path).0).collect();
        templates.dedup();
        let none = || {
            Halt::Inconclusive(format!(
                "{directory} has no file whose name begins with {}",
                prefixes.join(", ")
            ))
        };
        let chosen = *templates.get(self.stage.seed() as usize % templates.len().max(1)).ok_or_else(none)?;
        let commands = all.into_iter().filter(|path| split(path).0 == chosen).map(str::to_owned).collect();
        let rng = None.into();
        let template = Template { context: self, process, machine, commands, rng, has_killed: false.into() };
        if let Some(first) = template.pick(&["first_"]) {
            template.run(first).await?;
        }
        Ok(template)
    }
}

impl Template<'_> {
    fn rng(&self) -> RefMut<'_, Rng> {
        let seed = self.context.stage.seed_in_force();
        RefMut::map(self.rng.borrow_mut(), |known| {
            known.take_if(|(of, _)| *of != seed);
            &mut known.get_or_insert_with(|| (seed, Rng::named(seed, Purpose::Workload, "test commands"))).1
        })
    }

    fn pick(&self, prefixes: &[&str]) -> Option<&str> {
        let fitting: Vec<&String> = self.commands.iter().filter(|path| has_prefix(path, prefixes)).collect();
        self.rng().pick(&fitting).map(|path| path.as_str())
    }

    async fn run(&self, path: &str) -> Result<(), Halt> {
        let (context, title) = (self.context, title(path));
        let (driver, checker) = (Driver::new(context), format!("command {title}"));
        let pause = self.rng().duration(Duration::ZERO, LONGEST_PAUSE);
        sleep(pause).await;
        match context
            .run_check(&title, self.machine, context.command(self.process, &[path.into()]), LONGEST)
            .await
        {
            Some(output) if output.exit.success() => {
                context.notes().has_checked = true;
                context.notes().count(&checker, 1, 0);
                context.reach(success_of(path), true);
            }
            Some(output) => {
                let evidence = format!("{title} {}", context.ending(&output));
                return Err(driver.violation(driver.found(&checker, evidence)));
            }
            // It may wait, without a timeout, for an answer that a power loss took.
            None if !has_prefix(path, &ENDINGS) => {
                return Err(Halt::Inconclusive(format!(
                    "{title} did not end within {LONGEST:?}; does it have timeouts?"
                )));
            }
            None => {
                return Err(driver.suspect(
                    driver.unanswered(&checker, format!("{title} did not end within {LONGEST:?}")),
                ));
            }
        }
        Ok(())
    }

    /// Runs commands with these prefixes until the faults have ended.
    async fn repeat(&self, prefixes: &[&str]) -> Result<(), Halt> {
        while let Some(command) = self.pick(prefixes) {
            let more = if has_prefix(command, &DRIVERS[..1]) { self.rng().below(MOST_PARALLEL) } else { 0 };
            try_join_all(
                (0..more).filter_map(|_| self.pick(&DRIVERS[..1])).chain([command]).map(|it| self.run(it)),
            )
            .await?;
            if self.context.phase() >= Phase::Recovery {
                break;
            }
        }
        Ok(())
    }
}

impl TestCommands for Template<'_> {
    async fn drive(&self) -> Result<(), Halt> {
        let drivers = async {
            match self.pick(&DRIVERS).filter(|driver| has_prefix(driver, &DRIVERS[2..])) {
                Some(singleton) => self.run(singleton).await,
                None => self.repeat(&DRIVERS[..2]).await,
            }
        };
        let kills = self.pick(&ENDINGS).is_some_and(|ending| has_prefix(ending, &ENDINGS[..1]));
        self.has_killed.set(kills);
        rt::select! {
            ended = try_join(drivers, self.repeat(&["anytime_"])) => ended.map(drop),
            () = until(|| kills && self.context.phase() >= Phase::Recovery) => Ok(()),
        }
    }

    /// Each is the end of a run in Antithesis, and may leave the system as no other expects it. So one runs.
    async fn conclude(&self) -> Result<(), Halt> {
        match self.pick(&[ENDINGS[usize::from(!self.has_killed.get())]]) {
            Some(ending) => self.run(ending).await,
            None => Ok(()),
        }
    }
}
