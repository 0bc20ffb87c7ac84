//! The tracebacks of CPython: of an exception, and of all threads at a fatal error.

use super::frame::{Frame, Owner, number, short};
use super::threads::{Entry, Process, Wait, WaitKind};

const RUNTIME: [&str; 3] = ["/lib/python", "/lib64/python", "<frozen "];

/// `File "/app/main.py", line 7, in serve`. That of a fatal error lacks the second comma.
pub(super) fn frame(text: &str, line: usize) -> Option<Frame<'_>> {
    let (file, rest) = text.trim_start().strip_prefix("File \"")?.rsplit_once("\", line ")?;
    let (number, function) = rest.split_once(" in ").unwrap_or((rest, "<module>"));
    let owner = match () {
        () if file.contains("-packages/") => Owner::Library,
        () if RUNTIME.iter().any(|part| file.contains(part)) => Owner::Runtime,
        () => Owner::Program,
    };
    let number = number.trim_end_matches(',');
    let source = number.parse().ok().map(|number| (file, number));
    Some(Frame { function, place: format!("{}:{number}", short(file)), source, owner, line })
}

/// Those that begin at this line, where each has only one.
pub(super) fn frames<'a>(lines: &[&'a str], first: usize) -> Vec<Frame<'a>> {
    lines.iter().enumerate().skip(first).map_while(|(at, line)| frame(line, at)).collect()
}

/// The `pthread_t` in `Thread 0x00007f3 (most recent call first):`.
pub(super) fn header(line: &str) -> Option<u64> {
    let rest = line.strip_prefix("Thread ").or_else(|| line.strip_prefix("Current thread "))?;
    number(rest.strip_suffix("(most recent call first):")?.split(' ').next()?)
}

/// All of Python's locks, conditions and queues are semaphores, of which the kernel sees only a futex. The functions
/// of `threading.py` tell the others from a plain lock, which has no frame.
fn refined(native: &Wait, innermost: &Frame<'_>) -> Wait {
    match native.kind {
        WaitKind::Other if innermost.place.contains("threading.py:") => {
            Wait { words: format!("{} of threading", innermost.function), ..native.clone() }
        }
        WaitKind::Other if native.words == Wait::FUTEX && innermost.owner == Owner::Program => {
            Wait { kind: WaitKind::Lock, ..native.clone() }
        }
        _ => native.clone(),
    }
}

pub(super) fn threads(lines: &[&str], process: &Process) -> Vec<Entry> {
    let read = |(at, line): (usize, &&str)| {
        let pointer = header(line)?;
        let (native, frames) =
            (process.threads.iter().find(|it| it.pointer == pointer)?, frames(lines, at + 1));
        Some(Entry::of(native.title(), refined(&native.wait, frames.first()?), &frames))
    };
    lines.iter().enumerate().filter_map(read).collect()
}
