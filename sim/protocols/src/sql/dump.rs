//! Reads a store of SQL in three round trips: the names of the tables, their sizes, and the rows of those with any.

use crate::stores::ClientError;
use crate::stores::table::{Contents, MOST_ROWS, Table, short_hash};
use serde_json::Value;

pub(crate) type Row = Vec<Option<String>>;

/// What differs between the servers.
pub(crate) trait Sql: Send {
    /// The rows of the last query.
    fn ask(&mut self, sql: &str) -> impl Future<Output = Result<Vec<Row>, ClientError>> + Send;

    /// The name of the prepared query for the sizes, which has a hash of that query.
    fn prepared(&mut self) -> &mut Option<String>;

    /// What follows `PREPARE name`, for a query that gives these expressions in one value, with commas between them.
    fn joining(expressions: &str) -> String;

    fn rows_and_commit(
        &mut self,
        sources: &[&str],
    ) -> impl Future<Output = Result<Vec<Vec<Value>>, ClientError>> + Send;
}

/// In a transaction that has `listed` each table's name, and how a query names it if it may be read.
pub(crate) async fn contents(sql: &mut impl Sql, listed: &[Row]) -> Result<Contents, ClientError> {
    let (mut contents, mut readable) = (Contents::default(), Vec::new());
    for row in listed {
        match &row[..] {
            [Some(name), Some(source)] => readable.push((name.as_str(), source.as_str())),
            [Some(name), None] => contents.forbidden.push(name.clone()),
            _ => return Err(unexpected()),
        }
    }
    let (mut names, mut sources) = (Vec::new(), Vec::new());
    for (size, (name, source)) in sizes(sql, &readable).await?.into_iter().zip(readable) {
        match size {
            0 => contents.tables.push(Table::new(name.into(), [])),
            1..=MOST_ROWS => {
                names.push(name);
                sources.push(source);
            }
            _ => contents.tables.push(Table::counted(name.into(), size)),
        }
    }
    let rows = sql.rows_and_commit(&sources).await?;
    contents.tables.extend(names.into_iter().zip(rows).map(|(name, rows)| Table::new(name.into(), rows)));
    Ok(contents)
}

/// Deletes the rows of a table. The `listing` gives what [`contents`] takes.
pub(crate) async fn empty(sql: &mut impl Sql, listing: &str, table: &str) -> Result<(), ClientError> {
    for row in sql.ask(listing).await? {
        if let [Some(name), Some(source)] = &row[..]
            && name == table
        {
            sql.ask(&format!("DELETE FROM {source}")).await?;
        }
    }
    Ok(())
}

async fn sizes<S: Sql>(sql: &mut S, tables: &[(&str, &str)]) -> Result<Vec<usize>, ClientError> {
    if tables.is_empty() {
        return Ok(Vec::new());
    }
    let counts =
        Vec::from_iter(tables.iter().map(|(_, source)| format!("(SELECT count(*) FROM {source} t)")))
            .join(",");
    // One value, since the number of columns is limited.
    let (name, query) = (format!("seedstorm_{}", short_hash(counts.as_bytes())), S::joining(&counts));
    let script = match sql.prepared().replace(name.clone()) {
        Some(old) if old == name => format!("EXECUTE {name}"),
        Some(old) => format!("DEALLOCATE PREPARE {old}; PREPARE {name} {query}; EXECUTE {name}"),
        None => format!("PREPARE {name} {query}; EXECUTE {name}"),
    };
    let sizes = only_value(sql.ask(&script).await?).unwrap_or_default();
    sizes.split(',').map(|size| size.parse().map_err(|_| unexpected())).collect()
}

/// Selects the columns of each source, which is called `t`, and commits.
pub(crate) fn selecting(columns: &str, sources: &[&str]) -> String {
    String::from_iter(sources.iter().flat_map(|source| ["SELECT ", columns, " FROM ", source, " t;"]))
        + "COMMIT"
}

pub(crate) fn only_value(rows: Vec<Row>) -> Option<String> {
    rows.into_iter().flatten().next()?
}

/// The rows that have `N` values.
pub(crate) fn tuples<const N: usize>(rows: Vec<Row>) -> Vec<[String; N]> {
    rows.into_iter().filter_map(|row| row.into_iter().collect::<Option<Vec<_>>>()?.try_into().ok()).collect()
}

pub(crate) fn pairs(rows: Vec<Row>) -> Vec<(String, String)> {
    tuples::<2>(rows).into_iter().map(Into::into).collect()
}

pub(crate) fn unexpected() -> ClientError {
    ClientError::unknown("the server describes its tables in an unknown way")
}
