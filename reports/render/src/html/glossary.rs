//! What the terms on the page mean. Terms that the page does not use are left out.

use crate::model::Report;
use crate::totals::{Campaign, is_closed_loop};
use maud::{Html, html};

type Terms = &'static [(&'static str, &'static str)];

const VERDICTS: Terms = &[
    ("PASS, FAIL", "Every check passed; or a checker found a violated invariant."),
    ("harness fault", "The run gave no result: it was stuck, or Seedstorm itself failed."),
];

const SIMULATION: Terms = &[
    (
        "seed",
        "A number that determines every delay, fault and choice in one simulated run. The same seed on the same code gives the same event hash.",
    ),
    ("planned, injected", "A fault was in the seed's plan; it started on at least one machine."),
    (
        "took effect",
        "The fault changed something that a machine could observe: it delayed a packet, killed a running process, lost a write. A fault that never takes effect tests nothing.",
    ),
];

const TRIALS: Terms = &[
    ("step", "One request of the recorded visit."),
    ("trial", "The test of one step with one kind of fault. Each trial has a seed."),
    ("injection point", "The statement or the change of a file at which a trial injects its fault."),
    ("cause", "The failures that seem to come from one bug."),
];

const INCONCLUSIVE: Terms = &[(
    "INCONCLUSIVE",
    "Every seed passed, but an expected fault never took effect, no operation succeeded, or a coverage point was never reached, so that part is untested.",
)];

const COVERAGE: Terms = &[(
    "coverage point",
    "A location or condition marked in the code (sometimes!, reachable!) that a campaign must reach.",
)];

const OPERATIONS: Terms = &[(
    "ok, rejected, unknown",
    "The operation succeeded; it was refused and had no effect; it got no response, so it may or may not have taken effect.",
)];

const LOAD: Terms = &[
    (
        "offered",
        "Requests that were due. The schedule never waits for responses, so a slow service does not lower the rate.",
    ),
    ("intended latency", "From the moment a request was due to the end of its response: what a user waits."),
    (
        "service latency",
        "From sending a request to the end of its response. It omits the time that a late request waited to be sent.",
    ),
    (
        "queue",
        "From the moment a request was due until it was sent. Intended latency is queue time plus service latency.",
    ),
    ("pacer lag", "How late the thread that starts requests woke up."),
    (
        "VALID, INVALID",
        "The load generator kept to its schedule; or it did not, and the step's results say nothing about the service.",
    ),
];

const CLOSED_LOOP: Terms = &[(
    "closed loop",
    "Each of a fixed number of users sends its next request once it has a response. A slow service lowers the rate, so latency is lower than users who arrive on their own would see.",
)];

const LIMITS: Terms = &[
    (
        "sustained, missed",
        "The service met every limit under this load; or it breached the one that is named.",
    ),
    ("p50, p99, p99.9", "The latency that 50, 99 or 99.9 % of requests did not exceed."),
];

pub(super) fn section(report: &Report) -> Html {
    let campaign = report.simulation.as_ref().map(Campaign::of).unwrap_or_default();
    let is_closed = report.load.as_ref().map(|load| is_closed_loop(load.target_rps));
    let groups = [
        (true, VERDICTS),
        (report.simulation.is_some(), SIMULATION),
        (report.simulation.as_ref().is_some_and(|it| !it.record().grid.is_empty()), TRIALS),
        (!campaign.missing.is_empty(), INCONCLUSIVE),
        (!campaign.states.is_empty(), COVERAGE),
        (campaign.all_operations() > 0, OPERATIONS),
        (is_closed == Some(false), LOAD),
        (is_closed == Some(true), CLOSED_LOOP),
        (report.load.is_some(), LIMITS),
    ];
    let terms = groups.into_iter().filter(|(is_used, _)| *is_used).flat_map(|(_, terms)| terms);
    html! {
        section id="glossary" {
            h2 { "Glossary" }
            dl.glossary {
                @for (term, meaning) in terms { div { dt { (term) } dd { (meaning) } } }
            }
        }
    }
}
