//! A step writes if the stores change, whatever its method, its route or its statements.

use crate::lab::{Asset, Lab, StoreLocations};
use crate::rehearsal::{Footprint, Rehearsal, Touch};
use crate::state::touches;
use seedstorm_protocols::sqlite;
use seedstorm_protocols::trace::{Account, Act, Event, Peer};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Follows the stores through a visit, and finds them on the way.
pub(super) struct Watch {
    pub(super) stores: StoreLocations,
    /// A store was first heard of in a step that may have written to it without saying so.
    pub(super) has_missed_a_store: bool,
    rows: BTreeMap<Asset, Vec<String>>,
    /// The shapes of the statements that call a function, and have been seen to change nothing.
    harmless: BTreeSet<String>,
    /// The files that are known to be none of SQLite's.
    other_files: BTreeSet<(usize, String)>,
}

fn is_with(event: &Event, account: &Account) -> bool {
    matches!(&event.peer, Peer::Server(machine, listener) if (*machine, listener) == (account.machine, &account.listener))
}

/// Whether two logins see the same data.
fn is_same(one: &Account, other: &Account) -> bool {
    let is_by_database = one.login.protocol.store().is_some_and(|it| it.is_by_database);
    (one.machine, &one.listener) == (other.machine, &other.listener)
        && if is_by_database {
            one.login.database == other.login.database
        } else {
            one.login.user == other.login.user
        }
}

impl Watch {
    /// With the stores that are `known`, and those that were spoken to while the system started.
    pub(super) async fn begin(lab: &impl Lab, known: StoreLocations) -> Self {
        let (has_missed_a_store, rows, harmless, other_files) = Default::default();
        let mut watch = Watch { stores: known, has_missed_a_store, rows, harmless, other_files };
        watch.discover(lab, &[]).await;
        lab.open(&watch.stores).await;
        watch.rows = dump(lab).await;
        lab.with_trace(|trace| trace.take());
        watch
    }

    /// True if there is a new store.
    async fn discover(&mut self, lab: &impl Lab, events: &[Event]) -> bool {
        let count = |stores: &StoreLocations| stores.accounts.len() + stores.sqlite.len();
        let before = count(&self.stores);
        for account in lab.with_trace(|trace| trace.accounts.clone()) {
            if !self.stores.accounts.iter().any(|known| is_same(known, &account)) {
                self.stores.accounts.push(account);
            }
        }
        self.stores.machines = lab.with_trace(|trace| trace.store_machines.clone());
        let written = events.iter().filter(|it| it.act == Act::Write);
        for file in BTreeSet::from_iter(
            written.filter_map(|it| Some((it.actor, sqlite::database_of(it.file()?).to_owned()))),
        ) {
            if !self.stores.sqlite.contains(&file) && !self.other_files.contains(&file) {
                let set = if lab.is_sqlite(file.0, &file.1).await {
                    &mut self.stores.sqlite
                } else {
                    &mut self.other_files
                };
                set.insert(file);
            }
        }
        count(&self.stores) > before
    }

    fn is_in_sqlite(&self, event: &Event) -> bool {
        event.file().is_some_and(|path| {
            self.stores.sqlite.contains(&(event.actor, sqlite::database_of(path).to_owned()))
        })
    }

    /// What has changed since the last call, in which time these `events` have happened. If they are `likely_reads`, a
    /// function that has changed nothing before is trusted.
    pub(super) async fn changes(
        &mut self,
        lab: &impl Lab,
        events: &[Event],
        likely_reads: bool,
    ) -> Footprint {
        let known = self.stores.clone();
        let has_news = self.discover(lab, events).await;
        let files =
            events.iter().filter(|it| ![Act::Sync, Act::Lock].contains(&it.act) && !self.is_in_sqlite(it));
        let files = files.filter_map(|it| Some(Asset::File(it.actor, it.file()?.to_owned())));
        let mut changes = Footprint::from_iter(files.map(|it| (it, Touch::Updated(String::new()))));
        let may_write = |it: &Event| {
            let said = &it.statement;
            // A statement that is nothing but a call may do something else for each argument.
            let is_trusted = likely_reads && !said.reads.is_empty() && self.harmless.contains(it.shape());
            self.is_in_sqlite(it)
                || !said.writes.is_empty()
                || said.is_opaque
                || said.calls_a_function && !is_trusted
        };
        if !has_news && (events.is_empty() || likely_reads && !events.iter().any(may_write)) {
            return changes;
        }
        let new_accounts =
            Vec::from_iter(self.stores.accounts.iter().filter(|it| !known.accounts.contains(it)));
        let is_with_a_new_store = |it: &&Event| new_accounts.iter().any(|account| is_with(it, account));
        let new_files = &self.stores.sqlite - &known.sqlite;
        self.has_missed_a_store |=
            !new_files.is_empty() || events.iter().filter(is_with_a_new_store).any(may_write);
        if has_news {
            lab.open(&self.stores).await;
        }
        let now = dump(lab).await;
        let is_unknown = |asset: &Asset| {
            !self.rows.contains_key(asset) && new_accounts.iter().any(|it| it.machine == asset.machine())
        };
        let assets = BTreeSet::from_iter(now.keys().chain(self.rows.keys()));
        // Nobody knows what a new store has held before, so what it holds counts as added only if it may have been.
        for asset in assets.into_iter().filter(|it| self.has_missed_a_store || !is_unknown(it)) {
            let rows = [&self.rows, &now].map(|it| it.get(asset).map_or(&[][..], Vec::as_slice));
            changes.extend(touches(rows).into_iter().map(|touch| (asset.clone(), touch)));
        }
        if changes.is_empty() {
            self.harmless.extend(
                events.iter().filter(|it| it.statement.calls_a_function).map(|it| it.shape().to_owned()),
            );
        }
        self.rows = now;
        changes
    }

    /// The stores without those that only the start of the system has used.
    pub(super) fn used_in(self, visit: &Rehearsal) -> StoreLocations {
        let mut stores = self.stores;
        stores.accounts.retain(|account| visit.events().any(|it| is_with(it, account)));
        // Until a store is first spoken to, the files that it writes by itself look like the application's.
        let is_data =
            |asset: &&Asset| !matches!(asset, Asset::File(machine, _) if !visit.fronts.contains(machine));
        let assets = visit.profiles.iter().flat_map(|profile| &profile.changes).map(|(asset, _)| asset);
        let changed = assets.filter(is_data).map(Asset::machine);
        let addressed = visit.events().filter(|it| !it.statement.writes.is_empty());
        let addressed = addressed
            .filter_map(|it| if let Peer::Server(machine, _) = it.peer { Some(machine) } else { None });
        let written = &BTreeSet::from_iter(changed.chain(addressed)) & &stores.machines;
        if !written.is_empty() {
            stores.replicas = &stores.machines - &written;
        }
        stores
    }
}

/// The files that these events have made and removed again. One that was renamed lives on.
pub(super) fn temporary_files<'e>(
    lab: &impl Lab,
    events: impl Iterator<Item = &'e Event>,
) -> BTreeSet<Asset> {
    let mut acts = BTreeMap::<(usize, &str), Vec<Act>>::new();
    for event in events {
        if let Some(path) = event.file() {
            acts.entry((event.actor, path)).or_default().push(event.act);
        }
    }
    // A single change only removes an older file.
    acts.retain(|_, acts| {
        acts.len() > 1 && acts.last() == Some(&Act::Change) && !acts.contains(&Act::Rename)
    });
    let machines = BTreeSet::from_iter(acts.keys().map(|(machine, _)| *machine));
    let files =
        BTreeMap::from_iter(machines.into_iter().map(|machine| (machine, lab.files(machine, |_| false))));
    let is_gone = |(machine, path): &(usize, &str)| {
        files[machine].keys().all(|other| !Path::new(other).starts_with(path))
    };
    acts.into_keys().filter(is_gone).map(|(machine, path)| Asset::File(machine, path.to_owned())).collect()
}

async fn dump(lab: &impl Lab) -> BTreeMap<Asset, Vec<String>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for dumped in lab.dump().await {
        let asset = if dumped.has_keys { Asset::Keys } else { Asset::Table };
        for (name, rows) in dumped.tables.unwrap_or_default() {
            all.entry(asset(dumped.machine, name)).or_default().extend(rows);
        }
    }
    all
}
