//! A JSON Schema: what it allows, and values drawn from it.

use crate::draw::Draw;
use jsonschema::Validator;
use serde_json::{Map, Value, json};
use std::fmt;

/// Why a schema is none.
#[derive(Debug)]
pub struct BadSchema(pub String);

/// A schema without references.
pub struct Schema {
    /// As the document has it.
    pub text: Value,
    validator: Validator,
}

impl fmt::Debug for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Schema({})", self.text)
    }
}

/// Asked for each part of a value before it is drawn from the schema, by the part's path: `body.metrics[].name`.
pub type Suggest<'a> = dyn FnMut(&str, &mut Draw) -> Option<Value> + 'a;

impl Schema {
    /// Takes a schema. `null`, which stands where a document has none, allows everything.
    ///
    /// # Errors
    /// [`BadSchema`] says what is wrong.
    pub fn new(text: Value) -> Result<Self, BadSchema> {
        let text = if text.is_null() { json!({}) } else { text };
        let options = jsonschema::options().with_keyword("pattern", crate::pattern::keyword);
        let validator = options.build(&text).map_err(|error| BadSchema(error.to_string()))?;
        Ok(Schema { text, validator })
    }

    /// True if the schema allows this value.
    pub fn allows(&self, value: &Value) -> bool {
        self.validator.is_valid(value)
    }

    /// A value called `name`, each part of which `suggest` may give instead of chance.
    pub fn draw(&self, name: &str, draw: &mut Draw, suggest: &mut Suggest<'_>) -> Value {
        value(&self.text, name, draw, suggest)
    }

    /// A value that the schema does not allow; `None` if none of a few was.
    pub fn draw_wrong(&self, draw: &mut Draw) -> Option<Value> {
        let wrong = [
            json!(null),
            json!(true),
            json!(-1),
            json!(0.5),
            json!(1e300),
            json!(""),
            json!("x\u{0}ü"),
            json!("a".repeat(10_000)),
            json!([]),
            json!({}),
        ];
        let wrong: Vec<Value> = wrong.into_iter().filter(|value| !self.allows(value)).collect();
        draw.pick(&wrong).cloned()
    }

    /// What the schema lists by name: the values of `enum`, and of `examples` where there is no end of them.
    pub fn named_values(&self) -> Vec<String> {
        named_values(&self.text)
    }

    /// All fields of all objects in it by path, `metrics[].name`, with what is listed of their values.
    pub fn fields(&self) -> Vec<(String, Vec<String>)> {
        let mut found = Vec::new();
        fields(&self.text, "", &mut found);
        found
    }
}

/// A value as it stands in a URL or a header.
pub fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Schemas of which a value has to meet one.
fn choices(schema: &Value) -> Option<&Vec<Value>> {
    ["oneOf", "anyOf"].into_iter().find_map(|key| schema[key].as_array())
}

fn join(path: &str, field: &str) -> String {
    if path.is_empty() { field.to_owned() } else { format!("{path}.{field}") }
}

fn named_values(schema: &Value) -> Vec<String> {
    let listed = ["enum", "examples"].into_iter().filter_map(|key| schema[key].as_array());
    listed.flatten().map(text_of).collect()
}

fn fields(schema: &Value, path: &str, found: &mut Vec<(String, Vec<String>)>) {
    for choice in choices(schema).into_iter().flatten() {
        fields(choice, path, found);
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let path = join(path, name);
        fields(field, &path, found);
        found.push((path, named_values(field)));
    }
    if schema["items"].is_object() {
        fields(&schema["items"], &format!("{path}[]"), found);
    }
}

fn value(schema: &Value, path: &str, draw: &mut Draw, suggest: &mut Suggest<'_>) -> Value {
    if let Some(value) = suggest(path, draw) {
        return value;
    }
    if let Some(choice) = choices(schema).and_then(|choices| draw.pick(choices)) {
        return value(choice, path, draw, suggest);
    }
    if let Some(value) = schema["enum"].as_array().and_then(|values| draw.pick(values)) {
        return value.clone();
    }
    if let Some(value) =
        schema["examples"].as_array().and_then(|values| draw.pick(values)).filter(|_| draw.chance(0.8))
    {
        return value.clone();
    }
    match schema["type"].as_str() {
        Some("boolean") => json!(draw.chance(0.5)),
        Some("integer") => json!(integer(schema, draw)),
        Some("number") => number(draw),
        Some("array") => array(schema, path, draw, suggest),
        Some("object") => object(schema, path, draw, suggest),
        // Without a type anything goes, and a text is what most take.
        _ => json!(text(schema, draw)),
    }
}

fn integer(schema: &Value, draw: &mut Draw) -> i64 {
    let least = schema["minimum"].as_i64().unwrap_or(0);
    let most = schema["maximum"].as_i64().unwrap_or(i64::MAX);
    let near = [least, least.saturating_add(1), most, most - 1];
    let values = [1, 2, 3, 5, 10, 100, 1000].into_iter().filter(|value| (least..=most).contains(value));
    // The ends of an open range are no values that anybody means.
    let ends = near.into_iter().filter(|value| value.abs() < 1 << 40 && (least..=most).contains(value));
    let values: Vec<i64> = values.chain(ends).collect();
    draw.pick(&values).copied().unwrap_or(least)
}

fn number(draw: &mut Draw) -> Value {
    let whole = draw.below(2_000) as f64 - 1_000.0;
    json!(if draw.chance(0.5) { whole } else { whole + 0.1 })
}

fn text(schema: &Value, draw: &mut Draw) -> String {
    let least = schema["minLength"].as_u64().unwrap_or(0) as usize;
    let text = draw.word();
    if text.chars().count() >= least { text } else { "a".repeat(least) }
}

fn array(schema: &Value, path: &str, draw: &mut Draw, suggest: &mut Suggest<'_>) -> Value {
    let least = schema["minItems"].as_u64().unwrap_or(0);
    let most = schema["maxItems"].as_u64().unwrap_or(u64::MAX).min(least + 4);
    let count = least + draw.below(most - least + 1);
    let path = format!("{path}[]");
    (0..count).map(|_| value(&schema["items"], &path, draw, suggest)).collect()
}

fn object(schema: &Value, path: &str, draw: &mut Draw, suggest: &mut Suggest<'_>) -> Value {
    let required: Vec<&str> =
        schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let mut fields = Map::new();
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        if required.contains(&name.as_str()) || draw.chance(0.6) {
            fields.insert(name.clone(), value(field, &join(path, name), draw, suggest));
        }
    }
    if schema["additionalProperties"].is_object() {
        for _ in 0..draw.below(3) {
            let field = value(&schema["additionalProperties"], &join(path, "*"), draw, suggest);
            fields.insert(draw.word(), field);
        }
    }
    Value::Object(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metric() -> Schema {
        Schema::new(json!({
            "type": "object",
            "required": ["name"],
            "properties": {
                "name": {"type": "string", "minLength": 1},
                "type": {"enum": ["gauge", "set"]},
                "tags": {"type": "object", "additionalProperties": {"type": "string"}},
                "many": {"type": "array", "items": {"type": "object", "properties": {"n": {"type": "integer", "minimum": 1, "maximum": 3}}}},
            },
        }))
        .unwrap()
    }

    #[test]
    fn what_is_drawn_is_allowed_and_what_is_wrong_is_not() {
        let (schema, mut draw) = (metric(), Draw::new(7));
        for _ in 0..300 {
            let value = schema.draw("it", &mut draw, &mut |_, _| None);
            assert!(schema.allows(&value), "{value}");
            let wrong = schema.draw_wrong(&mut draw).unwrap();
            assert!(!schema.allows(&wrong), "{wrong}");
        }
    }

    #[test]
    fn suggestions_come_first() {
        let mut suggest = |path: &str, _: &mut Draw| (path == "it.name").then(|| json!("mine"));
        assert_eq!(metric().draw("it", &mut Draw::new(1), &mut suggest)["name"], "mine");
    }

    #[test]
    fn fields_and_named_values_are_listed() {
        let fields = metric().fields();
        let names: Vec<&str> = fields.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["many[].n", "many", "name", "tags", "type"]);
        assert_eq!(fields[4].1, ["gauge", "set"]);
        let listed = Schema::new(json!({"enum": ["a", 1]})).unwrap();
        assert_eq!(listed.named_values(), ["a", "1"]);
    }
}
