//! Habits of ordinary applications and recordings that must not turn a verdict.

use crate::Sandbox;
use serde_json::json;

const PROGRAM: &str = "command = ['/usr/bin/python3', '-S', '-B', 'habits.py']\nready.tcp = 8080\n";

/// Each step is a method, a path and the status that was recorded.
fn visit(steps: &[(&str, &str, u16)]) -> Sandbox {
    let (sandbox, headers) = (Sandbox::new(), json!([]));
    let entry = |(number, (method, path, status)): (usize, &(&str, &str, u16))| {
        json!({
            "startedDateTime": format!("2026-12-01T10:0{}:{}0.000Z", number / 6, number % 6),
            "request": { "method": method, "url": format!("http://localhost:3000{path}"), "headers": headers },
            "response": { "status": status, "headers": headers, "content": { "mimeType": "application/json" } },
        })
    };
    let entries = Vec::from_iter(steps.iter().enumerate().map(entry));
    sandbox.write("happy.har", json!({ "log": { "entries": entries } }).to_string());
    sandbox.write("habits.py", include_str!("habits.py"));
    sandbox
}

/// `more` continues the table of the application's machine.
fn file(technique: &str, more: &str) -> String {
    format!(
        "faults.kinds = [{technique:?}]\n[[machine]]\nname = 'api'\n{PROGRAM}{more}\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'happy.har'\n"
    )
}

#[test]
#[cfg(feature = "second-tier")]
fn a_recording_whose_login_fails_with_a_redirect_is_a_mistake() {
    let steps = [
        ("GET", "/login", 200),
        ("POST", "/login", 302),
        ("POST", "/private", 302),
        ("GET", "/private", 200),
    ];
    visit(&steps).assert_says(&file("races", ""), 3, 2, &["create the user"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_reply_with_nothing_but_errors_is_no_success() {
    let sandbox = visit(&[("POST", "/graphql", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(&file("races", ""), 2, 2, &["failing-requests", "only `errors`", "no-flow"]);
}

#[test]
fn a_step_may_wait_for_a_job_as_its_user_did() {
    let sandbox = visit(&[("POST", "/upload", 200), ("POST", "/publish", 200), ("GET", "/rows", 200)]);
    sandbox.write("seedstorm.toml", file("races", ""));
    assert!(sandbox.line("test --dry-run", 0).contains("ok       POST /publish"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_poll_takes_as_long_as_it_did_in_the_recording() {
    let get = |path| ("GET", path, 200);
    let with_times = ["/rows?_=1", "/rows?_=2", "/rows?_=3", "/rows?_=4"].map(get).to_vec();
    let in_turn = [get("/rows"), get("/job")].repeat(3);
    for polls in [vec![get("/rows"); 4], with_times, in_turn, vec![("POST", "/job", 200); 4]] {
        let sandbox =
            visit(&[&[("POST", "/upload", 200)], &polls[..], &[("POST", "/publish", 200)]].concat());
        sandbox.write("seedstorm.toml", file("races", "env.JOB_SECONDS = '55'"));
        assert!(sandbox.line("test --dry-run", 0).contains("ok       POST /publish"), "{polls:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_link_that_writes_and_redirects_is_put_on_trial() {
    let steps = [("GET", "/take?zipcode=1&author=2", 302), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 2, 1, &["Two `GET /take` at once"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn such_a_link_hides_no_damage_in_the_column_that_it_writes() {
    let steps = [("POST", "/renew", 200), ("GET", "/extend", 302), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 4, 1, &["Two `POST /renew` at once"]);
    let steps = [("POST", "/renew", 200), ("GET", "/reset", 302), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 4, 1, &["Two `POST /renew` at once"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn such_links_are_tried_even_if_most_reads_are_of_their_kind() {
    let steps = [("GET", "/take/a", 302), ("GET", "/take/b", 302), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 4, 1, &["cause 1 (serializability): Two `GET /take/"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_page_that_only_sounds_like_a_command_still_shows_damage() {
    let steps = [("POST", "/renew", 200), ("GET", "/change-log?csrf=1", 200)];
    visit(&steps).assert_says(&file("races", ""), 4, 1, &["Two `POST /renew` at once"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_without_a_recording_passes_on_its_service_and_has_random_deploys() {
    let (sandbox, file) = (visit(&[]), file("deploys", "").replace("scenario = 'happy.har'\n", ""));
    sandbox.assert_says(&file, 2, 0, &["no-flow", "only service is checked"]);
    sandbox.plan_of("deploys", &["terminate"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn such_a_link_alone_is_no_flow() {
    let words = ["no-flow", "the only step that reads also writes"];
    visit(&[("GET", "/take", 302)]).assert_says(&file("races", ""), 2, 0, &words);
}

#[test]
#[cfg(feature = "second-tier")]
fn such_a_link_still_shows_the_damage_of_another_step() {
    let steps = [("POST", "/renew", 200), ("GET", "/visit", 302)];
    visit(&steps).assert_says(&file("races", ""), 2, 1, &["Damaged: row.value", "GET /visit"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_link_that_only_looks_like_a_login_is_put_on_trial() {
    let steps = [("GET", "/take/sessions/login?code=1", 302), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 2, 1, &["cause 1 (serializability): Two `GET /take/"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_request_that_answers_with_events_is_put_on_trial() {
    let sandbox = visit(&[("POST", "/renew", 200), ("GET", "/rows", 200)]);
    sandbox
        .write("happy.har", sandbox.read("happy.har").replacen("application/json", "text/event-stream", 1));
    sandbox.assert_says(&file("races", ""), 2, 1, &["Two `POST /renew` at once"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_race_that_ends_in_a_server_error_is_a_warning() {
    let sandbox = visit(&[("POST", "/sign-up", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(&file("races", ""), 2, 0, &["server-error", "`POST /sign-up`", "500"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_wait_without_a_match_has_still_been_answered() {
    let sandbox = visit(&[]);
    let steps = "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/add'\n\
                 [[flow.step]]\npath = '/count'\njson.'/count' = 1\nwait = '30s'";
    sandbox.write("visit.toml", steps);
    let file = file("races", "").replace("happy.har", "visit.toml");
    assert!(!sandbox.test(&file, 3, 0).contains("unchecked"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_lost_update_of_a_date_is_found_in_a_large_table_and_by_the_second_of_two_masked_reads() {
    let steps = [("POST", "/renew", 200), ("GET", "/rows?key=other", 200), ("GET", "/rows?key=own", 200)];
    let words = ["Two `POST /renew` at once", "only its rows were counted"];
    visit(&steps).assert_says(&file("races", "env.ROWS = '10001'"), 2, 1, &words);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_link_with_a_token_against_forgery_is_put_on_trial() {
    let steps = [("GET", "/?action=renew_loan&csrf=1", 200), ("GET", "/rows", 200)];
    visit(&steps).assert_says(&file("races", ""), 2, 1, &["Two `GET /` (renew_loan) at once"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_default_of_sqlite_is_one_warning_for_all_steps() {
    let sandbox = visit(&[("POST", "/renew", 200), ("POST", "/invite", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(
        &file("durability", ""),
        3,
        0,
        &["1 warning", "unsynced-commit", "synchronous = EXTRA"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_database_that_syncs_nothing_is_no_default() {
    let sandbox = visit(&[("POST", "/renew", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(&file("durability", "env.SYNCHRONOUS = 'OFF'"), 2, 1, &["lost-write"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_hidden_row_that_blocks_the_retry_fails() {
    let sandbox = visit(&[("POST", "/book", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(&file("interruptions", ""), 2, 1, &["during `POST /book`", "and a retry gets"]);
}

#[test]
fn the_application_is_called_by_its_recorded_address() {
    let sandbox = visit(&[("POST", "/strict", 200), ("GET", "/rows", 200)]);
    sandbox.write("seedstorm.toml", file("races", ""));
    assert!(sandbox.line("test --dry-run", 0).contains("ok       POST /strict"));
}

#[test]
fn a_code_of_letters_that_is_drawn_in_memory_is_no_damage() {
    visit(&[("POST", "/invite", 200), ("GET", "/rows", 200)]).assert_says(
        &file("races", ""),
        2,
        0,
        &["PASS"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_call_that_is_no_promise_may_fail() {
    let previews = format!("[[machine]]\nname = 'previews'\nexternal = true\n{PROGRAM}");
    let sandbox = visit(&[("POST", "/bookmark", 200), ("GET", "/rows", 200)]);
    sandbox.assert_says(&file("interruptions", &previews), 4, 0, &["best-effort"]);
}
