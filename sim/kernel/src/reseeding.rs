//! Another seed takes over in the middle of a run, so that several runs can have one past.

use crate::rng::{Purpose, Reseed, Rng};
use crate::{Options, State, World};
use std::sync::atomic::Ordering::Relaxed;

impl World {
    /// From now on the world draws from `seed`, and has the latencies, the disk delays and the short reads and writes of
    /// `like`. A seed of [`Options::reseed`] that has taken over before stays.
    pub fn hand_over_to(&self, seed: u64, like: &Options) {
        let mut state = self.state();
        state.net.set_usual_latency(like.latency);
        state.short_io_chance = like.short_io_chance;
        state.disk_delays = (like.disk_delay_min, like.disk_delay_max);
        if !state.is_reseeded {
            self.draw_from(&mut state, seed);
        }
    }

    /// Replaces [`Options::reseed`], whose moment has not come yet.
    pub fn set_reseed(&self, reseed: Option<Reseed>) {
        self.state.lock().reseed = reseed;
    }

    /// How often another seed has taken over. Whoever has a stream of its own draws a new one when this changes.
    pub fn reseedings(&self) -> u32 {
        self.reseedings.load(Relaxed)
    }

    pub(crate) fn draw_from(&self, state: &mut State, seed: u64) {
        state.net.draw_from(seed);
        state.sites.draw_from(seed);
        (state.disk_rng, state.node_rng) = (Rng::new(seed, Purpose::Disk), Rng::new(seed, Purpose::Node));
        self.reseedings.fetch_add(1, Relaxed);
    }
}
