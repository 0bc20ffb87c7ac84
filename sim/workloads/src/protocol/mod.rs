//! Connections to the system under test. None sends anything twice.

mod engine;
mod failure;
mod http;
mod nats;
mod postgres;
mod redirect;
mod relayed;
mod resp;
mod statements;
mod wire;

use crate::journal::NOT_CONNECTED;
use crate::spec::{Protocol, StepSpec};
use check::reply::Reading;
pub(crate) use engine::{Engine, Link, address_among, in_keys};
pub(crate) use failure::{Failure, Reason, Sign};
pub(crate) use http::basic_login;
pub(crate) use redirect::Redirect;
use rt::time::timeout;
use seedstorm_load::connection::Answer;
use seedstorm_protocols::Login;
use seedstorm_protocols::stores::Wire;
use serde_json::Value;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// A machine that clients connect to.
#[derive(Clone, Debug)]
pub struct Target {
    /// For the history.
    pub name: String,
    /// Its address.
    pub host: IpAddr,
}

/// How to reach a machine.
#[derive(Clone)]
pub(crate) struct Settings {
    pub(crate) protocol: Protocol,
    pub(crate) port: u16,
    pub(crate) timeout: Duration,
    pub(crate) user: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) database: Option<String>,
    /// For TLS, gRPC or a load scenario.
    pub(crate) engine: Option<Arc<Engine>>,
}

impl Settings {
    fn login(&self, protocol: seedstorm_protocols::Protocol) -> Login {
        Login {
            protocol,
            user: self.user.clone(),
            database: self.database.clone(),
            password: self.password.clone(),
        }
    }

    /// `None` without TLS.
    pub(crate) fn tls(&self) -> Option<&Engine> {
        self.engine.as_deref().filter(|engine| engine.is_encrypted)
    }
}

/// A step with its placeholders filled in.
pub(crate) struct Message<'a> {
    pub(crate) spec: &'a StepSpec,
    /// At least one.
    pub(crate) words: Vec<String>,
    pub(crate) headers: Vec<(&'a str, String)>,
    pub(crate) body: Option<String>,
    /// The last redirect that it has followed.
    pub(crate) redirect: Redirect,
}

#[derive(Default)]
pub(crate) struct Reply {
    /// `None` for a bare acknowledgement, such as that of COMMIT, or an empty body.
    pub(crate) value: Option<Value>,
    /// PostgreSQL: the rows of a statement before the one whose count is the value.
    pub(crate) earlier_rows: Option<Value>,
    /// NATS: the subject on which a delivered message is acknowledged.
    pub(crate) reply_to: Option<String>,
    /// HTTP and gRPC: all of it, with its headers.
    pub(crate) response: Option<Answer>,
}

impl From<Value> for Reply {
    fn from(value: Value) -> Self {
        Reply { value: Some(value), ..Reply::default() }
    }
}

impl Message<'_> {
    pub(crate) fn follow(&mut self, mut redirect: Redirect) {
        redirect.host = redirect.host.or(self.redirect.host.take());
        self.redirect = redirect;
    }

    /// A step that names a redirect among its failures does not want it followed.
    fn may_follow(&self, code: &str, text: &str) -> bool {
        self.spec.overrides().apply(Reading::Acknowledged, code, text) == Reading::Acknowledged
    }

    /// An error that the server has sent, as the protocol reads it unless the step says otherwise.
    fn error(&self, usual: Reading, code: &str, text: String) -> Failure {
        let reason = self.reason(code, &text);
        Failure::of(self.spec.overrides().apply(usual, code, &text), Reason { text, ..reason })
    }

    /// What its step says of a failure with this code and this text.
    fn reason(&self, code: &str, text: &str) -> Reason {
        let is_foreseen = self.spec.overrides().apply(Reading::Unknown, code, text) == Reading::Refused;
        Reason {
            is_checked: self.spec.status.is_some() || self.spec.checks_the_reply(),
            is_foreseen,
            ..Reason::default()
        }
    }
}

pub(crate) enum Connection {
    Http(Box<http::Http>),
    Resp(resp::Resp),
    Postgres(postgres::Postgres),
    Nats(Box<nats::Nats>),
}

impl Connection {
    /// `name` is different for each connection of a run.
    pub(crate) async fn open(
        machine: &Target,
        port: u16,
        settings: &Settings,
        name: u64,
    ) -> Result<Self, Failure> {
        let address = SocketAddr::new(machine.host, port);
        let wire = || wire::open(machine, port, settings);
        let open = async {
            Ok::<_, Failure>(match settings.protocol {
                Protocol::Http | Protocol::Grpc => {
                    Self::Http(http::Http::new(machine, port, settings)?.into())
                }
                Protocol::Resp => Self::Resp(resp::Resp::open(wire().await?, settings).await?),
                Protocol::Postgres => {
                    Self::Postgres(postgres::Postgres::open(wire().await?, settings).await?)
                }
                Protocol::Nats => Self::Nats(nats::Nats::open(wire().await?, settings, name).await?.into()),
            })
        };
        let opened =
            timeout(settings.timeout, open).await.unwrap_or_else(|_| Err(Failure::unknown("timed out")));
        opened.map_err(|error| Failure::refused(format!("{NOT_CONNECTED} to {address}: {error}")))
    }

    /// After an unknown outcome, and after listening, the connection must not be used again.
    pub(crate) async fn exchange(
        &mut self,
        message: &Message<'_>,
        limit: Duration,
    ) -> Result<Reply, Failure> {
        if let Some(length) = message.spec.listen {
            let mut heard = Vec::new();
            return match timeout(length.0, self.listen(message, &mut heard)).await {
                Ok(Err(failure)) if heard.is_empty() => Err(failure),
                _ => Ok(Value::from(heard).into()),
            };
        }
        let answered = match self {
            // Its own limit knows whether anything was sent.
            Self::Http(http) => return http.ask(message, limit).await,
            Self::Resp(resp) => timeout(limit, resp.ask(message)).await,
            Self::Postgres(postgres) => timeout(limit, postgres.ask(message)).await,
            Self::Nats(nats) => timeout(limit, nats.ask(message)).await,
        };
        answered.unwrap_or_else(|_| Err(Failure::unknown("timed out")))
    }

    async fn listen(&mut self, message: &Message<'_>, heard: &mut Vec<Value>) -> Result<(), Failure> {
        match self {
            Self::Http(http) => http.listen(message, heard).await,
            Self::Resp(resp) => resp.listen(message, heard).await,
            Self::Postgres(postgres) => postgres.listen(message, heard).await,
            Self::Nats(nats) => nats.listen(message, heard).await,
        }
    }

    /// Where the last reply has sent its request.
    pub(crate) fn take_redirect(&mut self) -> Option<Redirect> {
        match self {
            Self::Http(http) => http.redirect.take(),
            Self::Resp(resp) => resp.redirect.take(),
            Self::Postgres(_) | Self::Nats(_) => None,
        }
    }

    /// True if what was sent last takes effect only with a commit.
    pub(crate) fn awaits_a_commit(&self) -> bool {
        self.is_in_transaction() && !matches!(self, Self::Postgres(postgres) if postgres.has_committed)
    }

    pub(crate) fn is_in_transaction(&self) -> bool {
        match self {
            Self::Resp(resp) => resp.is_in_transaction,
            Self::Postgres(postgres) => postgres.is_in_transaction,
            Self::Http(_) | Self::Nats(_) => false,
        }
    }
}
