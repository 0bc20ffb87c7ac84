//! Ranges and reports in NATS JetStream: a work queue of numbers, and a stream that takes one report for each.
//!
//! Both streams are named after the commit, so that workers find the campaign that they can work for.

use super::order::Order;
use anyhow::{Context as _, ensure};
use async_nats::HeaderMap;
use async_nats::header::NATS_EXPECTED_LAST_SUBJECT_SEQUENCE;
use async_nats::jetstream::consumer::{PullConsumer, pull};
use async_nats::jetstream::context::{
    Context, GetStreamError, GetStreamErrorKind, PublishError, PublishErrorKind,
};
use async_nats::jetstream::message::Acker;
use async_nats::jetstream::stream::{Config, RetentionPolicy};
use async_nats::jetstream::{self, ErrorCode};
use bytes::Bytes;
use futures::StreamExt;
use reports::model::{Report, SeedResult};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Longest wait for an answer.
const ANSWER: Duration = Duration::from_secs(5);
/// Longest time without a server, before it is given up: it may be started again.
const PATIENCE: Duration = Duration::from_secs(60);
/// How long a worker waits for a range, before it looks whether the campaign is over.
const LOOK: Duration = Duration::from_secs(2);
/// What a message holds beside its body, at most.
const HEADERS: usize = 1024;
/// Compresses well enough, in no time.
const LEVEL: i32 = 3;
/// Name of what gives ranges to workers.
const WORKERS: &str = "workers";

/// A campaign's streams.
pub(super) struct Streams {
    context: Context,
    ranges: String,
    reports: String,
    /// This process, as no other one is called.
    worker: String,
}

/// A range's report, and who made it.
#[derive(Serialize, Deserialize)]
pub(super) struct Returned {
    pub worker: String,
    pub report: Report,
}

/// What a worker gets when it asks for work.
pub(super) enum Taken {
    /// A range, and how to say that it is done.
    Range(u64, Arc<Acker>),
    /// Others have all that there is, and may not come to the end of it.
    Nothing,
    /// The campaign has ended.
    Over,
}

/// Tries until it works, or the server was gone for too long.
pub(super) async fn patiently<T, F>(mut attempt: impl FnMut() -> F) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<T>>,
{
    let began = Instant::now();
    loop {
        match attempt().await {
            Err(_) if began.elapsed() < PATIENCE => tokio::time::sleep(Duration::from_millis(500)).await,
            ended => return ended,
        }
    }
}

impl Streams {
    /// Connects to the server. The streams need not be there yet.
    pub(super) async fn connect(url: &str, commit: &str) -> anyhow::Result<Self> {
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
        ensure!(
            !commit.is_empty() && commit != "unknown" && commit.chars().all(is_plain),
            "a queue is named after the commit, and this program's is {commit:?}: set SEEDSTORM_COMMIT"
        );
        let (address, options) = super::login::options(url);
        let options = options.name("seedstorm").request_timeout(Some(ANSWER));
        let client = options.connection_timeout(ANSWER).connect(address.as_str()).await;
        let client = client.with_context(|| format!("no NATS server at {address} lets this client in"))?;
        let worker = client.new_inbox();
        let mut context = jetstream::new(client);
        context.set_timeout(ANSWER);
        let name = |what: &str| format!("seedstorm-{commit}-{what}");
        Ok(Streams { context, ranges: name("ranges"), reports: name("reports"), worker })
    }

    /// Makes the streams of a campaign, or finds those that it left when it died.
    pub(super) async fn open(&self, order: &Order, lost_after: Duration) -> anyhow::Result<()> {
        let order = serde_json::to_string(order)?;
        let ranges = Config {
            name: self.ranges.clone(),
            subjects: vec![format!("{}.*", self.ranges)],
            retention: RetentionPolicy::WorkQueue,
            description: Some(order.clone()),
            ..Config::default()
        };
        let ranges =
            self.context.get_or_create_stream(ranges).await.context("the server has no JetStream")?;
        let found = ranges.cached_info().config.description.clone().unwrap_or_default();
        ensure!(
            found == order,
            "another campaign of this commit is in the queue: {found}\n\
             End it where it runs, or delete the streams {} and {}",
            self.ranges,
            self.reports
        );
        let reports = Config {
            name: self.reports.clone(),
            subjects: vec![format!("{}.*", self.reports)],
            ..Config::default()
        };
        self.context.get_or_create_stream(reports).await?;
        // The last thing that is made: workers wait for it.
        let workers = pull::Config {
            durable_name: Some(WORKERS.into()),
            ack_wait: lost_after,
            ..pull::Config::default()
        };
        ranges.get_or_create_consumer(WORKERS, workers).await?;
        Ok(())
    }

    /// Ends the campaign for all its workers. The ranges go last: as long as they are there, no other campaign begins.
    pub(super) async fn close(&self) -> anyhow::Result<()> {
        self.context.delete_stream(&self.reports).await?;
        self.context.delete_stream(&self.ranges).await?;
        Ok(())
    }

    /// Puts ranges into the queue that are not there yet.
    pub(super) async fn offer(&self, ranges: impl Iterator<Item = u64>) -> anyhow::Result<()> {
        for range in ranges {
            self.publish_once(&self.ranges, range, Bytes::new()).await?;
        }
        Ok(())
    }

    /// Publishes what a stream takes once for each range.
    async fn publish_once(&self, stream: &str, range: u64, body: Bytes) -> Result<(), PublishError> {
        let mut headers = HeaderMap::new();
        headers.insert(NATS_EXPECTED_LAST_SUBJECT_SEQUENCE, "0");
        let sent = self.context.publish_with_headers(format!("{stream}.{range}"), headers, body).await?;
        match sent.await {
            Err(error) if error.kind() != PublishErrorKind::WrongLastSequence => Err(error),
            _ => Ok(()),
        }
    }

    /// The reports after the first `known` ones.
    pub(super) async fn reports_after(&self, known: u64) -> anyhow::Result<Vec<Returned>> {
        let stream = self.context.get_stream_no_info(&self.reports).await?;
        let last = stream.get_info().await?.state.last_sequence;
        let mut returned = Vec::new();
        for number in known + 1..=last {
            let message = stream.get_raw_message(number).await?;
            returned.push(serde_json::from_slice(&zstd::decode_all(&message.payload[..])?)?);
        }
        Ok(returned)
    }

    /// The campaign that can be worked for; `None` if there is none yet.
    pub(super) async fn join(&self) -> anyhow::Result<Option<(Order, PullConsumer)>> {
        let stream = match self.context.get_stream(&self.ranges).await {
            Ok(stream) => stream,
            Err(error) if is_missing(&error) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let order = stream.cached_info().config.description.clone().unwrap_or_default();
        let order = serde_json::from_str(&order).context("the queue is not of `campaign`")?;
        Ok(stream.get_consumer(WORKERS).await.ok().map(|workers| (order, workers)))
    }

    async fn is_over(&self) -> anyhow::Result<bool> {
        match self.context.get_stream(&self.ranges).await {
            Ok(_) => Ok(false),
            Err(error) if is_missing(&error) => Ok(true),
            Err(error) => Err(error.into()),
        }
    }

    /// Asks for a range.
    pub(super) async fn take(&self, workers: &PullConsumer) -> anyhow::Result<Taken> {
        let mut asked = workers.batch().max_messages(1).expires(LOOK).messages().await?;
        match asked.next().await {
            Some(Ok(message)) => {
                let (message, acker) = message.split();
                let range = message.subject.rsplit('.').next().and_then(|number| number.parse::<u64>().ok());
                let range = range.context("the queue holds something else")?;
                return Ok(Taken::Range(range, Arc::new(acker)));
            }
            // The server says at once that it cannot: it is not to be asked without a pause.
            Some(Err(_)) => tokio::time::sleep(LOOK).await,
            None => {}
        }
        Ok(if self.is_over().await? { Taken::Over } else { Taken::Nothing })
    }

    /// Gives the report of a range. If somebody else was faster, theirs counts.
    pub(super) async fn give(&self, range: u64, report: &Report) -> anyhow::Result<()> {
        let most = self.context.client().max_payload().saturating_sub(HEADERS);
        let body = packed(&self.worker, report, most)?;
        let given = self.publish_once(&self.reports, range, body).await;
        // The campaign may have ended without this range.
        if given.is_err() && self.is_over().await? {
            return Ok(());
        }
        given?;
        Ok(())
    }
}

/// The body of a message of `most` bytes. Where it would be longer, timelines are left out, for a replay shows them,
/// too, and seeds that passed are only summed up.
fn packed(worker: &str, report: &Report, most: usize) -> anyhow::Result<Bytes> {
    let pack = |report: Report| -> anyhow::Result<Vec<u8>> {
        let returned = Returned { worker: worker.to_owned(), report };
        Ok(zstd::encode_all(&serde_json::to_vec(&returned)?[..], LEVEL)?)
    };
    let mut body = pack(report.clone())?;
    if body.len() > most {
        let mut report = report.clone();
        if let Some(simulation) = &mut report.simulation {
            for seed in std::mem::take(&mut simulation.seeds) {
                simulation.add(SeedResult { timeline: None, ..seed }, 0);
            }
        }
        body = pack(report)?;
    }
    ensure!(
        body.len() <= most,
        "a report of {} bytes is too long for the server: make --range smaller, or its max_payload larger",
        body.len()
    );
    Ok(body.into())
}

fn is_missing(error: &GetStreamError) -> bool {
    match error.kind() {
        GetStreamErrorKind::JetStream(error) => error.error_code() == ErrorCode::STREAM_NOT_FOUND,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{SeedVerdict, SimulationReport};

    #[test]
    fn a_long_report_is_summed_up_and_keeps_what_failed() {
        let mut simulation = SimulationReport::default();
        for seed in 0..2000_u64 {
            let verdict = if seed == 7 { SeedVerdict::Violated } else { SeedVerdict::Held };
            let event_hash = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_string();
            simulation.add(SeedResult { seed, verdict, event_hash, ..SeedResult::default() }, usize::MAX);
        }
        let report = Report { simulation: Some(simulation), ..Report::default() };
        let body = packed("one", &report, 4000).unwrap();
        let returned: Returned = serde_json::from_slice(&zstd::decode_all(&body[..]).unwrap()).unwrap();
        let simulation = returned.report.simulation.unwrap();
        assert_eq!((simulation.ran(), simulation.seeds.len(), simulation.seeds[0].seed), (2000, 1, 7));
        assert!(packed("one", &report, 10).is_err());
    }
}
