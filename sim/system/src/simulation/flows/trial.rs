//! A `flow_trial`: its scenes on detours, one for each aim. The first that fails is then played in the run itself, where
//! timelines and debuggers see it.

use super::edges::variants;
use super::judge::{Alarm, Flaw, Judge};
use super::references::{Damage, References, Stop, reference};
use super::rehearsal::Role;
use super::scene::{Depth, Scene, Sight, Variation};
use super::staging::Setting;
use super::user::Request;
use crate::driver::{Driver, Halt};
use crate::simulation::wiretap::{Aim, Heard};
use crate::states::Masks;
use seedstorm::plan::TrialKind;
use std::collections::BTreeSet;

/// Of one request, in a first trial and in a thorough one.
const MOST_AIMS: [usize; 2] = [12, 60];

/// Each takes all unsynced writes of a file one time in two.
const POWER_LOSSES: u64 = 4;

const MOST_NAMED: usize = 5;

/// The fields of the fault.
pub(super) struct Charge {
    pub(super) how: TrialKind,
    pub(super) other: Option<usize>,
    pub(super) at: Option<String>,
    pub(super) is_thorough: bool,
}

/// With the words that `at` has for it.
type Named = (String, Scene);

/// One page may have hundreds of lists that differ for one reason.
fn a_few(places: BTreeSet<&str>) -> String {
    let named = Vec::from_iter(places.iter().copied().take(MOST_NAMED)).join(", ");
    match places.len().saturating_sub(MOST_NAMED) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

impl Setting<'_> {
    /// False if there was nothing to try.
    pub(super) async fn hold_a_trial(&self, charge: &Charge) -> Result<bool, Halt> {
        let (user, context, driver) = (self.user, self.user.context, Driver::new(self.user.context));
        user.tap().listen();
        let has_all = |step: usize| self.rehearsal.is_all_stored(user, step);
        let is_loose = charge.how == TrialKind::PowerLoss && self.rehearsal.has_loose_ends(self.step);
        let is_stored =
            !is_loose && self.stores.are_readable && has_all(self.step) && charge.other.is_none_or(has_all);
        let depth = if is_stored && !charge.is_thorough && user.load.spec.promises.is_empty() {
            Depth::Stored
        } else {
            Depth::Shown
        };
        let mut judge = Judge::new(References::new(self, user.stored(self.stores).await), depth);
        let found = self.sweep(&mut judge, charge).await;
        let scenes = judge
            .references
            .sights
            .keys()
            .filter(|it| it.how.is_some() && it.depth <= depth.max(Depth::Shown));
        let tried = BTreeSet::from_iter(scenes.map(|it| (&it.requests, &it.aim, it.luck))).len();
        context.notes().count(super::evidence::checker(charge.how), tried as u64, 0);
        self.report_the_masks(&judge);
        match found {
            Ok(None) if tried == 0 => {
                context.omit(match charge.other {
                    Some(_) => "a race was left out, because its later step does not work so early".into(),
                    None => format!(
                        "`{}` has nothing to aim at for {}",
                        user.name(self.step),
                        charge.how.words(None)
                    ),
                });
                return Ok(false);
            }
            Ok(None) => {}
            Ok(Some((at, alarm))) => {
                let sight = self.play(&alarm.scene).await?;
                let found = self.finding(&at, &alarm, &sight);
                context.shared.tally.lock().failed_at = Some(at);
                self.offer_a_reproducer(&alarm, &sight, &judge.references, &found.evidence);
                return Err(driver.violation(found));
            }
            Err(Stop::Trouble(scene)) => {
                let at = judge.at.iter().filter(|_| scene.how.is_some()).map(|at| format!(" ({at})"));
                let what = scene.how.map_or("a reference run".into(), |how| {
                    how.words(charge.other.map(|it| user.name(it)).as_deref())
                });
                context.notes().occasion = Some(format!(
                    "That was in a trial of `{}`, with {what}{}.",
                    user.name(self.step),
                    String::from_iter(at)
                ));
                let troubles = context.notes().troubles();
                self.play(&scene).await?;
                if context.notes().troubles() == troubles {
                    return Err(Halt::Inconclusive(
                        "a copy of the run has not come to its end, perhaps for lack of memory or time"
                            .into(),
                    ));
                }
            }
            Err(Stop::Unchecked(why)) => {
                context.omit(format!("`{}` is unchecked: {why}", user.name(self.step)));
                return Ok(false);
            }
            Err(Stop::NoDetour(why)) => return Err(Halt::Inconclusive(why)),
        }
        Ok(true)
    }

    fn report_the_masks(&self, judge: &Judge<'_>) {
        let (user, context) = (self.user, self.user.context);
        let masks = judge.references.masks.values();
        context.shared.tally.lock().masks.extend(masks.clone().flat_map(Masks::names));
        let unchecked = BTreeSet::from_iter(masks.flat_map(Masks::unchecked));
        if !unchecked.is_empty() {
            context.omit(format!(
                "`{}` is unchecked in {}, on which its reference runs disagree",
                user.name(self.step),
                a_few(unchecked)
            ));
        }
    }

    async fn sweep(&self, judge: &mut Judge<'_>, charge: &Charge) -> Result<Option<(String, Alarm)>, Stop> {
        let (mut scenes, context) = (self.scenes(judge, charge).await?, self.user.context);
        scenes.sort_by_key(|(at, _)| Some(at) != charge.at.as_ref());
        for (at, scene) in scenes {
            judge.is_confirmed = context.stage.skips_control() && charge.at.as_ref() == Some(&at);
            judge.at = Some(at.clone());
            let alarm = match charge.how {
                TrialKind::EdgeValues => judge.judge_an_edge(&scene).await?,
                TrialKind::Lag => judge_a_lag(judge, scene).await?,
                _ => judge.judge(&scene).await?,
            };
            let Some(alarm) = alarm.filter(|it| !it.is_only_in_sessions()) else { continue };
            let (found, driver) = (
                self.finding(&at, &alarm, &*judge.references.see(&alarm.scene).await?),
                Driver::new(context),
            );
            if !alarm.flaw.fails() {
                driver.warn(found);
            } else if driver.unless_known(driver.violation(found)).is_err() {
                return Ok(Some((at, alarm)));
            }
        }
        Ok(None)
    }

    async fn scenes(&self, judge: &mut Judge<'_>, charge: &Charge) -> Result<Vec<Named>, Stop> {
        let (own, how) = (Request::from(self.step), Some(charge.how));
        let rival = Request {
            is_rival: self.user.load.targets.len() > 1 && charge.how == TrialKind::Race,
            ..charge.other.unwrap_or(self.step).into()
        };
        let other = judge.references.see(&reference(std::slice::from_ref(&rival), judge.depth)).await?;
        // It needs a step that lies between the two.
        if charge.other.is_some() && !other.answers[0].is_success {
            return Ok(Vec::new());
        }
        let alone = judge.references.see(&reference(std::slice::from_ref(&own), judge.depth)).await?;
        if !alone.answers[0].is_success {
            return Err(Stop::Unchecked("it has failed in its reference run".into()));
        }
        judge.references.sent = alone.answers[0].sent.concat();
        let plain =
            |at: &str, requests: Vec<Request>| (at.to_owned(), Scene { requests, how, ..Scene::default() });
        let aimed = |requests: Vec<Request>, sight: &Sight| {
            let name = self.user.name(requests[0].step);
            Vec::from_iter(self.aims(charge, sight).into_iter().map(|aim| {
                let at = self.user.hide(&format!("{name}: {} #{}", aim.shape, aim.nth));
                (at, Scene { requests: requests.clone(), how, aim: Some(aim), ..Scene::default() })
            }))
        };
        Ok(match charge.how {
            TrialKind::Race => {
                judge.references.sent += &other.answers[0].sent.concat();
                let mut all = aimed(vec![own.clone(), rival.clone()], &alone);
                all.extend(charge.other.iter().flat_map(|_| aimed(vec![rival.clone(), own.clone()], &other)));
                all.push(plain("both at once", vec![own, rival]));
                all
            }
            TrialKind::PowerLoss => (1..=POWER_LOSSES)
                .map(|luck| (format!("power loss {luck}"), Scene { luck, ..plain("", vec![own.clone()]).1 }))
                .collect(),
            TrialKind::Lag => {
                let last = self
                    .rehearsal
                    .with_role(Role::Write)
                    .find(|it| *it > self.step)
                    .unwrap_or(self.user.steps().len() - 1);
                Vec::from_iter(
                    (last > self.step)
                        .then(|| plain("the next steps", (self.step..=last).map(Request::from).collect())),
                )
            }
            TrialKind::EdgeValues => {
                let mut all = variants(&alone.answers[0].sent[1]);
                all.truncate(self.most(charge, all.len()));
                all.into_iter()
                    .map(|(at, body)| {
                        plain(&at, vec![Request { body: Some(body), ..own.clone() }, own.clone()])
                    })
                    .collect()
            }
            _ => aimed(vec![own], &alone),
        })
    }

    fn most(&self, charge: &Charge, count: usize) -> usize {
        let most = MOST_AIMS[usize::from(charge.is_thorough)];
        if count > most {
            self.user.context.omit(format!("a trial took only {most} of a step's statements or edge values"));
        }
        most.min(count)
    }

    /// Each transaction's first write and its commit, or all statements in a thorough trial.
    fn aims(&self, charge: &Charge, sight: &Sight) -> Vec<Aim> {
        let promises_later =
            sight.log.iter().any(|it| self.user.is_promised(it)) && charge.how != TrialKind::Race;
        let is_own = |it: &Heard| {
            it.at_ns <= sight.answers[0].at_ns
                || promises_later && !self.rehearsal.background.contains(&it.shape)
        };
        let has_tables = sight.log.iter().any(|it| is_own(it) && !it.writes.is_empty());
        let counts = |it: &Heard| match charge.how {
            TrialKind::Outage | TrialKind::LostReply if it.is_on_disk() => false,
            _ if charge.is_thorough => true,
            // SQLite does not sync each commit, and then nothing tells its transactions apart.
            _ if it.is_on_disk() => it.sqlite_file().is_some() || it.is_first_write && !has_tables,
            TrialKind::Race => it.is_first_write || it.commits,
            TrialKind::LostReply => it.commits,
            _ => {
                it.is_first_write
                    || it.commits && sight.log.iter().any(|it| it.is_on_disk() || self.user.is_external(it))
            }
        };
        let places = Vec::from_iter(
            (0..sight.log.len()).filter(|it| is_own(&sight.log[*it]) && counts(&sight.log[*it])),
        );
        let most = self.most(charge, places.len());
        let aim = |place: usize| {
            let shape = sight.log[place].shape.clone();
            Aim { nth: sight.log[..=place].iter().filter(|it| it.shape == shape).count(), shape }
        };
        (0..most).map(|it| aim(places[it * (places.len() - 1) / (most - 1).max(1)])).collect()
    }
}

/// Its reference run sends the same steps at the same pace.
async fn judge_a_lag(judge: &mut Judge<'_>, scene: Scene) -> Result<Option<Alarm>, Stop> {
    let sight = judge.references.see(&scene).await?;
    let usual = judge.references.see(&Scene { variation: Variation::NoLag, ..scene.clone() }).await?;
    let next = || {
        (1..scene.requests.len()).filter(|it| sight.answers[0].is_success && usual.answers[*it].is_success)
    };
    let is_refused = next()
        .map(|it| &sight.answers[it])
        .any(|it| !it.is_success && it.status.is_some_and(|status| status <= 500));
    let stale = next().find(|it| sight.answers[*it].rows != usual.answers[*it].rows);
    let stale = stale.map(|it| Flaw::Stale(judge.references.setting.user.name(scene.requests[it].step)));
    Ok(is_refused.then_some(Flaw::NotYetThere).or(stale).map(|flaw| Alarm {
        scene,
        flaw,
        damage: Damage::default(),
    }))
}
