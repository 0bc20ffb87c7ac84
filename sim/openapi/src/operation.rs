//! Operations, with their parameters, bodies and responses.

use crate::{Document, Error, fields, items};
use serde_json::Value;

/// The keys of a path item that are operations.
pub(crate) const METHODS: [&str; 9] =
    ["delete", "get", "head", "options", "patch", "post", "put", "query", "trace"];

/// Where a parameter goes in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location {
    /// `/orders/{id}`
    Path,
    /// `?limit=3`
    Query,
    /// `Idempotency-Key: 7`
    Header,
    /// `Cookie: theme=dark`
    Cookie,
}

/// A parameter of an operation.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Parameter<'a> {
    /// As the document spells it.
    pub name: &'a str,
    /// Where it goes.
    pub location: Location,
    /// Whether the document says that it is required.
    pub required: bool,
    /// The Parameter Object, with its schema, style and examples.
    pub object: &'a Value,
}

/// An operation of a document.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Operation<'a> {
    /// In upper case.
    pub method: String,
    /// With its parameters in braces.
    pub path: &'a str,
    /// Its own, then those of its path that it does not override.
    pub parameters: Vec<Parameter<'a>>,
    /// Media Type Objects of the request body, by media type.
    pub bodies: Vec<(&'a str, &'a Value)>,
    /// Whether the body is required.
    pub needs_body: bool,
    /// The Operation Object.
    pub object: &'a Value,
    /// The Path Item Object around it.
    pub path_item: &'a Value,
}

/// An operation, or all those of a path, that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{place}: {reason}")]
pub struct InvalidOperation {
    /// `GET /orders`, or only the path.
    pub place: String,
    /// Why not.
    pub reason: Error,
}

impl<'a> Operation<'a> {
    /// Response Objects or references to them, by status: `200`, `4XX` or `default`.
    pub fn responses(&self) -> impl Iterator<Item = (&'a str, &'a Value)> + use<'a> {
        fields(&self.object["responses"]).filter(|(status, _)| !status.starts_with("x-"))
    }
}

impl Document {
    /// Every operation, ordered by path and method.
    pub fn operations(&self) -> Vec<Result<Operation<'_>, InvalidOperation>> {
        let paths = match self.resolve(&self.root()["paths"]) {
            Ok(paths) => paths,
            Err(reason) => return vec![Err(InvalidOperation { place: "paths".to_owned(), reason })],
        };
        let mut all = Vec::new();
        for (path, item) in fields(paths).filter(|(path, _)| !path.starts_with("x-")) {
            let target = match self.resolve(item) {
                Ok(target) => target,
                Err(reason) => {
                    all.push(Err(InvalidOperation { place: path.to_owned(), reason }));
                    continue;
                }
            };
            for method in METHODS {
                // A path item may have operations beside its `$ref`.
                let Some(object) = item.get(method).or_else(|| target.get(method)) else { continue };
                let method = method.to_uppercase();
                let place = format!("{method} {path}");
                let operation = self.operation(method, path, object, [item, target]);
                all.push(operation.map_err(|reason| InvalidOperation { place, reason }));
            }
        }
        all
    }

    fn operation<'a>(
        &'a self,
        method: String,
        path: &'a str,
        object: &'a Value,
        [item, path_item]: [&'a Value; 2],
    ) -> Result<Operation<'a>, Error> {
        let object = self.resolve(object)?;
        let mut parameters: Vec<Parameter<'a>> = Vec::new();
        let mut seen = std::collections::BTreeSet::new();
        for holder in [object, item, path_item] {
            for parameter in items(self.resolve(&holder["parameters"])?) {
                let found = Parameter::new(self.resolve(parameter)?)?;
                if seen.insert((found.name, found.location as u8)) {
                    parameters.push(found);
                }
            }
        }
        let body = self.resolve(&object["requestBody"])?;
        let bodies = self.content(body)?;
        Ok(Operation {
            method,
            path,
            parameters,
            bodies,
            needs_body: body["required"] == true,
            object,
            path_item,
        })
    }

    /// The Media Type Objects of a request body, a response or a parameter, by media type.
    ///
    /// # Errors
    /// If a reference leads nowhere.
    pub fn content<'a>(&'a self, holder: &'a Value) -> Result<Vec<(&'a str, &'a Value)>, Error> {
        let content = self.resolve(&self.resolve(holder)?["content"])?;
        fields(content).map(|(media_type, object)| Ok((media_type, self.resolve(object)?))).collect()
    }
}

impl<'a> Parameter<'a> {
    fn new(object: &'a Value) -> Result<Self, Error> {
        let name =
            object["name"].as_str().ok_or_else(|| Error::Invalid("a parameter has no name".to_owned()))?;
        let location = match object["in"].as_str() {
            Some("path") => Location::Path,
            Some("query") => Location::Query,
            Some("header") => Location::Header,
            Some("cookie") => Location::Cookie,
            _ => {
                let reason = format!("{name} is in {}; expected path, query, header or cookie", object["in"]);
                return Err(Error::Invalid(reason));
            }
        };
        Ok(Self { name, location, required: object["required"] == true, object })
    }
}
