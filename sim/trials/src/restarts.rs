//! Whether a restart could repair what a step leaves. To try it is the dearest of all experiments, and a start that never
//! looks at the step's data cannot know that anything is wrong. Pure.

use crate::rehearsal::{ANY_TABLE, Effect, Rehearsal, bare};
use seedstorm_protocols::Statement;
use seedstorm_protocols::trace::{Act, Event, Peer};
use std::collections::BTreeSet;

fn names_any(statement: &Statement, tables: &BTreeSet<&str>) -> bool {
    let mut named = statement.reads.iter().chain(&statement.writes);
    named.any(|table| table == ANY_TABLE || tables.contains(bare(table)))
}

impl Rehearsal {
    /// A routine of the application may do anything, whatever its name. The store's own functions repair nothing.
    fn may_call_a_routine(&self, event: &Event) -> bool {
        let has_none =
            matches!(event.peer, Peer::Server(machine, _) if self.stores_without_routines.contains(&machine));
        event.statement.calls_a_function && !has_none
    }

    /// `damaged` are the tables in which a scene of the step differs from its reference run.
    pub(crate) fn is_beyond_a_restart(&self, step: usize, damaged: &BTreeSet<&str>) -> bool {
        let changed = self.data_changes(&self.profiles[step]).map(|(asset, _)| asset);
        let changed = Vec::from_iter(changed.filter(|asset| !self.session_keys.contains(asset)));
        let tables = damaged | &BTreeSet::from_iter(changed.iter().map(|asset| bare(asset.name())));
        let of_reads = self
            .profiles
            .iter()
            .filter(|profile| profile.effect == Effect::None)
            .flat_map(|profile| &profile.own);
        // A check of readiness may load a page. But a start may also send the statement of a page, and act on its result.
        let of_pages = BTreeSet::from_iter(of_reads.map(Event::shape));
        let is_usual = |event: &Event| {
            self.background.contains(event.shape())
                || of_pages.contains(event.shape()) && !names_any(&event.statement, &tables)
        };
        // A step may keep a journal in a store, and remove it before its changes are read.
        let writes = self.profiles[step].own.iter().filter(|own| !self.is_only_for_sessions_and_caches(own));
        let written_stores = BTreeSet::from_iter(writes.map(|own| &own.peer));
        let is_with_another_store = |event: &Event| {
            self.protocol_of(&event.peer).is_some()
                && !written_stores.contains(&event.peer)
                && !changed
                    .iter()
                    .any(|asset| matches!(event.peer, Peer::Server(own, _) if own == asset.machine()))
        };
        // A start that writes may be a first one, and the next may then take another course.
        let is_blind = |event: &Event| {
            let statement = &event.statement;
            let asks_about_other_things = self.protocol_of(&event.peer).is_some()
                && statement.writes.is_empty()
                && !statement.is_opaque
                && !self.may_call_a_routine(event)
                && !names_any(statement, &tables);
            is_usual(event) || is_with_another_store(event) || asks_about_other_things
        };
        // An application may put off a part of its start until its first request. What later requests send too is none.
        let mut requests = self.profiles.iter().map(|profile| &profile.own);
        let first = requests.find(|events| events.iter().any(|event| event.act == Act::Send));
        let later = BTreeSet::from_iter(requests.flatten().map(Event::shape));
        let mut only_at_first = first.into_iter().flatten().filter(|event| !later.contains(event.shape()));
        let is_first_blind =
            only_at_first.all(|event| is_with_another_store(event) || !names_any(&event.statement, &tables));
        self.start.as_ref().is_some_and(|events| events.iter().all(is_blind))
            && is_first_blind
            && self.is_all_stored(step)
            && !self.has_loose_ends(step)
            && self.stores.sqlite.is_empty()
            && self.events().all(|event| !event.statement.is_opaque || event.is_external)
            && !(0..self.profiles.len()).any(|other| self.writes_through_functions(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{DATABASE, REDIS, WEB, event, read, rehearsal, step_that_adds_to, write};
    use crate::rehearsal::StepProfile;

    fn spares_the_restart(start: Option<Vec<Event>>, first_request: &str) -> bool {
        let page = StepProfile { own: vec![read(WEB, DATABASE, first_request)], ..StepProfile::default() };
        let rehearsal = Rehearsal { start, ..rehearsal(vec![page, step_that_adds_to("orders")]) };
        rehearsal.is_beyond_a_restart(1, &["stock"].into())
    }

    fn call(function: &str) -> Event {
        let shape = format!("SELECT {function}");
        event(WEB, DATABASE, Statement { shape, calls_a_function: true, ..Statement::default() })
    }

    #[test]
    fn a_start_that_only_asks_about_other_things_repairs_nothing() {
        let start = [read(WEB, DATABASE, "migrations"), write(WEB, REDIS, "?")];
        assert!(spares_the_restart(Some(start.into()), "settings"));
    }

    #[test]
    fn a_function_may_repair_whatever_its_name() {
        for function in ["current_orders_repair()", "pg_fix()", "version(), repair()"] {
            assert!(!spares_the_restart(Some(vec![call(function)]), "settings"), "{function}");
        }
    }

    #[test]
    fn a_function_repairs_nothing_in_a_store_without_routines() {
        let spares_the_restart = |store: usize| {
            let (start, stores_without_routines) =
                (Some(vec![call("pg_try_advisory_lock(?)")]), [store].into());
            let page = StepProfile { own: vec![read(WEB, DATABASE, "settings")], ..StepProfile::default() };
            let visit = rehearsal(vec![page, step_that_adds_to("orders")]);
            Rehearsal { start, stores_without_routines, ..visit }.is_beyond_a_restart(1, &["stock"].into())
        };
        assert_eq!([DATABASE, REDIS].map(spares_the_restart), [true, false]);
    }

    #[test]
    fn a_start_may_find_the_journal_that_a_step_keeps_in_another_store_until_it_is_done() {
        let mut step = step_that_adds_to("orders");
        step.own.push(write(WEB, REDIS, "journal"));
        let start = Some(vec![read(WEB, REDIS, "journal")]);
        let page = StepProfile { own: vec![read(WEB, DATABASE, "settings")], ..StepProfile::default() };
        let rehearsal = Rehearsal { start, ..rehearsal(vec![page, step]) };
        assert!(!rehearsal.is_beyond_a_restart(1, &["orders", "journal"].into()));
    }

    #[test]
    fn a_start_may_act_on_what_a_page_only_shows() {
        let page = |table| StepProfile {
            effect: Effect::None,
            own: vec![read(WEB, DATABASE, table)],
            ..StepProfile::default()
        };
        let visit = rehearsal(vec![page("settings"), step_that_adds_to("orders"), page("orders")]);
        let rehearsal = Rehearsal { start: Some(vec![read(WEB, DATABASE, "orders")]), ..visit };
        assert!(!rehearsal.is_beyond_a_restart(1, &["orders"].into()));
    }

    #[test]
    fn a_start_that_may_see_the_damage_or_may_be_a_first_one_is_tried() {
        let tables = ["orders", "stock", ANY_TABLE].map(|table| read(WEB, DATABASE, table));
        let unknown_server = read(WEB, REDIS + 1, "/reconcile");
        for event in
            tables.into_iter().chain([call("repair()"), write(WEB, DATABASE, "migrations"), unknown_server])
        {
            assert!(!spares_the_restart(Some(vec![event.clone()]), "settings"), "{}", event.shape());
        }
        assert!(!spares_the_restart(Some(Vec::new()), "orders"));
        assert!(!spares_the_restart(None, "settings"));
    }
}
