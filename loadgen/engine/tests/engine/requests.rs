//! What reaches the server, and what stays out of the output.

use crate::server::Server;
use crate::{finish, load, refusal};
use reports::model::Validity;
use seedstorm_load::cli::LoadCommand;
use tempfile::NamedTempFile;

fn file(content: &[u8]) -> (NamedTempFile, String) {
    let file = NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, content).expect("written");
    let name = file.path().display().to_string();
    (file, name)
}

#[test]
fn a_bare_url_gets_plain_gets_at_fifty_a_second_and_nothing_else() {
    let server = Server::start();
    let finished = load(&[&server.url("")]);
    let request = server.only_request();
    assert_eq!((request.method.as_str(), request.uri.as_str(), request.body.len()), ("GET", "/", 0));
    assert_eq!(request.headers.keys().map(|name| name.as_str()).collect::<Vec<_>>(), ["host", "user-agent"]);
    let [step] = &finished.load.steps[..] else { panic!("one step: {:?}", finished.load.steps) };
    assert_eq!((step.target_rps, step.offered, step.ok), (50.0, 5, 5));
    assert_eq!(finished.code, if step.validity == Validity::Valid { 0 } else { 3 });
    assert_eq!(finished.load.consistency, None);
}

#[test]
fn url_headers_and_body_are_sent_literally() {
    let server = Server::start();
    let (url, body) = (server.url("/a/${counter}/../b?q=${run}&r=%20"), r#"{"n": "${counter}"}"#);
    let headers = ["-H", "X-Key: ${token}-hunter2", "-H", "x-key:second", "-H", "Host: shop.test"];
    let finished = load(&[&[url.as_str(), "-d", body], &headers[..]].concat());
    let request = server.only_request();
    assert_eq!(
        (request.method.as_str(), request.uri.as_str()),
        ("POST", "/a/${counter}/../b?q=${run}&r=%20")
    );
    assert_eq!(request.headers.get_all("x-key").iter().collect::<Vec<_>>(), ["${token}-hunter2", "second"]);
    assert_eq!(request.headers.get_all("host").iter().collect::<Vec<_>>(), ["shop.test"]);
    assert_eq!(request.headers["content-type"], "application/json");
    assert_eq!(request.body, body);
    assert_eq!(finished.load.target, format!("POST {url}"));
    assert!(!finished.text.contains("hunter2"), "{}", finished.text);
}

#[test]
fn a_refused_upload_misses_the_target_and_shows_no_password() {
    let server = Server::start();
    let (_file, name) = file(b"\xff\0\r\n");
    let url = format!("http://ann:hunter2%40@{}/deny", server.address);
    let finished =
        load(&[&url, "-k", "-X", "put", "-d", &format!("@{name}"), "-H", "content-type: image/png"]);
    let request = server.only_request();
    assert_eq!((request.method.as_str(), &request.body[..]), ("PUT", &b"\xff\0\r\n"[..]));
    // ann:hunter2@
    assert_eq!(request.headers["authorization"], "Basic YW5uOmh1bnRlcjJA");
    assert_eq!(request.headers["content-type"], "image/png");
    let error = &finished.load.steps[0].errors[0];
    assert_eq!((finished.code, error.class.as_str(), error.count), (3, "status 403", 5));
    for secret in ["hunter2", "YW5uOmh1bnRlcjJA"] {
        assert!(!finished.text.contains(secret), "{}", finished.text);
    }
}

#[test]
fn a_scenario_runs_below_the_base_url_with_the_headers_of_the_command_line() {
    let server = Server::start();
    let (_file, name) =
        file(b"headers = { x-key = 'old', x-token = '${token}' }\n[[request]]\npath = '/items/${counter}'\n");
    let url = server.url("/v1");
    assert!(refusal(&[&url, "--scenario", &name]).starts_with("--token: required"));
    load(&[&url, "--scenario", &name, "--token", "mine", "-H", "X-Key: ${new}"]);
    let mut received = server.received();
    received.sort_by(|one, other| one.uri.cmp(&other.uri));
    assert_eq!(received.len(), 5);
    for (number, request) in received.iter().enumerate() {
        assert_eq!(request.uri, format!("/v1/items/{number}"));
        assert_eq!([&request.headers["x-key"], &request.headers["x-token"]], ["${new}", "mine"]);
        assert!(!request.headers.contains_key("authorization"), "{request:?}");
    }
}

#[test]
fn a_response_that_echoes_headers_is_quoted_without_them() {
    let server = Server::start();
    let (_file, name) =
        file(b"headers.x-own = 'hunter1'\nsetup = [{ path = '/deny' }]\nrequest = [{ path = '/' }]");
    let url = format!("http://ann:hunter2%40@{}", server.address);
    let error = refusal(&[&url, "--scenario", &name, "-H", "x-key: hunter3"]);
    assert!(error.starts_with("setup failed: GET /deny: status 403: ") && error.contains("x-key"), "{error}");
    assert!(!error.contains("hunter") && !error.contains("YW5uOmh1bnRlcjJA"), "{error}");
    assert_eq!(server.received().len(), 1);
}

#[test]
fn curls_flags_say_what_they_say_to_curl() {
    let server = Server::start();
    let (_file, name) = file(b"\x89PNG");
    let (url, part) = (server.url("/up?api_key=hunter1"), format!("photo=@{name};type=image/png"));
    let flags = ["-u", "ann:hunter2@", "-b", "a=1", "-b", "b=2", "-A", "me", "--compressed", "-F", "title=ü"];
    let finished = load(&[&[url.as_str(), "-F", &part], &flags[..]].concat());
    let request = server.only_request();
    let headers =
        ["authorization", "cookie", "user-agent", "accept-encoding"].map(|name| request.header(name));
    assert_eq!(headers, ["Basic YW5uOmh1bnRlcjJA", "a=1; b=2", "me", "gzip, deflate, br, zstd"]);
    let boundary =
        request.header("content-type").strip_prefix("multipart/form-data; boundary=").expect("a form");
    let filename = name.rsplit('/').next().expect("a name");
    let expected = format!(
        "--{boundary}\r\nContent-Disposition: form-data; name=\"photo\"; filename=\"{filename}\"\r\n\
         Content-Type: image/png\r\n\r\n\u{fffd}PNG\r\n\
         --{boundary}\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\nü\r\n--{boundary}--\r\n"
    );
    assert_eq!(String::from_utf8_lossy(&request.body), expected);
    assert!(!finished.text.contains("hunter"), "{}", finished.text);
}

#[test]
fn a_scenario_may_name_a_virtual_host() {
    let server = Server::start();
    let (_file, name) = file(b"[[request]]\npath = '/'\nheaders.host = 'shop.test'\n");
    load(&[&server.url(""), "--scenario", &name]);
    assert_eq!(server.only_request().header("host"), "shop.test");
}

#[test]
fn less_than_one_request_a_second_is_a_rate() {
    let server = Server::start();
    let step = load(&[&server.url(""), "--rps", "0.5"]).load.steps.remove(0);
    assert_eq!((step.target_rps, step.offered, step.ok), (0.5, 1, 1));
}

#[test]
fn a_fixed_number_of_users_has_no_rate() {
    let server = Server::start();
    let finished = finish(&[&server.url("/a"), "-c", "3", "-z", "300ms"], LoadCommand::run);
    let step = &finished.load.steps[0];
    assert_eq!(
        (finished.load.target_rps, step.target_rps, finished.breakdown.concurrency),
        (0.0, 0.0, Some(3))
    );
    let received = server.received().len() as u64;
    assert_eq!([step.offered, step.ok, finished.row("GET /a").ok], [received; 3]);
    assert!(received >= 3, "{step:?}");
}
