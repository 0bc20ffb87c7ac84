//! The further public items of `seedstorm_runner`.

mod _cli {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_runner::cli::{
        NamedRun, NamesCase, Payloads, RunSeed, command_with_run_flags, run_flags, serve_as_worker,
    };

    call!(Payloads::applied_to(&Payloads, &seedstorm::scenario::Program) -> seedstorm::scenario::Program);
    implements!(Payloads: Send, Sync, clap::Args);
    fn _namescase_case<S: NamesCase>(it: &S) {
        let _: Option<&Path> = S::case(it);
    }
    fn _command_with_run_flags<More: clap::Args>(program: &seedstorm::scenario::Program) {
        let _: clap::Command = command_with_run_flags::<More>(program);
    }
    struct Own;
    impl NamesCase for Own {
        fn case(&self) -> Option<&Path> {
            any()
        }
    }
    fn _run_flags<More: clap::Args>(matches: &clap::ArgMatches) {
        let _: Result<Option<(RunSeed, More)>, clap::Error> = run_flags(matches);
    }
    call!(serve_as_worker(&seedstorm::scenario::Program) -> anyhow::Result<u8>);
}

mod _debug {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_runner::debug::machine;

    call!(machine(&kernel::status::Status) -> String);
}

mod _usage {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_runner::usage::print;

    call!(print(clap::Error) -> std::process::ExitCode);
}

mod _cli_flags {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_runner::cli::flags::{
        Campaign, CrashPoints, DebugRun, Determinism, ExplainCase, Job, List, NamedRun, PlanOf, RenewCase,
        Replay, RunSeed, ShrinkCase, Sweep, Test,
    };

    fn _campaign_run<const FILE: bool>(it: Campaign<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = Campaign::run(it, program);
    }
    fn _crash_points_run<const FILE: bool>(it: CrashPoints<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = CrashPoints::run(it, program);
    }
    fn _debug_run_run<const FILE: bool>(it: &DebugRun<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = DebugRun::run(it, program);
    }
    fn _determinism_run<const FILE: bool>(it: &Determinism<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = Determinism::run(it, program);
    }
    call!(ExplainCase::run(ExplainCase, &seedstorm::scenario::Program) -> anyhow::Result<u8>);
    implements!(ExplainCase: Send, Sync, clap::Args, seedstorm_runner::cli::NamesCase);
    fn _job_options<const FILE: bool>(it: Job<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<seedstorm_runner::job::JobOptions> = Job::options(it, program);
    }
    fn _list_is_general<const FILE: bool>(it: &List<FILE>) {
        let _: bool = List::is_general(it);
    }
    fn _list_text<const FILE: bool>(it: &List<FILE>, program: &seedstorm::scenario::Program) {
        let _: String = List::text(it, program);
    }
    fn _named_run_case<const FILE: bool>(it: &NamedRun<FILE>) {
        let _: Option<&Path> = NamedRun::case(it);
    }
    fn _named_run_pick<const FILE: bool>(it: &NamedRun<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<(seedstorm::scenario::Selection, seedstorm_plan::Plan)> =
            NamedRun::pick(it, program);
    }
    fn _plan_of_run<const FILE: bool>(it: &PlanOf<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = PlanOf::run(it, program);
    }
    fn _replay_run<const FILE: bool>(it: &Replay<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = Replay::run(it, program);
    }
    fn _run_seed_plan<const FILE: bool>(it: &RunSeed<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<seedstorm_plan::Plan> = RunSeed::plan(it, program);
    }
    fn _run_seed_run<const FILE: bool>(
        it: &RunSeed<FILE>,
        program: &seedstorm::scenario::Program,
        timeline: bool,
    ) {
        let _: anyhow::Result<seedstorm::scenario::Outcome> = RunSeed::run(it, program, timeline);
    }
    call!(RenewCase::run(RenewCase, &seedstorm::scenario::Program) -> anyhow::Result<u8>);
    implements!(RenewCase: Send, Sync, clap::Args, seedstorm_runner::cli::NamesCase);
    call!(ShrinkCase::run(ShrinkCase, &seedstorm::scenario::Program) -> anyhow::Result<u8>);
    implements!(ShrinkCase: Send, Sync, clap::Args, seedstorm_runner::cli::NamesCase);
    fn _sweep_run<const FILE: bool>(it: Sweep<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = Sweep::run(it, program);
    }
    fn _test_run<const FILE: bool>(it: Test<FILE>, program: &seedstorm::scenario::Program) {
        let _: anyhow::Result<u8> = Test::run(it, program);
    }
}
