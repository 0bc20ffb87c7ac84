//! The public items of `seedstorm_workloads`.

mod _root {
    use ::seedstorm_workloads::{
        Client, Ending, RequestFailed, Run, Target, Workload, journal as _, lines as _, spec as _,
    };

    implements!(Client: Send, Sync);
    fn _client_new(run: &Run, process: u32) -> Client {
        Client::new(run, process)
    }
    fn _client_backoff(it: &Client) -> std::time::Duration {
        Client::backoff(it)
    }
    fn _client_ending(it: &Client) -> Ending {
        Client::ending(it)
    }
    async fn _client_set_up(it: &mut Client) -> Result<(), RequestFailed> {
        Client::set_up(it).await
    }
    async fn _client_work_in_background(it: &mut Client) -> Result<(), RequestFailed> {
        Client::work_in_background(it).await
    }
    async fn _client_act(it: &mut Client) {
        Client::act(it).await
    }

    fn _ending_match(it: Ending) {
        match it {
            Ending::Served | Ending::Refused | Ending::Unanswered => {}
        }
    }
    implements!(Ending: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(RequestFailed: Clone, Debug, Display, Send, Sync, std::error::Error);

    implements!(Run: Clone, Send, Sync);
    fn _run_new(
        workload: std::sync::Arc<Workload>,
        targets: Vec<Target>,
        seed: u64,
        journal: std::sync::Arc<dyn seedstorm_workloads::journal::Journal>,
    ) -> Run {
        Run::new(workload, targets, seed, journal)
    }
    fn _run_complaint(it: &Run) -> Option<String> {
        Run::complaint(it)
    }
    fn _run_start_over(it: &Run) {
        Run::start_over(it)
    }
    fn _run_optional_requests(it: &Run) -> Vec<(&'static str, bool)> {
        Run::optional_requests(it)
    }
    async fn _run_read_finally(it: &Run) -> Result<(), RequestFailed> {
        Run::read_finally(it).await
    }

    fn _target_literal(name: String, host: std::net::IpAddr) -> Target {
        Target { name, host }
    }
    implements!(Target: Clone, Debug, Send, Sync);

    fn _workload_fields(it: Workload) {
        let _: seedstorm_workloads::spec::Kind = it.kind;
        let _: Option<check::workload::Checker> = it.checker;
        let _: u8 = it.clients;
        let _: u32 = it.rate;
    }
    implements!(Workload: Send, Sync);
    fn _workload_new(
        spec: &seedstorm_workloads::spec::WorkloadSpec,
    ) -> Result<Workload, seedstorm_workloads::spec::Mistake> {
        Workload::new(spec)
    }
    fn _workload_port(it: &Workload) -> Option<u16> {
        Workload::port(it)
    }
    fn _workload_timeout(it: &Workload) -> std::time::Duration {
        Workload::timeout(it)
    }
    fn _workload_fewest_clients(it: &Workload) -> u8 {
        Workload::fewest_clients(it)
    }
}

mod _journal {
    use ::seedstorm_workloads::journal::{Call, Entry, Journal, checkable, jepsen_lines};

    fn _call_literal(
        f: String,
        key: serde_json::Value,
        value: serde_json::Value,
        node: Option<String>,
    ) -> Call {
        Call { f, key, value, node }
    }
    implements!(Call: Clone, Debug, PartialEq, Send, Sync, serde::Serialize);
    fn _call_is_write(it: &Call) -> bool {
        Call::is_write(it)
    }

    fn _entry_alias(it: Entry) -> check::history::Operation<Call, serde_json::Value> {
        it
    }

    struct LeastJournal;
    impl Journal for LeastJournal {
        fn invoke(&self, _: u32, _: Call) -> u64 {
            unreachable!()
        }
        fn complete(&self, _: u64, _: check::history::Outcome<serde_json::Value>) {
            unreachable!()
        }
    }
    fn _journal_object(_: &dyn Journal) {}

    fn _checkable(history: &[Entry]) -> Vec<check::workload::Op> {
        checkable(history)
    }

    fn _jepsen_lines(history: &[Entry]) -> Vec<String> {
        jepsen_lines(history)
    }
}

mod _lines {
    use ::seedstorm_workloads::lines::{LineError, Transcript};

    fn _line_error_match(it: LineError) {
        match it {
            LineError::Malformed { line, cause } => drop::<(String, &'static str)>((line, cause)),
            LineError::Repeats => {}
            _ => {}
        }
    }
    implements!(LineError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);

    implements!(Transcript: Send, Sync);
    fn _transcript_new(client: u32, unique: bool) -> Transcript {
        Transcript::new(client, unique)
    }
    fn _transcript_take(
        it: &mut Transcript,
        bytes: &[u8],
        journal: &dyn seedstorm_workloads::journal::Journal,
    ) -> Result<(), LineError> {
        Transcript::take(it, bytes, journal)
    }
    fn _transcript_end_run(it: &mut Transcript, journal: &dyn seedstorm_workloads::journal::Journal) {
        Transcript::end_run(it, journal)
    }
}

mod _spec {
    use ::seedstorm_workloads::spec::{
        CommandLine, Encoding, Kind, List, Mistake, Protocol, RequestSpec, StepSpec, Text, Time,
        WorkloadSpec, unknown,
    };

    fn _mistake_literal(path: Vec<String>, cause: String) -> Mistake {
        Mistake { path, cause }
    }
    implements!(Mistake: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    fn _mistake_at(key: &str, cause: impl std::fmt::Display) -> Mistake {
        Mistake::at(key, cause)
    }
    fn _mistake_within(it: Mistake, key: impl std::fmt::Display) -> Mistake {
        Mistake::within(it, key)
    }
    fn _mistake_unless_in<T: PartialOrd + std::fmt::Display>(
        key: &str,
        value: T,
        range: std::ops::RangeInclusive<T>,
    ) -> Result<T, Mistake> {
        Mistake::unless_in::<T>(key, value, range)
    }

    fn _unknown(what: &str, found: &str, known: impl IntoIterator<Item: AsRef<str>>) -> String {
        unknown(what, found, known)
    }

    fn _encoding_match(it: Encoding) {
        match it {
            Encoding::Base64 => {}
            _ => {}
        }
    }
    implements!(Encoding: Clone, Copy, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _request_spec_match(it: RequestSpec) {
        match it {
            RequestSpec::Text(a) => drop::<Text>(a),
            RequestSpec::List(a) => drop::<Vec<RequestSpec>>(a),
            RequestSpec::Step(a) => drop::<Box<StepSpec>>(a),
        }
    }
    implements!(RequestSpec: Clone, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _step_spec_fields(it: StepSpec) {
        let _: Option<String> = it.path;
        let _: Option<String> = it.method;
        let _: Option<List<u16>> = it.status;
        let _: Option<Vec<Text>> = it.command;
        let _: Option<String> = it.sql;
        let _: Option<String> = it.subject;
        let _: Option<String> = it.body;
        let _: std::collections::BTreeMap<String, Text> = it.headers;
        let _: Option<Time> = it.listen;
        let _: Option<String> = it.contains;
        let _: std::collections::BTreeMap<String, serde_json::Value> = it.json;
        let _: List<Text> = it.fail;
        let _: Option<String> = it.result;
        let _: Option<Encoding> = it.decode;
        let _: std::collections::BTreeMap<String, String> = it.extract;
    }
    implements!(StepSpec: Clone, Default, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _command_line_match(it: CommandLine) {
        match it {
            CommandLine::Shell(a) => drop::<String>(a),
            CommandLine::Words(a) => drop::<Vec<Text>>(a),
        }
    }
    implements!(CommandLine: Clone, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _list_literal<T>(a: Vec<T>) -> List<T> {
        List(a)
    }

    fn _text_literal(a: String) -> Text {
        Text(a)
    }
    implements!(Text: Clone, Default, Eq, PartialEq, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _time_literal(a: std::time::Duration) -> Time {
        Time(a)
    }
    implements!(Time: Clone, Copy, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _workload_spec_fields(it: WorkloadSpec) {
        let _: Kind = it.kind;
        let _: Option<String> = it.consistency;
        let _: Option<u8> = it.clients;
        let _: Option<Time> = it.ttl;
        let _: Option<bool> = it.overdraft;
        let _: Option<CommandLine> = it.command;
        let _: std::collections::BTreeMap<String, Text> = it.env;
        let _: Option<String> = it.image;
        let _: Option<Protocol> = it.protocol;
        let _: Option<u16> = it.port;
        let _: Option<List<String>> = it.machines;
        let _: Option<u32> = it.rate;
        let _: Option<Time> = it.timeout;
        let _: Option<u16> = it.keys;
        let _: Option<String> = it.user;
        let _: Option<Text> = it.password;
        let _: Option<String> = it.database;
        let _: std::collections::BTreeMap<String, Text> = it.headers;
        let _: std::collections::BTreeMap<String, Text> = it.values;
        let _: Option<RequestSpec> = it.setup;
        let _: Option<RequestSpec> = it.background;
        let _: Option<RequestSpec> = it.read;
        let _: Option<RequestSpec> = it.write;
        let _: Option<RequestSpec> = it.cas;
        let _: Option<RequestSpec> = it.add;
        let _: Option<RequestSpec> = it.enqueue;
        let _: Option<RequestSpec> = it.dequeue;
        let _: Option<RequestSpec> = it.acquire;
        let _: Option<RequestSpec> = it.release;
        let _: Option<RequestSpec> = it.transfer;
        let _: Option<RequestSpec> = it.append;
        let _: Option<RequestSpec> = it.begin;
        let _: Option<RequestSpec> = it.commit;
        let _: Option<RequestSpec> = it.txn;
        let _: Option<RequestSpec> = it.watch;
        let _: Option<RequestSpec> = it.grant;
        let _: Option<RequestSpec> = it.renew;
    }
    implements!(WorkloadSpec: Clone, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _kind_match(it: Kind) {
        match it {
            Kind::Register
            | Kind::Set
            | Kind::Counter
            | Kind::Queue
            | Kind::Mutex
            | Kind::Bank
            | Kind::ListAppend
            | Kind::RwRegister
            | Kind::Watch
            | Kind::Lease
            | Kind::Availability => {}
            _ => {}
        }
    }
    implements!(Kind: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);

    fn _protocol_match(it: Protocol) {
        match it {
            Protocol::Http | Protocol::Resp | Protocol::Postgres | Protocol::Nats => {}
            _ => {}
        }
    }
    implements!(Protocol: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);
}
