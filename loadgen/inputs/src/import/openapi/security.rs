//! The credentials that an operation requires, as environment variables.

use super::Drafter;
use super::login::Identity;
use super::parameters::Pair;
use crate::import::draft::Step;
use crate::import::text::Text;
use seedstorm_openapi::{Operation, fields, items};
use serde_json::Value;

/// How a Security Scheme Object has its secret sent.
enum Scheme<'a> {
    Basic,
    Bearer,
    Header(&'a str),
    Query(&'a str),
    Cookie(&'a str),
}

impl<'a> Scheme<'a> {
    fn new(object: &'a Value) -> Option<Self> {
        let http = object["scheme"].as_str().unwrap_or_default().to_ascii_lowercase();
        Some(match (object["type"].as_str()?, object["in"].as_str(), object["name"].as_str()) {
            ("http", ..) if http == "basic" => Self::Basic,
            ("http", ..) if http == "bearer" => Self::Bearer,
            ("oauth2" | "openIdConnect", ..) => Self::Bearer,
            ("apiKey", Some("header"), Some(name)) if name.parse::<http::HeaderName>().is_ok() => {
                Self::Header(name)
            }
            ("apiKey", Some("query"), Some(name)) => Self::Query(name),
            ("apiKey", Some("cookie"), Some(name)) => Self::Cookie(name),
            _ => return None,
        })
    }
}

impl Identity {
    /// Uses the first of the schemes that it can. Many documents declare none, though their service has one.
    fn prove<'a>(&self, schemes: impl Iterator<Item = Scheme<'a>>, step: &mut Step, query: &mut Vec<Pair>) {
        for scheme in schemes.chain([Scheme::Bearer]).chain((!self.has_login).then_some(Scheme::Basic)) {
            let (name, value) = match (scheme, self.token.clone()) {
                (Scheme::Basic, _) if self.credentials.is_some() => {
                    return step.basic_auth.clone_from(&self.credentials);
                }
                (Scheme::Query(name), Some(token)) => return query.push((name.to_owned(), token)),
                (Scheme::Header(name), Some(token)) if !name.eq_ignore_ascii_case("authorization") => {
                    (name, token)
                }
                (Scheme::Bearer | Scheme::Header(_), Some(token)) => {
                    ("authorization", Text::from(self.prefix).then(token))
                }
                (Scheme::Cookie(name), Some(token)) if !self.has_login => {
                    ("cookie", Text::from(name).then("=").then(token))
                }
                _ => continue,
            };
            step.add_header(name, value);
            return;
        }
    }
}

impl<'a> Drafter<'a> {
    /// Adds the first of the alternative requirements that a scenario can meet.
    pub(super) fn add_credentials(
        &mut self,
        operation: &Operation<'a>,
        step: &mut Step,
        query: &mut Vec<Pair>,
    ) {
        let document = self.document;
        let required = items(operation.object.get("security").unwrap_or(&document.root()["security"]));
        let scheme = |name: &str| {
            let all = document.resolve(&document.root()["components"]).ok()?;
            Scheme::new(document.resolve(&document.resolve(&all["securitySchemes"]).ok()?[name]).ok()?)
        };
        let schemes = |all| fields(all).map(|(name, _)| scheme(name)).collect::<Option<Vec<_>>>();
        if let Some(identity) = &self.identity {
            return identity.prove(required.iter().filter_map(schemes).flatten(), step, query);
        }
        let Some(schemes) = required.iter().find_map(schemes) else {
            let comment = "It needs credentials of a kind that cannot be drafted.";
            step.comments.extend((!required.is_empty()).then(|| comment.to_owned()));
            return;
        };
        // The secrets are not known, so each place stands in for its value.
        let mut variable = |name: &str, place: &str| self.secrets.hide(name, place, place);
        for scheme in schemes {
            match scheme {
                Scheme::Basic => {
                    let user = variable("username", "the user of Basic authentication");
                    step.basic_auth =
                        Some((user, variable("password", "the password of Basic authentication")));
                }
                Scheme::Bearer => {
                    let value = Text::from("Bearer ").then(variable("token", "the bearer token"));
                    step.headers.insert("authorization".to_owned(), value);
                }
                Scheme::Header(name) => {
                    step.headers
                        .insert(name.to_ascii_lowercase(), variable(name, &format!("the header {name}")));
                }
                Scheme::Query(name) => {
                    query.push((name.to_owned(), variable(name, &format!("the parameter {name}"))))
                }
                Scheme::Cookie(name) => {
                    let value = variable(name, &format!("the cookie {name}"));
                    step.add_header("cookie", Text::from(name).in_component().then("=").then(value));
                }
            }
        }
        // Both would be the header `authorization`.
        step.basic_auth.take_if(|_| step.headers.contains_key("authorization"));
    }
}
