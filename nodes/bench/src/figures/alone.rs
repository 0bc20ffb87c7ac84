//! How long a client that is alone waits for one replicated, synced write. There is nobody to share a sync with.

use super::FiguresOptions;
use super::place::Place;
use super::table::{Bar, Row};
use super::{replicated, writes};

/// Where etcd is not at hand.
const BAR_MS: f64 = 5.0;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    let found = replicated::measure(place, options, &writes::work("alone", 1))?;
    Ok(Row {
        rival: found.rival_p50_ms,
        peer: "none but etcd beside it, whose median is the bar",
        spoiled: found.spoiled,
        ..Row::new(
            "one client's write, p50",
            "ms",
            found.ours_p50_ms,
            Bar::AtMost(found.rival_p50_ms.map_or(BAR_MS, |etcd| etcd.figure)),
        )
    })
}
