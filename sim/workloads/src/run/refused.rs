//! The steps of a visit that work for its first user and for no fresh one, in words.

use crate::flows::Reply;
use seedstorm_load::walk::{Step, fields};
use seedstorm_protocols::pattern::{is_random, replace_words};
use seedstorm_template::secrets::{MASK, Secrets, find};

/// Such a step. It has no `Debug`: its words may hold secrets.
#[doc(hidden)]
pub struct Refused {
    /// As the visit has it.
    pub name: String,
    /// As far as its method tells.
    pub writes: bool,
    /// Its method, its path as it was typed, and the names of its fields.
    request: String,
    /// What the first visit got, and what a fresh user gets.
    outcomes: [String; 2],
}

fn outcome(reply: &Reply) -> String {
    // What follows the path may grant access.
    let path = reply.location.as_deref().and_then(|place| place.split(['?', '#', ';']).next());
    let place = path.map(|path| format!(" to `{path}`")).unwrap_or_default();
    match &reply.failure {
        Some((_, words)) => words.trim_end_matches([':', ' ', '.']).to_owned(),
        None => format!("{}{place}", reply.status.unwrap_or_default()),
    }
}

/// Without what looks like a key. A known secret has to be hidden before, since this may leave a part of it.
fn without_keys(words: &str) -> String {
    replace_words(&find::replace(words, find::in_text(words), MASK), is_random)
}

impl Refused {
    /// From the reply of the `first` visit, and that of a `fresh` user.
    pub(super) fn new(step: &Step, first: &Reply, fresh: &Reply) -> Self {
        let names = Vec::from_iter(fields(&fresh.sent[1]).into_iter().map(|field| field.name)).join("`, `");
        let with = if names.is_empty() { names } else { format!(" with the fields `{names}`") };
        Refused {
            name: step.name.clone(),
            writes: !step.is_safe(),
            request: format!("`{} {}`{with}", step.method, step.path.split('?').next().unwrap_or_default()),
            outcomes: [first, fresh].map(outcome),
        }
    }

    fn sentence(&self, secrets: &Secrets) -> String {
        let [first, fresh] = &self.outcomes;
        let [first, request, fresh] =
            [first, &self.request, fresh].map(|words| without_keys(&secrets.hide(words)));
        let name = secrets.hide(&self.name);
        format!(
            "`{name}` does not work for a fresh user. The first visit got {first}, but {request} gets {fresh}"
        )
    }

    /// One for each, and then what to change.
    pub fn sentences(all: &[Refused], secrets: &Secrets) -> Vec<String> {
        let names = serde_json::Value::from_iter(all.iter().map(|step| secrets.hide(&step.name)));
        let advice = format!(
            "Begin with the first of these steps, since the others may fail because of it. Let it `extract` its ids \
             from an earlier reply, or put `${{counter}}` into a value that has to be new. If it cannot be repeated, \
             add this to the workload: `leave_out = {names}`"
        );
        all.iter().map(|step| step.sentence(secrets)).chain((!all.is_empty()).then_some(advice)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm_load::connection::Failure;

    #[test]
    fn a_key_in_a_refusal_is_not_shown() {
        let words = r#"status 409: {"api_key": "velvet-otter", "ref": "Zq81hTT0pLx93kQwErt55Yb"}"#;
        let reply = Reply { failure: Some((Failure::Status(409), words.into())), ..Reply::default() };
        let shown = without_keys(&outcome(&reply));
        assert!(shown.contains("409") && !shown.contains("otter") && !shown.contains("Zq81"), "{shown}");
    }

    #[test]
    fn a_redirect_is_shown_up_to_the_end_of_its_path() {
        for rest in ["?code=yak", "#access_token=yak", ";jsessionid=yak"] {
            let reply =
                Reply { status: Some(303), location: Some(format!("/home{rest}")), ..Reply::default() };
            assert_eq!(outcome(&reply), "303 to `/home`");
        }
    }
}
