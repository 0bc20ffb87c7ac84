//! An alarm in words: the requests, their statements side by side, and the rows that differ.

use super::judge::{Alarm, Flaw};
use super::scene::{Answer, Scene, Sight};
use super::staging::Setting;
use crate::driver::Found;
use crate::simulation::wiretap::{Heard, Peer};
use crate::states::{Change, Source};
use reports::story::{Line, Tone};
use seedstorm::plan::TrialKind;
use seedstorm_template::secrets::is_secret;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Of the reads, and of the stores.
const MOST_CHANGES: usize = 5;
/// So many statements before the one that was aimed at, and twice as many after it.
const CONTEXT: usize = 7;
const WIDTH: usize = 92;

pub(super) fn checker(how: TrialKind) -> &'static str {
    match how {
        TrialKind::Race => "serializability",
        TrialKind::PowerLoss | TrialKind::Lag => "lost-write",
        TrialKind::EdgeValues => "edge-values",
        _ => "atomicity",
    }
}

fn clip(text: &str, width: usize) -> String {
    let text = text.replace(char::is_control, " ");
    if text.chars().count() > width { text.chars().take(width - 1).chain(['…']).collect() } else { text }
}

/// Each as `db: orders total`, also if the change is in a document that it holds. None if a whole row differs.
fn updated_columns(change: &Change) -> Vec<String> {
    let Some((machine, rest)) = change.place.1.split_once(": ") else { return Vec::new() };
    let (table, paths) = match rest.split_once(' ') {
        Some((table, list)) => (table, vec![list]),
        None => (rest, change.columns().into_iter().map(String::as_str).collect()),
    };
    let column = |path: &str| format!("{machine}: {table} {}", path.split(['.', '[']).next().unwrap_or(path));
    paths.into_iter().map(column).collect()
}

/// The last change of a file that no sync has followed.
fn unsynced(log: &[Heard]) -> Option<String> {
    let changes = Vec::from_iter(log.iter().filter_map(|it| match &it.to {
        Peer::File(path) if it.sqlite_file().is_none() => Some((it.shape.split(' ').next()?, path.as_path())),
        _ => None,
    }));
    changes.iter().enumerate().rev().find_map(|(place, (deed, path))| {
        let is_synced =
            |path: Option<&Path>| changes[place..].iter().any(|it| it.0 == "sync" && Some(it.1) == path);
        match *deed {
            "write" if !is_synced(Some(path)) => {
                Some(format!("{} was written, and not synced.", path.display()))
            }
            "rename" if !is_synced(path.parent()) => {
                Some(format!("A file was renamed to {}, and its directory was not synced.", path.display()))
            }
            _ => None,
        }
    })
}

/// The settings by which a store loses what it has committed.
fn durability_advice(log: &[Heard]) -> Option<&'static str> {
    if log.iter().any(|it| it.sqlite_file().is_some()) {
        return Some("SQLite keeps each commit only with `synchronous = EXTRA`, or with `FULL` and a WAL.");
    }
    log.iter().any(|it| !it.writes.is_empty()).then_some(
        "Check the store's settings: `fsync` and `synchronous_commit` of PostgreSQL, \
         `innodb_flush_log_at_trx_commit` of MySQL, or `appendfsync` of Redis.",
    )
}

impl Alarm {
    /// Its checker, and what that says of the step.
    fn words(&self, how: TrialKind, tables: &str) -> (&'static str, String) {
        let Self { scene, flaw, damage } = self;
        let is_promise = damage.changes.iter().any(|it| it.place.0 == Source::Promise);
        match flaw {
            Flaw::Lasting | Flaw::Lost if is_promise => {
                ("lost-write", "makes a promised call too often, or too seldom".to_owned())
            }
            Flaw::Lasting if how == TrialKind::Race => {
                (checker(how), "leaves what no serial order does".into())
            }
            Flaw::Lasting if how != TrialKind::PowerLoss && scene.retries.is_empty() => {
                (checker(how), "is acknowledged, but not done as usual".into())
            }
            Flaw::Lasting if how != TrialKind::PowerLoss => {
                (checker(how), "is half done, and a retry does not repair that".into())
            }
            Flaw::Lasting => ("lost-write", "is acknowledged, and a part of it is then not there".into()),
            Flaw::Lost => ("lost-write", "is acknowledged, and then not there".into()),
            Flaw::NotYetThere => {
                (checker(how), "is acknowledged, and the user's next step is refused".into())
            }
            Flaw::Stuck(what) => ("recovery", format!("leaves the system stuck: {what}")),
            Flaw::OnlyStored => (
                "hidden-damage",
                format!("leaves rows that differ, which no read of the flow shows: {tables}"),
            ),
            Flaw::RepairedByRetry => {
                ("passing-damage", format!("is half done until it is sent again: {tables}"))
            }
            Flaw::RepairedInTime => {
                ("passing-damage", format!("leaves a difference that a restart and a day remove: {tables}"))
            }
            Flaw::Volatile => {
                ("volatile-data", format!("is gone, as it is after an orderly restart: {tables}"))
            }
            Flaw::UnsyncedCommit => (
                "unsynced-commit",
                "is undone, since SQLite does not sync the removal of its journal. `PRAGMA synchronous = EXTRA` keeps it"
                    .into(),
            ),
            Flaw::BestEffort => {
                ("best-effort", format!("shows that a call to an external machine has failed: {tables}"))
            }
            Flaw::Stale(read) => {
                ("stale-read", format!("is acknowledged, and `{read}` does not show it yet"))
            }
            Flaw::Gap => {
                ("skipped-number", format!("has used up a number or a code although it has failed: {tables}"))
            }
            Flaw::BothAccepted => {
                ("both-accepted", "succeeds twice, although one after the other the second is refused".into())
            }
            Flaw::ServerError(words) => ("server-error", format!("ends in an error: {}", clip(words, WIDTH))),
        }
    }
}

impl Setting<'_> {
    pub(super) fn finding(&self, at: &str, alarm: &Alarm, sight: &Sight) -> Found {
        let Alarm { scene, flaw, damage } = alarm;
        let (how, name) = (scene.how.unwrap_or(TrialKind::Race), self.user.name(self.step));
        let other = scene.requests.iter().find(|it| it.step != self.step).map(|it| self.user.name(it.step));
        let cause =
            if how == TrialKind::EdgeValues { format!("`{at}`") } else { how.words(other.as_deref()) };
        let tables = Vec::from_iter(BTreeSet::from_iter(damage.changes.iter().map(|it| it.place.1.as_str())));
        let tables = clip(&tables.join(", "), 2 * WIDTH);
        let (checker, gist) = alarm.words(how, &tables);
        let mut found = Found::new(checker, sight.at_ns, format!("after {cause}, `{name}` {gist}"));
        (found.signature.request, found.signature.error) = self.cause_of(alarm, sight, tables);
        if matches!(flaw, Flaw::OnlyStored | Flaw::RepairedByRetry | Flaw::RepairedInTime | Flaw::Gap) {
            let rows = self.rows(&damage.changes);
            let first = Vec::from_iter(rows.iter().take(2).map(|line| line.trim())).join("; ");
            found.evidence += &format!(" ({first})");
        }
        if flaw.fails() {
            let order = Vec::from_iter(damage.order.iter().map(|it| self.user.name(it.step))).join(", then ");
            let title = format!(
                "Against the nearest reference run ({})",
                if order.is_empty() { "nothing sent" } else { &order }
            );
            for (title, lines) in [
                (title, self.rows(&damage.changes)),
                ("Statements".to_owned(), self.statements(scene, sight)),
            ] {
                found.evidence.extend(lines.first().map(|_| format!("\n{title}:")));
                found.evidence.extend(lines.iter().map(|line| format!("\n  | {}", line.trim_end())));
            }
            if *flaw == Flaw::Lost && how == TrialKind::PowerLoss {
                found.evidence.extend(durability_advice(&sight.log).map(|it| format!("\n{it}")));
            }
            if how == TrialKind::PowerLoss {
                found.evidence.extend(unsynced(&sight.log).map(|it| format!("\n{}", self.user.hide(&it))));
            }
            found.clues.lines =
                self.story(at, scene, sight, format!("{checker}: `{}` {gist}", self.user.name(self.step)));
        }
        found.about(&self.user.context.system, self.user.load)
    }

    /// The request and the error of its signature. One defect fails many trials, and should be one cause.
    fn cause_of(&self, alarm: &Alarm, sight: &Sight, tables: String) -> (Option<String>, Option<String>) {
        let Alarm { scene, flaw, damage } = alarm;
        let (how, route) = (scene.how.unwrap_or(TrialKind::Race), self.user.route(self.step));
        let other = scene.requests.iter().map(|it| self.user.route(it.step)).find(|it| *it != route);
        let stored = damage.changes.iter().filter(|it| it.place.0 == Source::Store);
        let updated = Vec::from_iter(stored.map(updated_columns));
        let is_an_update = !updated.is_empty() && updated.iter().all(|it| !it.is_empty());
        match flaw {
            // One setting of a store loses any step.
            Flaw::Lost
                if how == TrialKind::PowerLoss
                    && sight.log.iter().any(|it| it.commits || it.sqlite_file().is_some()) =>
            {
                (None, Some("a power loss takes what a store has committed".into()))
            }
            Flaw::UnsyncedCommit => (None, None),
            Flaw::OnlyStored | Flaw::Gap | Flaw::RepairedByRetry | Flaw::RepairedInTime | Flaw::Volatile => {
                (None, Some(tables))
            }
            Flaw::BestEffort | Flaw::BothAccepted | Flaw::ServerError(_) | Flaw::Stale(_) => {
                (Some(route), None)
            }
            // Whoever reads and then writes a column loses its updates to every other writer.
            Flaw::Lasting | Flaw::Lost if how == TrialKind::Race && is_an_update => {
                let cells = Vec::from_iter(BTreeSet::from_iter(updated.concat())).join(", ");
                (None, Some(format!("a race changes {}", clip(&cells, 2 * WIDTH))))
            }
            Flaw::Lasting if how != TrialKind::Race && !scene.retries.is_empty() => {
                (Some(route), Some("it stays half done".into()))
            }
            _ => (Some(route), Some(how.words(other.as_deref()))),
        }
    }

    fn rows(&self, changes: &[Change]) -> Vec<String> {
        let value = |row: &BTreeMap<String, String>, column: &str| match row.get(column) {
            Some(_) if is_secret(column) && !column.ends_with("key") => "***".to_owned(),
            value => self.user.hide(value.map_or("absent", String::as_str)),
        };
        let telling = |row: &BTreeMap<String, String>, without: &BTreeSet<&String>| {
            let is_telling = |(column, value): &(&String, &String)| {
                !without.contains(column)
                    && !value.contains('*')
                    && !["null", "\"\"", "false", "0"].contains(&value.as_str())
            };
            let mut cells = Vec::from_iter(row.iter().filter(is_telling));
            cells.sort_by_key(|(column, _)| {
                (!["id", "name", "title"].contains(&column.as_str()), column.len())
            });
            Vec::from_iter(cells.into_iter().take(5).map(|(column, _)| {
                format!("{column} {}", clip(&value(row, column), WIDTH / 3)).trim().to_owned()
            }))
            .join(", ")
        };
        let lines = |change: &Change| {
            let (table, columns) = (&change.place.1, change.columns());
            let head = |what: &str, row| {
                clip(format!("{table}: {what}{}", telling(row, &columns)).trim_end_matches([':', ' ']), WIDTH)
            };
            match (&change.got, &change.wanted) {
                (Some(got), Some(wanted)) => {
                    let cell = |column: &&String| {
                        let [got, wanted] = [got, wanted].map(|row| value(row, column));
                        let same =
                            got.chars().zip(wanted.chars()).take_while(|(one, other)| one == other).count();
                        let [got, wanted] = [got, wanted].map(|text| match same.checked_sub(WIDTH / 6) {
                            Some(skipped @ 1..) => clip(
                                &String::from_iter(['…'].into_iter().chain(text.chars().skip(skipped))),
                                WIDTH / 3,
                            ),
                            _ => clip(&text, WIDTH / 3),
                        });
                        let column = if column.is_empty() { "its content" } else { column };
                        if got == wanted {
                            format!("    {column} differs")
                        } else {
                            format!("    {column} is {got}, not {wanted}")
                        }
                    };
                    [head("", got)].into_iter().chain(columns.iter().take(3).map(cell)).collect()
                }
                (Some(got), None) => vec![head("one more: ", got)],
                (None, wanted) => wanted.iter().map(|row| head("one less: ", row)).collect(),
            }
        };
        let (shown, stored): (Vec<_>, Vec<_>) = changes.iter().partition(|it| it.place.0.is_shown());
        let section = |all: Vec<&Change>| {
            let rest = (all.len() > MOST_CHANGES).then(|| format!("… and {} more", all.len() - MOST_CHANGES));
            Vec::from_iter(all.into_iter().take(MOST_CHANGES).flat_map(lines).chain(rest))
        };
        [section(stored), section(shown)].concat()
    }

    /// Those that write, and those that read what is written. While both requests run, connections tell them apart.
    fn statements(&self, scene: &Scene, sight: &Sight) -> Vec<String> {
        let Some((caught, how)) = sight.caught.zip(scene.how) else { return Vec::new() };
        let (aimed, rival) = (&sight.log[caught], sight.answers.get(1));
        let last_ns = sight.answers.iter().map(|it| it.at_ns).fold(aimed.at_ns, u64::max);
        let written = BTreeSet::from_iter(sight.log.iter().flat_map(|it| &it.writes));
        let matters = |it: &&Heard| {
            let is_needless = self.rehearsal.background.contains(&it.shape) && !it.commits
                || it.is_on_disk() && !aimed.is_on_disk();
            it.at_ns <= last_ns
                && !is_needless
                && (it.is_first_write
                    || it.commits
                    || it.reads.iter().chain(&it.writes).any(|it| written.contains(it)))
        };
        let line = |is_rival: bool, text: &str| match (rival, clip(text, WIDTH / 2 - 1)) {
            (None, _) => clip(text, WIDTH),
            (_, text) if is_rival => format!("{:half$}{text}", "", half = WIDTH / 2),
            (_, text) => text,
        };
        let said = |it: &Heard| {
            let is_during = rival.is_some_and(|rival| (rival.sent_ns..=rival.at_ns).contains(&it.at_ns));
            line(
                is_during
                    && (it.at_ns < sight.released_ns
                        || it.connection != aimed.connection
                        || it.at_ns > sight.answers[0].at_ns),
                &self.user.hide(&it.shape),
            )
        };
        let mut before = Vec::from_iter(sight.log[..caught].iter().filter(matters).map(said));
        before.dedup();
        let names =
            Vec::from_iter(scene.requests.iter().map(|it| {
                format!("{:half$}", clip(&self.user.name(it.step), WIDTH / 2 - 1), half = WIDTH / 2)
            }));
        let mut lines = Vec::from_iter(rival.map(|_| names.concat()));
        lines.extend(before.drain(before.len().saturating_sub(CONTEXT)..));
        let (meanwhile, after): (Vec<&Heard>, Vec<_>) =
            sight.log[caught + 1..].iter().filter(matters).partition(|it| it.at_ns < sight.released_ns);
        let part = |all: Vec<&Heard>, most| {
            let mut all = Vec::from_iter(all.into_iter().map(said));
            all.dedup();
            let rest = (all.len() > most).then(|| format!("… and {} more", all.len() - most));
            all.into_iter().take(most).chain(rest)
        };
        lines.extend(rival.map(|_| "[is held]".to_owned()).into_iter().chain(part(meanwhile, 2 * CONTEXT)));
        let mark = if how == TrialKind::Race { String::new() } else { format!("[{}] ", how.words(None)) };
        lines.push(line(false, &format!("{mark}{}", self.user.hide(&aimed.shape))));
        lines.into_iter().chain(part(after, CONTEXT)).collect()
    }

    fn story(&self, at: &str, scene: &Scene, sight: &Sight, end: String) -> Vec<Line> {
        let (user, mut lines) = (self.user, Vec::new());
        let mut say = |at_ns, who: &str, text: String, tone| {
            lines.push(Line {
                at_ns,
                who: who.to_owned(),
                text: clip(&user.hide(&text), 2 * WIDTH),
                tone,
                entry: None,
            })
        };
        let retries = scene.retries.iter().copied().zip(&sight.retries).map(|it| (it, " again"));
        for ((place, Answer { sent_ns, at_ns, words, .. }), again) in
            sight.answers.iter().enumerate().map(|it| (it, "")).chain(retries)
        {
            let (step, who) = (&user.steps()[scene.requests[place].step], format!("request {}", place + 1));
            let edge = scene.requests[place].body.as_ref().map(|_| format!(" with {at}")).unwrap_or_default();
            say(*sent_ns, &who, format!("{} {}{edge}{again}", step.method, step.path), Tone::Plain);
            say(*at_ns, &who, format!("⇒ {}", clip(words, WIDTH)), Tone::Plain);
        }
        if let Some(Heard { at_ns, from, shape, .. }) = sight.caught.map(|place| &sight.log[place]) {
            let (who, what) = (
                &user.context.system.machines[*from].name,
                match scene.how {
                    Some(TrialKind::Race) => "is held before",
                    Some(TrialKind::Outage) => "loses its server before",
                    Some(TrialKind::LostReply) => "gets no reply to",
                    _ => "is killed before",
                },
            );
            say(*at_ns, who, format!("{what} {shape}"), Tone::Fault);
            if scene.how == Some(TrialKind::Race) {
                say(sight.released_ns, who, "goes on with it".into(), Tone::Fault);
            }
        }
        match scene.how {
            Some(TrialKind::PowerLoss) => {
                say(sight.answers[0].at_ns, "all machines", "lose power, and start again".into(), Tone::Fault)
            }
            Some(TrialKind::Lag) => {
                say(sight.answers[0].sent_ns, "replicas", "hear nothing for a while".into(), Tone::Fault)
            }
            _ => {}
        }
        say(sight.at_ns, "", end, Tone::Violation);
        lines.sort_by_key(|line| line.at_ns);
        lines
    }
}
