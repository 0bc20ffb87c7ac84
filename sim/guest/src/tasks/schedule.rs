//! Where the seed takes the processor from a thread. Each life of a machine draws settings of its own, and new ones when
//! another seed takes over: some bugs need many switches, others one long stall, and others a thread that is left alone.

use kernel::World;
use kernel::rng::{Purpose, Rng};
use std::cell::{Cell, RefCell, RefMut};
use std::sync::Arc;

/// A stall lasts from 8 µs to 16 ms, and each power of two is as likely as any other.
const STALL_EXPONENTS: (u64, u64) = (13, 23);
/// Linux's timer slack: no sleep is shorter.
const NAP_NS: u64 = 50_000;

/// Above the highest number of a system call.
const CALLS: usize = 512;
/// Where the count of a call's visits begins, so that its first one is not always stalled.
const FIRST_VISIT: u32 = 8;
/// One before the call, and one after it.
const VISITS_A_CALL: u32 = 2;
/// Visits that are drawn before they happen.
const MOST_AHEAD: u32 = 64;

/// What is drawn for the next visits to a call. The stub may answer a call only if nobody is preempted at it.
#[derive(Clone, Copy, Default)]
struct Ahead {
    /// Visits without a preemption.
    calm: u32,
    /// The preemption that follows them.
    then_ns: Option<u32>,
}

pub(crate) struct Schedule {
    world: Arc<World>,
    settings: RefCell<Settings>,
    visits: [Cell<u32>; CALLS],
}

struct Settings {
    /// [`World::reseedings`] when they were drawn.
    reseedings: u32,
    rng: Rng,
    switch_chance: f64,
    stall_chance: f64,
    /// The n-th visit to a call is stalled with a further chance of this over n. Otherwise nearly all stalls would go
    /// to the event loop, and few to the rare calls around which races hide.
    rarity_weight: f64,
    nap_ns: u64,
    /// By the number of the call.
    ahead: Vec<Ahead>,
}

impl Settings {
    fn draw(world: &World) -> Self {
        let mut seed = [0; 8];
        world.fill_random(&mut seed);
        let mut rng = Rng::new(u64::from_le_bytes(seed), Purpose::Schedule);
        let switch_chance = [0.25, 0.06, 0.015][rng.below(3) as usize];
        let (stall_chance, rarity_weight) =
            [(0.0, 0.0), (0.0002, 2.0), (0.002, 1.0), (0.01, 0.5)][rng.below(4) as usize];
        let nap_ns = [NAP_NS, 1_000_000, 2_000_000, 4_000_000][rng.below(4) as usize];
        let (reseedings, ahead) = (world.reseedings(), vec![Ahead::default(); CALLS]);
        Settings { reseedings, rng, switch_chance, stall_chance, rarity_weight, nap_ns, ahead }
    }
}

impl Schedule {
    pub(super) fn draw(world: &Arc<World>) -> Self {
        let visits = [const { Cell::new(FIRST_VISIT) }; CALLS];
        Schedule { world: world.clone(), settings: Settings::draw(world).into(), visits }
    }

    fn settings(&self) -> RefMut<'_, Settings> {
        let mut settings = self.settings.borrow_mut();
        if settings.reseedings != self.world.reseedings() {
            *settings = Settings::draw(&self.world);
        }
        settings
    }

    /// How long a sleep lasts. Go's runtime polls in naps of 3 and 20 µs, which make up a third of a Go server's
    /// calls. In most lives a nap takes as long as on a kernel with coarse timers.
    pub(crate) fn sleep_ns(&self, asked_ns: u64) -> u64 {
        if (1..NAP_NS).contains(&asked_ns) { self.settings().nap_ns } else { asked_ns }
    }

    /// For how long a thread stands still at this call: 0 if it only lets others go first, `None` if it runs on.
    pub(crate) fn preemption_ns(&self, call: u64) -> Option<u64> {
        let mut settings = self.settings();
        let ahead = &mut settings.ahead[call as usize % CALLS];
        if ahead.calm > 0 {
            ahead.calm -= 1;
            return None;
        }
        ahead.then_ns.take().or_else(|| self.draw_visit(&mut settings, call)).map(u64::from)
    }

    /// How many of the next calls with this number pass without a preemption, as far as it looks ahead.
    pub(crate) fn calm_calls(&self, call: u64) -> u32 {
        let mut settings = self.settings();
        let mut ahead = settings.ahead[call as usize % CALLS];
        while ahead.then_ns.is_none() && ahead.calm < MOST_AHEAD {
            ahead.then_ns = self.draw_visit(&mut settings, call);
            ahead.calm += u32::from(ahead.then_ns.is_none());
        }
        settings.ahead[call as usize % CALLS] = ahead;
        ahead.calm / VISITS_A_CALL
    }

    /// One of those has been made.
    pub(crate) fn pass_calm_call(&self, call: u64) {
        let calm = &mut self.settings().ahead[call as usize % CALLS].calm;
        *calm = calm.saturating_sub(VISITS_A_CALL);
    }

    fn draw_visit(&self, settings: &mut Settings, call: u64) -> Option<u32> {
        let Settings { rng, switch_chance, stall_chance, rarity_weight, .. } = settings;
        let visits = &self.visits[call as usize % CALLS];
        let visit = visits.replace(visits.get().saturating_add(1));
        if rng.chance(*stall_chance + *rarity_weight / f64::from(visit)) {
            let least = 1 << rng.between(STALL_EXPONENTS.0, STALL_EXPONENTS.1);
            return Some((least + rng.below(least)) as u32);
        }
        rng.chance(*switch_chance).then_some(0)
    }
}
