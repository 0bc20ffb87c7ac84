//! Takes the secrets out of all services together, so that they still agree on them.

use super::compose::{Health, Source};
use super::forms::in_value;
use super::known::Store;
use super::part::Part;
use super::stand_ins::{StandIns, is_distinct};
use seedstorm_template::secrets::find;
use std::collections::BTreeSet;
use std::ops::Range;

const AUTHENTICATION: &str = "POSTGRES_HOST_AUTH_METHOD";

type Places = Vec<Range<usize>>;

pub(super) fn replace(parts: &mut [Part], stand_ins: &mut StandIns, notes: &mut Vec<String>) {
    let unshared = unshared(parts);
    let built_in = BTreeSet::from_iter(unshared.iter().filter(|secret| !is_distinct(secret)).cloned());
    let of_others = parts.iter_mut().filter(|it| it.store().is_none()).flat_map(texts);
    let (told, mut names) = (String::from_iter(of_others.map(|it| it.0.clone())), BTreeSet::new());
    for part in parts.iter_mut() {
        let is_name =
            |key: &str| ["_USER", "_USERNAME", "_DB", "_DATABASE"].iter().any(|end| key.ends_with(end));
        names.extend(part.service.env.iter().filter(|(key, _)| is_name(key)).map(|(_, value)| value.clone()));
        names.insert(part.service.name.clone());
        let (name, mut keeps) = (part.name.clone(), false);
        let password = part.service.env.get("POSTGRES_PASSWORD").filter(|_| {
            part.store() == Some(Store::Postgres) && !part.service.env.contains_key(AUTHENTICATION)
        });
        if password.is_some_and(|it| unshared.contains(it) && !built_in.contains(it) && !told.contains(it)) {
            part.service.env.insert(AUTHENTICATION.into(), "trust".into());
            notes.push(format!(
                "{name} takes any password: no other service is told its own, so one may have it built in"
            ));
        }
        for (text, mut places) in texts(part) {
            keeps |= places.iter().any(|place| built_in.contains(&text[place.clone()]));
            places.retain(|place| !built_in.contains(&text[place.clone()]));
            *text = stand_ins.at(text, places);
        }
        notes.extend(keeps.then(|| {
            format!("the short password of {name} is kept: no other service is told it, so one may have it built in")
        }));
    }
    stand_ins.forget(names.iter());
    for (text, _) in parts.iter_mut().flat_map(texts) {
        *text = stand_ins.at(text, stand_ins.repeated_in(text));
    }
    if !stand_ins.is_empty() {
        let note = "secrets have stand-ins, the same wherever they stand. If an image has one built in, write \
                    ${env:NAME} in its place. While you record a visit, the system has the real ones";
        notes.push(note.to_owned());
    }
}

/// The secrets that the file gives to a database, and to no application.
fn unshared(parts: &mut [Part]) -> BTreeSet<String> {
    let has_clients = parts.iter().any(Part::is_application);
    let (mut of_stores, mut of_others) = (BTreeSet::new(), BTreeSet::new());
    for part in parts.iter_mut().filter(|_| has_clients) {
        let found = if part.store().is_some() { &mut of_stores } else { &mut of_others };
        for (text, places) in texts(part) {
            found.extend(places.into_iter().map(|place| text[place].to_owned()));
        }
    }
    of_stores.difference(&of_others).cloned().collect()
}

/// Each text that a service hands to its programs, with the places of the secrets in it.
fn texts(part: &mut Part) -> Vec<(&mut String, Places)> {
    let (service, mut all) = (&mut part.service, Vec::new());
    for (name, value) in &mut service.env {
        let places = in_value(name, value);
        all.push((value, places));
    }
    let line = Vec::from_iter(service.entrypoint.iter_mut().chain(&mut service.command).flatten());
    let check = if let Health::Command(words) = &mut service.health {
        words.iter_mut().collect()
    } else {
        Vec::new()
    };
    for words in [line, check] {
        let places = find::in_command(&Vec::from_iter(words.iter().map(|word| (**word).clone())));
        all.extend(words.into_iter().zip(places));
    }
    for mount in &mut service.mounts {
        if let Source::Content(text) = &mut mount.source {
            let places = in_value(mount.target.rsplit('/').next().unwrap_or_default(), text);
            all.push((text, places));
        }
    }
    all
}
