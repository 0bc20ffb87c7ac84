//! Snapshots of `--help`, so that a change of words or flags shows in a diff.

use super::User;

#[test]
fn every_command_explains_itself() {
    let user = User::new();
    let commands = "sweep campaign merge run replay shrink renew explain debug crash-points plan check-determinism mutants coverage check list";
    let mut all = user.run("--help", 0);
    for command in commands.split(' ') {
        let help = user.run(&format!("{command} --help"), 0);
        assert!(all.contains(&format!("\n  {command} ")) && help.contains("Examples"), "{command}: {help}");
        all += &format!("\n==== {command}\n{help}");
    }
    insta::assert_snapshot!("help", all);
}
