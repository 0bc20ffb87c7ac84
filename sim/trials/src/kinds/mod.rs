//! The one table of the kinds of trial. Each row has a file of its name, which says when the kind has its turn, what
//! its scenes are, and how they are judged. `points` finds the statements of a request for a fault, `prediction` the
//! likeliest of them, and `tail` those of its jobs.

mod lock_gap;
mod points;
mod prediction;
mod read_back;
mod tail;

mod again;
mod brink;
mod callback;
mod cold_cache;
mod crash;
mod crowd;
mod deploy;
mod edge_values;
mod interleaving;
mod job_crash;
mod job_outage;
mod job_race;
mod joint_start;
mod lag;
mod later;
mod lost_reply;
mod more_data;
mod outage;
mod power_loss;
mod race;
mod second_user;
mod slow_dependency;

pub(crate) use more_data::N_PLUS_ONE;
pub(crate) use race::second_start;

use crate::jobs::Jobs;
use crate::judge::{Alarm, Asked, Judge};
use crate::scene::Scene;
use crate::setting::Prelude;
use crate::spec::TrialSpec;
use crate::subjects::Subject;
use seedstorm_plan::TrialKind;

const TABLE: [(TrialKind, &Kind); 22] = [
    (TrialKind::JobRace, &job_race::KIND),
    (TrialKind::Race, &race::KIND),
    (TrialKind::Outage, &outage::KIND),
    (TrialKind::LostReply, &lost_reply::KIND),
    (TrialKind::Crash, &crash::KIND),
    (TrialKind::PowerLoss, &power_loss::KIND),
    (TrialKind::Lag, &lag::KIND),
    (TrialKind::EdgeValues, &edge_values::KIND),
    (TrialKind::JobCrash, &job_crash::KIND),
    (TrialKind::JobOutage, &job_outage::KIND),
    (TrialKind::Callback, &callback::KIND),
    (TrialKind::SecondUser, &second_user::KIND),
    (TrialKind::Interleaving, &interleaving::KIND),
    (TrialKind::Brink, &brink::KIND),
    (TrialKind::ColdCache, &cold_cache::KIND),
    (TrialKind::JointStart, &joint_start::KIND),
    (TrialKind::Crowd, &crowd::KIND),
    (TrialKind::Again, &again::KIND),
    (TrialKind::SlowDependency, &slow_dependency::KIND),
    (TrialKind::Deploy, &deploy::KIND),
    (TrialKind::Later, &later::KIND),
    (TrialKind::MoreData, &more_data::KIND),
];

pub(crate) fn row(kind: TrialKind) -> Option<&'static Kind> {
    TABLE.into_iter().find(|(listed, _)| *listed == kind).map(|(_, row)| row)
}

/// One scene of a trial.
pub(crate) struct PlannedScene {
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
    /// What a report calls it, and a clause about a step that cannot have it.
    title: &'static str,
    lack: &'static str,
    /// What a failure of it is called.
    pub(crate) checker: &'static str,
    turns: fn(&Subject) -> Vec<Turn<'_>>,
    /// Whether the sweep of a long flow has this turn.
    is_likely: fn(&Subject, Option<&String>) -> bool,
    /// See [`crate::Setting::waits_for_jobs`].
    pub(crate) waits_for_jobs: bool,
    /// See [`crate::Setting::starts_anew`].
    pub(crate) starts_anew: bool,
    /// See [`crate::Setting::loses_sockets`].
    pub(crate) breaks_connections: bool,
    /// See [`is_of_service`].
    is_of_service: bool,
    /// A second user signs in first.
    pub(crate) has_two_users: bool,
    pub(crate) prelude: Option<Planner>,
    pub(crate) scenes: fn(&mut Judge<'_>, &TrialSpec) -> Asked<Vec<PlannedScene>>,
    pub(crate) judge: fn(&mut Judge<'_>, &Scene) -> Asked<Vec<Alarm>>,
}

/// Finds the way to another starting state. There is no trial without one.
type Planner = fn(&mut Judge<'_>) -> Asked<Option<Prelude>>;

/// What a row has unless it says otherwise.
const USUAL: Kind = Kind {
    technique: "races",
    title: "",
    lack: "",
    checker: "serializability",
    turns: |_| Vec::new(),
    is_likely: |_, _| true,
    waits_for_jobs: false,
    starts_anew: false,
    breaks_connections: false,
    is_of_service: false,
    has_two_users: false,
    prelude: None,
    scenes: |_, _| Ok(Vec::new()),
    judge: by_its_state,
};

/// The same for a kind that is about what follows a request.
const OF_JOBS: Kind = Kind {
    is_likely: |step, _| step.jobs == Jobs::Heard,
    waits_for_jobs: true,
    judge: callback::judge,
    ..USUAL
};

/// The same for a kind that asks whether the application keeps serving.
const OF_SERVICE: Kind = Kind { technique: "pools", checker: "recovery", is_of_service: true, ..USUAL };

/// A trial of a step.
#[derive(Clone, Copy)]
pub struct PlannedTrial<'a> {
    /// The trials of the first rounds come first.
    pub round: usize,
    /// What happens to the step.
    pub kind: TrialKind,
    /// The name of its rival, if that is another step.
    pub rival: Option<&'a String>,
    /// The sweep of a long flow has it.
    pub is_likely: bool,
}

/// The trials of a step that a technique draws.
pub fn planned_trials<'a>(technique: &str, subject: &'a Subject) -> Vec<PlannedTrial<'a>> {
    let rows = TABLE.into_iter().filter(|(_, row)| row.technique == technique);
    rows.flat_map(|(kind, row)| {
        let planned = move |(round, rival)| PlannedTrial {
            round,
            kind,
            rival,
            is_likely: match row.is_of_service {
                true => subject.represents.contains(&kind),
                false => (row.is_likely)(subject, rival) && !subject.defers(kind),
            },
        };
        (row.turns)(subject).into_iter().map(planned)
    })
    .collect()
}

/// A kind of trial in the grid of a report.
pub struct Column {
    /// What happens to the step.
    pub kind: TrialKind,
    /// That of the search which draws it.
    pub technique: &'static str,
    /// Why a step cannot have it.
    pub lack: &'static str,
}

/// All kinds, in the order of [`TrialKind`].
pub fn columns() -> Vec<Column> {
    let column = |(kind, row): (TrialKind, &Kind)| Column { kind, technique: row.technique, lack: row.lack };
    let mut all = Vec::from(TABLE.map(column));
    all.sort_by_key(|it| it.kind);
    all
}

/// What a report calls a kind.
pub fn title(kind: TrialKind) -> &'static str {
    row(kind).map_or("", |it| it.title)
}

/// Whether only a trial of this kind can tell if its step has what it needs, such as a job or a limit.
pub fn may_find_nothing(kind: TrialKind) -> bool {
    row(kind)
        .is_some_and(|it| it.waits_for_jobs || it.starts_anew || it.has_two_users || it.prelude.is_some())
}

/// Whether it asks if the application keeps serving, and not which state it leaves.
pub fn is_of_service(kind: TrialKind) -> bool {
    row(kind).is_some_and(|it| it.is_of_service)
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
    /// Whether a trial follows the sweep because the step changes no data. Under lag, a session is what is at stake.
    fn defers(&self, kind: TrialKind) -> bool {
        self.is_incidental && kind != TrialKind::Lag
    }

    pub(crate) fn can_have(&self, kind: TrialKind) -> bool {
        row(kind).is_some_and(|row| !(row.turns)(self).is_empty())
    }

    /// Whether there is anything in the step that a fault could break off.
    fn can_be_interrupted(&self) -> bool {
        !self.is_login && !self.is_silent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All trials of a step, each with whether the sweep has it.
    fn trials(step: &Subject) -> Vec<(TrialKind, Option<&str>, bool)> {
        let all = ["races", "interruptions", "durability", "pools"]
            .map(|technique| planned_trials(technique, step));
        all.concat()
            .iter()
            .map(|planned| (planned.kind, planned.rival.map(String::as_str), planned.is_likely))
            .collect()
    }

    #[test]
    fn the_trials_of_an_incidental_page_are_deferred_and_none_is_dropped() {
        let step = Subject {
            partners: vec!["write".into(), "page".into()],
            incidental_partners: vec!["page".into()],
            calls_with_its_reads: true,
            represents: [TrialKind::Crowd].into(),
            ..Subject::default()
        };
        assert!(trials(&step).contains(&(TrialKind::Race, Some("write"), true)));
        assert!(trials(&step).contains(&(TrialKind::Race, Some("page"), false)));

        let page = Subject { is_incidental: true, ..step.clone() };
        assert_eq!(trials(&page).len(), trials(&step).len());
        assert!(trials(&page).contains(&(TrialKind::Crowd, None, true)));
        assert!(trials(&page).iter().all(|(kind, _, is_swept)| *is_swept == (*kind == TrialKind::Crowd)));
    }
}
