//! The assertions of programs that use an Antithesis SDK.
//!
//! Outside Antithesis, an SDK writes JSON lines to the file that `ANTITHESIS_SDK_LOCAL_OUTPUT` names. What must hold
//! always is checked in each run; what must happen sometimes, over the whole campaign.

use super::context::{Context, Tally};
use super::machines::deaths_and_time;
use crate::driver::{Found, Halt, Notes, Origin};
use crate::system::{Question, System};
use reports::record::Excuse;
use rt::sim::World;
use seedstorm::guest::{has_met_a_disk_error, inspect};
use seedstorm::scenario::location;
use serde::Deserialize;
use serde_json::Value;

/// Assertions that are followed. A program that makes up their names has no end of them.
const MOST_ASSERTIONS: usize = 10_000;

#[derive(Deserialize)]
struct Assertion {
    assert_type: Kind,
    /// False if it is only declared.
    hit: bool,
    #[serde(default)]
    must_hit: bool,
    #[serde(default)]
    condition: bool,
    message: String,
    #[serde(default)]
    location: Value,
    #[serde(default)]
    details: Value,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Always,
    Sometimes,
    Reachability,
}

impl Assertion {
    /// Programs mark the handling of disk errors as unreachable where their own tests inject none.
    fn reports_a_disk_error(&self) -> bool {
        let has_met_one =
            |world: &World| world.current_machine().is_ok_and(|it| has_met_a_disk_error(world, it));
        let is_unreachable = matches!(self.assert_type, Kind::Reachability) && !self.must_hit;
        is_unreachable && rt::sim::with_current(has_met_one).unwrap_or(false)
    }

    fn excuse(&self, system: &System) -> Option<Excuse> {
        let is_ignored = system.ignored_assertions.iter().any(|part| self.message.contains(part));
        let is_expected =
            || (system.faults.is_plain && self.reports_a_disk_error()).then_some(Excuse::FailedCall);
        is_ignored.then_some(Excuse::Ignored).or_else(is_expected)
    }

    fn note(&self, tally: &mut Tally, notes: &mut Notes, system: &System, life: (&str, u32), at_ns: u64) {
        let (secrets, machine) = (notes.outputs.secrets(system), life.0);
        let (word, is_reached, is_broken) = match self.assert_type {
            Kind::Always => ("always", true, !self.condition),
            Kind::Sometimes => ("sometimes", self.condition, false),
            Kind::Reachability if self.must_hit => ("reachable", true, false),
            Kind::Reachability => ("unreachable", true, true),
        };
        let name = format!("{word}: {:.200}", secrets.hide(&self.message)).replace(char::is_control, " ");
        let excuse = self.excuse(system);
        let has_room = tally.points.len() < MOST_ASSERTIONS || tally.points.contains_key(&name);
        if (self.must_hit || self.hit && !is_broken) && has_room && excuse.is_none() {
            *tally.points.entry(name.clone()).or_default() += u64::from(self.hit && is_reached);
        }
        let details = (self.hit && is_broken).then(|| secrets.hide(&self.details.to_string()));
        notes
            .record
            .omissions
            .extend((!has_room).then(|| format!("only {MOST_ASSERTIONS} assertions are followed")));
        if self.hit && excuse.is_none() {
            notes.has_checked = true;
            notes.count("assertions", 1, 0);
        }
        let Some(details) = details else { return };
        let place = self.location["file"]
            .as_str()
            .map(|file| format!("{}:{}", file.escape_debug(), self.location["begin_line"]));
        let at = place.as_ref().map(|place| format!(" at {place}")).unwrap_or_default();
        let found = Found {
            place: place.as_deref().and_then(location::of_line),
            machine: system.machines.iter().position(|it| it.name == machine),
            origin: Origin::Assertion,
            ..Found::new(
                &name,
                at_ns,
                format!("the assertion{at} failed on {machine}. Details: {details:.1000}"),
            )
        };
        let found = notes.weigh(system, found, |_| life.1);
        // A failure that is known must not stand for a later one that is not.
        let is_new =
            notes.pending.iter().all(|it| (&it.signature, &it.known) != (&found.signature, &found.known));
        match excuse {
            _ if notes.pending.len() + notes.record.findings.len() >= MOST_ASSERTIONS
                && !notes.pending.is_empty() => {}
            Some(excuse) => notes.excuse(found, excuse),
            None => notes.pending.extend(is_new.then_some(found)),
        }
    }
}

impl Context {
    pub(super) fn read_assertions(&self) {
        let (system, shared) = (self.system.clone(), self.shared.clone());
        inspect::on_record(move |line| {
            let here = rt::sim::with_current(|world| {
                Some((world.host(world.current_machine().ok()?).0, world.now_ns()))
            });
            let ((machine, at_ns), notes) = (here.flatten().unwrap_or_default(), &mut *shared.notes.lock());
            let record: Value = serde_json::from_slice(line).unwrap_or_default();
            match Assertion::deserialize(&record["antithesis_assert"]) {
                Ok(assertion) => {
                    let life = (&*machine, deaths_and_time(&machine).0);
                    assertion.note(&mut shared.tally.lock(), notes, &system, life, at_ns);
                }
                Err(error) if String::from_utf8_lossy(line).contains("antithesis_assert") => {
                    let reason = format!("{machine} wrote an assertion that cannot be read: {error}");
                    notes.halt(Halt::Inconclusive(reason));
                }
                Err(_) => {}
            }
            let index = system.machines.iter().position(|it| it.name == machine);
            let probe = index.and_then(|index| system.machines[index].ready.as_ref());
            if record["antithesis_setup"]["status"] == "complete"
                && probe.is_some_and(|it| matches!(it.question, Question::SetupComplete))
            {
                notes.announced.extend(index.zip(Some(deaths_and_time(&machine).0)));
            }
        });
    }
}
