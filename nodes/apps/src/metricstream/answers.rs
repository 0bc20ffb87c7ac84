//! Answers that are lists of series, and may be long: what is streamed of them, and what that takes meanwhile.

use client::metricstream as wire;
use serde::Serialize;
use std::collections::BTreeMap;

/// What a series takes beside its texts, about: most of it is the smallest node of a map.
const SERIES_BYTES: usize = 640;
/// The same for a tag, a point and a window; of the last two, their JSON is more.
const TAG_BYTES: usize = 100;
const POINT_BYTES: usize = 48;
const WINDOW_BYTES: usize = 256;

/// An answer whose last list is its series.
pub(super) trait Answer: Serialize + Send + 'static {
    type Series: Serialize + Send + 'static;

    fn series(&mut self) -> &mut Vec<Self::Series>;

    fn bytes_of(series: &Self::Series) -> usize;
}

fn with_tags(tags: &BTreeMap<String, String>) -> usize {
    SERIES_BYTES + tags.iter().map(|(key, value)| TAG_BYTES + key.len() + value.len()).sum::<usize>()
}

impl Answer for wire::QueryAnswer {
    type Series = wire::QuerySeries;

    fn series(&mut self) -> &mut Vec<Self::Series> {
        &mut self.series
    }

    fn bytes_of(series: &Self::Series) -> usize {
        let points = series.points.iter().map(|(_, value)| match value {
            Some(wire::Value::Text(member)) => POINT_BYTES + member.len(),
            _ => POINT_BYTES,
        });
        with_tags(&series.tags) + points.sum::<usize>()
    }
}

impl Answer for wire::RollupAnswer {
    type Series = wire::RollupSeries;

    fn series(&mut self) -> &mut Vec<Self::Series> {
        &mut self.series
    }

    fn bytes_of(series: &Self::Series) -> usize {
        with_tags(&series.tags) + WINDOW_BYTES * series.windows.len()
    }
}

impl Answer for wire::SeriesAnswer {
    type Series = wire::SeriesEntry;

    fn series(&mut self) -> &mut Vec<Self::Series> {
        &mut self.series
    }

    fn bytes_of(series: &Self::Series) -> usize {
        with_tags(&series.tags) + series.name.len()
    }
}
