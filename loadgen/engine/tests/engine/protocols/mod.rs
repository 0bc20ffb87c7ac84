//! Requests as gRPC calls and as WebSocket messages, against servers made of tonic and tungstenite.

mod events;
mod grpc;
mod shop;
mod websocket;
