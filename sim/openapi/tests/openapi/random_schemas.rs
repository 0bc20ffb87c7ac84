//! Whatever is found for a random schema is valid by it, and something is found for most.

use crate::{Random, assert_valid, sample};
use serde_json::{Value, json};

const NAMES: [&str; 4] = ["a", "b", "c", "d"];
const FORMATS: [&str; 10] =
    ["date", "date-time", "time", "duration", "uuid", "email", "hostname", "uri", "ipv4", "ipv6"];
const PATTERNS: [&str; 6] =
    ["^[a-z]+$", r"^\d{3}-\w+$", "^(ab|c){2,9}$", "x", "^[A-Z][a-z0-9]{2,20}$", "^.*$"];

fn value(random: &mut Random) -> Value {
    let values =
        json!([null, true, 0, 3, 7.5, -2, "", "abc", "2030-02-30", "a@b.c", [], [1, 1], {}, {"a": 1}]);
    random.pick(values.as_array().expect("an array"))
}

/// Adds each of these keywords to the schema with a chance of one in three.
fn with_some(random: &mut Random, mut schema: Value, keywords: Value) -> Value {
    for (name, value) in keywords.as_object().expect("an object") {
        if random.below(3) == 0 {
            schema[name] = value.clone();
        }
    }
    schema
}

fn scalar(random: &mut Random) -> Value {
    let low = random.below(40) as f64 / 2.0 - 10.0;
    let high = low + random.pick(&[0.5, 2.0, 30.0, 1e6]);
    let (schema, keywords) = match random.below(6) {
        0 | 1 => (
            json!({"type": random.pick(&["integer", "number"])}),
            json!({
                (random.pick(&["minimum", "exclusiveMinimum"])): low,
                (random.pick(&["maximum", "exclusiveMaximum"])): high,
                "multipleOf": random.pick(&[0.01, 0.25, 1.0, 3.0]),
            }),
        ),
        2 => (
            json!({"type": "string"}),
            json!({"minLength": random.below(12), "maxLength": 4 + random.below(20), "pattern": random.pick(&PATTERNS)}),
        ),
        3 => (
            json!({"type": "string", "format": random.pick(&FORMATS)}),
            json!({"maxLength": 19 + random.below(30)}),
        ),
        4 => (json!({"enum": [value(random), "red", "green"]}), json!({"type": "string", "minLength": 4})),
        _ => {
            (json!({"type": ["null", random.pick(&["boolean", "string"])]}), json!({"not": {"const": true}}))
        }
    };
    with_some(random, schema, keywords)
}

/// `may_recur` within a property or an item: a schema that includes itself directly means nothing.
fn schema(random: &mut Random, depth: u32, may_recur: bool) -> Value {
    let inner = |random: &mut Random| schema(random, depth - 1, true);
    let part = |random: &mut Random| schema(random, depth - 1, may_recur);
    let (schema, keywords) = match if depth == 0 { 0 } else { random.below(10) } {
        1..=3 => {
            let properties: Value = NAMES[..3].iter().map(|name| (*name, inner(random))).collect();
            let required = random.pick(&[&NAMES[..0], &NAMES[..1], &NAMES[1..3], &NAMES[2..]]);
            let keywords = json!({
                "additionalProperties": random.pick(&[json!(false), json!({"type": "integer"})]),
                "minProperties": random.below(4),
                "maxProperties": 2 + random.below(3),
                "dependentRequired": {"a": ["c"]},
            });
            (json!({"type": "object", "properties": properties, "required": required}), keywords)
        }
        4 => (
            json!({"type": "array", "items": inner(random)}),
            json!({"minItems": random.below(4), "maxItems": 3, "uniqueItems": true, "prefixItems": [inner(random)]}),
        ),
        5 | 6 => (json!({(random.pick(&["oneOf", "anyOf"])): [part(random), part(random)]}), json!({})),
        7 => (json!({"allOf": [part(random), {"required": ["b"]}]}), json!({"not": scalar(random)})),
        8 if may_recur => (json!({"$ref": "#"}), json!({})),
        9 => (json!({"if": part(random), "then": part(random)}), json!({"else": part(random)})),
        _ => (scalar(random), json!({})),
    };
    let schema = with_some(random, schema, keywords);
    let examples = json!({"example": value(random), "default": value(random)});
    with_some(random, schema, examples)
}

#[test]
fn every_value_of_a_sample_is_valid() {
    let seeds = 600;
    let mut found = 0;
    for seed in 0..seeds {
        let schema = schema(&mut Random::new(seed), 3, false);
        if let Some(sampled) = sample(&schema).ok().filter(|sampled| !sampled.is_ambiguous) {
            assert_valid(&sampled, &schema);
            found += 1;
        }
    }
    // Some of the schemas contradict themselves.
    assert!(found > seeds * 8 / 10, "only {found} of {seeds}");
}
