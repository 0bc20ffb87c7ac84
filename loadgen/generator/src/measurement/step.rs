//! May a step's figures be used, and did the target sustain the step? Pure.
//!
//! The two are kept apart: a generator that did not keep its schedule says nothing about the target, and
//! a target that kept every user waiting is not the generator's fault.

use super::throughput::Backlog;
use crate::Slo;
use reports::model::{LatencySummary, LoadStep, Validity};
use std::time::Duration;

/// A ticket sent within this of its due time is on time.
pub const ON_TIME: Duration = Duration::from_millis(10);

/// Share of the offered tickets that must be sent on time.
pub const ON_TIME_SHARE: f64 = LoadStep::ON_TIME_SHARE;

/// Share of the machine's CPUs above which the generator drowns what it measures.
pub const CLIENT_SHARE: f64 = 0.8;

/// Share of the probe's looks that may be late before the generator counts as starved.
pub const STARVED_SHARE: f64 = 0.01;
/// Share of steal time from which on an INVALID step names it. A quiet virtual machine has less.
const STOLEN_SHARE: f64 = 0.02;

/// What is known of a step when it is over. Counts are those of the measured part.
#[derive(Clone, Debug, Default)]
pub struct StepFacts {
    /// Arrivals that fell due.
    pub offered: u64,
    /// Of these: sent.
    pub sent: u64,
    /// Of these: sent within [`ON_TIME`] of their due time.
    pub sent_on_time: u64,
    /// Sent late because every user waited for the target.
    pub late_all_busy: u64,
    /// Answered as expected.
    pub ok: u64,
    /// The class that most of the others fell into.
    pub worst_error: Option<String>,
    /// From the due time to the end of the response.
    pub intended: LatencySummary,
    /// What was promised.
    pub slo: Slo,
    /// Requests that can be under way at once.
    pub users: usize,
    /// CPUs the generator's threads used.
    pub client_cpus: f64,
    /// CPUs there are.
    pub machine_cpus: usize,
    /// Share of the probe's looks at the generator's own threads that came late.
    pub starved_share: f64,
    /// Share of the machine's CPU time that a hypervisor took away.
    pub stolen_share: f64,
    /// The run was cancelled within this step.
    pub interrupted: bool,
}

/// What is to be said of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct Verdict {
    /// May the figures be used?
    pub validity: Validity,
    /// Did the target sustain the step?
    pub carried: bool,
    /// Why not.
    pub missed: Option<String>,
}

/// Checks a step: the first rule that binds decides.
pub fn judge(facts: &StepFacts) -> Verdict {
    let breaches = facts.slo.breaches(facts.offered, facts.ok, &facts.intended);
    judge_with(facts, Findings { breaches, ..Findings::default() })
}

/// What a run knows of a step beyond its [`StepFacts`].
#[derive(Default)]
pub(crate) struct Findings {
    /// Each limit that was broken.
    pub(crate) breaches: Vec<String>,
    /// `None` if the target has kept up.
    pub(crate) behind: Option<Behind>,
    /// Failures of requests that have an error limit of their own.
    pub(crate) limited_failures: u64,
    /// Arrivals for which the generator had no socket.
    pub(crate) out_of_sockets: u64,
    /// The users that were asked for, if the limit of open files allowed fewer.
    pub(crate) users_wanted: Option<usize>,
    /// The step gets a verdict even if the generator was late.
    pub(crate) allows_late: bool,
}

/// A target that has not kept up.
pub(crate) struct Behind {
    pub(crate) backlog: Backlog,
    /// The rate at which it completed requests.
    pub(crate) rps: f64,
    /// Their name, if it shows only in those.
    pub(crate) request: Option<String>,
}

impl Behind {
    fn reason(&self) -> String {
        let advice = match self.backlog {
            Backlog::Queue => "",
            Backlog::QueueOrBatches => {
                " (if its latency merely follows the rate, a constant --rps will pass)"
            }
            Backlog::Unsettled => " (if it is merely slow, make --settle longer than its latencies)",
        };
        let request = self.request.as_ref().map(|name| format!(" of {name}")).unwrap_or_default();
        format!("the target completed only {:.1}/s{request}, so its backlog kept growing{advice}", self.rps)
    }
}

/// [`judge`], with the limits checked already.
pub(crate) fn judge_with(facts: &StepFacts, findings: Findings) -> Verdict {
    let late = lateness(facts);
    let fault = generator_fault(facts).or_else(|| late.clone().filter(|_| !findings.allows_late));
    if let Some(mut reason) = fault.or_else(|| shortage(facts, &findings)) {
        if facts.stolen_share >= STOLEN_SHARE && !facts.interrupted {
            let stolen = percent(facts.stolen_share);
            reason += &format!("; the hypervisor took {stolen} of the CPU time (steal)");
        }
        return Verdict { validity: Validity::Invalid(reason), carried: false, missed: None };
    }
    let mut missed = target_miss(facts, findings, late.is_some());
    if let Some(reasons) = missed.as_mut().filter(|_| late.is_some()) {
        let on_time = share(facts.sent_on_time, facts.offered);
        *reasons =
            format!("the load generator was late ({on_time} on time), which may be the cause; {reasons}");
    }
    Verdict { validity: Validity::Valid, carried: missed.is_none(), missed }
}

fn generator_fault(facts: &StepFacts) -> Option<String> {
    if facts.interrupted {
        return Some("interrupted before it finished".to_owned());
    }
    if facts.offered == 0 {
        return Some("nothing was offered".to_owned());
    }
    let allowed_cpus = CLIENT_SHARE * facts.machine_cpus as f64;
    if facts.client_cpus > allowed_cpus {
        return Some(format!(
            "the load generator used {:.2} of {} CPUs, more than the {allowed_cpus:.2} allowed",
            facts.client_cpus, facts.machine_cpus
        ));
    }
    None
}

fn allowed_late(facts: &StepFacts) -> f64 {
    (1.0 - ON_TIME_SHARE) * facts.offered as f64
}

/// Tickets that waited for the target. One that was never sent found the queue full: no user was free for it either.
fn held_up(facts: &StepFacts) -> u64 {
    facts.late_all_busy + facts.offered.saturating_sub(facts.sent)
}

/// How the generator missed its schedule, if that was its own doing.
pub(crate) fn lateness(facts: &StepFacts) -> Option<String> {
    let late = facts.offered.saturating_sub(facts.sent_on_time);
    if late as f64 <= allowed_late(facts) {
        return None;
    }
    if late.saturating_sub(held_up(facts)) as f64 > allowed_late(facts) {
        return Some(format!(
            "{} of the requests were sent within {} ms of their due time; {} is required",
            share(facts.sent_on_time, facts.offered),
            ON_TIME.as_millis(),
            percent(ON_TIME_SHARE),
        ));
    }
    (facts.starved_share > STARVED_SHARE).then(|| {
        format!(
            "the load generator's own threads were starved of CPU: {} of their timer wake-ups were late",
            percent(facts.starved_share)
        )
    })
}

fn is_late(facts: &StepFacts) -> bool {
    (facts.sent_on_time as f64) < ON_TIME_SHARE * facts.offered as f64
}

/// What the generator's host did not give it, if that mattered.
fn shortage(facts: &StepFacts, findings: &Findings) -> Option<String> {
    if findings.out_of_sockets > 0 {
        return Some(format!(
            "the load generator had no file descriptor or local port for {} requests; raise `ulimit -n`, \
             or keep connections open",
            findings.out_of_sockets
        ));
    }
    let wanted = findings.users_wanted.filter(|_| is_late(facts))?;
    Some(format!(
        "the limit of open files allowed only {} of {wanted} users, and all were busy; raise `ulimit -n`",
        facts.users
    ))
}

fn target_miss(facts: &StepFacts, findings: Findings, is_generator_late: bool) -> Option<String> {
    let mut reasons = Vec::new();
    if is_late(facts) && (!is_generator_late || held_up(facts) as f64 > allowed_late(facts)) {
        reasons.push(format!(
            "all {} users were waiting for the target, so only {} of the requests could be sent \
             on time (--users allows more)",
            facts.users,
            share(facts.sent_on_time, facts.offered)
        ));
    }
    reasons.extend(findings.behind.as_ref().map(Behind::reason));
    if facts.ok + findings.limited_failures < facts.offered && !facts.slo.limits_errors() {
        let failed = facts.offered - facts.ok;
        let why = facts
            .worst_error
            .as_ref()
            .map(|class| format!("; most common error: {class}"))
            .unwrap_or_default();
        reasons.push(format!("{failed} of {} requests failed{why}", facts.offered));
    }
    reasons.extend(findings.breaches);
    (!reasons.is_empty()).then(|| reasons.join("; "))
}

/// A part of a whole in percent, rounded down, so that a near miss does not read as a hit.
fn share(part: u64, whole: u64) -> String {
    percent(part as f64 / whole as f64)
}

fn percent(share: f64) -> String {
    format!("{:.2} %", (share * 10_000.0 + 1e-9).floor() / 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A step of 1,000 arrivals that went well.
    fn good() -> StepFacts {
        StepFacts {
            offered: 1_000,
            sent: 1_000,
            sent_on_time: 1_000,
            ok: 1_000,
            users: 50,
            client_cpus: 0.6,
            machine_cpus: 2,
            ..StepFacts::default()
        }
    }

    #[derive(Debug, PartialEq)]
    enum Expected {
        Sustained,
        Missed(&'static str),
        Invalid(&'static str),
    }

    fn verdict(facts: &StepFacts, expected: &Expected) -> bool {
        let verdict = judge(facts);
        match (expected, &verdict.validity, &verdict.missed) {
            (Expected::Sustained, Validity::Valid, None) => verdict.carried,
            (Expected::Missed(part), Validity::Valid, Some(reason)) => {
                !verdict.carried && reason.contains(part)
            }
            (Expected::Invalid(part), Validity::Invalid(reason), None) => {
                !verdict.carried && reason.contains(part)
            }
            _ => false,
        }
    }

    #[test]
    fn a_target_that_answers_everything_ever_later_has_missed_the_step() {
        let behind = |backlog| {
            judge_with(
                &good(),
                Findings {
                    behind: Some(Behind { backlog, rps: 200.0, request: None }),
                    ..Findings::default()
                },
            )
        };
        assert!(behind(Backlog::Unsettled).missed.is_some_and(|reason| reason.contains("--settle")));
        let verdict = behind(Backlog::Queue);
        let reason = "the target completed only 200.0/s, so its backlog kept growing";
        assert_eq!((verdict.carried, verdict.missed.as_deref()), (false, Some(reason)));
    }

    #[test]
    fn a_late_generator_may_be_allowed_and_excuses_nothing_else() {
        let allowed = |facts: StepFacts| {
            judge_with(
                &StepFacts { sent_on_time: 900, ..facts },
                Findings { allows_late: true, ..Findings::default() },
            )
        };
        assert_eq!(allowed(good()), Verdict { validity: Validity::Valid, carried: true, missed: None });
        let missed = allowed(StepFacts { ok: 999, ..good() }).missed.expect("one request has failed");
        assert!(missed.starts_with("the load generator was late (90.00 % on time)"), "{missed}");
        assert!(!allowed(StepFacts { late_all_busy: 50, ..good() }).carried);
        assert_ne!(allowed(StepFacts { interrupted: true, ..good() }).validity, Validity::Valid);
    }

    #[test]
    fn the_gate() {
        use Expected::{Invalid, Missed, Sustained};
        let late =
            |late: u64, all_busy| StepFacts { sent_on_time: 1_000 - late, late_all_busy: all_busy, ..good() };
        let slow = |slo: &str| StepFacts {
            slo: slo.parse().unwrap_or_default(),
            intended: LatencySummary { p99_us: 50_000, ..LatencySummary::default() },
            ..good()
        };
        let table = [
            ("all well", good(), Sustained),
            ("five late, the generator's fault", late(5, 0), Sustained),
            ("six late, the generator's fault", late(6, 0), Invalid("99.40 % of the requests")),
            ("all users busy", late(400, 400), Missed("all 50 users were waiting")),
            ("too few users", late(400, 400), Missed("on time (--users allows more)")),
            ("all users busy, five late otherwise", late(400, 395), Missed("only 60.00 %")),
            ("all users busy, six late otherwise", late(400, 394), Invalid("60.00 % of the requests")),
            (
                "all users busy for lack of a processor",
                StepFacts { starved_share: 0.3, ..late(400, 400) },
                Invalid("starved of CPU: 30.00 %"),
            ),
            ("late, with steal", StepFacts { stolen_share: 0.25, ..late(6, 0) }, Invalid("took 25.00 %")),
            ("on time, with steal", StepFacts { stolen_share: 0.25, ..good() }, Sustained),
            ("starved but on time", StepFacts { starved_share: 0.3, ..good() }, Sustained),
            ("the queue overflowed", StepFacts { sent: 600, ok: 600, ..late(400, 0) }, Missed("400 of 1000")),
            (
                "one failed",
                StepFacts { ok: 999, worst_error: Some("timeout".to_owned()), ..good() },
                Missed("1 of 1000 requests failed; most common error: timeout"),
            ),
            ("too much processor", StepFacts { client_cpus: 1.61, ..good() }, Invalid("used 1.61 of 2")),
            ("much processor", StepFacts { client_cpus: 1.6, ..good() }, Sustained),
            ("nothing offered", StepFacts { offered: 0, ..good() }, Invalid("nothing was offered")),
            ("interrupted", StepFacts { interrupted: true, ..good() }, Invalid("interrupted")),
            ("slow, and nothing promised", slow(""), Sustained),
            ("slower than promised", slow("p99<50ms"), Missed("intended p99 is 50.0 ms (limit `p99<50ms`)")),
            ("as promised", slow("p99<51ms"), Sustained),
            ("errors within limits", StepFacts { ok: 999, ..slow("errors<0.2%") }, Sustained),
            ("errors beyond them", StepFacts { ok: 998, ..slow("errors<0.2%") }, Missed("0.200 % errors")),
            (
                "slow for lack of a schedule",
                StepFacts { sent_on_time: 0, ..slow("p99<1ms") },
                Invalid("0.00 %"),
            ),
        ];
        for (name, facts, expected) in table {
            assert!(verdict(&facts, &expected), "{name}: expected {expected:?}, got {:?}", judge(&facts));
        }
    }
}
