//! A client program in place of a protocol.

use super::{STORE, forgetful};
use crate::Sandbox;
use std::os::unix::fs::PermissionsExt;

const WORKLOAD: &str = r#"
[workload]
kind = "set"
command = ["bash", "client.sh", "${machines}"]

[faults]
kinds = ["power_loss", "network"]
duration = "3s"
"#;

/// It gives up at the first error.
const CLIENT: &str = r#"set -e
say() { echo "{\"type\":\"$1\",\"f\":\"$2\",\"value\":$3}"; }
send() { reply=; exec 3<>/dev/tcp/$1/80; printf '%s HTTP/1.0\r\n\r\n' "$2" >&3; read -t 1 -d '' -r reply <&3 || [[ $? = 1 && $reply = *200\ OK* ]]; }
if [ $SEEDSTORM_PHASE = final ]; then say invoke read null; send $1 'GET /items'; say ok read "[${reply#*[}"; exit; fi
for ((n = SEEDSTORM_FIRST_VALUE; n < SEEDSTORM_FIRST_VALUE + 5; n++)); do
    say invoke add $n; send $1 "PUT /items/$n"; say ok add $n
done
"#;

#[test]
#[cfg(feature = "second-tier")]
fn its_history_is_checked_whether_or_not_it_repeats_its_values() {
    let (sandbox, file) = (Sandbox::new(), format!("{STORE}{WORKLOAD}"));
    for (first, is_run_again) in [("SEEDSTORM_FIRST_VALUE", true), ("0", false)] {
        sandbox.write("client.sh", CLIENT.replace("SEEDSTORM_FIRST_VALUE", first));
        sandbox.test(&file, 4, 0);
        assert_eq!(sandbox.seeds().iter().any(|seed| seed.operations.ok > 6), is_run_again);
        sandbox.assert_says(&forgetful(&file).replace(", \"network\"", ""), 20, 1, &["lost-write"]);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_mistake_of_the_client_is_not_one_of_the_system() {
    let sandbox = Sandbox::new();
    for (right, wrong, words) in [
        ("set -e", "echo no such module; exit 1", "| no such module"),
        ("set -e", "exec > >(tr -d '#')", "Flush after each line"),
        ("say ok add", "say done add", "must be invoke, ok, fail or info"),
        (" add ", " put ", "supports only :add and :read"),
        ("then say", "then exit; say", "no \"ok\" for a read"),
        ("GET /items", "GET /itmes", "final call printed no \"ok\""),
    ] {
        sandbox.write("client.sh", CLIENT.replace(right, wrong) + "exec >&-; sleep 1");
        sandbox.assert_says(&format!("{STORE}{WORKLOAD}recovery = '3s'"), 1, 2, &[words]);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn writes_must_succeed_again() {
    let sandbox = Sandbox::new();
    sandbox.write("client.sh", CLIENT.replace("PUT /items/$n\";", "PUT /items/$n\"; ((n < 2000000));"));
    sandbox.assert_says(
        &format!("{STORE}{WORKLOAD}recovery = '9s'"),
        1,
        1,
        &["recovery", "no `add` succeeded"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_write_that_is_never_answered_is_no_recovery() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "client.sh",
        CLIENT.replace("PUT /items/$n\";", "PUT /items/$n\"; ((n < 2000000)) || sleep 999;"),
    );
    sandbox.assert_says(
        &format!("{STORE}{WORKLOAD}recovery = '9s'"),
        1,
        1,
        &["recovery", "no `add` succeeded"],
    );
}

#[test]
fn its_command_may_have_paths_and_addresses() {
    let sandbox = Sandbox::new();
    sandbox.write("client.sh", format!("#!/bin/bash\n{CLIENT}"));
    std::fs::set_permissions(sandbox.path("client.sh"), std::fs::Permissions::from_mode(0o755)).unwrap();
    for command in [
        r#""./client.sh", "${machines}", "http://store/items""#,
        r#""/bin/bash", "${dir}/client.sh", "store""#,
    ] {
        let workload = WORKLOAD.replace(r#""bash", "client.sh", "${machines}""#, command);
        sandbox.write("seedstorm.toml", format!("{STORE}{workload}"));
        sandbox.line("test --seeds 1 --faults calm --seed-wall-limit 1h --out out", 0);
        assert!(sandbox.seeds()[0].operations.ok > 5);
    }
}

#[test]
fn a_read_that_follows_its_write_at_once_must_see_it() {
    let client = r#"[ $SEEDSTORM_PHASE = final ] && exit
ask() { echo "{\"type\":\"invoke\",\"f\":\"$1\",\"value\":$2}"; }
ok() { echo "{\"type\":\"ok\",\"f\":\"$1\",\"value\":$2}"; }
ask write 1; sleep 0.01; ok write 1; sleep 0.01
ask write 2; sleep 0.01; printf '%s\n' "$(ok write 2; ask read null)" | cat; sleep 0.01; ok read $1
exec sleep 999"#;
    let sandbox = Sandbox::new();
    sandbox.write("client.sh", client);
    for (seen, code) in [(2, 0), (1, 1)] {
        let file = format!(
            "faults = {{ kinds = [], duration = '1s' }}\n[[machine]]\nname = 'db'\ncommand = ['sleep', '999']\n\
             [workload]\nkind = 'register'\nclients = 1\ncommand = ['sh', 'client.sh', '{seen}']"
        );
        sandbox.test(&file, 1, code);
    }
}
