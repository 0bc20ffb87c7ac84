//! How the stores of a flow are reached and read.

use super::lab::SimulatedLab;
use futures::future::BoxFuture;
use rt::net::{TcpStream, UnixStream};
use rt::time::timeout;
use seedstorm_protocols::sqlite;
use seedstorm_protocols::stores::{Contents, Dial, Socket, Store, StoreError, Table, passwords_in};
use seedstorm_protocols::trace::{Account, Listener};
use seedstorm_trials::{Asset, Dumped, Lab, StoreLocations};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(10);
/// More than a step makes rows in one table.
const BURNT_IDS: u32 = 37;

/// Those that were asked for, and those that could be opened.
#[derive(Default)]
pub(super) struct Stores {
    pub(super) known: StoreLocations,
    /// Each has the password that works, and a connection unless its last use has failed.
    servers: Vec<(Account, Option<Store>)>,
    sqlite: Vec<(usize, String)>,
    /// For the user.
    pub(super) names: Vec<String>,
    /// A clause for each store or table that cannot be compared.
    pub(super) omissions: Vec<String>,
}

fn dial(account: &Account, host: IpAddr) -> Dial {
    let (listener, is_local) = (account.listener.clone(), account.is_local);
    Box::new(move || {
        let listener = listener.clone();
        Box::pin(async move {
            let port = match listener {
                Listener::Path(path) => {
                    return Ok(Box::new(UnixStream::connect(path).await?) as Box<dyn Socket>);
                }
                Listener::Port(port) => port,
            };
            let mut stream =
                TcpStream::connect((if is_local { Ipv4Addr::LOCALHOST.into() } else { host }, port)).await;
            if stream.is_err() && is_local {
                stream = TcpStream::connect((host, port)).await;
            }
            let stream = stream?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream))
        })
    })
}

/// Reads the files of a database: itself, its log and its journal.
type ReadSqlite<T> = fn(&[u8], Option<&[u8]>, Option<&[u8]>) -> Result<Vec<T>, StoreError>;

impl SimulatedLab<'_> {
    fn passwords(&self, server: &Account) -> Vec<String> {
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
        server.login.password.iter().cloned().chain(passwords_in(&texts)).chain(others).collect()
    }

    /// Runs a job with the store of an account, which is only kept if its machine lives on.
    async fn with_store<T: Send + 'static>(
        &self,
        (account, store): &mut (Account, Option<Store>),
        job: impl FnOnce(&mut Store) -> BoxFuture<'_, Result<T, StoreError>> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (context, host) = (self.context, self.context.system.machines[account.machine].host);
        let mut own = store.take().unwrap_or_else(|| Store::new(dial(account, host), account.login.clone()));
        let task = async move {
            let result = timeout(PATIENCE, job(&mut own)).await.unwrap_or(Err(StoreError::TimedOut));
            (own, result)
        };
        // A store may let in nobody from another machine, and a Unix socket can be reached from no other.
        let is_here = account.is_local || matches!(account.listener, Listener::Path(_));
        let place = if is_here { context.machine(account.machine) } else { context.observer() };
        let (own, result) =
            context.on(place, task).await.ok_or(StoreError::Unavailable("its machine is down".into()))?;
        account.login = store.insert(own).login().clone();
        result
    }

    pub(super) async fn open_stores(&self, wanted: &StoreLocations) -> bool {
        let mut stores = self.stores.take();
        for account in wanted.accounts.iter().filter(|it| !stores.known.accounts.contains(it)) {
            let (mut server, passwords) = ((account.clone(), None), self.passwords(account));
            let kind = account.login.protocol.store().map_or("a store", |it| it.name);
            let opened = self.with_store(&mut server, |store| {
                Box::pin(async move {
                    store.log_in(&passwords).await?;
                    store.contents().await
                })
            });
            let name = format!("{kind} on {}", self.machines[account.machine]);
            match opened.await {
                Ok(contents) if contents.is_replica => {}
                contents => stores.servers.extend(
                    self.take_note((&mut stores.names, &mut stores.omissions), name, contents)
                        .then_some(server),
                ),
            }
        }
        for file in wanted.sqlite.difference(&stores.known.sqlite) {
            let name = format!("SQLite's {} on {}", self.with_plain_paths(&file.1), self.machines[file.0]);
            let contents = self
                .read_sqlite(file, sqlite::tables)
                .await
                .map(|tables| Contents { tables, ..Contents::default() });
            stores.sqlite.extend(
                self.take_note((&mut stores.names, &mut stores.omissions), name, contents)
                    .then(|| file.clone()),
            );
        }
        let is_whole = stores.omissions.is_empty() && !stores.names.is_empty();
        self.stores.replace(Stores { known: wanted.clone(), ..stores });
        is_whole
    }

    /// Adds a store to the names, and what cannot be read of it to the omissions. False if nothing can.
    fn take_note(
        &self,
        (names, omissions): (&mut Vec<String>, &mut Vec<String>),
        name: String,
        contents: Result<Contents, StoreError>,
    ) -> bool {
        match &contents {
            Ok(Contents { tables, forbidden, .. }) => {
                let capped = tables.iter().filter(|it| it.is_capped());
                omissions.extend(
                    capped.map(|it| format!("{} is so large that only its rows were counted", it.name)),
                );
                omissions.extend(
                    forbidden.iter().map(|table| format!("{table} may not be read, and was not compared")),
                );
                names.extend((!names.contains(&name)).then_some(name));
            }
            Err(error) => {
                let why = self.hide(&error.to_string());
                omissions.push(format!(
                    "{name} could not be read, so only the flow's reads show what it holds: {why}"
                ));
            }
        }
        contents.is_ok()
    }

    /// At most so many bytes of each of these files. `None` if the machine is down.
    async fn read_files<const N: usize>(
        &self,
        machine: usize,
        paths: [String; N],
        most: usize,
    ) -> Option<[Option<Vec<u8>>; N]> {
        let world = self.context.stage.world().clone();
        let read = move |path: String| {
            let (disk, path) = world.disk_at(Path::new(&path)).ok()?;
            let file = disk.open(&path, false).ok()?;
            let mut bytes = vec![0; most.min(file.size_bytes().ok()? as usize)];
            file.read_at(0, &mut bytes).ok().map(|()| bytes)
        };
        self.context.on(self.context.machine(machine), async move { paths.map(read) }).await
    }

    pub(super) async fn has_the_magic_of_sqlite(&self, machine: usize, path: &str) -> bool {
        let heads = self.read_files(machine, [path.to_owned()], sqlite::MAGIC.len()).await;
        matches!(heads, Some([Some(head)]) if head == sqlite::MAGIC)
    }

    async fn read_sqlite<T>(
        &self,
        (machine, path): &(usize, String),
        read: ReadSqlite<T>,
    ) -> Result<Vec<T>, StoreError> {
        let paths = ["", sqlite::LOG, sqlite::JOURNAL].map(|end| format!("{path}{end}"));
        let files = self.read_files(*machine, paths, usize::MAX).await;
        let [Some(database), log, journal] =
            files.ok_or(StoreError::Unavailable("its machine is down".into()))?
        else {
            return Ok(Vec::new());
        };
        rt::sim::outside(|| read(&database, log.as_deref(), journal.as_deref()))
    }

    pub(super) async fn find_declared_ids(&self) -> BTreeSet<(usize, String, String)> {
        let (files, mut all) = (self.stores.borrow().sqlite.clone(), BTreeSet::new());
        for file in &files {
            // The report names a database that cannot be read, and none of its rows is compared.
            for (table, columns) in self.read_sqlite(file, sqlite::id_columns).await.unwrap_or_default() {
                all.extend(columns.into_iter().map(|column| (file.0, table.clone(), column)));
            }
        }
        let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
        for server in &mut servers {
            let columns =
                self.with_store(server, |store| Box::pin(store.id_columns())).await.unwrap_or_default();
            all.extend(columns.into_iter().map(|(table, column)| (server.0.machine, table, column)));
        }
        self.stores.borrow_mut().servers = servers;
        all
    }

    pub(super) async fn find_foreign_keys(&self) -> BTreeSet<(usize, [String; 4])> {
        let (files, mut all) = (self.stores.borrow().sqlite.clone(), BTreeSet::new());
        for file in &files {
            let keys = self.read_sqlite(file, sqlite::foreign_keys).await.unwrap_or_default();
            all.extend(keys.into_iter().map(|key| (file.0, key)));
        }
        let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
        for server in &mut servers {
            let keys =
                self.with_store(server, |store| Box::pin(store.foreign_keys())).await.unwrap_or_default();
            all.extend(keys.into_iter().map(|key| (server.0.machine, key)));
        }
        self.stores.borrow_mut().servers = servers;
        all
    }

    pub(super) async fn dump_stores(&self) -> Vec<Dumped> {
        let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
        let files = self.stores.borrow().sqlite.clone();
        let mut all = Vec::new();
        for server in &mut servers {
            let contents = self.with_store(server, |store| Box::pin(store.contents())).await;
            let has_keys = server.0.login.protocol.store().is_some_and(|it| it.has_keys);
            all.push((server.0.machine, has_keys, contents.map(|it| it.tables)));
        }
        self.stores.borrow_mut().servers = servers;
        for file in &files {
            all.push((file.0, false, self.read_sqlite(file, sqlite::tables).await));
        }
        let dumped = |(machine, has_keys, tables): (usize, bool, Result<Vec<Table>, StoreError>)| {
            let tables = tables.map(|all| all.into_iter().map(|it| (it.name, it.rows)).collect());
            Dumped { machine, has_keys, tables: tables.map_err(|error| error.to_string()) }
        };
        all.into_iter().map(dumped).collect()
    }

    pub(super) async fn find_stores_without_routines(&self) -> BTreeSet<usize> {
        let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
        let mut plain = Vec::new();
        for server in &mut servers {
            if self.with_store(server, |store| Box::pin(store.has_routines())).await == Ok(false) {
                plain.push(server.0.machine);
            }
        }
        let mut stores = self.stores.borrow_mut();
        stores.servers = servers;
        // A machine may have further databases, which have routines or could not be opened.
        let is_whole = |machine: &usize| {
            let known = stores.known.accounts.iter().filter(|account| account.machine == *machine);
            known.count() == plain.iter().filter(|other| *other == machine).count()
        };
        plain.iter().copied().filter(is_whole).collect()
    }

    pub(super) async fn burn_ids_of_stores(&self) {
        let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
        for server in &mut servers {
            // If the user may not do this, ids are still known by their counting.
            let _ = self.with_store(server, |store| Box::pin(store.burn_ids(BURNT_IDS))).await;
        }
        self.stores.borrow_mut().servers = servers;
    }

    pub(super) async fn lose_asset(&self, asset: &Asset) {
        match asset.clone() {
            Asset::File(machine, path) => {
                let world = self.context.stage.world().clone();
                let remove = async move {
                    world.disk_at(Path::new(&path)).and_then(|(disk, path)| disk.remove(&path))
                };
                self.context.on(self.context.machine(machine), remove).await;
            }
            Asset::Keys(machine, pattern) | Asset::Table(machine, pattern) => {
                let mut servers = std::mem::take(&mut self.stores.borrow_mut().servers);
                // Keys in one server of a machine may be named like a table in another.
                let wants_keys = matches!(asset, Asset::Keys(..));
                for server in servers.iter_mut().filter(|it| it.0.machine == machine) {
                    if server.0.login.protocol.store().is_some_and(|store| store.has_keys != wants_keys) {
                        continue;
                    }
                    let pattern = pattern.clone();
                    let _ = self
                        .with_store(server, |store| Box::pin(async move { store.lose(&pattern).await }))
                        .await;
                }
                self.stores.borrow_mut().servers = servers;
            }
        }
    }
}
