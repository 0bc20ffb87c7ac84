//! Unix sockets: what their files mean, what they carry, and how one end hears of the other.

use crate::arms::Place;
use crate::tcp::pattern;
use rt::fs;
use rt::net::{UnixListener, UnixStream};
use rt::task::{blocking, spawn};
use rt::time::{sleep, timeout};
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

both_arms! {
    ends_are_called_by_the_path_of_their_listener,
    a_path_stays_when_its_listener_is_gone,
    a_listener_that_goes_resets_who_waits,
    only_a_listener_answers,
    a_socket_is_no_file_to_read,
    a_renamed_socket_is_the_same,
    bytes_arrive_both_ways_at_once,
    a_slow_reader_holds_the_writer_back,
    a_split_stream_is_whole_again,
    a_closed_end_is_known_at_once,
    who_closes_without_having_read_resets,
    a_blocked_writer_learns_that_its_reader_is_gone,
}

const MS: Duration = Duration::from_millis(1);
/// More than Linux buffers.
const MUCH: usize = 4 << 20;

/// Why nobody can be reached at `path`.
async fn failure(path: &Path) -> ErrorKind {
    UnixStream::connect(path).await.expect_err("nobody is there").kind()
}

async fn ends_are_called_by_the_path_of_their_listener(place: Place) {
    let path = place.folder.join("socket");
    let listener = UnixListener::bind(&path).unwrap();
    assert_eq!(listener.local_addr().unwrap().as_pathname(), Some(&*path));
    let (accepted, dialed) = rt::join!(listener.accept(), UnixStream::connect(&path));
    let ((accepted, peer), dialed) = (accepted.unwrap(), dialed.unwrap());
    assert!(peer.is_unnamed() && accepted.peer_addr().unwrap().is_unnamed());
    assert_eq!(accepted.local_addr().unwrap().as_pathname(), Some(&*path));
    assert!(dialed.local_addr().unwrap().is_unnamed());
    let (_, write) = dialed.into_split();
    assert_eq!(write.peer_addr().unwrap().as_pathname(), Some(&*path));
    let (one, other) = UnixStream::pair().unwrap();
    assert!(one.local_addr().unwrap().is_unnamed() && other.peer_addr().unwrap().is_unnamed());
}

async fn a_path_stays_when_its_listener_is_gone(place: Place) {
    let path = place.folder.join("socket");
    let bound_again = || UnixListener::bind(&path).expect_err("it is there").kind();
    assert_eq!(failure(&path).await, ErrorKind::NotFound);
    let listener = UnixListener::bind(&path).unwrap();
    assert_eq!(bound_again(), ErrorKind::AddrInUse);
    drop(listener);
    assert_eq!(failure(&path).await, ErrorKind::ConnectionRefused);
    assert_eq!(bound_again(), ErrorKind::AddrInUse);
    assert!(fs::try_exists(&path).await.unwrap());
    fs::remove_file(&path).await.unwrap();
    assert_eq!(failure(&path).await, ErrorKind::NotFound);
    let _listener = UnixListener::bind(&path).unwrap();
    UnixStream::connect(&path).await.unwrap();
}

async fn a_listener_that_goes_resets_who_waits(place: Place) {
    let path = place.folder.join("socket");
    let listener = UnixListener::bind(&path).unwrap();
    let mut waiting = UnixStream::connect(&path).await.unwrap();
    drop(listener);
    let ended = timeout(20_000 * MS, waiting.read(&mut [0; 8])).await.expect("it waits for ever");
    assert_eq!(ended.expect_err("it is reset").kind(), ErrorKind::ConnectionReset);
}

async fn only_a_listener_answers(place: Place) {
    let file = place.folder.join("file");
    fs::write(&file, "text").await.unwrap();
    assert_eq!(failure(&file).await, ErrorKind::ConnectionRefused);
    assert_eq!(UnixListener::bind(&file).unwrap_err().kind(), ErrorKind::AddrInUse);
    let nowhere = place.folder.join("missing").join("socket");
    assert_eq!(UnixListener::bind(&nowhere).unwrap_err().kind(), ErrorKind::NotFound);
    let endless = place.folder.join("x".repeat(200));
    assert_eq!(UnixListener::bind(&endless).unwrap_err().kind(), ErrorKind::InvalidInput);
}

async fn a_socket_is_no_file_to_read(place: Place) {
    let path = place.folder.join("socket");
    let _listener = UnixListener::bind(&path).unwrap();
    assert!(fs::read(&path).await.is_err());
    let listed = blocking(move || rt::disk::list(&place.folder)).await.unwrap();
    assert!(listed.is_empty(), "{listed:?}");
}

async fn a_renamed_socket_is_the_same(place: Place) {
    let (path, renamed) = (place.folder.join("socket"), place.folder.join("renamed"));
    let listener = UnixListener::bind(&path).unwrap();
    fs::rename(&path, &renamed).await.unwrap();
    let _other = UnixListener::bind(&path).unwrap();
    let dialed = UnixStream::connect(&renamed).await.unwrap();
    timeout(20_000 * MS, listener.accept()).await.expect("the other one was reached").unwrap();
    // It is called what it was called when it was bound.
    assert_eq!(dialed.peer_addr().unwrap().as_pathname(), Some(&*path));
}

async fn bytes_arrive_both_ways_at_once(place: Place) {
    let path = place.folder.join("socket");
    let listener = UnixListener::bind(&path).unwrap();
    let (accepted, dialed) = rt::join!(listener.accept(), UnixStream::connect(&path));
    let exchange = |stream: UnixStream| async move {
        let (mut read, mut write) = stream.into_split();
        // The end of the task is that of its half.
        let writing = spawn(async move { write.write_all(&pattern(MUCH)).await });
        let mut all = Vec::new();
        read.read_to_end(&mut all).await.unwrap();
        assert!(all == pattern(MUCH), "{} of {MUCH} bytes arrived, or out of order", all.len());
        writing.await.unwrap().unwrap();
    };
    rt::join!(exchange(accepted.unwrap().0), exchange(dialed.unwrap()));
}

async fn a_slow_reader_holds_the_writer_back(_: Place) {
    let (mut here, mut there) = UnixStream::pair().unwrap();
    let writing = spawn(async move { there.write_all(&pattern(MUCH)).await });
    sleep(100 * MS).await;
    assert!(!writing.is_finished(), "the writer ran ahead of the reader");
    let mut all = Vec::new();
    here.read_to_end(&mut all).await.unwrap();
    assert!(all == pattern(MUCH), "{} of {MUCH} bytes arrived, or out of order", all.len());
    writing.await.unwrap().unwrap();
}

async fn a_split_stream_is_whole_again(_: Place) {
    let (mut here, mut there) = UnixStream::pair().unwrap();
    let (mut incoming, mut outgoing) = here.split();
    let mut heard = [0; 4];
    let (asked, answered, read) =
        rt::join!(outgoing.write_all(b"ping"), there.write_all(b"pong"), incoming.read_exact(&mut heard));
    assert!(asked.is_ok() && answered.is_ok() && read.is_ok());
    assert_eq!(&heard, b"pong");
    // Neither half closes anything when it is dropped.
    drop((incoming, outgoing));
    here.write_all(b"more").await.unwrap();
    let mut all = [0; 8];
    there.read_exact(&mut all).await.unwrap();
    assert_eq!(&all, b"pingmore");
}

async fn a_closed_end_is_known_at_once(_: Place) {
    let (mut here, there) = UnixStream::pair().unwrap();
    drop(there);
    assert_eq!(here.write_all(b"x").await.unwrap_err().kind(), ErrorKind::BrokenPipe);
    assert_eq!(here.read(&mut [0; 8]).await.unwrap(), 0);
}

async fn who_closes_without_having_read_resets(_: Place) {
    let (mut here, mut there) = UnixStream::pair().unwrap();
    here.write_all(b"never read").await.unwrap();
    there.write_all(b"last words").await.unwrap();
    drop(there);
    assert_eq!(here.write_all(b"x").await.unwrap_err().kind(), ErrorKind::BrokenPipe);
    let mut words = [0; 10];
    here.read_exact(&mut words).await.unwrap();
    assert_eq!(&words, b"last words");
    assert_eq!(here.read(&mut words).await.unwrap_err().kind(), ErrorKind::ConnectionReset);
    assert_eq!(here.read(&mut words).await.unwrap(), 0);
}

async fn a_blocked_writer_learns_that_its_reader_is_gone(_: Place) {
    let (mut here, there) = UnixStream::pair().unwrap();
    let writing = spawn(async move { here.write_all(&pattern(MUCH)).await });
    sleep(50 * MS).await;
    drop(there);
    let outcome = timeout(20_000 * MS, writing).await.expect("the writer is blocked for ever");
    assert_eq!(outcome.unwrap().unwrap_err().kind(), ErrorKind::BrokenPipe);
}
