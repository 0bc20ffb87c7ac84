//! The steps of a visit that work for its first user and for no fresh one, in words.

use crate::flows::Reply;
use seedstorm_load::walk::{Step, fields};
use seedstorm_protocols::pattern::{is_random, replace_words};
use seedstorm_template::secrets::{MASK, find};

/// Such a step. It has no `Debug`: its words may hold secrets.
#[doc(hidden)]
pub struct Refused {
    /// As the visit has it.
    pub name: String,
    /// As far as its method tells.
    pub writes: bool,
    sentence: String,
}

/// Without its query, and without what may grant access.
fn shown(path: &str) -> String {
    replace_words(path.split('?').next().unwrap_or_default(), is_random)
}

fn outcome(reply: &Reply) -> String {
    let place = reply.location.as_deref().map(|path| format!(" to `{}`", shown(path))).unwrap_or_default();
    match &reply.failure {
        Some((_, words)) => {
            let hidden = find::replace(words, find::in_text(words), MASK);
            replace_words(hidden.trim_end_matches([':', ' ', '.']), is_random)
        }
        None => format!("{}{place}", reply.status.unwrap_or_default()),
    }
}

impl Refused {
    /// From the reply of the `first` visit, and that of a `fresh` user.
    pub(super) fn new(step: &Step, first: &Reply, fresh: &Reply) -> Self {
        let [path, body] = &fresh.sent;
        let names = Vec::from_iter(fields(body).into_iter().map(|field| field.name)).join("`, `");
        let with = if names.is_empty() { names } else { format!(" with the fields `{names}`") };
        let sentence = format!(
            "`{}` does not work for a fresh user. The first visit got {}, but `{} {}`{with} gets {}",
            step.name,
            outcome(first),
            step.method,
            shown(path),
            outcome(fresh)
        );
        Refused { name: step.name.clone(), writes: !step.is_safe(), sentence }
    }

    /// One for each, and then what to change.
    pub fn sentences(all: &[Refused]) -> Vec<String> {
        let names = serde_json::Value::from_iter(all.iter().map(|step| step.name.as_str()));
        let advice = format!(
            "Begin with the first of these steps, since the others may fail because of it. Let it `extract` its ids \
             from an earlier reply, or put `${{counter}}` into a value that has to be new. If it cannot be repeated, \
             add this to the workload: `leave_out = {names}`"
        );
        all.iter().map(|step| step.sentence.clone()).chain((!all.is_empty()).then_some(advice)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm_load::connection::Failure;

    #[test]
    fn a_key_in_a_refusal_is_not_shown() {
        let words = r#"status 409: {"api_key": "velvet-otter", "ref": "Zq81hTT0pLx93kQwErt55Yb"}"#;
        let shown =
            outcome(&Reply { failure: Some((Failure::Status(409), words.into())), ..Reply::default() });
        assert!(shown.contains("409") && !shown.contains("otter") && !shown.contains("Zq81"), "{shown}");
    }
}
