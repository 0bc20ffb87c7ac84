//! Libraries that bring their own HTTP: tonic and hyper-util run on `rt`, given its executor, its time and its
//! connections.

use crate::arms::Place;
use bytes::{Buf, BufMut, Bytes};
use http_body_util::{BodyExt, Full};
use hyper_util::client::legacy::Client;
use rt::http::{Connector, Executor, ServeOptions, Timer, serve, serve_http2};
use std::convert::Infallible;
use std::task::{Context, Poll};
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::server::{NamedService, UnaryService};
use tonic::transport::Endpoint;
use tonic::{Code, Request, Response, Status, body::Body};

both_arms! {
    tonic_calls_and_is_answered,
    a_client_of_hyper_util_gets_an_answer,
}

/// Messages are bytes.
#[derive(Clone, Copy, Default)]
struct Plain;

impl Codec for Plain {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Plain;
    type Decoder = Plain;
    fn encoder(&mut self) -> Plain {
        Plain
    }
    fn decoder(&mut self) -> Plain {
        Plain
    }
}

impl Encoder for Plain {
    type Item = Bytes;
    type Error = Status;
    fn encode(&mut self, item: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(item);
        Ok(())
    }
}

impl Decoder for Plain {
    type Item = Bytes;
    type Error = Status;
    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

/// Says everything twice.
#[derive(Clone)]
struct Echo;

impl NamedService for Echo {
    const NAME: &'static str = "echo.Echo";
}

impl UnaryService<Bytes> for Echo {
    type Response = Bytes;
    type Future = std::future::Ready<Result<Response<Bytes>, Status>>;
    fn call(&mut self, request: Request<Bytes>) -> Self::Future {
        let said = request.into_inner();
        std::future::ready(match said.is_empty() {
            true => Err(Status::invalid_argument("say something")),
            false => Ok(Response::new([&said[..], &said[..]].concat().into())),
        })
    }
}

impl tower::Service<http::Request<Body>> for Echo {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = std::pin::Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }
    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let echo = self.clone();
        Box::pin(async move { Ok(tonic::server::Grpc::new(Plain).unary(echo, request).await) })
    }
}

async fn tonic_calls_and_is_answered(place: Place) {
    let listener = place.listen().await;
    let port = listener.local_addr().unwrap().port();
    let router = tonic::service::Routes::new(Echo).prepare().into_axum_router();
    let _server = serve_http2(listener, router).unwrap();
    let endpoint = Endpoint::from_shared(format!("http://127.0.0.1:{port}")).unwrap().executor(Executor);
    let channel = endpoint.connect_with_connector_lazy(Connector);
    let mut client = tonic::client::Grpc::new(channel);
    let path = http::uri::PathAndQuery::from_static("/echo.Echo/Say");
    for said in ["one", "two"] {
        client.ready().await.unwrap();
        let request = Request::new(Bytes::from(said));
        let answer = client.unary(request, path.clone(), Plain).await.unwrap().into_inner();
        assert_eq!(answer, format!("{said}{said}"));
    }
    client.ready().await.unwrap();
    let refused = client.unary(Request::new(Bytes::new()), path, Plain).await.unwrap_err();
    assert_eq!((refused.code(), refused.message()), (Code::InvalidArgument, "say something"));
}

async fn a_client_of_hyper_util_gets_an_answer(place: Place) {
    let listener = place.listen().await;
    let port = listener.local_addr().unwrap().port();
    let router = axum::Router::new().route("/", axum::routing::get(async || "hello"));
    let _server = serve(listener, router, ServeOptions::default()).unwrap();
    let client = Client::builder(Executor).timer(Timer).pool_timer(Timer).build::<_, Full<Bytes>>(Connector);
    for _ in 0..2 {
        let answer = client.get(format!("http://127.0.0.1:{port}/").parse().unwrap()).await.unwrap();
        assert_eq!(answer.into_body().collect().await.unwrap().to_bytes(), "hello");
    }
}
