//! `raft ID DIRECTORY HOST:PORT,… [FLAG…]`: member ID, from 1, of a set of numbers that openraft replicates.
//!
//! The flags are those of `openraft::Config`. With `PURGE=after-snapshot` in the environment, the log store does not
//! purge an entry before a durable snapshot covers it.
//!
//! | request | meaning |
//! |---|---|
//! | `PUT /N`, `GET /` | add a number, and read them all; both are linearizable |
//! | `POST /demote/ID`, `POST /promote/ID` | make a voter a learner, and a learner a voter |
//! | `GET /leader` | succeeds if this member takes itself for the leader |
//! | `GET /membership` | its last applied index, and the membership that it goes by |

mod disk;
mod http;
mod log;
mod machine;
mod network;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::io::Cursor;
use std::path::Path;
use std::sync::Arc;

use openraft::error::{InitializeError, RaftError};
use openraft::{BasicNode, ChangeMembers, Config, Raft, ServerState};
use serde_json::{from_slice, to_string};
use tokio::io::{AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::log::Log;
use crate::machine::Machine;

openraft::declare_raft_types!(pub Types: D = u64, R = ());

type Fallible<T> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone)]
struct Server {
    raft: Raft<Types>,
    machine: Machine,
}

impl Server {
    /// Gives the status with any headers, and the body.
    async fn answer(&self, method: &str, path: &str, body: &[u8]) -> Fallible<(String, String)> {
        let metrics = self.raft.metrics().borrow().clone();
        let members = &metrics.membership_config;
        let body = match path {
            "/append" => to_string(&self.raft.append_entries(from_slice(body)?).await)?,
            "/vote" => to_string(&self.raft.vote(from_slice(body)?).await)?,
            "/snapshot" => to_string(&self.raft.install_snapshot(from_slice(body)?).await)?,
            "/membership" => format!("{} {members}\n", metrics.last_applied.map_or(0, |id| id.index)),
            // Only here is it certain that a request has had no effect.
            _ if metrics.state != ServerState::Leader => {
                let leader = metrics.current_leader.and_then(|id| members.membership().get_node(&id));
                let status = match leader.filter(|_| path != "/leader") {
                    Some(node) => format!("307 Elsewhere\r\nLocation: http://{}{path}", node.addr),
                    None => "421 Not The Leader".into(),
                };
                return Ok((status, String::new()));
            }
            "/leader" => String::new(),
            _ => self.lead(method, path).await?,
        };
        Ok(("200 OK".into(), body))
    }

    async fn lead(&self, method: &str, path: &str) -> Fallible<String> {
        let (verb, number) = path.rsplit_once('/').ok_or("no path")?;
        let member = || number.parse().map(|id| BTreeSet::from([id]));
        match (method, verb) {
            ("GET", "") => {
                self.raft.ensure_linearizable().await?;
                return Ok(to_string(&self.machine.numbers())?);
            }
            ("PUT", "") => self.raft.client_write(number.parse()?).await?,
            ("POST", "/demote") => {
                self.raft.change_membership(ChangeMembers::RemoveVoters(member()?), true).await?
            }
            ("POST", "/promote") => {
                self.raft.change_membership(ChangeMembers::AddVoterIds(member()?), true).await?
            }
            _ => return Err("no such request".into()),
        };
        Ok(String::new())
    }

    async fn serve(self, stream: TcpStream) -> Fallible<()> {
        stream.set_nodelay(true)?;
        let mut stream = BufReader::new(stream);
        loop {
            let (line, body) = http::read(&mut stream).await?;
            let mut words = line.split(' ');
            let (method, path) = words.next().zip(words.next()).ok_or("no request")?;
            let answer = self.answer(method, path, &body).await;
            let (status, body) = answer.unwrap_or_else(|error| ("503 Unknown".into(), error.to_string()));
            stream.write_all(http::message(&format!("HTTP/1.1 {status}"), &body).as_bytes()).await?;
        }
    }

    async fn accept(self, listener: TcpListener) -> Fallible<()> {
        loop {
            tokio::spawn(self.clone().serve(listener.accept().await?.0));
        }
    }

    /// Logs each change of role or membership, and ends when the library has stopped.
    async fn watch(&self) -> Fallible<()> {
        let mut changes = self.raft.server_metrics();
        while changes.changed().await.is_ok() {
            let now = changes.borrow().clone();
            println!("{:?} with the vote {} in {}", now.state, now.vote, now.membership_config);
        }
        Err(format!("openraft has stopped: {:?}", self.raft.metrics().borrow().running_state).into())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Fallible<()> {
    let words: Vec<String> = std::env::args().collect();
    let [program, id, directory, addresses, flags @ ..] = &words[..] else {
        return Err("usage: raft ID DIRECTORY HOST:PORT,… [FLAG…]".into());
    };
    let id: u64 = id.parse()?;
    let members: BTreeMap<u64, BasicNode> = (1..).zip(addresses.split(',').map(BasicNode::new)).collect();
    let flags: Vec<&str> = [program].into_iter().chain(flags).map(String::as_str).collect();
    let config = Arc::new(Config::build(&flags)?);

    let machine = Machine::open(Path::new(directory).join("snapshot"))?;
    let careful = std::env::var("PURGE").is_ok_and(|when| when == "after-snapshot");
    let log = Log::open(Path::new(directory).join("log"), careful.then(|| machine.snapshots()))?;
    let raft = Raft::new(id, config, network::Network, log, machine.clone()).await?;
    let listener = TcpListener::bind(&members.get(&id).ok_or("no such member")?.addr).await?;
    if id == 1 {
        match raft.initialize(members).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let server = Server { raft, machine };
    tokio::try_join!(server.clone().accept(listener), server.watch()).map(drop)
}
