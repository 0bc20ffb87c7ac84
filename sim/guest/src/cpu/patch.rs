//! Finds `cpuid`, `xgetbv`, `rdpid`, `rdrand` and `rdseed` in a program's code.
//!
//! Few processors can trap the first, and none the others, so the loader overwrites one byte of each in the guest's
//! memory. The same bytes also occur inside other instructions, and in tables that assembly code keeps among its
//! functions. A match therefore counts only if it is an instruction within a long run of plausible ones.

use crate::abi::Result;
use crate::host::Blob;
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic};
use memchr::memmem;
use std::ops::Range;

/// The byte that all of these opcodes begin with,
pub(super) const ESCAPE: u8 = 0x0f;
/// and what replaces it: `push es`, which is invalid in 64-bit mode.
pub(crate) const TRAP_OPCODE: u8 = 0x06;

/// Bytes on each side of a match that are decoded. A decoder that starts anywhere falls into step within a few dozen.
const CONTEXT: u64 = 512;
/// About one in five instructions decoded from random bytes is implausible.
const CONVINCING_RUN: usize = 80;
const CHUNK: u64 = 1 << 17;

/// The offsets of the bytes to overwrite within one executable section of `blob`.
pub(crate) fn find_sites(blob: &Blob, section: Range<u64>) -> Result<Vec<u64>> {
    let mut sites = Vec::new();
    for start in section.clone().step_by(CHUNK as usize) {
        let from = start.saturating_sub(CONTEXT).max(section.start);
        let code = blob.read(from, section.end.min(start + CHUNK + CONTEXT) - from)?;
        let found = sites_in(&code).map(|at| from + at as u64);
        sites.extend(found.filter(|at| (start..start + CHUNK).contains(at)));
    }
    Ok(sites)
}

fn sites_in(code: &[u8]) -> impl Iterator<Item = usize> {
    let with_register = |at: &usize| code.get(at + 2).is_some_and(|operand| *operand >= 0xf0);
    memmem::find_iter(code, &[ESCAPE, 0xa2])
        .chain(memmem::find_iter(code, &[ESCAPE, 0x01, 0xd0]))
        .chain(memmem::find_iter(code, &[ESCAPE, 0xc7]).filter(with_register))
        .filter(|at| is_instruction(code, *at))
}

fn is_instruction(code: &[u8], at: usize) -> bool {
    use Mnemonic::{Cpuid, Rdpid, Rdrand, Rdseed, Xgetbv};
    let window = at.saturating_sub(CONTEXT as usize)..code.len().min(at + CONTEXT as usize);
    let (mut run, mut is_all_code) = (0, true);
    for instruction in Decoder::with_ip(64, &code[window.clone()], window.start as u64, DecoderOptions::NONE)
    {
        let bytes = instruction.ip() as usize..instruction.next_ip() as usize;
        if bytes.contains(&at) && !matches!(instruction.mnemonic(), Cpuid | Xgetbv | Rdpid | Rdrand | Rdseed)
        {
            return false;
        }
        if is_plausible(&instruction, code[bytes.start]) {
            run += 1;
        } else if bytes.start > at {
            return run >= CONVINCING_RUN;
        } else {
            (run, is_all_code) = (0, false);
        }
    }
    is_all_code || run >= CONVINCING_RUN
}

/// False for what neither compilers nor authors of assembly put into a program.
pub(super) fn is_plausible(instruction: &Instruction, first_byte: u8) -> bool {
    // In order: segment moves; exchanges with `eax`; flags and absolute moves; `enter`, far returns and interrupts;
    // `xlat`; conditional loops; single flags.
    let is_archaic = matches!(
        first_byte,
        0x8c | 0x8e | 0x91..=0x97 | 0x9e..=0xa3 | 0xc2 | 0xc8 | 0xca | 0xcb | 0xcd | 0xcf
        | 0xd7 | 0xe0 | 0xe1 | 0xf1 | 0xf5 | 0xf9
    );
    let is_zeros = first_byte == 0 && instruction.len() == 2;
    // `_start` ends with a `hlt`.
    let is_kernels = instruction.is_privileged() && instruction.mnemonic() != Mnemonic::Hlt;
    !(instruction.is_invalid() || is_archaic || is_zeros || is_kernels)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    /// `mov rax, rdi`, over and over.
    fn filler(count: usize) -> Vec<u8> {
        [0x48, 0x89, 0xf8].repeat(count)
    }

    #[test]
    fn an_instruction_is_found_and_an_operand_with_its_bytes_is_not() {
        let (cpuid, mov_eax, rdrand_rax) = ([0x0f, 0xa2], [0xb8, 0x0f, 0xa2, 0, 0], [0x48, 0x0f, 0xc7, 0xf0]);
        let code = [&filler(200)[..], &cpuid, &mov_eax, &rdrand_rax, &filler(200)].concat();
        assert_eq!(sites_in(&code).collect::<Vec<_>>(), [600, 608]);
    }

    #[test]
    fn a_table_of_random_numbers_is_left_alone() {
        let mut table = vec![0; 4 << 20];
        Rng::new(1, Purpose::Node).fill(&mut table);
        table
            .as_chunks_mut::<256>()
            .0
            .iter_mut()
            .for_each(|row| row[128..130].copy_from_slice(&[0x0f, 0xa2]));
        assert_eq!(sites_in(&table).count(), 0);
    }

    #[test]
    fn an_instruction_across_two_chunks_is_found_once() {
        let before = CHUNK as usize - 1;
        let code = [&vec![0x90; before][..], &[0x0f, 0xa2], &filler(500)].concat();
        assert_eq!(find_sites(&Blob::of(&code).unwrap(), 0..code.len() as u64).unwrap(), [before as u64]);
    }
}
