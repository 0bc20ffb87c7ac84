//! The requests of a Postman collection, v2.0 or v2.1, in the order in which its runner sends them.
//!
//! | file | holds |
//! |---|---|
//! | `variables` | what `{{name}}` stands for |
//! | `request` | a request's URL, headers, credentials and body |
//! | `script` | the statements of a script that are understood without running it |

mod request;
mod script;
mod variables;

use super::draft::{Names, Purpose, Step, identifier, one_line};
use super::recording::{REQUESTS_MAX, Recording, Response};
use super::text::plain;
use super::{Draft, ImportError, Selection};
use script::{Script, Source};
use seedstorm_openapi::{VALUES_MAX, has_too_many_values, items};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Of the requests that lack the same thing.
const MOST_NAMED: usize = 10;

/// Drafts a flow from the text of a Postman collection. No script is run.
///
/// # Errors
/// If it is no collection, has a broken request, or has no request that is kept, or too many.
pub fn from_postman(text: &str, selection: &Selection) -> Result<Draft, ImportError> {
    draft(text, selection, Purpose::Load, &BTreeMap::new())
}

/// `environment` takes the place of Postman's.
pub(super) fn draft(
    text: &str,
    selection: &Selection,
    purpose: Purpose,
    environment: &BTreeMap<String, String>,
) -> Result<Draft, ImportError> {
    let invalid =
        |reason: &str| ImportError::Invalid(format!("not a Postman collection: {reason}; export it as v2.1"));
    if has_too_many_values(text) {
        return Err(ImportError::Invalid(format!("more than {VALUES_MAX} values; export one folder")));
    }
    let root: Value =
        serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|it| invalid(&it.to_string()))?;
    // Postman's API wraps it.
    let root = root.get("collection").unwrap_or(&root);
    root["item"].as_array().ok_or_else(|| invalid("it has no list `item`"))?;
    let recording = Recording { purpose, ..Recording::default() };
    let mut runner = Runner { recording, environment: environment.clone(), ..Runner::default() };
    runner.visit(root, &Value::Null).map_err(ImportError::Invalid)?;
    let Runner { mut recording, omitted, .. } = runner;
    recording.left_out.extend(omitted.into_iter().map(|(what, names)| match names.len() {
        count if count > MOST_NAMED => one_line(&format!("{what} ({count} requests)")),
        _ => one_line(&format!("{what} ({})", Vec::from_iter(names).join(", "))),
    }));
    let mut draft = recording.draft("a Postman collection", selection)?;
    // A script shrugs off a missing value, whereas an extraction fails its step.
    let mut used = BTreeSet::new();
    for text in draft.steps.iter_mut().flat_map(Step::texts) {
        used.extend(text.placeholders().map(str::to_owned));
    }
    draft.steps.iter_mut().for_each(|step| step.extract.retain(|name, _| used.contains(name)));
    Ok(draft)
}

#[derive(Default)]
struct Runner {
    recording: Recording,
    environment: BTreeMap<String, String>,
    variables: BTreeMap<String, String>,
    /// The names in `environment` that stand for a value of a response.
    extracted: BTreeSet<String>,
    /// Those that the collection gives the type `secret`.
    declared_secret: BTreeSet<String>,
    /// The bytes that variables have stood for.
    expanded: usize,
    /// Of extracted values.
    names: Names,
    /// For each class, the names of its members.
    omitted: BTreeMap<&'static str, BTreeSet<String>>,
}

/// The entries of a list that are not switched off.
fn enabled(list: &Value) -> impl Iterator<Item = &Value> {
    items(list).iter().filter(|it| it["disabled"] != true)
}

impl Runner {
    fn omit(&mut self, what: &'static str, name: &str) {
        self.omitted.entry(what).or_default().insert(name.to_owned());
    }

    /// A folder or a request. `auth` is that of the folder around it.
    fn visit(&mut self, item: &Value, auth: &Value) -> Result<(), String> {
        for variable in enabled(&item["variable"]) {
            let name = plain(variable.get("key").unwrap_or(&variable["id"]));
            self.declared_secret.extend((variable["type"] == "secret").then(|| name.clone()));
            self.variables.insert(name, plain(&variable["value"]));
        }
        let mut own = [&item["request"]["auth"], &item["auth"]].into_iter();
        let auth = own.find(|it| it["type"].as_str().is_some_and(|kind| kind != "inherit")).unwrap_or(auth);
        // Names are not shown: by default a request's is its URL, with any secret in that.
        let number = self.recording.exchanges.len() + 1;
        let place = if item["item"].is_array() {
            "a folder or the collection".to_owned()
        } else {
            format!("request {number}")
        };
        let [before, after] = ["prerequest", "test"].map(|event| Script::of(item, event));
        if before.has_more || after.has_more || item["item"].is_array() && !after.sets.is_empty() {
            self.omit("what scripts do besides keeping values and expecting a status", &place);
        }
        before.sets.into_iter().for_each(|(name, source)| self.assign(name, source));
        if let Some(children) = item["item"].as_array() {
            return children.iter().try_for_each(|child| self.visit(child, auth));
        } else if number > REQUESTS_MAX {
            return Err(format!("more than {REQUESTS_MAX} requests; export one folder"));
        }
        let mut exchange = self.exchange(item, auth).map_err(|reason| format!("{place}: {reason}"))?;
        let status = after.status.filter(|status| *status >= 300);
        exchange.response =
            status.map(|status| Response { status, headers: Vec::new(), body: String::new() });
        for (name, source) in after.sets {
            if let Source::Response(place) = source {
                // With its `_`, the name is no built-in one.
                let unique = self.names.unique(&format!("{}_value", identifier(&name)), "_");
                self.environment.insert(name.clone(), self.recording.secrets.marker(&unique));
                self.extracted.insert(name);
                exchange.extract.insert(unique, place);
            } else {
                self.assign(name, source);
            }
        }
        self.recording.exchanges.push(exchange);
        Ok(())
    }

    /// Sets a variable to something that is in no response.
    fn assign(&mut self, name: String, source: Source) {
        let value = if let Source::Literal(value) = source {
            value
        } else {
            self.omit("the values that scripts compute, for which stand-ins are sent", &name);
            let domain = if name.to_ascii_lowercase().contains("mail") { "@example.com" } else { "" };
            let saved = self.variables.get(&name).filter(|value| !value.is_empty()).cloned();
            saved.unwrap_or_else(|| format!("standin{}{domain}", self.variables.len()))
        };
        if self.extracted.remove(&name) {
            self.environment.remove(&name);
        }
        self.variables.insert(name, value);
    }
}
