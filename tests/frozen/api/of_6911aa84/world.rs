//! The further public items of `seedstorm`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::{FaultProfile, Finding, Nemesis, Observed, Recorder, Scenario, Stage, story};

    call!(FaultProfile::group(FaultProfile) -> seedstorm_plan::Group);
    call!(Nemesis::moments_met(&Nemesis) -> Vec<seedstorm_plan::When>);
    fn _nemesis_with_secrets(it: Nemesis, hide: impl Fn(&str) -> String + Send + Sync + 'static) {
        let _: Nemesis = Nemesis::with_secrets(it, hide);
    }
    call!(Nemesis::calls_hit(&Nemesis) -> Vec<String>);
    async fn _nemesis_crash_of(it: &Nemesis, client: kernel::machine::MachineId) {
        let _: Duration = Nemesis::crash_of(it, client).await;
    }
    fn _nemesis_with_external(it: Nemesis, names: impl IntoIterator<Item = String>) {
        let _: Nemesis = Nemesis::with_external(it, names);
    }
    async fn _nemesis_restart_politely(
        it: &Nemesis,
        machines: Vec<kernel::machine::MachineId>,
        pause: Duration,
        meanwhile: impl FnOnce(),
    ) {
        let _: () = Nemesis::restart_politely(it, machines, pause, meanwhile).await;
    }
    fn _observed_with<T>(it: Observed<()>, output: T) {
        let _: Observed<T> = Observed::with(it, output);
    }
    fn _observed_findings<T>(it: &Observed<T>) {
        let _: Vec<Finding> = Observed::findings(it);
    }
    fn _observed_reached<T>(it: &Observed<T>, kinds: &[kernel::sites::Kind]) {
        let _: BTreeMap<String, u64> = Observed::reached(it, kinds);
    }
    fn _recorder_new<C: Clone, A: Clone>(world: Arc<kernel::World>) {
        let _: Recorder<C, A> = Recorder::new(world);
    }
    fn _recorder_call<C: Clone, A: Clone>(it: &Recorder<C, A>, client: u32, call: C) {
        let _: u64 = Recorder::call(it, client, call);
    }
    fn _recorder_amend<C: Clone, A: Clone>(it: &Recorder<C, A>, id: u64, change: impl FnOnce(&mut C)) {
        let _: () = Recorder::amend(it, id, change);
    }
    fn _recorder_answer<C: Clone, A: Clone>(
        it: &Recorder<C, A>,
        id: u64,
        outcome: check::history::Outcome<A>,
    ) {
        let _: () = Recorder::answer(it, id, outcome);
    }
    fn _recorder_history<C: Clone, A: Clone>(it: &Recorder<C, A>) {
        let _: Vec<check::history::Operation<C, A>> = Recorder::history(it);
    }
    fn _scenario_survey_for<S: Scenario>(it: &S, seed: u64, choice: seedstorm::scenario::Choice) {
        let _: Option<u64> = S::survey_for(it, seed, choice);
    }
    fn _scenario_plan_after_survey<S: Scenario>(
        it: &S,
        seed: u64,
        choice: seedstorm::scenario::Choice,
        findings: &str,
    ) {
        let _: seedstorm_plan::Plan = S::plan_after_survey(it, seed, choice, findings);
    }
    fn _scenario_branches<S: Scenario>(it: &S) {
        let _: bool = S::branches(it);
    }
    fn _scenario_prepare_to_branch<S: Scenario>(it: &S) {
        let _: () = S::prepare_to_branch(it);
    }
    async fn _stage_inject_faults_throughout(it: &Stage, duration: Duration) {
        let _: () = Stage::inject_faults_throughout(it, duration).await;
    }
    fn _stage_supervised_in_turn(
        it: &Stage,
        name: &str,
        address: std::net::IpAddr,
        next: impl Fn() -> Option<seedstorm::guest::Command> + Clone + Send + Sync + 'static,
        decide: impl Fn(&seedstorm::guest::Child, &seedstorm::guest::Exit) -> seedstorm::stage::AfterExit
        + Clone
        + Send
        + Sync
        + 'static,
    ) {
        let _: kernel::machine::MachineId = Stage::supervised_in_turn(it, name, address, next, decide);
    }
    fn _stage_on_failed_start(it: &Stage, listen: impl Fn(String) + Send + Sync + 'static) {
        let _: () = Stage::on_failed_start(it, listen);
    }
    call!(Stage::plan(&Stage) -> seedstorm_plan::Plan);
    call!(Stage::seed_in_force(&Stage) -> u64);
    async fn _stage_follow_plan(it: &Stage, more: Vec<seedstorm_plan::Fault>, is_booting: bool) {
        let _: () = Stage::follow_plan(it, more, is_booting).await;
    }
    call!(Stage::end_first_start(&Stage, &str));
    call!(Stage::freeze_faults(&Stage));
}

mod _campaign {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::{Campaign, SweepOptions, Task, run_all_counting};

    call!(Campaign::new(&SweepOptions) -> Campaign<'_>);
    call!(Campaign::learning(Campaign<'_>) -> Campaign<'_>);
    fn _campaign_look_behind<'a>(
        it: &Campaign<'a>,
        report: &mut seedstorm_reports::model::SimulationReport,
        tried: impl Fn() + Sync,
    ) {
        let _: () = Campaign::look_behind(it, report, tried);
    }
    fn _campaign_look_behind_until<'a>(
        it: &Campaign<'a>,
        report: &mut seedstorm_reports::model::SimulationReport,
        is_last: impl Fn(&seedstorm_reports::model::SeedResult) -> bool,
        tried: impl Fn() + Sync,
    ) {
        let _: () = Campaign::look_behind_until(it, report, is_last, tried);
    }
    fn _campaign_shrink<'a>(
        it: &Campaign<'a>,
        report: &mut seedstorm_reports::model::SimulationReport,
        lasts: Duration,
        tried: impl Fn() + Sync,
    ) {
        let _: () = Campaign::shrink(it, report, lasts, tried);
    }
    call!(Campaign::replay_what_is_shown(&Campaign<'_>, &mut seedstorm_reports::model::SimulationReport));
    fn _campaign_sweep(
        it: &Campaign<'_>,
        done: impl FnMut(&seedstorm_plan::Plan, &seedstorm_reports::model::SeedResult),
    ) {
        let _: seedstorm_reports::model::SimulationReport = Campaign::sweep(it, done);
    }
    implements!(Campaign: Send, Sync);
    fn _sweep_options_with_scenario<S, T>(it: SweepOptions<S>, scenario: T) {
        let _: SweepOptions<T> = SweepOptions::with_scenario(it, scenario);
    }
    fn _run_all_counting(options: &SweepOptions, tasks: &[Task], done: impl Fn()) {
        let _: BTreeMap<usize, seedstorm_reports::model::SeedResult> = run_all_counting(options, tasks, done);
    }
}

mod _explain {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::explain::{Explain, Explained, Explanation, Runs, Threads};

    fn _threads_of<F, Fut, V>(scenario: F)
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        let _: Threads<F> = Threads::of(scenario);
    }
    call!(Explain::search(&Explain, &seedstorm_plan::Plan, &dyn Runs) -> Option<Explained>);
    fields!(Explained: explanation: Explanation, untried_faults: u64, is_out_of_time: bool);
    implements!(Explained: Clone, Debug, Display, PartialEq, Send, Sync, serde::Serialize);
}

mod _guided {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guided::{Guided, Met, Planned, Source};

    fn _guided_new<S: Source>(source: S, first_seed: u64) {
        let _: Guided<S> = Guided::new(source, first_seed);
    }
    fn _guided_next_generation<S: Source>(it: &mut Guided<S>) {
        let _: Vec<Planned> = Guided::next_generation(it);
    }
    fn _guided_learn<S: Source>(it: &mut Guided<S>, planned: Planned, met: &Met) {
        let _: () = Guided::learn(it, planned, met);
    }
    fn _guided_learn_with_edges<S: Source>(
        it: &mut Guided<S>,
        planned: Planned,
        met: &Met,
        edges: &[kernel::edges::Edge],
    ) {
        let _: () = Guided::learn_with_edges(it, planned, met, edges);
    }
}

mod _nemesis {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::nemesis::{FaultHooks, FaultSpan, Operating};

    fn _faulthooks_operate<S: FaultHooks>(
        it: &S,
        nemesis: &seedstorm::Nemesis,
        kind: &seedstorm_plan::LaterKind,
        pause: Duration,
    ) {
        let _: Option<Operating> = S::operate(it, nemesis, kind, pause);
    }
    call!(FaultSpan::has_hit(&FaultSpan, &str, seedstorm_plan::Group) -> bool);
}

mod _scenario {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::scenario::{Coverage, Inputs, Outcome, Program, Selection, Staged, Trial};

    fields!(Program: surroundings: Option<seedstorm::campaign::record::Surroundings>, case_flags: Vec<String>,
        payloads: bool);
    call!(Selection::surveyed_plan(&Selection, u64) -> Result<seedstorm_plan::Plan,
        seedstorm_plan::PlanError>);
    call!(Staged::forkable(Staged) -> Staged);
    call!(Coverage::note(&Coverage, &str));
    call!(Coverage::site(&Coverage, String, bool));
    call!(Coverage::survey(&Coverage, String));
    fields!(Inputs: read: Vec<PathBuf>, seen: Vec<PathBuf>);
    implements!(Inputs: Clone, Debug, Default, Send, Sync);
    call!(Outcome::facts(&Outcome) -> Option<seedstorm_story::facts::Facts>);
    call!(Outcome::add_stacks(&Outcome, Vec<seedstorm_reports::story::Stacks>));
    call!(Outcome::named_event_lines(&Outcome) -> _);
    call!(Trial::forkable(Trial) -> Trial);
    call!(Trial::following_its_plan(Trial) -> Trial);
    fn _trial_shared<T: Default + Send + Sync + 'static>(it: &Trial) {
        let _: Arc<T> = Trial::shared(it);
    }
    call!(Trial::inputs(&Trial) -> _);
    call!(Trial::control(&Trial) -> _);
    fn _trial_each_beginning_with(it: Trial, begin: impl Fn() + Send + Sync + 'static) {
        let _: Trial = Trial::each_beginning_with(it, begin);
    }
    fn _trial_in_attempts(it: Trial, run: impl FnMut(Trial) -> Result<Outcome, seedstorm_plan::PlanError>) {
        let _: Result<Outcome, seedstorm_plan::PlanError> = Trial::in_attempts(it, run);
    }
    call!(Trial::of_stock_programs(Trial) -> Trial);
}

mod _shrink {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::shrink::Shrink;

    implements!(Shrink: Clone, Default, Send, Sync);
}

mod _stackless {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::stackless::from_any_stack;

    call!(from_any_stack(&seedstorm_plan::Fault) -> Option<seedstorm_plan::Fault>);
}

mod _stage {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::stage::{AFTER_DISK_ERROR, AfterExit};

    value!(AFTER_DISK_ERROR: &str);
    variants!(AfterExit: Watch, Finish);
}

mod _campaign_determinism {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::determinism::check_forks;

    call!(check_forks(&seedstorm::campaign::SweepOptions, u64, u64) -> Result<u64, String>);
}

mod _campaign_explain {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::explain::{search, told};

    fn _search(
        options: &seedstorm::campaign::SweepOptions,
        plan: &seedstorm_plan::Plan,
        lasts: Duration,
        ran: impl Fn() + Sync,
    ) {
        let _: Option<seedstorm::explain::Explained> = search(options, plan, lasts, ran);
    }
    call!(told(&seedstorm::campaign::SweepOptions, &seedstorm_plan::Plan, &seedstorm::explain::Explained,
        String) -> Result<seedstorm::campaign::story::Told, seedstorm_plan::PlanError>);
}

mod _campaign_failure_files {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::failure_files::{ANOTHER, write_complete_case};

    value!(ANOTHER: &str);
    call!(write_complete_case(&Path, &seedstorm_plan::Plan, &seedstorm_reports::model::SeedResult,
        &seedstorm::campaign::SweepOptions) -> std::io::Result<()>);
}

mod _campaign_record {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::record::{Comparison, Inputs, Record, RecordError, Surroundings};

    variants!(Comparison: Same, Other { recorded: String, reasons: Vec<String> });
    implements!(Comparison: Clone, Debug, Eq, PartialEq, Send, Sync);
    fields!(Surroundings: searched: BTreeMap<String, Vec<String>>, variables: BTreeMap<String, String>,
        unset: BTreeSet<String>, secrets: BTreeSet<String>, images: BTreeMap<String, String>,
        places: Vec<(String, PathBuf)>, unlisted: BTreeSet<PathBuf>);
    call!(Surroundings::of_campaign() -> Option<Surroundings>);
    call!(Surroundings::name_of(&Surroundings, &Path) -> String);
    implements!(Surroundings: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    call!(Record::has_run(&Record) -> bool);
    call!(Record::compare(&Record, &seedstorm::scenario::Program, &seedstorm::scenario::Outcome,
        &seedstorm::scenario::Inputs) -> Option<Comparison>);
    call!(Record::warning(&Record, Option<&Surroundings>) -> Option<String>);
    call!(Record::other_variables(&Record, Option<&Surroundings>) -> Vec<String>);
    call!(Record::in_case(&str) -> Result<Record, RecordError>);
    call!(Record::of_run(&seedstorm::scenario::Program, &seedstorm::scenario::Outcome,
        &seedstorm::scenario::Inputs) -> Record);
    call!(Record::surroundings(&Record) -> Option<&Surroundings>);
    call!(Record::violated(&Record) -> Option<&str>);
    call!(Record::write_into(&Record, &Path) -> std::io::Result<()>);
    implements!(Record: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    implements!(RecordError: Debug, Display, Send, Sync, std::error::Error);
}

mod _campaign_renew {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::renew::{Renewal, renew};

    fields!(Renewal: found: Option<(seedstorm_plan::Plan, seedstorm_reports::model::SeedResult)>, tries: u64,
        others: BTreeMap<String, u64>, other_cases: BTreeMap<String, (seedstorm_plan::Plan,
        seedstorm_reports::model::SeedResult)>);
    call!(Renewal::write_case(&Renewal, &Path, &seedstorm::campaign::SweepOptions) -> std::io::Result<()>);
    implements!(Renewal: Clone, Debug, Send, Sync);
    fn _renew(
        options: &seedstorm::campaign::SweepOptions,
        plan: &seedstorm_plan::Plan,
        checker: Option<&str>,
        tried: impl Fn(),
    ) {
        let _: Renewal = renew(options, plan, checker, tried);
    }
}

mod _campaign_shrink {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::shrink::{Smaller, save_another, smaller};

    fields!(Smaller: shrunk: seedstorm::shrink::Shrunk, result: seedstorm_reports::model::SeedResult,
        another: Option<seedstorm_plan::Plan>, run_takes: Duration);
    implements!(Smaller: Clone, Debug, Send, Sync);
    fn _smaller(
        options: &seedstorm::campaign::SweepOptions,
        plan: &seedstorm_plan::Plan,
        lasts: Duration,
        spare_runs: u32,
        tried: impl Fn() + Sync,
    ) {
        let _: Option<Smaller> = smaller(options, plan, lasts, spare_runs, tried);
    }
    call!(save_another(&Path, &seedstorm_plan::Plan, &seedstorm_reports::model::SeedResult,
        &seedstorm::campaign::SweepOptions) -> std::io::Result<String>);
}

mod _campaign_status {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::status::{clear, latest, tell};

    fn _tell(words: impl FnOnce() -> String) {
        let _: () = tell(words);
    }
    call!(clear());
    call!(latest() -> Option<String>);
}

mod _campaign_story {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::campaign::story::{Told, story_of, tell, write_told_case};

    fields!(Told: outcome: seedstorm::scenario::Outcome, account: seedstorm_reports::story::Account);
    call!(Told::alone(seedstorm::scenario::Outcome, &seedstorm::scenario::Program) -> Told);
    call!(Told::beside_its_twin(seedstorm::scenario::Outcome, &seedstorm::campaign::SweepOptions) -> Told);
    call!(Told::page(&Told) -> String);
    call!(Told::save(&Told, &Path, &seedstorm::scenario::Program, &seedstorm_reports::model::BuildInfo)
        -> std::io::Result<Vec<String>>);
    implements!(Told: Clone, Debug, Send, Sync);
    call!(tell(&seedstorm::campaign::SweepOptions, &seedstorm_plan::Plan, String) -> Result<Told,
        seedstorm_plan::PlanError>);
    call!(story_of(&seedstorm::campaign::SweepOptions, &seedstorm_plan::Plan)
        -> Option<seedstorm_reports::story::Story>);
    call!(write_told_case([&Path; 2], (&seedstorm::shrink::Shrunk, &seedstorm_reports::model::SeedResult),
        &seedstorm::campaign::SweepOptions, Duration)
        -> std::io::Result<Option<seedstorm_reports::story::Story>>);
}

mod _prelude_run {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::prelude::run::{Run, run, run_with};
}

mod _prelude_sweep {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::prelude::sweep::{Sweep, hunt, sweep, sweep_with};
}

mod _scenario_results {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::scenario::results::age_of;

    call!(age_of(&seedstorm_plan::Plan) -> Option<seedstorm_reports::marks::Age>);
}
