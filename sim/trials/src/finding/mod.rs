//! An alarm in words.
//!
//! | module | what it holds |
//! |---|---|
//! | `weight` | what matters most in the damage, how bad that is, and the usual fix |
//! | `headline` | the damage in one sentence |
//! | `rows`, `course` | the rows that differ; the statements, and the story |
//! | `files` | damage to plain files |
//! | `service` | an application that serves worse, or no longer |
//! | `sources` | the lines of the application that send the deciding statements |

mod course;
mod files;
mod headline;
mod rows;
mod service;
mod sources;
mod weight;

use crate::judge::{Alarm, Flaw, NEVER_FINISHED};
use crate::kinds::checker;
use crate::observation::Observation;
use crate::scene::Request;
use crate::setting::Setting;
use crate::state::{CALLS, Change, Location, Source, column_name};
use reports::record::{Damage, Difference};
use reports::story::Line;
use seedstorm_plan::TrialKind;
use seedstorm_protocols::trace::{Event, Peer};
use std::collections::{BTreeMap, BTreeSet};

const WIDTH: usize = 92;
/// The most names in an entry of `ignore` that a finding offers. A column that more reads show is hardly a side issue.
const MOST_IGNORED: usize = 4;
const ACCEPTED_TWICE: &str = "succeeds and takes effect, although one after the other the second is refused";
const PAST_THE_CHECK: &str =
    "succeeds for both users, although the second is refused on the way if it comes later";
const UNSYNCED_COMMIT: &str =
    "is undone, since SQLite does not sync the removal of its journal. `PRAGMA synchronous = EXTRA` keeps it";
const QUEUE_GAP: &str = "is acknowledged, and its job is lost, since the worker takes a job off its queue before it notes \
    that. A queue that does both at once has no such gap";

/// What a trial has found. It has no secrets.
pub struct Finding {
    /// What the report calls it.
    pub checker: &'static str,
    /// It is a failure, and not only a warning.
    pub fails: bool,
    /// Its injection point, as a case names it.
    pub at: String,
    /// One bit for each kind of harm, the worst the highest: something stuck or promised, and rows that are lost,
    /// changed or added.
    pub harm: u8,
    /// The [noise](crate::Trial::noise) that would explain what the reads show. Empty if none would.
    pub noise: Vec<(String, bool)>,
    /// When it was seen.
    pub at_ns: u64,
    /// The kind of trial, the step, and what is wrong with that. It is all that a warning says.
    pub sentence: String,
    /// That of a failure.
    pub damage: Option<Damage>,
    /// The request of its signature. One defect fails many trials, and should be one cause.
    pub request: Option<String>,
    /// The error of its signature.
    pub error: Option<String>,
    /// What has led to a failure.
    pub story: Vec<Line>,
}

/// What it takes to put the alarms of one trial into words.
pub(crate) struct Wording<'a> {
    pub(crate) setting: &'a Setting,
    pub(crate) kind: TrialKind,
    pub(crate) hide: &'a dyn Fn(&str) -> String,
    /// See [`crate::Lab::with_plain_paths`].
    pub(crate) plain_paths: &'a dyn Fn(&str) -> String,
}

fn clip(text: &str, width: usize) -> String {
    let text = text.replace(char::is_control, " ");
    if text.chars().count() > width { text.chars().take(width - 1).chain(['…']).collect() } else { text }
}

/// A shape or a name without the mark that stands for values: `cart:*` for a key, and `…` in a statement. The
/// elements of a page, which are compared as a list, go by their tag.
pub fn unmasked(text: &str) -> String {
    let mut before = ' ';
    let plain = |letter: char| {
        let is_in_a_name = before.is_alphanumeric() || ":/_-.|{#".contains(before);
        before = letter;
        if letter != '?' {
            letter
        } else if is_in_a_name {
            '*'
        } else {
            '…'
        }
    };
    text.replace(">[]", ">").chars().map(plain).collect()
}

/// Each as `db: orders total`, also if the change is in a document that it holds. None if a whole row differs.
fn updated_columns(change: &Change) -> Vec<String> {
    let Location { table, list } = &change.location;
    let paths = match change.location.is_a_list() {
        true => vec![list.as_str()],
        false => change.columns().into_iter().map(String::as_str).collect(),
    };
    let column = |path: &str| format!("{table} {}", path.split(['.', '[']).next().unwrap_or(path));
    paths.into_iter().map(column).collect()
}

/// The entry of `ignore` for damage that is in one stored column, and in one column of each read that shows it. No
/// experiment tells a count of attempts from money.
fn offer_to_ignore(changes: &[&Change]) -> Option<String> {
    let mut columns = BTreeMap::new();
    for change in changes {
        let column = change.columns().pop_first().filter(|_| change.columns().len() == 1)?;
        (*columns.entry(&change.location).or_insert(column) == column && !column.starts_with('('))
            .then_some(())?;
    }
    let stored = columns.keys().filter(|location| location.source() == Source::Store).count();
    let names = columns.iter().map(|(location, column)| {
        serde_json::Value::from(column_name(location, column).replace('?', "*")).to_string()
    });
    // A text of a page is named by its tag, so its name would cover much else.
    let is_in_a_page = names.clone().any(|name| name.contains('<'));
    (stored == 1 && columns.len() <= MOST_IGNORED && !is_in_a_page).then(|| {
        format!(
            "If that column may rightly differ, give the workload: ignore = [{}]",
            Vec::from_iter(names).join(", ")
        )
    })
}

impl Finding {
    /// All of it, as the evidence of a violation or a warning.
    pub fn text(&self) -> String {
        self.damage.as_ref().map_or_else(|| self.sentence.clone(), Damage::to_string)
    }
}

impl Alarm {
    fn harm(&self) -> u8 {
        let of = |change: &Change| match (&change.got, &change.wanted) {
            _ if change.source() == Source::Promise => 8,
            (None, _) => 4,
            (Some(_), Some(_)) => 2,
            (Some(_), None) => 1,
        };
        let has_shown = self.damage.changes.iter().any(|it| it.source().is_shown());
        let counted = self.damage.changes.iter().filter(|it| it.source().is_shown() == has_shown);
        counted.map(of).reduce(|all, next| all | next).unwrap_or(8)
    }

    /// `usual` is that of its kind of trial.
    fn checker(&self, usual: &'static str) -> &'static str {
        if let Some(rule) = self.flaw.leniency() {
            return rule.warning;
        }
        match self.flaw {
            Flaw::Lasting | Flaw::Lost | Flaw::NotOnce(_) if self.breaks_a_promise() => "lost-write",
            Flaw::Lasting if self.scene.is_a_power_loss() => "lost-write",
            Flaw::Lost => "lost-write",
            Flaw::Stuck(_) => "recovery",
            // A hold that loses a job has outlasted a timeout, and has raced with nothing.
            Flaw::NotOnce(NEVER_FINISHED) if usual == "serializability" => "atomicity",
            _ => usual,
        }
    }

    fn breaks_a_promise(&self) -> bool {
        self.damage.changes.iter().any(|change| change.source() == Source::Promise)
    }

    /// What it says of the step.
    fn predicate(&self, tables: &str) -> String {
        let Self { scene, flaw, damage } = self;
        match flaw {
            Flaw::Lasting | Flaw::Lost | Flaw::NotOnce(_) if self.breaks_a_promise() => {
                "makes a promised call too often, or too seldom".into()
            }
            Flaw::Lasting if scene.is_a_race() => "leaves what no serial order does".into(),
            Flaw::Lasting if !scene.is_a_power_loss() && scene.retries.is_empty() => {
                "is acknowledged, but not done as usual".into()
            }
            Flaw::Lasting if !scene.is_a_power_loss() => {
                "is half done, and a retry does not repair that".into()
            }
            Flaw::Lasting if self.harm() == 1 => "is acknowledged, and then not done as usual".into(),
            Flaw::Lasting => "is acknowledged, and a part of it is then not there".into(),
            Flaw::Lost => "is acknowledged, and then not there".into(),
            Flaw::NotYetThere => "is acknowledged, and the user's next step is refused".into(),
            Flaw::Broken { headline: words, .. } | Flaw::Degraded { sentence: words, .. } => words.clone(),
            Flaw::Stuck(what) => format!("leaves the system stuck: {what}"),
            Flaw::NotOnce(words) => (*words).into(),
            Flaw::AcceptedTwice => ACCEPTED_TWICE.into(),
            Flaw::PastTheCheck => PAST_THE_CHECK.into(),
            Flaw::FailedJob => {
                format!("is acknowledged, and the reads then say that its job has failed: {tables}")
            }
            Flaw::GapInTheQueue => QUEUE_GAP.into(),
            Flaw::OnlyIfRepeated => {
                format!("takes effect twice, although its sender was not seen to repeat a call: {tables}")
            }
            Flaw::OnlyStored if damage.changes.iter().all(|change| change.call().is_some()) => {
                let calls = tables.replace(CALLS, "");
                format!(
                    "makes a call too often or too seldom, which fails only if `promises` names it: {calls}"
                )
            }
            Flaw::OnlyStored => format!("leaves rows that differ, which no read of the flow shows: {tables}"),
            Flaw::RepairedByRetry => format!("is half done until it is sent again: {tables}"),
            Flaw::RepairedInTime => format!("leaves a difference that a restart and a day remove: {tables}"),
            Flaw::Volatile => format!("is gone, as it is after an orderly restart: {tables}"),
            Flaw::UnsyncedCommit => UNSYNCED_COMMIT.into(),
            Flaw::BestEffort => format!("shows that a call to an external machine has failed: {tables}"),
            Flaw::Stale(read) => format!("is acknowledged, and `{read}` does not show it yet"),
            Flaw::Gap => format!("has used up a number or a code although it has failed: {tables}"),
            Flaw::BothAccepted => "succeeds twice, although one after the other the second is refused".into(),
            Flaw::OneEntryForBoth => {
                "gives both requests the same new entry, although each has made its own".into()
            }
            Flaw::OfItsWorkers => {
                format!("leaves values that depend on which worker process serves it: {tables}")
            }
            Flaw::ServerError(words) => format!("ends in an error: {}", clip(words, 3 * WIDTH)),
        }
    }
}

impl Wording<'_> {
    fn name(&self, step: usize) -> &str {
        self.setting.rehearsal.name(step)
    }

    fn words_for(&self, request: &Request) -> String {
        let whose = if request.is_second { " of the second user" } else { "" };
        format!(
            "{}{whose}{}",
            self.name(request.step),
            if request.overtakes { " before the job" } else { "" }
        )
    }

    pub(crate) fn finding(&self, at: &str, alarm: &Alarm, seen: &Observation) -> Finding {
        self.of_service(at, alarm, seen).unwrap_or_else(|| self.of_a_state(at, alarm, seen))
    }

    fn of_a_state(&self, at: &str, alarm: &Alarm, seen: &Observation) -> Finding {
        let (Alarm { scene, flaw, damage }, step) = (alarm, self.setting.step);
        let other = scene.requests.iter().find(|it| it.step != step).map(|it| self.name(it.step));
        let cause = match self.kind {
            TrialKind::EdgeValues => format!("`{at}`"),
            TrialKind::JobRace if self.setting.rehearsal.has_hit_the_request(seen) => {
                "a job that overtakes its request".into()
            }
            kind => kind.words(other),
        };
        let tables =
            Vec::from_iter(BTreeSet::from_iter(damage.changes.iter().map(|it| it.location.to_string())));
        let tables = clip(&tables.join(", "), 2 * WIDTH);
        let (checker, gist) = (alarm.checker(checker(self.kind)), alarm.predicate(&tables));
        let gist = (self.hide)(&format!("`{}` {}", self.name(step), unmasked(&(self.hide)(&gist))));
        let mut sentence = format!("after {cause}, {gist}");
        let changes = self.by_weight(&damage.changes, seen);
        if matches!(
            flaw,
            Flaw::OnlyStored
                | Flaw::RepairedByRetry
                | Flaw::RepairedInTime
                | Flaw::Gap
                | Flaw::OfItsWorkers
                | Flaw::FailedJob
                | Flaw::OnlyIfRepeated
        ) {
            sentence.extend(
                self.differences(&changes[..changes.len().min(1)])
                    .first()
                    .map(|it: &Difference| format!(" ({})", it.words())),
            );
        }
        let (fails, (request, error)) = (flaw.fails(), self.cause_of(alarm, seen, tables));
        let story =
            if fails { self.story(at, scene, seen, format!("{checker}: {gist}")) } else { Vec::new() };
        let damage = fails.then(|| self.damage(at, alarm, seen, &changes));
        let (at, harm, noise, at_ns) = (at.to_owned(), alarm.harm(), Vec::new(), seen.at_ns);
        Finding { checker, fails, at, harm, noise, at_ns, sentence, damage, request, error, story }
    }

    /// Without its sources. The weightiest of the `changes` is the first.
    fn damage(&self, at: &str, alarm: &Alarm, seen: &Observation, changes: &[&Change]) -> Damage {
        let log = self.only_log(changes);
        let lead = log.or(changes.first().copied());
        let (rank, why) = match log {
            Some(_) => (0, "It is only in a table that steps append to, and that none builds on.".to_owned()),
            None => self.rank(alarm, seen, lead),
        };
        let mut remarks =
            Vec::from_iter(Some(self.setting.prelude.words.clone()).filter(|it| !it.is_empty()));
        if alarm.scene.is_a_power_loss() {
            remarks.extend(self.durability_advice(&seen.events).filter(|_| alarm.flaw == Flaw::Lost));
            remarks.extend(self.unsynced(&seen.events));
        }
        remarks.extend(offer_to_ignore(changes));
        let order = Vec::from_iter(alarm.damage.order.iter().map(|it| self.words_for(it))).join(", then ");
        let mut requests = Vec::from_iter(self.requests(alarm, seen).iter().map(|it| it.replace('`', "")));
        requests.truncate(2);
        let fix =
            self.fix_for_a_file(alarm, seen).filter(|_| lead.is_some_and(|it| it.source() == Source::Read));
        let file = self.truncated(alarm, seen).map(|it| format!("the file {}", (self.hide)(it.path)));
        Damage {
            headline: self.headline(at, alarm, seen, lead),
            step: self.name(self.setting.step).to_owned(),
            what: file.unwrap_or_else(|| self.what(alarm, lead, log.is_some())),
            rank,
            why,
            sources: Vec::new(),
            requests,
            statements: self.statements(alarm, seen),
            reference: if order.is_empty() { "nothing sent".to_owned() } else { order },
            differences: self.differences(changes),
            remarks: remarks.iter().map(|it| (self.hide)(it)).collect(),
            fix: match alarm.scene.handover().is_some() {
                true => "hold the application's lock from the read until after the write.".to_owned(),
                false => {
                    self.in_terms_of_its_store(fix.unwrap_or_else(|| self.fix(alarm, seen, lead)), seen, lead)
                }
            },
        }
    }

    /// The request and the error of an alarm's signature.
    fn cause_of(
        &self,
        alarm: &Alarm,
        seen: &Observation,
        tables: String,
    ) -> (Option<String>, Option<String>) {
        let (Alarm { scene, flaw, damage }, rehearsal) = (alarm, &self.setting.rehearsal);
        let action = rehearsal.action_name(self.setting.step).to_owned();
        let other = scene.requests.iter().map(|it| rehearsal.action_name(it.step)).find(|it| *it != action);
        let updated = Vec::from_iter(
            damage.changes.iter().filter(|it| it.source() == Source::Store).map(updated_columns),
        );
        let is_an_update = !updated.is_empty() && updated.iter().all(|it| !it.is_empty());
        let has_committed =
            seen.events.iter().any(|it| it.statement.commits || rehearsal.is_in_a_journal(it));
        match flaw {
            // One setting of a store loses any step.
            Flaw::Lost if scene.is_a_power_loss() && has_committed => {
                (None, Some("a power loss takes what a store has committed".into()))
            }
            Flaw::UnsyncedCommit | Flaw::GapInTheQueue => (None, None),
            Flaw::OnlyStored | Flaw::Gap | Flaw::RepairedByRetry | Flaw::RepairedInTime | Flaw::Volatile => {
                (None, Some(tables))
            }
            // A kill and an outage find the same gap in a job.
            Flaw::NotOnce(words) if other.is_none() => (Some(action), Some(format!("it {words}"))),
            Flaw::FailedJob
            | Flaw::OnlyIfRepeated
            | Flaw::BestEffort
            | Flaw::BothAccepted
            | Flaw::OneEntryForBoth
            | Flaw::OfItsWorkers
            | Flaw::ServerError(_)
            | Flaw::Stale(_) => (Some(action), None),
            // Whoever reads and then writes a column loses its updates to every other writer.
            Flaw::Lasting | Flaw::Lost if scene.is_a_race() && is_an_update => {
                let cells = Vec::from_iter(BTreeSet::from_iter(updated.concat())).join(", ");
                (None, Some(format!("a race changes {}", clip(&cells, 2 * WIDTH))))
            }
            Flaw::Lasting if !scene.is_a_race() && !scene.retries.is_empty() => {
                (Some(action), Some("it stays half done".into()))
            }
            _ => (Some(action), Some(self.kind.words(other))),
        }
    }

    /// The settings by which the step's store loses what it has committed.
    fn durability_advice(&self, events: &[Event]) -> Option<String> {
        let rehearsal = &self.setting.rehearsal;
        if events.iter().any(|it| rehearsal.is_in_a_journal(it)) {
            return Some(
                "SQLite keeps each commit only with `synchronous = EXTRA`, or with `FULL` and a WAL.".into(),
            );
        }
        let is_written = |machine: usize| {
            events.iter().any(|it| {
                !it.statement.writes.is_empty() && matches!(it.peer, Peer::Server(own, _) if own == machine)
            })
        };
        let store =
            rehearsal.stores.accounts.iter().find(|it| is_written(it.machine))?.login.protocol.store()?;
        Some(format!("Check the settings of {}: {}.", store.name, store.durability_settings))
    }
}
