//! The system's own machines: none ends by itself, and each starts again.

use super::cluster::{Cluster, Halt, Output};
use super::host::{Exit, Host, Launch, Running};
use super::log::Log;
use crate::common::patience::{Backoff, until};
use crate::spec::OnExit;
use futures::future::try_join_all;
use nix::sys::signal::Signal;
use parking_lot::Mutex;
use std::io;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

/// A machine without a probe is taken to be up if it is still there after this. A supervisor waits as long.
const SETTLING: Duration = Duration::from_secs(1);
/// Between the signal to stop and `SIGKILL`.
const GRACE: Duration = Duration::from_secs(15);
/// Between two looks at the programs.
const GLANCE: Duration = Duration::from_millis(20);

pub(super) struct Node {
    state: Mutex<State>,
    pub(super) host: Host,
    pub(super) log: Log,
    has_shim: bool,
}

#[derive(Default)]
struct State {
    program: Option<Running>,
    /// The program has ended with 0, and what it has started serves in its place.
    is_daemon: bool,
    restart_at: Option<Instant>,
    /// Faults that keep it down, and paused.
    stops: u32,
    pauses: u32,
    /// How often it was stopped.
    deaths: u32,
    /// It was told of a disk error, after which a program may exit.
    is_excused: bool,
}

impl Node {
    pub(super) fn new(host: Host, log: Log, has_shim: bool) -> Self {
        Node { state: Mutex::default(), host, log, has_shim }
    }

    pub(super) fn pause(&self) -> io::Result<()> {
        let state = &mut *self.state.lock();
        state.pauses += 1;
        if state.stops == 0 { self.host.signal_all(Some(Signal::SIGSTOP)).map(drop) } else { Ok(()) }
    }

    pub(super) fn resume(&self) -> io::Result<()> {
        let state = &mut *self.state.lock();
        state.pauses -= 1;
        if state.pauses == 0 { self.host.signal_all(Some(Signal::SIGCONT)).map(drop) } else { Ok(()) }
    }

    pub(super) fn excuse(&self) {
        self.state.lock().is_excused = true;
    }

    /// Returns when none of its processes is left, so that its ports and locks are free.
    async fn kill(&self) -> io::Result<()> {
        self.host.signal_all(Some(Signal::SIGKILL))?;
        self.state.lock().program = None;
        while self.host.signal_all(Some(Signal::SIGKILL))? {
            sleep(GLANCE).await;
        }
        Ok(())
    }
}

impl Cluster {
    pub(super) async fn start_machines(&self) -> Result<(), Halt> {
        let limit = self.system.faults.recovery;
        let set_up = async |index: usize| {
            let machine = &self.system.machines[index];
            for words in &machine.setup {
                let ending = match self.execute_on(index, words, limit).await {
                    Some(output) if output.exit == Exit::Code(0) => continue,
                    Some(output) => output.ending,
                    None => format!("did not end within {limit:?}"),
                };
                return Err(Halt::Inconclusive(format!("the `setup` of {} {ending}", machine.name)));
            }
            self.nodes[index].kill().await.map_err(|error| Halt::Inconclusive(error.to_string()))
        };
        try_join_all((0..self.nodes.len()).map(set_up)).await?;
        for (index, machine) in self.system.machines.iter().enumerate() {
            try_join_all(machine.after.iter().map(|earlier| self.wait_until_ready(*earlier))).await?;
            self.start(index, &mut self.nodes[index].state.lock());
        }
        Ok(())
    }

    fn launch_on(&self, index: usize, words: &[String]) -> Launch {
        let machine = &self.system.machines[index];
        self.launch(&machine.process, words, machine.user)
    }

    /// `None` if the machine does not let it end, or not within `limit`.
    pub(super) async fn execute_on(&self, index: usize, words: &[String], limit: Duration) -> Option<Output> {
        let node = &self.nodes[index];
        let deaths = || Some(node.state.lock()).filter(|it| it.stops + it.pauses == 0).map(|it| it.deaths);
        let before = deaths()?;
        self.execute(&node.host, &self.launch_on(index, words), limit)
            .await
            .filter(|_| deaths() == Some(before))
    }

    fn start(&self, index: usize, state: &mut State) {
        let (node, mut launch) =
            (&self.nodes[index], self.launch_on(index, &self.system.machines[index].process.words));
        let preload = self.shim.iter().filter(|_| node.has_shim).flat_map(|shim| shim.environment(index));
        launch.env.extend(preload.map(|(name, path)| (name.to_owned(), path.into())));
        node.log.set_announced(false);
        let spawn = || node.host.spawn(&launch, node.log.stream()?, node.log.stream()?);
        (state.is_daemon, state.restart_at) = (false, None);
        state.program = spawn().map_err(|error| self.cannot_start(&launch, &error)).ok();
    }

    /// Keeps it down until [`Cluster::restart`]. One that is stopped `politely` gets its signal, and time to end.
    pub(super) async fn stop(&self, index: usize, politely: bool) -> io::Result<()> {
        let node = &self.nodes[index];
        {
            let state = &mut *node.state.lock();
            (state.stops, state.deaths) = (state.stops + 1, state.deaths + 1);
            let signal = Signal::try_from(self.system.machines[index].stop_signal as i32)?;
            match &state.program {
                Some(program) if politely => program.signal(signal),
                None if politely => drop(node.host.signal_all(Some(signal))?),
                _ => {}
            }
        }
        let has_ended = || match &node.state.lock().program {
            Some(program) => program.exit().is_some(),
            None => !node.host.signal_all(None).unwrap_or(false),
        };
        if politely {
            let _ = timeout(GRACE, until(has_ended)).await;
        }
        self.leaders.lock().depose(index, Instant::now());
        node.kill().await
    }

    pub(super) fn restart(&self, index: usize) {
        let state = &mut *self.nodes[index].state.lock();
        state.stops -= 1;
        if state.stops == 0 {
            self.start(index, state);
        }
    }

    /// After a disk error, a store does right to stop writing until an operator has restarted it.
    pub(super) async fn restart_the_excused(&self) -> io::Result<()> {
        for index in (0..self.nodes.len()).filter(|index| self.nodes[*index].state.lock().is_excused) {
            self.stop(index, false).await?;
            self.nodes[index].state.lock().is_excused = false;
            self.restart(index);
        }
        Ok(())
    }

    /// For ever.
    pub(super) async fn supervise(&self) {
        loop {
            let ended: Vec<_> =
                (0..self.nodes.len()).filter_map(|index| Some((index, self.look_after(index)?))).collect();
            // Its last words are still in the pipe.
            sleep(GLANCE).await;
            for (index, what) in ended {
                let (name, lines) = (&self.system.machines[index].name, self.nodes[index].log.last_lines());
                self.halt(Halt::violation("no-stop", format!("{name} {what}{lines}")));
            }
        }
    }

    /// What is wrong, if its program has ended and should not have.
    fn look_after(&self, index: usize) -> Option<String> {
        let (node, machine) = (&self.nodes[index], &self.system.machines[index]);
        let state = &mut *node.state.lock();
        let has_company = || node.host.signal_all(None).unwrap_or(false);
        if state.stops > 0 {
            return None;
        } else if state.restart_at.is_some_and(|due| due <= Instant::now()) {
            self.start(index, state);
        }
        let exit = match &state.program {
            Some(program) => Some(program.exit()?),
            None if state.is_daemon && !has_company() => None,
            None => return None,
        };
        state.program.take().into_iter().for_each(Running::release);
        state.is_daemon = exit == Some(Exit::Code(0)) && machine.on_exit != OnExit::Done && has_company();
        if state.is_daemon || exit == Some(Exit::Code(0)) && machine.on_exit == OnExit::Done {
            node.log.set_announced(machine.ready.is_none() || node.log.is_announced());
            return None;
        }
        node.log.set_announced(false);
        self.leaders.lock().depose(index, Instant::now());
        if state.is_excused || machine.on_exit == OnExit::Restart && !matches!(exit, Some(Exit::Signal(_))) {
            let _ = node.host.signal_all(Some(Signal::SIGKILL));
            (state.restart_at, state.deaths) = (Some(Instant::now() + SETTLING), state.deaths + 1);
            return None;
        }
        let how = exit.map_or("its daemon is gone".to_owned(), |exit| format!("it {exit}"));
        let before = if state.deaths > 0 { "was restarted, and then " } else { "" };
        Some(format!("{before}ended by itself: {how}"))
    }

    pub(super) async fn wait_until_all_are_ready(&self) -> Result<(), Halt> {
        try_join_all((0..self.nodes.len()).map(|index| self.wait_until_ready(index))).await.map(drop)
    }

    async fn wait_until_ready(&self, index: usize) -> Result<(), Halt> {
        let (machine, limit) = (&self.system.machines[index], self.system.faults.recovery);
        let backoff = Backoff::new(limit);
        loop {
            let answer = match &machine.ready {
                Some(probe) => self.ask(index, probe).await,
                None if machine.on_exit == OnExit::Done => self.has_announced(index, "it has not ended"),
                None => {
                    sleep(SETTLING).await;
                    return Ok(());
                }
            };
            let Err(reason) = answer else { return Ok(()) };
            if !backoff.again().await {
                let (name, lines) = (&machine.name, self.nodes[index].log.last_lines());
                return Err(Halt::violation(
                    "starts-again",
                    format!("{name} is not ready after {limit:?}: {reason}{lines}"),
                ));
            }
        }
    }
}
