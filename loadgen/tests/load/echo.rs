//! The server that `loadgen bench` measures against: a process that says where it listens, and answers there.

use crate::LOADGEN;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{ChildStdout, Command, Stdio};

const ANSWER: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";

/// Reads where the server is, and asks it for anything.
fn ask(said: ChildStdout) -> io::Result<String> {
    let mut address = String::new();
    BufReader::new(said).read_line(&mut address)?;
    let mut stream = TcpStream::connect(address.trim())?;
    stream.write_all(b"GET / HTTP/1.1\r\nhost: echo\r\n\r\n")?;
    let mut answer = [0; ANSWER.len()];
    stream.read_exact(&mut answer)?;
    Ok(String::from_utf8_lossy(&answer).into_owned())
}

#[test]
fn the_echo_server_says_where_it_is() {
    let mut command = Command::new(LOADGEN);
    let mut server = command.arg("echo").stdout(Stdio::piped()).spawn().expect("the program can be started");
    let answer = ask(server.stdout.take().expect("its output is a pipe"));
    server.kill().expect("it runs until it is killed");
    server.wait().expect("it was killed");
    assert_eq!(answer.expect("an answer"), ANSWER);
}

#[test]
fn plain_goose_prints_its_percentile() {
    let program = || Command::new(LOADGEN);
    let mut server =
        program().arg("echo").stdout(Stdio::piped()).spawn().expect("the program can be started");
    let mut address = String::new();
    let mut said = BufReader::new(server.stdout.take().expect("its output is a pipe"));
    said.read_line(&mut address).expect("it says where it listens");
    let arguments = format!("goose --users 2 --seconds 2 --throttle 50 http://{}", address.trim());
    let ended = program().args(arguments.split(' ')).output();
    server.kill().expect("it runs until it is killed");
    server.wait().expect("it was killed");
    let ended = ended.expect("the program can be started");
    assert!(ended.status.success() && String::from_utf8_lossy(&ended.stdout).contains("99% "), "{ended:?}");
}
