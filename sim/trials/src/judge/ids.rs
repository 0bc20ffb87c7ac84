//! The experiments on the ids of new rows: which columns count, which ids are used again, and what points to them.

use super::references::MaskSource;
use super::{Asked, Damage, Judge, Seen, is_stored};
use crate::scene::{Depth, Order, Request, Scene, Variation};
use crate::state::{Change, ForeignKeys, Guesses, Location, Masks, Permutation, REPEATED, Table, Turns};
use seedstorm_protocols::pattern::{MASK, has_digit};
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;
use std::time::Duration;

impl Judge<'_> {
    /// The runs that show which columns count the rows of a `request` of the `order`.
    pub(super) fn counting(
        &self,
        request: &Request,
        (order, all): (&[Request], &[Order]),
        depth: Depth,
    ) -> Asked<MaskSource> {
        let second = self.another_like(request, order)?;
        let once = self.reference(std::slice::from_ref(request), depth)?;
        let twice = self.reference(&[request.clone(), second.clone()], depth)?;
        let with_a_rival = match all.iter().flatten().find(|other| other.step != request.step) {
            Some(other)
                if !self
                    .locations_changed(Some(request), &second)?
                    .is_superset(&self.locations_changed(None, request)?) =>
            {
                let behind = self.reference(&[other.clone(), request.clone()], depth)?;
                Some([behind.0, self.reference(&[request.clone(), other.clone(), second], depth)?.0])
            }
            _ => None,
        };
        Ok(MaskSource::Counting([once.0, twice.0], with_a_rival))
    }

    /// The request that is likeliest to take effect after `request`, where a repetition would not. One in the `order` with
    /// values of its own does. That of the second user differs in its login, and may have the same idempotency key.
    fn another_like(&self, request: &Request, order: &[Request]) -> Asked<Request> {
        let variant = order
            .iter()
            .find(|other| other.step == request.step && other.replacements != request.replacements);
        Ok(match variant {
            Some(variant) if variant.is_second == request.is_second => variant.clone(),
            _ => self.fresh(request)?.unwrap_or_else(|| variant.unwrap_or(request).clone()),
        })
    }

    /// The runs that show whether a request gets the id of a row that its rival has deleted. There are none unless the
    /// `damage` from an order of two steps is in numbers alone.
    pub(super) fn reusing(&self, damage: &Damage, depth: Depth) -> Asked<Vec<MaskSource>> {
        let may_be_an_id = |change: &Change| {
            change.is_only_in(|values| values.iter().all(|value| *value == MASK || has_digit(value)))
        };
        let mut orders = damage.from_each.iter().filter(|(_, changes)| changes.iter().any(may_be_an_id));
        let deletes = |request: &Request| self.rehearsal().may_delete(request.step);
        let is_a_pair = |order: &Order| order.len() == 2 && order[0].step != order[1].step;
        let Some((pair, _)) = orders.find(|(order, _)| is_a_pair(order)) else { return Ok(Vec::new()) };
        let mut sources = Vec::new();
        for [request, rival] in [[&pair[0], &pair[1]], [&pair[1], &pair[0]]] {
            if deletes(rival) {
                let run = |order: &[&Request]| {
                    Ok(self.reference(&Vec::from_iter(order.iter().copied().cloned()), depth)?.0)
                };
                let runs =
                    [run(&[request])?, run(&[rival])?, run(&[request, rival])?, run(&[rival, request])?];
                sources.push(MaskSource::Reusing(runs));
            }
        }
        Ok(sources)
    }

    /// The runs that show whether a count is a clock. There are none unless the `damage` is that two rows share its value.
    pub(super) fn ticking(&self, damage: &Damage, depth: Depth) -> Asked<Vec<MaskSource>> {
        let is_repeated = |change: &Change| change.is_only_in(|[got, _]| got == REPEATED);
        let writes = |event: &&Event| {
            self.rehearsal().is_foreground(event)
                && (event.file().is_some() && event.act == Act::Write
                    || !self.rehearsal().tables_written(event).is_empty())
        };
        let mut sources = Vec::new();
        for (order, _) in damage.from_each.iter().filter(|(_, changes)| changes.iter().any(is_repeated)) {
            let usual = self.reference(order, depth)?;
            // The clock has ticked by the last reply, or by the last write of a job. Any later, an offer may have expired.
            let began_ns = usual.answers.first().map_or(0, |answer| answer.sent_ns);
            let written_ns = usual.events.iter().rfind(writes).map_or(0, |event| event.at_ns);
            let lateness = usual.duration().max(Duration::from_nanos(written_ns.saturating_sub(began_ns)));
            let later = self.see(&Scene::reference(order, depth).varied(Variation::After(lateness)))?;
            sources.push(MaskSource::Later([usual.0, later.0]));
        }
        Ok(sources)
    }

    /// Adds the values that point to other rows after a race than after the serial order that is `wanted`.
    pub(super) fn add_wrong_pointers(
        &self,
        changes: &mut Vec<Change>,
        masks: &Masks,
        [got, wanted]: [Seen<'_>; 2],
    ) -> Asked<()> {
        let order = self.scene_of(wanted);
        if !self.scene_of(got).is_a_race() || !order.is_a_reference() {
            return Ok(());
        }
        masks.add_wrong_foreign_keys(changes, [&got.state, &wanted.state]);
        if order.requests.len() != 2 {
            return Ok(());
        }
        let [own, usual] = [got, wanted].map(|run| masks.ids(&run.state));
        if own.may_point_elsewhere(&usual) {
            let requests = order.requests.iter().rev().cloned().collect();
            let reversed = masks.ids(&self.see(&Scene { requests, ..order.clone() })?.state);
            masks.add_wrong_pointers(changes, [&own, &usual, &reversed]);
        }
        Ok(())
    }

    /// Whether new rows have only got each other's ids in the `first` damage. They are then listed in another order, which
    /// may change the values that are `shown`: a binary reply, or the entry that a link leads to.
    pub(super) fn has_only_other_ids(&self, seen: Seen<'_>, first: &Damage, shown: &Damage) -> Asked<bool> {
        if !self.is_all_stored() || !shown.changes.iter().all(Change::is_in_values) {
            return Ok(false);
        }
        let masks = self.masks(self.memory.depth)?;
        for (order, changes) in &first.from_each {
            let stored = Vec::from_iter(changes.iter().filter(|change| is_stored(change)));
            let is_in_both_orders = |change: &Change| {
                first.from_each.iter().any(|(other, changes)| {
                    other.iter().rev().eq(order) && other != order && changes.contains(change)
                })
            };
            let in_the_reads =
                shown.from_each.iter().find(|(own, _)| own == order).map_or(&shown.changes, |it| &it.1);
            // Only a difference in the reads calls for those of the reference run.
            let depth = if in_the_reads.is_empty() { self.memory.depth } else { Depth::Shown };
            let states = [&seen.state, &self.reference(order, depth)?.state];
            let is_harmless = match masks.permutation(&stored, states, is_in_both_orders) {
                Some(Permutation::InDoubt(ids)) if !in_the_reads.is_empty() => {
                    masks.differ_only_in_ids(&ids, in_the_reads, states, &self.turns(order)?)
                }
                permutation => permutation.is_some(),
            };
            if is_harmless {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The runs that show which numbers in the reads stay with a request of the `order`, wherever it stands.
    fn turns(&self, order: &[Request]) -> Asked<Turns<'_>> {
        let state = |requests: &[Request]| Ok(&self.reference(requests, Depth::Shown)?.get().state);
        let mut orders = Vec::new();
        for requests in [order.to_vec(), order.iter().rev().cloned().collect()] {
            orders.push([state(&requests[..requests.len().min(1)])?, state(&requests)?]);
        }
        Ok(Turns { before: state(&[])?, orders })
    }

    pub(super) fn declared_ids(&self) -> BTreeSet<(Table, String)> {
        let declared = self.rehearsal().declared_ids.iter();
        declared
            .map(|(machine, table, column)| {
                (Table::stored(&self.setting.machines[*machine], table), column.clone())
            })
            .collect()
    }

    pub(super) fn foreign_keys(&self) -> ForeignKeys {
        let key = |(machine, [table, column, target, key]): &(usize, [String; 4])| {
            let stored =
                |name| Location::new(&Table::stored(&self.setting.machines[*machine], name), String::new());
            ((stored(table), column.clone()), (stored(target), key.clone()))
        };
        self.rehearsal().foreign_keys.iter().map(key).collect()
    }

    /// A request that fails may have taken an id from any counter, also from one in memory.
    pub(super) fn guesses(&self, [got, wanted]: [Seen<'_>; 2]) -> Guesses<'_> {
        let have_succeeded = |run: Seen<'_>| run.answers.iter().all(|answer| answer.is_success);
        if self.scene_of(got).is_a_reference()
            || self.setting.is_long()
            || !got.retries.is_empty()
            || !have_succeeded(got)
        {
            return Guesses::Trusted;
        }
        // If both were accepted where one should be refused, a second count that is too high is more of the same damage.
        // Only Redis has no other way to give ids.
        let is_as_usual = have_succeeded(wanted);
        Guesses::Doubted {
            may_be_a_counter: Box::new(move |location| is_as_usual || self.setting.has_keys(location)),
        }
    }
}
