//! Invented campaigns of pull requests, for tests: one that holds, one that breaks a law, one that shows nothing, and
//! the one before them that they are compared with.

use crate::extremes::Outage;
use crate::model::{
    BuildInfo, CodePlace, Expected, FaultCount, OperationCounts, Report, SCHEMA_VERSION, SeedResult,
    SeedVerdict, SimulationReport, SmallestCase, ViolationReport,
};

/// Kinds of faults; each bites in every seed that its place divides.
const KINDS: [&str; 5] = ["bit_rot", "crash", "cut_symmetric", "pause", "power_loss"];

/// Marks, where they stand, and how many seeds there are for one that meets them.
const MARKS: [(&str, &str, u32, u64); 3] = [
    ("driver: a conflicting suffix was cut off", "nodes/replica/src/driver/ready.rs", 200, 6),
    ("driver: a snapshot was installed over a log with entries", "nodes/replica/src/driver/ready.rs", 201, 3),
    ("group: a retry was answered from the dedup table", "nodes/replica/src/driver/group.rs", 181, 4),
];

/// The campaign of the commit that the pull requests begin with.
pub fn before() -> Report {
    campaign("4f0c2d91aa", 600, 0, |_| {})
}

/// Everything holds, and nothing is worth a word.
pub fn good() -> Report {
    campaign("b7e1a90c2d", 1_000, 2, |_| {})
}

/// Writes are lost, and a mark is met no more.
pub fn bad() -> Report {
    campaign("0c93be571f", 600, 30, |result| {
        result.reached.remove(MARKS[1].0);
        if [18, 342].contains(&result.seed) {
            result.verdict = SeedVerdict::Violated;
            result.violations = vec![ViolationReport {
                judge: "durability".to_owned(),
                at_seconds: Some(9.407),
                evidence: format!("{} to series 3 was acknowledged and is gone", 4_700 + result.seed),
                place: Some(CodePlace { file: "sim/check/src/client/durability.rs".to_owned(), line: 1 }),
                window: Vec::new(),
            }];
            result.artifacts = vec![format!("reports/out/failures/seed-{}/case.toml", result.seed)];
        }
        if result.seed == 18 {
            let file = "reports/out/failures/seed-18/smallest.toml";
            result.artifacts.insert(0, file.to_owned());
            result.smallest = Some(SmallestCase {
                decided_by: None,
                faults: vec![KINDS[1].to_owned()],
                faults_before: 14,
                replay: format!("cargo storm replay {file} --commit 0c93be571f --profile release"),
                explain: format!("cargo storm explain {file}"),
            });
        }
    })
}

/// All seeds hold, but one kind of fault never bites, and a new mark is never met.
pub fn vacuous() -> Report {
    let mut report = campaign("e25d08f6b3", 2_400, 6, |result| {
        result.faults.iter_mut().filter(|fault| fault.kind == KINDS[0]).for_each(|fault| fault.bit = 0);
    });
    let mark = "driver: a log was compacted".to_owned();
    let place = CodePlace { file: "nodes/replica/src/driver/ready.rs".to_owned(), line: 209 };
    if let Some(simulation) = &mut report.simulation {
        simulation.expected.states.push(mark.clone());
        simulation.expected.places.insert(mark, place);
    }
    report
}

/// The higher `slow`, the longer seeds and outages take.
fn campaign(commit: &str, seeds: u64, slow: u64, change: impl Fn(&mut SeedResult)) -> Report {
    let place = |file: &str, line| CodePlace { file: file.to_owned(), line };
    let expected = Expected {
        faults: KINDS.map(str::to_owned).to_vec(),
        states: MARKS.map(|(mark, ..)| mark.to_owned()).to_vec(),
        places: MARKS.map(|(mark, file, line, _)| (mark.to_owned(), place(file, line))).into(),
    };
    let results = (0..seeds).map(|seed| {
        let mut result = result(seed, commit, slow);
        change(&mut result);
        result
    });
    let simulation = SimulationReport {
        scenario: "storm".to_owned(),
        profile: "swarm".to_owned(),
        seeds_requested: seeds,
        seeds: results.collect(),
        elapsed_seconds: seeds as f64 / 4.0,
        jobs: 4,
        expected,
        ..SimulationReport::default()
    };
    let build = BuildInfo {
        commit: commit.to_owned(),
        dirty: false,
        profile: "release".to_owned(),
        features: vec!["sim".to_owned()],
        cpus: 4,
        platform: "linux x86_64".to_owned(),
    };
    Report {
        schema_version: SCHEMA_VERSION,
        build,
        started_at: "2025-03-14T09:26:53Z".to_owned(),
        elapsed_seconds: simulation.elapsed_seconds,
        interrupted: false,
        simulation: Some(simulation),
        load: None,
    }
}

fn result(seed: u64, commit: &str, slow: u64) -> SeedResult {
    let fired = KINDS.iter().zip(1_u64..).filter(|(_, place)| seed.is_multiple_of(*place));
    let faults = fired.map(|(kind, _)| FaultCount { kind: (*kind).to_owned(), armed: 1, fired: 1, bit: 1 });
    let met = MARKS.iter().filter(|(.., seeds)| seed.is_multiple_of(*seeds));
    let outage = |twentieths: u64, faults: &[&str]| Outage {
        from_seconds: 5.0,
        to_seconds: 5.0 + (twentieths + slow) as f64 / 20.0,
        faults: faults.iter().map(|kind| (*kind).to_owned()).collect(),
    };
    SeedResult {
        seed,
        simulated_seconds: 50.0,
        wall_seconds: 1.0 + (seed * 37 % 997 + slow) as f64 / 300.0,
        events: 20_000,
        operations: OperationCounts { ok: 900, rejected: 12, unknown: 3 },
        elections: 4,
        outages: [
            ("reads".to_owned(), outage(seed % 53, &["cut_symmetric"])),
            ("writes".to_owned(), outage(seed % 89, &["crash", "pause"])),
        ]
        .into(),
        outage_seconds: [("crash".to_owned(), (seed % 89 + slow) as f64 / 20.0)].into(),
        faults: faults.collect(),
        reached: met.map(|(mark, ..)| ((*mark).to_owned(), 1)).collect(),
        replay: format!("cargo storm replay --seed {seed} --commit {commit} --profile release"),
        ..SeedResult::default()
    }
}
