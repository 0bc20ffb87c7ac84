//! Unix sockets: streams and datagrams within a machine, by the path of a file or by an abstract name.
//!
//! In a simulation that file is on the machine's disk, and all processes of the machine share its names.

mod datagram;
mod listener;
mod socket;
mod stream;

pub use datagram::UnixDatagram;
pub use listener::UnixListener;
pub use socket::UnixSocket;
pub use stream::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, ReuniteError, UnixStream, WriteHalf};
pub use tokio::net::unix::{SocketAddr, gid_t, mode_t, pid_t, uid_t};
