//! `seedstorm check`.

use crate::Sandbox;
use serde_json::Value;

/// A sandbox whose history.edn writes 1, and then reads `value`.
fn history(value: u8) -> Sandbox {
    let sandbox = Sandbox::new();
    let lines = format!(
        "{{:process 0, :type :invoke, :f :write, :value 1}}\n\
         {{:process 0, :type :ok, :f :write, :value 1}}\n\
         {{:process 1, :type :invoke, :f :read, :value nil}}\n\
         {{:process 1, :type :ok, :f :read, :value {value}}}\n"
    );
    sandbox.write("history.edn", lines);
    sandbox
}

#[test]
fn a_linearizable_history_passes() {
    let sandbox = history(1);
    let text = sandbox.run(&["check", "history.edn"]).exits_with(0);
    assert!(text.contains("2 operations"), "{text}");
    sandbox.run(&["check", "history.edn", "--model", "cas-register"]).exits_with(0);
}

#[test]
fn a_read_of_a_value_that_nobody_wrote_fails() {
    let sandbox = history(2);
    let text = sandbox.run(&["check", "history.edn"]).exits_with(1);
    assert!(text.contains("line 4"), "{text}");
    let json = sandbox.run(&["check", "history.edn", "--json"]).exits_with(1);
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["verdict"], "violated");
}

#[test]
fn bad_input_is_an_error_that_names_it() {
    let sandbox = history(1);
    sandbox.run(&["check", "missing.edn"]).assert_error("missing.edn");
    sandbox.run(&["check", "history.edn", "--model", "tree"]).assert_error("cas-register");
    sandbox.write("notes.txt", "not a history\n");
    sandbox.run(&["check", "notes.txt"]).assert_error("notes.txt");
}
