//! Elections in a cluster that has lost nobody, while `loadgen` writes 10,000 times a second and the
//! clients of `beside` ask for the heaviest query.

use super::place::Place;
use super::requests::{self, RPS};
use super::table::{Bar, Row, number};
use super::{FiguresOptions, beside, ours, query};
use seedstorm_console::println;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

/// Share of the rate that must really be sent: a lighter load proves nothing.
const LEAST_SENT: f64 = 0.8;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    println!();
    let program = place.beside("loadgen")?;
    let cluster = ours::start(place)?;
    let apis = cluster.targets(&place.http)?;
    let first = query::store(place, &apis[0], beside::POINTS)?;
    let seconds = options.seconds.max(beside::LEAST.as_secs());
    let (mut most, mut spoiled) = (0u64, None);
    for round in 1..=options.rounds {
        let before = beside::terms(place, &apis)?;
        let (program, folder, targets) = (program.clone(), place.fresh_folder("load")?, apis.clone());
        let drive = move || requests::drive(&program, &folder, seconds, &targets);
        // In a block, so that it begins only once the queries run.
        let load = async move { tokio::task::spawn_blocking(drive).await };
        let (step, asked) = beside::among_queries(place, &apis, first, load);
        let step = step??;
        let elections = begun(&before, &beside::terms(place, &apis)?);
        let [sent, ok] = [step.sent, step.ok].map(|count| count as f64 / step.duration_seconds);
        let answered = asked.answered.load(Ordering::Relaxed);
        println!(
            "elections  round {round}: {elections}; writes: {}/s sent, {}/s answered; \
             queries: {answered} answered, {} refused",
            number(sent),
            number(ok),
            asked.refused.load(Ordering::Relaxed)
        );
        most = most.max(elections);
        spoiled = spoiled.or_else(|| complaint(elections, sent, answered));
    }
    Ok(Row { spoiled, ..Row::new("elections under load", "elections", most as f64, Bar::AtMost(0.0)) })
}

/// Terms that were begun in between, in all groups together.
fn begun(before: &BTreeMap<u64, u64>, after: &BTreeMap<u64, u64>) -> u64 {
    after.iter().map(|(group, term)| term.saturating_sub(before.get(group).copied().unwrap_or(0))).sum()
}

/// What speaks against a run. An election is among it, or the median of several runs would hide it.
fn complaint(elections: u64, sent_per_second: f64, queries_answered: usize) -> Option<String> {
    if elections > 0 {
        return Some(format!("elections in one run: {elections}"));
    }
    if sent_per_second < LEAST_SENT * RPS {
        return Some(format!(
            "only {} of {} writes a second were sent",
            number(sent_per_second),
            number(RPS)
        ));
    }
    (queries_answered == 0).then(|| "no query was answered".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_new_term_is_an_election() {
        let before = BTreeMap::from([(0, 1), (1, 4), (2, 2)]);
        assert_eq!(begun(&before, &before), 0);
        assert_eq!(begun(&before, &BTreeMap::from([(0, 1), (1, 6), (2, 3)])), 3);
    }

    #[test]
    fn only_a_calm_run_under_the_whole_load_counts() {
        assert_eq!(complaint(0, 9_900.0, 1), None);
        assert!(complaint(1, RPS, 1).is_some());
        assert!(complaint(0, 5_000.0, 1).is_some());
        assert!(complaint(0, RPS, 0).is_some());
    }
}
