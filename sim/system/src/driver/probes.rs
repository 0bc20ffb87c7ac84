//! Questions to a machine: is it ready, and does it lead?

use super::{Driver, Host, Purpose};
use crate::system::{Machine, Probe, Question};
use futures::future::join_all;
use rt::net::TcpStream;
use rt::time::{sleep, timeout};
use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const PATIENCE: Duration = Duration::from_secs(5);
const LONGEST_ANSWER: usize = 1 << 20;

/// Why a probe says no, for people.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct No(String);

impl<H: Host> Driver<'_, H> {
    pub(super) fn has_announced(&self, index: usize, otherwise: &str) -> Result<String, No> {
        let deaths = self.host.deaths(index);
        (self.notes().announced.get(&index) == Some(&deaths))
            .then(String::new)
            .ok_or_else(|| No(otherwise.into()))
    }

    /// The answer, if it is a yes.
    pub(super) async fn ask(&self, index: usize, Probe { question, contains }: &Probe) -> Result<String, No> {
        let at = |port| SocketAddr::from((self.system.machines[index].host, port));
        let fill = |text: &str| self.notes().outputs.fill(text);
        let contains = &fill(contains);
        let answer = match question.clone() {
            Question::Log(text) => self.has_announced(index, &format!("it has not printed {text:?}")),
            Question::SetupComplete => self.has_announced(index, "it has not called setup_complete"),
            Question::Tcp { port, send } => {
                self.talk(at(port), exchange(at(port), fill(&send), contains.clone())).await
            }
            Question::Http { port, path } => self.talk(at(port), get(at(port), fill(&path))).await,
            Question::Command(words) => {
                match self.host.run_probe(Purpose::Look, index, &words, PATIENCE).await {
                    Some(output) if output.code == Some(0) => Ok(output.stdout),
                    Some(output) => Err(No(format!("the probe {}", output.ending))),
                    None => Err(No("the probe did not end".into())),
                }
            }
        }?;
        if answer.contains(contains) { Ok(answer) } else { Err(No(format!("the answer lacks {contains:?}"))) }
    }

    async fn talk(
        &self,
        address: SocketAddr,
        talk: impl Future<Output = io::Result<String>> + Send + 'static,
    ) -> Result<String, No> {
        let answer = timeout(PATIENCE, self.host.observe(talk)).await.ok().flatten();
        let mut machines = self.system.machines.iter();
        let index = machines.position(|machine| machine.host == address.ip());
        // The port of a program that keeps exiting is not to blame either.
        let has_served = self.false_starts().is_some()
            || index.is_some_and(|index| self.notes().roster.were_ready.contains(&index));
        let others =
            index.filter(|_| !has_served).map(|index| self.host.open_ports(index)).unwrap_or_default();
        explain(address, answer, has_served, &others)
    }

    /// Keeps the leaders up to date, for ever. One that says so in its log need not be asked.
    pub(super) async fn follow_the_leader(&self) {
        let machines = &self.system.machines;
        let (interval, patience) = match machines[0].leads.as_ref().map(|probe| &probe.question) {
            None | Some(Question::Log(_)) => std::future::pending().await,
            Some(question) => self.host.leader_pace(matches!(question, Question::Command(_))),
        };
        let claim = async |index: usize| {
            let probe = machines[index].leads.as_ref().filter(|_| !machines[index].is_external)?;
            let answer = timeout(patience, self.ask(index, probe)).await.ok()?.ok()?;
            Some(leader_in(&answer, machines).unwrap_or(index))
        };
        let mut before = BTreeSet::new();
        loop {
            let next = sleep(interval);
            let claims =
                BTreeSet::from_iter(join_all((0..machines.len()).map(claim)).await.into_iter().flatten());
            let elected = self.notes().leaders.hear(&claims, &before, self.host.now_ns());
            elected.into_iter().for_each(|index| self.host.note(format!("{} leads", machines[index].name)));
            before = claims;
            next.await;
            self.host.rest().await;
        }
    }
}

/// `answer` is `None` if none came in time.
fn explain(
    address: SocketAddr,
    answer: Option<io::Result<String>>,
    has_served: bool,
    other_ports: &[u16],
) -> Result<String, No> {
    let answer = answer.unwrap_or_else(|| Err(io::Error::other("the expected answer did not come")));
    answer.map_err(|error| match error.kind() {
        io::ErrorKind::ConnectionRefused if has_served => No(format!("nothing listens on {address}.")),
        io::ErrorKind::ConnectionRefused if !other_ports.is_empty() => {
            let ports = Vec::from_iter(other_ports.iter().map(u16::to_string)).join(", ");
            No(format!("nothing listens on {address}. Is that its port? It listens on {ports}."))
        }
        io::ErrorKind::ConnectionRefused => No(format!(
            "nothing listens on {address}. Is that its port, and does it bind ${{host}} or 0.0.0.0?"
        )),
        _ => No(format!("port {}: {error}", address.port())),
    })
}

/// The machine that an answer to the `leader` probe names, if it names one.
fn leader_in(answer: &str, machines: &[Machine]) -> Option<usize> {
    let host = answer.trim().trim_matches('"').split(':').next().unwrap_or_default();
    machines.iter().position(|it| it.name == host || it.host.to_string() == host)
}

async fn exchange(address: SocketAddr, send: String, expected: String) -> io::Result<String> {
    let (mut stream, mut answer) = (TcpStream::connect(address).await?, Vec::new());
    stream.write_all(send.as_bytes()).await?;
    let lacks_it =
        |answer: &[u8]| answer.len() < LONGEST_ANSWER && !String::from_utf8_lossy(answer).contains(&expected);
    while lacks_it(&answer) && stream.read_buf(&mut answer).await? > 0 {}
    Ok(String::from_utf8_lossy(&answer).into_owned())
}

async fn get(address: SocketAddr, path: String) -> io::Result<String> {
    let request = http::Request::get(&path).body(Default::default()).map_err(io::Error::other)?;
    match rt::http::Client::new(Default::default()).send(&address.to_string(), request, PATIENCE).await {
        Ok(response) if response.status().is_success() => {
            Ok(String::from_utf8_lossy(response.body()).into_owned())
        }
        Ok(response) => Err(io::Error::other(format!("GET {path} is answered with {}", response.status()))),
        Err(rt::http::RequestError::Connect { source, .. }) => Err(source),
        Err(error) => Err(io::Error::other(error)),
    }
}
