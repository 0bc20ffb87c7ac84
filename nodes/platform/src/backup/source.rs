//! The rows of a group as of one moment, sent piece by piece to whoever reads them.
//!
//! What was acknowledged before the back-up is in it: first the group's leader confirms how far it has committed
//! (a linearizable read), then this node waits until the rows on its own disk are as far. All rows come from one view
//! of the store, so that writes go on meanwhile and do not show.
//!
//! As long as there is a view, the store cannot use the space again of what is overwritten. So there are few at a time,
//! and a view goes when its reader takes nothing for a while, and when the disk is nearly full.

use super::format::{Group, Piece, Sums};
use crate::http::error::ApiError;
use axum::body::Body;
use bytes::Bytes;
use http::StatusCode;
use replica::start::StatusHandle;
use replica::store::{SnapshotReader, View};
use replica::{GroupId, Store, StoreError};
use rt::task::TaskGroup;
use rt::time::{self, Instant};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Poll, ready};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// Parts that a node sends at a time.
const AT_ONCE: usize = 2;
/// A reader that takes no piece for this long is given up.
const PATIENCE: Duration = Duration::from_secs(10);
/// After each piece a node rests from the back-up this many times as long as the piece took: writes go
/// first, and the busier a node is the more room they get.
const REST: u32 = 3;
/// Between two looks whether the rows on the disk are far enough.
const LOOK: Duration = Duration::from_millis(20);
/// Between two looks whether the disk has room.
const LOOK_FOR_ROOM: Duration = Duration::from_secs(1);

/// The store of a node that parts of back-ups come from. Those under way end with this.
pub struct Source {
    store: Store,
    status: StatusHandle,
    /// Bytes of rows in a piece.
    piece_bytes: usize,
    places: Arc<Semaphore>,
    tasks: TaskGroup,
}

type Pieces = mpsc::Sender<Bytes>;

impl Source {
    /// Parts come from `store`, in pieces of about this many bytes, as long as the node has room.
    pub fn new(store: Store, status: StatusHandle, piece_bytes: usize) -> Self {
        let places = Arc::new(Semaphore::new(AT_ONCE));
        Source { store, status, piece_bytes, places, tasks: TaskGroup::default() }
    }

    /// Takes one of the few places that there are.
    ///
    /// # Errors
    /// [`ApiError`] if there is none.
    pub(super) fn place(&self) -> Result<OwnedSemaphorePermit, ApiError> {
        self.places.clone().try_acquire_owned().map_err(|_| {
            let detail =
                format!("this node sends {AT_ONCE} parts of back-ups already; try again in a moment");
            ApiError::app(StatusCode::SERVICE_UNAVAILABLE, "too-many-backups", "Too many back-ups", detail)
        })
    }

    /// Begins to send the part of `group`, with the effect of all its entries up to `committed`. The rows on the disk
    /// have until `deadline` to be as far.
    ///
    /// # Errors
    /// [`ApiError`].
    pub(super) async fn part(
        &self,
        place: OwnedSemaphorePermit,
        group: GroupId,
        committed: u64,
        deadline: Instant,
    ) -> Result<Body, ApiError> {
        let (group, view) = self.view(group, committed, deadline).await?;
        let reader = SnapshotReader::new(view.of(group.group), self.piece_bytes);
        drop(view);
        let (pieces, mut body) = mpsc::channel(1);
        let (status, ended) = (self.status.clone(), Arc::new(AtomicBool::new(false)));
        let is_whole = ended.clone();
        self.tasks.spawn(async move {
            let _place = place;
            match send(&status, group, reader, &pieces).await {
                Ok(()) => is_whole.store(true, Ordering::Release),
                Err(reason) => tracing::warn!(group = group.group, reason, "part of a back-up was given up"),
            }
        });
        // What was given up breaks off, so that the answer does not end as if it were whole.
        let body = futures::stream::poll_fn(move |cx| match ready!(body.poll_recv(cx)) {
            None if !ended.swap(true, Ordering::AcqRel) => {
                Poll::Ready(Some(Err(io::Error::other("the back-up was given up"))))
            }
            piece => Poll::Ready(piece.map(Ok)),
        });
        Ok(Body::from_stream(body))
    }

    /// The rows on the disk, as soon as they hold the effect of entry `index`.
    async fn view(&self, group: GroupId, index: u64, deadline: Instant) -> Result<(Group, View), ApiError> {
        loop {
            let store = self.store.clone();
            let found = rt::task::blocking(move || -> Result<_, StoreError> {
                let view = store.view()?;
                Ok((view.record(group)?, view))
            });
            // The driver hears of a store that fails too, and ends.
            let (record, view) = found.await.map_err(|_| ApiError::Trouble("its store has failed".into()))?;
            if let Some(record) = record.filter(|record| record.applied.index >= index) {
                return Ok((Group { group, at: record.applied }, view));
            }
            drop(view);
            if Instant::now() >= deadline {
                let detail = format!("this node's replica of group {group} lags behind; ask another one");
                return Err(ApiError::app(
                    StatusCode::SERVICE_UNAVAILABLE,
                    "lags-behind",
                    "Replica lags behind",
                    detail,
                ));
            }
            time::sleep(LOOK).await;
        }
    }
}

/// Rows on their way to pieces.
struct Reading {
    reader: SnapshotReader,
    sums: Sums,
}

impl Reading {
    /// The next piece, and whether it is the last one with rows. All work on it is done here, so that nothing of it
    /// is left for those threads that answer requests.
    fn next_piece(&mut self) -> Result<(Bytes, bool), StoreError> {
        let chunk = self.reader.next_chunk()?;
        self.sums.add(&chunk.rows);
        Ok((Piece::Rows(chunk.rows.into()).encode().into(), chunk.last))
    }
}

/// Sends the part; gives a reason if it was not sent to its end.
async fn send(
    status: &StatusHandle,
    group: Group,
    reader: SnapshotReader,
    pieces: &Pieces,
) -> Result<(), &'static str> {
    pass(pieces, Piece::Group(group).encode().into()).await?;
    rt::reachable!("backup: a node began to send a group");
    let (mut reading, mut looked) = (Reading { reader, sums: Sums::default() }, Instant::now());
    loop {
        let began = Instant::now();
        let (back, piece) = rt::task::background(move || {
            let piece = reading.next_piece();
            (reading, piece)
        })
        .await;
        reading = back;
        let (piece, last) = piece.map_err(|_| "its rows cannot be read")?;
        let worked = began.elapsed();
        pass(pieces, piece).await?;
        if last {
            let sums = reading.sums;
            // The store need not keep its view any longer than that.
            drop(reading);
            return pass(pieces, Piece::GroupEnd(sums).encode().into()).await;
        }
        time::sleep(worked * REST).await;
        if looked.elapsed() >= LOOK_FOR_ROOM {
            looked = Instant::now();
            if status.get().await.room.read_only {
                return Err("the disk is nearly full, and what is overwritten meanwhile takes room");
            }
        }
    }
}

async fn pass(pieces: &Pieces, piece: Bytes) -> Result<(), &'static str> {
    match time::timeout(PATIENCE, pieces.send(piece)).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(_)) => Err("its reader has gone"),
        Err(time::Elapsed) => Err("its reader takes nothing"),
    }
}
