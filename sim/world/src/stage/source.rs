//! Where the faults of [`Stage::inject_faults`] come from: a seed, or a plan.

#[cfg(doc)]
use super::Stage;
use crate::draw::{DrawInput, FaultProfile, Strategy, add_aimed, drawn};
use crate::plan::{Fault, FaultKind, Plan};
use crate::scenario::Choice;
use parking_lot::Mutex;
use std::str::FromStr;
use std::sync::Arc;

/// The knob of a plan whose scenario calls [`Stage::inject_faults`] more than once. The rounds then follow each other on
/// the plan's time axis, a millisecond apart.
pub(crate) const ROUNDS: &str = "rounds";

/// Where [`Stage::inject_faults`] takes its faults from.
#[derive(Clone, Debug)]
pub struct FaultSource {
    origin: Origin,
    /// False for a default, which a scenario need not use.
    is_chosen: bool,
    injected: Arc<Mutex<Injected>>,
}

#[derive(Clone, Debug)]
enum Origin {
    Drawn(Vec<&'static str>, Strategy),
    /// The same faults in every round.
    Fixed(Vec<Fault>),
    /// Each round has those that begin within its time.
    InRounds(Vec<Fault>),
}

/// What was injected so far.
#[derive(Debug, Default)]
struct Injected {
    rounds: u64,
    /// Where the next round begins on the time axis.
    next_ms: u64,
    faults: Vec<Fault>,
    first_input: Option<DrawInput>,
}

impl Default for FaultSource {
    fn default() -> Self {
        FaultSource::of(FaultProfile::Swarm.kinds()).as_default()
    }
}

impl FaultSource {
    fn new(origin: Origin) -> Self {
        FaultSource { origin, is_chosen: true, injected: Arc::default() }
    }

    /// The same faults for a scenario that has not asked for any.
    pub(crate) fn as_default(&self) -> Self {
        FaultSource { is_chosen: false, ..self.clone() }
    }

    pub(super) fn is_chosen(&self) -> bool {
        self.is_chosen
    }

    /// False if it is calm.
    pub(super) fn has_faults(&self) -> bool {
        match &self.origin {
            Origin::Drawn(kinds, _) => !kinds.is_empty(),
            Origin::Fixed(faults) | Origin::InRounds(faults) => !faults.is_empty(),
        }
    }

    /// Those that are known before a run.
    pub(super) fn planned(&self) -> &[Fault] {
        match &self.origin {
            Origin::Drawn(..) => &[],
            Origin::Fixed(faults) | Origin::InRounds(faults) => faults,
        }
    }

    fn of(kinds: Vec<&'static str>) -> Self {
        FaultSource::new(Origin::Drawn(kinds, Strategy::Swarm))
    }

    /// These faults, whatever the seed.
    pub fn plan(faults: Vec<Fault>) -> Self {
        FaultSource::new(Origin::Fixed(faults))
    }

    /// The faults of a plan that a run has left.
    pub(crate) fn replaying(plan: &Plan) -> Self {
        let origin = if plan.knobs.contains_key(ROUNDS) { Origin::InRounds } else { Origin::Fixed };
        FaultSource::new(origin(plan.faults.clone()))
    }

    /// A fresh source that draws as a campaign has chosen.
    pub(crate) fn chosen_by(&self, Choice { faults, strategy }: Choice) -> Self {
        let origin = match (faults, &self.origin) {
            (Some(profile), _) => Origin::Drawn(profile.kinds(), strategy),
            (None, Origin::Drawn(kinds, _)) => Origin::Drawn(kinds.clone(), strategy),
            (None, planned) => planned.clone(),
        };
        FaultSource { is_chosen: self.is_chosen || faults.is_some(), ..FaultSource::new(origin) }
    }

    /// The faults of the next round. `input` says what would be drawn of some kinds; with `aims`, some of them wait for
    /// coverage points.
    pub(super) fn next_round(
        &self,
        seed: u64,
        aims: bool,
        input: impl Fn(&[&str]) -> DrawInput,
    ) -> Vec<Fault> {
        let mut injected = self.injected.lock();
        let (from_ms, duration_ms) = (injected.next_ms, input(&[]).duration_ms);
        let faults = match &self.origin {
            Origin::Drawn(kinds, strategy) => {
                injected.first_input.get_or_insert_with(|| input(kinds));
                let mut faults = drawn(*strategy, seed, &input(kinds), None);
                if aims {
                    add_aimed(seed, &input(kinds), &mut faults);
                }
                faults
            }
            Origin::Fixed(faults) => faults.clone(),
            Origin::InRounds(faults) => {
                let within = |fault: &Fault| {
                    let at_ms = fault.at_ms.checked_sub(from_ms).filter(|at_ms| *at_ms <= duration_ms)?;
                    Some(Fault { at_ms, ..fault.clone() })
                };
                faults.iter().filter_map(within).collect()
            }
        };
        let on_the_axis =
            |fault: &Fault| Fault { at_ms: fault.at_ms.saturating_add(from_ms), ..fault.clone() };
        injected.faults.extend(faults.iter().map(on_the_axis));
        injected.next_ms = from_ms.saturating_add(duration_ms).saturating_add(1);
        injected.rounds += 1;
        faults
    }

    /// An open plan with what was injected, so that it repeats the run.
    pub(crate) fn written_into(&self, mut plan: Plan) -> Plan {
        let injected = self.injected.lock();
        (plan.duration_ms, plan.faults) = (injected.next_ms.saturating_sub(1), injected.faults.clone());
        if injected.rounds > 1 {
            plan.knobs.insert(ROUNDS.into(), injected.rounds);
        }
        plan
    }

    /// What the first round was drawn for; `None` if there was none, or nothing to draw from.
    pub(crate) fn first_input(&self) -> Option<DrawInput> {
        self.injected.lock().first_input.clone().filter(|input| !input.kinds.is_empty())
    }
}

/// A profile's name, or kinds with commas between them: `swarm`, `crash, power_loss`.
///
/// ```
/// use seedstorm::stage::FaultSource;
/// assert!("network".parse::<FaultSource>().is_ok());
/// let error = "crush".parse::<FaultSource>().unwrap_err();
/// assert!(error.starts_with("unknown fault kind or profile \"crush\""), "{error}");
/// ```
impl FromStr for FaultSource {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        if let Ok(profile) = text.parse::<FaultProfile>() {
            return Ok(FaultSource::of(profile.kinds()));
        }
        let names = text.split(',').map(str::trim);
        names.map(kind_named).collect::<Result<_, _>>().map(FaultSource::of)
    }
}

pub(super) fn kind_named(name: &str) -> Result<&'static str, String> {
    FaultKind::NAMES.iter().copied().find(|known| *known == name).ok_or_else(|| {
        let (kinds, profiles) =
            (FaultKind::NAMES.join(", "), FaultProfile::ALL.map(|it| it.to_string()).join(", "));
        format!("unknown fault kind or profile {name:?}; kinds: {kinds}; profiles: {profiles}")
    })
}
