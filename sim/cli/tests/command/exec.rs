//! `seedstorm exec`, with the host's shell as its program.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

fn start(directory: &Path, flags: &str, script: &str) -> Child {
    let mut command = Command::new(env!("CARGO_BIN_EXE_seedstorm"));
    command
        .arg("exec")
        .args(flags.split_whitespace())
        .args(["--", "sh", "-c", script])
        .current_dir(directory);
    command
        .env("SECRET", "hunter2")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

fn finish(child: Child) -> (i32, String, String) {
    let ended = child.wait_with_output().unwrap();
    (
        ended.status.code().unwrap(),
        String::from_utf8(ended.stdout).unwrap(),
        String::from_utf8(ended.stderr).unwrap(),
    )
}

fn exec(flags: &str, script: &str) -> (i32, String, String) {
    finish(start(Path::new("/"), flags, script))
}

#[test]
fn it_passes_on_streams_and_exit_code_and_ends_with_the_trace() {
    let mut child = start(Path::new("/"), "", "tr a-z A-Z; printf unfinished >&2; exit 7");
    child.stdin.take().unwrap().write_all(b"typed").unwrap();
    let (code, out, errors) = finish(child);
    assert_eq!((code, out.as_str()), (7, "TYPED"));
    assert_eq!(errors.strip_prefix("unfinished\ntrace ").map(str::len), Some(17), "{errors}");
}

#[test]
fn a_seed_repeats_in_a_fresh_process() {
    let [one, again, other] =
        [7, 7, 8].map(|seed| exec(&format!("--seed {seed}"), "date & od -N8 /dev/urandom & wait"));
    assert_eq!(one, again);
    assert!(one.1 != other.1 && one.2 != other.2);
}

#[test]
fn only_named_variables_pass() {
    assert_eq!(exec("-e A=b=c", "echo $A $SECRET").1, "b=c\n");
    assert_eq!(exec("-e SECRET", "echo $SECRET").1, "hunter2\n");
    assert_eq!(exec("-e NOT_SET_HERE", "").0, 2);
}

#[test]
fn a_server_is_ended_and_its_files_are_copied_out() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("given"), "text").unwrap();
    let run = || {
        finish(start(directory.path(), "--for 1h --copy-out disk", "cp given /data/copy; rm given; sleep 1d"))
    };
    assert_eq!(run().0, 128 + 15);
    let read = |name| fs::read_to_string(directory.path().join(name)).unwrap();
    assert_eq!([read("disk/data/copy"), read("given")], ["text"; 2]);
    assert!(run().2.contains("new or empty directory"));
}

#[test]
fn a_program_that_waits_for_ever_is_named() {
    let (code, _, errors) = exec("", "mkfifo /tmp/pipe; cat /tmp/pipe");
    assert!(
        code == 2 && errors.contains("--for") && errors.contains("on machine waits in openat"),
        "{errors}"
    );
}

#[test]
fn no_guest_outlives_a_killed_harness() {
    let mut harness =
        start(Path::new("/"), "", "sleep 9 & (trap '' TERM HUP; sleep 9) & sleep 1; echo ready; read line");
    BufReader::new(harness.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
    let threads = fs::read_dir(format!("/proc/{}/task", harness.id())).unwrap();
    let guests: String =
        threads.map(|thread| fs::read_to_string(thread.unwrap().path().join("children")).unwrap()).collect();
    let is_alive =
        |pid: &&str| fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z"));
    assert!(guests.split_whitespace().filter(is_alive).count() >= 3, "{guests}");
    harness.kill().and(harness.wait()).unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    while let Some(pid) = guests.split_whitespace().find(is_alive) {
        assert!(Instant::now() < deadline, "{pid} lives on");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn a_datagram_socket_has_the_edges_of_room_that_linux_gives_it() {
    let script = r#"/usr/bin/python3 -Sc '
from select import *
from socket import *
udp = [socket(type=SOCK_DGRAM) for _ in range(2)]
udp[1].bind(("127.0.0.1", 0))
udp[0].connect(udp[1].getsockname())
for sender, receiver in udp, socketpair(type=SOCK_DGRAM):
    edges = epoll()
    edges.register(sender, EPOLLOUT | EPOLLET)
    send, receive, rest = lambda: sender.send(b"x"), lambda: receiver.recv(1), lambda: 0
    print([(step(), len(edges.poll(0)))[1] for step in (rest, rest, send, rest, send, receive, receive, rest)])
'"#;
    let native = Command::new("sh").args(["-c", script]).output().unwrap();
    assert!(native.status.success(), "{native:?}");
    assert_eq!(exec("", script).1, String::from_utf8(native.stdout).unwrap());
}
