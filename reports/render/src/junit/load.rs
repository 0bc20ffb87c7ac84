//! The suite of a load: a case for each step, request, limit and checker, and one for the target.

use super::{error, non_success, skipped, suite, wall};
use crate::by_request::{StepView, failed, found_text, steps};
use crate::format::{percent, rate};
use crate::model::{LoadReport, Report, RequestFigures, StepBreakdown, Validity};
use crate::totals::{error_classes, is_closed_loop, is_valid};
use crate::verdict::{Half, HalfVerdict, consistency_held};
use quick_junit::{NonSuccessKind, Property, TestCase, TestCaseStatus, TestSuite};

pub(super) fn load_suite(
    report: &Report,
    load: &LoadReport,
    breakdowns: &[StepBreakdown],
    half: &Half,
) -> TestSuite {
    let mut suite = suite("load", report, load.elapsed_seconds);
    suite.add_property(Property::new("target", load.target.as_str()));
    let binding = matches!(half.verdict, HalfVerdict::LoadMissed | HalfVerdict::LoadInvalid);
    for view in steps(load, breakdowns) {
        suite.add_test_case(step_case(&view, binding));
        // A single request has the figures of its step.
        if view.requests().len() > 1 {
            suite.add_test_cases(view.requests().iter().map(|request| request_case(&view, request, binding)));
        }
        suite.add_test_cases(limit_cases(&view, binding));
    }
    let name = match load.target_rps {
        rps if is_closed_loop(rps) => "all limits are met".to_owned(),
        rps => format!("target {} requests/s", rate(rps)),
    };
    let mut target = TestCase::new(name, target_status(half));
    target.set_classname("load.target");
    suite.add_test_case(target);
    let status = match (&load.consistency, &load.unchecked) {
        (Some(found), _) if !consistency_held(found) => {
            Some(non_success(NonSuccessKind::Failure, &half.sentence, "consistency"))
        }
        (_, Some(reason)) => Some(non_success(NonSuccessKind::Error, reason, "consistency")),
        (Some(_), None) => Some(TestCaseStatus::success()),
        (None, None) => None,
    };
    if let Some(status) = status {
        let mut case = TestCase::new("acknowledged writes are stored", status);
        case.set_classname("load.consistency");
        suite.add_test_case(case);
    }
    if let Some(text) = load.judged.set_aside_text() {
        let mut case = TestCase::new("known findings", super::skipped(&text));
        case.set_classname("load.judge");
        suite.add_test_case(case);
    }
    for judge in load.judged.names() {
        let status = match load.judged.found_by(judge).as_slice() {
            [] => TestCaseStatus::success(),
            evidence => non_success(NonSuccessKind::Failure, &evidence.join("; "), judge),
        };
        let mut case = TestCase::new(judge, status);
        case.set_classname("load.judge");
        suite.add_test_case(case);
    }
    suite
}

/// `binding`: the half failed by its rate, so that the steps are its causes.
fn step_case(view: &StepView<'_>, binding: bool) -> TestCase {
    let step = view.step;
    let (kind, reason, label) = match &step.validity {
        Validity::Invalid(reason) => (Some(NonSuccessKind::Error), reason.as_str(), "INVALID"),
        Validity::Valid if step.carried => (None, "", ""),
        Validity::Valid => {
            let reason = step.missed.as_deref().unwrap_or("no reason given");
            (Some(NonSuccessKind::Failure), reason, "missed")
        }
    };
    let status = match kind {
        None => TestCaseStatus::success(),
        Some(kind) if binding => {
            let errors: Vec<String> =
                view.failures().iter().map(|failed| view.failure_text(failed)).collect();
            let mut status = non_success(kind, reason, label);
            // GitLab shows a failure's text, and not its message.
            status.set_description(format!("{reason}\n{}", errors.join("\n")).trim_end());
            status
        }
        Some(_) => skipped(&format!("{label}: {reason}")),
    };
    let mut case = TestCase::new(format!("step {}", pace(view)), status);
    case.set_classname("load.step").set_time(wall(step.duration_seconds));
    let figures = [
        ("intended_p99_us", step.intended.p99_us.to_string()),
        ("service_p99_us", step.service.p99_us.to_string()),
        ("sent_on_time", percent(step.sent_on_time, step.offered)),
        ("errors", error_classes(step)),
        ("valid", is_valid(step).to_string()),
    ];
    case.add_properties(figures.map(|(name, value)| Property::new(name, value)));
    case
}

fn request_case<'a>(view: &StepView<'a>, request: &'a RequestFigures, binding: bool) -> TestCase {
    let breached = view.limits_of(request).filter(|limit| !limit.held);
    let mut reasons: Vec<String> =
        breached.map(|limit| format!("{} breached: {}", limit.text, found_text(limit))).collect();
    let errors = view.failures_of(request);
    let is_its_own = |name: Option<&str>| name.is_none_or(|name| name == request.name);
    let allows_errors =
        view.limits().iter().any(|limit| limit.is_share && is_its_own(limit.request.as_deref()));
    if !reasons.is_empty() || !allows_errors {
        reasons.extend(errors.iter().cloned());
    }
    let name = format!("{} at {}", request.name, pace(view));
    let mut case = TestCase::new(name, part_status(view, &reasons.join("; "), binding));
    case.set_classname("load.request");
    let all = &request.intended;
    let counts = [("sent", request.sent), ("failed", failed(request))];
    let latencies =
        [("p50_us", all.p50_us), ("p90_us", all.p90_us), ("p99_us", all.p99_us), ("max_us", all.max_us)];
    let figures = counts.into_iter().chain(latencies.into_iter().filter(|_| all.count > 0));
    case.add_properties(figures.map(|(name, value)| Property::new(name, value.to_string())));
    case.add_properties(errors.into_iter().map(|text| Property::new("errors", text)));
    case
}

fn limit_cases(view: &StepView<'_>, binding: bool) -> Vec<TestCase> {
    let mut cases = Vec::new();
    for limit in view.limits() {
        let found = found_text(&limit);
        let reason = if limit.held { String::new() } else { format!("{} breached: {found}", limit.text) };
        let name = format!("{} at {}", limit.text, pace(view));
        let mut case = TestCase::new(name, part_status(view, &reason, binding));
        case.set_classname("load.limit").add_property(Property::new("measured", found));
        cases.push(case);
    }
    cases
}

/// Of a request or a limit, which has passed if `reason` is empty. It fails only if its step does.
fn part_status(view: &StepView<'_>, reason: &str, binding: bool) -> TestCaseStatus {
    if !is_valid(view.step) {
        skipped("the step is INVALID")
    } else if reason.is_empty() || view.step.carried {
        TestCaseStatus::success()
    } else if binding {
        non_success(NonSuccessKind::Failure, reason, "missed")
    } else {
        skipped(reason)
    }
}

/// `200 requests/s`, or `8 users`.
fn pace(view: &StepView<'_>) -> String {
    view.pace().replace("/s", " requests/s")
}

fn target_status(half: &Half) -> TestCaseStatus {
    let text = half.sentence.as_str();
    match half.verdict {
        HalfVerdict::Held => TestCaseStatus::success(),
        HalfVerdict::NotRun => skipped(text),
        HalfVerdict::LoadInvalid => error(text, "LoadInvalid"),
        HalfVerdict::HarnessFault => error(text, "HarnessFault"),
        HalfVerdict::Vacuous => error(text, "Vacuous"),
        HalfVerdict::Violated => non_success(NonSuccessKind::Failure, text, "Violated"),
        HalfVerdict::LoadMissed => non_success(NonSuccessKind::Failure, text, "LoadMissed"),
        HalfVerdict::LoadWorse => non_success(NonSuccessKind::Failure, text, "LoadWorse"),
    }
}
