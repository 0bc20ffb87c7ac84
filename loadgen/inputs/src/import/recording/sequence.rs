//! What lies between the requests of a recording: redirects that the browser followed, and a person's pauses.

use super::{Exchange, Response, header};
use url::Url;

/// A shorter gap between requests is the page's work, not a person's pause.
const THINK_MIN_MS: i64 = 500;
/// Whoever records stops to look around, and every pause keeps a user busy.
const THINK_MAX_MS: i64 = 10_000;

pub(super) fn think_ms(before: &Exchange, after: &Exchange) -> Option<u64> {
    let gap = after.span_ms.as_ref()?.start.saturating_sub(before.span_ms.as_ref()?.end);
    let is_a_poll = before.method == "GET" && (&before.method, &before.url) == (&after.method, &after.url);
    (gap >= THINK_MIN_MS || is_a_poll && gap > 0).then(|| gap.min(THINK_MAX_MS).unsigned_abs() / 100 * 100)
}

/// Where its response redirects to.
fn location(exchange: &Exchange) -> Option<Url> {
    let Some(Response { status: 301..=303 | 307 | 308, headers, .. }) = &exchange.response else {
        return None;
    };
    exchange.url.join(header(headers, "location")?).ok()
}

/// Whether `next` is the browser following the redirect that `last` got, on the same server.
fn follows(last: &Exchange, next: &Exchange) -> bool {
    location(last).is_some_and(|url| {
        (url.path(), url.query()) == (next.url.path(), next.url.query())
            && [&url, &next.url].iter().all(|it| it.origin() == last.url.origin())
    })
}

/// Makes one exchange of each chain of redirects. A chain that ends in a redirect stays as it is: following it would
/// lead to a host that was left out, such as an identity provider.
pub(super) fn join_redirects(exchanges: Vec<Exchange>) -> Vec<Exchange> {
    let mut joined: Vec<Exchange> = Vec::new();
    for mut exchange in exchanges {
        while location(&exchange).is_none()
            && let Some(earlier) = joined.pop_if(|earlier| follows(earlier, &exchange))
        {
            let span_ms =
                earlier.span_ms.clone().zip(exchange.span_ms).map(|(first, last)| first.start..last.end);
            exchange = Exchange { follows_redirects: true, response: exchange.response, span_ms, ..earlier };
        }
        joined.push(exchange);
    }
    joined
}
