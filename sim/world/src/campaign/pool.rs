//! A slot for a worker process: started when it is needed, watched while it works, replaced when it dies.

use super::memory::{
    Census, FITTED_BYTES, host_bytes, resident_bytes, too_much, too_much_for_the_host, was_too_much,
};
use super::{ANSWER, Limits, status};
use parking_lot::Mutex;
use reports::model::MemoryUse;
use reports::record::Obstacle;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

/// Pause between two looks at a worker's memory.
const LOOK: Duration = Duration::from_millis(20);
/// How long a worker has to end by itself.
const FAREWELL: Duration = Duration::from_secs(5);
/// Last lines of a worker's standard error that are kept.
const LAST_WORDS: usize = 8;
/// A worker that has served this many seeds makes room for a fresh one: what leaks stays small.
const SEEDS_PER_WORKER: u32 = 500;
/// After how many milliseconds mimalloc gives free memory back to the system; -1 is never.
const PURGE_DELAY: &str = "MIMALLOC_PURGE_DELAY";

/// A worker process and what is known of it.
struct Worker {
    child: Child,
    /// `None` only while it is dropped.
    input: Option<ChildStdin>,
    answers: Receiver<String>,
    last_words: Arc<Mutex<VecDeque<String>>>,
    served: u32,
    census: Census,
}

/// How a worker is started. Its standard streams are the slot's.
type Start = Arc<dyn Fn() -> Command + Send + Sync>;

/// A place for one worker process after the other.
pub struct WorkerSlot {
    start: Start,
    limits: Limits,
    cancel: Arc<AtomicBool>,
    worker: Option<Worker>,
    /// The host's memory, if the limit is fitted to that.
    host_bytes: Option<u64>,
    /// The most that a worker has held for a task that did not exceed its limit. The slots of a crew share it.
    pub(super) need_bytes: Arc<AtomicU64>,
    /// The most that was held for the last task.
    task_bytes: u64,
    /// Most memory that a worker of this slot held, with its programs and its snapshots.
    pub peak_bytes: u64,
    /// Memory of the last worker after its last seed.
    pub last_bytes: u64,
    /// Workers that died or were killed.
    pub deaths: u64,
}

impl WorkerSlot {
    /// An empty slot, whose workers are started by `start`. `cancel` kills its worker.
    pub fn new(
        start: impl Fn() -> Command + Send + Sync + 'static,
        limits: Limits,
        cancel: Arc<AtomicBool>,
    ) -> Self {
        let (worker, host_bytes, need_bytes, task_bytes, peak_bytes, last_bytes, deaths) = Default::default();
        let start = Arc::new(start);
        WorkerSlot {
            start,
            limits,
            cancel,
            worker,
            host_bytes,
            need_bytes,
            task_bytes,
            peak_bytes,
            last_bytes,
            deaths,
        }
    }

    /// Unless a limit of memory was chosen, a run's own process may have half of the host's.
    pub(super) fn fitted_to_the_host(mut self) -> Self {
        if self.limits.memory_bytes == FITTED_BYTES {
            self.limits.memory_bytes = FITTED_BYTES.max(*self.host_bytes.insert(host_bytes()) / 2);
        }
        self
    }

    /// Later tasks are likely to need as much as the last one.
    pub(super) fn note_need(&self) {
        self.need_bytes.fetch_max(self.task_bytes, Ordering::Relaxed);
    }

    /// Ends the worker to make room for others.
    pub(super) fn dismiss(&mut self) {
        self.worker = None;
    }

    /// Changes the wall time that the next tasks may take.
    pub fn limit_wall(&mut self, wall: Duration) {
        self.limits.wall = wall;
    }

    /// What the next task may use.
    pub(super) fn limits(&self) -> Limits {
        self.limits
    }

    pub(super) fn add_to(&self, memory: &mut MemoryUse) {
        memory.worker_peak_bytes = memory.worker_peak_bytes.max(self.peak_bytes);
        memory.worker_last_bytes = memory.worker_last_bytes.max(self.last_bytes);
        memory.worker_deaths += self.deaths;
    }

    /// Ends the worker; the next task gets a fresh one.
    pub(super) fn retire(&mut self) {
        self.deaths += u64::from(self.worker.take().is_some());
    }

    /// Runs a task.
    ///
    /// # Errors
    /// Why it gave no result, in a sentence: it took too long, too much memory, or died. `None`: cancelled.
    pub fn run<A: DeserializeOwned>(&mut self, task: &impl Serialize) -> Result<A, Option<String>> {
        self.run_within(task, self.limits.wall)
    }

    pub(super) fn run_within<A: DeserializeOwned>(
        &mut self,
        task: &impl Serialize,
        wall: Duration,
    ) -> Result<A, Option<String>> {
        let mut worker = match self.worker.take() {
            Some(worker) => worker,
            None => Worker::start((self.start)()).map_err(|e| Some(format!("no worker process: {e}")))?,
        };
        self.task_bytes = 0;
        match self.watch(&mut worker, task, wall) {
            Ok(result) => {
                worker.served += 1;
                let (own_bytes, all_bytes) = self.weigh(&mut worker);
                self.last_bytes = all_bytes;
                // A worker keeps what a large seed took, and that must not count against the next one.
                let is_small = own_bytes <= self.limits.memory_bytes / 2;
                self.worker = (is_small && worker.served < SEEDS_PER_WORKER).then_some(worker);
                Ok(result)
            }
            // The snapshots of earlier tasks may have taken its room.
            Err(Some(reason)) if self.host_bytes.is_some() && worker.served > 0 && was_too_much(&reason) => {
                drop(worker);
                self.run_within(task, wall)
            }
            Err(reason) => {
                self.deaths += u64::from(reason.is_some());
                Err(reason)
            }
        }
    }

    /// What the worker's own process holds, and what it holds with its programs and its snapshots.
    fn weigh(&mut self, worker: &mut Worker) -> (u64, u64) {
        let own = resident_bytes(worker.child.id());
        let all = own.max(worker.census.of(worker.child.id()));
        (self.task_bytes, self.peak_bytes) = (self.task_bytes.max(all), self.peak_bytes.max(all));
        (own, all)
    }

    fn watch<A: DeserializeOwned>(
        &mut self,
        worker: &mut Worker,
        task: &impl Serialize,
        wall: Duration,
    ) -> Result<A, Option<String>> {
        let began = Instant::now();
        worker.send(task).map_err(|error| Some(worker.death(&format!("took no task: {error}"))))?;
        loop {
            match worker.answers.recv_timeout(LOOK) {
                Ok(line) => {
                    return serde_json::from_str(&line).map_err(|error| {
                        Some(format!("the worker's answer is not a valid result: {error}"))
                    });
                }
                Err(RecvTimeoutError::Disconnected) => return Err(Some(worker.death("died"))),
                Err(RecvTimeoutError::Timeout) => {}
            }
            let (own, all) = self.weigh(worker);
            let beyond_the_host = || too_much_for_the_host(all, self.host_bytes?);
            if let Some(reason) = too_much(own, self.limits.memory_bytes).or_else(beyond_the_host) {
                return Err(Some(reason));
            }
            if began.elapsed() > wall {
                let wall = Duration::new(wall.as_secs(), wall.subsec_micros() * 1000);
                return Err(Some(Obstacle::Killed.frozen(&format!("it did not end within {wall:?}"))));
            }
            if self.cancel.load(Ordering::Relaxed) {
                return Err(None);
            }
        }
    }
}

impl Worker {
    fn start(mut command: Command) -> io::Result<Self> {
        // A terminal sends Ctrl-C to a whole group. The campaign ends its workers itself: one that died of it would
        // pass for a fault.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        // What one seed frees the next one takes again, and the system would clear every page of it. Within a
        // simulation the allocator's delay passes in simulated time, which is at once.
        command.env(PURGE_DELAY, "-1");
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let taken = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(input), Some(output), Some(errors)) = taken else {
            return Err(io::Error::other("a pipe is missing"));
        };
        let (sender, answers) = mpsc::channel();
        std::thread::spawn(move || {
            for line in lines(output) {
                let answer = line.strip_prefix(ANSWER);
                if answer.is_some_and(|answer| sender.send(answer.to_owned()).is_err()) {
                    return;
                }
            }
        });
        let last_words: Arc<Mutex<VecDeque<String>>> = Arc::default();
        let heard = last_words.clone();
        std::thread::spawn(move || listen(errors, &heard));
        Ok(Worker { child, input: Some(input), answers, last_words, served: 0, census: Census::default() })
    }

    fn send(&mut self, task: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(task)?;
        line.push(b'\n');
        self.input.iter_mut().try_for_each(|input| input.write_all(&line).and_then(|()| input.flush()))
    }

    /// How a worker that is gone ended.
    fn death(&mut self, what: &str) -> String {
        let _ = self.child.kill();
        let status = self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string());
        // Its standard error ends with it, a moment later.
        std::thread::sleep(LOOK);
        let words = self.last_words.lock();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let words =
            if words.is_empty() { String::new() } else { format!("; it said: {}", words.join(" | ")) };
        format!("the worker process {what} ({status}){words}")
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // At the end of its input it ends its forks and waits for them, so that none outlives the campaign.
        self.input = None;
        let began = Instant::now();
        while began.elapsed() < FAREWELL && self.child.try_wait().is_ok_and(|status| status.is_none()) {
            std::thread::sleep(Duration::from_millis(1));
        }
        // It may be gone already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Lines to the end, whatever bytes they hold: what a program says is not ours to refuse.
fn lines(input: impl Read) -> impl Iterator<Item = String> {
    let lines = BufReader::new(input).split(b'\n').map_while(Result::ok);
    lines.map(|line| String::from_utf8_lossy(&line).into_owned())
}

fn listen(errors: impl Read, heard: &Mutex<VecDeque<String>>) {
    for line in lines(errors).filter(|line| !status::hear(line)) {
        let mut heard = heard.lock();
        heard.push_back(line.chars().take(300).collect());
        if heard.len() > LAST_WORDS {
            heard.pop_front();
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_worker_keeps_its_memory_and_is_replaced_when_that_is_much() {
        let start = || {
            let mut command = Command::new("sh");
            let script = format!("while read -r task; do echo \"$0${PURGE_DELAY}\"; done");
            command.args(["-c", script.as_str(), ANSWER]);
            command
        };
        let mut slot = WorkerSlot::new(start, Limits::default(), Arc::default());
        assert_eq!(slot.run::<i64>(&0), Ok(-1));
        assert!(slot.worker.is_some());
        slot.limits.memory_bytes = slot.last_bytes * 3 / 2;
        assert_eq!(slot.run::<i64>(&0), Ok(-1));
        assert!(slot.worker.is_none() && slot.deaths == 0);
    }
}
