//! A request may be a batch of independent calls. Each call has to be atomic, and the batch does not.

use super::{Asked, Judge};
use crate::observation::Answer;
use crate::scene::{Depth, Order, Request, Scene};
use crate::state::Change;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Of so many calls, each subset is tried. Of more, only those without the last calls, or without one.
const MOST_FOR_SUBSETS: usize = 4;
const MOST_CALLS: usize = 100;
const MULTI_STATUS: u16 = 207;
/// Each costs a run.
const MOST_ORDERS: usize = 24;

/// The calls that a request may consist of.
struct Split {
    calls: Order,
    /// The request with an empty last call. `None` if its protocol says that the calls are independent.
    spoiled: Option<Request>,
}

fn split(request: &Request, answer: &Answer) -> Option<Split> {
    let ([path, body], with) =
        (&answer.sent, |body: &Value| Request { body: Some(body.to_string()), ..request.clone() });
    let whole: Value = serde_json::from_str(body).ok()?;
    if let Some(queries) = whole["query"].as_str().map(mutations).filter(|it| it.len() > 1) {
        let call = |query: String| {
            with(&Value::from_iter(whole.as_object().into_iter().flatten().map(|(key, value)| {
                (key.clone(), if key == "query" { query.clone().into() } else { value.clone() })
            })))
        };
        return Some(Split { calls: queries.into_iter().map(call).collect(), spoiled: None });
    }
    let count = answer.results.filter(|it| (2..=MOST_CALLS).contains(it))?;
    // The path lists the procedures, and the body has their inputs by number, as in tRPC.
    let list = path.split('?').next()?.rsplit('/').next()?;
    if list.split(',').count() == count && whole.get("0").is_some() {
        let call = |(number, name): (usize, &str)| Request {
            replacements: vec![(format!("/{list}"), format!("/{name}"))],
            ..with(&json!({ "0": whole[number.to_string()] }))
        };
        return Some(Split { calls: list.split(',').enumerate().map(call).collect(), spoiled: None });
    }
    let fits = |value: &Value| value.as_array().is_some_and(|it| it.len() == count);
    let field = whole.as_object().into_iter().flatten().find(|it| fits(it.1)).map(|it| it.0);
    let items = Some(field.map_or(&whole, |it| &whole[it])).filter(|it| fits(it))?.as_array()?;
    let of = |items: Vec<Value>| {
        let mut body = whole.clone();
        match field {
            Some(field) => body[field] = items.into(),
            None => body = items.into(),
        }
        with(&body)
    };
    let spoiled = Some(of(items[..count - 1].iter().cloned().chain([json!({})]).collect()));
    let spoiled = spoiled.filter(|_| answer.status != Some(MULTI_STATUS));
    Some(Split { calls: items.iter().map(|it| of(vec![it.clone()])).collect(), spoiled })
}

/// A mutation of GraphQL as one for each of its fields, which the specification has run one after the other.
fn mutations(query: &str) -> Vec<String> {
    let Some((head, rest)) = query.split_once('{').filter(|it| it.0.trim_start().starts_with("mutation"))
    else {
        return Vec::new();
    };
    let (mut fields, mut depth, mut start, mut is_in_a_string, mut before) =
        (Vec::new(), 0_usize, 0, false, ' ');
    let mut fragments = "";
    for (at, letter) in rest.char_indices() {
        match letter {
            '"' if before != '\\' => is_in_a_string = !is_in_a_string,
            _ if is_in_a_string => {}
            '{' | '(' => depth += 1,
            '}' if depth == 0 => {
                fragments = &rest[at + 1..];
                break;
            }
            '}' | ')' => {
                depth = depth.saturating_sub(1);
                // A field ends with its selections, or with its arguments if it has none.
                if depth == 0 && !rest[at + 1..].trim_start().starts_with(['{', '@']) {
                    fields.push(rest[start..=at].trim_matches([' ', ',', '\n']));
                    start = at + 1;
                }
            }
            _ => {}
        }
        before = letter;
    }
    // A server refuses a variable that is not used.
    let (name, variables) = head.split_once('(').unwrap_or((head, ""));
    let variables = Vec::from_iter(variables.trim_end().trim_end_matches(')').split('$').skip(1));
    let alone = |field: &&str| {
        let words = BTreeSet::from_iter(
            field
                .split('$')
                .skip(1)
                .filter_map(|it| it.split(|it: char| !it.is_alphanumeric() && it != '_').next()),
        );
        let used = String::from_iter(
            variables
                .iter()
                .filter(|it| words.contains(it.split(':').next().unwrap_or_default().trim()))
                .map(|it| format!("${it}")),
        );
        let used = if used.is_empty() { used } else { format!("({})", used.trim_end_matches([' ', ','])) };
        format!("{}{used} {{ {field} }}{fragments}", name.trim_end())
    };
    fields.iter().map(alone).collect()
}

/// The ways to run two orders at once, each in its own order. It stops when there are too many.
fn interleavings(one: &[Request], other: &[Request]) -> Vec<Order> {
    let (Some((first, rest)), Some((others_first, others_rest))) = (one.split_first(), other.split_first())
    else {
        return vec![[one, other].concat()];
    };
    let after = |head: &Request, tails: Vec<Order>| {
        Vec::from_iter(tails.into_iter().map(|tail| [vec![head.clone()], tail].concat()))
    };
    let mut all = after(first, interleavings(rest, other));
    if all.len() <= MOST_ORDERS {
        all.extend(after(others_first, interleavings(one, others_rest)));
    }
    all
}

impl Judge<'_> {
    /// The orders that are allowed because a request of the scene is a batch, and whether those are all.
    pub(super) fn orders_of_calls(&mut self, scene: &Scene, in_doubt: &[usize]) -> Asked<(Vec<Order>, bool)> {
        let (mut orders, mut has_a_batch, mut has_all) = (vec![Order::new()], false, true);
        for (place, request) in scene.requests.iter().enumerate() {
            let answer = &self.see(scene)?.answers[place].clone();
            let has_gone_on =
                in_doubt.contains(&place) && answer.is_success && answer.results.is_some_and(|it| it > 1);
            let calls = self
                .calls_of(request, has_gone_on)?
                .inspect(|_| has_a_batch = true)
                .unwrap_or_else(|| vec![request.clone()]);
            let subset = |bits: usize| {
                Vec::from_iter(
                    calls.iter().enumerate().filter(|it| bits >> it.0 & 1 == 1).map(|it| it.1.clone()),
                )
            };
            let done = match in_doubt.contains(&place) {
                true if calls.len() <= MOST_FOR_SUBSETS => {
                    Vec::from_iter((0..1 << calls.len()).rev().map(subset))
                }
                true => {
                    has_all = false;
                    let without = (0..calls.len()).map(|it| [&calls[..it], &calls[it + 1..]].concat());
                    (0..=calls.len())
                        .map(|count| calls[..count].to_vec())
                        .chain(without)
                        .take(MOST_ORDERS)
                        .collect()
                }
                false => vec![calls],
            };
            orders = Vec::from_iter(
                orders.iter().flat_map(|one| done.iter().flat_map(|other| interleavings(one, other))),
            );
        }
        let mut known = BTreeSet::new();
        orders.retain(|it| has_a_batch && known.insert(it.clone()));
        has_all &= orders.len() <= MOST_ORDERS;
        orders.truncate(MOST_ORDERS);
        Ok((orders, has_all))
    }

    /// The calls work one by one, and together they do what the request does. A list of like items is one operation,
    /// unless the application goes on when one of them is bad, or `has_gone_on` to answer each after an error.
    fn calls_of(&mut self, request: &Request, has_gone_on: bool) -> Asked<Option<Order>> {
        let (depth, whole) = (self.memory.depth, [vec![request.clone()]]);
        let Some(Split { calls, spoiled }) = split(request, &self.reference(&whole[0], depth)?.answers[0])
        else {
            return Ok(None);
        };
        let apart = self.reference(&calls, depth)?;
        let source = |it: &Change| it.source().is_shown() || depth <= Depth::Stored;
        if !apart.answers.iter().all(|it| it.status.is_some_and(|it| it < 400))
            || !self.damage(apart, (&whole, depth), &source)?.changes.is_empty()
        {
            return Ok(None);
        }
        let Some(spoiled) = spoiled.filter(|_| !has_gone_on) else { return Ok(Some(calls)) };
        let without_the_last = self.reference(&[spoiled], depth)?;
        let goes_on = without_the_last.answers[0].status.is_some_and(|it| it < 400)
            && self
                .damage(without_the_last, (&[calls[..calls.len() - 1].to_vec()], depth), &source)?
                .changes
                .is_empty();
        let are_unlike = goes_on
            || self.locations_changed(None, &calls[0])?
                != self.locations_changed(None, &calls[calls.len() - 1])?;
        Ok(are_unlike.then_some(calls))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_mutation_is_split_at_its_fields_and_each_keeps_its_variables() {
        let query =
            r#"mutation Both($a: ID!, $ab: Int) { x: add(id: $a, text: "})") { id }, pay(sum: $ab) }"#;
        let expected = [
            r#"mutation Both($a: ID!) { x: add(id: $a, text: "})") { id } }"#,
            "mutation Both($ab: Int) { pay(sum: $ab) }",
        ];
        assert_eq!(mutations(query), expected);
        assert!(mutations("{ a(b: 1) c(d: 2) }").is_empty());
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(79), failure_persistence: None, ..Default::default() })]

        #[test]
        fn any_query_gives_only_mutations(query in "mutation[(){}$\":,é\\\\ a@]{0,40}") {
            prop_assert!(mutations(&query).iter().all(|it| it.starts_with("mutation")));
        }
    }
}
