//! A small axum service that answers `shop.toml` beside this file. It only counts its orders.
//!
//! `cargo run --release -p loadgen --example shop [ADDRESS]`
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::net::TcpListener;

const ARTICLES: u64 = 1_000;

#[derive(Deserialize)]
struct Order {
    article: u64,
    customer: String,
}

#[tokio::main]
async fn main() -> std::io::Result<()> {
    let address = std::env::args().nth(1).unwrap_or_else(|| "127.0.0.1:3000".to_owned());
    let listener = TcpListener::bind(address).await?;
    println!("http://{}", listener.local_addr()?);
    serve(listener).await
}

pub(crate) async fn serve(listener: TcpListener) -> std::io::Result<()> {
    let routes =
        Router::new().route("/articles/{id}", get(article)).route("/orders", post(order).get(orders));
    let shop: Router = routes.with_state(Arc::new(AtomicU64::new(1)));
    axum::serve(listener, shop).await
}

async fn article(Path(id): Path<u64>) -> (StatusCode, Json<Value>) {
    if id >= ARTICLES {
        return (StatusCode::NOT_FOUND, Json(json!({ "error": "no such article" })));
    }
    (StatusCode::OK, Json(json!({ "id": id, "price_cents": 100 + id })))
}

async fn order(State(next): State<Arc<AtomicU64>>, Json(order): Json<Order>) -> (StatusCode, Json<Value>) {
    if order.article >= ARTICLES {
        return (StatusCode::UNPROCESSABLE_ENTITY, Json(json!({ "error": "no such article" })));
    }
    let id = next.fetch_add(1, Ordering::Relaxed);
    (StatusCode::CREATED, Json(json!({ "id": id, "customer": order.customer })))
}

async fn orders(State(next): State<Arc<AtomicU64>>) -> Json<Value> {
    Json(json!({ "count": next.load(Ordering::Relaxed) - 1 }))
}
