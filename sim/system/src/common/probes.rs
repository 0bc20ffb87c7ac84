//! Questions to a machine over the network, and what their answers mean.

use crate::system::Machine;
use rt::net::TcpStream;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
const LONGEST_ANSWER: usize = 1 << 20;

/// Why a probe says no, for people.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct No(pub(crate) String);

/// `answer` is `None` if none came in time.
pub(crate) fn explain(address: SocketAddr, answer: Option<io::Result<String>>) -> Result<String, No> {
    let answer = answer.unwrap_or_else(|| Err(io::Error::other("the expected answer did not come")));
    answer.map_err(|error| match error.kind() {
        io::ErrorKind::ConnectionRefused => No(format!(
            "nothing listens on {address}. Is that its port, and does it bind ${{host}} or 0.0.0.0?"
        )),
        _ => No(format!("port {}: {error}", address.port())),
    })
}

/// The machine that an answer to the `leader` probe names, if it names one.
pub(crate) fn leader_in(answer: &str, machines: &[Machine]) -> Option<usize> {
    let host = answer.trim().trim_matches('"').split(':').next().unwrap_or_default();
    machines.iter().position(|it| it.name == host || it.host.to_string() == host)
}

pub(crate) async fn exchange(address: SocketAddr, send: String, expected: String) -> io::Result<String> {
    let (mut stream, mut answer) = (TcpStream::connect(address).await?, Vec::new());
    stream.write_all(send.as_bytes()).await?;
    let lacks_it =
        |answer: &[u8]| answer.len() < LONGEST_ANSWER && !String::from_utf8_lossy(answer).contains(&expected);
    while lacks_it(&answer) && stream.read_buf(&mut answer).await? > 0 {}
    Ok(String::from_utf8_lossy(&answer).into_owned())
}

pub(crate) async fn get(address: SocketAddr, path: String) -> io::Result<String> {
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
