//! Serving with a fixed number of threads, each of which accepts a connection, answers one request and closes
//! it, before it accepts the next one: what servers did before they were async. One thread is a server that
//! answers one request after the other.
//!
//! For real they are threads of the operating system. In a simulation they are tasks that serve in the same
//! way: who waits for whom is the same.

use super::connection::{encrypted, serve_connection};
use super::exchange::Exchange;
use super::timer::Timer;
use crate::guard::Admission;
use crate::net::{Detached, TcpListener, TcpStream};
use crate::sync::watch;
use crate::tls::Acceptor;
use crate::{task, time};
use axum::Router;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// How long a connection may take for its one request and the answer, and how long a graceful end waits.
const PATIENCE: Duration = Duration::from_secs(15);

/// Threads that serve. They end when this is dropped, each after the connection that it serves;
/// [`Threads::shutdown`] waits for that.
pub struct Threads {
    address: SocketAddr,
    workers: Vec<Worker>,
    /// Its end ends them.
    _alive: watch::Sender<()>,
}

/// What every thread serves.
#[derive(Clone)]
struct Served {
    router: Router,
    tls: Option<Acceptor>,
    admission: Admission,
}

enum Worker {
    Real(thread::JoinHandle<()>),
    #[cfg(feature = "sim")]
    Sim(task::JoinHandle<()>),
}

/// Serves `router` on `listener` with this many threads, until the returned [`Threads`] end; over TLS
/// if there is a certificate to show.
///
/// # Errors
/// As the operating system says, if it gives no thread or no handle of the listener.
#[allow(clippy::disallowed_methods, reason = "these threads are never simulated")]
pub fn serve_with_threads(
    admission: &Admission,
    listener: TcpListener,
    router: Router,
    count: usize,
    tls: Option<Acceptor>,
) -> std::io::Result<Threads> {
    let served = Served { router, tls, admission: admission.clone() };
    let address = listener.local_addr()?;
    let (alive, ending) = watch::channel(());
    let mut workers = Vec::with_capacity(count);
    match listener.detach()? {
        Detached::Real(listener) => {
            for number in 0..count {
                let work = thread_of(listener.try_clone()?, served.clone(), ending.clone());
                let thread = thread::Builder::new().name(format!("serving-{number}")).spawn(work)?;
                workers.push(Worker::Real(thread));
            }
        }
        #[cfg(feature = "sim")]
        Detached::Sim(listener) => {
            let listener = Arc::new(listener);
            for _ in 0..count {
                let work = serve_in_turn(listener.clone(), served.clone(), ending.clone());
                workers.push(Worker::Sim(task::spawn(work)));
            }
        }
    }
    Ok(Threads { address, workers, _alive: alive })
}

/// What a thread does: it drives one connection and nothing else. What an answer waits for runs elsewhere.
fn thread_of(
    listener: std::net::TcpListener,
    served: Served,
    ending: watch::Receiver<()>,
) -> impl FnOnce() + Send + 'static {
    move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let Ok(runtime) = runtime.inspect_err(|error| tracing::error!(%error, "no runtime to serve with"))
        else {
            return;
        };
        runtime.block_on(async {
            match TcpListener::attach(listener) {
                Ok(listener) => serve_in_turn(Arc::new(listener), served, ending).await,
                Err(error) => tracing::error!(%error, "the listener cannot be served"),
            }
        });
    }
}

/// A connection, a request, an answer, and the next connection.
async fn serve_in_turn(listener: Arc<TcpListener>, served: Served, mut ending: watch::Receiver<()>) {
    loop {
        let accepted = crate::select! {
            // First, for under load a connection always waits. Nothing is ever sent: the sender is gone.
            _ = ending.changed() => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            // Who is slow is left alone in the end; an error is the peer's.
            Ok((stream, peer)) => drop(time::timeout(PATIENCE, serve_one(stream, peer, &served)).await),
            // Out of file handles, or the peer was gone already: the next one may do better.
            Err(_) => time::sleep(Duration::from_millis(10)).await,
        }
    }
}

async fn serve_one(stream: TcpStream, peer: SocketAddr, served: &Served) {
    let Some(place) = served.admission.enter(peer.ip()) else { return };
    let Some(stream) = encrypted(stream, served.tls.as_ref()).await else { return };
    let mut http = hyper::server::conn::http1::Builder::new();
    http.timer(Timer)
        .keep_alive(false)
        // Who has sent a whole request and closed its side still waits for the answer; but see `hang_up`.
        .half_close(true);
    let limits = served.admission.limits();
    let exchange = Exchange::new(place.usage(), &limits, false);
    serve_connection(&http, stream, peer, &served.router, &limits, exchange, std::future::pending()).await;
}

impl Threads {
    /// The address they listen on.
    pub fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// Takes no new connections, and waits until those that are served have ended.
    pub async fn shutdown(self) {
        let Threads { workers, _alive, .. } = self;
        drop(_alive);
        for worker in workers {
            // One that panicked has ended too, and none takes longer than its connection may.
            match worker {
                Worker::Real(thread) => drop(task::blocking(move || thread.join()).await),
                #[cfg(feature = "sim")]
                Worker::Sim(task) => drop(task.await),
            }
        }
    }
}
