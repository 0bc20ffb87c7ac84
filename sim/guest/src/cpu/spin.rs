//! Proves that a thread waits in a loop without a system call, so that it can be parked.
//!
//! The thread is interrupted at a moment of real time, which must leave no trace. So it is stepped until its registers
//! and all memory that it touches come round unchanged, and is then left in the least state of that cycle. That state
//! is the same however often it went round before.

use super::{address_part, decode, fetch};
use crate::abi::{PAGE, Registers, Result, SignalInfo, Stop};
use crate::host::{Clocks, HostProcess, Memory};
use iced_x86::{InstructionInfoFactory, Mnemonic, OpAccess};
use libc::{REG_EFL, REG_RIP};
use std::collections::BTreeSet;

const TRAP_FLAG: u64 = 1 << 8;
/// The part of the extended state that says which registers the processor believes to be unused.
const XSAVE_HEADER: std::ops::Range<usize> = 512..576;

pub(crate) enum Probe {
    /// Nothing was proved: let it run on.
    Computes,
    /// It ran into a fault.
    Trapped(SignalInfo),
    Spins(Spin),
}

/// The memory that a spinning thread watches.
pub(crate) struct Spin {
    places: Places,
    contents: Vec<u8>,
}

impl Spin {
    pub(crate) fn has_changed(&self, memory: Memory) -> bool {
        contents(&self.places, memory) != self.contents
    }
}

/// Addresses with their lengths.
type Places = BTreeSet<(u64, u64)>;

fn contents(places: &Places, memory: Memory) -> Vec<u8> {
    let (places, mut all) = (Vec::from_iter(places.iter().copied()), Vec::new());
    // A page is readable as a whole or not at all, so one read serves all places that lie within it.
    let page_of = |&(address, len): &(u64, u64)| (address % PAGE + len <= PAGE).then_some(address / PAGE);
    for group in places.chunk_by(|one, next| page_of(one).is_some() && page_of(one) == page_of(next)) {
        let start = group[0].0;
        let span = group.iter().map(|(address, len)| address - start + len).max().unwrap_or(0);
        if let Ok(bytes) = memory.read::<u8>(start, span) {
            all.extend(
                group.iter().flat_map(|(address, len)| &bytes[(address - start) as usize..][..*len as usize]),
            );
        }
    }
    all
}

/// Looks for a cycle of about `steps` instructions at most.
pub(crate) fn probe(
    host: &HostProcess,
    registers: &mut Registers,
    clocks: &mut Clocks,
    steps: u64,
) -> Result<Probe> {
    let mut stepper =
        Stepper { host, registers, clocks, places: Places::new(), info: InstructionInfoFactory::new() };
    stepper.find_cycle(steps).map(Probe::Spins).or_else(|early| early)
}

/// The error is how a probe ends without a spin.
type Step<T> = std::result::Result<T, Result<Probe>>;

struct Stepper<'a> {
    host: &'a HostProcess,
    registers: &'a mut Registers,
    clocks: &'a mut Clocks,
    places: Places,
    info: InstructionInfoFactory,
}

impl Stepper<'_> {
    fn find_cycle(&mut self, steps: u64) -> Step<Spin> {
        // Registers alone are cheap to compare, and rule out nearly everything that computes.
        let first = self.registers.general;
        self.step_until(steps, |stepper| stepper.registers.general == first)?;
        let (first, known) = (self.state(), self.places.len());
        let mut least = first.clone();
        self.step_until(steps, |stepper| {
            // States are ordered by their general registers first.
            if stepper.registers.general > least.0 && stepper.registers.general != first.0 {
                return false;
            }
            let state = stepper.state();
            let is_back = state == first;
            least = state.min(std::mem::take(&mut least));
            is_back
        })?;
        if self.places.len() != known {
            return Err(Ok(Probe::Computes));
        }
        self.step_until(steps, |stepper| stepper.registers.general == least.0 && stepper.state() == least)?;
        Ok(Spin {
            contents: contents(&self.places, self.host.memory()),
            places: std::mem::take(&mut self.places),
        })
    }

    fn state(&self) -> ([u64; 18], Vec<u8>, Vec<u8>) {
        let mut extended = self.registers.extended.clone();
        extended[XSAVE_HEADER].fill(0);
        (self.registers.general, contents(&self.places, self.host.memory()), extended)
    }

    fn step_until(&mut self, steps: u64, mut is_there: impl FnMut(&Self) -> bool) -> Step<()> {
        for _ in 0..steps {
            self.step()?;
            if is_there(self) {
                return Ok(());
            }
        }
        Err(Ok(Probe::Computes))
    }

    fn step(&mut self) -> Step<()> {
        self.note_operands().ok_or(Ok(Probe::Computes))?;
        loop {
            self.registers[REG_EFL] |= TRAP_FLAG;
            let signal = self.host.run(self.registers, self.clocks).map_err(Err::<Probe, Stop>)?;
            self.registers[REG_EFL] &= !TRAP_FLAG;
            match (signal.number, signal.code) {
                // Linux delivers a step's trap first, so the instruction has not run.
                (libc::SIGPROF, _) => {}
                (libc::SIGTRAP, libc::TRAP_TRACE) => return Ok(()),
                _ => return Err(Ok(Probe::Trapped(signal))),
            }
        }
    }

    /// `None` if the next instruction would see the trap flag, or touches memory that cannot be told beforehand.
    fn note_operands(&mut self) -> Option<()> {
        use Mnemonic::{INVALID, Int, Popf, Popfq, Pushf, Pushfq, Syscall};
        let address = self.registers[REG_RIP];
        let instruction = decode(&fetch(self.host.memory(), address), address);
        if matches!(instruction.mnemonic(), INVALID | Syscall | Int | Pushf | Pushfq | Popf | Popfq) {
            return None;
        }
        // A JIT compiler may end the loop by rewriting it.
        self.places.insert((address, instruction.len() as u64));
        for used in self.info.info(&instruction).used_memory() {
            if used.access() != OpAccess::NoMemAccess {
                let address =
                    used.virtual_address(0, |register, _, _| address_part(self.registers, register))?;
                self.places.insert((address, Some(used.memory_size().size() as u64).filter(|len| *len > 0)?));
            }
        }
        Some(())
    }
}
