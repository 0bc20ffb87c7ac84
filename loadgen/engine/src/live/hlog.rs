//! A histogram of each second in the interval log of `HdrHistogram`, written while the load goes on.
//!
//! Its tools leave out what has a tag, unless they are told otherwise: seconds that are not measured have `warm-up`.
//! They take values for nanoseconds, and the column of maxima for milliseconds.

use crate::progress::Interval;
use hdrhistogram::Histogram;
use hdrhistogram::serialization::V2DeflateSerializer;
use hdrhistogram::serialization::interval_log::{IntervalLogWriterBuilder, Tag};
use std::io::{self, Write};
use std::time::{Duration, Instant, SystemTime};

const SECOND: Duration = Duration::from_secs(1);
const NANOS_PER_MILLI: f64 = 1e6;

/// A log that has begun. It ends with the first second that cannot be written.
pub(super) struct IntervalLog<W> {
    file: W,
    serializer: V2DeflateSerializer,
    begin: Instant,
    written: anyhow::Result<()>,
}

impl<W: Write> IntervalLog<W> {
    /// Writes the beginning of a log.
    pub(super) fn begin(mut file: W) -> io::Result<Self> {
        let (now, mut serializer) = (SystemTime::now(), V2DeflateSerializer::new());
        IntervalLogWriterBuilder::new()
            .add_comment("Nanoseconds from the moment a request was due to the end of its response")
            .with_start_time(now)
            .with_base_time(now)
            .with_max_value_divisor(NANOS_PER_MILLI)
            .begin_log_with(&mut file, &mut serializer)?;
        Ok(Self { file, serializer, begin: Instant::now(), written: Ok(()) })
    }

    /// Adds the second that just ended.
    pub(super) fn add(&mut self, interval: &Interval<'_>) {
        if self.written.is_ok() {
            self.written = self.write(interval);
        }
    }

    /// Is the log whole?
    pub(super) fn end(self) -> anyhow::Result<()> {
        self.written
    }

    fn write(&mut self, interval: &Interval<'_>) -> anyhow::Result<()> {
        let tag = if interval.second.warm_up { Tag::new("warm-up") } else { None };
        let start = self.begin.elapsed().saturating_sub(SECOND);
        let mut nanoseconds = Histogram::<u64>::new(3)?;
        for point in interval.intended.iter_recorded() {
            nanoseconds.record_n(point.value_iterated_to() * 1_000, point.count_at_value())?;
        }
        // A writer borrows its file, so each second has a new one, whose opening comment is dropped.
        let mut lines = Vec::new();
        IntervalLogWriterBuilder::new()
            .with_max_value_divisor(NANOS_PER_MILLI)
            .begin_log_with(&mut lines, &mut self.serializer)?
            .write_histogram(&nanoseconds, start, SECOND, tag)?;
        for line in lines.split_inclusive(|byte| *byte == b'\n').filter(|line| !line.starts_with(b"#")) {
            self.file.write_all(line)?;
        }
        Ok(self.file.flush()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hdrhistogram::serialization::Deserializer;
    use hdrhistogram::serialization::interval_log::{IntervalLogIterator, LogEntry};
    use reports::model::LoadSecond;

    #[test]
    fn a_log_has_one_beginning_and_tells_the_warm_up() {
        let mut intended = Histogram::<u64>::new(3).expect("three digits");
        intended.record(1_234).expect("it resizes");
        let mut log = IntervalLog::begin(Vec::<u8>::new()).expect("memory takes everything");
        for warm_up in [true, false] {
            let second = LoadSecond { warm_up, ..LoadSecond::default() };
            log.write(&crate::live::quiet_second(&second, &intended)).expect("memory takes everything");
        }
        let entries: Vec<LogEntry<'_>> =
            IntervalLogIterator::new(&log.file).collect::<Result<_, _>>().expect("a log");
        let [
            LogEntry::StartTime(_),
            LogEntry::BaseTime(_),
            LogEntry::Interval(first),
            LogEntry::Interval(last),
        ] = entries.as_slice()
        else {
            panic!("{entries:?}")
        };
        assert_eq!((first.tag().map(|tag| tag.as_str()), last.tag()), (Some("warm-up"), None));
        assert_eq!((last.duration(), last.max()), (SECOND, 1.235));
        let bytes = data_encoding::BASE64.decode(last.encoded_histogram().as_bytes()).expect("base64");
        let read: Histogram<u64> = Deserializer::new().deserialize(&mut &bytes[..]).expect("a histogram");
        assert!(read.len() == 1 && read.equivalent(read.max(), 1_234_000), "{}", read.max());
    }
}
