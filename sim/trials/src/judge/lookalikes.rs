//! A balance may look like a time, and a long amount like a token. Such values are data if the step makes the same ones
//! with other randomness, and again a day later. They are then compared in every digit. A time that each request
//! extends is data too, although it may count from the present.

use super::{Asked, Judge, Seen};
use crate::scene::{Depth, Request, Scene, Variation};
use crate::state::{Deadline, Location, Masks, Nominee, Shape, Source, precision_s};
use std::collections::BTreeSet;
use std::slice;

/// See the fields of [`Masks`].
#[derive(Default)]
pub(super) struct Lookalikes {
    pub(super) exact: BTreeSet<Nominee>,
    pub(super) deadlines: BTreeSet<Deadline>,
}

impl Judge<'_> {
    /// Those in the stores. `masks` are for the state before the step.
    pub(super) fn stored_lookalikes(&self, masks: &Masks) -> Asked<Lookalikes> {
        let rehearsal = self.rehearsal();
        // What every request changes may be one column of a table that also holds data.
        let incidental = Vec::from_iter(rehearsal.caches.iter().chain(rehearsal.sessions()));
        let holds_data = |location: &Location| {
            location.source() == Source::Store
                && !incidental.iter().any(|asset| self.setting.is_at(asset, location))
        };
        let depth = if self.memory.goes_by_the_stores { Depth::Bare } else { self.memory.depth };
        self.lookalikes(masks, depth, &holds_data)
    }

    /// Those in the replies too. Pages are dear, so they are asked only if the stores have any or do not tell all, or if a
    /// page has a long number.
    pub(super) fn all_lookalikes(&self, masks: &Masks, stored: &Masks) -> Asked<Lookalikes> {
        let is_all_stored =
            self.setting.are_stores_readable && self.rehearsal().is_all_stored(self.setting.step);
        if stored.exact.is_empty()
            && stored.deadlines.is_empty()
            && is_all_stored
            && !self.shows_a_long_number(masks)?
        {
            return Ok(Lookalikes::default());
        }
        let shown = self.lookalikes(masks, Depth::Shown, &|location| location.source() == Source::Read)?;
        Ok(Lookalikes {
            exact: &shown.exact | &stored.exact,
            deadlines: &shown.deadlines | &stored.deadlines,
        })
    }

    /// A request that is repeated with its idempotency key extends no time, so one with fresh values has to show that.
    pub(super) fn find_a_rival_that_extends(&mut self) -> Asked<()> {
        if self.memory.rival.is_none()
            && let Some(fresh) = self.fresh_to_extend_a_time(&self.setting.own())?
        {
            self.memory.sent.extend(fresh.replacements.iter().map(|it| it.1.as_str()));
            self.memory.rival = Some(fresh);
        }
        Ok(())
    }

    /// A store may have it as a number, which is compared exactly, and a page as a text that looks like a token.
    fn shows_a_long_number(&self, masks: &Masks) -> Asked<bool> {
        let done = self.reference(&[self.setting.own()], Depth::Shown)?;
        let is_a_number = |value: &String| value.trim_matches('"').bytes().all(|byte| byte.is_ascii_digit());
        Ok(masks.nominees(&done.state).iter().any(|((location, _, shape), values)| {
            location.source() == Source::Read && *shape == Shape::Token && values.iter().any(is_a_number)
        }))
    }

    fn lookalikes(
        &self,
        masks: &Masks,
        depth: Depth,
        counts: &dyn Fn(&Location) -> bool,
    ) -> Asked<Lookalikes> {
        // The experiment on caches asks for masks too, at the end of the visit, where there is no step to send.
        let has_a_step = self.setting.step < self.rehearsal().profiles.len();
        let may_not_survive_a_day = self.rehearsal().schedules.is_unknown;
        if !has_a_step || self.setting.starts_anew || may_not_survive_a_day {
            return Ok(Lookalikes::default());
        }
        let mut found = Lookalikes { exact: self.exact(masks, depth, counts)?, ..Lookalikes::default() };
        let rival = self.memory.rival.clone().filter(|rival| rival.step != self.setting.step);
        for request in [self.setting.own()].into_iter().chain(rival) {
            let once = self.reference(slice::from_ref(&request), depth)?;
            for nominee in
                masks.nominees(&once.state).into_keys().filter(|nominee| !found.exact.contains(nominee))
            {
                if let (location, column, Shape::Time) = nominee
                    && counts(&location)
                    && let deadline = (location, column)
                    && self.is_extended(masks, &deadline, &request, depth)?
                {
                    found.deadlines.insert(deadline);
                }
            }
        }
        Ok(found)
    }

    /// Whether a second request adds as much to a time as the first has, or as a third does. It would not if a part of the
    /// time were random.
    fn is_extended(
        &self,
        masks: &Masks,
        deadline: &Deadline,
        request: &Request,
        depth: Depth,
    ) -> Asked<bool> {
        let fresh = self.memory.rival.as_ref().filter(|rival| rival.step == request.step && rival.is_fresh());
        let both = [request.clone(), fresh.unwrap_or(request).clone()];
        let (once, twice) = (self.reference(&both[..1], depth)?, self.reference(&both, depth)?);
        let time_s = |run: Seen<'_>| masks.new_time_s(deadline, &run.state);
        let (Some(once_s), Some(twice_s)) = (time_s(once), time_s(twice)) else { return Ok(false) };
        let (added_s, slack_s) = (twice_s - once_s, twice.skew_s(&once) + precision_s(once_s));
        let adds_as_much = |from_s: f64, to_s: f64| (to_s - from_s - added_s).abs() <= slack_s;
        if added_s <= slack_s {
            return Ok(false);
        } else if masks.starts_s(deadline).any(|start_s| adds_as_much(start_s, once_s)) {
            return Ok(true);
        }
        // The first may have begun after a time of grace, or at a round time.
        let thrice = self.reference(&[&both[..], &[both[1].copy(1)]].concat(), depth)?;
        Ok(time_s(thrice).is_some_and(|thrice_s| adds_as_much(twice_s, thrice_s)))
    }

    fn exact(
        &self,
        masks: &Masks,
        depth: Depth,
        counts: &dyn Fn(&Location) -> bool,
    ) -> Asked<BTreeSet<Nominee>> {
        let own = self.setting.own();
        let mut found =
            self.steady_nominees(masks, &Scene::reference(slice::from_ref(&own), depth), counts)?;
        let Some(rival) = self.memory.rival.clone() else { return Ok(found) };
        let alone = Scene::reference(slice::from_ref(&rival), depth);
        found.extend(if rival.step == own.step {
            // The first request may make the row that the second changes.
            let mut since_the_first = Masks::new(&self.see(&alone)?.state, self.setting.now_ms);
            since_the_first.note_sent(&self.memory.sent);
            self.steady_nominees(&since_the_first, &Scene::reference(&[rival, own], depth), counts)?
        } else {
            self.steady_nominees(masks, &alone, counts)?
        });
        Ok(found)
    }

    /// Those of a reference run that its variations leave as they are.
    fn steady_nominees(
        &self,
        masks: &Masks,
        usual: &Scene,
        counts: &dyn Fn(&Location) -> bool,
    ) -> Asked<BTreeSet<Nominee>> {
        let nominees_after = |scene: &Scene| Ok(masks.nominees(&self.see(scene)?.state));
        let mut steady = nominees_after(usual)?;
        steady.retain(|(location, ..), _| counts(location));
        // A time that is cut to its hour is the same a few seconds later, so only the next day shows that it moves.
        for variation in [Variation::OtherRandomness, Variation::ADayLater] {
            if !steady.is_empty() {
                let again = nominees_after(&usual.varied(variation))?;
                steady.retain(|nominee, values| again.get(nominee) == Some(values));
            }
        }
        Ok(steady.into_keys().collect())
    }
}
