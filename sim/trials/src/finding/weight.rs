//! What matters most in the damage of an alarm, how bad that is, and what usually mends it.

use super::{Wording, unmasked, updated_columns};
use crate::judge::{Alarm, Flaw, NEVER_FINISHED};
use crate::observation::Observation;
use crate::rehearsal::{Effect, Rehearsal, Touch, bare};
use crate::scene::Fault;
use crate::state::{Change, REPEATED, Source};
use seedstorm_plan::TrialKind;
use seedstorm_protocols::pattern::MASK;
use seedstorm_protocols::trace::Event;
use std::collections::BTreeSet;

const FEWEST_APPENDERS: usize = 3;

/// The kinds of evidence, the weightiest first.
const EVIDENCE: [&str; 5] = [
    "the system stops working",
    "it reaches an outside service",
    "the user was told that it was done",
    "a retry is refused",
    "later requests build on it",
];

/// The usual fixes for a stop, and for a start.
const OF_A_DEPLOY: [&str; 2] = [
    "at SIGTERM, finish the open requests and what they have left in memory, and only then close the pools.",
    "let a start take over only the work and the locks whose lease has ended.",
];

impl Change {
    /// The machine and the shape of the calls that it counts.
    pub(super) fn call(&self) -> Option<&str> {
        self.location.table.calls()
    }

    fn is_masked(&self, column: &str) -> bool {
        self.got.iter().chain(&self.wanted).any(|row| row.get(column).is_none_or(|it| it.contains(MASK)))
    }

    /// The one of those that differ that says most.
    pub(super) fn column(&self) -> Option<&String> {
        self.columns().into_iter().min_by_key(|it| (self.is_masked(it), it.matches('.').count()))
    }
}

/// The texts in its rows, by which a stored row is recognised in a reply.
fn values(change: &Change) -> BTreeSet<&String> {
    let all = change.got.iter().chain(&change.wanted).flat_map(|it| it.values());
    all.filter(|it| it.starts_with('"') && it.len() > 2 && !it.contains(MASK)).collect()
}

/// Two rows in the place of one may each have a part of its values, and then such a value is the `lead`.
fn has_a_further_row(changes: &[Change], lead: Option<&Change>) -> bool {
    changes.iter().any(|it| it.wanted.is_none() && lead.is_some_and(|lead| lead.location == it.location))
}

impl Rehearsal {
    /// Whether many steps add to a table beside their real work, and none edits it or reads it.
    fn is_only_appended_to(&self, table: &str) -> bool {
        let writers =
            Vec::from_iter((0..self.profiles.len()).filter(|it| self.profiles[*it].effect == Effect::Writes));
        let changes = |step: usize| {
            self.data_changes(&self.profiles[step]).map(|(it, touch)| (bare(it.name()) == table, touch))
        };
        let adders =
            Vec::from_iter(writers.iter().filter(|it| changes(**it).any(|it| it == (true, &Touch::Added))));
        let uses_it = |step: &usize| {
            changes(*step).any(|it| matches!(it, (true, Touch::Updated(_))))
                || self.profiles[*step]
                    .own
                    .iter()
                    .flat_map(|it| &it.statement.reads)
                    .any(|it| bare(it) == table)
        };
        let is_a_side_line = BTreeSet::from_iter(adders.iter().map(|it| self.action_name(**it))).len()
            >= FEWEST_APPENDERS
            && 2 * adders.len() >= writers.len()
            && adders.iter().all(|it| changes(**it).any(|it| !it.0))
            && !writers.iter().any(uses_it);
        is_a_side_line || self.is_a_log(table)
    }

    /// Whether it holds sessions, a cache, or what every request changes.
    fn is_beside_the_point(&self, table: &str) -> bool {
        let usual = self.bookkeeping.iter().map(|(asset, _)| asset);
        usual.chain(&self.caches).chain(self.sessions()).any(|it| bare(it.name()) == table)
    }
}

impl Wording<'_> {
    /// The changes, the one that matters most first: an outside effect, the data behind what users see, and only then
    /// what they see. Among equals, the table that is written first.
    pub(super) fn by_weight<'c>(&self, changes: &'c [Change], seen: &Observation) -> Vec<&'c Change> {
        let rehearsal = &self.setting.rehearsal;
        let shown = Vec::from_iter(changes.iter().filter(|it| it.source() == Source::Read));
        let is_behind = |change: &Change, own: &Change| {
            let read = rehearsal.read_of(own).into_iter().flat_map(|it| &rehearsal.profiles[it].own);
            let value =
                |it: &Change| it.got.as_ref().zip(it.column()).and_then(|(row, it)| row.get(it).cloned());
            let is_alike = (change.got.is_some(), change.wanted.is_some(), value(change))
                == (own.got.is_some(), own.wanted.is_some(), value(own));
            is_alike || read.flat_map(|it| &it.statement.reads).any(|it| Some(bare(it)) == change.table())
        };
        let key = |change: &Change| {
            let class = match (change.source(), change.table()) {
                (Source::Promise, _) => 0,
                _ if change.call().is_some() => 1 + 2 * u8::from(change.got.is_none()),
                (_, Some(table)) if rehearsal.is_beside_the_point(table) => 6,
                (_, Some(table)) if rehearsal.is_only_appended_to(table) => 5,
                (_, Some(_)) => 2,
                // A revision or a token says less than the entry that is missing beside it.
                _ if change.column().is_some_and(|it| change.is_masked(it)) => 5,
                _ => 4,
            };
            let written = seen
                .events
                .iter()
                .position(|it| it.statement.writes.iter().any(|it| Some(bare(it)) == change.table()));
            let depth = change.column().map_or(0, |it| it.matches('.').count());
            let is_hidden = !shown.iter().any(|it| is_behind(change, it));
            let is_unseen =
                change.is_a_row() && !shown.iter().any(|it| !values(it).is_disjoint(&values(change)));
            (class, change.location.is_a_list(), is_hidden, is_unseen, written.unwrap_or(usize::MAX), depth)
        };
        let mut all = Vec::from_iter(changes);
        all.sort_by_cached_key(|it| key(it));
        all
    }

    /// The log, if all of the stored damage is in logs.
    pub(super) fn only_log<'c>(&self, changes: &[&'c Change]) -> Option<&'c Change> {
        let rehearsal = &self.setting.rehearsal;
        let counts = |it: &&&Change| {
            it.source() != Source::Read && it.table().is_none_or(|it| !rehearsal.is_beside_the_point(it))
        };
        let mut stored = changes.iter().filter(counts).peekable();
        let first = **stored.peek()?;
        stored.all(|it| it.table().is_some_and(|it| rehearsal.is_only_appended_to(it))).then_some(first)
    }

    /// What is damaged, without values.
    pub(super) fn what(&self, alarm: &Alarm, lead: Option<&Change>, is_minor: bool) -> String {
        let step = self.setting.rehearsal.action_name(self.setting.step);
        let Some(lead) = lead else { return format!("what follows {step}") };
        let how = if lead.got.is_none() { "too few" } else { "too many" };
        unmasked(&match (lead.call(), lead.table()) {
            (Some(call), _) => match call.strip_suffix(seedstorm_protocols::MAIL) {
                Some(server) => format!("{how} mails through {}", server.trim_end()),
                None => format!("{how} calls to {call}"),
            },
            (_, Some(table)) if is_minor => format!("the log {table}"),
            (_, Some(table)) if lead.is_a_row() && !lead.location.is_a_list() => {
                format!("{how} rows in {table}")
            }
            (_, Some(table)) => {
                let column = lead.column().map(|it| it.split(['.', '[']).next().unwrap_or(it).to_owned());
                let list = updated_columns(lead).pop().and_then(|it| Some(it.rsplit_once(' ')?.1.to_owned()));
                format!(
                    "{table}.{}",
                    column.filter(|_| !lead.location.is_a_list()).or(list).unwrap_or_default()
                )
            }
            _ if alarm.scene.is_a_power_loss() => "what a power loss takes".to_owned(),
            _ => format!("what the reads show after {step}"),
        })
    }

    /// Above 0, and a sentence with its evidence.
    pub(super) fn rank(&self, alarm: &Alarm, seen: &Observation, lead: Option<&Change>) -> (u8, String) {
        let rehearsal = &self.setting.rehearsal;
        let builds_on = |table: &str| {
            (self.setting.step + 1..rehearsal.profiles.len()).filter(|it| rehearsal.writes(*it)).any(|step| {
                let profile = &rehearsal.profiles[step];
                profile.own.iter().flat_map(|it| &it.statement.reads).any(|it| bare(it) == table)
                    || rehearsal
                        .data_changes(profile)
                        .any(|(it, touch)| bare(it.name()) == table && *touch != Touch::Added)
            })
        };
        let is_lost = alarm.scene.retries.is_empty()
            && !alarm.scene.is_a_race()
            && lead.is_none_or(|it| it.wanted.is_some());
        let destroys = self.truncated(alarm, seen).is_some();
        let holds = [
            destroys || matches!(alarm.flaw, Flaw::Stuck(_)),
            lead.is_some_and(|it| it.call().is_some()),
            is_lost && seen.answers.iter().all(|it| it.is_success),
            !alarm.scene.is_a_race() && seen.retries.iter().any(|it| !it.is_success),
            lead.and_then(Change::table).is_some_and(builds_on),
        ];
        // Two rows with one position or number have lost nothing, and nothing was done twice.
        let is_a_tie =
            lead.and_then(|it| it.got.as_ref()).is_some_and(|it| it.values().any(|it| it == REPEATED));
        let is_a_value = lead.is_some_and(|it| it.wanted.is_some()) && !is_a_tie;
        let rank =
            1 + holds.into_iter().chain([is_a_value, !is_a_tie]).fold(0, |rank, it| 2 * rank + u8::from(it));
        let mut evidence = Vec::from_iter(EVIDENCE.into_iter().zip(holds).filter(|it| it.1).map(|it| it.0));
        if destroys {
            evidence[0] = "older data is destroyed too";
        }
        let more = (!evidence.is_empty()).then(|| format!(" What makes it worse: {}.", evidence.join("; ")));
        (rank, format!("Users see it, and it lasts.{}", more.unwrap_or_default()))
    }

    /// Only servers of SQL lock a row.
    pub(super) fn in_terms_of_its_store(
        &self,
        fix: &str,
        seen: &Observation,
        lead: Option<&Change>,
    ) -> String {
        let is_in_sqlite =
            seen.caught.is_some_and(|it| self.setting.rehearsal.sqlite_of(&seen.events[it]).is_some());
        match lead {
            _ if is_in_sqlite => fix.replace("`SELECT … FOR UPDATE`", "in SQLite, with `BEGIN IMMEDIATE`"),
            Some(lead)
                if fix.contains("FOR UPDATE")
                    && seen.events.iter().any(|it| self.is_a_command_on(it, lead)) =>
            {
                "make the read and the write one step: one command, a script, or `WATCH` and `MULTI`."
                    .to_owned()
            }
            _ => fix.to_owned(),
        }
    }

    /// As those of Redis are: a word and the key.
    fn is_a_command_on(&self, event: &Event, lead: &Change) -> bool {
        let key = event.shape().split_once(' ').map(|it| it.1);
        !event.statement.writes.is_empty() && key.is_some() && key == lead.table()
    }

    /// Whether no one transaction can hold all that the step does.
    fn has_several_effects(&self, seen: &Observation, changes: &[Change]) -> bool {
        let rehearsal = &self.setting.rehearsal;
        let written = seen.events.iter().filter(|it| it.statement.commits && rehearsal.is_foreground(it));
        BTreeSet::from_iter(written.map(|it| &it.peer)).len() > 1
            || changes.iter().any(|it| it.call().is_some())
            || rehearsal.has_jobs(self.setting.step)
    }

    pub(super) fn fix(
        &self,
        Alarm { scene, flaw, damage }: &Alarm,
        seen: &Observation,
        lead: Option<&Change>,
    ) -> &'static str {
        let (rehearsal, is_more) = (&self.setting.rehearsal, lead.is_some_and(|it| it.wanted.is_none()));
        let is_a_call = lead.is_some_and(|it| it.call().is_some());
        let removes =
            |step: usize| rehearsal.data_changes(&rehearsal.profiles[step]).any(|it| it.1 == Touch::Removed);
        let has_two_steps = scene.requests.iter().any(|it| it.step != self.setting.step);
        let has_rows = lead.is_some_and(|it| it.table().is_some());
        match (self.kind, flaw) {
            (_, Flaw::Stuck(_)) if scene.is_a_reference() => {
                "check the value before it is stored, and set aside a job that keeps failing."
            }
            (_, Flaw::Stuck(_)) => {
                "give each call a timeout, and give back connections and locks on every path."
            }
            (TrialKind::Deploy, _) => OF_A_DEPLOY[usize::from(scene.fault() == Some(Fault::Start))],
            (TrialKind::Lag, _) => "read from the primary after a write, or wait until the replica has it.",
            (TrialKind::PowerLoss, _) => "answer only when the write is committed and synced to the disk.",
            (TrialKind::ColdCache, _) => {
                "put a version into the cache's key, or fill the cache only if the row is still the same."
            }
            (TrialKind::JointStart, _) => {
                "take a lock in the database around the work of a start, or move that into a job."
            }
            (TrialKind::Interleaving, _) => {
                "check again in the request that acts, under a lock or a constraint."
            }
            (_, Flaw::NotOnce(NEVER_FINISHED)) => {
                "store the job in the request's transaction (an outbox), and remove it only when it is done."
            }
            (TrialKind::Callback, _) => {
                "store the id of the callback under a unique constraint, in the transaction that handles it."
            }
            _ if is_a_call && is_more && scene.is_a_race() => {
                "claim the work first, with a conditional update or a unique row, and call only if that has succeeded."
            }
            _ if is_a_call && is_more => {
                "send an idempotency key with the call, the same one in each attempt."
            }
            _ if scene.is_a_race() && !has_rows => {
                "hold one lock from the read to the write, or write only if nothing has changed since."
            }
            _ if scene.is_a_race() && has_two_steps && scene.requests.iter().any(|it| removes(it.step)) => {
                "lock the row when it is read (`SELECT … FOR UPDATE`), in the transaction that writes, or let a foreign key refuse the write."
            }
            _ if scene.is_a_race() && has_a_further_row(&damage.changes, lead) => {
                "lock what is checked (`SELECT … FOR UPDATE`) in the transaction that writes, or add a unique constraint if the rows are duplicates."
            }
            _ if scene.is_a_race() => {
                "lock the row when it is read (`SELECT … FOR UPDATE`), or put the check and the new value into one `UPDATE`."
            }
            (TrialKind::JobRace, _) => {
                "let a job claim its work with a conditional update, and write only while that claim still holds."
            }
            _ if is_more && !scene.retries.is_empty()
                || scene.fault() == Some(Fault::LostReply)
                || self.setting.waits_for_jobs =>
            {
                "make the writes one transaction, with an idempotency key or a unique constraint that stops a second attempt."
            }
            _ if self.has_several_effects(seen, &damage.changes) => {
                "note the second effect in the first transaction (an outbox), and carry it out from there."
            }
            _ => "make the writes one transaction.",
        }
    }
}
