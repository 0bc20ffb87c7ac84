//! Reads every schema of one database of PostgreSQL.

use super::client::Client;
use crate::sql::dump::{Row, Sql, contents, empty, only_value, pairs, selecting, tuples, unexpected};
use crate::stores::table::{Contents, blob, text};
use crate::stores::{ClientError, Dump, Reading, Wire};
use crate::{Login, exact_json};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};

/// Partitions are read through their parents. What an extension has brought is not the application's.
const TABLES: &str = "SELECT CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || relname, \
    CASE WHEN has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND NOT row_security_active(c.oid) \
    THEN CASE relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || quote_ident(nspname) || '.' || quote_ident(relname) END \
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
    WHERE (relkind IN ('r', 'p') OR relkind = 'm' AND relispopulated) \
    AND NOT relispartition AND left(nspname, 3) <> 'pg_' AND nspname <> 'information_schema' \
    AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') \
    ORDER BY c.oid";
/// One more row like those of [`TABLES`], if there are any. Only a superuser may read their own table.
const LARGE_OBJECTS: &str = "SELECT 'pg_largeobject', CASE WHEN bool_and(pg_has_role(lomowner, 'USAGE')) \
    THEN '(SELECT length(data), md5(data) FROM pg_largeobject_metadata, lo_get(oid) data)' END \
    FROM pg_largeobject_metadata HAVING count(*) > 0";
const SEQUENCES: &str = "SELECT oid FROM pg_class WHERE NOT pg_is_in_recovery() AND relpersistence <> 't' \
    AND CASE relkind WHEN 'S' THEN has_sequence_privilege(oid, 'USAGE, UPDATE') END";
/// An account may insert into an identity column without any right to its sequence.
const LOCKED_IDS: &str = "SELECT CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || c.relname, attname \
    FROM pg_class s JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = s.oid AND refclassid = classid \
    JOIN pg_class c ON c.oid = refobjid JOIN pg_namespace n ON n.oid = c.relnamespace \
    JOIN pg_attribute ON attrelid = c.oid AND attnum = refobjsubid \
    WHERE CASE s.relkind WHEN 'S' THEN NOT has_sequence_privilege(s.oid, 'USAGE, UPDATE') END";
/// A key of several columns gives a row for each. Those that partitions inherit are left out.
const FOREIGN_KEYS: &str = "WITH columns AS (SELECT attrelid, attnum, attname, \
    CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || relname AS name \
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace) \
    SELECT f.name, f.attname, t.name, t.attname FROM pg_constraint, unnest(conkey, confkey) pair(own, other), columns f, columns t \
    WHERE contype = 'f' AND conparentid = 0 \
    AND (f.attrelid, f.attnum) = (conrelid, own) AND (t.attrelid, t.attnum) = (confrelid, other)";
/// No query can call a trigger's function, and an immutable one of an extension in C only computes.
const ROUTINES: &str = "SELECT 1 FROM pg_namespace n WHERE nspname NOT IN ('pg_catalog', 'information_schema') AND ( \
    EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = n.oid AND relkind IN ('v', 'm', 'f')) OR \
    EXISTS (SELECT 1 FROM pg_proc JOIN pg_language l ON l.oid = prolang WHERE pronamespace = n.oid \
    AND prorettype <> 'trigger'::regtype AND NOT (lanname = 'c' AND provolatile = 'i')))";
/// Tables without statistics look large enough to the planner for a compiler and for more processes.
const SETTINGS: &str = "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('jit', 'max_parallel_workers_per_gather')";

struct Database {
    client: Client,
    prepared: Option<String>,
}

pub(super) fn connect(wire: Wire, login: Login) -> Reading<'static, Box<dyn Dump>> {
    Box::pin(async move {
        let mut client = Client::open(wire, &login).await?;
        client.results(SETTINGS).await?;
        Ok(Box::new(Database { client, prepared: None }) as Box<dyn Dump>)
    })
}

impl Dump for Database {
    fn contents(&mut self) -> Reading<'_, Contents> {
        Box::pin(async move {
            // Behind a pooler, each transaction may find itself in another session.
            let sql = format!(
                "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; {TABLES}; {LARGE_OBJECTS}; SELECT pg_is_in_recovery(); \
                 SELECT name FROM pg_prepared_statements WHERE name LIKE 'seedstorm%'"
            );
            let results = self.client.results(&sql).await?;
            let [mut listed, large_objects, recovery, prepared] =
                <[_; 4]>::try_from(results).map_err(|_| unexpected())?;
            listed.extend(large_objects);
            self.prepared = only_value(prepared);
            let is_replica = only_value(recovery).is_some_and(|it| it == "t");
            Ok(Contents { is_replica, ..contents(self, &listed).await? })
        })
    }

    fn burn_ids(&mut self, count: u32) -> Reading<'_, ()> {
        let sql = format!("SELECT count(nextval(s.oid)) FROM ({SEQUENCES}) s, generate_series(1, {count})");
        Box::pin(async move { self.ask(&sql).await.map(drop) })
    }

    fn id_columns(&mut self) -> Reading<'_, Vec<(String, String)>> {
        Box::pin(async move { self.ask(LOCKED_IDS).await.map(pairs) })
    }

    fn foreign_keys(&mut self) -> Reading<'_, Vec<[String; 4]>> {
        Box::pin(async move { self.ask(FOREIGN_KEYS).await.map(tuples) })
    }

    fn lose<'a>(&'a mut self, table: &'a str) -> Reading<'a, ()> {
        Box::pin(empty(self, TABLES, table))
    }

    fn has_routines(&mut self) -> Reading<'_, bool> {
        Box::pin(async move { Ok(!self.ask(ROUTINES).await?.is_empty()) })
    }

    fn likeliest_database(&mut self) -> Reading<'_, Option<String>> {
        let newest = "SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY oid DESC";
        Box::pin(async move { self.ask(newest).await.map(only_value) })
    }
}

impl Sql for Database {
    async fn ask(&mut self, sql: &str) -> Result<Vec<Row>, ClientError> {
        Ok(self.client.results(sql).await?.pop().unwrap_or_default())
    }

    fn prepared(&mut self) -> &mut Option<String> {
        &mut self.prepared
    }

    fn joining(expressions: &str) -> String {
        format!("AS SELECT array_to_string(ARRAY[{expressions}], ',')")
    }

    async fn rows_and_commit(&mut self, sources: &[&str]) -> Result<Vec<Vec<Value>>, ClientError> {
        let results = self.client.results(&selecting("to_json(t.*)", sources)).await?;
        Ok(results.iter().map(|rows| rows.iter().flatten().flatten().map(|it| row(it)).collect()).collect())
    }
}

fn row(row: &str) -> Value {
    // PostgreSQL allows deeper documents and larger numbers than the parser does.
    let Some(Value::Object(mut columns)) = exact_json::parse(row) else { return json!({ "row": row }) };
    for value in columns.values_mut() {
        if let Value::String(string) = value
            && !exact_json::is_a_long_number(string)
        {
            let bytes = string.strip_prefix("\\x").and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
            *value = bytes.map_or_else(|| text(string.as_bytes()), |bytes| blob(&bytes));
        }
    }
    columns.into()
}
