//! Pages that are on trial although they change no data of their own. They take a message from the session, or happen
//! to be loaded while a worker finishes another step's job. A large application has many, so they follow the sweep. Pure.

use crate::jobs::is_a_worker;
use crate::rehearsal::{Effect, Rehearsal};
use seedstorm_protocols::trace::Event;

impl Rehearsal {
    pub(crate) fn is_an_incidental_page(&self, step: usize) -> bool {
        let page = &self.parts[step];
        // One page is on trial for what all pages change, such as a count of views.
        let stands_for_all_pages = page.effect == Effect::Unknown && !page.may_work_late;
        // A link that redirects is a command.
        page.is_safe
            && !page.redirects()
            && !stands_for_all_pages
            && self.writes_only_sessions_and_caches(step)
            && (!page.may_work_late || self.are_late_writes_by_workers(step))
    }

    /// The statements count too, since a job that a page enqueues may have left its queue before the stores are read.
    fn writes_only_sessions_and_caches(&self, step: usize) -> bool {
        let (page, sessions) = (&self.parts[step], &self.session_keys);
        let holds_no_data = |table: &String| sessions.union(&self.caches).any(|asset| asset.name() == table);
        let is_harmless = |event: &Event| {
            !event.is_external
                && !event.statement.is_opaque
                && self.tables_written(event).into_iter().all(holds_no_data)
        };
        self.data_changes(page).all(|(asset, _)| sessions.contains(asset))
            && page.own.iter().filter(|event| self.is_news(event)).all(is_harmless)
    }

    /// Up to the next command. A machine that has served the page may have gone on in a thread instead.
    fn are_late_writes_by_workers(&self, step: usize) -> bool {
        let pages = self.parts[step..].iter().take_while(|part| part.is_safe);
        let may_write = |event: &&Event| {
            self.is_a_write(event) || event.statement.is_opaque || event.statement.calls_a_function
        };
        let mut writes =
            pages.flat_map(|page| &page.late).filter(|event| self.is_news(event)).filter(may_write);
        writes.all(|event| is_a_worker(event.actor, &self.parts[step].own, &self.fronts))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::Asset;
    use crate::observation::Refusal;
    use crate::rehearsal::{Credentials, Footprint, Part, Touch};
    use seedstorm_protocols::Statement;
    use seedstorm_protocols::trace::{Act, Cause, Listener, Peer, Traffic};

    const WEB: usize = 0;
    const WORKER: usize = 1;
    const DATABASE: usize = 2;

    fn write(actor: usize, table: &str) -> Event {
        Event {
            at_ns: 0,
            actor,
            act: Act::Send,
            cause: Cause::Request,
            peer: Peer::Server(DATABASE, Listener::Port(5432)),
            connection: 1,
            statement: Statement { writes: vec![table.into()], ..Statement::default() },
            is_external: false,
            idempotency_key: None,
            error: None,
            is_lost: false,
            traffic: Traffic::default(),
        }
    }

    fn row_in(table: &str) -> Footprint {
        [(Asset::Keys(DATABASE, table.into()), Touch::Added)].into()
    }

    fn page_that_writes(table: &str) -> Part {
        let own = vec![write(WEB, table)];
        Part { is_safe: true, effect: Effect::Writes, changes: row_in(table), own, ..Part::default() }
    }

    /// After a login that adds to `wallets` and `tickets`, of which only `tickets` holds sessions.
    fn is_incidental(page: Part) -> bool {
        let rehearsal = Rehearsal {
            parts: vec![Part { changes: &row_in("tickets") | &row_in("wallets"), ..Part::default() }, page],
            credentials: Some(Credentials { probe: 1, refusal: Refusal::default(), login: vec![0] }),
            session_keys: [Asset::Keys(DATABASE, "tickets".into())].into(),
            fronts: [WEB].into(),
            ..Rehearsal::default()
        };
        rehearsal.is_an_incidental_page(1)
    }

    #[test]
    fn only_the_experiment_says_what_a_session_is() {
        assert!(!is_incidental(page_that_writes("wallets")));
        assert!(is_incidental(page_that_writes("tickets")));
        assert!(!is_incidental(page_that_writes("sessions")));
    }

    #[test]
    fn a_command_a_job_or_a_call_keeps_a_step_in_the_sweep() {
        let page = || page_that_writes("tickets");
        assert!(!is_incidental(Part { is_safe: false, ..page() }));
        assert!(!is_incidental(Part { status: Some(302), ..page() }));
        assert!(!is_incidental(Part { own: vec![write(WEB, "queue")], ..page() }));
        let call = Event { is_external: true, ..write(WEB, "tickets") };
        assert!(!is_incidental(Part { own: vec![call], ..page() }));
    }

    #[test]
    fn a_late_write_may_be_that_of_the_page_unless_a_worker_makes_it() {
        let page = || Part { is_safe: true, effect: Effect::Unknown, ..Part::default() };
        let followed_by = |actor| Part { may_work_late: true, late: vec![write(actor, "views")], ..page() };
        assert!(is_incidental(followed_by(WORKER)));
        assert!(!is_incidental(followed_by(WEB)));
        assert!(!is_incidental(page()));
    }
}
