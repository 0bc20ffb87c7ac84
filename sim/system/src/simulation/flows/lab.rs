//! A simulated system as the lab of trials: its forks, its taps and its faults.

use super::stores::Stores;
use super::user::Sockets;
use crate::driver::patience::until;
use crate::driver::{Driver, Halt, Host};
use crate::simulation::context::Context;
use crate::spec::OnExit;
use crate::system::Load;
use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use rt::net::TcpStream;
use rt::sim::net::SocketState;
use rt::time::{sleep, timeout};
use seedstorm::guest::census::{self, Resource};
use seedstorm::guest::workers;
use seedstorm::plan::WorldKnobs;
use seedstorm::stage::Memo;
use seedstorm_protocols::trace::{Event, Trace};
use seedstorm_trials::{
    Asset, Call, Dumped, Fault, InjectionPoint, Lab, Request, Sample, Stack, Stocks, StoreLocations, Worker,
    fingerprint,
};
use seedstorm_workloads::flows::{Reply, Step, Walk};
use seedstorm_workloads::{Run, Workload};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A request may be held, and then wait for a lock or for a server that is away.
pub(super) const PATIENCE: Duration = Duration::from_secs(40);
const SILENCE: Duration = Duration::from_millis(100);
const LONGEST_REPLY: usize = 64 << 10;
/// A machine that starts is waited for so long, since it may need one that comes later.
const HEAD_START: Duration = Duration::from_secs(8);
/// A program may open its port first, and fill its stores afterwards.
const AFTER_READY: Duration = Duration::from_secs(1);

pub(super) struct SimulatedLab<'a> {
    pub(super) context: &'a Context,
    pub(super) load: &'a Load,
    pub(super) workload: Arc<Workload>,
    pub(super) run: Run,
    pub(super) machines: Vec<String>,
    pub(super) stores: RefCell<Stores>,
    /// A fingerprint of all that has led to the moment at which its scenes begin, if other runs may share those.
    pub(super) moment: Cell<Option<u64>>,
    pub(super) sockets: RefCell<Sockets>,
}

impl SimulatedLab<'_> {
    /// Two runs with the same past that have made as many system calls in as much time are taken to be in the same state,
    /// if `more` is the same too. One may reuse the starts of programs, so nothing is shared in which a program starts.
    pub(super) fn mark_the_moment(&self, more: &impl Serialize) {
        let stage = &self.context.stage;
        let past = (self.load.index, stage.seed_in_force(), self.now_ns(), self.calls());
        self.moment.set((!stage.is_varied()).then(|| fingerprint(&(past, more))));
    }

    /// The machines that run the application, and perhaps those that run nothing but a store.
    fn own_machines(&self, with_stores: bool) -> Vec<usize> {
        let is_a_store =
            |it: &usize| self.stores.borrow().known.machines.contains(it) && !self.load.targets.contains(it);
        let all =
            self.context.system.machines.iter().enumerate().filter(|(_, it)| !it.is_external && !it.is_spare);
        all.map(|(index, _)| index).filter(|it| with_stores || !is_a_store(it)).collect()
    }
}

impl Lab for SimulatedLab<'_> {
    type Halt = Halt;

    fn steps(&self) -> &[Step] {
        self.workload.flow()
    }

    fn is_recorded(&self) -> bool {
        self.workload.script().is_some_and(|it| it.recorded_at_ms().is_some())
    }

    fn recovery(&self) -> Duration {
        self.context.system.faults.recovery
    }

    fn machines(&self) -> &[String] {
        &self.machines
    }

    fn replicas(&self) -> BTreeSet<usize> {
        let (system, all) = (&self.context.system, self.own_machines(false));
        let has_a_job =
            !system.jobs.is_empty() || system.machines.iter().any(|it| it.on_exit == OnExit::Done);
        let has_a_peer = |it: &usize| {
            all.iter().any(|other| other != it && system.machines[*other].group == system.machines[*it].group)
        };
        all.iter().copied().filter(|it| !has_a_job && has_a_peer(it)).collect()
    }

    fn callbacks(&self) -> &[String] {
        &self.load.spec.callbacks
    }

    fn second_account(&self) -> Vec<(String, String)> {
        self.context.notes().outputs.further_accounts(self.load).into_iter().next().unwrap_or_default()
    }

    fn hide(&self, text: &str) -> String {
        self.context.notes().outputs.secrets(&self.context.system).hide(text)
    }

    fn with_plain_paths(&self, text: &str) -> String {
        self.context.launcher.places.relative(text)
    }

    fn now_ns(&self) -> u64 {
        self.context.stage.world().now_ns()
    }

    fn date_ms(&self) -> u64 {
        self.context.stage.world().date_ms()
    }

    fn calls(&self) -> u64 {
        seedstorm::guest::inspect::usage().iter().map(|machine| machine.calls).sum()
    }

    fn syncs(&self) -> u64 {
        let of = |index| self.context.stage.world().disk_counters(self.context.machine(index)).syncs;
        self.own_machines(true).into_iter().map(of).sum()
    }

    async fn fork<T: Serialize + DeserializeOwned>(
        &self,
        play: impl Future<Output = T>,
    ) -> Result<Option<T>, String> {
        let troubles = self.context.notes().troubles();
        let is_troubled = || self.context.notes().troubles() > troubles;
        let watched = async {
            rt::select! {
                () = until(is_troubled) => None,
                result = play => (!is_troubled()).then_some((result,)),
            }
        };
        // In JSON, the tuple tells a result that is null from none.
        Ok(self.context.detour(watched).await?.flatten().map(|it| it.0))
    }

    async fn stack_at(&self, sample: Sample, play: impl Future<Output = ()>) -> Stack {
        self.take_the_stack(sample, play).await
    }

    fn recall<T: DeserializeOwned>(&self, scene: &impl Serialize) -> Option<T> {
        let packed = Memo::shared()?.get(fingerprint(&(self.moment.get()?, scene)))?;
        let mut bytes = Vec::new();
        DeflateDecoder::new(&packed[..]).read_to_end(&mut bytes).ok()?;
        serde_json::from_slice(&bytes).ok()
    }

    /// Pages and statements repeat each other, so that they take about a tenth when they are compressed.
    fn note(&self, scene: &impl Serialize, seen: &impl Serialize) {
        let mut packed = Vec::new();
        if let Some((memo, moment)) = Memo::shared().zip(self.moment.get())
            && let Ok(bytes) = serde_json::to_vec(seen)
            && DeflateEncoder::new(&bytes[..], Compression::fast()).read_to_end(&mut packed).is_ok()
        {
            memo.put(fingerprint(&(moment, scene)), &packed);
        }
    }

    async fn send(&self, request: &Request, walk: &mut Walk) -> Option<Reply> {
        self.send_as_the_user(request, walk).await
    }

    fn set_openings(&self, steps: &BTreeSet<usize>) {
        self.sockets.borrow_mut().openings = steps.iter().map(|step| self.steps()[*step].clone()).collect();
    }

    async fn close_the_sockets(&self) {
        self.close_all_tabs().await;
    }

    async fn open_the_sockets(&self, step: usize, walk: &Walk) {
        self.open_the_first_tab(step, walk).await;
    }

    fn with_trace<T>(&self, look: impl FnOnce(&mut Trace) -> T) -> T {
        look(&mut self.context.shared.wiretap.lock().trace)
    }

    fn set_trap(&self, trap: Option<(InjectionPoint, Fault)>) {
        let tap = &mut *self.context.shared.wiretap.lock();
        tap.set_trap(trap);
        // A scene sets its trap when its events begin.
        tap.sample.iter_mut().for_each(|it| it.1 = true);
        tap.attend_the_sample();
    }

    fn caught(&self) -> Option<usize> {
        self.context.shared.wiretap.lock().caught
    }

    fn has_a_backlog(&self) -> bool {
        let sockets_of = |machine| self.context.stage.world().sockets(self.context.machine(machine));
        let mut sockets = self.own_machines(false).into_iter().flat_map(sockets_of);
        sockets.any(|socket| socket.state == SocketState::Listening && socket.receive_queue > 0)
    }

    fn release(&self) {
        self.context.shared.wiretap.lock().release(self.context.stage.world());
    }

    fn mute(&self, machines: Option<&[usize]>) {
        let machines = machines.map_or_else(|| self.own_machines(false), <[usize]>::to_vec);
        self.context.shared.wiretap.lock().mute(self.context.stage.world(), machines);
    }

    fn hold_calls(&self, holds: bool) {
        self.context.shared.wiretap.lock().hold_calls(self.context.stage.world(), holds);
    }

    fn make_locks_fair(&self, machine: usize, since_ns: u64, time: Duration) {
        let (machine, now_ns) = (self.context.machine(machine), self.now_ns());
        seedstorm::guest::tap::make_locks_fair(machine, since_ns..now_ns, now_ns + time.as_nanos() as u64);
    }

    fn take_workers(&self) -> [Vec<Worker>; 2] {
        let own = self.own_machines(false);
        let index = |id| own.iter().copied().find(|index| self.context.machine(*index) == id);
        workers::take()
            .map(|all| all.into_iter().filter_map(|(id, process)| Some((index(id)?, process))).collect())
    }

    fn keep_to_the_usual_workers(&self) {
        workers::keep_the_usual();
    }

    fn attempts(&self) -> Vec<u64> {
        self.context.shared.wiretap.lock().attempts.clone()
    }

    fn stocks(&self) -> Stocks {
        let of = |index: usize| {
            let all = census::take(self.context.stage.world(), self.context.machine(index)).into_iter();
            all.filter(|it| it.0 != Resource::Memory)
                .map(move |(it, stock)| ((index, it.name().to_owned()), stock.amount))
        };
        self.own_machines(false).into_iter().flat_map(of).collect()
    }

    fn callback(&self) -> Option<Call> {
        self.context.shared.wiretap.lock().calls.get(&None).cloned()
    }

    fn calls_out(&self) -> Vec<Call> {
        let tap = self.context.shared.wiretap.lock();
        tap.calls.iter().filter(|(key, _)| key.is_some()).map(|(_, call)| call.clone()).collect()
    }

    async fn call(&self, Call { machines: [from, to], port, bytes }: Call) -> Vec<u8> {
        let host = self.context.system.machines[to].host;
        let call = async move {
            let (mut stream, mut reply) = (TcpStream::connect((host, port)).await?, Vec::new());
            stream.write_all(&bytes).await?;
            // A reply has ended when nothing more of it comes.
            while reply.len() < LONGEST_REPLY
                && let Ok(Ok(1..)) =
                    timeout(if reply.is_empty() { PATIENCE } else { SILENCE }, stream.read_buf(&mut reply))
                        .await
            {}
            std::io::Result::Ok(reply)
        };
        self.context.on(self.context.machine(from), call).await.and_then(Result::ok).unwrap_or_default()
    }

    fn reseed(&self, salt: u64) {
        let stage = &self.context.stage;
        stage.world().hand_over_to(stage.seed_in_force() ^ salt, &WorldKnobs::default().options());
    }

    fn start_afresh(&self) {
        seedstorm::guest::starts::take_over(false);
    }

    fn let_pass(&self, time: Duration) {
        let world = self.context.stage.world();
        world.mend(world.let_time_pass(time));
    }

    fn spare_watchdogs(&self) {
        for index in 0..self.machines.len() {
            census::wake_children_first(self.context.stage.world(), self.context.machine(index));
        }
    }

    fn set_paused(&self, machine: usize, is_paused: bool) {
        let (world, machine) = (self.context.stage.world(), self.context.machine(machine));
        if is_paused {
            world.pause(machine);
        } else {
            world.resume(machine);
        }
    }

    fn kill(&self, event: &Event) {
        self.context.stage.world().crash(self.context.machine(event.actor));
        self.context.stage.world().break_off(event.connection);
    }

    fn cut_power(&self) {
        let (world, own) = (self.context.stage.world(), self.own_machines(true));
        let mut all = world.on_the_same_power(own.iter().map(|it| self.context.machine(*it)).collect());
        let sharers = Vec::from_iter(all.split_off(own.len()).into_iter().filter(|it| world.is_running(*it)));
        all.iter().chain(&sharers).for_each(|it| _ = world.power_loss(*it));
        sharers.into_iter().for_each(|it| world.start(it));
    }

    fn lag_replicas(&self) -> impl FnOnce() {
        let (world, stores) = (self.context.stage.world(), &self.stores.borrow().known);
        let pairs = stores
            .machines
            .difference(&stores.replicas)
            .flat_map(|from| stores.replicas.iter().map(move |to| (*from, *to)));
        let lag = world.clog(&Vec::from_iter(
            pairs.map(|(from, to)| (self.context.machine(from), self.context.machine(to))),
        ));
        move || _ = world.mend(lag)
    }

    async fn start(&self, with_the_application: bool) -> Result<bool, Halt> {
        let (context, application, mut order) =
            (self.context, self.own_machines(false), self.own_machines(true));
        order.retain(|it| !context.stage.world().is_running(context.machine(*it)));
        order.sort_by_key(|it| application.contains(it));
        for machine in &order {
            let is_needed = with_the_application || self.stores.borrow().known.machines.contains(machine);
            context.shared.held_down.lock().extend((!is_needed).then_some(*machine));
            context.stage.world().start(context.machine(*machine));
            if is_needed {
                let _ = timeout(HEAD_START, Driver::new(context).wait_until_ready(*machine)).await;
            }
        }
        let has_started = with_the_application && !order.is_empty();
        if has_started {
            Driver::new(context).wait_until_all_are_ready().await?;
        }
        Ok(has_started)
    }

    async fn start_anew(&self, may_overtake: bool) -> Result<(), Halt> {
        let (context, application, mut order) =
            (self.context, self.own_machines(false), self.own_machines(true));
        let (world, driver, machines) =
            (context.stage.world(), Driver::new(context), &context.system.machines);
        self.cut_power();
        order.iter().for_each(|it| world.wipe_disk(context.machine(*it)));
        order.sort_by_key(|it| application.contains(it));
        let ready = async |machine| {
            let _ = timeout(HEAD_START, driver.wait_until_ready(machine)).await;
            sleep(AFTER_READY).await;
        };
        for group in order.chunk_by(|one, other| machines[*one].group == machines[*other].group) {
            for machine in group {
                world.start(context.machine(*machine));
                rt::select! {
                    () = ready(*machine) => {}
                    () = until(|| may_overtake && self.caught().is_some()) => {}
                }
            }
            for machine in group {
                ready(*machine).await;
            }
        }
        driver.wait_until_all_are_ready().await
    }

    async fn stop(&self, with_stores: bool) -> Result<(), Halt> {
        let (context, application) = (self.context, self.own_machines(false));
        let stores =
            Vec::from_iter(self.own_machines(with_stores).into_iter().filter(|it| !application.contains(it)));
        context.shared.held_down.lock().extend(&application);
        for machines in [&application, &stores].into_iter().filter(|it| !it.is_empty()) {
            context.restart(machines, Duration::ZERO, || ()).await;
        }
        for store in stores {
            Driver::new(context).wait_until_ready(store).await?;
        }
        application.iter().for_each(|it| _ = context.stage.world().crash(context.machine(*it)));
        context.shared.held_down.lock().clear();
        Ok(())
    }

    async fn stop_one(&self, machine: usize) {
        let context = self.context;
        context.shared.held_down.lock().insert(machine);
        context.restart(&[machine], Duration::ZERO, || ()).await;
        context.stage.world().crash(context.machine(machine));
        context.shared.held_down.lock().remove(&machine);
    }

    fn starts(&self) -> BTreeMap<usize, u64> {
        self.context.shared.program_starts.lock().clone()
    }

    async fn is_sqlite(&self, machine: usize, path: &str) -> bool {
        self.has_the_magic_of_sqlite(machine, path).await
    }

    async fn open(&self, stores: &StoreLocations) -> bool {
        self.open_stores(stores).await
    }

    async fn dump(&self) -> Vec<Dumped> {
        self.dump_stores().await
    }

    fn files(&self, machine: usize, wanted: impl Fn(&str) -> bool) -> BTreeMap<String, Option<(u64, u64)>> {
        let all = RefCell::new(BTreeMap::new());
        let contents = self.context.stage.world().disk_files(self.context.machine(machine), |path| {
            let path = path.to_string_lossy();
            all.borrow_mut().insert(path.clone().into_owned(), None);
            wanted(&path)
        });
        let mut all = all.take();
        all.extend(
            contents.into_iter().map(|(path, content)| (path.to_string_lossy().into_owned(), Some(content))),
        );
        all
    }

    async fn stores_without_routines(&self) -> BTreeSet<usize> {
        self.find_stores_without_routines().await
    }

    async fn declared_ids(&self) -> BTreeSet<(usize, String, String)> {
        self.find_declared_ids().await
    }

    async fn foreign_keys(&self) -> BTreeSet<(usize, [String; 4])> {
        self.find_foreign_keys().await
    }

    async fn burn_ids(&self) {
        self.burn_ids_of_stores().await;
    }

    async fn lose(&self, asset: &Asset) {
        self.lose_asset(asset).await;
    }
}
