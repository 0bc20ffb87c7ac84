//! Swagger 2 in the terms of OpenAPI 3. Schemas stay where they are, so references to them still hold.

use crate::operation::METHODS;
use crate::{BYTES_MAX, Document, Error, fields, items};
use serde_json::{Value, json};

const MULTIPART: &str = "multipart/form-data";

impl Document {
    /// The same as OpenAPI 3, if it is Swagger 2.
    ///
    /// # Errors
    /// If its shared parameters and responses are too large to be copied to each operation.
    #[doc(hidden)]
    pub fn upgraded(mut self) -> Result<Self, Error> {
        // Without quotes, `2.0` is a number in YAML.
        if self.root["swagger"] != "2.0" && self.root["swagger"] != 2.0 {
            return Ok(self);
        }
        let (mut paths, mut upgrade) = (json!({}), Upgrade { document: &self, copied: 0 });
        for (path, item) in fields(self.resolve(&self.root["paths"])?) {
            let mut item = upgrade.copy(item)?;
            let shared = item.as_object_mut().and_then(|all| all.remove("parameters")).unwrap_or_default();
            for method in METHODS {
                if let Some(operation) = item.get_mut(method).filter(|it| it.is_object()) {
                    upgrade.operation(operation, &shared)?;
                }
            }
            paths[path] = item;
        }
        let schemes: Value =
            fields(&self.root["securityDefinitions"]).map(|(name, it)| (name, scheme(it))).collect();
        self.root["components"] = json!({ "securitySchemes": schemes });
        self.root["servers"] = json!([{ "url": self.root["basePath"] }]);
        self.root["openapi"] = "3.0.0".into();
        self.root["paths"] = paths;
        Ok(self)
    }
}

struct Upgrade<'a> {
    document: &'a Document,
    /// In bytes of JSON.
    copied: usize,
}

impl Upgrade<'_> {
    /// What a value refers to. A broken reference stays, and spoils only its own operation.
    fn copy(&mut self, value: &Value) -> Result<Value, Error> {
        let value = self.document.resolve(value).unwrap_or(value);
        self.copied += value.to_string().len();
        if self.copied > BYTES_MAX { Err(Error::TooLarge) } else { Ok(value.clone()) }
    }

    fn operation(&mut self, operation: &mut Value, shared: &Value) -> Result<(), Error> {
        let consumes = self.copy(operation.get("consumes").unwrap_or(&self.document.root["consumes"]))?;
        let types: Vec<&str> = items(&consumes).iter().filter_map(Value::as_str).collect();
        let (mut parameters, mut body) = (Vec::new(), None);
        let (mut form, mut required, mut has_file) = (json!({}), Vec::new(), false);
        for parameter in items(&operation["parameters"]).iter().chain(items(shared)) {
            let parameter = self.copy(parameter)?;
            match (parameter["in"].as_str(), parameter["name"].as_str()) {
                (Some("body"), _) => body = body.or(Some(parameter)),
                (Some("formData"), Some(name)) => {
                    has_file |= parameter["type"] == "file";
                    required.extend((parameter["required"] == true).then(|| name.to_owned()));
                    form[name] = schema(&parameter);
                }
                (Some(_), _) => parameters.push(styled(parameter)),
                (None, _) => parameters.push(parameter),
            }
        }
        operation["parameters"] = parameters.into();
        if let Some(body) = body {
            let media_type = types.iter().find(|it| it.contains("json")).or(types.first());
            let content = json!({ *media_type.unwrap_or(&"application/json"): { "schema": body["schema"] } });
            operation["requestBody"] = json!({ "required": body["required"], "content": content });
        } else if fields(&form).next().is_some() {
            let media_type = if has_file || types == [MULTIPART] {
                MULTIPART
            } else {
                "application/x-www-form-urlencoded"
            };
            let schema = json!({ "type": "object", "properties": form, "required": required });
            operation["requestBody"] = json!({ "content": { media_type: { "schema": schema } } });
        }
        for (_, response) in operation["responses"].as_object_mut().into_iter().flatten() {
            if let Some(schema) = self.copy(response)?.get("schema") {
                *response = json!({ "content": { "application/json": { "schema": schema } } });
            }
        }
        Ok(())
    }
}

/// A parameter has the keywords of its schema among its own.
fn schema(parameter: &Value) -> Value {
    if parameter["type"] == "file" {
        return json!({ "type": "string", "format": "binary" });
    }
    let keywords = fields(parameter).filter(|(key, _)| !["name", "in", "required"].contains(key));
    keywords.map(|(key, value)| (if key == "x-example" { "example" } else { key }, value.clone())).collect()
}

fn styled(mut parameter: Value) -> Value {
    parameter["schema"] = schema(&parameter);
    parameter["explode"] = (parameter["collectionFormat"] == "multi").into();
    parameter["style"] = match parameter["collectionFormat"].as_str() {
        Some("ssv") => "spaceDelimited".into(),
        Some("pipes") => "pipeDelimited".into(),
        _ => Value::Null,
    };
    parameter
}

fn scheme(old: &Value) -> Value {
    if old["type"] == "basic" {
        json!({ "type": "http", "scheme": "basic" })
    } else if old["flow"] == "password" {
        json!({ "type": "oauth2", "flows": { "password": { "tokenUrl": old["tokenUrl"] } } })
    } else {
        old.clone()
    }
}
