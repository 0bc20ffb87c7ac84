//! What a report says of a step: its figures, those of its requests, and its verdict. Pure.

use crate::connection::Failure;
use crate::generator::Paced;
use crate::measurement::latency::{Latencies, summary, to_text};
use crate::measurement::step::{Behind, Findings, StepFacts, judge_with, lateness};
use crate::measurement::{Measured, RequestTally, StepTally, Throughput, Window, breach};
use crate::options::Plan;
use crate::os;
use reports::histograms::ExactLatencies;
use reports::model::{ErrorCount, LoadStep, RequestFigures, StepBreakdown, Validity};
use std::collections::BTreeMap;
use std::time::Duration;

/// What is known of a step besides its tally.
pub(super) struct Surroundings {
    /// 0 for a closed loop.
    pub(super) rate: f64,
    pub(super) window: Window,
    /// How much of the window has passed.
    pub(super) measured: Duration,
    /// Of the rows.
    pub(super) names: Vec<String>,
    pub(super) users: usize,
    pub(super) client_cpus: f64,
    pub(super) cluster_cpus: Option<f64>,
    pub(super) starved_share: f64,
    pub(super) stolen_share: f64,
    pub(super) interrupted: bool,
}

/// A step that is over.
pub(super) fn conclude_step(
    plan: &Plan,
    paced: &Paced,
    mut tally: StepTally,
    around: Surroundings,
) -> (LoadStep, StepBreakdown) {
    tally.requests.resize_with(around.names.len(), RequestTally::default);
    let (intended, service) = (tally.intended.counted(), tally.service.counted());
    let throughput = tally.completions.throughput(&around.window, tally.ok, around.measured);
    let mut breakdown = breakdown(
        plan,
        &around.names,
        &tally,
        &Measured { offered: paced.offered, ok: tally.ok, latencies: &intended },
    );
    breakdown.offered_seconds = Some(around.measured.as_secs_f64());
    let exact = || ExactLatencies {
        intended: to_text(&intended),
        service: to_text(&service),
        queue: to_text(&tally.queue),
        first_byte: to_text(&tally.first_byte),
        pacer_lag: to_text(&paced.lag),
    };
    let mut failures = with_unanswered(&tally.failures, tally.sent, tally.ok);
    failures.insert(Failure::Shed, paced.shed);
    failures.insert(Failure::NeverSent, paced.offered.saturating_sub(paced.shed + tally.sent));
    let mut step = LoadStep {
        target_rps: around.rate,
        duration_seconds: throughput.seconds,
        offered: paced.offered,
        sent: tally.sent,
        // A closed loop has no schedule to be late for.
        sent_on_time: if plan.options.concurrency.is_some() { tally.sent } else { tally.sent_on_time },
        ok: tally.ok,
        errors: counted(&failures),
        intended: summary(&intended),
        service: summary(&service),
        queue: summary(&tally.queue),
        first_byte: summary(&tally.first_byte),
        pacer_lag: summary(&paced.lag),
        exact: plan.options.shard.map(|_| exact()),
        client_cpus: around.client_cpus,
        cluster_cpus: around.cluster_cpus,
        ..LoadStep::default()
    };
    let limited = breakdown.requests.iter().filter(|request| plan.slo.limits_errors_of(&request.name));
    let findings = Findings {
        breaches: breakdown.limits.iter().filter_map(breach).collect(),
        behind: behind(&tally, &around),
        limited_failures: limited.map(|request| request.sent.saturating_sub(request.ok)).sum(),
        out_of_sockets: failures.get(&Failure::OutOfSockets).copied().unwrap_or_default(),
        users_wanted: (around.users < plan.users).then_some(plan.users),
        allows_late: plan.options.allow_late,
    };
    let facts = facts(plan, &step, tally.late_all_busy, &around);
    let verdict = judge_with(&facts, findings);
    breakdown.generator_late = lateness(&facts).filter(|_| verdict.validity == Validity::Valid);
    (step.validity, step.carried, step.missed) = (verdict.validity, verdict.carried, verdict.missed);
    (step, breakdown)
}

/// Of all arrivals, or else of the first request with a queue of its own.
fn behind(tally: &StepTally, Surroundings { window, measured, names, .. }: &Surroundings) -> Option<Behind> {
    let of = |Throughput { seconds, backlog }, ok: u64, request: Option<&String>| {
        Some(Behind { backlog: backlog?, rps: ok as f64 / seconds, request: request.cloned() })
    };
    let of_a_request = |(one, name): (&RequestTally, _)| {
        of(one.completions.throughput_of_a_part(window, one.ok, *measured), one.ok, Some(name))
    };
    of(tally.completions.throughput(window, tally.ok, *measured), tally.ok, None)
        .or_else(|| tally.requests.iter().zip(names).find_map(of_a_request))
}

fn facts(plan: &Plan, step: &LoadStep, late_all_busy: u64, around: &Surroundings) -> StepFacts {
    StepFacts {
        offered: step.offered,
        sent: step.sent,
        sent_on_time: step.sent_on_time,
        late_all_busy,
        ok: step.ok,
        intended: step.intended.clone(),
        slo: plan.slo.clone(),
        worst_error: step.errors.iter().max_by_key(|error| error.count).map(|error| error.class.clone()),
        users: around.users,
        client_cpus: step.client_cpus,
        machine_cpus: os::cpus(),
        starved_share: around.starved_share,
        stolen_share: around.stolen_share,
        interrupted: around.interrupted,
    }
}

fn breakdown(plan: &Plan, names: &[String], tally: &StepTally, all: &Measured<'_>) -> StepBreakdown {
    let latencies: Vec<Latencies> = tally.requests.iter().map(|request| request.intended.counted()).collect();
    let mut breakdown = StepBreakdown::default();
    for ((name, tally), latencies) in names.iter().zip(&tally.requests).zip(&latencies) {
        let mut figures = RequestFigures::default();
        figures.name.clone_from(name);
        (figures.sent, figures.ok) = (tally.sent, tally.ok);
        figures.errors = counted(&with_unanswered(&tally.failures, tally.sent, tally.ok));
        figures.reasons =
            tally.reasons.iter().map(|(class, reason)| (class.to_string(), reason.clone())).collect();
        figures.intended = summary(latencies);
        if let Some([firsts, gaps]) = tally.events.as_deref() {
            (figures.first_event, figures.event_gap) = (Some(summary(firsts)), Some(summary(gaps)));
        }
        figures.exact = plan.options.shard.map(|_| to_text(latencies));
        breakdown.requests.push(figures);
    }
    breakdown.limits = plan.slo.results(all, |name| {
        let row = names.iter().position(|known| known == name)?;
        let RequestTally { sent, ok, .. } = tally.requests[row];
        Some(Measured { offered: sent, ok, latencies: &latencies[row] })
    });
    breakdown.slowest = tally.slowest.named(names);
    breakdown.concurrency = plan.options.concurrency.map(|users| users as u64);
    breakdown
}

/// So that successes and failures add up to what was sent.
fn with_unanswered(failures: &BTreeMap<Failure, u64>, sent: u64, ok: u64) -> BTreeMap<Failure, u64> {
    let mut all = failures.clone();
    *all.entry(Failure::Unanswered).or_default() += sent.saturating_sub(ok + failures.values().sum::<u64>());
    all
}

fn counted(failures: &BTreeMap<Failure, u64>) -> Vec<ErrorCount> {
    failures.iter().filter(|(_, count)| **count > 0).map(|(failure, count)| failure.counted(*count)).collect()
}
