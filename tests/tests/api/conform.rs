//! Every operation, every parameter and every listed value of `/openapi.json` is drawn, and answered as a model of its
//! system says. `storm conform` asks any address the same, and simulated clients ask under faults.

use crate::site::Site;
use conform::coverage::Coverage;
use conform::document::Document;
use conform::session::{Options, Outcome};
use conform::systems::{SYSTEMS, System};
use server::ListenerProfile;
use std::time::Duration;
use tests::{ports, wait};

fn document() -> Document {
    Document::new(&platform::http::openapi::together(&apps::CATALOGUE).unwrap()).unwrap()
}

fn ask(endpoints: &[String], patience: Duration, system: &System, document: &Document) -> Outcome {
    let options = Options {
        endpoints: endpoints.to_vec(),
        token: client::DEV_TOKEN.into(),
        seed: 1,
        name: "conform".into(),
        requests: 1500,
        largest_body: usize::MAX,
        patience,
        pause: Duration::ZERO,
        stop: Default::default(),
        now_ns: None,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(system.run(document, &options))
}

/// True for a part of the document that no model can use with success.
fn is_always_refused(part: &str) -> bool {
    // Members that came or went would change the cluster for everybody.
    let changes_members =
        ["POST /cluster/members", "DELETE /cluster/members/"].iter().any(|it| part.starts_with(it));
    let new_job = part.strip_prefix("POST /api/v1/print_jobs: body.status=");
    let is_for_nodes = part == "POST /distri/{service}: service=UpdateInfo";
    changes_members || new_job.is_some_and(|status| status != "Queued") || is_for_nodes
}

#[test]
#[cfg(feature = "second-tier")]
fn everything_documented_is_answered_as_documented() {
    let (site, document) = (Site::start(ListenerProfile::Unified), document());
    let (mut coverage, mut carried_out) = (Coverage::new(&document), Coverage::new(&document));
    for system in &SYSTEMS {
        let outcome = ask(site.addresses(), wait::LONG, system, &document);
        assert_eq!(outcome.wrong, [], "{}", system.name);
        assert_eq!(outcome.unanswered, 0, "{}", system.name);
        coverage.add(&outcome.coverage);
        carried_out.add(&outcome.carried_out);
    }
    // No node here runs DuckDB: `nodes/server/tests/sql.rs` holds the same of those that do.
    coverage.missing.retain(|part| !part.starts_with("POST /sql"));
    assert!(coverage.missing.is_empty(), "nobody compares:\n{:#?}", coverage.missing);
    carried_out.missing.retain(|part| !part.starts_with("POST /sql") && !is_always_refused(part));
    assert!(carried_out.missing.is_empty(), "only refusals are compared:\n{:#?}", carried_out.missing);
}

#[test]
fn a_session_ends_soon_where_nobody_is() {
    let nobody = [ports::free_address()];
    let outcome = ask(&nobody, Duration::from_millis(100), &SYSTEMS[0], &document());
    assert_eq!((outcome.judged, outcome.unanswered, outcome.is_given_up), (0, 3, true));
}
