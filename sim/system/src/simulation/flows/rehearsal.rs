//! The whole flow once, without faults. It shows which steps work, which of them write, and where.

use super::naming::{is_a_guarded_command, is_a_login, is_a_logout, is_a_return, is_about_logins, plain};
use super::scene::is_logged_out;
use super::stores::Whereabouts;
use super::user::User;
use crate::search::Subject;
use crate::simulation::wiretap::{Heard, Peer};
use crate::states::without_numbers;
use rt::time::sleep;
use seedstorm_load::Script;
use seedstorm_workloads::flows::{Failure, Reply, Step, Walk};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// After a step that may write, for the work that it leaves to the background.
pub(super) const PAUSE: Duration = Duration::from_millis(1200);
/// The most that is kept of a user's pause between two polls.
const LONGEST_POLL: Duration = Duration::from_secs(10);
/// What programs still say so long after the flow, and for as long again, they say all the time.
const IDLING: Duration = Duration::from_secs(6);
pub(super) const MOST_SUBJECTS: usize = 200;
/// A suite sends the same request in many tests.
pub(super) const MOST_OF_A_ROUTE: usize = 3;
pub(super) const SESSIONS: [&str; 3] = ["session", "sessions", "django_session"];
const PASSWORDS: [&str; 5] = ["passw", "pwd", "\"pass\"", "pass=", "client_secret"];

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Role {
    /// It has failed, was not sent, or is meant to be refused.
    #[default]
    None,
    Read,
    Write,
    Login,
    Logout,
}

/// What one step has done.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Part {
    pub(super) role: Role,
    /// A write that is taken for one only by a guess. It may still be what shows the damage of others.
    reads_too: bool,
    /// A GET that seems to be meant to write, whatever its role. It must not change what the other reads show.
    pub(super) is_a_writing_link: bool,
    pub(super) status: Option<u16>,
    pub(super) failure: Option<String>,
    pub(super) is_logged_out: bool,
    /// Its status is that of a success, and its body has nothing but errors.
    pub(super) has_only_errors: bool,
    has_password: bool,
    has_body: bool,
    /// The system calls of all machines.
    cost: u64,
    /// Until its reply, and in the pause after that.
    own: Vec<Heard>,
    late: Vec<Heard>,
}

impl Part {
    fn redirects(&self) -> bool {
        matches!(self.status, Some(301..=303))
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Rehearsal {
    pub(super) parts: Vec<Part>,
    /// The shapes of the statements that need no request.
    pub(super) background: BTreeSet<String>,
    /// The shapes of the statements with which most reads write, such as the time of a session.
    usual: BTreeSet<String>,
    pub(super) stores: Whereabouts,
}

fn calls() -> u64 {
    seedstorm::guest::inspect::usage().iter().map(|machine| machine.calls).sum()
}

/// What the importer has added to the name of a step whose path does not tell what it does.
fn operation_of(step: &Step) -> &str {
    step.name.split(['(', ')']).nth(1).unwrap_or_default()
}

/// As GraphQL says that a request has failed.
fn has_only_errors(reply: &Reply) -> bool {
    let body: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
    let is_empty =
        |data: &Value| data.is_null() || data.as_object().is_some_and(|it| it.values().all(Value::is_null));
    reply.status == Some(200)
        && body["errors"].as_array().is_some_and(|it| !it.is_empty())
        && body.as_object().is_some_and(|it| {
            it.iter().all(|(key, it)| ["errors", "extensions"].contains(&&**key) || is_empty(it))
        })
}

impl User<'_> {
    /// `tell` gets each reply as it comes.
    pub(super) async fn rehearse(&self, tell: impl Fn(usize, Option<&Reply>)) -> Rehearsal {
        let (mut walk, mut all) = (Walk::default(), Rehearsal::default());
        self.tap().listen();
        for number in 0..self.steps().len() {
            let calls_before = calls();
            let (mut reply, own) = (self.go_on(number, &mut walk).await, self.tap().listen());
            let (is_logged_out, has_only_errors) =
                reply.as_ref().map_or((false, false), |it| (is_logged_out(it), has_only_errors(it)));
            if let Some(reply) = reply.as_mut().filter(|_| has_only_errors) {
                reply.failure.get_or_insert((Failure::Unexpected, "its reply has only `errors`".into()));
            }
            tell(number, reply.as_ref());
            self.pause_after(number).await;
            let Reply { sent: [_, body], status, failure, .. } = reply.unwrap_or_default();
            let failure = failure.map(|it| it.1);
            let (has_password, has_body) =
                (PASSWORDS.iter().any(|it| body.to_lowercase().contains(it)), !body.is_empty());
            all.parts.push(Part {
                role: Role::None,
                reads_too: false,
                is_a_writing_link: false,
                cost: calls() - calls_before,
                status,
                failure,
                is_logged_out,
                has_only_errors,
                has_password,
                has_body,
                own,
                late: self.tap().listen(),
            });
        }
        sleep(IDLING).await;
        let last = self.tap().listen();
        all.parts.last_mut().into_iter().for_each(|part| part.late.extend(last.clone()));
        sleep(IDLING).await;
        all.background = self.tap().listen().into_iter().map(|it| it.shape).collect();
        all.stores = Whereabouts::of(&self.tap(), all.heard());
        self.cast(&mut all);
        all
    }

    /// The time that a user has spent on reading is cut short, but not that between two polls.
    pub(super) async fn pause_after(&self, number: usize) {
        let step = &self.steps()[number];
        let pause = self.pause_of_a_poll(number);
        sleep(match step.is_safe() {
            true => pause.unwrap_or(step.think.min(PAUSE / 10)),
            false => pause.unwrap_or(step.think.min(Script::THINK_MAX)).max(PAUSE),
        })
        .await;
    }

    /// A poll is the same read again, or a route three times in a row, or two reads in turn.
    pub(super) fn pause_of_a_poll(&self, number: usize) -> Option<Duration> {
        let (step, next) = (&self.steps()[number], self.steps().get(number + 1)?);
        let recurs = |distance: isize| {
            let other = number.checked_add_signed(distance).and_then(|it| self.steps().get(it));
            other.is_some_and(|it| {
                it.method == step.method && it.path.split('?').next() == step.path.split('?').next()
            })
        };
        let has_the_period = |it: isize| recurs(it) && (recurs(2 * it) || recurs(-it));
        let is_a_poll = has_the_period(1)
            || step.is_safe() && next.is_safe() && (next.path == step.path || has_the_period(2));
        is_a_poll.then(|| step.think.min(LONGEST_POLL))
    }

    fn cast(&self, all: &mut Rehearsal) {
        let safe = Vec::from_iter(
            all.parts
                .iter()
                .zip(self.steps())
                .filter(|(part, step)| step.is_safe() && !part.redirects())
                .map(|(part, _)| BTreeSet::from_iter(all.writing(part).map(|it| it.shape.clone()))),
        );
        let is_usual =
            |shape: &&String| safe.iter().filter(|it| it.contains(*shape)).count() * 2 > safe.len().max(2);
        all.usual = safe.iter().flatten().filter(is_usual).cloned().collect();
        for (number, step) in self.steps().iter().enumerate() {
            let (part, path) = (&all.parts[number], plain(&step.path));
            let has = |words: &[&str]| words.iter().any(|word| path.contains(word));
            let operation = operation_of(step);
            let route = path.split('?').next().unwrap_or_default();
            let last = route.rsplit('/').find(|it| !it.is_empty()).unwrap_or_default();
            let asks = part.own.iter().any(|it| !it.reads.is_empty())
                || has(&["search", "query", "list", "graphql"]) && !all.stores.is_empty();
            let only_asks = step.method == "POST"
                && asks
                && all.written(part).is_empty()
                && !part.has_password
                && !part.own.iter().any(|it| it.is_opaque || it.is_on_disk() || self.is_external(it));
            // SQLite does not tell the time of a session from other data, so beside a token any write counts.
            let writes_at_all = part.own.iter().any(|it| !it.writes.is_empty() || it.is_on_disk());
            let changes_data = part.redirects() && !all.data_written(part).is_empty();
            let is_a_deletion = has(&["delete", "remove"]) && !all.written(part).is_empty();
            let is_guarded = is_a_guarded_command(&step.path) && writes_at_all;
            let is_a_writing_link = step.is_safe() && (changes_data || is_a_deletion || is_guarded);
            let is_a_command = is_a_deletion || is_guarded || changes_data && !is_a_return(&step.path);
            let reads_too = is_a_writing_link && !is_a_deletion && !(is_guarded && part.redirects());
            all.parts[number].role = match () {
                () if part.failure.is_some()
                    || part.status.is_none_or(|status| status >= 400 && !step.is_safe()) =>
                {
                    Role::None
                }
                () if is_a_logout(&step.path) || is_a_logout(operation) => Role::Logout,
                () if !step.is_safe() && is_a_login(operation) => Role::Login,
                () if part.has_password
                    && is_about_logins(&step.path)
                    && !has(&["register", "signup", "password"])
                    && !["users", "accounts"].contains(&last) =>
                {
                    Role::Login
                }
                () if step.is_safe() && !is_a_command || only_asks => Role::Read,
                () => Role::Write,
            };
            all.parts[number].is_a_writing_link = is_a_writing_link;
            all.parts[number].reads_too = reads_too && all.parts[number].role == Role::Write;
        }
    }

    pub(super) fn is_external(&self, heard: &Heard) -> bool {
        matches!(heard.to, Peer::Server(machine, _) if self.context.system.machines[machine].is_external)
    }

    /// The steps that are put on trial.
    pub(super) fn tried(&self, all: &Rehearsal) -> Vec<usize> {
        let mut counts = BTreeMap::new();
        let is_rare = |number: &usize| {
            let step = &self.steps()[*number];
            let operation = operation_of(step);
            let route =
                (&step.method, without_numbers(&step.path), operation, all.written(&all.parts[*number]));
            *counts.entry(route).and_modify(|count| *count += 1).or_insert(1) <= MOST_OF_A_ROUTE
        };
        let mut tried = Vec::from_iter(all.with_role(Role::Write).filter(is_rare).take(MOST_SUBJECTS));
        tried.extend(
            all.with_role(Role::Login).take(usize::from(!self.replica_links(&all.stores).is_empty())),
        );
        tried.sort_unstable();
        tried
    }

    /// The same for the search, each with the later steps that touch its data, the likeliest first.
    pub(super) fn subjects(&self, all: &Rehearsal) -> Vec<Subject> {
        let changes_data = |number: usize| {
            let part = &all.parts[number];
            part.own.iter().any(Heard::is_on_disk) && all.stores.is_empty()
                || !all.data_written(part).is_empty()
        };
        let subject = |number: usize| {
            let part = &all.parts[number];
            let can_be_sent = |other: &usize| self.way_to(all, *other, number).is_some();
            // A read that fills a cache races with whatever makes that stale.
            let caching = all.with_role(Role::Read).filter(|it| !all.written(&all.parts[*it]).is_empty());
            let others =
                all.with_role(Role::Write).filter(|other| *other > number).chain(caching).filter(can_be_sent);
            let mut ranked = Vec::from_iter(others.map(|other| (self.likeness(all, [number, other]), other)));
            ranked.sort_by(|one, other| other.0.total_cmp(&one.0));
            let commits = part.own.iter().filter(|it| it.commits && !all.usual.contains(&it.shape)).count();
            Subject {
                load: self.load.index,
                name: self.name(number),
                partners: ranked
                    .into_iter()
                    .filter(|it| it.0 > 0.0)
                    .map(|(_, other)| self.name(other))
                    .collect(),
                after: all
                    .with_role(Role::Write)
                    .take_while(|it| *it < number)
                    .map(|it| self.name(it))
                    .collect(),
                is_login: part.role == Role::Login,
                can_wait: match changes_data(number) {
                    true => self.is_a_repeat(all, number) || self.steps()[number].is_safe(),
                    false => all.with_role(Role::Write).any(changes_data),
                },
                has_body: part.has_body,
                cost: part.cost,
                calls: part.own.iter().any(|it| !it.is_on_disk()),
                is_one_transaction: commits == 1 && !part.own.iter().any(Heard::is_on_disk),
                has_replicas: !self.replica_links(&all.stores).is_empty(),
            }
        };
        self.tried(all).into_iter().map(subject).collect()
    }

    /// Whether an earlier step of its route has written the same tables.
    fn is_a_repeat(&self, all: &Rehearsal, step: usize) -> bool {
        let own = |step: usize| (self.route(step), all.data_written(&all.parts[step]));
        all.with_role(Role::Write).take_while(|it| *it < step).any(|it| own(it) == own(step))
    }

    /// The forms and logins from step `from` on that `step` has values from, in order. `None` if it needs a step that writes.
    pub(super) fn way_to(&self, all: &Rehearsal, step: usize, from: usize) -> Option<BTreeSet<usize>> {
        let (steps, mut way, mut ahead) = (self.steps(), BTreeSet::new(), vec![step]);
        while let Some(next) = ahead.pop() {
            for name in &steps[next].needs {
                let giver = (0..next).find(|it| steps[*it].gives.contains(name))?;
                let Part { role, reads_too, .. } = all.parts[giver];
                (giver < from || reads_too || matches!(role, Role::Read | Role::Login)).then_some(())?;
                ahead.extend((giver >= from && way.insert(giver)).then_some(giver));
            }
        }
        Some(way)
    }

    /// By their tables. Where those cannot be heard, by their paths and ids.
    fn likeness(&self, all: &Rehearsal, pair: [usize; 2]) -> f64 {
        let overlap = |one: &BTreeSet<String>, other| {
            one.intersection(other).count() as f64 / one.union(other).count().max(1) as f64
        };
        let [writes, others] = pair.map(|it| all.written(&all.parts[it]));
        let reads =
            pair.map(|it| BTreeSet::from_iter(all.parts[it].own.iter().flat_map(|it| it.reads.clone())));
        let words = pair.map(|it| &self.steps()[it]).map(|step| {
            BTreeSet::from_iter(
                step.path.split('/').map(str::to_owned).chain(step.needs.iter().map(usize::to_string)),
            )
        });
        let by_tables =
            overlap(&writes, &others) + (overlap(&reads[0], &others) + overlap(&writes, &reads[1])) / 4.0;
        let is_possible = by_tables > 0.0 || writes.is_empty() || others.is_empty();
        if is_possible { by_tables + overlap(&words[0], &words[1]) / 10.0 } else { 0.0 }
    }
}

impl Rehearsal {
    pub(super) fn with_role(&self, role: Role) -> impl Iterator<Item = usize> {
        (0..self.parts.len()).filter(move |number| self.parts[*number].role == role)
    }

    /// The steps that show the state.
    pub(super) fn reads(&self) -> impl Iterator<Item = usize> {
        (0..self.parts.len()).filter(|it| self.parts[*it].role == Role::Read || self.parts[*it].reads_too)
    }

    pub(super) fn heard(&self) -> impl Iterator<Item = &Heard> + Clone {
        self.parts.iter().flat_map(|part| part.own.iter().chain(&part.late))
    }

    /// Whether the stores that can be read have all that a step leaves behind.
    pub(super) fn is_all_stored(&self, user: &User<'_>, step: usize) -> bool {
        let part = &self.parts[step];
        let is_elsewhere = |it: &Heard| it.is_opaque && !user.is_external(it);
        !self.written(part).is_empty() && !part.own.iter().any(is_elsewhere)
    }

    /// Whether it is still at work after its reply, or keeps data in files whose contents only the reads show.
    pub(super) fn has_loose_ends(&self, step: usize) -> bool {
        let (part, is_news) = (&self.parts[step], |it: &&Heard| !self.background.contains(&it.shape));
        let has_files = part.own.iter().filter(is_news).any(|it| it.is_on_disk())
            && part.own.iter().all(|it| it.sqlite_file().is_none());
        has_files
            || part.late.iter().filter(is_news).any(|it| !it.writes.is_empty() || it.sqlite_file().is_some())
    }

    /// Tables, and whole databases of SQLite's.
    pub(super) fn written(&self, part: &Part) -> BTreeSet<String> {
        let tables =
            self.writing(part).flat_map(|it| it.writes.iter().map(String::as_str).chain(it.sqlite_file()));
        tables.map(str::to_owned).collect()
    }

    /// The same without the tables of sessions.
    fn data_written(&self, part: &Part) -> BTreeSet<String> {
        let mut tables = self.written(part);
        tables.retain(|it| !SESSIONS.contains(&it.as_str()));
        tables
    }

    fn writing<'p>(&self, part: &'p Part) -> impl Iterator<Item = &'p Heard> {
        let own = part.own.iter().chain(part.late.iter().filter(|it| !self.background.contains(&it.shape)));
        own.filter(|it| {
            (!it.writes.is_empty() || it.sqlite_file().is_some()) && !self.usual.contains(&it.shape)
        })
    }
}
