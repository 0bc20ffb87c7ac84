//! A run as data: knobs and timed faults, TOML both ways.
//!
//! A plan replays without its seed's draws, so it can be read, edited and kept. The seed still decides
//! everything else (latencies, scheduling, workload).

mod calendar;
mod compat;
mod error;
mod fault;
mod group;
mod knobs;
#[doc(hidden)]
pub mod model;
mod past;
#[doc(hidden)]
pub mod shortcuts;
mod table;
mod trial;
mod when;
#[cfg(feature = "sim")]
mod world;

pub use calendar::{Edge, START_DATE, Zone, date_in_digits};
pub use compat::aims::{CRASH_POINT, NEW_POINT, POINT, THERE, is_aimed};
pub use error::{Key, PlanError};
pub use fault::{
    Blocked, Family, FaultKind, Folder, Hostility, Kind, KindInfo, LaterKind, Lie, Limited, Order, Shape,
};
pub use group::Group;
pub use knobs::{Knob, SPIN, Values};
pub use past::Past;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
pub use trial::TrialKind;
pub use when::{Cue, When};

/// Longest run that a plan may ask for.
const MAX_DURATION_MS: u64 = 24 * 3_600_000;

/// A selector that fits no machine: a fault that names it, and nobody else, does nothing.
pub const NOBODY: &str = "@nobody";

/// A selector for one side of a fault of links: every client, also one that starts while the fault lasts.
pub const CLIENTS: &str = "@clients";

/// A run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The scenario's name.
    pub scenario: String,
    /// Decides what the plan leaves open: latencies, scheduling, the workload.
    pub seed: u64,
    /// Length of the load under faults.
    pub duration_ms: u64,
    /// The network and the disks. What is as usual need not be said.
    #[serde(default, skip_serializing_if = "WorldKnobs::is_usual")]
    pub world: WorldKnobs,
    /// The scenario's own numbers, by name.
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    pub knobs: Values,
    /// What goes wrong, and when.
    #[serde(default, rename = "fault", skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
}

/// The world on a day without faults, and what the code itself does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WorldKnobs {
    /// Least one-way latency.
    pub latency_us_min: u64,
    /// Largest one-way latency.
    pub latency_us_max: u64,
    /// Least duration of blocking disk work.
    pub disk_us_min: u64,
    /// Largest duration of blocking disk work.
    pub disk_us_max: u64,
    /// How many of a hundred reads and writes on connections move fewer bytes than they could.
    pub short_io_percent: u64,
    /// `buggify!` sites fire.
    pub buggify: bool,
    /// The tasks of each process run by random priorities, which change this many times (PCT). Without it, any task that
    /// is ready may be next.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority_changes: Option<u32>,
}

impl Default for WorldKnobs {
    fn default() -> Self {
        WorldKnobs {
            latency_us_min: 200,
            latency_us_max: 2000,
            disk_us_min: 100,
            disk_us_max: 800,
            short_io_percent: 0,
            buggify: false,
            priority_changes: None,
        }
    }
}

/// A fault with its time. It ends by itself after `for_ms`. It may also [wait for a moment](Fault::aimed).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "compat::aims::Written", into = "compat::aims::Written")]
pub struct Fault {
    /// When it starts, from the start of the load.
    pub at_ms: u64,
    /// Length: how long a cut or a pause lasts, when a dead machine starts again.
    pub for_ms: u64,
    /// What goes wrong, and where.
    pub kind: FaultKind,
}

/// The names of the fields that a text gives its faults.
#[derive(Deserialize)]
struct Written<T = BTreeMap<String, IgnoredAny>> {
    #[serde(default = "Vec::new")]
    fault: Vec<T>,
}

impl Plan {
    /// The plan in a TOML text.
    ///
    /// # Errors
    /// [`PlanError::Syntax`], or [`PlanError::UnknownField`].
    ///
    /// ```
    /// use seedstorm_plan::Plan;
    /// let text = r#"
    ///     scenario = "storm"
    ///     seed = 17
    ///     duration_ms = 8000
    ///     [world]
    ///     [[fault]]
    ///     at_ms = 1000
    ///     for_ms = 500
    ///     kind = "isolate"
    ///     node = "@leader:1"
    /// "#;
    /// let plan = Plan::from_toml(text)?;
    /// assert_eq!(plan.faults[0].kind.name(), "isolate");
    /// let wrong = Plan::from_toml(&text.replace("isolate", "insulate")).unwrap_err();
    /// assert!(wrong.to_string().contains("unknown variant `insulate`"));
    /// # Ok::<(), seedstorm_plan::PlanError>(())
    /// ```
    pub fn from_toml(text: &str) -> Result<Self, PlanError> {
        let plan: Plan = toml::from_str(text).map_err(|error| syntax(&error, text))?;
        refuse_unknown_fields(&plan.faults, text)?;
        Ok(plan)
    }

    /// As a TOML text.
    pub fn to_toml(&self) -> String {
        // Plain data with string keys always has a TOML form.
        toml::to_string(self).unwrap_or_default()
    }

    /// Refuses knobs that the scenario does not have, or that are out of their ranges; see [`crate::knobs!`].
    ///
    /// # Errors
    /// [`PlanError`], the first found.
    pub fn check_knobs(&self, knobs: &[Knob]) -> Result<(), PlanError> {
        let names: Vec<&str> = knobs.iter().map(|knob| knob.name).collect();
        if let Some(name) = self
            .knobs
            .keys()
            .find(|name| *name != START_DATE && !name.starts_with(SPIN) && !names.contains(&name.as_str()))
        {
            let known = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
            return Err(PlanError::UnknownKnob { name: name.clone(), known });
        }
        self.check_start_date()?;
        knobs.iter().try_for_each(|knob| knob.check(&self.knobs))
    }

    /// Refuses what cannot be carried out. `machines` are those of the cluster and of its clients, and the selectors
    /// that the scenario resolves.
    ///
    /// # Errors
    /// [`PlanError`], the first found.
    pub fn check(&self, machines: &[String]) -> Result<(), PlanError> {
        range(Key::plain("duration_ms"), self.duration_ms, 1, MAX_DURATION_MS)?;
        self.world.check()?;
        (1..)
            .zip(&self.faults)
            .try_for_each(|(number, fault)| fault.check(number, self.duration_ms, machines))
    }
}

impl WorldKnobs {
    fn is_usual(&self) -> bool {
        *self == WorldKnobs::default()
    }

    fn check(&self) -> Result<(), PlanError> {
        let most = |name: &str, found, low: u64| range(Key::plain(name), found, low.max(1), 10_000_000);
        most("world.latency_us_max", self.latency_us_max, self.latency_us_min)?;
        most("world.disk_us_max", self.disk_us_max, self.disk_us_min)?;
        range(Key::plain("world.priority_changes"), self.priority_changes.map_or(0, u64::from), 0, 100)?;
        range(Key::plain("world.short_io_percent"), self.short_io_percent, 0, 100)
    }
}

impl Fault {
    /// The `[[fault]]` tables of a plan, whatever else its text says: real processes have no use for the rest.
    ///
    /// # Errors
    /// As [`Plan::from_toml`].
    pub fn all_in_toml(text: &str) -> Result<Vec<Fault>, PlanError> {
        #[derive(Deserialize)]
        struct Faults {
            #[serde(default)]
            fault: Vec<Fault>,
        }
        let file: Faults = toml::from_str(text).map_err(|error| syntax(&error, text))?;
        refuse_unknown_fields(&file.fault, text)?;
        Ok(file.fault)
    }

    fn check(&self, number: usize, duration_ms: u64, machines: &[String]) -> Result<(), PlanError> {
        range(Key::of_fault(number, "at_ms"), self.at_ms, 0, duration_ms)?;
        range(Key::of_fault(number, "for_ms"), self.for_ms, 1, MAX_DURATION_MS)?;
        for limited in self.kind.numbers() {
            range(Key::of_fault(number, limited.field), limited.value, limited.low, limited.high)?;
        }
        let (when, plain) = (self.when(), self.unaimed());
        let names = plain.kind.machines();
        if names.is_empty() {
            return Err(PlanError::NoMachine { key: Key::of_fault(number, "kind") });
        }
        let known: BTreeSet<&str> = machines.iter().map(String::as_str).collect();
        let is_selector = |name: &str| {
            name == NOBODY || name == THERE && when.is_some() || name == CLIENTS && self.kind.has_sides()
        };
        let watched = when.as_ref().and_then(|when| when.on.as_deref());
        match names.into_iter().chain(watched).find(|name| !known.contains(name) && !is_selector(name)) {
            None => Ok(()),
            Some(name) => {
                Err(PlanError::UnknownMachine { number, name: name.into(), known: machines.join(", ") })
            }
        }
    }
}

/// Why `text` did not parse. serde reports a fault's misspelt field only as the one that is missing.
fn syntax(error: &toml::de::Error, text: &str) -> PlanError {
    let misspelt = |(number, fault): (usize, toml::Table)| {
        let kind = Kind::named(fault.get("kind")?.as_str()?)?.info();
        let mut allowed = [&["at_ms", "for_ms", "kind", "when"], kind.fields].concat();
        allowed.sort_unstable();
        let unknown = fault.keys().find(|field| !allowed.contains(&field.as_str()))?;
        Some(PlanError::UnknownField {
            key: Key::of_fault(number, unknown),
            kind: kind.name,
            allowed: allowed.join(", "),
        })
    };
    let faults =
        toml::from_str::<Written<toml::Table>>(text).map(|written| written.fault).unwrap_or_default();
    let found = error.message().contains("missing field").then(|| (1..).zip(faults).find_map(misspelt));
    found.flatten().unwrap_or_else(|| PlanError::Syntax(error.to_string()))
}

/// serde cannot see unknown fields beside a flattened kind: what does not come back is unknown.
fn refuse_unknown_fields(faults: &[Fault], text: &str) -> Result<(), PlanError> {
    let written: Written = toml::from_str(text).map_err(|error| PlanError::Syntax(error.to_string()))?;
    for ((number, fault), written) in (1..).zip(faults).zip(&written.fault) {
        // Plain data with string keys always has a JSON form; a table of TOML holds no number above 2^63.
        let known = serde_json::to_value(fault).unwrap_or_default();
        let fields = known.as_object().into_iter().flatten().map(|(field, _)| field.as_str());
        let mut allowed: Vec<&str> = fields.filter(|field| *field != "when").chain(["when"]).collect();
        if let Some(unknown) = written.keys().find(|field| !allowed.contains(&field.as_str())) {
            allowed.sort_unstable();
            return Err(PlanError::UnknownField {
                key: Key::of_fault(number, unknown),
                kind: fault.kind.name(),
                allowed: allowed.join(", "),
            });
        }
    }
    Ok(())
}

fn range(key: Key, found: u64, low: u64, high: u64) -> Result<(), PlanError> {
    if (low..=high).contains(&found) {
        return Ok(());
    }
    Err(PlanError::Range { key, found, allowed: format!("{low} to {high}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    const KNOBS: [Knob; 1] = [Knob { name: "clients", low: 1, high: 5, about: "" }];

    fn plan() -> Plan {
        Plan {
            scenario: "cluster".into(),
            seed: 3,
            duration_ms: 1000,
            world: WorldKnobs::default(),
            knobs: BTreeMap::from([("clients".into(), 3)]),
            faults: vec![
                Fault {
                    at_ms: 10,
                    for_ms: 20,
                    kind: FaultKind::CutOneWay { from: vec!["a".into()], to: vec!["b".into()] },
                },
                Fault { at_ms: 5, for_ms: 1, kind: FaultKind::Isolate { node: "@leader:1".into() } },
            ],
        }
    }

    #[test]
    fn toml_both_ways() {
        assert_eq!(Plan::from_toml(&plan().to_toml()), Ok(plan()));
    }

    #[test]
    fn numbers_of_any_size_come_back() {
        let mut plan = plan();
        (plan.seed, plan.faults[0].at_ms) = (u64::MAX, u64::MAX);
        assert_eq!(Plan::from_toml(&plan.to_toml()), Ok(plan));
    }

    #[test]
    fn mistakes_are_named() {
        let machines = ["a", "b", "@leader:1"].map(str::to_owned);
        assert_eq!(plan().check(&machines), Ok(()));
        assert!(matches!(plan().check(&machines[..1]), Err(PlanError::UnknownMachine { number: 1, .. })));
        assert!(matches!(plan().check(&machines[..2]), Err(PlanError::UnknownMachine { number: 2, .. })));
        assert!(matches!(plan().check_knobs(&[]), Err(PlanError::UnknownKnob { .. })));
        let mut crowded = plan();
        crowded.knobs.insert("clients".into(), 6);
        let error = crowded.check_knobs(&KNOBS).unwrap_err().to_string();
        assert_eq!(error, "knobs.clients is 6; expected 1 to 5");
        let mut late = plan();
        late.faults[1].at_ms = 2000;
        let error = late.check(&machines).unwrap_err().to_string();
        assert_eq!(error, "at_ms of fault 2 is 2000; expected 0 to 1000");
        let text = plan().to_toml().replace("cut_one_way", "cut_two_ways");
        let Err(PlanError::Syntax(error)) = Plan::from_toml(&text) else { panic!("accepted") };
        assert!(error.contains("cut_one_way") && error.contains("line"), "{error}");
        let text = plan().to_toml().replace("node = ", "knot = 1\nnode = ");
        let error = Plan::from_toml(&text).unwrap_err().in_file("case.toml", &text);
        let line = 1 + text.lines().position(|line| line.starts_with("knot")).unwrap();
        let known =
            "knot of fault 2 is not known to isolate; expected one of at_ms, for_ms, kind, node, when";
        assert_eq!(error, format!("case.toml:{line}: {known}"));
    }

    #[test]
    fn mistakes_are_found_in_the_file() {
        let line = |change: fn(&mut Plan), beginning: &str| {
            let mut wrong = plan();
            change(&mut wrong);
            let text = wrong.to_toml();
            let error =
                wrong.check_knobs(&KNOBS).and_then(|()| wrong.check(&["a".into(), "b".into()])).unwrap_err();
            let line = 1 + text.lines().position(|line| line.starts_with(beginning)).unwrap();
            assert!(
                error.in_file("x.toml", &text).starts_with(&format!("x.toml:{line}: ")),
                "{error}\n{text}"
            );
        };
        line(|plan| plan.duration_ms = 0, "duration_ms");
        line(|plan| plan.world.disk_us_max = 0, "disk_us_max");
        line(|plan| plan.faults[0].for_ms = 0, "for_ms");
        line(|plan| plan.knobs = BTreeMap::from([("wrokers".into(), 1)]), "wrokers");
        line(|plan| plan.faults[1].kind = FaultKind::Isolate { node: "z".into() }, "kind = \"isolate\"");
        line(|plan| plan.faults[1].kind = FaultKind::ClockDrift { node: "a".into(), ppm: -600_000 }, "ppm");
    }
}
