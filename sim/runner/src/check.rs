//! `check`: is a history that another program recorded linearizable?

use ::check::jepsen::{History, Model};
use ::check::linearizability::{Evidence, Judgement, Limits, Undecided};
use anyhow::Context;
use clap::{Args, ValueEnum};
use seedstorm_console::{print, read_text};
use serde_json::{Value, json};
use std::path::PathBuf;

/// The end of the help of `command`, which is how this is called: `seedstorm check`.
pub fn examples(command: &str) -> String {
    format!(
        "Examples:
  {command} store/latest/history.edn       a run of Jepsen
  {command} etcd_000.log                   its log, or a history of Porcupine
  {command} kv.txt --model kv --json

Each line is a call or its outcome, in one of these forms:
  {{:process 0, :type :invoke, :f :write, :value 3}}
  {{:process 0, :type :invoke, :f :put, :key \"a\", :value \"x\"}}
  INFO  jepsen.util - 0  :invoke  :write  3

Exit codes: 0 linearizable; 1 violated; 2 undecided, nothing answered, wrong usage, or no history."
    )
}

/// Why a history that contradicts nothing shows nothing either.
const NO_ANSWER: &str = "no operation was answered";

/// Steps that each configuration may take on average.
const STEPS: u64 = 100;

/// The flags of `check`.
#[derive(Args, Debug)]
pub struct CheckCommand {
    /// The history.
    #[arg(value_name = "HISTORY")]
    file: PathBuf,
    /// The model of its objects [default: guessed from the first operation].
    #[arg(long, value_enum)]
    model: Option<ModelName>,
    /// Configurations to search for each object before giving up as undecided.
    #[arg(long, default_value_t = Limits::default().max_configurations)]
    max_configurations: usize,
    /// Prints JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum ModelName {
    /// :read and :write.
    Register,
    /// :cas, too.
    CasRegister,
    /// :get, :put and :append.
    Kv,
}

impl From<ModelName> for Model {
    fn from(name: ModelName) -> Self {
        match name {
            ModelName::Register => Model::Register,
            ModelName::CasRegister => Model::CasRegister,
            ModelName::Kv => Model::KeyValue,
        }
    }
}

impl CheckCommand {
    /// Checks the history, prints the verdict, and returns the exit code.
    ///
    /// # Errors
    /// If the file cannot be read, or is not a history.
    pub fn run(&self) -> anyhow::Result<u8> {
        let name = self.file.display();
        let text = read_text(&self.file).with_context(|| format!("cannot read {name}"))?;
        let history = History::read(&text, self.model.map(Model::from))
            .with_context(|| format!("{name} is not a history that can be checked"))?;
        let max_steps = STEPS.saturating_mul(self.max_configurations as u64);
        let limits = Limits { max_configurations: self.max_configurations, max_steps, explain: true };
        let mut judgement = history.judge(limits);
        if history.answers() == 0 {
            judgement.undecided.push(Undecided { object: String::new(), reason: NO_ANSWER.to_owned() });
        }
        // The JSON verdict is part of the stable format; the headline is for people.
        let (verdict, headline, code) = match (judgement.evidence.is_empty(), judgement.undecided.is_empty())
        {
            (false, _) => ("violated", "FAIL: not linearizable", 1),
            (true, false) => ("undecided", "INCONCLUSIVE: undecided", 2),
            (true, true) => ("linearizable", "PASS: linearizable", 0),
        };
        if self.json {
            let report = json(verdict, history.operations(), &judgement);
            print!("{}\n", serde_json::to_string_pretty(&report)?);
        } else {
            print!("{name} {headline}, {} operations\n", history.operations());
            print!("{}", self.details(&judgement));
        }
        Ok(code)
    }

    /// Evidence, and what to do next.
    fn details(&self, judgement: &Judgement) -> String {
        let mut lines: Vec<String> =
            judgement.evidence.iter().map(|evidence| format!("  {}", evidence.in_words(line))).collect();
        lines.extend(judgement.undecided.iter().map(|undecided| format!("  {undecided}")));
        if !judgement.evidence.is_empty() {
            lines.push(
                "next: look at these lines. Either an answer is wrong, or it was recorded wrongly: a timeout is \
                 :info, only what certainly had no effect is :fail, and a :cas that fails without an :error \
                 says that it found another value."
                    .to_owned(),
            );
        }
        if judgement.undecided.iter().any(|undecided| undecided.reason != NO_ANSWER) {
            let more = self.max_configurations.saturating_mul(10);
            lines.push(format!(
                "next: try --max-configurations {more}, or record with fewer clients on an object, and fewer \
                 timeouts."
            ));
        }
        lines.iter().map(|line| format!("{line}\n")).collect()
    }
}

/// The moments of such a history.
fn line(number: u64) -> String {
    format!("line {number}")
}

fn json(verdict: &str, operations: usize, judgement: &Judgement) -> Value {
    let undecided = judgement.undecided.iter();
    let undecided = undecided.map(|it| json!({ "object": it.object, "reason": it.reason }));
    json!({
        "verdict": verdict,
        "operations": operations,
        "configurations": judgement.configurations,
        "evidence": judgement.evidence.iter().map(evidence).collect::<Vec<_>>(),
        "undecided": undecided.collect::<Vec<_>>(),
    })
}

fn evidence(evidence: &Evidence) -> Value {
    let core = evidence.core.iter().map(|operation| {
        json!({
            "client": operation.client,
            "called_in_line": operation.begin_ns,
            "answered_in_line": operation.end_ns,
            "operation": operation.in_words,
        })
    });
    json!({
        "object": evidence.object,
        "core": core.collect::<Vec<_>>(),
        "is_minimal": evidence.is_minimal,
        "others": evidence.others,
        "after_first_answers": evidence.after,
        "linearizable_up_to_line": evidence.prefix.end_ns,
        "state_there": evidence.prefix.state,
        "in_words": evidence.in_words(line),
    })
}
