//! Events and steps for the tests of what follows from a rehearsal.

use crate::lab::Asset;
use crate::rehearsal::{Effect, Rehearsal, StepProfile, Touch};
use seedstorm_protocols::trace::{Account, Act, Cause, Event, Listener, Peer, Traffic};
use seedstorm_protocols::{Login, Protocol, Statement};

pub(crate) const WEB: usize = 0;
pub(crate) const WORKER: usize = 1;
pub(crate) const DATABASE: usize = 2;
pub(crate) const REDIS: usize = 3;
const PORT: Listener = Listener::Port(1);

pub(crate) fn event(actor: usize, server: usize, statement: Statement) -> Event {
    Event {
        at_ns: 0,
        actor,
        act: Act::Send,
        cause: Cause::Request,
        peer: Peer::Server(server, PORT),
        connection: 1,
        statement: Statement { does_work: true, ..statement },
        is_external: false,
        idempotency_key: None,
        error: None,
        is_lost: false,
        traffic: Traffic::default(),
    }
}

pub(crate) fn write(actor: usize, server: usize, table: &str) -> Event {
    let (shape, writes) = (format!("write {table}"), vec![table.into()]);
    event(actor, server, Statement { shape, writes, commits: true, ..Statement::default() })
}

pub(crate) fn read(actor: usize, server: usize, table: &str) -> Event {
    let (shape, reads) = (format!("read {table}"), vec![table.into()]);
    event(actor, server, Statement { shape, reads, ..Statement::default() })
}

/// A `POST` that adds a row to a table of the database.
pub(crate) fn step_that_adds_to(table: &str) -> StepProfile {
    StepProfile {
        name: format!("POST /{table}"),
        path: format!("/{table}"),
        effect: Effect::Writes,
        own: vec![write(WEB, DATABASE, table)],
        changes: [(Asset::Table(DATABASE, table.into()), Touch::Added)].into(),
        ..StepProfile::default()
    }
}

/// Of an application with PostgreSQL and Redis.
pub(crate) fn rehearsal(profiles: Vec<StepProfile>) -> Rehearsal {
    let account = |(machine, protocol)| {
        let login = Login { protocol, user: None, database: None, password: None };
        Account { machine, listener: PORT, is_local: false, login }
    };
    let mut rehearsal = Rehearsal { profiles, fronts: [WEB].into(), ..Rehearsal::default() };
    rehearsal.stores.accounts = [(DATABASE, Protocol::Postgres), (REDIS, Protocol::Resp)].map(account).into();
    rehearsal
}
