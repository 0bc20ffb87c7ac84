//! What a trial of service has found. Its judge has the figures, and so has put them into words already.

use super::{Finding, Wording, unmasked};
use crate::judge::{Alarm, Flaw};
use crate::observation::Observation;
use crate::scene::Scene;
use reports::record::Damage;
use reports::story::{Line, Tone};

/// As that of other damage by which the system stops working.
const RANK: u8 = 66;
const CHECKER: &str = "recovery";

impl Wording<'_> {
    /// `None` for damage to a state.
    pub(super) fn of_service(
        &self,
        at: &str,
        Alarm { scene, flaw, .. }: &Alarm,
        seen: &Observation,
    ) -> Option<Finding> {
        let (checker, sentence, subject) = match flaw {
            Flaw::Degraded { checker, sentence, subject } => (*checker, sentence, subject),
            Flaw::Broken { headline, what, .. } => (CHECKER, headline, what),
            _ => return None,
        };
        let (at, sentence, error) = (at.to_owned(), unmasked(&(self.hide)(sentence)), Some(subject.clone()));
        let (fails, at_ns, story) = (flaw.fails(), seen.at_ns, Vec::new());
        let finding = Finding {
            checker,
            fails,
            at,
            harm: 8,
            noise: Vec::new(),
            at_ns,
            sentence,
            damage: None,
            request: None,
            error,
            story,
        };
        let Flaw::Broken { what, fix, .. } = flaw else { return Some(finding) };
        let name = self.name(scene.requests[0].step);
        let damage = Damage {
            headline: finding.sentence.clone(),
            step: name.to_owned(),
            what: what.clone(),
            rank: RANK,
            why: "The system stops working, and does not recover by itself.".to_owned(),
            requests: scene.requests.iter().map(|it| self.name(it.step).to_owned()).collect(),
            fix: (*fix).to_owned(),
            ..Damage::default()
        };
        Some(Finding {
            damage: Some(damage),
            story: self.story_of_service(scene, seen, &finding.sentence),
            ..finding
        })
    }

    /// Equal answers in a row have one line.
    fn story_of_service(&self, scene: &Scene, seen: &Observation, end: &str) -> Vec<Line> {
        let name = self.name(scene.requests[0].step);
        let line =
            |at_ns, who: &str, text, tone| Line { at_ns, who: who.to_owned(), text, tone, entry: None };
        let copies = seen.service.copies.chunk_by(|one, other| one.status == other.status).map(|alike| {
            let times = if alike.len() > 1 { format!(", {} times", alike.len()) } else { String::new() };
            line(alike[0].sent_ns, "requests", format!("{name} ⇒ {}{times}", alike[0].gist()), Tone::Plain)
        });
        let retried = scene.retries.iter().map(|it| &scene.requests[*it]).zip(&seen.retries);
        let racing = scene.requests.iter().zip(&seen.answers).chain(retried).filter(|_| scene.is_a_race());
        let racing = racing.map(|(request, it)| {
            line(it.sent_ns, "requests", format!("{} ⇒ {}", self.name(request.step), it.gist()), Tone::Plain)
        });
        let verb = if scene.is_a_race() { "is held at" } else { "gets no reply to" };
        let aimed = seen.caught.map(|it| &seen.events[it]).map(|it| {
            let shape = self.shape(it);
            line(it.at_ns, &self.setting.machines[it.actor], format!("{verb} {shape}"), Tone::Fault)
        });
        let later = seen.service.afterwards.iter().map(|(step, it)| {
            line(it.at_ns, "afterwards", format!("{} ⇒ {}", self.name(*step), it.gist()), Tone::Plain)
        });
        let end = line(seen.at_ns, "", format!("{CHECKER}: {end}"), Tone::Violation);
        let mut lines = Vec::from_iter(copies.chain(racing).chain(aimed).chain(later).chain([end]));
        lines.sort_by_key(|it| it.at_ns);
        lines
    }
}
