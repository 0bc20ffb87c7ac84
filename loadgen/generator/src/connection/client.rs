//! What all connections of a run have in common: certificates, descriptors, and one target for each origin.

use super::address::{Address, Origin, Shared, Target, Wire};
use super::network::{Network, Socket};
use super::pool::Pool;
use super::problem::Problem;
use super::stream::encrypt;
use super::tls::{Alpn, Tls};
use super::wire_bytes::WireBytes;
use crate::LoadError;
use parking_lot::RwLock;
use prost_reflect::DescriptorPool;
use reqwest::Url;
use seedstorm_load_inputs::descriptors;
use std::fmt;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::OnceCell;

/// Origins of a run. Answers can name new ones without end.
const ORIGINS_MAX: usize = 1_024;
/// Largest file of certificates or descriptors.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Certificates, HTTP/2 streams and gRPC descriptors.
#[derive(Clone, Debug, Default, clap::Args)]
#[non_exhaustive]
pub struct ClientOptions {
    /// Trust the certificates in this PEM file instead of the system's
    #[arg(long, value_name = "FILE")]
    pub cacert: Option<PathBuf>,

    /// Client certificate (PEM); the file may hold the key too
    #[arg(short = 'E', long, value_name = "FILE")]
    pub cert: Option<PathBuf>,

    /// Private key of the client certificate (PEM, not encrypted)
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,

    /// Streams on one HTTP/2 connection, if the server allows as many [default: 100]
    #[arg(long, value_name = "COUNT")]
    pub streams: Option<usize>,

    /// The gRPC service: a .proto file, or a descriptor set [default: server reflection]
    #[arg(long, value_name = "FILE", visible_alias = "proto")]
    pub protoset: Option<PathBuf>,

    /// Look in this folder for the imports of a .proto file; may be repeated
    #[arg(long, value_name = "DIR", requires = "protoset")]
    pub import_path: Vec<PathBuf>,
}

/// The client of one run.
pub struct Client {
    wire: Wire,
    tls: Arc<Tls>,
    streams: Option<usize>,
    descriptors: Option<DescriptorPool>,
    proto_files: Vec<PathBuf>,
    network: Option<Arc<dyn Network>>,
    pub(crate) bytes: Arc<WireBytes>,
    /// By their numbers.
    targets: RwLock<Vec<Target>>,
}

impl Client {
    /// Reads the files that the options name. The system's authorities are read only when TLS is first used.
    ///
    /// # Errors
    /// If a file cannot be read, or does not hold what its option needs.
    pub fn new(wire: Wire, options: &ClientOptions) -> Result<Self, LoadError> {
        Self::with_tls(wire, options, |_| {})
    }

    /// The same for runs that are to be repeated: no session of TLS is resumed, and a server's certificate is
    /// accepted whatever the date is.
    ///
    /// # Errors
    /// As [`Client::new`].
    pub fn reproducible(wire: Wire, options: &ClientOptions) -> Result<Self, LoadError> {
        Self::with_tls(wire, options, |tls| tls.make_reproducible(wire.insecure))
    }

    fn with_tls(
        wire: Wire,
        options: &ClientOptions,
        finish: impl FnOnce(&mut Tls),
    ) -> Result<Self, LoadError> {
        let refuse = |option, reason: &str| Err(LoadError::Option { option, reason: reason.to_owned() });
        if options.streams == Some(0) {
            return refuse("--streams", "must be at least 1");
        }
        let mut tls = Tls::default();
        if let Some(path) = &options.cacert {
            with_file("--cacert", path, |pem| tls.trust(pem))?;
        }
        match (&options.cert, &options.key) {
            (Some(cert), key) => {
                let chain = with_file("--cert", cert, super::tls::certificates)?;
                let (option, path) = key.as_ref().map_or(("--cert", cert), |key| ("--key", key));
                with_file(option, path, |pem| tls.identify(chain, pem))?;
            }
            (None, Some(_)) => return refuse("--key", "needs its certificate; add --cert FILE"),
            (None, None) => {}
        }
        finish(&mut tls);
        let describe = |path: &Path, bytes: &[u8]| match path.extension().is_some_and(|it| it == "proto") {
            true => descriptors::compile(path, &options.import_path),
            false => descriptors::protoset(bytes).map(|pool| (pool, Vec::new())),
        };
        let read = |path: &Path| with_file("--protoset", path, |bytes| describe(path, bytes));
        let (descriptors, proto_files) = options.protoset.as_deref().map(read).transpose()?.unzip();
        Ok(Self {
            wire,
            tls: Arc::new(tls),
            streams: options.streams,
            descriptors,
            proto_files: proto_files.unwrap_or_default(),
            network: None,
            bytes: Arc::default(),
            targets: RwLock::default(),
        })
    }

    /// One with the same certificates and descriptors, whose connections are its own and go over `network`.
    #[must_use]
    pub fn on(&self, network: Arc<dyn Network>) -> Self {
        Self {
            wire: self.wire,
            tls: self.tls.clone(),
            streams: self.streams,
            descriptors: self.descriptors.clone(),
            proto_files: self.proto_files.clone(),
            network: Some(network),
            bytes: Arc::default(),
            targets: RwLock::default(),
        }
    }

    /// The `.proto` files that were read, with those that they import.
    pub fn proto_files(&self) -> &[PathBuf] {
        &self.proto_files
    }

    /// Puts TLS on a connection to `host`, for a protocol of the caller's.
    ///
    /// # Errors
    /// Why the handshake has failed, in words.
    pub async fn encrypt(&self, socket: Box<dyn Socket>, host: &str) -> Result<Box<dyn Socket>, String> {
        let stream = encrypt(socket, self.tls.connector(self.wire.insecure, Alpn::None), host).await;
        Ok(Box::new(stream.map_err(Problem::into_sentence)?))
    }

    /// The parts of a URL. URLs with the same scheme, host and port get the same target, and so share connections.
    ///
    /// # Errors
    /// If it has no host, if its scheme is not among [`SCHEMES`](super::SCHEMES), or if there are too many origins.
    pub fn address(&self, url: &Url) -> Result<Address, LoadError> {
        let address = Address::new(0, url, self.wire)?;
        let new = &address.target;
        let find = |targets: &[Target]| {
            let is_same = |old: &&Target| {
                (old.port, old.wire, old.protocol, &old.host) == (new.port, new.wire, new.protocol, &new.host)
            };
            targets.iter().find(is_same).cloned()
        };
        if let Some(target) = find(&self.targets.read()) {
            return Ok(Address { target, ..address });
        }
        let mut targets = self.targets.write();
        // Another user may have come between the two locks.
        if let Some(target) = find(&targets) {
            return Ok(Address { target, ..address });
        }
        if targets.len() == ORIGINS_MAX {
            let reason = format!("a run can reach {ORIGINS_MAX} origins, and {} is one more", address.host);
            return Err(LoadError::Option { option: "URL", reason });
        }
        let origin = Origin(Arc::new(Shared {
            tls: Some(self.tls.clone()),
            network: self.network.clone(),
            bytes: self.bytes.clone(),
            pool: self.streams.map(Pool::new).unwrap_or_default(),
            descriptors: OnceCell::new_with(self.descriptors.clone()),
            ..Shared::default()
        }));
        let target = Target { number: targets.len(), origin, ..address.target };
        targets.push(target.clone());
        Ok(Address { target, ..address })
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("wire", &self.wire).finish_non_exhaustive()
    }
}

/// What `parse` makes of the file of an option. Its error continues a sentence that begins with the file's name.
fn with_file<T>(
    option: &'static str,
    path: &Path,
    parse: impl FnOnce(&[u8]) -> Result<T, String>,
) -> Result<T, LoadError> {
    let mut bytes = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
    let parsed = match read {
        Err(error) => Err(format!("cannot be read: {error}")),
        Ok(length) if length as u64 > FILE_BYTES_MAX => Err(format!("is over {} MiB", FILE_BYTES_MAX >> 20)),
        Ok(_) => parse(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes)),
    };
    parsed.map_err(|reason| LoadError::Option { option, reason: format!("{} {reason}", path.display()) })
}
