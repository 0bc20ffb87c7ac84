//! Which code of the system runs under a campaign, by rustc's instrumentation.
//!
//! | module | what it holds |
//! |---|---|
//! | `build` | the program with counters, or with the edge guards of guided search |
//! | `llvm` | the tools that read them |
//! | `report` | lines, branches and paths, by file and function |
//! | `page` | the same as HTML |

mod build;
mod llvm;
mod page;
mod report;

use anyhow::{Context, ensure};
use build::Workspace;
pub(crate) use build::build_with_edges;
use llvm::Tools;
pub(crate) use page::page;
pub(crate) use report::{Excuses, Report};
use seedstorm::campaign::{SweepOptions, in_parallel_while};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::Ordering;

/// Builds the program with counters in `packages`, and runs the seeds. `wall` is the time that one may take.
pub(crate) fn measure(
    options: &SweepOptions,
    wall: &str,
    packages: &[String],
    excuses: &Excuses,
) -> anyhow::Result<Report> {
    let (program, tools) = (&options.scenario.program, Tools::find()?);
    let workspace = Workspace::of(program)?;
    let sources = workspace.sources(packages)?;
    let binary = workspace.build(program, packages)?;
    let scratch =
        tempfile::tempdir_in(workspace.target()).context("cannot create a directory for profiles")?;
    let scenario = options.scenario.name().to_owned();
    let mut report = Report { scenario, packages: packages.to_vec(), ..Report::default() };
    let run = |(): &mut (), number: u64| {
        let seed = options.first_seed.wrapping_add(number);
        let is_cancelled = || options.cancel.load(Ordering::Relaxed);
        let ran = (!is_cancelled()).then(|| run_seed(options, (&binary, wall), &tools, scratch.path(), seed));
        ran.filter(|_| !is_cancelled()).map(|ran| (seed, ran))
    };
    let (bar, mut profiles, mut error) = (crate::job::bar(options.seeds), Vec::new(), None);
    let take = |(seed, ran): (u64, anyhow::Result<(bool, PathBuf)>)| {
        bar.inc(1);
        match ran {
            Ok((has_passed, profile)) => {
                profiles.push(profile);
                report.failed_seeds.extend((!has_passed).then_some(seed));
            }
            Err(reason) => {
                report.failed_seeds.push(seed);
                error = Some(reason);
            }
        }
    };
    in_parallel_while(options.jobs, 0..options.seeds, || (), run, take);
    bar.finish_and_clear();
    if profiles.is_empty() {
        return Err(error.unwrap_or_else(|| anyhow::anyhow!("interrupted before the first seed had ended")));
    }
    report.failed_seeds.sort_unstable();
    report.seeds = profiles.len();
    let export = tools.export(&binary, &profiles, &scratch.path().join("all"))?;
    for file in export.files.iter().filter(|file| sources.iter().any(|it| file.filename.starts_with(it))) {
        let path = file.filename.strip_prefix(&workspace.root).unwrap_or(&file.filename);
        let source = std::fs::read_to_string(&file.filename);
        let source = source.with_context(|| format!("cannot read {}", path.display()))?;
        report.add(path, &source, file, &export.functions, excuses);
    }
    ensure!(
        !report.functions.is_empty(),
        "the program has no code of {}: name others with --package",
        packages.join(", ")
    );
    for profile in &profiles {
        report.count_seed(&llvm::symbols(&std::fs::read_to_string(profile)?));
    }
    Ok(report)
}

/// Whether the seed passed, and its profile. It has a process of its own: a campaign's workers are killed in the end,
/// which writes no profile, and they would add up their seeds.
fn run_seed(
    options: &SweepOptions,
    (binary, wall): (&Path, &str),
    tools: &Tools,
    scratch: &Path,
    seed: u64,
) -> anyhow::Result<(bool, PathBuf)> {
    let raw = scratch.join(format!("{seed}.profraw"));
    let mut run = Command::new(binary);
    run.args(["run", "--seed", &seed.to_string(), "--seed-wall-limit", wall])
        .args(options.scenario.arguments());
    run.env("LLVM_PROFILE_FILE", &raw).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let status = run.status().with_context(|| format!("cannot run {}", binary.display()))?;
    let is_written = raw.metadata().is_ok_and(|file| file.len() > 0);
    ensure!(is_written, "seed {seed} wrote no profile ({status}); `run --seed {seed}` may say why");
    Ok((status.success(), tools.condense(&raw)?))
}
