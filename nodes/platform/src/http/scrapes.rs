//! What making the Prometheus text may take: a turn, memory, and for a large one a thread in the background.
//!
//! How long a text is nobody knows before it is made: the last one stands for it. Leaves out what is in it.

use super::account::Account;
use super::error::ApiError;
use prometheus_client::encoding::text;
use prometheus_client::registry::Registry;
use replica::ReadError;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Texts that are made at a time.
const AT_ONCE: usize = 2;
/// A longer text is large. Others reserve nothing and wait for no thread, so that a busy node can be watched.
const LARGE_BYTES: usize = 256 << 10;

/// The scrapes of a node.
pub(super) struct Scrapes {
    turns: Arc<Semaphore>,
    last_bytes: AtomicUsize,
}

impl Default for Scrapes {
    fn default() -> Self {
        Scrapes { turns: Arc::new(Semaphore::new(AT_ONCE)), last_bytes: AtomicUsize::new(0) }
    }
}

/// Leave to make one text. It goes with the work, which may outlast its request.
pub(super) struct Turn {
    scrapes: Arc<Scrapes>,
    is_large: bool,
    _permit: OwnedSemaphorePermit,
    _account: Option<Account>,
}

impl Scrapes {
    /// Waits for a turn, and takes the memory for a large text and what it is made from.
    pub(super) async fn admit(self: Arc<Self>, account: Option<Account>) -> Result<Turn, ApiError> {
        let permit = self.turns.clone().acquire_owned().await.map_err(|_| ApiError::Internal)?;
        let bytes = self.last_bytes.load(Ordering::Relaxed);
        let is_large = bytes > LARGE_BYTES;
        if is_large && let Some(account) = &account {
            account.hold(bytes).map_err(|_| ApiError::Read(ReadError::Busy))?;
        }
        Ok(Turn { scrapes: self, is_large, _permit: permit, _account: account })
    }
}

impl Turn {
    /// The text in its `form`.
    pub(super) async fn encode(
        self,
        registry: Registry,
        form: fn(&str) -> String,
    ) -> Result<String, ApiError> {
        let mut small = Small(String::new());
        if !self.is_large && text::encode(&mut small, &registry).is_ok() {
            return Ok(self.finish(form(&small.0)));
        }
        let work = move || -> Result<String, ApiError> {
            let mut whole = String::new();
            text::encode(&mut whole, &registry).map_err(|_| ApiError::Internal)?;
            drop(registry);
            Ok(self.finish(form(&whole)))
        };
        rt::task::background(work).await
    }

    fn finish(self, body: String) -> String {
        self.scrapes.last_bytes.store(body.len(), Ordering::Relaxed);
        body
    }
}

/// A text that fails before it becomes large.
struct Small(String);

impl fmt::Write for Small {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        if self.0.len() + more.len() > LARGE_BYTES {
            return Err(fmt::Error);
        }
        self.0.push_str(more);
        Ok(())
    }
}
