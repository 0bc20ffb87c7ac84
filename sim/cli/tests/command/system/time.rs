//! Clocks that step, time that passes, and edges of the calendar, on a small server in C.

use crate::{Outcome, Sandbox};
use std::process::Command;

const SYSTEM: &str = r#"
[[machine]]
name = "db"
command = ["./timely", "MODE"]
env.TZ = "EST5EDT,M3.2.0,M11.1.0"
ready = { tcp = 80 }

[workload]
kind = "set"
protocol = "http"
port = 80
add = "PUT /${value}"
read = "GET /"
rate = 10

[faults]
duration = "3s"
recovery = "3s"
"#;

const TWO_HOURS: &str = "[[fault]]\nat_ms = 500\nfor_ms = 500\nkind = 'time_passes'\nms = 7200000\n";

fn until(edge: &str) -> String {
    let fields = format!("edge = '{edge}'\nzone = 'America/New_York'\nbefore_ms = 1000");
    format!("[[fault]]\nat_ms = 500\nfor_ms = 2000\nkind = 'time_passes_until'\n{fields}\n")
}

fn system(mode: &str) -> String {
    SYSTEM.replace("MODE", mode)
}

fn with_the_server() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("timely.c", include_str!("timely.c"));
    Outcome::of(Command::new("cc").args(["-o", "timely", "timely.c"]).current_dir(sandbox.path("")))
        .exits_with(0);
    sandbox
}

impl Sandbox {
    /// Replays the knobs and the faults in `rest`.
    fn follow(&self, file: &str, rest: &str) -> Outcome {
        self.write("seedstorm.toml", file);
        self.write("plan.toml", format!("scenario = 'db'\nseed = 1\nduration_ms = 2000\n{rest}"));
        self.run(&["replay", "plan.toml", "--file", "seedstorm.toml", "--seed-wall-limit", "1h"])
    }

    #[track_caller]
    fn assert_fails(&self, file: &str, rest: &str, words: &str) {
        let screen = self.follow(file, rest).exits_with(1);
        assert!(screen.contains(words), "{words}: {screen}");
    }
}

#[test]
fn time_passes_on_monotonic_clocks_and_ends_sleeps() {
    let sandbox = with_the_server();
    sandbox.assert_fails(&system("token"), TWO_HOURS, "401");
    let sleeper = "[[machine]]\nname = 'cron'\ncommand = 'sleep 7000; echo awake; exit 3'\n";
    sandbox.assert_fails(&(system("right") + sleeper), TWO_HOURS, "awake");
    sandbox.follow(&(system("right") + &sleeper.replace("7000", "7300")), TWO_HOURS).exits_with(0);
}

#[test]
fn old_writes_may_expire_unless_the_file_asks_for_time_and_new_ones_never() {
    let sandbox = with_the_server();
    sandbox.follow(&system("ttl"), TWO_HOURS).exits_with(0);
    sandbox.assert_fails(&(system("ttl") + "kinds = ['time']"), TWO_HOURS, "lost-write");
    let counter = system("ttl").replace("\"set\"", "\"counter\"").replace("GET /", "GET /count");
    let twice = TWO_HOURS.to_owned() + &TWO_HOURS.replace("at_ms = 500", "at_ms = 1800");
    sandbox.follow(&counter, &twice).exits_with(0);
    sandbox.assert_fails(&(counter + "kinds = ['time']"), &twice, "counter-too-low");
    sandbox.assert_fails(&system("forgetful"), &until("midnight"), "lost-write");
}

#[test]
#[cfg(feature = "second-tier")]
fn edges_come_while_the_workload_runs() {
    let sandbox = with_the_server();
    sandbox.assert_fails(&system("daily"), &until("leap_day"), "a new day at 2024-02-29 00:00:00 EST");
    sandbox.assert_fails(&system("zoned"), &until("winter_time"), " 01:00:00 EST");
    sandbox.assert_fails(&system("daily"), &until("midnight"), "injected 1, took effect 1");
    let explained = sandbox.line("explain plan.toml --file seedstorm.toml --no-shrink --for 1h", 0);
    assert!(explained.contains("What decides: time_passes_until just before midnight"), "{explained}");
    let date = "knobs.start_date = 2022_01_01_04_59_59";
    sandbox.assert_fails(&system("daily"), date, "a new day at 2022-01-01 00:00:00 EST");
    let wrong = sandbox.follow(&system("daily"), &date.replace("01_01", "02_30"));
    assert!(wrong.code == Some(2) && wrong.stderr.contains("expected a date and a time"), "{wrong:#?}");
}

#[test]
fn a_program_may_refuse_to_start_beside_a_wrong_clock_unless_the_file_names_its_kinds() {
    let sandbox = with_the_server();
    let faults = "fault = [{ at_ms = 500, for_ms = 100, kind = 'crash', nodes = ['db'] }, \
                  { at_ms = 500, for_ms = 3000, kind = 'clock_offset', node = 'db', ms = -9000 }]";
    sandbox.follow(&system("careful"), faults).exits_with(0);
    sandbox.assert_fails(&(system("careful") + "kinds = ['clock']"), faults, "the clock is behind");
}

#[test]
fn drawn_faults_find_what_rests_on_time_and_nothing_else() {
    let (sandbox, timed) = (with_the_server(), |mode| system(mode) + "kinds = ['time']");
    sandbox.assert_says(&timed("token"), 25, 1, &["401"]);
    sandbox.assert_says(&timed("ordered"), 25, 1, &["time ran backwards"]);
    sandbox.test(&timed("right"), 10, 0);
}
