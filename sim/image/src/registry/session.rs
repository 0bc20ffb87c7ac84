//! Requests to one repository. Credentials are looked up only when the registry asks for them.

use super::credentials;
use super::transport::{Transport, is_loopback, may_follow};
use crate::reference::DOCKER_HUB;
use crate::{Cause, Reference};
use docker_credential::DockerCredential::{self, IdentityToken, UsernamePassword};
use http_auth::ChallengeRef;
use reqwest::header::{ACCEPT, WWW_AUTHENTICATE};
use reqwest::{Method, Response, StatusCode, Url};
use serde::Deserialize;
use std::cell::OnceCell;

const HUB_HOST: &str = "registry-1.docker.io";
const MANIFESTS: &str = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, \
    application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json";

enum Proof {
    Nothing,
    Password(String, String),
    Token(String),
}

#[derive(Deserialize)]
struct Granted {
    token: Option<String>,
    access_token: Option<String>,
}

pub(super) struct Session<'a> {
    reference: &'a Reference,
    pub(super) transport: Transport,
    /// Of the repository, with a slash at its end.
    url: Url,
    has_answered: bool,
    proof: Proof,
    credentials: OnceCell<Result<DockerCredential, &'static str>>,
}

impl<'a> Session<'a> {
    pub(super) fn new(reference: &'a Reference) -> Result<Self, Cause> {
        let host = if reference.registry() == DOCKER_HUB { HUB_HOST } else { reference.registry() };
        let [secure, plain] = ["https", "http"].map(|scheme| address(scheme, host, reference));
        let url = match secure? {
            url if is_loopback(&url) => plain?,
            url => url,
        };
        Ok(Session {
            reference,
            transport: Transport::new(is_loopback(&url))?,
            url,
            has_answered: false,
            proof: Proof::Nothing,
            credentials: OnceCell::new(),
        })
    }

    /// An answer of success. A token may expire at any request, so each may log in once.
    pub(super) fn request(&mut self, method: &Method, path: &str) -> Result<Response, Cause> {
        let mut answer = self.send_by_either_scheme(method, path)?;
        // The host of a download gets no credentials.
        if answer.status() == StatusCode::UNAUTHORIZED && answer.url().origin() == self.url.origin() {
            self.proof = self.log_in(&answer)?;
            answer = self.send(&self.url, method, path)?;
        }
        self.accept(answer)
    }

    fn accept(&self, answer: Response) -> Result<Response, Cause> {
        match answer.status().as_u16() {
            200..300 => Ok(answer),
            401 | 403 => Err(self.denied()),
            404 => Err(Cause::Unknown),
            status => Err(Cause::Status(status)),
        }
    }

    fn credentials(&self) -> &Result<DockerCredential, &'static str> {
        self.credentials.get_or_init(|| credentials::look_up(self.reference.registry()))
    }

    fn denied(&self) -> Cause {
        Cause::Denied(self.credentials().as_ref().err().copied().unwrap_or("refuses your credentials"))
    }

    /// A registry on loopback may want TLS too. It then refuses the first request.
    fn send_by_either_scheme(&mut self, method: &Method, path: &str) -> Result<Response, Cause> {
        let answer = self.send(&self.url, method, path);
        let is_first = !std::mem::replace(&mut self.has_answered, true);
        let is_understood = answer.as_ref().is_ok_and(|it| it.status() != StatusCode::BAD_REQUEST);
        if is_understood || !is_first || self.url.scheme() == "https" {
            return answer;
        }
        self.url = address("https", self.reference.registry(), self.reference)?;
        match self.send(&self.url, method, path) {
            Err(cause) if !matches!(cause, Cause::Untrusted(_)) => answer.and(Err(cause)),
            secure => secure,
        }
    }

    fn send(&self, repository: &Url, method: &Method, path: &str) -> Result<Response, Cause> {
        let request = self.transport.client.request(method.clone(), format!("{repository}{path}"));
        let request = request.header(ACCEPT, if path.starts_with("manifests/") { MANIFESTS } else { "*/*" });
        self.transport.send(match &self.proof {
            Proof::Nothing => request,
            Proof::Password(user, password) => request.basic_auth(user, Some(password)),
            Proof::Token(token) => request.bearer_auth(token),
        })
    }

    fn log_in(&self, refusal: &Response) -> Result<Proof, Cause> {
        let headers =
            refusal.headers().get_all(WWW_AUTHENTICATE).into_iter().filter_map(|it| it.to_str().ok());
        let mut challenges = headers.flat_map(|text| http_auth::parse_challenges(text).unwrap_or_default());
        match (challenges.find(|it| it.scheme.eq_ignore_ascii_case("bearer")), self.credentials()) {
            (Some(challenge), _) => self.token(&challenge).map(Proof::Token),
            (None, Ok(UsernamePassword(user, password))) => {
                Ok(Proof::Password(user.clone(), password.clone()))
            }
            (None, _) => Err(self.denied()),
        }
    }

    fn token(&self, challenge: &ChallengeRef<'_>) -> Result<String, Cause> {
        let parameter = |name: &str| {
            let found = challenge.params.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
            found.map(|(_, value)| value.to_unescaped())
        };
        let realm = parameter("realm").and_then(|text| Url::parse(&text).ok());
        let mut realm = realm
            .filter(|url| may_follow(url, is_loopback(&self.url)))
            .ok_or(Cause::Protocol("names no service for tokens that speaks HTTPS"))?;
        let mut fields = vec![("scope", format!("repository:{}:pull", self.reference.repository()))];
        fields.extend(parameter("service").map(|service| ("service", service)));
        let client = &self.transport.client;
        let request = match self.credentials() {
            Ok(IdentityToken(token)) => {
                let grant = [
                    ("grant_type", "refresh_token"),
                    ("client_id", "seedstorm"),
                    ("refresh_token", token.as_str()),
                ];
                fields.extend(grant.map(|(name, value)| (name, value.to_owned())));
                client.post(realm).form(&fields)
            }
            credentials => {
                realm.query_pairs_mut().extend_pairs(&fields);
                match credentials {
                    Ok(UsernamePassword(user, password)) => {
                        client.get(realm).basic_auth(user, Some(password))
                    }
                    _ => client.get(realm),
                }
            }
        };
        let bytes = self.transport.document(self.accept(self.transport.send(request)?)?)?;
        let granted =
            serde_json::from_slice::<Granted>(&bytes).ok().and_then(|it| it.token.or(it.access_token));
        granted.ok_or(Cause::Protocol("has sent no token"))
    }
}

fn address(scheme: &str, host: &str, reference: &Reference) -> Result<Url, Cause> {
    let url = Url::parse(&format!("{scheme}://{host}/v2/{}/", reference.repository()));
    url.map_err(|error| Cause::Unreachable(error.to_string()))
}
