//! Whatever curl or hyper can fetch, the generator can: all three read the same generated answers.

use super::*;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http_body_util::{BodyExt, Empty};
use hyper_util::rt::TokioIo;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use seedstorm_load::connection::read_answer;
use std::cell::Cell;
use std::io::Write;
use std::process::Command;
use tokio::io::AsyncWriteExt;

const CASES: u32 = 300;
const INTERIM: &[&str] = &["HTTP/1.1 100 Continue\n\n", "HTTP/1.1 103 Early Hints\nLink: </a.css>\n\n"];
const REASONS: &[&str] = &[" OK", "OK", "", " ", " Tr\u{e8}s bien", " 404 in two words"];
/// None of them says anything about the body, though some look as if.
const HEADERS: &[&str] = &[
    "Server: a\n",
    "empty:\n",
    "x-tight:a\n",
    "x-wide: \t a \t\n",
    "x-name: Zo\u{eb}\n",
    "x-folded: a\n b\n\tc\n",
    "x-spaced : a\n",
    "x(odd)/name: a\n",
    "x-control: a\u{1}\u{7f}b\n",
    "x-content-length: 1\n",
    "x-quote: transfer-encoding: chunked\n",
    "Set-Cookie: a=b; Path=/\n",
    "Connection: keep-alive\n",
    "Connection: Upgrade, close\n",
    "Content-Encoding: identity\n",
];
/// `#` stands for the length of the body.
const LENGTHS: &[&str] = &[
    "Content-Length: #\n",
    "content-length:#\n",
    "CONTENT-LENGTH: \t00#  \n",
    "Content-Length: #\nContent-Length: #\n",
    "Content-Length: #, #\n",
    "Content-Length: +#\n",
    "Content-Length: #; bytes\n",
    "Content-Length: 1\nContent-Length: #\n",
];
const CHUNKED: &[&str] = &[
    "Transfer-Encoding: chunked\n",
    "transfer-encoding:Chunked \n",
    "Content-Length: #\nTransfer-Encoding: chunked\n",
    "Transfer-Encoding: chunked\nContent-Length: 1\n",
];

#[derive(Clone, Debug)]
enum Framing {
    Length(&'static str),
    Chunks { header: &'static str, size: usize, suffix: &'static str, is_padded: bool, trailer: &'static str },
    UntilClosed,
}

/// An answer, and how it is spelled.
#[derive(Clone, Debug)]
struct Case {
    interim: Vec<&'static str>,
    status: u16,
    reason: &'static str,
    headers: Vec<&'static str>,
    line_end: &'static str,
    framing: Framing,
    body: Vec<u8>,
    is_compressed: bool,
    /// The connection ends there, within what follows the head.
    cut: Option<Index>,
    piece_bytes: usize,
}

fn framings() -> impl Strategy<Value = Framing> {
    let suffixes = select(&["", "", ";a=b", ";a=\"b;c\"", " "][..]);
    let chunks = (select(CHUNKED), 1..300_usize, suffixes, any::<bool>(), select(&["", "Sum: 1\n"][..]));
    prop_oneof![
        2 => select(LENGTHS).prop_map(Framing::Length),
        3 => chunks.prop_map(|(header, size, suffix, is_padded, trailer)| {
            Framing::Chunks { header, size, suffix, is_padded, trailer }
        }),
        1 => Just(Framing::UntilClosed),
    ]
}

prop_compose! {
    fn cases()(
        interim in vec(select(INTERIM), 0..3),
        status in select(&[200, 200, 201, 204, 302, 304, 404, 500, 599, 999][..]),
        reason in select(REASONS),
        headers in vec(select(HEADERS), 0..4),
        line_end in select(&["\r\n", "\r\n", "\r\n", "\r\n", "\r\n", "\n", "\r\r\n"][..]),
        framing in framings(),
        body in prop_oneof![vec(select(&b"\r\n0a"[..]), 0..20), vec(any::<u8>(), 0..5_000)],
        is_compressed in prop::bool::weighted(0.2),
        cut in prop::option::weighted(0.2, any::<Index>()),
        piece_bytes in 1..2_000_usize,
    ) -> Case {
        // curl hands out the beginning of a compressed body as if it were whole.
        let is_compressed = is_compressed && cut.is_none();
        Case { interim, status, reason, headers, line_end, framing, body, is_compressed, cut, piece_bytes }
    }
}

impl Case {
    fn has_body(&self) -> bool {
        !matches!(self.status, 204 | 304)
    }

    fn bytes(&self) -> Vec<u8> {
        let lines = |text: &str| text.replace('\n', self.line_end).into_bytes();
        let (mut body, mut headers) = (self.body.clone(), self.headers.concat());
        if self.is_compressed {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
            encoder.write_all(&body).expect("it is in memory");
            body = encoder.finish().expect("it is in memory");
            headers += "Content-Encoding: gzip\n";
        }
        let length = body.len().to_string();
        // What follows the end must not be taken for body.
        let (version, framing, mut rest) = match self.framing {
            _ if !self.has_body() => ("1.1", "", Vec::new()),
            Framing::UntilClosed => ("1.0", "", body),
            Framing::Length(header) => ("1.1", header, [body, lines("\n")].concat()),
            Framing::Chunks { header, size, suffix, is_padded, trailer } => {
                let chunks = body.chunks(size).flat_map(|chunk| {
                    let size =
                        if is_padded { format!("{:08X}", chunk.len()) } else { format!("{:x}", chunk.len()) };
                    [lines(&format!("{size}{suffix}\n")), chunk.to_vec(), lines("\n")].concat()
                });
                ("1.1", header, chunks.chain(lines(&format!("0{suffix}\n{trailer}\n\n"))).collect())
            }
        };
        rest.truncate(self.cut.map_or(usize::MAX, |cut| cut.index(rest.len() + 1)));
        let (interim, framing) = (self.interim.concat(), framing.replace('#', &length));
        let head = format!("{interim}HTTP/{version} {}{}\n{headers}{framing}\n", self.status, self.reason);
        [lines(&head), rest].concat()
    }
}

/// The status and the body, if the client accepts the answer.
type Fetched = Option<(u16, Vec<u8>)>;

fn curl(port: u16) -> Fetched {
    let mut curl = Command::new("curl");
    curl.args(["-q", "--silent", "--noproxy", "*", "--max-time", "60", "--compressed", "-w", "%{http_code}"]);
    let output = curl.arg(format!("http://127.0.0.1:{port}/")).output().expect("curl is installed");
    let (body, status) = output.stdout.split_last_chunk::<3>().filter(|_| output.status.success())?;
    Some((String::from_utf8_lossy(status).parse().ok()?, body.to_vec()))
}

async fn hyper(port: u16) -> Fetched {
    let stream = TcpStream::connect(("127.0.0.1", port)).await.expect("the server listens");
    let mut builder = hyper::client::conn::http1::Builder::new();
    builder.allow_obsolete_multiline_headers_in_responses(true).ignore_invalid_headers_in_responses(true);
    let (mut sender, connection) = builder.handshake(TokioIo::new(stream)).await.ok()?;
    tokio::spawn(connection);
    let (head, body) =
        sender.send_request(http::Request::new(Empty::<Bytes>::new())).await.ok()?.into_parts();
    Some((head.status.as_u16(), body.collect().await.ok()?.to_bytes().to_vec()))
}

/// Compares the three on one case, and says whether curl and hyper accepted it.
async fn compare(case: &Case) -> Result<[bool; 2], TestCaseError> {
    let (bytes, piece_bytes) = (Bytes::from(case.bytes()), case.piece_bytes);
    let served = bytes.clone();
    let server = Listener::start(move |mut stream, _| {
        let bytes = served.clone();
        async move {
            read_head(&mut stream).await?;
            for piece in bytes.chunks(piece_bytes) {
                stream.write_all(piece).await?;
                tokio::task::yield_now().await;
            }
            Ok(())
        }
    })
    .await;
    let ours =
        Connections::new(PATIENCE).ask(&server.target("http"), GET.as_bytes(), Instant::now()).await.ok();
    for size in [1, 2, 3, piece_bytes, bytes.len()] {
        prop_assert_eq!(&read_answer(bytes.chunks(size)).ok(), &ours, "in pieces of {}", size);
    }
    let raw = ours.as_ref().map(|answer| (answer.status, answer.body.clone()));
    let decoded = ours.and_then(|answer| Some((answer.status, answer.decoded().ok()?.into_owned())));
    if case.cut.is_none() {
        let body = if case.has_body() { case.body.clone() } else { Vec::new() };
        prop_assert_eq!(&decoded, &Some((case.status, body)));
    }
    let port = server.port;
    let (of_curl, of_hyper) = (tokio::task::spawn_blocking(move || curl(port)).await?, hyper(port).await);
    prop_assert!(of_curl.is_none() || of_curl == decoded, "curl: {:?}, we: {:?}", of_curl, decoded);
    prop_assert!(of_hyper.is_none() || of_hyper == raw, "hyper: {:?}, we: {:?}", of_hyper, raw);
    // A body that was cut short must not pass for a whole one.
    if let (Some((_, body)), Framing::Length(_) | Framing::Chunks { .. }) = (&decoded, &case.framing) {
        prop_assert!(!case.has_body() || *body == case.body);
    }
    Ok([of_curl.is_some(), of_hyper.is_some()])
}

#[test]
#[cfg(feature = "second-tier")]
fn whatever_curl_or_hyper_can_fetch_the_generator_can() {
    let config =
        Config { cases: CASES, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() };
    let accepted = [Cell::new(0), Cell::new(0)];
    let result = TestRunner::new(config).run(&cases(), |case| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for (count, has_accepted) in accepted.iter().zip(runtime.block_on(compare(&case))?) {
            count.set(count.get() + u32::from(has_accepted));
        }
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
    assert!(
        accepted.iter().all(|count| count.get() > CASES / 3),
        "curl and hyper accepted only {accepted:?}"
    );
}
