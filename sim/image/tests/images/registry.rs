//! A registry on loopback with one tag, whose answers a test can replace.

use crate::fixtures::{Image, digest};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Clone)]
pub struct Request {
    /// As in `GET /v2/…`.
    pub line: String,
    pub proof: String,
    /// Of its range.
    pub start: usize,
}

/// Gives the bytes to send in the registry's place.
type Meddler = Box<dyn FnMut(&Request) -> Option<Vec<u8>> + Send>;

#[derive(Default)]
pub struct State {
    pub image: Image,
    pub requests: Vec<Request>,
    meddler: Option<Meddler>,
}

pub struct Registry {
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

pub fn certificate(name: &str) -> String {
    format!("{}/../../tests/certificates/{name}.pem", env!("CARGO_MANIFEST_DIR"))
}

/// Each header ends with `\r\n`.
pub fn answer(status: u16, headers: &str, body: &[u8]) -> Vec<u8> {
    let head = format!("HTTP/1.1 {status} -\r\n{headers}Content-Length: {}\r\n\r\n", body.len());
    [head.as_bytes(), body].concat()
}

pub fn range_of(blob: &[u8], start: usize) -> Vec<u8> {
    match start {
        0 => answer(200, "", blob),
        _ => answer(
            206,
            &format!("Content-Range: bytes {start}-{}/{}\r\n", blob.len() - 1, blob.len()),
            &blob[start..],
        ),
    }
}

fn serve(mut stream: impl Read + Write, state: &Mutex<State>) -> Option<()> {
    let head = BufReader::new(&mut stream).lines().map_while(Result::ok).take_while(|it| !it.is_empty());
    let head = Vec::from_iter(head);
    let header = |name| head.iter().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    let request = Request {
        line: head.first()?.strip_suffix(" HTTP/1.1")?.into(),
        proof: header("authorization: ").into(),
        start: header("range: bytes=").trim_end_matches('-').parse().unwrap_or(0),
    };
    let mut state = state.lock().unwrap();
    state.requests.push(request.clone());
    let bytes = state.meddler.as_mut().and_then(|meddle| meddle(&request)).unwrap_or_else(|| {
        let name =
            request.line.rsplit('/').next().filter(|it| *it != "1").unwrap_or(digest(&state.image.top));
        match state.image.blobs.get(name) {
            Some(_) if request.line.starts_with("HEAD") => {
                answer(200, &format!("Docker-Content-Digest: {name}\r\n"), b"")
            }
            Some(blob) => range_of(blob, request.start),
            None => answer(404, "", b""),
        }
    });
    stream.write_all(&bytes).and_then(|()| stream.flush()).ok()
}

impl Registry {
    pub fn new(image: &Image) -> Self {
        Registry::start("127.0.0.1", image, None)
    }

    pub fn secure(host: &str, image: &Image, name: &str) -> Self {
        let chain = vec![CertificateDer::from_pem_file(certificate(name)).unwrap()];
        let key = PrivateKeyDer::from_pem_file(certificate(&format!("{name}-key"))).unwrap();
        let builder =
            ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
        let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        Registry::start(host, image, Some(builder.with_single_cert(chain, key).unwrap().into()))
    }

    fn start(host: &str, image: &Image, tls: Option<Arc<ServerConfig>>) -> Self {
        let listener = TcpListener::bind((host, 0)).unwrap();
        let state = Arc::new(Mutex::new(State { image: image.clone(), ..State::default() }));
        let registry = Registry { address: listener.local_addr().unwrap(), state: state.clone() };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                match tls.clone().map(|tls| ServerConnection::new(tls).unwrap()) {
                    Some(connection) => serve(StreamOwned::new(connection, stream), &state),
                    None => serve(stream, &state),
                };
            }
        });
        registry
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn name(&self) -> String {
        format!("{}/team/app:1", self.address)
    }

    pub fn meddle(&self, meddler: impl FnMut(&Request) -> Option<Vec<u8>> + Send + 'static) {
        self.state().meddler = Some(Box::new(meddler));
    }

    /// Each is the answer to one of the next requests that hold these words.
    pub fn answer_first(&self, words: &str, answers: impl IntoIterator<Item = Vec<u8>>) {
        let (words, mut answers) = (words.to_owned(), Vec::from_iter(answers).into_iter());
        self.meddle(move |request| request.line.contains(&words).then(|| answers.next())?);
    }

    /// Where each request that holds these words has asked to start.
    pub fn starts(&self, words: &str) -> Vec<usize> {
        self.state().requests.iter().filter(|it| it.line.contains(words)).map(|it| it.start).collect()
    }
}
