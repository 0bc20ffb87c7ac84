//! The files of a run, as an operator gets them.

use crate::LOADGEN;
use std::fs::read_to_string;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[test]
fn the_warm_up_is_told_from_what_is_measured() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    std::fs::write(path("any.toml"), "[[request]]\npath = \"/\"\n").expect("a file in it");
    let mut server = Command::new(LOADGEN);
    let mut server = server.arg("echo").stdout(Stdio::piped()).spawn().expect("the program can be started");
    let mut address = String::new();
    let mut said = BufReader::new(server.stdout.take().expect("its output is a pipe"));
    said.read_line(&mut address).expect("it says where it listens");

    let mut load = Command::new(LOADGEN);
    load.args(["--quiet", "--once", "--rps", "100", "--settle", "200ms", "--duration", "2500ms", "--target"]);
    load.arg(format!("http://{}", address.trim())).arg("--scenario").arg(path("any.toml"));
    for name in ["csv", "hgrm", "hlog"] {
        load.arg(format!("--{name}")).arg(path(name));
    }
    // Whether the load was sustained, this machine decides.
    load.status().expect("the program can be started");
    server.kill().expect("it runs until it is killed");
    server.wait().expect("it was killed");

    let csv = read_to_string(path("csv")).expect("the seconds");
    let mut warm_up: Vec<&str> = csv.lines().skip(1).filter_map(|line| line.split(',').nth(1)).collect();
    // On a busy machine there may be more seconds before and after.
    warm_up.dedup();
    assert_eq!(warm_up, ["true", "false", "true"], "{csv}");
    let hlog = read_to_string(path("hlog")).expect("the log");
    let mut tagged: Vec<bool> = hlog
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.starts_with("Tag=warm-up,"))
        .collect();
    tagged.dedup();
    assert_eq!(tagged, [true, false, true], "{hlog}");
    let hgrm = read_to_string(path("hgrm")).expect("the percentiles");
    assert!(hgrm.contains(" 1.000000000000 "), "{hgrm}");
}
