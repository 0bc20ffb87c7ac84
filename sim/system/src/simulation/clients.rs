//! Clients on simulated machines of their own, whose links faults hit.

use super::CLIENT_COUNT;
use super::context::Context;
use super::history::History;
use super::rate::Pace;
use crate::driver::patience::until;
use crate::driver::{ClientCall, ClientEnd, GRACE, Halt, Phase};
use crate::system::{Load, System};
use futures::channel::oneshot;
use futures::future::OptionFuture;
use parking_lot::Mutex;
use rt::sim::machine::MachineId;
use rt::sim::net::{Latency, Link};
use rt::sim::rng::{Purpose, Rng};
use rt::task::JoinHandle;
use rt::time::{Instant, sleep, sleep_until, timeout};
use seedstorm::guest::Command;
use seedstorm::plan::Values;
use seedstorm_workloads::Client;
use seedstorm_workloads::lines::Transcript;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

impl Load {
    pub(super) fn client_count(&self, knobs: &Values) -> u32 {
        knobs.get(&self.knob(CLIENT_COUNT)).map_or(self.workload.clients.into(), |count| *count as u32)
    }
}

impl System {
    /// Those of earlier workloads. A client keeps its name when shrinking takes others away.
    fn clients_before(&self, load: &Load, knobs: &Values) -> u32 {
        self.loads[..load.index].iter().map(|it| it.client_count(knobs).max(it.workload.clients.into())).sum()
    }

    /// The client of the test commands comes first. The final call is made where the first client may have kept notes.
    fn client_name(&self, load: &Load, number: u32, knobs: &Values) -> String {
        format!(
            "client-{}",
            u32::from(self.tests.is_some()) + self.clients_before(load, knobs) + number.max(1)
        )
    }

    pub(super) fn client_names<'a>(&'a self, knobs: &'a Values) -> impl Iterator<Item = String> + 'a {
        let of = move |load: &'a Load| {
            (1..=load.client_count(knobs)).map(move |it| self.client_name(load, it, knobs))
        };
        self.tests.iter().map(|_| "client-1".to_owned()).chain(self.loads.iter().flat_map(of))
    }
}

impl Context {
    /// A built-in client, until the final phase.
    pub(super) fn start_client(
        &self,
        load: &Load,
        client: Client,
        number: u32,
        pace: Arc<Pace>,
    ) -> JoinHandle<()> {
        let stream = self.system.clients_before(load, &self.knobs) + number;
        let repeat = self.clone().repeat(client, stream, load.index, pace);
        match self.system.loads.len() {
            1 if self.system.flows().next().is_none() => self.stage.client(repeat),
            _ => self.stage.world().spawn_on(self.client_machine(load, number), repeat).into(),
        }
    }

    /// Shrinking takes clients away, and leaves the pace of the others as it is with all `clients`.
    async fn repeat(self, mut client: Client, number: u32, load: usize, pace: Arc<Pace>) {
        let clients = self.system.loads[load].workload.clients;
        let (mut seed, mut rng, mut began) = (self.stage.seed(), self.stage.rng(number), Instant::now());
        loop {
            let pause = (Duration::from_secs(clients.into()) / pace.rate.load(Relaxed)).max(client.backoff());
            sleep_until(began + rng.duration(Duration::ZERO, 2 * pause)).await;
            self.rest_in_a_lull().await;
            self.wait_while_hushed(Some(load)).await;
            began = Instant::now();
            if self.phase() == Phase::Final {
                return;
            }
            if seed != self.stage.seed_in_force() {
                seed = self.stage.seed_in_force();
                rng = Rng::numbered(seed, Purpose::Workload, number);
                client.draw_from(seed);
            }
            pace.operations.fetch_add(1, Relaxed);
            client.act().await;
        }
    }

    pub(super) fn client_name(&self, load: &Load, number: u32) -> String {
        self.system.client_name(load, number, &self.knobs)
    }

    /// It is placed when it is first needed.
    pub(super) fn client_machine(&self, load: &Load, number: u32) -> MachineId {
        loop {
            match self.stage.world().machine_named(&self.client_name(load, number)) {
                Some(machine) => return machine,
                None => drop(self.stage.client(async {})),
            }
        }
    }

    /// Until the faults have ended. A fault that slows the same links later takes precedence.
    pub(super) fn slow_down(&self, client: MachineId, delay: Duration) {
        let links = Vec::from_iter(self.stage.machines().into_values().map(|machine| (client, machine)));
        let link = Link { latency: Some(Latency::Fixed(delay)), ..Link::default() };
        let (injection, context) = (self.stage.world().degrade(&links, link), self.clone());
        rt::task::spawn(async move {
            until(|| context.phase() != Phase::Faults).await;
            context.stage.world().mend(injection);
        });
    }

    pub(super) async fn call_own_client(
        &self,
        ClientCall { load, process, number, variables, transcript }: ClientCall<'_>,
        stop: impl Future<Output = ()>,
    ) -> Option<ClientEnd> {
        let command = self.client_command(load, process);
        let command = variables.into_iter().fold(command, |command, (name, value)| command.env(name, value));
        let (tell_to_stop, is_to_stop) = oneshot::channel();
        let (machine, history) = (self.client_machine(load, number), self.history(load));
        let mut call =
            pin!(self.on(machine, self.clone().call(machine, command, (transcript, history), is_to_stop)));
        rt::select! {
            ended = &mut call => return ended?,
            () = stop => drop(tell_to_stop),
        }
        call.await?
    }

    /// On the client's machine.
    async fn call(
        self,
        machine: MachineId,
        command: Command,
        (mut transcript, history): (Transcript, History),
        stop: oneshot::Receiver<()>,
    ) -> Option<ClientEnd> {
        transcript.begin_run(&history);
        let heard = Arc::new(Mutex::new(Some((transcript, None))));
        let (journal, shared) = (history.clone(), heard.clone());
        let child = command.spawn_reading(move |bytes| {
            shared.lock().as_mut().is_some_and(|(transcript, error)| {
                *error = error.take().or_else(|| transcript.take(bytes, &journal).err());
                error.is_none()
            })
        });
        let mut child = child.map_err(|error| self.halt(Halt::Inconclusive(error.to_string()))).ok()?;
        let (nemesis, mut down) = (self.stage.nemesis(), None);
        rt::select! {
            _ = child.wait() => {}
            _ = stop => child.terminate(),
            pause = nemesis.crash_of(machine) => {
                child.kill();
                down = Some(pause);
            }
        }
        // Whether or not it has ended, what it has started must not print on.
        let was_killed = timeout(GRACE, child.wait()).await.is_err() && down.is_none();
        child.kill();
        let exit = child.wait().await;
        let (mut transcript, error) = heard.lock().take()?;
        transcript.end_run_with(exit.success(), &history);
        OptionFuture::from(down.map(sleep)).await;
        Some(ClientEnd {
            transcript,
            error,
            is_success: exit.success(),
            was_killed,
            ending: child.epitaph(&exit),
        })
    }
}
