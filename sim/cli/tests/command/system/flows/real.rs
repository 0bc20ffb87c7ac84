//! The reproducer of an export, on the real shop.

use super::{shop, with};
use crate::{Outcome, Sandbox};
use std::process::Command;

/// Gives the case of the first failure.
fn find(sandbox: &Sandbox, file: &str, seeds: u32) -> String {
    sandbox.write("for_real.py", include_str!("for_real.py"));
    sandbox.test(file, seeds, 1);
    format!(
        "out/failures/seed-{}/case.toml",
        sandbox.seeds().iter().find(|it| !it.violations.is_empty()).unwrap().seed
    )
}

/// `words` begins with the bug that the real shop has.
fn reproduce(sandbox: &Sandbox, words: &[&str]) -> Outcome {
    Outcome::of(
        Command::new("/usr/bin/python3")
            .args(["-B", "for_real.py"])
            .args(words)
            .current_dir(sandbox.path("")),
    )
}

#[test]
fn a_race_is_reproduced_and_not_without_its_fault() {
    let sandbox = shop();
    let case = find(&sandbox, &with("race", "races"), 14);
    assert!(
        sandbox.line(&format!("export {case} --out export --with-secrets"), 0).contains("real/reproduce.py")
    );
    let said = reproduce(&sandbox, &["race"]).exits_with(1);
    assert!(said.contains("'8': 1 here, 1 in the finding, 0 usually"), "{said}");
    assert!(reproduce(&sandbox, &["race", "--calm"]).exits_with(0).contains("NOT REPRODUCED"));
    assert!(reproduce(&sandbox, &["none"]).exits_with(0).contains("NOT REPRODUCED"));
}

#[test]
fn a_kill_is_reproduced_and_its_export_has_no_password_unasked() {
    let sandbox = shop();
    let case = find(&sandbox, &with("half", "interruptions"), 4);
    sandbox.line(&format!("export {case} --out export"), 0);
    let sign_up = sandbox.read("export/real/steps/0.http");
    assert!(sign_up.starts_with("POST /users ") && !sign_up.contains("open-sesame"), "{sign_up}");
    assert!(sandbox.read("export/README.md").contains("real/steps/0.http"));

    sandbox.line(&format!("export {case} --out export --with-secrets"), 0);
    // A browser writes names with capitals, and its length no longer fits once a value has been filled in.
    let sign_up = sandbox.read("export/real/steps/0.http").replacen("\r\n", "\r\nContent-Length: 1\r\n", 1);
    sandbox.write("export/real/steps/0.http", &sign_up);
    let said = reproduce(&sandbox, &["half"]).exits_with(1);
    assert!(said.contains("create-article (again) => 409"), "{said}");
}
