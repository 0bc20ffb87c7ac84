//! A JSON answer with a list that may be long. A short one goes out whole, with its length; of a long one only the
//! beginning is written, and the rest as the client reads.
//!
//! What fails after the beginning has no status any more: the body fails, which breaks the connection.

use super::account::Account;
use super::error::ApiError;
use crate::memory::Taken;
use axum::body::Body;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use serde::Serialize;
use std::collections::VecDeque;
use std::sync::Arc;
use std::{io, mem};

/// Text that is written before anything is sent.
const BEGINNING_BYTES: usize = 1 << 20;
/// Text that is written at a time after that. Both end with an item.
const PIECE_BYTES: usize = 64 << 10;

/// Items that are fetched when those before them are written.
pub type Pages<T> = BoxStream<'static, Result<Vec<T>, ApiError>>;

/// An answer while it is written.
pub struct List<T> {
    /// Written, and not sent.
    text: Vec<u8>,
    /// Not written yet.
    items: VecDeque<T>,
    /// What follows the last item.
    end: Vec<u8>,
    has_begun: bool,
}

/// A piece keeps the answer's memory: the last ones are still on their way when the body is gone.
struct Piece {
    text: Vec<u8>,
    _taken: Arc<Taken>,
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

impl<T: Serialize + Send + 'static> List<T> {
    /// The answer `around`, whose last `[]` is where the items go.
    ///
    /// # Errors
    /// [`ApiError::Internal`] if it has none.
    pub fn within(around: &impl Serialize) -> Result<Self, ApiError> {
        let mut text = serde_json::to_vec(around).map_err(|_| ApiError::Internal)?;
        let place = text.windows(2).rposition(|pair| pair == b"[]").ok_or(ApiError::Internal)?;
        let end = text.split_off(place + 1);
        Ok(List { text, items: VecDeque::new(), end, has_begun: false })
    }

    /// Takes items, and writes those that belong to the beginning.
    ///
    /// # Errors
    /// [`ApiError::Internal`] if one has no JSON.
    pub fn extend(&mut self, items: Vec<T>) -> Result<(), ApiError> {
        self.queue(items);
        self.write(BEGINNING_BYTES)
    }

    /// Bytes that are written.
    pub fn written_bytes(&self) -> usize {
        self.text.len()
    }

    /// True if the beginning is written: more items would only wait.
    pub fn is_long(&self) -> bool {
        self.text.len() >= BEGINNING_BYTES
    }

    /// The body, with the items that it has. `bytes_of` says what one takes beside its own size, in memory or as
    /// text, whichever is more.
    ///
    /// # Errors
    /// [`replica::ReadError::Busy`] if it is long, and there is no memory for it now.
    pub fn into_body(mut self, account: &Account, bytes_of: fn(&T) -> usize) -> Result<Body, ApiError> {
        if self.items.is_empty() {
            self.text.extend_from_slice(&self.end);
            return Ok(self.text.into());
        }
        let bytes = self.items.capacity() * size_of::<T>() + self.items.iter().map(bytes_of).sum::<usize>();
        self.with_pages(account, bytes, stream::empty().boxed())
    }

    /// The body, which goes on with `pages`. It has one at a time, and takes `page_bytes` for that from the start,
    /// so that it does not break off for lack of memory.
    ///
    /// # Errors
    /// [`replica::ReadError::Busy`] if there is no memory for it now.
    pub fn with_pages(self, account: &Account, page_bytes: usize, pages: Pages<T>) -> Result<Body, ApiError> {
        let taken = Arc::new(account.hand_over(self.text.len().saturating_add(page_bytes))?);
        let rest = Rest { list: self, pages, taken };
        Ok(Body::from_stream(stream::try_unfold(Some(rest), next_piece)))
    }

    fn queue(&mut self, items: Vec<T>) {
        if self.items.is_empty() {
            // Without a copy.
            self.items = items.into();
        } else {
            self.items.extend(items);
        }
    }

    /// Writes items until the text has so many bytes.
    fn write(&mut self, bytes: usize) -> Result<(), ApiError> {
        while self.text.len() < bytes {
            let Some(item) = self.items.pop_front() else { break };
            if mem::replace(&mut self.has_begun, true) {
                self.text.push(b',');
            }
            serde_json::to_writer(&mut self.text, &item).map_err(|_| ApiError::Internal)?;
        }
        Ok(())
    }
}

/// What a body has yet to send.
struct Rest<T> {
    list: List<T>,
    pages: Pages<T>,
    taken: Arc<Taken>,
}

/// A piece, and what is left after it.
type Step<T> = (Bytes, Option<Rest<T>>);

async fn next_piece<T: Serialize + Send + 'static>(rest: Option<Rest<T>>) -> io::Result<Option<Step<T>>> {
    let Some(mut rest) = rest else { return Ok(None) };
    let is_last = loop {
        rest.list.write(PIECE_BYTES).map_err(broken)?;
        if rest.list.text.len() >= PIECE_BYTES {
            break false;
        }
        let Some(page) = rest.pages.next().await else { break true };
        rest.list.queue(page.map_err(broken)?);
    };
    let mut text = mem::take(&mut rest.list.text);
    if is_last {
        text.extend_from_slice(&rest.list.end);
    }
    let piece = Bytes::from_owner(Piece { text, _taken: rest.taken.clone() });
    Ok(Some((piece, (!is_last).then_some(rest))))
}

fn broken(error: ApiError) -> io::Error {
    io::Error::other(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Memory;
    use axum::body::{HttpBody, to_bytes};
    use futures::FutureExt;
    use replica::ReadError;
    use serde_json::json;
    use std::sync::atomic::{AtomicUsize, Ordering};

    fn account(memory: &Arc<Memory>) -> Account {
        Account::new(memory.clone(), [127, 0, 0, 1].into())
    }

    /// Items of about a KiB.
    fn items(count: usize) -> Vec<String> {
        (0..count).map(|number| format!("{number:1024}")).collect()
    }

    fn list(count: usize) -> List<String> {
        let mut list = List::within(&json!({ "a": "[]", "b": [], "c": 1 })).unwrap();
        list.extend(items(count)).unwrap();
        list
    }

    fn whole(items: &[String]) -> Vec<u8> {
        json!({ "a": "[]", "b": items, "c": 1 }).to_string().into_bytes()
    }

    #[test]
    fn only_long_answers_have_no_length_and_all_say_the_same() {
        let memory = Arc::new(Memory::default());
        for (count, has_length) in [(0, true), (1, true), (1000, true), (1100, false), (3000, false)] {
            let body = list(count).into_body(&account(&memory), String::len).unwrap();
            assert_eq!(body.size_hint().exact().is_some(), has_length, "{count}");
            let read = to_bytes(body, usize::MAX).now_or_never().unwrap().unwrap();
            assert!(read == whole(&items(count)), "{count}");
        }
    }

    #[test]
    fn a_long_answer_holds_its_memory_until_its_last_piece_is_gone() {
        let memory = Arc::new(Memory::default());
        memory.limit(8 << 20);
        let body = || list(3000).into_body(&account(&memory), String::len);
        let mut pieces = body().unwrap().into_data_stream();
        assert!(memory.taken_bytes() >= 2900 << 10);
        assert_eq!(body().err(), Some(ApiError::Read(ReadError::Busy)));
        let mut last = pieces.next().now_or_never().unwrap().unwrap().unwrap();
        while let Some(piece) = pieces.next().now_or_never().unwrap() {
            last = piece.unwrap();
            assert!(last.len() < PIECE_BYTES + 2048);
        }
        drop(pieces);
        assert!(memory.taken_bytes() > 0);
        drop(last);
        assert_eq!(memory.taken_bytes(), 0);
    }

    #[test]
    fn pages_are_fetched_as_they_are_read_and_one_that_fails_breaks_the_body() {
        let (memory, fetched) = (Arc::new(Memory::default()), Arc::new(AtomicUsize::new(0)));
        let counter = fetched.clone();
        let pages = stream::repeat_with(move || match counter.fetch_add(1, Ordering::Relaxed) {
            0 => Ok(items(100)),
            _ => Err(ApiError::NotReady),
        });
        let body = list(1024).with_pages(&account(&memory), 1 << 20, pages.boxed()).unwrap();
        let mut pieces = body.into_data_stream();
        for pages in [0, 1] {
            pieces.next().now_or_never().unwrap().unwrap().unwrap();
            assert_eq!(fetched.load(Ordering::Relaxed), pages);
        }
        pieces.next().now_or_never().unwrap().unwrap().unwrap_err();
    }
}
