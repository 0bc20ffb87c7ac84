//! Scenarios under way together: each arrival goes to one of them, by weight. They share no headers and no values.

use super::{Counter, Logins, Session};
use crate::connection::Connections;
use crate::measurement::{Arrival, Kind};
use seedstorm_template::Random;
use std::time::Duration;

/// One scenario or more. Their requests are numbered through.
pub(crate) struct Mix {
    parts: Vec<Part>,
    weight: u64,
    requests: usize,
    seed: u64,
}

struct Part {
    session: Session,
    weight_before: u64,
    requests_before: usize,
}

impl Mix {
    /// Of at least one session, each with its weight.
    pub(crate) fn new(sessions: Vec<(Session, u32)>, seed: u64) -> Self {
        // With the sessions' own seed, the choice of a scenario would decide that of its request.
        let mut mix = Self { parts: Vec::new(), weight: 0, requests: 0, seed: !seed };
        for (session, weight) in sessions {
            let requests = session.kinds().count();
            mix.parts.push(Part { session, weight_before: mix.weight, requests_before: mix.requests });
            mix.weight += u64::from(weight);
            mix.requests += requests;
        }
        mix
    }

    /// The requests of the load, as they are counted.
    pub(crate) fn kinds(&self) -> Vec<Kind> {
        self.parts.iter().flat_map(|part| part.session.kinds()).collect()
    }

    /// Sends what an arrival stands for.
    pub(crate) async fn serve(
        &self,
        arrival: &mut Arrival<'_>,
        connections: &mut Connections,
        logins: &mut Logins,
    ) {
        let part = self.part(arrival.number());
        part.session.serve(arrival, part.requests_before, connections, logins).await;
    }

    fn part(&self, seq: u64) -> &Part {
        let point = if self.parts.len() > 1 { Random::new(self.seed, seq).below(self.weight) } else { 0 };
        &self.parts[self.parts.partition_point(|part| part.weight_before <= point) - 1]
    }

    /// Method and path of a request.
    pub(crate) fn label(&self, number: usize) -> (&str, &str) {
        let (session, number) = self.owner(number);
        session.label(number)
    }

    /// The first unexpected answer of the first scenario that had one.
    pub(crate) fn first_failure(&self) -> Option<&str> {
        self.parts.iter().find_map(|part| part.session.first_failure())
    }

    /// Sends the setups in order; the first that fails ends it.
    pub(crate) async fn set_up(&self, timeout: Duration) -> Result<(), String> {
        for part in &self.parts {
            part.session.set_up(timeout).await?;
        }
        Ok(())
    }

    /// What the writes of all scenarios are checked by.
    pub(crate) fn counters(&self) -> Vec<Counter<'_>> {
        self.parts.iter().flat_map(|part| part.session.counters(part.requests_before)).collect()
    }

    /// Sends the teardowns in reverse order, also after one has failed.
    pub(crate) async fn tear_down(&self, timeout: Duration) -> Result<(), String> {
        let mut all = Ok(());
        for part in self.parts.iter().rev() {
            all = all.and(part.session.tear_down(timeout).await);
        }
        all
    }

    /// The session of a request, and its number there.
    fn owner(&self, number: usize) -> (&Session, usize) {
        let part = &self.parts[self.parts.partition_point(|part| part.requests_before <= number) - 1];
        (&part.session, number - part.requests_before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::tests::session;

    #[test]
    fn scenarios_are_mixed_by_weight() {
        let one = session("request = [{ path = '/a' }, { path = '/b' }]", 1);
        let other = session("request = [{ path = '/c' }, { path = '/d', status = 404 }]", 1);
        let mix = Mix::new(vec![(one, 3), (other, 1)], 1);
        let mut counts = [0_u32; 4];
        for seq in 0..4_000 {
            let part = mix.part(seq);
            let (number, bytes) = part.session.request(seq);
            counts[part.requests_before + number] += 1;
            let (_, path) = mix.label(part.requests_before + number);
            assert!(bytes.starts_with(format!("GET /v1{path} ").as_bytes()));
        }
        for (count, expected) in counts.into_iter().zip([1_500, 1_500, 500, 500]) {
            assert!(count.abs_diff(expected) < 130, "{counts:?}");
        }
    }
}
