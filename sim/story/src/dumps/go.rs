//! The tracebacks of Go's runtime.

use super::frame::{Frame, Owner, number, own_frame, short, source};
use super::threads::{Entry, Process, Wait, WaitKind};

/// The directories at the top of the standard library.
const STANDARD: &str = "archive bufio bytes cmp compress container context crypto database debug embed encoding errors \
    expvar flag fmt go hash html image index internal io iter log maps math mime net os panic path plugin reflect regexp \
    runtime slices sort strconv strings sync syscall testing text time unicode unique vendor weak";
const POLL: &str = "internal/poll.runtime_pollWait(";

/// The name and the state in `goroutine 7 gp=0xc0 m=nil [select, 2 minutes]:`.
pub(super) fn header(line: &str) -> Option<(u64, &str)> {
    let (id, rest) = line.strip_prefix("goroutine ")?.split_once(' ')?;
    Some((id.parse().ok()?, rest.split_once('[')?.1.strip_suffix("]:")?))
}

fn owner(function: &str, file: &str) -> Owner {
    let top = function.split(['/', '.']).next().unwrap_or_default();
    let has_a_host = function.split_once('/').is_some_and(|(first, _)| first.contains('.'));
    if !function.contains('.') || !has_a_host && STANDARD.split_whitespace().any(|it| it == top) {
        Owner::Runtime
    } else if top != "main" && (file.contains("@v") || file.contains("/vendor/")) {
        Owner::Library
    } else {
        Owner::Program
    }
}

/// Those that begin at this line. Each has two lines.
pub(super) fn frames<'a>(lines: &[&'a str], first: usize) -> Vec<Frame<'a>> {
    let (mut frames, mut at) = (Vec::new(), first);
    while let (Some(call), Some(next)) = (lines.get(at), lines.get(at + 1)) {
        if call.starts_with("...") {
            at += 1;
            continue;
        }
        let place = next.strip_prefix([' ', '\t']).and_then(|it| it.split_whitespace().next());
        let function = call.rsplit_once('(').map(|(function, _)| function);
        let Some((function, place)) = function.zip(place).filter(|_| !call.starts_with("created by ")) else {
            break;
        };
        frames.push(Frame {
            function,
            place: short(place).to_owned(),
            source: source(place),
            owner: owner(function, place),
            line: at,
        });
        at += 2;
    }
    frames
}

/// What the descriptor waits for whose `pollDesc` lies at this address. Go gives epoll that address: as it is, or from
/// Go 1.21 on shifted, with a count in the bits that are free.
fn watched(process: &Process, address: u64) -> Option<&Wait> {
    const COUNTS: u64 = 1 << 25;
    const SHIFTS: [u32; 2] = [15, 16];
    let shifted = |data: u64| SHIFTS.into_iter().filter_map(|by| data.checked_sub(address << by)).min();
    let distance = |data: u64| if data == address { Some(0) } else { shifted(data) };
    let near = process.watched.iter().filter_map(|(data, wait)| Some((distance(*data)?, wait)));
    near.filter(|(distance, _)| *distance < COUNTS)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, wait)| wait)
}

fn kind(state: &str, frames: &[Frame<'_>]) -> WaitKind {
    let calls = |names: &[&str]| frames.iter().any(|it| names.iter().any(|name| it.function.ends_with(name)));
    if state.contains("Mutex") || calls(&["Mutex).Lock", "Mutex).RLock", "database/sql.(*DB).conn"]) {
        WaitKind::Lock
    } else if state.starts_with("run") || calls(&["net/http.(*Transport).roundTrip"]) {
        WaitKind::Reply
    } else if state == "sleep" || calls(&[".Accept", "signal_recv"]) {
        WaitKind::Idle
    } else {
        WaitKind::Other
    }
}

pub(super) fn goroutines(lines: &[&str], process: &Process) -> Vec<Entry> {
    let read = |(at, line): (usize, &&str)| {
        let (id, states) = header(line).filter(|(id, _)| *id > 0)?;
        let mut frames = frames(lines, at + 1);
        // A dump at a signal has the runtime's own frames and goroutines too.
        frames.retain(|frame| !frame.function.starts_with("runtime.") && frame.function.contains('.'));
        frames.first()?;
        let state = states.split(", ").next().unwrap_or_default();
        let polled = frames.iter().find_map(|frame| lines[frame.line].strip_prefix(POLL));
        let address = polled.and_then(|arguments| number(arguments.split([',', '?']).next()?));
        let callee = own_frame(&frames).and_then(|own| Some(frames[own.checked_sub(1)?].function));
        let wait = address.and_then(|address| watched(process, address)).cloned().unwrap_or_else(|| Wait {
            kind: kind(state, &frames),
            words: match callee {
                Some(callee) if callee.replace(['(', '*', ')'], "") != state => format!("{callee} ({state})"),
                _ => state.to_owned(),
            },
            for_ns: 0,
        });
        Some(Entry::of(format!("goroutine {id}"), wait, &frames))
    };
    lines.iter().enumerate().filter_map(read).collect()
}
