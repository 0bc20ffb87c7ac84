//! The requests and flows of a load scenario. Each is one operation, of which only service is asked.

use super::session::Session;
use crate::protocol::{Failure, Link, Reason, Sign, in_keys};
use seedstorm_load::{Setback, Visitor, connection};

impl Session {
    /// Its connections for the scenario, which end when it moves on; `None` if the workload has none.
    fn visitor(&mut self) -> Result<Option<Visitor>, Failure> {
        let (workload, settings) = (&self.run.workload, &self.run.workload.settings);
        let Some((script, engine)) = self.run.script.clone().zip(settings.engine.as_ref()) else {
            return Ok(None);
        };
        if let Some(visitor) = self.route.visitor.take() {
            return Ok(Some(visitor));
        }
        let Link { client, network, mut address } =
            engine.link(settings.protocol, (self.target(), settings.port), self.run.machines())?;
        // One name for all machines, as behind a balancer, or a cookie would hold only on the one that has set it.
        let name = engine.server_name.as_deref().unwrap_or("localhost");
        address.host = workload.host_header.clone().unwrap_or_else(|| format!("{name}:{}", settings.port));
        Ok(Some(Visitor::new(script, (client, network), address, settings.timeout)))
    }

    /// Sends what is left of the scenario's `[[setup]]`.
    pub(super) async fn set_up_the_scenario(&mut self) -> Result<(), Failure> {
        let Some(mut visitor) = self.visitor()? else { return Ok(()) };
        visitor.set_up().await.map_err(|reason| Failure::unknown(in_keys(&reason)))
    }

    pub(super) async fn visit(&mut self, part: usize) -> Result<(), Failure> {
        let Some(mut visitor) = self.visitor()? else { unreachable!("only a scenario has parts") };
        let sent = visitor.send(part, &mut self.logins).await;
        self.route.visitor = Some(visitor);
        sent.map_err(failure)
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
    let sign = match failure {
        connection::Failure::Status(status) | connection::Failure::NotLeader(status) => {
            Some(Sign::Http(status))
        }
        connection::Failure::Grpc(code) => Some(Sign::Grpc(code)),
        connection::Failure::Body | connection::Failure::Unexpected => Some(Sign::WrongReply),
        connection::Failure::Timeout => Some(Sign::Silence),
        _ => None,
    };
    let reason = Reason { text, sign, is_checked, is_foreseen, has_worked };
    if is_first || is_turned_down { Failure::of(failure.reading(), reason) } else { Failure::Unknown(reason) }
}
