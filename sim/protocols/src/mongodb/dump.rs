//! Reads every collection of every database that the user may see.

use super::INTERNAL;
use super::bson::Field::{self, Flag, Number, Text};
use super::client::Client;
use crate::Login;
use crate::stores::table::{Contents, MOST_ROWS, Table};
use crate::stores::{ClientError, Dump, Reading, Wire};
use serde_json::Value;

pub(super) fn connect(wire: Wire, login: Login) -> Reading<'static, Box<dyn Dump>> {
    Box::pin(async move { Ok(Box::new(Client::open(wire, &login).await?) as Box<dyn Dump>) })
}

impl Dump for Client {
    fn contents(&mut self) -> Reading<'_, Contents> {
        Box::pin(async move {
            let is_replica = self.ask("admin", vec![("isMaster", Number(1))]).await?["secondary"] == true;
            let mut contents = Contents { is_replica, ..Contents::default() };
            let listing = |verb, own| vec![(verb, Number(1)), ("nameOnly", Flag(true)), (own, Flag(true))];
            let all = self.ask("admin", listing("listDatabases", "authorizedDatabases")).await?;
            let names =
                all["databases"].as_array().into_iter().flatten().filter_map(|it| it["name"].as_str());
            for database in Vec::from_iter(names.filter(|it| !is_replica && !INTERNAL.contains(it))) {
                let listed =
                    match self.documents(database, listing("listCollections", "authorizedCollections")).await
                    {
                        Err(ClientError::Refused(_)) if database == "admin" => continue,
                        listed => listed?,
                    };
                for collection in listed {
                    let name = collection["name"].as_str().unwrap_or_default();
                    if collection["type"] != "view" && !name.starts_with("system.") {
                        match self.table(database, name).await {
                            Err(ClientError::Refused(_)) => contents.forbidden.push(name.to_owned()),
                            Ok(table) if contents.tables.iter().any(|it| it.name == name) => {
                                contents.tables.push(Table { name: format!("{database}.{name}"), ..table });
                            }
                            table => contents.tables.push(table?),
                        }
                    }
                }
            }
            Ok(contents)
        })
    }
}

impl Client {
    async fn table(&mut self, database: &str, name: &str) -> Result<Table, ClientError> {
        let count =
            self.ask(database, vec![("count", Text(name))]).await?["n"].as_u64().unwrap_or(0) as usize;
        if count > MOST_ROWS {
            return Ok(Table::counted(name.to_owned(), count));
        }
        // The count is an estimate, which a crash may leave at zero.
        Ok(Table::new(name.to_owned(), self.documents(database, vec![("find", Text(name))]).await?))
    }

    /// All that the cursor of a command gives.
    async fn documents(
        &mut self,
        database: &str,
        command: Vec<(&str, Field<'_>)>,
    ) -> Result<Vec<Value>, ClientError> {
        let (mut cursor, mut all) = (self.ask(database, command).await?["cursor"].take(), Vec::new());
        loop {
            let batch = cursor["firstBatch"].as_array().or(cursor["nextBatch"].as_array());
            all.extend(batch.into_iter().flatten().cloned());
            let place = cursor["ns"].as_str().and_then(|it| it.split_once('.'));
            let (Some(id), Some((_, name))) = (cursor["id"].as_i64().filter(|id| *id != 0), place) else {
                return Ok(all);
            };
            let more = vec![("getMore", Number(id)), ("collection", Text(name))];
            cursor = self.ask(database, more).await?["cursor"].take();
        }
    }
}
