//! No test takes a port that it has released: anybody may have got it in between.

use crate::source::{Source, root, rust_files};
use crate::{EVERYTHING, assert_none};
use std::fs;
use std::process::Command;

/// Written apart, so that this file does not find itself.
const ANY_PORT: &str = concat!("127.0.0.1", ":0\")");

/// Places where Rust code closes a real socket whose port it was lent: at once, or by `drop` in the same function.
fn released_in_rust(source: &Source) -> Vec<String> {
    let lines = Vec::from_iter(source.text.lines());
    let is_released = |number: usize| {
        let (before, after) = lines[number].split_once(ANY_PORT).filter(|it| it.0.ends_with("bind(\""))?;
        let variable = before.trim_start().strip_prefix("let ").map(|rest| rest.trim_start_matches("mut "));
        let closing = format!("drop({})", variable.and_then(|rest| rest.split(' ').next()).unwrap_or("?"));
        let mut rest = lines[number + 1..].iter().take_while(|line| !line.contains("fn "));
        Some(after.contains(".local_addr()") || rest.any(|line| line.contains(&closing)))
    };
    let numbers = (0..lines.len()).filter(|number| is_released(*number) == Some(true));
    numbers.map(|number| format!("{}:{}", source.path, number + 1)).collect()
}

/// The same for Python, which closes a socket at the end of `with`, and one that has no name at once.
fn released_in_python(source: &Source) -> Vec<String> {
    let is_released = |line: &str| {
        let lent = line.split_once("create_server((\"127.0.0.1\", 0))");
        lent.is_some_and(|(_, after)| after.starts_with(" as ") || after.starts_with(".getsockname"))
    };
    let lines = source.text.lines().enumerate().filter(|(_, line)| is_released(line));
    lines.map(|(number, _)| format!("{}:{}", source.path, number + 1)).collect()
}

fn python_files() -> Vec<Source> {
    let arguments = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.py"];
    let listed = Command::new("git").args(arguments).current_dir(root()).output().unwrap();
    let read =
        |path: &str| Some(Source { path: path.into(), text: fs::read_to_string(root().join(path)).ok()? });
    String::from_utf8(listed.stdout).unwrap().split_terminator('\0').filter_map(read).collect()
}

#[test]
fn no_port_is_released_and_then_used() {
    let (rust, python) = (rust_files(&EVERYTHING), python_files());
    assert!(python.len() > 20, "found only {} scripts", python.len());
    let found = rust.iter().flat_map(released_in_rust).chain(python.iter().flat_map(released_in_python));
    assert_none(
        "keep the listener, or reserve its port with a bound socket that never listens, as `reserve_address` does:",
        found.collect(),
    );
}

#[test]
fn a_released_port_is_noticed() {
    let source = |text: &str| Source { path: "x".into(), text: text.replace("ANY", ANY_PORT) };
    let rust = |text| released_in_rust(&source(text));
    assert_eq!(rust("TcpListener::bind(\"ANY?.local_addr()"), ["x:1"]);
    assert_eq!(rust("fn one() {\nlet free = TcpListener::bind(\"ANY?;\ndrop(free);"), ["x:2"]);
    assert!(
        rust("let kept = TcpListener::bind(\"ANY?;\nkept.local_addr();\nfn two() {\ndrop(kept);").is_empty()
    );
    let python = |text| released_in_python(&source(text));
    assert_eq!(python("with socket.create_server((\"127.0.0.1\", 0)) as probe:"), ["x:1"]);
    assert!(python("listener = socket.create_server((\"127.0.0.1\", 0))").is_empty());
}
