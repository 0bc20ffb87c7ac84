//! Machines that run unmodified Linux programs.

use super::Stage;
use crate::Nemesis;
use guest::{Child, Command, Exit, Output, SpawnError};
use parking_lot::Mutex;
use rt::net::TcpStream;
use rt::sim::machine::MachineId;
use rt::time::{Instant, sleep, timeout};
use seedstorm_story::dumps::Omens;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// How long a program that has given up over its disk stays down.
const RESTART: Duration = Duration::from_secs(1);
/// A program that ends within this time of its start is in a crash loop, and waits no longer than this for the next.
const BRIEF_LIFE: Duration = Duration::from_secs(10);
/// Longer than faults usually keep away what a program needs.
const LONG_LOOP: Duration = Duration::from_secs(20);
/// Between two looks at whether a daemon is still there.
const DAEMON_GLANCE: Duration = Duration::from_millis(200);
const LISTENS_WITHIN: Duration = Duration::from_secs(60);

/// What follows the end of a program; see [`Stage::supervised`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AfterExit {
    /// Nothing. It may have left a daemon behind.
    Leave,
    /// It starts again a second later.
    Restart,
    /// The run fails with its last lines.
    Fail,
    /// It has left a daemon behind. When that is gone too, the question is asked again.
    Watch,
    /// It was a job. No restart of its machine runs it again.
    Finish,
}

impl Stage {
    /// Adds a machine that runs an unmodified Linux program, and runs it again after each crash or power loss. It
    /// takes a [`guest::Command`] or a `std::process::Command`. Other machines find it by `name`.
    ///
    /// A program that crashes, or exits with another code than 0 without being asked to, is a violation. Only if its
    /// disk has failed it is it started again instead, as an init system would, unless it has died of a memory fault.
    ///
    /// ```
    /// use seedstorm::guest::Command;
    /// use seedstorm::prelude::*;
    ///
    /// let run = run(7, async |stage: Stage| {
    ///     stage.program("job", Command::new("sh").args(["-c", "sleep 60; echo out of paper; exit 3"]));
    ///     rt::time::sleep(Duration::from_secs(61)).await;
    /// });
    /// assert!(run.to_string().contains("exited with code 3\n  | out of paper"), "{run}");
    /// ```
    ///
    /// # Panics
    /// As [`Stage::machine`].
    #[track_caller]
    pub fn program(&self, name: &str, command: impl Into<Command>) -> MachineId {
        self.supervised(
            name,
            command,
            |_, exit| if exit.success() { AfterExit::Leave } else { AfterExit::Fail },
        )
    }

    /// As [`Stage::program`], where `decide` says what follows when the program ends although nobody has asked it to
    /// and it has not given up over its disk.
    #[track_caller]
    pub fn supervised(
        &self,
        name: &str,
        command: impl Into<Command>,
        decide: impl Fn(&Child, &Exit) -> AfterExit + Clone + Send + Sync + 'static,
    ) -> MachineId {
        let command = command.into();
        self.supervised_in_turn(name, self.next_address(), move || Some(command.clone()), decide)
    }

    /// As [`Stage::supervised`] at an address of the scenario's choice, where `next` gives the command of each start,
    /// such as that of another version. With `None` the machine is up without a program, until it is restarted.
    #[track_caller]
    pub fn supervised_in_turn(
        &self,
        name: &str,
        address: IpAddr,
        next: impl Fn() -> Option<Command> + Clone + Send + Sync + 'static,
        decide: impl Fn(&Child, &Exit) -> AfterExit + Clone + Send + Sync + 'static,
    ) -> MachineId {
        let (stage, is_finished) = (self.clone(), Arc::<AtomicBool>::default());
        let omens = Arc::<Mutex<Omens>>::default();
        let (own, heard) = (name.to_owned(), omens.clone());
        guest::inspect::on_output(move |line| {
            if line.machine == own {
                heard.lock().hear(line.text, line.at_ns);
            }
        });
        let life = move || {
            stage.clone().keep_running(next.clone(), decide.clone(), is_finished.clone(), omens.clone())
        };
        self.machine_at(name, address, life)
    }

    /// Runs a program to its end on a client's machine, the same for all calls, and gives what it has printed. If it
    /// cannot be started, the run ends as a harness fault.
    pub async fn output(&self, command: impl Into<Command>) -> Output {
        match self.world.spawn_on(self.shell(), command.into().output()).await {
            Ok(Ok(output)) => output,
            Ok(Err(error)) => self.abandon(error).await,
            Err(stopped) => self.abandon(stopped).await,
        }
    }

    /// Waits until `host:port` accepts a TCP connection from that client.
    ///
    /// # Errors
    /// After a simulated minute.
    pub async fn wait_for_port(&self, address: &str) -> io::Result<()> {
        let target = address.to_owned();
        let knock = async move {
            while !matches!(timeout(Duration::from_secs(1), TcpStream::connect(&target)).await, Ok(Ok(_))) {
                sleep(Duration::from_millis(50)).await;
            }
        };
        match self.world.spawn_on(self.shell(), async { timeout(LISTENS_WITHIN, knock).await }).await {
            Ok(Ok(())) => Ok(()),
            _ => Err(io::Error::new(
                io::ErrorKind::TimedOut,
                format!(
                    "nothing accepts connections at {address} after a minute; does it listen on 0.0.0.0?"
                ),
            )),
        }
    }

    /// Tells `listen` of each machine whose program cannot be started, such as one that is not installed. That machine
    /// then does nothing, and the scenario decides the verdict. Without this, the run ends as a harness fault.
    pub fn on_failed_start(&self, listen: impl Fn(String) + Send + Sync + 'static) {
        self.state().on_failed_start = Some(Arc::new(listen));
    }

    /// Tells `listen` of each machine whose program is restarted because it has given up over its disk, and how that has ended.
    #[doc(hidden)]
    pub fn on_giving_up(&self, listen: impl Fn(&str, String) + Send + Sync + 'static) {
        self.state().on_giving_up = Some(Arc::new(listen));
    }

    async fn fail_to_start<T>(&self, error: SpawnError) -> T {
        // No seed has a say in a set-up.
        self.witness.evidence().has_a_mistake |= matches!(error, SpawnError::Setup(_));
        let listen =
            self.state().on_failed_start.clone().filter(|_| !matches!(error, SpawnError::Harness(_)));
        let Some(listen) = listen else { return self.abandon(error).await };
        listen(error.to_string());
        std::future::pending().await
    }

    async fn abandon<T>(&self, reason: impl ToString) -> T {
        self.world.abandon_run(reason.to_string());
        std::future::pending().await
    }

    /// Whether its disk or a name lookup has failed a program, and it has then ended on purpose.
    fn has_given_up(&self, machine: MachineId, child: &Child, exit: &Exit, omens: &Mutex<Omens>) -> bool {
        let has_failed = |it: &Nemesis| it.has_disk_failed(machine) | it.has_lookup_failed(machine);
        // A success has left a daemon behind, whose own end nobody has seen.
        let status = (!exit.success()).then(|| exit.shell_code());
        let has_given_up = (child.met_disk_error() || self.nemesis.get().is_some_and(has_failed))
            && !omens.lock().is_memory_fault(status, self.world.now_ns());
        let listen = self.state().on_giving_up.clone().filter(|_| has_given_up);
        listen.iter().for_each(|listen| listen(&self.world.host(machine).0, child.epitaph(exit)));
        has_given_up
    }

    /// One life of the machine.
    async fn keep_running(
        self,
        next_command: impl Fn() -> Option<Command>,
        decide: impl Fn(&Child, &Exit) -> AfterExit,
        is_finished: Arc<AtomicBool>,
        omens: Arc<Mutex<Omens>>,
    ) -> io::Result<()> {
        let (ending, machine) = (self.world.listen_for_the_end()?, self.world.current_machine()?);
        let mut looping_since = Instant::now();
        while ending.times() == 0 && !is_finished.load(Ordering::Relaxed) {
            let Some(command) = next_command() else {
                ending.asked().await;
                break;
            };
            let started = Instant::now();
            *omens.lock() = Omens::default();
            let mut child = match command.spawn() {
                Ok(child) => child,
                Err(SpawnError::Machine(_)) => {
                    sleep(RESTART).await;
                    continue;
                }
                Err(error) => self.fail_to_start(error).await,
            };
            rt::select! {
                _ = child.wait() => {}
                () = ending.asked() => child.terminate(),
            }
            let exit = child.wait().await;
            let is_excused = || self.has_given_up(machine, &child, &exit, &omens);
            let mut next = if ending.times() > 0 && !matches!(exit, Exit::Crashed(_)) {
                AfterExit::Leave
            } else if !exit.success() && is_excused() {
                AfterExit::Restart
            } else {
                decide(&child, &exit)
            };
            while next == AfterExit::Watch && timeout(DAEMON_GLANCE, ending.asked()).await.is_err() {
                if !child.has_company() {
                    next = if is_excused() { AfterExit::Restart } else { decide(&child, &exit) };
                }
            }
            if next == AfterExit::Watch {
                child.terminate_company();
                while child.has_company() {
                    sleep(DAEMON_GLANCE).await;
                }
            }
            is_finished.store(next == AfterExit::Finish, Ordering::Relaxed);
            if next == AfterExit::Restart {
                child.kill();
                if started.elapsed() > BRIEF_LIFE {
                    looping_since = Instant::now();
                }
                // As supervisors do. A heavy program that starts every second would use up the run's wall time.
                sleep((looping_since.elapsed().saturating_sub(LONG_LOOP) / 3).clamp(RESTART, BRIEF_LIFE))
                    .await;
                continue;
            }
            if next == AfterExit::Fail {
                let (name, seconds) = (self.world.host(machine).0, self.world.now_ns() as f64 / 1e9);
                self.note_stop(format!("{name} ended by itself at {seconds:.3} s: {}", child.epitaph(&exit)));
            }
            ending.asked().await;
        }
        Ok(())
    }
}
