//! A registry on loopback that wants tokens, and sends its clients elsewhere for layers.

use super::fixtures::Image;
use seedstorm_image::Digest;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};

pub const PASSWORD: &str = "hunter2-secret";
/// `tester` and the password, in Base64.
pub const LOGIN: &str = "dGVzdGVyOmh1bnRlcjItc2VjcmV0";
const TOKEN: &str = "granted-token";

#[derive(Default)]
pub struct State {
    /// By digests and tags.
    pub documents: BTreeMap<String, Vec<u8>>,
    pub is_private: bool,
    /// It closes every connection at once.
    pub is_down: bool,
    /// In place of its own service for tokens.
    pub realm: Option<&'static str>,
    /// The first line of each request.
    pub requests: Vec<String>,
}

pub struct Registry {
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl State {
    fn keep(&mut self, bytes: Vec<u8>) -> Value {
        let (digest, size) = (Digest::of(&bytes).to_string(), bytes.len());
        self.documents.insert(digest.clone(), bytes);
        json!({ "digest": digest, "size": size })
    }

    fn answer(&self, path: &str, proof: &str, [own, storage]: [SocketAddr; 2]) -> (u16, String, Vec<u8>) {
        let name = path.rsplit('/').next().unwrap();
        let refusal = |status, header: String| (status, header, Vec::new());
        match self.documents.get(name) {
            _ if path.starts_with("/token?") && self.is_private && proof != format!("Basic {LOGIN}") => {
                refusal(401, String::new())
            }
            _ if path.starts_with("/token?") => {
                (200, String::new(), json!({ "token": TOKEN }).to_string().into())
            }
            Some(bytes) if path.starts_with("/storage/") && proof.is_empty() => {
                (200, String::new(), bytes.clone())
            }
            _ if path.starts_with("/storage/") => refusal(400, String::new()),
            _ if proof != format!("Bearer {TOKEN}") => {
                let realm = self.realm.map_or(format!("http://{own}/token"), str::to_owned);
                refusal(401, format!("WWW-Authenticate: Bearer realm=\"{realm}\",service=\"mock\"\r\n"))
            }
            Some(_) if path.contains("/blobs/") => {
                refusal(307, format!("Location: http://{storage}/storage/{name}\r\n"))
            }
            Some(bytes) => (200, format!("Docker-Content-Digest: {}\r\n", Digest::of(bytes)), bytes.clone()),
            None => refusal(404, String::new()),
        }
    }
}

fn serve(mut stream: &TcpStream, state: &Mutex<State>, addresses: [SocketAddr; 2]) -> Option<()> {
    (!state.lock().unwrap().is_down).then_some(())?;
    let head =
        Vec::from_iter(BufReader::new(stream).lines().map_while(Result::ok).take_while(|it| !it.is_empty()));
    let (method, path) = head.first()?.strip_suffix(" HTTP/1.1")?.split_once(' ')?;
    let proof = head.iter().find_map(|line| line.strip_prefix("authorization: ")).unwrap_or_default();
    state.lock().unwrap().requests.push(format!("{method} {path}"));
    let (status, header, body) = state.lock().unwrap().answer(path, proof, addresses);
    write!(
        stream,
        "HTTP/1.1 {status} -\r\n{header}Content-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    )
    .ok()?;
    stream.write_all(if method == "HEAD" { &[] } else { &body[..] }).ok()
}

impl Registry {
    pub fn new() -> Self {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let (addresses, state) =
            (listeners.each_ref().map(|it| it.local_addr().unwrap()), Arc::<Mutex<State>>::default());
        for listener in listeners {
            let state = state.clone();
            std::thread::spawn(move || {
                listener.incoming().flatten().for_each(|it| _ = serve(&it, &state, addresses))
            });
        }
        Registry { address: addresses[0], state }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn name(&self, tag: &str) -> String {
        format!("{}/team/app:{tag}", self.address)
    }

    /// Behind an index of several platforms, whose digest it gives.
    pub fn push(&self, tag: &str, image: &Image) -> String {
        let mut state = self.state();
        let layers = Vec::from_iter(image.layers.iter().map(|layer| state.keep(layer.clone())));
        let manifest = json!({ "config": state.keep(image.config.to_string().into()), "layers": layers });
        let mut own = state.keep(manifest.to_string().into());
        own["platform"] = json!({ "os": "linux", "architecture": image.config["architecture"] });
        let other = |os: &str, architecture: &str| {
            let platform = json!({ "os": os, "architecture": architecture });
            json!({ "digest": Digest::of(b"").to_string(), "size": 0, "platform": platform })
        };
        let index =
            json!({ "manifests": [other("linux", "arm64"), other("windows", "amd64"), own] }).to_string();
        state.documents.insert(tag.into(), index.clone().into());
        state.keep(index.into())["digest"].as_str().unwrap().to_owned()
    }

    pub fn downloads(&self) -> usize {
        self.state().requests.iter().filter(|line| line.starts_with("GET /storage/")).count()
    }
}
