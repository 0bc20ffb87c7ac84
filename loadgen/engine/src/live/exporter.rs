//! The generator's own metrics over HTTP, for Prometheus.

use super::figures::Figures;
use anyhow::Context;
use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use parking_lot::Mutex;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

const OPENMETRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Serves the figures until the process ends, and returns where: port 0 is any that is free.
pub(super) fn serve(address: SocketAddr, figures: Arc<Mutex<Figures>>) -> anyhow::Result<SocketAddr> {
    let listener = TcpListener::bind(address).with_context(|| format!("--metrics {address}"))?;
    listener.set_nonblocking(true)?;
    let address = listener.local_addr()?;
    let answer = move || {
        let body = text(&figures.lock());
        std::future::ready(([(CONTENT_TYPE, OPENMETRICS)], body))
    };
    let router = Router::new().route("/metrics", get(answer));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let serve = async move { axum::serve(tokio::net::TcpListener::from_std(listener)?, router).await };
    std::thread::Builder::new().name("load-metrics".to_owned()).spawn(move || runtime.block_on(serve))?;
    Ok(address)
}

fn text(figures: &Figures) -> String {
    let mut registry = Registry::default();
    registry.register_collector(Box::new(figures.clone()));
    let mut text = String::new();
    encode(&mut text, &registry).expect("a string takes everything");
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::progress::Interval;
    use hdrhistogram::Histogram;
    use reports::model::LoadSecond;
    use std::io::{Read, Write};
    use std::net::TcpStream;

    #[test]
    fn prometheus_gets_what_happened_so_far() {
        let figures = Arc::new(Mutex::new(Figures::default()));
        let address = serve(([127, 0, 0, 1], 0).into(), figures.clone()).expect("a free port");
        let mut latencies = Histogram::<u64>::new(3).expect("three digits");
        latencies.record_n(150, 2).expect("it resizes");
        latencies.record(10_000_000).expect("it resizes");
        let second = LoadSecond { offered: 5, sent: 4, ok: 3, failed: 1, ..LoadSecond::default() };
        for in_flight in [7, 1] {
            figures.lock().add(&Interval { in_flight, ..crate::live::quiet_second(&second, &latencies) });
        }
        figures.lock().requests.entry("a \"b\"\n\\".into()).or_default().failed = 3;
        let mut connection = TcpStream::connect(address).expect("it listens");
        let request = b"GET /metrics HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
        connection.write_all(request).expect("it reads");
        let mut answer = String::new();
        connection.read_to_string(&mut answer).expect("it answers");
        for line in [
            "loadgen_offered_total 10",
            "loadgen_failed_total 2",
            "loadgen_in_flight 1.0",
            "loadgen_latency_seconds_count 6",
            "loadgen_latency_seconds_bucket{le=\"0.0001\"} 0",
            "loadgen_latency_seconds_bucket{le=\"0.0002\"} 4",
            "loadgen_latency_seconds_bucket{le=\"6.5536\"} 4",
            "loadgen_latency_seconds_bucket{le=\"+Inf\"} 6",
            r#"loadgen_request_failed_total{request="a \"b\"\n\\"} 3"#,
            r#"loadgen_request_latency_seconds_count{request="a \"b\"\n\\"} 0"#,
            "# EOF",
        ] {
            assert!(answer.lines().any(|found| found == line), "{line} is not in {answer}");
        }
    }
}
