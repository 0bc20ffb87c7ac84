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

const WRITE_SKEW: &str = r#"[
{"process": 0, "type": "invoke", "f": "txn", "value": [["r", "<x>", null], ["append", "y", 1]]},
{"process": 1, "type": "invoke", "f": "txn", "value": [["r", "y", null], ["append", "<x>", 1]]},
{"process": 0, "type": "ok", "f": "txn", "value": [["r", "<x>", []], ["append", "y", 1]]},
{"process": 1, "type": "ok", "f": "txn", "value": [["r", "y", []], ["append", "<x>", 1]]}
]"#;

#[test]
fn a_cycle_is_named_explained_and_drawn() {
    let sandbox = Sandbox::new();
    sandbox.write("h.json", WRITE_SKEW);
    insta::assert_snapshot!(sandbox.run(&["check", "h.json", "--page", "h.html"]).exits_with(1));
    let page = std::fs::read_to_string(sandbox.path("h.html")).unwrap();
    assert!(page.contains("class=\"cycle\"") && !page.contains("<x>"));
    let json =
        sandbox.run(&["check", "h.json", "--consistency", "snapshot-isolation", "--json"]).exits_with(0);
    let json: Value = serde_json::from_str(&json).unwrap();
    assert!(json["verdict"] == "valid" && json["ruled_out"][1] == "serializable", "{json}");
    sandbox.run(&["check", "h.json", "--consistency", "strong"]).assert_error("read-committed");
    sandbox.run(&["check", "h.json", "--page", "./h.json"]).assert_error("overwrite");
}

#[test]
fn a_file_that_is_cut_off_may_fail_but_cannot_pass() {
    for (value, code) in [(2, 1), (1, 2)] {
        let sandbox = history(value);
        sandbox.write(
            "cut.edn",
            std::fs::read_to_string(sandbox.path("history.edn")).unwrap() + "{:process 1, :type :inv",
        );
        assert!(sandbox.run(&["check", "cut.edn"]).exits_with(code).contains("cut off in line 5"));
    }
}

#[test]
fn a_saved_history_brings_its_checker_along_and_flags_overrule_it() {
    let sandbox = Sandbox::new();
    let saved = |settings: &str| {
        let events = r#"
            {"process":1,"type":"invoke","f":"add","value":1,"time":1,"checker":{"model":"set",SETTINGS}}
            {"process":1,"type":"ok","f":"add","value":1,"time":2}
            {"process":2,"type":"invoke","f":"read","time":3,"node":"db-2"}
            {"process":2,"type":"ok","f":"read","value":[],"time":4}
            {"process":101,"type":"invoke","f":"read","time":5,"node":"db-2","final?":true}
            {"process":101,"type":"ok","f":"read","value":[1],"time":6}"#;
        sandbox.write("history.jsonl", events.replace("SETTINGS", settings));
    };
    saved(r#""consistency":"linearizable""#);
    let text = sandbox.run(&["check", "history.jsonl"]).exits_with(1);
    assert!(text.contains("stale-read") && text.contains("of client 2 on db-2"), "{text}");
    sandbox.run(&["check", "history.jsonl", "--consistency", "eventual"]).exits_with(0);
    saved(r#""consistency":"eventual","is_unfinished":true"#);
    assert!(sandbox.run(&["check", "history.jsonl"]).exits_with(2).contains("before its final reads"));
    saved(r#""consistency":"causal""#);
    sandbox.run(&["check", "history.jsonl"]).assert_error("line 2");
}
