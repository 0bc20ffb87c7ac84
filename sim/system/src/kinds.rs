//! Which groups and kinds of faults `[faults] kinds` may name.

use seedstorm_plan::{Family, Group, Kind};
use seedstorm_workloads::spec::{Mistake, unknown};

/// What any system is expected to survive. A full or failing disk, a clock that is years off and lost copies are
/// promises that a file has to make.
pub(crate) const USUAL: [&str; 5] = ["network", "process", "crash", "power_loss", "slow"];

/// The kinds of a group, or the one kind of this name.
pub(crate) fn named(name: &str, has_leader: bool) -> Result<Vec<&'static str>, Mistake> {
    let is_possible = |kind: &Kind| has_leader || kind.family() != Family::Leader;
    let groups = || Group::ALL.iter().filter_map(|group| Some((group.entry()?, *group)));
    // The others need hooks that only a scenario in Rust has.
    let is_offered = |kind: &Kind| Group::Endless.has(*kind) || groups().any(|(_, group)| group.has(*kind));
    let kinds = || Kind::ALL.iter().copied().filter(is_offered);
    if let Some((_, group)) = groups().find(|(entry, _)| *entry == name) {
        return Ok(group.kinds().into_iter().filter(is_possible).map(Kind::name).collect());
    }
    match kinds().find(|kind| kind.name() == name) {
        Some(kind) if is_possible(&kind) => Ok(vec![kind.name()]),
        Some(_) => Err(Mistake::at("", format!("`{name}` needs a `leader` probe in [faults]"))),
        None => {
            let known = groups().map(|(entry, _)| entry).chain(kinds().filter(is_possible).map(Kind::name));
            Err(Mistake::at("", unknown("kind of fault", name, known)))
        }
    }
}
