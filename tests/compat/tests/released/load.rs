//! The client library and the load generator, against a cluster in this process.

use client::{Client, ClientOptions};
use loadgen::{CancelToken, LoadOptions, Request, ScenarioBuilder, Silent};
use server::embedded::{Cluster, EmbeddedOptions};
use std::time::Duration;

#[test]
fn a_client_reads_what_it_and_a_scenario_wrote() {
    let data = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(EmbeddedOptions { data: data.path().into(), ..Default::default() }).unwrap();
    assert!(cluster.wait_ready(Duration::from_secs(60)));
    let (endpoints, token) = (cluster.api_addresses(), cluster.token().to_owned());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let client = Client::new(ClientOptions { endpoints, token, deadline: Duration::from_secs(60) });
        assert!(client.record("cpu", 0.5, Some("once")).await.unwrap().success);
        assert_eq!(client.values("cpu", false).await.unwrap().answer.unwrap().values, [0.5]);
    });

    let scenario = ScenarioBuilder::default()
        .header("x-run", "${counter}")
        .setup(Request::new("/readyz"))
        .request(Request::new("/readyz").name("ready").method("GET").weight(2).status(&[200]))
        .build()
        .unwrap();
    let options = LoadOptions {
        targets: cluster.api_urls(),
        scenarios: vec![scenario],
        rps: 20.0,
        ladder: false,
        step_seconds: 1.0,
        settle_seconds: 0.0,
        cancel: CancelToken::new(),
        ..LoadOptions::default()
    };
    let report = loadgen::run(options, &Silent).unwrap();
    assert_eq!((report.steps[0].offered, report.steps[0].ok), (20, 20));
    cluster.stop();
}
