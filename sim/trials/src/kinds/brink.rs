//! A step races with itself when it can succeed only once more. It is repeated, or an amount in it is raised, until it is
//! refused.

use super::{Kind, USUAL, once, race};
use crate::judge::{Asked, Judge};
use crate::rehearsal::Touch;
use crate::scene::{Order, Request};
use crate::setting::Prelude;
use crate::state::{Location, Table, another};
use seedstorm_load::walk::fields;
use seedstorm_template::secrets::is_secret;
use std::collections::BTreeSet;

const MOST_REPETITIONS: usize = 20;
/// So many numbers of a body are raised, by this factor at most.
const MOST_NUMBERS: usize = 2;
const HIGHEST_FACTOR: u64 = 1 << 16;

pub(super) const KIND: Kind = Kind {
    title: "race at a limit",
    lack: "the step has no limit that a repetition reaches",
    turns: |step| once(step.may_run_out && !step.is_silent && !step.is_login, 2),
    is_likely: |_, _| false,
    prelude: Some(prelude),
    scenes: race::after_a_prelude,
    judge: race::judge,
    ..USUAL
};

/// A step, and what makes each repetition a request of its own.
struct Series {
    own: Request,
    fresh: Option<Request>,
}

impl Series {
    /// The value of a fresh request differs in one letter. This counts in that and in the next.
    fn nth(&self, number: usize) -> Request {
        let count = |text: &str, times| (0..times).fold(text.to_owned(), |it, _| another(&it));
        let renew = |(old, new): &(String, String)| {
            let place = old.bytes().zip(new.bytes()).take_while(|(one, other)| one == other).count();
            let (head, rest) = new.split_at_checked(place + 1).unwrap_or((new, ""));
            let (same, first) = head.split_at_checked(place).unwrap_or((head, ""));
            let has_more = rest.contains(|it: char| it.is_ascii_alphanumeric());
            let [low, high] = if has_more { [(number - 1) % 5, (number - 1) / 5] } else { [number - 1, 0] };
            (old.clone(), [same, &count(first, low), &count(rest, high)].concat())
        };
        let fresh = self.fresh.iter().filter(|_| number > 0).flat_map(|it| &it.replacements);
        Request { replacements: fresh.map(renew).collect(), ..self.own.clone() }
    }

    fn first(&self, count: usize) -> Order {
        (0..count).map(|it| self.nth(it)).collect()
    }

    /// How many succeed before one is refused. It is `count` if none is, and `None` if one fails in another way.
    fn successes(&self, judge: &Judge<'_>, count: usize) -> Asked<Option<usize>> {
        let depth = judge.memory.depth;
        let (usual, seen) =
            (judge.reference(&[self.own.step.into()], depth)?, judge.reference(&self.first(count), depth)?);
        Ok(match seen.answers.iter().position(|it| !it.is_like(&usual.answers[0])) {
            Some(place) => seen.answers[place].is_a_refusal_after(&usual.answers[0]).then_some(place),
            None => Some(count),
        })
    }

    /// All but the last of so many come first, and then the last races with one more.
    fn before_the_last(&self, successes: usize, raised: &str) -> Prelude {
        let times = if successes > 2 { format!("{} times", successes - 1) } else { "once".to_owned() };
        let earlier = (successes > 1).then(|| format!("it had succeeded {times} before"));
        let clauses =
            Vec::from_iter(Some(raised.to_owned()).filter(|it| !it.is_empty()).into_iter().chain(earlier));
        Prelude {
            requests: self.first(successes - 1),
            pair: Some([self.nth(successes - 1), self.nth(successes)]),
            words: format!("The step could succeed only once more: {}.", clauses.join(", and ")),
            ..Prelude::default()
        }
    }

    fn repeated(&self, judge: &Judge<'_>, raised: &str) -> Asked<Option<Prelude>> {
        let successes =
            self.successes(judge, MOST_REPETITIONS + 1)?.filter(|it| (2..=MOST_REPETITIONS).contains(it));
        Ok(successes.map(|it| self.before_the_last(it, raised)))
    }
}

fn prelude(judge: &mut Judge<'_>) -> Asked<Option<Prelude>> {
    let (rehearsal, own) = (judge.rehearsal(), judge.setting.own());
    // The lists inside a row have places of their own, and the first request may be the only one to make the row.
    let tables = |first| {
        let table = |place: Location| match place.table {
            Table::Stored { name, .. } => name,
            _ => place.to_string(),
        };
        Ok(BTreeSet::from_iter(judge.locations_changed(first, &own)?.into_iter().map(table)))
    };
    let undone = &tables(None)? - &tables(Some(&own))?;
    let gets_rows = |table: &String| {
        let mut changes = rehearsal.data_changes(&rehearsal.profiles[own.step]);
        !rehearsal.is_all_stored(own.step)
            || changes.any(|(asset, touch)| *touch == Touch::Added && asset.name() == table)
    };
    // An edit that changes nothing the second time uses nothing up.
    let fresh = if undone.iter().any(gets_rows) { judge.fresh(&own)? } else { None };
    let series = Series { own, fresh };
    if !undone.is_empty() && series.fresh.is_none() || series.successes(judge, 2)? != Some(2) {
        return Ok(None);
    }
    match series.repeated(judge, "")? {
        None => with_a_higher_amount(judge, &series),
        found => Ok(found),
    }
}

/// By bisection: an amount with which one request succeeds and two do not, or else the highest that is accepted.
fn with_a_higher_amount(judge: &Judge<'_>, series: &Series) -> Asked<Option<Prelude>> {
    let usual = judge.reference(std::slice::from_ref(&series.own), judge.memory.depth)?.answers[0].clone();
    let (body, all) = (&usual.sent[1], fields(&usual.sent[1]));
    let numbers = all.iter().filter(|it| !usual.linked.contains(&it.value) && !is_secret(&it.name));
    let numbers =
        numbers.filter_map(|it| Some((it, u64::from(it.value.parse::<u32>().ok().filter(|it| *it > 0)?))));
    for (field, first) in numbers.take(MOST_NUMBERS) {
        let with = |amount| Series {
            own: Request { body: Some(field.with_number(body, amount)), ..series.own.clone() },
            fresh: series.fresh.clone(),
        };
        let words = |amount| format!("its {} was raised to {amount}", field.name);
        let (mut low, mut high, mut amount) = (first, first * HIGHEST_FACTOR, 2 * first);
        while amount > low {
            match with(amount).successes(judge, 2)? {
                Some(1) => return Ok(Some(with(amount).before_the_last(1, &words(amount)))),
                Some(2) => low = amount,
                _ => high = amount,
            }
            amount = if high >= 2 * low { (u128::from(low) * u128::from(high)).isqrt() as u64 } else { low };
        }
        let is_bounded = low > first && high < first * HIGHEST_FACTOR;
        if is_bounded && let Some(found) = with(low).repeated(judge, &words(low))? {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_repetitions_have_the_same_fresh_value() {
        let replacements = vec![("key: fe-1\r".to_owned(), "key: ae-1\r".to_owned())];
        let series = Series { own: 0.into(), fresh: Some(Request { replacements, ..0.into() }) };
        let all = BTreeSet::from_iter(
            series.first(MOST_REPETITIONS + 1).into_iter().flat_map(|it| it.replacements),
        );
        assert_eq!(all.len(), MOST_REPETITIONS);
        assert!(all.iter().all(|(old, new)| old != new && new.starts_with("key: ") && new.ends_with("-1\r")));
    }
}
