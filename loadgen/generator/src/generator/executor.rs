//! Goose as the executor: it starts, runs and ends the users, and decides nothing else.
//!
//! One transaction serves tickets until the queue is closed, so goose's work per transaction is paid once
//! a run. Requests do not go through `GooseUser::request`, whose client took half of the generator's
//! CPU time. Goose's own pacing, metrics resets, printing and controllers stay off. Its metrics are
//! off too unless its report is asked for: then each request is entered into them (see `user`).

use super::log_level::LogLevelGuard;
use super::user::Work;
use crate::measurement::Probe;
use crate::options::Plan;
use crate::{LoadError, os};
use goose::client::GooseClientBuilder;
use goose::config::GooseConfiguration;
use goose::goose::{GooseUser, Scenario, Transaction, TransactionResult};
use goose::{GooseAttack, GooseError};
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

/// How long the users may take to come up.
const READY: Duration = Duration::from_secs(30);
/// How long goose may take to end once the queue is closed, beyond the request timeout.
const END: Duration = Duration::from_secs(10);
/// Between a closed queue and goose's word to exit: goose looks twice a second.
const EXIT_POLL: Duration = Duration::from_millis(50);
/// Open files that are left for everything else than connections; of a low limit, a quarter.
const FILES_KEPT: u64 = 256;

/// Goose's kill switch is one a process, so runs go one after the other.
static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());

/// What users share.
struct Shared {
    work: Work,
    ready: AtomicUsize,
}

/// Goose, running. Dropping it stops it without waiting.
pub(crate) struct Executor {
    /// `None` only while it is being dropped.
    runtime: Option<Runtime>,
    attack: Option<JoinHandle<Result<(), GooseError>>>,
    shared: Arc<Shared>,
    users: usize,
    pub(crate) probe: Arc<Probe>,
    _alone: MutexGuard<'static, ()>,
}

impl Executor {
    /// Starts goose and waits until every user waits for tickets.
    pub(crate) fn start(plan: &Plan, work: Work) -> Result<Self, LoadError> {
        let alone = ONE_AT_A_TIME.lock();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(plan.threads())
            // The prefix tells the generator's CPU time from the target's, see `cpu`.
            .thread_name("load-worker")
            .enable_all()
            .build()
            .map_err(|source| LoadError::Start { what: "the executor's runtime", source })?;
        let shared = Arc::new(Shared { work, ready: AtomicUsize::new(0) });
        let users = affordable_users(plan);
        let _until_ready = LogLevelGuard::new();
        let attack = attack(plan, users, &shared)?;
        let attack = runtime.spawn(seedstorm_load_inputs::attack::execute(attack));
        let probe = Arc::new(Probe::default());
        let looking = probe.clone();
        runtime.spawn(async move { looking.run().await });
        let attack = Some(attack);
        let runtime = Some(runtime);
        let executor = Self { runtime, attack, shared, users, probe, _alone: alone };
        executor.wait_until_ready()?;
        Ok(executor)
    }

    /// Requests that can be under way at once.
    pub(crate) fn users(&self) -> usize {
        self.users
    }

    /// Runs a future on the executor's runtime.
    pub(crate) fn block_on<F: Future>(&self, future: F) -> F::Output {
        let runtime = self.runtime.as_ref();
        runtime.expect("the runtime is there until the executor is dropped").block_on(future)
    }

    /// Has goose ended although the queue is open?
    pub(crate) fn has_ended(&self) -> bool {
        self.attack.as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Closes the queue, so that users come back, and ends goose.
    pub(crate) fn finish(&mut self) -> Result<(), LoadError> {
        self.shared.work.queue.close();
        goose::trigger_killswitch("the schedule is over");
        let Some(attack) = self.attack.take() else { return Ok(()) };
        let patience = self.shared.work.request_timeout + END;
        match self.block_on(async { tokio::time::timeout(patience, attack).await }) {
            Ok(Ok(Ok(()))) => Ok(()),
            Ok(Ok(Err(error))) => Err(LoadError::Goose(error.to_string())),
            Ok(Err(panic)) => Err(LoadError::Goose(panic.to_string())),
            Err(_) => Err(LoadError::Goose(format!("did not end within {} s", patience.as_secs()))),
        }
    }

    fn wait_until_ready(&self) -> Result<(), LoadError> {
        let deadline = Instant::now() + READY;
        loop {
            let ready = self.shared.ready.load(Ordering::Acquire);
            if ready >= self.users {
                return Ok(());
            }
            if self.has_ended() || Instant::now() > deadline {
                return Err(LoadError::NotReady { ready, users: self.users, seconds: READY.as_secs() });
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        self.shared.work.queue.close();
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// As many users as were asked for, or as there can be connections, one to each target: in an embedded run
/// both ends are ours.
fn affordable_users(plan: &Plan) -> usize {
    let each = 2 * plan.targets.len().max(1);
    let affordable = os::raise_open_files().map(|files| (files - FILES_KEPT.min(files / 4)) as usize / each);
    let users = plan.users.min(affordable.unwrap_or(usize::MAX)).max(1);
    os::reserve_open_files(users * each + FILES_KEPT as usize - 1);
    users
}

fn attack(plan: &Plan, users: usize, shared: &Arc<Shared>) -> Result<GooseAttack, LoadError> {
    let mut configuration = GooseConfiguration::default();
    // Goose insists on a web address, and sends nothing to it.
    let web = plan.targets.iter().find(|target| target.scheme().starts_with("http"));
    configuration.host = Some(web.map_or("http://127.0.0.1/", |target| target.as_str()).to_owned());
    configuration.users = Some(users);
    configuration.increase_rate = Some("100000".to_owned());
    configuration.no_telnet = true;
    // Goose's own client sends nothing. With verification on, building it fails on a host without CA certificates.
    configuration.accept_invalid_certs = true;
    configuration.no_metrics = plan.options.goose_report.is_none();
    configuration.report_file =
        plan.options.goose_report.iter().map(|path| path.display().to_string()).collect();
    configuration.no_print_metrics = true;
    configuration.no_transaction_metrics = true;
    configuration.no_scenario_metrics = true;
    configuration.quiet = 1;
    // `no_reset_metrics` stays off: with it goose prints a line once all users are up.
    let shared = shared.clone();
    let transaction = Transaction::new(Arc::new(move |user| Box::pin(serve(user, shared.clone()))));
    let scenario = Scenario::new("load").register_transaction(transaction);
    GooseAttack::initialize_with_config(configuration)
        // One client to throw away, and not one a user.
        .and_then(|attack| {
            attack.set_client_builder_without_cookies(GooseClientBuilder::new().without_cookies())
        })
        .map(|attack| attack.register_scenario(scenario))
        .map_err(|error| LoadError::Goose(error.to_string()))
}

/// Reports the user ready, serves tickets until the queue is closed, and waits for goose's word to exit.
async fn serve(user: &mut GooseUser, shared: Arc<Shared>) -> TransactionResult {
    let number = shared.ready.fetch_add(1, Ordering::Release);
    if shared.work.tell_goose {
        shared.work.serve(number, Some(user)).await;
    } else {
        // In a task of its own, since whatever wakes this one goes through goose's futures first, twice a request.
        // A panic in it was printed already.
        let _ended = tokio::spawn(async move { shared.work.serve(number, None).await }).await;
    }
    tokio::time::sleep(EXIT_POLL).await;
    Ok(())
}
