//! A machine that works for a campaign: it takes one range after the other, and says that it is alive meanwhile.

use super::Queued;
use super::order::Order;
use super::stream::{Streams, Taken, patiently};
use crate::job;
use async_nats::jetstream::AckKind;
use async_nats::jetstream::consumer::PullConsumer;
use async_nats::jetstream::message::Acker;
use reports::model::Report;
use reports::shards::KEPT_SEEDS;
use seedstorm::campaign::SweepOptions;
use seedstorm_console::CancelToken;
use seedstorm_console::println;
use std::sync::Arc;
use std::time::Duration;

/// Pause between two looks for a campaign.
const LOOK: Duration = Duration::from_millis(500);

/// Works until the campaign in the queue ends, and waits for one if there is none. `own` says how seeds run here.
///
/// # Errors
/// If the server cannot be had for a minute, or the campaign runs another program.
pub fn work(queued: &Queued, own: &SweepOptions, cancel: &CancelToken) -> anyhow::Result<()> {
    // One thread says that this worker is alive while the seeds run on others.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let streams = runtime.block_on(Streams::connect(&queued.url, &own.build.commit))?;
    let Some((order, workers)) = runtime.block_on(join(&streams, own, cancel))? else { return Ok(()) };
    order.check(&own.build)?;
    while !cancel.is_cancelled() {
        let (range, acker) = match runtime.block_on(patiently(|| streams.take(&workers)))? {
            Taken::Range(range, acker) => (range, acker),
            Taken::Nothing => continue,
            Taken::Over => break,
        };
        println!("range {range} of {}: taken", order.ranges);
        let alive = runtime.spawn(stay_alive(acker.clone(), workers.cached_info().config.ack_wait / 4));
        let mut report = job::simulate(&order.sweep(range, own)?, false, cancel);
        let ending = if cancel.is_cancelled() {
            AckKind::Nak(None)
        } else {
            slim(&mut report, &order);
            runtime.block_on(patiently(|| streams.give(range, &report)))?;
            println!("range {range} of {}: done", order.ranges);
            AckKind::Ack
        };
        alive.abort();
        // Unheard, the range goes to somebody else, and the first report counts.
        let _ = runtime.block_on(acker.double_ack_with(ending));
    }
    Ok(())
}

/// Waits for a campaign; `None` if this is cancelled first.
async fn join(
    streams: &Streams,
    own: &SweepOptions,
    cancel: &CancelToken,
) -> anyhow::Result<Option<(Order, PullConsumer)>> {
    let mut told = false;
    while !cancel.is_cancelled() {
        if let Some(found) = patiently(|| streams.join()).await? {
            return Ok(Some(found));
        }
        if !told {
            println!("waiting for a campaign of commit {}", own.build.commit);
            told = true;
        }
        tokio::time::sleep(LOOK).await;
    }
    Ok(None)
}

/// Keeps a range for as long as this process lives.
async fn stay_alive(acker: Arc<Acker>, pause: Duration) {
    loop {
        // The next one may get through.
        let _ = acker.ack_with(AckKind::Progress).await;
        tokio::time::sleep(pause).await;
    }
}

/// Sums up what the merged report would sum up anyway: a large campaign has to fit into memory there.
fn slim(report: &mut Report, order: &Order) {
    let kept = KEPT_SEEDS.div_ceil(usize::try_from(order.ranges).unwrap_or(usize::MAX));
    if let Some(simulation) = &mut report.simulation {
        for result in std::mem::take(&mut simulation.seeds) {
            simulation.add(result, kept);
        }
    }
}
