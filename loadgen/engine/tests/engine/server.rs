//! A server that records every request, and refuses those to `/deny` by echoing their headers.

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::runtime::Runtime;

/// A request that arrived.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Received {
    pub(crate) method: Method,
    pub(crate) uri: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Received {
    /// Empty if there is none.
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().expect("ASCII"))
    }

    pub(crate) fn text(&self) -> &str {
        std::str::from_utf8(&self.body).expect("UTF-8")
    }
}

/// Serves until it is dropped.
pub(crate) struct Server {
    /// `127.0.0.1:port`
    pub(crate) address: String,
    received: Arc<Mutex<Vec<Received>>>,
    _runtime: Runtime,
}

impl Server {
    pub(crate) fn start() -> Self {
        Self::answering(|request| {
            let status =
                if request.uri.starts_with("/deny") { StatusCode::FORBIDDEN } else { StatusCode::OK };
            (status, format!("{:?}", request.headers)).into_response()
        })
    }

    /// One that answers otherwise.
    pub(crate) fn answering(answer: impl Fn(&Received) -> Response + Send + Sync + 'static) -> Self {
        let answer = Arc::new(answer);
        let received = Arc::<Mutex<Vec<Received>>>::default();
        let log = received.clone();
        let record = move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
            let request = Received { method, uri: uri.to_string(), headers, body };
            let response = answer(&request);
            log.lock().push(request);
            std::future::ready(response)
        };
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.expect("a runtime");
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).expect("a free port");
        let address = listener.local_addr().expect("the socket is bound").to_string();
        let router: Router = Router::new().fallback(record);
        runtime.spawn(async move { axum::serve(listener, router).await });
        Self { address, received, _runtime: runtime }
    }

    pub(crate) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    pub(crate) fn received(&self) -> Vec<Received> {
        self.received.lock().clone()
    }

    /// The request that it got five times, and nothing else.
    #[track_caller]
    pub(crate) fn only_request(&self) -> Received {
        let mut all = self.received();
        assert!(all.len() == 5 && all.iter().all(|one| *one == all[0]), "{all:?}");
        all.remove(0)
    }
}
