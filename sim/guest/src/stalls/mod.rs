//! Carries out a [`Preemption`](crate::Preemption): which breakpoints are set, and at which of them a thread is
//! stalled.
//!
//! Each site of some functions gets a one-shot breakpoint, whose hit shows that it runs. From then on, a site that has
//! run gets a new one every so often, and the thread that hits that is stalled. Every site is as likely as any other,
//! however often it runs, so a hot loop draws no more stalls than a rare path. All of it depends on this run alone.
//!
//! | module | what it holds |
//! |---|---|
//! | `survey` | the sites of one address space |
//! | `owner` | whose code a function is |
//! | `python` | whose code CPython is interpreting |
//! | `entries` | the breakpoints of coverage, which stall nobody |

mod entries;
mod owner;
mod python;
mod survey;

pub(crate) use entries::{cover, note_entry};
pub(crate) use owner::{Owner, Owners};
pub(crate) use python::Python;

use crate::abi::{Registers, Result};
use crate::memory::Space;
use crate::preemption::Order;
use kernel::rng::Rng;
use std::collections::BTreeMap;
use std::rc::Rc;
use survey::{Place, Survey};

const SHORTEST_NS: u64 = 8_000;
/// A site of the program's own code is drawn as often as so many of a library.
const OWN_WEIGHT: u64 = 64;
/// The n-th site of the program's own code that runs for the first time stalls with a chance of the first number over n
/// plus the second. Some code runs only once, or makes no system call at which a breakpoint could be set again.
const FIRST_HITS: (f64, f64) = (6.0, 12.0);

/// CPython's switch interval is 5 ms. A thread that has waited for that long asks for the GIL.
const PAST_THE_SWITCH_NS: u64 = 6_000_000;
/// Stalls in an interpreter that are no longer than this may overlap: they are for rivals that are there already.
/// Longer ones wait for a request, and take turns.
const OVERLAPPING_NS: u64 = 30_000_000;
/// The sites of an interpreter run for every script. So a stall there is hunted for: this many are set at once, and
/// each hit sets another, until one falls into the program's own script.
const HUNTERS: usize = 48;
const MOST_HOPS: u32 = 2000;
/// That a hit ends the hunt at a bytecode of that script at which none has ended yet. At others it is far less likely.
const NEW_CATCH: f64 = 0.2;
/// The same in any other script, before and after one of the program's own has been seen.
const FOREIGN_CATCHES: (f64, f64) = (0.003, 0.0001);

/// A thread is to stand still.
pub(crate) struct Stall {
    pub(crate) ns: u64,
    pub(crate) place: Rc<Place>,
}

impl Stall {
    fn counted(order: &Order, ns: u64, place: Rc<Place>) -> Self {
        order.count_stall(&place.name, place.owner == Owner::Program);
        Stall { ns, place }
    }
}

/// Those of one life of a machine.
#[derive(Default)]
pub(crate) struct Stalls {
    /// The number of the order that the rest is about.
    order: Option<usize>,
    /// By the ids of the address spaces.
    surveys: BTreeMap<u64, Survey>,
    /// How many there have been.
    surveyed: u32,
    /// When the next breakpoint is set.
    due_ns: u64,
    first_hits: u32,
    /// Until then a thread is stalled in an interpreter. A stall of another would hold the GIL, and keep all rivals
    /// away.
    calm_until_ns: u64,
    /// By thread: a stall for when it has given up the GIL. Otherwise it would have that back at the first system call
    /// of its rival.
    sequels: BTreeMap<i32, Stall>,
}

impl Stalls {
    /// Before a thread runs: sets the breakpoints that are due in its address space.
    pub(crate) fn prepare(
        &mut self,
        order: &Order,
        space: &Rc<Space>,
        now_ns: u64,
        has_company: impl FnOnce() -> bool,
    ) -> Result<()> {
        if self.order != Some(order.number) {
            *self = Stalls { order: Some(order.number), ..Stalls::default() };
        }
        if !self.surveys.contains_key(&space.id) {
            if !has_company() {
                return Ok(());
            }
            self.surveys.retain(|_, survey| survey.is_of_use());
            self.surveyed += 1;
        }
        let survey = self.surveys.entry(space.id).or_insert_with(|| Survey::new(space, self.surveyed));
        let rng = &mut *order.rng.borrow_mut();
        survey.update(space, &order.preemption, rng)?;
        if now_ns >= self.due_ns
            && let Some(owner) = draw_owner(survey, rng)
        {
            let is_hunt = owner == Owner::Interpreter;
            survey.hops = if is_hunt { MOST_HOPS } else { survey.hops };
            survey.arm(space, owner, if is_hunt { HUNTERS } else { 1 }, rng)?;
            // Longer than a stall on average, or one would lead to the next for ever.
            self.due_ns = now_ns + rng.below(longest_ns(order, is_hunt) * 3 / 2);
        }
        Ok(())
    }

    /// Thread `tid` has hit the breakpoint before which it stands, and which is gone.
    pub(crate) fn hit(
        &mut self,
        order: &Order,
        space: &Space,
        (tid, registers): (i32, &Registers),
        now_ns: u64,
    ) -> Result<Option<Stall>> {
        let Some(survey) = self.surveys.get_mut(&space.id) else { return Ok(None) };
        let Some((place, has_run)) = survey.note_hit(registers[libc::REG_RIP]) else { return Ok(None) };
        let rng = &mut *order.rng.borrow_mut();
        if place.owner != Owner::Interpreter {
            let is_own = place.owner == Owner::Program;
            let stalls = has_run || is_own && rng.chance(first_chance(&mut self.first_hits));
            return Ok(stalls.then(|| Stall::counted(order, length_ns(rng, longest_ns(order, false)), place)));
        }
        let is_hunted = survey.hops > 0;
        if now_ns < self.calm_until_ns || has_run && !is_hunted {
            return Ok(None);
        }
        let (place, bytecode) = survey.script(space.host.memory(), registers).unwrap_or((place, 0));
        let chance = match place.owner {
            _ if !order.preemption.covers(&place.name) => 0.0,
            Owner::Program if is_hunted => {
                NEW_CATCH / f64::from(1 + *survey.catches.entry(bytecode).or_default()).powi(2)
            }
            Owner::Program => first_chance(&mut self.first_hits),
            _ if !is_hunted => 0.0,
            _ if survey.catches.is_empty() => FOREIGN_CATCHES.0,
            _ => FOREIGN_CATCHES.1,
        };
        if !rng.chance(chance) {
            return if is_hunted { survey.hop(space, rng).map(|()| None) } else { Ok(None) };
        }
        survey.catches.entry(bytecode).and_modify(|count| *count += 1);
        survey.hops = 0;
        let longest_ns = longest_ns(order, true);
        let ns = rng.between(PAST_THE_SWITCH_NS.max(longest_ns / 4), longest_ns);
        let sequel_ns = length_ns(rng, longest_ns);
        if longest_ns > OVERLAPPING_NS {
            self.calm_until_ns = now_ns + ns + sequel_ns;
            // Now and then there is a break, so that a thread without system calls gets to its end.
            self.due_ns = self.calm_until_ns + if rng.chance(0.25) { rng.below(longest_ns) } else { 0 };
        }
        self.sequels.insert(tid, Stall { ns: sequel_ns, place: place.clone() });
        Ok(Some(Stall::counted(order, ns, place)))
    }

    /// What is left for a thread that has been stalled in an interpreter. Unless it `waits`, no rival has come.
    pub(crate) fn take_sequel(&mut self, tid: i32, waits: bool) -> Option<Stall> {
        let sequel = self.sequels.remove(&tid)?;
        if !waits && self.calm_until_ns > 0 {
            (self.calm_until_ns, self.due_ns) = (0, self.due_ns.saturating_sub(sequel.ns));
        }
        waits.then_some(sequel)
    }
}

/// Whose site gets the next breakpoint; `None` if none is known to run.
fn draw_owner(survey: &Survey, rng: &mut Rng) -> Option<Owner> {
    let [own, foreign] = [survey.idle(Owner::Program) * OWN_WEIGHT, survey.idle(Owner::Library)];
    if survey.idle(Owner::Interpreter) > 0 && (own + foreign == 0 || rng.chance(0.9)) {
        return Some(Owner::Interpreter);
    }
    (own + foreign > 0).then(|| if rng.below(own + foreign) < own { Owner::Program } else { Owner::Library })
}

fn first_chance(first_hits: &mut u32) -> f64 {
    *first_hits += 1;
    FIRST_HITS.0 / (f64::from(*first_hits) + FIRST_HITS.1)
}

fn longest_ns(order: &Order, is_interpreted: bool) -> u64 {
    order.preemption.longest_ns.max(if is_interpreted { 2 * PAST_THE_SWITCH_NS } else { 0 })
}

/// Most are long, so that a rival comes. Of the others, each power of two is as likely as any other.
fn length_ns(rng: &mut Rng, longest_ns: u64) -> u64 {
    if rng.chance(0.75) {
        return rng.between(longest_ns / 4, longest_ns);
    }
    let most_ns = longest_ns >> rng.between(0, (longest_ns / SHORTEST_NS).max(1).ilog2().into());
    rng.between(most_ns / 2, most_ns)
}
