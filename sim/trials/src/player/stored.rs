//! All of a state that can be had without asking the application: its stores, its files, and its calls to the outside.

use super::Player;
use crate::lab::{Asset, Lab};
use crate::state::{State, Table};
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::sqlite;
use seedstorm_protocols::trace::{Event, Peer};
use serde_json::json;
use std::collections::BTreeSet;

/// The contents of so many files are compared, and the names of all.
const MOST_CONTENTS: usize = 64;
/// A hash is cut short, so that it does not look like a time or a token.
const HASH_RANGE: u64 = 1_000_000;

/// A call that has changed something on an external machine, as `promises` names it.
pub(crate) fn effect_of(event: &Event, machines: &[String]) -> Option<String> {
    let Peer::Server(machine, _) = event.peer else { return None };
    let was_taken = !event.is_lost && event.error.is_none();
    let has_effect = event.is_external && event.statement.commits && !event.statement.is_opaque && was_taken;
    has_effect.then(|| format!("{} {}", machines[machine], event.shape()))
}

pub(crate) fn covers(promise: &str, effect: &str) -> bool {
    effect.strip_prefix(promise).is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '/', '?']))
}

pub(crate) fn is_promised(event: &Event, promises: &[String], machines: &[String]) -> bool {
    effect_of(event, machines).is_some_and(|effect| promises.iter().any(|it| covers(it, &effect)))
}

impl<L: Lab> Player<'_, L> {
    pub(crate) async fn stored(&self) -> State {
        let (lab, mut state) = (self.lab, State::default());
        for dumped in lab.dump().await {
            let machine = &lab.machines()[dumped.machine];
            match dumped.tables {
                Ok(tables) => {
                    tables.into_iter().for_each(|(name, rows)| state.add(Table::stored(machine, &name), rows))
                }
                Err(error) => state.add_unreadable(machine, &error),
            }
        }
        self.add_files(&mut state);
        let mut keys = BTreeSet::new();
        for event in
            lab.with_trace(|trace| Vec::from_iter(trace.events.iter().filter(|it| it.is_external).cloned()))
        {
            let Some(effect) = effect_of(&event, lab.machines()) else { continue };
            if event.idempotency_key.clone().is_none_or(|key| keys.insert((key, effect.clone()))) {
                let table = match is_promised(&event, &self.setting.promises, lab.machines()) {
                    true => Table::PromisedCalls(effect),
                    false if event.idempotency_key.is_some() => Table::RepeatableCalls(effect),
                    false => Table::Calls(effect),
                };
                state.add(table, ["{}".to_owned()]);
            }
        }
        state
    }

    fn add_files(&self, state: &mut State) {
        let rehearsal = self.rehearsal;
        let changed =
            rehearsal.profiles.iter().flat_map(|it| rehearsal.data_changes(it)).map(|(asset, _)| asset);
        let changed = BTreeSet::from_iter(changed.filter(|it| matches!(it, Asset::File(..))));
        for machine in BTreeSet::from_iter(changed.iter().map(|it| it.machine())) {
            let own = Vec::from_iter(changed.iter().filter(|it| it.machine() == machine).take(MOST_CONTENTS));
            let (host, mut names) = (&self.lab.machines()[machine], BTreeSet::new());
            for (path, content) in self.lab.files(machine, |path| own.iter().any(|it| it.name() == path)) {
                let is_sqlite =
                    rehearsal.stores.sqlite.contains(&(machine, sqlite::database_of(&path).to_owned()));
                if is_sqlite || rehearsal.is_incidental(&Asset::File(machine, path.clone())) {
                    continue;
                }
                let name = without_numbers(&path);
                // The short parts of a path spread files by their hashes.
                names.insert(
                    json!(Vec::from_iter(name.split('/').filter(|segment| segment.len() > 2)).join("/"))
                        .to_string(),
                );
                if let Some((length, hash)) = content {
                    let row = json!({ "length": length, "hash": hash % HASH_RANGE }).to_string();
                    state.add(Table::File { machine: host.clone(), path }, [row]);
                }
            }
            state.add(Table::FileNames { machine: host.clone() }, names);
        }
    }
}
