//! Crowds, repeated faults, slow dependencies, deploys, time and costs, on a kiosk with a small pool.

use crate::Sandbox;

const SERVER: &str = "ready.tcp = 8080\ncommand = ['/usr/bin/python3', '-S', '-B', 'kiosk.py'";
const VISIT: &str =
    "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/orders'\n[[flow.step]]\npath = '/orders'";
const TEST: &str = "test --jobs 1 --no-shrink --fail-fast --all-notes --seed-wall-limit 1h --out out";

fn file(bug: &str, without: &str) -> String {
    format!(
        "faults.without = ['races', 'interruptions', 'durability', 'edge_values', {without}]\n\
         [[machine]]\nname = 'partner'\nexternal = true\n{SERVER}, 'partner']\n\
         [[machine]]\nname = 'api'\nenv.BUG = '{bug}'\n{SERVER}]\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n"
    )
}

fn kiosk(bug: &str, without: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("kiosk.py", include_str!("kiosk.py"));
    sandbox.write("visit.toml", VISIT);
    sandbox.write("seedstorm.toml", file(bug, without));
    sandbox
}

#[track_caller]
fn assert_shows(sandbox: &Sandbox, (line, code): (&str, i32), words: &str) {
    let screen = Vec::from_iter(sandbox.line(line, code).split_whitespace()).join(" ");
    assert!(screen.contains(words), "{words}: {screen}");
}

#[test]
fn a_correct_service_passes_without_a_warning() {
    let sandbox = kiosk("none", "");
    assert_shows(&sandbox, (TEST, 0), "All 6 trials ran");
    assert!(
        sandbox.seeds().iter().all(|it| it.record().warnings.is_empty()),
        "{}",
        sandbox.read("out/report.json")
    );
}

#[test]
fn each_technique_of_service_finds_a_defect() {
    for (bug, without, code, words) in [
        ("nested", "'lifetimes', 'more_data'", 1, "After 24 `POST /orders` at once"),
        ("stale", "'pools', 'more_data'", 1, "After a month, `POST /orders` gets 503"),
        ("each", "'pools', 'lifetimes'", 0, "`GET /orders` makes 10 statements after 10 `POST /orders`"),
    ] {
        assert_shows(&kiosk(bug, without), (TEST, code), words);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_thread_that_delivers_a_log_or_an_outbox_makes_no_retries_of_a_request() {
    for habit in ["ships", "outbox"] {
        let screen = kiosk(habit, "'lifetimes', 'more_data'").line(TEST, 0);
        assert!(screen.contains("nothing failed") && !screen.contains("too-many-retries"), "{screen}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn an_instance_that_answers_nothing_leaves_no_pass() {
    let without = "'pools', 'lifetimes'";
    let sandbox = kiosk("second", without);
    let file = file("second", without).replace("'durability', ", "");
    sandbox.write("seedstorm.toml", file.replace("env.BUG", "count = 2\nenv.BUG"));
    assert_shows(&sandbox, (TEST, 2), "api-2 answered no request");
}

#[test]
#[cfg(feature = "second-tier")]
fn an_instance_is_asked_even_if_every_read_needs_a_value_from_an_earlier_step() {
    let (without, form) =
        ("'pools', 'lifetimes'", "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/form'");
    let sandbox = kiosk("none", without);
    let visit = VISIT.replace("[[flow]]", &format!("{form}\nextract.key = '/key'"));
    sandbox.write("visit.toml", visit.replace("'/orders'", "'/orders?${key}'"));
    let file = file("none", without).replace("'durability', ", "");
    sandbox.write("seedstorm.toml", file.replace("env.BUG", "count = 2\nenv.BUG"));
    assert_shows(&sandbox, (TEST, 0), "nothing failed");
}

#[test]
#[cfg(feature = "second-tier")]
fn two_steps_that_take_locks_in_memory_in_opposite_orders_fail_unless_their_waits_end() {
    let moves = "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/move/01'\n\
                 [[flow.step]]\nmethod = 'POST'\npath = '/move/10'\n[[flow.step]]\npath = '/orders'";
    for (bug, code, words) in
        [("timeout", 0, "until their waits time out"), ("order", 1, "at once, `POST /move/")]
    {
        let sandbox = kiosk(bug, "");
        sandbox.write("visit.toml", moves);
        sandbox
            .write("seedstorm.toml", file(bug, "'pools', 'lifetimes', 'more_data'").replace("'races', ", ""));
        assert_shows(&sandbox, (TEST, code), words);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_job_that_waits_for_ever_is_a_warning() {
    for bug in ["none", "patient"] {
        let sandbox = kiosk(bug, "");
        sandbox.write("visit.toml", VISIT.replacen("/orders", "/jobs", 1));
        sandbox
            .write("seedstorm.toml", file(bug, "'pools', 'lifetimes', 'more_data'").replace("'races', ", ""));
        let screen = Vec::from_iter(sandbox.line(TEST, 0).split_whitespace()).join(" ");
        assert_eq!(screen.contains("`api` has not given up after an hour"), bug == "patient", "{screen}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn what_does_not_recover_by_itself_fails_and_its_case_sees_the_fix() {
    for (bug, without, words) in [
        ("nested", "'lifetimes'", "After 24 `POST /orders` at once, `POST /orders` gets no answer until"),
        (
            "leak",
            "'lifetimes'",
            "After 2 outages of `partner` during `POST /orders`, `POST /orders` gets 503 until",
        ),
        ("patient", "'lifetimes'", "After `partner` has left 2 calls of `POST /orders` unanswered"),
        ("late", "'lifetimes'", "After 2 late answers from `partner` during `POST /orders`"),
        ("stale", "'pools'", "After a month, `POST /orders` gets 503 until the application is restarted"),
    ] {
        let sandbox = kiosk(bug, without);
        assert_shows(&sandbox, (TEST, 1), words);
        let seed = sandbox.seeds().iter().find(|it| !it.violations.is_empty()).unwrap().seed;
        sandbox.write("seedstorm.toml", file("none", without));
        sandbox.line(&format!("replay out/failures/seed-{seed}/case.toml"), 0);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn an_answer_that_is_kept_for_the_key_of_a_form_neither_fails_nor_hides_a_leak() {
    let form = "[[flow]]\n[[flow.step]]\npath = '/form'\nextract.key = '/key'";
    for (bug, code, words) in [("none", 0, "nothing failed."), ("leak", 1, "After 2 outages of `partner`")] {
        let sandbox = kiosk(bug, "'lifetimes', 'more_data'");
        sandbox.write(
            "visit.toml",
            VISIT.replace("[[flow]]", form).replace("'POST'", "'POST'\nheaders.key = '${key}'"),
        );
        assert_shows(&sandbox, (TEST, code), words);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn what_only_degrades_is_a_warning_with_its_figures() {
    for (bug, without, words) in [
        ("retries", "'lifetimes'", "`POST /orders` calls it 20 times for one request"),
        ("shed", "'lifetimes', 'more_data'", "`POST /orders` gets 429 until the application is restarted"),
        ("refused", "'pools', 'more_data'", "after a month, `POST /orders` gets 401 until a restart"),
        ("hasty", "'pools'", "if `api` is asked to end during `POST /orders`, that request gets no answer"),
        (
            "each",
            "'pools', 'lifetimes'",
            "`GET /orders` makes 10 statements after 10 `POST /orders`, and 1 after one",
        ),
    ] {
        assert_shows(&kiosk(bug, without), (TEST, 0), words);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_step_that_costs_more_than_in_the_baseline_fails_beyond_its_limit() {
    let (without, line) = ("'pools', 'lifetimes'", format!("{TEST} --baseline before.json"));
    let sandbox = kiosk("none", without);
    sandbox.write(
        "visit.toml",
        VISIT.replace(
            "[[flow]]",
            &format!("[[flow]]{}", "\n[[flow.step]]\nmethod = 'POST'\npath = '/orders'".repeat(4)),
        ),
    );
    sandbox.line(TEST, 0);
    sandbox.write("before.json", sandbox.read("out/report.json"));
    sandbox.write("seedstorm.toml", file("each", without));
    assert_shows(&sandbox, (&line, 0), "`GET /orders` makes 5 statements, and made 1");
    sandbox.write("seedstorm.toml", file("each", without) + "max_statement_growth = 100");
    assert_shows(&sandbox, (TEST, 0), "`max_statement_growth` has checked nothing");
    assert_shows(&sandbox, (&line, 1), "1 step beyond `max_statement_growth`");
}
