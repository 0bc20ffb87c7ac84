//! The further public items of `seedstorm_workloads`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_workloads::{Answers, Client, Members, Query, QueryError, Run, Target, Workload};

    call!(Query::new(String, &str, &Workload) -> Query);
    fn _query_map_texts(it: Query, fill: impl Fn(&str) -> String) {
        let _: Query = Query::map_texts(it, fill);
    }
    call!(Query::usual_login() -> seedstorm_workloads::spec::WorkloadSpec);
    async fn _query_rows(it: &Query, host: std::net::IpAddr, limit: Duration) {
        let _: Result<Vec<serde_json::Value>, QueryError> = Query::rows(it, host, limit).await;
    }
    implements!(Query: Clone, Send, Sync);
    variants!(QueryError: Unavailable { 0: String }, Rejected { 0: String }, Malformed { 0: String });
    implements!(QueryError: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    call!(Client::draw_from(&mut Client, u64));
    call!(Client::hang_up(&mut Client));
    fn _members_set_absent(it: &Members, names: impl IntoIterator<Item = String>) {
        let _: () = Members::set_absent(it, names);
    }
    implements!(Members: Clone, Default, Send, Sync);
    call!(Run::is_learning(&Run) -> bool);
    call!(Run::expect_what_works(&Run));
    call!(Run::unexpected_requests(&Run) -> Vec<(String, String)>);
    call!(Run::serves_in_part(&Run) -> bool);
    call!(Run::know(&Run, Vec<Target>));
    call!(Run::follow(&Run, Members));
    async fn _run_read_each_machine(it: &Run) {
        let _: Answers = Run::read_each_machine(it).await;
    }
    async fn _run_ask_each_machine(it: &Run) {
        let _: Answers = Run::ask_each_machine(it).await;
    }
    call!(Run::has_answered(&Run, &str) -> bool);
    call!(Run::declined(&Run) -> BTreeSet<u64>);
    call!(Run::misled(&Run) -> BTreeMap<u64, String>);
    fields!(Workload: max_outage: Option<Duration>, max_latency: Option<Duration>);
    call!(Workload::files(&Workload) -> &[PathBuf]);
    call!(Workload::with_values_of(&Workload, &seedstorm_workloads::spec::WorkloadSpec) -> Result<Workload,
        seedstorm_workloads::spec::Mistake>);
    call!(Workload::at_place(&seedstorm_workloads::spec::WorkloadSpec, u8, &Path) -> Result<Workload,
        seedstorm_workloads::spec::Mistake>);
    call!(Workload::is_rate_chosen(&Workload) -> bool);
    call!(Workload::extracts_in_its_setup(&Workload) -> bool);
}

mod _journal {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_workloads::journal::{Entry, Journal, jepsen_lines_for};

    fn _journal_redirect<S: Journal>(it: &S, b: u64, c: &str) {
        let _: () = S::redirect(it, b, c);
    }
    call!(jepsen_lines_for(&[Entry], Option<&check::workload::Checker>) -> Vec<String>);
}

mod _lines {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_workloads::lines::Transcript;

    call!(Transcript::of_runs(u32) -> Transcript);
    call!(Transcript::begin_run(&mut Transcript, &dyn seedstorm_workloads::journal::Journal));
    call!(Transcript::end_run_with(&mut Transcript, bool, &dyn seedstorm_workloads::journal::Journal));
}

mod _spec {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_workloads::spec::{
        CertificatesSpec, Kind, List, Protocol, RequestSpec, StepSpec, Text, Time, TlsSpec, WorkloadSpec,
        nearest,
    };

    call!(nearest(&str, &[String]) -> Option<&String>);
    fields!(StepSpec: unknown: List<Text>);
    fields!(CertificatesSpec: cacert: Option<String>, insecure: bool, server_name: Option<String>,
        cert: Option<String>, key: Option<String>);
    implements!(CertificatesSpec: Clone, Default, Send, Sync, schemars::JsonSchema,
        serde::de::DeserializeOwned);
    variants!(TlsSpec: Switch { 0: bool }, Table { 0: CertificatesSpec });
    implements!(TlsSpec: Clone, Send, Sync, schemars::JsonSchema, serde::de::DeserializeOwned);
    fields!(WorkloadSpec: name: Option<String>, max_outage: Option<Time>, max_latency: Option<Time>,
        arguments: Option<Vec<Text>>, tls: Option<TlsSpec>, protoset: Option<String>,
        requests: Option<Vec<RequestSpec>>, scenario: Option<String>);
    variants!(Kind: Driver);
    variants!(Protocol: Grpc);
}
