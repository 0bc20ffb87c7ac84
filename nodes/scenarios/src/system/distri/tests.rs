//! The checkers of Distri catch the bugs they are meant to catch.

use super::checker::{Done, Stored, judge};
use super::collection::{Call, Collection, Said, What};
use super::restored;
use check::Judge;
use check::history::{Operation, Outcome};
use check::linearizability::{self, Limits};

/// Operations one after another.
fn story(steps: &[(What, Said)]) -> Vec<Done> {
    let operation = |(id, (what, said)): (u64, &(What, Said))| Operation {
        client: 1,
        id,
        begin_ns: id * 10,
        end_ns: Some(id * 10 + 5),
        call: Call { collection: "s".into(), what: what.clone() },
        outcome: Outcome::Ok(said.clone()),
    };
    (0..).zip(steps).map(operation).collect()
}

fn a_day() -> Vec<(What, Said)> {
    vec![
        (What::Add(0), Said::NoCollection),
        (What::Open, Said::Done),
        (What::Open, Said::Known),
        (What::Add(1), Said::Done),
        (What::Add(2), Said::Done),
        (What::Add(3), Said::Done),
        (What::Add(4), Said::Done),
        (What::Update(2, 7), Said::Done),
        (What::DeleteRange(3, 4), Said::Deleted(1)),
        (What::DeleteExact(2, 0), Said::Deleted(0)),
        (What::Update(3, 8), Said::Nothing),
        (What::ReadAll, Said::Documents(vec![(1, 0), (2, 7), (4, 0)])),
        (What::DeleteExact(1, 0), Said::Deleted(1)),
        (What::ReadFrom(3), Said::Documents(vec![(4, 0)])),
    ]
}

fn stored(documents: &[(u32, u32)]) -> Stored {
    let document = |(place, (n, v)): (usize, &(u32, u32))| (format!("id-{place}"), *n, *v);
    let documents: Vec<_> = documents.iter().enumerate().map(document).collect();
    let counted = [("s".to_owned(), documents.len() as u64)].into();
    Stored { collections: [("s".to_owned(), documents)].into(), counted }
}

fn is_linearizable(history: &[Done]) -> bool {
    let judgement = linearizability::judge(&Collection, history, Limits::default());
    assert!(judgement.undecided.is_empty());
    judgement.violations.is_empty()
}

#[test]
fn a_legal_day_is_legal() {
    let history = story(&a_day());
    assert!(is_linearizable(&history));
    assert_eq!(judge(&history, &stored(&[(2, 7), (4, 0)])), []);
}

#[test]
fn every_wrong_answer_is_noticed() {
    let wrong = [
        (0, Said::Done),
        (2, Said::Done),
        (8, Said::Deleted(2)),
        (8, Said::Deleted(0)),
        (9, Said::Deleted(1)),
        (10, Said::Done),
        (11, Said::Documents(vec![(1, 0), (2, 7)])),
        (11, Said::Documents(vec![(1, 0), (1, 0), (2, 7), (4, 0)])),
        (11, Said::Documents(vec![(1, 0), (2, 0), (4, 0)])),
        (13, Said::Documents(vec![(3, 0), (4, 0)])),
    ];
    for (place, said) in wrong {
        let mut steps = a_day();
        steps[place].1 = said;
        assert!(!is_linearizable(&story(&steps)), "{:?}", steps[place]);
    }
}

#[test]
fn what_has_no_answer_may_have_happened_or_not() {
    for after in [vec![(1, 0), (2, 7), (4, 0)], vec![(1, 0), (2, 7), (3, 0), (4, 0)]] {
        let mut steps = a_day();
        steps.truncate(9);
        steps.push((What::ReadAll, Said::Documents(after)));
        let mut history = story(&steps);
        history[8].outcome = Outcome::Unknown("nobody knows".into());
        history[8].end_ns = None;
        assert!(is_linearizable(&history));
    }
}

#[test]
fn the_end_must_add_up() {
    let history = story(&a_day());
    let judges = |stored: &Stored| {
        let mut judges: Vec<Judge> = judge(&history, stored).into_iter().map(|found| found.judge).collect();
        judges.dedup();
        judges
    };
    assert_eq!(judges(&stored(&[(2, 7)])), [Judge::Durability], "lost");
    assert_eq!(judges(&stored(&[(2, 0), (4, 0)])), [Judge::Durability], "an older version");
    assert_eq!(judges(&stored(&[(2, 7), (4, 0), (9, 0)])), [Judge::Durability], "strange");
    assert_eq!(judges(&stored(&[(2, 7), (4, 0), (4, 0)])), [Judge::ExactlyOnce], "doubled");
    let mut wrong = stored(&[(2, 7), (4, 0)]);
    wrong.counted.insert("s".into(), 3);
    assert_eq!(judges(&wrong), [Judge::Conservation]);
}

#[test]
fn what_nobody_knows_may_still_happen_later() {
    let mut history =
        story(&[(What::Open, Said::Done), (What::Close, Said::Done), (What::Add(9), Said::Done)]);
    history[1].outcome = Outcome::Unknown("no answer".into());
    assert_eq!(judge(&history, &stored(&[])), [], "it was closed after the document came");
    assert_eq!(judge(&history, &stored(&[(9, 0)])), []);
    history[1].outcome = Outcome::Rejected("not the leader".into());
    assert_eq!(judge(&history, &stored(&[]))[0].judge, Judge::Durability);
}

#[test]
fn what_was_refused_is_not_stored() {
    // An update, and a new document.
    for place in [7, 6] {
        let mut history = story(&a_day());
        history[place].outcome = Outcome::Rejected("no leader".into());
        assert_eq!(judge(&history, &stored(&[(2, 7), (4, 0)])).len(), 1, "{:?}", history[place]);
    }
}

/// The judges that object to a backup which was taken while the step of [`a_day`] at that place was under way.
fn judges_of_backup(place: u64, stored: &Stored) -> Vec<Judge> {
    let found = restored::judge(story(&a_day()), (place * 10 + 1, place * 10 + 4), stored);
    found.into_iter().map(|violation| violation.judge).collect()
}

#[test]
fn a_backup_may_hold_what_was_under_way() {
    assert_eq!(judges_of_backup(1, &Stored::default()), []);
    assert_eq!(judges_of_backup(1, &stored(&[])), []);
    assert_eq!(judges_of_backup(7, &stored(&[(1, 0), (2, 0), (3, 0), (4, 0)])), []);
    assert_eq!(judges_of_backup(7, &stored(&[(1, 0), (2, 7), (3, 0), (4, 0)])), []);
    assert_eq!(judges_of_backup(12, &stored(&[(4, 0), (2, 7)])), []);
}

#[test]
fn a_backup_holds_what_came_before_it_and_nothing_from_after() {
    let wrong = [
        (5, stored(&[(1, 0)]), Judge::Durability, "lost"),
        (3, stored(&[(1, 0), (2, 0)]), Judge::Durability, "added afterwards"),
        (3, stored(&[(0, 0)]), Judge::Durability, "refused"),
        (3, stored(&[(9, 0)]), Judge::Durability, "never sent"),
        (12, stored(&[(2, 0), (4, 0)]), Judge::Durability, "overwritten before"),
        (12, stored(&[(2, 7), (3, 0), (4, 0)]), Judge::Linearizability, "deleted before"),
        (2, Stored::default(), Judge::Linearizability, "the collection is lost"),
        (0, stored(&[]), Judge::Linearizability, "opened afterwards"),
    ];
    for (place, stored, judge, why) in wrong {
        assert_eq!(judges_of_backup(place, &stored), [judge], "{why}");
    }
}
