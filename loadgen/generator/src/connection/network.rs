//! Sockets, tasks and timers of somebody else's, such as those of a simulation.

use futures::future::BoxFuture;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// A connection of a [`Network`].
pub trait Socket: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Socket for T {}

/// What connections use in place of tokio; see [`Client::on`](super::Client::on). On it, no request that may have
/// arrived is sent again.
pub trait Network: Send + Sync {
    /// Connects to a name or an address.
    fn dial(&self, host: &str, port: u16) -> BoxFuture<'static, io::Result<Box<dyn Socket>>>;

    /// Runs a task to its end.
    fn spawn(&self, task: BoxFuture<'static, ()>);

    /// Waits.
    fn sleep(&self, time: Duration) -> BoxFuture<'static, ()>;
}
