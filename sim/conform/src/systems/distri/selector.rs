//! Which documents a JSON object means.

use serde_json::{Map, Value, json};
use std::cmp::Ordering;

/// The ranges that there are.
pub const RANGES: [&str; 4] = ["$gt", "$gte", "$lt", "$lte"];

/// Attributes that documents must have: none for all documents.
pub struct Selector(Map<String, Value>);

/// True for a UUID in lower case.
pub fn is_id(text: &str) -> bool {
    let is_right = |(place, byte): (usize, u8)| match place {
        8 | 13 | 18 | 23 => byte == b'-',
        _ => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
    };
    text.len() == 36 && text.bytes().enumerate().all(is_right)
}

/// The bounds of a range; `None` for any other value.
fn range(value: &Value) -> Option<&Map<String, Value>> {
    value.as_object().filter(|fields| fields.keys().any(|name| name.starts_with('$')))
}

fn is_bound((name, bound): (&String, &Value)) -> bool {
    RANGES.contains(&name.as_str()) && (bound.is_number() || bound.is_string())
}

impl Selector {
    /// `None` if it makes no sense.
    pub fn new(value: &Value) -> Option<Self> {
        let fields = value.as_object()?;
        let id = fields.get("_id");
        let is_clear = id.is_none_or(|id| fields.len() == 1 && id.as_str().is_some_and(is_id));
        let has_bounds = fields.values().filter_map(range).flatten().all(is_bound);
        if *value == json!({"$all": true}) {
            return Some(Selector(Map::new()));
        }
        (is_clear && has_bounds && !fields.is_empty()).then(|| Selector(fields.clone()))
    }

    /// The same, with `UUID` read as `_id` if `is_known` says that a document has that id.
    #[must_use]
    pub fn among(mut self, is_known: impl Fn(&str) -> bool) -> Self {
        if self.0.get("UUID").and_then(Value::as_str).is_some_and(is_known)
            && let Some(id) = self.0.remove("UUID")
        {
            self.0.insert("_id".into(), id);
        }
        self
    }

    /// True if it has an id and attributes, which a delete refuses.
    pub fn is_mixed(&self) -> bool {
        self.0.contains_key("_id") && self.0.len() > 1
    }

    /// True if it means this document, which has its `_id`.
    pub fn means(&self, document: &Map<String, Value>) -> bool {
        let Selector(fields) = self;
        let holds = |(name, wanted): (&String, &Value)| {
            document.get(name).is_some_and(|value| match range(wanted) {
                Some(bounds) => bounds.iter().all(|(name, bound)| is_within(value, name, bound)),
                None => value == wanted,
            })
        };
        fields.iter().all(holds)
    }
}

fn is_within(value: &Value, range: &str, bound: &Value) -> bool {
    let Some(order) = order(value, bound) else { return false };
    match range {
        "$gt" => order.is_gt(),
        "$gte" => order.is_ge(),
        "$lt" => order.is_lt(),
        _ => order.is_le(),
    }
}

/// Numbers with numbers, strings with strings.
fn order(left: &Value, right: &Value) -> Option<Ordering> {
    if let (Value::String(left), Value::String(right)) = (left, right) {
        return Some(left.cmp(right));
    }
    match (left.as_i64(), right.as_i64()) {
        (Some(left), Some(right)) => Some(left.cmp(&right)),
        _ => left.as_f64()?.partial_cmp(&right.as_f64()?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn means(selector: Value, document: Value) -> bool {
        let mut document = document.as_object().unwrap().clone();
        document.insert("_id".into(), json!("00000000-0000-4000-8000-000000000001"));
        Selector::new(&selector).unwrap().means(&document)
    }

    #[test]
    fn an_object_means_what_has_its_attributes() {
        assert!(means(json!({"a": 1, "b": "x"}), json!({"b": "x", "a": 1})));
        assert!(means(json!({"a": 1}), json!({"a": 1, "b": "x"})));
        assert!(!means(json!({"a": 1, "b": "x"}), json!({"a": 1})));
        assert!(!means(json!({"a": 1}), json!({"a": 1.0})));
        assert!(means(json!({"$all": true}), json!({})) && means(json!({"$all": true}), json!({"a": 1})));
        assert!(means(json!({"_id": "00000000-0000-4000-8000-000000000001"}), json!({"a": 1})));
    }

    #[test]
    fn a_range_means_what_lies_in_it() {
        assert!(means(json!({"a": {"$gte": 1, "$lt": 2}}), json!({"a": 1.0, "b": 7})));
        assert!(!means(json!({"a": {"$gte": 1, "$lt": 2}}), json!({"a": 2})));
        assert!(!means(json!({"a": {"$gt": 0}, "b": 1}), json!({"a": 1, "b": 2})));
        assert!(!means(json!({"a": {"$gt": 0}}), json!({"a": "1"})));
        assert!(means(
            json!({"a": {"$gt": 9_007_199_254_740_992_i64}}),
            json!({"a": 9_007_199_254_740_993_i64})
        ));
    }

    #[test]
    fn nonsense_means_nothing() {
        let id = "00000000-0000-4000-8000-000000000001";
        for text in [
            json!([]),
            json!({}),
            json!({"a": {"$near": 1}}),
            json!({"a": {"$gt": null}}),
            json!({"_id": id, "a": 1}),
        ] {
            assert!(Selector::new(&text).is_none(), "{text}");
        }
    }
}
