//! Each of two racing requests may leave the user other cookies, and the reads are sent with those of the second. That
//! is the last request of a reference run, but in a race it may have taken effect first, or not at all.

use super::{Asked, Damage, Judge, Seen, is_shown};
use crate::scene::{Depth, Request, Scene};

impl Judge<'_> {
    /// Whether the reads after a race are those of an allowed order, once each request's cookies are compared with its own.
    pub(super) fn is_due_to_the_cookies(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let race = self.scene_of(seen);
        let [first, second] = &race.requests[..] else { return Ok(false) };
        let sets_a_cookie = |request: &Request| self.rehearsal().profiles[request.step].sets_a_cookie;
        if !race.is_a_race()
            || first.is_second != second.is_second
            || !race.requests.iter().any(sets_a_cookie)
        {
            return Ok(false);
        }
        let is_allowed = |usual: &Scene| damage.from_each.iter().any(|(order, _)| *order == usual.requests);
        let with_first_cookies =
            |scene: &Scene| self.see(&Scene { keeps_first_cookies: true, ..scene.clone() });
        let show_the_same =
            |got, wanted| Ok(!self.difference(got, wanted, Depth::Shown)?.iter().any(is_shown));
        let alone = Scene::reference(std::slice::from_ref(first), Depth::Shown);
        if !seen.answers[1].is_success
            && is_allowed(&alone)
            && show_the_same(with_first_cookies(race)?, self.see(&alone)?)?
        {
            return Ok(true);
        }
        // Both sets have to agree, or two requests that have got the same cart would pass.
        let reversed = Scene::reference(&[second.clone(), first.clone()], Depth::Shown);
        Ok(is_allowed(&reversed)
            && show_the_same(seen, with_first_cookies(&reversed)?)?
            && show_the_same(with_first_cookies(race)?, self.see(&reversed)?)?)
    }
}
