//! A value that the client has made up, such as an idempotency key, makes the server drop the same request twice. Two
//! clicks have two such values. They are found by changing one value at a time, until the second request takes effect.

use super::{Asked, Judge};
use crate::observation::Answer;
use crate::rehearsal::Replacements;
use crate::scene::{Depth, Request};
use crate::state::{Deadline, Source, another, precision_s};
use seedstorm_load::walk::{Field, fields};
use seedstorm_protocols::pattern::is_random;
use std::collections::{BTreeSet, VecDeque};

/// Each costs a run.
const MOST_TRIES: usize = 5;
/// Headers of HTTP itself, whose values no client makes up for a request.
const STANDARD: [&str; 13] = [
    "accept",
    "authorization",
    "cache-control",
    "content-",
    "dnt",
    "if-",
    "origin",
    "pragma",
    "priority",
    "referer",
    "sec-",
    "upgrade-",
    "user-agent",
];

/// Whether a value comes from an earlier reply. A word that follows an escape such as `%2F` begins with its digits.
fn is_linked(answer: &Answer, value: &str) -> bool {
    let is_escaped = answer.sent.iter().any(|text| text.contains(&format!("%{value}")));
    let word = value.get(2..).filter(|_| is_escaped).unwrap_or(value);
    answer.linked.iter().any(|linked| linked == value || linked.contains(word) && is_random(value))
}

/// Whether a word only separates the parts of a form.
fn is_a_boundary(answer: &Answer, word: &str) -> bool {
    let mut types = answer.headers.iter().filter(|(name, _)| name == "content-type");
    types.any(|(_, value)| value.contains("boundary=") && value.contains(word.trim_matches('-')))
}

/// The likeliest first: all values that look drawn, each of those, other headers, and the texts in the body and
/// the query. Unless
/// it `wants_all`, it has two: the values that look drawn, and the other headers.
fn candidates(answer: &Answer, wants_all: bool) -> Vec<Replacements> {
    let [path, body] = &answer.sent;
    let is_own = |value: &str| !is_linked(answer, value);
    let headers = Vec::from_iter(
        answer.headers.iter().filter(|it| !STANDARD.iter().any(|name| it.0.starts_with(name))),
    );
    let texts = headers.iter().map(|it| &it.1).chain([path, body]);
    let words =
        texts.flat_map(|it| it.split(|it: char| !it.is_ascii_alphanumeric() && it != '-' && it != '_'));
    let drawn =
        BTreeSet::from_iter(words.filter(|it| is_random(it) && is_own(it) && !is_a_boundary(answer, it)));
    let drawn = Vec::from_iter(drawn.into_iter().map(|it| (it.to_owned(), another(it))));
    let mut others =
        Vec::from_iter(headers.iter().map(|(name, value)| (format!("{name}: "), value.clone(), "\r")));
    others
        .retain(|(_, value, _)| !value.is_empty() && is_own(value) && drawn.iter().all(|it| it.0 != *value));
    let others = others.into_iter().map(|(before, value, after)| {
        (format!("{before}{value}{after}"), format!("{before}{}{after}", another(&value)))
    });
    if !wants_all {
        return [drawn, others.collect()].into_iter().filter(|values| !values.is_empty()).collect();
    }
    let is_typed =
        |it: &Field| it.is_a_text() && is_own(&it.value) && drawn.iter().all(|own| own.0 != it.value);
    // The parts of a form with files are no fields.
    let has_parts =
        body.lines().next().is_some_and(|line| line.starts_with("--") && is_a_boundary(answer, line));
    let of_the_query = path.split_once('?').into_iter().flat_map(|(_, query)| fields(query));
    let typed = fields(body).into_iter().filter(|_| !has_parts).chain(of_the_query).filter(is_typed);
    let typed = typed.map(|it| it.replacement(&another(&it.value)));
    let others = Vec::from_iter(others.chain(typed));
    let together = (drawn.len() > 1).then(|| drawn.clone());
    together.into_iter().chain(drawn.into_iter().chain(others).map(|it| vec![it])).take(MOST_TRIES).collect()
}

impl<'a> Judge<'a> {
    fn answer_after(&self, first: &Request, second: &Request) -> Asked<&'a Answer> {
        Ok(&self.reference(&[first.clone(), second.clone()], self.memory.depth)?.get().answers[1])
    }

    /// The request with values of its own. `None` if it needs none to take effect twice, or if none help.
    pub(crate) fn fresh(&self, request: &Request) -> Asked<Option<Request>> {
        if !request.replacements.is_empty() || request.body.is_some() {
            return Ok(None);
        }
        match self.fresh_to_change_more(request)? {
            None => self.fresh_to_extend_a_time(request),
            found => Ok(found),
        }
    }

    /// The request with values by which it moves a time in the future that a mere repetition leaves as it is. That time
    /// may be all of its effect, and is masked until it is known to be extended.
    pub(super) fn fresh_to_extend_a_time(&self, request: &Request) -> Asked<Option<Request>> {
        if self.setting.is_long() {
            return Ok(None);
        }
        let depth = self.memory.depth;
        let (masks, once) = (self.masks(depth)?, self.reference(std::slice::from_ref(request), depth)?);
        let mut times = masks.future_times_s(&once.state);
        times.retain(|(location, _), _| !self.setting.is_incidental(location));
        if times.is_empty() {
            return Ok(None);
        }
        let twice = self.reference(&[request.clone(), request.clone()], depth)?;
        times.retain(|deadline, time_s| masks.new_time_s(deadline, &twice.state) == Some(*time_s));
        let made_up = candidates(&once.answers[0], true).into_iter();
        let made_up = made_up.map(|replacements| Request { replacements, ..request.clone() });
        let has_a_form = !self.rehearsal().forms_of(request.step).is_empty();
        let from_another_form = has_a_form.then(|| Request { reloads: true, ..request.clone() });
        for fresh in made_up.chain(from_another_form).filter(|_| !times.is_empty()) {
            let both = self.reference(&[request.clone(), fresh.clone()], depth)?;
            let is_extended = |(deadline, once_s): (&Deadline, &f64)| {
                let slack_s = both.skew_s(&once) + precision_s(*once_s);
                masks.new_time_s(deadline, &both.state).is_some_and(|both_s| both_s > once_s + slack_s)
            };
            if both.answers[1].is_success && times.iter().any(is_extended) {
                return Ok(Some(fresh));
            }
        }
        Ok(None)
    }

    fn fresh_to_change_more(&self, request: &Request) -> Asked<Option<Request>> {
        let (first, again) =
            (self.locations_changed(None, request)?, self.locations_changed(Some(request), request)?);
        if again.is_superset(&first) {
            return Ok(None);
        }
        let alone = self.reference(std::slice::from_ref(request), self.memory.depth)?;
        let wants_all = self.memory.depth > Depth::Bare || self.may_have_a_key(request)?;
        let mut untried = VecDeque::from(candidates(&alone.answers[0], wants_all));
        while let Some(replacements) = untried.pop_front() {
            let fresh = Request { replacements, ..request.clone() };
            let answer = self.answer_after(request, &fresh)?;
            // The server checks one of these values, as it does a version, so they are tried one at a time.
            if !wants_all && fresh.replacements.len() > 1 {
                let duplicate = self.answer_after(request, request)?;
                if (answer.status, &answer.cells) != (duplicate.status, &duplicate.cells) {
                    untried.extend(fresh.replacements.iter().take(MOST_TRIES).map(|it| vec![it.clone()]));
                }
            }
            let (usual, other): (Vec<_>, Vec<_>) = self
                .effect_of(Some(request), &fresh)?
                .into_iter()
                .partition(|change| first.contains(&change.location));
            // No experiment has masked the noise of the reads yet.
            let is_the_same_action =
                other.iter().all(|change| change.source() == Source::Read && change.is_in_values());
            let changed = BTreeSet::from_iter(usual.into_iter().map(|change| change.location));
            if answer.is_success && is_the_same_action && changed.len() > (&again & &first).len() {
                return Ok(Some(fresh));
            }
        }
        Ok(None)
    }

    /// Whether a request adds a row, and still succeeds when it is sent again in vain. An edit adds none, and a duplicate is
    /// refused. The sweep tries the texts of no other request.
    fn may_have_a_key(&self, request: &Request) -> Asked<bool> {
        let answers = &self.reference(&[request.clone(), request.clone()], self.memory.depth)?.get().answers;
        Ok(answers[1].is_success
            && answers[1].location == answers[0].location
            && self.effect_of(None, request)?.iter().any(|change| change.wanted.is_none()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drawn_values_come_first_and_linked_ones_never() {
        let answer = Answer {
            sent: [
                "/carts/0f8fad5b0f8fad5b/pay".into(),
                r#"{"note": "lamp", "cart": "17", "x": "9c9e6679-7425-40de"}"#.into(),
            ],
            headers: [("content-type", "text/json"), ("x-click", "k-1")]
                .map(|(name, value)| (name.into(), value.into()))
                .into(),
            linked: vec!["0f8fad5b0f8fad5b".into(), "17".into()],
            ..Answer::default()
        };
        let fresh = Vec::from_iter(candidates(&answer, true).concat().into_iter().map(|it| it.1));
        assert_eq!(fresh, ["1c9e6679-7425-40de", "x-click: l-1\r", "\"mamp\""]);
    }
}
