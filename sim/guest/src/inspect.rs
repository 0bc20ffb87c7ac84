//! Ways to look at the guests of a run. Call them on the simulation's thread, before programs start. None of them
//! changes the run.

use std::cell::RefCell;
use std::path::PathBuf;
use std::rc::Rc;

type Listener = Rc<dyn Fn(&Line<'_>)>;

type RecordListener = Box<dyn Fn(&[u8])>;

/// A file of every machine that keeps nothing: its lines go to [`on_record`], so no crash or full disk loses one.
/// It passes for a terminal, so that C's stdio and its kin hold no line back.
pub const RECORDS: &str = "/dev/seedstorm/sdk.jsonl";
/// Its directory. Other files in it lie on the machine's disk.
pub(crate) const OUTPUT_DIRECTORY: &str = "/dev/seedstorm";

thread_local! {
    static RECORD: RefCell<Option<RecordListener>> = const { RefCell::new(None) };
    static OUTPUT: RefCell<Vec<Listener>> = const { RefCell::new(Vec::new()) };
    static CALLS: RefCell<Option<Listener>> = const { RefCell::new(None) };
    static CORES: RefCell<Option<PathBuf>> = const { RefCell::new(None) };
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

/// Calls `listen` with each line of standard output and standard error, and with the reports of crashes.
pub fn on_output(listen: impl Fn(&Line<'_>) + 'static) {
    OUTPUT.with_borrow_mut(|listeners| listeners.push(Rc::new(listen)));
}

/// Calls `listen` with each system call and each signal, decoded in the manner of strace.
pub fn on_call(listen: impl Fn(&Line<'_>) + 'static) {
    CALLS.set(Some(Rc::new(listen)));
}

/// Calls `listen` with each line that is written to [`RECORDS`], in a task of the machine that writes it.
pub fn on_record(listen: impl Fn(&[u8]) + 'static) {
    RECORD.set(Some(Box::new(listen)));
}

pub(crate) fn record(line: &[u8]) {
    RECORD.with_borrow(|listener| listener.iter().for_each(|listen| listen(line)));
}

/// Has each program that crashes leave a core file in this directory of the host.
pub fn keep_cores(directory: PathBuf) {
    CORES.set(Some(directory));
}

pub(crate) fn output(line: &Line<'_>) {
    tracing::info!(target: "program", "{}: {}", line.machine, line.text);
    OUTPUT.with_borrow(|listeners| listeners.iter().for_each(|listen| listen(line)));
}

pub(crate) fn call_listener() -> Option<Listener> {
    CALLS.with_borrow(Clone::clone)
}

pub(crate) fn core_directory() -> Option<PathBuf> {
    CORES.with_borrow(Clone::clone)
}
