//! Reads every schema of MySQL or MariaDB that the user may see.

use super::client::{Client, ColumnType, ResultSet};
use crate::sql::dump::{Row, Sql, contents, empty, pairs, selecting, tuples};
use crate::stores::table::{Contents, blob, text};
use crate::stores::{ClientError, Dump, Reading, Wire};
use crate::{Login, exact_json};
use serde_json::Value;
use std::collections::BTreeMap;

/// An `ALTER TABLE` that waits holds up the application. MySQL 8 would report the `AUTO_INCREMENT` of a day ago.
const SETTINGS: &str = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; \
    SET autocommit = 1, lock_wait_timeout = 2, sql_mode = 'NO_BACKSLASH_ESCAPES' \
    /*!80003 , information_schema_stats_expiry = 0 */";
const SOURCE: &str =
    "CONCAT('`', REPLACE(table_schema, '`', '``'), '`.`', REPLACE(table_name, '`', '``'), '`')";
const NAME: &str = "IF(table_schema = DATABASE(), table_name, CONCAT(table_schema, '.', table_name))";
const SCOPE: &str = "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";

struct Server {
    client: Client,
    prepared: Option<String>,
    /// For each table with invisible columns, a query that has those too. It is slow to find them, so that is done once.
    with_all_columns: BTreeMap<String, String>,
}

/// The query for the name of each table, and for how a query names it.
fn listing() -> String {
    format!(
        "SELECT {NAME}, {SOURCE} \
         FROM information_schema.tables WHERE {SCOPE} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')"
    )
}

pub(super) fn connect(wire: Wire, login: Login) -> Reading<'static, Box<dyn Dump>> {
    Box::pin(async move {
        let client = Client::open(wire, &login).await?;
        let mut server = Server { client, prepared: None, with_all_columns: BTreeMap::new() };
        let invisible = format!(
            "{SETTINGS}; SELECT {SOURCE}, GROUP_CONCAT('`', REPLACE(column_name, '`', '``'), '`') \
             FROM information_schema.columns WHERE {SCOPE} AND extra LIKE '%INVISIBLE%' AND extra NOT LIKE '%ROW %' \
             GROUP BY table_schema, table_name"
        );
        for row in server.ask(&invisible).await? {
            if let [Some(source), Some(columns)] = &row[..] {
                server
                    .with_all_columns
                    .insert(source.clone(), format!("(SELECT *, {columns} FROM {source})"));
            }
        }
        Ok(Box::new(server) as Box<dyn Dump>)
    })
}

impl Dump for Server {
    fn contents(&mut self) -> Reading<'_, Contents> {
        let sql = format!("START TRANSACTION READ ONLY; {}", listing());
        Box::pin(async move {
            let mut listed = self.ask(&sql).await?;
            for source in listed.iter_mut().filter_map(|row| row.get_mut(1)?.as_mut()) {
                self.with_all_columns.get(source).inspect(|query| source.clone_from(query));
            }
            contents(self, &listed).await
        })
    }

    fn burn_ids(&mut self, count: u32) -> Reading<'_, ()> {
        // MariaDB has sequences too, and tables of consecutive numbers in every schema.
        let statements = format!(
            "SELECT IF(table_type = 'SEQUENCE', \
             CONCAT('SELECT NEXTVAL(', {SOURCE}, ') FROM `', table_schema, '`.seq_1_to_{count};'), \
             CONCAT('ALTER TABLE ', {SOURCE}, ' AUTO_INCREMENT = ', auto_increment + {count}, ';')) \
             FROM information_schema.tables WHERE {SCOPE} AND @@read_only IN ('0', 'OFF')"
        );
        Box::pin(async move {
            let script: String = self.ask(&statements).await?.into_iter().flatten().flatten().collect();
            self.ask(&(script + "COMMIT")).await.map(drop)
        })
    }

    fn lose<'a>(&'a mut self, table: &'a str) -> Reading<'a, ()> {
        Box::pin(async move { empty(self, &listing(), table).await })
    }

    fn id_columns(&mut self) -> Reading<'_, Vec<(String, String)>> {
        let sql = format!(
            "SELECT {NAME}, column_name FROM information_schema.columns WHERE {SCOPE} AND extra LIKE '%auto_increment%'"
        );
        Box::pin(async move { self.ask(&sql).await.map(pairs) })
    }

    fn foreign_keys(&mut self) -> Reading<'_, Vec<[String; 4]>> {
        let target = NAME.replace("table_", "referenced_table_");
        let sql = format!(
            "SELECT {NAME}, column_name, {target}, referenced_column_name FROM information_schema.key_column_usage \
             WHERE {SCOPE} AND referenced_table_name IS NOT NULL"
        );
        Box::pin(async move { self.ask(&sql).await.map(tuples) })
    }
}

impl Sql for Server {
    async fn ask(&mut self, sql: &str) -> Result<Vec<Row>, ClientError> {
        let rows = self.client.results(sql).await?.pop().unwrap_or_default().rows;
        let string = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Ok(rows.iter().map(|row| row.iter().map(|it| it.as_deref().map(string)).collect()).collect())
    }

    fn prepared(&mut self) -> &mut Option<String> {
        &mut self.prepared
    }

    fn joining(expressions: &str) -> String {
        format!("FROM 'SELECT CONCAT_WS('','', {}) n'", expressions.replace('\'', "''"))
    }

    async fn rows_and_commit(&mut self, sources: &[&str]) -> Result<Vec<Vec<Value>>, ClientError> {
        Ok(self.client.results(&selecting("*", sources)).await?.iter().map(rows).collect())
    }
}

fn rows(ResultSet { columns, rows }: &ResultSet) -> Vec<Value> {
    let value = |kind: &ColumnType, bytes: Option<&[u8]>| match (kind, bytes) {
        (_, None) => Value::Null,
        (ColumnType::Number, Some(bytes)) => {
            str::from_utf8(bytes).ok().and_then(exact_json::parse).unwrap_or_else(|| text(bytes))
        }
        (ColumnType::Bits, Some(bytes)) => {
            bytes.iter().fold(0, |bits, byte| bits << 8 | u64::from(*byte)).into()
        }
        (ColumnType::Text, Some(bytes)) => text(bytes),
        (ColumnType::Blob, Some(bytes)) => blob(bytes),
    };
    let rows = rows.iter().map(|row| columns.iter().zip(row));
    rows.map(|row| row.map(|((name, kind), bytes)| (name, value(kind, bytes.as_deref()))).collect()).collect()
}
