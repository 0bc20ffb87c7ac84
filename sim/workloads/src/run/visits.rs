//! The requests and flows of a load scenario. Each is one operation, of which only service is asked.

use super::Run;
use super::session::Session;
use crate::Target;
use crate::flows::{Edit, Port, Reply};
use crate::protocol::{Failure, Link, Reason, Sign, in_keys};
use seedstorm_load::{Setback, Visitor, connection};
use std::time::Duration;

impl Run {
    /// `None` if the workload has no scenario.
    fn visitor_of(&self, target: &Target, timeout: Duration) -> Result<Option<Visitor>, Failure> {
        let (workload, settings) = (&self.workload, &self.workload.settings);
        let Some((script, engine)) = self.script.clone().zip(settings.engine.as_ref()) else {
            return Ok(None);
        };
        let Link { client, network, mut address } =
            engine.link(settings.protocol, (target, settings.port), self.machines())?;
        // One name for all machines, as behind a balancer, or a cookie would hold only on the one that has set it.
        let name = engine.server_name.as_deref().unwrap_or("localhost");
        // An application knows the address at which it was recorded, with its published port, and may accept no other.
        let recorded = workload.script().and_then(|it| it.recorded_origin()?.strip_prefix("http://"));
        let is_local = |host: &&str| ["localhost:", "127.0.0.1:"].iter().any(|it| host.starts_with(it));
        let recorded = recorded.filter(is_local).filter(|_| engine.server_name.is_none()).map(str::to_owned);
        address.host =
            workload.host_header.clone().or(recorded).unwrap_or_else(|| format!("{name}:{}", settings.port));
        let machines = self.machines();
        let server = |Port { published, machine, own }: &Port| {
            // The machines of a group have numbers behind its name.
            let is_meant = |it: &&Target| {
                machine.as_ref().is_some_and(|name| it.name == *name || it.name == format!("{name}-1"))
            };
            let name = machines
                .iter()
                .find(is_meant)
                .map(|it| &it.name)
                .or(machine.as_ref())
                .unwrap_or(&target.name);
            (*published, format!("{name}:{own}"))
        };
        let ports = workload.ports.iter().map(server).collect();
        Ok(Some(Visitor::new(script, (client, network), address, timeout).with_ports(ports)))
    }

    /// New connections for its scenario, to one of its members by number.
    #[doc(hidden)]
    pub fn visitor(&self, number: usize, timeout: Duration) -> Option<Visitor> {
        let members = self.members();
        self.visitor_of(self.targets.iter().filter(|it| members.has(&it.name)).cycle().nth(number)?, timeout)
            .ok()?
    }
}

impl Session {
    /// Its connections for the scenario, which end when it moves on.
    fn visitor(&mut self) -> Result<Option<Visitor>, Failure> {
        match self.route.visitor.take() {
            None => self.run.visitor_of(self.target(), self.run.workload.settings.timeout),
            kept => Ok(kept),
        }
    }

    /// A flow may work only once, so whatever the server answers by itself is service. That includes a rate limit: to log
    /// in again and again is no user's habit, and may keep a client locked out for good.
    async fn take_step(&mut self, visitor: &mut Visitor, number: usize) -> Result<(), Failure> {
        let flow = &self.run.workload.flow;
        let reply =
            visitor.take(&flow[number], &mut self.walk, self.edit.as_ref().unwrap_or(&Edit::default())).await;
        let failure = reply.as_ref().map(|it| it.failure.clone());
        self.reply = reply.filter(|_| self.edit.is_some()).map(|it| Reply { body: Vec::new(), ..it });
        if number + 1 == flow.len() {
            self.walk.begin_a_lap();
        }
        let Some((failure, text)) =
            failure.ok_or(Failure::declined("an earlier step has given it no value"))?
        else {
            return Ok(());
        };
        let reason = Reason { text: in_keys(&text), sign: sign_of(failure), ..Reason::default() };
        Err(match reason.sign {
            Some(Sign::WrongReply | Sign::Http(..400 | 429)) => Failure::declined(&reason.text),
            _ => Failure::of(failure.reading(), reason),
        })
    }

    /// Sends what is left of the scenario's `[[setup]]`.
    pub(super) async fn set_up_the_scenario(&mut self) -> Result<(), Failure> {
        let Some(mut visitor) = self.visitor()?.filter(|_| self.run.workload.flow.is_empty()) else {
            return Ok(());
        };
        visitor.set_up().await.map_err(|reason| Failure::unknown(in_keys(&reason)))
    }

    pub(super) async fn visit(&mut self, part: usize) -> Result<(), Failure> {
        let Some(mut visitor) = self.visitor()? else { unreachable!("only a scenario has parts") };
        let sent = match self.run.workload.flow.is_empty() {
            true => visitor.send(part, &mut self.logins).await.map_err(failure),
            false => self.take_step(&mut visitor, part).await,
        };
        self.route.visitor = Some(visitor);
        sent
    }
}

fn failure(
    Setback { request, failure, reason, is_first, is_checked, is_foreseen, has_worked, .. }: Setback,
) -> Failure {
    let class = match failure {
        connection::Failure::Status(status) | connection::Failure::NotLeader(status) => status.to_string(),
        other => other.to_string(),
    };
    let reason = reason.map(|reason| format!(": {}", in_keys(&reason))).unwrap_or_default();
    let text = format!("{class} at `{request}`{reason}");
    let is_turned_down =
        matches!(failure, connection::Failure::Grpc(_)) && failure.reading().is_without_effect();
    let sign = sign_of(failure);
    let reason = Reason { text, sign, is_checked, is_foreseen, has_worked };
    if is_first || is_turned_down { Failure::of(failure.reading(), reason) } else { Failure::Unknown(reason) }
}

fn sign_of(failure: connection::Failure) -> Option<Sign> {
    match failure {
        connection::Failure::Status(status) | connection::Failure::NotLeader(status) => {
            Some(Sign::Http(status))
        }
        connection::Failure::Grpc(code) => Some(Sign::Grpc(code)),
        connection::Failure::Body | connection::Failure::Unexpected => Some(Sign::WrongReply),
        connection::Failure::Timeout => Some(Sign::Silence),
        _ => None,
    }
}
