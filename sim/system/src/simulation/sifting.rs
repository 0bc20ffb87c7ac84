//! Which of the call sites that a survey has seen get no fault. The report names each reason that has applied.

use super::context::Context;
use crate::search::{ON_TRIAL, Site};
use seedstorm::plan::model::{CallSite, Deed};
use std::collections::{BTreeMap, BTreeSet};

/// More sites than this with one stack and one visit each differ in something random, and will not come again.
const CROWD: usize = 5;
/// So many lines of a group's log are kept of those while it serves, and as many of the others.
const MOST_LINES: usize = 50;

/// Why no fault aims at some sites.
#[derive(Clone, Copy)]
pub(super) enum Spared {
    FirstStart,
    TooMany,
    LockFile,
    Secret,
    Crowd,
    RareLine,
}

impl Context {
    pub(super) fn omit(&self, clause: String) {
        self.notes().record.omissions.insert(clause);
    }

    pub(super) fn omit_sites(&self, group: &str, why: Spared) {
        let which = match why {
            Spared::FirstStart => "in its first start, which counts as a set-up",
            Spared::TooMany => "that it had no room for, among thousands of others",
            Spared::LockFile => "on files named *.pid or *.lock",
            Spared::Secret => "whose names hold a secret",
            Spared::Crowd => "whose names differ at every visit",
            Spared::RareLine => &format!("in its log beyond the {MOST_LINES} most frequent lines"),
        };
        self.omit(format!("the survey kept faults away from the call sites of {group} {which}"));
    }

    /// Those that faults may aim at, the busiest first.
    pub(super) fn sifted(&self, mut sites: Vec<Site>) -> Vec<Site> {
        sites.retain(Site::can_be_hit);
        self.spare(&mut sites, Spared::LockFile, Site::is_of_a_lock_file);
        // A case file would have the name.
        self.spare(&mut sites, Spared::Secret, |site| {
            let name = site.call.to_string();
            self.notes().outputs.secrets(&self.system).hide(&name) != name
        });

        // Where names or words vary in a way that their shape does not show, each visit looks like a rare site.
        let origin = |site: &Site| (site.group.clone(), site.call.deed, site.call.stack);
        let is_single = |site: &Site| site.visits == 1 && site.call.deed != Deed::Log;
        let mut singles = BTreeMap::new();
        for site in sites.iter().filter(|site| is_single(site)) {
            *singles.entry(origin(site)).or_insert(0) += 1;
        }
        self.spare(&mut sites, Spared::Crowd, |site| is_single(site) && singles[&origin(site)] > CROWD);

        sites.sort_by_key(|site| std::cmp::Reverse(site.visits));
        let mut lines = BTreeMap::new();
        self.spare(&mut sites, Spared::RareLine, |site| {
            let count = lines.entry((site.group.clone(), site.visits > 0)).or_insert(0);
            *count += usize::from(site.call.deed == Deed::Log);
            site.call.deed == Deed::Log && *count > MOST_LINES
        });
        // The rehearsal of a long flow looks for none.
        if sites.is_empty() && !self.knobs.contains_key(ON_TRIAL.name) {
            self.omit("the survey found no call site, so its family had other faults in their place".into());
        }
        with_strays_marked(sites)
    }

    fn spare(&self, sites: &mut Vec<Site>, why: Spared, mut is_spared: impl FnMut(&Site) -> bool) {
        sites.extract_if(.., |site| is_spared(site)).for_each(|site| self.omit_sites(&site.group, why));
    }
}

/// Of the hexadecimal numbers with two digits, one in seven has only letters, as in `objects/bf` beside `objects/#`.
fn with_strays_marked(mut sites: Vec<Site>) -> Vec<Site> {
    let all = BTreeSet::from_iter(sites.iter().map(|site| (site.group.clone(), site.call.clone())));
    let may_be_random = |word: &&str| {
        word.bytes().all(|it| it.is_ascii_hexdigit())
            || word.bytes().skip(1).any(|it| it.is_ascii_uppercase())
    };
    for site in sites.iter_mut().filter(|site| site.visits <= 1 && site.is_on_disk()) {
        let (path, is_gap) = (&site.call.object, |it: char| !it.is_alphanumeric());
        let without = |word: &str| {
            let pieces = path.split_inclusive(is_gap).map(|piece| match piece.trim_end_matches(is_gap) {
                own if own == word => piece.replacen(word, "#", 1),
                _ => piece.to_owned(),
            });
            (site.group.clone(), CallSite { object: pieces.collect(), ..site.call.clone() })
        };
        let mut words = path.split(is_gap).filter(|word| !word.is_empty()).filter(may_be_random);
        site.is_stray = words.any(|word| all.contains(&without(word)));
    }
    sites
}
