//! Connections used without the traits of `tokio::io`: readiness, peeking, halves, and sockets before they connect.

use crate::arms::Place;
use crate::tcp::{connected, pattern};
use rt::net::{TcpSocket, TcpStream};
use rt::task::spawn;
use rt::time::{sleep, timeout};
use std::future::poll_fn;
use std::io::{self, ErrorKind, IoSlice, IoSliceMut};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest, ReadBuf};

both_arms! {
    a_read_joins_writes,
    peeked_bytes_stay,
    readiness_takes_nothing,
    a_full_connection_is_writable_again_once_it_is_read,
    everybody_who_waits_is_woken,
    a_closure_that_would_block_waits_for_the_next_bytes,
    a_failed_write_leaves_what_was_received,
    zero_linger_resets,
    halves_are_reunited_or_forgotten,
    a_socket_is_set_up_before_it_listens_or_connects,
    an_address_in_time_wait_needs_reuseaddr,
    options_are_remembered,
}

const MOMENT: Duration = Duration::from_millis(30);

/// Waits until `len` bytes lie ready.
async fn arrived(stream: &TcpStream, len: usize) {
    while stream.peek(&mut vec![0; len]).await.unwrap() < len {
        sleep(Duration::from_millis(1)).await;
    }
}

async fn a_read_joins_writes(place: Place) {
    let (mut here, mut there) = connected(&place).await;
    for part in ["one ", "two ", "three"] {
        there.write_all(part.as_bytes()).await.unwrap();
    }
    arrived(&here, 13).await;
    let mut all = [0; 64];
    let len = here.read(&mut all).await.unwrap();
    assert_eq!(&all[..len], b"one two three");
}

async fn peeked_bytes_stay(place: Place) {
    let (mut here, mut there) = connected(&place).await;
    there.write_all(b"GET /").await.unwrap();
    let mut start = [0; 3];
    assert_eq!(here.peek(&mut start).await.unwrap(), 3);
    assert_eq!(&start, b"GET");
    let mut one = [0; 1];
    assert_eq!(poll_fn(|cx| here.poll_peek(cx, &mut ReadBuf::new(&mut one))).await.unwrap(), 1);
    drop(there);
    let mut all = Vec::new();
    here.read_to_end(&mut all).await.unwrap();
    assert_eq!(all, b"GET /");
    assert_eq!(here.peek(&mut start).await.unwrap(), 0);
}

async fn readiness_takes_nothing(place: Place) {
    let (here, mut there) = connected(&place).await;
    assert_eq!(here.try_read(&mut [0; 8]).unwrap_err().kind(), ErrorKind::WouldBlock);
    assert!(timeout(MOMENT, here.readable()).await.is_err());
    let ready = here.ready(Interest::READABLE | Interest::WRITABLE).await.unwrap();
    assert!(ready.is_writable() && !ready.is_readable());
    there.writable().await.unwrap();
    assert_eq!(there.try_write_vectored(&[IoSlice::new(b"abc"), IoSlice::new(b"def")]).unwrap(), 6);
    here.readable().await.unwrap();
    let (mut first, mut second, mut rest) = ([0; 1], [0; 2], Vec::with_capacity(8));
    let mut slices = [IoSliceMut::new(&mut first), IoSliceMut::new(&mut second)];
    assert_eq!(here.try_read_vectored(&mut slices).unwrap(), 3);
    assert_eq!(here.try_read_buf(&mut rest).unwrap(), 3);
    assert_eq!((&first, &second, &rest[..]), (b"a", b"bc", &b"def"[..]));
    assert_eq!(here.try_read(&mut [0; 8]).unwrap_err().kind(), ErrorKind::WouldBlock);
    there.shutdown().await.unwrap();
    assert!(here.ready(Interest::READABLE).await.unwrap().is_read_closed());
    assert_eq!(here.try_read(&mut [0; 8]).unwrap(), 0);
}

async fn a_full_connection_is_writable_again_once_it_is_read(place: Place) {
    let (mut here, there) = connected(&place).await;
    let (block, mut written) = (pattern(1 << 16), 0);
    while timeout(MOMENT, there.writable()).await.is_ok() {
        match there.try_write(&block) {
            Ok(len) => written += len,
            Err(error) => assert_eq!(error.kind(), ErrorKind::WouldBlock),
        }
    }
    here.read_exact(&mut vec![0; written]).await.unwrap();
    poll_fn(|cx| there.poll_write_ready(cx)).await.unwrap();
    assert_eq!(there.try_write(b"x").unwrap(), 1);
}

async fn everybody_who_waits_is_woken(place: Place) {
    let (here, mut there) = connected(&place).await;
    let here = Arc::new(here);
    let waiting = [here.clone(), here.clone(), here].map(|here| spawn(async move { here.readable().await }));
    sleep(MOMENT).await;
    there.write_all(b"x").await.unwrap();
    for waiter in waiting {
        waiter.await.unwrap().unwrap();
    }
}

async fn a_closure_that_would_block_waits_for_the_next_bytes(place: Place) {
    let (here, mut there) = connected(&place).await;
    // tokio takes a connection that it has just accepted for ready.
    assert_eq!(here.try_read(&mut [0; 8]).unwrap_err().kind(), ErrorKind::WouldBlock);
    let unready = here.try_io(Interest::READABLE, || -> io::Result<()> { panic!("nothing has come") });
    assert_eq!(unready.unwrap_err().kind(), ErrorKind::WouldBlock);
    there.write_all(b"x").await.unwrap();
    let mut calls = 0;
    let mut second_time = Box::pin(here.async_io(Interest::READABLE, move || {
        calls += 1;
        if calls == 1 { Err(ErrorKind::WouldBlock.into()) } else { Ok(calls) }
    }));
    arrived(&here, 1).await;
    assert!(timeout(MOMENT, &mut second_time).await.is_err());
    there.write_all(b"y").await.unwrap();
    assert_eq!(second_time.await.unwrap(), 2);
}

async fn a_failed_write_leaves_what_was_received(place: Place) {
    let (mut here, mut there) = connected(&place).await;
    there.write_all(b"413 too large").await.unwrap();
    drop(there);
    while here.write_all(b"more").await.is_ok() {
        sleep(Duration::from_millis(1)).await;
    }
    let mut answer = Vec::new();
    here.read_to_end(&mut answer).await.unwrap();
    assert_eq!(answer, b"413 too large");
}

async fn zero_linger_resets(place: Place) {
    let (mut here, there) = connected(&place).await;
    assert_eq!(there.linger().unwrap(), None);
    there.set_zero_linger().unwrap();
    assert_eq!(there.linger().unwrap(), Some(Duration::ZERO));
    assert!(here.take_error().unwrap().is_none());
    drop(there);
    here.ready(Interest::ERROR).await.unwrap();
    assert_eq!(here.peer_addr().unwrap_err().kind(), ErrorKind::NotConnected);
    assert_eq!(here.take_error().unwrap().unwrap().raw_os_error(), Some(libc::ECONNRESET));
    assert_eq!(here.read(&mut [0; 8]).await.unwrap(), 0, "it is said once");
}

async fn halves_are_reunited_or_forgotten(place: Place) {
    let (here, there) = connected(&place).await;
    let ((mut read, write), (their_read, their_write)) = (here.into_split(), there.into_split());
    let rt::net::tcp::ReuniteError(their_read, write) = their_read.reunite(write).unwrap_err();
    let mut there = their_write.reunite(their_read).unwrap();
    write.writable().await.unwrap();
    assert_eq!(write.try_write(b"a").unwrap(), 1);
    write.forget();
    assert_eq!(there.read_u8().await.unwrap(), b'a');
    assert!(timeout(MOMENT, there.read_u8()).await.is_err(), "the stream has not ended");
    there.write_all(b"b").await.unwrap();
    assert_eq!(read.peek(&mut [0; 8]).await.unwrap(), 1);
    assert_eq!(read.read_u8().await.unwrap(), b'b');
    drop(read);
    assert_eq!(there.read(&mut [0; 8]).await.unwrap(), 0);
}

async fn a_socket_is_set_up_before_it_listens_or_connects(_: Place) {
    let [server, client, refused] = [(); 3].map(|()| TcpSocket::new_v4().unwrap());
    server.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = server.local_addr().unwrap();
    assert_eq!(client.bind(address).unwrap_err().kind(), ErrorKind::AddrInUse);
    assert_eq!(refused.connect(address).await.unwrap_err().kind(), ErrorKind::ConnectionRefused);
    let listener = server.listen(8).unwrap();
    client.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let own = client.local_addr().unwrap();
    let dialed = client.connect(address).await.unwrap();
    let (accepted, peer) = poll_fn(|cx| listener.poll_accept(cx)).await.unwrap();
    assert_eq!((peer, dialed.local_addr().unwrap()), (own, own));
    assert!(accepted.nodelay().unwrap() && dialed.nodelay().unwrap());
}

async fn an_address_in_time_wait_needs_reuseaddr(place: Place) {
    let listener = place.listen_unreserved().await;
    let address = listener.local_addr().unwrap();
    let mut dialed = TcpStream::connect(address).await.unwrap();
    drop(listener.accept().await.unwrap());
    assert_eq!(dialed.read(&mut [0; 1]).await.unwrap(), 0);
    drop((dialed, listener));
    let again = TcpSocket::new_v4().unwrap();
    assert_eq!(again.bind(address).unwrap_err().raw_os_error(), Some(libc::EADDRINUSE));
    again.set_reuseaddr(true).unwrap();
    again.bind(address).unwrap();
}

async fn options_are_remembered(place: Place) {
    let socket = TcpSocket::new_v4().unwrap();
    assert!(!socket.keepalive().unwrap() && !socket.reuseaddr().unwrap() && !socket.reuseport().unwrap());
    socket.set_keepalive(true).unwrap();
    socket.set_reuseport(true).unwrap();
    socket.set_send_buffer_size(10_000).unwrap();
    socket.set_recv_buffer_size(20_000).unwrap();
    socket.set_tos_v4(32).unwrap();
    assert!(socket.keepalive().unwrap() && socket.reuseport().unwrap());
    assert_eq!((socket.send_buffer_size().unwrap(), socket.recv_buffer_size().unwrap()), (20_000, 40_000));
    assert_eq!(socket.tos_v4().unwrap(), 32);
    let listener = place.listen().await;
    listener.set_ttl(7).unwrap();
    assert!(listener.take_error().unwrap().is_none());
    assert_eq!(listener.set_ttl(256).unwrap_err().kind(), ErrorKind::InvalidInput);
    let dialed = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    assert_eq!(listener.accept().await.unwrap().0.ttl().unwrap(), 7);
    dialed.set_nodelay(false).unwrap();
    assert!(!dialed.nodelay().unwrap());
}
