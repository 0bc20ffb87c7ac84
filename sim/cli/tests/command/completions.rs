//! `seedstorm completions`.

use crate::{Outcome, Sandbox};
use std::fs::File;
use std::process::Command;

#[test]
fn every_shell_gets_the_subcommands_and_their_flags() {
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let script = Sandbox::new().run(&["completions", shell]).exits_with(0);
        assert!(["seedstorm", "doctor", "rps"].iter().all(|word| script.contains(word)), "{shell}: {script}");
    }
    Sandbox::new().run(&["completions", "csh"]).assert_error("bash");
}

#[test]
fn bash_completes_a_subcommand() {
    let sandbox = Sandbox::new();
    sandbox.write("script", sandbox.run(&["completions", "bash"]).exits_with(0));
    let complete = r#"source "$0"; COMP_WORDS=(seedstorm do) COMP_CWORD=1
                      _seedstorm seedstorm do seedstorm; echo "${COMPREPLY[*]}""#;
    let outcome = Outcome::of(Command::new("bash").args(["-c", complete]).arg(sandbox.path("script")));
    assert_eq!(outcome.exits_with(0), "docs doctor\n");
}

#[test]
fn a_closed_pipe_is_ignored_and_a_full_disk_is_not() {
    let sandbox = Sandbox::new();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    Outcome::of(sandbox.command(&["completions", "bash"]).stdout(writer)).exits_with(0);
    let full = File::options().write(true).open("/dev/full").unwrap();
    Outcome::of(sandbox.command(&["completions", "bash"]).stdout(full)).assert_error("cannot write");
}
