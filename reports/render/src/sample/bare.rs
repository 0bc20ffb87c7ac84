//! Invented reports with only what every service gives: no elections, replicas, recorded operations or commit.

use super::rng::Rng;
use crate::model::{
    BuildInfo, FaultBand, FaultCount, LoadReport, LoadStep, Report, SCHEMA_VERSION, SeedResult, SeedVerdict,
    SimulationReport, Timeline, ViolationReport,
};
use crate::recording::{Event, MessageKind, MomentKind, Recording, What};

/// The seed of [`scenario`] that [`recording`] belongs to.
pub const FAILING_SEED: u64 = 7;

const MACHINES: [&str; 2] = ["server", "client"];
const END_SECONDS: f64 = 6.0;
/// Kind, start and end of the faults that hit the server.
const FAULTS: [(&str, f64, f64); 2] = [("pause", 1.2, 1.9), ("power_loss", 3.4, 4.3)];

/// Twenty seeds of a counter, two of which lose an update.
pub fn scenario() -> Report {
    let simulation = SimulationReport {
        scenario: "counter".to_owned(),
        seeds_requested: 20,
        seeds: (0..20).map(seed).collect(),
        elapsed_seconds: 0.4,
        jobs: 2,
        ..SimulationReport::default()
    };
    Report { simulation: Some(simulation), ..report("debug", 0.4) }
}

/// One passing step against a URL.
pub fn load() -> Report {
    let full = super::load::run();
    let step = LoadStep {
        errors: Vec::new(),
        cluster_cpus: None,
        ok: full.steps[0].offered,
        ..full.steps[0].clone()
    };
    let mut seconds = full.seconds[..30].to_vec();
    seconds.iter_mut().for_each(|second| (second.ok, second.failed) = (second.offered, 0));
    let load = LoadReport {
        target: "http://127.0.0.1:8080/orders".to_owned(),
        target_rps: step.target_rps,
        steps: vec![step],
        seconds,
        elapsed_seconds: 30.2,
        ..LoadReport::default()
    };
    Report { load: Some(load), ..report("release", 30.2) }
}

/// The events of [`FAILING_SEED`]: requests, responses and writes between the faults.
pub fn recording() -> Recording {
    let ns = |seconds: f64| (seconds * 1e9) as u64;
    let moment = |at: f64, kind, text: &str| Event {
        at_ns: ns(at),
        machine: 0,
        what: What::Moment { kind, text: text.to_owned() },
    };
    let message = |at: f64, machine: usize, arrives: bool| {
        let arrives_ns = arrives.then(|| ns(at + 0.02));
        let what = What::Message { kind: MessageKind::Data, to: 1 - machine, arrives_ns, bytes: 96 };
        Event { at_ns: ns(at), machine, what }
    };
    let mut events =
        vec![moment(3.4, MomentKind::Process, "power loss"), moment(4.3, MomentKind::Process, "start")];
    for at in (1..30).map(|request| f64::from(request) * 0.2 + 0.03) {
        let is_up = FAULTS.iter().all(|(_, from, to)| !(*from..*to).contains(&at));
        events.push(message(at, 1, is_up));
        if is_up {
            events.extend([moment(at + 0.03, MomentKind::Write, "/data/count"), message(at + 0.04, 0, true)]);
        }
    }
    events.sort_by_key(|event| event.at_ns);
    Recording { machines: MACHINES.map(str::to_owned).to_vec(), events, turning_points: Vec::new() }
}

fn report(profile: &str, elapsed_seconds: f64) -> Report {
    let build = BuildInfo {
        commit: "unknown".to_owned(),
        profile: profile.to_owned(),
        cpus: 2,
        platform: "linux x86_64".to_owned(),
        ..BuildInfo::default()
    };
    let started_at = "2025-03-14T09:26:53Z".to_owned();
    Report { schema_version: SCHEMA_VERSION, build, started_at, elapsed_seconds, ..Report::default() }
}

fn seed(seed: u64) -> SeedResult {
    let mut rng = Rng::new(seed);
    let faults = FAULTS.map(|(kind, ..)| FaultCount {
        kind: kind.to_owned(),
        armed: 1,
        fired: 1,
        bit: u64::from(seed % 2 == 1),
    });
    let passed = SeedResult {
        seed,
        simulated_seconds: END_SECONDS,
        wall_seconds: rng.between(0.02, 0.06),
        event_hash: format!("{:016x}", rng.next()),
        events: 900 + rng.below(200),
        faults: faults.to_vec(),
        replay: format!("SEEDSTORM_SEED={seed} cargo test counter"),
        ..SeedResult::default()
    };
    if [FAILING_SEED, 13].contains(&seed) { failed(passed) } else { passed }
}

fn failed(result: SeedResult) -> SeedResult {
    let violation = ViolationReport {
        judge: "invariant".to_owned(),
        evidence: "21 increments were acknowledged, but the counter is 8".to_owned(),
        ..ViolationReport::default()
    };
    let nodes = vec![MACHINES[0].to_owned()];
    let faults = FAULTS.map(|(kind, from_seconds, to_seconds)| FaultBand {
        kind: kind.to_owned(),
        nodes: nodes.clone(),
        from_seconds,
        to_seconds,
    });
    SeedResult {
        verdict: SeedVerdict::Violated,
        violations: vec![violation],
        artifacts: vec![format!("out/failures/seed-{}/timeline.html", result.seed)],
        timeline: Some(Timeline {
            end_seconds: END_SECONDS,
            nodes,
            faults: faults.to_vec(),
            ..Timeline::default()
        }),
        ..result
    }
}
