//! What the visit does without faults, as the experiments have found it. Plain data.

use crate::lab::{Asset, StoreLocations};
use crate::observation::{Answer, Refusal, is_a_redirect};
use seedstorm_protocols::trace::{Act, Event};
use seedstorm_protocols::{Statement, sqlite};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// After a step that may write, for the work that it leaves to the background.
pub const PAUSE: Duration = Duration::from_millis(1200);

const FEWEST_WRITERS_OF_A_LOG: usize = 6;

/// What a script or a procedure is said to write.
pub(crate) const ANY_TABLE: &str = "?";

/// The name of a table as statements are said to have it: without its schema.
pub(crate) fn bare(table: &str) -> &str {
    table.rsplit('.').next().unwrap_or(table)
}

/// What a step does to the application's data.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Effect {
    /// It has failed, was not sent, or is meant to be refused.
    #[default]
    Failed,
    /// It changes nothing but caches, and what every request changes.
    None,
    /// It may change what cannot be read, such as memory or an encrypted store.
    Unknown,
    Writes,
    /// It only gets the user a credential, and can be sent again for another.
    LogsIn,
}

/// How the rows of an asset have changed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Touch {
    Added,
    Removed,
    /// In this column. A file has none.
    Updated(String),
}

pub(crate) type Footprint = BTreeSet<(Asset, Touch)>;

/// One step, and what it has done.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct StepProfile {
    /// The name and the path have no secrets.
    pub(crate) name: String,
    pub(crate) method: String,
    pub(crate) path: String,
    /// Its method promises to change nothing.
    pub(crate) is_safe: bool,
    /// The numbers of the values that it uses, and of those that it extracts.
    pub(crate) needs: Vec<usize>,
    pub(crate) gives: Vec<usize>,
    pub(crate) effect: Effect,
    /// It is sent at the end of a scene, to show the state.
    pub(crate) shows: bool,
    pub(crate) status: Option<u16>,
    pub(crate) failure: Option<String>,
    /// Its status is that of a success, and it is a reply of GraphQL with nothing but errors.
    pub(crate) has_only_errors: bool,
    #[serde(default)]
    pub(crate) is_unanswered: bool,
    /// It belongs to the session of a WebSocket.
    #[serde(default)]
    pub(crate) is_in_a_session: bool,
    /// It is sent again until its reply matches.
    #[serde(default)]
    pub(crate) waits: bool,
    pub(crate) has_body: bool,
    /// A fingerprint of its path and body, without numbers and tokens.
    #[serde(default)]
    pub(crate) request: u64,
    /// Those of its reply.
    #[serde(default)]
    pub(crate) columns: BTreeSet<String>,
    /// Its reply is a redirect, whether that was followed or not.
    pub(crate) leads_to_a_page: bool,
    pub(crate) sets_a_cookie: bool,
    /// Its usual answer is that of a user without credentials, as that of a logout is.
    pub(crate) is_like_a_refusal: bool,
    /// The stores have changed soon after it, and nobody knows for which step.
    pub(crate) may_work_late: bool,
    /// The file says that it stands for a call from outside, which may come more than once.
    #[serde(default)]
    pub(crate) is_a_callback: bool,
    /// The system calls of all machines.
    pub(crate) cost: u64,
    /// The syncs of all machines until its reply.
    #[serde(default)]
    pub(crate) syncs: u64,
    /// The events until its reply, and in the pause after that.
    pub(crate) own: Vec<Event>,
    pub(crate) late: Vec<Event>,
    /// What has changed in those two times, apart from what changes without any request.
    pub(crate) changes: Footprint,
    pub(crate) late_changes: Footprint,
    /// The files that it has made, and removed again before the next step.
    #[serde(default)]
    pub(crate) temporary_files: BTreeSet<Asset>,
}

impl StepProfile {
    pub(crate) fn redirects(&self) -> bool {
        is_a_redirect(self.status)
    }

    pub(crate) fn may_write(&self) -> bool {
        matches!(self.effect, Effect::Writes | Effect::Unknown)
    }
}

/// How the application knows its user.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Credentials {
    /// A step that is refused without them, and how.
    pub(crate) probe: usize,
    pub(crate) refusal: Refusal,
    /// The steps that get new ones. It is empty if none can be sent again.
    pub(crate) login: Vec<usize>,
}

/// Each text of a request, and what stands for it.
pub(crate) type Replacements = Vec<(String, String)>;

/// How another user gets credentials.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SecondUser {
    pub(crate) steps: Vec<usize>,
    /// What tells that user's requests from those of the first.
    pub(crate) identity: Replacements,
    /// The steps that the visit itself sends with this user's cookies. There the first user is the rival.
    pub(crate) own_steps: BTreeSet<usize>,
    /// The steps that carry a value from this user's login in the visit, whoever sends them.
    pub(crate) bound_steps: BTreeSet<usize>,
}

/// What programs do when nobody asks for anything, and hours pass.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Schedules {
    /// The tables and keys that they name.
    pub(crate) named: BTreeSet<String>,
    /// They have changed the visit's data.
    pub(crate) change_data: bool,
    /// Some name that data only once a day.
    pub(crate) are_daily: bool,
    /// Some name that data after no leap, but within a minute that passes by itself.
    #[serde(default)]
    pub(crate) need_real_time: bool,
    /// The system calls of all machines when an hour has passed.
    #[serde(default)]
    pub(crate) cost_of_a_turn: u64,
    /// A program has ended while that time passed.
    #[serde(default)]
    pub(crate) is_unknown: bool,
    /// The replicas that look at that data on the same schedule as another.
    pub(crate) echoing: BTreeSet<usize>,
    /// The machines of those programs.
    #[serde(default)]
    pub(crate) machines: BTreeSet<usize>,
}

/// The whole visit.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Rehearsal {
    pub(crate) profiles: Vec<StepProfile>,
    /// The messages that later ones need on a new WebSocket.
    pub(crate) openings: BTreeSet<usize>,
    /// The shapes of the statements that need no request.
    pub(crate) background: BTreeSet<String>,
    /// What nearly every request changes, such as a log or the time of a session.
    pub(crate) bookkeeping: Footprint,
    /// The keys and files that reads write, and whose loss changes no read.
    pub(crate) caches: BTreeSet<Asset>,
    /// The keys among [`Self::sessions`] that an experiment has confirmed.
    pub(crate) session_keys: BTreeSet<Asset>,
    /// The same for tables. Those often hold data too, such as the keys of an API, so they only order the trials of pages.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) session_tables: BTreeSet<Asset>,
    pub(crate) credentials: Option<Credentials>,
    /// What the application sends by itself while it starts and in the minutes after that, if that is known.
    pub(crate) start: Option<Vec<Event>>,
    /// As [`crate::Lab::stores_without_routines`]. There, a statement reaches only the tables that it names.
    pub(crate) stores_without_routines: BTreeSet<usize>,
    /// As [`crate::Lab::declared_ids`].
    pub(crate) declared_ids: BTreeSet<(usize, String, String)>,
    /// As [`crate::Lab::foreign_keys`].
    pub(crate) foreign_keys: BTreeSet<(usize, [String; 4])>,
    pub(crate) second_user: Option<SecondUser>,
    /// The machines that the user's requests go to.
    pub(crate) fronts: BTreeSet<usize>,
    /// As [`crate::Lab::replicas`].
    pub(crate) replicas: BTreeSet<usize>,
    pub(crate) schedules: Schedules,
    /// As [`seedstorm_protocols::trace::Trace::key_names`].
    pub(crate) key_names: BTreeMap<usize, Vec<String>>,
    /// Where the data is.
    pub stores: StoreLocations,
}

impl Rehearsal {
    /// The name of a step, without secrets.
    pub fn name(&self, step: usize) -> &str {
        &self.profiles[step].name
    }

    /// Whether a smaller case may leave a step out. A case lists only such steps.
    pub fn is_optional(&self, step: usize) -> bool {
        self.writes(step) && !self.profiles[step].is_safe && !self.login_before(usize::MAX).contains(&step)
    }

    pub(crate) fn writes(&self, step: usize) -> bool {
        let profile = &self.profiles[step];
        profile.effect == Effect::Writes || profile.effect == Effect::Unknown && !profile.shows
    }

    /// Whether a step shows the state, and is not known to change what it shows.
    pub(crate) fn can_be_reread(&self, step: usize) -> bool {
        self.profiles[step].shows && !(self.writes(step) && self.profiles[step].is_safe)
    }

    /// Whether the application has any that can be read.
    pub(crate) fn has_stores(&self) -> bool {
        !self.stores.accounts.is_empty() || !self.stores.sqlite.is_empty()
    }

    /// The steps that show the state.
    pub(crate) fn reads(&self) -> impl Iterator<Item = usize> {
        (0..self.profiles.len()).filter(|it| self.profiles[*it].shows)
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = &Event> + Clone {
        self.profiles.iter().flat_map(|profile| profile.own.iter().chain(&profile.late))
    }

    /// Whether it would not have happened without a request. A program that waits for a lock tries it again and again.
    pub(crate) fn is_foreground(&self, event: &Event) -> bool {
        event.act != Act::Lock && !self.background.contains(event.shape())
    }

    /// The database of SQLite whose files an event changes.
    pub(crate) fn sqlite_of<'e>(&self, event: &'e Event) -> Option<&'e str> {
        let database = sqlite::database_of(event.file()?);
        self.stores.sqlite.iter().any(|it| it.0 == event.actor && it.1 == database).then_some(database)
    }

    /// Whether an event changes the log or the journal of a database of SQLite, as each of its transactions does.
    pub(crate) fn is_in_a_journal(&self, event: &Event) -> bool {
        let is_a_journal = |path: &str| path.ends_with(sqlite::LOG) || path.ends_with(sqlite::JOURNAL);
        self.sqlite_of(event).is_some() && event.file().is_some_and(is_a_journal)
    }

    /// Whether an event says that it changes a store.
    pub(crate) fn is_a_write(&self, event: &Event) -> bool {
        !event.statement.writes.is_empty() || self.is_in_a_journal(event)
    }

    /// Without those that every request writes.
    pub(crate) fn tables_written<'e>(&self, event: &'e Event) -> Vec<&'e String> {
        let is_data = |table: &&String| self.bookkeeping.iter().all(|(it, _)| it.name() != *table);
        event.statement.writes.iter().filter(is_data).filter(|_| self.is_foreground(event)).collect()
    }

    /// Whether an asset is a cache or mere bookkeeping.
    pub(crate) fn is_incidental(&self, asset: &Asset) -> bool {
        self.caches.contains(asset)
            || self.bookkeeping.contains(&(asset.clone(), Touch::Updated(String::new())))
    }

    /// Whether an event changes a file that may hold data.
    pub(crate) fn is_in_a_data_file(&self, event: &Event) -> bool {
        event.file().is_some_and(|path| {
            let is_an_index = self.sqlite_of(event).is_some() && path.ends_with(sqlite::INDEX);
            event.act != Act::Lock
                && !is_an_index
                && !self.is_incidental(&Asset::File(event.actor, path.to_owned()))
        })
    }

    /// What a step changes, apart from bookkeeping.
    pub(crate) fn footprint<'p>(&self, profile: &'p StepProfile) -> impl Iterator<Item = &'p (Asset, Touch)> {
        profile.changes.iter().chain(&profile.late_changes).filter(|it| !self.bookkeeping.contains(it))
    }

    /// The same without caches.
    pub(crate) fn data_changes<'p>(
        &self,
        profile: &'p StepProfile,
    ) -> impl Iterator<Item = &'p (Asset, Touch)> {
        self.footprint(profile).filter(|(asset, _)| !self.caches.contains(asset))
    }

    /// The files among those changes that outlast the request.
    pub(crate) fn data_files(&self, step: usize) -> impl Iterator<Item = &Asset> {
        let profile = &self.profiles[step];
        let assets = self.data_changes(profile).map(|(asset, _)| asset);
        assets.filter(|asset| matches!(asset, Asset::File(..)) && !profile.temporary_files.contains(asset))
    }

    /// Whether a step was seen to change more than sessions and caches.
    pub(crate) fn changes_data(&self, step: usize) -> bool {
        self.data_changes(&self.profiles[step]).any(|(asset, _)| !self.session_keys.contains(asset))
    }

    /// Whether a step removes rows, or changes what only the reads show.
    pub(crate) fn may_delete(&self, step: usize) -> bool {
        !self.is_all_stored(step)
            || self.data_changes(&self.profiles[step]).any(|(_, touch)| *touch == Touch::Removed)
    }

    /// The tables and keys to which a login adds: those of the sessions.
    pub(crate) fn sessions(&self) -> BTreeSet<&Asset> {
        let logins = self.credentials.iter().flat_map(|it| it.login.last());
        let changes = logins.flat_map(|step| &self.profiles[*step].changes);
        changes.filter(|(_, touch)| *touch == Touch::Added).map(|(asset, _)| asset).collect()
    }

    /// Whether a step changes a table that none of its statements names, as a function or a trigger does.
    pub(crate) fn has_hidden_writes(&self, step: usize) -> bool {
        let profile = &self.profiles[step];
        let is_named = |table: &str| {
            profile.own.iter().any(|it| it.statement.writes.iter().any(|it| it == table || it == bare(table)))
        };
        profile.changes.iter().any(|(asset, _)| matches!(asset, Asset::Table(_, name) if !is_named(name)))
    }

    /// Whether the stores that can be read have all that a step leaves behind.
    pub(crate) fn is_all_stored(&self, step: usize) -> bool {
        let profile = &self.profiles[step];
        self.footprint(profile).any(|(asset, _)| !matches!(asset, Asset::File(..)))
            && !profile.own.iter().any(|it| it.statement.is_opaque && !it.is_external)
    }

    /// Whether a step is still at work after its reply.
    pub(crate) fn works_late(&self, step: usize) -> bool {
        let is_work = |event: &Event| self.is_a_write(event) || event.act == Act::Receive;
        self.profiles[step].late.iter().any(|event| self.is_foreground(event) && is_work(event))
    }

    /// Whether it is, or keeps data in files whose meaning only the reads show.
    pub(crate) fn has_loose_ends(&self, step: usize) -> bool {
        self.works_late(step) || self.data_files(step).next().is_some()
    }

    /// Whether most of the steps that write add to a table, and none changes its rows: an audit log, say.
    pub(crate) fn is_a_log(&self, table: &str) -> bool {
        let writers = Vec::from_iter(self.profiles.iter().filter(|it| it.effect == Effect::Writes));
        let touches = |profile| {
            self.data_changes(profile).filter(|(it, _)| bare(it.name()) == table).map(|(_, touch)| touch)
        };
        let adders = writers.iter().filter(|it| touches(it).any(|it| *it == Touch::Added)).count();
        adders >= FEWEST_WRITERS_OF_A_LOG
            && 4 * adders >= 3 * writers.len()
            && writers.iter().all(|it| touches(it).all(|it| *it == Touch::Added))
    }

    /// Whether a step may have made its hidden writes in a function.
    pub(crate) fn writes_through_functions(&self, step: usize) -> bool {
        let is_only_a_call =
            |it: &Statement| it.calls_a_function && it.writes.is_empty() && it.reads.is_empty();
        self.has_hidden_writes(step)
            && self.profiles[step].own.iter().any(|it| !it.is_external && is_only_a_call(&it.statement))
    }

    /// The step from which a later one has the value of this number.
    pub(crate) fn giver_of(&self, name: usize, later: usize) -> Option<usize> {
        (0..later).rfind(|step| self.profiles[*step].gives.contains(&name))
    }

    pub(crate) fn givers_of(&self, step: usize) -> impl Iterator<Item = usize> {
        self.profiles[step].needs.iter().filter_map(move |name| self.giver_of(*name, step))
    }

    pub(crate) fn needs_a_value_of(&self, step: usize, giver: usize) -> bool {
        self.givers_of(step).any(|own| own == giver)
    }

    /// The earlier pages that a step has its tokens from.
    pub(crate) fn forms_of(&self, step: usize) -> BTreeSet<usize> {
        self.givers_of(step).filter(|giver| self.profiles[*giver].is_safe).collect()
    }

    /// The earlier commands that lead to its values, such as a code that works once, the latest first. What a read gives
    /// may come from the command before that, as the link in a mail does. The login is none of them.
    pub(crate) fn commands_before(&self, step: usize) -> Vec<usize> {
        let (mut commands, mut ahead) = (BTreeSet::new(), vec![step]);
        while let Some(later) = ahead.pop() {
            let command_of = |giver: usize| (0..=giver).rfind(|earlier| !self.profiles[*earlier].is_safe);
            let own = self.givers_of(later).filter_map(command_of);
            ahead.extend(own.filter(|own| !self.login_before(step).contains(own) && commands.insert(*own)));
        }
        commands.into_iter().rev().collect()
    }

    /// The earlier commands that store nothing, the latest first. What they do, such as to issue a ticket, may end with a
    /// restart. The login is none of them.
    pub(crate) fn unstored_commands_before(&self, step: usize) -> Vec<usize> {
        let is_one = |earlier: &usize| {
            let profile = &self.profiles[*earlier];
            !profile.is_safe
                && profile.effect != Effect::Failed
                && !self.changes_data(*earlier)
                && !self.login_before(step).contains(earlier)
        };
        (0..step).rev().filter(is_one).collect()
    }

    /// The earlier steps that can be repeated without a change to what `step` works on, the latest first. Both may add to
    /// the same table, such as a log, or update different columns of it. The login is none of them.
    pub(crate) fn repeatable_before(&self, step: usize) -> Vec<usize> {
        let changes = |step: usize| {
            self.data_changes(&self.profiles[step]).filter(|(asset, _)| !self.session_keys.contains(asset))
        };
        let interferes = |(asset, touch): &(Asset, Touch)| {
            changes(step).filter(|own| own.0 == *asset).any(|own| match (&own.1, touch) {
                (Touch::Updated(own), Touch::Updated(other)) => own == other,
                touches => touches != (&Touch::Added, &Touch::Added),
            })
        };
        let is_one = |earlier: &usize| {
            self.profiles[*earlier].effect != Effect::Failed
                && !changes(*earlier).any(interferes)
                && !self.login_before(step).contains(earlier)
        };
        (0..step).rev().filter(is_one).collect()
    }

    /// The steps that log the user in again, if that user has logged in before `step`.
    pub(crate) fn login_before(&self, step: usize) -> &[usize] {
        let login = self.credentials.as_ref().map_or(&[][..], |it| &it.login);
        if login.last().is_some_and(|last| *last < step) { login } else { &[] }
    }

    /// Whether an answer is like the known refusal, although it may be another step's.
    pub(crate) fn may_be_turned_away(&self, step: usize, answer: &Answer) -> bool {
        !self.profiles[step].is_like_a_refusal
            && self
                .credentials
                .as_ref()
                .is_some_and(|it| !it.refusal.has.is_empty() && it.refusal.fits(answer))
    }

    /// Whether the answer to a step says that the application does not know the user.
    pub(crate) fn is_turned_away(&self, step: usize, answer: &Answer) -> bool {
        let fits =
            |it: &Credentials| (it.probe == step || it.refusal.is_explicit()) && it.refusal.fits(answer);
        let is_usual = self.profiles[step].is_like_a_refusal;
        answer.status == Some(401) || !is_usual && self.credentials.as_ref().is_some_and(fits)
    }
}
