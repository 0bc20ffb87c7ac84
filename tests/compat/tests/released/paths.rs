//! Items that nothing else here calls stay at their paths, with their signatures.

#![allow(unused_imports, dead_code, reason = "that it compiles is the test")]

use check::{history::Operation, jepsen::History, linearizability::Register, observation::Step};
use conform::{abuse::Options as AbuseOptions, session::Outcome, systems::SYSTEMS as MODELS};
use loadgen::progress::Interval;
use loadgen::schedule::{Pattern, Schedule, Shape as LoadShape};
use loadgen::{
    Bars, LinkShape, LoadError, Progress, ScenarioSource, Slo, check_writable, end_with_parent, free_address,
    read_text, run_embedded, run_with_faults, simulated_impacts, step, test_client,
};
use reports::model::{BuildInfo, Report, SeedResult, SimulationReport};
use reports::{annotations, causes, comparison, csv, html, junit, markdown, sarif, shards, terminal, trend};
use seedstorm::campaign::{Limits, MIB, WorkerSlot, in_parallel, in_parallel_while, resident_bytes, serve};
use seedstorm::determinism::{Checked, Rerun, check_in_fresh_processes, first_difference};
use seedstorm::explain::{Continued, Explain, Explanation, LogLines, Runs, Threads};
use seedstorm::mutants::{Found, Hunted, MUTANT, Mutant, Tree, next_batch};
use seedstorm::phases::{Course, Phases};
use seedstorm::plan::{
    Blocked, Family, Folder, Hostility, Key, KindInfo, Knob, Lie, Limited, NOBODY, Order, Shape,
};
use seedstorm::testing::Test;
use seedstorm::{Atlas, Nemesis, Observed, Plan, PlanError, Unfinished, sweep_with};
use std::path::{Path, PathBuf};
use std::time::Duration;
use storm::aftermath::{Aftermath, RECOVERY, REPLACEMENT};
use storm::artifacts::{self, SMALLEST};
use storm::bench::figures::{Figure, FiguresOptions, measure};
use storm::bench::{BenchOptions, Score, bench};
use storm::campaign::state::{CampaignState, Replayed};
use storm::campaign::{Task, Workers};
use storm::catalogue::{all_knobs, faults_for, is_foreign, scenarios};
use storm::diagnosis::{debug, explain, shrink};
use storm::job::{self, JobOptions};
use storm::models::{Models, document};
use storm::mutants::{self, MutantOptions};
use storm::queue::{self, Queued};
use storm::run::{Latency, Outcomes};
use storm::scenario::workload::{ClientContext, OperationSpan, OutcomeKind, Workload};
use storm::scenario::{Arrivals, ClusterKnobs, Draw, Scenario, System, TOKEN, abuse, machine_names};
use storm::sweep::SweepOptions;
use storm::system::{SYSTEMS, raftmetrics::Clients};
use storm::watch::{Observations, Watch};
use storm::{build_info, determinism};

const TEST: Test = Test { path: "mine::holds", package: "mine", seeds: 7, faults: "network" };

fn command_lines(scenario: &Scenario, path: &Path, build: &BuildInfo) -> [String; 4] {
    [
        build_info::replay_line(scenario, 1, build),
        build_info::replay_case_line(path, build),
        build_info::explain_line(path, build),
        build_info::campaign_line(scenario, 0, 9, build),
    ]
}

fn failures(path: &Path, outcomes: &mut Outcomes, build: &BuildInfo) -> std::io::Result<PathBuf> {
    let _: Vec<String> = artifacts::keep(path, outcomes, build)?;
    let _: String = artifacts::keep_plan(path, &outcomes.plan, build, &outcomes.result)?;
    artifacts::adopt(path, &outcomes.plan, build, &mut outcomes.result)?;
    artifacts::write_case(path, &outcomes.plan, &outcomes.result, build)?;
    Ok(artifacts::case_of(path, &outcomes.plan))
}

fn diagnosis(
    options: &SweepOptions,
    plan: Plan,
    report: &mut SimulationReport,
    time: Duration,
) -> Option<Outcomes> {
    let _: Checked = determinism::check(options, || ());
    determinism::print_fingerprint(options.scenario, 1, None).ok()?;
    let (_, result) = shrink::shrink(options, &plan, time, || ())?;
    let _: String = determinism::fingerprint(&result);
    shrink::shrink_failures(options, report, time, || ());
    let why: Explanation = explain::explain(options, &plan, time, || ())?;
    let _: (String, SeedResult) = explain::timeline(&plan, &why, String::new()).ok()?;
    debug::debug(plan, debug::until("3s").ok()?, false, String::new()).ok()
}

fn workers(task: Task) -> std::io::Result<Workers> {
    let _: SeedResult = storm::sweep::run_task(task.clone(), None);
    let _: SeedResult = storm::campaign::answer(task);
    storm::campaign::serve(std::io::empty(), std::io::sink())?;
    let _ = Workers::Processes { program: "storm".into(), limits: Limits::default(), mutant: None };
    Ok(Workers::here(Limits { wall: Duration::MAX, memory_bytes: MIB }))
}

fn jobs(sweep: SweepOptions, state: &mut CampaignState, out: &Path) -> Option<std::process::ExitCode> {
    let cancel = loadgen::CancelToken::on_ctrl_c();
    job::prepare(out).ok()?;
    let report: Report = job::shrink_merged(&sweep, job::simulate(&sweep, true, &cancel));
    let _: bool = job::finish(&report, out, None);
    job::show(&report, Some(out));
    job::bar(1).inc(1);
    job::endless_bar("seeds").inc(1);
    state.add(&report, &sweep.scenario).ok()?;
    state.bisect(&sweep, |_| ()).ok()?;
    let queued = Queued { url: String::new(), range: 1, lost_after: Duration::MAX };
    queue::work(&queued, &sweep, &cancel).ok()?;
    let baseline = queue::hand_out(&queued, &sweep, &cancel).ok();
    let _: Score =
        bench(&BenchOptions { seeds: 1, determinism: 0, real: false, sweep: sweep.clone() }).ok()?;
    let score = job::read_score(out).ok();
    job::run(JobOptions { sweep, shrink: true, load: None, out: out.into(), baseline, score, cancel }).ok()
}

fn known_bugs(mutant: Mutant) -> Option<reports::mutants::MutantReport> {
    let _: Scenario = mutants::scenario(&mutant).ok()?;
    let _: (&str, &str) = mutants::test_of(&mutant)?;
    let options = MutantOptions {
        source: ".".into(),
        target: "target".into(),
        mutants: vec![mutant],
        dormant: Vec::new(),
        strategies: Vec::new(),
        budget: Duration::MAX,
        campaigns: 1,
        shrink: None,
        explain: None,
        control_seeds: 0,
        jobs: 1,
        limits: Limits::default(),
        cancel: Default::default(),
        build: build_info::current(),
    };
    mutants::hunt(&options, |_| ()).ok()
}
