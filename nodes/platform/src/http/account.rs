//! What a request holds of the node's memory: for its body, and then for its answer, until that is out. Who reads nothing
//! could else have any number of answers.

use super::error::ApiError;
use crate::memory::{Memory, SMALL_BYTES, Taken};
use axum::body::{Body, HttpBody, to_bytes};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::Method;
use parking_lot::Mutex;
use replica::{ReadError, WriteError};
use std::net::IpAddr;
use std::sync::Arc;

/// What a body takes, in its own size: itself, what was read from it, the command that is made of that, and the
/// command's copies on their way into the log. (Measured with batches of MetricStream: 3.3.)
const BODY_TIMES: usize = 4;

/// A request's account. Clones share it.
#[derive(Clone)]
pub struct Account(Arc<Inner>);

struct Inner {
    memory: Arc<Memory>,
    peer: IpAddr,
    taken: Mutex<Option<Taken>>,
}

/// An answer with the memory that it takes.
struct Held {
    bytes: Bytes,
    _taken: Taken,
}

impl AsRef<[u8]> for Held {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Account {
    /// The account of a request from `peer`, which holds nothing yet.
    pub fn new(memory: Arc<Memory>, peer: IpAddr) -> Self {
        Account(Arc::new(Inner { memory, peer, taken: Mutex::default() }))
    }

    /// Takes memory for a body of so many bytes, and for what becomes of it.
    ///
    /// # Errors
    /// [`WriteError::Busy`] if there is none now.
    pub fn hold(&self, bytes: usize) -> Result<(), ApiError> {
        self.take(bytes.saturating_mul(BODY_TIMES)).ok_or(ApiError::Write(WriteError::Busy))
    }

    /// Takes memory for an answer that has so many bytes by now, in place of what it has held.
    ///
    /// # Errors
    /// [`ReadError::Busy`] if there is none now.
    pub fn hold_answer(&self, bytes: usize) -> Result<(), ApiError> {
        self.keep(0);
        self.take(bytes).ok_or(ApiError::Read(ReadError::Busy))
    }

    /// The same for an answer that is streamed, and keeps the memory itself.
    pub(super) fn hand_over(&self, bytes: usize) -> Result<Taken, ApiError> {
        self.keep(0);
        self.0.memory.share(self.0.peer).try_take(bytes).ok_or(ApiError::Read(ReadError::Busy))
    }

    fn take(&self, bytes: usize) -> Option<()> {
        let Inner { memory, peer, taken } = &*self.0;
        let more = memory.share(*peer).try_take(bytes)?;
        *taken.lock() = Some(more);
        Some(())
    }

    /// Gives back what a body of so many bytes does not take.
    pub fn keep(&self, bytes: usize) {
        if let Some(taken) = self.0.taken.lock().as_mut() {
            taken.keep(bytes.saturating_mul(BODY_TIMES));
        }
    }

    /// The answer, which holds its memory until it is out; or what is said if there is none for it.
    pub async fn cover(&self, method: &Method, response: Response) -> Response {
        let before = self.0.taken.lock().take();
        // An answer without a length is made while it goes out, and never whole in memory.
        let length = response.body().size_hint().exact().and_then(|length| usize::try_from(length).ok());
        let Some(length) = length.filter(|length| *length > SMALL_BYTES) else { return response };
        let taken = before.filter(|taken| taken.covers(length));
        let Some(mut taken) = taken.or_else(|| self.0.memory.share(self.0.peer).try_take(length)) else {
            // What was asked for may have been done.
            let is_read = [Method::GET, Method::HEAD].contains(method);
            let error =
                if is_read { ApiError::Read(ReadError::Busy) } else { ApiError::Write(WriteError::Unknown) };
            return error.into_response();
        };
        taken.keep(length);
        let (head, body) = response.into_parts();
        match to_bytes(body, usize::MAX).await {
            Ok(bytes) => {
                Response::from_parts(head, Body::from(Bytes::from_owner(Held { bytes, _taken: taken })))
            }
            Err(_) => ApiError::Internal.into_response(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;
    use http::StatusCode;

    fn account(memory: &Arc<Memory>) -> Account {
        Account::new(memory.clone(), IpAddr::from([127, 0, 0, 1]))
    }

    /// Whole answers are there at once.
    fn cover(account: &Account, method: &Method, bytes: usize) -> Response {
        account.cover(method, vec![7_u8; bytes].into_response()).now_or_never().unwrap()
    }

    #[test]
    fn answers_that_nobody_reads_come_to_an_end() {
        let memory = Arc::new(Memory::default());
        let answer = |method: Method| cover(&account(&memory), &method, 16 << 20);
        let unread: Vec<Response> = (0..4).map(|_| answer(Method::GET)).collect();
        assert!(unread.iter().all(|answer| answer.status() == StatusCode::OK), "64 MiB for one address");
        assert_eq!(answer(Method::GET).status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(answer(Method::POST).status(), StatusCode::GATEWAY_TIMEOUT, "it may have been done");
        let first = unread.into_iter().next().unwrap().into_body();
        let read = to_bytes(first, usize::MAX).now_or_never().unwrap().unwrap();
        assert_eq!(read.len(), 16 << 20);
        assert_eq!(memory.taken_bytes() >> 20, 15, "as long as the bytes are somewhere, they count");
        drop(read);
        assert_eq!(memory.taken_bytes(), 0);
    }

    #[test]
    fn what_nothing_takes_is_free_again() {
        let memory = Arc::new(Memory::default());
        let account = account(&memory);
        // A body that does not say how long it is takes as much as one may have.
        account.hold(8 << 20).unwrap();
        account.keep(2 << 20);
        assert_eq!(memory.taken_bytes(), (8 << 20) - SMALL_BYTES as u64, "and what is made of it");
        let answer = cover(&account, &Method::POST, 1 << 20);
        assert_eq!(memory.taken_bytes(), (1 << 20) - SMALL_BYTES as u64);
        drop(answer);
        assert_eq!(memory.taken_bytes(), 0);
    }

    #[test]
    fn an_answer_takes_memory_while_it_grows() {
        const PAGE: usize = 400 << 10;
        let memory = Arc::new(Memory::default());
        memory.limit(2 << 20);
        let (first, second) = (account(&memory), account(&memory));
        for pages in 1..=3 {
            assert_eq!(first.hold_answer(pages * PAGE), Ok(()), "one may be larger than a share");
        }
        assert_eq!(second.hold_answer(PAGE), Err(ApiError::Read(ReadError::Busy)));
        drop(first);
        assert_eq!(second.hold_answer(PAGE), Ok(()));
    }

    #[test]
    fn an_answer_as_large_as_its_body_has_room() {
        let memory = Arc::new(Memory::default());
        let account = account(&memory);
        account.hold(64 << 20).unwrap();
        account.hold(1 << 20).unwrap_err();
        assert_eq!(cover(&account, &Method::POST, 64 << 20).status(), StatusCode::OK);
    }
}
