//! A trial plays the scenes that the judge asks for, each in a fork. The first that fails is then played in the run
//! itself, where timelines and debuggers see it.

use crate::finding::{Finding, Wording, unmasked};
use crate::judge::{Alarm, Asked, Divergence, Judge, Memory, Observations, Stop};
use crate::kinds::{self, PlannedScene};
use crate::lab::Lab;
use crate::observation::Observation;
use crate::player::{Player, Users};
use crate::recipe::Recipe;
use crate::scene::{Depth, Fault, Scene, SceneKind, Strain};
use crate::setting::{Prelude, Setting};
use crate::spec::{Points, Role, TrialSpec};
use reports::record::{Damage, Source};
use seedstorm_plan::TrialKind;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// One page may have hundreds of lists that differ for one reason.
const MOST_NAMED: usize = 5;

/// A scene, with the words that a case has for it in `at`.
type Named = (String, Scene);

/// How a trial has ended.
pub enum Ending {
    /// It has so many injection points, and none that it has taken has failed.
    Passed(usize),
    /// None of its races has failed, but the application has taken their requests one at a time.
    NoOverlap,
    /// The scene of this name has failed.
    Failed(String, Box<Finding>, Option<Recipe>),
    /// A program has ended in this scene, or the fork has not come to its end. The run itself has to show why. A
    /// reference run has no name.
    Trouble(Box<Scene>, Option<String>),
    /// A clause that says why the step cannot be checked.
    Unchecked(String),
    /// No fork can be made on this host.
    NoFork(String),
}

/// Asks a pure question until all scenes that it needs have been played.
pub(crate) async fn answer<L: Lab, T>(
    player: &Player<'_, L>,
    observations: &mut Observations,
    question: impl Fn(&Observations) -> Asked<T>,
) -> Result<T, Ending> {
    loop {
        let scene = match question(observations) {
            Ok(answer) => return Ok(answer),
            Err(Stop::Unchecked(why)) => return Err(Ending::Unchecked(why)),
            Err(Stop::Needs(scene)) => scene,
        };
        // The trials of a step have the same reference runs, and a confirmation needs the reads that its scout has sent.
        let (lab, is_shared) = (player.lab, scene.is_a_reference() || scene.depth == Depth::Shown);
        let narrowed = observations.narrowed_to(&scene, &player.setting.rehearsal);
        if let Some(seen) = narrowed.or_else(|| is_shared.then(|| lab.recall(&scene))?) {
            observations.add(*scene, seen);
            continue;
        }
        let played = lab.fork(async { Box::pin(player.play(&scene)).await.ok() }).await;
        let Some(seen) = played.map_err(Ending::NoFork)?.flatten() else {
            return Err(match scene.kind {
                // A system may need something on its disks that no set-up puts there.
                SceneKind::Reference if player.setting.starts_anew => {
                    Ending::Unchecked("the system does not start again from empty disks".into())
                }
                // A program may rightly give up if it has missed a month of heartbeats, or cannot get a lock.
                SceneKind::Strain(Strain::Later { .. }) => {
                    Ending::Unchecked("a program ends when the clocks leap".into())
                }
                SceneKind::Deploy(Fault::Start) => {
                    Ending::Unchecked("an instance does not start while it holds a lock".into())
                }
                _ => Ending::Trouble(scene, None),
            });
        };
        if is_shared && !seen.has_a_start {
            lab.note(&scene, &seen);
        }
        observations.add(*scene, seen);
    }
}

impl TrialSpec {
    fn steps(&self, setting: &Setting) -> impl Iterator<Item = usize> {
        [setting.step].into_iter().chain(self.other)
    }

    /// Whether only the reads can show what the trial's steps have done.
    fn needs_reads(&self, setting: &Setting) -> bool {
        let is_stored = setting.are_stores_readable
            && self.steps(setting).all(|step| setting.rehearsal.is_all_stored(step));
        !is_stored || self.is_thorough() || !setting.promises.is_empty() || setting.starts_anew
    }

    /// Where a judge begins who is to give a verdict.
    fn usual_depth(&self, setting: &Setting) -> Depth {
        let is_loose = self.kind == TrialKind::PowerLoss && setting.rehearsal.has_loose_ends(setting.step);
        if self.needs_reads(setting) || is_loose || setting.waits_for_jobs {
            Depth::Shown
        } else {
            Depth::Stored
        }
    }

    /// Whether it belongs to the sweep, and the stores tell all that its steps do.
    fn goes_by_the_stores(&self, setting: &Setting) -> bool {
        self.points == Points::Likeliest
            && !kinds::is_of_service(self.kind)
            && !self.needs_reads(setting)
            && setting.rehearsal.changes_data(setting.step)
    }

    /// Such a trial begins with the stores alone. A verdict on a scene that is named takes no such shortcut.
    fn first_depth(&self, setting: &Setting) -> Depth {
        let is_bare = self.goes_by_the_stores(setting) && (self.at.is_none() || self.is_scouting());
        if is_bare { Depth::Bare } else { self.usual_depth(setting) }
    }

    /// A judge who knows what the step does without faults.
    pub(crate) fn first_judge<'a>(
        &self,
        setting: &'a Setting,
        observations: &'a Observations,
    ) -> Asked<Judge<'a>> {
        let mut judge = Judge::new(setting, observations, Memory::default());
        judge.memory.depth = self.first_depth(setting);
        judge.memory.goes_by_the_stores = self.goes_by_the_stores(setting);
        let alone = &judge.reference(&[setting.own()], judge.memory.depth)?.answers[0];
        if !alone.is_success {
            return Err(Stop::Unchecked("it has failed in its reference run".into()));
        }
        judge.memory.sent = alone.sent.concat();
        Ok(judge)
    }

    /// The scenes of the trial, and what the judge has learned by then.
    fn scenes(
        &self,
        setting: &Setting,
        observations: &Observations,
        hide: &dyn Fn(&str) -> String,
    ) -> Asked<(Vec<Named>, Memory)> {
        let kind =
            kinds::row(self.kind).ok_or_else(|| Stop::Unchecked("this version has no such trial".into()))?;
        let mut judge = self.first_judge(setting, observations)?;
        let mut all = (kind.scenes)(&mut judge, self)?;
        all.retain(|it| !self.spares_replies || it.scene.fault() != Some(Fault::LostReply));
        judge.memory.points = all.len();
        let is_wanted = |aimed: &PlannedScene| match &self.at {
            Some(at) => !self.is_scouting() || hide(&aimed.at) == *at,
            None => self.points.include(aimed.is_likely),
        };
        let mut scenes = Vec::from_iter(all.into_iter().filter(is_wanted).map(|it| (hide(&it.at), it.scene)));
        scenes.sort_by_key(|(at, _)| Some(at) != self.at.as_ref());
        Ok((scenes, judge.memory))
    }

    /// What is wrong with one of those scenes, and what the judge has learned by then.
    fn judge(
        &self,
        (setting, observations): (&Setting, &Observations),
        (at, scene): &Named,
        memory: &Memory,
    ) -> Asked<(Vec<Alarm>, Memory)> {
        let mut judge = Judge::new(setting, observations, memory.clone());
        let is_another_scene = self.role == Role::Rerun && self.at.as_ref() != Some(at);
        judge.memory.role = if is_another_scene { Role::Verdict } else { self.role };
        let Some(kind) = kinds::row(self.kind) else { return Ok((Vec::new(), judge.memory)) };
        let is_chosen = self.at.is_some() && memory.depth == Depth::Bare;
        let mut alarms = if is_chosen { Vec::new() } else { (kind.judge)(&mut judge, scene)? };
        // A scout leaves a divergence to its campaign, which chooses one scene of each damage for the reads.
        if is_chosen || !self.is_scouting() && judge.memory.divergence.take().is_some() {
            judge.memory.depth = self.usual_depth(setting);
            alarms = (kind.judge)(&mut judge, scene)?;
            judge.memory.depth = memory.depth;
        }
        Ok((alarms, judge.memory))
    }
}

/// One trial of one step.
pub struct Trial<'a, L> {
    player: Player<'a, L>,
    setting: &'a Setting,
    spec: &'a TrialSpec,
    observations: Observations,
    memory: Memory,
    /// Those of its scenes that have had their turn.
    judged: Vec<Scene>,
    divergences: Vec<(String, Divergence)>,
}

impl<'a, L: Lab> Trial<'a, L> {
    /// At the moment to which [`Setting::set_the_stage`] has led.
    pub fn new(lab: &'a L, setting: &'a Setting, spec: &'a TrialSpec, users: Users) -> Self {
        let player = Player::new(lab, setting, users);
        Trial {
            player,
            setting,
            spec,
            observations: Observations::default(),
            memory: Memory::default(),
            judged: Vec::new(),
            divergences: Vec::new(),
        }
    }

    /// `weigh` gets each finding, and says whether the trial ends with it. `before` are the steps that have been sent.
    ///
    /// # Errors
    /// If the run cannot go on.
    pub async fn hold(
        &mut self,
        before: &[usize],
        mut weigh: impl FnMut(Finding) -> bool,
    ) -> Result<Ending, L::Halt> {
        let (lab, setting, spec) = (self.player.lab, self.setting, self.spec);
        let hide = |text: &str| lab.hide(text);
        let wording =
            Wording { setting, kind: spec.kind, hide: &hide, plain_paths: &|it| lab.with_plain_paths(it) };
        let scenes = match answer(&self.player, &mut self.observations, |seen| {
            spec.scenes(setting, seen, &hide)
        })
        .await
        {
            Ok((scenes, memory)) => (self.memory = memory, scenes).1,
            Err(ending) => return Ok(ending),
        };
        let (mut stacks, mut has_an_alarm) = (BTreeMap::new(), false);
        for named @ (at, own) in &scenes {
            self.judged.push(own.clone());
            let alarms = match answer(&self.player, &mut self.observations, |seen| {
                spec.judge((setting, seen), named, &self.memory)
            })
            .await
            {
                Ok((alarms, memory)) => (self.memory = memory, alarms).1,
                Err(Ending::Trouble(scene, _)) => {
                    let is_own = scene.is_like(own);
                    return Ok(Ending::Trouble(scene, is_own.then(|| at.clone())));
                }
                Err(ending) => return Ok(ending),
            };
            self.divergences.extend(self.memory.divergence.take().map(|found| (at.clone(), found)));
            // The other injection points of a job mostly show the same, and are dear. A run that refutes this one goes
            // on to them.
            let is_enough =
                spec.is_scouting() && setting.is_long() && alarms.iter().any(|it| it.flaw.fails());
            has_an_alarm |= !alarms.is_empty();
            for alarm in alarms {
                let Some(mut finding) =
                    self.observations.of(&alarm.scene).map(|seen| wording.finding(at, &alarm, &seen))
                else {
                    continue;
                };
                finding.noise = self.noise_for(&alarm).unwrap_or_default();
                self.add_its_lines(&wording, (&alarm, &mut finding), &mut stacks).await;
                let sources = finding.damage.as_ref().map(|it| it.sources.clone()).unwrap_or_default();
                if weigh(finding) {
                    let seen = self.player.play(&alarm.scene).await?;
                    let mut finding = wording.finding(at, &alarm, &seen);
                    finding.damage = finding.damage.map(|it| Damage { sources, ..it });
                    let recipe =
                        Recipe::of((setting, spec.kind), (&alarm, &seen), &self.observations, (lab, before));
                    return Ok(Ending::Failed(at.clone(), finding.into(), recipe));
                }
            }
            if is_enough {
                break;
            }
        }
        Ok(if !has_an_alarm && self.divergences.is_empty() && self.lacks_overlap() {
            Ending::NoOverlap
        } else {
            Ending::Passed(self.points())
        })
    }

    /// The way to another state, from which a race that has passed here has to be held again.
    ///
    /// # Errors
    /// If a reference run ends the trial.
    pub async fn second_start(&mut self) -> Result<Option<Prelude>, Ending> {
        if self.spec.kind != TrialKind::Race || !self.setting.prelude.requests.is_empty() {
            return Ok(None);
        }
        answer(&self.player, &mut self.observations, |seen| {
            kinds::second_start(&Judge::new(self.setting, seen, self.memory.clone()), self.spec)
        })
        .await
    }

    /// All scenes are played even so. An event loop that blocks in one statement may yield before the next.
    fn lacks_overlap(&self) -> bool {
        let seen = |scene: &Scene| Some(self.observations.of(&scene.at(self.memory.depth))?.get());
        self.judged.iter().all(Scene::is_a_race)
            && self.setting.rehearsal.takes_requests_in_turn(self.judged.iter().filter_map(seen))
    }

    /// `stacks` has those that a scout has taken, by what is damaged.
    async fn add_its_lines(
        &self,
        wording: &Wording<'_>,
        (alarm, finding): (&Alarm, &mut Finding),
        stacks: &mut BTreeMap<String, Option<Source>>,
    ) {
        let seen = (&self.player, &self.observations);
        let needs_a_stack =
            (finding.request.is_none() || self.memory.goes_by_the_stores) && alarm.scene.strain().is_none();
        match &mut finding.damage {
            Some(damage) if !self.spec.is_scouting() => {
                damage.sources = Box::pin(wording.sources(seen, alarm)).await
            }
            // A stack tells two defects apart whose signature names no step. In the sweep, it also tells that two
            // signatures have one cause, which spares a confirmation.
            Some(damage) if needs_a_stack && !damage.is_minor() => {
                if !stacks.contains_key(&damage.what) {
                    stacks.insert(damage.what.clone(), Box::pin(wording.first_stack(seen, alarm)).await);
                }
                damage.sources.extend(stacks[&damage.what].clone());
            }
            None if finding.checker == kinds::N_PLUS_ONE => {
                let sources = Box::pin(wording.sources(seen, alarm)).await;
                finding
                    .sentence
                    .extend(sources.iter().flat_map(|it| &it.frames).next().map(|it| format!(", at {it}")));
            }
            _ => {}
        }
    }

    /// What a scout has left for its campaign to look into, each with its injection point.
    pub fn divergences(&self) -> &[(String, Divergence)] {
        &self.divergences
    }

    /// How many of its injection points it has taken.
    pub fn tried(&self) -> usize {
        self.judged.len()
    }

    /// How many injection points it has, also those that it leaves to another trial.
    pub fn points(&self) -> usize {
        self.memory.points
    }

    /// A clause for each scene that has hit a job or a callback, or has had another starting state.
    pub fn events(&self) -> impl Iterator<Item = String> {
        let (kind, machines) = (self.spec.kind, &self.setting.machines);
        self.judged.iter().filter_map(move |scene| {
            let seen = self.observations.of(&scene.at(self.memory.depth))?;
            let machine = seen.caught.map(|it| &machines[seen.events[it].actor]);
            Some(match kind {
                TrialKind::JobCrash => format!("{} was killed inside a job", machine?),
                TrialKind::JobOutage => format!("{} lost a server or a reply inside a job", machine?),
                TrialKind::JobRace => format!("{} was held inside a job", machine?),
                _ => format!(
                    "a step was tried with {}",
                    kinds::may_find_nothing(kind).then(|| kind.words(None))?
                ),
            })
        })
    }

    /// Plays a scene in the run itself.
    ///
    /// # Errors
    /// If the run cannot go on.
    pub async fn play(&self, scene: &Scene) -> Result<(), L::Halt> {
        self.player.play(scene).await.map(drop)
    }

    /// The columns that the trial has masked, and a clause for each thing that it has not checked.
    pub fn limits(&self) -> (BTreeSet<String>, Vec<String>) {
        let judge = Judge::new(self.setting, &self.observations, self.memory.clone());
        let masks = Vec::from_iter(
            [Depth::Stored, Depth::Shown].into_iter().filter_map(|depth| judge.masks(depth).ok()),
        );
        let unchecked = Vec::from_iter(BTreeSet::from_iter(masks.iter().flat_map(|it| it.unchecked())));
        let mut omissions = Vec::from_iter(self.memory.omissions.iter().cloned());
        if !unchecked.is_empty() {
            let mut places = unchecked[..unchecked.len().min(MOST_NAMED)].join(", ");
            places.extend(
                (unchecked.len() > MOST_NAMED).then(|| format!(" and {} more", unchecked.len() - MOST_NAMED)),
            );
            let name = self.setting.rehearsal.name(self.setting.step);
            omissions
                .push(format!("`{name}` is unchecked in {places}, on which its reference runs disagree"));
        }
        let names = masks.iter().flat_map(|it| it.names()).chain(self.observations.hidden_by_shapes());
        (names.map(|it| unmasked(&it)).collect(), omissions.iter().map(|it| unmasked(it)).collect())
    }

    /// The columns that it has found to be noise, each with whether empty and old values are too.
    pub fn noise(&self) -> Vec<(String, bool)> {
        let judge = Judge::new(self.setting, &self.observations, self.memory.clone());
        judge.masks(Depth::Shown).iter().flat_map(|it| it.noise()).collect()
    }

    fn noise_for(&self, alarm: &Alarm) -> Option<Vec<(String, bool)>> {
        let judge = Judge::new(self.setting, &self.observations, self.memory.clone());
        let masks = judge.masks(Depth::Shown).ok()?;
        let shown = alarm.damage.changes.iter().filter(|it| it.source().is_shown());
        Some(shown.map(|it| masks.noise_for(it)).collect::<Option<Vec<_>>>()?.concat())
    }

    /// All that the judge has seen, as a [`Recording`] in JSON.
    pub fn recording(&self) -> String {
        serde_json::to_string(&(self.setting, self.spec, &self.observations.all)).unwrap_or_default()
    }
}

/// A trial that was held, for the judge's tests.
#[derive(Deserialize)]
pub struct Recording(Setting, TrialSpec, Vec<(Scene, Observation)>);

impl Recording {
    /// Judges it again, up to its first failure. `None` if the judge asks for a scene that was not played.
    pub fn findings(self) -> Option<Vec<Finding>> {
        let (Recording(setting, spec, played), mut observations) = (self, Observations::default());
        played.into_iter().for_each(|(scene, seen)| observations.add(scene, seen));
        let wording =
            Wording { setting: &setting, kind: spec.kind, hide: &str::to_owned, plain_paths: &str::to_owned };
        let ((scenes, mut memory), mut findings) =
            (spec.scenes(&setting, &observations, wording.hide).ok()?, Vec::new());
        for named in scenes {
            let alarms;
            (alarms, memory) = spec.judge((&setting, &observations), &named, &memory).ok()?;
            for alarm in alarms {
                findings.push(wording.finding(&named.0, &alarm, &*observations.of(&alarm.scene)?));
            }
            if findings.iter().any(|it| it.fails) {
                break;
            }
        }
        Some(findings)
    }
}
