//! The course of a scene in words: the statements of its requests side by side, and the lines of its story.

use super::{WIDTH, Wording, clip, unmasked};
use crate::judge::Alarm;
use crate::observation::{Answer, Observation};
use crate::rehearsal::bare;
use crate::scene::{Fault, Scene, SceneKind};
use crate::state::Change;
use reports::record::Statement;
use reports::story::{Line, Tone};
use seedstorm_protocols::sqlite;
use seedstorm_protocols::trace::{Act, Cause, Event};
use std::collections::BTreeSet;

/// So many statements before the one that was aimed at, and twice as many after it.
const CONTEXT: usize = 7;

impl Observation {
    /// Whether an event belongs to the second request. While both run, connections tell them apart.
    pub(super) fn is_of_the_rival(&self, event: &Event) -> bool {
        let Some((caught, rival)) = self.caught.zip(self.answers.get(1)) else { return false };
        (rival.sent_ns..=rival.at_ns).contains(&event.at_ns)
            && !std::ptr::eq(event, &self.events[caught])
            && (event.at_ns < self.released_ns
                || event.connection != self.events[caught].connection
                || event.at_ns > self.answers[0].at_ns)
    }
}

/// A transaction that writes to SQLite, whose statements cannot be heard. Both are places among the events.
#[derive(Clone, Copy)]
pub(super) struct Transaction {
    lock: usize,
    /// What its first write does at once: it opens the journal, while a log is only written at the commit.
    pub(super) write: usize,
}

impl Wording<'_> {
    /// Those of the first request, or of its rival.
    pub(super) fn transactions(&self, seen: &Observation, of_the_rival: bool) -> Vec<Transaction> {
        let (mut all, mut lock) = (Vec::new(), None);
        let own = seen.events.iter().enumerate().filter(|it| seen.is_of_the_rival(it.1) == of_the_rival);
        for (place, event) in own {
            if event.act == Act::Lock {
                lock = Some(place);
            } else if let Some(lock) = lock.take_if(|_| self.setting.rehearsal.is_in_a_journal(event)) {
                let is_a_log = event.file().is_some_and(|it| it.ends_with(sqlite::LOG));
                all.push(Transaction { lock, write: if is_a_log { lock } else { place } });
            }
        }
        all
    }

    /// Those of the first request, up to the one that was aimed at. Empty if the injection point is not in SQLite.
    pub(super) fn transactions_until_the_point(&self, seen: &Observation) -> Vec<Transaction> {
        let caught = seen.caught.filter(|it| self.setting.rehearsal.sqlite_of(&seen.events[*it]).is_some());
        let Some(caught) = caught else { return Vec::new() };
        let mut all = self.transactions(seen, false);
        let later = all.split_off(all.partition_point(|it| it.lock < caught));
        if seen.events[caught].act == Act::Lock {
            // A lock that was refused is tried again, and its statement may then fail without a write.
            let is_a_lock =
                |it: &usize| seen.events[*it].act == Act::Lock && !seen.is_of_the_rival(&seen.events[*it]);
            let again = (caught + 1..seen.events.len()).find(is_a_lock).unwrap_or(caught);
            let own = later.first().filter(|it| it.lock <= again);
            all.push(own.copied().unwrap_or(Transaction { lock: caught, write: caught }));
        }
        all
    }

    /// In place of the changes of its files, a transaction of SQLite has one line.
    fn statement(&self, seen: &Observation, place: usize) -> Option<String> {
        let event = &seen.events[place];
        if event.is_a_file_read() {
            return (seen.caught == Some(place)).then(|| self.shape(event));
        }
        let Some(database) = self.setting.rehearsal.sqlite_of(event) else { return Some(self.shape(event)) };
        let until = self.transactions_until_the_point(seen);
        let number = match until.last() {
            Some(_) if seen.caught == Some(place) => until.len(),
            None if seen.caught == Some(place) => return Some(self.shape(event)),
            Some(aimed) if aimed.write == place => return None,
            _ => {
                1 + self
                    .transactions(seen, seen.is_of_the_rival(event))
                    .iter()
                    .position(|it| it.write == place)?
            }
        };
        Some(format!("transaction {number} writes to {}", database.rsplit('/').next()?))
    }

    pub(super) fn shape(&self, event: &Event) -> String {
        unmasked(&(self.plain_paths)(&(self.hide)(event.shape())))
    }

    /// Whether an event of a race belongs to a page that one of its requests redirects to. It then comes after the request's
    /// last commit, or after its reply while the other request still runs.
    fn is_of_the_next_page(&self, scene: &Scene, seen: &Observation, event: &Event) -> bool {
        let ([first, rival], false) = (&seen.answers[..], self.setting.waits_for_jobs) else { return false };
        let is_the_rivals = seen.is_of_the_rival(event);
        let mut commits = seen.events.iter().filter(|own| own.statement.commits);
        let last_commit = commits.rfind(|own| seen.is_of_the_rival(own) == is_the_rivals);
        let redirects = if is_the_rivals { rival } else { first }.location.is_some();
        if redirects && last_commit.is_some_and(|commit| commit.at_ns < event.at_ns) {
            return true;
        }
        let ended = if rival.at_ns < first.at_ns { rival } else { first };
        if ended.location.is_none() || event.at_ns <= ended.at_ns {
            return false;
        }
        let does_the_rival_run = rival.at_ns >= first.at_ns;
        let is_all_held = !does_the_rival_run && event.at_ns < seen.released_ns;
        // The request that still runs keeps to its connections, or to its usual statements.
        let mut earlier = seen.events.iter().filter(|own| own.at_ns <= ended.at_ns);
        let last_use = earlier.rfind(|own| own.connection == event.connection);
        let usual =
            &self.setting.rehearsal.profiles[scene.requests[usize::from(does_the_rival_run)].step].own;
        let may_be_its_own = last_use.is_some_and(|own| seen.is_of_the_rival(own) == does_the_rival_run)
            || usual.iter().any(|own| own.shape() == event.shape());
        is_all_held || !may_be_its_own
    }

    /// The places of the events that write, and of those that read what is written. If they are many, only those about the
    /// damaged tables. The fault has `caught` the one at that place.
    fn that_matter(
        &self,
        Alarm { scene, damage, .. }: &Alarm,
        seen: &Observation,
        caught: usize,
    ) -> Vec<usize> {
        let (aimed, rehearsal) = (&seen.events[caught], &self.setting.rehearsal);
        let last_ns = seen.answers.iter().map(|it| it.at_ns).fold(aimed.at_ns, u64::max);
        let last_ns = if self.setting.waits_for_jobs { u64::MAX } else { last_ns };
        let written =
            BTreeSet::from_iter(seen.events.iter().flat_map(|it| &it.statement.writes).map(|it| bare(it)));
        let damaged = &BTreeSet::from_iter(damage.changes.iter().filter_map(Change::table)) & &written;
        let is_narrowed = seen.events.len() > 4 * CONTEXT && !damaged.is_empty();
        let is_in_a_plain_file = aimed.file().is_some() && rehearsal.sqlite_of(aimed).is_none();
        let is_about_the_damage = |event: &Event| {
            let mut tables = event.statement.reads.iter().chain(&event.statement.writes);
            event.statement.is_first_write && !is_narrowed
                || tables.any(|table| if is_narrowed { &damaged } else { &written }.contains(bare(table)))
        };
        // A commit without the statements of its transaction would look like a second one.
        let ends_what_matters = |commit: &Event| {
            let transaction = |event: &Event| (event.connection, event.statement.transaction);
            let mut own = seen.events.iter().filter(|event| transaction(event) == transaction(commit));
            commit.statement.does_work || own.any(is_about_the_damage)
        };
        let matters = |place: &usize| {
            let it = &seen.events[*place];
            if self.is_of_the_next_page(scene, seen, it) {
                return false;
            } else if rehearsal.sqlite_of(it).is_some() {
                return it.at_ns <= last_ns;
            }
            let is_needless = !rehearsal.is_foreground(it) && !it.statement.commits
                || it.file().is_some() && (!is_in_a_plain_file || !rehearsal.is_in_a_data_file(it));
            let is_routine =
                || seen.events.iter().filter(|other| other.shape() == it.shape()).count() > CONTEXT;
            it.at_ns <= last_ns
                && !(self.setting.waits_for_jobs && is_routine())
                && !is_needless
                && (is_about_the_damage(it)
                    || it.statement.commits && ends_what_matters(it)
                    || it.act == Act::Callback)
        };
        (0..seen.events.len()).filter(|place| *place != caught && matters(place)).collect()
    }

    /// Those of a scene that matter, around the one that was aimed at.
    pub(super) fn statements(
        &self,
        alarm @ Alarm { scene, .. }: &Alarm,
        seen: &Observation,
    ) -> Vec<Statement> {
        let Some(caught) = seen.caught else { return Vec::new() };
        let (before, later): (Vec<_>, Vec<_>) =
            self.that_matter(alarm, seen, caught).into_iter().partition(|place| *place < caught);
        let line = |is_rival, text: &str| Statement {
            request: usize::from(is_rival),
            text: clip(text, 2 * WIDTH),
            is_marked: false,
        };
        let said = |all: Vec<usize>| {
            let own = |it| Some(line(seen.is_of_the_rival(&seen.events[it]), &self.statement(seen, it)?));
            let mut all = Vec::from_iter(all.into_iter().filter_map(own));
            all.dedup();
            all
        };
        let profile = |all: Vec<Statement>, most: usize| {
            let rest =
                all.get(most).map(|it| line(it.request > 0, &format!("… and {} more", all.len() - most)));
            all.into_iter().take(most).chain(rest)
        };
        let mut lines = said(before);
        lines.drain(..lines.len().saturating_sub(CONTEXT));
        let (meanwhile, after): (Vec<_>, Vec<_>) =
            later.into_iter().partition(|it| seen.events[*it].at_ns < seen.released_ns);
        let (is_held, marked) =
            (seen.answers.len() > 1, |text: &str| Statement { is_marked: true, ..line(false, text) });
        let mut meanwhile = said(meanwhile);
        // A rival may only wait, or write a value that SQLite already has. Its column would then be empty.
        let hold = seen.events[caught].at_ns..seen.released_ns;
        if meanwhile.is_empty() && seen.answers.get(1).is_some_and(|rival| hold.contains(&rival.sent_ns)) {
            meanwhile.push(line(true, "[starts meanwhile]"));
        }
        lines.extend(is_held.then(|| marked("[is held]")).into_iter().chain(profile(meanwhile, 2 * CONTEXT)));
        let mark = if is_held { String::new() } else { format!("[{}] ", self.kind.words(None)) };
        lines.push(marked(&format!("{mark}{}", self.statement(seen, caught).unwrap_or_default())));
        if scene.handover().is_some() {
            // From here on both requests run, and they may share a connection or a file.
            lines.push(Statement { request: 1, ..marked("[gets each lock that the other releases]") });
            return lines;
        }
        lines.into_iter().chain(profile(said(after), CONTEXT)).collect()
    }

    pub(super) fn story(&self, at: &str, scene: &Scene, seen: &Observation, end: String) -> Vec<Line> {
        let (machines, mut lines) = (&self.setting.machines, Vec::new());
        let mut say = |at_ns, who: &str, text: String, tone| {
            lines.push(Line {
                at_ns,
                who: who.to_owned(),
                text: clip(&(self.hide)(&text), 2 * WIDTH),
                tone,
                entry: None,
            });
        };
        let retries = scene.retries.iter().copied().zip(&seen.retries).map(|it| (it, " again"));
        for ((place, Answer { sent_ns, at_ns, words, .. }), again) in
            seen.answers.iter().enumerate().map(|it| (it, "")).chain(retries)
        {
            let (request, who) = (&scene.requests[place], format!("request {}", place + 1));
            let profile = &self.setting.rehearsal.profiles[request.step];
            let edit = match &request.body {
                Some(_) if self.setting.prelude.pair.is_some() => " with a higher amount".to_owned(),
                Some(_) => format!(" with {at}"),
                None if request.is_second => " by the second user".to_owned(),
                None if !request.replacements.is_empty() => " with a fresh value".to_owned(),
                None => String::new(),
            };
            say(*sent_ns, &who, format!("{} {}{edit}{again}", profile.method, profile.path), Tone::Plain);
            say(*at_ns, &who, format!("⇒ {}", clip(words, WIDTH)), Tone::Plain);
        }
        if let Some(caught) = seen.caught {
            let aimed = &seen.events[caught];
            if let Cause::Delivery(place) = aimed.cause
                && let Some(delivery) = seen.events.get(place).filter(|it| it.act == Act::Receive)
            {
                say(
                    delivery.at_ns,
                    &machines[delivery.actor],
                    format!("gets {}", self.shape(delivery)),
                    Tone::Plain,
                );
            }
            let what = predicate(scene.fault());
            let statement = self.statement(seen, caught).unwrap_or_else(|| self.shape(aimed));
            say(aimed.at_ns, &machines[aimed.actor], format!("{what} {statement}"), Tone::Fault);
            if seen.released_ns > 0 {
                say(seen.released_ns, &machines[aimed.actor], "goes on with it".into(), Tone::Fault);
            }
        }
        match scene.kind {
            SceneKind::PowerLoss(_) => {
                say(seen.answers[0].at_ns, "all machines", "lose power, and start again".into(), Tone::Fault)
            }
            SceneKind::Lag => {
                say(seen.answers[0].sent_ns, "replicas", "hear nothing for a while".into(), Tone::Fault)
            }
            _ if self.setting.waits_for_jobs => {
                say(seen.at_ns, "all machines", "have had hours for leases and retries".into(), Tone::Plain)
            }
            _ => {}
        }
        say(seen.at_ns, "", end, Tone::Violation);
        lines.sort_by_key(|line| line.at_ns);
        lines
    }
}

/// What a fault does to a machine, in words that a statement can follow.
fn predicate(fault: Option<Fault>) -> &'static str {
    match fault {
        Some(Fault::Outage) => "loses its server before",
        Some(Fault::LostReply) => "gets no reply to",
        Some(Fault::Kill) => "is killed before",
        Some(Fault::Stop) => "is asked to end while it is held before",
        Some(Fault::Start) => "is held, while another instance starts, before",
        Some(Fault::Repeat) => "sends this, and later once more:",
        Some(Fault::Overlap) => "gets the callback once more, while it is held before",
        Some(Fault::Delay) => "is held for some seconds before",
        _ => "is held before",
    }
}
