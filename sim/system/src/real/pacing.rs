//! The workload as the load engine sees it. Operations run on the system's own runtime, which is inside its network.

use super::clients::BuiltIn;
use super::history::{Done, History, READING_TRANSACTION};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use seedstorm_load::connection::Failure;
use seedstorm_load::{Arrival, Driver, Options, User};
use seedstorm_workloads::journal::{Call, NOT_CONNECTED};
use seedstorm_workloads::{Ending, Users};
use serde_json::Value;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::mpsc::Receiver;

/// The row of the times in which one of the user's own clients has printed nothing.
const SILENCE: &str = "(no answer)";

#[derive(Clone)]
pub(super) enum Source {
    /// Each arrival is an operation, which may take `timeout`.
    BuiltIn { clients: Arc<BuiltIn>, runtime: Handle, timeout: Duration },
    /// Each arrival waits for the next operation of a client that no other arrival is waiting for.
    Own { history: Arc<History>, completions: Arc<Mutex<Vec<Receiver<u64>>>>, timeout: Duration },
}

/// A workload holds secrets.
impl fmt::Debug for Source {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("the workload of a system file")
    }
}

impl Driver for Source {
    fn user(&self, _: usize) -> Box<dyn User> {
        Box::new(self.clone())
    }

    fn is_write(&self, request: &str) -> bool {
        let call = Call { f: request.to_owned(), key: Value::Null, value: Value::Null, node: None };
        request != READING_TRANSACTION && call.is_write()
    }

    fn longest_arrival(&self, request_timeout: Duration) -> Duration {
        // Connecting and asking have a limit each.
        request_timeout.max(self.timeout() * 2)
    }
}

impl User for Source {
    fn serve<'a>(&'a mut self, arrival: &'a mut Arrival<'_>) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let began = Instant::now();
            let Some(Done { request, time, ending, reason }) = self.next().await else {
                return arrival.record(SILENCE, began..Instant::now(), Err(Failure::Timeout), None);
            };
            let failure = match ending {
                Ending::Served => return arrival.record(&request, time, Ok(()), None),
                _ if reason.starts_with(NOT_CONNECTED) => Failure::Connect,
                _ if time.end - time.start >= self.timeout() => Failure::Timeout,
                Ending::Refused => Failure::Declined,
                Ending::Unanswered => Failure::Unknown,
            };
            arrival.record(&request, time, Err(failure), Some(&*reason).filter(|it| !it.is_empty()));
        })
    }
}

impl Source {
    /// A note, if `--timeout` was given in vain.
    pub(super) fn about_its_timeout(&self, options: &Options) -> Option<String> {
        let (given, own) = (options.request_timeout_seconds, self.timeout().as_secs_f64());
        (given != Options::default().request_timeout_seconds && given != own).then(|| {
            format!("--timeout does not apply: the system file allows {own} s. Set `timeout` in its workload instead")
        })
    }

    pub(super) fn users(&self) -> Option<&Users> {
        if let Source::BuiltIn { clients, .. } = self { clients.users() } else { None }
    }

    fn timeout(&self) -> Duration {
        let (Source::BuiltIn { timeout, .. } | Source::Own { timeout, .. }) = self;
        *timeout
    }

    async fn next(&self) -> Option<Done> {
        match self {
            Source::BuiltIn { clients, runtime, .. } => {
                let clients = clients.clone();
                runtime.spawn(async move { clients.arrive().await }).await.ok()?
            }
            Source::Own { history, completions, timeout } => {
                let mut client = completions.lock().pop()?;
                let id = tokio::time::timeout(*timeout, client.recv()).await;
                completions.lock().push(client);
                history.done(id.ok()??)
            }
        }
    }
}
