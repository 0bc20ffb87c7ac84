//! Averages of prefixes and of spans of time, of a few rows that are written for it.
//!
//! Nobody knows the time of a row from outside, but a span that begins later than the row is empty: so it is searched
//! for. At that time two spans meet, and the row belongs to the later one alone.

use super::{PATIENCE, answer_to, store};
use crate::recovery::aftermath::{PAUSE, RECOVERY};
use check::oracle::Compared;
use client::analytics::{AnalyticsQuery, Insert};
use client::{ApiRequest, Client};
use rt::time::{self, Instant};

/// Rows, no two of which have the same key. Spread over three partitions, there are some in each, and the first two
/// lie apart.
const ROWS: [(&str, f64); 4] =
    [("oracle-1", 1.0), ("oracle-12", 4.0), ("oracle-2", 10.0), ("oracle-3", 29.0)];
/// The last row: no other key begins with its own.
const LAST: (&str, f64) = ROWS[3];
/// By how much the time of the cluster may differ from this machine's. Where it differs by more, clocks were wrong, and
/// spans are not asked for.
const CLOCKS_MS: u64 = 1_000;

/// Writes the rows and asks for them. Compares nothing if it is not known of each whether it was written.
pub(super) async fn ask(api: &Client) -> Vec<Compared> {
    let begin_ms = time::wall_ms();
    for (key, value) in ROWS {
        let insert = Insert { partition_key: key.into(), value };
        let body = serde_json::to_vec(&insert).unwrap_or_default();
        if store(api, &ApiRequest::post("/insert", body.into(), Some(key))).await.is_err() {
            return Vec::new();
        }
    }
    let between = (begin_ms.saturating_sub(CLOCKS_MS), time::wall_ms() + CLOCKS_MS);
    let reader = Reader { api, deadline: Instant::now() + RECOVERY };
    let mut compared = Vec::new();
    for prefix in ["oracle-", "oracle-1", "oracle-2", "oracle-4"] {
        compared.extend(reader.compare(query(prefix, None, None), average(prefix)).await);
    }
    let Some(at_ms) = reader.time_of_last(between).await else { return compared };
    let spans = [
        (None, Some(at_ms), 0.0),
        (None, Some(at_ms + 1), LAST.1),
        (Some(at_ms), Some(at_ms + 1), LAST.1),
        (Some(at_ms), Some(at_ms), 0.0),
    ];
    for (from_ms, to_ms, expected) in spans {
        compared.extend(reader.compare(query(LAST.0, from_ms, to_ms), expected).await);
    }
    compared
}

/// The average of the rows whose keys begin with `prefix`; 0 if there are none.
fn average(prefix: &str) -> f64 {
    let values = ROWS.iter().filter(|(key, _)| key.starts_with(prefix)).map(|(_, value)| value);
    let (sum, count) = values.fold((0.0, 0.0), |(sum, count), value| (sum + value, count + 1.0));
    if count == 0.0 { 0.0 } else { sum / count }
}

fn query(prefix: &str, from_ms: Option<u64>, to_ms: Option<u64>) -> AnalyticsQuery {
    AnalyticsQuery { key_prefix: Some(prefix.into()), from_ms, to_ms }
}

/// Asks until it is answered, as long as there is time.
struct Reader<'a> {
    api: &'a Client,
    deadline: Instant,
}

impl Reader<'_> {
    /// An average that lacks no partition.
    async fn average(&self, query: &AnalyticsQuery) -> Option<f64> {
        loop {
            match answer_to(self.api, query).await {
                Ok(answer) if !answer.is_partial => return Some(answer.average),
                _ if Instant::now() + PATIENCE >= self.deadline => return None,
                _ => time::sleep(PAUSE).await,
            }
        }
    }

    async fn compare(&self, query: AnalyticsQuery, expected: f64) -> Option<Compared> {
        let answer = self.average(&query).await?;
        let question = format!("GET /analytics {}", serde_json::to_string(&query).unwrap_or_default());
        Some(Compared { question, answer: answer.to_string(), expected: expected.to_string() })
    }

    /// The time of the last row, if it lies between these two: the latest at which a span may begin that holds it.
    async fn time_of_last(&self, (mut from_ms, mut to_ms): (u64, u64)) -> Option<u64> {
        if !self.is_last_since(from_ms).await? || self.is_last_since(to_ms).await? {
            return None;
        }
        while to_ms - from_ms > 1 {
            let middle_ms = from_ms + (to_ms - from_ms) / 2;
            if self.is_last_since(middle_ms).await? {
                from_ms = middle_ms;
            } else {
                to_ms = middle_ms;
            }
        }
        Some(from_ms)
    }

    /// True if the last row is not older than that.
    async fn is_last_since(&self, from_ms: u64) -> Option<bool> {
        Some(self.average(&query(LAST.0, Some(from_ms), None)).await? != 0.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn averages_are_those_of_all_keys_with_the_prefix() {
        let expected =
            [("", 11.0), ("oracle-", 11.0), ("oracle-1", 2.5), ("oracle-12", 4.0), ("oracle-4", 0.0)];
        for (prefix, right) in expected {
            assert_eq!(average(prefix), right, "{prefix}");
        }
        assert_eq!(average(LAST.0), LAST.1);
    }

    #[test]
    fn the_first_two_rows_lie_apart() {
        let groups = ROWS.map(|(key, _)| platform::partition::group_of(key, 3));
        assert_eq!(groups, [1, 3, 2, 3]);
    }
}
