//! The calls of one member to another.

use std::error::Error;
use std::io;

use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{BasicNode, RaftNetwork, RaftNetworkFactory};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::{Types, http};

type Reply<T, E = RaftError<u64>> = Result<T, RPCError<u64, BasicNode, E>>;

pub struct Network;

pub struct Peer {
    id: u64,
    address: String,
    idle: Option<BufReader<TcpStream>>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, node: &BasicNode) -> Peer {
        Peer { id, address: node.addr.clone(), idle: None }
    }
}

impl Peer {
    async fn exchange(&mut self, request: String) -> io::Result<Vec<u8>> {
        // A call that is given up takes its connection with it, so no later call can get its reply.
        let mut stream = match self.idle.take() {
            Some(stream) => stream,
            None => {
                let stream = TcpStream::connect(&self.address).await?;
                stream.set_nodelay(true)?;
                BufReader::new(stream)
            }
        };
        stream.write_all(request.as_bytes()).await?;
        let (_, body) = http::read(&mut stream).await?;
        self.idle = Some(stream);
        Ok(body)
    }

    async fn call<T, E>(&mut self, path: &str, request: impl Serialize) -> Reply<T, E>
    where
        T: DeserializeOwned,
        E: DeserializeOwned + Error,
    {
        let body = serde_json::to_string(&request).map_err(|error| NetworkError::new(&error))?;
        let request = http::message(&format!("POST {path} HTTP/1.1"), &body);
        let reply = self.exchange(request).await.map_err(|error| Unreachable::new(&error))?;
        let reply: Result<T, E> =
            serde_json::from_slice(&reply).map_err(|error| NetworkError::new(&error))?;
        Ok(reply.map_err(|error| RemoteError::new(self.id, error))?)
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        self.call("/append", request).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        self.call("/snapshot", request).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        self.call("/vote", request).await
    }
}
