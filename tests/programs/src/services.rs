//! Language runtimes and proxies. The services in `guests` all add the body of a `POST` to a synced file or table, and
//! answer with all of that and the word `end`.

use crate::installed::{command, script};
use crate::stores::REDIS;
use crate::workload::{Request, exchange, keeps_keys, post, serves_again};
use seedstorm::Stage;
use seedstorm::guest::Command;

async fn serve(stage: &Stage, server: Command) -> anyhow::Result<()> {
    stage.program("server", server);
    let add = |key: &str| post("server:8080", "/", key, "\nend");
    keeps_keys(stage, add, add("nothing")).await
}

pub(crate) async fn axum(stage: Stage) -> anyhow::Result<()> {
    stage.program("store", command("axum-guest store"));
    stage.program("api", command("axum-guest api"));
    serve(&stage, command("axum-guest gateway")).await
}

pub(crate) async fn python(stage: Stage) -> anyhow::Result<()> {
    serve(&stage, command("python3 server.py").file("server.py", include_str!("../guests/server.py"))).await
}

pub(crate) async fn nodejs(stage: Stage) -> anyhow::Result<()> {
    serve(&stage, command("node server.js").file("server.js", include_str!("../guests/server.js"))).await
}

pub(crate) async fn jvm(stage: Stage) -> anyhow::Result<()> {
    let server = command("java Server").file("Server.java", include_str!("../guests/Server.java"));
    serve(&stage, server.setup(command("javac -J-XX:TieredStopAtLevel=1 Server.java"))).await
}

fn place_nginx(stage: &Stage) {
    let certificate =
        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=web -keyout key.pem -out certificate.pem";
    let nginx = command("nginx -p /data -e stderr -c nginx.conf")
        .file("nginx.conf", include_str!("../guests/nginx.conf"));
    stage.program("web", nginx.setup(command(certificate)));
}

pub(crate) async fn nginx(stage: Stage) -> anyhow::Result<()> {
    place_nginx(&stage);
    let add = |key: &str| Request::Run(command(&format!("curl -fsSk -X PUT -d {key} https://web/{key}")));
    serves_again(&stage, add, |key| Request::Run(command(&format!("curl -fsSk https://web/{key}")))).await
}

pub(crate) async fn shell(stage: Stage) -> anyhow::Result<()> {
    /// curl 7.88 exits with 0 if the connection ends within a `100 Continue`, so only the status acknowledges.
    fn archive(key: &str) -> Request {
        Request::Run(script(&format!(
            "cd $(mktemp -d); {{ echo {key}; date; shuf -i 1-500; }} | sort | tee list | sha256sum >sum
             sleep 0.1 & wait
             tar cz list sum | curl -fsS -w '%{{http_code}}' -T - http://web/{key} | grep '20[14]'"
        )))
    }
    place_nginx(&stage);
    let read = |key: &str| {
        Request::Run(script(&format!(
            "curl -fsS http://web/{key} | tar xz; sha256sum -c sum <list; cat list"
        )))
    };
    serves_again(&stage, archive, read).await
}

pub(crate) async fn haproxy(stage: Stage) -> anyhow::Result<()> {
    let settings = "global\n maxconn 100\nlisten redis\n bind :6379\n timeout connect 1s\n timeout client 9s\n \
        timeout server 9s\n server db db:6379 check inter 500ms\n";
    stage.program("db", command(&format!("{REDIS} --appendonly yes --appendfsync always")));
    stage.program("proxy", command("haproxy -W -f settings").file("settings", settings));
    let add = |key: &str| exchange("proxy:6379", &format!("SET {key} value\n"), "+OK");
    keeps_keys(&stage, add, exchange("proxy:6379", "KEYS *\nPING\n", "+PONG")).await
}
