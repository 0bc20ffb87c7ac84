//! Invented loads on a user's service, with figures for each request.

use crate::model::{
    ErrorCount, Judged, LatencySummary, LimitResult, LoadFault, Report, RequestFigures, StepBreakdown,
};

/// Three requests, of which one is slow and sometimes fails.
pub fn missed() -> (Report, Vec<StepBreakdown>) {
    let (mut report, mut breakdowns) = sustained();
    let [class, stage, cause] = ["status 500", "answer", "ambiguous"].map(str::to_owned);
    let error = ErrorCount { class, stage, cause, count: 12 };
    let checkout = &mut breakdowns[0].requests[2];
    checkout.reasons.insert(error.class.clone(), "out of stock".to_owned());
    (checkout.ok, checkout.errors) = (checkout.sent - error.count, vec![error.clone()]);
    checkout.intended = latencies(checkout.sent, 180_000);
    (breakdowns[0].limits[1].found, breakdowns[0].limits[1].held) = (Some(412_000.0), false);
    for step in report.load.iter_mut().flat_map(|load| &mut load.steps) {
        (step.ok, step.errors, step.carried) = (step.offered - error.count, vec![error.clone()], false);
        step.missed = Some("intended p95 is 412.0 ms (limit `checkout:p95<200ms`)".to_owned());
    }
    (report, breakdowns)
}

/// Eight users, each of which sends its next request as soon as it has a response.
pub fn closed_loop() -> (Report, Vec<StepBreakdown>) {
    let (mut report, mut breakdowns) = sustained();
    if let Some(load) = &mut report.load {
        (load.target_rps, load.steps[0].target_rps) = (0.0, 0.0);
    }
    breakdowns[0].concurrency = Some(8);
    (report, breakdowns)
}

/// A crash and a partition, with a checked history.
pub fn with_faults() -> (Report, Vec<StepBreakdown>) {
    let (mut report, breakdowns) = sustained();
    let fault = |kind: &str, from_seconds: f64, silence_seconds: f64| LoadFault {
        kind: kind.to_owned(),
        nodes: vec!["db-1".to_owned()],
        from_seconds,
        to_seconds: from_seconds + 4.0,
        silence_seconds,
        next_success_seconds: Some(silence_seconds),
        p99_us: Some((silence_seconds * 9e5) as u64),
        carried_again_seconds: Some(silence_seconds + 0.4),
        ..LoadFault::default()
    };
    if let Some(load) = &mut report.load {
        load.faults = vec![fault("crash", 6.0, 1.84), fault("partition", 18.0, 1.2)];
        load.judged = Judged { operations: 5_800, judges: vec!["set".to_owned()], violations: Vec::new() };
    }
    (report, breakdowns)
}

fn sustained() -> (Report, Vec<StepBreakdown>) {
    let request = |name: &str, sent, p50_us| RequestFigures {
        name: name.to_owned(),
        sent,
        ok: sent,
        intended: latencies(sent, p50_us),
        ..RequestFigures::default()
    };
    let limit = |text: &str, below, found| LimitResult {
        text: text.to_owned(),
        request: text.split_once(':').map(|(request, _)| request.to_owned()),
        is_share: false,
        below,
        found: Some(found),
        held: true,
    };
    let requests = vec![
        request("GET /items", 5_400, 900),
        request("log in", 570, 1_200),
        request("checkout", 30, 1_500),
    ];
    let limits = vec![limit("p95<50ms", 50_000.0, 1_900.0), limit("checkout:p95<200ms", 200_000.0, 3_400.0)];
    (super::bare::load(), vec![StepBreakdown { requests, limits, ..StepBreakdown::default() }])
}

fn latencies(count: u64, p50_us: u64) -> LatencySummary {
    let [p90_us, p99_us, p999_us, max_us] = [2, 3, 4, 4].map(|factor| factor * p50_us);
    LatencySummary { count, p50_us, p90_us, p99_us, p999_us, max_us, ..LatencySummary::default() }
}
