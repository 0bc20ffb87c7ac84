//! Server-sent events, and the traces that requests carry.

use crate::server::Server;
use crate::{load, refusal};
use axum::body::Body;
use axum::response::IntoResponse;
use futures::{StreamExt, stream};
use std::collections::BTreeSet;
use std::time::Duration;

const GAP: Duration = Duration::from_millis(20);

/// Three events and a comment. At `/endless` the stream then stays open.
fn events() -> Server {
    Server::answering(|request| {
        let pieces = stream::iter([
            "data: 1\n\n",
            ": ping\n\n",
            "event: a\r\ndata: 2\r\ndata: 2\r\n\r\n",
            "data: 3\n\n",
        ]);
        let pieces = pieces.then(async |it| (tokio::time::sleep(GAP).await, Ok::<_, std::io::Error>(it)).1);
        let rest = stream::pending().take(usize::from(request.uri == "/endless"));
        ([("content-type", "text/event-stream; charset=utf-8")], Body::from_stream(pieces.chain(rest)))
            .into_response()
    })
}

#[test]
fn events_are_timed_until_their_stream_ends_or_enough_have_come() {
    let server = events();
    for (path, flags, gaps) in
        [("/", &[][..], 10), ("/endless", &["--events", "2"], 5), ("/endless", &["--events", "3"], 10)]
    {
        let finished = load(&[&[&*server.url(path)], flags].concat());
        let row = &finished.breakdown.requests[0];
        let [first, gap] =
            [&row.first_event, &row.event_gap].map(|it| it.clone().expect("it has had events"));
        assert_eq!((row.ok, first.count, gap.count), (5, 5, gaps), "{flags:?}");
        assert!(first.min_us >= 19_000 && finished.text.contains("first p50"), "{first:?}");
    }
    assert!(load(&[&Server::start().url("/"), "--events", "1"]).breakdown.requests[0].first_event.is_none());
}

#[test]
fn each_request_has_a_trace_of_its_own_and_the_slowest_are_listed() {
    let server = Server::start();
    let finished = load(&[&server.url("/"), "--traceparent"]);
    let headers = Vec::from_iter(server.received().iter().map(|it| it.header("traceparent").to_owned()));
    assert!(
        headers.iter().all(|it| it.len() == 55 && it.starts_with("00-") && it.ends_with("-01")),
        "{headers:?}"
    );
    let (sent, slowest) =
        (BTreeSet::from_iter(headers.iter().map(|it| &it[3..35])), &finished.breakdown.slowest);
    assert_eq!((sent.len(), &sent), (5, &slowest.iter().map(|it| &*it.trace_id).collect()));
    assert!(slowest.is_sorted_by(|one, next| one.latency_us >= next.latency_us));
    assert!(finished.text.contains(&format!("<code>{}</code>", slowest[4].trace_id)));
    assert!(
        refusal(&[&server.url("/"), "--traceparent", "-H", "traceparent: x"])
            .contains("leave out the header")
    );
}
