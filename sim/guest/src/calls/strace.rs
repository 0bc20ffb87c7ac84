//! System calls as text, in the manner of strace. Showing a call changes nothing in the run.

use super::by_number;
use super::table::Argument;
use crate::abi::{Result, Stop, signal_name};
use crate::files::Socket;
use crate::inspect::{self, Line};
use crate::tasks::Thread;
use kernel::net::Address;
use libc::*;
use std::future::poll_fn;
use std::pin::pin;
use syscalls::{Errno, Sysno};

const SHOWN_BYTES: u64 = 64;

fn quoted(bytes: &[u8], full_len: u64) -> String {
    format!("\"{}\"{}", bytes.escape_ascii(), if (bytes.len() as u64) < full_len { "..." } else { "" })
}

fn open_flags(flags: i32) -> String {
    macro_rules! named {
        ($($flag:ident),+) => { [$(($flag, stringify!($flag))),+] };
    }
    let known = named!(
        O_CREAT,
        O_EXCL,
        O_TRUNC,
        O_APPEND,
        O_NONBLOCK,
        O_DSYNC,
        O_SYNC,
        O_DIRECT,
        O_DIRECTORY,
        O_NOFOLLOW,
        O_CLOEXEC,
        O_PATH
    );
    let mut names = vec![["O_RDONLY", "O_WRONLY", "O_RDWR", "O_ACCMODE"][(flags & O_ACCMODE) as usize]];
    names.extend(known.iter().filter(|(flag, _)| flags & flag == *flag).map(|(_, name)| name));
    names.join("|")
}

fn address(address: &Address) -> String {
    match address {
        Address::Ip(address) => address.to_string(),
        Address::Abstract(name) => format!("@{}", name.escape_ascii()),
        other => format!("{:?}", other.path()),
    }
}

fn call_text(number: u64, arguments: &[String]) -> String {
    let name =
        Sysno::new(number as usize).map_or_else(|| format!("syscall_{number}"), |known| known.name().into());
    format!("{name}({})", arguments.join(", "))
}

fn outcome_text(outcome: &Result) -> String {
    match outcome {
        Ok(value @ ..0x1_0000_0000) => value.to_string(),
        Ok(address) => format!("{address:#x}"),
        Err(Stop::Errno(errno)) => {
            let (name, text) = Errno::new(*errno).name_and_description().unwrap_or_default();
            format!("-1 {name} ({text})")
        }
        Err(Stop::Interrupted { .. }) => "? (interrupted by a signal)".into(),
        Err(Stop::Unmodelled) => "? (not simulated)".into(),
        Err(Stop::NoReturn | Stop::Fault(_)) => "?".into(),
    }
}

fn kinds(number: u64) -> &'static [Argument] {
    by_number(number).map_or(&[Argument::Pointer; 6], |call| call.arguments)
}

impl Thread {
    pub(super) fn show_call(&self, number: u64, arguments: [u64; 6]) -> String {
        call_text(number, &self.show_arguments(number, arguments))
    }

    fn show_arguments(&self, number: u64, values: [u64; 6]) -> Vec<String> {
        let show = |(index, kind): (usize, &Argument)| {
            let shown = self.show(*kind, values[index], values.get(index + 1).copied().unwrap_or(0));
            shown.unwrap_or_else(|_| format!("{:#x}", values[index]))
        };
        kinds(number).iter().enumerate().map(show).collect()
    }

    fn show(&self, kind: Argument, value: u64, next: u64) -> Result<String> {
        let memory = self.memory();
        let list = |items: Vec<String>| format!("[{}]", items.join(", "));
        Ok(match kind {
            Argument::Int => (value as i32).to_string(),
            Argument::Size => value.cast_signed().to_string(),
            Argument::Flags => format!("{:#x}", value as u32),
            Argument::OpenFlags => open_flags(value as i32),
            Argument::Mode => format!("0{:o}", value as u32),
            Argument::Fd => self.show_descriptor(value as i32),
            Argument::Signal => signal_name(value as i32),
            _ if value == 0 => "0".into(),
            Argument::Pointer | Argument::Output => format!("{value:#x}"),
            Argument::Text => quoted(&memory.string(value, PATH_MAX as usize)?, 0),
            Argument::Texts => list(self.strings(value)?.iter().map(|text| quoted(text, 0)).collect()),
            Argument::Input => quoted(&memory.read(value, next.min(SHOWN_BYTES))?, next),
            Argument::Inputs => {
                let buffers: Vec<[u64; 2]> = memory.read(value, next.min(4))?;
                list(
                    buffers
                        .iter()
                        .map(|[at, len]| self.show(Argument::Input, *at, *len))
                        .collect::<Result<_>>()?,
                )
            }
            Argument::Address => address(&self.read_address(value, next)?),
            Argument::Timespec => {
                memory.get(value).map(|[seconds, ns]: [u64; 2]| format!("{seconds}.{ns:09}s"))?
            }
        })
    }

    fn show_descriptor(&self, fd: i32) -> String {
        let Ok(description) = self.process.file(fd) else {
            return if fd == AT_FDCWD { "AT_FDCWD".into() } else { fd.to_string() };
        };
        match description.downcast::<Socket>().map(|socket| socket.inner.local_address()) {
            Some(Address::Ip(local)) => format!("{fd}<{local}>"),
            _ => format!("{fd}<{}>", description.file.name().to_string_lossy().escape_debug()),
        }
    }

    /// Answers a call and shows it. One that waits is shown when it begins, too.
    pub(super) async fn traced(
        &self,
        number: u64,
        arguments: [u64; 6],
        listen: &dyn Fn(&Line<'_>),
    ) -> Result {
        let (mut shown, mut has_waited) = (self.show_arguments(number, arguments), false);
        let say = |shown: &[String], end: &str| {
            listen(&self.system.line(&format!("[{}] {} {end}", self.tid(), call_text(number, shown))));
        };
        let mut answer = pin!(self.answer(number, arguments));
        let outcome = poll_fn(|cx| {
            let poll = answer.as_mut().poll(cx);
            if poll.is_pending() && !std::mem::replace(&mut has_waited, true) {
                say(&shown, "<waits>");
            }
            poll
        })
        .await;
        if let Some(index) = kinds(number).iter().position(|kind| matches!(kind, Argument::Output))
            && let Ok(Ok(bytes)) =
                outcome.as_ref().map(|len| self.show(Argument::Input, arguments[index], *len))
        {
            shown[index] = bytes;
        }
        say(&shown, &format!("= {}", outcome_text(&outcome)));
        outcome
    }

    /// Shows a call that the stub has answered.
    pub(super) fn trace_answered(
        &self,
        number: u64,
        arguments: [u64; 6],
        outcome: &Result,
        listen: &dyn Fn(&Line<'_>),
    ) {
        let call = self.show_call(number, arguments);
        listen(&self.system.line(&format!("[{}] {call} = {}", self.tid(), outcome_text(outcome))));
    }

    pub(super) fn trace_signal(&self, signal: i32) {
        if let Some(listen) = inspect::call_listener() {
            listen(&self.system.line(&format!("[{}] --- {} ---", self.tid(), signal_name(signal))));
        }
    }
}
