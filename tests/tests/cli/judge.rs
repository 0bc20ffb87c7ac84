//! `storm judge` from the outside: histories of other programs.

use super::STORM;
use serde_json::Value;
use std::time::Duration;
use tests::process::{Finished, run};

const STALE: &str = "\
0 :invoke :write 1
0 :ok :write 1
1 :invoke :write 2
1 :ok :write 2
2 :invoke :read nil
2 :ok :read 1
";

/// Judges a file with this text.
fn judge(text: impl AsRef<[u8]>, options: &[&str]) -> Finished {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history.txt");
    std::fs::write(&path, text).unwrap();
    let path = path.display().to_string();
    run(STORM, &[&["judge", path.as_str()][..], options].concat(), Duration::from_secs(60))
}

#[test]
fn a_stale_read_is_shown_with_its_lines() {
    let Finished { code, stdout, .. } = judge(STALE, &[]);
    assert_eq!(code, Some(1), "{stdout}");
    for words in [
        "history.txt FAIL: not linearizable, 3 operations",
        "operation 3 of client 1 (write 2, line 3 to line 4)",
        "operation 5 of client 2 (read saw 1, line 5 to line 6)",
        "next: ",
    ] {
        assert!(stdout.contains(words), "{words}: {stdout}");
    }

    let Finished { code, stdout, .. } = judge(STALE, &["--json"]);
    assert_eq!(code, Some(1), "{stdout}");
    let report: Value = serde_json::from_str(&stdout).unwrap();
    assert_eq!(report["verdict"], "violated");
    assert_eq!(report["operations"], 3);
    assert_eq!(report["evidence"][0]["core"][1]["answered_in_line"], 6);
}

#[test]
fn exit_codes_tell_the_verdict() {
    let legal = STALE.replace(":ok :read 1", ":ok :read 2");
    let Finished { code, stdout, .. } = judge(&legal, &["--model", "register"]);
    assert!(code == Some(0) && stdout.contains("history.txt PASS: linearizable, 3 operations"), "{stdout}");
    let Finished { code, stdout, .. } = judge(&legal, &["--max-configurations", "1"]);
    assert!(
        code == Some(2) && stdout.contains("INCONCLUSIVE") && stdout.contains("configurations 10"),
        "{stdout}"
    );
}

#[test]
fn a_history_may_come_from_windows() {
    let text = format!("\u{feff}{}", STALE.replace('\n', "\r\n"));
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [text.into_bytes(), utf16] {
        let Finished { code, stdout, stderr } = judge(bytes, &[]);
        assert!(
            code == Some(1) && stdout.contains("FAIL: not linearizable, 3 operations"),
            "{stdout}{stderr}"
        );
    }
}

#[test]
fn a_history_without_answers_shows_nothing() {
    let Finished { code, stdout, .. } = judge("0 :invoke :read nil\n0 :info :read nil\n", &[]);
    assert!(code == Some(2) && stdout.contains("INCONCLUSIVE: undecided, 1 operations"), "{stdout}");
    assert!(stdout.contains("no operation was answered") && !stdout.contains("next: "), "{stdout}");
}

#[test]
fn a_line_that_cannot_be_read_is_named() {
    let Finished { code, stdout, stderr } = judge(STALE.replace("1 :ok", "1 :done"), &[]);
    assert_eq!((code, stdout.as_str()), (Some(2), ""));
    for words in ["history.txt", "line 4", "`:done`", ":invoke, :ok, :fail or :info"] {
        assert!(stderr.contains(words), "{words}: {stderr}");
    }
}
