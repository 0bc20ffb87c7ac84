//! A run in phases: the service starts, clients work while faults come and go, everything recovers, and what is stored
//! is read.

use crate::plan::Fault;
use crate::stage::Stage;
use rt::task::JoinHandle;
use rt::time::Instant;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A service and its clients, phase by phase. All of it runs in the simulation.
pub trait Phases {
    /// Waits until the service is ready. False: it was not in time, and the run is over.
    fn boot(&self) -> impl Future<Output = bool>;

    /// Starts the clients. They end soon after `stop` is set.
    fn clients(&self, stop: Arc<AtomicBool>) -> Vec<JoinHandle<()>>;

    /// Every fault has ended, and the clients too: what is still to be done before the service is left in peace, such
    /// as an upgrade. Often nothing.
    fn finish(&self) -> impl Future<Output = ()> {
        std::future::ready(())
    }

    /// The service is left in peace, and no `buggify!` fires any more: looks whether all comes back.
    fn recover(&self) -> impl Future<Output = ()>;

    /// Reads what is stored, for the judges. False if it could not be read.
    fn collect(&self) -> impl Future<Output = bool>;
}

/// How far a run came, and when.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Course {
    /// The service was ready.
    pub booted: bool,
    /// When clients began, in nanoseconds of simulated time,
    pub load_from_ns: u64,
    /// and when they were told to stop.
    pub load_to_ns: u64,
    /// What is stored was read.
    pub collected: bool,
}

impl Stage {
    /// Takes a service through its phases, under `faults`. Clients work for `load` at least, and until the last fault
    /// has ended.
    ///
    /// ```
    /// use rt::task::JoinHandle;
    /// use seedstorm::phases::{Course, Phases};
    /// use seedstorm::{Fault, FaultKind, Stage};
    /// use std::sync::Arc;
    /// use std::sync::atomic::{AtomicBool, Ordering};
    /// use std::time::Duration;
    ///
    /// struct Hello(Stage);
    ///
    /// async fn hello() -> std::io::Result<()> {
    ///     let router = axum::Router::new().route("/", axum::routing::get(async || "hello"));
    ///     let listener = rt::net::TcpListener::bind("0.0.0.0:80").await?;
    ///     let _server = rt::http::serve(listener, router, Default::default())?;
    ///     std::future::pending().await
    /// }
    ///
    /// async fn answers() -> bool {
    ///     let request = http::Request::get("/").body(Default::default()).unwrap();
    ///     let client = rt::http::Client::new(Default::default());
    ///     client.send("server:80", request, Duration::from_secs(1)).await.is_ok()
    /// }
    ///
    /// impl Hello {
    ///     async fn comes_back(&self) -> bool {
    ///         let patience = async { while !answers().await {} };
    ///         let asking = rt::time::timeout(Duration::from_secs(5), patience);
    ///         self.0.client(asking).await.is_ok_and(|in_time| in_time.is_ok())
    ///     }
    /// }
    ///
    /// impl Phases for Hello {
    ///     async fn boot(&self) -> bool {
    ///         self.comes_back().await
    ///     }
    ///     fn clients(&self, stop: Arc<AtomicBool>) -> Vec<JoinHandle<()>> {
    ///         vec![self.0.client(async move { while !stop.load(Ordering::Relaxed) { answers().await; } })]
    ///     }
    ///     async fn recover(&self) {}
    ///     async fn collect(&self) -> bool {
    ///         self.comes_back().await
    ///     }
    /// }
    ///
    /// async fn scenario(stage: Stage) -> Result<(), String> {
    ///     stage.machine("server", hello);
    ///     let kind = FaultKind::Crash { nodes: vec!["server".into()] };
    ///     let faults = [Fault { at_ms: 300, for_ms: 500, kind }];
    ///     let Course { booted, collected, .. } =
    ///         stage.run_phases(&faults, Duration::from_secs(2), &Hello(stage.clone())).await;
    ///     if booted && collected { Ok(()) } else { Err("it did not come back".into()) }
    /// }
    ///
    /// assert_eq!(seedstorm::run(7, scenario).verdict, seedstorm::Verdict::Held);
    /// ```
    pub async fn run_phases(&self, faults: &[Fault], load: Duration, phases: &impl Phases) -> Course {
        let mut course = Course { booted: phases.boot().await, ..Course::default() };
        course.load_from_ns = self.world().now_ns();
        if course.booted {
            let stop = Arc::new(AtomicBool::new(false));
            let clients = phases.clients(stop.clone());
            let began = Instant::now();
            self.nemesis().carry_out_under_load(faults, Some(began + load)).await;
            stop.store(true, Ordering::Relaxed);
            course.load_to_ns = self.world().now_ns();
            for client in clients {
                // No fault ends a client's machine.
                let _ = client.await;
            }
            phases.finish().await;
            // The code has made enough trouble, too.
            self.world().stop_buggify();
            phases.recover().await;
            course.collected = phases.collect().await;
        }
        course
    }
}
