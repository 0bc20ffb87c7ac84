//! An HTTP/2 connection of one user, with one request under way at a time, as over HTTP/1.1.

use super::ANSWER_BYTES_MAX;
use super::answer::Answer;
use super::failure::Failure;
use super::stream::Stream;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use httparse::{EMPTY_HEADER, Status};
use hyper::Request;
use hyper::body::Bytes;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use std::time::Instant;

/// Headers that a request may have.
const HEADERS_MAX: usize = 64;

/// Closed when it is dropped.
pub(super) struct Http2 {
    sender: SendRequest<Full<Bytes>>,
    scheme: &'static str,
}

impl Http2 {
    pub(super) async fn open(stream: Stream) -> Result<Self, Failure> {
        let scheme = if matches!(stream, Stream::Plain(_)) { "http" } else { "https" };
        let opened = handshake(TokioExecutor::new(), TokioIo::new(stream)).await;
        let (sender, connection) = opened.map_err(|_| Failure::Connect)?;
        tokio::spawn(connection);
        Ok(Self { sender, scheme })
    }

    /// False once the server has said that it closes.
    pub(super) fn is_idle(&self) -> bool {
        self.sender.is_ready()
    }

    /// [`Failure::Connect`] if the connection was closed before the request left.
    pub(super) async fn exchange(
        &mut self,
        request: &[u8],
        first_byte: &mut Option<Instant>,
    ) -> Result<Answer, Failure> {
        let request = converted(request, self.scheme).ok_or(Failure::Transport)?;
        let answer = self.sender.send_request(request).await;
        let answer = answer
            .map_err(|error| if error.is_canceled() { Failure::Connect } else { Failure::Transport })?;
        *first_byte = Some(Instant::now());
        let status = answer.status().as_u16();
        let body = Limited::new(answer.into_body(), ANSWER_BYTES_MAX).collect().await;
        let body =
            body.map_err(
                |error| {
                    if error.is::<LengthLimitError>() { Failure::TooLong } else { Failure::Transport }
                },
            )?;
        Ok(Answer { status, body: body.to_bytes().to_vec(), reusable: true })
    }
}

/// A request that was written for HTTP/1.1. `None` if its path is none for HTTP/2.
fn converted(request: &[u8], scheme: &str) -> Option<Request<Full<Bytes>>> {
    let mut headers = [EMPTY_HEADER; HEADERS_MAX];
    let mut head = httparse::Request::new(&mut headers);
    let Ok(Status::Complete(start)) = head.parse(request) else { return None };
    let mut builder = Request::builder().method(head.method?);
    let mut host = "";
    for header in head.headers.iter() {
        if header.name.eq_ignore_ascii_case("host") {
            host = std::str::from_utf8(header.value).ok()?;
        } else {
            builder = builder.header(header.name, header.value);
        }
    }
    let address = format!("{scheme}://{host}{}", head.path?);
    builder.uri(address).body(Full::new(Bytes::copy_from_slice(&request[start..]))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection::{Connections, Target, Wire};
    use hyper::Response;
    use hyper::body::Incoming;
    use hyper::service::service_fn;
    use std::convert::Infallible;
    use std::time::Duration;
    use tokio::net::TcpListener;

    /// Says what was asked, and with which host and body.
    async fn echo(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
        let (head, body) = request.into_parts();
        let body = body.collect().await.expect("a whole body").to_bytes();
        let token = head.headers.get("authorization").map(|value| value.to_str().expect("text").to_owned());
        let said = format!("{} {} {token:?} {}", head.method, head.uri, String::from_utf8_lossy(&body));
        Ok(Response::builder().status(201).body(Full::new(said.into())).expect("a good answer"))
    }

    /// Serves HTTP/2 alone; closes the first connection once it has answered.
    async fn serve(listener: TcpListener) {
        for number in 0.. {
            let (stream, _) = listener.accept().await.expect("a client");
            let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
            let connection = server.serve_connection(TokioIo::new(stream), service_fn(echo));
            tokio::spawn(async move {
                let mut connection = std::pin::pin!(connection);
                let while_served = Duration::from_millis(300);
                if number == 0 && tokio::time::timeout(while_served, connection.as_mut()).await.is_err() {
                    connection.as_mut().graceful_shutdown();
                }
                connection.await
            });
        }
    }

    #[tokio::test]
    async fn requests_go_over_http2_and_a_closed_connection_is_replaced() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("the socket is bound").port();
        tokio::spawn(serve(listener));
        let wire = Wire { http2: true, ..Wire::default() };
        let target = Target { host: "127.0.0.1".to_owned(), port, wire, ..Target::default() };
        let request = b"POST /a?b=c HTTP/1.1\r\nhost: shop:81\r\nauthorization: Bearer t\r\n\
                        content-length: 4\r\n\r\nbody";
        let mut connections = Connections::new(Duration::from_secs(5));
        for pause in [0, 0, 600] {
            tokio::time::sleep(Duration::from_millis(pause)).await;
            let answer = connections.ask(&target, request, Instant::now()).await.expect("an answer");
            let said = String::from_utf8(answer.body).expect("text");
            assert_eq!(said, "POST http://shop:81/a?b=c Some(\"Bearer t\") body");
            assert_eq!(answer.status, 201);
        }
    }
}
