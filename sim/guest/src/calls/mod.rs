//! Linux's system calls, each family with a table at the top of its file.
//!
//! | module | what it holds |
//! |---|---|
//! | `table`, `strace` | how a call is declared, and how it is shown |
//! | `run`, `local` | the life of a thread: run, trap, answer; calls that the stub answers |
//! | `ruts` | a thread that repeats the same calls in vain |
//! | `starts` | the start of a program: kept, and reused |
//! | `stalls` | a thread at a breakpoint |
//! | `stretch`, `parking` | the way to the next trap, with the compute limit; threads that wait in loops |
//! | `processes`, `exec`, `identity`, `machine` | processes, programs, users, and what they learn of their machine |
//! | `prctl`, `priorities` | what a process sets about itself |
//! | `signals`, `handlers`, `futex`, `time` | signals and their frames, futexes, clocks and timers |
//! | `memory` | mappings and shared memory |
//! | `descriptors`, `io`, `polling`, `sigio` | what works on any descriptor |
//! | `paths`, `changes`, `disk`, `locks`, `inotify` | the file tree |
//! | `sockets`, `addresses`, `messages`, `control`, `options` | the network |
//! | `answers` | calls to other machines, and answers that have a price |
//! | `absent` | what is answered as missing |

#[macro_use]
mod table;

mod absent;
mod addresses;
mod answers;
mod changes;
mod control;
mod descriptors;
mod disk;
mod exec;
mod futex;
mod handlers;
mod identity;
mod inotify;
mod io;
mod local;
mod locks;
mod machine;
mod memory;
mod messages;
mod options;
mod parking;
mod paths;
mod polling;
mod prctl;
mod priorities;
mod processes;
mod run;
mod ruts;
mod sigio;
mod signals;
mod sockets;
mod stalls;
mod starts;
mod strace;
mod stretch;
mod time;

pub(crate) use starts::launch_pid;
use std::sync::LazyLock;
use table::Call;

const FAMILIES: [&[Call]; 22] = [
    absent::CALLS,
    changes::CALLS,
    descriptors::CALLS,
    disk::CALLS,
    exec::CALLS,
    futex::CALLS,
    identity::CALLS,
    inotify::CALLS,
    io::CALLS,
    locks::CALLS,
    machine::CALLS,
    memory::CALLS,
    messages::CALLS,
    options::CALLS,
    paths::CALLS,
    polling::CALLS,
    prctl::CALLS,
    priorities::CALLS,
    processes::CALLS,
    signals::CALLS,
    sockets::CALLS,
    time::CALLS,
];

fn by_number(number: u64) -> Option<&'static Call> {
    static ALL: LazyLock<[Option<&Call>; 512]> = LazyLock::new(|| {
        let mut all = [None; 512];
        FAMILIES.into_iter().flatten().for_each(|call| all[call.number as usize] = Some(call));
        all
    });
    *ALL.get(number as usize)?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_call_is_declared_twice() {
        assert_eq!((0..512).filter_map(by_number).count(), FAMILIES.into_iter().flatten().count());
    }
}
