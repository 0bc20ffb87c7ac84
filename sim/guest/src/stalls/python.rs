//! Which function of which script CPython's evaluation loop is running.
//!
//! The layouts of its objects change with every version, so they are told by their types. The loop keeps its frame in a
//! register, the frame points to a code object, and the first two strings of that are its file and its name. A wrong
//! guess costs only a stall in a less likely place, since nothing is written.

use super::owner::Owner;
use super::survey::Place;
use crate::abi::Registers;
use crate::host::Memory;
use crate::memory::Functions;
use libc::{REG_R12, REG_R13, REG_R14, REG_R15, REG_RBP, REG_RBX, REG_RIP};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The word of a frame that has its code: until Python 3.11, and after.
const CODE_WORDS: [usize; 2] = [4, 0];
/// From Python 3.11 on, this one points into the code.
const BYTECODE_WORD: usize = 7;
/// The words of a frame that have its code and its caller: in Python 3.11, after that, and before.
const LINKS: [(usize, usize); 3] = [(4, 6), (0, 1), (4, 3)];
/// How far a stack of machine code is searched for a frame, and how many callers of that are followed.
const STACK_WORDS: u64 = 4096;
const MOST_FRAMES: usize = 64;
const LONGEST_CODE: u64 = 1 << 16;
/// Where the letters of an ASCII string lie: after Python 3.11, and until then.
const LETTERS: [u64; 2] = [40, 48];
const LONGEST_PATH: usize = 512;
/// In the paths of the standard library and of installed packages.
const FOREIGN: [&str; 4] = ["/lib/python", "/lib64/python", "-packages/", "<frozen "];

pub(crate) struct Python {
    /// The addresses of these types.
    code_type: u64,
    string_type: u64,
    /// Those that survive a call. The one that had the frame last comes first.
    registers: [i32; 6],
    /// By the addresses of their code objects.
    functions: BTreeMap<u64, Rc<Place>>,
}

impl Python {
    /// For an interpreter that lies `shift` bytes from where it was linked.
    pub(crate) fn new(symbols: &Functions, shift: u64) -> Option<Self> {
        Some(Python {
            code_type: symbols.address_of("PyCode_Type")?.wrapping_add(shift),
            string_type: symbols.address_of("PyUnicode_Type")?.wrapping_add(shift),
            registers: [REG_RBX, REG_RBP, REG_R12, REG_R13, REG_R14, REG_R15],
            functions: BTreeMap::new(),
        })
    }

    /// With a number that tells the bytecode from others. Where the frame does not have that, the site stands in for
    /// it.
    pub(super) fn function(&mut self, memory: Memory, registers: &Registers) -> Option<(Rc<Place>, u64)> {
        (0..self.registers.len()).find_map(|index| {
            let frame: [u64; BYTECODE_WORD + 1] = memory.get(registers[self.registers[index]]).ok()?;
            // The lowest bits of a reference may be tags.
            let mut codes = CODE_WORDS.into_iter().map(|word| frame[word] & !7);
            let (place, code) = codes.find_map(|code| Some((self.of_code(memory, code)?, code)))?;
            self.registers.swap(0, index);
            let bytecode = Some(frame[BYTECODE_WORD]).filter(|at| at.wrapping_sub(code) < LONGEST_CODE);
            Some((place, bytecode.unwrap_or(code ^ registers[REG_RIP] << 32)))
        })
    }

    /// The innermost function of the program's own, for a thread in a system call. The loop is further up the stack by
    /// then, and has left the address of its frame somewhere on it.
    pub(crate) fn own_caller(&mut self, memory: Memory, stack: u64) -> Option<String> {
        let words = (0..STACK_WORDS).map_while(|index| memory.get::<u64>(stack + 8 * index).ok());
        let mut frames = words.filter(|word| *word > LONGEST_CODE && word.is_multiple_of(8));
        frames.find_map(|frame| LINKS.into_iter().find_map(|links| self.own_from(memory, frame, links)))
    }

    fn own_from(
        &mut self,
        memory: Memory,
        mut address: u64,
        (code, caller): (usize, usize),
    ) -> Option<String> {
        for _ in 0..MOST_FRAMES {
            let frame: [u64; BYTECODE_WORD + 1] = memory.get(address).ok()?;
            let place = self.of_code(memory, frame[code] & !7)?;
            if place.owner == Owner::Program && !place.name.starts_with('?') {
                return Some(place.name.clone());
            }
            address = frame[caller];
        }
        None
    }

    fn of_code(&mut self, memory: Memory, address: u64) -> Option<Rc<Place>> {
        if let Some(known) = self.functions.get(&address) {
            return Some(known.clone());
        }
        let is_of = |object: u64, wanted| memory.get::<[u64; 2]>(object).is_ok_and(|[_, of]| of == wanted);
        let code: [u64; 18] = is_of(address, self.code_type).then(|| memory.get(address).ok())??;
        let mut strings = code[2..].iter().filter(|word| is_of(**word, self.string_type));
        let (path, name) = (text(memory, *strings.next()?), text(memory, *strings.next()?));
        let owner =
            if FOREIGN.iter().any(|part| path.contains(part)) { Owner::Library } else { Owner::Program };
        let name = format!("{name} ({})", path.rsplit('/').next().unwrap_or_default());
        let place = Rc::new(Place { name, owner });
        self.functions.insert(address, place.clone());
        Some(place)
    }
}

/// `?` for a string that is not printable ASCII.
fn text(memory: Memory, string: u64) -> String {
    let len = memory.get::<[usize; 3]>(string).map_or(0, |[_, _, len]| len);
    let letters = LETTERS.into_iter().filter_map(|at| memory.string(string + at, LONGEST_PATH).ok());
    let mut whole =
        letters.filter(|it| it.len() == len && it.iter().all(|letter| (b' '..=b'~').contains(letter)));
    whole.next().map_or_else(|| "?".into(), |letters| String::from_utf8_lossy(&letters).into_owned())
}
