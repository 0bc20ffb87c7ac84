//! A failing run beside its twin, which lacks the deciding fault and passes.

use crate::facts::What;
use crate::lapses::{Lapse, lapses};
use crate::run::{Id, Run, Source};
use crate::words::units::instant;
use reports::story::{EntryKind, Line, Twin};
use std::collections::{BTreeMap, BTreeSet};

/// Lines of each run after they part, and log lines that only one has.
const SHOWN: (usize, usize) = (14, 60);

/// What a failing run has and its twin has not. Without a twin, what it had not before its first fault.
pub(crate) struct Novelties {
    /// The fault that the twin lacks.
    pub(crate) deciding: Option<usize>,
    /// The events of each new shape, in the order of the first ones.
    pub(crate) series: Vec<Vec<Id>>,
    /// The other way round: what it has stopped doing.
    pub(crate) lapses: Vec<Lapse>,
    all: BTreeSet<Id>,
}

impl Novelties {
    pub(crate) fn of(run: &Run<'_>, twin: Option<&(Run<'_>, usize)>) -> Self {
        let is_compared = |run: &Run<'_>, id: Id| match run.kind(id) {
            EntryKind::Message => run.message(id).is_none_or(|it| it.is_error),
            kind => matches!(kind, EntryKind::Log | EntryKind::Process) && run.what(id).is_some(),
        };
        let shapes = |run: &Run<'_>, until_ns: u64| {
            BTreeSet::from_iter(
                run.between(0, until_ns).filter(|id| is_compared(run, *id)).map(|id| run.shape(id)),
            )
        };
        let serves_ns = run.facts.operations.first().map_or(0, |operation| operation.begin_ns);
        let calm_until_ns = run.facts.faults.first().map_or(serves_ns, |fault| fault.from_ns);
        let usual = twin.map_or_else(|| shapes(run, calm_until_ns), |(twin, _)| shapes(twin, u64::MAX));
        let mut new = BTreeMap::<String, Vec<Id>>::new();
        for id in run.all().filter(|id| is_compared(run, *id)) {
            let shape = run.shape(id);
            if !usual.contains(&shape) {
                new.entry(shape).or_default().push(id);
            }
        }
        let mut series = Vec::from_iter(new.into_values());
        series.sort();
        Novelties {
            deciding: twin.map(|(_, fault)| *fault),
            all: series.iter().flatten().copied().collect(),
            series,
            lapses: lapses(run, twin.map(|(twin, _)| twin)),
        }
    }

    pub(crate) fn has(&self, id: Id) -> bool {
        self.all.contains(&id)
    }
}

/// How alarming a log line sounds, from 0 to 3.
pub(crate) fn alarm(line: &str) -> u8 {
    const WORDS: [&[&str]; 3] = [
        &[
            "leader",
            "leads",
            "elect",
            "recover",
            "snapshot",
            "retry",
            "again",
            "slow",
            "took too long",
            "replay",
        ],
        &[
            "error",
            "fail",
            "warn",
            "wrn",
            "cannot",
            "could not",
            "unable",
            "refus",
            "reject",
            "invalid",
            "timed out",
            "timeout",
        ],
        &[
            "panic",
            "fatal",
            "corrupt",
            "damage",
            "mismatch",
            "exception",
            "revok",
            "expired",
            "skip",
            "ignor",
            "discard",
            "truncat",
        ],
    ];
    // A count of none is no alarm.
    let line = line.to_lowercase();
    let line = String::from_iter(
        line.split_inclusive([',', '.'])
            .filter(|part| !part.replace(' ', "").contains(":0") || part.contains('"')),
    );
    WORDS
        .iter()
        .rposition(|words| words.iter().any(|word| line.contains(word)))
        .map_or(0, |level| level as u8 + 1)
}

/// Its lines of the failing run have the ids of events where the places of entries belong.
pub(crate) fn compare(
    run: &Run<'_>,
    (twin, fault): &(Run<'_>, usize),
    novelties: &Novelties,
) -> Option<Twin> {
    let lacks_all = *fault >= run.facts.faults.len();
    let place = if lacks_all { 0 } else { *fault };
    let (id, fault) = (run.find(Source::Fault(place))?, run.facts.faults.get(place)?);
    // Any thread waits now and then, and the harness notes the moment of a fault in both runs.
    let is_deed = |run: &Run<'_>, id: &Id| match run.what(*id) {
        Some(what @ (What::Stalls { .. } | What::Note(_))) => !what.is_wait_in_a_call() && !what.is_trigger(),
        _ => matches!(run.events[*id].source, Source::Fact(..)),
    };
    let deeds =
        |run: &Run<'_>| Vec::from_iter(run.between(fault.from_ns, u64::MAX).filter(|id| is_deed(run, id)));
    let (own, others) = (deeds(run), deeds(twin));
    let is_same = |(one, other): &(&Id, &Id)| {
        run.at(**one) == twin.at(**other) && run.text(**one) == twin.text(**other)
    };
    let same = own.iter().zip(&others).take_while(is_same).count();
    let firsts =
        own.get(same).map(|id| run.at(*id)).into_iter().chain(others.get(same).map(|id| twin.at(*id)));
    let line = |run: &Run<'_>, id: Id| Line {
        at_ns: run.at(id),
        who: run.who(id),
        text: run.brief(id, 240),
        tone: run.tone(id),
        entry: Some(id),
    };
    let only_failing =
        novelties.series.iter().filter(|series| run.printed(series[0]).is_some() && run.payloads);
    let counted = |series: &Vec<Id>| {
        let first = line(run, series[0]);
        let again = (series.len() > 1).then(|| {
            format!(" ({} like it, until {})", series.len(), instant(run.at(series[series.len() - 1])))
        });
        Line { text: first.text.clone() + &again.unwrap_or_default(), ..first }
    };
    let mut only_failing = Vec::from_iter(only_failing);
    only_failing.sort_by_key(|series| std::cmp::Reverse(run.printed(series[0]).map(alarm)));
    only_failing.truncate(SHOWN.1);
    only_failing.sort();
    // A program that starts again would fill the column with its banner.
    let is_news = |id: &&Id| run.printed(**id).is_none() || novelties.has(**id);
    Some(Twin {
        without: match fault.machines[..] {
            _ if lacks_all => "any fault".into(),
            [_] => format!("the {} of {}", fault.kind, run.who(id)),
            _ => format!("the {}", fault.kind),
        },
        parts_at_ns: firsts.min().unwrap_or(fault.from_ns),
        failing: [id]
            .iter()
            .chain(own[same..].iter().filter(is_news))
            .take(SHOWN.0)
            .map(|id| line(run, *id))
            .collect(),
        passing: others[same..]
            .iter()
            .take(SHOWN.0)
            .map(|id| Line { entry: None, ..line(twin, *id) })
            .collect(),
        only_failing: only_failing.into_iter().map(counted).collect(),
    })
}
