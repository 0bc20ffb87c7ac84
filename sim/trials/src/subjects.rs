//! Which steps are put on trial, and which others may race with them. Pure.

use crate::jobs::Jobs;
use crate::lab::Asset;
use crate::rehearsal::{Effect, Footprint, Rehearsal, StepProfile, Touch};
use seedstorm_plan::TrialKind;
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::trace::Act;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const MOST_SUBJECTS: usize = 200;
/// A suite sends the same request in many tests.
pub(crate) const MOST_OF_AN_ACTION: usize = 3;

/// A step that can be put on trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Subject {
    /// The index of its workload.
    pub load: usize,
    /// No other step has it.
    pub name: String,
    /// The steps that touch its data, the likeliest first.
    pub partners: Vec<String>,
    /// Those of them whose races with it are unlikely to do damage. They are the last.
    pub(crate) distant: Vec<String>,
    /// Those of them that are [incidental](Self::is_incidental).
    pub(crate) incidental_partners: Vec<String>,
    /// Those of them that are reads, and fill a cache.
    pub(crate) caching: Vec<String>,
    /// The later steps that touch the data of its jobs.
    pub(crate) followers: Vec<String>,
    /// The earlier steps that a smaller case may leave out.
    pub after: Vec<String>,
    /// It repeats an earlier step, changes no data that can be seen, or is a `GET` or perhaps a login.
    pub can_wait: bool,
    /// It changes no data of its own, although other steps do.
    pub(crate) is_incidental: bool,
    /// In system calls.
    pub cost: u64,
    /// A [`fingerprint`] of its name, its statements and what they change.
    pub trace: u64,
    /// All that it does is to log in.
    pub(crate) is_login: bool,
    /// It gets the user a credential. A session may be lost in a fault, but has to work at once.
    pub(crate) gives_a_credential: bool,
    /// It was heard to change nothing before its reply, so it can have changed nothing but memory.
    pub(crate) is_silent: bool,
    pub(crate) has_body: bool,
    /// It talks to a server.
    pub calls: bool,
    pub(crate) is_one_transaction: bool,
    pub(crate) has_replicas: bool,
    pub(crate) jobs: Jobs,
    pub(crate) callbacks: Jobs,
    pub(crate) is_a_callback: bool,
    /// A second user can be had before it.
    pub(crate) has_a_second_user: bool,
    /// It adds rows, and follows another write of its user.
    pub(crate) may_use_a_check: bool,
    /// It changes data, and does not only delete.
    pub(crate) may_run_out: bool,
    /// It is the first on trial, and the application has replicas.
    pub(crate) is_first_on_replicas: bool,
    /// It or a read that is tried with it calls any server, or one that is no database.
    pub(crate) calls_with_its_reads: bool,
    pub(crate) has_a_dependency: bool,
    /// It adds rows that a read asks for.
    pub(crate) fills_a_list: bool,
    /// The kinds of trial in which it stands for other steps in the sweep.
    pub(crate) represents: BTreeSet<TrialKind>,
}

/// Requests on one route are the same action if they change the same things with the same statements.
type Action<'r> = (&'r str, String, Footprint, BTreeSet<&'r str>);

/// A hash that is the same in every build and on every host.
pub fn fingerprint(value: &impl Serialize) -> u64 {
    xxhash_rust::xxh3::xxh3_64(&serde_json::to_vec(value).unwrap_or_default())
}

pub(crate) fn route(profile: &StepProfile) -> &str {
    let numbered = profile.name.rsplit_once(" #").filter(|(_, number)| number.parse::<u32>().is_ok());
    numbered.map_or(&profile.name, |(route, _)| route)
}

/// The experiments find the login of one user. Those of others write only sessions, and are dear, since they hash a password.
fn is_named_like_a_login(name: &str) -> bool {
    let mut spaced = String::from(" ");
    for letter in name.chars().chain([' ']) {
        let ends_a_word = !letter.is_ascii_lowercase() && spaced.ends_with(|it: char| it != ' ');
        spaced.extend(ends_a_word.then_some(' '));
        spaced.extend(letter.is_ascii_alphabetic().then(|| letter.to_ascii_lowercase()));
    }
    [" login ", " log in ", " signin ", " sign in "].iter().any(|it| spaced.contains(it))
}

impl Rehearsal {
    fn action(&self, step: usize) -> Action<'_> {
        let profile = &self.profiles[step];
        let stored = self.data_changes(profile).filter(|(asset, _)| !matches!(asset, Asset::File(..)));
        let writes = profile
            .own
            .iter()
            .filter(|it| self.is_foreground(it) && (self.is_a_write(it) || self.is_in_a_data_file(it)));
        let path = without_numbers(profile.path.split('?').next().unwrap_or_default());
        let (stored, mut shapes) =
            (Footprint::from_iter(stored.cloned()), BTreeSet::from_iter(writes.map(|it| it.shape())));
        // All steps change a file of unknown content alike, so only their replies tell them apart.
        if stored.is_empty() && !profile.is_safe {
            shapes.extend(profile.columns.iter().map(String::as_str));
        }
        (&profile.method, path, stored, shapes)
    }

    /// How often a file is written depends on how full it is, so only the statements count in their order.
    fn trace(&self, step: usize) -> u64 {
        let profile = &self.profiles[step];
        let statements = profile.own.iter().filter(|it| self.is_foreground(it) && it.file().is_none());
        let statements = Vec::from_iter(statements.map(|it| (it.shape(), it.statement.commits)));
        let locks = profile.own.iter().filter(|it| it.act == Act::Lock).count();
        fingerprint(&(&profile.name, self.action(step), statements, locks, &profile.columns))
    }

    /// The name of the first step with the same route that does the same. It tells causes apart.
    pub(crate) fn action_name(&self, step: usize) -> &str {
        let (own, action) = (route(&self.profiles[step]), self.action(step));
        self.name(
            (0..step)
                .find(|it| route(&self.profiles[*it]) == own && self.action(*it) == action)
                .unwrap_or(step),
        )
    }

    /// The steps that are put on trial.
    pub fn tried(&self) -> Vec<usize> {
        let (mut counts, actions) =
            (BTreeMap::new(), Vec::from_iter((0..self.profiles.len()).map(|step| self.action(step))));
        let is_rare = |step: &usize| {
            let (action, profile) = (&actions[*step], &self.profiles[*step]);
            // Steps of which nothing is known are not known to be the same.
            let name = (action.2.is_empty() && action.3.is_empty()).then(|| route(profile));
            // On a route that serves several actions, the request chooses the code, and only statements would show which.
            let is_a_sibling =
                |other: &Action<'_>| (other.0, &other.1) == (action.0, &action.1) && other != action;
            let request =
                (!self.is_heard(*step) && actions.iter().any(is_a_sibling)).then_some(profile.request);
            *counts.entry((action, name, request)).and_modify(|count| *count += 1).or_insert(1)
                <= MOST_OF_AN_ACTION
        };
        let all = 0..self.profiles.len();
        let mut tried = Vec::from_iter(
            all.clone()
                .filter(|it| self.profiles[*it].may_write() && !self.profiles[*it].is_unanswered)
                .filter(is_rare)
                .take(MOST_SUBJECTS),
        );
        tried.extend(
            all.filter(|it| self.profiles[*it].effect == Effect::LogsIn && !self.stores.replicas.is_empty()),
        );
        tried.sort_unstable();
        tried
    }

    /// The same for the search, in the workload of this index.
    pub fn subjects(&self, load: usize) -> Vec<Subject> {
        let sessions = self.sessions();
        let changes_data = |step: usize| {
            let profile = &self.profiles[step];
            profile.effect == Effect::Writes
                && self.data_changes(profile).any(|(asset, _)| !sessions.contains(asset))
        };
        let is_any_data_seen = (0..self.profiles.len()).any(changes_data);
        let tried = self.tried();
        let subject = |step: usize| {
            let profile = &self.profiles[step];
            let is_on_disk = profile.own.iter().any(|it| self.is_in_a_data_file(it));
            let is_kept = |table: &String| !self.bookkeeping.iter().any(|(it, _)| it.name() == table);
            let commits = profile.own.iter().map(|it| &it.statement);
            let commits =
                commits.filter(|it| it.commits && (it.writes.is_empty() || it.writes.iter().any(is_kept)));
            let calls = profile.own.iter().any(|it| it.file().is_none());
            Subject {
                load,
                name: profile.name.clone(),
                after: (0..step)
                    .filter(|it| self.is_optional(*it))
                    .map(|it| self.name(it).to_owned())
                    .collect(),
                can_wait: match changes_data(step) {
                    true => {
                        profile.is_safe
                            || self.action_name(step) != profile.name
                            || is_named_like_a_login(&profile.name)
                    }
                    false => is_any_data_seen,
                },
                is_incidental: is_any_data_seen && self.is_incidental_step(step),
                cost: profile.cost,
                trace: self.trace(step),
                is_login: profile.effect == Effect::LogsIn,
                gives_a_credential: self.login_before(step + 1).last() == Some(&step),
                is_silent: profile.effect == Effect::Unknown
                    && profile.shows
                    && (!calls || profile.may_work_late)
                    && is_any_data_seen,
                has_body: profile.has_body,
                calls,
                is_one_transaction: commits.count() == 1 && !is_on_disk,
                has_replicas: !self.stores.replicas.is_empty(),
                is_first_on_replicas: tried.first() == Some(&step) && !self.replicas.is_empty(),
                ..self.company_of(step)
            }
        };
        let mut subjects = Vec::from_iter(tried.iter().copied().map(subject));
        self.choose_representatives(&tried, &mut subjects);
        subjects
    }

    /// The fields of a subject that say whom it meets: other steps, jobs, callbacks and users.
    fn company_of(&self, step: usize) -> Subject {
        let profile = &self.profiles[step];
        let names = |steps: &[usize]| Vec::from_iter(steps.iter().map(|it| self.name(*it).to_owned()));
        let (close, distant): (Vec<_>, Vec<_>) = self
            .partners(step)
            .into_iter()
            .partition(|other| self.may_form_a_cycle([step, *other]) && !self.needs_a_value_of(*other, step));
        let fills_a_cache = |it: &&usize| {
            self.profiles[**it].effect == Effect::None
                && self
                    .footprint(&self.profiles[**it])
                    .any(|(asset, _)| matches!(asset, Asset::Keys(..)) && self.caches.contains(asset))
        };
        let is_incidental = |partner: &usize| self.is_incidental_step(*partner);
        let second_user = self.second_user.as_ref().filter(|it| !it.bound_steps.contains(&step));
        let signed_in = second_user.and_then(|it| it.steps.last()).filter(|it| **it < step);
        let with = self.tried_with(step);
        Subject {
            calls_with_its_reads: with.iter().any(|it| self.calls(it.0).next().is_some()),
            has_a_dependency: with.iter().any(|it| self.dependencies(it.0).next().is_some()),
            fills_a_list: self.writes(step) && !self.lists_of(step).is_empty(),
            partners: [names(&close), names(&distant)].concat(),
            distant: names(&distant),
            incidental_partners: names(&Vec::from_iter(close.iter().copied().filter(is_incidental))),
            caching: names(&Vec::from_iter(close.iter().chain(&distant).filter(fills_a_cache).copied())),
            followers: names(&self.rivals_of_its_jobs(step)),
            jobs: self.jobs_of(step),
            callbacks: self.may_be_called_back(step),
            is_a_callback: profile.is_a_callback,
            has_a_second_user: signed_in.is_some() && !profile.is_a_callback && !profile.is_safe,
            may_use_a_check: signed_in.is_some_and(|it| (it + 1..step).any(|it| self.is_optional(it)))
                && self.data_changes(profile).any(|(_, touch)| *touch == Touch::Added),
            may_run_out: !profile.is_safe
                && !profile.is_a_callback
                && self.writes(step)
                && (!self.is_all_stored(step)
                    || self.data_changes(profile).any(|(_, touch)| *touch != Touch::Removed)),
            ..Subject::default()
        }
    }

    /// The later steps that touch the data of a step, the likeliest first.
    fn partners(&self, step: usize) -> Vec<usize> {
        // A read that fills a cache races with whatever makes that stale.
        let is_caching = |it: &StepProfile| it.effect == Effect::None && self.footprint(it).next().is_some();
        let others = (0..self.profiles.len())
            .filter(|it| *it > step && self.writes(*it) || is_caching(&self.profiles[*it]));
        let sendable = others.filter(|other| self.way_to(*other, step).is_some());
        let mut ranked = Vec::from_iter(sendable.map(|other| (self.likeness([step, other]), other)));
        ranked.sort_by(|one, other| other.0.total_cmp(&one.0));
        ranked.into_iter().filter(|it| it.0 > 0.0).map(|(_, other)| other).collect()
    }

    /// The forms and logins from step `from` on that `step` has values from, in order. `None` if it needs a step that
    /// writes, other than `from` itself: that one is sent twice.
    pub fn way_to(&self, step: usize, from: usize) -> Option<BTreeSet<usize>> {
        let (mut way, mut ahead) = (BTreeSet::new(), vec![step]);
        while let Some(next) = ahead.pop() {
            for name in &self.profiles[next].needs {
                let giver = (0..next).find(|it| self.profiles[*it].gives.contains(name))?;
                let StepProfile { shows, effect, .. } = self.profiles[giver];
                if giver == from && next == step && effect != Effect::LogsIn && self.writes(step) {
                    continue;
                }
                (giver < from || giver > from && shows || effect == Effect::LogsIn).then_some(())?;
                ahead.extend((giver >= from && way.insert(giver)).then_some(giver));
            }
        }
        Some(way)
    }

    /// By their tables. Where those cannot be heard, by their paths and ids.
    fn likeness(&self, pair: [usize; 2]) -> f64 {
        fn overlap<T: Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> f64 {
            one.intersection(other).count() as f64 / one.union(other).count().max(1) as f64
        }
        let profiles = pair.map(|it| &self.profiles[it]);
        let [writes, others] = profiles.map(|profile| {
            let changed = self
                .footprint(profile)
                .filter(|(it, _)| !matches!(it, Asset::File(..)))
                .map(|(it, _)| it.name());
            // What SQLite reads is not heard, so any two steps that write to one database may conflict.
            let files =
                profile.own.iter().filter(|it| self.is_in_a_journal(it)).filter_map(|it| self.sqlite_of(it));
            let named =
                profile.own.iter().filter(|it| self.is_foreground(it)).flat_map(|it| &it.statement.writes);
            let named = named
                .map(String::as_str)
                .filter(|name| self.bookkeeping.iter().all(|(it, _)| it.name() != *name));
            BTreeSet::from_iter(changed.chain(files).chain(named))
        });
        let reads = profiles.map(|it| {
            BTreeSet::from_iter(it.own.iter().flat_map(|it| &it.statement.reads).map(String::as_str))
        });
        let words = profiles.map(|it| {
            BTreeSet::from_iter(
                it.path.split('/').map(str::to_owned).chain(it.needs.iter().map(usize::to_string)),
            )
        });
        let by_tables =
            overlap(&writes, &others) + (overlap(&reads[0], &others) + overlap(&writes, &reads[1])) / 4.0;
        let is_unheard = |step: &usize| {
            self.has_hidden_writes(*step)
                && self.profiles[*step].own.iter().any(|it| it.statement.calls_a_function)
        };
        let is_possible =
            by_tables > 0.0 || writes.is_empty() || others.is_empty() || pair.iter().any(is_unheard);
        if is_possible { by_tables + overlap(&words[0], &words[1]) / 10.0 } else { 0.0 }
    }
}

impl Asset {
    pub(crate) fn name(&self) -> &str {
        let (Asset::Table(_, name) | Asset::Keys(_, name) | Asset::File(_, name)) = self;
        name
    }

    pub(crate) fn machine(&self) -> usize {
        let (Asset::Table(machine, _) | Asset::Keys(machine, _) | Asset::File(machine, _)) = self;
        *machine
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{rehearsal, step_that_adds_to};

    #[test]
    fn only_whole_words_name_a_login() {
        let logins =
            ["POST /login", "POST /users/sign_in #2", "POST /graphql (userLogin)", "POST /wp-login.php"];
        assert!(logins.into_iter().all(is_named_like_a_login));
        let others = ["POST /assign-invoice", "POST /cataloging", "POST /signing/7", "PUT /blog_index"];
        assert!(!others.into_iter().any(is_named_like_a_login));
    }

    #[test]
    fn requests_on_a_route_with_several_actions_are_alike_only_if_their_statements_show_it() {
        let tried = |tables: [&str; 5], are_heard: bool| {
            let step = |(request, table)| {
                let mut step = StepProfile { path: "/rpc".into(), request, ..step_that_adds_to(table) };
                step.own.retain(|_| are_heard);
                step
            };
            rehearsal((0..).zip(tables).map(step).collect()).tried()
        };
        let several = ["notes", "notes", "notes", "notes", "orders"];
        assert_eq!(tried(several, false), [0, 1, 2, 3, 4]);
        assert_eq!(tried(several, true), [0, 1, 2, 4]);
        assert_eq!(tried(["notes"; 5], false), [0, 1, 2]);
    }
}
