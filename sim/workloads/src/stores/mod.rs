//! All that an application's stores hold, as tables of rows in JSON.
//!
//! | module | what it holds |
//! |---|---|
//! | `table` | tables, their values, and why there are none |
//! | `sql`, `redis` | what servers are asked |
//! | `sqlite`, `recovery` | a file of SQLite, and what its log or journal changes in it |
//! | `passwords` | where a configuration has passwords |

mod passwords;
mod recovery;
mod redis;
mod sql;
mod sqlite;
mod table;
#[cfg(test)]
mod tests;

pub use passwords::passwords_in;
pub use seedstorm_story::dialogue::Dialect;
pub use sqlite::sqlite_tables;
pub use table::{StoreError, Table};

use crate::protocol::{Failure, Mysql, Postgres, Resp, Settings, Target, Wire};
use crate::spec::Protocol;
use check::sort::SharedSort;
use rt::time::timeout;
use sql::Sql;
use table::{Contents, PATIENCE};

/// A server, and a login that works there. It has no `Debug`: it holds a password.
pub struct Store {
    dialect: Dialect,
    target: Target,
    login: Settings,
    connection: Option<Connection>,
    capped: Vec<String>,
    forbidden: Vec<String>,
}

enum Connection {
    Sql(Sql),
    Redis(Resp),
}

#[derive(Clone, Copy)]
enum Job {
    Read,
    BurnIds(u32),
}

impl Store {
    /// Tries each of `passwords`, and none. Without a `database`, MySQL shows all of its own, and PostgreSQL its newest.
    ///
    /// # Errors
    /// If the server cannot be reached, or refuses them all.
    pub async fn open(
        dialect: Dialect,
        target: Target,
        port: u16,
        user: Option<String>,
        database: Option<String>,
        passwords: &[String],
    ) -> Result<Store, StoreError> {
        // The protocol only says how to ask for TLS, which is not used.
        let protocol = Protocol::Resp;
        let login =
            Settings { protocol, port, timeout: PATIENCE, user, password: None, database, engine: None };
        let mut store =
            Store { dialect, target, login, connection: None, capped: Vec::new(), forbidden: Vec::new() };
        patiently(store.find_login(passwords)).await?;
        Ok(store)
    }

    async fn find_login(&mut self, passwords: &[String]) -> Result<(), StoreError> {
        let mut candidates = passwords.iter();
        let mut connection = loop {
            self.login.password = candidates.next().cloned();
            match self.connect().await {
                Err(StoreError::Login(_)) if self.login.password.is_some() => {}
                outcome => break outcome?,
            }
        };
        match (&mut connection, self.dialect, &self.login.database) {
            (Connection::Sql(sql), Dialect::Postgres, None) => {
                self.login.database = sql.newest_database().await?
            }
            _ => self.connection = Some(connection),
        }
        Ok(())
    }

    async fn connect(&mut self) -> Result<Connection, StoreError> {
        let (dialect, login) = (self.dialect, &self.login);
        let wire = Wire::open(&self.target, login.port, login).await?;
        let connection = async {
            Ok(match dialect {
                Dialect::Postgres => {
                    Connection::Sql(Sql::postgres(Postgres::open(wire, login).await?).await?)
                }
                Dialect::Mysql => Connection::Sql(Sql::mysql(Mysql::open(wire, login).await?).await?),
                Dialect::Redis => Connection::Redis(redis::greet(Resp::open(wire, login).await?).await?),
            })
        };
        connection.await.map_err(|failure: Failure| StoreError::Login(failure.to_string()))
    }

    /// All tables by name, also the empty ones. Those of Redis are the patterns of its keys.
    ///
    /// # Errors
    /// If the server fails, or takes more than ten seconds.
    pub async fn tables(&mut self) -> Result<Vec<Table>, StoreError> {
        let Contents { mut tables, forbidden } = patiently(self.run(Job::Read)).await?;
        tables.shared_sort();
        self.capped.extend(tables.iter().filter(|it| it.is_capped()).map(|it| it.name.clone()));
        self.capped.shared_sort();
        self.capped.dedup();
        self.forbidden = forbidden;
        Ok(tables)
    }

    /// The tables that were only counted, at any time so far.
    pub fn capped(&self) -> Vec<String> {
        self.capped.clone()
    }

    /// The tables that were left out last time, because the user may not read them.
    pub fn forbidden(&self) -> Vec<String> {
        self.forbidden.clone()
    }

    /// Advances every sequence and `AUTO_INCREMENT` by `count`, as inserts would that are rolled back.
    ///
    /// # Errors
    /// If the server fails or refuses. MySQL refuses while a transaction that has used such a table stays open.
    pub async fn burn_ids(&mut self, count: u32) -> Result<(), StoreError> {
        patiently(self.run(Job::BurnIds(count))).await.map(drop)
    }

    async fn run(&mut self, job: Job) -> Result<Contents, StoreError> {
        if let Some(kept) = self.connection.take() {
            match (self.run_on(kept, job).await, job) {
                // The server may have restarted, or a table may have gone since it was listed.
                (Err(Failure::Unknown(_)), _) | (Err(_), Job::Read) => {}
                (outcome, _) => return Ok(outcome?),
            }
        }
        let fresh = self.connect().await?;
        Ok(self.run_on(fresh, job).await?)
    }

    /// The connection is kept only after a success, so that none is ever left in the middle of a reply.
    async fn run_on(&mut self, mut connection: Connection, job: Job) -> Result<Contents, Failure> {
        let mut contents = Contents::default();
        match (&mut connection, job) {
            (Connection::Sql(sql), Job::Read) => contents = sql.contents().await?,
            (Connection::Redis(resp), Job::Read) => contents.tables = redis::tables(resp).await?,
            (Connection::Sql(sql), Job::BurnIds(count @ 1..)) => sql.burn_ids(count).await?,
            (_, Job::BurnIds(_)) => {}
        }
        self.connection = Some(connection);
        Ok(contents)
    }
}

async fn patiently<T>(work: impl Future<Output = Result<T, StoreError>>) -> Result<T, StoreError> {
    timeout(PATIENCE, work).await.unwrap_or(Err(StoreError::TimedOut))
}
