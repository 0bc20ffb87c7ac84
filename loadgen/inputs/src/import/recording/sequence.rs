//! What lies between the requests of a recording: a person's pauses.

use super::Exchange;

/// A shorter gap between requests is the page's work, not a person's pause.
const THINK_MIN_MS: i64 = 500;
/// Whoever records stops to look around, and every pause keeps a user busy.
const THINK_MAX_MS: i64 = 10_000;

pub(super) fn think_ms(before: &Exchange, after: &Exchange) -> Option<u64> {
    let gap = after.span_ms.as_ref()?.start.saturating_sub(before.span_ms.as_ref()?.end);
    let is_a_poll = before.method == "GET" && (&before.method, &before.url) == (&after.method, &after.url);
    (gap >= THINK_MIN_MS || is_a_poll && gap > 0).then(|| gap.min(THINK_MAX_MS).unsigned_abs() / 100 * 100)
}
