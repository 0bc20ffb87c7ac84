//! The stack of PHP 7.3 and later, read from its memory. PHP cannot be asked for it, and applications rarely print it.
//!
//! The layouts are those of `Zend/zend_globals.h`, `zend_compile.h` and `zend_types.h`. Fields that move from version to
//! version are told by their neighbours. A build for threads has no such global, and gives no frames.

use super::runtimes::address_of_data;
use crate::host::Memory;
use crate::memory::Space;

/// The words of `executor_globals` among which `vm_stack_page_size` lies. The current frame follows it.
const GLOBALS: std::ops::Range<usize> = 50..80;
const PAGE_SIZES: std::ops::RangeInclusive<u64> = 1 << 14..=1 << 24;
/// Words of `zend_execute_data`.
const OPLINE: usize = 0;
const FUNCTION: usize = 3;
const CALLER: usize = 6;
/// Words of `zend_op_array`. Its file is among the later ones, and its first and last line follow that.
const NAME: usize = 1;
const CLASS: usize = 2;
const LATER: usize = 8;
const USER_FUNCTION: u8 = 2;
const STRING: u64 = 6;
/// The offset of `zend_op.lineno`.
const LINE: u64 = 24;
const MOST_FRAMES: usize = 200;
const LONGEST_TEXT: u64 = 1024;

/// A `zend_string`.
fn text(memory: Memory, address: u64) -> Option<String> {
    let [head, _, len]: [u64; 3] = memory.get(address).ok()?;
    (head >> 32 & 0xf == STRING && len <= LONGEST_TEXT).then_some(())?;
    String::from_utf8(memory.read(address + 24, len).ok()?).ok()
}

/// `None` for a function of an extension.
fn frame(memory: Memory, data: &[u64; CALLER + 1]) -> Option<(String, u32, String)> {
    (memory.get::<u8>(data[FUNCTION]).ok()? == USER_FUNCTION).then_some(())?;
    let word = |index: usize| memory.get::<u64>(data[FUNCTION] + 8 * index as u64).unwrap_or(0);
    let line: u32 = memory.get(data[OPLINE].checked_add(LINE)?).ok()?;
    let file = (LATER..3 * LATER).find_map(|index| {
        let lines = word(index + 1);
        let has_the_line = (lines as u32..=(lines >> 32) as u32).contains(&line);
        text(memory, word(index)).filter(|it| has_the_line && it.starts_with('/') && !it.starts_with("/*"))
    })?;
    let class = memory.get::<[u64; 2]>(word(CLASS)).ok().and_then(|[_, name]| text(memory, name));
    let name = text(memory, word(NAME)).unwrap_or_default();
    Some((file, line, class.filter(|_| !name.is_empty()).map_or(name.clone(), |it| format!("{it}::{name}"))))
}

/// The innermost first. There are none in any other program.
pub(super) fn frames(space: &Space, memory: Memory) -> Vec<(String, u32, String)> {
    let globals = address_of_data(space, "zend_execute", "executor_globals");
    let words: Vec<u64> = globals.and_then(|it| memory.read(it, GLOBALS.end as u64).ok()).unwrap_or_default();
    let chain = |first: u64| {
        let read = |address: u64| memory.get::<[u64; CALLER + 1]>(address).ok();
        let all = std::iter::successors(read(first), |it| read(it[CALLER])).take(MOST_FRAMES);
        Vec::from_iter(all.filter_map(|it| frame(memory, &it)))
    };
    let pairs = words.get(GLOBALS).unwrap_or_default().windows(2);
    let firsts = pairs.filter(|it| it[0].is_power_of_two() && PAGE_SIZES.contains(&it[0]));
    firsts.map(|it| chain(it[1])).find(|it| !it.is_empty()).unwrap_or_default()
}
