//! A gRPC service on tonic, with its descriptors and server reflection.
//!
//! ```proto
//! message Item { string item_name = 1; int32 count = 2; }                 // item.proto
//! service Shop {                                                          // shop.proto
//!   rpc Double(Item) returns (Item);
//!   rpc DoubleAll(stream Item) returns (stream Item);
//! }
//! ```

use bytes::{Buf, BufMut};
use futures::{StreamExt, TryStreamExt};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use prost::encoding::bytes::encode;
use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::prost_types::{
    DescriptorProto, FieldDescriptorProto, FileDescriptorProto, MethodDescriptorProto, ServiceDescriptorProto,
};
use std::convert::Infallible;
use tokio::io::{AsyncRead, AsyncWrite};
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Request, Response, Status, Streaming};

#[derive(Message)]
struct Item {
    #[prost(string, tag = "1")]
    item_name: String,
    #[prost(int32, tag = "2")]
    count: i32,
}

/// `item.proto` and `shop.proto`.
pub(super) fn files() -> [FileDescriptorProto; 2] {
    let field = |name: &str, number, kind: Type| FieldDescriptorProto {
        name: Some(name.into()),
        number: Some(number),
        label: Some(Label::Optional.into()),
        r#type: Some(kind.into()),
        ..Default::default()
    };
    let method = |name: &str, streams| MethodDescriptorProto {
        name: Some(name.into()),
        input_type: Some(".shop.Item".into()),
        output_type: Some(".shop.Item".into()),
        client_streaming: Some(streams),
        server_streaming: Some(streams),
        options: None,
    };
    let file = |name: &str| FileDescriptorProto {
        name: Some(name.into()),
        package: Some("shop".into()),
        syntax: Some("proto3".into()),
        ..Default::default()
    };
    let field = vec![field("item_name", 1, Type::String), field("count", 2, Type::Int32)];
    let item = DescriptorProto { name: Some("Item".into()), field, ..Default::default() };
    let method = vec![method("Double", false), method("DoubleAll", true)];
    let service = vec![ServiceDescriptorProto { name: Some("Shop".into()), method, options: None }];
    [
        FileDescriptorProto { message_type: vec![item], ..file("item.proto") },
        FileDescriptorProto { service, dependency: vec!["item.proto".into()], ..file("shop.proto") },
    ]
}

fn double(message: &[u8]) -> Result<Vec<u8>, Status> {
    let item = Item::decode(message).map_err(|error| Status::internal(error.to_string()))?;
    if item.count < 0 {
        return Err(Status::out_of_range("no d\u{e9}bts"));
    }
    Ok(Item { count: 2 * item.count, ..item }.encode_to_vec())
}

/// Sends each file alone, without its imports. Fields go by their numbers in `reflection.proto`.
fn reflect(question: &[u8]) -> Result<Vec<u8>, Status> {
    let field = |number, bytes: Vec<u8>| {
        let mut message = Vec::new();
        encode(number, &bytes, &mut message);
        message
    };
    let [item, shop] = files().map(|file| field(4, field(1, file.encode_to_vec())));
    match question[0] >> 3 {
        7 => Ok(field(6, field(1, field(1, "shop.Shop".into())))),
        4 if question == field(4, "shop.Shop".into()) => Ok(shop),
        3 if question == field(3, "item.proto".into()) => Ok(item),
        _ => Err(Status::not_found("no such file")),
    }
}

/// Serves one connection, with this version of reflection. Every call needs the token `sesame`.
pub(super) async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    reflection: &'static str,
) -> anyhow::Result<()> {
    let service = service_fn(move |request: http::Request<Incoming>| async move {
        let token = request.headers().get("authorization");
        if token.is_none_or(|token| token != "Bearer sesame") {
            return Ok::<_, Infallible>(Status::unauthenticated(format!("who is {token:?}")).into_http());
        }
        let reflects = format!("/grpc.reflection.{reflection}.ServerReflection/ServerReflectionInfo");
        let reply: fn(&[u8]) -> _ = match request.uri().path() {
            "/shop.Shop/Double" | "/shop.Shop/DoubleAll" => double,
            path if path == reflects => reflect,
            _ => return Ok(Status::unimplemented("").into_http()),
        };
        let method = tower::service_fn(move |request: Request<Streaming<Vec<u8>>>| {
            let replies = request.into_inner().and_then(move |message| std::future::ready(reply(&message)));
            std::future::ready(Ok::<_, Status>(Response::new(replies.boxed())))
        });
        Ok(tonic::server::Grpc::new(AsItIs).streaming(method, request).await)
    });
    let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
    Ok(server.serve_connection(TokioIo::new(stream), service).await?)
}

/// Leaves messages as bytes.
struct AsItIs;

impl Codec for AsItIs {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for AsItIs {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, message: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for AsItIs {
    type Item = Vec<u8>;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Vec<u8>>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining()).to_vec()))
    }
}
