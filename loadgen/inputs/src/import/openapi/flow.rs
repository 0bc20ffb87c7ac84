//! The operations of a document as one flow: the login, creations, reads, updates, and deletions last.

use super::links::{kind, shape};
use super::{Drafter, load};
use crate::import::nouns::id_of;
use crate::import::recording::REQUESTS_MAX;
use crate::import::text::Text;
use crate::import::{Draft, ImportError};
use seedstorm_openapi::Operation;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Operations with one of these in their paths may end the flow's session.
const FINAL: [&str; 4] = ["logout", "signout", "password", "revoke"];
/// Operations with one of these words in their paths may end the service, or empty it.
const FATAL: [&str; 10] =
    ["shutdown", "restart", "stop", "kill", "exit", "quit", "crash", "drain", "maintenance", "flush"];
/// Last segments that stand for the user who is logged in.
const OWN_ACCOUNT: [&str; 5] = ["me", "self", "user", "account", "session"];
/// The fields of an account that a login depends on.
const CREDENTIALS: [&str; 7] = ["username", "login", "email", "password", "active", "is_active", "role"];

/// The methods and shapes of all operations.
type Routes = BTreeSet<(String, String)>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Create,
    Read,
    Update,
    Delete,
}

pub(in crate::import) fn flow(
    text: &str,
    read: &mut dyn FnMut(&str) -> Result<String, String>,
    variables: &BTreeMap<String, String>,
) -> Result<Draft, ImportError> {
    let document = load(text, read)?;
    let (mut drafter, mut invalid) = (Drafter::new(&document), Vec::new());
    let valid =
        document.operations().into_iter().filter_map(|it| it.map_err(|it| invalid.push(it.to_string())).ok());
    let mut operations: Vec<_> = valid.collect();
    let mut left_out = Vec::from_iter(drafter.log_in(&mut operations, variables));
    let (logins, name) = (drafter.steps.len(), |it: Operation<'_>| format!("{} {}", it.method, it.path));
    let routes = operations.iter().map(|it| (it.method.clone(), shape(it.path))).collect();
    let risky: Vec<_> = operations.extract_if(.., |it| drafter.may_lock_out(it, &routes)).map(name).collect();
    operations.sort_by_key(|it| depth(it.path));
    let surplus: Vec<_> = operations.drain(operations.len().min(REQUESTS_MAX)..).map(name).collect();
    for (phase, operation) in drafter.in_order(operations, &routes) {
        match drafter.add(&operation) {
            Ok(()) if phase == Phase::Create && operation.method == "POST" => {
                drafter.note_created(&operation)
            }
            Ok(()) => {}
            Err(reason) => invalid.push(format!("{}: {reason}", name(operation))),
        }
    }
    let classes = [
        ("that may end the session or the service", risky),
        ("past the limit of a flow", surplus),
        ("that cannot be drafted", invalid),
    ];
    for (what, all) in classes {
        left_out
            .extend(all.first().map(|first| format!("operations {what} ({}), such as {first}", all.len())));
    }
    let mut draft = drafter.finish(left_out)?;
    for step in &mut draft.steps[logins..] {
        step.path = Text::from(&*draft.base).then(std::mem::take(&mut step.path));
    }
    draft.provenance.is_generated = true;
    Ok(draft)
}

/// Less for a parent than for its children.
fn depth(path: &str) -> (usize, usize) {
    (path.matches('{').count(), path.trim_end_matches('/').matches('/').count())
}

fn phase(operation: &Operation<'_>, routes: &Routes) -> Phase {
    let own = shape(operation.path);
    let has = |method: &str, shape: &str| routes.contains(&(method.to_owned(), shape.to_owned()));
    let items = format!("{own}/{{}}");
    let is_collection = has("GET", &own) || routes.iter().any(|(_, shape)| shape.starts_with(&items));
    let says_so = operation.responses().any(|(status, _)| status == "201") || own.ends_with("/create");
    match &*operation.method {
        "POST" if says_so || is_collection && !own.ends_with("{}") => Phase::Create,
        "PUT" if own.strip_suffix("/{}").is_some_and(|collection| !has("POST", collection)) => Phase::Create,
        "POST" | "PUT" | "PATCH" => Phase::Update,
        "DELETE" => Phase::Delete,
        _ => Phase::Read,
    }
}

impl<'a> Drafter<'a> {
    fn may_lock_out(&self, operation: &Operation<'a>, routes: &Routes) -> bool {
        let (path, own) =
            (operation.path.to_ascii_lowercase().replace(['-', '_'], ""), shape(operation.path));
        let mut words = operation.path.split(|it: char| !it.is_ascii_alphabetic());
        // Where the flow creates no user, the only one is its own.
        let is_own_account = match own.rsplit_once('/').unwrap_or_default() {
            (users, "{}") => {
                kind(users) == "user" && !routes.contains(&("POST".to_owned(), users.to_owned()))
            }
            (_, last) => OWN_ACCOUNT.contains(&last),
        };
        let changes_login = || match &*operation.method {
            "PUT" | "PATCH" => {
                operation.bodies.iter().any(|(_, it)| self.field(&it["schema"], &CREDENTIALS).is_some())
            }
            method => method == "DELETE",
        };
        words.any(|word| FATAL.iter().any(|it| it.eq_ignore_ascii_case(word)))
            || FINAL.iter().any(|word| path.contains(word))
            || is_own_account && changes_login()
    }

    /// The `operations` are sorted by their depth.
    fn in_order(&self, operations: Vec<Operation<'a>>, routes: &Routes) -> Vec<(Phase, Operation<'a>)> {
        let mut rest: Vec<_> = operations.into_iter().map(|it| (phase(&it, routes), it)).collect();
        let creations = rest.extract_if(.., |(phase, _)| *phase == Phase::Create);
        let mut pending: Vec<_> = creations.map(|(_, it)| (self.needs(&it), it)).collect();
        let mut lacking: BTreeSet<String> = pending.iter().map(|(_, it)| kind(it.path)).collect();
        let (mut ordered, mut places) = (Vec::new(), BTreeMap::new());
        while !pending.is_empty() {
            // Of those that need each other, the shallowest goes first.
            let next = pending.iter().position(|(needs, _)| needs.is_disjoint(&lacking)).unwrap_or(0);
            let (_, operation) = pending.remove(next);
            lacking.remove(&kind(operation.path));
            places.entry(kind(operation.path)).or_insert(ordered.len());
            ordered.push((Phase::Create, operation));
        }
        rest.sort_by_cached_key(|(phase, it)| {
            let age = Reverse((depth(it.path), places.get(&kind(it.path)).copied()));
            (*phase, (*phase == Phase::Delete).then_some(age))
        });
        ordered.extend(rest);
        ordered
    }

    /// The other kinds that an operation's path, parameters and body refer to.
    fn needs(&self, operation: &Operation<'a>) -> BTreeSet<String> {
        let parents = operation.path.match_indices("/{").map(|(at, _)| kind(&operation.path[..at]));
        let mut names: Vec<&str> = operation.parameters.iter().map(|it| it.name).collect();
        for (name, field) in
            operation.bodies.iter().flat_map(|(_, it)| self.document.properties(&it["schema"]))
        {
            names.push(name);
            names.extend(self.document.properties(field.get("items").unwrap_or(field)).into_keys());
        }
        let own = kind(operation.path);
        parents.chain(names.into_iter().filter_map(id_of)).filter(|kind| *kind != own).collect()
    }
}
