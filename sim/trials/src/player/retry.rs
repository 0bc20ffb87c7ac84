//! What a user does when a request has failed: log in again, reload its form, or start over.

use super::Player;
use super::user::insist;
use crate::lab::Lab;
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Scene};
use rt::time::Instant;
use seedstorm_load::walk::Walk;

impl<L: Lab> Player<'_, L> {
    /// Gives the first step of the login that has failed, with its answer.
    pub(super) async fn log_in(&self, walk: &mut Walk) -> Option<(usize, Answer)> {
        let mut failure = None;
        for step in self.setting.login() {
            let reply =
                insist(self.lab, &self.request(*step), walk, Instant::now() + self.lab.recovery()).await;
            failure = failure.or(reply
                .filter(|it| it.failure.is_some())
                .map(|it| (*step, Answer::of(Some(it), [self.lab.now_ns(); 2]))));
            self.load_the_next_page(*step, walk).await;
        }
        failure
    }

    /// What the user has after a restart or a day, either of which may have ended their session.
    pub(super) async fn logged_in_again(&self, scene: &Scene) -> Walk {
        let mut walk = self.walk.clone();
        // If only writes need the session, no read can tell.
        let is_untold =
            self.rehearsal.credentials.as_ref().is_some_and(|it| !self.rehearsal.profiles[it.probe].shows);
        let is_logged_out = scene.reloads_first && is_untold || self.is_probe_refused(&walk).await;
        if is_logged_out {
            self.log_in(&mut walk).await;
        }
        if scene.reloads_first {
            let (mut steps, depth) = match scene.repeats_the_visit {
                true => (self.rehearsal.repeatable_before(self.step), Depth::Stored),
                false => (self.rehearsal.unstored_commands_before(self.step), scene.depth),
            };
            let stores = |step: usize| self.rehearsal.writes(step) && self.rehearsal.changes_data(step);
            steps.retain(|step| !scene.spares_the_stores || !stores(*step));
            self.start_over(&steps, &mut walk, depth).await;
        }
        if is_logged_out || scene.reloads_first {
            self.reload_forms(self.step, &mut walk).await;
        }
        walk
    }

    pub(super) async fn reload_forms(&self, step: usize, walk: &mut Walk) {
        // A link that redirects is a command.
        for form in
            self.rehearsal.forms_of(step).into_iter().filter(|it| !self.rehearsal.profiles[*it].redirects())
        {
            self.lab.send(&self.request(form), walk).await;
        }
    }

    /// Repeats `commands`, of which the last comes first. False if any is refused.
    async fn start_over(&self, commands: &[usize], walk: &mut Walk, depth: Depth) -> bool {
        let mut have_all_worked = true;
        for command in commands.iter().rev() {
            self.reload_forms(*command, walk).await;
            let answer;
            (answer, *walk) = self.submit(&self.request(*command), walk.clone()).await;
            have_all_worked &= answer.is_success;
            self.settle(depth).await;
        }
        have_all_worked
    }

    /// Gives `walk` the values that the user has had from these steps before the scene's first request.
    fn restore_the_values_of(&self, givers: impl Iterator<Item = usize>, walk: &mut Walk) {
        for step in givers.map(|giver| &self.lab.steps()[giver]) {
            for name in &step.gives {
                if let Some(old) = self.walk.value(step, *name) {
                    walk.set(step, *name, old.clone());
                }
            }
        }
    }

    /// As a user would, who logs in again and reloads the form if the first retry fails.
    pub(super) async fn retry(&self, scene: &Scene, walks: &mut [Walk], seen: &mut Observation) {
        seen.retries.resize(scene.retries.len(), Answer::default());
        let open = scene.retries.iter().zip(&mut seen.retries).filter(|it| scene.insists || !it.1.is_success);
        for (place, answer) in open {
            let (request, user) = (&scene.requests[*place], self.sender_of(&scene.requests[*place]));
            let mut walk = user.walk.clone();
            let mut commands = self.rehearsal.commands_before(request.step);
            commands.truncate(scene.starts_over);
            if !commands.is_empty() {
                if scene.reloads_first {
                    user.reload_forms(request.step, &mut walk).await;
                }
                seen.could_not_start_over |= !user.start_over(&commands, &mut walk, scene.depth).await;
                if !scene.reloads_first {
                    user.reload_forms(request.step, &mut walk).await;
                }
            }
            for is_last in [scene.reloads_first, true] {
                (*answer, walks[*place]) = self.submit(request, walk.clone()).await;
                let is_turned_away = self.rehearsal.is_turned_away(request.step, answer);
                if is_last || answer.is_success && !is_turned_away && !scene.insists {
                    break;
                }
                if is_turned_away || user.is_probe_refused(&walk).await {
                    user.log_in(&mut walk).await;
                }
                user.reload_forms(request.step, &mut walk).await;
            }
            if !commands.is_empty() {
                // The reads keep to the old ids, since a second order does not mend the first.
                let givers = commands.into_iter().chain(self.rehearsal.forms_of(request.step));
                user.restore_the_values_of(givers, &mut walks[*place]);
            }
            self.settle(scene.depth).await;
        }
    }
}
