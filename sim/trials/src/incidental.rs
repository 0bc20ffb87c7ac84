//! Steps that are on trial although they change no data of their own. They write to the session, or happen to be loaded
//! while a worker finishes another step's job. A large application has many, so they follow the sweep. Pure.

use crate::jobs::is_a_worker;
use crate::lab::Asset;
use crate::rehearsal::{Effect, Rehearsal, Touch};
use seedstorm_protocols::trace::Event;

impl Rehearsal {
    pub(crate) fn is_incidental_step(&self, step: usize) -> bool {
        let profile = &self.profiles[step];
        // Such a step may change memory. Or it is the page that is on trial for what all pages change.
        let is_unexplained = profile.effect == Effect::Unknown && !profile.may_work_late;
        // The statements count too, since a job that a step enqueues may have left its queue before the stores are read.
        let mut statements = profile.own.iter().filter(|event| !self.is_forwarded(step, event));
        let is_a_renewal = self.only_renews_a_session(step);
        let renews = |event: &Event| {
            let is_of_sessions =
                |table: &String| self.session_tables.iter().any(|asset| asset.name() == table);
            let is_plain = !event.is_external && !event.statement.is_opaque;
            is_a_renewal && is_plain && self.tables_written(event).into_iter().all(is_of_sessions)
        };
        !is_unexplained
            && (!self.changes_data(step) || is_a_renewal)
            && statements.all(|event| self.is_only_for_sessions_and_caches(event) || renews(event))
            && (!profile.may_work_late || self.are_late_writes_by_workers(step))
    }

    /// Whether a step is a page whose only changes are updates in a table of sessions.
    fn only_renews_a_session(&self, step: usize) -> bool {
        let is_a_renewal = |(asset, touch): &(Asset, Touch)| {
            self.session_tables.contains(asset) && matches!(touch, Touch::Updated(_))
        };
        self.profiles[step].is_safe && self.data_changes(&self.profiles[step]).all(is_a_renewal)
    }

    /// Whether an event is known to change nothing else.
    pub(crate) fn is_only_for_sessions_and_caches(&self, event: &Event) -> bool {
        let holds_no_data =
            |table: &String| self.session_keys.union(&self.caches).any(|asset| asset.name() == table);
        !self.is_foreground(event)
            || !event.is_external
                && !event.statement.is_opaque
                && self.tables_written(event).into_iter().all(holds_no_data)
    }

    /// The same for one that names what it writes. A `COMMIT` does not.
    pub(crate) fn writes_only_sessions_and_caches(&self, event: &Event) -> bool {
        !event.statement.writes.is_empty() && self.is_only_for_sessions_and_caches(event)
    }

    /// Whether a proxy only passes the request of a step on to the application.
    fn is_forwarded(&self, step: usize, event: &Event) -> bool {
        let mut own = self.profiles[step]
            .own
            .iter()
            .filter(|other| other.actor == event.actor && other.file().is_none());
        self.fronts.contains(&event.actor)
            && !event.is_external
            && !event.statement.is_opaque
            && self.protocol_of(&event.peer).is_none()
            && event.shape().starts_with(&format!("{} /", self.profiles[step].method))
            && own.all(|other| std::ptr::eq(other, event))
    }

    /// Up to the next command. A machine that has served the page may have gone on in a thread instead.
    fn are_late_writes_by_workers(&self, step: usize) -> bool {
        let pages = self.profiles[step..].iter().take_while(|profile| profile.is_safe);
        let may_write = |event: &&Event| {
            self.is_a_write(event) || event.statement.is_opaque || event.statement.calls_a_function
        };
        let mut writes =
            pages.flat_map(|page| &page.late).filter(|event| self.is_foreground(event)).filter(may_write);
        writes.all(|event| is_a_worker(event.actor, &self.profiles[step].own, &self.fronts))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{DATABASE, WEB, WORKER};
    use crate::observation::Refusal;
    use crate::rehearsal::{Credentials, Footprint, StepProfile};

    fn write(actor: usize, table: &str) -> Event {
        crate::fixtures::write(actor, DATABASE, table)
    }

    fn row_in(table: &str) -> Footprint {
        [(Asset::Keys(DATABASE, table.into()), Touch::Added)].into()
    }

    fn page_that_writes(table: &str) -> StepProfile {
        let own = vec![write(WEB, table)];
        StepProfile {
            is_safe: true,
            effect: Effect::Writes,
            changes: row_in(table),
            own,
            ..StepProfile::default()
        }
    }

    /// After a login that adds to `wallets` and `tickets`, of which only `tickets` holds sessions.
    fn is_incidental(page: StepProfile) -> bool {
        let rehearsal = Rehearsal {
            profiles: vec![
                StepProfile { changes: &row_in("tickets") | &row_in("wallets"), ..StepProfile::default() },
                page,
            ],
            credentials: Some(Credentials { probe: 1, refusal: Refusal::default(), login: vec![0] }),
            session_keys: [Asset::Keys(DATABASE, "tickets".into())].into(),
            fronts: [WEB].into(),
            ..Rehearsal::default()
        };
        rehearsal.is_incidental_step(1)
    }

    #[test]
    fn only_the_experiment_says_what_a_session_is() {
        assert!(!is_incidental(page_that_writes("wallets")));
        assert!(is_incidental(page_that_writes("tickets")));
        assert!(!is_incidental(page_that_writes("sessions")));
    }

    #[test]
    fn a_table_of_sessions_defers_only_a_page_that_updates_it() {
        let table = Asset::Table(DATABASE, "tokens".into());
        let update = || Touch::Updated("used".into());
        for (is_safe, touch, expected) in
            [(true, update(), true), (false, update(), false), (true, Touch::Added, false)]
        {
            let step = StepProfile {
                is_safe,
                changes: [(table.clone(), touch)].into(),
                ..page_that_writes("tokens")
            };
            let rehearsal = Rehearsal {
                profiles: vec![step],
                session_tables: [table.clone()].into(),
                ..Rehearsal::default()
            };
            assert_eq!(rehearsal.is_incidental_step(0), expected);
        }
    }

    #[test]
    fn a_job_or_a_call_keeps_a_step_in_the_sweep_and_its_method_does_not() {
        let page = || page_that_writes("tickets");
        assert!(is_incidental(StepProfile { is_safe: false, ..page() }));
        assert!(is_incidental(StepProfile { status: Some(302), ..page() }));
        assert!(!is_incidental(StepProfile { own: vec![write(WEB, "queue")], ..page() }));
        let call = Event { is_external: true, ..write(WEB, "tickets") };
        assert!(!is_incidental(StepProfile { own: vec![call], ..page() }));
    }

    #[test]
    fn a_late_write_may_be_that_of_the_page_unless_a_worker_makes_it() {
        let page = || StepProfile { is_safe: true, effect: Effect::Unknown, ..StepProfile::default() };
        let followed_by =
            |actor| StepProfile { may_work_late: true, late: vec![write(actor, "views")], ..page() };
        assert!(is_incidental(followed_by(WORKER)));
        assert!(!is_incidental(followed_by(WEB)));
        assert!(!is_incidental(page()));
    }
}
