//! The cluster on a stage: its machines, who may hurt them and how, and its phases.

use super::BOOT;
use crate::checkers::availability::{self, Probe, Schedule};
use crate::checkers::documents::Documents;
use crate::checkers::everywhere::{self, Question};
use crate::checkers::facts::{Facts, Left, Notes};
use crate::checkers::true_time;
use crate::checkers::watch::Watch;
use crate::machines::hooks::Hooks;
use crate::machines::place::{Lives, place_clients, place_nodes, supervise, upgrade};
use crate::models::Models;
use crate::operator::{Operator, Site};
use crate::recovery::aftermath::{Aftermath, RECOVERY, REPLACEMENT};
use crate::recovery::census;
use crate::recovery::membership::{Membership, Roster};
use crate::recovery::restored::Restored;
use crate::recovery::ruined::{self, Heard};
use crate::scenario::workload::{ClientContext, Workload};
use crate::scenario::{
    Arrivals, Chores, Knobs, OPERATOR, OPERATOR_NUMBER, Records, SPARES, TOKEN, api_of, client_names, ip_of,
    machine_names,
};
use rt::sim::machine::MachineId;
use rt::sim::rng::{Purpose, Rng};
use rt::sim::{World, post_mortem};
use rt::task::JoinHandle;
use seedstorm::phases::Phases;
use seedstorm::{Atlas, Nemesis, Plan, Stage};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// How long a node may take to end when it is asked to: 5 s for requests under way, ten ticks to hand over
/// its leaderships, and as much again for a slow day.
const STOP: Duration = Duration::from_secs(15);

/// The number of who looks in the end, beyond those of clients.
const AFTER: u32 = 1000;
/// The number of the client that writes documents.
const ARCHIVIST: u32 = 1001;

pub(crate) struct Cluster {
    stage: Stage,
    plan: Plan,
    knobs: Knobs,
    watch: Arc<Watch>,
    /// The nodes' machines, and their lives.
    machines: BTreeMap<String, MachineId>,
    lives: Lives,
    /// Names of their first nodes.
    names: BTreeMap<u64, String>,
    clients: Vec<MachineId>,
    system: Arc<dyn Workload>,
    aftermath: Aftermath,
    roster: Roster,
    operator: Arc<Operator>,
    documents: Option<Documents>,
    hooks: Hooks,
    /// What was found so far.
    facts: RefCell<Facts>,
    /// After damage beyond what is survived.
    heard: RefCell<Option<Heard>>,
    restored: RefCell<Option<Restored>>,
    probe: Probe,
}

impl Cluster {
    /// Places everything that the plan asks for.
    pub(crate) fn place(stage: Stage, plan: Plan, knobs: Knobs, left: Left) -> Self {
        let world = stage.world().clone();
        // The cluster promises to need no more than POSIX gives, and ext4 forgives several missing syncs.
        if !plan.seed.is_multiple_of(4) {
            stage.set_disk_model(seedstorm::DiskModel::Posix);
        }
        let watch = Watch::shown_in(stage.timeline(), world.clone(), left.found.clone());
        let (machines, lives, endings) = place_nodes(&world, &knobs, &watch);
        let clients = place_clients(&world, &knobs);
        let names = knobs.nodes().into_iter().zip(machine_names(knobs.cluster.workers)).collect();
        let system = match knobs.cluster.models {
            0 => knobs.system.workload(&world, &knobs),
            _ => Arc::new(Models::new(knobs.system.name())),
        };
        let aftermath = aftermath(&world, &plan, &knobs, &names);
        let hooks = Hooks::new(&world, &knobs, &watch, &machines, &lives);
        let (roster, notes) = (Roster::new(aftermath.endpoints.clone()), Notes::default());
        let nemesis = nemesis(&world, &watch, machines.clone())
            .with_atlas(atlas(&plan, &knobs, &aftermath, &roster, clients[0]))
            .with_clients(outsiders(&world, &knobs, &clients))
            .with_hooks(Arc::new(hooks.clone()))
            .with_stop_bound(STOP * knobs.pace());
        stage.set_nemesis(nemesis.clone());
        supervise(nemesis.clone(), stage.clone(), machines.clone(), endings);
        let operator = Operator::new(Site {
            world,
            nemesis,
            knobs: knobs.clone(),
            machines: machines.clone(),
            lives: lives.clone(),
            roster: roster.clone(),
            watch: watch.clone(),
            desk: clients[0],
            is_careful: plan.faults.iter().any(|fault| fault.kind.damages()),
            notes: notes.clone(),
        });
        let documents = Documents::new(Records::of(&knobs.values), notes.clone());
        let nothing_yet = || Facts::nothing_yet(system.clone(), &knobs, notes.clone());
        leave(nothing_yet(), watch.clone(), names.clone(), left);
        let facts = RefCell::new(nothing_yet());
        let (heard, restored, probe) = Default::default();
        Cluster {
            stage,
            plan,
            knobs,
            watch,
            machines,
            lives,
            names,
            clients,
            system,
            aftermath,
            roster,
            operator,
            documents,
            hooks,
            facts,
            heard,
            restored,
            probe,
        }
    }

    /// Runs all phases and gives what is known then.
    pub(crate) async fn through_its_phases(self) -> Facts {
        let world = self.stage.world().clone();
        if self.is_ruined() {
            self.hooks.originals().watch(&world, &self.machines);
        }
        let load = Duration::from_millis(self.plan.duration_ms);
        let course = self.stage.run_phases(&self.plan.faults, load, &self).await;
        rt::sometimes!(world.now_ns() > 3_600_000_000_000, "long: an hour has passed");
        let mut facts = self.facts.into_inner();
        facts.course = course;
        facts.rollbacks = self.hooks.rollbacks();
        facts.served = self.probe.answers();
        facts.latency = self.probe.latency(&self.plan);
        facts.aside = ruined::set_aside(&world, &self.machines);
        facts.operations = self.system.operations();
        facts.observations = self.watch.observations(&self.names);
        if let Some(stamps) = self.system.stamps() {
            true_time::note(&facts, &self.stage.nemesis().fault_log(), world.now_ns(), &stamps);
        }
        facts
    }

    /// True if the plan damages more copies than can be lost.
    fn is_ruined(&self) -> bool {
        self.plan.faults.iter().any(|fault| fault.kind.is_beyond())
    }

    /// Looks at the machines that are in service now.
    fn in_service(&self) -> Aftermath {
        Aftermath { endpoints: self.roster.endpoints(), ..self.aftermath.clone() }
    }

    /// The context of a client of the load. It knows the spare machines too, which refuse it until they run.
    fn context(&self, number: u32, rng: Rng, stop: &Arc<AtomicBool>) -> ClientContext {
        let mut context = ClientContext::new(&self.knobs, number, rng, stop.clone());
        let spares = (0..).zip(SPARES).filter(|(_, name)| self.machines.contains_key(*name));
        context.endpoints.extend(spares.map(|(spare, _)| api_of(self.knobs.spare_number(spare))));
        context
    }

    /// Starts the clients that work beside those of the system.
    fn onlookers(&self, stop: &Arc<AtomicBool>) -> Vec<JoinHandle<()>> {
        let (world, mut tasks) = (self.stage.world(), Vec::new());
        if let Some(documents) = self.documents.clone().filter(|_| !self.is_ruined()) {
            let context =
                self.context(ARCHIVIST, Rng::numbered(self.plan.seed, Purpose::Workload, ARCHIVIST), stop);
            tasks.push(world.spawn_on(self.clients[0], documents.run(context)).into());
        }
        if everywhere::is_wanted(&self.plan) && self.knobs.pace() == 1 && !self.knobs.is_alone() {
            let answers = self.facts.borrow().everywhere.clone();
            let ask = |question| answers.clone().ask(question, self.aftermath.clone(), stop.clone());
            let questions = Question::all(&self.aftermath).into_iter();
            tasks.extend(questions.map(|question| world.spawn_on(self.clients[0], ask(question)).into()));
        }
        tasks
    }

    /// Whether everything comes back, and then whether each node serves and is what the table of members says.
    async fn inspect(&self) {
        let (aftermath, table) = (self.in_service(), self.roster.newest_table());
        let notes = self.facts.borrow().notes.clone();
        let liveness = self.outside(async move {
            let liveness = aftermath.liveness().await;
            if check::judge_liveness(&liveness).is_empty() {
                everywhere::unanswered(&aftermath).await.into_iter().for_each(|it| notes.add("liveness", it));
                census::take(&aftermath, table).await.into_iter().for_each(|it| notes.add("members", it));
            }
            liveness
        });
        let liveness = liveness.await;
        self.facts.borrow_mut().liveness = liveness;
    }

    /// Runs `future` on the machine of who looks in from outside; `None` if it was killed, which no fault does.
    async fn outside<T: Send + 'static>(
        &self,
        future: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        self.stage.world().spawn_on(self.clients[0], future).await.ok()
    }
}

impl Phases for Cluster {
    async fn boot(&self) -> bool {
        let (aftermath, patience) = (self.aftermath.clone(), BOOT * self.knobs.pace());
        self.outside(async move { aftermath.wait_ready(patience).await }).await.unwrap_or(false)
    }

    fn clients(&self, stop: Arc<AtomicBool>) -> Vec<JoinHandle<()>> {
        let start = |(number, machine): (u32, &MachineId)| {
            let rng = Rng::numbered(self.plan.seed, Purpose::Workload, number);
            let mut context = self.context(number + 1, rng, &stop);
            context.arrivals = Arrivals::of(&self.plan, &self.knobs, number);
            self.stage.world().spawn_on(*machine, self.system.client(context)).into()
        };
        let workload = (0..).zip(&self.clients[1..]).map(start);
        // A node alone may serve one connection at a time, and says so.
        let is_wanted = availability::is_wanted(&self.plan) && !self.knobs.is_alone();
        let asked = self.aftermath.endpoints.iter().filter(|_| is_wanted);
        let probe = asked.map(|(node, endpoint)| {
            let world = self.stage.world();
            let schedule = Schedule::of(&self.plan, node, self.knobs.pace());
            let asking =
                self.probe.clone().ask(world.clone(), node.clone(), endpoint.clone(), schedule, stop.clone());
            world.spawn_on(self.clients[0], asking).into()
        });
        let mut tasks: Vec<_> = workload.chain(probe).collect();
        tasks.extend(self.onlookers(&stop));
        if !self.is_ruined() {
            self.operator.begin();
        }
        tasks
    }

    async fn finish(&self) {
        upgrade(&self.stage.nemesis(), &self.knobs, &self.machines, &self.lives).await;
    }

    async fn recover(&self) {
        if self.is_ruined() {
            let heard = self.outside(ruined::ask(self.aftermath.clone())).await;
            self.heard.replace(heard);
        } else {
            self.operator.finish().await;
            let apis = self.roster.endpoints().into_values().collect();
            self.restored.replace(Restored::begin(self.stage.world(), &self.knobs, apis));
            self.inspect().await;
        }
    }

    async fn collect(&self) -> bool {
        let world = self.stage.world();
        let rng = Rng::numbered(self.plan.seed, Purpose::Workload, AFTER);
        let mut context = ClientContext::new(&self.knobs, AFTER, rng, Arc::new(AtomicBool::new(true)));
        if self.is_ruined() {
            let collected = self.outside(self.system.collect_rest(context)).await.unwrap_or(false);
            let mut heard = self.heard.take().unwrap_or_default();
            heard.serves |= collected;
            let ruin = self.hooks.originals().facts(world, &self.machines, heard);
            self.facts.borrow_mut().ruin = Some(ruin);
            return collected;
        }
        context.endpoints = self.roster.endpoints().into_values().collect();
        let restored = self.restored.take();
        if let Some(restored) = restored {
            match restored.start(world).await {
                Ok(api) => context.endpoints = vec![api],
                Err(reason) => self.facts.borrow_mut().unrestored = Some(reason),
            }
        }
        let collected = self.outside(self.system.collect(context.clone())).await.unwrap_or(false);
        if let Some(documents) = self.documents.clone().filter(|_| collected) {
            self.outside(documents.collect(context.clone())).await;
        }
        self.operator.audit_backup(&*self.system, context.clone()).await;
        if collected && !context.is_at_a_copy() {
            self.operator.rescue(self.in_service(), &*self.system, context).await;
        }
        collected
    }
}

/// If the simulation fails, what clients did until then and who led is left for those outside.
fn leave(facts: Facts, watch: Arc<Watch>, names: BTreeMap<u64, String>, left: Left) {
    post_mortem(move || {
        let (operations, observations) = (facts.system.operations(), watch.observations(&names));
        *left.facts.lock() = Some(Facts { operations, observations, ..facts });
    });
}

fn aftermath(world: &Arc<World>, plan: &Plan, knobs: &Knobs, names: &BTreeMap<u64, String>) -> Aftermath {
    // Groups may still be on their way to where regions want them.
    let moves = knobs.cluster.regions.is_some()
        || Chores::of(&knobs.values).changes_from_ms().is_some()
        || plan.faults.iter().any(|fault| fault.kind.damages());
    Aftermath {
        world: world.clone(),
        endpoints: names.iter().map(|(id, name)| (name.clone(), api_of(*id))).collect(),
        token: TOKEN.into(),
        recovery: if moves { REPLACEMENT } else { RECOVERY } * knobs.pace(),
        probes: Aftermath::probes(knobs.partitions()),
    }
}

/// The machines beside the nodes' that faults of the network may hit. The system's own and the operator's are placed.
fn outsiders(world: &World, knobs: &Knobs, clients: &[MachineId]) -> BTreeMap<String, MachineId> {
    let mut all: BTreeMap<_, _> =
        client_names(knobs.cluster.clients).into_iter().zip(clients[1..].iter().copied()).collect();
    all.extend(knobs.system.place(world, &knobs.values));
    if Chores::of(&knobs.values).backup_at_ms.is_some() {
        all.insert(
            OPERATOR.into(),
            world.add_machine(OPERATOR, ip_of(OPERATOR_NUMBER), std::future::pending::<()>),
        );
    }
    all
}

fn nemesis(world: &Arc<World>, watch: &Arc<Watch>, machines: BTreeMap<String, MachineId>) -> Nemesis {
    let watch = watch.clone();
    let resolve = move |selector: &str| {
        let group = selector.strip_prefix("@leader:")?.parse().ok()?;
        watch.machine_of(watch.leader(group)?)
    };
    Nemesis::new(world.clone(), machines, Arc::new(resolve))
}

/// Lets the nemesis damage a machine when all others are full members. Somebody has to look for that; who
/// plans no damage need not.
fn atlas(plan: &Plan, knobs: &Knobs, aftermath: &Aftermath, roster: &Roster, from: MachineId) -> Atlas {
    if knobs.is_alone() {
        return Atlas::without_copies();
    }
    let membership = Membership::default();
    if plan.faults.iter().any(|fault| fault.kind.damages()) {
        aftermath.world.spawn_on(from, membership.clone().look(aftermath.clone(), roster.clone()));
    }
    Atlas::new(Arc::new(move |machine| membership.of(machine)))
}
