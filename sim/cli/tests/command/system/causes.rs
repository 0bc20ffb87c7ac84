//! A campaign says what each failure needed, gets past those that it knows, and bears a heavy system.

use crate::Sandbox;
use reports::causes::causes;
use reports::marks::Needs;
use std::collections::BTreeMap;

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";

fn file(kinds: &str, script: &str) -> String {
    format!(
        "faults = {{ kinds = [{kinds}], duration = '1s', recovery = '3s' }}\n\
         [[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = '''cd /data\n{script}'''\n{TRUE}"
    )
}

impl Sandbox {
    /// The screen of a campaign that fails, and what each cause needs, by its law.
    #[track_caller]
    fn causes(&self, seeds: &str, jobs: u32) -> (String, BTreeMap<String, Option<Needs>>) {
        let screen = self.line(&format!("test {seeds} --jobs {jobs} --seed-wall-limit 1h --out out"), 1);
        let report = self.report("out/report.json").simulation.unwrap();
        let causes = causes(&report);
        let by_law = BTreeMap::from_iter(causes.iter().map(|cause| (cause.shown.law.clone(), cause.needs())));
        assert_eq!(by_law.len(), causes.len(), "{screen}");
        (Vec::from_iter(screen.split_whitespace()).join(" "), by_law)
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_failure_of_the_first_start_does_not_hide_one_of_a_grown_up_system() {
    let sandbox = Sandbox::new();
    let script = "
        if [ -e born ] && [ ! -s id ]; then echo 'fatal: the id is empty'; exit 1; fi
        if [ -e old ]; then echo 'fatal: the log is too long'; exit 1; fi
        if [ ! -e born ]; then : > born; sync; echo 7 > id; (sleep 4.5; : > old; sync) & fi
        echo is up; exec sleep 9999";
    sandbox.write("seedstorm.toml", file("'power_loss'", script));
    let (screen, causes) = sandbox.causes("--seeds 25", 1);
    let expected = [("the id is empty", Needs::FirstStart), ("the log is too long", Needs::GrownUp)];
    assert_eq!(
        causes,
        expected.map(|(words, needs)| (format!("no-stop: fatal: {words}"), Some(needs))).into(),
        "{screen}"
    );
    for seed in sandbox.seeds().iter().filter_map(|seed| seed.smallest.as_ref()) {
        let case = seed.replay.rsplit(' ').next().unwrap();
        assert!(sandbox.line(&format!("replay {case}"), 1).contains("the same run as recorded"));
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_seed_that_repeats_a_cause_runs_again_without_it_whatever_the_jobs() {
    let sandbox = Sandbox::new();
    // A pause does its harm late, so any crash of the same seed hides it.
    let script = "
        if [ -e born ]; then echo 'fatal: it cannot start again'; exit 1; fi; : > born; echo is up
        exec python3 -S -u ${dir}/watch.py";
    // One process, because a loop of the shell would start ten a second.
    let watch = "from time import sleep, time\n\
        last = time()\n\
        while sleep(0.2) or time() - last < 0.4: last = time()\n\
        sleep(2); print('fatal: it has overslept'); raise SystemExit(1)";
    sandbox.write("watch.py", watch);
    let file = file("'crash', 'pause'", script).replace("'1s'", "'5s'");
    sandbox.write("seedstorm.toml", file);
    sandbox.line("test --seeds 25 --no-shrink --seed-wall-limit 1h --out out", 1);
    let has_both = |seed: &u64| {
        let plan = sandbox.line(&format!("plan --seed {seed}"), 0);
        plan.contains("\"crash\"") && plan.contains("\"pause\"")
    };
    let crashed = sandbox.seeds().into_iter().filter(|seed| seed.law.ends_with("start again"));
    let crashed = Vec::from_iter(crashed.map(|seed| seed.seed));
    let hiding = crashed.windows(2).filter(|pair| pair[0] + 1 == pair[1] && has_both(&pair[1]));
    let found = hiding.map(|pair| format!("--first-seed {} --seeds 2", pair[0])).find_map(|seeds| {
        let (screen, causes) = sandbox.causes(&seeds, 1);
        (causes.len() == 2).then_some((seeds, screen, causes))
    });
    let (seeds, screen, causes) = found.expect("no second run has found the hidden failure");
    assert!(
        causes.contains_key("no-stop: fatal: it has overslept") && screen.contains("ran again"),
        "{screen}"
    );
    assert_eq!(sandbox.causes(&seeds, 2).1, causes);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_heavy_system_gets_a_lower_rate_unless_its_file_names_one() {
    let sandbox = Sandbox::new();
    let server = "
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    items = []
    def reply(self, text):
        self.send_response(200); self.send_header('Content-Length', len(text)); self.end_headers()
        self.wfile.write(text.encode())
    def do_GET(self): self.reply(str(self.items))
    def do_PUT(self):
        for _ in range(1000): os.stat('/data')
        self.items.append(int(self.path[1:])); self.reply('')
    def log_message(self, *_): pass
http.server.HTTPServer(('', 80), Handler).serve_forever()";
    sandbox.write("server.py", server);
    let file = "faults = { kinds = ['pause'], duration = '3s' }\n\
        [[machine]]\nname = 'box'\ncommand = ['/usr/bin/python3', 'server.py']\nready.tcp = 80\n\
        [workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /${value}'\nread = '/'\n";
    sandbox.write("seedstorm.toml", file);
    sandbox.write("calm.toml", "scenario = 'box'\nseed = 0\nduration_ms = 3000\n");
    assert!(sandbox.line("replay calm.toml --save saved", 0).contains("slowed down"));
    let rate = seedstorm::Plan::from_toml(&sandbox.read("saved/case.toml")).unwrap().knobs["rate"];
    assert!((2..=15).contains(&rate), "{rate}");
    assert!(sandbox.line("replay saved/case.toml", 0).contains("the same run as recorded"));

    sandbox.write("seedstorm.toml", format!("{file}rate = 20\n"));
    assert!(!sandbox.line("replay calm.toml", 0).contains("slowed down"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_run_that_is_out_of_time_names_the_busy_machine() {
    let sandbox = Sandbox::new();
    let idle = "[[machine]]\nname = 'idle'\ncommand = 'sleep 9999'\n";
    let file = file("'slow_link'", "echo is up; while :; do : > a; done").replace("'1s'", "'1h'");
    sandbox.write("seedstorm.toml", format!("{file}{idle}"));
    // On a busy host, a short limit may pass before the machines have started.
    let run =
        |time| sandbox.line(&format!("test --seeds 1 --no-shrink --seed-wall-limit {time} --out out"), 2);
    let mut screens = ["600ms", "3s", "15s"].into_iter().map(run);
    let screen = screens.find(|it| it.contains("The CPU went to box")).unwrap_or_else(|| run("75s"));
    let fault = sandbox.seeds()[0].harness_fault.clone().unwrap();
    assert!(fault.contains("The CPU went to box (") && fault.contains("--seed-wall-limit"), "{screen}");
    assert!(screen.contains("The CPU went to box") && !screen.contains(".rs:"), "{screen}");
}

#[test]
fn a_long_crash_loop_is_restarted_less_and_less_often() {
    let sandbox = Sandbox::new();
    let looping =
        "[[machine]]\nname = 'loop'\non_exit = 'restart'\ncommand = 'echo starts; sleep 0.01; exit 1'\n";
    sandbox.write("seedstorm.toml", file("'crash'", "echo is up; exec sleep 9999") + looping);
    sandbox.write("calm.toml", "scenario = 'box'\nseed = 0\nduration_ms = 120000\n");
    sandbox.run(&["replay", "calm.toml", "--save", "saved"]);
    let log = sandbox.read("saved/output.log");
    let starts = log.lines().filter(|line| line.ends_with("loop starts"));
    let seconds =
        Vec::from_iter(starts.map(|line| line.split_whitespace().next().unwrap().parse::<f64>().unwrap()));
    let pauses = Vec::from_iter(seconds.windows(2).map(|pair| (pair[1] - pair[0]) as u32));
    assert!(pauses.is_sorted() && pauses[19] == 1 && pauses.last() == Some(&10), "{pauses:?}");
}

const ONCE: &str = "[ -e born ] && exit 1; : > born; echo is up; exec sleep 9999";

#[test]
fn seeds_that_were_not_examined_are_not_said_to_fail_the_same_way() {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", file("'crash'", ONCE));
    let (screen, _) = sandbox.causes("--seeds 3 --no-shrink", 1);
    assert!(
        screen.contains("the same check, perhaps for another cause") && !screen.contains("same way"),
        "{screen}"
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_campaign_that_fails_fast_does_not_look_behind_what_is_known() {
    let sandbox = Sandbox::new();
    let script = "
        [ -e born ] && echo 'fatal: it was killed' && exit 1; [ -e left ] && echo 'fatal: it has left' && exit 1
        trap 'mv born left; exit' TERM; : > born; echo is up; sleep 9999 & wait";
    let known = "[[known]]\nchecker = 'no-stop'\nlog = 'it was killed'\nreason = 'a test'\n";
    let file = file("'crash', 'slow_disk', 'terminate'", script).replace("'1s'", "'5s'");
    sandbox.write("seedstorm.toml", file + known);
    sandbox.causes("--seeds 16 --no-shrink", 1);
    let failed =
        Vec::from_iter(sandbox.seeds().iter().filter(|it| !it.violations.is_empty()).map(|it| it.seed));
    let widest = failed.windows(2).max_by_key(|pair| pair[1] - pair[0]).unwrap();
    let (screen, causes) =
        sandbox.causes(&format!("--first-seed {} --seeds 16 --fail-fast", widest[0] + 1), 1);
    assert!(screen.contains("set aside as known") && !screen.contains("ran again"), "{screen}");
    assert_eq!(causes.len(), 1);
}
