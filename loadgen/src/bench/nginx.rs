//! nginx on a loopback port, with a login that sets a cookie and a page that needs it.

use crate::faults::Process;
use crate::os::seconds_of_children;
use crate::reserve_address;
use anyhow::{Context, bail};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(10);

/// Without a master it is one process, which ends with ours.
const CONFIGURATION: &str = r#"
daemon off;
master_process off;
pid nginx.pid;
events { worker_connections 8192; }
http {
    access_log off;
    keepalive_requests 10000000;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
    server {
        listen ADDRESS backlog=4096;
        location = / { return 200 "ok"; }
        location = /login { add_header set-cookie "sid=$request_id; Path=/"; return 200 '{"id": 7}'; }
        location /home/ { if ($cookie_sid = "") { return 401; } return 200 "ok"; }
        location = /status { stub_status; }
    }
}
"#;

/// The server. It ends with this.
pub(super) struct Nginx {
    address: String,
    _process: Process,
}

impl Nginx {
    /// Its files go into `folder`.
    pub(super) fn start(folder: &Path) -> anyhow::Result<Self> {
        let address = reserve_address()?;
        std::fs::write(folder.join("nginx.conf"), CONFIGURATION.replace("ADDRESS", &address))?;
        let mut command = Command::new("nginx");
        command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder);
        let mut process = Process::new(command, &folder.join("nginx.log"))?;
        process.start().context("cannot start nginx")?;
        let give_up = Instant::now() + PATIENCE;
        while TcpStream::connect(&address).is_err() {
            if process.has_ended() || Instant::now() >= give_up {
                bail!("nginx did not start: {}", process.last_words());
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok(Self { address, _process: process })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub(super) fn port(&self) -> &str {
        self.address.rsplit(':').next().unwrap_or_default()
    }

    /// CPU seconds of the processes that `run` waits for, for each request that was served meanwhile.
    pub(super) fn cost_of(&self, run: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<Option<f64>> {
        let (served, before) = (self.requests()?, seconds_of_children());
        run()?;
        let requests = (self.requests()? - served) as f64;
        Ok(seconds_of_children().zip(before).map(|(after, before)| (after - before) / requests))
    }

    /// How many requests it has served.
    fn requests(&self) -> io::Result<u64> {
        let (mut stream, mut status) = (TcpStream::connect(&self.address)?, String::new());
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.write_all(b"GET /status HTTP/1.0\r\n\r\n")?;
        stream.read_to_string(&mut status)?;
        let counts = status.split_once("accepts handled requests").map(|(_, counts)| counts);
        let requests = counts.and_then(|counts| counts.split_whitespace().nth(2)?.parse().ok());
        requests.ok_or_else(|| io::Error::other("nginx does not say how many requests it has served"))
    }
}
