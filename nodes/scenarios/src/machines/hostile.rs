//! A hostile client of a node's API: nothing that it does is worth an answer, and others have to be served meanwhile.
//! Every attack that there is, with what should come of it, is in [`conform::abuse`].

use crate::scenario::TOKEN;
use parking_lot::Mutex;
use rt::net::TcpStream;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::time;
use seedstorm::plan::Hostility;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Addresses that a flood comes from.
const FLOOD_ADDRESSES: usize = 16;
/// The attackers' addresses follow this one.
const NETWORK: Ipv4Addr = Ipv4Addr::new(10, 128, 0, 0);

/// The machines of hostile clients, each with what it runs when it is started. They are reused: a long run has more
/// attacks than a world has machines.
#[derive(Default)]
pub(crate) struct Attackers(Vec<(MachineId, Arc<Mutex<Hostile>>)>);

impl Attackers {
    /// Stopped machines for an attack. They count as free until they are started.
    pub(crate) fn assign(&mut self, world: &World, hostile: &Hostile) -> Vec<MachineId> {
        let wanted = if hostile.how == Hostility::Flood { FLOOD_ADDRESSES } else { 1 };
        let mut machines = Vec::new();
        for (machine, program) in self.0.iter().filter(|(id, _)| !world.is_running(*id)).take(wanted) {
            *program.lock() = hostile.clone();
            machines.push(*machine);
        }
        machines.resize_with(wanted, || self.add(world, hostile));
        machines
    }

    fn add(&mut self, world: &World, hostile: &Hostile) -> MachineId {
        let number = self.0.len() as u32 + 1;
        let ip = Ipv4Addr::from(u32::from(NETWORK) + number);
        let program = Arc::new(Mutex::new(hostile.clone()));
        let shared = program.clone();
        let run = move || shared.lock().clone().run();
        let machine = world.add_machine(&format!("hostile-{number}"), ip.into(), run);
        world.crash(machine);
        self.0.push((machine, program));
        machine
    }
}

/// Whom a hostile client plagues, and how.
#[derive(Clone)]
pub(crate) struct Hostile {
    /// `host:port` of the API.
    pub(crate) target: String,
    pub(crate) how: Hostility,
    /// Set when it was let in.
    pub(crate) noticed: Arc<AtomicBool>,
}

impl Hostile {
    /// Goes on until its machine goes down.
    async fn run(self) {
        let connections = match self.how {
            Hostility::SlowReader => 16,
            Hostility::SlowWriter | Hostility::Silent => 64,
            Hostility::Flood => 128 / FLOOD_ADDRESSES,
        };
        for _ in 0..connections {
            let client = self.clone();
            drop(rt::task::spawn(async move {
                loop {
                    // It is sent away sooner or later, and comes again.
                    let _ = client.visit().await;
                    time::sleep(Duration::from_millis(10 + rt::random::u64() % 500)).await;
                }
            }));
        }
        std::future::pending().await
    }

    async fn visit(&self) -> io::Result<()> {
        let mut stream = TcpStream::connect(self.target.as_str()).await?;
        self.noticed.store(true, Ordering::Relaxed);
        // Without the token, answers would be short and bodies unread.
        let head = |asked| format!("{asked} HTTP/1.1\r\nhost: node\r\nauthorization: Bearer {TOKEN}\r\n");
        match self.how {
            Hostility::SlowReader => loop {
                stream.write_all((head("GET /openapi.json") + "\r\n").repeat(100).as_bytes()).await?;
            },
            Hostility::SlowWriter => {
                stream
                    .write_all((head("POST /metrics") + "content-length: 60000\r\n\r\n{").as_bytes())
                    .await?;
                loop {
                    time::sleep(Duration::from_secs(1)).await;
                    stream.write_all(b" ").await?;
                }
            }
            Hostility::Silent => stream.read(&mut [0]).await.map(drop),
            // Just long enough that together they take all places.
            Hostility::Flood => {
                time::sleep(Duration::from_millis(rt::random::u64() % 500)).await;
                Ok(())
            }
        }
    }
}
