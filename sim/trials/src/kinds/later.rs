//! An hour, a day and a month pass before a request, with the programs running.
//!
//! What was meant to expire stays expired after a restart. So what a restart repairs has gone stale in a program.

use super::{Kind, OF_SERVICE, PlannedScene, once};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::observation::Answer;
use crate::scene::{Scene, Strain, Variation};
use crate::spec::TrialSpec;
use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

/// Each is a little longer than a lifetime of its name.
const WAITS_S: [(u64, &str); 3] = [(3660, "an hour"), (25 * 3600, "a day"), (32 * 86_400, "a month")];
const FAILS_LATER: &str = "fails-later";
const FIX: &str =
    "renew what a program keeps before it expires, or when it is refused: tokens, connections and dates.";

pub(super) const KIND: Kind = Kind {
    title: "later",
    lack: "the step only logs in, or a program ends when the clocks leap",
    technique: "lifetimes",
    turns: |step| once(!step.is_login, 1),
    scenes,
    judge,
    ..OF_SERVICE
};

/// A request that works again and again is also sent before the waits, since a program may fetch a token at its first use.
fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let mut all = Vec::new();
    for PlannedScene { at, scene, is_likely } in judge.strains(&Strain::Later { waits_s: Vec::new() })? {
        let request = &scene.requests[0];
        let can_be_repeated = request.step != judge.setting.step
            || judge.reference(&[judge.setting.own(), request.clone()], judge.memory.depth)?.answers[1]
                .is_success;
        let aimed = |words: &str, waits_s| PlannedScene {
            at: format!("{at}: after {words}"),
            scene: scene.under(Strain::Later { waits_s }),
            is_likely,
        };
        match can_be_repeated {
            true => all.push(aimed("each wait", [0].into_iter().chain(WAITS_S.map(|it| it.0)).collect())),
            false => all.extend(WAITS_S.map(|(wait, words)| aimed(words, vec![wait]))),
        }
    }
    all.retain(|_| !judge.rehearsal().schedules.is_unknown);
    Ok(all)
}

fn waits_s(scene: &Scene) -> &[u64] {
    if let Some(Strain::Later { waits_s }) = scene.strain() { waits_s } else { &[] }
}

/// The columns of a reply that show the day on which the trial has begun.
fn showing_the_first_day<'c>(judge: &Judge<'_>, answer: &'c Answer) -> BTreeSet<&'c String> {
    let day = humantime::format_rfc3339(UNIX_EPOCH + Duration::from_millis(judge.setting.now_ms)).to_string();
    answer.cells.iter().filter(|it| it.1.contains(&day[..10])).map(|it| &it.0).collect()
}

/// Rows of that day are as usual. Only a value that a restart changes was kept in a program.
fn stale_date(judge: &Judge<'_>, scene: &Scene) -> Asked<Option<Alarm>> {
    let last = |scene: &Scene| Ok(&judge.see(scene)?.get().service.copies[waits_s(scene).len() - 1]);
    let old = showing_the_first_day(judge, last(scene)?);
    if old.is_empty() || !last(scene)?.is_success || waits_s(scene).last() != Some(&WAITS_S[2].0) {
        return Ok(None);
    }
    let (new, name) = (last(&scene.varied(Variation::Restart))?, judge.name_of(scene));
    let column =
        old.iter().find(|it| new.columns().contains(*it) && !showing_the_first_day(judge, new).contains(*it));
    let sentence = column
        .map(|it| format!("after a month, `{name}` still shows the first day in `{it}`, until a restart"));
    Ok(sentence.map(|it| Alarm::degraded(scene, FAILS_LATER, name, it)))
}

/// How a request fares after a wait.
#[derive(PartialEq)]
enum Fate {
    Works,
    /// It is refused for something other than its login.
    HasExpired,
    /// Its first try gets this.
    Stumbles(String),
    /// This step, which may be its login, gets this. It is true for a server error, and false for a user who is turned away.
    Fails(usize, String, bool),
}

/// After the wait at this place.
fn fate(judge: &Judge<'_>, scene: &Scene, place: usize) -> Asked<Fate> {
    let (seen, rehearsal, step) =
        (&judge.see(scene)?.get().service, judge.rehearsal(), scene.requests[0].step);
    let (first, last) = (&seen.first_tries[place], &seen.copies[place]);
    let is_turned_away = rehearsal.is_turned_away(step, last);
    Ok(match seen.afterwards.first().filter(|_| place + 1 == waits_s(scene).len()) {
        _ if last.is_success && !is_turned_away => {
            if first.is_served() {
                Fate::Works
            } else {
                Fate::Stumbles(first.gist())
            }
        }
        Some((login, answer)) => Fate::Fails(*login, answer.gist(), true),
        None if !last.is_served() => Fate::Fails(step, last.gist(), true),
        None if is_turned_away && !rehearsal.login_before(judge.setting.step).is_empty() => {
            Fate::Fails(step, last.gist(), false)
        }
        None => Fate::HasExpired,
    })
}

/// A program may pass on the refusal of a token that it has never renewed. But a restart also wipes an expiry that was
/// meant, and kept in memory, so this only warns.
fn stale_refusal(judge: &Judge<'_>, scene: &Scene, words: &str) -> Asked<Option<Alarm>> {
    let (place, gently, name) =
        (waits_s(scene).len() - 1, scene.varied(Variation::Slow), judge.name_of(scene));
    if fate(judge, &scene.varied(Variation::Restart), place)? != Fate::Works
        || fate(judge, &gently, place)? != Fate::HasExpired
    {
        return Ok(None);
    }
    let gist = judge.see(&gently)?.service.copies[place].gist();
    Ok(Some(Alarm::degraded(
        &gently,
        FAILS_LATER,
        name,
        format!("after {words}, `{name}` gets {gist} until a restart"),
    )))
}

fn judge(judge: &mut Judge<'_>, whole: &Scene) -> Asked<Vec<Alarm>> {
    for (place, wait) in waits_s(whole).iter().enumerate() {
        let Some(rank) = WAITS_S.iter().position(|it| it.0 == *wait) else { continue };
        let (own, scene) = (
            fate(judge, whole, place)?,
            whole.under(Strain::Later { waits_s: waits_s(whole)[..=place].to_vec() }),
        );
        if own == Fate::Works || fate(judge, &whole.control(), place)? != Fate::Works {
            continue;
        } else if own == Fate::HasExpired {
            match stale_refusal(judge, &scene, WAITS_S[rank].1)? {
                Some(alarm) => return Ok(vec![alarm]),
                None => continue,
            }
        }
        let shorter = whole.under(Strain::Later { waits_s: vec![WAITS_S[rank.saturating_sub(1)].0] });
        if place == 0 && rank > 0 && !matches!(fate(judge, &shorter, 0)?, Fate::Works | Fate::HasExpired) {
            return Ok(Vec::new());
        }
        // One leap lets things expire that a timer would have renewed.
        let (words, gently, name) =
            (WAITS_S[rank].1, scene.varied(Variation::Slow), |step| judge.rehearsal().name(step));
        let warn = |step, sentence| {
            Ok(vec![Alarm::degraded(&gently, FAILS_LATER, name(step), format!("after {words}, {sentence}"))])
        };
        return match fate(judge, &gently, place)? {
            Fate::Works | Fate::HasExpired => {
                let longer = (rank + 1 < WAITS_S.len()).then(|| {
                    format!(
                        "no more than {words} passed before `{}`, since a leap of that length breaks it",
                        judge.name_of(whole)
                    )
                });
                judge.memory.omissions.extend(longer);
                Ok(Vec::new())
            }
            Fate::Stumbles(gist) => {
                warn(whole.requests[0].step, format!("the first `{}` gets {gist}", judge.name_of(whole)))
            }
            Fate::Fails(step, gist, _)
                if fate(judge, &scene.varied(Variation::Restart), place)? == Fate::Works =>
            {
                let headline = format!(
                    "After {words}, `{}` gets {gist} until the application is restarted.",
                    name(step)
                );
                Ok(vec![Alarm::new(
                    &gently,
                    Flaw::Broken { what: format!("service after {words}"), headline, fix: FIX },
                )])
            }
            Fate::Fails(step, gist, true) => {
                warn(step, format!("`{}` gets {gist}, also after a restart", name(step)))
            }
            Fate::Fails(.., false) => Ok(Vec::new()),
        };
    }
    stale_date(judge, whole).map(Vec::from_iter)
}
