//! The detours of one trial. Each is made when it is first needed, and only once.

use super::scene::{Depth, Scene, Sight, Variation};
use super::staging::Setting;
use super::user::Request;
use crate::driver::patience::until;
use crate::states::{Change, Masks, State, has_digit};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The shortest code that a program would draw.
const CODE_DIGITS: usize = 4;

/// Why a trial cannot go on.
pub(super) enum Stop {
    /// A program has ended in this scene, or the world has not come to its end. The run itself has to show why.
    Trouble(Box<Scene>),
    /// A clause that says why the step cannot be checked.
    Unchecked(String),
    NoDetour(String),
}

/// Requests, one after the other.
pub(super) type Order = Vec<Request>;

/// How a state differs from that of the reference run which it is nearest to.
#[derive(Clone, Default)]
pub(super) struct Damage {
    pub(super) order: Order,
    pub(super) changes: Vec<Change>,
    /// The same for each order that was allowed.
    pub(super) from_each: Vec<(Order, Vec<Change>)>,
}

pub(super) struct References<'a> {
    pub(super) setting: &'a Setting<'a>,
    before: State,
    /// What the trial's requests have in them.
    pub(super) sent: String,
    pub(super) sights: BTreeMap<Scene, Rc<Sight>>,
    /// By whether the reads were sent.
    pub(super) masks: BTreeMap<bool, Masks>,
    learned: BTreeSet<Scene>,
}

pub(super) fn reference(order: &[Request], depth: Depth) -> Scene {
    Scene { requests: order.to_vec(), depth, ..Scene::default() }
}

impl<'a> References<'a> {
    pub(super) fn new(setting: &'a Setting<'a>, before: State) -> Self {
        let (sent, sights, masks, learned) = Default::default();
        References { setting, before, sent, sights, masks, learned }
    }

    pub(super) async fn see(&mut self, scene: &Scene) -> Result<Rc<Sight>, Stop> {
        if let Some(known) = self.sights.get(scene) {
            return Ok(known.clone());
        }
        let (context, troubles) = (self.setting.user.context, self.setting.user.context.notes().troubles());
        let play = async {
            let is_troubled = || context.notes().troubles() > troubles;
            rt::select! {
                () = until(is_troubled) => None,
                sight = Box::pin(self.setting.play(scene)) => sight.ok().filter(|_| !is_troubled()),
            }
        };
        let sight = context.detour(play).await.map_err(Stop::NoDetour)?.flatten();
        let sight = Rc::new(sight.ok_or_else(|| Stop::Trouble(scene.clone().into()))?);
        self.sights.insert(scene.clone(), sight.clone());
        Ok(sight)
    }

    pub(super) async fn masks(&mut self, depth: Depth) -> Result<&mut Masks, Stop> {
        let has_reads = depth > Depth::Stored;
        let idle = if has_reads { Some(self.see(&reference(&[], Depth::Shown)).await?) } else { None };
        Ok(self.masks.entry(has_reads).or_insert_with(|| {
            let now_ms = self.setting.user.context.stage.world().date_ms();
            let mut masks = Masks::new(idle.as_ref().map_or(&self.before, |it| &it.state), now_ms);
            masks.note_sent(&self.sent);
            masks.ignore(&self.setting.user.load.spec.ignore);
            masks
        }))
    }

    /// Runs an order once more, and masks what that changes.
    pub(super) async fn vary(
        &mut self,
        order: &[Request],
        depth: Depth,
        variation: Variation,
    ) -> Result<(), Stop> {
        let varied = Scene { variation, ..reference(order, depth) };
        if self.learned.insert(varied.clone()) {
            let (one, other) = (self.see(&reference(order, depth)).await?, self.see(&varied).await?);
            if one.answers.iter().map(|it| it.is_success).ne(other.answers.iter().map(|it| it.is_success)) {
                return Err(Stop::Unchecked("its reference runs disagree on whether it succeeds".into()));
            }
            self.masks(depth).await?.learn([&one.state, &other.state]);
        }
        Ok(())
    }

    /// Masks how long a step has taken, and what it has drawn from a generator in memory. That is dear, so it is done only
    /// for damage that looks like either.
    pub(super) async fn rule_out_chance(&mut self, scene: &Scene, damage: &Damage) -> Result<(), Stop> {
        let is_all =
            |holds: fn(&str) -> bool| damage.changes.iter().all(|it| it.is_only_in(|_, value| holds(value)));
        let usual = reference(&damage.order, Depth::Shown);
        let slow = (is_all(has_digit) && scene.aim.is_some()).then(|| Scene {
            variation: Variation::Slow,
            aim: scene.aim.clone(),
            ..usual.clone()
        });
        let is_a_code = |value: &str| {
            value.len() >= CODE_DIGITS
                && !value.contains([' ', ':', ','])
                && (has_digit(value) || value.starts_with('"'))
        };
        let afresh = is_all(is_a_code).then(|| Scene { variation: Variation::Afresh, ..usual.clone() });
        for varied in slow.into_iter().chain(afresh).filter(|_| !damage.changes.is_empty()) {
            let (one, other) = (self.see(&usual).await?, self.see(&varied).await?);
            // A restart also takes away what was only in memory, and that says nothing about the step.
            let masks = self.masks(Depth::Shown).await?;
            let keeps_its_rows = masks
                .difference(&one.state, &other.state)
                .iter()
                .all(|it| !it.place.0.is_shown() || it.is_only_in(|_, _| true));
            if keeps_its_rows
                && one.answers.iter().map(|it| it.status).eq(other.answers.iter().map(|it| it.status))
            {
                masks.learn([&one.state, &other.state]);
            }
        }
        Ok(())
    }

    /// With the masks so far. It has no changes if `state` is that of one of the orders, in all that `counts`.
    pub(super) async fn nearest(
        &mut self,
        state: &State,
        (orders, depth): (&[Order], Depth),
        counts: &dyn Fn(&Change) -> bool,
    ) -> Result<Damage, Stop> {
        let mut all = Vec::new();
        for order in orders {
            let allowed = self.see(&reference(order, depth)).await?;
            let mut changes = self.masks(depth).await?.difference(state, &allowed.state);
            changes.retain(counts);
            all.push((order.clone(), changes));
            if all.last().is_some_and(|it| it.1.is_empty()) {
                break;
            }
        }
        let size = |(_, changes): &&(Order, Vec<Change>)| {
            changes
                .iter()
                .map(|it| match it.columns().len() {
                    0 => 3,
                    count => count.min(3),
                })
                .sum::<usize>()
        };
        let (order, changes) = all.iter().min_by_key(size).cloned().unwrap_or_default();
        Ok(Damage { order, changes, from_each: all })
    }

    /// The same, after learning from each order for as long as there is a difference.
    pub(super) async fn damage(
        &mut self,
        state: &State,
        allowed @ (orders, depth): (&[Order], Depth),
        counts: &dyn Fn(&Change) -> bool,
    ) -> Result<Damage, Stop> {
        let mut damage = self.nearest(state, allowed, counts).await?;
        let others = orders.iter().filter(|_| depth > Depth::Stored);
        for order in [&damage.order.clone()].into_iter().chain(others) {
            if damage.changes.is_empty() {
                break;
            }
            // No mask of a column brings a row back.
            let own = self.nearest(state, (std::slice::from_ref(order), depth), counts).await?;
            if *order == damage.order || own.changes.iter().all(|it| it.is_only_in(|_, _| true)) {
                self.vary(order, depth, Variation::Elsewhen).await?;
                damage = self.nearest(state, allowed, counts).await?;
            }
        }
        Ok(damage)
    }
}
