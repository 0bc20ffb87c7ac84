//! What runs by the clock shows itself when the clocks leap. What counts its own short sleeps needs a real minute.

use crate::jobs::echoing;
use crate::lab::Lab;
use crate::player::{A_DAY, A_MINUTE, AN_HOUR, leap};
use crate::rehearsal::{Rehearsal, Schedules, bare};
use rt::time::sleep;
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;
use std::time::Duration;

/// For a tick to say what it is about.
const REST: Duration = Duration::from_millis(1500);

fn names(events: &[Event]) -> BTreeSet<String> {
    events.iter().flat_map(|it| it.statement.reads.iter().chain(&it.statement.writes)).cloned().collect()
}

/// At the end of the visit.
pub(super) async fn find(lab: &impl Lab, all: &Rehearsal) -> Schedules {
    let heard_after = async |time| {
        leap(lab, time);
        sleep(REST).await;
        lab.with_trace(|trace| trace.take())
    };
    let listen = async {
        lab.with_trace(|trace| trace.take());
        let calls_before = lab.calls();
        let hourly = heard_after(AN_HOUR).await;
        let (cost_of_a_turn, daily) = (lab.calls() - calls_before, heard_after(A_DAY).await);
        // A program that counts its sleeps also polls.
        sleep(if all.background.is_empty() { Duration::ZERO } else { A_MINUTE }).await;
        let counted = lab.with_trace(|trace| trace.take());
        let changes = all.profiles.iter().flat_map(|it| all.data_changes(it));
        let data = BTreeSet::from_iter(changes.map(|(asset, _)| bare(asset.name())));
        // A poller's statements are the same whether or not they find anything.
        let changes_data = |it: &Event| {
            all.is_foreground(it)
                && (it.is_external || it.statement.writes.iter().any(|it| data.contains(bare(it))))
        };
        let names_data =
            |it: &Event| names(std::slice::from_ref(it)).iter().any(|it| data.contains(bare(it)));
        let (often, seldom, heard) =
            (names(&hourly), names(&daily), || hourly.iter().chain(&daily).chain(&counted));
        let (leapt, named) = (&often | &seldom, &(&often | &seldom) | &names(&counted));
        Schedules {
            change_data: heard().any(changes_data),
            are_daily: seldom.difference(&often).any(|it| data.contains(bare(it))),
            need_real_time: named.difference(&leapt).any(|it| data.contains(bare(it))),
            echoing: echoing(heard().filter(|it| all.is_foreground(it) && names_data(it))),
            machines: heard().filter(|event| event.act == Act::Send).map(|event| event.actor).collect(),
            cost_of_a_turn,
            is_unknown: false,
            named,
        }
    };
    lab.fork(Box::pin(listen))
        .await
        .ok()
        .flatten()
        .unwrap_or(Schedules { is_unknown: true, ..Schedules::default() })
}
