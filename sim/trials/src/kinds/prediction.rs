//! Which injection points of a request are likeliest to do damage, by the tables that its statements read and write. A
//! trace has no error paths, triggers or locks in memory, so this only orders the work: the other injection points have
//! their trials later.

use crate::rehearsal::{ANY_TABLE, Rehearsal, Touch, bare};
use crate::scene::Fault;
use seedstorm_protocols::trace::Event;
use std::collections::BTreeSet;

pub(super) fn is_in_one_transaction(one: &Event, other: &Event) -> bool {
    (one.connection, one.statement.transaction) == (other.connection, other.statement.transaction)
}

/// One that says what to do about a conflict may change a row that is there.
fn is_a_plain_insert(event: &Event) -> bool {
    let shape = event.shape().to_ascii_uppercase();
    shape.starts_with("INSERT") && !shape.contains(" ON ")
}

impl Rehearsal {
    /// Whether the statements of a step say all that it does to its stores.
    pub(crate) fn is_heard(&self, step: usize) -> bool {
        let own = || self.profiles[step].own.iter().filter(|it| !it.is_external);
        own().any(|it| !self.tables_written(it).is_empty())
            && own().all(|it| !it.statement.is_opaque && self.sqlite_of(it).is_none())
            && !self.writes_through_functions(step)
    }

    /// The tables and keys that a statement writes, without sessions and caches.
    fn data_written<'e>(&self, event: &'e Event) -> Vec<&'e String> {
        let mut tables = self.tables_written(event);
        tables.retain(|table| self.session_keys.union(&self.caches).all(|keys| keys.name() != *table));
        tables
    }

    fn writes_only_a_session(&self, event: &Event) -> bool {
        let is_a_session = |table: &String| self.session_keys.iter().any(|keys| keys.name() == table);
        !event.statement.writes.is_empty() && event.statement.writes.iter().all(is_a_session)
    }

    /// Whether each of two steps may change what the other reads or overwrites. Without such a cycle, they seldom leave
    /// what no serial order does. Two that only add rows to a table, as to a log, do not meet there.
    pub(crate) fn may_form_a_cycle(&self, [one, other]: [usize; 2]) -> bool {
        let changes = |step: usize| {
            let profile = &self.profiles[step];
            let assets = self.footprint(profile).map(|(asset, touch)| (asset.name(), *touch == Touch::Added));
            let named = profile.own.iter().flat_map(|event| {
                self.tables_written(event).into_iter().map(|it| (it.as_str(), is_a_plain_insert(event)))
            });
            let is_a_session = |table: &str| self.session_keys.iter().any(|keys| keys.name() == table);
            Vec::from_iter(assets.chain(named).filter(|(table, _)| !is_a_session(table)))
        };
        let is_the_same =
            |one: &str, other: &str| bare(one) == bare(other) || [one, other].contains(&ANY_TABLE);
        let disturbs = |writer: usize, victim: usize| {
            let reads = || self.profiles[victim].own.iter().flat_map(|it| &it.statement.reads);
            changes(writer).into_iter().any(|(table, adds)| {
                reads().any(|it| is_the_same(it, table))
                    || changes(victim).iter().any(|it| is_the_same(it.0, table) && !(adds && it.1))
            })
        };
        // What a step reads of a file is not heard.
        [one, other].into_iter().any(|it| !self.is_heard(it))
            || [one, other].into_iter().all(|step| self.data_files(step).next().is_some())
            || disturbs(one, other) && disturbs(other, one)
    }

    /// Those of the `places` among the `events` of a request. There is one at least, unless there are no places.
    pub(super) fn likeliest(
        &self,
        fault: Fault,
        (events, places): (&[Event], &[usize]),
        rival: &[Event],
    ) -> Vec<usize> {
        let among = |is_likely: &dyn Fn(usize) -> bool| {
            Vec::from_iter(places.iter().copied().filter(|it| is_likely(*it)))
        };
        let has_an_effect = |it: &Event| it.is_external || self.is_in_a_data_file(it);
        let commits_data = |it: &Event| {
            it.statement.commits
                && events
                    .iter()
                    .any(|own| is_in_one_transaction(own, it) && !self.data_written(own).is_empty())
        };
        // Something is done by then that no rollback undoes.
        let gaps = among(&|place| {
            events[..place].iter().any(|it| commits_data(it) || has_an_effect(it))
                && !self.writes_only_a_session(&events[place])
        });
        let calls = among(&|place| events[place].is_external);
        let mut all = match fault {
            Fault::Hold => self.holds((events, places), rival),
            Fault::Outage => [gaps, calls].concat(),
            // No outage stands for a kill, since a program may clean up after that.
            Fault::Kill => gaps,
            // Any of them may be sent again, by a driver or by the application.
            _ => [among(&|place| commits_data(&events[place])), calls].concat(),
        };
        all.extend(places.last().filter(|_| all.is_empty()));
        all
    }

    /// At a commit, the request has made all its checks, and the rival sees none of its writes. The first commit after a
    /// read of what the rival writes rests on a stale check, and the last one that concerns the rival undoes the most.
    fn holds(&self, (events, places): (&[Event], &[usize]), rival: &[Event]) -> Vec<usize> {
        let written = BTreeSet::from_iter(rival.iter().flat_map(|it| self.data_written(it)));
        let read = BTreeSet::from_iter(rival.iter().flat_map(|it| &it.statement.reads));
        let transaction = |place: usize| {
            events[..=place].iter().filter(move |it| is_in_one_transaction(it, &events[place]))
        };
        let tables = |place: usize| Vec::from_iter(transaction(place).flat_map(|it| self.data_written(it)));
        let mut commits =
            places.iter().copied().filter(|it| events[*it].statement.commits && !tables(*it).is_empty());
        let is_stale = |place: &usize| {
            events[..*place].iter().flat_map(|it| &it.statement.reads).any(|it| written.contains(it))
        };
        let stale = commits.clone().find(is_stale);
        let last = commits.rfind(|it| tables(*it).iter().any(|it| written.contains(it) || read.contains(it)));
        // If the check was made under the lock that the write takes again, a rival that comes later never gets to its own.
        let takes_a_lock_again = |place: &usize| {
            let own = &events[*place];
            stale.is_some_and(|it| *place < it && is_in_one_transaction(own, &events[it]))
                && own.statement.writes.is_empty()
                && events[..*place]
                    .iter()
                    .any(|it| it.shape() == own.shape() && !is_in_one_transaction(it, own))
        };
        let calls = places.iter().copied().filter(|it| events[*it].is_external && is_stale(it));
        places
            .iter()
            .copied()
            .find(takes_a_lock_again)
            .into_iter()
            .chain(stale)
            .chain(last)
            .chain(calls.take(1))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rehearsal::StepProfile;
    use seedstorm_protocols::Statement;
    use seedstorm_protocols::trace::{Act, Cause, Listener, Peer};

    /// Each word reads (`r:`), updates (`u:`) or inserts into (`i:`) a table. Brackets are a transaction.
    fn events(words: &str) -> Vec<Event> {
        let (mut all, mut transaction, mut is_open, mut has_written) = (Vec::new(), 0, false, false);
        for word in words.split(' ') {
            transaction += u64::from(!is_open);
            is_open = word == "[" || is_open && word != "]";
            let (verb, table) = word.split_once(':').unwrap_or_default();
            let (writes, table) = (["u", "i"].contains(&verb), vec![table.to_owned()]);
            let statement = Statement {
                shape: if verb == "i" { format!("INSERT {word}") } else { word.to_owned() },
                reads: if verb == "r" { table.clone() } else { Vec::new() },
                writes: if writes { table } else { Vec::new() },
                transaction,
                is_first_write: writes && !has_written,
                commits: !is_open && (writes || has_written),
                ..Statement::default()
            };
            has_written = is_open && (has_written || writes);
            all.push(Event {
                at_ns: 0,
                actor: 0,
                act: Act::Send,
                cause: Cause::Request,
                peer: Peer::Server(1, Listener::Port(5432)),
                connection: 0,
                statement,
                is_external: false,
                idempotency_key: None,
                error: None,
                is_lost: false,
                traffic: Default::default(),
            });
        }
        all
    }

    fn likeliest(fault: Fault, own: &str, rival: &str) -> BTreeSet<usize> {
        let own = events(own);
        let is_a_point = |it: &Statement| match fault {
            Fault::Hold => true,
            Fault::LostReply => it.commits,
            _ => it.is_first_write,
        };
        let places = Vec::from_iter((0..own.len()).filter(|it| is_a_point(&own[*it].statement)));
        Rehearsal::default().likeliest(fault, (&own, &places), &events(rival)).into_iter().collect()
    }

    #[test]
    fn a_request_is_held_at_the_commit_after_its_check_and_at_the_last_that_concerns_its_rival() {
        let own = "u:visits r:stock [ u:stock i:orders ] i:mail i:log";
        assert_eq!(likeliest(Fault::Hold, own, "r:stock u:stock"), [5].into());
        assert_eq!(likeliest(Fault::Hold, own, "r:stock u:stock r:mail"), [5, 6].into());
        assert_eq!(likeliest(Fault::Hold, own, "u:other"), [7].into());
    }

    #[test]
    fn two_steps_form_a_cycle_only_if_each_disturbs_the_other() {
        let cycle = |words: [&str; 2]| {
            let profiles = words.map(|it| StepProfile { own: events(it), ..StepProfile::default() }).into();
            Rehearsal { profiles, ..Rehearsal::default() }.may_form_a_cycle([0, 1])
        };
        assert!(cycle(["r:seats i:bookings", "r:bookings u:seats"]));
        assert!(cycle(["u:stock", "i:stock"]));
        assert!(cycle(["u:?", "u:stock"]));
        assert!(cycle(["r:stock", "u:stock"]), "a step that is not heard to write may do anything");
        assert!(!cycle(["r:users i:pages i:log", "u:users i:log"]));
    }

    #[test]
    fn a_lock_that_is_taken_twice_is_an_aim_too() {
        let own = "[ r:lock r:stock ] [ r:lock u:stock ]";
        assert!(likeliest(Fault::Hold, own, own).is_superset(&[7].into()));
        assert!(likeliest(Fault::Hold, own, own).iter().any(|it| (4..6).contains(it)));
    }

    #[test]
    fn interruptions_come_in_each_gap_between_commits_and_each_commit_loses_its_reply() {
        let own = "[ i:orders ] i:lines u:stock";
        assert_eq!(likeliest(Fault::Outage, own, own), [3, 4].into());
        assert_eq!(likeliest(Fault::Kill, own, own), [3, 4].into());
        assert_eq!(likeliest(Fault::LostReply, own, own), [2, 3, 4].into());
        for fault in [Fault::Outage, Fault::Kill, Fault::LostReply] {
            assert_eq!(likeliest(fault, "[ u:stock ]", "").len(), 1);
        }
    }
}
