//! Server-sent events, and the traces that requests carry.

use crate::client::Listener;
use crate::server::Server;
use crate::{load, refusal};
use axum::body::Body;
use axum::response::IntoResponse;
use bytes::Bytes;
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
    let without = load(&[&Server::start().url("/"), "--events", "1"]);
    assert!(without.breakdown.requests[0].ok == 0 && without.text.contains("has no server-sent event"));
}

#[test]
fn a_stream_that_ends_in_an_error_is_one_unless_its_scenario_allows_that() {
    let server = Server::answering(|_| {
        ([("content-type", "text/event-stream")], "data: 1\n\nevent: error\ndata: busy\n\n").into_response()
    });
    let finished = load(&[&server.url("/")]);
    assert!(finished.code == 3 && finished.text.contains("events end in an error"), "{}", finished.text);
    for (allows_errors, successes) in [(false, 0), (true, 5)] {
        let scenario = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&scenario, format!("[[request]]\npath = '/'\nallow_errors = {allows_errors}"))
            .unwrap();
        let finished = load(&[&server.url("/"), "--scenario", scenario.path().to_str().unwrap()]);
        assert_eq!(finished.breakdown.requests[0].ok, successes);
    }
}

#[test]
fn compressed_events_count_although_they_are_not_timed() {
    let server = Server::answering(|_| {
        let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        std::io::Write::write_all(&mut packer, "data: 1\n\n".repeat(30).as_bytes()).unwrap();
        let headers = [("content-type", "text/event-stream"), ("content-encoding", "gzip")];
        (headers, packer.finish().unwrap()).into_response()
    });
    assert_eq!(load(&[&server.url("/"), "--events", "3"]).breakdown.requests[0].ok, 5);
}

#[test]
fn the_trace_of_a_scenario_gives_way_to_the_one_that_is_listed() {
    let (server, scenario) = (Server::start(), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(&scenario, "[[request]]\npath = '/'\nheaders.traceparent = 'recorded'").unwrap();
    let finished =
        load(&[&server.url("/"), "--traceparent", "--scenario", scenario.path().to_str().unwrap()]);
    let sent = String::from_iter(server.received().iter().map(|it| it.header("traceparent")));
    assert!(!sent.contains("recorded") && sent.contains(&finished.breakdown.slowest[0].trace_id), "{sent}");
}

#[test]
fn events_are_timed_over_http2_too() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let server = runtime.block_on(Listener::start(async |stream, _| {
        let mut connection = h2::server::Builder::new().max_concurrent_streams(1).handshake(stream).await?;
        let mut open = Vec::new();
        while let Some((_, mut respond)) = connection.accept().await.transpose()? {
            let head = http::Response::builder().header("content-type", "text/event-stream").body(())?;
            let mut body = respond.send_response(head, false)?;
            for piece in ["data: 1\n", "\n: ping\n\ndata: 2\n\n"] {
                body.send_data(Bytes::from(piece), false)?;
            }
            open.push(body);
        }
        Ok(())
    }));
    let finished = load(&[&format!("http://127.0.0.1:{}/", server.port), "--http2", "--events", "2"]);
    let row = &finished.breakdown.requests[0];
    let counts = [&row.first_event, &row.event_gap].map(|it| it.as_ref().map(|it| it.count));
    assert_eq!((row.ok, counts), (5, [Some(5), Some(5)]));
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
