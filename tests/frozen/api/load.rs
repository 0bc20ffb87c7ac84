//! The public items of `seedstorm_load`.

mod _root {
    use ::seedstorm_load::{
        ActiveFault, Arrival, Bars, CancelToken, Driver, FaultLog, GooseScenarios, Hooks, LoadError, Options,
        Progress, Request, ScenarioBuilder, ScenarioSource, Silent, SingleRequest, Slo, Started, User,
        Workload, cli as _, connection as _, data as _, free_address, import as _, latency as _,
        notation as _, os as _, progress as _, run, run_by_request, run_with_hooks, schedule as _, shim as _,
        simulated_impacts, step as _, time_elections,
    };

    fn _load_error_match(it: LoadError) {
        match it {
            LoadError::Option { option, reason } => drop::<(&'static str, String)>((option, reason)),
            LoadError::Scenario(a) => drop::<String>(a),
            LoadError::Start { what, source } => drop::<(&'static str, std::io::Error)>((what, source)),
            LoadError::Goose(a) => drop::<String>(a),
            LoadError::NotReady { ready, users, seconds } => {
                drop::<(usize, usize, u64)>((ready, users, seconds))
            }
            LoadError::Nodes(a) => drop::<String>(a),
            LoadError::Cluster(a) => drop::<String>(a),
            LoadError::Pacer => {}
        }
    }
    implements!(LoadError: Debug, Display, Send, Sync, std::error::Error);

    implements!(ActiveFault: Debug, Send, Sync);
    fn _active_fault_ended_at(it: ActiveFault, at: std::time::Instant) {
        ActiveFault::ended_at(it, at)
    }

    implements!(FaultLog: Clone, Debug, Default, Send, Sync);
    fn _fault_log_begin(it: &FaultLog, kind: &str, nodes: Vec<String>) -> ActiveFault {
        FaultLog::begin(it, kind, nodes)
    }

    fn _free_address() -> std::io::Result<String> {
        free_address()
    }

    fn _simulated_impacts(
        a: &seedstorm_reports::model::Timeline,
    ) -> Vec<seedstorm_reports::model::LoadFault> {
        simulated_impacts(a)
    }

    fn _time_elections(
        faults: &mut [seedstorm_reports::model::LoadFault],
        leaderships: &[seedstorm_reports::model::Leadership],
    ) {
        time_elections(faults, leaderships)
    }

    implements!(Bars: Debug, Default, Progress, Send, Sync);
    fn _bars_new() -> Bars {
        Bars::new()
    }

    struct LeastProgress;
    impl Progress for LeastProgress {}
    struct WholeProgress;
    impl Progress for WholeProgress {
        fn step_started(&self, _: usize, _: usize, _: f64, _: std::time::Duration) {
            unreachable!()
        }
        fn second(&self, _: &seedstorm_load::progress::Interval<'_>) {
            unreachable!()
        }
        fn step_done(&self, _: &seedstorm_reports::model::LoadStep) {
            unreachable!()
        }
        fn note(&self, _: &str) {
            unreachable!()
        }
    }
    fn _progress_object(_: &dyn Progress) {}

    fn _silent_literal() -> Silent {
        Silent
    }
    implements!(Silent: Clone, Copy, Debug, Default, Progress, Send, Sync);

    fn _arrival_number<'a>(it: &Arrival<'a>) -> u64 {
        Arrival::number(it)
    }
    fn _arrival_record<'a>(
        it: &mut Arrival<'a>,
        request: &str,
        time: std::ops::Range<std::time::Instant>,
        result: Result<(), seedstorm_load::connection::Failure>,
        reason: Option<&str>,
    ) {
        Arrival::record(it, request, time, result, reason)
    }
    async fn _arrival_think<'a>(it: &Arrival<'a>, time: std::time::Duration) -> bool {
        Arrival::think(it, time).await
    }

    #[derive(Debug)]
    struct LeastDriver;
    impl Driver for LeastDriver {
        fn user(&self, _: usize) -> Box<dyn User> {
            unreachable!()
        }
    }
    #[derive(Debug)]
    struct WholeDriver;
    impl Driver for WholeDriver {
        fn user(&self, _: usize) -> Box<dyn User> {
            unreachable!()
        }
        fn is_write(&self, _: &str) -> bool {
            unreachable!()
        }
        fn longest_arrival(&self, _: std::time::Duration) -> std::time::Duration {
            unreachable!()
        }
    }
    fn _driver_object(_: &dyn Driver) {}

    implements!(Slo: Clone, Debug, Default, Display, PartialEq, Send, Sync, std::str::FromStr);
    fn _slo_limits_errors(it: &Slo) -> bool {
        Slo::limits_errors(it)
    }
    fn _slo_breaches(
        it: &Slo,
        offered: u64,
        ok: u64,
        intended: &seedstorm_reports::model::LatencySummary,
    ) -> Vec<String> {
        Slo::breaches(it, offered, ok, intended)
    }

    struct LeastUser;
    impl User for LeastUser {
        fn serve<'a>(&'a mut self, _: &'a mut Arrival<'_>) -> futures::future::BoxFuture<'a, ()> {
            unreachable!()
        }
    }
    struct WholeUser;
    impl User for WholeUser {
        fn serve<'a>(&'a mut self, _: &'a mut Arrival<'_>) -> futures::future::BoxFuture<'a, ()> {
            unreachable!()
        }
        fn finish(&mut self) -> futures::future::BoxFuture<'_, ()> {
            unreachable!()
        }
    }
    fn _user_object(_: &dyn User) {}

    fn _options_fields(it: Options) {
        let _: Vec<String> = it.targets;
        let _: Option<String> = it.name;
        let _: bool = it.http2;
        let _: bool = it.insecure;
        let _: seedstorm_load::connection::ClientOptions = it.client;
        let _: Workload = it.workload;
        let _: http::HeaderMap = it.headers;
        let _: bool = it.follow_redirects;
        let _: Option<String> = it.token;
        let _: Option<String> = it.default_token;
        let _: Option<usize> = it.concurrency;
        let _: f64 = it.rps;
        let _: bool = it.ladder;
        let _: f64 = it.first_rps;
        let _: bool = it.knee;
        let _: bool = it.coarse;
        let _: Option<seedstorm_load::schedule::Pattern> = it.schedule;
        let _: f64 = it.step_seconds;
        let _: f64 = it.settle_seconds;
        let _: u64 = it.seed;
        let _: Slo = it.slo;
        let _: bool = it.abort_on_breach;
        let _: f64 = it.request_timeout_seconds;
        let _: Option<usize> = it.users;
        let _: Option<seedstorm_reports::model::Shard> = it.shard;
        let _: Option<std::time::SystemTime> = it.start_at;
        let _: Option<std::path::PathBuf> = it.goose_report;
        let _: CancelToken = it.cancel;
    }
    implements!(Options: Clone, Debug, Default, Send, Sync);
    fn _options_check(it: &Options) -> Result<(), LoadError> {
        Options::check(it)
    }

    struct LeastHooks;
    impl Hooks for LeastHooks {}
    struct WholeHooks;
    impl Hooks for WholeHooks {
        fn injects_faults(&self) -> bool {
            unreachable!()
        }
        fn begin(&mut self, _: &Started) -> Result<(), LoadError> {
            unreachable!()
        }
        fn target_cpus(&self) -> Option<f64> {
            unreachable!()
        }
        fn end(&mut self, _: bool) -> Result<(), LoadError> {
            unreachable!()
        }
        fn partition(&self, _: &str) -> u64 {
            unreachable!()
        }
        fn check(&mut self) -> (seedstorm_reports::model::Judged, Option<String>) {
            unreachable!()
        }
    }
    fn _hooks_object(_: &dyn Hooks) {}

    fn _started_fields(it: Started) {
        let _: std::time::Instant = it.begin;
        let _: String = it.id;
        let _: FaultLog = it.faults;
    }
    implements!(Started: Clone, Debug, Send, Sync);
    fn _started_record(it: &Started, add: impl FnOnce(&mut seedstorm_reports::model::LoadDetail)) {
        Started::record(it, add)
    }

    fn _run(
        options: &Options,
        progress: &dyn Progress,
    ) -> Result<seedstorm_reports::model::LoadReport, LoadError> {
        run(options, progress)
    }

    fn _run_by_request(
        options: &Options,
        progress: &dyn Progress,
    ) -> Result<seedstorm_reports::model::LoadResults, LoadError> {
        run_by_request(options, progress)
    }

    fn _run_with_hooks(
        options: &Options,
        progress: &dyn Progress,
        hooks: &mut dyn Hooks,
    ) -> Result<seedstorm_reports::model::LoadResults, LoadError> {
        run_with_hooks(options, progress, hooks)
    }

    implements!(Request: Clone, Debug, Send, Sync);
    fn _request_new(path: &str) -> Request {
        Request::new(path)
    }
    fn _request_method(it: Request, method: &str) -> Request {
        Request::method(it, method)
    }
    fn _request_header(it: Request, name: &str, value: &str) -> Request {
        Request::header(it, name, value)
    }
    fn _request_body(it: Request, body: &str) -> Request {
        Request::body(it, body)
    }
    fn _request_form(it: Request, name: &str, value: &str) -> Request {
        Request::form(it, name, value)
    }
    fn _request_follow_redirects(it: Request, follows: bool) -> Request {
        Request::follow_redirects(it, follows)
    }
    fn _request_once(it: Request) -> Request {
        Request::once(it)
    }
    fn _request_slo(it: Request, limits: &str) -> Request {
        Request::slo(it, limits)
    }
    fn _request_weight(it: Request, weight: u32) -> Request {
        Request::weight(it, weight)
    }
    fn _request_repeat(it: Request, times: u32) -> Request {
        Request::repeat(it, times)
    }
    fn _request_think(it: Request, time: std::time::Duration) -> Request {
        Request::think(it, time)
    }
    fn _request_status(it: Request, statuses: &[u16]) -> Request {
        Request::status(it, statuses)
    }
    fn _request_contains(it: Request, text: &str) -> Request {
        Request::contains(it, text)
    }
    fn _request_json(it: Request, pointer: &str, value: impl Into<serde_json::Value>) -> Request {
        Request::json(it, pointer, value)
    }
    fn _request_extract(it: Request, name: &str, pointer: &str) -> Request {
        Request::extract(it, name, pointer)
    }
    fn _request_extract_header(it: Request, name: &str, header: &str) -> Request {
        Request::extract_header(it, name, header)
    }
    fn _request_extract_pattern(it: Request, name: &str, pattern: &str) -> Request {
        Request::extract_pattern(it, name, pattern)
    }
    fn _request_name(it: Request, name: &str) -> Request {
        Request::name(it, name)
    }
    fn _request_count(it: Request, pointer: &str) -> Request {
        Request::count(it, pointer)
    }
    fn _request_missing(it: Request, number: u32) -> Request {
        Request::missing(it, number)
    }
    fn _request_writes(it: Request, name: &str, adds: u32) -> Request {
        Request::writes(it, name, adds)
    }

    implements!(ScenarioBuilder: Clone, Debug, Default, Send, Sync);
    fn _scenario_builder_header(it: ScenarioBuilder, name: &str, value: &str) -> ScenarioBuilder {
        ScenarioBuilder::header(it, name, value)
    }
    fn _scenario_builder_value(it: ScenarioBuilder, name: &str, template: &str) -> ScenarioBuilder {
        ScenarioBuilder::value(it, name, template)
    }
    fn _scenario_builder_setup(it: ScenarioBuilder, request: Request) -> ScenarioBuilder {
        ScenarioBuilder::setup(it, request)
    }
    fn _scenario_builder_request(it: ScenarioBuilder, request: Request) -> ScenarioBuilder {
        ScenarioBuilder::request(it, request)
    }
    fn _scenario_builder_flow(
        it: ScenarioBuilder,
        weight: u32,
        steps: impl IntoIterator<Item = Request>,
    ) -> ScenarioBuilder {
        ScenarioBuilder::flow(it, weight, steps)
    }
    fn _scenario_builder_data(it: ScenarioBuilder, file: &str) -> ScenarioBuilder {
        ScenarioBuilder::data(it, file)
    }
    fn _scenario_builder_verify(it: ScenarioBuilder, request: Request) -> ScenarioBuilder {
        ScenarioBuilder::verify(it, request)
    }
    fn _scenario_builder_teardown(it: ScenarioBuilder, request: Request) -> ScenarioBuilder {
        ScenarioBuilder::teardown(it, request)
    }
    fn _scenario_builder_build(it: ScenarioBuilder) -> Result<ScenarioSource, LoadError> {
        ScenarioBuilder::build(it)
    }

    fn _scenario_source_fields(it: ScenarioSource) {
        let _: std::num::NonZeroU32 = it.weight;
    }
    implements!(ScenarioSource: Clone, Debug, Display, Eq, From<std::path::PathBuf>, PartialEq, Send, Sync, std::str::FromStr);
    fn _scenario_source_preview(it: &ScenarioSource) -> Result<String, LoadError> {
        ScenarioSource::preview(it)
    }
    fn _scenario_source_path(it: &ScenarioSource) -> Option<&std::path::Path> {
        ScenarioSource::path(it)
    }

    fn _goose_scenarios_literal(a: Vec<goose::goose::Scenario>) -> GooseScenarios {
        GooseScenarios(a)
    }
    implements!(GooseScenarios: Clone, Debug, Send, Sync);

    fn _single_request_literal(method: http::Method, path: String, body: Option<Vec<u8>>) -> SingleRequest {
        SingleRequest { method, path, body }
    }
    implements!(SingleRequest: Clone, Debug, Default, Send, Sync);

    fn _workload_match(it: Workload) {
        match it {
            Workload::Request(a) => drop::<SingleRequest>(a),
            Workload::Scenarios(a) => drop::<Vec<ScenarioSource>>(a),
            Workload::Metrics { series } => drop::<usize>(series),
            Workload::Goose(a) => drop::<GooseScenarios>(a),
            Workload::Driver(a) => drop::<std::sync::Arc<dyn Driver>>(a),
            _ => {}
        }
    }
    implements!(Workload: Clone, Debug, Default, Send, Sync);
}

mod _cli {
    use ::seedstorm_load::cli::{
        LOAD_EXAMPLES, LoadCommand, MergeCommand, Reporting, ScenarioCommand, Simulated, goose_main,
        merge_reports, parse_seconds, parse_shard, read_report, write_file,
    };

    const _: &str = LOAD_EXAMPLES;

    implements!(LoadCommand: Clone, Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _load_command_run(it: &LoadCommand) -> anyhow::Result<u8> {
        LoadCommand::run(it)
    }
    fn _load_command_run_goose(
        it: &LoadCommand,
        scenarios: Vec<goose::goose::Scenario>,
    ) -> anyhow::Result<u8> {
        LoadCommand::run_goose(it, scenarios)
    }
    fn _load_command_target(it: &LoadCommand) -> Option<&str> {
        LoadCommand::target(it)
    }
    fn _load_command_has_rate(it: &LoadCommand) -> bool {
        LoadCommand::has_rate(it)
    }
    fn _load_command_pacing(it: &LoadCommand) -> anyhow::Result<seedstorm_load::Options> {
        LoadCommand::pacing(it)
    }
    fn _load_command_options(it: &LoadCommand) -> anyhow::Result<seedstorm_load::Options> {
        LoadCommand::options(it)
    }
    fn _load_command_reporting(it: &LoadCommand) -> Reporting {
        LoadCommand::reporting(it)
    }

    fn _goose_main(scenarios: Vec<goose::goose::Scenario>) -> std::process::ExitCode {
        goose_main(scenarios)
    }

    fn _read_report(path: &std::path::Path) -> anyhow::Result<seedstorm_reports::model::Report> {
        read_report(path)
    }

    fn _write_file(path: &std::path::Path, bytes: &[u8]) -> anyhow::Result<()> {
        write_file(path, bytes)
    }

    implements!(Reporting: Clone, Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _reporting_slo(it: &Reporting) -> seedstorm_load::Slo {
        Reporting::slo(it)
    }
    fn _reporting_with_source(it: &Reporting, file: Option<&std::path::Path>) -> Reporting {
        Reporting::with_source(it, file)
    }
    fn _reporting_beside(it: &Reporting, simulated: Simulated) -> Reporting {
        Reporting::beside(it, simulated)
    }
    fn _reporting_run<R: Into<seedstorm_reports::model::LoadResults>>(
        it: &Reporting,
        cancel: &seedstorm_console::CancelToken,
        features: &[&str],
        drive: impl Fn(&dyn seedstorm_load::Progress) -> Result<R, seedstorm_load::LoadError>,
    ) -> anyhow::Result<u8> {
        Reporting::run::<R>(it, cancel, features, drive)
    }

    implements!(ScenarioCommand: Clone, Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _scenario_command_run(it: &ScenarioCommand, load: &str) -> anyhow::Result<u8> {
        ScenarioCommand::run(it, load)
    }
    fn _scenario_command_draft(
        it: &ScenarioCommand,
    ) -> anyhow::Result<Option<seedstorm_load::import::Draft>> {
        ScenarioCommand::draft(it)
    }

    implements!(MergeCommand: Clone, Debug, Send, Sync, clap::Args, clap::FromArgMatches);
    fn _merge_command_run(it: &MergeCommand) -> anyhow::Result<u8> {
        MergeCommand::run(it)
    }

    fn _merge_reports(files: &[std::path::PathBuf], out: &std::path::Path) -> anyhow::Result<u8> {
        merge_reports(files, out)
    }

    fn _simulated_literal(
        title: String,
        judged: seedstorm_reports::model::Judged,
        faults: Vec<seedstorm_reports::model::LoadFault>,
    ) -> Simulated {
        Simulated { title, judged, faults }
    }
    implements!(Simulated: Clone, Debug, Send, Sync);

    fn _parse_seconds(text: &str) -> Result<f64, humantime::DurationError> {
        parse_seconds(text)
    }

    fn _parse_shard(text: &str) -> Result<seedstorm_reports::model::Shard, String> {
        parse_shard(text)
    }
}

mod _connection {
    use ::seedstorm_load::connection::{
        Address, Answer, Client, ClientOptions, Connections, Failure, Origin, Protocol, SCHEMES, Target,
        Wire, prepare, reach,
    };

    fn _address_literal(target: Target, base: String, host: String) -> Address {
        Address { target, base, host }
    }
    implements!(Address: Clone, Debug, Send, Sync);
    fn _address_all(urls: &[url::Url], wire: Wire) -> Result<Vec<Address>, seedstorm_load::LoadError> {
        Address::all(urls, wire)
    }
    fn _address_new(number: usize, url: &url::Url, wire: Wire) -> Result<Address, seedstorm_load::LoadError> {
        Address::new(number, url, wire)
    }

    implements!(Origin: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _protocol_match(it: Protocol) {
        match it {
            Protocol::Http | Protocol::WebSocket | Protocol::Grpc => {}
            _ => {}
        }
    }
    implements!(Protocol: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    const _: [&str; 6] = SCHEMES;

    fn _target_literal(
        number: usize,
        host: String,
        port: u16,
        wire: Wire,
        protocol: Protocol,
        origin: Origin,
    ) -> Target {
        Target { number, host, port, wire, protocol, origin }
    }
    implements!(Target: Clone, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _wire_literal(tls: bool, http2: bool, insecure: bool) -> Wire {
        Wire { tls, http2, insecure }
    }
    implements!(Wire: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync);

    fn _answer_fields(it: Answer) {
        let _: u16 = it.status;
        let _: Vec<u8> = it.body;
    }
    implements!(Answer: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _answer_new(status: u16, body: impl Into<Vec<u8>>) -> Answer {
        Answer::new(status, body)
    }
    fn _answer_with_header(it: Answer, name: &str, value: &str) -> Answer {
        Answer::with_header(it, name, value)
    }
    fn _answer_headers<'a>(it: &'a Answer, name: &'a str) -> impl Iterator<Item = &'a [u8]> {
        Answer::headers(it, name)
    }
    fn _answer_decoded(it: &Answer) -> Result<std::borrow::Cow<'_, [u8]>, Failure> {
        Answer::decoded(it)
    }

    implements!(Client: Debug, Send, Sync);
    fn _client_new(wire: Wire, options: &ClientOptions) -> Result<Client, seedstorm_load::LoadError> {
        Client::new(wire, options)
    }
    fn _client_address(it: &Client, url: &url::Url) -> Result<Address, seedstorm_load::LoadError> {
        Client::address(it, url)
    }

    fn _client_options_fields(it: ClientOptions) {
        let _: Option<std::path::PathBuf> = it.cacert;
        let _: Option<std::path::PathBuf> = it.cert;
        let _: Option<std::path::PathBuf> = it.key;
        let _: Option<usize> = it.streams;
        let _: Option<std::path::PathBuf> = it.protoset;
    }
    implements!(ClientOptions: Clone, Debug, Default, Send, Sync, clap::Args, clap::FromArgMatches);

    fn _failure_match(it: Failure) {
        match it {
            Failure::Status(a) => drop::<u16>(a),
            Failure::NotLeader(a) => drop::<u16>(a),
            Failure::Grpc(a) => drop::<u8>(a),
            Failure::Connect
            | Failure::Handshake
            | Failure::Timeout
            | Failure::Transport
            | Failure::TooLong
            | Failure::Body
            | Failure::Unexpected
            | Failure::Shed
            | Failure::NeverSent
            | Failure::Unanswered
            | Failure::OutOfSockets
            | Failure::Declined
            | Failure::Unknown
            | Failure::Undecodable
            | Failure::Invalid => {}
            _ => {}
        }
    }
    implements!(Failure: Clone, Copy, Debug, Display, Eq, Ord, PartialEq, PartialOrd, Send, Sync);

    async fn _reach(target: &Target) -> Result<(), String> {
        reach(target).await
    }

    async fn _prepare(target: &Target, head: &[u8], timeout: std::time::Duration) -> Result<(), String> {
        prepare(target, head, timeout).await
    }

    implements!(Connections: Send, Sync);
    fn _connections_new(request_timeout: std::time::Duration) -> Connections {
        Connections::new(request_timeout)
    }
    fn _connections_reason(it: &Connections) -> Option<&str> {
        Connections::reason(it)
    }
    async fn _connections_ask(
        it: &mut Connections,
        target: &Target,
        request: &[u8],
        now: std::time::Instant,
    ) -> Result<Answer, Failure> {
        Connections::ask(it, target, request, now).await
    }
}

mod _data {
    use ::seedstorm_load::data::{Cause, DataError, Layout, MAX_BYTES, MAX_CELLS, MAX_COLUMNS, Table};

    fn _cause_match(it: Cause) {
        match it {
            Cause::Unreadable(a) => drop::<String>(a),
            Cause::NotText(a) => drop::<&'static str>(a),
            Cause::TooLarge { limit, unit } => drop::<(usize, &'static str)>((limit, unit)),
            Cause::TwoDelimiters(a, b) => drop::<(char, char)>((a, b)),
            Cause::TwoHeaders { if_header, if_title } => drop::<(usize, usize)>((if_header, if_title)),
            Cause::Ragged { found, expected, delimiter } => {
                drop::<(usize, usize, char)>((found, expected, delimiter))
            }
            Cause::DuplicateColumn(a, b) => drop::<(usize, usize)>((a, b)),
            Cause::UnnamedColumn(a) => drop::<usize>(a),
            Cause::Json(a) => drop::<String>(a),
            Cause::BadKey(a) => drop::<usize>(a),
            Cause::Encoding
            | Cause::NoRows
            | Cause::OpenQuote
            | Cause::TextAfterQuote
            | Cause::BadDelimiter
            | Cause::BadColumns
            | Cause::NotCsv
            | Cause::NotAnObject => {}
            _ => {}
        }
    }
    implements!(Cause: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    fn _data_error_literal(file: Option<std::path::PathBuf>, line: Option<usize>, cause: Cause) -> DataError {
        DataError { file, line, cause }
    }
    implements!(DataError: Clone, Debug, Display, Eq, From<Cause>, PartialEq, Send, Sync, std::error::Error);

    const _: usize = MAX_BYTES;

    const _: usize = MAX_CELLS;

    const _: usize = MAX_COLUMNS;

    fn _table_literal(columns: Vec<String>, rows: Vec<Vec<String>>) -> Table {
        Table { columns, rows }
    }
    implements!(Table: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _table_read(path: &std::path::Path, layout: &Layout) -> Result<Table, DataError> {
        Table::read(path, layout)
    }
    fn _table_parse(bytes: &[u8], layout: &Layout) -> Result<Table, DataError> {
        Table::parse(bytes, layout)
    }

    fn _layout_literal(delimiter: Option<char>, columns: Option<Vec<String>>, skip: Option<usize>) -> Layout {
        Layout { delimiter, columns, skip }
    }
    implements!(Layout: Clone, Debug, Default, Eq, PartialEq, Send, Sync);
}

mod _import {
    use ::seedstorm_load::import::{Draft, ImportError, Selection, from_curl, from_har, from_openapi};

    fn _from_curl(text: &str, selection: &Selection) -> Result<Draft, ImportError> {
        from_curl(text, selection)
    }

    implements!(Draft: Debug, Default, Send, Sync);
    fn _draft_requests(it: &Draft) -> usize {
        Draft::requests(it)
    }
    fn _draft_variables(it: &Draft) -> impl Iterator<Item = &str> {
        Draft::variables(it)
    }
    fn _draft_left_out(it: &Draft) -> &[String] {
        Draft::left_out(it)
    }
    fn _draft_to_toml(it: &Draft, command: &str) -> String {
        Draft::to_toml(it, command)
    }

    fn _import_error_match(it: ImportError) {
        match it {
            ImportError::Document(a) => drop::<seedstorm_openapi::Error>(a),
            ImportError::Invalid(a) => drop::<String>(a),
            ImportError::Empty(a) => drop::<Vec<String>>(a),
            _ => {}
        }
    }
    implements!(ImportError: Debug, Display, Eq, From<seedstorm_openapi::Error>, PartialEq, Send, Sync, std::error::Error);

    fn _from_har(text: &str, selection: &Selection) -> Result<Draft, ImportError> {
        from_har(text, selection)
    }

    fn _from_openapi(
        text: &str,
        read: &mut dyn FnMut(&str) -> Result<String, String>,
    ) -> Result<Draft, ImportError> {
        from_openapi(text, read)
    }

    fn _selection_fields(it: Selection) {
        let _: Vec<String> = it.hosts;
        let _: bool = it.assets;
    }
    implements!(Selection: Clone, Debug, Default, Send, Sync, clap::Args, clap::FromArgMatches);
}

mod _os {
    use ::seedstorm_load::os::{clock_ticks, cpus, raise_open_files, worker_threads};

    fn _raise_open_files() -> Option<u64> {
        raise_open_files()
    }

    fn _clock_ticks() -> Option<f64> {
        clock_ticks()
    }

    fn _cpus() -> usize {
        cpus()
    }

    fn _worker_threads() -> usize {
        worker_threads()
    }
}

mod _schedule {
    use ::seedstorm_load::schedule::{Pattern, Schedule, Shape, ladder, parse};

    fn _ladder(first: f64, target: f64) -> Vec<f64> {
        ladder(first, target)
    }

    fn _pattern_literal(text: String, shape: Shape, poisson: bool) -> Pattern {
        Pattern { text, shape, poisson }
    }
    implements!(Pattern: Clone, Debug, PartialEq, Send, Sync);

    fn _parse(text: &str) -> Result<Pattern, String> {
        parse(text)
    }

    fn _shape_match(it: Shape) {
        match it {
            Shape::Constant(a) => drop::<f64>(a),
            Shape::Ramp(a, b) => drop::<(f64, f64)>((a, b)),
            Shape::Stairs(a) => drop::<Vec<f64>>(a),
            Shape::Spike { base, peak, at, lasts } => {
                drop::<(f64, f64, std::time::Duration, std::time::Duration)>((base, peak, at, lasts))
            }
            Shape::Sine { low, high, period } => drop::<(f64, f64, std::time::Duration)>((low, high, period)),
            Shape::Recorded(a) => drop::<std::sync::Arc<[std::time::Duration]>>(a),
        }
    }
    implements!(Shape: Clone, Debug, PartialEq, Send, Sync);
    fn _shape_peak(it: &Shape) -> f64 {
        Shape::peak(it)
    }

    implements!(Schedule: Clone, Debug, Send, Sync);
    fn _schedule_constant(rps: f64, settle: std::time::Duration, measured: std::time::Duration) -> Schedule {
        Schedule::constant(rps, settle, measured)
    }
    fn _schedule_of(
        pattern: &Pattern,
        settle: std::time::Duration,
        measured: std::time::Duration,
        seed: u64,
    ) -> Schedule {
        Schedule::of(pattern, settle, measured, seed)
    }
    fn _schedule_striped(it: Schedule, first: usize, of: usize) -> Schedule {
        Schedule::striped(it, first, of)
    }
    fn _schedule_arrivals(it: &Schedule) -> Box<dyn Iterator<Item = std::time::Duration> + '_> {
        Schedule::arrivals(it)
    }
    fn _schedule_settle(it: &Schedule) -> std::time::Duration {
        Schedule::settle(it)
    }
    fn _schedule_measured(it: &Schedule) -> std::time::Duration {
        Schedule::measured(it)
    }
    fn _schedule_length(it: &Schedule) -> std::time::Duration {
        Schedule::length(it)
    }
    fn _schedule_mean(it: &Schedule) -> f64 {
        Schedule::mean(it)
    }
}

mod _shim {
    use ::seedstorm_load::shim::{Control, Row, Shim};

    fn _row_match(it: Row) {
        match it {
            Row::Loaded | Row::Clock | Row::Slow | Row::Stall | Row::Full | Row::Write | Row::Sync => {}
        }
    }
    implements!(Row: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    fn _shim_fields(it: Shim) {
        let _: Vec<Control> = it.controls;
    }
    implements!(Shim: Debug, Send, Sync);
    fn _shim_build(nodes: usize) -> std::io::Result<Shim> {
        Shim::build(nodes)
    }
    fn _shim_for_any_program(nodes: usize, parent: &std::path::Path) -> std::io::Result<Shim> {
        Shim::for_any_program(nodes, parent)
    }
    fn _shim_directory(it: &Shim) -> &std::path::Path {
        Shim::directory(it)
    }
    fn _shim_environment(it: &Shim, place: usize) -> [(&'static str, std::path::PathBuf); 2] {
        Shim::environment(it, place)
    }
    fn _shim_heal(it: &Shim) -> std::io::Result<()> {
        Shim::heal(it)
    }

    implements!(Control: Debug, Send, Sync);
    fn _control_arm(it: &Control, row: Row, value: u64, spread: u64) -> std::io::Result<()> {
        Control::arm(it, row, value, spread)
    }
    fn _control_disarm(it: &Control, row: Row) -> std::io::Result<()> {
        Control::disarm(it, row)
    }
    fn _control_shift_clock(it: &Control, ms: i64) -> std::io::Result<()> {
        Control::shift_clock(it, ms)
    }
    fn _control_was_hit(it: &Control, row: Row) -> std::io::Result<bool> {
        Control::was_hit(it, row)
    }
}

mod _notation {
    use ::seedstorm_load::notation::{NotationError, USUAL_LENGTH, parse};

    const _: std::time::Duration = USUAL_LENGTH;

    fn _notation_error_match(it: NotationError) {
        match it {
            NotationError::Duration { text, cause } => {
                drop::<(String, humantime::DurationError)>((text, cause))
            }
            NotationError::TooLong(a) => drop::<String>(a),
            NotationError::Form(a) => drop::<String>(a),
            NotationError::Beginning => {}
            _ => {}
        }
    }
    implements!(NotationError: Clone, Debug, Display, PartialEq, Send, Sync, std::error::Error);

    fn _parse(text: &str) -> Result<seedstorm_plan::Fault, NotationError> {
        parse(text)
    }
}

mod _progress {
    use ::seedstorm_load::progress::{Bars, Interval, Progress, Silent};

    fn _interval_literal<'a>(
        second: &'a seedstorm_reports::model::LoadSecond,
        intended: &'a hdrhistogram::Histogram<u64>,
        in_flight: u64,
        waiting: u64,
        pacer_lag: std::time::Duration,
        node_cpus: Option<f64>,
    ) -> Interval<'a> {
        Interval { second, intended, in_flight, waiting, pacer_lag, node_cpus }
    }
}

mod _latency {
    use ::seedstorm_load::latency::{Latencies, add, latencies, record, summary};

    fn _latencies_alias(it: Latencies) -> hdrhistogram::Histogram<u64> {
        it
    }

    fn _latencies() -> Latencies {
        latencies()
    }

    fn _record(histogram: &mut Latencies, latency: std::time::Duration) {
        record(histogram, latency)
    }

    fn _summary(histogram: &Latencies) -> seedstorm_reports::model::LatencySummary {
        summary(histogram)
    }

    fn _add(all: &mut Latencies, one: &Latencies) {
        add(all, one)
    }
}

mod _step {
    use ::seedstorm_load::step::{
        CLIENT_SHARE, ON_TIME, ON_TIME_SHARE, STARVED_SHARE, StepFacts, Verdict, judge,
    };

    const _: std::time::Duration = ON_TIME;

    const _: f64 = ON_TIME_SHARE;

    const _: f64 = CLIENT_SHARE;

    const _: f64 = STARVED_SHARE;

    fn _step_facts_literal(
        offered: u64,
        sent: u64,
        sent_on_time: u64,
        late_all_busy: u64,
        ok: u64,
        worst_error: Option<String>,
        intended: seedstorm_reports::model::LatencySummary,
        slo: seedstorm_load::Slo,
        users: usize,
        client_cpus: f64,
        machine_cpus: usize,
        starved_share: f64,
        stolen_share: f64,
        interrupted: bool,
    ) -> StepFacts {
        StepFacts {
            offered,
            sent,
            sent_on_time,
            late_all_busy,
            ok,
            worst_error,
            intended,
            slo,
            users,
            client_cpus,
            machine_cpus,
            starved_share,
            stolen_share,
            interrupted,
        }
    }
    implements!(StepFacts: Clone, Debug, Default, Send, Sync);

    fn _verdict_literal(
        validity: seedstorm_reports::model::Validity,
        carried: bool,
        missed: Option<String>,
    ) -> Verdict {
        Verdict { validity, carried, missed }
    }
    implements!(Verdict: Clone, Debug, PartialEq, Send, Sync);

    fn _judge(facts: &StepFacts) -> Verdict {
        judge(facts)
    }
}
