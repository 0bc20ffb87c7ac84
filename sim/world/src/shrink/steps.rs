//! What may be smaller in a plan, in the order in which it is tried.

use crate::nemesis::{FULL_LOAD_MS, LULL_CALLS};
use crate::plan::model::{Action, Property, Step};
use crate::plan::{Fault, Kind, Knob, Past, Plan, PlanError, WorldKnobs};
use crate::stackless::from_any_stack;
use reports::causes::stands_for;
use serde_json::{Map, Value};

/// A smaller plan.
pub(super) struct Candidate {
    /// Where it is smaller: if it still fails, what comes before need not be tried again.
    pub(super) place: usize,
    pub(super) plan: Plan,
}

/// Gaps and lengths that nobody would shorten by hand.
const SHORT_MS: u64 = 50;

/// Ages that are tried for a system that has grown up.
const SHORT_PASTS_MS: [u64; 2] = [200, 2000];

/// Other seeds that a plan is tried with before what it lacks is taken for needed.
const OTHER_SEEDS: u64 = 4;

/// Numbers of faults that make them weaker when they are smaller.
const STRENGTHS: [&str; 12] = [
    "for_ms",
    "typical_ms",
    "worst_ms",
    "loss_percent",
    "down_ms",
    "min_ms",
    "max_ms",
    "sectors",
    "ms",
    "ppm",
    "times",
    "nth",
];

/// Numbers of faults that make them weaker when they are larger.
const ALLOWANCES: [&str; 3] = ["bytes_per_s", "queue_bytes", "free_bytes"];
/// An allowance that no simulated run uses up.
const AMPLE_BYTES: u64 = 1 << 24;

/// A preemption is narrowed down to one of so many parts of a program's functions.
const FINEST_PART: u64 = 1 << 11;

/// More than a fault has fields.
const MOST_FIELDS: usize = 16;

/// Without so many neighbouring faults.
pub(super) fn without(plan: &Plan, neighbours: usize) -> Vec<Candidate> {
    let places = (0..plan.faults.len()).step_by(neighbours);
    let without = |place: usize| {
        let mut plan = plan.clone();
        let end = plan.faults.len().min(place + neighbours);
        plan.faults.drain(place..end);
        Candidate { place, plan }
    };
    places.map(without).collect()
}

/// The places of its faults, in the order in which they strike. An aimed one may do so long after its time, so that only
/// a run can tell: `met_ns` has its times, if there was one.
pub(super) fn in_time(plan: &Plan, met_ns: &[Option<u64>]) -> Vec<usize> {
    let met = |place: usize| met_ns.get(place).copied().flatten();
    let is_timed = |place: &usize| plan.faults[*place].when().is_none();
    let mut places = Vec::from_iter(0..plan.faults.len());
    places.sort_by_cached_key(|place| {
        // The others keep their order, also those that have had no effect.
        let at_ms = plan.faults[*place].at_ms;
        let so_far = (0..plan.faults.len()).filter(|it| is_timed(it) && plan.faults[*it].at_ms <= at_ms);
        (met(*place).filter(|_| !is_timed(place)).or(so_far.filter_map(met).max()), at_ms)
    });
    places
}

/// With the faults at these places alone.
pub(super) fn only(plan: &Plan, places: &[usize]) -> Plan {
    let kept = plan.faults.iter().enumerate().filter(|(place, _)| places.contains(place));
    Plan { faults: kept.map(|(_, fault)| fault.clone()).collect(), ..plan.clone() }
}

/// Without the faults of this kind, and those that are milder forms of it.
pub(super) fn without_kind(plan: &Plan, kind: &str) -> Plan {
    let mut plan = plan.clone();
    plan.faults.retain(|fault| !stands_for(kind, fault.kind.name()));
    plan
}

/// Without a fault, and with another seed: the same faults in another history.
pub(super) fn without_in_other_histories(plan: &Plan) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for Candidate { place, plan } in without(plan, 1) {
        let with = |seed| Candidate { place, plan: Plan { seed, ..plan.clone() } };
        candidates.extend((0..OTHER_SEEDS).map(with));
    }
    candidates
}

/// With nothing but an aimed fault, in other histories. If it fails only now and then, no other fault can be left out
/// by itself, since each has helped to draw the lucky numbers.
pub(super) fn alone_in_other_histories(plan: &Plan, fault: &Fault) -> Vec<Candidate> {
    let is_crowded = plan.faults.len() > 2 && plan.faults.contains(fault) && fault.when().is_some();
    let seeds = 0..if is_crowded { OTHER_SEEDS * (plan.faults.len() as u64 - 1) } else { 0 };
    let alone = |seed| Plan { seed, faults: vec![fault.clone()], ..plan.clone() };
    seeds.map(|seed| Candidate { place: 0, plan: alone(seed) }).collect()
}

/// With less time before each fault, and after the last one.
pub(super) fn earlier(plan: &Plan) -> Vec<Candidate> {
    let last_ms = plan.faults.iter().map(|fault| fault.at_ms).max().unwrap_or(0);
    let moments = plan.faults.iter().map(|fault| fault.at_ms).chain([plan.duration_ms.max(last_ms)]);
    let mut candidates = Vec::new();
    for (place, moment_ms) in moments.enumerate() {
        let is_before = |at_ms: &u64| *at_ms < moment_ms;
        let before_ms = plan.faults.iter().map(|fault| fault.at_ms).filter(is_before).max().unwrap_or(0);
        // Faults stay out of the past, which is what their runs share.
        let gap_ms = moment_ms.saturating_sub(before_ms.max(plan.past().map_or(0, |past| past.branch_ms)));
        for less_ms in [gap_ms.saturating_sub(SHORT_MS), gap_ms / 2] {
            if gap_ms > SHORT_MS {
                candidates.push(Candidate { place, plan: moved(plan, moment_ms, less_ms) });
            }
        }
    }
    candidates
}

/// With a load that ends when the last fault begins.
pub(super) fn ending_sooner(plan: &Plan) -> Vec<Candidate> {
    let last_ms = plan.faults.iter().map(|fault| fault.at_ms).max();
    let is_timed = plan.faults.iter().all(|fault| fault.when().is_none());
    let sooner = |ms: u64| Candidate { place: 0, plan: Plan { duration_ms: ms.max(1), ..plan.clone() } };
    last_ms.filter(|_| is_timed).map(sooner).into_iter().collect()
}

/// With a system that has served for less time. It stays grown up: one that has just started may fail in the same way for
/// another reason.
pub(super) fn with_a_shorter_past(plan: &Plan) -> Vec<Candidate> {
    let is_own = |past: &Past| plan.faults.iter().any(|fault| fault.at_ms >= past.branch_ms);
    let has_earlier_faults = |past: &Past| plan.calm_ms() < past.branch_ms && is_own(past);
    let Some(past) = plan.past().filter(|past| past.written_back_ms.is_some() && !has_earlier_faults(past))
    else {
        return Vec::new();
    };
    let shorter = SHORT_PASTS_MS.into_iter().filter(|ms| *ms < past.branch_ms);
    let plans = shorter.map(|age_ms| plan.after(Past::grown(past.boot_seed, age_ms)));
    let with_seeds =
        |plan: Plan| [plan.seed, 0].map(|seed| Candidate { place: 0, plan: Plan { seed, ..plan.clone() } });
    plans.flat_map(with_seeds).collect()
}

/// What begins at `from_ms` or later begins earlier, and so does the end.
fn moved(plan: &Plan, from_ms: u64, less_ms: u64) -> Plan {
    let mut plan = plan.clone();
    for fault in plan.faults.iter_mut().filter(|fault| fault.at_ms >= from_ms) {
        fault.at_ms -= less_ms;
    }
    plan.duration_ms = plan.duration_ms.saturating_sub(less_ms).max(1);
    plan
}

/// With fewer machines, clients, operations.
pub(super) fn fewer(plan: &Plan, counts: &[Knob]) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for (place, knob) in counts.iter().enumerate() {
        let Some(count) = plan.knobs.get(knob.name).copied().filter(|count| *count > knob.low) else {
            continue;
        };
        for fewer in [knob.low, knob.low.midpoint(count), count - 1] {
            let mut plan = plan.clone();
            plan.knobs.insert(knob.name.to_owned(), fewer);
            candidates.push(Candidate { place, plan });
        }
    }
    candidates
}

/// With a plain restart in place of a change of version, so that one which stays is needed.
pub(super) fn in_the_same_version(plan: &Plan) -> Vec<Candidate> {
    let restart = |(place, step): (usize, Step)| {
        let nodes = step.action.machines().into_iter().map(str::to_owned).collect();
        let mut plan = plan.clone();
        plan.faults[place] = Step { action: Action::Terminate { nodes }, ..step }.into();
        Candidate { place, plan }
    };
    let steps = plan.steps().into_iter().enumerate();
    steps.filter(|(_, step)| step.kind().has(Property::ChangesVersion)).map(restart).collect()
}

/// With shorter and weaker faults, and such that hit fewer machines.
pub(super) fn weaker(plan: &Plan) -> Vec<Candidate> {
    with_other_fields(plan, smaller)
}

/// With preemptions in half of their functions. Those get all the stalls, so a race in one of them becomes more likely.
pub(super) fn narrower(plan: &Plan) -> Vec<Candidate> {
    with_other_fields(plan, |name, value| {
        let part = value.as_u64().filter(|part| name == "part" && *part < FINEST_PART);
        part.into_iter().flat_map(|part| [2 * part, 2 * part + 1]).map(Value::from).collect()
    })
}

/// With one field of one fault at each of its `other` values.
fn with_other_fields(plan: &Plan, other: impl Fn(&str, &Value) -> Vec<Value>) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for (number, fault) in plan.faults.iter().enumerate() {
        // Such a case outlives a new build of the program.
        candidates.extend(from_any_stack(fault).map(|fault| {
            let mut plan = plan.clone();
            plan.faults[number] = fault;
            Candidate { place: number * MOST_FIELDS, plan }
        }));
        let fields = fields(fault);
        // With fewer machines versions would be mixed, which the system may not promise to survive.
        let may_change = |name: &str| name != "nodes" || fault.kind.kind() != Kind::FullUpgrade;
        for (field, (name, value)) in fields.iter().enumerate().filter(|(_, (name, _))| may_change(name)) {
            let weaker = other(name, value).into_iter().filter_map(|value| {
                let mut fields = fields.clone();
                fields.insert(name.clone(), value);
                of_fields(fields)
            });
            candidates.extend(weaker.map(|fault| {
                let mut plan = plan.clone();
                plan.faults[number] = fault;
                Candidate { place: number * MOST_FIELDS + field, plan }
            }));
        }
    }
    candidates
}

/// A field's weaker values, the weakest ones first.
fn smaller(name: &str, value: &Value) -> Vec<Value> {
    match value {
        // It is a record, and changes no run.
        _ if name == "stalled_in" => Vec::new(),
        Value::Array(all) if all.len() > 1 => {
            let without = |place: usize| all[..place].iter().chain(&all[place + 1..]).cloned().collect();
            (0..all.len()).map(without).map(Value::Array).collect()
        }
        // An earlier occurrence makes a shorter run.
        Value::Object(when) => {
            let nth = when.get("nth").and_then(Value::as_u64).unwrap_or(1);
            let at =
                |earlier: u64| when.clone().into_iter().chain([("nth".to_owned(), earlier.into())]).collect();
            [1, nth / 2].into_iter().filter(|_| nth > 1).map(at).map(Value::Object).collect()
        }
        Value::Number(number) if STRENGTHS.contains(&name) => {
            let number = number.as_i64().unwrap_or(0);
            let is_short = name.ends_with("_ms") && number.unsigned_abs() <= SHORT_MS;
            if is_short { Vec::new() } else { vec![(number / 8).into(), (number / 2).into()] }
        }
        Value::Number(number) if ALLOWANCES.contains(&name) => {
            let scarce = number.as_u64().filter(|bytes| (1..AMPLE_BYTES).contains(bytes));
            scarce.map(|bytes| (bytes * 8).into()).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

/// Knobs that have steps of their own, and the one without which a correct system would fail a long fault.
fn stays(plan: &Plan, name: &str, counts: &[Knob]) -> bool {
    let needs_leeway = |fault: &Fault| fault.for_ms > FULL_LOAD_MS || fault.kind.kind() == Kind::ClockJump;
    name == LULL_CALLS && plan.faults.iter().any(needs_leeway)
        || counts.iter().any(|knob| knob.name == name)
        || Past::KNOBS.contains(&name)
}

/// With nothing that is not as usual, in this history and in others.
pub(super) fn all_as_usual(plan: &Plan, counts: &[Knob]) -> Vec<Candidate> {
    let mut usual = Plan { world: WorldKnobs::default(), ..plan.clone() };
    usual.knobs.retain(|name, _| stays(plan, name, counts));
    if usual == *plan {
        return Vec::new();
    }
    in_any_history(&usual)
}

/// The same plan, with its own seed and with others.
pub(super) fn in_any_history(plan: &Plan) -> Vec<Candidate> {
    let with = |seed| Candidate { place: 0, plan: Plan { seed, ..plan.clone() } };
    std::iter::once(plan.seed).chain(0..OTHER_SEEDS).map(with).collect()
}

/// With fewer things that are not as usual.
pub(super) fn as_usual(plan: &Plan, counts: &[Knob]) -> Vec<Candidate> {
    let (world, usual) = (plan.world, WorldKnobs::default());
    let worlds = [
        usual,
        WorldKnobs { buggify: usual.buggify, ..world },
        WorldKnobs { short_io_percent: usual.short_io_percent, ..world },
        WorldKnobs { latency_us_min: usual.latency_us_min, latency_us_max: usual.latency_us_max, ..world },
        WorldKnobs { disk_us_min: usual.disk_us_min, disk_us_max: usual.disk_us_max, ..world },
        WorldKnobs { priority_changes: usual.priority_changes, ..world },
    ];
    let worlds = worlds.into_iter().map(|world| Plan { world, ..plan.clone() });
    let others: Vec<&String> = plan.knobs.keys().filter(|name| !stays(plan, name, counts)).collect();
    let without = |names: &[&String]| {
        let mut plan = plan.clone();
        plan.knobs.retain(|name, _| !names.contains(&name));
        plan
    };
    let without_all = std::iter::once(without(&others));
    let without_one = others.iter().map(|name| without(&[*name]));
    let plans = worlds.chain(without_all).chain(without_one);
    plans.enumerate().map(|(place, plan)| Candidate { place, plan }).collect()
}

/// The plan without what names machines that are gone; `None` if it still cannot be carried out.
pub(super) fn carried_out(mut plan: Plan, check: &dyn Fn(&Plan) -> Result<(), PlanError>) -> Option<Plan> {
    loop {
        let (number, gone) = match check(&plan) {
            Ok(()) => return Some(plan),
            Err(PlanError::UnknownMachine { number, name, .. }) => (number.checked_sub(1)?, name),
            Err(_) => return None,
        };
        match without_machine(plan.faults.get(number)?, &gone) {
            Some(fault) => plan.faults[number] = fault,
            None => drop(plan.faults.remove(number)),
        }
    }
}

/// The fault without one of its machines; `None` if there is no fault without it.
fn without_machine(fault: &Fault, gone: &str) -> Option<Fault> {
    let mut fields = fields(fault);
    for value in fields.values_mut() {
        match value {
            Value::String(name) if name.as_str() == gone => return None,
            Value::Array(names) => {
                names.retain(|name| name != gone);
                if names.is_empty() {
                    return None;
                }
            }
            _ => {}
        }
    }
    // What is left may be the machine that it watches.
    of_fields(fields).filter(|less| less != fault)
}

/// A fault as the fields that its file has.
fn fields(fault: &Fault) -> Map<String, Value> {
    match serde_json::to_value(fault) {
        Ok(Value::Object(fields)) => fields,
        // Plain data with string keys always has this form.
        _ => Map::new(),
    }
}

fn of_fields(fields: Map<String, Value>) -> Option<Fault> {
    serde_json::from_value(Value::Object(fields)).ok()
}

/// With a trial that leaves out so many neighbouring steps before it. It has to be known before the flow begins.
pub(super) fn with_a_shorter_flow(plan: &Plan, neighbours: usize) -> Vec<Candidate> {
    let all = plan.steps_before_its_trial();
    let without = |place: usize| {
        let mut plan = Plan { duration_ms: 1, ..plan.after(Past::young(plan.start().0)) };
        plan.change_steps(|step| {
            if let Action::FlowTrial { after: Some(after), .. } = &mut step.action {
                after.drain(place..all.len().min(place + neighbours));
            }
            step.at_ms = 0;
        });
        Candidate { place, plan }
    };
    (0..all.len()).step_by(neighbours).map(without).collect()
}
