//! An hour, a day and a month pass before a request, with the programs running.
//!
//! What was meant to expire stays expired after a restart. So what a restart repairs has gone stale in a program.

use super::{Aimed, Kind, OF_SERVICE, once};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::observation::Answer;
use crate::scene::{Fault, Scene, Variation};
use crate::spec::TrialSpec;
use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

/// Each is a little longer than a lifetime of its name.
const WAITS_S: [(u64, &str); 3] = [(3660, "an hour"), (25 * 3600, "a day"), (32 * 86_400, "a month")];
const FIX: &str = "renew what a program keeps before it expires, or when it is refused: tokens, connections and dates.";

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
fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<Aimed>> {
    let mut all = Vec::new();
    for Aimed { at, scene, is_likely } in judge.strains(spec, Fault::Time)? {
        let request = &scene.requests[0];
        let can_be_repeated = request.step != judge.setting.step
            || judge.reference(&[judge.setting.own(), request.clone()], judge.memory.depth)?.answers[1].is_success;
        let aimed = |words: &str, waits_s| {
            Aimed { at: format!("{at}: after {words}"), scene: Scene { waits_s, copies: 1, ..scene.clone() }, is_likely }
        };
        match can_be_repeated {
            true => all.push(aimed("each wait", [0].into_iter().chain(WAITS_S.map(|it| it.0)).collect())),
            false => all.extend(WAITS_S.map(|(wait, words)| aimed(words, vec![wait]))),
        }
    }
    all.retain(|_| !judge.rehearsal().schedules.is_unknown);
    Ok(all)
}

/// The columns of a reply that show the day on which the trial has begun.
fn showing_the_first_day<'c>(judge: &Judge<'_>, answer: &'c Answer) -> BTreeSet<&'c String> {
    let day = humantime::format_rfc3339(UNIX_EPOCH + Duration::from_millis(judge.setting.now_ms)).to_string();
    answer.cells.iter().filter(|it| it.1.contains(&day[..10])).map(|it| &it.0).collect()
}

fn judge(judge: &mut Judge<'_>, whole: &Scene) -> Asked<Vec<Alarm>> {
    let (seen, rehearsal, step) = (judge.see(whole)?, judge.rehearsal(), whole.requests[0].step);
    let works = |it: &Answer| it.is_success && !rehearsal.is_turned_away(step, it);
    let name = rehearsal.name(step);
    for (place, wait) in whole.waits_s.iter().enumerate() {
        let Some((_, words)) = WAITS_S.iter().find(|it| it.0 == *wait) else { continue };
        let scene = Scene { waits_s: whole.waits_s[..=place].to_vec(), ..whole.clone() };
        let (first, last) = (&seen.service.first_tries[place], &seen.service.copies[place]);
        let after = |variation| Ok(&judge.see(&scene.varied(variation))?.get().service);
        let warn = |sentence| Ok(vec![Alarm::degraded(whole, "fails-later", name, format!("after {words}, {sentence}"))]);
        if works(last) && first.is_served() {
            // Rows of that day are as usual. Only a value that a restart changes was kept in a program.
            let old = showing_the_first_day(judge, last);
            let is_last = place + 1 == whole.waits_s.len() && *wait == WAITS_S[2].0;
            let new = if is_last && !old.is_empty() { Some(&after(Variation::Restart)?.copies[place]) } else { None };
            let has_changed = |it: &&&String| new.is_some_and(|new| new.columns().contains(*it) && !showing_the_first_day(judge, new).contains(*it));
            match old.iter().find(has_changed) {
                Some(column) => return warn(format!("`{name}` still shows the first day in `{column}`, until a restart")),
                None => continue,
            }
        }
        let is_unknown = rehearsal.is_turned_away(step, last) && !rehearsal.login_before(judge.setting.step).is_empty();
        let has_expired = !works(last) && last.is_served() && !is_unknown;
        if has_expired || !works(&judge.see(&whole.spared())?.service.copies[place]) {
            continue;
        }
        // One leap lets things expire that a timer would have renewed.
        let gently = after(Variation::Slow)?;
        let (first, last) = (&gently.first_tries[place], &gently.copies[place]);
        return match (works(last), first.is_served()) {
            (true, true) => continue,
            (true, false) => warn(format!("the first `{name}` gets {}", first.gist())),
            _ if works(&after(Variation::Restart)?.copies[place]) => {
                let headline = format!("After {words}, `{name}` gets {} until the application is restarted.", last.gist());
                let flaw = Flaw::Broken { what: format!("service after {words}"), headline, fix: FIX };
                Ok(vec![Alarm::new(&scene.varied(Variation::Slow), flaw)])
            }
            _ if last.is_served() => continue,
            _ => warn(format!("`{name}` gets {}, also after a restart", last.gist())),
        };
    }
    Ok(Vec::new())
}
