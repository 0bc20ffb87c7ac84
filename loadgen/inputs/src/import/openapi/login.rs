//! The first step of a flow, which logs in with the variables `USERNAME` and `PASSWORD` unless there is a `TOKEN`.

use super::{Drafter, base_path};
use crate::import::draft::{Body, Extraction, Step};
use crate::import::text::Text;
use seedstorm_openapi::{Operation, fields};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// How the path of a login ends, in letters only; the likeliest first.
const ENDINGS: [&str; 9] =
    ["login", "signin", "token", "session", "authenticate", "auth", "jwt", "jwtcreate", "withpassword"];
const USERS: [&str; 8] =
    ["username", "user_name", "email", "login", "identifier", "identity", "user", "name"];
const TOKENS: [&str; 7] = ["access_token", "token", "access", "jwt", "auth_token", "id_token", "key"];

/// What a flow can prove its user with.
#[derive(Default)]
pub(super) struct Identity {
    pub(super) credentials: Option<(Text, Text)>,
    pub(super) token: Option<Text>,
    /// What stands before the token in `authorization`.
    pub(super) prefix: &'static str,
    pub(super) has_login: bool,
}

impl<'a> Drafter<'a> {
    /// Takes the login out of the `operations`. Returns what is left out, if the user stays anonymous.
    pub(super) fn log_in(
        &mut self,
        operations: &mut Vec<Operation<'a>>,
        variables: &BTreeMap<String, String>,
    ) -> Option<String> {
        let mut given =
            |name: &str| variables.contains_key(name).then(|| self.secrets.hide(name, name, name));
        let (credentials, token) = (given("USERNAME").zip(given("PASSWORD")), given("TOKEN"));
        let schemes: Vec<&Value> =
            fields(&self.document.root()["components"]["securitySchemes"]).map(|it| it.1).collect();
        // A document can only say so in words, as Django REST framework's do.
        let wants_word =
            schemes.iter().any(|it| it["description"].as_str().is_some_and(|it| it.contains("\"Token")));
        let ranked = operations.iter().enumerate().filter_map(|(at, it)| Some((self.login_rank(it)?, at)));
        let operation = ranked.min().map(|(_, at)| operations.remove(at));
        let is_missing =
            credentials.is_none() && token.is_none() && (operation.is_some() || !schemes.is_empty());
        let login =
            credentials.as_ref().filter(|_| token.is_none()).and_then(|credentials| match &operation {
                Some(operation) => self.login(operation, credentials, &schemes),
                None => schemes.iter().find_map(|it| self.password_grant(it, credentials)),
            });
        let extracted = login.as_ref().and_then(|step| step.extract.keys().next()).map(Text::placeholder);
        let prefix = if wants_word { "Token " } else { "Bearer " };
        self.identity =
            Some(Identity { credentials, token: token.or(extracted), prefix, has_login: login.is_some() });
        self.steps.extend(login);
        is_missing.then(|| "the login; give the variables USERNAME and PASSWORD, or TOKEN".to_owned())
    }

    fn login_rank(&self, operation: &Operation<'a>) -> Option<usize> {
        let letters = operation.path.to_ascii_lowercase().replace(|it: char| !it.is_ascii_alphabetic(), "");
        let rank = ENDINGS.iter().position(|ending| letters.trim_end_matches('s').ends_with(ending))?;
        self.field(&operation.bodies.first()?.1["schema"], &["password"])?;
        (operation.method == "POST" && !operation.path.contains('{')).then_some(rank)
    }

    fn login(
        &self,
        operation: &Operation<'a>,
        (user, password): &(Text, Text),
        schemes: &[&Value],
    ) -> Option<Step> {
        let (media_type, holder) = operation.bodies.first()?;
        let at = self.field(&holder["schema"], &["password"])?;
        let (around, _) = at.rsplit_once('/')?;
        let entry = |names: &[&str], value: Text| {
            Some((self.field(&holder["schema"], names)?.rsplit('/').next()?.to_owned(), value))
        };
        let all = [
            entry(&USERS, user.clone()),
            entry(&["password"], password.clone()),
            entry(&["grant_type"], "password".into()),
        ];
        let all = all.into_iter().flatten();
        let body = if media_type.contains("form") {
            Body::Form(all.collect())
        } else {
            let object = super::values::object(all.map(|(name, value)| (name, value.in_json())));
            Body::Text(match around.strip_prefix('/') {
                Some(name) => super::values::object([(name.to_owned(), object)]),
                None => object,
            })
        };
        let is_bearer = schemes.iter().any(|it| it["type"] == "oauth2" || it["scheme"] == "bearer");
        let declared = self.created(operation).and_then(|schema| self.field(schema, &TOKENS));
        let token = declared.map(Extraction::Pointer).or_else(|| is_bearer.then(any_token));
        Some(step(&(base_path(&self.document.root()["servers"][0]) + operation.path), body, token))
    }

    /// For a `tokenUrl` that is no operation of the document.
    fn password_grant(&self, scheme: &Value, (user, password): &(Text, Text)) -> Option<Step> {
        let url = scheme["flows"]["password"]["tokenUrl"].as_str()?;
        let path = match url.starts_with('/') || url.contains("://") {
            true => base_path(&json!({ "url": url })) + if url.ends_with('/') { "/" } else { "" },
            false => format!("{}/{url}", base_path(&self.document.root()["servers"][0])),
        };
        let all =
            [("grant_type", "password".into()), ("username", user.clone()), ("password", password.clone())];
        Some(step(
            &path,
            Body::Form(all.map(|(name, value)| (name.to_owned(), value)).into()),
            Some(any_token()),
        ))
    }
}

/// For a response without a schema.
fn any_token() -> Extraction {
    Extraction::Pattern(r#"(?i)"(?:access_?token|token|access|jwt)"\s*:\s*"([^"]+)""#.to_owned())
}

fn step(path: &str, body: Body, token: Option<Extraction>) -> Step {
    Step {
        name: format!("POST {path}"),
        method: "POST".to_owned(),
        path: Text::from(path).in_target(),
        body: Some(body),
        extract: token.map(|place| ("token".to_owned(), place)).into_iter().collect(),
        ..Step::default()
    }
}
