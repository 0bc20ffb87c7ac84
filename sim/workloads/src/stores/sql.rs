//! Reads PostgreSQL and MySQL in three round trips: the names of the tables, their sizes, and the rows of those with any.

use super::table::{Contents, MOST_ROWS, Table, blob, short_hash, text};
use crate::protocol::{ColumnType, Failure, Mysql, Postgres, ResultSet};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};

/// Partitions are read through their parents. What an extension has brought is not the application's.
const POSTGRES_TABLES: &str = "SELECT CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || relname, \
    CASE WHEN has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND NOT row_security_active(c.oid) \
    THEN CASE relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || quote_ident(nspname) || '.' || quote_ident(relname) END \
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
    WHERE relkind IN ('r', 'p') AND NOT relispartition AND left(nspname, 3) <> 'pg_' AND nspname <> 'information_schema' \
    AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') \
    ORDER BY c.oid";
const POSTGRES_SEQUENCES: &str = "SELECT oid FROM pg_class WHERE NOT pg_is_in_recovery() AND relpersistence <> 't' \
    AND CASE relkind WHEN 'S' THEN has_sequence_privilege(oid, 'USAGE, UPDATE') END";
/// Tables without statistics look large enough to the planner for a compiler and for more processes.
const POSTGRES_SETTINGS: &str = "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('jit', 'max_parallel_workers_per_gather')";
/// An `ALTER TABLE` that waits holds up the application. MySQL 8 would report the `AUTO_INCREMENT` of a day ago.
const MYSQL_SETTINGS: &str = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; \
    SET autocommit = 1, lock_wait_timeout = 2, sql_mode = 'NO_BACKSLASH_ESCAPES' \
    /*!80003 , information_schema_stats_expiry = 0 */; SELECT DATABASE()";
const MYSQL_SOURCE: &str =
    "CONCAT('`', REPLACE(table_schema, '`', '``'), '`.`', REPLACE(table_name, '`', '``'), '`')";

type Row = Vec<Option<String>>;

enum Server {
    Postgres(Postgres),
    /// With the condition that picks the application's tables.
    Mysql(Mysql, &'static str),
}

pub(super) struct Sql {
    server: Server,
    /// The name of the prepared query for the sizes, which has a hash of that query.
    prepared: Option<String>,
}

impl Sql {
    pub(super) async fn postgres(mut postgres: Postgres) -> Result<Self, Failure> {
        postgres.results(POSTGRES_SETTINGS).await?;
        Ok(Sql { server: Server::Postgres(postgres), prepared: None })
    }

    pub(super) async fn mysql(mut mysql: Mysql) -> Result<Self, Failure> {
        let scope = match only_value(mysql_texts(mysql.results(MYSQL_SETTINGS).await?)) {
            Some(_) => "table_schema = DATABASE()",
            None => "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')",
        };
        Ok(Sql { server: Server::Mysql(mysql, scope), prepared: None })
    }

    /// The rows of the last query.
    async fn ask(&mut self, sql: &str) -> Result<Vec<Row>, Failure> {
        match &mut self.server {
            Server::Postgres(postgres) => Ok(postgres.results(sql).await?.pop().unwrap_or_default()),
            Server::Mysql(mysql, _) => mysql.results(sql).await.map(mysql_texts),
        }
    }

    pub(super) async fn newest_database(&mut self) -> Result<Option<String>, Failure> {
        self.ask("SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY oid DESC")
            .await
            .map(only_value)
    }

    /// Each row has the name of a table, and how a query names it if it may be read.
    async fn begin_and_list(&mut self) -> Result<Vec<Row>, Failure> {
        match &mut self.server {
            Server::Postgres(postgres) => {
                // Behind a pooler, each transaction may find itself in another session.
                let sql = format!(
                    "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; {POSTGRES_TABLES}; \
                     SELECT name FROM pg_prepared_statements WHERE name LIKE 'seedstorm%'"
                );
                let mut results = postgres.results(&sql).await?;
                self.prepared = results.pop().and_then(only_value);
                results.pop().ok_or_else(unexpected)
            }
            Server::Mysql(mysql, scope) => {
                let sql = format!(
                    "START TRANSACTION READ ONLY; \
                     SELECT IF(DATABASE() IS NULL, CONCAT(table_schema, '.', table_name), table_name), {MYSQL_SOURCE} \
                     FROM information_schema.tables WHERE {scope} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')"
                );
                mysql.results(&sql).await.map(mysql_texts)
            }
        }
    }

    pub(super) async fn contents(&mut self) -> Result<Contents, Failure> {
        let (listed, mut contents, mut readable) =
            (self.begin_and_list().await?, Contents::default(), Vec::new());
        for row in &listed {
            match &row[..] {
                [Some(name), Some(source)] => readable.push((name.as_str(), source.as_str())),
                [Some(name), None] => contents.forbidden.push(name.clone()),
                _ => return Err(unexpected()),
            }
        }
        let (mut names, mut sources) = (Vec::new(), Vec::new());
        for (size, (name, source)) in self.sizes(&readable).await?.into_iter().zip(readable) {
            match size {
                0 => contents.tables.push(Table::new(name.into(), [])),
                1..=MOST_ROWS => {
                    names.push(name);
                    sources.push(source);
                }
                _ => contents.tables.push(Table::counted(name.into(), size)),
            }
        }
        let rows = self.rows_and_commit(&sources).await?;
        contents.tables.extend(names.into_iter().zip(rows).map(|(name, rows)| Table::new(name.into(), rows)));
        Ok(contents)
    }

    async fn sizes(&mut self, tables: &[(&str, &str)]) -> Result<Vec<usize>, Failure> {
        if tables.is_empty() {
            return Ok(Vec::new());
        }
        let counts =
            Vec::from_iter(tables.iter().map(|(_, source)| format!("(SELECT count(*) FROM {source})")))
                .join(",");
        let name = format!("seedstorm_{}", short_hash(counts.as_bytes()));
        // One value, since the number of columns is limited.
        let query = match self.server {
            Server::Postgres(_) => format!("AS SELECT array_to_string(ARRAY[{counts}], ',')"),
            Server::Mysql(..) => format!("FROM 'SELECT CONCAT_WS('','', {}) n'", counts.replace('\'', "''")),
        };
        let sql = match self.prepared.replace(name.clone()) {
            Some(old) if old == name => format!("EXECUTE {name}"),
            Some(old) => format!("DEALLOCATE PREPARE {old}; PREPARE {name} {query}; EXECUTE {name}"),
            None => format!("PREPARE {name} {query}; EXECUTE {name}"),
        };
        let sizes = only_value(self.ask(&sql).await?).unwrap_or_default();
        sizes.split(',').map(|size| size.parse().map_err(|_| unexpected())).collect()
    }

    async fn rows_and_commit(&mut self, sources: &[&str]) -> Result<Vec<Vec<Value>>, Failure> {
        let script = |columns: &str| {
            sources
                .iter()
                .flat_map(|source| ["SELECT ", columns, " FROM ", source, " t;"])
                .collect::<String>()
                + "COMMIT"
        };
        Ok(match &mut self.server {
            Server::Postgres(postgres) => {
                let results = postgres.results(&script("to_json(t.*)")).await?;
                results
                    .iter()
                    .map(|rows| rows.iter().flatten().flatten().map(|it| postgres_row(it)).collect())
                    .collect()
            }
            Server::Mysql(mysql, _) => mysql.results(&script("*")).await?.iter().map(mysql_rows).collect(),
        })
    }

    pub(super) async fn burn_ids(&mut self, count: u32) -> Result<(), Failure> {
        let Server::Mysql(_, scope) = self.server else {
            let sql = format!(
                "SELECT count(nextval(s.oid)) FROM ({POSTGRES_SEQUENCES}) s, generate_series(1, {count})"
            );
            return self.ask(&sql).await.map(drop);
        };
        // MariaDB has sequences too, and tables of consecutive numbers in every schema.
        let statements = format!(
            "SELECT IF(table_type = 'SEQUENCE', \
             CONCAT('SELECT NEXTVAL(', {MYSQL_SOURCE}, ') FROM `', table_schema, '`.seq_1_to_{count};'), \
             CONCAT('ALTER TABLE ', {MYSQL_SOURCE}, ' AUTO_INCREMENT = ', auto_increment + {count}, ';')) \
             FROM information_schema.tables WHERE {scope} AND @@read_only IN ('0', 'OFF')"
        );
        let script: String = self.ask(&statements).await?.into_iter().flatten().flatten().collect();
        self.ask(&(script + "COMMIT")).await.map(drop)
    }
}

fn only_value(rows: Vec<Row>) -> Option<String> {
    rows.into_iter().flatten().next()?
}

fn unexpected() -> Failure {
    Failure::unknown("the server describes its tables in an unknown way")
}

fn postgres_row(row: &str) -> Value {
    // PostgreSQL allows deeper documents and larger numbers than the parser does.
    let Ok(Value::Object(mut columns)) = serde_json::from_str(row) else { return json!({ "row": row }) };
    for value in columns.values_mut() {
        if let Value::String(string) = value {
            let bytes = string.strip_prefix("\\x").and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
            *value = bytes.map_or_else(|| text(string.as_bytes()), |bytes| blob(&bytes));
        }
    }
    columns.into()
}

fn mysql_texts(mut results: Vec<ResultSet>) -> Vec<Row> {
    let rows = results.pop().unwrap_or_default().rows;
    let string = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    rows.iter().map(|row| row.iter().map(|it| it.as_deref().map(string)).collect()).collect()
}

fn mysql_rows(ResultSet { columns, rows }: &ResultSet) -> Vec<Value> {
    let value = |kind: &ColumnType, bytes: Option<&[u8]>| match (kind, bytes) {
        (_, None) => Value::Null,
        (ColumnType::Number, Some(bytes)) => serde_json::from_slice(bytes).unwrap_or_else(|_| text(bytes)),
        (ColumnType::Bits, Some(bytes)) => {
            bytes.iter().fold(0, |bits, byte| bits << 8 | u64::from(*byte)).into()
        }
        (ColumnType::Text, Some(bytes)) => text(bytes),
        (ColumnType::Blob, Some(bytes)) => blob(bytes),
    };
    let rows = rows.iter().map(|row| columns.iter().zip(row));
    rows.map(|row| row.map(|((name, kind), bytes)| (name, value(kind, bytes.as_deref()))).collect()).collect()
}
