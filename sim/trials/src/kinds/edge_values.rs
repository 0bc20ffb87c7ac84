//! Edge values in the fields of a step. Any answer will do, as long as the system goes on working.

use super::{Kind, PlannedScene, USUAL, once};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Request, Scene, Variation};
use crate::spec::TrialSpec;
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(super) const KIND: Kind = Kind {
    title: "edge values",
    lack: "the step has no body, or was not observed to write",
    technique: "edge_values",
    checker: "edge-values",
    is_likely: |_, _| false,
    turns: |step| once(step.has_body && step.can_be_interrupted(), 0),
    scenes,
    judge,
    ..USUAL
};

/// Each has the step with an edge value, and then as it is.
fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let own = Request::from(judge.setting.step);
    let mut all =
        variants(&judge.reference(std::slice::from_ref(&own), judge.memory.depth)?.answers[0].sent[1]);
    all.truncate(judge.most(spec, all.len()));
    let scene =
        |body| Scene::reference(&[Request { body: Some(body), ..own.clone() }, own.clone()], Depth::Shown);
    Ok(all
        .into_iter()
        .enumerate()
        .map(|(place, (at, body))| PlannedScene { at, scene: scene(body), is_likely: place == 0 })
        .collect())
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let (seen, usual, rehearsal) = (judge.see(scene)?, scene.requests[1].clone(), judge.rehearsal());
    let [odd, next] = [&seen.answers[0], &seen.answers[1]];
    let is_served = |it: &Answer| it.status.is_some_and(|status| status < 500) && !it.has_timed_out;
    let is_calm = seen.unserved.is_empty() && seen.crash_loop.is_none() && is_served(odd) && is_served(next);
    if is_calm && !odd.is_success {
        return Ok(Vec::new());
    }
    let twice = judge.reference(&[usual.clone(), usual], Depth::Shown)?;
    let late_work = |seen: &Observation| {
        let late = seen.events.iter().filter(|it| it.at_ns > seen.answers[1].at_ns);
        BTreeSet::from_iter(
            late.filter(|it| rehearsal.is_a_write(it) && rehearsal.is_foreground(it))
                .map(|it| it.shape().to_owned()),
        )
    };
    let is_like_the_second = odd.is_success && next.is_success && twice.answers[1].is_success;
    let undone = late_work(&twice).pop_first().filter(|_| is_like_the_second && late_work(&seen).is_empty());
    let broken = seen.unserved.iter().find(|(step, _)| twice.unserved.iter().all(|it| it.0 != *step));
    // A worker may only have been waiting to try the bad job again.
    let a_day_later = scene.at(Depth::Aged).varied(Variation::NoRestart);
    let flaw = match (judge.stuck(scene, &seen)?, undone, broken) {
        (Some(flaw), ..) => flaw,
        _ if next.has_timed_out && !twice.answers[1].has_timed_out => {
            Flaw::Stuck("the step is no longer answered".into())
        }
        (_, Some(shape), _) if !judge.see(&a_day_later)?.later_shapes.contains(&shape) => {
            Flaw::Stuck(format!("work in the background no longer gets done: `{shape}`"))
        }
        (.., Some((step, answer))) => {
            Flaw::ServerError(format!("`{}` then gets {}", rehearsal.name(*step), answer.words))
        }
        // A WebSocket has no status, so to close it is how a server refuses a message. 1011 is its 500.
        _ if odd.status.is_none()
            && odd.words.contains("closed the WebSocket")
            && !odd.words.contains("code 1011") =>
        {
            return Ok(Vec::new());
        }
        _ if odd.status.is_none_or(|status| status >= 500) => Flaw::ServerError(odd.words.clone()),
        _ => return Ok(Vec::new()),
    };
    Ok(vec![Alarm::new(scene, flaw)])
}

/// What a field of this type gets, the likeliest first. `None` leaves it out.
fn edges_of(value: &Value) -> Vec<Option<Value>> {
    let own = match value {
        Value::String(_) => vec![json!(""), json!("\u{0}é\u{1f600}")],
        Value::Number(_) => vec![json!(0), json!(-1), json!(i32::MAX)],
        Value::Array(_) => vec![json!([])],
        Value::Object(_) => vec![json!({})],
        Value::Bool(_) | Value::Null => Vec::new(),
    };
    let mut all = Vec::from_iter([Value::Null].into_iter().chain(own).filter(|edge| edge != value).map(Some));
    all.insert(all.len().min(2), None);
    all
}

/// The bodies that differ from JSON or a form in one field, each with words for that. Every field has its first turn
/// before any has a second.
fn variants(body: &str) -> Vec<(String, String)> {
    let Ok(whole) = serde_json::from_str::<Value>(body) else { return of_a_form(body) };
    let (mut all, mut ahead) = (Vec::new(), vec![(String::new(), &whole)]);
    while let Some((pointer, outer)) = ahead.pop().filter(|_| all.len() < 500) {
        ahead.extend(outer.get(0).map(|first| (format!("{pointer}/0"), first)));
        for (key, value) in outer.as_object().into_iter().flatten().take(100) {
            let own = format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1"));
            for (turn, edge) in edges_of(value).into_iter().enumerate() {
                let (mut changed, words) =
                    (whole.clone(), edge.as_ref().map_or("left out".to_owned(), |it| format!("= {it}")));
                let Some(fields) = changed.pointer_mut(&pointer).and_then(Value::as_object_mut) else {
                    continue;
                };
                fields.remove(key);
                fields.extend(edge.map(|edge| (key.clone(), edge)));
                all.push((turn, format!("{own} {words}"), changed.to_string()));
            }
            ahead.push((own, value));
        }
    }
    all.sort_by_key(|(turn, ..)| *turn);
    all.into_iter().map(|(_, words, body)| (words, body)).collect()
}

fn of_a_form(body: &str) -> Vec<(String, String)> {
    let fields = Vec::from_iter(body.split('&').filter(|_| !body.contains(char::is_whitespace)));
    let with = |(place, is_left_out): (usize, bool)| {
        let (name, _) = fields[place].split_once('=')?;
        let (empty, mut all) = (format!("{name}="), fields.clone());
        all.splice(place..=place, (!is_left_out).then_some(empty.as_str()));
        Some((format!("{name} {}", if is_left_out { "left out" } else { "empty" }), all.join("&")))
    };
    [false, true]
        .into_iter()
        .flat_map(|it| (0..fields.len().min(100)).map(move |place| (place, it)))
        .filter_map(with)
        .collect()
}
