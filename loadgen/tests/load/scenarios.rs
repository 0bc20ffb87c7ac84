//! Scenarios from files and from code, and their `[[verify]]`.

use crate::stub::{Behaviour, Server, once};
use crate::{report_of, until_valid};
use loadgen::schedule::parse;
use loadgen::{LoadOptions, Request, ScenarioBuilder, Silent, run};
use reports::model::{LoadReport, Report};
use reports::verdict::Verdict;
use std::path::PathBuf;

#[allow(dead_code, reason = "its `main` is not called here")]
#[path = "../../examples/shop.rs"]
mod shop;

#[test]
fn a_scenario_sends_what_its_file_says() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("scenario.toml");
    let text = r#"
        headers.authorization = "Bearer ${token}"
        [[setup]]
        path = "/metrics"
        body = '{"metric_name":"load_${counter}","value":0.5}'
        repeat = 5
        [[request]]
        path = "/metrics/load_${uniform:5}/aggregate"
        extract.name = "/metric_name"
        [[request]]
        path = "/metrics"
        body = '{"metric_name":"${name}","value":${int:1..9}.5}'
        json."/success" = true
    "#;
    std::fs::write(&path, text).expect("written");
    let options = |target| LoadOptions {
        scenarios: vec![path.clone().into()],
        schedule: Some(parse("poisson:ramp:100..300").expect("a schedule")),
        ..once(target, 1.0, 1.0)
    };
    let report = until_valid(|| {
        run(options(Server::start(Behaviour::default())), &Silent).expect("the harness works")
    });
    let step = &report.steps[0];
    assert!(step.offered.abs_diff(200) < 80 && step.ok == step.offered, "{step:?}");
    assert_eq!((report.consistency, report.target_rps), (None, 200.0));
    assert!(report.target.ends_with("scenario.toml, schedule poisson:ramp:100..300"), "{}", report.target);
    // Without its setup there is nothing to write to, and the load does not begin.
    std::fs::write(&path, text.replace("0.5}", "}")).expect("written");
    let error = run(options(Server::start(Behaviour::default())), &Silent).expect_err("no JSON");
    assert!(error.to_string().starts_with("setup failed: POST /metrics: status 400: "), "{error}");
}

#[test]
fn the_example_shop_answers_the_scenario_of_the_documentation() {
    assert!(
        include_str!("../../../docs/load-scenarios.md").contains(include_str!("../../examples/shop.toml"))
    );
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).expect("a free port");
    let target = format!("http://{}", listener.local_addr().expect("it is bound"));
    runtime.spawn(shop::serve(listener));
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("examples/shop.toml");
    let options = LoadOptions { scenarios: vec![path.into()], ..once(target, 200.0, 0.5) };
    let report = run(options, &Silent).expect("the harness works");
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (100, 100), "{:?}", step.errors);
    assert!(report.consistency.is_some_and(|found| found.held && found.stored > 0));
}

/// 40 writes to two series, which hold three values before, and a `[[verify]]` of their counts.
fn verified(behaviour: Behaviour) -> LoadReport {
    let write = || Request::new("/metrics").body(r#"{"metric_name":"load_${uniform:2}","value":0.5}"#);
    let count = Request::new("/metrics/load_${counter}/aggregate").repeat(2).status(&[200, 404]);
    let scenario = ScenarioBuilder::default()
        .header("authorization", "Bearer ${token}")
        .setup(write().repeat(3))
        .request(write().name("write"))
        .verify(count.count("/count").missing(0).writes("write", 1));
    let scenarios = vec![scenario.build().expect("a good scenario")];
    let options = LoadOptions { scenarios, ..once(Server::start(behaviour), 100.0, 0.2) };
    run(options, &Silent).expect("the harness works")
}

#[test]
fn a_scenario_finds_lost_and_doubled_writes() {
    let honest = Behaviour::default();
    for (behaviour, expected) in [
        (honest, (40, 0, 40, true)),
        (Behaviour { refuse_each: Some(10), ..honest }, (36, 4, 36, true)),
        (Behaviour { lose_each: Some(10), ..honest }, (40, 0, 36, false)),
        (Behaviour { double_each: Some(10), ..honest }, (40, 0, 44, false)),
    ] {
        let load = verified(behaviour);
        let found = load.consistency.clone().expect("the server can be read");
        assert_eq!((found.acknowledged, found.unknown, found.stored, found.held), expected);
        assert_eq!(load.judged.violations.is_empty(), found.held);
        let code = Verdict::of(&Report { load: Some(load), ..Report::default() }).exit_code();
        assert_eq!(code != 1, found.held);
    }
}

#[test]
fn a_number_that_nobody_can_read_is_no_verdict() {
    let text = r#"
        headers.authorization = "Bearer ${token}"
        [[request]]
        name = "write"
        path = "/metrics"
        body = '{"metric_name":"load_${uniform:2}","value":0.5}'
        [[verify]]
        path = "/metrics/load_${counter}/aggregate"
        repeat = 2
        status = [200, 404]
        count = "/count"
        missing = 0
        writes.write = 1
    "#;
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, text).expect("written");
    let target = Server::start(Behaviour { unreadable: true, ..Behaviour::default() });
    let more = ["--target", &target, "--scenario", file.path().to_str().expect("a name in UTF-8")];
    let load = report_of("--once --rps 100 --duration 200ms --settle 200ms", &more);
    assert_eq!(load.consistency, None);
    assert_eq!(load.unchecked.as_deref(), Some("GET /metrics/load_${counter}/aggregate: status 500"));
}
