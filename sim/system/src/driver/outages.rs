//! Outages and slow operations in a history. Only what an operation has shown counts, so that the pauses and the dead
//! connections of clients are not held against the system. Pure.

use super::stretches::Stretch;
use check::history::Outcome;
use seedstorm_workloads::journal::Entry;
use std::collections::BTreeMap;
use std::ops::Range;

/// Shorter pauses between two successes are not looked into.
const SHORTEST_STALL_NS: u64 = 10_000_000;

/// A history, with what it takes to read it as a matter of service.
pub(super) struct Service<'a> {
    /// An operation's id is its index.
    pub(super) history: &'a [Entry],
    /// Whether an operation without a success was answered with a proper no.
    pub(super) is_declined: &'a dyn Fn(&Entry) -> bool,
    /// Each of these must have failed, unless it is away. `None` for a client that chooses its machines itself.
    pub(super) machines: Option<Vec<&'a str>>,
    /// Those that are no members at the end. The user's own client may not have learnt of that.
    pub(super) gone: Vec<&'a str>,
    /// By the ids of operations that have failed after a redirect, the machine that was asked.
    pub(super) misled: &'a BTreeMap<u64, String>,
}

/// A time in which a function was not served.
pub(super) struct Outage<'a> {
    pub(super) from_ns: u64,
    pub(super) first: &'a Entry,
    /// Its beginning is the last moment at which the outage is certain.
    pub(super) last: &'a Entry,
}

impl Outage<'_> {
    pub(super) fn length_ns(&self) -> u64 {
        self.last.begin_ns.saturating_sub(self.from_ns)
    }
}

/// The operations of one function.
#[derive(Default)]
struct Function<'a> {
    /// When they were served, in order.
    served_ns: Vec<u64>,
    /// Each with the one that its client had before.
    failed: Vec<(&'a Entry, Option<&'a Entry>)>,
}

impl<'a> Service<'a> {
    fn is_served(&self, operation: &Entry) -> bool {
        matches!(operation.outcome, Outcome::Ok(_)) || (self.is_declined)(operation)
    }

    /// A machine that sends its clients to a dead leader has not served them.
    fn asked(&self, operation: &'a Entry) -> Option<&'a str> {
        self.misled.get(&operation.id).or(operation.call.node.as_ref()).map(String::as_str)
    }

    /// A transaction that only reads does not end an outage of writes.
    fn functions(&self, counts: impl Fn(&str) -> bool) -> BTreeMap<(&'a str, bool), Function<'a>> {
        let (mut all, mut last_of_client) = (BTreeMap::<_, Function<'a>>::new(), BTreeMap::new());
        for operation in self.history {
            let before = last_of_client.insert(operation.client, operation);
            if !counts(&operation.call.f) {
                continue;
            }
            let function = all.entry((&*operation.call.f, operation.call.is_write())).or_default();
            match operation.end_ns {
                Some(end_ns) if self.is_served(operation) => function.served_ns.push(end_ns),
                Some(_) => function.failed.push((operation, before)),
                None => {}
            }
        }
        all.values_mut().for_each(|function| function.served_ns.sort_unstable());
        all
    }

    /// Of the functions that `counts`, with the stretch that it lies in.
    pub(super) fn longest_outage<'s>(
        &self,
        stretches: &'s [Stretch<'s>],
        counts: impl Fn(&str) -> bool,
    ) -> Option<(Outage<'a>, &'s Stretch<'s>)> {
        let mut all = Vec::new();
        for function in self.functions(counts).into_values() {
            for stretch in stretches {
                all.extend(self.outages(&function, stretch).into_iter().map(|outage| (outage, stretch)));
            }
        }
        all.into_iter().max_by_key(|(outage, _)| outage.length_ns())
    }

    fn outages(&self, function: &Function<'a>, stretch: &Stretch<'_>) -> Vec<Outage<'a>> {
        let is_inside = |it: &'a Entry| {
            it.end_ns.is_some_and(|ns| (stretch.from_ns..=stretch.to_ns).contains(&ns))
                && !self.asked(it).is_some_and(|name| stretch.is_away(name) || self.gone.contains(&name))
        };
        // By the number of successes before them.
        let mut gaps = BTreeMap::<usize, Vec<_>>::new();
        for failure in function.failed.iter().filter(|(it, _)| is_inside(it)) {
            gaps.entry(function.served_ns.partition_point(|ns| *ns <= failure.0.begin_ns))
                .or_default()
                .push(failure);
        }
        // What has not worked before, or never works again, is for other checkers to judge.
        gaps.retain(|successes, _| (1..function.served_ns.len()).contains(successes));
        let outage = |failures: Vec<&(&'a Entry, Option<&'a Entry>)>| {
            // A connection from before the stretch may have died unnoticed. After a failure, a client takes a new one.
            let is_telling = |before: &Option<&Entry>| {
                before.is_none_or(|it| it.begin_ns >= stretch.from_ns || !self.is_served(it))
            };
            let telling = failures.iter().filter(|(_, before)| is_telling(before)).map(|(it, _)| *it);
            let last_on = |machine: Option<&str>| {
                let own = telling.clone().filter(|it| machine.is_none() || self.asked(it) == machine);
                own.max_by_key(|it| it.begin_ns)
            };
            let lasts: Vec<&Entry> = match &self.machines {
                Some(all) => all
                    .iter()
                    .filter(|it| !stretch.is_away(it))
                    .map(|it| last_on(Some(it)))
                    .collect::<Option<_>>()?,
                None => vec![last_on(None)?],
            };
            let first = failures.iter().map(|(it, _)| *it).min_by_key(|it| it.begin_ns)?;
            let last = lasts.into_iter().min_by_key(|it| it.begin_ns)?;
            Some(Outage { from_ns: first.begin_ns.max(stretch.from_ns), first, last })
        };
        gaps.into_values().filter_map(outage).collect()
    }

    /// The median time in which a function is served.
    pub(super) fn usual_ns(&self, function: &str) -> Option<u64> {
        let own = self.history.iter().filter(|it| it.call.f == function && self.is_served(it));
        let mut all = Vec::from_iter(own.filter_map(|it| it.end_ns?.checked_sub(it.begin_ns)));
        all.sort_unstable();
        all.get(all.len().checked_sub(1)? / 2).copied()
    }

    /// The longest time in which an operation of `function` has waited and nothing at all was served, although no fault was
    /// in force and every machine had been asked. The user's own client may wait for reasons of its own.
    pub(super) fn longest_stall<'s>(
        &self,
        stretches: &'s [Stretch<'s>],
        function: &str,
    ) -> Option<(Range<u64>, &'a Entry, &'s Stretch<'s>)> {
        let machines = self.machines.as_ref()?;
        let mut served_ns =
            Vec::from_iter(self.history.iter().filter(|it| self.is_served(it)).filter_map(|it| it.end_ns));
        served_ns.sort_unstable();
        let (mut last_of_client, mut gaps) = (BTreeMap::new(), BTreeMap::<_, Vec<&Entry>>::new());
        for operation in self.history {
            let before = last_of_client.insert(operation.client, operation);
            let is_in = |it: &Stretch<'_>| it.quiet(0).is_some_and(|time| time.contains(&operation.begin_ns));
            let Some((place, end_ns)) = stretches.iter().position(is_in).zip(operation.end_ns) else {
                continue;
            };
            // An older connection may have died unnoticed, and a replica may still pass requests on to a former leader.
            let is_telling = |it: &Entry| match machines.len() {
                1 => it.begin_ns >= stretches[place].from_ns || !self.is_served(it),
                _ => it.begin_ns >= stretches[place].from_ns && self.is_served(it),
            };
            if stretches[place].last.is_none() || before.is_some_and(is_telling) {
                let [first, last] =
                    [operation.begin_ns, end_ns].map(|at_ns| served_ns.partition_point(|ns| *ns < at_ns));
                let is_long = |gap: &usize| served_ns[*gap] - served_ns[gap - 1] >= SHORTEST_STALL_NS;
                (first.max(1)..served_ns.len().min(last + 1))
                    .filter(is_long)
                    .for_each(|gap| gaps.entry((place, gap)).or_default().push(operation));
            }
        }
        let stall = |((place, gap), waiting): ((usize, usize), Vec<&'a Entry>)| {
            let mut time = served_ns[gap - 1]..served_ns[gap].min(stretches[place].to_ns);
            for machine in machines {
                let first = waiting
                    .iter()
                    .find(|it| self.asked(it) == Some(machine) && it.end_ns > Some(time.start))?;
                time = time.start.max(first.begin_ns)..time.end.min(first.end_ns?);
            }
            let own = waiting.into_iter().find(|it| {
                it.call.f == function && it.begin_ns <= time.start && it.end_ns >= Some(time.end)
            })?;
            (!time.is_empty()).then_some((time, own, &stretches[place]))
        };
        gaps.into_iter().filter_map(stall).max_by_key(|(time, ..)| time.end - time.start)
    }

    /// The operation that has taken longest while no fault was in force, and `grace_ns` after the last; with that time.
    pub(super) fn slowest<'s>(
        &self,
        stretches: &'s [Stretch<'s>],
        grace_ns: u64,
        counts: impl Fn(&str) -> bool,
    ) -> Option<(&'a Entry, u64, &'s Stretch<'s>)> {
        let slowest_in = |stretch: &'s Stretch<'s>| {
            let quiet = stretch.quiet(grace_ns)?;
            let own = self.history.iter().filter(|it| quiet.contains(&it.begin_ns) && counts(&it.call.f));
            let took = |it: &'a Entry| {
                Some((it, it.end_ns?.min(stretch.to_ns).saturating_sub(it.begin_ns), stretch))
            };
            own.filter_map(took).max_by_key(|(_, ns, _)| *ns)
        };
        stretches.iter().filter_map(slowest_in).max_by_key(|(_, ns, _)| *ns)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm_workloads::journal::Call;
    use serde_json::Value;

    /// Of one client, whose operations take a nanosecond, in a stretch from 10 to 100.
    fn longest(operations: &[(u64, &str, bool)]) -> u64 {
        let entry = |(id, &(begin_ns, node, is_ok)): (usize, &(u64, &str, bool))| Entry {
            client: 1,
            id: id as u64,
            begin_ns,
            end_ns: Some(begin_ns + 1),
            call: Call { f: "add".into(), key: Value::Null, value: Value::Null, node: Some(node.into()) },
            outcome: if is_ok { Outcome::Ok(Value::Null) } else { Outcome::Unknown("timed out".into()) },
        };
        let history = Vec::from_iter(operations.iter().enumerate().map(entry));
        let service = Service {
            history: &history,
            is_declined: &|_| false,
            machines: Some(vec!["a", "b"]),
            gone: Vec::new(),
            misled: &BTreeMap::new(),
        };
        let stretches = [Stretch { from_ns: 10, to_ns: 100, in_force: Vec::new(), last: None }];
        service.longest_outage(&stretches, |_| true).map_or(0, |(outage, _)| outage.length_ns())
    }

    #[test]
    fn an_outage_lasts_from_the_first_failure_until_every_machine_has_failed_last() {
        let failures = [(20, "a", false), (30, "b", false), (50, "a", false), (60, "b", false)];
        assert_eq!(longest(&[&[(1, "a", true)], &failures[..], &[(90, "a", true)]].concat()), 30);
        assert_eq!(longest(&[&[(1, "a", true)], &failures[..]].concat()), 0);
    }

    #[test]
    fn a_pause_of_the_clients_and_a_machine_that_nobody_has_asked_are_no_outage() {
        assert_eq!(longest(&[(1, "a", true), (90, "a", true)]), 0);
        assert_eq!(longest(&[(1, "a", true), (20, "a", false), (60, "a", false), (90, "b", true)]), 0);
    }
}
