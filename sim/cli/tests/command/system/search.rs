//! What a campaign finds with long faults and overlaps, what it says of its search, and how it keeps its time.

use crate::Sandbox;
use reports::model::SimulationReport;

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const IDLE: &str = "echo is up; exec sleep infinity";
const CRASH: &str = "kind = 'crash', nodes = ['box']";

fn machine(faults: &str, script: &str) -> String {
    format!(
        "faults = {{ {faults} }}\n[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = '''{script}'''\n"
    )
}

impl Sandbox {
    fn simulation_report(&self) -> SimulationReport {
        self.report("out/report.json").simulation.unwrap()
    }

    /// The screen of a replay of one fault of 200 s.
    #[track_caller]
    fn lull(&self, file: &str, fault: &str, calls: u64, code: i32) -> String {
        self.write("seedstorm.toml", file);
        let rest =
            format!("knobs.lull_calls = {calls}\nfault = [{{ at_ms = 100, for_ms = 200_000, {fault} }}]");
        self.write("case.toml", format!("scenario = 'box'\nseed = 1\nduration_ms = 200\n{rest}"));
        let screen = self.line("replay case.toml --seed-wall-limit 1h --json one.json", code);
        Vec::from_iter(screen.split_whitespace()).join(" ")
    }
}

#[test]
fn a_failure_that_needs_a_long_outage_is_found_and_named_with_its_technique() {
    let script =
        "cd /data; [ -s last ] && [ $(($(date +%s) - $(cat last))) -gt 70 ] && echo 'too old' && exit 1
        echo is up; while date +%s > last; do sleep 5; done";
    let (sandbox, file) = (Sandbox::new(), |faults| machine(faults, script) + TRUE);
    sandbox.assert_says(&file("kinds = ['outages']"), 60, 1, &["too old", "technique `outages`"]);
    let (seeds, search) = (sandbox.seeds(), sandbox.simulation_report().record().search);
    let failed = seeds.iter().find(|it| !it.violations.is_empty()).unwrap().seed;
    let case = sandbox.read(&format!("out/failures/seed-{failed}/case.toml"));
    assert!(case.contains("#: technique = \"outages\""), "{case}");
    assert_eq!((search.techniques.len(), search.techniques[0].runs), (1, seeds.len() as u64));
    sandbox.test(&file("kinds = ['outages'], longest = '20s'"), seeds.len() as u32, 0);
}

#[test]
fn checks_slow_down_in_a_lull_and_busy_programs_end_it() {
    let (sandbox, slow) = (Sandbox::new(), "kind = 'stalled_disk', node = 'box'");
    let run = || sandbox.report("one.json").simulation.unwrap().seeds.remove(0);
    sandbox.lull(&(machine("", IDLE) + TRUE + "when = 'always'"), slow, 100_000, 0);
    assert!(run().simulated_seconds > 200.0 && run().operations.ok < 50, "{:?}", run());
    let screen = sandbox.lull(&(machine("", "echo is up; while sleep 1; do :; done") + TRUE), slow, 200, 0);
    assert!(run().simulated_seconds < 30.0 && screen.contains("a long fault ended early"), "{screen}");
}

#[test]
fn what_expires_during_a_lull_is_a_warning_and_what_its_fault_destroys_is_a_failure() {
    let (sandbox, own) =
        (Sandbox::new(), machine("without = ['time']", &format!("date +%s >> /data/starts; {IDLE}")));
    let file = |check: &str| format!("{own}[[invariant]]\nname = 'it'\nmachine = 'box'\ncommand = '{check}'");
    let is_fresh = "[ $(($(date +%s) - $(head -1 /data/starts))) -lt 100 ]";
    assert!(sandbox.lull(&file(is_fresh), CRASH, 100_000, 0).contains("expired-data"));
    sandbox.lull(&file(is_fresh).replace("'time'", ""), CRASH, 100_000, 1);
    sandbox.lull(&file("[ $(wc -l < /data/starts) = 1 ]"), CRASH, 100_000, 1);
}

#[test]
fn a_system_may_back_off_for_as_long_as_its_fault_has_lasted() {
    let sandbox = Sandbox::new();
    let file = |seconds| {
        machine("", &format!("[ -e /data/born ] && sleep {seconds}; : > /data/born; {IDLE}")) + TRUE
    };
    assert!(sandbox.lull(&file(150), CRASH, 100_000, 0).contains("slow-recovery"));
    sandbox.lull(&file(900), CRASH, 100_000, 1);
}

#[test]
#[cfg(feature = "second-tier")]
fn some_faults_end_on_each_side_of_a_timeout_that_the_survey_has_seen() {
    let sandbox = Sandbox::new();
    let file = machine("kinds = ['outages', 'first_start_sites']", "echo is up; while sleep 0.7; do :; done");
    sandbox.write("seedstorm.toml", file + TRUE);
    let plan = |seed| seedstorm::Plan::from_toml(&sandbox.line(&format!("plan --seed {seed}"), 0)).unwrap();
    let lengths = Vec::from_iter((1..15).map(|seed| plan(seed).faults.last().unwrap().for_ms));
    assert!([650..700, 714..800].iter().all(|it| lengths.iter().any(|ms| it.contains(ms))), "{lengths:?}");
}

#[test]
fn operations_overlap_unless_the_file_forbids_it() {
    let sandbox = Sandbox::new();
    let file = machine("kinds = ['operations']", IDLE)
        + "[[invariant]]\nname = 'alone'\nmachine = 'box'\ncommand = '[ ! -e /data/clash ]'\n\
           [[operation]]\nname = 'tidy'\nmachine = 'box'\n\
           command = 'cd /data; mkdir work || : > clash; sleep 0.02; rmdir work'\n";
    sandbox.assert_says(&file, 4, 1, &["invariant alone", "technique `overlaps`"]);
    sandbox.test(&(file + "overlap = false"), 4, 0);
}

#[test]
fn shards_add_up_their_techniques_and_the_page_says_what_is_left() {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", machine("", IDLE) + TRUE);
    for shard in [1, 2] {
        sandbox.line(
            &format!("test --seeds 4 --shard {shard}/2 --jobs 1 --seed-wall-limit 1h --out {shard}"),
            0,
        );
    }
    assert!(
        sandbox.line("merge 1/report.json 2/report.json --out out", 0).contains("Techniques not tried yet")
    );
    assert_eq!(
        sandbox.simulation_report().record().search.techniques.iter().map(|it| it.runs).sum::<u64>(),
        4
    );
    assert!(sandbox.read("out/index.html").contains("Not tried yet"));
}

#[test]
fn a_seed_that_never_ends_does_not_outlast_the_time_of_its_campaign() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "seedstorm.toml",
        machine("duration = '1h'", "echo is up; while :; do : > /data/a; done") + TRUE,
    );
    let screen = sandbox.line("test --faults calm --for 2s --jobs 1 --seed-wall-limit 1h --out out", 2);
    assert!(screen.contains("No seed has ended in the time of --for"), "{screen}");
}

#[test]
fn restarts_find_a_lock_that_outlives_its_program() {
    let file = machine("kinds = ['restarts']", &format!("mkdir /data/lock || exit 1; sync; {IDLE}")) + TRUE;
    Sandbox::new().assert_says(&file, 1, 1, &["box was restarted", "technique `restarts`"]);
}
