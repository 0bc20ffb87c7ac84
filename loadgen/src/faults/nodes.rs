//! A cluster of processes: a control node and workers, each with addresses and a folder of its own.

use super::links::{Condition, Links, Way};
use super::plan::group_led;
use super::process::Process;
use crate::os::Signal;
use parking_lot::Mutex;
use seedstorm_load::connection::{Answer, Connections, Target};
use seedstorm_load::reserve_address;
use seedstorm_load::shim::{Control, Shim};
use serde_json::Value;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

/// Partitions of the cluster.
pub(crate) const PARTITIONS: u32 = 4;

/// First argument of this program when it is to be a node: what follows is the command line of `node`.
pub(crate) const AS_NODE: &str = "node";

const HOST: &str = "127.0.0.1";

/// Longest wait until all nodes are ready, after their start and after the last fault.
const READY: Duration = Duration::from_secs(60);
/// Longest wait for an answer, and for the end of a process that was asked to end.
const ANSWER: Duration = Duration::from_secs(1);
const END: Duration = Duration::from_secs(30);
/// Longest wait for a group to have a leader.
const ELECTED: Duration = Duration::from_secs(10);
/// Between two looks.
const LOOK: Duration = Duration::from_millis(20);

/// What the nodes are started with.
#[derive(Clone, Debug)]
pub(crate) struct NodeSettings {
    /// The program `node`. `None`: this one, which can be a node as well.
    pub(crate) program: Option<PathBuf>,
    pub(crate) workers: usize,
    pub(crate) folder: PathBuf,
    pub(crate) token: String,
    /// Links between nodes can be cut and slowed down.
    pub(crate) has_links: bool,
    /// Disks and clocks can be made to misbehave.
    pub(crate) has_shim: bool,
}

impl NodeSettings {
    /// The nodes' names, the control node's first.
    pub(crate) fn names(&self) -> Vec<String> {
        ["control".to_owned()].into_iter().chain((1..=self.workers).map(|n| format!("worker-{n}"))).collect()
    }

    fn command(&self) -> io::Result<Command> {
        let mut command = match &self.program {
            Some(program) => Command::new(program),
            None => {
                let mut command = Command::new(std::env::current_exe()?);
                command.arg(AS_NODE);
                command
            }
        };
        // Not as an argument, which every user of the machine could read.
        command.env("SEEDSTORM_TOKEN", &self.token).env_remove("SEEDSTORM_SECRET_FILE");
        command.env("RUST_LOG", "warn");
        Ok(command)
    }
}

struct Node {
    name: String,
    api: Target,
    process: Mutex<Process>,
    /// Faults that keep it dead, and that keep it still. They may overlap: it comes back with the end of the last one.
    dead: AtomicU32,
    still: AtomicU32,
}

impl Node {
    fn new(name: String, api: Target, process: Process) -> Self {
        Self { name, api, process: Mutex::new(process), dead: 0.into(), still: 0.into() }
    }

    /// An error if there is nothing to wait for any more.
    fn can_still_come(&self, give_up: Instant) -> Result<(), String> {
        let mut process = self.process.lock();
        let what = match process.has_ended() {
            true => "exited unexpectedly",
            false if Instant::now() >= give_up => "is not ready",
            false => return Ok(()),
        };
        Err(format!("{} {what}; its log ends with\n{}", self.name, process.last_words()))
    }
}

/// The nodes. Their processes end with this.
pub(super) struct Nodes {
    nodes: Vec<Node>,
    links: Option<Links>,
    shim: Option<Shim>,
    token: String,
}

impl Nodes {
    /// Starts all nodes, and does not wait until they are ready.
    pub(super) async fn start(settings: &NodeSettings) -> io::Result<Self> {
        let names = settings.names();
        let peers = names.iter().map(|_| reserve_address()).collect::<io::Result<Vec<_>>>()?;
        let links = if settings.has_links { Some(Links::new(&peers).await?) } else { None };
        let shim = settings.has_shim.then(|| Shim::build(names.len())).transpose()?;
        let mut nodes = Vec::new();
        for (place, name) in names.into_iter().enumerate() {
            // Each has its own view of where the others are.
            let address = |(to, peer): (usize, &String)| {
                let link = links.as_ref().and_then(|links| links.address((place, to)));
                format!("{}={}", to + 1, link.unwrap_or(peer))
            };
            let peers: Vec<String> = peers.iter().enumerate().map(address).collect();
            let (port, mut process) = prepare(settings, place, &name, &peers.join(","))?;
            process.set_environment(shim.iter().flat_map(|shim| shim.environment(place)));
            process.start()?;
            let api = Target { host: HOST.to_owned(), port, ..Target::default() };
            nodes.push(Node::new(name, api, process));
        }
        Ok(Self { nodes, links, shim, token: settings.token.clone() })
    }

    /// Base addresses of the nodes' APIs, the control node's first.
    pub(super) fn api_urls(&self) -> Vec<String> {
        self.nodes.iter().map(|node| format!("http://{}:{}", node.api.host, node.api.port)).collect()
    }

    /// Names of the nodes at these places.
    pub(super) fn names(&self, places: &[usize]) -> Vec<String> {
        places.iter().map(|place| self.nodes[*place].name.clone()).collect()
    }

    /// Waits until every node says that it is ready.
    ///
    /// # Errors
    /// Which one is not, with the end of its log.
    pub(super) async fn wait_ready(&self) -> Result<(), String> {
        let give_up = Instant::now() + READY;
        for node in &self.nodes {
            while self.ask(node, "/readyz").await.is_none_or(|answer| answer.status != 200) {
                node.can_still_come(give_up)?;
                tokio::time::sleep(LOOK).await;
            }
        }
        Ok(())
    }

    /// An error if a process has ended.
    pub(super) fn check_alive(&self) -> Result<(), String> {
        self.nodes.iter().try_for_each(|node| node.can_still_come(Instant::now() + READY))
    }

    async fn ask(&self, node: &Node, path: &str) -> Option<Answer> {
        let request =
            format!("GET {path} HTTP/1.1\r\nhost: {HOST}\r\nauthorization: Bearer {}\r\n\r\n", self.token);
        Connections::new(ANSWER).ask(&node.api, request.as_bytes(), Instant::now()).await.ok()
    }

    /// Places of the nodes with these names, each once. A group that nobody leads is given some time to elect.
    pub(super) async fn find(&self, names: &[String]) -> Vec<usize> {
        let mut found = Vec::new();
        for name in names {
            let place = match group_led(name) {
                Some(group) => self.leader(group).await,
                None => self.nodes.iter().position(|node| node.name == *name),
            };
            found.extend(place);
        }
        found.sort_unstable();
        found.dedup();
        found
    }

    async fn leader(&self, group: u64) -> Option<usize> {
        let give_up = Instant::now() + ELECTED;
        loop {
            let mut leading = Vec::new();
            for (place, node) in self.nodes.iter().enumerate() {
                if node.process.lock().has_ended() {
                    continue;
                }
                let answer = self.ask(node, "/replicas").await;
                leading.extend(answer.and_then(|answer| term(&answer, group)).map(|term| (term, place)));
            }
            // One that was deposed may not know it yet.
            let newest = leading.into_iter().max().map(|(_, place)| place);
            if newest.is_some() || Instant::now() >= give_up {
                return newest;
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// `kill -9`. It stays dead until [`Nodes::revive`].
    pub(super) async fn kill(&self, place: usize) {
        self.nodes[place].dead.fetch_add(1, Ordering::Relaxed);
        self.end(place).await;
    }

    /// The same with all of them.
    pub(super) async fn kill_all(&self) {
        for place in 0..self.nodes.len() {
            self.kill(place).await;
        }
    }

    /// Asks processes to end, all at once, and waits until they have. They stay dead until [`Nodes::revive`].
    pub(super) async fn terminate(&self, places: &[usize]) -> io::Result<()> {
        for place in places {
            self.nodes[*place].dead.fetch_add(1, Ordering::Relaxed);
            self.nodes[*place].process.lock().signal(Signal::Terminate)?;
        }
        let give_up = Instant::now() + END;
        for place in places {
            while !self.nodes[*place].process.lock().has_ended() && Instant::now() < give_up {
                tokio::time::sleep(LOOK).await;
            }
            self.end(*place).await;
        }
        Ok(())
    }

    async fn end(&self, place: usize) {
        // Before the process is gone: its peers dial at once, to see whether anybody is there.
        if let Some(links) = &self.links {
            links.refuse(place).await;
        }
        self.nodes[place].process.lock().kill();
    }

    /// Starts a process again that was killed or ended, unless another fault keeps it dead.
    pub(super) async fn revive(&self, place: usize) -> io::Result<()> {
        if self.nodes[place].dead.fetch_sub(1, Ordering::Relaxed) > 1 {
            Ok(())
        } else {
            self.start_again(place).await
        }
    }

    async fn start_again(&self, place: usize) -> io::Result<()> {
        self.nodes[place].process.lock().start()?;
        match &self.links {
            Some(links) => links.accept(place).await,
            None => Ok(()),
        }
    }

    /// Stops a process until [`Nodes::resume`].
    pub(super) fn pause(&self, place: usize) -> io::Result<()> {
        self.nodes[place].still.fetch_add(1, Ordering::Relaxed);
        self.nodes[place].process.lock().signal(Signal::Stop)
    }

    /// Lets a process go on, unless another fault keeps it still.
    pub(super) fn resume(&self, place: usize) -> io::Result<()> {
        let is_last = self.nodes[place].still.fetch_sub(1, Ordering::Relaxed) == 1;
        if is_last { self.nodes[place].process.lock().signal(Signal::Continue) } else { Ok(()) }
    }

    /// Changes how bytes travel on these ways.
    pub(super) fn change(&self, ways: &[Way], change: impl Fn(&mut Condition)) {
        if let Some(links) = &self.links {
            links.change(ways, change);
        }
    }

    /// What steers the disk and the clock of a node.
    pub(super) fn control(&self, place: usize) -> io::Result<&Control> {
        let control = self.shim.as_ref().and_then(|shim| shim.controls.get(place));
        control.ok_or_else(|| io::Error::other("the node was started without the shim"))
    }

    /// True if its process does not run.
    pub(super) fn has_ended(&self, place: usize) -> bool {
        self.nodes[place].process.lock().has_ended()
    }

    /// Places of all nodes but one.
    pub(super) fn others(&self, place: usize) -> Vec<usize> {
        (0..self.nodes.len()).filter(|other| *other != place).collect()
    }

    /// Ends every fault, and waits until all nodes are ready.
    ///
    /// # Errors
    /// As [`Nodes::wait_ready`], or if a process cannot be started.
    pub(super) async fn heal(&self) -> Result<(), String> {
        if let Some(links) = &self.links {
            links.mend();
        }
        self.shim.iter().try_for_each(Shim::heal).map_err(|error| format!("cannot heal a disk: {error}"))?;
        for (place, node) in self.nodes.iter().enumerate() {
            node.dead.store(0, Ordering::Relaxed);
            node.still.store(0, Ordering::Relaxed);
            let running = node.process.lock().signal(Signal::Continue);
            let started = running.and(self.start_again(place).await);
            started.map_err(|error| format!("cannot start {}: {error}", node.name))?;
        }
        self.wait_ready().await
    }
}

/// The term in which a node leads a group, as it says; `None` if it does not.
fn term(answer: &Answer, group: u64) -> Option<u64> {
    let said: Value = serde_json::from_slice(&answer.body).ok()?;
    let groups = said["groups"].as_array()?;
    groups.iter().find(|found| found["group"] == group && found["leads"] == true)?["term"].as_u64()
}

/// The API's port of the node at `place`, and its process, which is not started yet.
fn prepare(settings: &NodeSettings, place: usize, name: &str, peers: &str) -> io::Result<(u16, Process)> {
    let api = reserve_address()?;
    let port = api.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    let port = port.ok_or_else(|| io::Error::from(io::ErrorKind::AddrNotAvailable))?;
    let role = if place == 0 { "control" } else { "worker" };
    let (id, partitions) = ((place + 1).to_string(), PARTITIONS.to_string());
    let mut command = settings.command()?;
    command.args(["run", "--role", role, "--id", &id, "--listen", &api, "--partitions", &partitions]);
    command.args(["--peers", peers, "--data"]).arg(settings.folder.join(name));
    Ok((port, Process::new(command, &settings.folder.join(format!("{name}.log")))?))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::path::Path;

    /// Nodes that are only this shell script, with the number of each as `$0`.
    fn nodes(folder: &Path, script: &str) -> Nodes {
        let node = |number: usize| {
            let mut command = Command::new("sh");
            command.current_dir(folder).args(["-c", script, &number.to_string()]);
            let mut process = Process::new(command, &folder.join("log")).expect("a log");
            process.start().expect("a shell");
            let api = Target { number, host: HOST.to_owned(), port: 1, ..Target::default() };
            Node::new(number.to_string(), api, process)
        };
        Nodes { nodes: (0..2).map(node).collect(), links: None, shim: None, token: String::new() }
    }

    #[tokio::test]
    async fn a_node_comes_back_with_the_end_of_the_last_fault() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let nodes = nodes(folder.path(), "exec sleep 600");
        let is_dead = || nodes.nodes[1].process.lock().has_ended();
        nodes.kill(1).await;
        nodes.kill(1).await;
        nodes.revive(1).await.expect("a shell");
        assert!(is_dead(), "the other fault is not over");
        nodes.revive(1).await.expect("a shell");
        assert!(!is_dead());
    }

    #[tokio::test]
    async fn nodes_are_asked_to_end_all_at_once() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        // Each ends once the other was asked, too.
        let script = "end() {
                touch asked$0; until [ -e asked$((1 - $0)) ]; do sleep 0.01; done; touch ended$0; exit
            }
            trap end TERM; touch ready$0; while :; do sleep 0.01; done";
        let nodes = nodes(folder.path(), script);
        let both = |name: &str| (0..2).all(|number| folder.path().join(format!("{name}{number}")).exists());
        let give_up = Instant::now() + END;
        while !both("ready") && Instant::now() < give_up {
            tokio::time::sleep(LOOK).await;
        }
        nodes.terminate(&[0, 1]).await.expect("both run");
        assert!(both("ended"), "one had to be killed");
    }
}
