//! A step races with the same step of a second user, who keeps the first one's ids of all that they share.

use super::{Kind, USUAL, once, race};
use crate::judge::{Asked, Judge};
use crate::rehearsal::Rehearsal;
use crate::scene::Order;
use crate::setting::Prelude;
use std::collections::BTreeSet;

pub(super) const KIND: Kind = Kind {
    title: "second user",
    lack: "no second user can sign in before the step",
    turns: |step| once(step.has_a_second_user && !step.is_silent && !step.is_login, 1),
    has_two_users: true,
    prelude: Some(prelude),
    scenes: race::after_a_prelude,
    judge: race::judge,
    ..USUAL
};

/// The user repeats as few of the earlier steps as it takes, such as those that fill a cart.
fn prelude(judge: &mut Judge<'_>) -> Asked<Option<Prelude>> {
    let (rehearsal, step) = (judge.rehearsal(), judge.setting.step);
    let pair = Some([step.into(), rehearsal.of_the_second_user(step)]);
    for count in [0, 1, 2, 4] {
        let requests = rehearsal.lead_up(step, count);
        if judge.lets_the_second_user_go_on(&requests)? {
            return Ok(Some(Prelude { requests, pair, ..Prelude::default() }));
        }
    }
    Ok(None)
}

impl Judge<'_> {
    /// Whether the step works as usual for the second user after these requests.
    pub(super) fn lets_the_second_user_go_on(&self, requests: &Order) -> Asked<bool> {
        let (step, depth) = (self.setting.step, self.memory.depth);
        let order = [requests.clone(), vec![self.rehearsal().of_the_second_user(step)]].concat();
        let usual = self.reference(&[step.into()], depth)?;
        Ok(self.reference(&order, depth)?.answers[requests.len()].is_like(&usual.answers[0]))
    }
}

impl Rehearsal {
    /// For the second user: so many of the writes before a step, and the forms of those and of the step.
    pub(super) fn lead_up(&self, step: usize, count: usize) -> Order {
        let first = self.second_user.iter().flat_map(|it| it.steps.last()).map(|it| it + 1).sum::<usize>();
        let is_a_write = |it: &usize| self.is_optional(*it) && !self.profiles[*it].is_a_callback;
        let writes = Vec::from_iter((first..step).rev().filter(is_a_write).take(count));
        let forms = writes.iter().chain([&step]).flat_map(|it| self.forms_of(*it)).filter(|it| *it >= first);
        let steps = BTreeSet::from_iter(forms.chain(writes.iter().copied()));
        steps.into_iter().map(|it| self.of_the_second_user(it)).collect()
    }
}
