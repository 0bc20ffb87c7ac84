//! The call sites that a run has reached, in bounded memory.

use kernel::machine::MachineId;
use seedstorm_plan::model::CallSite;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Visits within so many milliseconds count as one.
const VISIT_MS: u64 = 100;
const MOST_SITES: usize = 4000;
/// So many stay when the table is full.
const KEPT_SITES: usize = 3000;

/// A call site of one machine.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Site {
    /// Whose it is.
    pub machine: MachineId,
    /// As a fault that waits for it has it.
    pub name: String,
    /// What that name says.
    #[doc(hidden)]
    pub call: CallSite,
    /// When it was visited, in the world's time. Visits within a tenth of a second count as one.
    pub visits_ms: Vec<u64>,
    /// A fault has begun there.
    pub was_hit: bool,
}

#[derive(Default)]
pub(super) struct Table {
    /// In the order of their first visits.
    pub(super) sites: Vec<Site>,
    places: BTreeMap<MachineId, BTreeMap<CallSite, usize>>,
    /// Machines of which sites were dropped.
    pub(super) thinned: BTreeSet<MachineId>,
}

impl Site {
    pub(super) fn visit(&mut self, now_ms: u64) {
        if self.visits_ms.last().is_none_or(|last_ms| now_ms >= last_ms + VISIT_MS) {
            self.visits_ms.push(now_ms);
        }
    }
}

impl Table {
    pub(super) fn entry(&mut self, machine: MachineId, call: &CallSite) -> &mut Site {
        let known = self.places.get(&machine).and_then(|places| places.get(call)).copied();
        let place = known.unwrap_or_else(|| {
            if self.sites.len() >= MOST_SITES {
                self.thin_out();
            }
            let (name, call) = (call.to_string(), call.clone());
            self.push(Site { machine, name, call, visits_ms: Vec::new(), was_hit: false })
        });
        &mut self.sites[place]
    }

    fn push(&mut self, site: Site) -> usize {
        self.places.entry(site.machine).or_default().insert(site.call.clone(), self.sites.len());
        self.sites.push(site);
        self.sites.len() - 1
    }

    /// Makes room at the cost of the code that has the most sites, such as a loop over many files. That keeps its busiest
    /// and its latest ones, so no flood keeps out what comes beside it or after it.
    fn thin_out(&mut self) {
        let sites = std::mem::take(&mut self.sites);
        let mut crowds = BTreeMap::<_, Vec<usize>>::new();
        for (place, Site { machine, call, .. }) in sites.iter().enumerate() {
            crowds.entry((machine, call.deed, call.stack)).or_default().push(place);
        }
        let latest_first = |place: usize| Reverse((sites[place].visits_ms.last(), place));
        let mut ranked = Vec::new();
        for mut crowd in crowds.into_values() {
            crowd.sort_by_key(|place| Reverse(sites[*place].visits_ms.len()));
            let mut crowd = Vec::from_iter(crowd.into_iter().enumerate());
            crowd.sort_by_key(|(_, place)| latest_first(*place));
            ranked.extend(crowd.into_iter().enumerate().map(|(late, (busy, place))| (late.min(busy), place)));
        }
        ranked.sort_by_key(|(rank, place)| (!sites[*place].was_hit, *rank, latest_first(*place)));
        let kept = BTreeSet::from_iter(ranked.into_iter().take(KEPT_SITES).map(|(_, place)| place));
        self.places.clear();
        for (place, site) in sites.into_iter().enumerate() {
            if kept.contains(&place) {
                self.push(site);
            } else {
                self.thinned.insert(site.machine);
            }
        }
    }
}
