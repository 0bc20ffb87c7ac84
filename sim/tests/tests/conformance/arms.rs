//! Runs one test body on the real arm and on the simulated one.
//!
//! A body is an `async fn(Place)`. It asks its [`Place`] for what differs between the arms, a folder, a
//! second machine and the signal to end, and for nothing else.

use parking_lot::Mutex;
use rt::net::{TcpListener, UdpSocket};
use rustix::process::{Signal, getpid, kill_process};
use std::future::Future;
use std::os::fd::{AsFd, OwnedFd};
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

/// Makes two tests of each body: `real::name` and, with the feature `sim`, `simulated::name`.
macro_rules! both_arms {
    ($($body:ident),+ $(,)?) => {
        mod real {
            $(#[test] fn $body() { crate::arms::run_real(|place| Box::pin(super::$body(place))); })+
        }
        #[cfg(feature = "sim")]
        mod simulated {
            $(#[test] fn $body() { crate::arms::run_simulated(|place| Box::pin(super::$body(place))); })+
        }
    };
}

/// A body that takes longer hangs.
const PATIENCE: Duration = Duration::from_secs(60);

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;
/// Boxed, so that each runtime is compiled once, and not for every test.
type Body = fn(Place) -> Task;
type Main = Box<dyn Fn() -> Pin<Box<dyn Future<Output = ()>>> + Send + Sync>;

/// Where a body runs.
#[derive(Clone)]
pub struct Place {
    /// An empty folder.
    pub folder: PathBuf,
    bind: &'static str,
    /// Sockets that keep other tests and programs off the body's ports. A simulation has no such others.
    reservations: Option<Arc<Mutex<Vec<OwnedFd>>>>,
    start_elsewhere: Arc<dyn Fn(Task) + Send + Sync>,
    start_process: Arc<dyn Fn(Main) + Send + Sync>,
    interrupt: Arc<dyn Fn() + Send + Sync>,
}

impl Place {
    /// A listener on a free port that the other machine reaches as well. The port stays the body's when the listener
    /// is closed.
    pub async fn listen(&self) -> TcpListener {
        TcpListener::bind(&self.reserved_address()).await.expect("a free port")
    }

    /// The same without a reservation, for a body that asks what else keeps a port in use.
    pub async fn listen_unreserved(&self) -> TcpListener {
        TcpListener::bind(self.bind).await.expect("a free port")
    }

    /// The same, with room for about `backlog` connections that wait.
    pub async fn listen_with_backlog(&self, backlog: u32) -> TcpListener {
        TcpListener::bind_with_backlog(&self.reserved_address(), backlog).await.expect("a free port")
    }

    /// A socket for datagrams on a free port that the other machine reaches as well.
    pub async fn datagrams(&self) -> UdpSocket {
        UdpSocket::bind(self.bind).await.expect("a free port")
    }

    /// The same, on an address that nobody else takes when the socket is closed.
    pub async fn datagrams_reserved(&self) -> UdpSocket {
        let Some(reservations) = &self.reservations else { return self.datagrams().await };
        // Sockets for datagrams cannot share an address. But while the port is bound on one loopback address, Linux
        // lends it to nobody who binds that one or all, and so it stays free on another.
        let reservation = std::net::UdpSocket::bind(self.bind).expect("a free port");
        let address = format!("127.0.0.3:{}", reservation.local_addr().unwrap().port());
        reservations.lock().push(reservation.into());
        UdpSocket::bind(&address).await.expect("a reserved port")
    }

    /// Linux lends the port of a bound socket to nobody. With `SO_REUSEADDR`, a listener may still ask for it.
    fn reserved_address(&self) -> String {
        let Some(reservations) = &self.reservations else { return self.bind.to_owned() };
        let reservation = tokio::net::TcpSocket::new_v4().unwrap();
        reservation.bind(self.bind.parse().unwrap()).expect("a free port");
        reservation.set_reuseaddr(true).unwrap();
        reservations.lock().push(reservation.as_fd().try_clone_to_owned().unwrap());
        reservation.local_addr().unwrap().to_string()
    }

    /// Runs `future` on another machine, which for real is this one, and waits for what it gives.
    pub fn elsewhere<T, F>(&self, future: F) -> impl Future<Output = T> + Send + use<T, F>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        (self.start_elsewhere)(Box::pin(async move {
            // Nobody waits any more: then nobody wants to know.
            let _ = sender.send(future.await);
        }));
        async move { receiver.await.expect("the task on the other machine gives a value") }
    }

    /// Runs `main` as that of a process, whose future need not be `Send`, and waits for its end.
    pub fn process<F>(&self, main: fn() -> F) -> impl Future<Output = ()> + Send + use<F>
    where
        F: Future<Output = ()> + 'static,
    {
        let (ended, mut end) = mpsc::unbounded_channel();
        (self.start_process)(Box::new(move || {
            let ended = ended.clone();
            Box::pin(async move {
                main().await;
                // Nobody waits any more: then nobody wants to know.
                let _ = ended.send(());
            })
        }));
        async move { end.recv().await.expect("the process comes to its end") }
    }

    /// Asks the process that the body runs in to end, as Ctrl-C does. Only for who listens already: the
    /// signal kills others, and for real that is all tests of this binary.
    pub fn interrupt(&self) {
        (self.interrupt)();
    }
}

/// This suite starts no program. Until its `exec`, a child would hold copies of the sockets that other bodies close.
fn interrupt_this_process() {
    kill_process(getpid(), Signal::INT).expect("a process may signal itself");
}

/// Runs `body` on tokio, with a folder of its own.
pub fn run_real(body: Body) {
    let folder = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let handle = runtime.handle().clone();
    let reservations = Arc::new(Mutex::new(Vec::new()));
    let place = Place {
        folder: folder.path().to_owned(),
        bind: "127.0.0.1:0",
        reservations: Some(reservations.clone()),
        start_elsewhere: Arc::new(move |task| drop(handle.spawn(task))),
        start_process: Arc::new(|main: Main| {
            std::thread::spawn(move || {
                let mut runtime = tokio::runtime::Builder::new_current_thread();
                runtime.enable_all().build().unwrap().block_on(main());
            });
        }),
        interrupt: Arc::new(interrupt_this_process),
    };
    runtime.block_on(async {
        let body = tokio::spawn(body(place));
        match tokio::time::timeout(PATIENCE, body).await.expect("the body hangs") {
            Ok(()) => {}
            Err(error) => std::panic::resume_unwind(error.into_panic()),
        }
    });
    // A blocking thread or a task that waits for ever must not hold the test back.
    runtime.shutdown_background();
}

/// Runs `body` in simulations of a few seeds.
#[cfg(feature = "sim")]
pub fn run_simulated(body: Body) {
    use rt::sim::machine::Asked;
    use rt::sim::{Options, Simulation};
    for seed in 0..4 {
        let outcome = Simulation::run(seed, Options::default(), move |world| async move {
            let here = world.add_machine("here", "10.0.0.1".parse().unwrap(), std::future::pending::<()>);
            let there = world.add_machine("there", "10.0.0.2".parse().unwrap(), std::future::pending::<()>);
            let other = Arc::downgrade(&world);
            let (asking, starting) = (other.clone(), other.clone());
            let place = Place {
                folder: "/data".into(),
                bind: "0.0.0.0:0",
                reservations: None,
                start_elsewhere: Arc::new(move |task| {
                    drop(other.upgrade().expect("the simulation runs").spawn_on(there, task));
                }),
                start_process: Arc::new(move |main: Main| {
                    let world = starting.upgrade().expect("the simulation runs");
                    world.add_machine("process", "10.0.0.3".parse().unwrap(), main);
                }),
                interrupt: Arc::new(move || {
                    let asked = asking.upgrade().expect("the simulation runs").terminate(here);
                    assert_eq!(asked, Asked::Told, "the body listens");
                }),
            };
            let body = world.spawn_on(here, async move {
                let folder = place.folder.clone();
                rt::task::blocking(move || rt::disk::create_dir_all(&folder)).await.unwrap();
                body(place).await;
            });
            rt::time::timeout(PATIENCE, body).await
        });
        match outcome {
            Ok(Ok(Ok(()))) => {}
            Ok(Ok(Err(stopped))) => panic!("seed {seed}: the body was stopped: {stopped:?}"),
            Ok(Err(_)) => panic!("seed {seed}: the body hangs"),
            Err(error) => panic!("seed {seed}: {error}"),
        }
    }
}
