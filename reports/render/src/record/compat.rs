//! How records travel in the frozen types, which programs build field by field and so can get no new ones.
//!
//! What a frozen field says is kept there alone, since programs may change it. The rest is one [mark](crate::marks).
//! Further marks list what has to add up over folded seeds and shards, or what earlier releases have written.

use super::{CampaignRecord, Excuse, Finding, NoResult, Obstacle, RunRecord, Signature, Warning};
use crate::marks::Topic;
use crate::model::{Judged, SeedResult, SeedVerdict, SimulationReport, ViolationReport};

/// In the evidence of a program's end, what precedes the reason that it has printed. That is a part of the law.
pub const LAST_WORDS: &str = "\nIts reason seems to be: ";
/// What [`SeedResult::harness_fault`] begins with.
const PREFIXES: [(Obstacle, &str); 4] = [
    (Obstacle::Inconclusive, "undecided: "),
    (Obstacle::Stuck, "stuck: "),
    (Obstacle::OutOfTime, "out of time: "),
    (Obstacle::Killed, "wall time limit: "),
];

impl Obstacle {
    /// With this reason, as a frozen type has it.
    pub fn frozen(self, reason: &str) -> String {
        let prefix = PREFIXES.iter().find(|(kind, _)| *kind == self).map_or("", |(_, prefix)| prefix);
        format!("{prefix}{reason}")
    }

    /// The inverse of [`Obstacle::frozen`].
    pub fn of_frozen(text: &str) -> (Obstacle, &str) {
        let known = PREFIXES.iter().find_map(|(kind, prefix)| Some((*kind, text.strip_prefix(prefix)?)));
        known.unwrap_or((Obstacle::Harness, text))
    }
}

/// The signature of a violation that has come without one.
fn unsigned(ViolationReport { judge, evidence, .. }: &ViolationReport) -> Signature {
    let error = evidence.rsplit_once(LAST_WORDS).map(|(_, words)| words.to_owned());
    Signature { error, ..Signature::of(judge) }
}

impl SeedResult {
    /// What has kept it from a result, if anything.
    #[doc(hidden)]
    pub fn obstacle(&self) -> Option<Obstacle> {
        self.harness_fault.as_deref().map(|text| Obstacle::of_frozen(text).0)
    }

    /// Its record. That of an earlier release has only what the frozen fields tell.
    #[doc(hidden)]
    pub fn record(&self) -> RunRecord {
        let rest = self.marks(Topic::Record).next().and_then(|json| serde_json::from_str(json).ok());
        let mut record: RunRecord = rest.unwrap_or_default();
        let (mut signed, excused): (Vec<_>, Vec<_>) =
            record.findings.into_iter().partition(|finding| finding.excuse.is_none());
        let finding = |violation: &ViolationReport| {
            let place = signed.iter().position(|it| it.signature.checker == violation.judge);
            let bare = || Finding { signature: unsigned(violation), ..Finding::default() };
            Finding { violation: violation.clone(), ..place.map_or_else(bare, |it| signed.remove(it)) }
        };
        record.findings = self.violations.iter().map(finding).chain(excused).collect();
        record.cut_short = self.marks(Topic::CutShort).next().map(str::to_owned);
        let unexplained = (self.verdict == SeedVerdict::HarnessFault).then_some("no reason given");
        let obstacle = self.harness_fault.as_deref().or(unexplained).map(Obstacle::of_frozen);
        record.no_result = obstacle.map(|(kind, reason)| NoResult { kind, reason: reason.to_owned() });
        record
    }

    /// Replaces its record, and with that its verdict.
    #[doc(hidden)]
    pub fn set_record(&mut self, mut record: RunRecord) {
        self.verdict = record.verdict();
        self.harness_fault = record.no_result.take().map(|it| it.kind.frozen(&it.reason));
        self.violations.clear();
        self.reached.retain(|key, _| !Topic::OF_A_RECORD.iter().any(|topic| topic.value(key).is_some()));
        let mut marks = Vec::from_iter(record.omissions.iter().map(|it| Topic::Omission.key(it)));
        marks.extend(record.warnings.iter().map(|it| Topic::Warning.key(&it.signature.to_string())));
        for Finding { signature, violation, excuse, .. } in &mut record.findings {
            if let Some(Excuse::Known { entries } | Excuse::Accepted { entries }) = excuse {
                marks
                    .extend(entries.iter().map(|entry| Topic::Covered.key(&format!("{entry}\n{signature}"))));
            }
            match excuse {
                None => self.violations.push(std::mem::take(violation)),
                Some(Excuse::Known { entries }) => entries.iter().for_each(|entry| self.add_set_aside(entry)),
                Some(excuse) => {
                    marks.push(Topic::Excused.key(&format!("`{}`, because {excuse}", signature.checker)))
                }
            }
        }
        self.reached.extend(marks.into_iter().map(|mark| (mark, 1)));
        if let Some(first) = record.offers.first() {
            self.offer_entry(
                &Vec::from_iter(record.offers.iter().map(ToString::to_string)).join("\n\n"),
                first.is_wide,
            );
        }
        record.cut_short.take().iter().for_each(|why| self.set_cut_short(why));
        if record != RunRecord::default() {
            self.set_mark(Topic::Record, &serde_json::to_string(&record).unwrap_or_default());
        }
    }

    /// Changes its record.
    #[doc(hidden)]
    pub fn amend(&mut self, change: impl FnOnce(&mut RunRecord)) {
        let mut record = self.record();
        change(&mut record);
        self.set_record(record);
    }
}

impl SimulationReport {
    /// What belongs to none of its seeds.
    #[doc(hidden)]
    pub fn record(&self) -> CampaignRecord {
        let json = self.expected.marks(Topic::Record).next();
        json.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default()
    }

    /// Changes that.
    #[doc(hidden)]
    pub fn amend(&mut self, change: impl FnOnce(&mut CampaignRecord)) {
        let mut record = self.record();
        change(&mut record);
        self.expected.states.retain(|state| Topic::Record.value(state).is_none());
        if record != CampaignRecord::default() {
            self.expected.add_mark(Topic::Record, &serde_json::to_string(&record).unwrap_or_default());
        }
    }
}

impl Judged {
    /// Notes something suspicious about a run on real processes.
    #[doc(hidden)]
    pub fn add_warning(&mut self, warning: &Warning) {
        self.judges.push(Topic::Warning.key(&serde_json::to_string(warning).unwrap_or_default()));
    }

    pub(crate) fn warnings(&self) -> Vec<Warning> {
        let all = self.judges.iter().filter_map(|judge| Topic::Warning.value(judge));
        all.filter_map(|json| serde_json::from_str(json).ok()).collect()
    }

    /// Makes a violation of each warning.
    #[doc(hidden)]
    pub fn deny_warnings(&mut self) {
        for Warning { signature, text } in self.warnings() {
            let evidence = format!("a warning with --deny-warnings: {text}");
            self.violations.push(ViolationReport {
                judge: signature.checker,
                evidence,
                ..Default::default()
            });
        }
        self.judges.retain(|judge| Topic::Warning.value(judge).is_none());
    }
}
