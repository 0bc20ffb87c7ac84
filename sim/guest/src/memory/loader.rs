//! What Linux's `execve` does to an address space: segments, interpreter, vDSO, stack and auxiliary vector.

use super::elf::{Elf, Segment};
use super::{Backing, Marks, Region, Space};
use crate::abi::{PAGE, Record, Registers, Result, page_ceil, page_floor};
use crate::host::STUB_BASE;
use libc::*;
use std::rc::Rc;

pub(crate) const STACK_TOP: u64 = 0x6eff_0000_0000;
pub(crate) const STACK_BYTES: u64 = 8 << 20;
pub(super) const VDSO: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/vdso"));
const VDSO_BASE: u64 = STACK_TOP + (1 << 20);
const PROGRAM_BASE: u64 = 0x5555_0000_0000;
const INTERPRETER_BASE: u64 = 0x6e00_0000_0000;
/// Interrupts are enabled; bit 1 is always set.
const INITIAL_FLAGS: u64 = 0x202;

pub(crate) struct Executable {
    pub(crate) file: Rc<Backing>,
    pub(crate) elf: Elf,
}

/// All that a program starts with.
pub(crate) struct Start {
    pub(crate) program: Executable,
    pub(crate) interpreter: Option<Executable>,
    /// As it was given to `execve`.
    pub(crate) path: Vec<u8>,
    pub(crate) arguments: Vec<Vec<u8>>,
    pub(crate) environment: Vec<Vec<u8>>,
    pub(crate) owner: [u32; 2],
    pub(crate) random: [u8; 16],
}

/// Empties `space` and puts a program into it. Gives the registers of its first thread, and its auxiliary vector.
pub(crate) fn load(space: &Space, start: &Start) -> Result<(Registers, Vec<u8>)> {
    space.unmap(0, STUB_BASE)?;
    space.locks_new.set(false);
    let (elf, base) = (&start.program.elf, map(space, &start.program, PROGRAM_BASE)?);
    space.begin_heap(page_ceil(base + elf.end()));
    let (first, interpreter_base) = match &start.interpreter {
        Some(interpreter) => (&interpreter.elf, Some(map(space, interpreter, INTERPRETER_BASE)?)),
        None => (elf, None),
    };
    map_named(space, "[vdso]", VDSO_BASE, VDSO.len() as u64, 0)?;
    space.fill(VDSO_BASE, VDSO)?;
    space.protect(VDSO_BASE, VDSO.len() as u64, PROT_READ | PROT_EXEC)?;
    map_named(
        space,
        "[stack]",
        STACK_TOP - STACK_BYTES,
        STACK_BYTES,
        if elf.has_executable_stack { PROT_EXEC } else { 0 },
    )?;

    let ((headers, header_count), [uid, gid]) = (elf.headers(), start.owner.map(u64::from));
    let auxiliary = vec![
        [AT_SYSINFO_EHDR, VDSO_BASE],
        [AT_MINSIGSTKSZ, MINSIGSTKSZ as u64],
        [AT_PAGESZ, PAGE],
        [AT_CLKTCK, 100],
        [AT_PHDR, base + headers],
        [AT_PHENT, size_of::<Elf64_Phdr>() as u64],
        [AT_PHNUM, header_count],
        [AT_BASE, interpreter_base.unwrap_or(0)],
        [AT_ENTRY, base.wrapping_add(elf.entry())],
        [AT_UID, uid],
        [AT_EUID, uid],
        [AT_GID, gid],
        [AT_EGID, gid],
        [AT_SECURE, 0],
    ];
    let mut registers = Registers { extended: space.host.pristine_state(), ..Registers::default() };
    let (stack_pointer, auxiliary) = fill_stack(space, start, auxiliary)?;
    registers[REG_RIP] = interpreter_base.unwrap_or(base).wrapping_add(first.entry());
    (registers[REG_RSP], registers[REG_EFL]) = (stack_pointer, INITIAL_FLAGS);
    Ok((registers, auxiliary))
}

fn map_named(space: &Space, name: &str, address: u64, len: u64, more_rights: i32) -> Result {
    let backing = Some(Rc::new(Backing { name: name.into(), ..Backing::default() }));
    let (range, protection) = (space.place(address, len, MAP_FIXED)?, PROT_READ | PROT_WRITE | more_rights);
    let marks = Marks { grows_down: range.end == STACK_TOP, ..Marks::default() };
    space.map(Region { range, protection, backing, marks, ..Region::default() })
}

/// Gives by how much it was moved.
fn map(space: &Space, Executable { file, elf }: &Executable, base: u64) -> Result {
    let base = if elf.is_relocatable() { base } else { 0 };
    for &Segment { address, offset, file_len, len, protection } in &elf.segments {
        let (mut next, file_end, end) =
            (page_floor(base + address), base + address + file_len, base + address + len);
        let region = |from: u64, to: u64| -> Result<Region> {
            Ok(Region { range: space.place(from, to - from, MAP_FIXED)?, protection, ..Region::default() })
        };
        if file_len > 0 {
            let (backing, offset) = (Some(file.clone()), page_floor(offset));
            space.map(Region { backing, offset, ..region(next, file_end)? })?;
            next = page_ceil(file_end);
            if end > file_end && protection & PROT_WRITE != 0 {
                space.fill(file_end, &vec![0; (next - file_end) as usize])?;
            }
        }
        if end > next {
            space.map(region(next, end)?)?;
        }
    }
    Ok(base)
}

/// Gives the stack pointer and the whole auxiliary vector.
fn fill_stack(space: &Space, start: &Start, mut auxiliary: Vec<[u64; 2]>) -> Result<(u64, Vec<u8>)> {
    // Arguments and environment lie back to back, as programs that rewrite their title expect.
    let listed = start.arguments.iter().chain(&start.environment).map(Vec::as_slice);
    let texts: Vec<&[u8]> = [&start.random[..], b"x86_64", &start.path].into_iter().chain(listed).collect();
    let block = Record(texts.join(&0)).and(0u64).aligned(16).0;
    let block_start = STACK_TOP - block.len() as u64;
    let mut addresses = texts
        .iter()
        .scan(block_start, |next, text| Some(std::mem::replace(next, *next + text.len() as u64 + 1)));
    auxiliary.extend(
        [AT_RANDOM, AT_PLATFORM, AT_EXECFN].into_iter().zip(addresses.by_ref()).map(<[u64; 2]>::from),
    );
    auxiliary.push([AT_NULL, 0]);

    let mut pointers = vec![start.arguments.len() as u64];
    pointers.extend(addresses.by_ref().take(start.arguments.len()).chain([0]));
    pointers.extend(addresses.chain([0]));
    let auxiliary = bytemuck::cast_slice(&auxiliary).to_vec();
    let stack =
        Record::default().bytes(bytemuck::cast_slice(&pointers)).bytes(&auxiliary).aligned(16).bytes(&block);
    let stack_pointer = STACK_TOP - stack.0.len() as u64;
    space.fill(stack_pointer, &stack.0)?;
    Ok((stack_pointer, auxiliary))
}
