//! Which groups, kinds and techniques `kinds` and `without` of `[faults]` may name, and what a plain file gets.

use crate::techniques::{Class, Technique};
use seedstorm_plan::{Family, Group, Kind};
use seedstorm_workloads::spec::{Mistake, unknown};
use std::collections::BTreeSet;

/// What the mixture of a plain file draws from. A clock that is years off and lost copies are promises that a file has to
/// make.
const USUAL: [&str; 5] = ["network", "process", "crash", "power_loss", "slow"];

/// Techniques with commas between: only those are used, or with a minus before each, all but those. It measures what a
/// technique is worth.
const SWITCH: &str = "SEEDSTORM_TECHNIQUES";

/// An entry of `kinds` or `without`.
#[derive(Clone, Default)]
pub(crate) struct Entry {
    pub(crate) techniques: Vec<&'static Technique>,
    /// Empty if it names the techniques themselves.
    kinds: Vec<Kind>,
}

/// What is drawn for a file.
pub(crate) struct Mix {
    /// Each gets as many seeds. A plain file has one.
    pub(crate) entries: Vec<Entry>,
    /// The kinds of each entry that the mixture draws from.
    pub(crate) groups: Vec<Vec<&'static str>>,
    pub(crate) without: Vec<Kind>,
    /// A clause that names the techniques which the environment has switched off.
    pub(crate) switched_off: Option<String>,
}

impl Entry {
    fn whole(name: &str) -> Self {
        Entry { techniques: Technique::named(name), kinds: Vec::new() }
    }

    fn has(&self, class: Class) -> bool {
        self.techniques.iter().any(|it| it.class == class)
    }

    /// The kinds of a group, the one kind of this name, or techniques.
    pub(crate) fn named(name: &str, has_leader: bool) -> Result<Entry, Mistake> {
        let is_possible = |kind: &Kind| has_leader || kind.family() != Family::Leader;
        let groups = || Group::ALL.iter().filter_map(|group| Some((group.entry()?, *group)));
        // The others need hooks that only a scenario in Rust has.
        let is_offered = |kind: &Kind| {
            kind.is_later() || Group::Endless.has(*kind) || groups().any(|(_, group)| group.has(*kind))
        };
        let mixed = |kinds| Ok(Entry { kinds, ..Entry::whole(Technique::MIXTURE) });
        if let Some((_, group)) = groups().find(|(entry, _)| *entry == name) {
            return mixed(group.kinds().into_iter().filter(is_possible).collect());
        }
        match Kind::named(name).filter(is_offered) {
            _ if !Technique::named(name).is_empty() => Ok(Entry::whole(name)),
            Some(kind) if kind.is_later() => {
                Ok(Entry { kinds: vec![kind], ..Entry::whole(&Class::of(kind).name()) })
            }
            Some(kind) if is_possible(&kind) => mixed(vec![kind]),
            Some(_) => Err(Mistake::at("", format!("`{name}` needs a `leader` probe in [faults]"))),
            None => {
                let kinds = Kind::ALL.iter().copied().filter(is_offered).filter(is_possible).map(Kind::name);
                let mut known = technique_names();
                known.extend(groups().map(|(entry, _)| entry).chain(kinds).map(str::to_owned));
                Err(Mistake::at("", unknown("kind of fault", name, known.iter())))
            }
        }
    }
}

fn technique_names() -> BTreeSet<String> {
    Technique::ALL.iter().flat_map(|it| [it.name.to_owned(), it.class.name()]).collect()
}

/// Those that the environment leaves on. A misspelt name would switch all faults off, and every campaign would pass.
fn switched_on() -> Result<Vec<&'static Technique>, Mistake> {
    let (list, mut on, mut off) = (std::env::var(SWITCH).unwrap_or_default(), Vec::new(), Vec::new());
    for word in list.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        let name = word.trim_start_matches('-');
        if Technique::named(name).is_empty() {
            return Err(Mistake::at(
                "",
                format!("{SWITCH}: {}", unknown("technique", name, technique_names().iter())),
            ));
        }
        if name == word { &mut on } else { &mut off }.extend(Technique::named(name));
    }
    Ok(Technique::ALL.iter().filter(|it| (on.is_empty() || on.contains(it)) && !off.contains(it)).collect())
}

/// A file's flows, upgrade and operations are drawn beside its `kinds`, unless those are none or choose among them.
fn with_maintenance(mut asked: Vec<Entry>, own: &[Class]) -> Result<Vec<Entry>, Mistake> {
    let is_chosen = |class| asked.iter().any(|entry| entry.has(class));
    for (class, cause) in [
        (Class::Upgrades, "no [[machine]] has an `upgrade` to draw"),
        (Class::Operations, "there is no [[operation]] to draw"),
        (Class::Flows, "there is no workload of kind = \"flows\" to put on trial"),
    ] {
        if is_chosen(class) && !own.contains(&class) {
            return Err(Mistake::at("kinds", cause));
        }
    }
    if !asked.is_empty() && !own.iter().copied().any(is_chosen) {
        asked.extend(own.iter().map(|class| Entry::whole(&class.name())));
    }
    Ok(asked)
}

impl Mix {
    /// `asked` is `None` for a plain file. `maintenance` has the classes that the rest of the file gives something to do.
    pub(crate) fn of(
        asked: Option<Vec<Entry>>,
        left_out: &[Entry],
        has_leader: bool,
        maintenance: &[Class],
    ) -> Result<Mix, Mistake> {
        let (is_plain, switched_on) = (asked.is_none(), switched_on()?);
        let usual =
            Technique::ALL.iter().filter(|it| !it.class.is_maintenance() || maintenance.contains(&it.class));
        let (techniques, off): (Vec<_>, Vec<_>) = usual.partition(|it| !is_plain || switched_on.contains(it));
        let plain = vec![Entry { techniques, kinds: Vec::new() }];
        let mut entries = asked.map_or(Ok(plain), |asked| with_maintenance(asked, maintenance))?;

        let is_meant =
            |kind: &Kind| left_out.iter().flat_map(|it| &it.kinds).any(|it| kind.is_left_out_with(*it));
        let without = Vec::from_iter(Kind::ALL.iter().copied().filter(is_meant));
        let mixes = |entry: &&Entry| entry.techniques.iter().any(|it| it.name == Technique::MIXTURE);
        let has_the_usual = is_plain || entries.iter().filter(mixes).any(|entry| entry.kinds.is_empty());
        let usual =
            USUAL.iter().filter(|_| has_the_usual).filter_map(|name| Entry::named(name, has_leader).ok());
        let names =
            |entry: Entry| Vec::from_iter(entry.kinds.into_iter().filter(|it| !is_meant(it)).map(Kind::name));
        let groups = usual
            .chain(entries.iter().filter(mixes).cloned())
            .map(names)
            .filter(|it| !it.is_empty())
            .collect();

        let is_left_out =
            |own: &&Technique| left_out.iter().any(|it| it.kinds.is_empty() && it.techniques.contains(own));
        entries.retain(|entry| entry.kinds.is_empty() || !entry.kinds.iter().all(is_meant));
        entries.iter_mut().for_each(|entry| entry.techniques.retain(|it| !is_left_out(it)));
        let off = Vec::from_iter(off.iter().map(|it| it.name)).join(", ");
        let switched_off = (!off.is_empty()).then(|| format!("{SWITCH} switched off {off}"));
        Ok(Mix { entries, groups, without, switched_off })
    }

    pub(crate) fn has(&self, class: Class) -> bool {
        self.entries.iter().any(|entry| entry.has(class))
    }

    /// Whether a technique is used for more than single kinds.
    pub(crate) fn has_all_of(&self, technique: &str) -> bool {
        self.entries
            .iter()
            .any(|it| it.kinds.is_empty() && it.techniques.iter().any(|it| it.name == technique))
    }

    /// Whether the techniques of a class may draw a kind.
    pub(crate) fn allows(&self, class: Class, kind: Kind) -> bool {
        let asks =
            |entry: &Entry| entry.has(class) && (entry.kinds.is_empty() || entry.kinds.contains(&kind));
        !self.without.contains(&kind) && self.entries.iter().any(asks)
    }

    /// Whether the file expects its system to survive a kind of the groups.
    pub(crate) fn survives(&self, kind: Kind) -> bool {
        self.groups.iter().any(|kinds| kinds.contains(&kind.name()))
    }
}
