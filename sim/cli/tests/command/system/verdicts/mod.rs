//! One record and one verdict, on a server whose flaws are switched on by name.

mod excuses;
mod laws;
mod warnings;

use crate::Sandbox;
use reports::record::RunRecord;

const SET: &str = "[[workload]]\nname = 'items'\nkind = 'set'\nprotocol = 'http'\nclients = 2\nrate = 20\n\
                   add = 'PUT /${value}'\nread = '/items'\nconsistency = 'linearizable'\n";

fn visits(requests: &str) -> String {
    format!(
        "[[workload]]\nname = 'visits'\nkind = 'availability'\nprotocol = 'http'\nclients = 2\nrate = 20\n\
         requests = [{requests}]\n"
    )
}

fn entry(checker: &str, keys: &str) -> String {
    format!("[[known]]\nchecker = '{checker}'\n{keys}\nreason = 'accepted'\n")
}

fn violated(record: &RunRecord) -> Vec<String> {
    record.violations().map(|it| it.signature.to_string()).collect()
}

/// A directory with the server of `flawed.c`.
struct Flawed(Sandbox);

impl Flawed {
    fn new() -> Self {
        let sandbox = Sandbox::new();
        sandbox.write("flawed.c", include_str!("flawed.c"));
        let mut cc = std::process::Command::new("cc");
        assert!(
            cc.args(["-g", "flawed.c", "-o", "flawed"])
                .current_dir(sandbox.path(""))
                .status()
                .unwrap()
                .success()
        );
        Flawed(sandbox)
    }

    fn describe(&self, flaws: &str, rest: &str) {
        let machine =
            format!("[[machine]]\nname = 'web'\ncommand = ['./flawed', '{flaws}']\nready.tcp = 80\n");
        self.0.write(
            "seedstorm.toml",
            format!("faults = {{ duration = '4s', recovery = '6s' }}\n{machine}{rest}"),
        );
    }

    /// The record of ten seconds with these faults.
    #[track_caller]
    fn run(&self, flaws: &str, rest: &str, faults: &str) -> RunRecord {
        self.describe(flaws, rest);
        self.0.write(
            "plan.toml",
            format!("scenario = 'web'\nseed = 1\nduration_ms = 10000\nfault = [{faults}]"),
        );
        let ran = self.0.run(&["replay", "plan.toml", "--json", "run.json", "--seed-wall-limit", "1h"]);
        assert!(ran.stdout.starts_with("seed 1"), "{ran:?}");
        self.0.report("run.json").simulation.unwrap().seeds[0].record()
    }
}
