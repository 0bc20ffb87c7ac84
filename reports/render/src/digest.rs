//! The warnings and notes that the report of a flow shows unasked: those with a next step, and what was left unchecked.

use crate::coverage::quoted;
use crate::format::plural;
use crate::model::SimulationReport;
use crate::record::Outcome;
use crate::warnings::Seen;
use std::collections::BTreeSet;

/// With the line that says how many more there are.
pub(crate) const MOST_LINES: usize = 10;
const ROW: usize = 90;

/// By checker, the most telling first. A warning that has none is among the rest.
const NEXT_STEPS: [(&str, &str); 29] = [
    ("no-flow", "Record a visit that writes, and then lists what it has written"),
    ("failing-requests", "Run `seedstorm test --dry-run`, and mend those steps"),
    ("outdated-case", "Make the case fit the system file, or delete it"),
    ("process-ends", "Read the program's last lines with --logs"),
    ("hidden-damage", "Add a read of those rows to the visit, to learn whether users notice"),
    ("worker-state", "Keep it in a store, unless each process may have its own"),
    ("server-error", "Catch that error, and refuse the request with a 4xx"),
    ("leak", "Release it when the request ends"),
    ("stuck-request", "Unless that is meant, give back connections and locks on every path"),
    ("slow-recovery", "Give each call and each wait for a connection a timeout"),
    ("starvation", "Take only one connection or lock at a time"),
    ("blocked-by-start", "Run migrations in a job, or give them a short `lock_timeout`"),
    ("fails-later", "Renew what expires, and check a connection before it is used"),
    ("stalled-bystander", "Hold no connection or lock during that call"),
    ("too-many-retries", "Retry in one layer only, a few times, and within a deadline"),
    ("stampede", "Let one request fill the cache, while the others wait for it"),
    ("n-plus-one", "Fetch those rows with one statement, such as a join"),
    ("no-timeout", "Give that call a timeout"),
    ("overwhelmed", "Limit how many run at once, and answer the rest with 503"),
    ("dropped-request", "At SIGTERM, finish the open requests before the program ends"),
    ("costlier-step", "Compare its statements with those of the baseline"),
    ("failed-job", "Retry the job when a server has been away"),
    ("queue-gap", "Use a queue that takes a job and notes that at once"),
    ("unsynced-commit", "Set `PRAGMA synchronous = EXTRA`"),
    ("passing-damage", "Make its writes one transaction, unless every client retries"),
    ("repeated-callback", "Store the id of each callback, and ignore a second one"),
    ("stale-read", "Read from the primary after a write"),
    ("skipped-number", "Take the number in the transaction that uses it"),
    ("volatile-data", "Keep it on a volume or in a store"),
];

/// For hidden damage that is a call, which no read could show.
const FOR_A_CALL: &str = "Name the call in `promises` if it has to be made exactly once";

/// A warning that stands for all of its checker, or a note.
pub(crate) struct Brief {
    pub text: String,
    /// What to do about it, and the command that shows it again.
    pub next: Option<(&'static str, String)>,
    pub is_warning: bool,
}

/// What is shown, and how much is not.
pub(crate) struct Digest {
    pub briefs: Vec<Brief>,
    /// `3 more warnings and 7 notes`.
    pub rest: Option<String>,
}

impl Brief {
    pub(crate) fn lines(&self) -> usize {
        self.rows() + usize::from(self.next.is_some())
    }

    /// On a screen, its text gets so many at least. One row of a warning ends before it has named the damage.
    pub(crate) fn rows(&self) -> usize {
        1 + usize::from(self.text.len() > ROW)
    }
}

impl SimulationReport {
    /// `None` unless it has trials, or if all was asked for. A warning that fails the campaign is never left out.
    pub(crate) fn digest(&self) -> Option<Digest> {
        let record = self.record();
        if record.grid.is_empty()
            || record.shows_all_notes
            || record.denies_warnings
            || record.warnings.iter().any(|it| record.denies(it))
        {
            return None;
        }
        let (warnings, remarks) = (self.warnings(), self.remarks());
        let unconfirmed =
            Vec::from_iter(record.grid.cells.iter().filter(|it| it.outcome == Outcome::Unconfirmed));
        // Each stands for so many warnings, and so many notes.
        let mut all = Vec::from_iter(unconfirmed.first().map(|first| {
            let steps = quoted(BTreeSet::from_iter(unconfirmed.iter().map(|it| &it.step)), 4);
            let seed = self.seeds.iter().rfind(|it| first.seeds.contains(&it.seed));
            let next = seed.map(|it| ("To find out", it.replay.clone()));
            (Brief { text: format!("unconfirmed: damage after {steps}"), next, is_warning: true }, [0, 0])
        }));
        let notes = |is_warning| {
            let own = remarks.iter().filter(move |it| it.is_warning == is_warning && it.is_about_the_system);
            own.map(move |it| (Brief { text: it.text.clone(), next: None, is_warning }, [0, 1]))
        };
        all.extend(notes(true));
        for (checker, next) in NEXT_STEPS {
            let own = Vec::from_iter(warnings.iter().filter(|it| it.warning.signature.checker == checker));
            let Some(Seen { warning, seed, .. }) = own.first() else { continue };
            let more = if own.len() > 1 { format!(" (1 of {})", own.len()) } else { String::new() };
            let next = if warning.text.contains("`promises`") { FOR_A_CALL } else { next };
            let next = Some((next, seed.map(|it| it.replay.clone()).unwrap_or_default()));
            let text = format!("warning {checker}{more}: {}", warning.text);
            all.push((Brief { text, next, is_warning: true }, [1, 0]));
        }
        let (mut briefs, mut rest, mut lines) = (Vec::new(), [warnings.len(), remarks.len()], 1);
        for (brief, shown) in all.into_iter().chain(notes(false)) {
            if lines + brief.lines() <= MOST_LINES {
                (lines, rest) = (lines + brief.lines(), [0, 1].map(|it| rest[it] - shown[it]));
                briefs.push(brief);
            }
        }
        let rest = rest.into_iter().zip(["more warning", "more note"]).filter(|it| it.0 > 0);
        let rest = rest
            .map(|(count, noun)| plural(count as u64, noun))
            .reduce(|one, other| format!("{one} and {other}"));
        Some(Digest { briefs, rest })
    }
}
