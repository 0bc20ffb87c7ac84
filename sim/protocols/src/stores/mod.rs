//! All that an application's stores hold, as tables of rows in JSON. Nothing here has a timeout or a socket of its own.
//!
//! | module | what it holds |
//! |---|---|
//! | `dump` | what each kind of store implements |
//! | `table` | tables, their values, and why there are none |
//! | `wire` | the connection of a client |
//! | `passwords` | where a configuration has passwords |

mod dump;
mod passwords;
pub(crate) mod table;
#[cfg(test)]
mod tests;
pub(crate) mod wire;

pub use crate::postgres::client as postgres;
pub use crate::redis::client as redis;
pub(crate) use dump::{Connect, Dump, Reading};
pub use passwords::passwords_in;
pub use table::{Contents, StoreError, Table};
pub use wire::{ClientError, LARGEST_REPLY, Socket, Wire};

use crate::Login;
use futures::future::BoxFuture;
use std::io;

/// Opens a connection to a store's server.
pub type Dial = Box<dyn Fn() -> BoxFuture<'static, io::Result<Box<dyn Socket>>> + Send + Sync>;

/// A server, and a login that works there. It has no `Debug`: it holds a password.
pub struct Store {
    dial: Dial,
    login: Login,
    connection: Option<Box<dyn Dump>>,
}

impl Store {
    /// Nothing is sent yet.
    pub fn new(dial: Dial, login: Login) -> Self {
        Store { dial, login, connection: None }
    }

    /// The login, with the password that has worked.
    pub fn login(&self) -> &Login {
        &self.login
    }

    /// Tries each of `passwords`, and none.
    ///
    /// # Errors
    /// If the server cannot be reached, or refuses them all.
    pub async fn log_in(&mut self, passwords: &[String]) -> Result<(), StoreError> {
        let mut candidates = passwords.iter();
        let mut connection = loop {
            self.login.password = candidates.next().cloned();
            match self.connect().await {
                Err(StoreError::Login(_)) if self.login.password.is_some() => {}
                outcome => break outcome?,
            }
        };
        let guess = if self.login.database.is_none() { connection.likeliest_database().await? } else { None };
        match guess {
            Some(database) => self.login.database = Some(database),
            None => self.connection = Some(connection),
        }
        Ok(())
    }

    async fn connect(&mut self) -> Result<Box<dyn Dump>, StoreError> {
        let kind = self.login.protocol.store().ok_or(StoreError::Unavailable("it is no store".into()))?;
        let stream = (self.dial)().await.map_err(|error| StoreError::Unavailable(error.to_string()))?;
        (kind.connect)(Wire::new(stream), self.login.clone())
            .await
            .map_err(|it| StoreError::Login(it.to_string()))
    }

    /// All tables by name, also the empty ones. Those of Redis are the patterns of its keys.
    ///
    /// # Errors
    /// If the server fails.
    pub async fn contents(&mut self) -> Result<Contents, StoreError> {
        let mut contents = self.run(|dump| dump.contents()).await?;
        contents.tables.sort();
        Ok(contents)
    }

    /// Advances every sequence and `AUTO_INCREMENT` by `count`, as inserts would that are rolled back.
    ///
    /// # Errors
    /// If the server fails or refuses. MySQL refuses while a transaction that has used such a table stays open.
    pub async fn burn_ids(&mut self, count: u32) -> Result<(), StoreError> {
        self.run(|dump| dump.burn_ids(count)).await
    }

    /// The table and the name of each column that the server numbers, unless those ids can surely be burnt.
    ///
    /// # Errors
    /// If the server fails or refuses.
    #[doc(hidden)]
    pub async fn id_columns(&mut self) -> Result<Vec<(String, String)>, StoreError> {
        self.run(|dump| dump.id_columns()).await
    }

    /// The table and the column of each foreign key, and those that it refers to.
    ///
    /// # Errors
    /// If the server fails or refuses.
    #[doc(hidden)]
    pub async fn foreign_keys(&mut self) -> Result<Vec<[String; 4]>, StoreError> {
        self.run(|dump| dump.foreign_keys()).await
    }

    /// Deletes the keys of a pattern, as a cache may at any time, or the rows of a table of SQL. MongoDB loses nothing.
    ///
    /// # Errors
    /// If the server fails or refuses.
    pub async fn lose(&mut self, pattern: &str) -> Result<(), StoreError> {
        self.run(|dump| {
            let pattern = pattern.to_owned();
            Box::pin(async move { dump.lose(&pattern).await })
        })
        .await
    }

    /// Whether a statement may reach tables that it does not name, through a routine or a view. Only PostgreSQL is asked.
    ///
    /// # Errors
    /// If the server fails or refuses.
    pub async fn has_routines(&mut self) -> Result<bool, StoreError> {
        self.run(|dump| dump.has_routines()).await
    }

    /// The connection is kept only after a success, so that none is ever left in the middle of a reply.
    async fn run<T>(&mut self, job: impl Fn(&mut dyn Dump) -> Reading<'_, T>) -> Result<T, StoreError> {
        // The server may have restarted, or a table may have gone since it was listed.
        if let Some(mut kept) = self.connection.take()
            && let Ok(result) = job(&mut *kept).await
        {
            self.connection = Some(kept);
            return Ok(result);
        }
        let mut fresh = self.connect().await?;
        let result = job(&mut *fresh).await?;
        self.connection = Some(fresh);
        Ok(result)
    }
}
