//! Values that the recorded client has drawn itself. If all users sent the same ones, a server would do their work once.

use super::Exchange;
use super::pages::is_token;
use crate::import::draft::{Names, identifier};
use crate::import::text::Text;
use std::collections::BTreeMap;

/// Parts of the names under which only a client gives a value.
const OF_A_CLIENT: [&str; 6] =
    ["idempoten", "clientrequestid", "mutationid", "correlation", "dedup", "repeatability"];
/// The names of a new row's own id, if the reply is a 201. Under any other, a UUID that no reply has given may be that of a fixed row.
const OF_A_NEW_ROW: [&str; 5] = ["id", "uuid", "guid", "uid", "clientid"];

/// The name and the placeholder of each value.
#[derive(Debug, Default)]
pub(super) struct MadeUp(BTreeMap<String, [String; 2]>, Names);

pub(super) fn is_a_uuid(value: &str) -> bool {
    value.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && value.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-')
}

impl MadeUp {
    pub(super) fn get(&self, value: &str) -> Option<Text> {
        self.0.get(value).map(|[name, _]| Text::placeholder(name))
    }

    /// For a value that no earlier request or response has had.
    pub(super) fn add(&mut self, field: &str, value: &str, exchange: &Exchange) -> Option<Text> {
        let name = identifier(field).to_ascii_lowercase();
        let letters = name.replace('_', "");
        // OAuth has a fixed `client_id`.
        let is_new = OF_A_NEW_ROW.contains(&&*letters)
            && name != "client_id"
            && exchange.response.as_ref().is_some_and(|it| it.status == 201);
        let is_drawn = OF_A_CLIENT.iter().any(|it| letters.contains(it) || letters == "xrequestid")
            && is_token(value)
            || is_new && is_a_uuid(value);
        (is_drawn && exchange.method != "GET").then_some(())?;
        let draw =
            if is_a_uuid(value) { "uuid".to_owned() } else { format!("string:{}", value.len().min(256)) };
        self.0.insert(value.to_owned(), [self.1.unique(&format!("drawn_{name}"), "_"), draw]);
        self.get(value)
    }

    pub(super) fn draws(&self) -> BTreeMap<String, String> {
        self.0.values().cloned().map(Into::into).collect()
    }
}
