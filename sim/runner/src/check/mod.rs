//! `check`: is a history that another program recorded valid?

mod output;

use ::check::history::Outcome;
use ::check::jepsen::Log;
use ::check::linearizability::Limits;
use ::check::workload::{Checker, Model};
use anyhow::Context;
use clap::Args;
use clap::builder::PossibleValuesParser;
use output::Checked;
use seedstorm_console::{print, read_text};
use std::path::PathBuf;
use std::time::Duration;

/// The end of the help of `command`, which is how this is called: `seedstorm check`.
pub fn examples(command: &str) -> String {
    format!(
        "Examples:
  {command} store/latest/history.edn       a run of Jepsen; the model is guessed
  {command} txns.json --consistency snapshot-isolation --page cycles.html
  {command} etcd_000.log --porcupine       a log from Porcupine's tests
  {command} kv.txt --model kv --json

An event is a call or its outcome. Events follow each other or stand in one list, in one of these forms:
  {{:process 0, :type :invoke, :f :write, :value 3}}
  {{\"process\": 0, \"type\": \"invoke\", \"f\": \"txn\", \"value\": [[\"append\", 1, 5], [\"r\", 2, null]]}}
  INFO  jepsen.util - 0  :invoke  :write  3

Exit codes: 0 valid; 1 violated; 2 undecided, nothing answered, wrong usage, or no history."
    )
}

/// Steps that each configuration may take on average.
const STEPS: u64 = 100;

/// The flags of `check`.
#[derive(Args, Debug)]
pub struct CheckCommand {
    /// The history, in EDN or JSON.
    #[arg(value_name = "HISTORY")]
    file: PathBuf,
    /// The model of its objects [default: guessed from its operations].
    #[arg(long, value_parser = PossibleValuesParser::new(Model::ALL.iter().map(|model| model.1)))]
    model: Option<String>,
    /// What the system promises, such as serializable, snapshot-isolation or linearizable [default: as in Jepsen].
    #[arg(long, value_name = "LEVEL", alias = "consistency-models")]
    consistency: Option<String>,
    /// Takes a :cas that fails without an :error to have found another value, as Porcupine does.
    #[arg(long)]
    porcupine: bool,
    /// The history has every write, so a value of an rw-register that nobody wrote is a violation.
    #[arg(long)]
    complete: bool,
    /// What the accounts of a bank add up to [default: what they do in the first read].
    #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
    total_amount: Option<i64>,
    /// Lets accounts of a bank be overdrawn.
    #[arg(long)]
    allow_negative_balances: bool,
    /// How long a lease or a lock lasts. Events then need a :time in nanoseconds.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    ttl: Option<Duration>,
    /// Configurations to search for each register before giving up as undecided.
    #[arg(long, default_value_t = Limits::default().max_configurations)]
    max_configurations: usize,
    /// Writes a page with the anomalies, on which cycles are drawn.
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
    /// Prints JSON.
    #[arg(long)]
    json: bool,
}

impl CheckCommand {
    /// Checks the history, prints the verdict, and returns the exit code.
    ///
    /// # Errors
    /// If the file cannot be read, or is not a history.
    pub fn run(&self) -> anyhow::Result<u8> {
        let name = self.file.display().to_string();
        if let Some(page) = &self.page {
            let is_history =
                page.canonicalize().is_ok_and(|page| self.file.canonicalize().is_ok_and(|file| file == page));
            anyhow::ensure!(!is_history, "--page would overwrite the history {name}");
            seedstorm_console::check_writable(page)?;
        }
        let refusal = || format!("{name} is not a history that can be checked");
        let log = Log::read(&read_text(&self.file).with_context(|| format!("cannot read {name}"))?);
        // To the run that has saved a history, events of the same nanosecond had no order.
        let log = log
            .and_then(|log| if self.ttl.is_some() || log.checker.is_some() { log.timed() } else { Ok(log) })
            .with_context(refusal)?;
        let checker = self.checker(&log)?;
        let found = checker.check_on_machines(&log.operations, &|at| log.moment(at), &|id| log.machine(id));
        let mut found = found.map_err(|error| log.locate(error)).with_context(refusal)?;
        if !log.operations.iter().any(|op| matches!(op.outcome, Outcome::Ok(_))) {
            found.undecided = vec!["no operation was answered".to_owned()];
        }
        if let Some(last) = &log.cut_off {
            found
                .undecided
                .push(format!("the file is cut off in line {}; what comes before was checked", last.line));
        } else if checker.is_unfinished {
            found
                .undecided
                .push("the run ended before its final reads; what comes before was checked".to_owned());
        }
        let checked = Checked { name, log, checker, found };
        print!("{}", if self.json { format!("{:#}\n", checked.json()) } else { checked.text() });
        if let Some(page) = &self.page {
            crate::report_files::put(page, checked.page().as_bytes())?;
        }
        Ok(checked.exit_code())
    }

    fn checker(&self, log: &Log) -> anyhow::Result<Checker> {
        let named = Model::ALL.iter().find(|model| Some(model.1) == self.model.as_deref());
        let saved = log.checker.as_ref();
        let model = named.map(|model| model.0).or(saved.map(|saved| saved.model));
        let model = model.unwrap_or_else(|| Model::guess(&log.operations));
        let mut checker = saved.filter(|saved| saved.model == model).cloned().unwrap_or(Checker::new(model));
        checker.final_reads_from = log.final_reads_from();
        checker.is_unfinished = log.cut_off.is_some() || saved.is_some_and(|saved| saved.is_unfinished);
        checker.ttl = self.ttl.map(|ttl| ttl.as_nanos().try_into().unwrap_or(u64::MAX)).or(checker.ttl);
        let known = model.consistencies();
        if let Some(name) = &self.consistency {
            let names = known.iter().map(|it| it.name()).collect::<Vec<_>>().join(", ");
            let refusal =
                || format!("the {} model has no consistency {name:?}; expected one of {names}", model.name());
            checker.consistency = *known.iter().find(|it| it.name() == name).with_context(refusal)?;
        }
        anyhow::ensure!(
            model != Model::Lease || checker.ttl.is_some(),
            "say how long the leases last, such as --ttl 5s"
        );
        let max_steps = STEPS.saturating_mul(self.max_configurations as u64);
        checker.limits = Limits { max_configurations: self.max_configurations, max_steps, explain: true };
        checker.failed_cas_is_answer |= self.porcupine;
        checker.has_every_write |= self.complete;
        checker.negative_balances |= self.allow_negative_balances;
        checker.total = self.total_amount.or(checker.total);
        Ok(checker)
    }
}
