//! The listening side: frames from peers become events of the driver, its answers go back.

use super::acceptor::{Acceptor, Caller};
use super::quiet::Quiet;
use super::reader::FrameReader;
use super::reply::Answer;
use super::{Transport, WRITE_BYTES, emptied, silence, write_all};
use crate::ReplicaOptions;
use crate::event::Event;
use crate::frame::{self, Frame, MAX_FRAME_BYTES, MAX_GUEST_FRAME_BYTES, Refusal, Response};
use crate::trust::handshake::Seals;
use crate::trust::seal::Seal;
use rt::guard::{Place, Reason};
use rt::net::{TcpListener, TcpStream};
use rt::task::TaskGroup;
use rt::time::{self, Instant};
use rt::tls::Connection;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::sync::mpsc;

/// Answers waiting for a connection; a peer that does not read them loses them.
const ANSWER_QUEUE: usize = 16 << 10;
/// How long a guest may stay: it asks once.
const VISIT: Duration = Duration::from_secs(15);

/// Accepts peers until the task is stopped.
pub async fn listen(
    listener: Arc<TcpListener>,
    options: &ReplicaOptions,
    events: mpsc::Sender<Event>,
    transport: Arc<Transport>,
    tasks: Arc<TaskGroup>,
) {
    let acceptor = Arc::new(Acceptor::new(options, events, transport));
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                let acceptor = acceptor.clone();
                if acceptor.failures.are_many(peer.ip(), Instant::now()) {
                    acceptor.warn(peer.ip(), &"too many handshakes that came to nothing");
                    continue;
                }
                // Strangers are never at work, so that one of them always makes room.
                let Some(place) = acceptor.admission.enter(peer.ip()) else { continue };
                tasks.spawn(async move {
                    let ended = serve(&acceptor, stream, peer.ip(), place).await;
                    tracing::debug!(%peer, ?ended, "connection from peer ended");
                });
            }
            // Out of file handles, or the peer was gone already: the next one may do better.
            Err(_) => time::sleep(Duration::from_millis(10)).await,
        }
    }
}

async fn serve(acceptor: &Acceptor, stream: TcpStream, from: IpAddr, mut place: Place) -> io::Result<()> {
    let greeted = rt::select! {
        greeted = acceptor.greet(stream, from) => greeted,
        () = place.lost() => {
            acceptor.warn(from, &"too many connections that have proven nothing");
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
    };
    if greeted.is_err() {
        place.usage().ended(Reason::Unproven);
    }
    drop(place);
    let (stream, caller, seals) = greeted?;
    if caller.is_guest() {
        let Ok(_place) = acceptor.guests.try_acquire() else {
            return Err(io::ErrorKind::ConnectionRefused.into());
        };
        let visit = time::timeout(VISIT, attend(acceptor, stream, caller, seals)).await;
        return visit.unwrap_or_else(|time::Elapsed| Err(io::ErrorKind::TimedOut.into()));
    }
    attend(acceptor, stream, caller, seals).await
}

async fn attend(acceptor: &Acceptor, stream: Connection, caller: Caller, seals: Seals) -> io::Result<()> {
    let (reader, writer) = tokio::io::split(stream);
    let (answers, queue) = mpsc::channel(ANSWER_QUEUE);
    let writing = TaskGroup::default();
    writing.spawn(write_answers(writer, seals.out, queue, acceptor.transport.alive_every));
    read_frames(acceptor, reader, seals.into, caller, answers).await
}

async fn write_answers(
    mut writer: WriteHalf<Connection>,
    mut seal: Seal,
    mut queue: mpsc::Receiver<Answer>,
    alive_every: Duration,
) {
    let mut buffer = Vec::new();
    // Of what is in the buffer: they weigh until it is out.
    let mut answers: Vec<Answer> = Vec::new();
    let mut quiet = Quiet::new(alive_every);
    loop {
        rt::select! {
            answer = queue.recv() => match answer {
                Some(answer) => answers.push(answer),
                None => return,
            },
            () = quiet.too_long() => seal.seal(&mut buffer, &frame::encode(&Frame::Alive)),
        }
        // As in `dial`: answers that are ready at the same time go in one write.
        rt::task::yield_now().await;
        let mut gathered: usize = answers.iter().map(|answer| answer.bytes.len()).sum();
        while gathered < WRITE_BYTES
            && let Ok(answer) = queue.try_recv()
        {
            gathered += answer.bytes.len();
            answers.push(answer);
        }
        answers.iter().for_each(|answer| seal.seal(&mut buffer, &answer.bytes));
        if write_all(&mut writer, &buffer).await.is_err() {
            return;
        }
        answers.clear();
        emptied(&mut buffer);
    }
}

async fn read_frames(
    acceptor: &Acceptor,
    reader: ReadHalf<Connection>,
    seal: Seal,
    caller: Caller,
    answers: mpsc::Sender<Answer>,
) -> io::Result<()> {
    let limit = if caller.is_guest() { MAX_GUEST_FRAME_BYTES } else { MAX_FRAME_BYTES };
    let budget = acceptor.transport.budget.clone();
    let silence = silence(acceptor.transport.alive_every);
    let mut frames =
        FrameReader::new(reader, seal, limit, silence, budget).with_last_heard(caller.last_heard.clone());
    while let Some(frame) = frames.next().await? {
        acceptor.take(&caller, frame, &answers).await?;
    }
    Ok(())
}

/// Hands a request to the driver, or refuses it at once.
pub fn submit(events: &mpsc::Sender<Event>, event: Event) {
    if let Err(error) = events.try_send(event)
        && let Event::Request { reply, .. } = error.into_inner()
    {
        reply.send(Response::Refused(Refusal::Busy));
    }
}
