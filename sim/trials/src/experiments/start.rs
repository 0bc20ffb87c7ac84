//! A program may put off a part of its start, such as a search for unfinished work. That shows if it is left alone.

use crate::lab::Lab;
use crate::player::leap;
use rt::time::sleep;
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;
use std::time::Duration;

/// Together they are longer than the way to most steps. What comes later shows when a day passes.
const LEAPS: [Duration; 3] = [Duration::from_secs(100); 3];
const REST: Duration = Duration::from_millis(500);

/// Before the first step. One event for each shape that the application has sent so far, or then sends by itself.
pub(super) async fn find(lab: &impl Lab) -> Option<Vec<Event>> {
    let at_start = lab.with_trace(|trace| trace.events_at_start().map(<[Event]>::to_vec))?;
    let listen = async {
        lab.with_trace(|trace| trace.take());
        for time in LEAPS {
            leap(lab, time);
            sleep(REST).await;
        }
        let (mut events, mut shapes) = (lab.with_trace(|trace| trace.take()), BTreeSet::new());
        events.retain(|event| event.act == Act::Send && shapes.insert(event.shape().to_owned()));
        events
    };
    Some([at_start, lab.fork(Box::pin(listen)).await.ok()??].concat())
}
