//! A system as a scenario: the plans of its seeds.
//!
//! | module | what it holds |
//! |---|---|
//! | `mix`, `swarm`, `succession`, `late_commits`, `techniques`, `maintenance` | which faults a seed has |
//! | `survey`, `sifting`, `sites`, `blows` | the call sites of a system, and which seeds and faults aim at which |
//! | `sequels` | callers that die and errors that a stop follows, after the stops of a first start |
//! | `pasts` | what comes before the faults of a seed |
//! | `context`, `commands` | what the parts of a run share; how they start programs |
//! | `surroundings` | what a case records of the environment |
//! | `outcome`, `hosting` | one run, as a campaign and as the driver ask for it |
//! | `machines`, `faults`, `operator` | the system itself, and what is done to it |
//! | `restarts` | what follows a disk error when the faults have ended |
//! | `entry_scripts` | the first start of an image, which is a set-up |
//! | `clients`, `rate`, `history` | the machines of the workloads, their pace, and their records |
//! | `hangs` | the threads of a system that does not answer |
//! | `assertions`, `test_commands` | the checks of `[antithesis]` |
//! | [`branch`] | commands on the machines of a run, from one of its moments on |
//! | `inventory`, `alone` | what an export says of a system; a failed start, without the simulation |

mod alone;
mod assertions;
mod blows;
pub mod branch;
mod clients;
mod commands;
mod context;
mod entry_scripts;
mod faults;
mod hangs;
mod history;
mod hosting;
mod inventory;
mod known;
mod late_commits;
mod machines;
mod maintenance;
mod mix;
mod operator;
mod outcome;
mod pasts;
mod rate;
mod restarts;
mod sequels;
mod sifting;
mod sites;
mod succession;
mod surroundings;
mod survey;
mod swarm;
mod techniques;
mod test_commands;

use crate::System;
use crate::kinds::{Share, Technique};
use crate::launcher::Launcher;
use crate::spec::OnExit;
pub use alone::FailedStart;
use mix::Turn;
use seedstorm::draw::{DrawInput, draw_together};
use seedstorm::guided::Source;
use seedstorm::plan::{CLIENTS, Group, Kind, Knob, Past, WorldKnobs};
use seedstorm::scenario::{Choice, Outcome, Scenario, Trial};
use seedstorm::stage::CRASH_POINT;
use seedstorm::{Fault, FaultProfile, Plan, PlanError, Strategy};
use std::sync::Arc;

const LEADER: &str = "@leader";
const CLIENT_COUNT: &str = "clients";

/// Runs a [`System`] in the simulation. Clones share it.
#[derive(Clone)]
pub struct SystemScenario {
    name: &'static str,
    system: Arc<System>,
    launcher: Arc<Launcher>,
    /// The numbers of clients first.
    knobs: Vec<Knob>,
    /// See [`crate::driver::Host::control`].
    control: Option<crate::driver::Control>,
}

impl SystemScenario {
    /// Its names live as long as the process, as those of every scenario do.
    pub fn new(system: System) -> Self {
        let count = Knob { name: CLIENT_COUNT, low: 1, high: 100, about: "Clients that run at once" };
        let clients = system.loads.iter().map(|load| Knob {
            name: load.knob(CLIENT_COUNT).leak(),
            low: load.workload.fewest_clients().into(),
            high: (count.high / system.loads.len() as u64).max(load.workload.clients.into()),
            ..count
        });
        let about = "The occurrence at which this trigger fires";
        let trigger = |index| Knob { name: Plan::trigger_knob(index).leak(), low: 1, high: 1_000_000, about };
        let rate = Knob {
            name: rate::RATE,
            low: 1,
            high: 10_000,
            about: "Operations a second, if the file names none",
        };
        let past =
            Past::KNOBS.map(|name| Knob { name, low: 0, high: u64::MAX, about: "The past that runs share" });
        let triggers = (0..system.faults.triggers.len()).map(trigger);
        let past = past.into_iter().filter(|_| !system.faults.at_start);
        let rates = system.loads.iter().map(|load| Knob { name: load.knob(rate::RATE).leak(), ..rate });
        let idle = [count, rate].into_iter().filter(|_| system.loads.is_empty());
        let knobs =
            clients.chain(rates).chain(idle).chain(triggers).chain(past).chain([restarts::KNOB]).collect();
        SystemScenario {
            name: system.name.clone().leak(),
            launcher: Launcher::new(&system).into(),
            system: system.into(),
            knobs,
            control: None,
        }
    }

    fn input(&self, plan: &Plan, kinds: Vec<&'static str>) -> DrawInput {
        let machines = &self.system.machines;
        // A job without a probe has finished before the workload begins, so a fault would hit nothing.
        let mut hit =
            Vec::from_iter(machines.iter().filter(|it| it.on_exit != OnExit::Done || it.ready.is_some()));
        if hit.is_empty() {
            hit.extend(machines);
        }
        hit.retain(|machine| !machine.is_spare);
        DrawInput {
            // Drawing wants two sides. A cut between a machine and itself is none.
            machines: hit.iter().cycle().take(hit.len().max(2)).map(|it| it.name.clone()).collect(),
            clients: self.system.client_names(&plan.knobs).chain([CLIENTS.to_owned()]).collect(),
            selectors: machines[0].leads.iter().map(|_| LEADER.to_owned()).collect(),
            duration_ms: plan.duration_ms,
            max_faults: (plan.duration_ms * 8 / 10_000).max(2),
            kinds,
        }
    }

    fn all_kinds(&self, choice: Choice) -> Vec<&'static str> {
        choice.faults.map_or_else(|| self.system.faults.groups.concat(), survivable)
    }

    /// A seed's plan before it has faults and a past.
    fn calm(&self, seed: u64) -> Plan {
        let System { loads, faults, .. } = &*self.system;
        Plan {
            scenario: self.name.into(),
            seed,
            duration_ms: faults.duration.as_millis() as u64,
            // Only the harness's own clients have `buggify!` sites here.
            world: WorldKnobs { buggify: false, ..WorldKnobs::of_seed(seed) },
            knobs: loads.iter().map(|load| (load.knob(CLIENT_COUNT), load.workload.clients.into())).collect(),
            faults: Vec::new(),
        }
    }
}

impl Scenario for SystemScenario {
    fn name(&self) -> &'static str {
        self.name
    }

    fn plan(&self, seed: u64, choice: Choice) -> Plan {
        let calm = self.calm(seed);
        let Some(profile) = choice.faults else {
            return self.with_its_restarts(self.mixed(calm, choice, &Default::default()));
        };
        let faults = draw_together(choice.strategy, seed, &self.input(&calm, survivable(profile)));
        self.with_its_restarts(self.with_past(Plan { faults, ..calm }, choice))
    }

    fn survey_for(&self, seed: u64, choice: Choice) -> Option<u64> {
        let faults = &self.system.faults;
        let may_aim = |technique: Technique| technique == Technique::Sites || technique.is_maintenance();
        let aims = matches!(self.system.turn(seed), Some(Turn::Of(Share { technique, .. }, _)) if may_aim(technique));
        let is_drawn = choice.faults.is_none() && choice.strategy != Strategy::Guided;
        (aims && is_drawn && faults.has_surveys()).then(|| seed - seed % Past::FAMILY)
    }

    fn plan_after_survey(&self, seed: u64, choice: Choice, findings: &str) -> Plan {
        let survey = serde_json::from_str(findings).unwrap_or_default();
        self.with_its_restarts(self.mixed(self.calm(seed), choice, &survey))
    }

    fn branches(&self) -> bool {
        true
    }

    fn prepare_to_branch(&self) {
        let images = self.system.versions().filter_map(|machine| machine.process.image.as_ref());
        images.for_each(|image| seedstorm::guest::load_image(image));
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        let mut plan = plan.clone();
        plan.knobs.retain(|name, _| !name.starts_with(CRASH_POINT));
        plan.check_knobs(&self.knobs)?;
        let DrawInput { mut clients, selectors, .. } = self.input(&plan, Vec::new());
        let machines = self.system.machines.iter().map(|machine| machine.name.clone()).collect();
        clients.pop();
        plan.check(&[machines, clients, selectors].concat())
    }

    fn run(&self, trial: Trial) -> Result<Outcome, PlanError> {
        self.check(trial.plan())?;
        Ok(self.run_with_control(trial))
    }

    fn source(&self, choice: Choice) -> Option<Box<dyn Source + Send + Sync>> {
        let source = Varied(self.clone(), choice);
        (!source.kinds().is_empty()).then(|| Box::new(source) as _)
    }

    fn knobs(&self) -> Vec<Knob> {
        self.knobs.clone()
    }

    fn counts(&self) -> Vec<Knob> {
        self.knobs[..self.system.loads.len().max(1)].to_vec()
    }

    fn tidy(&self, smallest: &mut Plan, _: &Plan) {
        faults::spell_out(&self.system, smallest);
    }
}

/// A profile without what only a file can promise to survive.
fn survivable(profile: FaultProfile) -> Vec<&'static str> {
    let is_survived = |kind: &Kind| !Group::Endless.has(*kind) && !Group::Damage.has(*kind);
    profile.group().kinds().into_iter().filter(is_survived).map(Kind::name).collect()
}

/// The plans of a guided campaign.
struct Varied(SystemScenario, Choice);

impl Source for Varied {
    fn plan(&self, seed: u64) -> Plan {
        self.0.plan(seed, self.1)
    }

    fn kinds(&self) -> Vec<&'static str> {
        self.0.all_kinds(self.1)
    }

    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
        seedstorm::draw(plan.seed, &self.0.input(plan, kinds))
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        self.0.check(plan)
    }
}
