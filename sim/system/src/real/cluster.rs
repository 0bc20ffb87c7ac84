//! What the parts of one run share, and how they start programs.

use super::RealLoad;
use super::disks;
use super::error::RealError;
use super::history::History;
use super::host::{Host, Launch, Layout, Scratch, installations};
use super::images::Unpacked;
use super::isolation;
use super::log::Log;
use super::machines::Node;
use super::network::Network;
use crate::driver::patience::until;
use crate::driver::{Halt, Notes, Output, Spell};
use crate::driver::{last_lines, tail};
use crate::isolation::Isolation;
use crate::launcher::{Launcher, STANDARD_PATH};
use crate::placeholders::DATA;
use crate::system::{Machine, OBSERVER, Process, System, USUAL_USER};
use parking_lot::Mutex;
use seedstorm_load::shim::Shim;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::slice;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// All clients share one machine, from which the probes come, too.
pub(super) const CLIENTS_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 1);
/// The name of their log.
pub(super) const CLIENTS: &str = "clients";
const OBSERVER_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 2, 1);
/// A container has its own.
const ACCOUNTS: [&str; 2] = ["/etc/passwd", "/etc/group"];
const LONGEST_OUTPUT: u64 = 1 << 20;

/// Fields end in this order: programs before their hosts, and those before their disks.
pub(super) struct Cluster {
    pub(super) system: Arc<System>,
    /// That of the first workload, which is the load; and those of all.
    pub(super) history: Arc<History>,
    pub(super) histories: Vec<Arc<History>>,
    pub(super) notes: Arc<Mutex<Notes>>,
    /// The faults that have ended.
    pub(super) spells: Mutex<Vec<Spell>>,
    is_load_over: AtomicBool,
    /// In the order of the system's machines.
    pub(super) nodes: Vec<Node>,
    pub(super) jobs: Vec<Host>,
    pub(super) clients: Host,
    pub(super) clients_log: Log,
    /// For invariants and operations, which no fault may hit.
    pub(super) observer: Option<Host>,
    pub(super) network: Network,
    pub(super) shim: Option<Shim>,
    launcher: Launcher,
    pub(super) images: Arc<Unpacked>,
    _scratch: Scratch,
}

pub(super) fn ipv4(address: IpAddr) -> Ipv4Addr {
    match address {
        IpAddr::V4(address) => address,
        IpAddr::V6(_) => unreachable!("machines are numbered from 10.0.0.1"),
    }
}

impl Cluster {
    /// Makes the machines and their network. No program runs yet.
    pub(super) fn new(
        RealLoad { system, faults, save, images, .. }: &RealLoad,
        seed: u64,
    ) -> Result<Self, RealError> {
        let scratch = Scratch::new().map_err(RealError::Scratch)?;
        let (launcher, network) = (Launcher::new(system), Network::new(seed).map_err(RealError::Network)?);
        let shim = faults.iter().any(|fault| disks::needs_shim(&fault.action));
        let shim = shim.then(|| Shim::for_any_program(system.machines.len(), &scratch.path));
        let shim = shim.transpose().map_err(RealError::Shim)?;
        let boot = |name: &str, address, layout: Layout| {
            let host = Host::boot(name, &scratch.path, layout);
            let host = host.map_err(|source| RealError::Machine { name: name.to_owned(), source })?;
            network.connect(&host.network, address).map(|()| host).map_err(RealError::Network)
        };
        let (notes, history) =
            (Arc::<Mutex<Notes>>::default(), Arc::new(History::new(system.secrets.clone())));
        let open_log =
            |name: &str, save| Log::open(name, (system.clone(), notes.clone(), history.clone()), save);
        notes.lock().record.omissions.extend(isolation::omissions(system));
        let layout_of = |machine: &Machine| layout_of(system, (&launcher, images), machine, &scratch.path);
        let mut nodes = Vec::new();
        for (index, machine) in system.machines.iter().enumerate() {
            let mut layout = layout_of(machine)?;
            layout.shared = shim.as_ref().map(|shim| shim.directory().to_owned());
            let log = open_log(&machine.name, save.as_deref())?;
            let is_hit = |fault: &seedstorm_plan::model::Step| {
                disks::needs_shim(&fault.action)
                    && disks::candidates(system, &fault.action).any(|it| it == index)
            };
            nodes.push(Node::new(
                boot(&machine.name, ipv4(machine.host), layout)?,
                log,
                faults.iter().any(is_hit),
            ));
        }
        let job = |job: &Machine| boot(&job.name, ipv4(job.host), layout_of(job)?);
        let jobs = system.jobs.iter().map(job).collect::<Result<_, _>>()?;
        let plain = Process { directory: system.directory.clone(), ..Process::default() };
        let of = |name, process| images.beneath(process, layout(system, &launcher, name, process));
        let own_client = system.loads.iter().find_map(|load| load.client.as_ref());
        let others = system.loads.iter().skip(1).map(|_| Arc::new(history.beside()));
        let histories = [history.clone()].into_iter().chain(others).collect();
        let clients = boot("client-1", CLIENTS_ADDRESS, of("client-1", own_client.unwrap_or(&plain)))?;
        let of_operations =
            system.operations.iter().flat_map(|it| it.commands()).map(|(machine, _)| *machine);
        let observer =
            system.invariants.iter().map(|it| it.machine).chain(of_operations).any(|it| it.is_none());
        let observer =
            observer.then(|| boot(OBSERVER, OBSERVER_ADDRESS, of(OBSERVER, &plain))).transpose()?;
        Ok(Cluster {
            clients_log: open_log(CLIENTS, save.as_deref().filter(|_| own_client.is_some()))?,
            system: system.clone(),
            spells: Mutex::default(),
            is_load_over: false.into(),
            _scratch: scratch,
            notes,
            history,
            histories,
            nodes,
            jobs,
            clients,
            observer,
            network,
            shim,
            launcher,
            images: images.clone(),
        })
    }

    /// The faults end with it.
    pub(super) fn end_load(&self) {
        self.is_load_over.store(true, Ordering::Release);
    }

    pub(super) fn is_load_over(&self) -> bool {
        self.is_load_over.load(Ordering::Acquire)
    }

    /// `words` in the surroundings of `process`.
    pub(super) fn launch(&self, process: &Process, words: &[String]) -> Launch {
        let usual = [
            ("HOME", DATA),
            ("LANG", "C.UTF-8"),
            ("PYTHONUNBUFFERED", "1"),
            ("PATH", &STANDARD_PATH.join(":")),
        ];
        let usual = usual.map(|(name, value)| (name.to_owned(), OsString::from(value)));
        let of_host = self.launcher.env.iter().filter(|_| process.image.is_none());
        let of_host = of_host.map(|(name, value)| ((*name).to_owned(), value.clone()));
        let fill = |text: &String| self.notes.lock().outputs.fill(text);
        let own = process.env.iter().map(|(name, value)| (name.clone(), fill(value).into()));
        let of_image = self.images.environment(process).map(|(name, value)| (name.clone(), value.into()));
        let env = usual.into_iter().chain(of_host).chain(of_image).chain(own).collect();
        let words = self.notes.lock().outputs.fill_command(words);
        Launch {
            words,
            env,
            directory: process.directory.clone(),
            owner: process.owner(),
            is_input_open: false,
        }
    }

    /// Runs a command to its end. `None` if that does not come within `limit`.
    pub(super) async fn execute(&self, host: &Host, launch: &Launch, limit: Duration) -> Option<Output> {
        // Files, because a pipe would stay open in whatever the command leaves running.
        let run = async || {
            let (stdout, stderr) = (tempfile::tempfile()?, tempfile::tempfile()?);
            let running = host.spawn(launch, stdout.try_clone()?.into(), stderr.try_clone()?.into())?;
            until(|| running.exit().is_some()).await;
            let (exit, stdout, stderr) = (running.exit(), end_of(stdout)?, end_of(stderr)?);
            let [out, err] =
                [&stdout, &stderr].map(|bytes| tail(bytes, self.notes.lock().outputs.secrets(&self.system)));
            let lines = [&stdout, &stderr]
                .map(|bytes| last_lines(bytes, self.notes.lock().outputs.secrets(&self.system)));
            let stdout = String::from_utf8_lossy(&stdout).into_owned();
            io::Result::Ok(exit.map(|exit| Output {
                code: exit.code(),
                stdout,
                last_lines: lines.concat(),
                has_complained: !stderr.is_empty(),
                ending: format!("{exit}{out}{err}"),
            }))
        };
        let ended = tokio::time::timeout(limit, run()).await.ok()?;
        ended.map_err(|error| self.cannot_start(launch, &error)).ok()?
    }

    pub(super) fn cannot_start(&self, launch: &Launch, error: &io::Error) {
        self.notes.lock().halt(Halt::Inconclusive(format!("cannot start {}: {error}", launch.words[0])));
    }
}

fn end_of(mut file: File) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LONGEST_OUTPUT)))?;
    file.take(LONGEST_OUTPUT).read_to_end(&mut bytes).map(|_| bytes)
}

fn layout_of(
    system: &System,
    (launcher, images): (&Launcher, &Unpacked),
    machine: &Machine,
    scratch: &Path,
) -> Result<Layout, RealError> {
    let (mut layout, own) = (layout(system, launcher, &machine.name, &machine.process), &machine.isolation);
    let hostname = own.hostname.iter().map(|name| (name.clone(), machine.host));
    let first =
        own.extra_hosts.iter().cloned().chain(hostname).map(|(name, address)| format!("{address} {name}\n"));
    layout.files.insert("/etc/hosts".into(), hosts(system, &String::from_iter(first), own) + "\n");
    layout.files.extend(own.hostname.iter().map(|name| ("/etc/hostname".into(), format!("{name}\n"))));
    layout.files.extend(machine.files.clone());
    layout.copies = machine.copies.clone().into_iter().chain(machine.mounts.clone()).collect();
    let mut layout = images.beneath(&machine.process, layout);
    machine.add_volumes(&mut layout, scratch).map(|()| layout)
}

/// The lines of `/etc/hosts`, behind those that come `first`.
fn hosts(system: &System, first: &str, own: &Isolation) -> String {
    let line = |it: &Machine| {
        format!("{} {}\n", it.host, [slice::from_ref(&it.name), &it.aliases].concat().join(" "))
    };
    let near = system.machines.iter().chain(&system.jobs).filter(|it| it.isolation.is_near(own));
    let hosts = String::from_iter(near.map(line));
    format!("127.0.0.1 localhost\n{first}{hosts}{CLIENTS_ADDRESS} client-1\n{OBSERVER_ADDRESS} {OBSERVER}")
}

/// What every host has: the names of the others, its user, and the programs that the file names.
fn layout(system: &System, launcher: &Launcher, name: &str, process: &Process) -> Layout {
    let [user, group] = process.owner().map(|id| if id == 0 { USUAL_USER } else { id });
    let files = [
        ("/etc/hosts", hosts(system, "", &Isolation::default())),
        ("/etc/host.conf", "multi on".to_owned()),
        ("/etc/hostname", name.to_owned()),
        ("/etc/resolv.conf", "nameserver 127.0.0.1".to_owned()),
        (
            "/etc/nsswitch.conf",
            "passwd: files\ngroup: files\nhosts: files\nservices: files\nprotocols: files".into(),
        ),
        (
            "/etc/passwd",
            format!(
                "root:x:0:0::/data:/bin/sh\nguest:x:{user}:{group}::/data:/bin/sh\nnobody:x:65534:65534::/:/bin/false"
            ),
        ),
        ("/etc/group", format!("root:x:0:\nguest:x:{group}:\nnogroup:x:65534:")),
    ];
    let is_own = |path: &str| ACCOUNTS.contains(&path) && process.container.is_some();
    let files: BTreeMap<PathBuf, String> = files
        .into_iter()
        .filter(|(path, _)| !is_own(path))
        .map(|(path, text)| (path.into(), text + "\n"))
        .collect();
    let searched = launcher.env.iter().map(|(_, value)| value.clone());
    let own =
        ["PATH", "LD_LIBRARY_PATH"].into_iter().filter_map(|name| process.env.get(name).map(Into::into));
    let searched = searched.chain(own).flat_map(|list| Vec::from_iter(std::env::split_paths(&list)));
    let words = system.commands().into_iter().flatten().flat_map(|word| {
        let parts = word.split([' ', '"', '\'']).chain([&**word]).map(str::to_owned);
        parts.chain(shlex::split(word).unwrap_or_default())
    });
    let named = words.filter(|word| word.contains('/')).map(|word| process.directory.join(word));
    let named = named.filter(|path| path.is_file() && !path.starts_with(Path::new(DATA)));
    // One such as `../app` is the host's. One such as `/var/lib/app` is the machine's own.
    let working = Some(process.directory.clone()).filter(|path| path.starts_with(&system.directory));
    let programs = Vec::from_iter(searched.filter(|path| path.is_absolute()).chain(named));
    let of_host =
        programs.iter().flat_map(|path| installations(path)).chain(programs.iter().cloned()).chain(working);
    // The file may hand the binary on in a variable or a script, so that no command names it.
    let of_host = of_host.chain(launcher.places.binary.clone()).filter(|_| process.image.is_none());
    Layout {
        shown: of_host.chain([system.directory.clone()]).collect(),
        image: process.image.clone(),
        directory: process.directory.clone(),
        files,
        ..Layout::default()
    }
}
