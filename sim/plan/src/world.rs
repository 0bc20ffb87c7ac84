//! A plan's world in a simulation: drawn from a seed, and turned into the kernel's options.

use super::WorldKnobs;
use kernel::Options;
use kernel::net::Latency;
use kernel::rng::{Purpose, Rng};
use std::time::Duration;

impl WorldKnobs {
    /// Those of a seed: no two worlds are equally fast.
    pub fn of_seed(seed: u64) -> Self {
        WorldKnobs::draw(&mut Rng::numbered(seed, Purpose::Plan, 1))
    }

    /// The next ones of `rng`.
    pub fn draw(rng: &mut Rng) -> Self {
        let (latency_us_min, disk_us_min) = (rng.between(20, 1000), rng.between(20, 500));
        WorldKnobs {
            latency_us_min,
            latency_us_max: latency_us_min + rng.between(100, 20_000),
            disk_us_min,
            disk_us_max: disk_us_min + rng.between(100, 20_000),
            short_io_percent: if rng.chance(0.3) { rng.between(1, 40) } else { 0 },
            buggify: rng.chance(0.5),
            priority_changes: None,
        }
    }

    /// What a simulation is started with for such a world.
    pub fn options(&self) -> Options {
        let micros = Duration::from_micros;
        Options {
            latency: Latency::Uniform { min: micros(self.latency_us_min), max: micros(self.latency_us_max) },
            short_io_chance: self.short_io_percent as f64 / 100.0,
            disk_delay_min: micros(self.disk_us_min),
            disk_delay_max: micros(self.disk_us_max),
            buggify: self.buggify,
            priority_changes: self.priority_changes,
            ..Options::default()
        }
    }
}
