//! Serving an axum `Router`, behind a guard, and with a graceful end.

use super::connection::{encrypted, serve_connection};
use super::exchange::Exchange;
use super::timer::Timer;
use crate::guard::{Admission, Guard, Limits, Place, Reason};
use crate::net::{TcpListener, TcpStream};
use crate::profile::{Section, measure};
use crate::tls::Acceptor;
use crate::{task, time};
use axum::Router;
use std::convert::Infallible;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Poll, Waker};
use std::time::Duration;
use tokio::sync::{Notify, mpsc};

/// How a server treats its connections.
#[derive(Clone, Copy, Debug)]
pub struct ServeOptions {
    /// How many there may be, and how long each may take for what.
    pub limits: Limits,
    /// How long a graceful end waits for requests under way.
    pub drain: Duration,
}

impl Default for ServeOptions {
    fn default() -> Self {
        ServeOptions { limits: Limits::default(), drain: Duration::from_secs(5) }
    }
}

/// Address of the peer, in the extensions of each request: `axum::Extension<PeerAddr>`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerAddr(pub SocketAddr);

/// A running server. It ends when this is dropped; [`Server::shutdown`] ends it gracefully.
pub struct Server {
    shared: Arc<Shared>,
    accepting: task::JoinHandle<()>,
    address: SocketAddr,
    /// Ends with the last connection.
    connections: mpsc::Receiver<Infallible>,
}

struct Shared {
    router: Router,
    tls: Option<Acceptor>,
    admission: Admission,
    drain: Duration,
    ending: AtomicBool,
    /// Told once, when the server begins to end.
    end: Notify,
}

/// Serves `router` on `listener` until the returned [`Server`] ends.
///
/// # Errors
/// If the listener does not know its address.
pub fn serve(listener: TcpListener, router: Router, options: ServeOptions) -> std::io::Result<Server> {
    serve_tls(listener, router, options, None)
}

/// The same, over TLS if there is a certificate to show.
///
/// # Errors
/// If the listener does not know its address.
pub fn serve_tls(
    listener: TcpListener,
    router: Router,
    options: ServeOptions,
    tls: Option<Acceptor>,
) -> std::io::Result<Server> {
    serve_behind(&Guard::new(options.limits).admission("http"), listener, router, options.drain, tls)
}

/// The same with places of a guard that other listeners may share: limits are those of the guard.
///
/// # Errors
/// If the listener does not know its address.
pub fn serve_behind(
    admission: &Admission,
    listener: TcpListener,
    router: Router,
    drain: Duration,
    tls: Option<Acceptor>,
) -> std::io::Result<Server> {
    let address = listener.local_addr()?;
    let (alive, connections) = mpsc::channel(1);
    let shared = Arc::new(Shared {
        router,
        tls,
        admission: admission.clone(),
        drain,
        ending: AtomicBool::new(false),
        end: Notify::new(),
    });
    let accepting = task::spawn(accept(listener, shared.clone(), alive));
    Ok(Server { shared, accepting, address, connections })
}

async fn accept(listener: TcpListener, shared: Arc<Shared>, alive: mpsc::Sender<Infallible>) {
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                // Without a place it is closed at once.
                let Some(place) = shared.admission.enter(peer.ip()) else { continue };
                let (shared, alive) = (shared.clone(), alive.clone());
                task::spawn(async move {
                    measure(Section::Http, serve_placed(stream, peer, &shared, place)).await;
                    drop(alive);
                });
            }
            // Out of file handles, or the peer was gone already: the next one may do better.
            Err(_) => time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Serves a connection for as long as it has its place.
async fn serve_placed(stream: TcpStream, peer: SocketAddr, shared: &Shared, mut place: Place) {
    let limits = shared.admission.limits();
    let exchange = Exchange::new(place.usage(), &limits, true);
    crate::select! {
        () = serve_one(stream, peer, shared, &limits, exchange) => {}
        () = place.lost() => {}
    }
}

async fn serve_one(
    stream: TcpStream,
    peer: SocketAddr,
    shared: &Shared,
    limits: &Limits,
    exchange: Arc<Exchange>,
) {
    let mut http = hyper::server::conn::http1::Builder::new();
    http.timer(Timer)
        // Its own would not tell a head that does not end from a client that has nothing to ask.
        .header_read_timeout(None::<Duration>)
        // Who has sent a whole request and closed its side still waits for the answer; but see `hang_up`.
        .half_close(true);
    let mut end = pin!(ended(shared));
    let greeting = encrypted(stream, shared.tls.as_ref());
    let stream = crate::select! {
        stream = time::timeout(limits.head, greeting) => stream,
        () = &mut end => return,
    };
    match stream {
        Ok(Some(stream)) => {
            serve_connection(&http, stream, peer, &shared.router, limits, exchange, end).await;
        }
        Ok(None) => {}
        Err(time::Elapsed) => exchange.usage.ended(Reason::SlowHead),
    }
}

/// Waits until the server begins to end.
async fn ended(shared: &Shared) {
    let mut told = pin!(shared.end.notified());
    // Registered before the look at the flag, so that no end slips through between them.
    told.as_mut().enable();
    let mut asked: Option<Waker> = None;
    poll_fn(|cx| {
        if shared.ending.load(Ordering::SeqCst) {
            return Poll::Ready(());
        }
        // Whoever asks takes a lock that all connections share, and each asks several times a request.
        if asked.as_ref().is_some_and(|waker| waker.will_wake(cx.waker())) {
            return Poll::Pending;
        }
        asked = Some(cx.waker().clone());
        told.as_mut().poll(cx)
    })
    .await;
}

impl Server {
    /// The address it listens on.
    pub fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// Stops accepting, lets requests under way finish for [`ServeOptions::drain`] at the longest.
    pub async fn shutdown(mut self) {
        self.accepting.abort();
        self.shared.ending.store(true, Ordering::SeqCst);
        self.shared.end.notify_waiters();
        // The address is free when the task that holds the listener is gone, not when it is told to go.
        let _ = (&mut self.accepting).await;
        // Nothing is ever sent. Either all connections are gone, or the time is up: both end it.
        let _ = time::timeout(self.shared.drain, self.connections.recv()).await;
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.accepting.abort();
        self.shared.ending.store(true, Ordering::SeqCst);
        self.shared.end.notify_waiters();
    }
}
