//! What a kind of store has to offer, so that it can be read.

use super::table::Contents;
use super::wire::{ClientError, Wire};
use crate::Login;
use futures::future::BoxFuture;

pub(crate) type Reading<'a, T> = BoxFuture<'a, Result<T, ClientError>>;
/// Logs in.
pub(crate) type Connect = fn(Wire, Login) -> Reading<'static, Box<dyn Dump>>;

/// A connection over which all of a store can be read.
pub(crate) trait Dump: Send {
    fn contents(&mut self) -> Reading<'_, Contents>;

    /// Advances every counter of ids that the server keeps.
    fn burn_ids(&mut self, _count: u32) -> Reading<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    /// The table and the name of each column that the server numbers, unless those ids can surely be burnt.
    fn id_columns(&mut self) -> Reading<'_, Vec<(String, String)>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// The table and the column of each foreign key, and those that it refers to.
    fn foreign_keys(&mut self) -> Reading<'_, Vec<[String; 4]>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Deletes the keys of a pattern, or the rows of a table.
    fn lose<'a>(&'a mut self, _pattern: &'a str) -> Reading<'a, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Whether a statement may reach tables that it does not name, through a routine or a view.
    fn has_routines(&mut self) -> Reading<'_, bool> {
        Box::pin(async { Ok(true) })
    }

    /// The database that the application most likely uses, for a login that names none and needs one.
    fn likeliest_database(&mut self) -> Reading<'_, Option<String>> {
        Box::pin(async { Ok(None) })
    }
}
