//! Comparing a state with those of reference runs, and learning on the way what is noise.

use super::lookalikes::Lookalikes;
use super::{Asked, Judge, Stop};
use crate::observation::Observation;
use crate::scene::{Depth, Order, Request, Scene, Variation};
use crate::state::{Change, Location, MISDIRECTED, Masks, Table};
use seedstorm_protocols::pattern::has_digit;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;
use std::time::Duration;

/// What has been seen so far.
#[derive(Default)]
pub(crate) struct Observations {
    pub(crate) all: Vec<(Scene, Observation)>,
    places: BTreeMap<Scene, usize>,
    /// The judge starts again after each scene that it has asked for. These only spare it the same work.
    masks: RefCell<BTreeMap<MaskKey, Rc<Masks>>>,
    differences: RefCell<BTreeMap<Comparison, Vec<Change>>>,
}

/// All that masks depend on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct MaskKey {
    /// As [`super::Memory`] has them. `None` if no reads were sent.
    only_reads: Option<Vec<usize>>,
    are_replies_ordered: bool,
    reads_late: bool,
    sent: String,
    rival: Option<Request>,
    sources: Vec<MaskSource>,
}

/// Two observations by their places, under masks.
type Comparison = (MaskKey, [usize; 2]);

/// Observations, by their places, that show what does not matter.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MaskSource {
    /// Two runs of the same requests.
    Equal([usize; 2]),
    /// The same, where one has taken longer.
    Timing([usize; 2]),
    /// A request once, and with a second one like it. If that does less, also after the other step of a race, and
    /// with that step in between.
    Counting([usize; 2], Option<[usize; 2]>),
    /// Two runs of the same requests, of which the second begins later.
    Later([usize; 2]),
    /// A request alone, a rival that deletes rows alone, and both in each order.
    Reusing([usize; 4]),
    /// A run whose reads were repeated.
    Rereading(usize),
    /// A column of small random numbers, or of a few random words.
    Drawn(Location, String),
    /// A column that only tells how a job has gone.
    Retried(Location, String),
}

/// An observation with its place.
#[derive(Clone, Copy)]
pub(crate) struct Seen<'a>(pub(super) usize, &'a Observation);

impl<'a> Seen<'a> {
    pub(crate) fn get(self) -> &'a Observation {
        self.1
    }

    /// From the first request to the last reply.
    pub(super) fn duration(self) -> Duration {
        let answers = || self.1.answers.iter().chain(&self.1.retries);
        let first_ns = answers().map(|answer| answer.sent_ns).min().unwrap_or(0);
        Duration::from_nanos(answers().map(|answer| answer.at_ns).max().unwrap_or(0).saturating_sub(first_ns))
    }
}

impl Deref for Seen<'_> {
    type Target = Observation;

    fn deref(&self) -> &Observation {
        self.1
    }
}

impl Observations {
    pub(crate) fn add(&mut self, scene: Scene, observation: Observation) {
        self.places.insert(scene.clone(), self.all.len());
        self.all.push((scene, observation));
    }

    /// The columns in which a mask for a shape has hidden how a scene with a fault differs from a reference run.
    pub(crate) fn hidden_by_shapes(&self) -> BTreeSet<String> {
        let (masks, differences) = (self.masks.borrow(), self.differences.borrow());
        let comparisons = BTreeMap::from_iter(differences.keys().map(|(key, places)| (*places, key)));
        let hidden = |(places, key): ([usize; 2], &MaskKey)| {
            let [got, wanted] = places.map(|place| &self.all[place]);
            let masks = masks.get(key).filter(|_| !got.0.is_a_reference() && wanted.0.is_a_reference())?;
            Some(masks.hidden_by_shapes([&got.1.state, &wanted.1.state]))
        };
        comparisons.into_iter().filter_map(hidden).flatten().collect()
    }

    pub(crate) fn of(&self, scene: &Scene) -> Option<Seen<'_>> {
        self.places.get(scene).map(|place| Seen(*place, &self.all[*place].1))
    }
}

/// How a state differs from that of the reference run which it is nearest to.
#[derive(Clone, Default)]
pub(crate) struct Damage {
    pub(crate) order: Order,
    pub(crate) changes: Vec<Change>,
    /// The same for each order that was allowed.
    pub(crate) from_each: Vec<(Order, Vec<Change>)>,
    /// The files that are shorter than after `order`. Only confirmed damage has them.
    pub(crate) short_files: Vec<Table>,
}

/// Which changes count.
pub(super) type Filter<'f> = &'f dyn Fn(&Change) -> bool;

impl<'a> Judge<'a> {
    pub(crate) fn see(&self, scene: &Scene) -> Asked<Seen<'a>> {
        let scene = self.in_focus(scene);
        self.observations.of(&scene).ok_or_else(|| Stop::Needs(scene.into()))
    }

    pub(crate) fn reference(&self, order: &[Request], depth: Depth) -> Asked<Seen<'a>> {
        self.see(&Scene::reference(order, depth))
    }

    pub(super) fn scene_of(&self, seen: Seen<'_>) -> &'a Scene {
        &self.observations.all[seen.0].0
    }

    fn mask_key(&self, depth: Depth) -> MaskKey {
        let has_reads = depth > Depth::Stored;
        MaskKey {
            only_reads: has_reads.then(|| self.memory.only_reads.clone()),
            are_replies_ordered: has_reads && self.memory.are_replies_ordered,
            reads_late: has_reads && self.memory.reads_late,
            sent: self.memory.sent.clone(),
            rival: self.memory.rival.clone(),
            sources: self.memory.mask_sources[usize::from(has_reads)].clone(),
        }
    }

    pub(crate) fn masks(&self, depth: Depth) -> Asked<Rc<Masks>> {
        self.masks_after(self.mask_key(depth))
    }

    fn masks_after(&self, mask_key: MaskKey) -> Asked<Rc<Masks>> {
        if let Some(known) = self.observations.masks.borrow().get(&mask_key) {
            return Ok(known.clone());
        }
        let MaskKey { only_reads: reads, are_replies_ordered, sent, sources: mask_sources, .. } = &mask_key;
        let before =
            if reads.is_some() { &self.reference(&[], Depth::Shown)?.1.state } else { &self.setting.before };
        let (seen, earlier) = (|place: &usize| &self.observations.all[*place].1, mask_sources.split_last());
        let mut masks = match earlier {
            Some((_, earlier)) => {
                Masks::clone(&*self.masks_after(MaskKey { sources: earlier.to_vec(), ..mask_key.clone() })?)
            }
            None => Masks::new(before, self.setting.now_ms),
        };
        match mask_sources.last() {
            Some(MaskSource::Equal([one, other])) => {
                let states = [&seen(one).state, &seen(other).state];
                masks.learn(states);
                masks.check_the_deadlines(states, seen(one).skew_s(seen(other)));
            }
            Some(MaskSource::Timing([one, other])) => {
                let states = [&seen(one).state, &seen(other).state];
                masks.learn_durations(states);
                if self.observations.all[*one].0.is_a_reference() {
                    masks.check_the_totals(states);
                }
            }
            Some(MaskSource::Counting([once, twice], with_a_rival)) => {
                let given = Vec::from_iter(seen(once).answers[0].given.iter().map(|it| it.1.as_str()));
                let with_a_rival =
                    with_a_rival.as_ref().map(|places| places.each_ref().map(|it| &seen(it).state));
                masks.learn_counters([before, &seen(once).state, &seen(twice).state], with_a_rival, &given);
            }
            Some(MaskSource::Later(places)) => {
                masks.learn_clocks(places.each_ref().map(|place| &seen(place).state))
            }
            Some(MaskSource::Reusing(places)) => {
                masks.learn_reused_ids(places.each_ref().map(|place| &seen(place).state))
            }
            Some(MaskSource::Rereading(place)) => {
                seen(place).rereads.windows(2).for_each(|it| masks.learn_wholly([&it[0], &it[1]]))
            }
            Some(MaskSource::Drawn(place, column) | MaskSource::Retried(place, column)) => {
                masks.leave_out(place, column)
            }
            None => {
                masks.are_times_free = self.setting.is_long();
                masks.are_replies_ordered = *are_replies_ordered;
                masks.declared_ids = self.declared_ids().into();
                masks.foreign_keys = self.foreign_keys().into();
                masks.note_sent(sent);
                masks.ignore(&self.setting.ignore);
                Lookalikes { exact: masks.exact, deadlines: masks.deadlines } = match reads {
                    None => self.stored_lookalikes(&masks)?,
                    Some(_) => {
                        let stored = MaskKey { sources: Vec::new(), ..self.mask_key(Depth::Stored) };
                        self.all_lookalikes(&masks, &*self.masks_after(stored)?)?
                    }
                };
            }
        }
        Ok(self.observations.masks.borrow_mut().entry(mask_key).or_insert(masks.into()).clone())
    }

    /// With the masks so far, and with the gaps in numbers.
    pub(super) fn all_differences(
        &self,
        got: Seen<'_>,
        wanted: Seen<'_>,
        depth: Depth,
    ) -> Asked<Vec<Change>> {
        let (masks, comparison) = (self.masks(depth)?, (self.mask_key(depth), [got.0, wanted.0]));
        if let Some(known) = self.observations.differences.borrow().get(&comparison) {
            return Ok(known.clone());
        }
        let states = [&got.state, &wanted.state];
        let mut changes = masks.compare(states, &self.guesses([got, wanted]));
        masks.add_wrong_deadlines(&mut changes, states, got.skew_s(&wanted));
        self.add_wrong_pointers(&mut changes, &masks, [got, wanted])?;
        self.observations.differences.borrow_mut().insert(comparison, changes.clone());
        Ok(changes)
    }

    pub(super) fn difference(&self, got: Seen<'_>, wanted: Seen<'_>, depth: Depth) -> Asked<Vec<Change>> {
        Ok(self.all_differences(got, wanted, depth)?.into_iter().filter(|it| !it.is_a_gap).collect())
    }

    pub(super) fn learn(&mut self, depth: Depth, source: MaskSource) {
        let mask_sources = &mut self.memory.mask_sources[usize::from(depth > Depth::Stored)];
        if !mask_sources.contains(&source) {
            mask_sources.push(source);
        }
    }

    /// A column that has told of attempts in one scene may be damaged in the next.
    pub(super) fn forget_the_retries(&mut self) {
        self.memory.mask_sources[1].retain(|it| !matches!(it, MaskSource::Retried(..)));
    }

    /// A column that is drawn where one request takes effect may be a total where two do, and only their own runs show that.
    pub(super) fn forget_the_draws_of_other_races(&mut self, race: &Scene) {
        let requests = BTreeSet::from_iter(race.requests.iter().cloned());
        let earlier = std::mem::replace(&mut self.memory.racers, requests.clone());
        if !earlier.is_empty() && earlier != requests {
            for sources in &mut self.memory.mask_sources {
                sources.retain(|source| !matches!(source, MaskSource::Equal(_) | MaskSource::Drawn(..)));
            }
        }
    }

    /// Runs an order once more, and masks what that changes.
    pub(super) fn vary(&mut self, order: &[Request], depth: Depth, variation: Variation) -> Asked<()> {
        let is_equal = variation == Variation::OtherRandomness;
        let (one, other) =
            (self.reference(order, depth)?, self.see(&Scene::reference(order, depth).varied(variation))?);
        if one.answers.iter().map(|it| it.is_success).ne(other.answers.iter().map(|it| it.is_success)) {
            return Err(Stop::Unchecked("its reference runs disagree on whether it succeeds".into()));
        }
        if is_equal && (one.is_logged_out_unlike(&other) || other.is_logged_out_unlike(&one)) {
            return Err(Stop::Unchecked("a read logs the user out, and no step logs in again".into()));
        }
        self.learn(depth, MaskSource::Equal([one.0, other.0]));
        Ok(())
    }

    /// With the masks so far. It has no changes if the state is that of one of the orders, in all that `counts`.
    pub(super) fn nearest(
        &self,
        got: Seen<'_>,
        (orders, depth): (&[Order], Depth),
        counts: Filter<'_>,
    ) -> Asked<Damage> {
        let mut all = Vec::new();
        for order in orders {
            let mut changes = self.difference(got, self.reference(order, depth)?, depth)?;
            changes.retain(counts);
            all.push((order.clone(), changes));
            if all.last().is_some_and(|it| it.1.is_empty()) {
                break;
            }
        }
        let weight = |change: &Change| Some(change.columns().len()).filter(|it| *it > 0).unwrap_or(3).min(3);
        let nearest = all.iter().min_by_key(|(_, changes)| changes.iter().map(weight).sum::<usize>());
        let (order, changes) = nearest.cloned().unwrap_or_default();
        Ok(Damage { order, changes, from_each: all, short_files: Vec::new() })
    }

    /// The same, after learning for as long as there is a difference: first what is noise, and then what is counted.
    pub(super) fn damage(
        &mut self,
        got: Seen<'_>,
        allowed @ (orders, depth): (&[Order], Depth),
        counts: Filter<'_>,
    ) -> Asked<Damage> {
        let mut damage = self.nearest(got, allowed, counts)?;
        let others = orders.iter().filter(|_| depth > Depth::Stored);
        // The sweep has played those experiments already, and the page after a redirect adds little to them.
        let depth_of_experiments =
            if self.memory.goes_by_the_stores && depth == Depth::Stored { Depth::Bare } else { depth };
        for order in [&damage.order.clone()].into_iter().chain(others) {
            // No mask of a column brings a row back.
            let own = damage.from_each.iter().find(|it| it.0 == *order);
            let may_help =
                *order == damage.order || own.is_some_and(|it| it.1.iter().all(Change::is_in_values));
            if may_help && !damage.changes.is_empty() {
                self.vary(order, depth_of_experiments, Variation::OtherRandomness)?;
                damage = self.nearest(got, allowed, counts)?;
            }
        }
        // Which row a value points to can be compared with the other order only once the ids of that row are known.
        let are_numbers = |values: [&str; 2]| values[0] == MISDIRECTED || values.into_iter().all(has_digit);
        // The rest of a row may yet turn out to be noise, which only the experiments on the reads would show.
        let is_in_numbers =
            |it: &Change| it.is_only_in(are_numbers) || depth > Depth::Stored && it.is_partly_in(are_numbers);
        let numbered = damage.from_each.iter().find(|(_, changes)| changes.iter().any(is_in_numbers));
        let may_help =
            !damage.changes.is_empty() && (depth > Depth::Stored || !self.is_beyond_masks(&damage));
        if let Some((order, _)) = numbered.filter(|_| may_help).cloned() {
            for request in &order {
                let source = self.counting(request, (&order, orders), depth)?;
                self.learn(depth, source);
            }
            damage = self.nearest(got, allowed, counts)?;
        }
        for experiment in [Self::reusing, Self::ticking] {
            if may_help && !damage.changes.is_empty() {
                experiment(self, &damage, depth)?.into_iter().for_each(|source| self.learn(depth, source));
                damage = self.nearest(got, allowed, counts)?;
            }
        }
        Ok(damage)
    }
}
