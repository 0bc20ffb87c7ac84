//! Each of two racing requests may leave the user other cookies, and the reads are sent with those of the second. That
//! is the last request of a reference run, but in a race it may have taken effect first.

use super::{Asked, Damage, Judge, Seen, is_shown};
use crate::scene::{Depth, Order, Scene};

impl Judge<'_> {
    /// Whether the reads after a race are those of the reversed order, once each request's cookies are compared with its
    /// own. Both sets have to agree, or two requests that got the same cart would pass.
    pub(super) fn is_due_to_the_cookies(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let race = self.scene_of(seen);
        let reversed = Order::from_iter(race.requests.iter().rev().cloned());
        if !race.is_a_race()
            || reversed[0].is_second != reversed[1].is_second
            || !reversed.iter().any(|request| self.rehearsal().profiles[request.step].sets_a_cookie)
            || !damage.from_each.iter().any(|(order, _)| *order == reversed)
        {
            return Ok(false);
        }
        let with_first_cookies =
            |scene: &Scene| self.see(&Scene { keeps_first_cookies: true, ..scene.clone() });
        let show_the_same =
            |got, wanted| Ok(!self.difference(got, wanted, Depth::Shown)?.iter().any(is_shown));
        let usual = Scene::reference(&reversed, Depth::Shown);
        Ok(show_the_same(seen, with_first_cookies(&usual)?)?
            && show_the_same(with_first_cookies(race)?, self.see(&usual)?)?)
    }
}
