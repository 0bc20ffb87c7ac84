//! Ways to look at the guests of a run. Call them on the simulation's thread, before programs start. None of them
//! changes the run.

use kernel::task::release_counter;
use seedstorm_template::secrets::Secrets;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

type Listener = Rc<dyn Fn(&Line<'_>)>;

type EndListener = Box<dyn Fn(End<'_>)>;
type RecordListener = Box<dyn Fn(&[u8])>;

/// A file of every machine that keeps nothing: its lines go to [`on_record`], so no crash or full disk loses one.
/// It passes for a terminal, so that C's stdio and its kin hold no line back.
pub const RECORDS: &str = "/dev/seedstorm/sdk.jsonl";
/// Its directory. Other files in it lie on the machine's disk.
pub(crate) const OUTPUT_DIRECTORY: &str = "/dev/seedstorm";

thread_local! {
    static RECORD: RefCell<Option<RecordListener>> = const { RefCell::new(None) };
    static ENDS: RefCell<Option<EndListener>> = const { RefCell::new(None) };
    static OUTPUT: RefCell<Vec<Listener>> = const { RefCell::new(Vec::new()) };
    static CALLS: RefCell<Option<Listener>> = const { RefCell::new(None) };
    static CORES: RefCell<Option<PathBuf>> = const { RefCell::new(None) };
    static SECRETS: RefCell<Secrets> = RefCell::default();
    static METERS: RefCell<BTreeMap<String, Rc<Meter>>> = const { RefCell::new(BTreeMap::new()) };
}

/// A line about a program. `Display` shows it with its time and its machine.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Line<'a> {
    /// Simulated nanoseconds since the start of the run.
    pub at_ns: u64,
    /// The name of the machine.
    pub machine: &'a str,
    /// Without control characters.
    pub text: &'a str,
}

impl std::fmt::Display for Line<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:11.6} {} {}", self.at_ns as f64 / 1e9, self.machine, self.text)
    }
}

/// What the programs of a machine have used, in all its lives together.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Usage {
    /// The name of the machine.
    pub machine: String,
    /// Its system calls. The seed alone decides their number.
    pub calls: u64,
    /// An estimate of the host's CPU time for its code and its calls. It varies, so no run may depend on it.
    pub cpu: Duration,
}

/// The counts behind a [`Usage`].
#[derive(Default)]
pub(crate) struct Meter {
    pub(crate) calls: Cell<u64>,
    /// Of the real processes, in whole ticks.
    pub(crate) cpu: Cell<Duration>,
}

pub(crate) fn meter(machine: &str) -> Rc<Meter> {
    METERS.with_borrow_mut(|meters| meters.entry(machine.into()).or_default().clone())
}

/// What each machine that has run a program has used so far, in the order of their names. Call it at any time.
pub fn usage() -> Vec<Usage> {
    /// The harness's part of a typical call. Timing each would add to it.
    const CALL_NS: u64 = 4_000;
    let read = |(machine, meter): (&String, &Rc<Meter>)| Usage {
        machine: machine.clone(),
        calls: meter.calls.get(),
        cpu: meter.cpu.get() + Duration::from_nanos(meter.calls.get() * CALL_NS),
    };
    let all = METERS.try_with(|meters| Some(meters.try_borrow().ok()?.iter().map(read).collect()));
    all.ok().flatten().unwrap_or_default()
}

/// Calls `listen` with each line of standard output and standard error, and with the reports of crashes.
pub fn on_output(listen: impl Fn(&Line<'_>) + 'static) {
    OUTPUT.with_borrow_mut(|listeners| listeners.push(Rc::new(listen)));
}

/// Calls `listen` with each system call and each signal, decoded in the manner of strace. It does not hear again what
/// the listener of an earlier [attempt](crate::spins) has heard.
pub fn on_call(listen: impl Fn(&Line<'_>) + 'static) {
    CALLS.set(Some(Rc::new(move |line: &Line<'_>| crate::spins::once(|| listen(line)))));
}

/// Calls `listen` with each line that is written to [`RECORDS`], in a task of the machine that writes it.
pub fn on_record(listen: impl Fn(&[u8]) + 'static) {
    RECORD.set(Some(Box::new(listen)));
}

/// A process that has ended abnormally.
#[doc(hidden)]
#[non_exhaustive]
pub struct End<'a> {
    pub machine: &'a str,
    pub program: String,
    pub started_ns: u64,
    #[cfg(supported)]
    pub exit: &'a crate::Exit,
    /// Another process has started it, and not the scenario.
    pub is_child: bool,
    /// Its machine's disk has answered some program with an error.
    pub has_met_a_disk_error: bool,
}

/// Calls `listen` with each such process, but for those of probes.
#[doc(hidden)]
pub fn on_end(listen: impl Fn(End<'_>) + 'static) {
    ENDS.set(Some(Box::new(listen)));
}

pub(crate) fn ended(end: End<'_>) {
    release_counter();
    ENDS.with_borrow(|listener| listener.as_ref().map(|listen| listen(end)));
}

pub(crate) fn record(line: &[u8]) {
    release_counter();
    RECORD.with_borrow(|listener| listener.iter().for_each(|listen| listen(line)));
}

/// As [`Command::secret`](crate::Command::secret) for all programs of the run, also for those that run already. Call it
/// at any time, for a secret that is made up during the run.
pub fn hide(secret: &str) {
    SECRETS.with_borrow_mut(|secrets| secrets.insert(secret));
    crate::masking::note(secret);
}

pub(crate) fn without_secrets(line: String) -> String {
    let hide = |secrets: &RefCell<Secrets>| {
        let secrets = secrets.borrow();
        secrets.all().next().map(|_| secrets.hide(&line))
    };
    SECRETS.try_with(hide).ok().flatten().unwrap_or(line)
}

/// Has each program that crashes leave a core file in this directory of the host.
pub fn keep_cores(directory: PathBuf) {
    CORES.set(Some(directory));
}

pub(crate) fn output(line: &Line<'_>) {
    release_counter();
    tracing::info!(target: "program", "{}: {}", line.machine, line.text);
    OUTPUT.with_borrow(|listeners| listeners.iter().for_each(|listen| listen(line)));
}

pub(crate) fn call_listener() -> Option<Listener> {
    CALLS.with_borrow(Clone::clone).inspect(|_| release_counter())
}

pub(crate) fn core_directory() -> Option<PathBuf> {
    CORES.with_borrow(Clone::clone)
}
