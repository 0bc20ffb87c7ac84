//! The public items of `seedstorm`.

mod _root {
    use ::seedstorm::{
        Atlas, DiskModel, Fault, FaultKind, FaultProfile, Finding, Nemesis, Observed, Plan, PlanError,
        Recorder, Run, Scenario, Stage, Strategy, Sweep, Unfinished, Verdict, artifacts as _, atlas as _,
        campaign as _, check as _, check_determinism, check_determinism_with, determinism as _, draw,
        explain as _, guest as _, guided as _, hunt, knobs as _, mutants as _, nemesis as _, observe,
        phases as _, plan as _, prelude as _, record as _, reports as _, rt as _, run, run_with,
        scenario as _, shrink as _, stage as _, sweep, sweep_with, test as _, testing as _, timeline as _,
        verdict as _,
    };

    implements!(Atlas: Clone, Send, Sync);
    fn _atlas_new(membership: seedstorm::atlas::Membership) -> Atlas {
        Atlas::new(membership)
    }
    fn _atlas_without_replacement() -> Atlas {
        Atlas::without_replacement()
    }
    fn _atlas_without_copies() -> Atlas {
        Atlas::without_copies()
    }
    fn _atlas_permit(it: &mut Atlas, machine: &str) -> bool {
        Atlas::permit(it, machine)
    }

    fn _check_determinism<F, Fut, V>(seed: u64, scenario: F) -> Result<Run, String>
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        check_determinism::<F, Fut, V>(seed, scenario)
    }

    fn _check_determinism_with<F, Fut, V>(
        seed: u64,
        options: kernel::Options,
        scenario: F,
    ) -> Result<Run, String>
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        check_determinism_with::<F, Fut, V>(seed, options, scenario)
    }

    fn _fault_profile_match(it: FaultProfile) {
        match it {
            FaultProfile::Calm
            | FaultProfile::Swarm
            | FaultProfile::Disk
            | FaultProfile::Network
            | FaultProfile::Clock
            | FaultProfile::Upgrade
            | FaultProfile::Long
            | FaultProfile::Impostor
            | FaultProfile::Liar
            | FaultProfile::Hostile
            | FaultProfile::Rollback
            | FaultProfile::Ruin => {}
        }
    }
    implements!(FaultProfile: Clone, Copy, Debug, Default, Display, Eq, PartialEq, Send, Sync, std::str::FromStr);
    const _: [FaultProfile; 12] = FaultProfile::ALL;
    fn _fault_profile_kinds(it: FaultProfile) -> Vec<&'static str> {
        FaultProfile::kinds(it)
    }

    fn _strategy_match(it: Strategy) {
        match it {
            Strategy::Random | Strategy::Swarm | Strategy::Guided => {}
        }
    }
    implements!(Strategy: Clone, Copy, Debug, Default, Display, Eq, PartialEq, Send, Sync, std::str::FromStr);
    const _: [Strategy; 3] = Strategy::ALL;

    fn _draw(seed: u64, input: &seedstorm::draw::DrawInput) -> Vec<Fault> {
        draw(seed, input)
    }

    implements!(Nemesis: Clone, Send, Sync);
    fn _nemesis_new(
        world: std::sync::Arc<kernel::World>,
        machines: std::collections::BTreeMap<String, kernel::machine::MachineId>,
        resolve: seedstorm::nemesis::Resolve,
    ) -> Nemesis {
        Nemesis::new(world, machines, resolve)
    }
    fn _nemesis_with_hooks(
        it: Nemesis,
        hooks: std::sync::Arc<dyn seedstorm::nemesis::FaultHooks>,
    ) -> Nemesis {
        Nemesis::with_hooks(it, hooks)
    }
    fn _nemesis_with_stop_bound(it: Nemesis, bound: std::time::Duration) -> Nemesis {
        Nemesis::with_stop_bound(it, bound)
    }
    fn _nemesis_with_slow_stops(it: Nemesis) -> Nemesis {
        Nemesis::with_slow_stops(it)
    }
    fn _nemesis_with_clients(
        it: Nemesis,
        clients: std::collections::BTreeMap<String, kernel::machine::MachineId>,
    ) -> Nemesis {
        Nemesis::with_clients(it, clients)
    }
    fn _nemesis_with_atlas(it: Nemesis, atlas: Atlas) -> Nemesis {
        Nemesis::with_atlas(it, atlas)
    }
    fn _nemesis_fault_log(it: &Nemesis) -> seedstorm::nemesis::FaultLog {
        Nemesis::fault_log(it)
    }
    fn _nemesis_has_disk_failed(it: &Nemesis, machine: kernel::machine::MachineId) -> bool {
        Nemesis::has_disk_failed(it, machine)
    }
    async fn _nemesis_restart(it: &Nemesis, machine: kernel::machine::MachineId, pause: std::time::Duration) {
        Nemesis::restart(it, machine, pause).await
    }
    async fn _nemesis_carry_out(it: &Nemesis, faults: &[Fault]) {
        Nemesis::carry_out(it, faults).await
    }

    fn _observed_literal<T>(
        output: T,
        event_hash: u64,
        event_count: u64,
        events: Vec<(kernel::trace::Event, kernel::trace::Origin)>,
        machines: Vec<String>,
        recording: kernel::recording::Recording,
        simulated: std::time::Duration,
        faults: seedstorm::nemesis::FaultLog,
        stops: Vec<String>,
        sites: Vec<kernel::sites::SiteCount>,
        broken_laws: Vec<kernel::sites::Broken>,
        memory: std::collections::BTreeMap<String, u64>,
        profile: Option<rt::profile::SectionTimes>,
    ) -> Observed<T> {
        Observed {
            output,
            event_hash,
            event_count,
            events,
            machines,
            recording,
            simulated,
            faults,
            stops,
            sites,
            broken_laws,
            memory,
            profile,
        }
    }
    fn _observed_with<T>(it: Observed<()>, output: T) -> Observed<T> {
        <Observed<()>>::with::<T>(it, output)
    }
    fn _observed_findings<T>(it: &Observed<T>) -> Vec<Finding> {
        <Observed<T>>::findings(it)
    }
    fn _observed_reached<T>(
        it: &Observed<T>,
        kinds: &[kernel::sites::Kind],
    ) -> std::collections::BTreeMap<String, u64> {
        <Observed<T>>::reached(it, kinds)
    }

    fn _unfinished_literal(error: kernel::SimulationError, until_then: Box<Observed<()>>) -> Unfinished {
        Unfinished { error, until_then }
    }
    implements!(Unfinished: Clone, Debug, Display, Send, Sync, std::error::Error);

    fn _observe<F, Fut, T>(
        seed: u64,
        options: kernel::Options,
        scenario: F,
    ) -> Result<Observed<T>, Unfinished>
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        observe::<F, Fut, T>(seed, options, scenario)
    }

    fn _recorder_new<C: Clone, A: Clone>(world: std::sync::Arc<kernel::World>) -> Recorder<C, A> {
        <Recorder<C, A>>::new(world)
    }
    fn _recorder_call<C: Clone, A: Clone>(it: &Recorder<C, A>, client: u32, call: C) -> u64 {
        <Recorder<C, A>>::call(it, client, call)
    }
    fn _recorder_answer<C: Clone, A: Clone>(
        it: &Recorder<C, A>,
        id: u64,
        outcome: check::history::Outcome<A>,
    ) {
        <Recorder<C, A>>::answer(it, id, outcome)
    }
    fn _recorder_history<C: Clone, A: Clone>(it: &Recorder<C, A>) -> Vec<check::history::Operation<C, A>> {
        <Recorder<C, A>>::history(it)
    }

    fn _run_literal(
        seed: u64,
        verdict: Verdict,
        event_hash: u64,
        events: u64,
        simulated: std::time::Duration,
        faults: seedstorm::nemesis::FaultLog,
        reached: std::collections::BTreeMap<String, u64>,
    ) -> Run {
        Run { seed, verdict, event_hash, events, simulated, faults, reached }
    }
    implements!(Run: Clone, Debug, Display, Eq, From<&'static seedstorm_reports::model::SeedResult>, PartialEq, Send, Sync);

    fn _run<F, Fut, V>(seed: u64, scenario: F) -> Run
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        run::<F, Fut, V>(seed, scenario)
    }

    fn _run_with<F, Fut, V>(seed: u64, options: kernel::Options, scenario: F) -> Run
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        run_with::<F, Fut, V>(seed, options, scenario)
    }

    struct LeastScenario;
    impl Scenario for LeastScenario {
        fn name(&self) -> &'static str {
            unreachable!()
        }
        fn plan(&self, _: u64, _: seedstorm::scenario::Choice) -> Plan {
            unreachable!()
        }
        fn check(&self, _: &Plan) -> Result<(), PlanError> {
            unreachable!()
        }
        fn run(&self, _: seedstorm::scenario::Trial) -> Result<seedstorm::scenario::Outcome, PlanError> {
            unreachable!()
        }
    }
    struct WholeScenario;
    impl Scenario for WholeScenario {
        fn name(&self) -> &'static str {
            unreachable!()
        }
        fn plan(&self, _: u64, _: seedstorm::scenario::Choice) -> Plan {
            unreachable!()
        }
        fn check(&self, _: &Plan) -> Result<(), PlanError> {
            unreachable!()
        }
        fn run(&self, _: seedstorm::scenario::Trial) -> Result<seedstorm::scenario::Outcome, PlanError> {
            unreachable!()
        }
        fn about(&self) -> &'static str {
            unreachable!()
        }
        fn usual_faults(&self) -> Option<FaultProfile> {
            unreachable!()
        }
        fn source(
            &self,
            _: seedstorm::scenario::Choice,
        ) -> Option<Box<dyn seedstorm::guided::Source + Send + Sync>> {
            unreachable!()
        }
        fn expected(&self, _: seedstorm::scenario::Choice) -> seedstorm_reports::model::Expected {
            unreachable!()
        }
        fn knobs(&self) -> Vec<seedstorm_plan::Knob> {
            unreachable!()
        }
        fn counts(&self) -> Vec<seedstorm_plan::Knob> {
            unreachable!()
        }
        fn tidy(&self, _: &mut Plan, _: &Plan) {
            unreachable!()
        }
        fn describe(&self, _: &kernel::trace::Event) -> Option<String> {
            unreachable!()
        }
    }
    fn _scenario_object(_: &dyn Scenario) {}

    implements!(Stage: Clone, Send, Sync);
    async fn _stage_run_phases(
        it: &Stage,
        faults: &[Fault],
        load: std::time::Duration,
        phases: &impl seedstorm::phases::Phases,
    ) -> seedstorm::phases::Course {
        Stage::run_phases(it, faults, load, phases).await
    }
    fn _stage_set_disk_model(it: &Stage, model: DiskModel) {
        Stage::set_disk_model(it, model)
    }
    fn _stage_set_disk_model_of(it: &Stage, machine: &str, model: DiskModel) {
        Stage::set_disk_model_of(it, machine, model)
    }
    fn _stage_cut(it: &Stage, one: &str, other: &str) {
        Stage::cut(it, one, other)
    }
    fn _stage_cut_one_way(it: &Stage, from: &str, to: &str) {
        Stage::cut_one_way(it, from, to)
    }
    fn _stage_hold(it: &Stage, one: &str, other: &str) {
        Stage::hold(it, one, other)
    }
    fn _stage_crash(it: &Stage, machine: &str) {
        Stage::crash(it, machine)
    }
    fn _stage_power_loss(it: &Stage, machine: &str) {
        Stage::power_loss(it, machine)
    }
    fn _stage_pause(it: &Stage, machine: &str) {
        Stage::pause(it, machine)
    }
    fn _stage_start(it: &Stage, machine: &str) {
        Stage::start(it, machine)
    }
    fn _stage_heal(it: &Stage) {
        Stage::heal(it)
    }
    fn _stage_draw(it: &Stage, kinds: &[&str], duration: std::time::Duration, at_most: u64) -> Vec<Fault> {
        Stage::draw(it, kinds, duration, at_most)
    }
    async fn _stage_inject_faults(it: &Stage, duration: std::time::Duration) {
        Stage::inject_faults(it, duration).await
    }
    fn _stage_aim_faults(it: &Stage) {
        Stage::aim_faults(it)
    }
    fn _stage_with_faults(it: Stage, source: seedstorm::stage::FaultSource) -> Stage {
        Stage::with_faults(it, source)
    }
    fn _stage_program(
        it: &Stage,
        name: &str,
        command: impl Into<seedstorm::guest::Command>,
    ) -> kernel::machine::MachineId {
        Stage::program(it, name, command)
    }
    fn _stage_supervised(
        it: &Stage,
        name: &str,
        command: impl Into<seedstorm::guest::Command>,
        decide: impl Fn(&seedstorm::guest::Child, &seedstorm::guest::Exit) -> seedstorm::stage::AfterExit
        + Clone
        + Send
        + Sync
        + 'static,
    ) -> kernel::machine::MachineId {
        Stage::supervised(it, name, command, decide)
    }
    async fn _stage_output(
        it: &Stage,
        command: impl Into<seedstorm::guest::Command>,
    ) -> seedstorm::guest::Output {
        Stage::output(it, command).await
    }
    async fn _stage_wait_for_port(it: &Stage, address: &str) -> std::io::Result<()> {
        Stage::wait_for_port(it, address).await
    }
    fn _stage_when(
        it: &Stage,
        machine: &str,
        trigger: seedstorm::guest::Trigger,
        act: impl FnOnce(&Stage) + 'static,
    ) -> seedstorm::stage::Moment {
        Stage::when(it, machine, trigger, act)
    }
    fn _stage_allow_no_faults(it: &Stage) {
        Stage::allow_no_faults(it)
    }
    fn _stage_allow_no_success(it: &Stage) {
        Stage::allow_no_success(it)
    }
    fn _stage_seed(it: &Stage) -> u64 {
        Stage::seed(it)
    }
    fn _stage_world(it: &Stage) -> &std::sync::Arc<kernel::World> {
        Stage::world(it)
    }
    fn _stage_machine<F, Fut, E>(it: &Stage, name: &str, start: F) -> kernel::machine::MachineId
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), E>> + 'static,
        E: std::fmt::Display + 'static,
    {
        Stage::machine::<F, Fut, E>(it, name, start)
    }
    fn _stage_machine_at<F, Fut, E>(
        it: &Stage,
        name: &str,
        address: std::net::IpAddr,
        start: F,
    ) -> kernel::machine::MachineId
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), E>> + 'static,
        E: std::fmt::Display + 'static,
    {
        Stage::machine_at::<F, Fut, E>(it, name, address, start)
    }
    fn _stage_machines(it: &Stage) -> std::collections::BTreeMap<String, kernel::machine::MachineId> {
        Stage::machines(it)
    }
    fn _stage_client<T: Send + 'static>(
        it: &Stage,
        client: impl Future<Output = T> + Send + 'static,
    ) -> rt::task::JoinHandle<T> {
        Stage::client::<T>(it, client)
    }
    fn _stage_rng(it: &Stage, number: u32) -> kernel::rng::Rng {
        Stage::rng(it, number)
    }
    fn _stage_recorder<C: Clone, A: Clone>(it: &Stage) -> Recorder<C, A> {
        Stage::recorder::<C, A>(it)
    }
    fn _stage_keep_history<C, A>(it: &Stage, recorder: &Recorder<C, A>)
    where
        C: serde::Serialize + Send + 'static,
        A: serde::Serialize + Send + 'static,
    {
        Stage::keep_history::<C, A>(it, recorder)
    }
    fn _stage_timeline(it: &Stage) -> seedstorm::timeline::Lanes {
        Stage::timeline(it)
    }
    fn _stage_nemesis(it: &Stage) -> Nemesis {
        Stage::nemesis(it)
    }
    fn _stage_set_nemesis(it: &Stage, nemesis: Nemesis) {
        Stage::set_nemesis(it, nemesis)
    }
    fn _stage_note_stop(it: &Stage, how: String) {
        Stage::note_stop(it, how)
    }

    fn _sweep_fields(it: Sweep) {
        let _: Vec<Run> = it.runs;
    }
    implements!(Sweep: Clone, Debug, Default, Display, From<Run>, Send, Sync);
    fn _sweep_replayed_by(it: Sweep, command: &str) -> Sweep {
        Sweep::replayed_by(it, command)
    }
    fn _sweep_held(it: &Sweep) -> bool {
        Sweep::held(it)
    }
    fn _sweep_failures(it: &Sweep) -> impl Iterator<Item = &Run> {
        Sweep::failures(it)
    }
    fn _sweep_exit_code(it: &Sweep) -> u8 {
        Sweep::exit_code(it)
    }
    fn _sweep_faults(it: &Sweep) -> std::collections::BTreeMap<&'static str, seedstorm::nemesis::Counts> {
        Sweep::faults(it)
    }
    fn _sweep_unreached(it: &Sweep) -> Vec<&'static str> {
        Sweep::unreached(it)
    }
    fn _sweep_gaps(it: &Sweep) -> &[String] {
        Sweep::gaps(it)
    }

    fn _hunt<F, Fut, V>(seeds: std::ops::Range<u64>, scenario: F) -> Sweep
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        hunt::<F, Fut, V>(seeds, scenario)
    }

    fn _sweep<F, Fut, V>(seeds: std::ops::Range<u64>, scenario: F) -> Sweep
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        sweep::<F, Fut, V>(seeds, scenario)
    }

    fn _sweep_with<F, Fut, V>(seeds: std::ops::Range<u64>, options: &kernel::Options, scenario: F) -> Sweep
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        sweep_with::<F, Fut, V>(seeds, options, scenario)
    }

    fn _finding_literal(
        judge: Option<String>,
        at_ns: Option<u64>,
        evidence: String,
        place: Option<String>,
    ) -> Finding {
        Finding { judge, at_ns, evidence, place }
    }
    implements!(Finding: Clone, Debug, Display, Eq, From<&'static check::Violation>, From<&'static kernel::sites::Broken>, From<String>, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _finding_of(judge: &str, at_ns: Option<u64>, evidence: impl Into<String>) -> Finding {
        Finding::of(judge, at_ns, evidence)
    }
    fn _finding_law(it: &Finding) -> String {
        Finding::law(it)
    }
    fn _finding_location(it: &Finding) -> Option<&str> {
        Finding::location(it)
    }

    fn _verdict_match(it: Verdict) {
        match it {
            Verdict::Violated(a) => drop::<Vec<Finding>>(a),
            Verdict::Undecided(a) => drop::<Vec<String>>(a),
            Verdict::Fault(a) => drop::<String>(a),
            Verdict::Held => {}
        }
    }
    implements!(Verdict: Clone, Debug, Eq, From<()>, From<Vec<Finding>>, From<Vec<check::Violation>>, From<check::linearizability::Judgement>, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _verdict_laws(it: &Verdict) -> Vec<String> {
        Verdict::laws(it)
    }
    fn _verdict_and(it: Verdict, other: Verdict) -> Verdict {
        Verdict::and(it, other)
    }
}

mod _artifacts {
    use ::seedstorm::artifacts::{Recorded, event_lines, run_recorded, write_lines};

    fn _recorded_literal(
        run: seedstorm::Run,
        events: Vec<(kernel::trace::Event, kernel::trace::Origin)>,
        history: Vec<String>,
    ) -> Recorded {
        Recorded { run, events, history }
    }
    implements!(Recorded: Clone, Debug, Send, Sync);

    fn _run_recorded<F, Fut, V>(seed: u64, options: kernel::Options, scenario: F) -> Recorded
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        run_recorded::<F, Fut, V>(seed, options, scenario)
    }

    fn _event_lines(
        events: &[(kernel::trace::Event, kernel::trace::Origin)],
    ) -> impl Iterator<Item = String> {
        event_lines(events)
    }

    fn _write_lines(
        path: &std::path::Path,
        lines: impl IntoIterator<Item = impl std::fmt::Display>,
    ) -> std::io::Result<()> {
        write_lines(path, lines)
    }
}

mod _atlas {
    use ::seedstorm::atlas::{Atlas, Membership};

    fn _membership_alias(it: Membership) -> std::sync::Arc<dyn Fn(&str) -> Option<u64> + Send + Sync> {
        it
    }
}

mod _campaign {
    use ::seedstorm::campaign::{
        Limits, MIB, SweepOptions, Task, WorkerSlot, Workers, determinism as _, explain as _,
        failure_files as _, host_files as _, in_parallel, in_parallel_while, report, resident_bytes, run_all,
        serve, serve_tasks, shrink as _, sweep, sweep_plans, system_file as _,
    };

    const _: u64 = MIB;

    fn _resident_bytes(pid: u32) -> u64 {
        resident_bytes(pid)
    }

    fn _in_parallel<S: Send, T: Send>(
        jobs: usize,
        numbers: std::ops::Range<u64>,
        state: impl Fn() -> S + Sync,
        work: impl Fn(&mut S, u64) -> T + Sync,
        done: impl FnMut(T),
    ) -> Vec<S> {
        in_parallel::<S, T>(jobs, numbers, state, work, done)
    }

    fn _in_parallel_while<S: Send, T: Send>(
        jobs: usize,
        numbers: std::ops::Range<u64>,
        state: impl Fn() -> S + Sync,
        work: impl Fn(&mut S, u64) -> Option<T> + Sync,
        done: impl FnMut(T),
    ) -> Vec<S> {
        in_parallel_while::<S, T>(jobs, numbers, state, work, done)
    }

    fn _worker_slot_fields(it: WorkerSlot) {
        let _: u64 = it.peak_bytes;
        let _: u64 = it.last_bytes;
        let _: u64 = it.deaths;
    }
    implements!(WorkerSlot: Send);
    fn _worker_slot_new(
        start: impl Fn() -> std::process::Command + Send + Sync + 'static,
        limits: Limits,
        cancel: std::sync::Arc<std::sync::atomic::AtomicBool>,
    ) -> WorkerSlot {
        WorkerSlot::new(start, limits, cancel)
    }
    fn _worker_slot_limit_wall(it: &mut WorkerSlot, wall: std::time::Duration) {
        WorkerSlot::limit_wall(it, wall)
    }
    fn _worker_slot_run<A: serde::de::DeserializeOwned>(
        it: &mut WorkerSlot,
        task: &impl serde::Serialize,
    ) -> Result<A, Option<String>> {
        WorkerSlot::run::<A>(it, task)
    }

    fn _sweep_options_literal<S>(
        scenario: S,
        first_seed: u64,
        seeds: u64,
        shard: Option<seedstorm_reports::model::Shard>,
        lasts: Option<std::time::Duration>,
        jobs: usize,
        workers: Workers,
        artifacts: Option<std::path::PathBuf>,
        cancel: std::sync::Arc<std::sync::atomic::AtomicBool>,
        build: seedstorm_reports::model::BuildInfo,
    ) -> SweepOptions<S> {
        SweepOptions { scenario, first_seed, seeds, shard, lasts, jobs, workers, artifacts, cancel, build }
    }
    fn _sweep_options_new(scenario: seedstorm::scenario::Selection) -> SweepOptions {
        SweepOptions::new(scenario)
    }
    fn _sweep_options_with_scenario<S, T>(it: SweepOptions<S>, scenario: T) -> SweepOptions<T> {
        <SweepOptions<S>>::with_scenario::<T>(it, scenario)
    }

    fn _report(
        build: seedstorm_reports::model::BuildInfo,
        began: std::time::SystemTime,
        simulation: seedstorm_reports::model::SimulationReport,
    ) -> seedstorm_reports::model::Report {
        report(build, began, simulation)
    }

    fn _run_all(
        options: &SweepOptions,
        tasks: &[Task],
    ) -> std::collections::BTreeMap<usize, seedstorm_reports::model::SeedResult> {
        run_all(options, tasks)
    }

    fn _sweep(
        options: &SweepOptions,
        done: impl FnMut(&seedstorm_reports::model::SeedResult),
    ) -> seedstorm_reports::model::SimulationReport {
        sweep(options, done)
    }

    fn _sweep_plans(
        options: &SweepOptions,
        done: impl FnMut(&seedstorm_plan::Plan, &seedstorm_reports::model::SeedResult),
    ) -> seedstorm_reports::model::SimulationReport {
        sweep_plans(options, done)
    }

    fn _task_literal(
        plan: seedstorm_plan::Plan,
        replay: String,
        timeline: bool,
        continued: Option<seedstorm::explain::Continued>,
        artifacts: Option<std::path::PathBuf>,
        build: seedstorm_reports::model::BuildInfo,
    ) -> Task {
        Task { plan, replay, timeline, continued, artifacts, build }
    }
    implements!(Task: Clone, Debug, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _task_of_seed(options: &SweepOptions, plan: seedstorm_plan::Plan, timeline: bool) -> Task {
        Task::of_seed(options, plan, timeline)
    }
    fn _task_bare(options: &SweepOptions, plan: seedstorm_plan::Plan) -> Task {
        Task::bare(options, plan)
    }
    fn _task_run(
        it: Task,
        scenario: &seedstorm::scenario::Selection,
        wall_limit: Option<std::time::Duration>,
    ) -> seedstorm_reports::model::SeedResult {
        Task::run(it, scenario, wall_limit)
    }
    fn _task_answer(
        it: Task,
        scenario: &seedstorm::scenario::Selection,
    ) -> seedstorm_reports::model::SeedResult {
        Task::answer(it, scenario)
    }

    fn _workers_match(it: Workers) {
        match it {
            Workers::Processes { program, limits, mutant } => {
                drop::<(std::path::PathBuf, Limits, Option<String>)>((program, limits, mutant))
            }
            Workers::Threads => {}
        }
    }
    implements!(Workers: Clone, Debug, Default, Send, Sync);
    fn _workers_here(limits: Limits) -> Workers {
        Workers::here(limits)
    }

    fn _serve_tasks(
        scenario: &seedstorm::scenario::Selection,
        input: impl std::io::BufRead + Send + 'static,
        output: impl std::io::Write,
    ) -> std::io::Result<()> {
        serve_tasks(scenario, input, output)
    }

    fn _serve<T: serde::de::DeserializeOwned, A: serde::Serialize>(
        input: impl std::io::BufRead + Send + 'static,
        output: impl std::io::Write,
        work: impl FnMut(T) -> A,
    ) -> std::io::Result<()> {
        serve::<T, A>(input, output, work)
    }

    fn _limits_literal(wall: std::time::Duration, memory_bytes: u64) -> Limits {
        Limits { wall, memory_bytes }
    }
    implements!(Limits: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
}

mod _determinism {
    use ::seedstorm::determinism::{
        Checked, Difference, DifferingSeed, Rerun, check_determinism, check_determinism_with,
        check_in_fresh_processes, first_difference,
    };

    struct LeastRerun;
    impl Rerun for LeastRerun {
        fn fingerprint_in_fresh_process(&self, _: u64) -> Result<String, String> {
            unreachable!()
        }
        fn events_in_fresh_process(&self, _: u64) -> Result<Vec<String>, String> {
            unreachable!()
        }
        fn events_in_used_process(&self, _: u64) -> Result<Vec<String>, String> {
            unreachable!()
        }
    }
    fn _rerun_object(_: &dyn Rerun) {}

    fn _differing_seed_literal(seed: u64, first: String) -> DifferingSeed {
        DifferingSeed { seed, first }
    }
    implements!(DifferingSeed: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _checked_literal(differences: Vec<DifferingSeed>, unknown: Vec<String>) -> Checked {
        Checked { differences, unknown }
    }
    implements!(Checked: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _check_in_fresh_processes(
        swept: &[(u64, Result<String, String>)],
        jobs: usize,
        rerun: &impl Rerun,
        done: impl Fn() + Sync,
    ) -> Checked {
        check_in_fresh_processes(swept, jobs, rerun, done)
    }

    fn _difference_literal(number: usize, one: String, other: String) -> Difference {
        Difference { number, one, other }
    }
    implements!(Difference: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _first_difference<T: std::fmt::Display>(
        one: impl IntoIterator<Item = T>,
        other: impl IntoIterator<Item = T>,
    ) -> Option<Difference> {
        first_difference::<T>(one, other)
    }
}

mod _draw {
    use ::seedstorm::draw::{DrawInput, FaultProfile, Strategy, add_aimed, aimed, draw, draw_together};

    fn _add_aimed(seed: u64, input: &DrawInput, faults: &mut Vec<seedstorm_plan::Fault>) {
        add_aimed(seed, input, faults)
    }

    fn _aimed(
        rng: &mut kernel::rng::Rng,
        kinds: &[&str],
        selector: String,
        at_ms: u64,
    ) -> Option<seedstorm_plan::Fault> {
        aimed(rng, kinds, selector, at_ms)
    }

    fn _draw_together(strategy: Strategy, seed: u64, input: &DrawInput) -> Vec<seedstorm_plan::Fault> {
        draw_together(strategy, seed, input)
    }

    fn _draw_input_literal(
        machines: Vec<String>,
        clients: Vec<String>,
        selectors: Vec<String>,
        duration_ms: u64,
        max_faults: u64,
        kinds: Vec<&'static str>,
    ) -> DrawInput {
        DrawInput { machines, clients, selectors, duration_ms, max_faults, kinds }
    }
    implements!(DrawInput: Clone, Debug, Send, Sync, seedstorm::guided::Source);
}

mod _explain {
    use ::seedstorm::explain::{
        Account, Continued, Divergence, Explain, Explanation, LogLines, Moment, PointOfNoReturn, Recording,
        Runs, Sign, SignKind, Threads, deciding_fault,
    };

    fn _divergence_literal(
        fault: seedstorm_plan::Fault,
        number: usize,
        before: Vec<Moment>,
        with: Moment,
        without: Option<Moment>,
        after_with: Vec<Moment>,
        after_without: Vec<Moment>,
    ) -> Divergence {
        Divergence { fault, number, before, with, without, after_with, after_without }
    }
    implements!(Divergence: Clone, Debug, Display, PartialEq, Send, Sync, serde::Serialize);
    fn _divergence_first_seen(it: &Divergence) -> &Moment {
        Divergence::first_seen(it)
    }

    fn _deciding_fault(
        plan: &seedstorm_plan::Plan,
        holds: impl Fn(&seedstorm_plan::Plan) -> bool,
    ) -> Option<(&seedstorm_plan::Fault, seedstorm_plan::Plan)> {
        deciding_fault(plan, holds)
    }

    fn _moment_literal(at_ns: u64, machine: String, what: String) -> Moment {
        Moment { at_ns, machine, what }
    }
    implements!(Moment: Clone, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize);
    fn _moment_of(event: &kernel::trace::Event, machines: &[String], own: Option<String>) -> Moment {
        Moment::of(event, machines, own)
    }

    fn _recording_literal(events: Vec<kernel::trace::Event>, machines: Vec<String>) -> Recording {
        Recording { events, machines }
    }
    implements!(Recording: Clone, Debug, Default, Send, Sync);

    implements!(LogLines: Clone, Debug, Default, Send, Sync);
    fn _log_lines_listen(it: &LogLines) {
        LogLines::listen(it);
    }
    fn _log_lines_take(it: &LogLines) -> std::collections::BTreeMap<String, u64> {
        LogLines::take(it)
    }

    fn _point_of_no_return_literal(
        at_ns: u64,
        open_ns: Option<u64>,
        continuations: u64,
        between: Vec<Moment>,
    ) -> PointOfNoReturn {
        PointOfNoReturn { at_ns, open_ns, continuations, between }
    }
    implements!(PointOfNoReturn: Clone, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize);

    fn _sign_literal(kind: SignKind, text: String, failed: u64, held: u64) -> Sign {
        Sign { kind, text, failed, held }
    }
    implements!(Sign: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize);

    fn _sign_kind_match(it: SignKind) {
        match it {
            SignKind::State | SignKind::LogLine => {}
        }
    }
    implements!(SignKind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize);

    fn _threads_of<F, Fut, V>(scenario: F) -> Threads<F>
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        <Threads<F>>::of(scenario)
    }

    struct LeastRuns;
    impl Runs for LeastRuns {
        fn run(&self, _: &seedstorm_plan::Plan, _: Option<Continued>) -> Option<Account> {
            unreachable!()
        }
        fn record(&self, _: &seedstorm_plan::Plan) -> Option<Recording> {
            unreachable!()
        }
    }
    struct WholeRuns;
    impl Runs for WholeRuns {
        fn run(&self, _: &seedstorm_plan::Plan, _: Option<Continued>) -> Option<Account> {
            unreachable!()
        }
        fn record(&self, _: &seedstorm_plan::Plan) -> Option<Recording> {
            unreachable!()
        }
        fn describe(&self, _: &kernel::trace::Event) -> Option<String> {
            unreachable!()
        }
    }
    fn _runs_object(_: &dyn Runs) {}

    fn _continued_literal(from_ns: u64, seed: u64) -> Continued {
        Continued { from_ns, seed }
    }
    implements!(Continued: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _account_literal(
        findings: Vec<seedstorm::Finding>,
        reached: std::collections::BTreeMap<String, u64>,
        logged: std::collections::BTreeMap<String, u64>,
        lasted_ns: u64,
    ) -> Account {
        Account { findings, reached, logged, lasted_ns }
    }
    implements!(Account: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _explain_literal(
        jobs: usize,
        lasts: std::time::Duration,
        continuations: u64,
        cancel: std::sync::Arc<std::sync::atomic::AtomicBool>,
    ) -> Explain {
        Explain { jobs, lasts, continuations, cancel }
    }
    implements!(Explain: Clone, Debug, Default, Send, Sync);
    fn _explain_run(it: &Explain, plan: &seedstorm_plan::Plan, runs: &dyn Runs) -> Option<Explanation> {
        Explain::run(it, plan, runs)
    }

    fn _explanation_literal(
        finding: seedstorm::Finding,
        also: std::collections::BTreeSet<String>,
        faults: Vec<seedstorm_plan::Fault>,
        divergence: Option<Divergence>,
        point_of_no_return: Option<PointOfNoReturn>,
        signs: Vec<Sign>,
        failed: u64,
        held: u64,
    ) -> Explanation {
        Explanation { finding, also, faults, divergence, point_of_no_return, signs, failed, held }
    }
    implements!(Explanation: Clone, Debug, Display, PartialEq, Send, Sync, serde::Serialize);
}

mod _guided {
    use ::seedstorm::guided::{Guided, Met, Planned, Source};

    fn _met_literal(marks: std::collections::BTreeMap<String, u64>, bitten: Vec<String>) -> Met {
        Met { marks, bitten }
    }
    implements!(Met: Clone, Debug, Default, Eq, From<&'static seedstorm::Run>, PartialEq, Send, Sync);

    struct LeastSource;
    impl Source for LeastSource {
        fn plan(&self, _: u64) -> seedstorm_plan::Plan {
            unreachable!()
        }
        fn kinds(&self) -> Vec<&'static str> {
            unreachable!()
        }
        fn faults(&self, _: &seedstorm_plan::Plan, _: Vec<&'static str>) -> Vec<seedstorm_plan::Fault> {
            unreachable!()
        }
        fn check(&self, _: &seedstorm_plan::Plan) -> Result<(), seedstorm_plan::PlanError> {
            unreachable!()
        }
    }
    struct WholeSource;
    impl Source for WholeSource {
        fn plan(&self, _: u64) -> seedstorm_plan::Plan {
            unreachable!()
        }
        fn kinds(&self) -> Vec<&'static str> {
            unreachable!()
        }
        fn faults(&self, _: &seedstorm_plan::Plan, _: Vec<&'static str>) -> Vec<seedstorm_plan::Fault> {
            unreachable!()
        }
        fn restrict(&self, _: &mut seedstorm_plan::Plan) {
            unreachable!()
        }
        fn check(&self, _: &seedstorm_plan::Plan) -> Result<(), seedstorm_plan::PlanError> {
            unreachable!()
        }
    }
    fn _source_object(_: &dyn Source) {}

    fn _guided_new<S: Source>(source: S, first_seed: u64) -> Guided<S> {
        <Guided<S>>::new(source, first_seed)
    }
    fn _guided_next_generation<S: Source>(it: &mut Guided<S>) -> Vec<Planned> {
        <Guided<S>>::next_generation(it)
    }
    fn _guided_learn<S: Source>(it: &mut Guided<S>, planned: Planned, met: &Met) {
        <Guided<S>>::learn(it, planned, met)
    }
    fn _guided_learn_with_edges<S: Source>(
        it: &mut Guided<S>,
        planned: Planned,
        met: &Met,
        edges: &[kernel::edges::Edge],
    ) {
        <Guided<S>>::learn_with_edges(it, planned, met, edges)
    }

    fn _planned_fields(it: Planned) {
        let _: seedstorm_plan::Plan = it.plan;
    }
    implements!(Planned: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _planned_is_varied(it: &Planned) -> bool {
        Planned::is_varied(it)
    }
}

mod _mutants {
    use ::seedstorm::mutants::{
        Ended, Found, Hunt, Hunted, MUTANT, Mutant, MutantError, Score, Tree, Workshop, anchored, next_batch,
    };

    fn _found_literal(share: String, seed: u64, evidence: String) -> Found {
        Found { share, seed, evidence }
    }
    implements!(Found: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _hunt_literal(
        sources: std::path::PathBuf,
        patches: std::path::PathBuf,
        target: std::path::PathBuf,
    ) -> Hunt {
        Hunt { sources, patches, target }
    }
    implements!(Hunt: Clone, Debug, Send, Sync);
    fn _hunt_new(sources: impl Into<std::path::PathBuf>, patches: &str) -> Hunt {
        Hunt::new(sources, patches)
    }
    fn _hunt_run(it: &Hunt, test: impl Fn(&Mutant) -> String) -> Result<Score, MutantError> {
        Hunt::run(it, test)
    }

    fn _hunted_literal(mutant: Mutant, found: Option<Found>, took: std::time::Duration) -> Hunted {
        Hunted { mutant, found, took }
    }
    implements!(Hunted: Clone, Debug, Send, Sync);

    fn _score_literal(a: Vec<Hunted>) -> Score {
        Score(a)
    }
    implements!(Score: Clone, Debug, Default, Display, Send, Sync);
    fn _score_lost(it: &Score) -> impl Iterator<Item = &Mutant> {
        Score::lost(it)
    }
    fn _score_exit_code(it: &Score) -> std::process::ExitCode {
        Score::exit_code(it)
    }

    fn _anchored(
        text: String,
        folder: &std::path::Path,
        project: &std::path::Path,
    ) -> std::io::Result<String> {
        anchored(text, folder, project)
    }

    implements!(Tree: Clone, Debug, Send, Sync);
    fn _tree_new(source: &std::path::Path, path: &std::path::Path) -> Tree {
        Tree::new(source, path)
    }
    fn _tree_path(it: &Tree) -> &std::path::Path {
        Tree::path(it)
    }
    fn _tree_refresh(it: &Tree) -> Result<(), MutantError> {
        Tree::refresh(it)
    }
    fn _tree_apply(it: &Tree, mutant: &Mutant) -> Result<(), MutantError> {
        Tree::apply(it, mutant)
    }

    fn _ended_literal(has_passed: bool, output: String) -> Ended {
        Ended { has_passed, output }
    }
    implements!(Ended: Clone, Debug, Send, Sync);

    implements!(Workshop: Clone, Debug, Send, Sync);
    fn _workshop_new(
        sources: &std::path::Path,
        tree: &std::path::Path,
        target: &std::path::Path,
    ) -> Workshop {
        Workshop::new(sources, tree, target)
    }
    fn _workshop_target(it: &Workshop) -> &std::path::Path {
        Workshop::target(it)
    }
    fn _workshop_next_batch(it: &Workshop, waiting: &mut Vec<Mutant>) -> Result<Vec<Mutant>, MutantError> {
        Workshop::next_batch(it, waiting)
    }
    fn _workshop_cargo(it: &Workshop, subcommand: &str) -> std::process::Command {
        Workshop::cargo(it, subcommand)
    }
    fn _workshop_run(
        it: &Workshop,
        command: &mut std::process::Command,
        on: Option<&Mutant>,
    ) -> Result<Ended, MutantError> {
        Workshop::run(it, command, on)
    }

    fn _mutant_error_match(it: MutantError) {
        match it {
            MutantError::File { path, source } => {
                drop::<(std::path::PathBuf, std::io::Error)>((path, source))
            }
            MutantError::Empty(a) => drop::<std::path::PathBuf>(a),
            MutantError::Header { path, missing } => {
                drop::<(std::path::PathBuf, &'static str)>((path, missing))
            }
            MutantError::Stale { name, text } => drop::<(String, String)>((name, text)),
            MutantError::Test { name, what, said } => {
                drop::<(String, &'static str, String)>((name, what, said))
            }
            MutantError::Git(a) => drop::<String>(a),
        }
    }
    implements!(MutantError: Debug, Display, Send, Sync, std::error::Error);

    fn _mutant_fields(it: Mutant) {
        let _: String = it.name;
        let _: String = it.bug;
        let _: String = it.seen;
        let _: String = it.judge;
        let _: String = it.scenario;
        let _: Option<String> = it.missing;
        let _: std::path::PathBuf = it.patch;
    }
    implements!(Mutant: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _mutant_is_switch(it: &Mutant) -> bool {
        Mutant::is_switch(it)
    }
    fn _mutant_read(path: &std::path::Path) -> Result<Mutant, MutantError> {
        Mutant::read(path)
    }
    fn _mutant_read_all(folder: &std::path::Path) -> Result<Vec<Mutant>, MutantError> {
        Mutant::read_all(folder)
    }

    fn _next_batch(tree: &Tree, waiting: &mut Vec<Mutant>) -> Result<Vec<Mutant>, MutantError> {
        next_batch(tree, waiting)
    }
}

mod _nemesis {
    use ::seedstorm::nemesis::{
        Counts, FaultHooks, FaultLog, FaultSpan, Hang, Nemesis, NoHooks, Reach, Resolve,
    };

    struct LeastFaultHooks;
    impl FaultHooks for LeastFaultHooks {}
    struct WholeFaultHooks;
    impl FaultHooks for WholeFaultHooks {
        fn strangers(&self, _: &seedstorm_plan::FaultKind, _: &str) -> Vec<kernel::machine::MachineId> {
            unreachable!()
        }
        fn was_noticed(&self, _: kernel::machine::MachineId) -> bool {
            unreachable!()
        }
        fn older(&self, _: &str) -> bool {
            unreachable!()
        }
        fn ruin(&self, _: &str, _: &mut dyn FnMut()) {
            unreachable!()
        }
        fn own_again(&self, _: &str) {
            unreachable!()
        }
    }
    fn _fault_hooks_object(_: &dyn FaultHooks) {}

    fn _no_hooks_literal() -> NoHooks {
        NoHooks
    }
    implements!(NoHooks: FaultHooks, Send, Sync);

    fn _resolve_alias(it: Resolve) -> std::sync::Arc<dyn Fn(&str) -> Option<String> + Send + Sync> {
        it
    }

    fn _counts_literal(armed: u64, fired: u64, bit: u64) -> Counts {
        Counts { armed, fired, bit }
    }
    implements!(Counts: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _reach_match(it: Reach) {
        match it {
            Reach::Away(a) => drop::<String>(a),
            Reach::One(a) => drop::<String>(a),
            Reach::Far | Reach::Lasting => {}
        }
    }
    implements!(Reach: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _fault_span_literal(
        kind: &'static str,
        machines: Vec<String>,
        reach: Reach,
        from_ns: u64,
        to_ns: u64,
    ) -> FaultSpan {
        FaultSpan { kind, machines, reach, from_ns, to_ns }
    }
    implements!(FaultSpan: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _fault_log_literal(
        counts: std::collections::BTreeMap<&'static str, Counts>,
        spans: Vec<FaultSpan>,
        hangs: Vec<Hang>,
        spoiled: std::collections::BTreeSet<String>,
    ) -> FaultLog {
        FaultLog { counts, spans, hangs, spoiled }
    }
    implements!(FaultLog: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _hang_literal(machine: String, asked_ns: u64, bound: std::time::Duration) -> Hang {
        Hang { machine, asked_ns, bound }
    }
    implements!(Hang: Clone, Debug, Display, Eq, PartialEq, Send, Sync);
}

mod _observe {
    use ::seedstorm::observe::{Observed, Unfinished, is_harness, observe};

    fn _is_harness(panic: &kernel::Panic) -> bool {
        is_harness(panic)
    }
}

mod _phases {
    use ::seedstorm::phases::{Course, Phases};

    struct LeastPhases;
    impl Phases for LeastPhases {
        fn boot(&self) -> impl Future<Output = bool> {
            async { unreachable!() }
        }
        fn clients(&self, _: std::sync::Arc<std::sync::atomic::AtomicBool>) -> Vec<rt::task::JoinHandle<()>> {
            unreachable!()
        }
        fn recover(&self) -> impl Future<Output = ()> {
            async { unreachable!() }
        }
        fn collect(&self) -> impl Future<Output = bool> {
            async { unreachable!() }
        }
    }
    struct WholePhases;
    impl Phases for WholePhases {
        fn boot(&self) -> impl Future<Output = bool> {
            async { unreachable!() }
        }
        fn clients(&self, _: std::sync::Arc<std::sync::atomic::AtomicBool>) -> Vec<rt::task::JoinHandle<()>> {
            unreachable!()
        }
        fn finish(&self) -> impl Future<Output = ()> {
            async { unreachable!() }
        }
        fn recover(&self) -> impl Future<Output = ()> {
            async { unreachable!() }
        }
        fn collect(&self) -> impl Future<Output = bool> {
            async { unreachable!() }
        }
    }

    fn _course_literal(booted: bool, load_from_ns: u64, load_to_ns: u64, collected: bool) -> Course {
        Course { booted, load_from_ns, load_to_ns, collected }
    }
    implements!(Course: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
}

mod _prelude {
    use ::seedstorm::prelude::{
        Duration as _, Fault, FaultKind, FaultProfile, Limits, Outcome, Plan, Recorder, Specification, Stage,
        Verdict, check_determinism, judge, run, sweep,
    };
}

mod _record {
    use ::seedstorm::record::Recorder;
}

mod _run {
    use ::seedstorm::run::{Run, run, run_with};
}

mod _scenario {
    use ::seedstorm::scenario::{
        Choice, Coverage, Keep, Outcome, Program, Scenario, Selection, Staged, Target, Trial,
        UnknownScenario, is_open, location as _, results as _,
    };

    fn _is_open(plan: &seedstorm_plan::Plan) -> bool {
        is_open(plan)
    }

    fn _program_fields(it: Program) {
        let _: &'static str = it.package;
        let _: std::path::PathBuf = it.directory;
        let _: Target = it.target;
        let _: &'static str = it.features;
        let _: Option<&'static str> = it.alias;
        let _: Vec<std::sync::Arc<dyn Scenario>> = it.scenarios;
        let _: Option<&'static str> = it.default;
        let _: &'static [(&'static str, &'static str)] = it.suites;
        let _: Option<std::path::PathBuf> = it.system_file;
    }
    implements!(Program: Clone, Send, Sync);
    fn _program_new(
        package: &'static str,
        directory: impl Into<std::path::PathBuf>,
        target: Target,
        scenarios: Vec<std::sync::Arc<dyn Scenario>>,
    ) -> Program {
        Program::new(package, directory, target, scenarios)
    }
    fn _program_select(
        it: &Program,
        name: Option<&str>,
        choice: Choice,
    ) -> Result<Selection, UnknownScenario> {
        Program::select(it, name, choice)
    }
    fn _program_select_for(
        it: &Program,
        plan: &seedstorm_plan::Plan,
    ) -> Result<Selection, seedstorm_plan::PlanError> {
        Program::select_for(it, plan)
    }
    fn _program_build_info(it: &Program) -> seedstorm_reports::model::BuildInfo {
        Program::build_info(it)
    }
    fn _program_cargo_arguments(it: &Program) -> Vec<&'static str> {
        Program::cargo_arguments(it)
    }
    fn _program_command(it: &Program, build: &seedstorm_reports::model::BuildInfo) -> String {
        Program::command(it, build)
    }
    fn _program_replay_case_line(
        it: &Program,
        case: &std::path::Path,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> String {
        Program::replay_case_line(it, case, build)
    }
    fn _program_explain_line(
        it: &Program,
        case: &std::path::Path,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> String {
        Program::explain_line(it, case, build)
    }

    fn _target_match(it: Target) {
        match it {
            Target::Bin(a) => drop::<&'static str>(a),
            Target::Example(a) => drop::<&'static str>(a),
            Target::Test(a) => drop::<&'static str>(a),
        }
    }
    implements!(Target: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _unknown_scenario_match(it: UnknownScenario) {
        match it {
            UnknownScenario::Name { name, known } => drop::<(String, String)>((name, known)),
            UnknownScenario::Unnamed(a) => drop::<String>(a),
        }
    }
    implements!(UnknownScenario: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    fn _selection_literal(
        program: Program,
        scenario: std::sync::Arc<dyn Scenario>,
        choice: Choice,
    ) -> Selection {
        Selection { program, scenario, choice }
    }
    implements!(Selection: Clone, Send, Sync);
    fn _selection_new(program: Program, scenario: std::sync::Arc<dyn Scenario>, choice: Choice) -> Selection {
        Selection::new(program, scenario, choice)
    }
    fn _selection_name(it: &Selection) -> &'static str {
        Selection::name(it)
    }
    fn _selection_with_strategy(it: &Selection, strategy: seedstorm::Strategy) -> Selection {
        Selection::with_strategy(it, strategy)
    }
    fn _selection_plan(it: &Selection, seed: u64) -> seedstorm_plan::Plan {
        Selection::plan(it, seed)
    }
    fn _selection_written_plan(
        it: &Selection,
        seed: u64,
    ) -> Result<seedstorm_plan::Plan, seedstorm_plan::PlanError> {
        Selection::written_plan(it, seed)
    }
    fn _selection_run(
        it: &Selection,
        plan: seedstorm_plan::Plan,
        keep: Keep,
        replay: String,
    ) -> Result<Outcome, seedstorm_plan::PlanError> {
        Selection::run(it, plan, keep, replay)
    }
    fn _selection_run_trial(it: &Selection, trial: Trial) -> Result<Outcome, seedstorm_plan::PlanError> {
        Selection::run_trial(it, trial)
    }
    fn _selection_profile(it: &Selection) -> String {
        Selection::profile(it)
    }
    fn _selection_arguments(it: &Selection) -> Vec<String> {
        Selection::arguments(it)
    }
    fn _selection_replay_line(
        it: &Selection,
        seed: u64,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> String {
        Selection::replay_line(it, seed, build)
    }
    fn _selection_campaign_line(
        it: &Selection,
        first_seed: u64,
        seeds: u64,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> String {
        Selection::campaign_line(it, first_seed, seeds, build)
    }

    implements!(Staged: Scenario, Send, Sync);
    fn _staged_new<F, Fut, V>(name: &'static str, faults: seedstorm::stage::FaultSource, body: F) -> Staged
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        Staged::new::<F, Fut, V>(name, faults, body)
    }
    fn _staged_about(it: Staged, about: &'static str) -> Staged {
        Staged::about(it, about)
    }

    implements!(Coverage: Send, Sync);
    fn _coverage_point(
        it: &Coverage,
        result: &mut seedstorm_reports::model::SeedResult,
        name: String,
        reached: u64,
    ) {
        Coverage::point(it, result, name, reached)
    }
    fn _coverage_require(it: &Coverage, gap: String, is_met: bool) {
        Coverage::require(it, gap, is_met)
    }

    fn _keep_literal(
        events: bool,
        timeline: bool,
        profile: bool,
        continued: Option<seedstorm::explain::Continued>,
        wall_limit: Option<std::time::Duration>,
    ) -> Keep {
        Keep { events, timeline, profile, continued, wall_limit }
    }
    implements!(Keep: Clone, Copy, Debug, Default, Send, Sync);

    fn _outcome_literal(
        result: seedstorm_reports::model::SeedResult,
        plan: seedstorm_plan::Plan,
        history: Vec<String>,
        events: Vec<(kernel::trace::Event, kernel::trace::Origin)>,
        names: Vec<String>,
        recording: seedstorm_reports::recording::Recording,
        remarks: Vec<String>,
    ) -> Outcome {
        Outcome { result, plan, history, events, names, recording, remarks }
    }
    implements!(Outcome: Clone, Debug, Send, Sync);

    implements!(Trial: Send);
    fn _trial_new(plan: seedstorm_plan::Plan, keep: Keep) -> Trial {
        Trial::new(plan, keep)
    }
    fn _trial_host_files(it: &Trial) -> impl Fn() -> Vec<std::path::PathBuf> + use<> {
        Trial::host_files(it)
    }
    fn _trial_coverage(it: &Trial) -> Coverage {
        Trial::coverage(it)
    }
    fn _trial_replayed_by(it: Trial, replay: String) -> Trial {
        Trial::replayed_by(it, replay)
    }
    fn _trial_beginning_with(it: Trial, begin: impl FnOnce() + Send + 'static) -> Trial {
        Trial::beginning_with(it, begin)
    }
    fn _trial_plan(it: &Trial) -> &seedstorm_plan::Plan {
        Trial::plan(it)
    }
    fn _trial_keep(it: &Trial) -> Keep {
        Trial::keep(it)
    }
    fn _trial_lanes(it: &Trial) -> &seedstorm::timeline::Lanes {
        Trial::lanes(it)
    }
    fn _trial_on_stage<F, Fut, V>(it: Trial, scenario: F) -> Outcome
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        Trial::on_stage::<F, Fut, V>(it, scenario)
    }
    fn _trial_observe<F, Fut, T>(
        it: &mut Trial,
        simulated_limit: Option<std::time::Duration>,
        scenario: F,
    ) -> Result<seedstorm::Observed<T>, seedstorm::Unfinished>
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        Trial::observe::<F, Fut, T>(it, simulated_limit, scenario)
    }
    fn _trial_finish(it: &Trial, result: &mut seedstorm_reports::model::SeedResult) {
        Trial::finish(it, result)
    }

    fn _choice_literal(faults: Option<seedstorm::FaultProfile>, strategy: seedstorm::Strategy) -> Choice {
        Choice { faults, strategy }
    }
    implements!(Choice: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);
}

mod _shrink {
    use ::seedstorm::shrink::{Shrink, Shrunk};

    fn _shrink_literal<'a>(
        jobs: usize,
        lasts: std::time::Duration,
        tries: u64,
        counts: &'a [seedstorm_plan::Knob],
        check: &'a (dyn Fn(&seedstorm_plan::Plan) -> Result<(), seedstorm_plan::PlanError> + Sync),
        cancel: std::sync::Arc<std::sync::atomic::AtomicBool>,
    ) -> Shrink<'a> {
        Shrink { jobs, lasts, tries, counts, check, cancel }
    }
    fn _shrink_run(
        it: &Shrink<'_>,
        plan: &seedstorm_plan::Plan,
        attempt: impl Fn(&seedstorm_plan::Plan) -> Vec<String> + Sync,
    ) -> Option<Shrunk> {
        Shrink::run(it, plan, attempt)
    }

    fn _shrunk_literal(plan: seedstorm_plan::Plan, law: String, tries: u64, is_complete: bool) -> Shrunk {
        Shrunk { plan, law, tries, is_complete }
    }
    implements!(Shrunk: Clone, Debug, Eq, PartialEq, Send, Sync);
}

mod _stage {
    use ::seedstorm::stage::{AfterExit, CRASH_POINT, FaultSource, Moment, Stage};

    fn _after_exit_match(it: AfterExit) {
        match it {
            AfterExit::Leave | AfterExit::Restart | AfterExit::Fail => {}
            _ => {}
        }
    }
    implements!(AfterExit: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(FaultSource: Clone, Debug, Default, Send, Sync, std::str::FromStr);
    fn _fault_source_plan(faults: Vec<seedstorm_plan::Fault>) -> FaultSource {
        FaultSource::plan(faults)
    }

    const _: &str = CRASH_POINT;

    implements!(Moment: Debug, Future, Send, Sync);
}

mod _sweep {
    use ::seedstorm::sweep::{Sweep, hunt, sweep, sweep_with};
}

mod _testing {
    use ::seedstorm::testing::{Test, run};

    fn _test_literal(path: &'static str, package: &'static str, seeds: u64, faults: &'static str) -> Test {
        Test { path, package, seeds, faults }
    }
    implements!(Test: Clone, Copy, Debug, Send, Sync);
    fn _test_name(it: &Test) -> &'static str {
        Test::name(it)
    }
    fn _test_fault_source(it: &Test) -> Result<seedstorm::stage::FaultSource, String> {
        Test::fault_source(it)
    }

    fn _run<F, Fut, V>(test: &Test, scenario: F)
    where
        F: FnOnce(seedstorm::Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<seedstorm::Verdict>,
    {
        run::<F, Fut, V>(test, scenario)
    }
}

mod _timeline {
    use ::seedstorm::timeline::{Lanes, Operation, fault_bands, operation_text, record};

    implements!(Lanes: Clone, Default, Send, Sync);
    fn _lanes_note(it: &Lanes, text: impl Into<String>) {
        Lanes::note(it, text)
    }
    fn _lanes_raft(it: &Lanes, group: u64, step: check::observation::Step) {
        Lanes::raft(it, group, step)
    }
    fn _lanes_replicas(it: &Lanes, machines: &[String]) -> Vec<String> {
        Lanes::replicas(it, machines)
    }

    fn _operation_literal(
        machine: String,
        begin_ns: u64,
        end_ns: Option<u64>,
        kind: seedstorm_reports::recording::OperationKind,
        text: String,
    ) -> Operation {
        Operation { machine, begin_ns, end_ns, kind, text }
    }
    implements!(Operation: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _operation_text(line: &serde_json::Value) -> String {
        operation_text(line)
    }

    fn _record<T>(
        observed: &seedstorm::Observed<T>,
        lanes: &Lanes,
        operations: &[Operation],
        first: &[String],
    ) -> seedstorm_reports::recording::Recording {
        record::<T>(observed, lanes, operations, first)
    }

    fn _fault_bands<T>(observed: &seedstorm::Observed<T>) -> Vec<seedstorm_reports::model::FaultBand> {
        fault_bands::<T>(observed)
    }
}

mod _verdict {
    use ::seedstorm::verdict::{Finding, Verdict};
}

mod _campaign_determinism {
    use ::seedstorm::campaign::determinism::{Swept, check, check_again, fingerprint, swept};

    fn _swept_alias(it: Swept) -> (u64, Result<String, String>) {
        it
    }

    fn _check(
        options: &seedstorm::campaign::SweepOptions,
        done: impl Fn() + Sync,
    ) -> seedstorm::determinism::Checked {
        check(options, done)
    }

    fn _check_again(
        options: &seedstorm::campaign::SweepOptions,
        first: &[Swept],
        plan: &(dyn Fn(u64) -> seedstorm_plan::Plan + Sync),
        done: impl Fn() + Sync,
    ) -> seedstorm::determinism::Checked {
        check_again(options, first, plan, done)
    }

    fn _swept(result: &seedstorm_reports::model::SeedResult) -> Swept {
        swept(result)
    }

    fn _fingerprint(result: &seedstorm_reports::model::SeedResult) -> String {
        fingerprint(result)
    }
}

mod _campaign_explain {
    use ::seedstorm::campaign::explain::{explain, timeline};

    fn _explain(
        options: &seedstorm::campaign::SweepOptions,
        plan: &seedstorm_plan::Plan,
        lasts: std::time::Duration,
        ran: impl Fn() + Sync,
    ) -> Option<seedstorm::explain::Explanation> {
        explain(options, plan, lasts, ran)
    }

    fn _timeline(
        scenario: &seedstorm::scenario::Selection,
        plan: &seedstorm_plan::Plan,
        explanation: &seedstorm::explain::Explanation,
        replay: String,
    ) -> Result<(String, seedstorm_reports::model::SeedResult), seedstorm_plan::PlanError> {
        timeline(scenario, plan, explanation, replay)
    }
}

mod _campaign_failure_files {
    use ::seedstorm::campaign::failure_files::{
        CASE, EVENTS, HISTORY, OUTPUT, SMALLEST, TIMELINE, adopt, among, case_of, keep, keep_plan, save,
        write_case,
    };

    const _: &str = CASE;

    const _: &str = SMALLEST;

    const _: &str = HISTORY;

    const _: &str = EVENTS;

    const _: &str = OUTPUT;

    const _: &str = TIMELINE;

    fn _among<'a>(artifacts: &'a [String], name: &str) -> Option<&'a std::path::Path> {
        among(artifacts, name)
    }

    fn _case_of(directory: &std::path::Path, plan: &seedstorm_plan::Plan) -> std::path::PathBuf {
        case_of(directory, plan)
    }

    fn _keep(
        directory: &std::path::Path,
        outcome: &seedstorm::scenario::Outcome,
        program: &seedstorm::scenario::Program,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> std::io::Result<Vec<String>> {
        keep(directory, outcome, program, build)
    }

    fn _keep_plan(
        directory: &std::path::Path,
        plan: &seedstorm_plan::Plan,
        result: &seedstorm_reports::model::SeedResult,
        program: &seedstorm::scenario::Program,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> std::io::Result<String> {
        keep_plan(directory, plan, result, program, build)
    }

    fn _adopt(
        directory: &std::path::Path,
        plan: &seedstorm_plan::Plan,
        result: &mut seedstorm_reports::model::SeedResult,
        program: &seedstorm::scenario::Program,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> std::io::Result<()> {
        adopt(directory, plan, result, program, build)
    }

    fn _write_case(
        file: &std::path::Path,
        plan: &seedstorm_plan::Plan,
        result: &seedstorm_reports::model::SeedResult,
        program: &seedstorm::scenario::Program,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> std::io::Result<()> {
        write_case(file, plan, result, program, build)
    }

    fn _save(
        directory: &std::path::Path,
        outcome: &seedstorm::scenario::Outcome,
        program: &seedstorm::scenario::Program,
        build: &seedstorm_reports::model::BuildInfo,
    ) -> std::io::Result<Vec<String>> {
        save(directory, outcome, program, build)
    }
}

mod _campaign_host_files {
    use ::seedstorm::campaign::host_files::{pass_on, record, warning};

    fn _record(case: &std::path::Path, files: &[std::path::PathBuf]) -> std::io::Result<()> {
        record(case, files)
    }

    fn _pass_on(original: &std::path::Path, derived: &std::path::Path) -> std::io::Result<()> {
        pass_on(original, derived)
    }

    fn _warning(case: &str) -> Option<String> {
        warning(case)
    }
}

mod _campaign_shrink {
    use ::seedstorm::campaign::shrink::{shrink, shrink_failures, smallest};

    fn _shrink(
        options: &seedstorm::campaign::SweepOptions,
        plan: &seedstorm_plan::Plan,
        lasts: std::time::Duration,
        tried: impl Fn() + Sync,
    ) -> Option<(seedstorm::shrink::Shrunk, seedstorm_reports::model::SeedResult)> {
        shrink(options, plan, lasts, tried)
    }

    fn _shrink_failures(
        options: &seedstorm::campaign::SweepOptions,
        report: &mut seedstorm_reports::model::SimulationReport,
        lasts: std::time::Duration,
        tried: impl Fn() + Sync,
    ) {
        shrink_failures(options, report, lasts, tried)
    }

    fn _smallest(
        options: &seedstorm::campaign::SweepOptions,
        seed: &seedstorm_reports::model::SeedResult,
        lasts: std::time::Duration,
        tried: impl Fn() + Sync,
    ) -> Option<(std::path::PathBuf, seedstorm_reports::model::SmallestCase)> {
        smallest(options, seed, lasts, tried)
    }
}

mod _campaign_system_file {
    use ::seedstorm::campaign::system_file::named_in;

    fn _named_in(case: &std::path::Path, text: &str) -> Option<std::path::PathBuf> {
        named_in(case, text)
    }
}

mod _scenario_location {
    use ::seedstorm::scenario::location::{of_finding, of_line, of_site};

    fn _of_site(site: &kernel::sites::Site) -> seedstorm_reports::model::CodePlace {
        of_site(site)
    }

    fn _of_line(place: &str) -> Option<seedstorm_reports::model::CodePlace> {
        of_line(place)
    }

    fn _of_finding(finding: &seedstorm::Finding) -> Option<seedstorm_reports::model::CodePlace> {
        of_finding(finding)
    }
}

mod _scenario_results {
    use ::seedstorm::scenario::results::{INVARIANT, count_up, finding, laws, violation};

    fn _count_up<T>(result: &mut seedstorm_reports::model::SeedResult, observed: &seedstorm::Observed<T>) {
        count_up::<T>(result, observed)
    }

    fn _violation(a: seedstorm::Finding) -> seedstorm_reports::model::ViolationReport {
        violation(a)
    }

    fn _finding(a: &seedstorm_reports::model::ViolationReport) -> seedstorm::Finding {
        finding(a)
    }

    fn _laws(result: &seedstorm_reports::model::SeedResult) -> Vec<String> {
        laws(result)
    }
}
