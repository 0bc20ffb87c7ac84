//! MetricStream: batches over several series, some retried under a key, some partly wrong; counts, windows
//! and statistics read back.
//!
//! Checked: what is acknowledged is counted exactly once in its series, points and windows agree with each
//! other, the statistics are what the answers add up to, and where posts are limited nobody gets more. In
//! some seeds batches also come from a broker's stream, and points go out to one, see `queues`. In the end documented
//! questions are asked whose right answers are known, see `oracle`. What a batch that failed is promised is in
//! `batches`, what a backup has to hold in `restored`.

mod batches;
mod broker;
mod checker;
mod export;
mod limits;
mod oracle;
mod queues;
mod restored;
mod scenario;
mod stamps;

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::scenario::Knobs;
use crate::scenario::workload::{Boxed, ClientContext, OperationSpan, Stamps, Workload, json_lines, keep};
use bytes::Bytes;
use check::Violation;
use check::history::{Operation, Outcome};
use check::oracle::{Compared, judge_answers};
use checker::{Final, Points};
use client::metricstream::{BatchAnswer, QueryAnswer, RollupAnswer, Stats, Value};
use client::{ApiRequest, CallError, Client};
use limits::Admissions;
use oracle::Oracle;
use parking_lot::Mutex;
use queues::Queues;
use rt::sim::World;
use rt::time::{self, Instant};
pub use scenario::{MetricStream, MetricStreamKnobs};
use seedstorm::Recorder;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// What a client asks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Call {
    /// A batch.
    Batch {
        /// Names and values of its good metrics; a value occurs once in a run.
        metrics: Vec<(String, u64)>,
        /// Metrics in it that break a rule.
        wrong: u64,
        /// Key under which it was sent until it was answered.
        key: Option<String>,
        /// The time that all its metrics say themselves.
        #[serde(default)]
        timestamp: Option<u64>,
    },
    /// A message for the broker's stream.
    Put {
        /// Names and values of its good metrics.
        metrics: Vec<(String, u64)>,
        /// Metrics in it that break a rule, or 1 if it is no batch.
        wrong: u64,
    },
    /// How many points a series holds.
    Count {
        /// Name of the series.
        series: String,
    },
}

/// What it is answered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// Metrics accepted and rejected.
    Batch {
        /// Metrics of the batch that were stored.
        accepted: u64,
        /// Metrics of the batch that were refused.
        rejected: u64,
    },
    /// How many points were counted.
    Count(u64),
}

/// Clients of MetricStream.
#[derive(Clone)]
pub struct Clients {
    world: Arc<World>,
    recorder: Recorder<Call, Answer>,
    series: Vec<String>,
    next_value: Arc<AtomicU64>,
    found: Arc<OnceLock<Final>>,
    /// True if nodes write metrics.jsonl.
    exported: bool,
    /// True if what is stored may be read from a restored backup.
    is_restored: bool,
    /// How long points are kept, if that is less than a run.
    kept_ms: Option<u64>,
    /// Partitions have more blocks than a node reads at once.
    many_blocks: bool,
    /// How much longer than usual everything takes, see [`Knobs::pace`].
    pace: u32,
    /// Logs have the cluster's time from the first point on.
    timed: bool,
    admissions: Arc<Admissions>,
    queues: Arc<Queues>,
    /// What was said of batches that were stored in part, or may have been.
    promises: Arc<Mutex<Vec<batches::Promise>>>,
    /// `None` if no documented questions are asked.
    oracle: Option<Oracle>,
    /// Answers to them.
    compared: Arc<OnceLock<Vec<Compared>>>,
}

impl Clients {
    fn new(world: &Arc<World>, knobs: &Knobs) -> Self {
        let own = MetricStreamKnobs::of(&knobs.values);
        Clients {
            world: world.clone(),
            exported: own.export == 1,
            is_restored: knobs.cluster.restored > 0,
            kept_ms: own.retention_s.map(|seconds| seconds * 1000),
            many_blocks: own.block_points.is_some(),
            pace: knobs.pace(),
            timed: knobs.first_format() >= replica::format::CLOCKS,
            recorder: Recorder::new(world.clone()),
            series: batches::names(knobs.cluster.series, knobs.partitions()),
            next_value: Arc::new(AtomicU64::new(1)),
            found: Arc::default(),
            admissions: Admissions::new(world, own.posts_per_second, knobs.drift_ppm_max()),
            queues: Arc::new(Queues::of(&own, knobs.partitions())),
            promises: Arc::default(),
            oracle: Oracle::of(knobs, &own),
            compared: Arc::default(),
        }
    }
}

impl Workload for Clients {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        Box::pin(self.clone().run(context))
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        let http = self.http(context.client(PATIENCE), context.number, PAGE);
        let (reading, clients) = (self.collect_rest(context), self.clone());
        Box::pin(async move {
            let is_read = reading.await;
            // After the reading, so that the other checkers see nothing of what is written for it.
            if let Some(oracle) = clients.oracle.filter(|_| is_read) {
                keep(oracle.ask(http), clients.compared.clone()).await;
            }
            is_read
        })
    }

    fn collect_rest(&self, mut context: ClientContext) -> Boxed<bool> {
        // Pages end within blocks, at their ends, and between two looks for more of them.
        let page = context.rng.between(PAGE / 10, PAGE);
        let http = self.http(context.client(PATIENCE), context.number, page);
        keep(self.clone().read_everything(http), self.found.clone())
    }

    fn judge(&self, spoiled: &BTreeSet<String>) -> Vec<Violation> {
        let found = self.found.get();
        let mut violations = found.map_or_else(Vec::new, |found| checker::judge(&self.last_tries(), found));
        violations.extend(found.map_or_else(Vec::new, |found| batches::judge(&self.promises.lock(), found)));
        if let Some(found) = found.filter(|_| self.exported) {
            violations.extend(checker::exports(found, spoiled));
        }
        violations.extend(found.map_or_else(Vec::new, queues::judge));
        violations.extend(self.admissions.judge());
        violations.extend(self.compared.get().into_iter().flat_map(|compared| judge_answers(compared)));
        violations
    }

    fn judge_restored(
        &self,
        context: ClientContext,
        began_ns: u64,
        ended_ns: u64,
    ) -> Boxed<Option<Vec<Violation>>> {
        let this = self.clone();
        Box::pin(async move {
            let http = this.http(context.client(PATIENCE), context.number, PAGE);
            let found =
                Final { points: this.points(&http).await?, kept_ms: this.kept_ms, ..Final::default() };
            Some(restored::judge(this.last_tries(), (began_ns, ended_ns), found))
        })
    }

    fn stamps(&self) -> Option<Stamps> {
        self.found.get().filter(|_| self.timed).map(|found| stamps::stamps(&self.last_tries(), found))
    }

    fn operations(&self) -> Vec<OperationSpan> {
        let history = self.recorder.history();
        history.iter().map(|one| OperationSpan::of(one, !matches!(one.call, Call::Count { .. }))).collect()
    }

    fn history(&self) -> Vec<String> {
        json_lines(&self.recorder.history())
    }
}

/// How long a client waits for an answer: longer than a node takes to say that it does not know.
const PATIENCE: Duration = Duration::from_secs(3);

const MINUTE: Duration = Duration::from_secs(60);

/// Series of each name. Values that follow each other go to one after the other.
const HOSTS: u64 = 3;

/// Points on a page, at most.
const PAGE: u64 = 3000;
/// The same on short pages, and how many of them come first: some end where a block does, with many more to come.
const SHORT_PAGE: u64 = 40;
const SHORT_PAGES: usize = 16;

impl Clients {
    fn http(&self, api: Client, client: u32, page: u64) -> Http {
        Http { api, client, page, admissions: self.admissions.clone() }
    }

    fn last_tries(&self) -> Vec<Operation<Call, Answer>> {
        batches::last_tries(self.recorder.history())
    }

    async fn run(self, mut context: ClientContext) {
        let client = context.number;
        let http = self.http(context.start(PATIENCE), client, PAGE);
        while context.wait_turn().await {
            let rng = &mut context.rng;
            if self.queues.into && rng.chance(0.3) {
                self.put(client, rng).await;
            } else if rng.chance(0.7) {
                self.batch(client, &http, rng).await;
            } else if let Some(series) = rng.pick(&self.series).cloned() {
                self.count(client, &http, series).await;
            }
        }
    }

    async fn count(&self, client: u32, http: &Http, series: String) {
        let call = self.recorder.call(client, Call::Count { series: series.clone() });
        let outcome = match http.get::<QueryAnswer>(&format!("/query?name={series}&agg=count&by=")).await {
            Ok(answer) => Outcome::Ok(Answer::Count(count_in(&answer))),
            // A read has no effect.
            Err(error) => Outcome::Rejected(error.to_string()),
        };
        self.recorder.answer(call, outcome);
    }

    /// Everything that is stored, and what lies in metrics.jsonl when one of them is complete, or should be.
    async fn read_everything(self, http: Http) -> Option<Final> {
        let mut found = self.read_all(&http).await?;
        if let Some(kept_ms) = self.kept_ms {
            let lag = Duration::from_millis(stamps::LAG_MS) * self.pace;
            // After a short life all of its points must be gone by then, after a long one most.
            let kept = Duration::from_millis(kept_ms);
            self.keep_alive(&http, kept / 2, Instant::now() + lag + kept.min(MINUTE)).await;
            found.left_ns = self.world.now_ns();
            found.left = self.left(&http).await?;
        } else if self.many_blocks {
            found.again = self.read_again(&http, &found.stats).await.unwrap_or_default();
        }
        let deadline = Instant::now() + RECOVERY;
        if !self.exported {
            return Some(found);
        }
        loop {
            found.exports = export::read(&self.world).await;
            if self.is_restored {
                restored::leave_out_late_writes(&self.recorder.history(), &mut found);
            }
            if checker::has_whole_export(&found) || Instant::now() >= deadline {
                return Some(found);
            }
            time::sleep(PAUSE).await;
        }
    }

    /// Waits until `end`, and meanwhile gives some series a point at each `interval`: a series that is
    /// forgotten takes its points out of all answers, and would hide that they had stayed too long. The new
    /// points are not in the history, and no checker asks for them.
    async fn keep_alive(&self, http: &Http, interval: Duration, end: Instant) {
        // Exports are read afterwards, and compared with what was stored before.
        while !self.exported && Instant::now() < end {
            let next = Instant::now() + interval;
            let answer = http.post_once(&ApiRequest::post("/metrics", self.new_points(), None)).await;
            rt::sometimes!(answer.is_ok(), "metricstream: series got points while their older ones expired");
            time::sleep_until(next.min(end)).await;
        }
        time::sleep_until(end).await;
    }

    /// A batch with a point for each series of every other name. The others are left to be forgotten.
    fn new_points(&self) -> Bytes {
        let mut metrics = Vec::new();
        for name in self.series.iter().step_by(2) {
            let first = self.next_value.fetch_add(HOSTS, Ordering::Relaxed);
            metrics.extend((first..first + HOSTS).map(|value| (name.clone(), value)));
        }
        body_of(&metrics, 0, None, self.timed)
    }

    /// The same points on other pages, if nothing has come in since `before`.
    async fn read_again(&self, http: &Http, before: &Stats) -> Result<Points, CallError> {
        let mut again = Points::new();
        for name in &self.series {
            again.insert(name.clone(), points_of(http, name, SHORT_PAGES).await?);
        }
        let after: Stats = http.get("/stats").await?;
        if after == *before { Ok(again) } else { Err(CallError::Unknown("some came meanwhile".into())) }
    }

    /// Series and values of all points that are still there; `None` if they cannot be read in time.
    async fn left(&self, http: &Http) -> Option<BTreeSet<(String, u64)>> {
        let mut left = BTreeSet::new();
        for (name, points) in self.points(http).await? {
            left.extend(points.into_iter().map(|(_, value)| (name.clone(), value)));
        }
        Some(left)
    }

    /// Everything that is stored; `None` if it cannot be read in time.
    async fn read_all(&self, http: &Http) -> Option<Final> {
        let deadline = Instant::now() + RECOVERY;
        if self.queues.into {
            self.put_last(http.client, deadline).await;
        }
        loop {
            // A write of unknown outcome may still arrive: what is read must have stood still.
            let tried = async {
                let before: Stats = http.get("/stats").await?;
                let kept_ms = self.kept_ms;
                let mut found = Final { stats: before, kept_ms, ..Final::default() };
                for name in self.series.iter().chain(&self.queues.last_series) {
                    found.points.insert(name.clone(), points_of(http, name, 0).await?);
                    let path = format!("/rollups?name={name}&window=20s&by=");
                    let windows: RollupAnswer = http.get(&path).await?;
                    let windows = windows.series.into_iter().flat_map(|series| series.windows);
                    let windows =
                        windows.map(|window| (window.start, window.count, window.sum.unwrap_or(0.0)));
                    found.windows.insert(name.clone(), windows.collect());
                    if kept_ms.is_some() && found.points[name] != points_of(http, name, 0).await? {
                        return Err(CallError::Unknown("some were forgotten meanwhile".into()));
                    }
                }
                found.read_ns = self.world.now_ns();
                found.epoch_ms = time::wall_ms() - found.read_ns / 1_000_000;
                if self.queues.out {
                    found.published = queues::published().await;
                }
                let after: Stats = http.get("/stats").await?;
                Ok::<_, CallError>((found, before == after))
            };
            match tried.await {
                // What has not come through when time is up is missing.
                Ok((found, true))
                    if queues::is_complete(&self.queues, &found)
                        || (Instant::now() >= deadline && self.queues.out == found.published.is_some()) =>
                {
                    return Some(found);
                }
                _ if Instant::now() >= deadline => return None,
                _ => time::sleep(PAUSE).await,
            }
        }
    }
}

/// A batch. Of those that break a rule every other one lies in the far future, where that is `timed`.
fn body_of(metrics: &[(String, u64)], wrong: u64, timestamp: Option<u64>, timed: bool) -> Bytes {
    let time = timestamp.map_or(String::new(), |at| format!(",\"timestamp\":{at}"));
    let good = metrics.iter().map(|(name, value)| {
        let host = value % HOSTS;
        format!(r#"{{"name":"{name}","value":{value},"type":"gauge","tags":{{"host":"h{host}"}}{time}}}"#)
    });
    let nameless = || r#"{"name":"","value":1}"#.to_owned();
    // The end of the year 9999, where no value of a run is. Some under names of their own: a partition then refuses all
    // that it gets of the batch.
    let far = |name: &str| format!(r#"{{"name":"{name}","value":0,"timestamp":253402300799999}}"#);
    let wrong = (0..wrong).map(|n| match metrics.first() {
        Some((name, value)) if timed && n % 2 == 1 && value % 2 == 0 => far(name),
        Some((_, value)) if timed && n % 2 == 1 => far(&format!("future-{}", value % 9)),
        _ => nameless(),
    });
    let all: Vec<String> = good.chain(wrong).collect();
    Bytes::from(format!(r#"{{"metrics":[{}]}}"#, all.join(",")))
}

fn count_in(answer: &QueryAnswer) -> u64 {
    let points = answer.series.iter().flat_map(|series| &series.points);
    let counts = points.filter_map(|(_, value)| match value {
        // A count of a run is far below what a float holds exactly.
        Some(Value::Number(number)) => Some(*number as u64),
        _ => None,
    });
    counts.sum()
}

/// Times and values of all points of a series, the first ones on as many short pages.
async fn points_of(http: &Http, name: &str, mut short: usize) -> Result<Vec<(u64, u64)>, CallError> {
    let (mut after, mut found) = (0, Vec::new());
    loop {
        let limit = if short > 0 { 1 + rt::random::u64() % SHORT_PAGE } else { http.page };
        short = short.saturating_sub(1);
        let path = format!("/query?name={name}&limit={limit}&after={after}");
        let page: QueryAnswer = http.get(&path).await?;
        for (at, value) in page.series.into_iter().flat_map(|series| series.points) {
            if let Some(Value::Number(value)) = value {
                found.push((at, value as u64));
            }
        }
        match page.next_after {
            Some(next) => after = next,
            None => return Ok(found),
        }
    }
}

/// The API as one client sees it. What it posts is counted for the limit checker.
struct Http {
    api: Client,
    client: u32,
    /// Points on a page, at most.
    page: u64,
    admissions: Arc<Admissions>,
}

impl Http {
    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, CallError> {
        let absent = || CallError::Unknown("there is no such metric".into());
        self.api.read(path).await?.answer.ok_or_else(absent)
    }

    async fn post_once(&self, request: &ApiRequest<'_>) -> Result<BatchAnswer, CallError> {
        let endpoint = self.api.next_endpoint()?;
        let posted = self.admissions.sent(self.client, endpoint);
        let answer = self.api.send_to(endpoint, request, PATIENCE).await;
        if let Err(CallError::Rejected { status: 429, .. }) = &answer {
            self.admissions.refused(&posted);
        }
        let answer = answer?;
        self.admissions.answered(posted);
        serde_json::from_slice(answer.body()).map_err(|error| CallError::Unknown(error.to_string()))
    }
}

/// Sums by window of 20 s, as the checker works them out.
fn windows_of(points: &[(u64, u64)]) -> BTreeMap<u64, (u64, u64)> {
    let mut windows: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    for (at, value) in points {
        let window = windows.entry(at - at % 20_000).or_default();
        *window = (window.0 + 1, window.1 + value);
    }
    windows
}
