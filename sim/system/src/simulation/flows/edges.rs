//! Edge values in the fields of a step. Any answer will do, as long as the system goes on working.

use super::judge::{Alarm, Flaw, Judge};
use super::references::{Damage, Stop, reference};
use super::scene::{Depth, Scene, Sight, Variation};
use serde_json::{Value, json};
use std::collections::BTreeSet;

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
pub(super) fn variants(body: &str) -> Vec<(String, String)> {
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

impl Judge<'_> {
    /// The scene has the step with an edge value, and then as it is.
    pub(super) async fn judge_an_edge(&mut self, scene: &Scene) -> Result<Option<Alarm>, Stop> {
        let scene = Scene { depth: Depth::Shown, ..scene.clone() };
        let (sight, usual) = (self.references.see(&scene).await?, scene.requests[1].clone());
        let twice = self.references.see(&reference(&[usual.clone(), usual], Depth::Shown)).await?;
        let (setting, [odd, next]) = (self.references.setting, [&sight.answers[0], &sight.answers[1]]);
        let late_work = |sight: &Sight| {
            let late = sight.log.iter().filter(|it| {
                it.at_ns > sight.answers[1].at_ns && (!it.writes.is_empty() || it.sqlite_file().is_some())
            });
            BTreeSet::from_iter(
                late.map(|it| it.shape.clone()).filter(|it| !setting.rehearsal.background.contains(it)),
            )
        };
        let is_like_the_second = odd.is_success && next.is_success && twice.answers[1].is_success;
        let undone =
            late_work(&twice).pop_first().filter(|_| is_like_the_second && late_work(&sight).is_empty());
        let broken = sight.unserved.iter().find(|(step, _)| twice.unserved.iter().all(|it| it.0 != *step));
        let flaw = match (self.stuck(&scene, &sight).await?, undone, broken) {
            (Some(flaw), ..) => flaw,
            _ if next.has_timed_out && !twice.answers[1].has_timed_out => {
                Flaw::Stuck("the step is no longer answered".into())
            }
            (_, Some(shape), _) if self.stays_undone(&scene, &shape).await? => {
                Flaw::Stuck(format!("work in the background no longer gets done: `{shape}`"))
            }
            (.., Some((step, answer))) => {
                Flaw::ServerError(format!("`{}` then gets {}", setting.user.name(*step), answer.words))
            }
            _ if odd.status.is_none_or(|status| status >= 500) => Flaw::ServerError(odd.words.clone()),
            _ => return Ok(None),
        };
        Ok(Some(Alarm { scene, flaw, damage: Damage::default() }))
    }

    /// A worker may only have been waiting to try the bad job again.
    async fn stays_undone(&mut self, scene: &Scene, shape: &str) -> Result<bool, Stop> {
        Ok(!self
            .references
            .see(&Scene { depth: Depth::Aged, variation: Variation::NoRestart, ..scene.clone() })
            .await?
            .shapes
            .contains(shape))
    }
}
