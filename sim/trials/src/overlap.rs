//! Whether the two requests of a race have overlapped. A server with one worker takes them in turn, so it would pass
//! every race whatever its code does. Pure.

use crate::observation::Observation;
use crate::rehearsal::Rehearsal;
use seedstorm_protocols::trace::{Event, Peer};

impl Rehearsal {
    /// Whether these races have held a request, and the application has never begun its rival meanwhile.
    pub(crate) fn takes_requests_in_turn<'a>(&self, races: impl Iterator<Item = &'a Observation>) -> bool {
        let holds = races.filter_map(|race| Some((race, race.caught?)));
        // A rival overtakes a request that is held in a proxy, however many workers there are behind it.
        let mut holds = holds.filter(|(race, held)| self.forwarding(race) != Some(*held)).peekable();
        holds.peek().is_some() && holds.all(|(race, held)| self.was_the_rival_queued(race, held))
    }

    /// The index of the first event of a race, if that only passes the request on to another server of the application.
    fn forwarding(&self, race: &Observation) -> Option<usize> {
        let index = race.events.iter().position(|event| self.is_foreground(event))?;
        let Event { peer, is_external, .. } = &race.events[index];
        (matches!(peer, Peer::Server(..)) && !is_external && self.protocol_of(peer).is_none())
            .then_some(index)
    }

    /// A rival that waits for a lock has begun: the server has accepted it, or it has made a statement. A backlog alone
    /// proves nothing, since the connection in it may be somebody else's.
    fn was_the_rival_queued(&self, race: &Observation, held: usize) -> bool {
        let upstream = self.forwarding(race).map(|index| &race.events[index].peer);
        let is_work_of_the_rival = |event: &Event| {
            event.at_ns < race.released_ns
                && event.actor == race.events[held].actor
                && Some(&event.peer) != upstream
                && !self.background.contains(event.shape())
        };
        race.has_a_backlog
            && race.answers[1].at_ns > race.released_ns
            && !race.events[held + 1..].iter().any(is_work_of_the_rival)
    }
}
