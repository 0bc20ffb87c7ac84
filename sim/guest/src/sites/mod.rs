//! Call sites: the distinct places at which programs write, sync, rename, send and log.
//!
//! Looking at sites changes nothing in a run.

mod shape;
mod table;

use crate::abi::{Result, Stop};
use crate::crash::frames;
use crate::tasks::{System, Thread};
use crate::trigger::{self, Deed};
use kernel::machine::MachineId;
use kernel::processor::yield_now;
use seedstorm_plan::model::{self, CallSite};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::PathBuf;
pub use table::Site;
use table::Table;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Further out, stacks differ by who has called the same code.
const FRAMES: usize = 12;
/// From here on, Linux hands out ports to those who dial.
const EPHEMERAL_PORTS: u16 = 32768;

#[derive(Default)]
struct State {
    /// `None` unless sites are recorded.
    table: Option<Table>,
    /// Machines that have made, removed or resized a file since their last sync. The next one has more at stake.
    has_changed: BTreeSet<MachineId>,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
}

/// Keeps the sites of this run from now on, for [`recorded`].
pub fn record() {
    STATE.with_borrow_mut(|state| _ = state.table.get_or_insert_default());
}

/// The sites so far, in the order of their first visits.
pub fn recorded() -> Vec<Site> {
    STATE.with_borrow(|state| state.table.as_ref().map(|table| table.sites.clone()).unwrap_or_default())
}

/// Whether a machine has had so many that [`recorded`] lacks some.
#[doc(hidden)]
pub fn were_thinned(machine: MachineId) -> bool {
    STATE.with_borrow(|state| state.table.as_ref().is_some_and(|table| table.thinned.contains(&machine)))
}

fn is_wanted() -> bool {
    STATE.with_borrow(|state| state.table.is_some()) || trigger::waits_for_a_site()
}

fn note(system: &System, call: &CallSite, change: impl FnOnce(&mut Site)) {
    STATE
        .with_borrow_mut(|state| state.table.as_mut().map(|table| change(table.entry(system.machine, call))));
}

/// The call at a site has had its effect.
fn pass(system: &System, call: &CallSite) {
    let was_hit = trigger::observe_site(system.machine, Deed::Site, call);
    note(system, call, |site| {
        site.was_hit |= was_hit;
        site.visit(system.world.now_ns() / 1_000_000);
    });
}

/// A program has printed a line.
pub(crate) fn pass_line(system: &System, line: &str) {
    if let Some(words) = is_wanted().then(|| shape::of_line(line)).filter(|words| !words.is_empty()) {
        pass(system, &CallSite::new(model::Deed::Log, words));
    }
}

/// The same for the disk, which has to know what is unsynced.
pub(crate) fn pass_change(system: &System, deed: Deed, call: &CallSite) {
    STATE.with_borrow_mut(|state| match deed {
        Deed::Change => _ = state.has_changed.insert(system.machine),
        Deed::Sync => _ = state.has_changed.remove(&system.machine),
        _ => {}
    });
    pass(system, call);
}

impl Thread {
    /// Of the places in files from which it was called. Generated code has none that another run would have.
    fn stack_hash(&self) -> u32 {
        let space = self.space();
        let in_file = |address: u64| {
            let regions = space.regions();
            let region =
                regions.at(address).filter(|it| it.backing.as_ref().is_some_and(|it| it.blob.is_some()))?;
            Some(region.offset_of(address))
        };
        let offsets = frames(self, &space).take(FRAMES).map_while(in_file);
        offsets.fold(0, |hash, offset| xxh3_64_with_seed(&offset.to_le_bytes(), hash)) as u32
    }

    /// It is about to change the disk. Gives the site, unless nobody looks at sites.
    pub(crate) async fn reach_site(
        &self,
        deed: Deed,
        paths: impl FnOnce() -> Vec<PathBuf>,
    ) -> Result<Option<CallSite>> {
        if !is_wanted() {
            return Ok(None);
        }
        let system = &*self.system;
        let paths = Vec::from_iter(paths().iter().map(|path| shape::of_path(&path.to_string_lossy())));
        let follows_change =
            deed == Deed::Sync && STATE.with_borrow(|state| state.has_changed.contains(&system.machine));

        let stack = Some(self.stack_hash());
        let call = CallSite { stack, follows_change, ..CallSite::new(deed.on_disk(), paths.join(" to ")) };
        if trigger::observe_site(system.machine, Deed::BeforeSite, &call) {
            note(system, &call, |site| site.was_hit = true);
            if system.world.deaths(system.machine) != system.life {
                yield_now().await;
                return Err(Stop::NoReturn);
            }
            self.serve_pause().await;
        }
        Ok(Some(call))
    }

    /// It has sent a message from one port to another.
    pub(crate) fn pass_message(&self, bytes: &[u8], ports: impl FnOnce() -> [u16; 2]) {
        if !is_wanted() {
            return;
        }
        let (shown, kind) = shape::of_message(bytes);
        let (deed, port) = match ports() {
            [_, peer @ 1..EPHEMERAL_PORTS] => (model::Deed::Call, Some(peer)),
            [own @ 1..EPHEMERAL_PORTS, _] => (model::Deed::Reply, Some(own)),
            _ => (model::Deed::Reply, None),
        };
        let sort = (!kind.is_empty()).then(|| xxh3_64_with_seed(kind.as_bytes(), 0) as u16);
        let stack = Some(self.stack_hash());
        pass(&self.system, &CallSite { stack, port, sort, ..CallSite::new(deed, shown) });
    }

    /// Stands still, if a fault has asked for that.
    pub(crate) async fn serve_pause(&self) {
        if let Some(pause) = trigger::take_pause() {
            let (ns, call) = (u64::try_from(pause.as_nanos()).unwrap_or(u64::MAX), self.label.lock().call);
            self.note_stall(ns, || format!("its call of {call}"));
            self.system.clock.sleep(ns).await;
        }
    }
}
