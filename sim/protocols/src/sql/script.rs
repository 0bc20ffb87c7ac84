//! What SQL does to tables and to its transaction.

use super::Dialect;
use super::outline::{KEYWORDS, outline};
use super::tokens::Token::{self, Sign, Value, Word};
use super::tokens::tokens;
use crate::statement::{Command, Control, Session, UNKNOWN, note};
use std::sync::Arc;

/// What may stand between a verb and its table.
const FILLERS: [&str; 12] = [
    "INTO",
    "FROM",
    "ONLY",
    "TABLE",
    "IGNORE",
    "LOW_PRIORITY",
    "HIGH_PRIORITY",
    "DELAYED",
    "LATERAL",
    "IF",
    "NOT",
    "EXISTS",
];
const DEFINITIONS: [&str; 5] = ["CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE"];
/// What ends a list of tables.
const CLAUSES: [&str; 10] =
    ["WHERE", "SET", "GROUP", "ORDER", "LIMIT", "RETURNING", "WINDOW", "FOR", "UPDATE", "VALUES"];

/// The statements of one text.
#[derive(Clone, Default)]
pub(crate) struct Script(Arc<[Command]>);

impl Script {
    pub(crate) fn new(sql: &[u8], dialect: Dialect) -> Self {
        let sql = String::from_utf8_lossy(sql);
        Script(
            tokens(&sql, dialect)
                .split(|it| *it == Sign(";"))
                .filter_map(|it| command(it, dialect))
                .collect(),
        )
    }

    /// One that may do anything.
    pub(crate) fn unknown() -> Self {
        Script::new(b"EXECUTE ?", Dialect::Mysql)
    }

    pub(crate) fn execute(&self, session: &mut Session) {
        self.0.iter().for_each(|command| session.execute(command));
    }
}

/// `None` for a ping, and for what only prepares.
fn command(tokens: &[Token<'_>], dialect: Dialect) -> Option<Command> {
    let (verb, rest) = tokens.split_first()?;
    let control = control(tokens, dialect);
    if verb.is(&["SELECT"]) && matches!(rest, [Value("1")])
        || verb.is(&["PREPARE", "DEALLOCATE"]) && control.is_none()
    {
        return None;
    }
    let mut command = Command { shape: outline(tokens), control, ..Command::default() };
    let name = |tokens| table(tokens, dialect).map(|(name, _)| name);
    if verb.is(&["CALL", "DO", "EXECUTE"]) {
        command.writes.push(UNKNOWN.into());
    } else if verb.is(&["TRUNCATE"]) {
        command.writes.extend(rest.split(|it| *it == Sign(",")).filter_map(name));
    } else if verb.is(&DEFINITIONS) || verb.is(&["LOAD", "REFRESH", "GRANT", "REVOKE"]) {
        let named = rest.iter().position(|it| it.is(&["TABLE"])).and_then(|at| name(&rest[at..]));
        command.writes.push(named.unwrap_or_else(|| UNKNOWN.into()));
    } else if verb.is(&["COPY"]) && rest.first() != Some(&Sign("(")) {
        let names =
            if rest.iter().any(|it| it.is(&["FROM"])) { &mut command.writes } else { &mut command.reads };
        names.extend(name(rest));
    } else {
        find_tables(tokens, dialect, &mut command);
        let is_a_call =
            |pair: &[Token<'_>]| pair[1] == Sign("(") && pair[0].name().is_some() && !pair[0].is(&KEYWORDS);
        command.calls_a_function = command.writes.is_empty() && tokens.windows(2).any(is_a_call);
        if tokens.windows(2).any(|pair| is_a_call(pair) && pair[0].name().is_some_and(runs_a_query)) {
            command.reads.push(UNKNOWN.into());
        }
    }
    Some(command)
}

/// These functions of PostgreSQL take a query or the name of a table as a value.
fn runs_a_query(function: &str) -> bool {
    let name = function.to_ascii_lowercase();
    name.contains("_to_xml") || ["ts_stat", "ts_rewrite"].contains(&&*name)
}

fn control(tokens: &[Token<'_>], dialect: Dialect) -> Option<Control> {
    let has = |word| tokens.iter().take(6).any(|it| it.is(&[word]));
    let end = |commits| Some(Control::End { commits, chains: has("CHAIN") && !has("NO") });
    let is_mysql = dialect == Dialect::Mysql;
    match tokens.first()?.name()?.to_ascii_uppercase().as_str() {
        // MySQL commits what is open before it begins a transaction or defines anything.
        "BEGIN" | "START" if is_mysql => Some(Control::End { commits: true, chains: true }),
        verb if is_mysql && DEFINITIONS.contains(&verb) && !has("TEMPORARY") => end(true),
        "BEGIN" | "START" => Some(Control::Begin),
        "COMMIT" | "END" => end(true),
        "PREPARE" if has("TRANSACTION") => end(true),
        "ROLLBACK" | "ABORT" if !has("TO") => end(false),
        "XA" if has("START") || has("BEGIN") => Some(Control::Begin),
        "XA" if has("COMMIT") || has("ROLLBACK") => end(has("COMMIT")),
        "SET" if is_mysql && !has("GLOBAL") => tokens.windows(3).find_map(|setting| match setting {
            [name, _, Word(value) | Value(value)] if name.is(&["autocommit"]) => {
                Some(Control::Autocommit(!Word(value.trim_matches('\'')).is(&["0", "OFF", "FALSE"])))
            }
            _ => None,
        }),
        _ => None,
    }
}

/// Where a token stands within its parentheses.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// `FROM` names no table here, as in `extract(day FROM now())`.
    Expression,
    Query,
    /// Between `DELETE` and its `FROM`.
    Deletion,
    Tables,
}

fn find_tables(tokens: &[Token<'_>], dialect: Dialect, command: &mut Command) {
    let (mut place, mut outer, mut subqueries) = (Place::Expression, Vec::new(), Vec::new());
    for (at, token) in tokens.iter().enumerate() {
        let (before, rest) = (at.checked_sub(1).map_or(Sign("("), |at| tokens[at]), &tokens[at + 1..]);
        let may_be_verb = place == Place::Expression && matches!(before, Sign("(" | ")"));
        let named = || table(rest, dialect);
        let mut names_a_source = false;
        match token {
            Sign("(") => outer.push(std::mem::replace(&mut place, Place::Expression)),
            Sign(")") => place = outer.pop().unwrap_or(place),
            Sign(",") => names_a_source = place == Place::Tables,
            _ if before == Sign(".") => {}
            _ if may_be_verb && token.is(&["DELETE"]) => place = Place::Deletion,
            _ if may_be_verb && token.is(&["INSERT", "UPDATE", "REPLACE", "MERGE"])
                || place == Place::Deletion && token.is(&["FROM"]) =>
            {
                named().iter().for_each(|(name, _)| note(&mut command.writes, name));
                place = Place::Query;
            }
            _ if token.is(&["SELECT"]) || place == Place::Tables && token.is(&CLAUSES) => {
                place = Place::Query
            }
            _ if token.is(&["JOIN"])
                || place != Place::Expression
                    && token.is(&["FROM", "USING"])
                    && !before.is(&["DISTINCT"]) =>
            {
                (place, names_a_source) = (Place::Tables, true);
            }
            _ if before.is(&["WITH", "RECURSIVE"]) || before == Sign(",") && is_definition(rest) => {
                subqueries.extend(token.name());
            }
            _ => {}
        }
        if names_a_source && let Some((name, false)) = named() {
            note(&mut command.reads, &name);
        }
    }
    command.reads.retain(|name| !subqueries.iter().any(|it| it.eq_ignore_ascii_case(name)));
}

/// Whether this is what follows the name of a common table expression.
fn is_definition(tokens: &[Token<'_>]) -> bool {
    matches!(tokens, [word, next, ..] if word.is(&["AS"]) && (*next == Sign("(") || next.is(&["MATERIALIZED", "NOT"])))
}

/// The name with which the tokens begin, and whether a parenthesis follows, as it does a function.
fn table(tokens: &[Token<'_>], dialect: Dialect) -> Option<(String, bool)> {
    let mut rest = &tokens[tokens.iter().take(5).take_while(|it| it.is(&FILLERS)).count()..];
    while let [_, Sign("."), unqualified @ ..] = rest {
        rest = unqualified;
    }
    let name = match rest.first()? {
        Word(name) if dialect == Dialect::Postgres => name.to_ascii_lowercase(),
        // With `ANSI_QUOTES`.
        Value(name) if name.starts_with('"') => name.trim_matches('"').to_owned(),
        other => other.name()?.to_owned(),
    };
    Some((name, rest.get(1) == Some(&Sign("("))))
}
