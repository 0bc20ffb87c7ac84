//! Whether a request was acknowledged. A reply may report an error with a 200, or on the page that it redirects to, so
//! it counts only if it is like the replies of requests that have taken effect.

use super::{Asked, Judge};
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Request, Scene, Variation};
use crate::state::{Change, Location, Source};
use std::collections::BTreeSet;

fn values<'c>(answer: &'c Answer, column: &str) -> Vec<&'c String> {
    answer.cells.iter().filter(|it| it.0 == column).map(|it| &it.1).collect()
}

/// Whether a number has turned from what means success in most protocols into something else.
fn is_an_error_code(usual: f64, now: f64) -> bool {
    usual == 0.0 || now <= 0.0 || (200.0..300.0).contains(&usual) && (400.0..600.0).contains(&now)
}

impl Judge<'_> {
    /// The places of the requests that were not acknowledged.
    pub(crate) fn in_doubt(&self, scene: &Scene, seen: &Observation) -> Asked<Vec<usize>> {
        let mut places = Vec::new();
        for (place, (request, answer)) in scene.requests.iter().zip(&seen.answers).enumerate() {
            places.extend((!self.is_acknowledged(scene, request, answer)?).then_some(place));
        }
        Ok(places)
    }

    pub(crate) fn is_acknowledged(&self, scene: &Scene, request: &Request, answer: &Answer) -> Asked<bool> {
        if !answer.is_success || answer.is_unconfirmed && self.has_a_page(request)? {
            return Ok(false);
        }
        let alone = Scene::reference(std::slice::from_ref(request), self.memory.depth);
        let usual = &self.see(&alone)?.answers[0];
        let mut odd = Vec::from_iter(answer.cells.difference(&usual.cells));
        // A quantity may fall that low in a race.
        let is_a_sentinel = |(column, value): &&(String, String)| {
            let was_positive =
                values(usual, column).iter().any(|it| it.parse::<f64>().is_ok_and(|it| it > 0.0));
            was_positive && (value == "-1" || value == "0" && !scene.is_a_race())
        };
        if odd.iter().any(is_a_sentinel) {
            return Ok(false);
        }
        // After itself and after its rival, it shows which columns are data.
        let firsts = BTreeSet::from_iter(scene.requests.iter().chain([request]));
        let mut refusals = Vec::new();
        for first in firsts.into_iter().filter(|_| !answer.cells.is_subset(&usual.cells)) {
            let second = self.reference(&[first.clone(), request.clone()], alone.depth)?.answers[1].clone();
            if second.is_success
                && self
                    .locations_changed(Some(first), request)?
                    .is_superset(&self.locations_changed(None, request)?)
            {
                let is_data = |(column, _): &(String, String)| {
                    !values(usual, column).is_empty() && values(usual, column) != values(&second, column)
                };
                odd.retain(|cell| !second.cells.contains(*cell) && !is_data(cell));
            }
            refusals.extend(second.is_success.then_some(second));
        }
        // A number that nothing is known of is a quantity or an id, unless it looks like a code.
        odd.retain(|cell @ (column, value)| {
            let numbers =
                values(usual, column).first().and_then(|it| it.parse().ok()).zip(value.parse().ok());
            let is_known =
                |it: &Answer| it.cells.contains(*cell) || values(it, column) == values(usual, column);
            numbers.is_none_or(|(usual, now)| is_an_error_code(usual, now)) || refusals.iter().any(is_known)
        });
        if odd.iter().any(|(column, _)| values(usual, column).is_empty()) || odd.is_empty() {
            return Ok(odd.is_empty());
        }
        let other = &self.see(&alone.varied(Variation::OtherRandomness))?.answers[0];
        Ok(odd.iter().all(|(column, _)| values(usual, column) != values(other, column)))
    }

    /// Whether a page follows the redirect of a request when nothing goes wrong.
    fn has_a_page(&self, request: &Request) -> Asked<bool> {
        Ok(!self.reference(std::slice::from_ref(request), self.memory.depth)?.answers[0].is_unconfirmed)
    }

    pub(crate) fn locations_changed(
        &self,
        first: Option<&Request>,
        request: &Request,
    ) -> Asked<BTreeSet<Location>> {
        Ok(self.effect_of(first, request)?.into_iter().map(|change| change.location).collect())
    }

    /// Each of those locations by itself, and with each of its columns that changes.
    pub(crate) fn columns_changed(
        &self,
        first: Option<&Request>,
        request: &Request,
    ) -> Asked<BTreeSet<(Location, Option<String>)>> {
        let mut all = BTreeSet::new();
        for change in self.effect_of(first, request)? {
            all.insert((change.location.clone(), None));
            all.extend(change.columns().into_iter().map(|it| (change.location.clone(), Some(it.clone()))));
        }
        Ok(all)
    }

    /// What a request changes, alone or after another: in the stores, or else in the reads.
    pub(crate) fn effect_of(&self, first: Option<&Request>, request: &Request) -> Asked<Vec<Change>> {
        let (depth, order) = (self.memory.depth, Vec::from_iter(first.into_iter().chain([request]).cloned()));
        let after = self.reference(&order, depth)?;
        let changes = match first {
            None if depth <= Depth::Stored => {
                let (masks, states) = (self.masks(depth)?, [&after.state, &self.setting.before]);
                let mut changes = masks.difference(states[0], states[1]);
                masks.add_wrong_deadlines(&mut changes, states, 0.0);
                changes
            }
            _ => self.difference(after, self.reference(&order[..order.len() - 1], depth)?, depth)?,
        };
        let source = if self.rehearsal().is_all_stored(request.step) { Source::Store } else { Source::Read };
        Ok(changes.into_iter().filter(|change| change.source() == source).collect())
    }
}
