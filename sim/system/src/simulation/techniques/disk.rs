//! Failed writes and full disks at any moment. A program may stop, but must not acknowledge what it has not stored.

use super::Setting;
use rt::sim::rng::Rng;
use seedstorm::Strategy;
use seedstorm::draw::{DrawInput, draw_together};
use seedstorm::plan::Kind;
use seedstorm::plan::model::Step;

/// What a write that has failed leaves behind shows after a start.
const STOP_CHANCE: f64 = 0.4;

pub(super) fn draw(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let stop = rng.pick(&[Kind::Crash, Kind::PowerLoss]).copied().filter(|_| rng.chance(STOP_CHANCE));
    let kinds = [Kind::WriteError, Kind::DiskFull, Kind::DisksFull].into_iter().chain(stop).map(Kind::name);
    let input = DrawInput { kinds: kinds.collect(), ..setting.input.clone() };
    Step::all_of(&draw_together(Strategy::Random, rng.bits(), &input))
}
