//! A system that serves connections from outside the simulation, at the pace of the wall clock.

use super::context::Context;
use super::dry_run::wall_time;
use super::{SystemScenario, wiretap};
use futures::StreamExt;
use futures::channel::mpsc::{UnboundedReceiver, unbounded};
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use rt::net::TcpStream;
use rt::sim::outside;
use rt::time::sleep;
use seedstorm::Verdict;
use seedstorm::plan::{START_DATE, date_in_digits};
use seedstorm_template::secrets::{MASK, Secrets, find};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Simulated time between two looks at the connections outside.
const TICK: Duration = Duration::from_millis(2);
/// A program may print its error only after its reply.
const LOGGING_MS: u64 = 100;
/// The last lines of a log are about no earlier input.
const QUOTED_INPUTS: usize = 500;
const CHUNK: usize = 64 << 10;

/// What happens outside. The first number is that of a connection.
#[derive(Clone)]
pub enum Input {
    /// To the port at this place among [`SystemScenario::published`].
    Open(u64, usize),
    /// From the client.
    Bytes(u64, Vec<u8>),
    /// The client sends no more.
    End(u64),
    /// The system is not needed any more.
    Stop,
}

/// What happens inside.
pub enum Output {
    /// All machines are ready, and all jobs are done.
    Ready,
    /// Bytes have reached the system, or have left it.
    Passed {
        /// As [`Input`] has it.
        connection: u64,
        /// If not, they are for the client.
        is_from_client: bool,
        /// As they are. There are none if that side closes the connection.
        bytes: Vec<u8>,
        /// The simulated Unix time.
        date_ms: u64,
    },
    /// The system has closed this connection, or has refused it.
    Closed(u64),
    /// A machine has answered with a 5xx, and these are its last lines.
    Log(String),
}

/// It outlives an [attempt](seedstorm::guest::spins), and the next one gets the same inputs at the same times.
struct Relay {
    inbox: Mutex<Receiver<Input>>,
    outbox: Sender<Output>,
    taken: Mutex<Vec<(u64, Input)>>,
    /// By connection, how many bytes its client has got.
    delivered: Mutex<BTreeMap<u64, usize>>,
    date_ms: AtomicU64,
    /// The server that has last answered with a 5xx, and when.
    failure: Mutex<Option<(SocketAddr, u64)>>,
    /// A moment of the wall clock, and the simulated date that may be reached by then.
    pace: OnceLock<(Instant, u64)>,
    began: (Instant, u64),
    ending: Mutex<Option<String>>,
}

impl Relay {
    /// If nobody listens, the inbox shows that.
    fn tell(&self, output: Output) {
        outside(|| drop(self.outbox.send(output)));
    }

    fn pass(&self, connection: u64, is_from_client: bool, bytes: &[u8]) {
        let (bytes, date_ms) = (bytes.to_vec(), self.date_ms.load(Relaxed));
        self.tell(Output::Passed { connection, is_from_client, bytes, date_ms });
    }

    /// The input of this number, if it is due. The whole simulation waits for it while that is ahead of the wall clock.
    fn input(&self, number: usize, date_ms: u64) -> Option<Input> {
        if let Some((due_ms, input)) = self.taken.lock().get(number) {
            return (*due_ms <= date_ms).then(|| input.clone());
        }
        let (since, then_ms) = *self.pace.get_or_init(|| {
            self.tell(Output::Ready);
            // A start that was quicker than it would really be is not waited for. A slower one is made up.
            let now = wall_time();
            (now, date_ms.max(self.began.1 + (now - self.began.0).as_millis() as u64))
        });
        let ahead =
            Duration::from_millis(date_ms.saturating_sub(then_ms)).saturating_sub(wall_time() - since);
        let input = match outside(|| self.inbox.lock().recv_timeout(ahead)) {
            Ok(input) => input,
            Err(RecvTimeoutError::Timeout) => return None,
            Err(RecvTimeoutError::Disconnected) => Input::Stop,
        };
        match &input {
            Input::Bytes(connection, bytes) => self.pass(*connection, true, bytes),
            Input::End(connection) => self.pass(*connection, true, &[]),
            Input::Open(..) | Input::Stop => {}
        }
        self.taken.lock().push((date_ms, input.clone()));
        Some(input)
    }

    /// Until the server closes the connection.
    async fn carry(
        self: Arc<Self>,
        connection: u64,
        server: SocketAddr,
        mut requests: UnboundedReceiver<Vec<u8>>,
    ) {
        if let Ok(stream) = TcpStream::connect(server).await.and_then(|it| it.set_nodelay(true).map(|()| it))
        {
            let (mut reader, mut writer) = tokio::io::split(stream);
            let send = async {
                while let Some(bytes) = requests.next().await
                    && writer.write_all(&bytes).await.is_ok()
                {}
                // A server may answer although it has stopped reading.
                drop(writer.shutdown().await);
                std::future::pending().await
            };
            let receive = async {
                let (mut buffer, mut count) = (vec![0; CHUNK], 0);
                while let Ok(length @ 1..) = reader.read(&mut buffer).await {
                    count += length;
                    let earlier = self.delivered.lock().get(&connection).copied().unwrap_or(0);
                    if count > earlier {
                        self.delivered.lock().insert(connection, count);
                        if buffer.starts_with(b"HTTP/1.") && buffer[..length].get(9) == Some(&b'5') {
                            *self.failure.lock() = Some((server, self.date_ms.load(Relaxed)));
                        }
                        self.pass(connection, false, &buffer[length.saturating_sub(count - earlier)..length]);
                    }
                }
            };
            rt::select! {
                () = send => {}
                () = receive => {}
            }
        }
        self.pass(connection, false, &[]);
        self.tell(Output::Closed(connection));
    }

    fn tell_the_log(&self, context: &Context, date_ms: u64) {
        let failure = self.failure.lock().take_if(|it| it.1 + LOGGING_MS <= date_ms);
        let machine =
            failure.and_then(|(server, _)| context.system.machines.iter().find(|it| it.host == server.ip()));
        let Some(log) = machine.map(|it| context.notes().last_lines(&it.name)) else { return };
        // A log may quote what the user has sent.
        let mut secrets = Secrets::default();
        for (_, input) in self.taken.lock().iter().rev().take(QUOTED_INPUTS) {
            if let Input::Bytes(_, bytes) = input {
                let text = String::from_utf8_lossy(bytes);
                find::in_text(&text).into_iter().for_each(|it| secrets.insert(&text[it]));
            }
        }
        self.tell(Output::Log(secrets.hide(&find::replace(&log, find::in_text(&log), MASK))));
    }

    /// From the moment that the system is up until the input ends.
    async fn pump(self: &Arc<Self>, context: &Context, servers: &[SocketAddr]) {
        while !context.notes().was_up {
            sleep(10 * TICK).await;
        }
        let (world, mut number) = (context.stage.world(), 0);
        wiretap::remove(world);
        world.allow_long_waits();
        let (mut open, mut carriers) = (BTreeMap::new(), FuturesUnordered::new());
        loop {
            self.date_ms.store(world.date_ms(), Relaxed);
            while let Some(input) = self.input(number, world.date_ms()) {
                number += 1;
                match input {
                    Input::Open(connection, port) => {
                        let (sender, requests) = unbounded();
                        open.insert(connection, sender);
                        carriers.push(
                            context.on(
                                context.observer(),
                                self.clone().carry(connection, servers[port], requests),
                            ),
                        );
                    }
                    Input::Bytes(connection, bytes) => {
                        drop(open.get(&connection).map(|it| it.unbounded_send(bytes)))
                    }
                    Input::End(connection) => drop(open.remove(&connection)),
                    Input::Stop => return self.tell_the_log(context, u64::MAX),
                }
            }
            self.tell_the_log(context, world.date_ms());
            let carry = async {
                while carriers.next().await.is_some() {}
                std::future::pending().await
            };
            rt::select! {
                () = sleep(TICK) => {}
                () = carry => {}
            }
        }
    }
}

impl SystemScenario {
    /// The ports of this host at which a visit reaches the system, each with its machine and the port there. That of the
    /// first flow's own machines is the first.
    ///
    /// # Errors
    /// If it has no such workload, or if that names an unknown machine.
    #[doc(hidden)]
    pub fn published(&self) -> Result<Vec<(u16, String, SocketAddr)>, String> {
        let load = self.system.flows().next().ok_or(crate::visit::NO_FLOW)?;
        let port = |it: &seedstorm_workloads::flows::Port| {
            let all = it.machine.as_ref().map_or(load.targets.clone(), |name| self.system.named(name));
            let unknown = || {
                format!("`ports` names {:?}, which is no machine", it.machine.as_deref().unwrap_or_default())
            };
            let machine = &self.system.machines[*all.first().ok_or_else(unknown)?];
            Ok((it.published, machine.name.clone(), SocketAddr::new(machine.host, it.own)))
        };
        load.workload.ports().iter().map(port).collect()
    }

    /// Boots without faults at the Unix time `now_ms`, and serves the connections of `inbox` until that says to stop.
    ///
    /// # Errors
    /// Why the system has not started, or has ended earlier.
    #[doc(hidden)]
    pub fn serve(&self, now_ms: u64, inbox: Receiver<Input>, outbox: Sender<Output>) -> Result<(), String> {
        let servers = Vec::from_iter(self.published()?.into_iter().map(|it| it.2));
        // A replay has the seed 0, and would hide a missing link if it drew the same values.
        let mut plan = self.system.calm(u32::MAX.into());
        plan.knobs.extend(date_in_digits(now_ms).map(|date| (START_DATE.to_owned(), date)));
        let (taken, delivered, date_ms, failure, pace, ending) = Default::default();
        let (inbox, began) = (inbox.into(), (wall_time(), now_ms));
        let relay =
            Arc::new(Relay { inbox, outbox, taken, delivered, date_ms, failure, pace, began, ending });
        let own = relay.clone();
        let play = move |context: Context, scenario: SystemScenario| async move {
            context.shared.is_served.get_or_init(|| ());
            rt::select! {
                () = own.pump(&context, &servers) => {}
                _ = context.clone().play(&scenario) => {
                    let record = &context.notes().record;
                    let found = record.violations().next().map(|it| it.violation.evidence.clone());
                    *own.ending.lock() = found.or(record.no_result.as_ref().map(|it| it.reason.clone()));
                }
            }
            Verdict::Held
        };
        let outcome = self.run_for(plan, play).map_err(|error| error.to_string())?;
        relay.ending.lock().take().or(outcome.result.harness_fault).map_or(Ok(()), Err)
    }
}
