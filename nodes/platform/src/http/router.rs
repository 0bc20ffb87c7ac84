//! All routes of a listener in one router.

use super::account::Account;
use super::error::ApiError;
use super::metrics::Measured;
use super::rate_limit::{Gate, peer_of};
use super::{auth, discovery, exposition, health, openapi, origin};
use crate::cluster::Cluster;
use crate::memory::Memory;
use crate::{backup, meta};
use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use axum::routing::{Route, get};
use bytes::Bytes;
use futures::stream;
use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tower::Service;
use tower::layer::layer_fn;

/// The router of a listener.
pub fn router(cluster: Cluster) -> Router {
    let catalogue = cluster.options().catalogue;
    let routes = catalogue.apps.iter().fold(Router::new(), |routes, app| routes.merge((app.routes)()));
    let routes = routes
        .route("/livez", get(health::livez))
        .route("/readyz", get(health::readyz))
        .route("/health", get(health::health))
        .route("/replicas", get(health::replicas))
        .route("/discovery", get(discovery::discovery))
        .route("/openapi.json", get(openapi::openapi))
        .route("/prometheus", get(exposition::prometheus))
        .merge((catalogue.shared_routes)())
        .merge(meta::routes::routes())
        .merge(backup::routes::routes())
        .method_not_allowed_fallback(method_not_allowed)
        .fallback(unknown_path);
    let checks = Checks { gate: cluster.own(), memory: cluster.own(), cluster: cluster.clone() };
    let checks = Arc::new(checks);
    let guarded = layer_fn(move |route| Guarded { checks: checks.clone(), route });
    routes.layer(guarded).with_state(cluster)
}

/// What stands before every route.
struct Checks {
    gate: Arc<Gate>,
    memory: Arc<Memory>,
    cluster: Cluster,
}

impl Checks {
    /// Lets a request pass, before a byte of its body is read.
    fn check(&self, request: &Request) -> Result<(), ApiError> {
        let options = self.cluster.options();
        self.gate.check(options.rate_limit, request)?;
        auth::check(&options, request)?;
        origin::check(&options, request)
    }
}

/// A route behind the checks. It is the only layer, and none of axum's middleware: each would cost every request
/// copies of itself and of the route, and futures on the heap.
#[derive(Clone)]
struct Guarded {
    checks: Arc<Checks>,
    route: Route,
}

impl Service<Request> for Guarded {
    type Response = Response;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // As every route is.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        let checks = self.checks.clone();
        let measured = Measured::begin(&mut request);
        let (method, peer) = (request.method().clone(), peer_of(&request));
        let mut routed = checks.check(&request).map(|()| {
            let account = Account::new(checks.memory.clone(), peer);
            request.extensions_mut().insert(account.clone());
            (account, self.route.call(request))
        });
        Box::pin(async move {
            let response = match routed {
                // Awaited where it lies: moved out, it would take its room once more.
                Ok((account, ref mut answer)) => {
                    let Ok(answer) = answer.await;
                    account.cover(&method, answer).await
                }
                Err(refused) => refused.into_response(),
            };
            checks.cluster.metrics().observe(measured, response.status());
            Ok(if rt::buggify!("http: an answer is lost", 0.02) { lost(response) } else { response })
        })
    }
}

/// No answer at all: its body fails before a byte of it is sent, and so its connection ends, as that of a node that dies
/// when the work is done.
fn lost(response: Response) -> Response {
    let failure = io::Error::from(io::ErrorKind::ConnectionAborted);
    response.map(|_| Body::from_stream(stream::iter([Err::<Bytes, _>(failure)])))
}

async fn unknown_path(request: Request) -> ApiError {
    ApiError::UnknownPath(request.uri().path().to_owned())
}

async fn method_not_allowed(request: Request) -> ApiError {
    ApiError::Method { path: request.uri().path().to_owned(), method: request.method().to_string() }
}
