//! The thread whose call a [tap](crate::tap) has just heard, and how it is made to show its stack. Each way spoils its
//! program, so they are for a run whose future nobody needs.

use super::php;
use super::runtimes::{Dump, Runtime, go_module, print_in_place};
use crate::abi::{Result, fail};
use crate::files::{Description, Socket};
use crate::tasks::Thread;
use kernel::machine::MachineId;
use std::cell::{Cell, RefCell};

/// What a statement begins with when it is [garbled](garble).
pub const GARBLED: &str = "QZ";
const AN_HOUR_NS: u64 = 3_600_000_000_000;

/// What becomes of the thread.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// It stays in its call, and [`stopped`] describes it.
    Stop,
    /// Its change of a file fails with `EIO`.
    Fail,
}

/// A thread that has been stopped.
#[derive(Clone)]
pub struct Caller {
    pub machine: MachineId,
    pub pid: i32,
    /// As [`super::Thread`] has them.
    pub id: u32,
    pub pointer: u64,
    pub runtime: Option<Runtime>,
    /// Only the thread that runs a goroutine can tell which that is, so Go has been asked already.
    pub dump: Option<Dump>,
    pub go_module: Option<String>,
    /// Those of PHP, the innermost first: the file, the line and the function.
    pub frames: Vec<(String, u32, String)>,
}

thread_local! {
    static ORDER: Cell<Option<Order>> = const { Cell::new(None) };
    static KEYWORD: RefCell<Option<(MachineId, String)>> = const { RefCell::new(None) };
    static STOPPED: RefCell<Option<Caller>> = const { RefCell::new(None) };
}

/// For a tap to call while it hears.
pub fn order(order: Order) {
    ORDER.set(Some(order));
}

/// The next message with this word that a machine sends to a server gets a word in its place that no server knows.
pub fn garble(keyword: Option<(MachineId, String)>) {
    KEYWORD.set(keyword);
}

/// The thread that has obeyed [`Order::Stop`].
pub fn stopped() -> Option<Caller> {
    STOPPED.with_borrow(Clone::clone)
}

impl Thread {
    /// After a tap has heard its call.
    pub(crate) async fn obey(&self) -> Result<()> {
        match ORDER.take() {
            None => return Ok(()),
            Some(Order::Fail) => return fail(libc::EIO),
            Some(Order::Stop) => {}
        }
        let (space, pointer) = (self.space(), self.registers.borrow().fs_base);
        let runtime = kernel::outside(|| Runtime::of(&space));
        STOPPED.set(Some(Caller {
            machine: self.system.machine,
            pid: self.process.pid,
            id: self.tid().cast_unsigned(),
            pointer,
            runtime,
            dump: (runtime == Some(Runtime::Go)).then(|| print_in_place(self)),
            go_module: kernel::outside(|| go_module(&space)),
            frames: kernel::outside(|| php::frames(&space, self.memory())),
        }));
        if runtime != Some(Runtime::Go) {
            self.system.clock.sleep(AN_HOUR_NS).await;
        }
        Ok(())
    }

    /// What it sends in place of these bytes, if anything.
    pub(crate) fn garbled(&self, description: &Description, bytes: &[u8]) -> Option<Vec<u8>> {
        KEYWORD.with_borrow_mut(|wanted| {
            let (_, word) =
                wanted.as_ref().filter(|it| it.0 == self.system.machine && it.1.len() > GARBLED.len())?;
            description.downcast::<Socket>().filter(|it| !it.is_sought.get())?;
            let at = bytes.windows(word.len()).position(|it| it.eq_ignore_ascii_case(word.as_bytes()))?;
            *wanted = None;
            Some([&bytes[..at], GARBLED.as_bytes(), &bytes[at + GARBLED.len()..]].concat())
        })
    }
}
