//! Which groups, kinds and techniques `kinds` and `without` of `[faults]` may name, and what a plain file gets.

use seedstorm_plan::{Family, Group, Kind};
use seedstorm_workloads::spec::{Mistake, unknown};

/// What the swarm of a plain file draws from. A clock that is years off and lost copies are promises that a file has to
/// make.
const USUAL: [&str; 5] = ["network", "process", "crash", "power_loss", "slow"];

/// Techniques with commas between: only those are used, or with a minus before each, all but those. It measures what a
/// technique is worth.
const TECHNIQUES: &str = "SEEDSTORM_TECHNIQUES";

/// A way to draw the faults of a seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Technique {
    /// Faults of some kinds at random times.
    Swarm,
    /// A fault at a call site.
    Sites,
    Calls,
    Time,
    Preemption,
    /// Failed writes and full disks.
    Disk,
    Upgrades,
    Operations,
}

impl Technique {
    const ALL: [Technique; 8] = [
        Technique::Swarm,
        Technique::Sites,
        Technique::Calls,
        Technique::Time,
        Technique::Preemption,
        Technique::Disk,
        Technique::Upgrades,
        Technique::Operations,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Technique::Swarm => "swarm",
            Technique::Sites => "sites",
            Technique::Calls => "calls",
            Technique::Time => "time",
            Technique::Preemption => "preemption",
            Technique::Disk => "disk",
            Technique::Upgrades => "upgrades",
            Technique::Operations => "operations",
        }
    }

    /// It draws what only some files have.
    pub(crate) fn is_maintenance(self) -> bool {
        matches!(self, Technique::Upgrades | Technique::Operations)
    }

    /// The one that draws a kind which the swarm does not.
    pub(crate) fn of(kind: Kind) -> Technique {
        match kind.family() {
            Family::Network => Technique::Calls,
            Family::Clock => Technique::Time,
            Family::Processor => Technique::Preemption,
            Family::Version if kind == Kind::Operation => Technique::Operations,
            Family::Version => Technique::Upgrades,
            _ => Technique::Sites,
        }
    }

    /// A clause that names those which the environment has switched off.
    #[cfg(feature = "sim")]
    pub(crate) fn switched_off() -> Option<String> {
        let names =
            Vec::from_iter(Technique::ALL.into_iter().filter(|it| !it.is_switched_on()).map(Technique::name));
        (!names.is_empty()).then(|| format!("{TECHNIQUES} switched off {}", names.join(", ")))
    }

    fn is_switched_on(self) -> bool {
        let list = std::env::var(TECHNIQUES).unwrap_or_default();
        let names = Vec::from_iter(list.split(',').map(str::trim).filter(|name| !name.is_empty()));
        match names.iter().all(|name| name.starts_with('-')) {
            true => !names.iter().any(|name| name[1..] == *self.name()),
            false => names.contains(&self.name()),
        }
    }
}

/// A name in the variable that is no technique's would switch all faults off, and every campaign would pass.
pub(crate) fn check_the_switch() -> Result<(), Mistake> {
    let (list, known) = (std::env::var(TECHNIQUES).unwrap_or_default(), Technique::ALL.map(Technique::name));
    let mut names = list.split(',').map(|name| name.trim().trim_start_matches('-'));
    match names.find(|name| !name.is_empty() && !known.contains(name)) {
        Some(name) => {
            Err(Mistake::at("", format!("{TECHNIQUES}: {}", unknown("technique", name, known.into_iter()))))
        }
        None => Ok(()),
    }
}

/// A technique that gets some of the seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) technique: Technique,
    /// The one kind that the file has asked it for.
    pub(crate) only: Option<Kind>,
}

/// An entry of `kinds` or `without`.
pub(crate) enum Entry {
    /// Kinds that the swarm draws.
    Kinds(Vec<&'static str>),
    Share(Share),
}

/// What is drawn for a file.
pub(crate) struct Mix {
    /// The kinds of each entry that the swarm draws from.
    pub(crate) groups: Vec<Vec<&'static str>>,
    pub(crate) shares: Vec<Share>,
    pub(crate) without: Vec<&'static str>,
}

/// A file's upgrade and operations are drawn beside its `kinds`, unless those are none or choose among them.
pub(crate) fn with_maintenance(
    asked: Option<Vec<Entry>>,
    own: &[Technique],
) -> Result<Option<Vec<Entry>>, Mistake> {
    let Some(mut asked) = asked else { return Ok(None) };
    let technique =
        |entry: &Entry| if let Entry::Share(share) = entry { Some(share.technique) } else { None };
    let chosen = Vec::from_iter(asked.iter().filter_map(technique).filter(|it| it.is_maintenance()));
    match chosen.iter().find(|technique| !own.contains(technique)) {
        Some(Technique::Upgrades) => return Err(Mistake::at("", "no [[machine]] has an `upgrade` to draw")),
        Some(_) => return Err(Mistake::at("", "there is no [[operation]] to draw")),
        None if chosen.is_empty() && !asked.is_empty() => {
            asked.extend(
                own.iter().map(|technique| Entry::Share(Share { technique: *technique, only: None })),
            );
        }
        None => {}
    }
    Ok(Some(asked))
}

impl Mix {
    /// `asked` is `None` for a plain file.
    pub(crate) fn of(
        asked: Option<Vec<Entry>>,
        left_out: &[Entry],
        has_leader: bool,
        maintenance: &[Technique],
    ) -> Mix {
        let whole = |technique| Share { technique, only: None };
        let is_plain = asked.is_none();
        let asked = asked.unwrap_or_else(|| {
            let usual = USUAL.into_iter().filter_map(|name| named(name, has_leader).ok());
            let others = Technique::ALL[1..].iter().filter(|it| !it.is_maintenance()).chain(maintenance);
            usual.chain(others.copied().map(whole).map(Entry::Share)).collect()
        });
        let mut mix = Mix { groups: Vec::new(), shares: Vec::new(), without: Vec::new() };
        for entry in asked {
            match entry {
                Entry::Kinds(kinds) => mix.groups.push(kinds),
                Entry::Share(share) => mix.shares.push(share),
            }
        }
        for entry in left_out {
            match *entry {
                Entry::Kinds(ref kinds) => mix.without.extend(kinds),
                Entry::Share(Share { only: Some(kind), .. }) => mix.without.push(kind.name()),
                Entry::Share(Share { technique, .. }) => mix.shares.retain(|it| it.technique != technique),
            }
        }
        let named = Vec::from_iter(mix.without.iter().copied().filter_map(Kind::named));
        let is_meant = |kind: &Kind| named.iter().any(|named| kind.is_left_out_with(*named));
        mix.without = Kind::ALL.iter().copied().filter(is_meant).map(Kind::name).collect();
        mix.groups.iter_mut().for_each(|kinds| kinds.retain(|kind| !mix.without.contains(kind)));
        mix.groups.retain(|kinds| !kinds.is_empty());
        if !mix.groups.is_empty() {
            mix.shares.insert(0, whole(Technique::Swarm));
        }
        mix.shares.retain(|share| !is_plain || share.technique.is_switched_on());
        mix
    }
}

/// The kinds of a group, the one kind of this name, or a technique.
pub(crate) fn named(name: &str, has_leader: bool) -> Result<Entry, Mistake> {
    let is_possible = |kind: &Kind| has_leader || kind.family() != Family::Leader;
    let groups = || Group::ALL.iter().filter_map(|group| Some((group.entry()?, *group)));
    let techniques = [
        Technique::Sites,
        Technique::Calls,
        Technique::Time,
        Technique::Preemption,
        Technique::Upgrades,
        Technique::Operations,
    ];
    // The others need hooks that only a scenario in Rust has.
    let is_offered = |kind: &Kind| {
        kind.is_later() || Group::Endless.has(*kind) || groups().any(|(_, group)| group.has(*kind))
    };
    let kinds = || Kind::ALL.iter().copied().filter(is_offered);
    if let Some(technique) = techniques.into_iter().find(|technique| technique.name() == name) {
        return Ok(Entry::Share(Share { technique, only: None }));
    }
    if let Some((_, group)) = groups().find(|(entry, _)| *entry == name) {
        return Ok(Entry::Kinds(group.kinds().into_iter().filter(is_possible).map(Kind::name).collect()));
    }
    match kinds().find(|kind| kind.name() == name) {
        Some(kind) if kind.is_later() => {
            Ok(Entry::Share(Share { technique: Technique::of(kind), only: Some(kind) }))
        }
        Some(kind) if is_possible(&kind) => Ok(Entry::Kinds(vec![kind.name()])),
        Some(_) => Err(Mistake::at("", format!("`{name}` needs a `leader` probe in [faults]"))),
        None => {
            let wholes = groups().map(|(entry, _)| entry).chain(techniques.map(Technique::name));
            let is_listed = |name: &&str| techniques.iter().all(|technique| technique.name() != *name);
            let known = wholes.chain(kinds().filter(is_possible).map(Kind::name).filter(is_listed));
            Err(Mistake::at("", unknown("kind of fault", name, known)))
        }
    }
}
