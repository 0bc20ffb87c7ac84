//! Go, the JVM and CPython, and how each is made to print the stacks of all its threads.

use super::system_of;
use crate::abi::SignalInfo;
use crate::files::Output;
use crate::memory::{Functions, Region, Space};
use crate::stalls::Python;
use crate::tasks::{Disposition, Process, Thread};
use kernel::World;
use kernel::machine::MachineId;
use libc::{O_WRONLY, PROT_EXEC, REG_RDI, REG_RIP, REG_RSP, SIGQUIT, SIGSTKFLT};
use parking_lot::Mutex;
use std::rc::Rc;
use std::sync::Arc;

const MOST_BYTES: usize = 8 << 20;
/// It prints the frames of all threads, needs no interpreter lock, and takes a null pointer for its message.
const PYTHON_DUMPS: &str = "Py_FatalError";
/// The last part of the JVM's dump begins with it.
const END_OF_JVM_DUMP: &[u8] = b"\nHeap\n";

/// A runtime that can print its stacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runtime {
    /// Go's.
    Go,
    /// HotSpot.
    Java,
    /// CPython.
    Python,
}

/// What a process prints after it was asked. Clones share it.
#[derive(Clone, Default)]
pub struct Dump(Arc<Mutex<Printed>>);

#[derive(Default)]
struct Printed {
    bytes: Vec<u8>,
    is_whole: bool,
}

/// Lives as long as the descriptors that print into a dump. Go and Python end after theirs.
struct Pen(Dump);

impl Drop for Pen {
    fn drop(&mut self) {
        self.0.0.lock().is_whole = true;
    }
}

impl Pen {
    fn write(&self, bytes: &[u8]) {
        let printed = &mut *self.0.0.lock();
        let from = printed.bytes.len().saturating_sub(END_OF_JVM_DUMP.len());
        printed.bytes.extend(bytes.iter().take(MOST_BYTES - printed.bytes.len()));
        printed.is_whole |= memchr::memmem::find(&printed.bytes[from..], END_OF_JVM_DUMP).is_some();
    }
}

impl Dump {
    /// Whether nothing more is to come.
    pub fn is_whole(&self) -> bool {
        self.0.lock().is_whole
    }

    /// So far. Secrets are not hidden in it.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.0.lock().bytes).into_owned()
    }
}

fn file_name(region: &Region) -> Option<&str> {
    region.backing.as_ref()?.name.file_name()?.to_str()
}

/// The mappings of code, with the functions of their files. Libraries other than interpreters are left out, unread.
fn programs(space: &Space) -> Vec<(Region, Arc<Functions>)> {
    let regions = space.regions();
    let code = regions.iter().filter(|region| region.protection & PROT_EXEC != 0);
    let is_wanted =
        |name: &str| !name.contains(".so") || name.contains("libpython") || name.contains("libphp");
    let wanted = code.filter(|it| file_name(it).is_some_and(is_wanted));
    let read = |it: &Region| Some((it.clone(), Functions::of(it.backing.as_ref()?.blob.as_ref()?).ok()?));
    wanted.filter_map(read).collect()
}

/// The file that has this function, and how far it lies from where it was linked.
fn program_with(space: &Space, symbol: &str) -> Option<(Arc<Functions>, u64)> {
    programs(space).into_iter().find_map(|(region, functions)| {
        let function = functions.named(symbol)?;
        let within = function.bytes.start.checked_sub(region.offset).filter(|it| *it < region.len())?;
        let shift = (region.range.start + within).wrapping_sub(function.address);
        Some((functions, shift))
    })
}

/// That of a symbol in the file that has this `function`.
pub(super) fn address_of_data(space: &Space, function: &str, symbol: &str) -> Option<u64> {
    let (functions, shift) = program_with(space, function)?;
    Some(functions.address_of(symbol)?.wrapping_add(shift))
}

fn address_of(space: &Space, function: &str) -> Option<u64> {
    address_of_data(space, function, function)
}

pub(super) fn python_of(space: &Space) -> Option<Python> {
    program_with(space, PYTHON_DUMPS).and_then(|(functions, shift)| Python::new(&functions, shift))
}

pub(super) fn go_module(space: &Space) -> Option<String> {
    programs(space).into_iter().find_map(|(_, functions)| functions.go_module.clone())
}

impl Runtime {
    pub(super) fn of(space: &Space) -> Option<Runtime> {
        if space.regions().iter().any(|region| file_name(region) == Some("libjvm.so")) {
            Some(Runtime::Java)
        } else if programs(space).iter().any(|(_, functions)| functions.all.iter().any(|it| it.is_go)) {
            Some(Runtime::Go)
        } else {
            address_of(space, PYTHON_DUMPS).map(|_| Runtime::Python)
        }
    }
}

/// Replaces all threads with one that calls this function with a null pointer, on the stack of the first.
fn call_instead(process: &Rc<Process>, symbol: &str) -> Option<()> {
    /// More than the red zone.
    const GAP: u64 = 256;
    let first = process.threads().first()?.clone();
    let (space, mut registers) = (first.space(), first.registers.borrow().clone());
    (registers[REG_RIP], registers[REG_RDI]) = (address_of(&space, symbol)?, 0);
    registers[REG_RSP] = (registers[REG_RSP].checked_sub(GAP)? & !15).checked_sub(8)?;
    let caller = Thread::new(process, process.system.next_pid().ok()?, space, Default::default());
    caller.registers.replace(registers);
    caller.become_only_thread();
    caller.start();
    Some(())
}

fn provoke(process: &Rc<Process>, thread: Option<&Thread>, runtime: Runtime, pen: Pen) -> Option<()> {
    let write = move |bytes: &[u8]| {
        pen.write(bytes);
        Ok(())
    };
    let output = process.system.describe(Output { write, is_terminal: false }, O_WRONLY);
    // A program's log may go to the other stream.
    let fd = if runtime == Runtime::Java { libc::STDOUT_FILENO } else { libc::STDERR_FILENO };
    let _replaced = process.file(fd);
    process.state().descriptors.set(fd, output, false);
    let signal = match runtime {
        // A program may catch `SIGQUIT` and `SIGABRT`. This one, from the kernel, is never passed on to it.
        Runtime::Go => SIGSTKFLT,
        Runtime::Java => SIGQUIT,
        Runtime::Python => return call_instead(process, PYTHON_DUMPS),
    };
    matches!(process.disposition(signal), Disposition::Handle(_))
        .then(|| process.signal(SignalInfo::of_kernel(signal), thread))
}

/// Has a thread of Go print the stacks as soon as its call returns, its own goroutine first.
pub(super) fn print_in_place(thread: &Thread) -> Dump {
    let dump = Dump::default();
    if provoke(&thread.process, Some(thread), Runtime::Go, Pen(dump.clone())).is_none() {
        dump.0.lock().is_whole = true;
    }
    dump
}

/// Has a process print its stacks while the simulation goes on. One of Go or of Python ends with that. Its machine is
/// resumed if it was paused.
pub fn ask(world: &World, machine: MachineId, pid: i32, runtime: Runtime) -> Dump {
    let dump = Dump::default();
    let (pen, failed) = (Pen(dump.clone()), dump.clone());
    let attempt = move || {
        let system = kernel::with_current(|world| system_of(world, machine))??;
        provoke(&system.process(pid).ok()?, None, runtime, pen)
    };
    world.resume(machine);
    // A thread is a task of the machine on which it is started.
    drop(world.spawn_on(machine, async move {
        if kernel::outside(attempt).is_none() {
            failed.0.lock().is_whole = true;
        }
    }));
    dump
}
