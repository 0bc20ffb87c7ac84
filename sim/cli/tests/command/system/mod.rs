//! `seedstorm init` and `test`, on the built-in example and on programs in sh and Python.

mod aims;
mod bounds;
mod calls;
mod campaigns;
mod cases;
mod causes;
mod checks;
mod disk_errors;
mod drivers;
mod entry_scripts;
mod export;
mod facts;
mod flows;
mod gdb;
mod hangs;
mod jobs;
mod kept;
mod kept_disks;
mod known;
mod leaders;
mod life_cycle;
mod limits;
mod machine_faults;
mod operations;
mod own_client;
mod preemption;
mod protocols;
mod queries;
mod recovery;
mod redirects;
mod search;
mod secrets;
mod services;
mod setups;
mod several;
mod shell;
mod shrinking;
mod sites;
mod snapshots;
mod spins;
mod starts;
mod time;
mod told;
mod users;
mod verdicts;
mod workloads;

use crate::Sandbox;
use reports::model::SeedResult;

/// The built-in server, for a workload that the test adds.
const STORE: &str = r#"
[[machine]]
name = "store"
command = ["${seedstorm}", "example-server", "--listen", "${host}:80", "--data", "${data}"]
ready = { tcp = 80 }
"#;

fn forgetful(file: &str) -> String {
    file.replace("\"${data}\"]", "\"${data}\", \"--no-sync\"]")
}

impl Sandbox {
    /// The output of a command line without quotes.
    #[track_caller]
    fn line(&self, line: &str, code: i32) -> String {
        self.run(&Vec::from_iter(line.split(' '))).exits_with(code)
    }

    /// Tests a file. Gives the screen, with its lines joined.
    #[track_caller]
    fn test(&self, file: &str, seeds: u32, code: i32) -> String {
        self.write("seedstorm.toml", file);
        let screen = self.line(
            &format!(
                "test --seeds {seeds} --jobs 1 --no-shrink --fail-fast --seed-wall-limit 1h --all-notes --out out"
            ),
            code,
        );
        Vec::from_iter(screen.split_whitespace()).join(" ")
    }

    #[track_caller]
    fn assert_says(&self, file: &str, seeds: u32, code: i32, words: &[&str]) {
        let screen = self.test(file, seeds, code);
        assert!(words.iter().all(|words| screen.contains(words)), "{words:?}: {screen}");
    }

    /// The first seed of a technique fails, and says these words. `file` must not name any `kinds`.
    #[track_caller]
    fn assert_finds_at_once(&self, technique: &str, file: &str, words: &str) {
        let file = format!("faults.kinds = ['{technique}']\n{file}");
        self.assert_says(&file, 1, 1, &[words, &format!("technique `{technique}`")]);
    }

    /// The plan of the first seed that has this technique, and all these words.
    #[track_caller]
    fn plan_of(&self, technique: &str, words: &[&str]) -> seedstorm::Plan {
        let fits = |plan: &String| {
            plan.contains(&format!("technique `{technique}`")) && words.iter().all(|it| plan.contains(it))
        };
        let found = (0..40).map(|seed| self.line(&format!("plan --seed {seed}"), 0)).find(fits);
        seedstorm::Plan::from_toml(&found.unwrap_or_else(|| panic!("no seed of {technique} has {words:?}")))
            .unwrap()
    }

    fn seeds(&self) -> Vec<SeedResult> {
        self.report("out/report.json").simulation.unwrap().seeds
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }
}
