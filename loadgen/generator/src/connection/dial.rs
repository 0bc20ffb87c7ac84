//! From a name to a TCP connection.

use super::address::Target;
use super::failure::Failure;
use super::problem::Problem;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, lookup_host};
use tokio::sync::Mutex;

/// How long the addresses of a name are used; as long as by curl.
const FOUND_FOR: Duration = Duration::from_secs(60);
/// How long a failed lookup stands.
const MISSING_FOR: Duration = Duration::from_secs(1);
/// How long an address has before the next is tried beside it (RFC 8305).
const HEAD_START: Duration = Duration::from_millis(250);
/// ENFILE and EMFILE on every Unix. The standard library has no `ErrorKind` for them.
const NO_FILES: [i32; 2] = [23, 24];

/// The addresses of one name. A lookup blocks a thread, so all users share one.
#[derive(Default)]
pub(super) struct Resolver(Mutex<Option<Lookup>>);

struct Lookup {
    /// The one that worked last comes first.
    found: Result<Vec<IpAddr>, Problem>,
    until: Instant,
}

impl Resolver {
    async fn addresses(&self, host: &str) -> Result<Vec<IpAddr>, Problem> {
        let mut known = self.0.lock().await;
        if let Some(lookup) = known.as_ref().filter(|lookup| Instant::now() < lookup.until) {
            return lookup.found.clone();
        }
        let (found, time) = match lookup_host((host, 0)).await {
            Ok(found) => (Ok(found.map(|address| address.ip()).collect()), FOUND_FOR),
            Err(error) => {
                // A name server that fails during the load is not the target's failure.
                let earlier = known.take().and_then(|lookup| lookup.found.ok());
                let problem = Problem::new(class(&error), format!("cannot resolve {host}: {error}"));
                (earlier.ok_or(problem), MISSING_FOR)
            }
        };
        known.insert(Lookup { found, until: Instant::now() + time }).found.clone()
    }

    async fn prefer(&self, address: IpAddr) {
        if let Some(Lookup { found: Ok(addresses), .. }) = &mut *self.0.lock().await {
            addresses.sort_by_key(|other| *other != address);
        }
    }
}

/// Connects to whichever address of the target answers first.
pub(super) async fn dial(target: &Target) -> Result<TcpStream, Problem> {
    if let Ok(address) = target.host.parse() {
        return connect(address, target.port).await;
    }
    let resolver = &target.origin.0.resolver;
    let mut untried = resolver.addresses(&target.host).await?.into_iter().enumerate();
    let mut attempts = FuturesUnordered::new();
    let mut problem = Problem::new(Failure::Connect, format!("{} has no address", target.host));
    loop {
        if let Some((place, address)) = untried.next() {
            attempts.push(async move { (place, address, connect(address, target.port).await) });
        }
        let ended = if untried.len() == 0 {
            attempts.next().await
        } else {
            let Ok(ended) = tokio::time::timeout(HEAD_START, attempts.next()).await else { continue };
            ended
        };
        match ended {
            Some((place, address, Ok(stream))) => {
                if place > 0 {
                    resolver.prefer(address).await;
                }
                return Ok(stream);
            }
            // The address that could not be tried may have been the right one.
            Some(_) if problem.failure == Failure::OutOfSockets => {}
            Some((.., Err(latest))) => problem = latest,
            None => return Err(problem),
        }
    }
}

async fn connect(address: IpAddr, port: u16) -> Result<TcpStream, Problem> {
    let address = SocketAddr::new(address, port);
    let stream =
        TcpStream::connect(address).await.and_then(|stream| stream.set_nodelay(true).map(|()| stream));
    stream.map_err(|error| {
        let lacks_ipv6 = error.kind() == io::ErrorKind::AddrNotAvailable && lacks_ipv6(address);
        Problem::new(if lacks_ipv6 { Failure::Connect } else { class(&error) }, error)
    })
}

/// A host without IPv6 gives the same error as one without free ports. Connecting a UDP socket, which sends nothing
/// and takes no TCP port, tells the two apart.
fn lacks_ipv6(address: SocketAddr) -> bool {
    let route = || UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0))?.connect(address);
    address.is_ipv6() && route().is_err()
}

/// Whose failure it is.
fn class(error: &io::Error) -> Failure {
    let no_files = error.raw_os_error().is_some_and(|code| NO_FILES.contains(&code));
    if no_files || error.kind() == io::ErrorKind::AddrNotAvailable {
        Failure::OutOfSockets
    } else {
        Failure::Connect
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use rustix::io::Errno;
    use tokio::net::TcpListener;

    #[test]
    fn what_the_generator_lacks_is_not_the_targets_failure() {
        for errno in [Errno::MFILE, Errno::NFILE, Errno::ADDRNOTAVAIL] {
            assert_eq!(class(&errno.into()), Failure::OutOfSockets, "{errno}");
        }
        assert_eq!(class(&Errno::CONNREFUSED.into()), Failure::Connect);
    }

    #[tokio::test]
    async fn a_name_is_looked_up_once_and_the_address_that_works_moves_to_the_front() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("the socket is bound").port();
        let target = Target { host: "localhost".to_owned(), port, ..Target::default() };
        // Another test may get the same port on 127.0.0.2, but none listens on 127.0.0.4.
        let [closed, open] = [[127, 0, 0, 4], [127, 0, 0, 1]].map(IpAddr::from);
        let resolver = &target.origin.0.resolver;
        let until = Instant::now() + FOUND_FOR;
        *resolver.0.lock().await = Some(Lookup { found: Ok(vec![closed, open]), until });
        dial(&target).await.expect("the second address listens");
        assert_eq!(resolver.addresses("localhost").await, Ok(vec![open, closed]));
    }
}
