//! The public items of `seedstorm_runner`.

mod _root {
    use ::seedstorm_runner::{
        check as _, cli as _, debug as _, job as _, main, memory as _, merge as _, mutants as _,
        program as _, queue as _, report_files as _,
    };

    fn _main(program: &seedstorm::scenario::Program) -> std::process::ExitCode {
        main(program)
    }
}

mod _check {
    use ::seedstorm_runner::check::{CheckCommand, examples};

    fn _examples(command: &str) -> String {
        examples(command)
    }

    implements!(CheckCommand: Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _check_command_run(it: &CheckCommand) -> anyhow::Result<u8> {
        CheckCommand::run(it)
    }
}

mod _cli {
    use ::seedstorm_runner::cli::{
        Job, RunSeed, Table, Test, command, dispatch, exit_code, parse, print_fingerprint, print_outcome,
        run, table, worst,
    };

    fn _print_fingerprint(
        scenario: &seedstorm::scenario::Selection,
        seed: u64,
        events: Option<&std::path::Path>,
    ) -> anyhow::Result<()> {
        print_fingerprint(scenario, seed, events)
    }

    implements!(Job: Send, Sync, clap::Args, clap::FromArgMatches);
    fn _job_options(
        it: Job,
        program: &seedstorm::scenario::Program,
    ) -> anyhow::Result<seedstorm_runner::job::JobOptions> {
        Job::options(it, program)
    }

    fn _table_match(it: Table) {
        match it {
            Table::Scenarios | Table::Faults | Table::Knobs => {}
        }
    }
    implements!(Table: Clone, Copy, Debug, Send, Sync, clap::ValueEnum);

    fn _table(program: &seedstorm::scenario::Program, what: Table) -> String {
        table(program, what)
    }

    implements!(RunSeed: Send, Sync, clap::Args, clap::FromArgMatches);
    fn _run_seed_plan(
        it: &RunSeed,
        program: &seedstorm::scenario::Program,
    ) -> anyhow::Result<seedstorm_plan::Plan> {
        RunSeed::plan(it, program)
    }
    fn _run_seed_run(
        it: &RunSeed,
        program: &seedstorm::scenario::Program,
        timeline: bool,
    ) -> anyhow::Result<seedstorm::scenario::Outcome> {
        RunSeed::run(it, program, timeline)
    }

    fn _print_outcome(a: &seedstorm::scenario::Outcome) -> u8 {
        print_outcome(a)
    }

    implements!(Test: Send, Sync, clap::Args, clap::FromArgMatches);
    fn _test_run(it: Test, program: &seedstorm::scenario::Program) -> anyhow::Result<u8> {
        Test::run(it, program)
    }

    fn _command(program: &seedstorm::scenario::Program) -> clap::Command {
        command(program)
    }

    fn _parse(
        a: clap::Command,
        arguments: impl IntoIterator<Item = std::ffi::OsString>,
    ) -> Result<clap::ArgMatches, std::process::ExitCode> {
        parse(a, arguments)
    }

    fn _dispatch(program: &seedstorm::scenario::Program, matches: &clap::ArgMatches) -> anyhow::Result<u8> {
        dispatch(program, matches)
    }

    fn _exit_code(
        program: &seedstorm::scenario::Program,
        result: anyhow::Result<u8>,
    ) -> std::process::ExitCode {
        exit_code(program, result)
    }

    fn _run(
        program: &seedstorm::scenario::Program,
        arguments: impl IntoIterator<Item = std::ffi::OsString>,
    ) -> std::process::ExitCode {
        run(program, arguments)
    }

    fn _worst(one: u8, other: u8) -> u8 {
        worst(one, other)
    }
}

mod _debug {
    use ::seedstorm_runner::debug::{stopping, until};

    fn _stopping(
        scenario: &seedstorm::scenario::Selection,
        plan: seedstorm_plan::Plan,
        c: kernel::stops::Until,
        gdb: bool,
    ) -> seedstorm::scenario::Trial {
        stopping(scenario, plan, c, gdb)
    }

    fn _until(text: &str) -> Result<kernel::stops::Until, String> {
        until(text)
    }
}

mod _job {
    use ::seedstorm_runner::job::{JobOptions, bar, endless_bar, shrink_merged, simulate};

    fn _job_options_literal(
        sweep: seedstorm::campaign::SweepOptions,
        shrink: bool,
        out: std::path::PathBuf,
        baseline: Option<seedstorm_reports::model::Report>,
        score: Option<seedstorm_reports::model::DetectionScore>,
        cancel: seedstorm_console::CancelToken,
    ) -> JobOptions {
        JobOptions { sweep, shrink, out, baseline, score, cancel }
    }
    implements!(JobOptions: Send, Sync);
    fn _job_options_run(
        it: JobOptions,
        add: impl FnOnce(&mut seedstorm_reports::model::Report) -> bool,
    ) -> anyhow::Result<u8> {
        JobOptions::run(it, add)
    }

    fn _simulate(
        options: &seedstorm::campaign::SweepOptions,
        shrink: bool,
        cancel: &seedstorm_console::CancelToken,
    ) -> seedstorm_reports::model::Report {
        simulate(options, shrink, cancel)
    }

    fn _shrink_merged(
        options: &seedstorm::campaign::SweepOptions,
        report: seedstorm_reports::model::Report,
    ) -> seedstorm_reports::model::Report {
        shrink_merged(options, report)
    }

    fn _bar(seeds: u64) {
        bar(seeds);
    }

    fn _endless_bar(what: &str) {
        endless_bar(what);
    }
}

mod _memory {
    use ::seedstorm_runner::memory::{CampaignState, Replayed};

    implements!(CampaignState: Send, Sync);
    fn _campaign_state_open(
        directory: &std::path::Path,
        scenario: &seedstorm::scenario::Selection,
    ) -> anyhow::Result<CampaignState> {
        CampaignState::open(directory, scenario)
    }
    fn _campaign_state_next_seed(it: &CampaignState) -> u64 {
        CampaignState::next_seed(it)
    }
    fn _campaign_state_page(it: &CampaignState) -> std::path::PathBuf {
        CampaignState::page(it)
    }
    fn _campaign_state_replay(
        it: &mut CampaignState,
        options: &seedstorm::campaign::SweepOptions,
    ) -> anyhow::Result<Vec<Replayed>> {
        CampaignState::replay(it, options)
    }
    fn _campaign_state_add(
        it: &mut CampaignState,
        report: &seedstorm_reports::model::Report,
        scenario: &seedstorm::scenario::Selection,
    ) -> anyhow::Result<()> {
        CampaignState::add(it, report, scenario)
    }
    fn _campaign_state_bisect(
        it: &mut CampaignState,
        options: &seedstorm::campaign::SweepOptions,
        told: impl Fn(&str),
    ) -> anyhow::Result<()> {
        CampaignState::bisect(it, options, told)
    }

    fn _replayed_literal(
        file: std::path::PathBuf,
        news: Option<String>,
        result: Option<seedstorm_reports::model::SeedResult>,
    ) -> Replayed {
        Replayed { file, news, result }
    }
    implements!(Replayed: Send, Sync);
}

mod _merge {
    use ::seedstorm_runner::merge::MergeCommand;

    fn _merge_command_literal(
        reports: Vec<std::path::PathBuf>,
        baseline: Option<std::path::PathBuf>,
        score: Option<std::path::PathBuf>,
        out: std::path::PathBuf,
    ) -> MergeCommand {
        MergeCommand { reports, baseline, score, out }
    }
    implements!(MergeCommand: Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _merge_command_run(it: &MergeCommand) -> anyhow::Result<u8> {
        MergeCommand::run(it)
    }
}

mod _mutants {
    use ::seedstorm_runner::mutants::{MutantOptions, hunt, scenario, test_of};

    fn _mutant_options_literal(
        source: std::path::PathBuf,
        target: std::path::PathBuf,
        mutants: Vec<seedstorm::mutants::Mutant>,
        dormant: Vec<seedstorm::mutants::Mutant>,
        strategies: Vec<seedstorm::Strategy>,
        budget: std::time::Duration,
        campaigns: u64,
        shrink: Option<std::time::Duration>,
        explain: Option<std::time::Duration>,
        control_seeds: u64,
        jobs: usize,
        limits: seedstorm::campaign::Limits,
        cancel: std::sync::Arc<std::sync::atomic::AtomicBool>,
        build: seedstorm_reports::model::BuildInfo,
    ) -> MutantOptions {
        MutantOptions {
            source,
            target,
            mutants,
            dormant,
            strategies,
            budget,
            campaigns,
            shrink,
            explain,
            control_seeds,
            jobs,
            limits,
            cancel,
            build,
        }
    }
    implements!(MutantOptions: Send, Sync);

    fn _hunt(
        program: &seedstorm::scenario::Program,
        options: &MutantOptions,
        told: impl FnMut(&str),
    ) -> anyhow::Result<seedstorm_reports::mutants::MutantReport> {
        hunt(program, options, told)
    }

    fn _scenario(
        program: &seedstorm::scenario::Program,
        mutant: &seedstorm::mutants::Mutant,
    ) -> anyhow::Result<seedstorm::scenario::Selection> {
        scenario(program, mutant)
    }

    fn _test_of<'a>(
        program: &seedstorm::scenario::Program,
        mutant: &'a seedstorm::mutants::Mutant,
    ) -> Option<(&'a str, &'a str)> {
        test_of(program, mutant)
    }
}

mod _queue {
    use ::seedstorm_runner::queue::{Queued, hand_out, work};

    fn _hand_out(
        a: &Queued,
        b: &seedstorm::campaign::SweepOptions,
        c: &seedstorm_console::CancelToken,
    ) -> anyhow::Result<seedstorm_reports::model::Report> {
        hand_out(a, b, c)
    }

    fn _work(
        a: &Queued,
        b: &seedstorm::campaign::SweepOptions,
        c: &seedstorm_console::CancelToken,
    ) -> anyhow::Result<()> {
        work(a, b, c)
    }

    fn _queued_literal(url: String, range: u64, lost_after: std::time::Duration) -> Queued {
        Queued { url, range, lost_after }
    }
    implements!(Queued: Clone, Debug, Send, Sync);
}

mod _report_files {
    use ::seedstorm_runner::report_files::{
        finish, prepare, read, read_mutants, read_score, show, write, write_json,
    };

    fn _prepare(out: &std::path::Path) -> anyhow::Result<()> {
        prepare(out)
    }

    fn _finish(
        report: &seedstorm_reports::model::Report,
        out: &std::path::Path,
        before: Option<&seedstorm_reports::model::Report>,
    ) -> bool {
        finish(report, out, before)
    }

    fn _read(path: &std::path::Path) -> anyhow::Result<seedstorm_reports::model::Report> {
        read(path)
    }

    fn _read_mutants(path: &std::path::Path) -> anyhow::Result<seedstorm_reports::mutants::MutantReport> {
        read_mutants(path)
    }

    fn _read_score(path: &std::path::Path) -> anyhow::Result<seedstorm_reports::model::DetectionScore> {
        read_score(path)
    }

    fn _write(
        report: &seedstorm_reports::model::Report,
        out: &std::path::Path,
        before: Option<&seedstorm_reports::model::Report>,
    ) -> anyhow::Result<std::path::PathBuf> {
        write(report, out, before)
    }

    fn _write_json(report: &seedstorm_reports::model::Report, file: &std::path::Path) -> anyhow::Result<()> {
        write_json(report, file)
    }

    fn _show(report: &seedstorm_reports::model::Report, page: Option<&std::path::Path>) {
        show(report, page)
    }
}
