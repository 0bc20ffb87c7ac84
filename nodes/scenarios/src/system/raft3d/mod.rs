//! Raft3D: shops open, take jobs and print them, while several clients work in the same ones. Now and then
//! somebody moves the leadership.
//!
//! A shop is busy for some seconds, then new ones open: so each sees beginnings and ends, and none grows
//! beyond what the search for an order can check.

mod checker;
mod copies;
mod oracle;
mod scenario;
mod shop;
#[cfg(test)]
mod tests;

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::scenario::workload::{
    Boxed, ClientContext, OperationSpan, Workload, json_lines, keep, outcome_of,
};
use crate::scenario::{ClusterKnobs, machine_names};
use crate::system::cut::as_backed_up;
use crate::system::tries::{self, Write};
use check::Violation;
use check::history::Outcome;
use check::linearizability::{self, Judgement, Limits};
use check::oracle::{Compared, judge_answers};
use checker::{Stored, filament_id, job_id, printer_id};
use client::raft3d::{Filament, JobStatus, Object, PrintJob, Printer};
use client::{ApiRequest, CallError, Client};
use rt::sim::World;
use rt::sim::rng::Rng;
use rt::time::{self, Instant};
pub use scenario::Raft3d;
use seedstorm::Recorder;
use shop::{Call, Said, Shop, What};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long a client waits for an answer: longer than a node takes to say that it does not know.
const PATIENCE: Duration = Duration::from_secs(3);
/// The same for what is read when all clients have ended.
const READING: Duration = Duration::from_secs(5);
/// How long shops are busy before new ones open.
const BUSY_NS: u64 = 8_000_000_000;
/// Jobs that a shop may see.
const JOBS: u64 = 12;
/// Share of the writes that are left to the retries of the client library, which are under test too.
const BY_LIBRARY: f64 = 0.3;
/// How far the search for one shop's order may go. In 2,000 seeds none of 25,000 shops needed more than 2,000 steps.
const LIMITS: Limits = Limits { max_configurations: 60_000, max_steps: 2_000_000, explain: true };

/// Clients of Raft3D.
#[derive(Clone)]
pub struct Clients {
    world: Arc<World>,
    recorder: Recorder<Call, Said>,
    /// Shops that are busy at a time.
    busy: u64,
    /// Numbers keys.
    next_key: Arc<AtomicU64>,
    stored: Arc<OnceLock<Stored>>,
    /// What is read in the end is a restored back-up, which is asked nothing more.
    is_restored: bool,
    /// Answers to documented questions.
    compared: Arc<OnceLock<Vec<Compared>>>,
    /// The cluster's machines, and those whose newest readable copy lacks something.
    machines: Vec<String>,
    behind: Arc<OnceLock<Vec<String>>>,
}

impl Clients {
    /// Clients that work in as many shops at a time as there are series, three at most.
    fn new(world: &Arc<World>, knobs: &ClusterKnobs) -> Self {
        Clients {
            world: world.clone(),
            recorder: Recorder::new(world.clone()),
            busy: knobs.series.clamp(1, 3),
            next_key: Arc::default(),
            stored: Arc::default(),
            is_restored: knobs.restored != 0,
            compared: Arc::default(),
            machines: machine_names(knobs.workers),
            behind: Arc::default(),
        }
    }
}

impl Workload for Clients {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        Box::pin(self.clone().run(context))
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        let (reading, clients) = (self.collect_rest(context.clone()), self.clone());
        Box::pin(async move {
            let is_read = reading.await;
            // After the reading, so that the other checkers see nothing of what is written for it.
            if is_read && !clients.is_restored {
                let objects = clients.stored.get().map_or(0, Stored::count);
                let behind = copies::behind(clients.world.clone(), clients.machines.clone(), objects).await;
                clients.behind.get_or_init(|| behind);
                keep(oracle::ask(context), clients.compared.clone()).await;
            }
            is_read
        })
    }

    fn collect_rest(&self, context: ClientContext) -> Boxed<bool> {
        keep(self.clone().final_state(context), self.stored.clone())
    }

    fn judge(&self, spoiled: &BTreeSet<String>) -> Vec<Violation> {
        let history = self.recorder.history();
        let Some(stored) = self.stored.get() else { return Vec::new() };
        let mut violations = checker::judge(&history, stored);
        violations.extend(self.compared.get().into_iter().flat_map(|compared| judge_answers(compared)));
        let behind = self.behind.get().into_iter().flatten().filter(|machine| !spoiled.contains(*machine));
        violations.extend(behind.map(|machine| checker::copy_lacks_something(machine)));
        violations
    }

    fn judge_restored(
        &self,
        context: ClientContext,
        began_ns: u64,
        ended_ns: u64,
    ) -> Boxed<Option<Vec<Violation>>> {
        let this = self.clone();
        Box::pin(async move {
            let stored = oracle::without_own(read_still(&context.client(READING)).await?);
            Some(checker::judge(&as_backed_up(this.recorder.history(), began_ns, ended_ns), &stored))
        })
    }

    fn linearizability(&self) -> Judgement {
        linearizability::judge(&Shop, &self.recorder.history(), LIMITS)
    }

    fn history(&self) -> Vec<String> {
        json_lines(&self.recorder.history())
    }

    fn operations(&self) -> Vec<OperationSpan> {
        let is_write =
            |what: &What| !matches!(what, What::ReadPrinter | What::ReadFilament | What::ReadJob(_));
        let history = self.recorder.history();
        history.iter().map(|operation| OperationSpan::of(operation, is_write(&operation.call.what))).collect()
    }
}

/// What a client does next, in a shop that sees everything that may happen in one.
fn draw(rng: &mut Rng) -> What {
    let job = rng.below(JOBS) as u32;
    match rng.below(40) {
        0..3 => What::AddPrinter,
        3..6 => What::AddFilament(rng.between(60, 600) as u32),
        6..18 => What::AddJob(job, rng.between(1, 120) as u32),
        18..23 => What::Move(job, JobStatus::Running),
        23..28 => What::Move(job, JobStatus::Done),
        28..30 => What::Move(job, JobStatus::Canceled),
        30 => What::Move(job, JobStatus::Queued),
        31 => What::ReadPrinter,
        32..36 => What::ReadFilament,
        _ => What::ReadJob(job),
    }
}

impl Clients {
    async fn run(self, mut context: ClientContext) {
        let client = context.number;
        let api = context.start(PATIENCE);
        while context.wait_turn().await {
            let rng = &mut context.rng;
            if rng.chance(0.01) {
                // Whatever comes of it: nobody counts on who leads.
                let _ = api.lead(rng.chance(0.5)).await;
            }
            let era = self.world.now_ns() / BUSY_NS;
            let shop = format!("{era}-{}", rng.below(self.busy));
            let what = draw(rng);
            let key =
                rng.chance(0.6).then(|| format!("key-{}", self.next_key.fetch_add(1, Ordering::Relaxed)));
            let call = Call { shop, what, key };
            match request(&call).filter(|_| !rng.chance(BY_LIBRARY)) {
                Some((path, body)) => {
                    let request = ApiRequest::post(&path, body.into(), call.key.as_deref());
                    self.write(&api, client, &call, &request, rng).await;
                }
                None => self.record(&api, client, call).await,
            }
        }
    }

    /// Sends a write try by try.
    async fn write(&self, api: &Client, client: u32, call: &Call, request: &ApiRequest<'_>, rng: &mut Rng) {
        let write = Write {
            recorder: &self.recorder,
            client,
            call: call.clone(),
            key: request.key,
            patience: PATIENCE,
            gives_up_at: tries::sometimes(rng, tries::is_refusal),
        };
        write.send(|| async move { answer(api.send(request, PATIENCE).await.map(drop)) }).await;
    }

    /// Asks through the client library: one operation, however many tries it takes.
    async fn record(&self, api: &Client, client: u32, call: Call) {
        let id = self.recorder.call(client, call.clone());
        let outcome = match ask(api, &call).await {
            Ok(said) => Outcome::Ok(said),
            Err(error) => outcome_of(&error),
        };
        self.recorder.answer(id, outcome);
    }

    /// Everything that is stored; `None` if it cannot be read in time.
    async fn final_state(self, context: ClientContext) -> Option<Stored> {
        let client = context.client(READING);
        let stored = read_still(&client).await?;
        self.look_again(&client, context.number, &stored).await;
        Some(stored)
    }

    /// Reads what is left of each roll, and how far the jobs of the last shops are, as clients do: what is
    /// stored in the end has its place in the order too.
    async fn look_again(&self, api: &Client, client: u32, stored: &Stored) {
        let shop = |id: &str| id.trim_start_matches("filament-").to_owned();
        for filament in &stored.filaments {
            let call = Call { shop: shop(&filament.id), what: What::ReadFilament, key: None };
            self.record(api, client, call).await;
        }
    }
}

/// Everything; `None` if it cannot be read in time.
async fn read_still(api: &Client) -> Option<Stored> {
    let deadline = Instant::now() + RECOVERY;
    // A write of unknown outcome may still arrive: what is read must have stood still.
    loop {
        match read_twice(api).await {
            Ok(Some(stored)) => return Some(stored),
            _ if Instant::now() < deadline => time::sleep(PAUSE).await,
            _ => return None,
        }
    }
}

/// Everything, if it is the same twice.
async fn read_twice(api: &Client) -> Result<Option<Stored>, CallError> {
    let once = read(api).await?;
    let again = read(api).await?;
    Ok((once == again).then_some(again))
}

async fn read(api: &Client) -> Result<Stored, CallError> {
    Ok(Stored { printers: api.objects().await?, filaments: api.objects().await?, jobs: api.objects().await? })
}

async fn ask(api: &Client, call: &Call) -> Result<Said, CallError> {
    let Call { shop, what, key } = call;
    let key = key.as_deref();
    let done = match what {
        What::AddPrinter => api.create(&printer(shop), key).await.map(drop),
        What::AddFilament(total) => api.create(&filament(shop, *total), key).await.map(drop),
        What::AddJob(number, weight) => api.create(&job(shop, *number, *weight), key).await.map(drop),
        What::Move(number, status) => api.set_status(&job_id(shop, *number), *status, key).await.map(drop),
        What::ReadPrinter => {
            return look(api, &printer_id(shop), |_: Printer| Said::Printer).await;
        }
        What::ReadFilament => {
            let said = |f: Filament| Said::Filament(f.total_weight_in_grams, f.remaining_weight_in_grams);
            return look(api, &filament_id(shop), said).await;
        }
        What::ReadJob(number) => {
            let said = |job: PrintJob| Said::Job(job.print_weight_in_grams, job.status);
            return look(api, &job_id(shop, *number), said).await;
        }
    };
    answer(done)
}

/// Path and body of a write; `None` for a read.
fn request(Call { shop, what, .. }: &Call) -> Option<(String, Vec<u8>)> {
    fn create<T: Object>(object: &T) -> Option<(String, Vec<u8>)> {
        Some((format!("/api/v1/{}", T::PATH), serde_json::to_vec(object).ok()?))
    }
    match what {
        What::AddPrinter => create(&printer(shop)),
        What::AddFilament(total) => create(&filament(shop, *total)),
        What::AddJob(number, weight) => create(&job(shop, *number, *weight)),
        What::Move(number, status) => {
            Some((format!("/api/v1/print_jobs/{}/status?status={status}", job_id(shop, *number)), Vec::new()))
        }
        What::ReadPrinter | What::ReadFilament | What::ReadJob(_) => None,
    }
}

/// What a write was answered: a refusal of the state machine is an answer too.
fn answer(done: Result<(), CallError>) -> Result<Said, CallError> {
    match done {
        Ok(()) => Ok(Said::Done),
        Err(error) => said(&error).ok_or(error),
    }
}

async fn look<T: Object>(api: &Client, id: &str, said: impl Fn(T) -> Said) -> Result<Said, CallError> {
    Ok(api.object::<T>(id, false).await?.answer.map_or(Said::Nothing, said))
}

fn printer(shop: &str) -> Printer {
    Printer { id: printer_id(shop), company: "Creality".into(), model: "Ender 3".into() }
}

fn filament(shop: &str, total: u32) -> Filament {
    Filament {
        id: filament_id(shop),
        material: "PLA".into(),
        color: "Blue".into(),
        total_weight_in_grams: total,
        remaining_weight_in_grams: total,
    }
}

fn job(shop: &str, number: u32, weight: u32) -> PrintJob {
    PrintJob {
        id: job_id(shop, number),
        printer_id: printer_id(shop),
        filament_id: filament_id(shop),
        filepath: "prints/sword/hilt.gcode".into(),
        print_weight_in_grams: weight,
        status: JobStatus::Queued,
    }
}

/// What the state machine said when it refused; `None` if it was somebody else who did.
fn said(error: &CallError) -> Option<Said> {
    let CallError::Rejected { problem, .. } = error else { return None };
    let number = |field: &str| problem.extra.get(field)?.as_u64()?.try_into().ok();
    Some(match problem.code.as_str() {
        "known-id" => Said::Known,
        "unknown-printer" => Said::NoPrinter,
        "unknown-filament" => Said::NoFilament,
        "not-enough-filament" => Said::TooHeavy {
            left: number("remaining_weight_in_grams")?,
            reserved: number("reserved_weight_in_grams")?,
        },
        "unknown-object" => Said::Nothing,
        "not-next" => Said::NotNext(problem.extra.get("job_status")?.as_str()?.parse().ok()?),
        _ => return None,
    })
}
