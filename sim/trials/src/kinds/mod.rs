//! The one table of the kinds of trial. Each row has a file of its name, which says when the kind has its turn, what its
//! scenes are, and how they are judged. `aims` finds the statements for a fault, and `prediction` the likeliest of them.

mod aims;
mod prediction;

use crate::judge::{Alarm, Asked, Judge};
use crate::scene::Scene;
use crate::spec::TrialSpec;
use crate::subjects::Subject;
use seedstorm_plan::TrialKind;

macro_rules! table {
    ($($kind:ident => $file:ident,)+) => {
        $(mod $file;)+

        const ALL: &[TrialKind] = &[$(TrialKind::$kind),+];

        pub(crate) fn row(kind: TrialKind) -> Option<&'static Kind> {
            [$((TrialKind::$kind, &$file::KIND)),+].into_iter().find(|it| it.0 == kind).map(|it| it.1)
        }
    };
}

table! {
    Race => race,
    Outage => outage,
    LostReply => lost_reply,
    Crash => crash,
    PowerLoss => power_loss,
    Lag => lag,
    EdgeValues => edge_values,
}

/// One scene of a trial.
pub(crate) struct Aimed {
    /// The words that a case has for it.
    pub(crate) at: String,
    pub(crate) scene: Scene,
    /// It is among the first to be tried.
    pub(crate) is_likely: bool,
}

/// The round in which a trial has its turn, and the name of its rival if that is another step.
type Turn<'a> = (usize, Option<&'a String>);

/// All that is known of a kind of trial.
pub(crate) struct Kind {
    /// The technique of the search that draws it.
    technique: &'static str,
    /// What a failure of it is called.
    pub(crate) checker: &'static str,
    turns: fn(&Subject) -> Vec<Turn<'_>>,
    pub(crate) scenes: fn(&mut Judge<'_>, &TrialSpec) -> Asked<Vec<Aimed>>,
    pub(crate) judge: fn(&mut Judge<'_>, &Scene) -> Asked<Vec<Alarm>>,
}

/// A trial of a step: its round, its kind, and the name of its rival.
pub type Wish<'a> = (usize, TrialKind, Option<&'a String>);

/// The trials of a step that a technique draws.
pub fn wishes<'a>(technique: &str, subject: &'a Subject) -> Vec<Wish<'a>> {
    let rows =
        ALL.iter().filter_map(|kind| Some((*kind, row(*kind).filter(|it| it.technique == technique)?)));
    rows.flat_map(|(kind, row)| {
        (row.turns)(subject).into_iter().map(move |(round, rival)| (round, kind, rival))
    })
    .collect()
}

/// What a failure of this kind is called.
pub fn checker(kind: TrialKind) -> &'static str {
    row(kind).map_or("", |it| it.checker)
}

/// The state must be that of a serial order.
fn by_its_state(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    judge.judge(scene).map(Vec::from_iter)
}

/// One turn in this round, if the step is to have one.
fn once<'a>(has_a_turn: bool, round: usize) -> Vec<Turn<'a>> {
    Vec::from_iter(has_a_turn.then_some((round, None)))
}

impl Subject {
    /// Whether there is anything in the step that a fault could break off.
    fn can_be_interrupted(&self) -> bool {
        !self.is_login && !self.is_silent
    }
}
