//! Faults by state: something happens at the moment at which a program writes, syncs, renames, logs or sends.

use kernel::machine::MachineId;
use seedstorm_plan::model::{self, CallSite};
use std::cell::{Cell, LazyCell, RefCell};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;
use wildmatch::WildMatch;

thread_local! {
    static ARMED: RefCell<Vec<Armed>> = const { RefCell::new(Vec::new()) };
    static HAS_FIRED: Cell<bool> = const { Cell::new(false) };
    /// The machine whose call the triggers are looking at.
    static CALLER: Cell<Option<MachineId>> = const { Cell::new(None) };
    static PAUSE: Cell<Option<Duration>> = const { Cell::new(None) };
}

/// What a program does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deed {
    Write,
    Sync,
    Rename,
    /// Any other change of the disk. In a trigger: any change at all.
    Change,
    Log,
    Message,
    /// Any of those, by the name of its call site.
    Site,
    /// A change of the disk that is about to be made, by the same name.
    BeforeSite,
}

/// A moment in the life of a machine's programs: just after a system call has had its effect, and before the program
/// learns of it.
///
/// A pattern must match a whole absolute path. `*` stands for any text, slashes included, and `?` for one character.
#[derive(Clone, Debug)]
pub struct Trigger {
    deed: Deed,
    pattern: String,
    /// What the pattern names, if it waits at a call site.
    site: Option<CallSite>,
    nth: u64,
}

struct Armed {
    machine: MachineId,
    trigger: Trigger,
    /// Gives false when it wants no further calls.
    act: Box<dyn FnMut(&str) -> bool>,
}

impl Trigger {
    fn new(deed: Deed, pattern: &str) -> Self {
        Trigger { deed, pattern: pattern.to_owned(), site: None, nth: 1 }
    }

    /// A write to a file.
    pub fn write(pattern: &str) -> Self {
        Trigger::new(Deed::Write, pattern)
    }

    /// A sync of a file or a directory.
    pub fn sync(pattern: &str) -> Self {
        Trigger::new(Deed::Sync, pattern)
    }

    /// A rename from or to a path.
    pub fn rename(pattern: &str) -> Self {
        Trigger::new(Deed::Rename, pattern)
    }

    /// Any of these, or another change of the disk: a creation, a removal, a new length or mode.
    pub fn change(pattern: &str) -> Self {
        Trigger::new(Deed::Change, pattern)
    }

    /// A line of standard output or standard error that contains `text`.
    pub fn log(text: &str) -> Self {
        Trigger::new(Deed::Log, text)
    }

    /// A send on a TCP or UDP socket.
    pub fn message() -> Self {
        Trigger::new(Deed::Message, "")
    }

    /// A call at the site of this name. Without the brackets at its end, the name stands for any stack.
    pub fn site(name: &str) -> Self {
        Trigger { site: name.parse().ok(), ..Trigger::new(Deed::Site, name) }
    }

    /// The moment before a change of the disk at that site has its effect.
    pub fn before_site(name: &str) -> Self {
        Trigger { site: name.parse().ok(), ..Trigger::new(Deed::BeforeSite, name) }
    }

    /// The `nth` such moment, counted from 1 and across restarts.
    #[must_use]
    pub fn nth(self, nth: u64) -> Self {
        Trigger { nth, ..self }
    }

    /// Calls `act` at that moment on `machine`, with words for what happened, and at each later such moment for as long
    /// as it returns true. The program stands still meanwhile.
    pub fn arm(self, machine: MachineId, act: impl FnMut(&str) -> bool + 'static) {
        ARMED.with_borrow_mut(|armed| armed.push(Armed { machine, trigger: self, act: Box::new(act) }));
    }

    fn is_about(&self, deed: Deed) -> bool {
        self.deed == deed
            || self.deed == Deed::Change && matches!(deed, Deed::Write | Deed::Sync | Deed::Rename)
    }

    fn matches(&self, subject: &str) -> bool {
        match self.deed {
            Deed::Log | Deed::Message => subject.contains(&self.pattern),
            _ => WildMatch::new(&self.pattern).matches(subject),
        }
    }
}

/// Without its count, which may differ from seed to seed.
impl fmt::Display for Trigger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.deed {
            Deed::Message => f.write_str("a message"),
            Deed::Log => write!(f, "a line with {:?}", self.pattern),
            Deed::Site | Deed::BeforeSite => write!(f, "the call site {:?}", self.pattern),
            deed => write!(f, "a {deed} of {:?}", self.pattern),
        }
    }
}

impl Deed {
    pub(crate) fn on_disk(self) -> model::Deed {
        match self {
            Deed::Write => model::Deed::Write,
            Deed::Sync => model::Deed::Sync,
            Deed::Rename => model::Deed::Rename,
            _ => model::Deed::Change,
        }
    }
}

impl fmt::Display for Deed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Deed::Write => "write",
            Deed::Sync => "sync",
            Deed::Rename => "rename",
            Deed::Change => "change",
            Deed::Log => "log",
            Deed::Message => "message",
            Deed::Site => "after",
            Deed::BeforeSite => "before",
        })
    }
}

/// A program has done something to these paths, or with this text. True if a trigger has acted for the last time.
pub(crate) fn observe(machine: MachineId, deed: Deed, subjects: impl FnOnce() -> Vec<PathBuf>) -> bool {
    let subjects = LazyCell::new(|| subjects().iter().map(|it| it.display().to_string()).collect::<Vec<_>>());
    fire(machine, deed, |trigger| {
        subjects.iter().any(|it| trigger.matches(it)).then(|| subjects.join(" to "))
    })
}

/// The same for a call site, before its call or after it.
pub(crate) fn observe_site(machine: MachineId, moment: Deed, reached: &CallSite) -> bool {
    fire(machine, moment, |trigger| {
        let aim = trigger.site.as_ref().filter(|aim| aim.covers(reached))?;
        // Words that the aim conceals stay concealed.
        Some(CallSite { stack: reached.stack, ..aim.clone() }.to_string())
    })
}

/// `subject` gives words for what has happened, if a trigger waits for it.
fn fire(machine: MachineId, deed: Deed, subject: impl Fn(&Trigger) -> Option<String>) -> bool {
    // Taken out, because an action may arm the next trigger.
    let mut armed = ARMED.take();
    let waiting = armed.len();
    CALLER.set(Some(machine));
    armed.retain_mut(|Armed { machine: watched, trigger, act }| {
        let is_watched = *watched == machine && trigger.is_about(deed);
        let Some(subject) = is_watched.then(|| subject(trigger)).flatten() else { return true };
        trigger.nth = trigger.nth.saturating_sub(1);
        kernel::task::release_counter();
        let stays = trigger.nth > 0 || act(format!("{deed} {subject}").trim_end());
        HAS_FIRED.set(HAS_FIRED.get() || !stays);
        stays
    });
    CALLER.set(None);
    let has_fired = armed.len() < waiting;
    armed.append(&mut ARMED.take());
    ARMED.set(armed);
    has_fired
}

pub(crate) fn waits_for_a_site() -> bool {
    ARMED.with_borrow(|armed| armed.iter().any(|it| matches!(it.trigger.deed, Deed::Site | Deed::BeforeSite)))
}

/// In the action of a [`Trigger`]: has the thread that has made the call stand still for a while. False anywhere else, and
/// if that thread is on another machine.
pub fn pause_caller(machine: MachineId, pause: Duration) -> bool {
    let is_calling = CALLER.get() == Some(machine);
    PAUSE.set(PAUSE.get().max(is_calling.then_some(pause)));
    is_calling
}

pub(crate) fn take_pause() -> Option<Duration> {
    PAUSE.take()
}

/// True once after a trigger has acted for the last time. The machine may be dead or paused by then.
pub(crate) fn take_fired() -> bool {
    HAS_FIRED.take()
}

/// A crash point of the disk has stopped the machine.
pub(crate) fn note_fired() {
    HAS_FIRED.set(true);
}
