//! A histogram of each second in the interval log of `HdrHistogram`, written while the load goes on.
//!
//! Its tools leave out what has a tag, unless they are told otherwise: seconds that are not measured have `warm-up`.

use super::progress::Interval;
use hdrhistogram::serialization::V2DeflateSerializer;
use hdrhistogram::serialization::interval_log::{IntervalLogWriterBuilder, Tag};
use std::io::{self, Write};
use std::time::{Duration, Instant, SystemTime};

const SECOND: Duration = Duration::from_secs(1);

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
            .add_comment("Microseconds from the moment a request was due to the end of its response")
            .with_start_time(now)
            .with_base_time(now)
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
        // Without a beginning of its own this writes the line alone.
        IntervalLogWriterBuilder::new()
            .begin_log_with(&mut self.file, &mut self.serializer)?
            .write_histogram(interval.intended, start, SECOND, tag)?;
        Ok(self.file.flush()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hdrhistogram::Histogram;
    use hdrhistogram::serialization::interval_log::{IntervalLogIterator, LogEntry};
    use reports::model::LoadSecond;

    #[test]
    fn a_log_has_one_beginning_and_tells_the_warm_up() {
        let mut intended = Histogram::<u64>::new(3).expect("three digits");
        intended.record(1_234).expect("it resizes");
        let mut log = IntervalLog::begin(Vec::<u8>::new()).expect("memory takes everything");
        for warm_up in [true, false] {
            let second = LoadSecond { warm_up, ..LoadSecond::default() };
            log.write(&Interval::of(&second, &intended)).expect("memory takes everything");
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
        assert_eq!((last.duration(), last.max()), (SECOND, 1_234.0));
    }
}
