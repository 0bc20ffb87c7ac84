//! Leads the run to the state from which the scenes of a trial start.

use crate::judge::Observations;
use crate::kinds;
use crate::lab::Lab;
use crate::player::{Player, Users};
use crate::scene::Request;
use crate::setting::{Prelude, Setting};
use crate::spec::{Points, TrialSpec};
use crate::trial::{Ending, answer};

impl Setting {
    /// `mark` is called at each moment from which scenes are played. There is no trial if this gives an ending.
    pub async fn set_the_stage(
        &mut self,
        (lab, spec): (&impl Lab, &TrialSpec),
        users: &mut Users,
        mark: impl Fn(&Setting),
    ) -> Option<Ending> {
        let kind = kinds::row(spec.kind)?;
        lab.with_trace(|trace| trace.key_names.clone_from(&self.rehearsal.key_names));
        (self.waits_for_jobs, self.starts_anew) = (kind.waits_for_jobs, kind.starts_anew);
        self.loses_sockets = kind.breaks_connections && lab.steps().iter().any(|step| step.session.is_some());
        // Each tick may start a large program. A verdict has to pause them as its scout has: their statements would
        // change its injection points.
        if spec.points == Points::Likeliest {
            self.paused_schedulers = self.rehearsal.schedulers();
        }
        if kind.has_two_users {
            if let Some(user) = &mut self.rehearsal.second_user
                && user.own_steps.remove(&self.step)
            {
                user.identity.iter_mut().for_each(|(first, second)| std::mem::swap(first, second));
            }
            let requests = self.rehearsal.second_sign_in();
            if requests.is_empty() {
                return Some(Ending::Passed(0));
            }
            self.go_through(lab, &requests, users).await;
        }
        self.take_stock(lab).await;
        mark(self);
        let (plan, player) = (kind.prelude?, Player::new(lab, self, users.clone()));
        let question = |seen: &Observations| plan(&mut spec.first_judge(self, seen)?);
        let prelude = match answer(&player, &mut Observations::default(), question).await {
            Ok(Some(prelude)) => prelude,
            Ok(None) => return Some(Ending::Passed(0)),
            Err(ending) => return Some(ending),
        };
        self.advance((lab, users), prelude, mark).await;
        None
    }

    /// Leads on to the state of the `prelude`. `mark` is called there, if it is another one.
    pub async fn advance(
        &mut self,
        (lab, users): (&impl Lab, &mut Users),
        prelude: Prelude,
        mark: impl Fn(&Setting),
    ) {
        if !prelude.requests.is_empty() || !prelude.lost.is_empty() {
            self.go_through(lab, &prelude.requests, users).await;
            for asset in &prelude.lost {
                lab.lose(asset).await;
            }
            self.take_stock(lab).await;
            mark(self);
        }
        self.prelude = prelude;
    }

    async fn go_through(&self, lab: &impl Lab, requests: &[Request], users: &mut Users) {
        *users = Player::new(lab, self, users.clone()).go_through(requests).await;
    }

    /// Reads the stores.
    async fn take_stock(&mut self, lab: &impl Lab) {
        lab.with_trace(|trace| trace.take());
        self.before = Player::new(lab, self, Users::default()).stored().await;
    }
}
