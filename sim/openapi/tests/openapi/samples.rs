//! The keywords one by one, and those that only OpenAPI has.

use crate::{assert_valid, sample};
use seedstorm_openapi::{Piece, Sample};
use serde_json::{Value, json};

#[track_caller]
fn first(schema: Value) -> Value {
    sample(&schema).expect("a value").sample.draw(&mut |_| 0)
}

#[test]
fn a_value_is_found_for_ordinary_schemas() {
    let schemas = json!([
        {"allOf": [{"$ref": "#/$defs/a"}, {"enum": ["red", "blue"]}], "$defs": {"a": {"enum": ["red", "tan"]}}},
        {"allOf": [{"properties": {"n": {"minimum": 5}}}, {"required": ["n"], "properties": {"n": {"maximum": 6}}}]},
        {"oneOf": [{"type": "integer"}, {"type": "number", "minimum": 0.5, "maximum": 0.7}]},
        {"type": "object", "oneOf": [{"required": ["a"]}, {"required": ["b"]}]},
        {"type": "number", "exclusiveMinimum": 0, "exclusiveMaximum": 0.001},
        {"type": "integer", "maximum": -5, "multipleOf": 7},
        {"type": "number", "minimum": 0.3, "multipleOf": 0.1},
        {"type": "string", "pattern": r"^[A-Z]{2}\d{2}(-\w{4})+$", "minLength": 14},
        {"type": "string", "pattern": r"^(?=.*[A-Z])(?=.*\d).{8,12}$"},
        {"type": "string", "pattern": "^sku_", "minLength": 10},
        {"type": "string", "format": "email", "maxLength": 16},
        {"type": "string", "format": "date-time", "example": "2020-01-01"},
        {"type": "string", "maxLength": 0},
        {"type": "array", "items": {"enum": [1, 2, 3], "example": 1}, "minItems": 3, "uniqueItems": true},
        {"type": "array", "items": {"type": "integer"}, "contains": {"minimum": 500}},
        {"type": "object", "additionalProperties": {"type": "boolean"}, "minProperties": 2},
        {"type": "object", "required": ["next"], "properties": {"next": {"anyOf": [{"$ref": "#"}, {"type": "null"}]}}},
        {"type": "object", "required": ["all"], "properties": {"all": {"type": "array", "items": {"$ref": "#"}}}},
        {"type": "null"},
    ]);
    for schema in schemas.as_array().expect("an array") {
        let sampled = sample(schema).unwrap_or_else(|error| panic!("{schema}: {error}"));
        assert!(!sampled.is_ambiguous, "{schema}");
        assert_valid(&sampled, schema);
    }
}

#[test]
fn examples_and_defaults_come_first_if_they_are_valid() {
    assert_eq!(first(json!({"type": "integer", "example": 7, "default": 8})), 7);
    assert_eq!(first(json!({"type": "integer", "example": "7", "default": 8})), 8);
    assert_eq!(first(json!({"type": "integer", "examples": [0, 9], "minimum": 1})), 9);
}

#[test]
fn a_request_has_no_read_only_property() {
    let id = json!({"properties": {"id": {"$ref": "#/$defs/id"}, "n": {"const": 1}}});
    let mut schema = json!({"allOf": [id, {"required": ["id", "n"]}], "$defs": {"id": {"readOnly": true}}});
    assert_eq!(first(schema.clone()), json!({"n": 1}));
    schema["example"] = json!({"id": 5, "n": 1, "more": 2});
    assert_eq!(first(schema), json!({"n": 1, "more": 2}));
}

#[test]
fn the_keywords_of_version_3_0_are_understood() {
    let bounded = json!({"type": "integer", "minimum": 4, "exclusiveMinimum": true, "maximum": 5});
    assert_eq!(first(bounded), 5);
    assert_eq!(first(json!({"type": "string", "nullable": true, "enum": [null, "a"]})), "a");
    let next = json!({"nullable": true, "allOf": [{"$ref": "#"}]});
    let list = json!({"type": "object", "required": ["next"], "properties": {"next": next}});
    assert_eq!(first(list), json!({"next": {"next": null}}));
}

#[test]
fn a_discriminator_names_the_alternative() {
    let cat =
        json!({"allOf": [{"$ref": "#"}], "required": ["kind"], "properties": {"kind": {"type": "string"}}});
    let mut pet = json!({
        "oneOf": [{"$ref": "#/$defs/Cat"}, {"$ref": "#/$defs/Dog"}],
        "discriminator": {"propertyName": "kind"},
        "$defs": {"Cat": cat, "Dog": cat},
    });
    assert_eq!(first(pet.clone()), json!({"kind": "Cat"}));
    pet["discriminator"]["mapping"] = json!({"dog": "#/$defs/Dog", "puss": "#/$defs/Cat"});
    assert_eq!(first(pet), json!({"kind": "puss"}));
}

#[test]
fn alternatives_that_overlap_are_reported() {
    assert!(
        sample(&json!({"oneOf": [{"type": "string"}, {"type": "string"}]})).expect("a value").is_ambiguous
    );
}

#[test]
fn a_name_with_a_pattern_still_varies() {
    let sampled = sample(&json!({"pattern": r"^[a-z][\w-.]*$"})).expect("a value");
    let Sample::Text(text) = sampled.sample else { panic!("{sampled:?}") };
    assert_eq!(text.pieces, [Piece::Literal("a".to_owned()), Piece::Letters(7)]);
}

#[test]
fn a_schema_without_a_value_is_named_with_the_reason() {
    let table = [
        (json!({"type": "integer", "minimum": 2, "maximum": 1}), "`body.a`: no number"),
        (json!({"$ref": "#"}), "contain itself"),
        (json!({"$ref": "#/gone"}), "#/gone does not exist"),
        (json!({"type": "array", "minItems": 1e9}), "more than 1000 items"),
        (json!({"type": "string", "minLength": 1e9}), "more than 65536 characters"),
        (json!({"type": "string", "pattern": "("}), "cannot be compiled"),
        (json!({"type": "array", "minItems": 999, "items": {"type": "array", "minItems": 999}}), "too large"),
    ];
    for (property, expected) in table {
        let schema = json!({"type": "object", "required": ["a"], "properties": {"a": property}});
        let error = sample(&schema).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn types_that_all_contain_each_other_give_a_small_value() {
    let all: Value = (0..10).map(|n| (n.to_string(), json!({"$ref": format!("#/$defs/{n}")}))).collect();
    let types: Value =
        (0..10).map(|n| (n.to_string(), json!({"type": "object", "properties": all}))).collect();
    assert!(first(json!({"$ref": "#/$defs/0", "$defs": types})).to_string().len() < 20_000);
}
