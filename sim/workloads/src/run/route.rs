//! A client's connections: one to its own machine, and those to which redirects have led it.
//!
//! A redirect says that nothing has happened, so sending the step again elsewhere is no retry. Each operation begins
//! on the client's own machine, which keeps every machine's redirects under test.

use super::{Answers, RequestFailed, Run, Target};
use crate::protocol::{Connection, Failure, Message, Redirect, Reply, address_among};
use crate::spec::Protocol;
use futures::future::join_all;
use seedstorm_load::Visitor;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

/// Machines that disagree about the leader send a request in a circle.
const MOST_REDIRECTS: usize = 5;
/// Commands of RESP that leave something on their connection, or ask about what was sent on it.
const BOUND_TO_A_CONNECTION: [&str; 9] =
    ["ASKING", "AUTH", "CLIENT", "MULTI", "READONLY", "SELECT", "WAIT", "WAITAOF", "WATCH"];

#[derive(Default)]
pub(super) struct Route {
    connections: BTreeMap<SocketAddr, Connection>,
    /// Where the last step went, if that was not the client's own connection.
    detour: Option<SocketAddr>,
    /// An earlier step of this operation has been answered.
    is_under_way: bool,
    /// Those of a load scenario, which follows redirects by its own rules.
    pub(super) visitor: Option<Visitor>,
}

impl Route {
    /// True if what was sent last takes effect only with a commit.
    pub(super) fn awaits_a_commit(&self) -> bool {
        self.connections.values().any(Connection::awaits_a_commit)
    }

    /// The address to which the last step of this operation was redirected.
    pub(super) fn detour(&self) -> Option<IpAddr> {
        self.detour.map(|address| address.ip())
    }

    /// Ends an operation. False if it has left a transaction open, whose connection is closed.
    pub(super) fn finish(&mut self) -> bool {
        let open = self.connections.len();
        self.connections.retain(|_, connection| !connection.is_in_transaction());
        (self.detour, self.is_under_way) = (None, false);
        self.connections.len() == open
    }

    /// Sends a step to `home`, and on to wherever that sends it. `name` is different for each step of a run.
    pub(super) async fn exchange(
        &mut self,
        run: &Run,
        home: &Target,
        mut message: Message<'_>,
        name: u64,
    ) -> Result<Reply, Failure> {
        let settings = &run.workload.settings;
        // A redirect of HTTP holds for one request. In RESP the next step may ask about this one, as WAIT does.
        self.detour.take_if(|_| settings.protocol != Protocol::Resp);
        for _ in 0..=MOST_REDIRECTS {
            let address = self.detour.unwrap_or(SocketAddr::new(home.host, settings.port));
            let mut connection = match self.connections.remove(&address) {
                Some(connection) => connection,
                None => {
                    let machine = run.machine_at(address.ip()).unwrap_or_else(|| home.clone());
                    Connection::open(&machine, address.port(), settings, name).await?
                }
            };
            let answered = connection.exchange(&message, settings.timeout).await;
            let redirect = connection.take_redirect().filter(|_| !connection.is_in_transaction());
            self.connections.extend(message.spec.listen.is_none().then_some((address, connection)));
            let (reason, redirect) = match (answered, redirect) {
                (Err(Failure::Refused(reason)), Some(redirect)) => (reason.text, redirect),
                (answered, _) => {
                    self.is_under_way = true;
                    return answered;
                }
            };
            let redirector = run.name_of(address.ip());
            run.shared.lock().answering.extend(redirector);
            let next = self.next_stop(run, &message, &redirect, address);
            self.detour =
                Some(next.map_err(|why| Failure::refused(format!("{reason}; not followed, as {why}")))?);
            message.follow(redirect);
        }
        Err(Failure::refused(format!("it was redirected more than {MOST_REDIRECTS} times")))
    }

    /// Where a redirect from `from` leads, or why it is not followed.
    fn next_stop(
        &self,
        run: &Run,
        message: &Message<'_>,
        redirect: &Redirect,
        from: SocketAddr,
    ) -> Result<SocketAddr, String> {
        let host = match &redirect.host {
            Some(host) => run.address_of(host).ok_or(format!("{host:.80} is no machine of the system"))?,
            None => from.ip(),
        };
        match (redirect.is_encrypted, run.workload.settings.tls().is_some()) {
            (Some(true), false) => return Err("it leads to HTTPS, and the workload has no `tls`".into()),
            (Some(false), true) => return Err("it leads to plain HTTP".into()),
            _ => {}
        }
        if !redirect.keeps_the_path(&message.words[0]) && !message.spec.checks_the_reply() {
            return Err("it leads to another path. Say with `contains` or `json` what a success has".into());
        }
        if self.is_under_way && run.is_bound_to_connections() {
            return Err("the commands before it belong to this connection".into());
        }
        Ok(SocketAddr::new(host, redirect.port.unwrap_or(from.port())))
    }
}

impl Run {
    /// Lets redirects lead to these machines too, beside its targets. One with several names comes once with each.
    pub fn know(&self, machines: Vec<Target>) {
        self.shared.lock().machines = machines;
    }

    pub(super) fn machines(&self) -> Vec<Target> {
        [&self.targets[..], &self.shared.lock().machines].concat()
    }

    fn machine_at(&self, host: IpAddr) -> Option<Target> {
        self.targets.iter().chain(&self.shared.lock().machines).find(|it| it.host == host).cloned()
    }

    fn address_of(&self, host: &str) -> Option<IpAddr> {
        address_among(self.targets.iter().chain(&self.shared.lock().machines), host)
    }

    pub(super) fn name_of(&self, host: IpAddr) -> Option<String> {
        self.machine_at(host).map(|machine| machine.name)
    }

    fn is_bound_to_connections(&self) -> bool {
        let steps = self.workload.requests.values().flatten();
        let mut commands = steps.filter_map(|step| step.spec.command.as_ref()?.first());
        commands.any(|name| BOUND_TO_A_CONNECTION.contains(&&*name.0.to_uppercase()))
    }

    /// Waits for a reader of each machine. One that only sends its reader on has not served, unless all do: they may
    /// be gateways to other machines.
    pub(super) async fn credit(
        &self,
        names: Vec<String>,
        readers: Vec<impl Future<Output = Result<(), RequestFailed>>>,
    ) -> Answers {
        self.shared.lock().readings.clear();
        let mut answers = Answers::from_iter(names.into_iter().zip(join_all(readers).await));
        let readings = std::mem::take(&mut self.shared.lock().readings);
        let only_redirects = |name: &String| {
            readings.iter().any(|(asked, _)| asked == name)
                && readings.iter().all(|(_, server)| server != name)
        };
        let (own, others): (Vec<_>, Vec<_>) =
            answers.iter_mut().filter(|(_, it)| it.is_ok()).partition(|(name, _)| !only_redirects(name));
        for (_, answer) in others.into_iter().skip(usize::from(own.is_empty())) {
            *answer = Err(RequestFailed(Failure::refused("it redirects to another machine")));
        }
        answers
    }
}
