//! The public items of `seedstorm_reports`.

mod _root {
    use ::seedstorm_reports::{
        annotations as _, bisection as _, bundle as _, causes as _, comparison as _, csv as _, cycle as _,
        extremes as _, hgrm as _, histograms as _, html as _, journey as _, json as _, junit as _, knee as _,
        markdown as _, model as _, mutants as _, recording as _, sarif as _, shards as _, terminal as _,
        trend as _, verdict as _, window as _,
    };
}

mod _bisection {
    use ::seedstorm_reports::bisection::Bisection;

    fn _bisection_match(it: Bisection) {
        match it {
            Bisection::FirstBad(a) => drop::<Vec<String>>(a),
            Bisection::AlreadyBad(a) => drop::<String>(a),
            Bisection::NotReproduced(a) => drop::<String>(a),
            Bisection::Untestable(a) => drop::<String>(a),
        }
    }
    implements!(Bisection: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _bisection_text(it: &Bisection) -> String {
        Bisection::text(it)
    }
}

mod _causes {
    use ::seedstorm_reports::causes::{Cause, causes};

    fn _cause_literal<'a>(
        shown: &'a seedstorm_reports::model::SeedResult,
        others: Vec<&'a seedstorm_reports::model::SeedResult>,
    ) -> Cause<'a> {
        Cause { shown, others }
    }
    fn _cause_next_command<'a>(it: &Cause<'a>) -> &'a str {
        Cause::next_command(it)
    }
    fn _cause_seeds<'a>(it: &Cause<'a>) -> Vec<u64> {
        Cause::seeds(it)
    }

    fn _causes(simulation: &seedstorm_reports::model::SimulationReport) -> Vec<Cause<'_>> {
        causes(simulation)
    }
}

mod _comparison {
    use ::seedstorm_reports::comparison::{LoadChange, LoadComparison, RateChange, check, compare};

    fn _load_comparison_literal(
        baseline: String,
        runs: (u64, u64),
        change: LoadChange,
        higher: f64,
        rates: Vec<RateChange>,
        baseline_latency: seedstorm_reports::model::LatencySummary,
    ) -> LoadComparison {
        LoadComparison { baseline, runs, change, higher, rates, baseline_latency }
    }
    implements!(LoadComparison: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _load_comparison_sentence(it: &LoadComparison) -> String {
        LoadComparison::sentence(it)
    }
    fn _load_comparison_lines(it: &LoadComparison) -> Vec<String> {
        LoadComparison::lines(it)
    }

    fn _load_change_match(it: LoadChange) {
        match it {
            LoadChange::Noise | LoadChange::Better | LoadChange::Worse => {}
        }
    }
    implements!(LoadChange: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _rate_change_literal(
        target_rps: f64,
        p50: Option<f64>,
        p99: Option<f64>,
        cpu: Option<f64>,
    ) -> RateChange {
        RateChange { target_rps, p50, p99, cpu }
    }
    implements!(RateChange: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _check(runs_now: usize, before: &seedstorm_reports::model::LoadReport) -> Result<(), String> {
        check(runs_now, before)
    }

    fn _compare(
        now: &seedstorm_reports::model::LoadReport,
        before: &seedstorm_reports::model::LoadReport,
        baseline: &str,
    ) -> Result<LoadComparison, String> {
        compare(now, before, baseline)
    }
}

mod _knee {
    use ::seedstorm_reports::knee::knees;

    fn _knees(load: &seedstorm_reports::model::LoadReport) -> Vec<seedstorm_reports::model::Knee> {
        knees(load)
    }
}

mod _model {
    use ::seedstorm_reports::model::{
        BuildInfo, CodePlace, DetectionScore, ErrorCount, Expected, Extremes, FaultBand, FaultCount, Folded,
        FoldedFault, Gauge, Judged, Knee, KneeRule, LatencySummary, Leadership, LimitResult, LoadConsistency,
        LoadDetail, LoadFault, LoadReport, LoadResults, LoadSecond, LoadSlice, LoadStep, MemoryUse,
        NewLeader, OperationCounts, OperationDot, Outage, Report, RequestFigures, SCHEMA_VERSION, SeedResult,
        SeedVerdict, Shard, SimulationReport, SloFigure, SloLimit, SmallestCase, StepBreakdown, Timeline,
        Validity, ViolationReport, WindowOperation,
    };

    fn _limit_result_fields(it: LimitResult) {
        let _: String = it.text;
        let _: Option<String> = it.request;
        let _: bool = it.is_share;
        let _: f64 = it.below;
        let _: Option<f64> = it.found;
        let _: bool = it.held;
    }
    implements!(LimitResult: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_results_fields(it: LoadResults) {
        let _: LoadReport = it.load;
        let _: Vec<StepBreakdown> = it.breakdowns;
    }
    implements!(LoadResults: Clone, Debug, Default, From<LoadReport>, PartialEq, Send, Sync);

    fn _request_figures_fields(it: RequestFigures) {
        let _: String = it.name;
        let _: u64 = it.sent;
        let _: u64 = it.ok;
        let _: Vec<ErrorCount> = it.errors;
        let _: std::collections::BTreeMap<String, String> = it.reasons;
        let _: LatencySummary = it.intended;
        let _: Option<String> = it.exact;
    }
    implements!(RequestFigures: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _step_breakdown_fields(it: StepBreakdown) {
        let _: Vec<RequestFigures> = it.requests;
        let _: Vec<LimitResult> = it.limits;
        let _: Option<u64> = it.concurrency;
    }
    implements!(StepBreakdown: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _judged_literal(operations: u64, judges: Vec<String>, violations: Vec<ViolationReport>) -> Judged {
        Judged { operations, judges, violations }
    }
    implements!(Judged: Clone, Debug, Default, FromIterator<Judged>, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _judged_add(it: &mut Judged, other: Judged) {
        Judged::add(it, other)
    }

    fn _knee_literal(
        rule: KneeRule,
        rps: Option<f64>,
        low_rps: Option<f64>,
        high_rps: Option<f64>,
        repeats: u64,
    ) -> Knee {
        Knee { rule, rps, low_rps, high_rps, repeats }
    }
    implements!(Knee: Clone, Debug, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _knee_rule_match(it: KneeRule) {
        match it {
            KneeRule::Slo | KneeRule::Goodput | KneeRule::Kneedle => {}
        }
    }
    implements!(KneeRule: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _slo_figure_match(it: SloFigure) {
        match it {
            SloFigure::P50
            | SloFigure::P90
            | SloFigure::P99
            | SloFigure::P999
            | SloFigure::Max
            | SloFigure::Errors => {}
        }
    }
    implements!(SloFigure: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _slo_figure_of(it: SloFigure, offered: u64, ok: u64, intended: &LatencySummary) -> f64 {
        SloFigure::of(it, offered, ok, intended)
    }

    fn _slo_limit_literal(text: String, figure: SloFigure, below: f64) -> SloLimit {
        SloLimit { text, figure, below }
    }
    implements!(SloLimit: Clone, Debug, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _smallest_case_literal(
        faults: Vec<String>,
        faults_before: u64,
        decided_by: Option<String>,
        replay: String,
        explain: String,
    ) -> SmallestCase {
        SmallestCase { faults, faults_before, decided_by, replay, explain }
    }
    implements!(SmallestCase: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    const _: u32 = SCHEMA_VERSION;

    fn _report_literal(
        schema_version: u32,
        build: BuildInfo,
        started_at: String,
        elapsed_seconds: f64,
        interrupted: bool,
        simulation: Option<SimulationReport>,
        load: Option<LoadReport>,
    ) -> Report {
        Report { schema_version, build, started_at, elapsed_seconds, interrupted, simulation, load }
    }
    implements!(Report: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _report_with_score(it: Report, score: Option<DetectionScore>) -> Report {
        Report::with_score(it, score)
    }

    fn _build_info_literal(
        commit: String,
        dirty: bool,
        profile: String,
        features: Vec<String>,
        cpus: usize,
        platform: String,
    ) -> BuildInfo {
        BuildInfo { commit, dirty, profile, features, cpus, platform }
    }
    implements!(BuildInfo: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _simulation_report_literal(
        scenario: String,
        first_seed: u64,
        seeds_requested: u64,
        seeds: Vec<SeedResult>,
        elapsed_seconds: f64,
        jobs: usize,
        profile: String,
        expected: Expected,
        folded: Option<Folded>,
        memory: Option<MemoryUse>,
        shard: Option<Shard>,
        missing_shards: Vec<u64>,
        score: Option<DetectionScore>,
    ) -> SimulationReport {
        SimulationReport {
            scenario,
            first_seed,
            seeds_requested,
            seeds,
            elapsed_seconds,
            jobs,
            profile,
            expected,
            folded,
            memory,
            shard,
            missing_shards,
            score,
        }
    }
    implements!(SimulationReport: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _simulation_report_add(it: &mut SimulationReport, result: SeedResult, kept: usize) {
        SimulationReport::add(it, result, kept)
    }
    fn _simulation_report_ran(it: &SimulationReport) -> u64 {
        SimulationReport::ran(it)
    }

    fn _detection_score_literal(
        commit: String,
        bugs: std::collections::BTreeMap<String, bool>,
    ) -> DetectionScore {
        DetectionScore { commit, bugs }
    }
    implements!(DetectionScore: Clone, Debug, Default, Eq, From<&'static seedstorm_reports::mutants::MutantReport>, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _folded_literal(
        seeds: u64,
        simulated_seconds: f64,
        events: u64,
        operations: OperationCounts,
        elections: u64,
        faults: std::collections::BTreeMap<String, FoldedFault>,
        reached: std::collections::BTreeMap<String, (u64, u64)>,
        extremes: Extremes,
    ) -> Folded {
        Folded { seeds, simulated_seconds, events, operations, elections, faults, reached, extremes }
    }
    implements!(Folded: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _folded_fault_literal(armed: u64, fired: u64, bit: u64, seeds: u64) -> FoldedFault {
        FoldedFault { armed, fired, bit, seeds }
    }
    implements!(FoldedFault: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _memory_use_literal(
        own_peak_bytes: u64,
        own_last_bytes: u64,
        worker_peak_bytes: u64,
        worker_last_bytes: u64,
        worker_deaths: u64,
    ) -> MemoryUse {
        MemoryUse { own_peak_bytes, own_last_bytes, worker_peak_bytes, worker_last_bytes, worker_deaths }
    }
    implements!(MemoryUse: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _expected_literal(
        faults: Vec<String>,
        states: Vec<String>,
        places: std::collections::BTreeMap<String, CodePlace>,
    ) -> Expected {
        Expected { faults, states, places }
    }
    implements!(Expected: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _expected_add_gap(it: &mut Expected, sentence: &str) {
        Expected::add_gap(it, sentence)
    }
    fn _expected_gaps(it: &Expected) -> impl Iterator<Item = &str> {
        Expected::gaps(it)
    }

    fn _code_place_literal(file: String, line: u32) -> CodePlace {
        CodePlace { file, line }
    }
    implements!(CodePlace: Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _seed_result_literal(
        seed: u64,
        verdict: SeedVerdict,
        simulated_seconds: f64,
        wall_seconds: f64,
        event_hash: String,
        events: u64,
        operations: OperationCounts,
        elections: u64,
        outages: std::collections::BTreeMap<String, Outage>,
        outage_seconds: std::collections::BTreeMap<String, f64>,
        faults: Vec<FaultCount>,
        reached: std::collections::BTreeMap<String, u64>,
        buggified: std::collections::BTreeMap<String, u64>,
        logged: std::collections::BTreeMap<String, u64>,
        violations: Vec<ViolationReport>,
        law: String,
        smallest: Option<SmallestCase>,
        harness_fault: Option<String>,
        replay: String,
        artifacts: Vec<String>,
        timeline: Option<Timeline>,
    ) -> SeedResult {
        SeedResult {
            seed,
            verdict,
            simulated_seconds,
            wall_seconds,
            event_hash,
            events,
            operations,
            elections,
            outages,
            outage_seconds,
            faults,
            reached,
            buggified,
            logged,
            violations,
            law,
            smallest,
            harness_fault,
            replay,
            artifacts,
            timeline,
        }
    }
    implements!(SeedResult: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _seed_result_is_undecided(it: &SeedResult) -> bool {
        SeedResult::is_undecided(it)
    }

    fn _seed_verdict_match(it: SeedVerdict) {
        match it {
            SeedVerdict::Held | SeedVerdict::Violated | SeedVerdict::HarnessFault => {}
        }
    }
    implements!(SeedVerdict: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _operation_counts_literal(ok: u64, rejected: u64, unknown: u64) -> OperationCounts {
        OperationCounts { ok, rejected, unknown }
    }
    implements!(OperationCounts: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _fault_count_literal(kind: String, armed: u64, fired: u64, bit: u64) -> FaultCount {
        FaultCount { kind, armed, fired, bit }
    }
    implements!(FaultCount: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _violation_report_literal(
        judge: String,
        at_seconds: Option<f64>,
        evidence: String,
        place: Option<CodePlace>,
        window: Vec<WindowOperation>,
    ) -> ViolationReport {
        ViolationReport { judge, at_seconds, evidence, place, window }
    }
    implements!(ViolationReport: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _window_operation_literal(
        client: u32,
        id: u64,
        begin_ns: u64,
        end_ns: u64,
        text: String,
    ) -> WindowOperation {
        WindowOperation { client, id, begin_ns, end_ns, text }
    }
    implements!(WindowOperation: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _timeline_literal(
        end_seconds: f64,
        nodes: Vec<String>,
        faults: Vec<FaultBand>,
        leaderships: Vec<Leadership>,
        operations: Vec<OperationDot>,
    ) -> Timeline {
        Timeline { end_seconds, nodes, faults, leaderships, operations }
    }
    implements!(Timeline: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _outage_literal(from_seconds: f64, to_seconds: f64, faults: Vec<String>) -> Outage {
        Outage { from_seconds, to_seconds, faults }
    }
    implements!(Outage: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _outage_seconds(it: &Outage) -> f64 {
        Outage::seconds(it)
    }

    fn _extremes_literal(
        slowest: Vec<(u64, f64)>,
        outages: std::collections::BTreeMap<String, (u64, Outage)>,
        by_fault: std::collections::BTreeMap<String, (u64, f64)>,
    ) -> Extremes {
        Extremes { slowest, outages, by_fault }
    }
    implements!(Extremes: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _shard_literal(number: u64, of: u64, seeds: Option<u64>) -> Shard {
        Shard { number, of, seeds }
    }
    implements!(Shard: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _shard_share(it: &Shard, all: u64) -> u64 {
        Shard::share(it, all)
    }
    fn _shard_offset(it: &Shard, index: u64) -> u64 {
        Shard::offset(it, index)
    }

    fn _fault_band_literal(
        kind: String,
        nodes: Vec<String>,
        from_seconds: f64,
        to_seconds: f64,
    ) -> FaultBand {
        FaultBand { kind, nodes, from_seconds, to_seconds }
    }
    implements!(FaultBand: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _leadership_literal(
        node: String,
        group: u64,
        term: u64,
        from_seconds: f64,
        to_seconds: f64,
    ) -> Leadership {
        Leadership { node, group, term, from_seconds, to_seconds }
    }
    implements!(Leadership: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _operation_dot_literal(
        at_seconds: f64,
        latency_ms: f64,
        outcome: String,
        write: bool,
    ) -> OperationDot {
        OperationDot { at_seconds, latency_ms, outcome, write }
    }
    implements!(OperationDot: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_report_literal(
        target: String,
        target_rps: f64,
        slo: Vec<SloLimit>,
        aborted: bool,
        steps: Vec<LoadStep>,
        repeats_from: Vec<usize>,
        knees: Vec<Knee>,
        seconds: Vec<LoadSecond>,
        detail: LoadDetail,
        faults: Vec<LoadFault>,
        consistency: Option<LoadConsistency>,
        unchecked: Option<String>,
        judged: Judged,
        shard: Option<Shard>,
        start_at: Option<String>,
        comparison: Option<seedstorm_reports::comparison::LoadComparison>,
        elapsed_seconds: f64,
    ) -> LoadReport {
        LoadReport {
            target,
            target_rps,
            slo,
            aborted,
            steps,
            repeats_from,
            knees,
            seconds,
            detail,
            faults,
            consistency,
            unchecked,
            judged,
            shard,
            start_at,
            comparison,
            elapsed_seconds,
        }
    }
    implements!(LoadReport: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_consistency_literal(
        acknowledged: u64,
        unknown: u64,
        stored: u64,
        held: bool,
    ) -> LoadConsistency {
        LoadConsistency { acknowledged, unknown, stored, held }
    }
    implements!(LoadConsistency: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_fault_literal(
        kind: String,
        nodes: Vec<String>,
        from_seconds: f64,
        to_seconds: f64,
        silence_seconds: f64,
        next_success_seconds: Option<f64>,
        new_leader: Option<NewLeader>,
        failed: u64,
        p99_us: Option<u64>,
        carried_again_seconds: Option<f64>,
    ) -> LoadFault {
        LoadFault {
            kind,
            nodes,
            from_seconds,
            to_seconds,
            silence_seconds,
            next_success_seconds,
            new_leader,
            failed,
            p99_us,
            carried_again_seconds,
        }
    }
    implements!(LoadFault: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_step_literal(
        target_rps: f64,
        duration_seconds: f64,
        offered: u64,
        sent: u64,
        sent_on_time: u64,
        ok: u64,
        errors: Vec<ErrorCount>,
        intended: LatencySummary,
        service: LatencySummary,
        queue: LatencySummary,
        first_byte: LatencySummary,
        pacer_lag: LatencySummary,
        exact: Option<seedstorm_reports::histograms::ExactLatencies>,
        client_cpus: f64,
        cluster_cpus: Option<f64>,
        validity: Validity,
        carried: bool,
        missed: Option<String>,
    ) -> LoadStep {
        LoadStep {
            target_rps,
            duration_seconds,
            offered,
            sent,
            sent_on_time,
            ok,
            errors,
            intended,
            service,
            queue,
            first_byte,
            pacer_lag,
            exact,
            client_cpus,
            cluster_cpus,
            validity,
            carried,
            missed,
        }
    }
    implements!(LoadStep: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _error_count_literal(class: String, stage: String, cause: String, count: u64) -> ErrorCount {
        ErrorCount { class, stage, cause, count }
    }
    implements!(ErrorCount: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _validity_match(it: Validity) {
        match it {
            Validity::Invalid(a) => drop::<String>(a),
            Validity::Valid => {}
        }
    }
    implements!(Validity: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _latency_summary_literal(
        count: u64,
        min_us: u64,
        mean_us: f64,
        p50_us: u64,
        p90_us: u64,
        p99_us: u64,
        p999_us: u64,
        max_us: u64,
        curve: Vec<(f64, u64)>,
    ) -> LatencySummary {
        LatencySummary { count, min_us, mean_us, p50_us, p90_us, p99_us, p999_us, max_us, curve }
    }
    implements!(LatencySummary: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_second_literal(
        at_seconds: f64,
        warm_up: bool,
        offered: u64,
        sent: u64,
        ok: u64,
        failed: u64,
        intended_p50_us: u64,
        intended_p99_us: u64,
        service_p50_us: u64,
        service_p99_us: u64,
    ) -> LoadSecond {
        LoadSecond {
            at_seconds,
            warm_up,
            offered,
            sent,
            ok,
            failed,
            intended_p50_us,
            intended_p99_us,
            service_p50_us,
            service_p99_us,
        }
    }
    implements!(LoadSecond: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _load_detail_literal(
        doublings: u8,
        slices: Vec<LoadSlice>,
        leaderships: Vec<Leadership>,
    ) -> LoadDetail {
        LoadDetail { doublings, slices, leaderships }
    }
    implements!(LoadDetail: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _load_detail_slice_seconds(it: &LoadDetail) -> u64 {
        LoadDetail::slice_seconds(it)
    }
    fn _load_detail_at<'it>(it: &'it mut LoadDetail, second: u64) -> &'it mut LoadSlice {
        LoadDetail::at(it, second)
    }
    fn _load_detail_saw_leader(it: &mut LoadDetail, node: &str, group: u64, term: u64, at_seconds: f64) {
        LoadDetail::saw_leader(it, node, group, term, at_seconds)
    }
    fn _load_detail_append(it: &mut LoadDetail, later: LoadDetail, from_second: u64) {
        LoadDetail::append(it, later, from_second)
    }
    fn _load_detail_beside(it: LoadDetail, other: LoadDetail) -> LoadDetail {
        LoadDetail::beside(it, other)
    }

    fn _load_slice_literal(
        latencies: std::collections::BTreeMap<u8, u64>,
        gauges: std::collections::BTreeMap<Gauge, std::collections::BTreeMap<String, u64>>,
    ) -> LoadSlice {
        LoadSlice { latencies, gauges }
    }
    implements!(LoadSlice: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _load_slice_record(it: &mut LoadSlice, gauge: Gauge, series: &str, value: u64) {
        LoadSlice::record(it, gauge, series, value)
    }
    fn _load_slice_count(it: &mut LoadSlice, latency_us: u64, count: u64) {
        LoadSlice::count(it, latency_us, count)
    }

    fn _gauge_match(it: Gauge) {
        match it {
            Gauge::Requests
            | Gauge::Errors
            | Gauge::CpuPercent
            | Gauge::PacerLagUs
            | Gauge::CommitUs
            | Gauge::FsyncUs => {}
        }
    }
    implements!(Gauge: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _new_leader_match(it: NewLeader) {
        match it {
            NewLeader::AfterUs(a) => drop::<u64>(a),
            NewLeader::Unchanged | NewLeader::NotSeen => {}
        }
    }
    implements!(NewLeader: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
}

mod _verdict {
    use ::seedstorm_reports::verdict::{Half, HalfVerdict, Verdict, consistency_held, correctness};

    fn _half_verdict_match(it: HalfVerdict) {
        match it {
            HalfVerdict::NotRun
            | HalfVerdict::Held
            | HalfVerdict::Violated
            | HalfVerdict::HarnessFault
            | HalfVerdict::Vacuous
            | HalfVerdict::LoadMissed
            | HalfVerdict::LoadInvalid
            | HalfVerdict::LoadWorse => {}
        }
    }
    implements!(HalfVerdict: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _half_verdict_label(it: HalfVerdict) -> &'static str {
        HalfVerdict::label(it)
    }

    fn _half_literal(verdict: HalfVerdict, sentence: String) -> Half {
        Half { verdict, sentence }
    }
    implements!(Half: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _verdict_literal(simulation: Half, load: Half) -> Verdict {
        Verdict { simulation, load }
    }
    implements!(Verdict: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _verdict_of(report: &seedstorm_reports::model::Report) -> Verdict {
        Verdict::of(report)
    }
    fn _verdict_overall(it: &Verdict) -> HalfVerdict {
        Verdict::overall(it)
    }
    fn _verdict_exit_code_after(it: &Verdict, is_lost: bool) -> u8 {
        Verdict::exit_code_after(it, is_lost)
    }
    fn _verdict_exit_code(it: &Verdict) -> u8 {
        Verdict::exit_code(it)
    }

    fn _consistency_held(consistency: &seedstorm_reports::model::LoadConsistency) -> bool {
        consistency_held(consistency)
    }

    fn _correctness(load: &seedstorm_reports::model::LoadReport) -> Option<Half> {
        correctness(load)
    }
}

mod _annotations {
    use ::seedstorm_reports::annotations::lines;

    fn _lines(report: &seedstorm_reports::model::Report) -> String {
        lines(report)
    }
}

mod _bundle {
    use ::seedstorm_reports::bundle::{BundleError, DATA, PAGE, files};

    const _: &str = PAGE;

    const _: &str = DATA;

    fn _bundle_error_match(it: BundleError) {
        match it {
            BundleError::Json(a) => drop::<seedstorm_reports::json::JsonError>(a),
            BundleError::Junit(a) => drop::<seedstorm_reports::junit::JunitError>(a),
            BundleError::Sarif(a) => drop::<seedstorm_reports::json::JsonError>(a),
            _ => {}
        }
    }
    implements!(BundleError: Debug, Display, Send, Sync, std::error::Error);

    fn _files(
        report: &seedstorm_reports::model::Report,
        before: Option<&seedstorm_reports::model::Report>,
        exists: &dyn Fn(&str) -> bool,
    ) -> Result<Vec<(&'static str, Vec<u8>)>, BundleError> {
        files(report, before, exists)
    }
}

mod _csv {
    use ::seedstorm_reports::csv::{requests, seconds};

    fn _seconds(a: &[seedstorm_reports::model::LoadSecond]) -> String {
        seconds(a)
    }

    fn _requests(
        load: &seedstorm_reports::model::LoadReport,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
    ) -> String {
        requests(load, breakdowns)
    }
}

mod _hgrm {
    use ::seedstorm_reports::hgrm::{of_load, percentiles};

    fn _of_load(load: &seedstorm_reports::model::LoadReport) -> Option<String> {
        of_load(load)
    }

    fn _percentiles(latencies: &seedstorm_reports::model::LatencySummary) -> String {
        percentiles(latencies)
    }
}

mod _html {
    use ::seedstorm_reports::html::{
        history as _, journey as _, loads as _, page, page_by_request, page_with_links, recording as _,
        score as _, side_by_side as _, trend as _,
    };

    fn _page(report: &seedstorm_reports::model::Report) -> String {
        page(report)
    }

    fn _page_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
    ) -> String {
        page_by_request(report, breakdowns)
    }

    fn _page_with_links(report: &seedstorm_reports::model::Report, exists: &dyn Fn(&str) -> bool) -> String {
        page_with_links(report, exists)
    }
}

mod _json {
    use ::seedstorm_reports::json::{
        JsonError, from_bytes, from_bytes_by_request, to_bytes, to_bytes_by_request,
    };

    fn _json_error_match(it: JsonError) {
        match it {
            JsonError::Malformed(a) => drop::<serde_json::Error>(a),
            JsonError::Schema { found } => drop::<u64>(found),
        }
    }
    implements!(JsonError: Debug, Display, From<serde_json::Error>, Send, Sync, std::error::Error);

    fn _to_bytes(report: &seedstorm_reports::model::Report) -> Result<Vec<u8>, JsonError> {
        to_bytes(report)
    }

    fn _to_bytes_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
    ) -> Result<Vec<u8>, JsonError> {
        to_bytes_by_request(report, breakdowns)
    }

    fn _from_bytes_by_request(
        bytes: &[u8],
    ) -> Result<(seedstorm_reports::model::Report, Vec<seedstorm_reports::model::StepBreakdown>), JsonError>
    {
        from_bytes_by_request(bytes)
    }

    fn _from_bytes(bytes: &[u8]) -> Result<seedstorm_reports::model::Report, JsonError> {
        from_bytes(bytes)
    }
}

mod _junit {
    use ::seedstorm_reports::junit::{JunitError, to_bytes, to_bytes_by_request};

    implements!(JunitError: Debug, Display, Send, Sync, std::error::Error);

    fn _to_bytes(report: &seedstorm_reports::model::Report) -> Result<Vec<u8>, JunitError> {
        to_bytes(report)
    }

    fn _to_bytes_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
    ) -> Result<Vec<u8>, JunitError> {
        to_bytes_by_request(report, breakdowns)
    }
}

mod _markdown {
    use ::seedstorm_reports::markdown::{summary, summary_by_request};

    fn _summary(
        report: &seedstorm_reports::model::Report,
        before: Option<&seedstorm_reports::model::Report>,
    ) -> String {
        summary(report, before)
    }

    fn _summary_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
        before: Option<&seedstorm_reports::model::Report>,
    ) -> String {
        summary_by_request(report, breakdowns, before)
    }
}

mod _mutants {
    use ::seedstorm_reports::mutants::{
        ExplainedCase, MutantCampaign, MutantReport, MutantScore, ShrunkCase,
    };

    fn _mutant_report_literal(
        build: seedstorm_reports::model::BuildInfo,
        control: Option<MutantCampaign>,
        mutants: Vec<MutantScore>,
    ) -> MutantReport {
        MutantReport { build, control, mutants }
    }
    implements!(MutantReport: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _mutant_report_to_markdown(it: &MutantReport) -> String {
        MutantReport::to_markdown(it)
    }
    fn _mutant_report_lost_since<'it>(it: &'it MutantReport, before: &MutantReport) -> Vec<&'it str> {
        MutantReport::lost_since(it, before)
    }
    fn _mutant_report_sentence(it: &MutantReport) -> String {
        MutantReport::sentence(it)
    }

    fn _mutant_score_literal(
        name: String,
        bug: String,
        seen: String,
        judge: String,
        scenario: String,
        missing: Option<String>,
        campaigns: Vec<MutantCampaign>,
    ) -> MutantScore {
        MutantScore { name, bug, seen, judge, scenario, missing, campaigns }
    }
    implements!(MutantScore: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _mutant_score_is_found(it: &MutantScore) -> bool {
        MutantScore::is_found(it)
    }
    fn _mutant_score_seeds(it: &MutantScore, strategy: &str) -> Option<[f64; 3]> {
        MutantScore::seeds(it, strategy)
    }
    fn _mutant_score_core_seconds(it: &MutantScore, strategy: &str) -> Option<[f64; 3]> {
        MutantScore::core_seconds(it, strategy)
    }
    fn _mutant_score_shrunk(it: &MutantScore) -> Option<ShrunkCase> {
        MutantScore::shrunk(it)
    }
    fn _mutant_score_found_by(it: &MutantScore) -> Vec<&str> {
        MutantScore::found_by(it)
    }

    fn _mutant_campaign_literal(
        strategy: String,
        first_seed: u64,
        seeds: u64,
        core_seconds: f64,
        found_by: Option<String>,
        evidence: String,
        shrunk: Option<ShrunkCase>,
        explained: Option<ExplainedCase>,
        mistaken_for: std::collections::BTreeSet<String>,
    ) -> MutantCampaign {
        MutantCampaign {
            strategy,
            first_seed,
            seeds,
            core_seconds,
            found_by,
            evidence,
            shrunk,
            explained,
            mistaken_for,
        }
    }
    implements!(MutantCampaign: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _explained_case_literal(
        decided_by: Option<String>,
        too_late_seconds: Option<f64>,
        signs: u64,
        wall_seconds: f64,
    ) -> ExplainedCase {
        ExplainedCase { decided_by, too_late_seconds, signs, wall_seconds }
    }
    implements!(ExplainedCase: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _shrunk_case_literal(faults_before: u64, faults: u64, lines: u64) -> ShrunkCase {
        ShrunkCase { faults_before, faults, lines }
    }
    implements!(ShrunkCase: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _shrunk_case_of(faults_before: u64, faults: u64, text: &str) -> ShrunkCase {
        ShrunkCase::of(faults_before, faults, text)
    }
}

mod _recording {
    use ::seedstorm_reports::recording::{
        Event, MessageKind, MomentKind, OUTPUT, OperationKind, Recording, ReplicaState, What,
    };

    fn _recording_literal(
        machines: Vec<String>,
        events: Vec<Event>,
        turning_points: Vec<(u64, String)>,
    ) -> Recording {
        Recording { machines, events, turning_points }
    }
    implements!(Recording: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _event_literal(at_ns: u64, machine: usize, what: What) -> Event {
        Event { at_ns, machine, what }
    }
    implements!(Event: Clone, Debug, Eq, PartialEq, Send, Sync);

    fn _what_match(it: What) {
        match it {
            What::Message { kind, to, arrives_ns, bytes } => {
                drop::<(MessageKind, usize, Option<u64>, u64)>((kind, to, arrives_ns, bytes))
            }
            What::Replica { group, state } => drop::<(u64, ReplicaState)>((group, state)),
            What::Operation { kind, ends_ns, text } => {
                drop::<(OperationKind, Option<u64>, String)>((kind, ends_ns, text))
            }
            What::Moment { kind, text } => drop::<(MomentKind, String)>((kind, text)),
        }
    }
    implements!(What: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _what_output(it: &What) -> Option<&str> {
        What::output(it)
    }

    fn _message_kind_match(it: MessageKind) {
        match it {
            MessageKind::Data | MessageKind::Connect | MessageKind::Close | MessageKind::Datagram => {}
        }
    }
    implements!(MessageKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _replica_state_literal(term: u64, last: u64, commit: u64, applied: u64) -> ReplicaState {
        ReplicaState { term, last, commit, applied }
    }
    implements!(ReplicaState: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _operation_kind_match(it: OperationKind) {
        match it {
            OperationKind::WriteOk
            | OperationKind::ReadOk
            | OperationKind::Rejected
            | OperationKind::Unknown => {}
        }
    }
    implements!(OperationKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _moment_kind_match(it: MomentKind) {
        match it {
            MomentKind::Write
            | MomentKind::Sync
            | MomentKind::DiskError
            | MomentKind::Mark
            | MomentKind::Buggify
            | MomentKind::BrokenLaw
            | MomentKind::Process
            | MomentKind::Connection => {}
        }
    }
    implements!(MomentKind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    const _: &str = OUTPUT;
}

mod _sarif {
    use ::seedstorm_reports::sarif::{to_bytes, to_bytes_by_request};

    fn _to_bytes(
        report: &seedstorm_reports::model::Report,
    ) -> Result<Vec<u8>, seedstorm_reports::json::JsonError> {
        to_bytes(report)
    }

    fn _to_bytes_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
        source: Option<&str>,
    ) -> Result<Vec<u8>, seedstorm_reports::json::JsonError> {
        to_bytes_by_request(report, breakdowns, source)
    }
}

mod _terminal {
    use ::seedstorm_reports::terminal::{DUE, Options, faults_beside, screen, screen_by_request};

    fn _faults_beside(
        simulated: &[seedstorm_reports::model::LoadFault],
        real: &[seedstorm_reports::model::LoadFault],
    ) -> String {
        faults_beside(simulated, real)
    }

    const _: &str = DUE;

    fn _options_literal(colour: bool, page: Option<String>) -> Options {
        Options { colour, page }
    }
    implements!(Options: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _screen(report: &seedstorm_reports::model::Report, options: &Options) -> String {
        screen(report, options)
    }

    fn _screen_by_request(
        report: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
        options: &Options,
    ) -> String {
        screen_by_request(report, breakdowns, options)
    }
}

mod _cycle {
    use ::seedstorm_reports::cycle::{Link, text};

    fn _link_literal<'a>(id: u64, transaction: &'a str, dependency: &'a str, reason: &'a str) -> Link<'a> {
        Link { id, transaction, dependency, reason }
    }
    fn _link_text<'a>(it: &Link<'a>) -> String {
        Link::text(it)
    }

    fn _text(cycle: &[Link<'_>]) -> String {
        text(cycle)
    }
}

mod _extremes {
    use ::seedstorm_reports::extremes::{Extremes, Outage};
}

mod _histograms {
    use ::seedstorm_reports::histograms::ExactLatencies;

    fn _exact_latencies_literal(
        intended: String,
        service: String,
        queue: String,
        first_byte: String,
        pacer_lag: String,
    ) -> ExactLatencies {
        ExactLatencies { intended, service, queue, first_byte, pacer_lag }
    }
    implements!(ExactLatencies: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
}

mod _journey {
    use ::seedstorm_reports::journey::{Stage, text};

    fn _stage_literal(name: String, what: String, load: seedstorm_reports::model::LoadReport) -> Stage {
        Stage { name, what, load }
    }
    implements!(Stage: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _text(stages: &[Stage]) -> String {
        text(stages)
    }
}

mod _shards {
    use ::seedstorm_reports::shards::{KEPT_SEEDS, MergeError, Shard, merge};

    const _: usize = KEPT_SEEDS;

    implements!(MergeError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    fn _merge(
        reports: Vec<(String, seedstorm_reports::model::Report)>,
        kept: usize,
    ) -> Result<seedstorm_reports::model::Report, MergeError> {
        merge(reports, kept)
    }
}

mod _trend {
    use ::seedstorm_reports::trend::{CaseState, INVARIANT, KnownCase, PastCampaign, Trend, kind_of_failure};

    const _: &str = INVARIANT;

    fn _trend_literal(
        scenario: String,
        next_seed: u64,
        campaigns: Vec<PastCampaign>,
        cases: Vec<KnownCase>,
    ) -> Trend {
        Trend { scenario, next_seed, campaigns, cases }
    }
    implements!(Trend: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _trend_to_bisect(it: &Trend) -> Vec<(usize, String)> {
        Trend::to_bisect(it)
    }
    fn _trend_add<'a>(
        it: &mut Trend,
        report: &'a seedstorm_reports::model::Report,
    ) -> Vec<(KnownCase, &'a seedstorm_reports::model::SeedResult)> {
        Trend::add(it, report)
    }

    fn _past_campaign_literal(
        build: seedstorm_reports::model::BuildInfo,
        started_at: String,
        first_seed: u64,
        seeds: u64,
        violated: u64,
        harness_faults: u64,
        seconds: f64,
        score: Option<seedstorm_reports::model::DetectionScore>,
    ) -> PastCampaign {
        PastCampaign { build, started_at, first_seed, seeds, violated, harness_faults, seconds, score }
    }
    implements!(PastCampaign: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _known_case_literal(
        file: String,
        seed: u64,
        reason: String,
        found: String,
        state: CaseState,
        since: String,
        bisection: Option<seedstorm_reports::bisection::Bisection>,
    ) -> KnownCase {
        KnownCase { file, seed, reason, found, state, since, bisection }
    }
    implements!(KnownCase: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    fn _known_case_judge(it: &KnownCase) -> &str {
        KnownCase::judge(it)
    }
    fn _known_case_ran(
        it: &mut KnownCase,
        result: &seedstorm_reports::model::SeedResult,
        commit: &str,
    ) -> Option<String> {
        KnownCase::ran(it, result, commit)
    }
    fn _known_case_became(it: &mut KnownCase, state: CaseState, commit: &str) -> Option<String> {
        KnownCase::became(it, state, commit)
    }

    fn _case_state_match(it: CaseState) {
        match it {
            CaseState::Fails | CaseState::Fixed | CaseState::Outdated => {}
        }
    }
    implements!(CaseState: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);

    fn _kind_of_failure(reason: &str) -> String {
        kind_of_failure(reason)
    }
}

mod _window {
    use ::seedstorm_reports::window::text;

    fn _text(window: &[seedstorm_reports::model::WindowOperation]) -> String {
        text(window)
    }
}

mod _html_history {
    use ::seedstorm_reports::html::history::{Anomaly, page};

    fn _anomaly_literal<'a>(
        kind: &'a str,
        explanation: String,
        cycle: Vec<seedstorm_reports::cycle::Link<'a>>,
    ) -> Anomaly<'a> {
        Anomaly { kind, explanation, cycle }
    }

    fn _page(
        name: &str,
        verdict: seedstorm_reports::verdict::HalfVerdict,
        summary: &str,
        notes: &[String],
        anomalies: &[Anomaly<'_>],
    ) -> String {
        page(name, verdict, summary, notes, anomalies)
    }
}

mod _html_journey {
    use ::seedstorm_reports::html::journey::page;

    fn _page(title: &str, stages: &[seedstorm_reports::journey::Stage]) -> String {
        page(title, stages)
    }
}

mod _html_loads {
    use ::seedstorm_reports::html::loads::page;

    fn _page(reports: &[seedstorm_reports::model::Report]) -> String {
        page(reports)
    }
}

mod _html_recording {
    use ::seedstorm_reports::html::recording::page;

    fn _page(
        seed: &seedstorm_reports::model::SeedResult,
        recording: &seedstorm_reports::recording::Recording,
    ) -> String {
        page(seed, recording)
    }
}

mod _html_score {
    use ::seedstorm_reports::html::score::page;

    fn _page(report: &seedstorm_reports::mutants::MutantReport) -> String {
        page(report)
    }
}

mod _html_side_by_side {
    use ::seedstorm_reports::html::side_by_side::{page, page_by_request};

    fn _page(
        title: &str,
        judged: &seedstorm_reports::model::Judged,
        faults: &[seedstorm_reports::model::LoadFault],
        real: &seedstorm_reports::model::Report,
    ) -> String {
        page(title, judged, faults, real)
    }

    fn _page_by_request(
        title: &str,
        judged: &seedstorm_reports::model::Judged,
        faults: &[seedstorm_reports::model::LoadFault],
        real: &seedstorm_reports::model::Report,
        breakdowns: &[seedstorm_reports::model::StepBreakdown],
    ) -> String {
        page_by_request(title, judged, faults, real, breakdowns)
    }
}

mod _html_trend {
    use ::seedstorm_reports::html::trend::page;

    fn _page(trend: &seedstorm_reports::trend::Trend) -> String {
        page(trend)
    }
}
