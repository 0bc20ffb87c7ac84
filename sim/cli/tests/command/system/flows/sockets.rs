//! A trial uses the WebSocket that its visit has opened, and a rival has one of its own.

use crate::Sandbox;

/// The visit enters, sends these messages, looks at the till, and reads the log.
fn till(technique: &str, bug: &str, messages: &[&str]) -> (Sandbox, String) {
    let step = |action: &&str| {
        let body = format!(r#"{{"do": "{action}", "token": "${{greeting}}"}}"#);
        format!("[[flow.step]]\nname = '{action}'\npath = '/live'\nsocket = 1\nbody = '{body}'\n")
    };
    let steps = String::from_iter([&["enter"], messages, &["look"]].concat().iter().map(step));
    let opening = "[[flow.step]]\npath = '/live'\nsocket = 1\nextract.greeting = '/token'\n";
    let sandbox = Sandbox::new();
    sandbox.write("sockets.py", include_str!("sockets.py"));
    sandbox.write("visit.toml", format!("[[flow]]\n{opening}{steps}[[flow.step]]\npath = '/log'\n"));
    let file = format!(
        "faults.kinds = ['{technique}']\n[[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'sockets.py', '{bug}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    (sandbox, file)
}

#[track_caller]
fn assert_only_the_bug_fails(technique: &str, action: &str, words: &str) {
    let (sandbox, file) = till(technique, action, &[action]);
    let screen = sandbox.test(&file, 12, 1);
    assert!(screen.contains(words), "{screen}");
    let (sandbox, file) = till(technique, "none", &[action]);
    sandbox.test(&file, 12, 0);
}

#[test]
fn a_rival_has_the_token_of_its_own_socket() {
    assert_only_the_bug_fails("races", "sell", "`till.cash` at 130");
}

#[test]
fn what_a_socket_holds_is_still_there_when_the_reads_are_sent() {
    assert_only_the_bug_fails("races", "hold", "`seat`");
}

#[test]
fn a_user_who_reconnects_enters_again_and_so_do_the_reference_runs() {
    assert_only_the_bug_fails("interruptions", "close", "`till.cash` at 100");
}

#[test]
fn a_retry_may_hold_on_the_new_socket_what_was_lost_with_the_old_one() {
    let (sandbox, file) = till("interruptions", "none", &["hold"]);
    sandbox.test(&file, 12, 0);
}

#[test]
fn a_socket_that_is_lost_in_the_visit_fails_the_next_step_on_it() {
    let (sandbox, file) = till("races", "none", &["hang up", "sell"]);
    let unanswered = "name = 'hang up'\nheaders.prefer = 'respond-async'";
    sandbox.write("visit.toml", sandbox.read("visit.toml").replace("name = 'hang up'", unanswered));
    sandbox.assert_says(&file, 2, 2, &["the step `sell` fails", "the WebSocket was lost"]);
}
