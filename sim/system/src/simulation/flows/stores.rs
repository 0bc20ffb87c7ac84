//! Where a flow has left data, and reading all of that.

use super::user::User;
use crate::driver::Host;
use crate::simulation::wiretap::{Heard, Peer, Wiretap, is_data};
use crate::states::{Source, State, without_numbers};
use rt::sim::machine::MachineId;
use seedstorm_story::dialogue::{Dialect, Login};
use seedstorm_workloads::Target;
use seedstorm_workloads::stores::{Store, Table, passwords_in, sqlite_tables};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;

const DIALECTS: [Dialect; 3] = [Dialect::Postgres, Dialect::Mysql, Dialect::Redis];
/// More than a step makes rows in one table.
const BURNT_IDS: u32 = 37;

/// A database that the flow has written to. It has no `Debug`: it may hold a password.
#[derive(Clone, Serialize, Deserialize)]
struct Server {
    machine: usize,
    port: u16,
    /// Among [`DIALECTS`].
    dialect: usize,
    user: Option<String>,
    database: Option<String>,
    password: Option<String>,
}

/// Machines go by their indices.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Whereabouts {
    servers: Vec<Server>,
    sqlite: BTreeSet<(usize, String)>,
    /// Those that were spoken to as stores, replicas too.
    machines: BTreeSet<usize>,
    /// Those that have changed other files.
    with_files: BTreeSet<usize>,
}

impl Whereabouts {
    pub(super) fn of<'h>(tap: &Wiretap, heard: impl Iterator<Item = &'h Heard> + Clone) -> Self {
        let server = |(machine, port, Login { dialect, user, database, password }): (usize, u16, Login)| {
            let database = database.filter(|_| dialect != Dialect::Redis);
            Some(Server {
                machine,
                port,
                dialect: DIALECTS.iter().position(|it| *it == dialect)?,
                user,
                database,
                password,
            })
        };
        let (mut servers, mut seen) =
            (Vec::from_iter(tap.logins.iter().cloned().filter_map(server)), BTreeSet::new());
        servers.retain(|it| seen.insert((it.machine, it.port, it.database.clone())));
        Whereabouts {
            servers,
            sqlite: heard.clone().filter_map(|it| Some((it.from, it.sqlite_file()?.to_owned()))).collect(),
            machines: tap.store_machines.clone(),
            with_files: heard.filter(|it| it.is_on_disk()).map(|it| it.from).collect(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.servers.is_empty() && self.sqlite.is_empty()
    }
}

/// Those that could be opened.
#[derive(Default)]
pub(super) struct Stores {
    /// Each with its name. They are on the observer's machine while they are used.
    servers: RefCell<Vec<(String, Store)>>,
    sqlite: Vec<(usize, String)>,
    with_files: BTreeSet<usize>,
    /// There is one, and all of each can be read.
    pub(super) are_readable: bool,
}

impl User<'_> {
    /// Those that run a store, and not the application.
    pub(super) fn is_a_store(&self, found: &Whereabouts, machine: usize) -> bool {
        found.machines.contains(&machine) && !self.load.targets.contains(&machine)
    }

    /// From the stores that the flow writes to those that it only reads.
    pub(super) fn replica_links(&self, found: &Whereabouts) -> Vec<(MachineId, MachineId)> {
        let (primaries, replicas): (Vec<usize>, Vec<usize>) =
            found.machines.iter().partition(|it| found.servers.iter().any(|server| server.machine == **it));
        let pairs = primaries.iter().flat_map(|from| replicas.iter().map(move |to| (*from, *to)));
        pairs.map(|(from, to)| (self.context.machine(from), self.context.machine(to))).collect()
    }

    fn passwords(&self, server: &Server) -> Vec<String> {
        let (system, outputs) = (&self.context.system, &self.context.notes().outputs);
        let mut texts = Vec::new();
        for machine in [&system.machines[server.machine]].into_iter().chain(&system.machines) {
            texts.extend(machine.process.env.iter().map(|(name, value)| (name.clone(), outputs.fill(value))));
            let words = machine.setup.iter().chain([&machine.process.words]).map(|words| words.join(" "));
            texts.extend(
                words.chain(machine.files.values().cloned()).map(|text| (String::new(), outputs.fill(&text))),
            );
        }
        let others = outputs.secrets(system).all().take(20).cloned();
        server.password.iter().cloned().chain(passwords_in(&texts)).chain(others).collect()
    }

    /// Gives their names, too.
    pub(super) async fn open_stores(&self, found: &Whereabouts) -> (Stores, Vec<String>) {
        let (context, mut names) = (self.context, Vec::new());
        let mut stores = Stores { with_files: found.with_files.clone(), ..Stores::default() };
        let give_up = |name: &str, why: String| {
            let why = self.hide(&why);
            context.omit(format!(
                "{name} could not be read, so only the flow's reads show what it holds: {why}"
            ));
        };
        let mut is_whole = true;
        let capped =
            |table: &str| context.omit(format!("{table} is so large that only its rows were counted"));
        for server in &found.servers {
            let (Server { port, dialect, user, database, .. }, passwords) =
                (server.clone(), self.passwords(server));
            let machine = &context.system.machines[server.machine];
            let (name, target) = (
                format!("{:?} on {}", DIALECTS[dialect], machine.name),
                Target { name: machine.name.clone(), host: machine.host },
            );
            let open = async move {
                let mut store =
                    Store::open(DIALECTS[dialect], target, port, user, database, &passwords).await?;
                store.tables().await.map(|_| store)
            };
            match context.observe(open).await {
                Some(Ok(store)) => {
                    is_whole &= store.capped().is_empty() && store.forbidden().is_empty();
                    store.capped().iter().for_each(|table| capped(table));
                    store.forbidden().iter().for_each(|table| {
                        context.omit(format!("{table} may not be read, and was not compared"))
                    });
                    stores.servers.get_mut().push((machine.name.clone(), store));
                    names.push(name);
                }
                failed => {
                    give_up(&name, failed.and_then(Result::err).map(|it| it.to_string()).unwrap_or_default())
                }
            }
        }
        for file in &found.sqlite {
            let name = format!("SQLite's {} on {}", file.1, context.system.machines[file.0].name);
            match self.read_sqlite(file).await {
                Ok(tables) => {
                    is_whole &= !tables.iter().any(Table::is_capped);
                    tables.iter().filter(|it| it.is_capped()).for_each(|it| capped(&it.name));
                    stores.sqlite.push(file.clone());
                    names.push(name);
                }
                Err(why) => give_up(&name, why),
            }
        }
        stores.are_readable =
            is_whole && !found.is_empty() && names.len() == found.servers.len() + found.sqlite.len();
        (stores, names)
    }

    async fn read_sqlite(&self, (machine, path): &(usize, String)) -> Result<Vec<Table>, String> {
        let (world, path) = (self.context.stage.world().clone(), path.clone());
        let read = move |end: &str| {
            let (disk, path) = world.disk_at(Path::new(&format!("{path}{end}"))).ok()?;
            let file = disk.open(&path, false).ok()?;
            let mut bytes = vec![0; file.size_bytes().ok()? as usize];
            file.read_at(0, &mut bytes).ok().map(|()| bytes)
        };
        let files = self
            .context
            .on(self.context.machine(*machine), async move { ["", "-wal", "-journal"].map(read) });
        let [Some(database), wal, journal] = files.await.ok_or("its machine is down")? else {
            return Ok(Vec::new());
        };
        rt::sim::outside(|| sqlite_tables(&database, wal.as_deref(), journal.as_deref()))
            .map_err(|it| it.to_string())
    }

    /// As inserts do that are rolled back.
    pub(super) async fn burn_ids(&self, stores: &Stores) {
        let mut servers = stores.servers.take();
        let burn = async move {
            for (_, store) in &mut servers {
                // A user who may not do this still has ids masked by the names of their columns.
                let _ = store.burn_ids(BURNT_IDS).await;
            }
            servers
        };
        stores.servers.replace(self.context.observe(burn).await.unwrap_or_default());
    }

    /// All that can be had without asking the application.
    pub(super) async fn stored(&self, stores: &Stores) -> State {
        let (context, mut servers, mut state) = (self.context, stores.servers.take(), State::default());
        let read = async move {
            let mut all = Vec::new();
            for (name, store) in &mut servers {
                all.push((name.clone(), store.tables().await.map_err(|error| error.to_string())));
            }
            (servers, all)
        };
        let (servers, mut all) = context.observe(read).await.unwrap_or_default();
        stores.servers.replace(servers);
        for file in &stores.sqlite {
            all.push((context.system.machines[file.0].name.clone(), self.read_sqlite(file).await));
        }
        for (machine, tables) in all {
            match tables {
                Ok(tables) => tables
                    .into_iter()
                    .for_each(|it| state.add(Source::Store, &format!("{machine}: {}", it.name), it.rows)),
                Err(error) => state.add_unreadable(&machine, &error),
            }
        }
        for machine in &stores.with_files {
            state.add(Source::Files, &context.system.machines[*machine].name, self.files_of(*machine));
        }
        self.add_calls(&mut state);
        state
    }

    fn files_of(&self, machine: usize) -> BTreeSet<String> {
        let names = RefCell::new(BTreeSet::new());
        self.context.stage.world().disk_files(self.context.machine(machine), |path| {
            let name = without_numbers(&path.to_string_lossy());
            let is_journal = name.ends_with("-wal") || name.ends_with("-journal");
            // The short parts of a path spread files by their hashes.
            let parts = Vec::from_iter(name.split('/').filter(|part| part.len() > 2));
            names
                .borrow_mut()
                .extend((is_data(path) && !is_journal).then(|| json!(parts.join("/")).to_string()));
            false
        });
        names.take()
    }

    /// A call that has changed something on an external machine, as `promises` names it.
    pub(super) fn effect_of(&self, heard: &Heard) -> Option<String> {
        let Peer::Server(machine, _) = heard.to else { return None };
        let has_effect = self.is_external(heard) && heard.commits && !heard.is_opaque && !heard.is_lost;
        has_effect.then(|| format!("{} {}", self.context.system.machines[machine].name, heard.shape))
    }

    pub(super) fn is_promised(&self, heard: &Heard) -> bool {
        self.effect_of(heard)
            .is_some_and(|effect| self.load.spec.promises.iter().any(|it| covers(it, &effect)))
    }

    fn add_calls(&self, state: &mut State) {
        let (tap, mut keys) = (self.tap(), BTreeSet::new());
        for (heard, effect) in tap.log.iter().filter_map(|it| Some((it, self.effect_of(it)?))) {
            if heard.idempotency_key.as_ref().is_none_or(|key| keys.insert((key, effect.clone()))) {
                let source = if self.is_promised(heard) { Source::Promise } else { Source::Store };
                state.add(source, &format!("calls to {effect}"), ["{}".to_owned()]);
            }
        }
    }
}

pub(super) fn covers(promise: &str, effect: &str) -> bool {
    effect.strip_prefix(promise).is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '/', '?']))
}
