//! Runs the runner's commands with a program whose one scenario is a file.

use super::flags::{OnCase, OnFile};
use super::locate::{recorded_in, system_file};
use super::{SystemCommand, answers};
use crate::answer::Json;
use clap::Args;
use seedstorm::Scenario;
use seedstorm::campaign::record::Surroundings;
use seedstorm::scenario::{Program, Target};
use seedstorm_console::{eprintln, print};
use seedstorm_runner::cli::{NamesCase, print_outcome, serve_as_worker};
use seedstorm_system::SystemScenario;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl SystemCommand {
    pub(crate) fn run(self) -> anyhow::Result<u8> {
        match self {
            Self::Record(record) => record.run(),
            Self::Test(test) => test.json.of(|| {
                let (program, scenario) = open(test.named.or(test.file).as_ref(), None, false, None)?;
                if test.dry_run {
                    return super::dry_run::run(&scenario);
                }
                let (exit_code, report, out) = test.flags.run_to_its_report(&program)?;
                answers::of_campaign(exit_code, &report, &out)
            }),
            Self::Replay(it) => Json { json: it.flags.prints_json() }.of(|| {
                it.run(|replay, program, _| {
                    Ok(answers::of_replay(replay.run_to_its_result(program)?, replay.case()))
                })
            }),
            Self::Shrink(it) => it.json.of(|| {
                it.flags
                    .run(|shrink, program, _| shrink.run_to_its_result(program).map(answers::of_shrinking))
            }),
            Self::Renew(it) => it.run(|renew, program, _| renew.run(program)),
            Self::Explain(it) => it.run(|explain, program, _| explain.run(program)),
            Self::Debug(it) => it.run(|debug, program, _| debug.run(program)),
            Self::Shell(it) => it.run(|shell, program, scenario| shell.run(program, scenario)),
            Self::Export(it) => it.run(|export, program, scenario| export.run(program, scenario)),
            Self::Plan(it) => it.run(|plan, program| plan.run(program)),
            Self::CrashPoints(it) => it.run(|points, program, _| points.run(program)),
            Self::Campaign(it) => it.run(|campaign, program| campaign.run(program)),
            Self::CheckDeterminism(it) => it.run(|check, program| check.run(program)),
            Self::List(it) if it.flags.is_general() => {
                print!("{}", it.flags.text(&program(Path::new(""), Vec::new())));
                Ok(0)
            }
            Self::List(it) => it.run(|list, program| {
                print!("{}", list.text(program));
                Ok(0)
            }),
            Self::Sweep(it) => it.run(|sweep, program| sweep.run(program)),
            Self::Run(it) => it.run(|seed, program, _| Ok(print_outcome(&seed.run(program, false)?))),
            Self::Worker(it) => {
                serve_as_worker(&open(it.system.as_ref(), None, false, Surroundings::of_campaign())?.0)
            }
        }
    }
}

impl<T: Args> OnFile<T> {
    fn run(self, run: impl FnOnce(T, &Program) -> anyhow::Result<u8>) -> anyhow::Result<u8> {
        let (program, _) = open(self.file.system.as_ref(), None, false, None)?;
        run(self.flags, &program)
    }
}

impl<T: Args + NamesCase> OnCase<T> {
    fn run<R>(
        self,
        run: impl FnOnce(T, &Program, &SystemScenario) -> anyhow::Result<R>,
    ) -> anyhow::Result<R> {
        let case = self.flags.case().map(Path::to_owned);
        let (program, scenario) = open(self.file.system.as_ref(), case.as_ref(), self.current_env, None)?;
        run(self.flags, &program, &scenario)
    }
}

fn program(directory: &Path, scenarios: Vec<Arc<dyn Scenario>>) -> Program {
    Program::new(env!("CARGO_PKG_NAME"), directory, Target::Bin("seedstorm"), scenarios)
}

/// This program as it was called, so that the commands which are printed work wherever it is installed.
fn called() -> PathBuf {
    let called = PathBuf::from(std::env::args_os().next().unwrap_or("seedstorm".into()));
    // `uvx` and `uv run` set this variable. They find a bare name on a PATH that the user's shell does not have.
    let is_by_uv = std::env::var_os("UV").is_some() && called.components().count() == 1;
    std::env::current_exe().ok().filter(|_| is_by_uv).unwrap_or(called)
}

/// Reads the system file: in the surroundings of `case` unless `is_current`, else in those `given`, else in this shell's.
fn open(
    named: Option<&PathBuf>,
    case: Option<&PathBuf>,
    is_current: bool,
    given: Option<Surroundings>,
) -> anyhow::Result<(Program, Arc<SystemScenario>)> {
    let file = system_file(named, case)?;
    let recorded = match case.filter(|_| !is_current) {
        Some(case) => recorded_in(case)?,
        None => given,
    };
    let scenario = Arc::new(SystemScenario::read(&file, recorded.as_ref())?);
    let overruled = scenario.overruled();
    if case.is_some() && !overruled.is_empty() {
        eprintln!(
            "note: taken from the case, and not from this shell: {}; see --current-env",
            overruled.join(", ")
        );
    }
    let is_pinned = |name: &str| case.is_some() && recorded.iter().any(|it| it.images.contains_key(name));
    for (name, digest) in scenario.tagged_images().filter(|(name, _)| is_pinned(name)) {
        eprintln!("note: {name} is the case's {digest}, even if there is a newer one; see --current-env");
    }

    let mut program = program(&file.with_file_name("."), vec![scenario.clone()]);
    program.alias = Some(shlex::try_quote(&called().to_string_lossy())?.into_owned().leak());
    if named.is_some() && case.is_some() {
        program.case_flags.extend(["--file".to_owned(), file.display().to_string()]);
    }
    program.case_flags.extend(is_current.then(|| "--current-env".to_owned()));
    program.surroundings = Some(scenario.surroundings());
    (program.default, program.system_file) = (Some(scenario.name()), Some(file));
    Ok((program, scenario))
}
