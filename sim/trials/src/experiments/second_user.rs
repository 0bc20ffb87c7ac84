//! A second user signs up as the first one has, with other values, or has an account that the file or the visit names.

use crate::lab::Lab;
use crate::observation::Answer;
use crate::player::user::ask;
use crate::rehearsal::{Effect, PAUSE, Rehearsal, Replacements, SecondUser, StepProfile};
use crate::scene::Request;
use crate::state::another;
use rt::time::sleep;
use seedstorm_load::walk::Walk;
use seedstorm_load::walk::{Field, fields};
use seedstorm_template::secrets::is_secret;
use serde_json::Value;
use std::collections::BTreeSet;

const MOST_LATER_SIGN_UPS: usize = 2;
const MOST_OTHER_ACCOUNTS: usize = 3;

/// `answers` has the answer to each step, and what the user had before it.
pub(super) async fn find(lab: &impl Lab, all: &Rehearsal, answers: &[(Answer, Walk)]) -> Option<SecondUser> {
    for mut user in candidates(all, answers, &lab.second_account())? {
        let sign_in = async {
            let mut walk = answers[*user.steps.first()?].1.clone();
            walk.drop_cookies();
            for step in user.steps.iter().copied() {
                let request = Request { replacements: user.identity.clone(), ..step.into() };
                let (answer, usual) = (ask(lab, &request, &mut walk).await, &answers[step].0);
                // A form that is refused may come back with a 200, or lead to another page.
                let is_as_usual =
                    answer.is_success && (answer.status, &answer.location) == (usual.status, &usual.location);
                (is_as_usual || all.profiles[step].is_safe).then_some(())?;
                sleep(if all.profiles[step].is_safe { PAUSE / 10 } else { PAUSE }).await;
            }
            Some(true)
        };
        if lab.fork(Box::pin(sign_in)).await.ok()?.flatten().is_some() {
            note_its_steps(&mut user, all, answers, &Vec::from_iter(lab.steps().iter().map(|it| it.user)));
            return Some(user);
        }
    }
    None
}

fn way_in(steps: Vec<usize>, identity: Replacements) -> SecondUser {
    SecondUser { steps, identity, ..SecondUser::default() }
}

/// The texts that the user has typed into a step, apart from passwords.
fn typed(answer: &Answer) -> Vec<Field> {
    let is_typed = |it: &Field| {
        it.is_a_text()
            && it.value.contains(char::is_alphabetic)
            && !is_secret(&it.name)
            && !answer.linked.iter().any(|own| it.has(own))
    };
    fields(&answer.sent[1]).into_iter().filter(is_typed).collect()
}

fn changed<'f>(fields: impl IntoIterator<Item = &'f Field>) -> Replacements {
    let all = fields.into_iter().map(|it| it.replacement(&another(&it.value)));
    BTreeSet::from_iter(all).into_iter().collect()
}

/// The ways in, the likeliest first.
fn candidates(
    all: &Rehearsal,
    answers: &[(Answer, Walk)],
    account: &[(String, String)],
) -> Option<Vec<SecondUser>> {
    let (known, profiles) = (all.credentials.as_ref()?, &all.profiles);
    // A sign-up that logs in cannot be sent again as it is, so it is no login.
    let gives_a_credential = |it: &usize| {
        let profile = &profiles[*it];
        !profile.is_safe
            && (profile.sets_a_cookie
                || profile.gives.iter().any(|name| profiles[known.probe].needs.contains(name)))
    };
    let last = known.login.last().copied().or_else(|| (0..known.probe).find(gives_a_credential))?;
    let from = |first: usize| {
        let own = (first..=last)
            .filter(|it| profiles[*it].effect != Effect::Failed)
            .chain(known.login.iter().copied());
        Vec::from_iter(BTreeSet::from_iter(own.chain(all.forms_of(first))))
    };
    let mut found = Vec::new();
    let named = from(last).into_iter().flat_map(|it| fields(&answers[it].0.sent[1])).filter_map(|field| {
        account
            .iter()
            .find(|(own, _)| field.has(own))
            .map(|(_, other)| field.replacement(&field.spelled(other)))
    });
    let identity = Vec::from_iter(named);
    found.extend((!identity.is_empty()).then(|| way_in(from(last), identity)));
    found.extend(other_accounts(all, answers, last).into_iter().map(|identity| way_in(from(last), identity)));
    let own = typed(&answers[last].0);
    let shared = |step: usize| {
        Vec::from_iter(
            typed(&answers[step].0).into_iter().filter(|it| own.iter().any(|own| own.value == it.value)),
        )
    };
    match (0..last)
        .find(|it| profiles[*it].may_write() && !known.login.contains(it) && !shared(*it).is_empty())
    {
        Some(sign_up) => {
            let (shared, every) = (shared(sign_up), typed(&answers[sign_up].0));
            let in_the_login = || own.iter().filter(|it| shared.iter().any(|other| other.value == it.value));
            // Beside the name for the login, an address may have to be unique too.
            let mut identities = vec![
                changed(shared.iter().chain(in_the_login())),
                changed(every.iter().chain(in_the_login())),
            ];
            identities.dedup();
            found.extend(identities.into_iter().map(|identity| way_in(from(sign_up), identity)));
        }
        None => {
            let mut identities =
                Vec::from_iter(own.iter().take(2).map(|it| changed([it])).chain([changed(&own)]));
            identities.dedup();
            // Only a request that makes the account can be sent with any name, and then all fields may have to differ.
            identities.drain(..if known.login.is_empty() { 0 } else { identities.len() - 1 });
            found.extend(identities.into_iter().map(|identity| way_in(from(last), identity)));
        }
    }
    // The first user may have come in through a set-up that works only once, and somebody else may sign up later.
    let later = (last + 1..profiles.len())
        .filter(|it| gives_a_credential(it) && is_a_sign_up(all, *it, &answers[*it].0));
    found.extend(later.take(MOST_LATER_SIGN_UPS).map(|step| {
        way_in(all.forms_of(step).into_iter().chain([step]).collect(), changed(&typed(&answers[step].0)))
    }));
    found.retain(|it| !it.identity.is_empty());
    Some(found)
}

/// With those of every argument of a remote call, each by the place of its argument.
fn all_fields(body: &str) -> Vec<(usize, Field)> {
    let call = serde_json::from_str::<Value>(body).unwrap_or_default();
    let lists =
        call.as_object().into_iter().flat_map(|it| it.values()).chain([&call]).filter_map(Value::as_array);
    let further = lists.flat_map(|it| it.iter().skip(1)).map(Value::to_string);
    let texts = [body.to_owned()].into_iter().chain(further).enumerate();
    texts.flat_map(|(place, text)| fields(&text).into_iter().map(move |it| (place, it))).collect()
}

/// The steps that are answered as the `login` is, on its route.
fn steps_like(all: &Rehearsal, login: usize) -> impl Iterator<Item = usize> {
    let form =
        |it: &StepProfile| (it.method.clone(), it.path.split('?').next().map(str::to_owned), it.status);
    (0..all.profiles.len()).filter(move |it| form(&all.profiles[*it]) == form(&all.profiles[login]))
}

/// What other users of the visit have typed into the same form as the `login`, the likeliest first. One route may serve
/// many forms.
fn other_accounts(all: &Rehearsal, answers: &[(Answer, Walk)], login: usize) -> Vec<Replacements> {
    let usual = &answers[login].0;
    let is_typed = |it: &(usize, Field)| it.1.is_a_text() && !usual.linked.iter().any(|own| it.1.has(own));
    let own = Vec::from_iter(all_fields(&usual.sent[1]).into_iter().filter(is_typed));
    let mut found = Vec::from_iter(steps_like(all, login).filter_map(|step| {
        let (theirs, mut identity) = (all_fields(&answers[step].0.sent[1]), Vec::new());
        let (mut has_a_name, mut has_a_password, mut lacking) = (false, false, 0);
        for (place, field) in &own {
            match theirs.iter().find(|it| it.0 == *place && it.1.name == field.name) {
                None => lacking += 1,
                Some((_, other)) if other.value == field.value => {}
                // It is another call of JSON-RPC.
                Some(_) if field.name == "method" => return None,
                Some((_, other)) => {
                    *(if is_secret(&field.name) { &mut has_a_password } else { &mut has_a_name }) = true;
                    identity.push(field.replacement(&other.value));
                }
            }
        }
        has_a_name.then(|| {
            ((lacking, !has_a_password, all.profiles[step].path != all.profiles[login].path), identity)
        })
    }));
    found.sort();
    found.dedup_by(|one, other| one.1 == other.1);
    found.into_iter().take(MOST_OTHER_ACCOUNTS).map(|it| it.1).collect()
}

/// Notes where the visit itself acts as the `user`, who must not be its own rival. `senders` has each step's cookie jar.
fn note_its_steps(user: &mut SecondUser, all: &Rehearsal, answers: &[(Answer, Walk)], senders: &[usize]) {
    let Some(first) = user.steps.last().copied() else { return };
    let (logins, mut jars, mut values) =
        (BTreeSet::from_iter(steps_like(all, first)), BTreeSet::new(), BTreeSet::new());
    for (step, profile) in all.profiles.iter().enumerate().skip(first + 1) {
        let logs_in = |text: fn(&(String, String)) -> &str| {
            logins.contains(&step)
                && user.identity.iter().all(|it| answers[step].0.sent[1].contains(text(it)))
        };
        let (is_the_first, is_the_second) = (logs_in(|it| &it.0), logs_in(|it| &it.1));
        if profile.needs.iter().any(|it| values.contains(it)) {
            user.bound_steps.insert(step);
        } else if jars.contains(&senders[step]) {
            user.own_steps.insert(step);
        }
        if is_the_second {
            jars.insert(senders[step]);
            values.extend(profile.gives.iter().copied());
        } else if is_the_first {
            jars.remove(&senders[step]);
            values.retain(|it| !profile.gives.contains(it));
        }
    }
}

/// Whether a step writes, has a password, and carries no value that is not from its own form.
fn is_a_sign_up(all: &Rehearsal, step: usize, answer: &Answer) -> bool {
    let is_from_its_form = |name| all.forms_of(step).iter().any(|it| all.profiles[*it].gives.contains(name));
    all.profiles[step].may_write()
        && all.profiles[step].needs.iter().all(is_from_its_form)
        && fields(&answer.sent[1]).iter().any(|it| is_secret(&it.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: &str = "csrf=a1&name=ann&password=one";
    const BOB: &str = "csrf=b2&name=bob&password=two";

    /// Every request goes to one route.
    fn visit(bodies: &[&str]) -> (Rehearsal, Vec<(Answer, Walk)>) {
        let answer = |body: &&str| Answer {
            sent: [String::new(), (*body).into()],
            linked: vec!["a1".into()],
            ..Answer::default()
        };
        let profiles = (0..bodies.len())
            .map(|it| StepProfile { path: format!("/index?page={it}"), ..StepProfile::default() })
            .collect();
        (
            Rehearsal { profiles, ..Rehearsal::default() },
            bodies.iter().map(|it| (answer(it), Walk::default())).collect(),
        )
    }

    #[test]
    fn another_login_of_the_visit_is_the_second_user() {
        let likeliest = |bodies: &[&str]| {
            let (all, answers) = visit(bodies);
            let identity = other_accounts(&all, &answers, 0).into_iter().next().unwrap_or_default();
            Vec::from_iter(identity.into_iter().map(|it| it.1)).join("&")
        };
        assert_eq!(likeliest(&[ANN, "name=hello", BOB]), "name=bob&password=two");
        assert_eq!(likeliest(&[ANN, "csrf=b2&name=ann&password=changed"]), "");
        let calls = [
            r#"{"method":"login","params":["ann",{"password":"one"},"en"]}"#,
            r#"{"method":"book","params":["a seat",{"password":"none"},"en"]}"#,
            r#"{"method":"login","params":["bob",{"password":"two"},"en"]}"#,
        ];
        assert_eq!(likeliest(&calls), r#""bob"&"two""#);
    }

    #[test]
    fn a_user_is_no_rival_of_the_steps_that_the_visit_sends_as_that_user() {
        let (mut all, answers) =
            visit(&[ANN, "a", BOB, "own", "of another browser", "with a token", ANN, "b"]);
        (all.profiles[2].gives, all.profiles[5].needs) = (vec![7], vec![7]);
        let mut user = way_in(vec![0], other_accounts(&all, &answers, 0).remove(0));
        note_its_steps(&mut user, &all, &answers, &[0, 0, 0, 0, 1, 0, 0, 0]);
        assert_eq!((user.own_steps, user.bound_steps), ([3, 6].into(), [5].into()));
    }
}
