//! From the bytes of a batch to one command a partition.
//!
//! The common case, a batch without a mistake, is read once and in place: texts are borrowed from the body.
//! Only when that fails is every metric read for itself, to say which ones are wrong and why. Plain JSON
//! takes a shorter way to the same metrics, see `plain`.

mod plain;

use super::command::{Counts, Kind, MAX_NAME_BYTES, MAX_TAGS, MAX_TEXT_BYTES, MAX_TIME_MS, Part};
use super::definitions::Definitions;
use client::metricstream::ItemError;
use platform::http::error::ApiError;
use platform::partition;
use replica::GroupId;
use replica::codec::to_bytes;
use serde::de::{Error as _, MapAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::time::UNIX_EPOCH;
use xxhash_rust::xxh3::xxh3_64;

/// Metrics in a batch at most.
pub const MAX_METRICS: usize = 10_000;
/// Largest body of a batch.
pub const MAX_BODY_BYTES: usize = 2 << 20;
/// What it costs to read a byte of a body, in nanoseconds.
const BYTE_NS: u64 = 4;
/// Mistakes that an answer names at most; it counts all of them.
pub const MAX_ERRORS: usize = 100;
/// Names whose groups are remembered while a batch is read.
const RECENT_NAMES: usize = 128;

/// A batch as it was sent.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Batch<'a> {
    #[serde(borrow)]
    metrics: Vec<Metric<'a>>,
}

/// The same, with metrics that may be anything.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LooseBatch<'a> {
    #[serde(borrow)]
    metrics: Vec<&'a RawValue>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Metric<'a> {
    #[serde(borrow)]
    name: Text<'a>,
    #[serde(borrow)]
    value: Given<'a>,
    #[serde(rename = "type", default = "gauge")]
    kind: Kind,
    #[serde(borrow, default)]
    tags: Tags<'a>,
    #[serde(default, deserialize_with = "time")]
    timestamp: Option<u64>,
}

fn time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    Ok(Option::<Time>::deserialize(deserializer)?.map(|Time(at_ms)| at_ms))
}

fn gauge() -> Kind {
    Kind::Gauge
}

/// A text, borrowed where it holds no escapes.
#[derive(Deserialize)]
#[serde(transparent)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// A value: a number, or a text for a set.
enum Given<'a> {
    Number(f64),
    Text(Cow<'a, str>),
}

/// Tags in the order of their keys.
#[derive(Default)]
struct Tags<'a>(Vec<(Text<'a>, Text<'a>)>);

/// Milliseconds since the Unix epoch, also from a text such as `2024-11-25T20:59:23Z`.
struct Time(u64);

struct TimeVisitor;

impl Visitor<'_> for TimeVisitor {
    type Value = Time;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("milliseconds since the Unix epoch, or a time in UTC such as 2024-11-25T20:59:23Z")
    }
    fn visit_u64<E>(self, value: u64) -> Result<Self::Value, E> {
        Ok(Time(value))
    }
    fn visit_i64<E: serde::de::Error>(self, value: i64) -> Result<Self::Value, E> {
        Err(E::invalid_value(Unexpected::Signed(value), &self))
    }
    fn visit_str<E: serde::de::Error>(self, value: &str) -> Result<Self::Value, E> {
        let at = humantime::parse_rfc3339_weak(value).ok();
        let since = at.and_then(|at| at.duration_since(UNIX_EPOCH).ok());
        let at_ms = since.and_then(|since| u64::try_from(since.as_millis()).ok());
        at_ms.map(Time).ok_or_else(|| E::invalid_value(Unexpected::Str(value), &self))
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TimeVisitor)
    }
}

struct GivenVisitor;

impl<'de> Visitor<'de> for GivenVisitor {
    type Value = Given<'de>;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number, or a string for a set")
    }
    fn visit_u64<E>(self, value: u64) -> Result<Self::Value, E> {
        Ok(Given::Number(value as f64))
    }
    fn visit_i64<E>(self, value: i64) -> Result<Self::Value, E> {
        Ok(Given::Number(value as f64))
    }
    fn visit_f64<E>(self, value: f64) -> Result<Self::Value, E> {
        Ok(Given::Number(value))
    }
    fn visit_borrowed_str<E>(self, value: &'de str) -> Result<Self::Value, E> {
        Ok(Given::Text(Cow::Borrowed(value)))
    }
    fn visit_str<E>(self, value: &str) -> Result<Self::Value, E> {
        Ok(Given::Text(Cow::Owned(value.to_owned())))
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Given<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(GivenVisitor)
    }
}

struct TagsVisitor;

impl<'de> Visitor<'de> for TagsVisitor {
    type Value = Tags<'de>;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object of strings")
    }
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut tags: Vec<(Text<'de>, Text<'de>)> = Vec::new();
        while let Some(tag) = map.next_entry()? {
            if tags.len() >= MAX_TAGS {
                return Err(A::Error::custom(format!("more than {MAX_TAGS} tags")));
            }
            tags.push(tag);
        }
        tags.sort_by(|a, b| a.0.0.cmp(&b.0.0));
        if let Some(twice) = tags.windows(2).find(|two| two[0].0.0 == two[1].0.0) {
            return Err(A::Error::custom(format!("the tag {:?} comes twice", twice[0].0.0)));
        }
        Ok(Tags(tags))
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Tags<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(TagsVisitor)
    }
}

/// One rule for names, tags and members.
#[inline]
fn check_text(what: fmt::Arguments<'_>, text: &str, shortest: usize, longest: usize) -> Result<(), String> {
    if (shortest..=longest).contains(&text.len()) && text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
        return Ok(());
    }
    check_unusual_text(what, text, shortest, longest)
}

#[cold]
fn check_unusual_text(
    what: fmt::Arguments<'_>,
    text: &str,
    shortest: usize,
    longest: usize,
) -> Result<(), String> {
    if text.len() < shortest || text.len() > longest {
        return Err(format!("{what} has {} bytes; allowed are {shortest} to {longest}", text.len()));
    }
    match text.chars().find(|c| c.is_control()) {
        Some(found) => Err(format!("{what} holds the control character {found:?}")),
        None => Ok(()),
    }
}

impl Metric<'_> {
    fn check(&self) -> Result<(), String> {
        check_text(format_args!("`name`"), &self.name.0, 1, MAX_NAME_BYTES)?;
        for (key, value) in &self.tags.0 {
            check_text(format_args!("the key of a tag"), &key.0, 1, MAX_TEXT_BYTES)?;
            check_text(format_args!("the tag {:?}", key.0), &value.0, 0, MAX_TEXT_BYTES)?;
        }
        if self.timestamp.is_some_and(|at| at > MAX_TIME_MS) {
            return Err(format!("`timestamp` is milliseconds since the Unix epoch, {MAX_TIME_MS} at most"));
        }
        match (self.kind, &self.value) {
            (Kind::Set, Given::Text(member)) => {
                check_text(format_args!("`value`"), member, 1, MAX_TEXT_BYTES)
            }
            (kind, Given::Text(_)) => {
                Err(format!("`value` of a {} must be a number; only a set takes a string", kind.name()))
            }
            (_, Given::Number(value)) if !value.is_finite() => Err("`value` must be a finite number".into()),
            (Kind::Counter, Given::Number(value)) if *value < 0.0 => {
                Err("`value` of a counter is an increment, and never below zero".into())
            }
            _ => Ok(()),
        }
    }
}

/// Where the metrics of one batch go.
struct Router<'a, 'w> {
    partitions: u32,
    wanted: &'w dyn Fn(GroupId) -> bool,
    /// Metrics that a part has room for at first: twice its share, as names do not spread evenly.
    room: usize,
    /// A batch has few names, as a rule. Of two that meet in one place, the later one stays.
    recent: [Option<(&'a str, GroupId)>; RECENT_NAMES],
}

impl<'a, 'w> Router<'a, 'w> {
    fn new(metrics: usize, partitions: u32, wanted: &'w dyn Fn(GroupId) -> bool) -> Self {
        let room = metrics.min(2 * metrics.div_ceil(partitions.max(1) as usize));
        Router { partitions, wanted, room, recent: [None; RECENT_NAMES] }
    }

    fn group_of(&mut self, name: &Text<'a>) -> GroupId {
        let Cow::Borrowed(name) = name.0 else { return partition::group_of(&name.0, self.partitions) };
        let recent = &mut self.recent[xxh3_64(name.as_bytes()) as usize % RECENT_NAMES];
        match *recent {
            Some((known, group)) if known == name => group,
            _ => recent.insert((name, partition::group_of(name, self.partitions))).1,
        }
    }
}

/// The columns of one partition while they are filled.
struct Filling<'a> {
    series: Definitions,
    of: Vec<u32>,
    times: Vec<u64>,
    timed: bool,
    values: Vec<u8>,
    members: Vec<Cow<'a, str>>,
    /// Numbers of the metrics in their batch.
    metrics: Vec<u32>,
}

impl<'a> Filling<'a> {
    fn with_capacity(metrics: usize) -> Self {
        Filling {
            series: Definitions::with_capacity(metrics),
            of: Vec::with_capacity(metrics),
            times: Vec::with_capacity(metrics),
            timed: false,
            values: Vec::with_capacity(metrics * size_of::<u64>()),
            members: Vec::new(),
            metrics: Vec::with_capacity(metrics),
        }
    }

    fn push(&mut self, metric: &Metric<'a>, number: u32) {
        let tags = metric.tags.0.iter().map(|(key, value)| (&*key.0, &*value.0));
        self.of.push(self.series.number_of(metric.kind, &metric.name.0, tags));
        self.times.push(metric.timestamp.map_or(0, |at| at + 1));
        self.timed |= metric.timestamp.is_some();
        self.metrics.push(number);
        let bits = match (metric.kind, &metric.value) {
            (Kind::Set, Given::Text(member)) => self.member(member.clone()),
            // 1 and 1.0 are one member.
            (Kind::Set, Given::Number(value)) => self.member(Cow::Owned((*value + 0.0).to_string())),
            // -0 and 0 are one number to users, and one pattern of bits to replicas.
            (_, Given::Number(value)) => (*value + 0.0).to_bits(),
            (_, Given::Text(_)) => 0,
        };
        self.values.extend_from_slice(&bits.to_le_bytes());
    }

    fn member(&mut self, member: Cow<'a, str>) -> u64 {
        self.members.push(member);
        self.members.len() as u64 - 1
    }

    fn part(&self, digest: u64, counts: Counts) -> Part<'_> {
        Part {
            digest,
            counts,
            series: self.series.iter().collect(),
            of: self.of.clone(),
            times: if self.timed { self.times.clone() } else { Vec::new() },
            values: &self.values,
            members: self.members.iter().map(|member| &**member).collect(),
        }
    }
}

/// Batches that were read: what goes where, and what is wrong with the rest.
#[derive(Default)]
pub struct Sorted<'a> {
    parts: BTreeMap<GroupId, Filling<'a>>,
    /// Metrics of the batch.
    pub count: u64,
    /// Metrics that break a rule.
    pub rejected: u64,
    /// The first mistakes.
    pub errors: Vec<ItemError>,
}

impl Sorted<'_> {
    /// Groups that get a part.
    pub fn groups(&self) -> impl Iterator<Item = GroupId> {
        self.parts.keys().copied()
    }

    /// Metrics for a group.
    pub fn count_of(&self, group: GroupId) -> u64 {
        self.parts.get(&group).map_or(0, |part| part.of.len() as u64)
    }

    /// The part of a group; without points if it has none.
    pub fn part(&self, group: GroupId, digest: u64, counts: Counts) -> Part<'_> {
        let part = self.parts.get(&group).map(|part| part.part(digest, counts));
        part.unwrap_or_else(|| Part { digest, counts, ..Part::default() })
    }

    /// The number in the batch of a point of a group's part.
    pub fn metric(&self, group: GroupId, point: u32) -> Option<u32> {
        self.parts.get(&group)?.metrics.get(point as usize).copied()
    }

    /// The own time of a point of a group's part.
    pub fn time(&self, group: GroupId, point: u32) -> Option<u64> {
        self.parts.get(&group)?.times.get(point as usize)?.checked_sub(1)
    }

    /// Hash over everything in the batch.
    pub fn digest(&self) -> u64 {
        self.parts.iter().fold(self.rejected, |hash, (group, part)| {
            let bytes = to_bytes(&part.part(0, Counts::default()));
            xxhash_rust::xxh3::xxh3_64_with_seed(&bytes, hash ^ group)
        })
    }

    /// Notes a mistake.
    pub fn reject(&mut self, index: u32, error: String) {
        self.rejected += 1;
        if self.errors.len() < MAX_ERRORS {
            self.errors.push(ItemError { index, error });
        }
    }
}

/// Reads a batch for a cluster of this many partitions.
///
/// # Errors
/// [`ApiError`] if it is not a batch at all.
pub fn sort(body: &[u8], partitions: u32) -> Result<Sorted<'_>, ApiError> {
    let mut sorted = Sorted::default();
    sorted.read(body, partitions, &|_| true)?;
    Ok(sorted)
}

fn check_count(count: usize) -> Result<u64, ApiError> {
    if !(1..=MAX_METRICS).contains(&count) {
        let text = format!("`metrics` holds {count} metrics; allowed are 1 to {MAX_METRICS}");
        return Err(ApiError::invalid("invalid-value", text));
    }
    Ok(count as u64)
}

impl<'a> Sorted<'a> {
    /// Reads one batch more; of the groups that are not wanted nothing is kept.
    ///
    /// # Errors
    /// [`ApiError`] if it is not a batch at all.
    pub fn read(
        &mut self,
        body: &'a [u8],
        partitions: u32,
        wanted: &dyn Fn(GroupId) -> bool,
    ) -> Result<(), ApiError> {
        rt::task::work(BYTE_NS * body.len() as u64);
        // Items may be tiny and all wrong: what is reserved for them must follow the body, which is accounted for.
        let expected = |metrics: usize| metrics.min(body.len() / 64);
        // Looked at once, and not text by text.
        let text = std::str::from_utf8(body).ok();
        if let Some(batch) = text.and_then(plain::scan) {
            self.count += check_count(batch.count())?;
            let mut router = Router::new(expected(batch.count()), partitions, wanted);
            batch.each(|number, metric| self.take(number, metric, &mut router));
            return Ok(());
        }
        match text.and_then(|text| serde_json::from_str::<Batch<'_>>(text).ok()) {
            Some(batch) => {
                self.count += check_count(batch.metrics.len())?;
                let mut router = Router::new(expected(batch.metrics.len()), partitions, wanted);
                for (number, metric) in (0..).zip(&batch.metrics) {
                    self.take(number, metric, &mut router);
                }
            }
            None => {
                let batch: LooseBatch<'_> = serde_json::from_slice(body).map_err(|error| {
                    let code = if error.is_data() { "invalid-value" } else { "invalid-json" };
                    ApiError::invalid(code, format!("the body is not a batch: {error}"))
                })?;
                self.count += check_count(batch.metrics.len())?;
                let mut router = Router::new(0, partitions, wanted);
                for (number, raw) in (0..).zip(batch.metrics) {
                    match serde_json::from_str::<Metric<'_>>(raw.get()) {
                        Ok(metric) => self.take(number, &metric, &mut router),
                        Err(error) => self.reject(number, error.to_string()),
                    }
                }
            }
        }
        Ok(())
    }

    /// Reads a message of a queue: a batch, or one metric. What is neither is one mistake.
    pub fn read_message(&mut self, body: &'a [u8], partitions: u32, wanted: &dyn Fn(GroupId) -> bool) {
        if body.len() > MAX_BODY_BYTES {
            self.count += 1;
            self.reject(0, format!("it has {} bytes; allowed are {MAX_BODY_BYTES}", body.len()));
            return;
        }
        let Err(error) = self.read(body, partitions, wanted) else { return };
        self.count += 1;
        match serde_json::from_slice::<Metric<'_>>(body) {
            Ok(metric) => self.take(0, &metric, &mut Router::new(1, partitions, wanted)),
            Err(_) => self.reject(0, error.to_string()),
        }
    }

    fn take(&mut self, number: u32, metric: &Metric<'a>, router: &mut Router<'a, '_>) {
        if let Err(error) = metric.check() {
            self.reject(number, error);
            return;
        }
        let group = router.group_of(&metric.name);
        if (router.wanted)(group) {
            let part = self.parts.entry(group).or_insert_with(|| Filling::with_capacity(router.room));
            part.push(metric, number);
        }
    }
}
