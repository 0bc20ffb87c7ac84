//! What a request does, where one URL serves many operations.

use super::{Exchange, Payload};
use regex::Regex;
use serde_json::Value;
use std::sync::LazyLock;
use url::Url;

/// The parameters by which a front controller or an RPC server chooses its code.
const ROUTING: [&str; 11] = [
    "controller",
    "module",
    "route",
    "rest_route",
    "action",
    "act",
    "do",
    "op",
    "call",
    "operationName",
    "method",
];

/// Its name follows the namespace and the number of its acknowledgement.
static EVENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"^42(?:/[^,]*,)?\d*\["([A-Za-z_:./ -]{1,48})""#).expect("a valid pattern"));

/// A value that is no data of the user's, and no token.
fn is_a_name(value: &str) -> bool {
    (1..=48).contains(&value.len())
        && value.bytes().all(|it| it.is_ascii_alphabetic() || b"_-./".contains(&it))
}

/// Such as `["TaskController", "save"]`, from the query, a form, JSON, or an event of Socket.IO.
pub(super) fn operation(Exchange { url, body, message, .. }: &Exchange) -> Vec<String> {
    let text = if let Some(Payload::Text(text)) = body { text.as_str() } else { "" };
    if let Some(event) = EVENT.captures(text).filter(|_| message.is_some()) {
        return vec![event[1].to_owned()];
    }
    let pairs = |url: &Url| Vec::from_iter(url.query_pairs().into_owned());
    let mut fields = pairs(url);
    if let Ok(json) = serde_json::from_str::<Value>(text) {
        // Other keys of a document are data, unless it is JSON-RPC.
        let key = if json["jsonrpc"].is_string() { "method" } else { "operationName" };
        let name = json[key].as_str().or_else(|| graphql_name(json["query"].as_str()?));
        fields.extend(name.map(|it| (key.to_owned(), it.to_owned())));
    } else {
        let mut form = url.clone();
        form.set_query(Some(text));
        fields.extend(pairs(&form).into_iter().filter(|(key, _)| key != "method"));
    }
    let value = |wanted| fields.iter().find(|(key, value)| key == wanted && is_a_name(value));
    ROUTING.into_iter().filter_map(value).map(|(_, value)| value.clone()).collect()
}

/// `AddItem` of `mutation AddItem($id: ID!) {…}`, or else the first field.
fn graphql_name(query: &str) -> Option<&str> {
    let words = query.split(|it: char| !it.is_alphanumeric() && it != '_').filter(|it| !it.is_empty());
    words.take(2).find(|it| !["query", "mutation"].contains(it)).filter(|_| query.contains('{'))
}
