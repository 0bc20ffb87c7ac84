//! The same requests from k6 and from us, each as a whole process, and the CPU time that a request took.

use super::nginx::Nginx;
use super::rivals;
use super::table::Row;
use anyhow::{Context, ensure};
use reports::model::Report;
use std::path::Path;
use std::process::Command;

/// Requests a second.
const RATE: u64 = 5_000;
/// Rows of the data file.
const ACCOUNTS: u64 = 1_000;

/// The same work in both languages.
struct Job {
    what: &'static str,
    /// Of k6's CPU time, the most that we may take.
    share: f64,
    requests_each: u64,
    /// `None`: the bare URL.
    scenario: Option<&'static str>,
    script: &'static str,
}

const JOBS: [Job; 2] = [
    Job {
        what: "CPU per request at 5000/s",
        share: 0.15,
        requests_each: 1,
        scenario: None,
        script: "export default function () { http.get(URL + '/'); }",
    },
    Job {
        what: "the same in a login flow",
        share: 0.2,
        requests_each: 2,
        scenario: Some(
            "[[data]]\nfile = 'users.csv'\n[[flow]]\n\
                   [[flow.step]]\npath = '/login'\nform = { user = '${user}', password = '${password}' }\n\
                   extract.id = '/id'\n[[flow.step]]\npath = '/home/${id}'",
        ),
        script: "const rows = new SharedArray('users', () => open('users.csv').trim().split('\\n').slice(1));\n\
                 export default function () {\n\
                   const [user, password] = rows[exec.scenario.iterationInTest % rows.length].split(',');\n\
                   http.get(URL + '/home/' + http.post(URL + '/login', { user, password }).json('id'));\n\
                 }",
    },
];

/// The programs that the comparison needs and does not find.
pub(super) fn missing() -> Vec<&'static str> {
    let programs = [("k6", "version"), ("nginx", "-v")];
    programs
        .into_iter()
        .filter(|(name, flag)| Command::new(name).arg(flag).output().is_err())
        .map(|one| one.0)
        .collect()
}

/// Measures for four times `seconds`, so that starting a process counts for little. There is no `nginx` if it or k6 is
/// missing.
pub(super) fn rows(nginx: Option<&Nginx>, folder: &Path, seconds: u64) -> anyhow::Result<Vec<Row>> {
    let Some(nginx) = nginx else {
        return Ok(JOBS.iter().map(|job| Row::beside_k6(job.what, job.share, None)).collect());
    };
    let accounts: String = (0..ACCOUNTS).map(|number| format!("user{number},word{number}\n")).collect();
    std::fs::write(folder.join("users.csv"), format!("user,password\n{accounts}"))?;
    let row = |job: &Job| {
        let costs = job.ours(nginx, folder, 4 * seconds)?.zip(job.of_k6(nginx, folder, 4 * seconds)?);
        Ok(Row::beside_k6(job.what, job.share, costs))
    };
    JOBS.iter().map(row).collect()
}

impl Job {
    fn ours(&self, nginx: &Nginx, folder: &Path, seconds: u64) -> anyhow::Result<Option<f64>> {
        let mut command = Command::new(std::env::current_exe()?);
        let pace = format!("--rps {} --duration {seconds}s --settle 0s", RATE / self.requests_each);
        command.current_dir(folder).arg(nginx.url()).args(pace.split(' '));
        command.args(["--json", "job.json", "--quiet"]);
        if let Some(scenario) = self.scenario {
            std::fs::write(folder.join("job.toml"), scenario)?;
            command.args(["--scenario", "job.toml"]);
        }
        // Its exit code also says whether it was on time, which is another row's business.
        let cost = nginx.cost_of(|| Ok(command.output().map(drop)?))?;
        let report: Report = seedstorm_load::cli::read_report(&folder.join("job.json"))?;
        let step = report.load.and_then(|mut load| load.steps.pop()).context("no step was measured")?;
        ensure!(step.ok == step.offered, "nginx refused our requests: {:?}", step.errors);
        Ok(cost)
    }

    fn of_k6(&self, nginx: &Nginx, folder: &Path, seconds: u64) -> anyhow::Result<Option<f64>> {
        let (url, rate, body) = (nginx.url(), RATE / self.requests_each, self.script);
        let script = format!(
            "import http from 'k6/http'; import exec from 'k6/execution'; import {{ SharedArray }} from 'k6/data';\n\
             const URL = '{url}';\n\
             export const options = {{ thresholds: {{ http_req_failed: ['rate==0'] }}, scenarios: {{ job: {{\n\
               executor: 'constant-arrival-rate', rate: {rate}, duration: '{seconds}s', preAllocatedVUs: 100 }} }} }};\n\
             {body}\n"
        );
        std::fs::write(folder.join("job.js"), script)?;
        let mut command = Command::new("k6");
        command.current_dir(folder).args(["run", "--quiet", "--no-usage-report", "--address=", "job.js"]);
        nginx.cost_of(|| rivals::run(command).map(drop))
    }
}
