//! The damage in one sentence, with the user's own requests and values.

use super::files::Truncated;
use super::{Wording, clip, unmasked};
use crate::judge::{Alarm, Flaw};
use crate::observation::Observation;
use crate::scene::Fault;
use crate::state::{Change, MISDIRECTED, REPEATED, STATUS, Source};
use seedstorm_plan::TrialKind;
use seedstorm_protocols::pattern::is_random;
use seedstorm_protocols::trace::Peer;
use seedstorm_template::secrets::MASK;
use std::collections::BTreeSet;

const LONGEST_PATH: usize = 60;
/// Of an id or a token in a path.
const SHOWN_LETTERS: usize = 9;

/// What requests do: `make`, `2 rows in payments`, and `1` if that is what they should.
struct Effect {
    verb: &'static str,
    found: String,
    expected: Option<String>,
}

fn counted(count: usize, [one, many]: [&str; 2]) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// A long path keeps its last segment, which often says what the request does.
fn shortened(path: &str) -> String {
    let last = &path[path.trim_end_matches('/').rfind('/').unwrap_or(0)..];
    match last.chars().count() {
        letters if path.chars().count() > LONGEST_PATH && letters <= LONGEST_PATH / 2 => {
            clip(path, LONGEST_PATH - letters) + last
        }
        _ => clip(path, LONGEST_PATH),
    }
}

/// Whether it is in a store of keys and values.
fn is_a_key(change: &Change) -> bool {
    change.got.iter().chain(&change.wanted).all(|it| it.keys().eq(["key", "value"]))
}

impl Wording<'_> {
    /// `POST /orders/7/pay` in backticks, and its operation if other steps have the same route.
    pub(super) fn request(&self, step: usize, sent: &str) -> String {
        let profiles = &self.setting.rehearsal.profiles;
        let (profile, route) =
            (&profiles[step], |path: &str| path.split('?').next().unwrap_or_default().to_owned());
        let path = (self.hide)(&route(if sent.is_empty() { &profile.path } else { sent }));
        let piece =
            |it: &str| if it.len() >= 16 && is_random(it) { clip(it, SHOWN_LETTERS) } else { it.to_owned() };
        let path = shortened(&Vec::from_iter(path.split('/').map(piece)).join("/")).replace('`', "'");
        let is_shared = profiles
            .iter()
            .filter(|it| it.method == profile.method && route(&it.path) == route(&profile.path))
            .count()
            > 1;
        // Where one script serves all pages, the first parameter says which.
        let page = profile.path.split_once('?').and_then(|it| it.1.split('&').next()).filter(|it| {
            is_shared
                && !profile.name.contains('(')
                && it.chars().all(|it| it.is_ascii_alphabetic() || "=_-".contains(it))
        });
        let path = path
            + &page.map(|it| format!("?{}", clip(&(self.hide)(it), LONGEST_PATH / 2))).unwrap_or_default();
        // A recorded step is named by its route, and by its operation if the importer has found one.
        let operation = match profile.name.strip_prefix(&format!("{} /", profile.method)) {
            Some(rest) => {
                rest.split(" #").next().and_then(|it| it.split_once(' ')).map(|it| format!(" {}", it.1))
            }
            None => is_shared.then(|| format!(" ({})", profile.name)),
        };
        format!("`{} {path}`{}", profile.method, operation.unwrap_or_default())
    }

    pub(super) fn requests(&self, alarm: &Alarm, seen: &Observation) -> Vec<String> {
        alarm
            .scene
            .requests
            .iter()
            .zip(&seen.answers)
            .map(|(it, answer)| self.request(it.step, &answer.sent[0]))
            .collect()
    }

    /// What has happened, and whether that is a plural.
    fn occasion(&self, at: &str, alarm: &Alarm, seen: &Observation) -> (String, bool) {
        let (scene, all, machines) = (&alarm.scene, self.requests(alarm, seen), &self.setting.machines);
        let place = scene.requests.iter().position(|it| it.step == self.setting.step).unwrap_or(0);
        let (own, aimed) = (&all[place], seen.caught.map(|it| &seen.events[it]));
        let actor = aimed.map_or("a program".to_owned(), |it| format!("`{}`", machines[it.actor]));
        let server = match aimed.map(|it| &it.peer) {
            Some(Peer::Server(server, _)) => format!("`{}`", machines[*server]),
            _ => "a server".to_owned(),
        };
        let is_in_a_job = self.setting.waits_for_jobs && !self.setting.rehearsal.has_hit_the_request(seen);
        let during = if is_in_a_job { format!("in the job of {own}") } else { format!("during {own}") };
        let one = match (self.kind, scene.fault(), &all[..]) {
            (TrialKind::EdgeValues, ..) => format!("{own} with `{at}`"),
            (TrialKind::JointStart, ..) => return ("Two instances that start at once".to_owned(), true),
            (TrialKind::Interleaving, ..) => {
                return (format!("Two users who both get as far as {own}"), true);
            }
            (TrialKind::SecondUser, ..) => return (format!("Two users who send {own} at once"), true),
            (_, Some(Fault::Hold), [first, second]) => {
                let is_twice = scene.requests[0].step == scene.requests[1].step;
                return (
                    if is_twice {
                        format!("Two {own} at once")
                    } else {
                        format!("{first} and {second} at once")
                    },
                    true,
                );
            }
            (_, Some(Fault::Repeat | Fault::Overlap), _) if aimed.is_some() => {
                format!("A callback after {own} that comes twice")
            }
            (_, Some(Fault::Repeat), _) => format!("A second delivery of {own}"),
            (_, Some(Fault::Outage), _) => format!("An outage of {server} {during}"),
            (_, Some(Fault::LostReply), _) => format!("A lost reply from {server} {during}"),
            (_, Some(Fault::Kill), _) => format!("A crash of {actor} {during}"),
            (_, Some(Fault::Stop), _) => format!("An orderly stop of {actor} {during}"),
            (_, Some(Fault::Start), _) => format!("The start of another instance {during}"),
            _ if scene.is_a_power_loss() => format!("A power loss right after the reply to {own}"),
            (TrialKind::Lag, ..) => format!("A replica that lags after {own}"),
            (_, _, [first, second]) => format!("{second}, while the job of {first} runs,"),
            _ if aimed.is_none() => format!("The job of {own}, on all replicas at once,"),
            _ if is_in_a_job => format!("A pause of {actor} {during}"),
            _ => format!("A job that overtakes {own}"),
        };
        match seen.retries.iter().any(|it| it.is_success) {
            true => (format!("{one} and a retry"), true),
            false => (one, false),
        }
    }

    /// A row or a call too many or too few.
    fn effect_on_rows(&self, lead: &Change, alarm: &Alarm, seen: &Observation) -> Effect {
        let rows = || alarm.damage.changes.iter().filter(|it| it.location == lead.location && it.is_a_row());
        let (more, less) =
            (rows().filter(|it| it.got.is_some()).count(), rows().filter(|it| it.wanted.is_some()).count());
        let (found, before) =
            (seen.state.size(&lead.location.table), self.setting.before.size(&lead.location.table));
        let expected = (found + less).saturating_sub(more);
        let effect =
            |verb, found, expected: usize| Effect { verb, found, expected: Some(expected.to_string()) };
        let table = unmasked(lead.table().unwrap_or_default());
        let nouns = if table.contains(['*', ':']) { ["key", "keys"] } else { ["row", "rows"] };
        match lead.call().and_then(|it| it.split_once(' ')) {
            Some((_, "a mail")) => effect("send", counted(found, ["mail", "mails"]), expected),
            Some((machine, shape)) => effect(
                "make",
                format!("{} of `{}` to `{machine}`", counted(found, ["call", "calls"]), unmasked(shape)),
                expected,
            ),
            None if lead.source() == Source::Read || lead.location.is_a_list() => {
                let (count, how) =
                    if lead.got.is_some() { (more, "too many in") } else { (less, "missing from") };
                let row = lead
                    .got
                    .iter()
                    .chain(&lead.wanted)
                    .map(|it| self.telling(it, &BTreeSet::new(), 2))
                    .next();
                let row = row.filter(|it| !it.is_empty()).map(|it| format!(" ({it})")).unwrap_or_default();
                let found =
                    format!("{} {how} {}{row}", counted(count, ["entry", "entries"]), self.place(lead));
                Effect { verb: "leave", found, expected: None }
            }
            None if is_a_key(lead) && !table.contains('*') && found + expected == 1 => {
                let state = if found == 0 { "missing" } else { "behind" };
                Effect { verb: "leave", found: format!("the key `{table}` {state}"), expected: None }
            }
            None if found.min(expected) >= before && alarm.scene.is_a_race() => {
                effect("make", format!("{} in `{table}`", counted(found - before, nouns)), expected - before)
            }
            None if found.min(expected) >= before => {
                let nouns = nouns.map(|it| format!("new {it}"));
                effect(
                    "leave",
                    format!("{} in `{table}`", counted(found - before, [&nouns[0], &nouns[1]])),
                    expected - before,
                )
            }
            None => effect("leave", format!("{} in `{table}`", counted(found, nouns)), expected),
        }
    }

    /// A read, or a list inside the rows of a table.
    fn place(&self, change: &Change) -> String {
        if let Some(read) = self.setting.rehearsal.read_of(change) {
            return format!("the reply to `{}`", self.name(read));
        }
        let path = match change.location.table.on_a_machine() {
            Some((_, name)) => format!("{name} {}", change.location.list),
            None => change.location.to_string(),
        };
        format!("`{}`", unmasked(path.trim_end()).replace(' ', "."))
    }

    fn effect(&self, lead: &Change, alarm: &Alarm, seen: &Observation) -> Effect {
        let (Some(got), Some(wanted), Some(column)) = (&lead.got, &lead.wanted, lead.column()) else {
            return self.effect_on_rows(lead, alarm, seen);
        };
        let [found, expected] = self.values([got, wanted], column);
        if let Some(read) = self.setting.rehearsal.read_of(lead).filter(|_| column == STATUS) {
            let is_alike = |it: &&Change| {
                it.columns().contains(column)
                    && it.got.as_ref().is_some_and(|it| it.get(STATUS) == got.get(STATUS))
            };
            let others = match alarm.damage.changes.iter().filter(is_alike).count().saturating_sub(1) {
                0 => String::new(),
                count => format!(" and {}", counted(count, ["other read", "other reads"])),
            };
            let found = format!("`{}`{others} answer {found} instead of {expected}", self.name(read));
            return Effect { verb: "make", found, expected: None };
        }
        let name = column.trim_matches(['(', ')']);
        let cell = match lead.table().filter(|_| !lead.location.is_a_list()) {
            Some(table) if name.is_empty() || is_a_key(lead) && name == "value" => {
                format!("`{}`", unmasked(table))
            }
            Some(table) => format!("`{}.{name}`", unmasked(table)),
            None if name.is_empty() => format!("a value in {}", self.place(lead)),
            None => format!("`{name}` in {}", self.place(lead)),
        };
        match found == expected || found == MASK {
            _ if found == REPEATED => {
                Effect { verb: "give", found: format!("two rows the same {cell}"), expected: None }
            }
            _ if found == MISDIRECTED => {
                Effect { verb: "make", found: format!("{cell} point to the wrong row"), expected: None }
            }
            true => Effect { verb: "leave", found: format!("{cell} wrong"), expected: None },
            false => Effect { verb: "leave", found: format!("{cell} at {found}"), expected: Some(expected) },
        }
    }

    pub(super) fn headline(
        &self,
        at: &str,
        alarm: &Alarm,
        seen: &Observation,
        lead: Option<&Change>,
    ) -> String {
        let (occasion, is_plural) = self.occasion(at, alarm, seen);
        let plain = |found| Effect { verb: "leave", found, expected: None };
        let truncated = self.truncated(alarm, seen).map(|Truncated { path, lengths: [before, left] }| {
            plain(format!("`{}` with {left} of the {before} bytes that it had before", (self.hide)(path)))
        });
        let Effect { verb, found, expected } = truncated.unwrap_or_else(|| match (&alarm.flaw, lead) {
            (Flaw::Stuck(what), _) => plain(format!("the system stuck: {}", unmasked(what))),
            (_, Some(lead)) => self.effect(lead, alarm, seen),
            (Flaw::NotYetThere, _) => {
                Effect { verb: "make", ..plain("the user's next step fail".to_owned()) }
            }
            _ => plain("a state that no run without that leaves".to_owned()),
        });
        let is_serial = alarm.scene.is_a_race() || self.kind == TrialKind::Interleaving;
        let usual = expected.map(|expected| match alarm.damage.order.len() {
            2.. if is_serial => format!("; one after the other {verb}s {expected}"),
            _ => format!(" instead of {expected}"),
        });
        let refusal = seen.retries.iter().find(|it| !it.is_success && !is_serial).map(|it| match it.status {
            Some(..400) => ", and a retry is refused".to_owned(),
            Some(status) => format!(", and a retry gets {status}"),
            None => ", and a retry gets no answer".to_owned(),
        });
        let ending = if is_plural { "" } else { "s" };
        format!(
            "{occasion} {verb}{ending} {found}{}{}.",
            usual.unwrap_or_default(),
            refusal.unwrap_or_default()
        )
    }
}
