//! The keys of `report.json` that the frozen model has no fields for: the verdict, causes, warnings, records and stories.
//!
//! Only records are read back. The others follow from them.

use crate::causes::{Cause, causes};
use crate::marks::Topic;
use crate::model::{Report, SeedResult};
use crate::record::{CampaignRecord, RunRecord, Warning};
use crate::verdict::Verdict;
use crate::warnings::Seen;
use serde::Deserialize;
use serde_json::{Value, json};

/// Adds them to `all`, which is the JSON of the model.
pub(super) fn write(report: &Report, all: &mut Value) {
    let verdict = Verdict::of(report);
    all["verdict"] = json!({ "result": verdict.overall().label(), "exit_code": verdict.exit_code() });
    let of_load = report.load.iter().map(|load| load.judged.warnings());
    of_load.filter(|it| !it.is_empty()).for_each(|warnings| all["load"]["warnings"] = json!(warnings));
    let Some(simulation) = &report.simulation else { return };
    let (own, record) = (&mut all["simulation"], simulation.record());
    own["causes"] = causes(simulation).iter().filter_map(cause).collect();
    let later = crate::overview::overshadowed(simulation).into_iter();
    own["also_found"] =
        later.map(|(signature, seed)| json!({ "signature": signature, "seed": seed.seed })).collect();
    own["warnings"] = simulation.warnings().iter().map(warning).collect();
    own["gaps"] = simulation.expected.gaps().collect();
    own["notes"] = simulation.remarks().into_iter().map(|remark| remark.text).collect();
    own["expected"]["states"] =
        simulation.expected.states.iter().filter(|it| !is_carrier(it)).cloned().collect();
    own["record"] = json!(record);
    for (index, run) in simulation.seeds.iter().enumerate() {
        write_run(run, &mut own["seeds"][index]);
    }
    for (index, case) in record.cases.iter().enumerate() {
        case.result.iter().for_each(|run| write_run(run, &mut own["record"]["cases"][index]["result"]));
    }
}

fn is_carrier(key: &str) -> bool {
    Topic::OF_A_RECORD.iter().any(|topic| topic.value(key).is_some())
}

fn write_run(run: &SeedResult, own: &mut Value) {
    own["reached"].as_object_mut().into_iter().for_each(|all| all.retain(|key, _| !is_carrier(key)));
    if run.marks(Topic::Record).next().is_some() {
        own["record"] = json!(run.record());
    }
    run.age().into_iter().for_each(|age| own["age"] = age.word().into());
    run.story().into_iter().for_each(|story| own["story"] = json!(story));
}

fn cause(cause: &Cause<'_>) -> Option<Value> {
    let shown = cause.shown;
    Some(json!({
        "signature": cause.signature()?,
        "title": cause.title(),
        "damage": shown.damage(),
        "seeds": cause.seeds(),
        "evidence": shown.violations.first().map(|first| &first.evidence),
        "needs": cause.needs().map(|needs| needs.word()),
        "origin": shown.record().origin,
        "story": cause.story(),
        "case": shown.artifacts.iter().find(|path| path.ends_with(".toml")),
        "replay": shown.smallest.as_ref().map_or(&shown.replay, |case| &case.replay),
        "known_entry": cause.entry(),
    }))
}

fn warning(Seen { warning, runs, seed }: &Seen<'_>) -> Value {
    let Warning { signature, text } = warning;
    let (number, replay) = seed.map(|seed| (seed.seed, &seed.replay)).unzip();
    json!({ "signature": signature, "text": text, "runs": runs, "seed": number, "replay": replay })
}

#[derive(Deserialize)]
struct Whole {
    simulation: Option<Simulation>,
}

#[derive(Deserialize)]
struct Simulation {
    seeds: Vec<Run>,
    record: Option<Value>,
}

#[derive(Deserialize)]
struct Run {
    record: Option<RunRecord>,
}

impl Run {
    /// The keys of earlier releases keep the last word, since a program may have changed them.
    fn restore(self, result: &mut SeedResult) {
        let Some(record) = self.record else { return };
        let frozen = (result.verdict, result.violations.clone(), result.harness_fault.clone());
        result.set_record(record);
        (result.verdict, result.violations, result.harness_fault) = frozen;
    }
}

/// Gives `report`, which was read from `bytes`, its records.
pub(super) fn read(bytes: &[u8], report: &mut Report) -> serde_json::Result<()> {
    let both = serde_json::from_slice::<Whole>(bytes)?.simulation.zip(report.simulation.as_mut());
    let Some((Simulation { seeds, record: Some(json) }, simulation)) = both else { return Ok(()) };
    seeds.into_iter().zip(&mut simulation.seeds).for_each(|(run, result)| run.restore(result));
    let mut record = CampaignRecord::deserialize(&json)?;
    for (index, case) in record.cases.iter_mut().enumerate() {
        if let Some(result) = &mut case.result {
            Run::deserialize(&json["cases"][index]["result"])?.restore(result);
        }
    }
    simulation.amend(|own| *own = record);
    Ok(())
}
