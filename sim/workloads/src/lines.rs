//! The operations that the user's own client prints: Jepsen's events as JSON lines. Other lines are its log.

use crate::journal::{Call, Journal};
use crate::reply::brief;
use check::history::Outcome;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// A read of two million elements fits.
const LONGEST_LINE: usize = 16 << 20;
/// A client's threads get process numbers this far apart.
const THREAD_STEP: u32 = 1000;

/// Why no more lines are read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LineError {
    /// It looks like an event, and is none.
    #[error("the client printed `{line}`: {cause}")]
    Malformed {
        /// Its beginning.
        line: String,
        /// What is wrong with it.
        cause: &'static str,
    },
    /// The client is about to write what an earlier run of it wrote, which would hide the loss of that value.
    #[error("the client writes the same values in each run")]
    Repeats,
}

/// Reads the standard output of one client, through all of its runs.
pub struct Transcript {
    client: u32,
    /// Values must be unique; those of earlier runs, and of this one.
    written: Option<[BTreeSet<String>; 2]>,
    unfinished: Vec<u8>,
    threads: Vec<Value>,
    /// By process: the id, the call, and the write in which it was printed.
    pending: BTreeMap<u32, (u64, Call, u64)>,
    writes: u64,
    /// Each run is one operation, and every line is log.
    is_of_runs: bool,
}

impl Transcript {
    /// For the client with this number. `unique`: its checker tells writes apart by their values.
    pub fn new(client: u32, unique: bool) -> Self {
        let (unfinished, threads, pending) = Default::default();
        let written = unique.then(Default::default);
        Transcript { client, written, unfinished, threads, pending, writes: 0, is_of_runs: false }
    }

    /// For a client that prints no operations. Each of its runs is one, which succeeds if it exits with 0.
    pub fn of_runs(client: u32) -> Self {
        Transcript { is_of_runs: true, ..Transcript::new(client, false) }
    }

    /// The program is about to start.
    pub fn begin_run(&mut self, journal: &dyn Journal) {
        if self.is_of_runs {
            let call = Call { f: "run".into(), key: Value::Null, value: Value::Null, node: None };
            self.pending.insert(self.client, (journal.invoke(self.client, call.clone()), call, 0));
        }
    }

    /// As [`Transcript::end_run`], for a program that has exited with 0 or not.
    pub fn end_run_with(&mut self, is_success: bool, journal: &dyn Journal) {
        if self.is_of_runs
            && let Some((id, ..)) = self.pending.remove(&self.client)
        {
            let failure = Outcome::Unknown("it did not exit with 0".into());
            journal.complete(id, if is_success { Outcome::Ok(Value::Null) } else { failure });
        }
        self.end_run(journal);
    }

    /// Takes one write to standard output.
    ///
    /// # Errors
    /// The client must not run on after one.
    pub fn take(&mut self, bytes: &[u8], journal: &dyn Journal) -> Result<(), LineError> {
        if self.is_of_runs {
            return Ok(());
        }
        self.writes += 1;
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.unfinished.extend_from_slice(piece);
            if piece.ends_with(b"\n") || self.unfinished.len() > LONGEST_LINE {
                self.finish_line(journal)?;
            }
        }
        Ok(())
    }

    /// The program has ended. What it left unanswered is unknown.
    pub fn end_run(&mut self, journal: &dyn Journal) {
        // A last line needs no line break, and half of one is what a kill leaves.
        let _ = self.finish_line(journal);
        for (id, ..) in std::mem::take(&mut self.pending).into_values() {
            journal.complete(id, Outcome::Unknown("the client ended before the answer".into()));
        }
        self.written.iter_mut().for_each(|[earlier, now]| earlier.append(now));
    }

    fn finish_line(&mut self, journal: &dyn Journal) -> Result<(), LineError> {
        let bytes = std::mem::take(&mut self.unfinished);
        let line = String::from_utf8_lossy(&bytes);
        let line = line.trim_start_matches('\u{feff}').trim();
        let refuse = |cause| LineError::Malformed { line: brief(&line.into()), cause };
        let mut event = match serde_json::from_str::<Value>(line) {
            _ if bytes.len() > LONGEST_LINE => return Err(refuse("a line may have 16 MiB at most")),
            Ok(event) if event.get("f").is_some() || event["type"] == "invoke" || event["type"] == "ok" => {
                event
            }
            Err(_) if line.starts_with('{') && line.contains("type") => {
                return Err(refuse("this is not valid JSON"));
            }
            _ => return Ok(()),
        };
        let f = event["f"].as_str().ok_or_else(|| refuse("\"f\" must name the function"))?.to_owned();
        let process = self.process(event["process"].take());
        let reason = event.get("error").map(brief).unwrap_or_default();
        let (kind, value) = (event["type"].take(), event.get_mut("value").map(Value::take));
        if kind == "invoke" {
            let node = event["node"].as_str().map(str::to_owned);
            return self.invoke(
                process,
                Call { f, key: event["key"].take(), value: value.unwrap_or_default(), node },
                journal,
            );
        }
        if !["ok", "fail", "info"].iter().any(|known| kind == *known) {
            return Err(refuse("\"type\" must be invoke, ok, fail or info"));
        }
        let unasked = "no invoke of this function comes before it. Threads need a \"process\" each";
        let (id, call, write) =
            self.pending.remove(&process).filter(|it| it.1.f == f).ok_or_else(|| refuse(unasked))?;
        if kind == "ok" && write == self.writes {
            return Err(refuse(
                "it came in one write with its invoke, so neither has a true time. Flush after each line",
            ));
        }
        let outcome = match kind.as_str() {
            Some("ok") => Outcome::Ok(value.unwrap_or(call.value)),
            Some("fail") => Outcome::Rejected(reason),
            _ => Outcome::Unknown(reason),
        };
        journal.complete(id, outcome);
        Ok(())
    }

    fn process(&mut self, thread: Value) -> u32 {
        let place = self.threads.iter().position(|known| *known == thread).unwrap_or_else(|| {
            self.threads.push(thread);
            self.threads.len() - 1
        });
        self.client + THREAD_STEP.wrapping_mul(place as u32)
    }

    fn invoke(&mut self, process: u32, call: Call, journal: &dyn Journal) -> Result<(), LineError> {
        if let Some([earlier, now]) = &mut self.written {
            let values: Vec<String> = match (call.f.as_str(), &call.value) {
                ("txn", Value::Array(steps)) => {
                    steps.iter().filter(|step| !step[2].is_null()).map(|step| step[2].to_string()).collect()
                }
                ("add" | "enqueue" | "write" | "grant", value) => vec![format!("{} {value}", call.key)],
                _ => Vec::new(),
            };
            if now.is_empty() && values.iter().any(|value| earlier.contains(value)) {
                return Err(LineError::Repeats);
            }
            now.extend(values);
        }
        if let Some((id, ..)) = self.pending.remove(&process) {
            journal.complete(id, Outcome::Unknown("no answer".into()));
        }
        self.pending.insert(process, (journal.invoke(process, call.clone()), call, self.writes));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;
    use proptest::prelude::*;

    const ADD: &str = "{\"type\":\"invoke\",\"f\":\"add\",\"value\":3}\n";
    const OK: &str = "{\"type\":\"ok\",\"f\":\"add\"}\r\n";

    #[derive(Default)]
    struct Notes(Mutex<Vec<String>>);

    impl Journal for Notes {
        fn invoke(&self, process: u32, call: Call) -> u64 {
            self.0.lock().push(format!("{process} {}", call.f));
            self.0.lock().len() as u64 - 1
        }

        fn complete(&self, id: u64, outcome: Outcome<Value>) {
            self.0.lock()[id as usize] += &format!(" {:.7}", format!("{outcome:?}"));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn it_does_not_matter_where_writes_end(size in 1_usize..60, log in "[a-z\\[\"][ -~]{0,40}") {
            let threaded = ADD.replace('}', ",\"process\":\"b\"}");
            let text = format!("\u{feff}{ADD}{log}\n{{\"level\":\"info\"}}\n{ADD}{threaded}{}", OK.trim());
            let (mut transcript, notes) = (Transcript::new(1, true), Notes::default());
            text.as_bytes().chunks(size).try_for_each(|piece| transcript.take(piece, &notes))?;
            transcript.end_run(&notes);
            prop_assert_eq!(notes.0.into_inner(), ["1 add Unknown", "1 add Ok(Numb", "1001 add Unknown"]);
        }
    }

    #[test]
    fn a_broken_event_is_not_taken_for_a_log_line() {
        for (line, cause) in
            [(OK, "no invoke"), ("{'type': 'ok'}\n", "valid JSON"), (&OK.replace("ok", "done"), "must be")]
        {
            let error = Transcript::new(1, true).take(line.as_bytes(), &Notes::default()).unwrap_err();
            assert!(error.to_string().contains(cause), "{error}");
        }
    }

    #[test]
    fn buffering_and_repeated_values_are_noticed() {
        let (mut transcript, notes) = (Transcript::new(1, true), Notes::default());
        for (write, is_buffered) in
            [(ADD.to_owned(), false), (OK.to_owned() + ADD, false), (ADD.to_owned() + OK, true)]
        {
            let taken = transcript.take(write.as_bytes(), &notes);
            assert_eq!(taken.is_err_and(|error| error.to_string().contains("Flush")), is_buffered);
        }
        transcript.end_run(&notes);
        assert_eq!(transcript.take(ADD.as_bytes(), &notes), Err(LineError::Repeats));
    }
}
