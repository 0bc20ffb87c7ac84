//! Faults of one call, between two small programs in C; and clients that crash.

use super::STORE;
use crate::{Outcome, Sandbox};
use std::process::Command;

const SYSTEM: &str = r#"
name = "shop"

[[machine]]
name = "psp"
command = ["./caller", "serve"]
ready = { tcp = 80 }
external = true

[[machine]]
name = "shop"
command = ["./caller", "WORDS"]
env.API_TOKEN = "opensesame"
after = ["psp"]

[[invariant]]
name = "nothing is charged twice"
machine = "psp"
command = "true"
"#;

const OK: &str = "HTTP/1.1 200 OK";
const RESET: &str = "Connection reset by peer";
const TIMED_OUT: &str = "Resource temporarily unavailable";

fn with_the_programs() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("caller.c", include_str!("caller.c"));
    Outcome::of(Command::new("cc").args(["-o", "caller", "caller.c"]).current_dir(sandbox.path("")))
        .exits_with(0);
    sandbox
}

fn fault(kind: &str, for_ms: u64, fields: &str) -> String {
    format!("[[fault]]\nat_ms = 500\nfor_ms = {for_ms}\nkind = '{kind}'\n{fields}\n")
}

fn of_the_shop(kind: &str, for_ms: u64) -> String {
    fault(kind, for_ms, "from = ['shop']")
}

/// The screen of a replay with its logs.
struct Screen(String);

impl Screen {
    fn of(sandbox: &Sandbox, file: &str, faults: &str, code: i32) -> Self {
        sandbox.write("seedstorm.toml", file);
        sandbox.write("plan.toml", format!("scenario = 'shop'\nseed = 1\nduration_ms = 4000\n{faults}"));
        Screen(sandbox.line("replay plan.toml --file seedstorm.toml --trace --seed-wall-limit 1h", code))
    }

    fn of_calls(sandbox: &Sandbox, words: &str, faults: &str) -> Self {
        Screen::of(sandbox, &SYSTEM.replace("WORDS", words), faults, 0)
    }

    fn after<'a>(&'a self, words: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.lines().filter_map(move |line| Some(line.split_once(words)?.1))
    }

    /// The number of the first call that a fault has hit.
    #[track_caller]
    fn hit(&self) -> usize {
        self.assert_has(" hits ");
        self.0.lines().take_while(|line| !line.contains(" hits ")).filter(|line| line.ends_with(OK)).count()
            + 1
    }

    #[track_caller]
    fn assert_calm(&self) {
        let endings = Vec::from_iter(self.after("shop: call "));
        assert!(endings.len() > 20 && endings.iter().all(|ending| ending.ends_with(OK)), "{}", self.0);
    }

    /// How each try of that call has ended, and how often it has taken effect.
    #[track_caller]
    fn assert_hit(&self, endings: &[&str], effects: usize) {
        let number = self.hit();
        let words = format!("shop: call {number}: ");
        let served = self.after("psp: served ").filter(|served| *served == number.to_string()).count();
        assert_eq!((&Vec::from_iter(self.after(&words))[..], served), (endings, effects), "{}", self.0);
    }

    #[track_caller]
    fn assert_has(&self, words: &str) {
        assert!(self.0.contains(words), "{words}: {}", self.0);
    }
}

#[test]
fn a_request_whose_reply_is_lost_has_taken_effect_and_is_named_without_secrets() {
    let sandbox = with_the_programs();
    let at_once = Screen::of_calls(&sandbox, "timeout", &of_the_shop("lost_reply", 1));
    at_once.assert_hit(&[RESET, OK], 2);
    at_once.assert_has("lost_reply hits `POST /charges/*` from shop to psp at ");
    let silent = Screen::of_calls(&sandbox, "timeout secret", &of_the_shop("lost_reply", 2000));
    silent.assert_hit(&[TIMED_OUT, OK], 2);
    silent.assert_has("lost_reply hits `POST /***/*`");
}

#[test]
fn a_held_request_arrives_after_later_ones_however_its_caller_has_closed() {
    let sandbox = with_the_programs();
    for words in ["timeout", "timeout linger plain"] {
        let screen = Screen::of_calls(&sandbox, words, &of_the_shop("held_request", 2000));
        screen.assert_hit(&[TIMED_OUT, OK], 2);
        let (hit, served) = (screen.hit(), Vec::from_iter(screen.after("psp: served ")));
        let place = |number: usize| served.iter().rposition(|it| *it == number.to_string()).unwrap();
        assert!(place(hit + 2) < place(hit), "{words}: {served:?}");
    }
    Screen::of_calls(&sandbox, "patient", &of_the_shop("held_request", 2000)).assert_hit(&[OK], 1);
}

#[test]
fn a_connection_hangs_for_good_only_where_nothing_would_end_it() {
    let (sandbox, hung) = (with_the_programs(), of_the_shop("hung_connection", 1500));
    for (words, is_external, endings) in [
        ("patient", false, &[][..]),
        ("keepalive", false, &[RESET, OK]),
        ("keepalive", true, &[]),
        ("keepalive plain", true, &[RESET, OK]),
        ("timeout", true, &[TIMED_OUT, OK]),
    ] {
        let file = SYSTEM.replace("WORDS", words).replace("= true", &format!("= {is_external}"));
        Screen::of(&sandbox, &file, &hung, 0).assert_hit(endings, endings.len().max(1));
    }
}

#[test]
fn only_an_external_machine_that_speaks_http_gives_errors() {
    let sandbox = with_the_programs();
    let error = |for_ms, fields| fault("error_reply", for_ms, &format!("node = 'psp'\n{fields}"));
    let (before, busy) = (error(1, "status = 429"), "HTTP/1.1 503 Service Unavailable");
    Screen::of_calls(&sandbox, "patient", &before).assert_hit(&["HTTP/1.1 429 Too Many Requests", OK], 1);
    let lasting = error(500, "status = 503\napplied = true");
    Screen::of_calls(&sandbox, "patient", &lasting).assert_hit(&[busy, busy, busy, OK], 4);
    Screen::of_calls(&sandbox, "plain", &before).assert_calm();
    Screen::of(&sandbox, &SYSTEM.replace("= true", "= false"), &before, 0).assert_calm();
}

#[test]
fn a_fault_that_begins_in_a_send_hits_what_was_sent() {
    let sandbox = with_the_programs();
    let aimed = |kind, on: &str| {
        fault(kind, 1500, &format!("from = ['@there']\nwhen = {{ message = true, on = '{on}' }}"))
    };
    for (kind, on) in [("lost_reply", "shop"), ("held_request", "shop"), ("lost_reply", "psp")] {
        Screen::of_calls(&sandbox, "timeout", &aimed(kind, on)).assert_hit(&[TIMED_OUT, OK], 2);
    }
}

#[test]
fn lookups_fail_temporarily_and_only_a_restarted_program_may_end_over_that() {
    let sandbox = with_the_programs();
    let lookups = fault("failed_lookup", 700, "node = 'shop'");
    let redial = lookups.clone() + &of_the_shop("lost_reply", 1);
    let failed = "Temporary failure in name resolution";
    Screen::of_calls(&sandbox, "patient", &redial).assert_hit(&[RESET, failed, failed, OK], 2);
    Screen::of(&sandbox, &SYSTEM.replace("WORDS", "strict"), &redial, 1).assert_has("no-stop");
    Screen::of_calls(&sandbox, "strict", &(lookups + &fault("crash", 1, "nodes = ['shop']")))
        .assert_has(failed);
}

#[test]
fn an_external_machine_is_never_stopped() {
    let sandbox = with_the_programs();
    let crash = fault("crash", 1000, "nodes = ['psp']");
    Screen::of_calls(&sandbox, "patient", &crash).assert_calm();
    let all = SYSTEM.replace("after =", "external = true\nafter =");
    let trigger = "[[faults.trigger]]\nkind = 'crash'\nlog = 'served'\nmachine = 'psp'";
    let aimed = format!("{SYSTEM}{trigger}");
    for (file, words) in
        [(all, "every machine is `external`"), (aimed, "no fault stops an `external` machine")]
    {
        sandbox.write("seedstorm.toml", file);
        sandbox.run(&["test"]).assert_error(words);
    }
}

#[test]
fn a_campaign_finds_a_retry_that_charges_twice() {
    let sandbox = with_the_programs();
    let file = SYSTEM.replace("WORDS", "timeout") + "[faults]\nkinds = ['calls']\nduration = '3s'";
    sandbox.test(&file, 6, 0);
    let strict = file.replace("\"true\"", "\"! sort /data/served | uniq -d | grep .\"");
    sandbox.assert_says(&strict, 6, 1, &["nothing is charged twice"]);
}

#[test]
fn a_client_dies_in_an_operation_whose_outcome_is_then_unknown() {
    const CLIENT: &str = r#"
say() { echo "{\"type\":\"$1\",\"f\":\"$2\",\"value\":$3}"; }
send() { exec 3<>/dev/tcp/$1/80; printf '%s HTTP/1.0\r\n\r\n' "$2" >&3; read -d '' -r reply <&3; }
if [ $SEEDSTORM_PHASE = final ]; then say invoke read null; send $1 'GET /items'; say ok read "[${reply#*[}"; exit; fi
echo "client begins"
for ((n = SEEDSTORM_FIRST_VALUE; ; n++)); do say invoke add $n; send $1 "PUT /items/$n"; say ok add $n; sleep 0.4; done
"#;
    let sandbox = Sandbox::new();
    sandbox.write("client.sh", CLIENT);
    let own = "command = ['bash', 'client.sh', '${machines}']";
    let built_in = "protocol = 'http'\nadd = 'PUT /items/${value}'\nread = 'GET /items'\nrate = 10";
    for (workload, starts) in [(own, 2), (built_in, 0)] {
        let file = format!("name = 'shop'\n{STORE}[workload]\nkind = 'set'\n{workload}");
        let screen = Screen::of(&sandbox, &file, &fault("client_crash", 300, "node = 'client-1'"), 0);
        screen.assert_has("client_crash hits `PUT /items/*` from client-1 to store");
        screen.assert_has(" 1 unknown");
        assert_eq!(screen.after("client begins").count(), starts, "{}", screen.0);
    }
    let screen = sandbox.line("replay plan.toml --file seedstorm.toml --no-payloads --seed-wall-limit 1h", 0);
    assert!(screen.contains("client_crash hits a call from") && !screen.contains("/items"), "{screen}");
}
