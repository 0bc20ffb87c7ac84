//! Faults of links and connections.

use super::clients::means_clients;
use super::{Effect, Nemesis, Standing};
use crate::plan::model::{Action, Property};
use crate::plan::{Blocked, Shape};
use rt::sim::injection::Injection;
use rt::sim::machine::MachineId;
use rt::sim::net::{Connects, Latency, Link};
use rt::time::{self, Instant};
use std::collections::BTreeSet;
use std::time::Duration;

/// Directions between machines.
type Links = Vec<(MachineId, MachineId)>;

impl Nemesis {
    pub(super) async fn disturb_links(&self, action: &Action, pause: Duration) -> Effect {
        let may_grow = action.has_sides() && action.machines().into_iter().any(means_clients);
        let found = self.links(action).or_else(|| may_grow.then(Default::default));
        let Some((hit, links)) = found else { return Effect::default() };
        let standing = Standing {
            action: action.clone(),
            strike: self.strike.clone(),
            hit,
            links,
            injections: Vec::new(),
        };
        let place = {
            let all = &mut self.state().standing;
            all.push(None);
            all.len() - 1
        };
        if let Action::Flapping { period_ms, .. } = action {
            return self.flap(place, standing, Duration::from_millis(*period_ms), pause).await;
        }
        let Standing { hit, links, injections, .. } = self.keep_up(place, standing, pause).await;
        let linked = self.linked(&links);
        // All its links in one direction are enough.
        let cut = action.kind().has(Property::Silences);
        Effect { hit, injections, away: cut && linked.is_some(), linked, bit: false }
    }

    /// Injects a fault, waits, and mends it. Gives it back with what [`Nemesis::admit_client`] has added meanwhile.
    async fn keep_up(&self, place: usize, mut standing: Standing, pause: Duration) -> Standing {
        let (action, before) = (standing.action.clone(), standing.injections.len());
        standing.injections.extend(self.inject(&action, &standing.links));
        standing.strike.follow(&standing.injections[before..]);
        self.state().standing[place] = Some(standing);
        self.last(pause).await;
        let ended = self.state().standing[place].take();
        let ended = ended.unwrap_or_else(|| unreachable!("{action:?} was ended twice"));
        for injection in &ended.injections[before..] {
            self.world.mend(*injection);
        }
        ended
    }

    /// Extends the faults that are in force to a client that has just been placed.
    pub(crate) fn admit_client(&self, client: MachineId) {
        let places = self.state().standing.len();
        for place in 0..places {
            let Some(mut standing) = self.state().standing[place].take() else { continue };
            let is_over = standing.action.kind().has(Property::Momentary);
            let (hit, mut links) = self.links(&standing.action).filter(|_| !is_over).unwrap_or_default();
            links.retain(|(from, to)| *from == client || *to == client);
            if !links.is_empty() {
                let injections = self.inject(&standing.action, &links);
                standing.strike.follow(&injections);
                standing.injections.extend(injections);
                standing.links.extend(links);
                standing.hit = hit;
            }
            self.state().standing[place] = Some(standing);
        }
    }

    fn inject(&self, action: &Action, links: &Links) -> Vec<Injection> {
        let injection = match action {
            Action::Clog { .. } => self.world.clog(links),
            Action::BlockedConnects { how, .. } => {
                let blocked = self.world.block_connects(links, connects(*how));
                // Or nobody would want a new one. A client that does not dial again has still felt this.
                return vec![blocked, self.world.reset_connections(links)];
            }
            Action::ResetConnections { .. } => self.world.reset_connections(links),
            Action::ForgottenConnections { .. } => self.world.forget_connections(links),
            other => match link(other) {
                Some(link) => self.world.degrade(links, link),
                None => self.world.cut_links(links),
            },
        };
        vec![injection]
    }

    /// The machine of the cluster whose links to all others these are, and no others.
    fn linked(&self, links: &Links) -> Option<MachineId> {
        let is_inside = |id: &MachineId| self.machines.values().any(|machine| machine == id);
        let inside: BTreeSet<(MachineId, MachineId)> = links
            .iter()
            .filter(|(from, to)| is_inside(from) && is_inside(to))
            .map(|(from, to)| (*from.min(to), *from.max(to)))
            .collect();
        let mut ends = inside.iter().flat_map(|(one, other)| [*one, *other]);
        let is_whole = inside.len() + 1 == self.machines.len();
        ends.find(|end| is_whole && inside.iter().all(|(one, other)| one == end || other == end))
    }

    /// Machines and directions that a fault names; `None` if a selector finds nobody now.
    fn links(&self, action: &Action) -> Option<(Vec<MachineId>, Links)> {
        use Action as A;
        let (one, other, both_ways) = match action {
            A::CutSymmetric { left, right }
            | A::Flapping { left, right, .. }
            | A::ResetConnections { left, right }
            | A::ForgottenConnections { left, right }
            | A::Bridge { left, right, .. } => (self.side(left), self.side(right), true),
            A::CutOneWay { from, to }
            | A::Clog { from, to }
            | A::SlowLink { from, to, .. }
            | A::LossyLink { from, to, .. }
            | A::ThinLink { from, to, .. }
            | A::BlockedConnects { from, to, .. } => (self.side(from), self.side(to), false),
            A::Isolate { node } => {
                let one = self.find(node)?;
                return Some((vec![one], pairs(&[one], &self.others(one), true)));
            }
            A::MajoritiesRing { nodes } => {
                let nodes = self.find_all(nodes);
                let links = strangers_in_ring(&nodes);
                // In a ring of three everybody is everybody's neighbour.
                return (!links.is_empty()).then_some((nodes, links));
            }
            _ => return None,
        };
        let links = pairs(&one, &other, both_ways);
        (!links.is_empty()).then(|| ([one, other].concat(), links))
    }

    /// Isolates whoever `node` means, one at a time.
    pub(super) async fn depose(&self, node: &str, after: Duration, pause: Duration) -> Effect {
        /// Between two looks at who that is.
        const LOOK: Duration = Duration::from_millis(5);
        let end = Instant::now() + pause;
        let (mut hit, mut injections) = (Vec::new(), Vec::new());
        while Instant::now() < end {
            if let Some(leader) = self.find(node).filter(|leader| hit.last() != Some(leader)) {
                time::sleep(after).await;
                let cut = self.world.cut_links(&pairs(&[leader], &self.others(leader), true));
                // All others must reach each other, or nobody would be elected any more.
                if let Some(before) = injections.last() {
                    self.world.mend(*before);
                }
                self.strike.follow(&[cut]);
                hit.push(leader);
                injections.push(cut);
            }
            time::sleep(LOOK).await;
        }
        if let Some(last) = injections.last() {
            self.world.mend(*last);
        }
        Effect { hit, injections, ..Effect::default() }
    }

    /// The cluster's machines but one.
    fn others(&self, one: MachineId) -> Vec<MachineId> {
        self.machines.values().copied().filter(|machine| *machine != one).collect()
    }

    async fn flap(&self, place: usize, mut standing: Standing, period: Duration, pause: Duration) -> Effect {
        // Without a pause no time would pass.
        let (end, half) = (Instant::now() + pause, period.max(Duration::from_millis(1)) / 2);
        let may_grow = standing.action.machines().into_iter().any(means_clients);
        let mut machines = self.world.machine_names().len();
        while Instant::now() < end {
            // A client may have started while the links were whole.
            if may_grow && std::mem::replace(&mut machines, self.world.machine_names().len()) != machines {
                (standing.hit, standing.links) = self.links(&standing.action).unwrap_or_default();
            }
            standing = self.keep_up(place, standing, half).await;
            time::sleep(half).await;
        }
        Effect { hit: standing.hit, injections: standing.injections, ..Effect::default() }
    }
}

fn link(action: &Action) -> Option<Link> {
    let millis = Duration::from_millis;
    Some(match action {
        Action::SlowLink { shape, typical_ms, worst_ms, .. } => {
            let (typical, worst) = (millis(*typical_ms), millis(*worst_ms));
            let latency = match shape {
                Shape::Fixed => Latency::Fixed(typical),
                Shape::Uniform => Latency::Uniform { min: typical, max: worst },
                Shape::Exponential => Latency::Exponential { floor: typical / 4, mean: typical, cap: worst },
                Shape::TwoMode => Latency::TwoMode {
                    usual: (typical / 2, typical),
                    rare: (worst / 2, worst),
                    rare_chance: 0.05,
                },
            };
            Link { latency: Some(latency), ..Link::default() }
        }
        Action::LossyLink { loss_percent, .. } => {
            Link { loss: *loss_percent as f64 / 100.0, ..Link::default() }
        }
        Action::ThinLink { bytes_per_s, queue_bytes, .. } => Link {
            bandwidth_bytes_per_s: Some(*bytes_per_s),
            queue_bytes: Some(*queue_bytes),
            ..Link::default()
        },
        _ => return None,
    })
}

fn connects(how: Blocked) -> Connects {
    match how {
        Blocked::Hang => Connects::Hang,
        Blocked::Refuse => Connects::Refuse,
        Blocked::Reset => Connects::Reset,
    }
}

fn pairs(from: &[MachineId], to: &[MachineId], both_ways: bool) -> Links {
    let there = from.iter().flat_map(|from| to.iter().map(|to| (*from, *to)));
    let links: Links = there.filter(|(from, to)| from != to).collect();
    let back = links.iter().filter(|_| both_ways).map(|(from, to)| (*to, *from)).collect();
    [links, back].concat()
}

/// All pairs of a ring in which each machine still sees a majority, itself included.
fn strangers_in_ring(ring: &[MachineId]) -> Links {
    let size = ring.len();
    // Neighbours on each side, so that with the machine itself they are a majority.
    let reach = (size / 2).div_ceil(2);
    let mut links = Vec::new();
    for (place, from) in ring.iter().enumerate() {
        for (other, to) in ring.iter().enumerate() {
            let distance = place.abs_diff(other).min(size - place.abs_diff(other));
            if distance > reach {
                links.push((*from, *to));
            }
        }
    }
    links
}
