//! Where a value went, beside where the other values went.

use super::violation::Subject;
use super::{Plot, WIDTH, Weight};
use crate::damage::Blame;
use crate::facts::What;
use crate::run::Id;
use crate::trail::{Sighting, Value};
use crate::wire::Protocol;
use crate::words::file_of;
use crate::words::units::{clip, count};
use std::collections::{BTreeMap, BTreeSet};

/// Other values that are looked at, and that it takes to call something usual.
const COMPARED: (usize, usize) = (200, 5);
/// Each word is searched for in the whole run, and an invariant may print thousands.
const MOST_FOLLOWED: usize = 64;

/// What the harness prints so shortly before a violation is that violation.
const REVIEW_NS: u64 = 100_000_000;

/// One shape of event on the trails of the other values.
#[derive(Default)]
struct Habit {
    /// How many of them have it, and how many more than once.
    values: usize,
    repeated: usize,
    /// The least time from an operation's call to it.
    lag_ns: Option<u64>,
}

impl Plot<'_> {
    pub(super) fn tell_values(&mut self, subject: &Subject<'_>) {
        let (habits, others) = self.habits(&subject.values);
        let known = subject
            .values
            .iter()
            .take(MOST_FOLLOWED)
            .map(|value| (value, self.trails.follow(self.run, value)));
        let trails = Vec::from_iter(known.filter(|(_, trail)| !trail.is_empty()).take(4));
        for (number, (value, trail)) in trails.iter().enumerate() {
            self.related
                .extend(trail.iter().flat_map(|it| [Some(it.event), self.run.reply_to(it.event)]).flatten());
            let is_main = number == 0;
            // The other values of an invariant's output mostly repeat the story of the first.
            if !is_main && subject.operations.is_empty() {
                continue;
            }
            self.tell_trail(trail, &habits, is_main);
            if is_main {
                self.tell_storage(value, trail, subject);
            }
            if let (true, Value::Number(number)) = (
                is_main && self.fate != Some(Weight::Key) && !matches!(self.blame, Some(Blame::File { .. })),
                value,
            ) {
                let shapes = BTreeSet::from_iter(trail.iter().map(|it| self.run.shape(it.event)));
                self.note_missing_step(*number, &shapes, &habits, others);
            }
        }
        if trails.is_empty() {
            self.tell_writes_during(subject);
        }
    }

    /// What acknowledged values have gone through, and how many were looked at.
    fn habits(&self, except: &[Value]) -> (BTreeMap<String, Habit>, usize) {
        let (run, mut habits) = (self.run, BTreeMap::<String, Habit>::new());
        let operations = self
            .trails
            .writers
            .iter()
            .map(|(value, place)| (Value::Number(*value), &run.facts.operations[*place]));
        let others = operations.filter(|(value, it)| it.is_ok == Some(true) && !except.contains(value));
        let others = Vec::from_iter(others.take(if except.is_empty() { 0 } else { COMPARED.0 }));
        for (value, operation) in &others {
            let mut times = BTreeMap::new();
            for Sighting { event, .. } in
                self.trails.follow(run, value).into_iter().filter(|it| self.is_step(it)).take(100)
            {
                times.entry(run.shape(event)).or_insert((0, run.at(event) - operation.begin_ns)).0 += 1;
            }
            for (shape, (times, lag_ns)) in times {
                let habit = habits.entry(shape).or_default();
                (habit.values, habit.repeated) = (habit.values + 1, habit.repeated + usize::from(times > 1));
                habit.lag_ns = Some(habit.lag_ns.map_or(lag_ns, |least| least.min(lag_ns)));
            }
        }
        (habits, others.len())
    }

    /// A reply goes with its request, and what a client prints is its protocol with the harness.
    fn is_step(&self, sighting: &Sighting) -> bool {
        let (run, id) = (self.run, sighting.event);
        let is_protocol = run.printed(id).is_some_and(|line| {
            run.involves_client(id)
                && (line.starts_with('{') || run.at(id) >= self.seen_ns.saturating_sub(REVIEW_NS))
        });
        run.message(id).is_none_or(|it| it.is_request || it.protocol == Protocol::Other) && !is_protocol
    }

    /// Proposes the first event of each shape, those that went wrong or are repeated, and the one after.
    fn tell_trail(&mut self, trail: &[Sighting], habits: &BTreeMap<String, Habit>, is_main: bool) {
        let (run, mut by_shape) = (self.run, BTreeMap::<String, Vec<Id>>::new());
        let events = Vec::from_iter(
            trail.iter().filter(|it| self.is_step(it) && run.at(it.event) <= self.seen_ns).map(|it| it.event),
        );
        events.iter().for_each(|id| by_shape.entry(run.shape(*id)).or_default().push(*id));
        let mut steps = Vec::from_iter(&by_shape);
        steps.sort_by_key(|(_, all)| all[0]);
        let (odd_weight, mut last_odd) = (if is_main { Weight::Odd } else { Weight::Context }, None);
        for (shape, all) in steps {
            let (habit, is_request) =
                (habits.get(shape), run.message(all[0]).is_some_and(|it| it.is_request));
            let is_seldom_repeated = habit.is_none_or(|it| it.repeated * 5 < it.values);
            let odd = match all.iter().position(|id| is_request && !self.is_answered_well(*id)) {
                Some(place) => &all[place..],
                None if is_request && all.len() > 1 && is_seldom_repeated => &all[..],
                None if habit.is_none() && run.printed(all[0]).is_some() => &all[..1],
                None => &[],
            };
            if let [first, .., last] = odd {
                let sameness =
                    if run.payload(*first) == run.payload(*last) { "unchanged" } else { "changed" };
                self.add(*last, odd_weight)
                    .remarking(format!(" (sent again, {sameness}: {} times in all)", odd.len()));
            }
            odd.first().into_iter().for_each(|id| _ = self.add(*id, odd_weight));
            last_odd = last_odd.max(odd.last().copied().filter(|_| is_request));
            if is_main && run.what(all[0]).is_none_or(|what| file_of(what).is_none()) {
                self.add(all[0], if is_request { Weight::Step } else { Weight::Context });
            }
        }
        let is_consequence = |id: &&Id| {
            last_odd.is_some_and(|odd| run.events[**id].machine == run.events[odd].machine && **id > odd)
        };
        if let Some(next) =
            events.iter().filter(|id| is_main && run.printed(**id).is_none()).find(is_consequence)
        {
            self.add(*next, Weight::Odd);
        }
    }

    pub(super) fn is_answered_well(&self, request: Id) -> bool {
        let reply = self.run.reply_to(request).and_then(|reply| self.run.message(reply));
        reply.is_some_and(|reply| !reply.is_error && reply.read_ns.is_some())
    }

    /// It may have been among bytes that were left out, or stand where it was not recognized.
    fn is_surely_absent(&self, value: u64, shape: &str) -> bool {
        let run = self.run;
        let is_cut = |id: &Id| match run.what(*id) {
            Some(What::Writes { bytes, .. }) => bytes.length > bytes.kept.len() as u64,
            _ => run.message(*id).is_some_and(|it| it.text.contains('…')),
        };
        let begin_ns = run.facts.operations[self.trails.writers[&value]].begin_ns;
        let may_have = |id: &Id| matches!(run.what(*id), Some(What::Writes { bytes, .. }) if self.trails.tokens.is_in(value, &bytes.kept));
        !run.facts.is_cut
            && !run
                .between(begin_ns, u64::MAX)
                .filter(|id| is_cut(id) || may_have(id))
                .any(|id| run.shape(id) == shape)
    }

    /// The first place to which nearly all other values came, and this one never.
    fn note_missing_step(
        &mut self,
        value: u64,
        shapes: &BTreeSet<String>,
        habits: &BTreeMap<String, Habit>,
        others: usize,
    ) {
        let is_usual = |habit: &Habit| others >= COMPARED.1 && habit.values * 5 >= others * 4;
        let missing = habits.iter().filter(|(shape, habit)| is_usual(habit) && !shapes.contains(*shape));
        if let Some((shape, habit)) = missing
            .min_by_key(|(_, habit)| habit.lag_ns)
            .filter(|(shape, _)| self.run.payloads && self.is_surely_absent(value, shape))
        {
            let shown = clip(&self.run.masks.hide(shape), WIDTH / 2);
            let name = self.run.masks.hide(&self.trails.tokens.name(value));
            let all = count(others as u64, "other acknowledged value");
            self.notes
                .push(format!("{} of {all} were also seen in `{shown}`; {name} never was.", habit.values));
            // A file that is written in one piece shows when the value was passed over.
            let (run, begin_ns) = (self.run, self.run.facts.operations[self.trails.writers[&value]].begin_ns);
            let is_write = |id: &Id| run.what(*id).and_then(file_of).is_some() && run.shape(*id) == *shape;
            if let Some(write) = run.between(begin_ns, self.seen_ns).find(is_write) {
                let text = self.write_in_words(write);
                self.add(write, Weight::Odd).remarking(format!(" (without {name})")).text = text;
            }
        }
    }
}
