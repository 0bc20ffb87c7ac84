//! A mock takes a call for a repetition if it gives the same receipt for it. The key is the value that, once it is changed,
//! gets another receipt.

use crate::lab::{Call, Lab};
use crate::rehearsal::Rehearsal;
use crate::state::another;
use seedstorm_load::walk::{Field, fields};
use seedstorm_protocols::pattern::has_digit;
use std::collections::{BTreeMap, BTreeSet};

/// Of one call.
const MOST_CANDIDATES: usize = 10;
const LONGEST_AMOUNT: usize = 7;

/// What precedes a value, and the request with another value there.
fn candidates(request: &str) -> Vec<(String, String)> {
    let Some((head, body)) = request.split_once("\r\n\r\n") else { return Vec::new() };
    let headers = head.lines().skip(1).filter_map(|line| line.split_once(": "));
    let is_own = |name: &str| !["content-length", "host"].contains(&&*name.to_ascii_lowercase());
    let in_the_head = headers.filter(|it| is_own(it.0) && has_digit(it.1)).map(|(name, value)| {
        (
            format!("\n{name}"),
            request.replacen(&format!("{name}: {value}"), &format!("{name}: {}", another(value)), 1),
        )
    });
    let is_json = body.starts_with(['{', '[']);
    // A mock may work out a fee from an amount.
    let may_be_a_key = |it: &Field| it.value.len() > LONGEST_AMOUNT || it.value.parse::<f64>().is_err();
    let in_the_body = fields(body).into_iter().filter(may_be_a_key).filter_map(|field| {
        let name = if is_json { format!("\"{}\"", field.name) } else { field.name.clone() };
        let (before, rest) = body.split_at(
            body.match_indices(&name)
                .map(|it| it.0)
                .find(|at| is_json || *at == 0 || body[..*at].ends_with('&'))?
                + name.len(),
        );
        Some((
            name,
            format!("{head}\r\n\r\n{before}{}", rest.replacen(&field.value, &another(&field.value), 1)),
        ))
    });
    let all = in_the_head.chain(in_the_body).filter(|it| it.1.len() == request.len());
    all.take(MOST_CANDIDATES).map(|(name, changed)| (name.to_lowercase(), changed)).collect()
}

/// The words with digits that a successful reply does not have from its request, such as the id of a charge.
async fn receipt(lab: &impl Lab, call: &Call, request: &str) -> Option<BTreeSet<String>> {
    let reply = lab.call(Call { bytes: request.into(), ..call.clone() }).await;
    let reply = String::from_utf8_lossy(&reply);
    let (head, body) = reply.split_once("\r\n\r\n")?;
    let words = |text: &str| {
        let all = text.split(|it: char| !it.is_alphanumeric() && it != '_' && it != '-');
        BTreeSet::from_iter(all.filter(|it| has_digit(it)).map(str::to_owned))
    };
    // An id that counts from 1 may be a word of the request by chance.
    let is_echoed = |word: &String| word.len() > 1 && words(request).contains(word);
    head.split(' ')
        .nth(1)?
        .starts_with('2')
        .then(|| words(body).into_iter().filter(|it| !is_echoed(it)).collect())
}

async fn key_of(lab: &impl Lab, call: &Call) -> Option<String> {
    let request = str::from_utf8(&call.bytes).ok().filter(|it| it.starts_with("POST "))?;
    let usual = receipt(lab, call, request).await.filter(|it| !it.is_empty())?;
    (receipt(lab, call, request).await? == usual).then_some(())?;
    for (name, changed) in candidates(request) {
        // A receipt that only echoes the new value has lost none of its words.
        if receipt(lab, call, &changed)
            .await
            .is_some_and(|it| usual.difference(&it).any(|it| !is_in(request, &name, it)))
        {
            // Or else the receipt has the time in it.
            return (receipt(lab, call, request).await? == usual).then_some(name);
        }
    }
    None
}

/// Whether a word is the value that follows a name.
fn is_in(request: &str, name: &str, word: &str) -> bool {
    let text = request.to_lowercase();
    text.split_once(name)
        .is_some_and(|(_, rest)| rest.trim_start_matches([':', '=', ' ', '"']).starts_with(word))
}

/// By external machine, the names of its keys.
pub(super) async fn find(lab: &impl Lab, all: &Rehearsal) -> BTreeMap<usize, Vec<String>> {
    if !all.events().any(|it| it.is_external && it.statement.commits) {
        return BTreeMap::new();
    }
    let ask = async {
        let mut names = BTreeMap::<_, Vec<_>>::new();
        for call in lab.calls_out() {
            names.entry(call.machines[1]).or_default().extend(key_of(lab, &call).await);
        }
        names
    };
    lab.fork(Box::pin(ask)).await.ok().flatten().unwrap_or_default()
}
