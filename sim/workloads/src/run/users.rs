//! A visit for many users at once. Each goes through all of it, with an account, ids and keys of their own.
//!
//! What has to be a user's own is found by experiment. The visit is sent alone, and then by two users who take turns, so
//! that they clash even over what a visit deletes again. A step that is refused is tried with other values in its fields.
//! A value with which it works is changed in all later steps too, as the name of a sign-up is in its login.

use super::Client;
use super::refused::Refused;
use crate::flows::{Edit, Reply, Walk};
use rt::time::{Instant, sleep};
use seedstorm_load::walk::{Field, fields};
use seedstorm_protocols::pattern::{is_random, without_numbers};
use seedstorm_template::secrets::is_secret;
use std::collections::BTreeSet;
use std::time::Duration;

/// Beyond the laps of other clients. It also gives the next 400,000 tags one length, so that no name outgrows a limit
/// in the middle of a load.
const FIRST_VISIT: u64 = 26 * 26 * 26;
/// Of one step. Each alone, all, and each pair make 16 tries.
const MOST_FIELDS: usize = 5;
/// A service may open its port before it has reached its database.
const PATIENCE: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(200);
/// So many of the last characters of a drawn value count the visits.
const DIGITS: usize = 6;
/// Headers whose values no client makes up for a request.
const STANDARD: [&str; 4] = ["authorization", "content-", "referer", "user-agent"];

/// For each further account, the user name and the password of the first, each with its own.
pub type Accounts = Vec<Vec<(String, String)>>;

/// A value in a request that each visit has its own of.
#[derive(Clone)]
enum Own {
    /// The user has typed it.
    Typed(Field),
    /// The same as a part of the path or the query: what stands before it, and itself.
    InPath(char, String),
    /// The client has drawn it, as a key for idempotency.
    Drawn(String),
    /// It may be the name or the password of an account.
    Login(Field),
    /// It was typed, and a reply may show it beside an id.
    Label(String),
}

/// How the visit is sent by many. It has no `Debug`: it may hold secrets.
#[derive(Default)]
pub struct Users {
    /// The steps that work again and again.
    steps: Vec<(usize, Vec<Own>)>,
    /// With the values of those that have worked only once.
    start: Walk,
    accounts: Accounts,
    /// Sentences about what was found.
    pub notes: Vec<String>,
    /// The names of the steps that have not worked twice, or that the user has left out.
    pub left_out: Vec<String>,
    /// Those of the first kind.
    pub refused: Vec<Refused>,
    /// Those of the first visit's requests, whose secrets a server may repeat in its own calls.
    pub bodies: Vec<String>,
}

/// A step of the first visit.
struct First {
    /// `None` if it was not sent.
    reply: Option<Reply>,
    /// Its values from earlier replies.
    linked: Vec<String>,
}

/// One of the two users who take turns.
struct Probe {
    number: u64,
    walk: Walk,
    known: Vec<Own>,
}

impl Probe {
    fn new(place: u64) -> Self {
        let (number, mut walk) = (FIRST_VISIT + place, Walk::default());
        walk.jump_to_lap(number);
        Probe { number, walk, known: Vec::new() }
    }
}

/// One user's way through those steps.
pub struct Visit {
    number: u64,
    walk: Walk,
    place: usize,
}

fn tag(number: u64) -> String {
    let letters = std::iter::successors(Some(number), |it| (*it >= 26).then_some(it / 26));
    letters.map(|it| char::from(b'a' + (it % 26) as u8)).collect()
}

/// A part of a path or a query, as a body would have it.
fn decoded(part: &str) -> String {
    form_urlencoded::parse(part.as_bytes()).next().unwrap_or_default().0.into_owned()
}

/// Only letters are added, and an address of mail keeps its domain.
fn tagged(value: &str, number: u64) -> String {
    let end = value.find('@').or(value.find("%40")).unwrap_or(value.len());
    format!("{}{}{}", &value[..end], tag(number), &value[end..])
}

impl Users {
    /// Whether any step is left for them to send.
    pub fn have_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    /// No two visits may have the same number.
    pub fn begin(&self, number: u64) -> Visit {
        let (number, mut walk) = (FIRST_VISIT + 3 + number, self.start.clone());
        walk.jump_to_lap(number);
        Visit { number, walk, place: 0 }
    }

    fn edit(&self, values: &[Own], number: u64) -> Edit {
        let account = self.accounts.get((number % (self.accounts.len() as u64 + 1)) as usize);
        let replacement = |own: &Own| match own {
            Own::Typed(field) => Some(field.replacement(&tagged(&field.value, number))),
            Own::InPath(before, value) => {
                Some((format!("{before}{value}"), format!("{before}{}", tagged(value, number))))
            }
            Own::Drawn(word) => Some((
                word.clone(),
                format!("{}{:0DIGITS$x}", &word[..word.len() - DIGITS], number % (1 << 24)),
            )),
            Own::Label(_) => None,
            Own::Login(field) => {
                account?.iter().find(|it| field.has(&it.0)).map(|it| field.replacement(&field.spelled(&it.1)))
            }
        };
        let label = |own: &Own| match own {
            Own::Label(text) => Some((text.clone(), tagged(text, number))),
            _ => None,
        };
        Edit {
            labels: values.iter().filter_map(label).collect(),
            replacements: values.iter().filter_map(replacement).collect(),
            spares_words: true,
            ..Edit::default()
        }
    }

    /// Where the `known` values stand in a request.
    fn values_in(&self, Reply { sent: [path, body], headers, .. }: &Reply, known: &[Own]) -> Vec<Own> {
        let (fields, mut all) = (fields(body), Vec::new());
        // A body may have paths too, as that of a batch does.
        let in_paths = |is_it: &dyn Fn(&str) -> bool| {
            let places = [('/', path), ('=', path), ('/', body)].into_iter().filter_map(|(before, text)| {
                let mut parts =
                    text.split(before).skip(1).filter_map(|it| it.split(['/', '?', '&', '"']).next());
                Some(Own::InPath(before, parts.find(|it| is_it(it))?.to_owned()))
            });
            Vec::from_iter(places)
        };
        for own in known {
            match own {
                Own::Typed(typed) => {
                    let is_it = |it: &&Field| it.has(&typed.value) || typed.has(&it.value);
                    all.extend(fields.iter().filter(is_it).cloned().map(Own::Typed));
                    all.push(Own::Label(typed.text()));
                    all.extend(in_paths(&|it| typed.has(it) || typed.has(&decoded(it))));
                }
                Own::InPath(_, name) => all.extend(in_paths(&|it| it == name)),
                Own::Drawn(word)
                    if headers.iter().map(|it| &it.1).chain([path, body]).any(|it| it.contains(word)) =>
                {
                    all.push(own.clone())
                }
                _ => {}
            }
        }
        let is_a_login = |field: &Field| self.accounts.iter().flatten().any(|it| field.has(&it.0));
        let has_an_own_account = all.iter().any(|it| matches!(it, Own::Typed(field) if is_a_login(field)));
        all.extend(fields.into_iter().filter(|it| is_a_login(it) && !has_an_own_account).map(Own::Login));
        all
    }
}

/// What to change in a request that writes, the likeliest first. `linked` are its values from earlier replies.
fn candidates(Reply { sent: [path, body], headers, .. }: &Reply, linked: &[String]) -> Vec<Vec<Own>> {
    let is_own =
        |value: &str| linked.iter().all(|it| it != value && !(is_random(value) && it.contains(value)));
    let headers = headers.iter().filter(|it| !STANDARD.iter().any(|name| it.0.starts_with(name)));
    let texts = headers.map(|it| &it.1).chain([path, body]);
    let words =
        texts.flat_map(|it| it.split(|it: char| !it.is_ascii_alphanumeric() && it != '-' && it != '_'));
    let drawn = BTreeSet::from_iter(words.filter(|it| is_random(it) && it.len() >= 2 * DIGITS && is_own(it)));
    let drawn = Vec::from_iter(drawn.into_iter().take(MOST_FIELDS).map(|it| Own::Drawn(it.to_owned())));
    let is_typed = |it: &Field| {
        it.is_a_text()
            && it.value.contains(char::is_alphabetic)
            && !is_secret(&it.name)
            && !is_random(&it.value)
            && is_own(&it.value)
    };
    let typed = Vec::from_iter(fields(body).into_iter().filter(is_typed).take(MOST_FIELDS).map(Own::Typed));
    // A key that is sent again gets its first answer, which looks like a success. So keys are changed if that does no harm.
    let mut all = Vec::from_iter((drawn.len() > 1).then(|| drawn.clone()));
    all.extend(drawn.iter().map(|it| vec![it.clone()]).chain([Vec::new()]));
    let pairs =
        (0..typed.len()).flat_map(|one| (0..one).map(move |other| [other, one])).filter(|_| typed.len() > 2);
    let mut others = Vec::from_iter(typed.iter().map(|it| vec![it.clone()]));
    others.extend(
        (typed.len() > 1)
            .then(|| typed.clone())
            .into_iter()
            .chain(pairs.map(|pair| pair.map(|it| typed[it].clone()).into())),
    );
    all.extend(
        others.iter().filter(|_| !drawn.is_empty()).map(|it| [&drawn[..], it].concat()).chain(others.clone()),
    );
    // The client may name what it creates in the path, as with `PUT /buckets/photos`.
    let name = path.split('?').next().and_then(|it| it.trim_matches('/').rsplit_once('/')).map(|it| it.1);
    let name = name.filter(|it| it.contains(char::is_alphabetic) && !is_random(it) && is_own(it));
    all.extend(name.map(|it| vec![Own::InPath('/', it.to_owned())]));
    all
}

/// A form that is refused may come back with a 200, or lead to another page.
fn is_like(reply: &Reply, usual: &Reply, tag: &str) -> bool {
    let place = |it: &Reply| it.location.as_ref().map(|it| without_numbers(&it.replace(tag, "")));
    reply.failure.is_none() && (reply.status, place(reply)) == (usual.status, place(usual))
}

fn is_a_2xx(reply: &Reply) -> bool {
    reply.failure.is_none() && reply.status.is_some_and(|it| (200..300).contains(&it))
}

/// The server has failed, as opposed to refusing the request.
fn is_a_server_error(reply: &Reply) -> bool {
    reply.failure.is_some() && reply.status.is_none_or(|it| it >= 500)
}

#[doc(hidden)]
impl Client {
    /// `None` if the step lacks a value, or its conditions do not hold.
    async fn take(&mut self, step: usize, walk: &mut Walk, edit: Edit) -> Option<Reply> {
        std::mem::swap(&mut self.session.walk, walk);
        self.session.edit = Some(edit);
        let _recorded = self.send_listed(step).await;
        self.session.edit = None;
        std::mem::swap(&mut self.session.walk, walk);
        self.session.reply.take()
    }

    /// The visit as it is.
    async fn visit_first(&mut self, walk: &mut Walk) -> Vec<First> {
        let (workload, began, mut all) = (self.run.workload.clone(), Instant::now(), Vec::new());
        walk.jump_to_lap(FIRST_VISIT);
        for (number, step) in workload.flow.iter().enumerate() {
            let linked = walk.values_for(step).into_iter().flatten().cloned().collect();
            let mut reply = self.take(number, walk, Edit::default()).await;
            while began.elapsed() < PATIENCE
                && reply.as_ref().is_some_and(|it| it.status.is_none_or(|it| it >= 500))
            {
                sleep(PAUSE).await;
                reply = self.take(number, walk, Edit::default()).await;
            }
            all.push(First { reply, linked });
        }
        all
    }

    /// Tries a step with more and more values of its own, until it is answered as it first was. It gives those
    /// that were needed beyond the known ones, or else a refusal.
    async fn settle(
        &mut self,
        users: &Users,
        probe: &mut Probe,
        index: usize,
        (usual, linked): (&Reply, &[String]),
    ) -> Result<Vec<Own>, Box<Reply>> {
        let is_safe = self.run.workload.flow[index].is_safe();
        let (mut best, mut has_failed, mut refusal) = (None, false, None);
        for more in if is_safe { vec![Vec::new()] } else { candidates(usual, linked) } {
            let (values, mut walk) =
                (users.values_in(usual, &[&probe.known[..], &more].concat()), probe.walk.clone());
            let reply = self.take(index, &mut walk, users.edit(&values, probe.number)).await;
            // A new name is taken once. A path that is answered alike twice has only reached a catch-all route.
            if matches!(more[..], [Own::InPath(..)]) {
                let again =
                    self.take(index, &mut probe.walk.clone(), users.edit(&values, probe.number)).await;
                if again.map(|it| it.status) == reply.as_ref().map(|it| it.status) {
                    continue;
                }
            }
            has_failed |= reply.as_ref().is_some_and(is_a_server_error);
            let is_alike = reply.as_ref().is_none_or(|it| is_like(it, usual, &tag(probe.number)));
            // What has been created may be replaced, with a 200 after a 201.
            if is_alike || best.is_none() && reply.as_ref().is_some_and(is_a_2xx) && is_a_2xx(usual) {
                best = Some((walk, more));
            }
            if is_alike {
                break;
            }
            // The try that has got the usual status has come furthest.
            if refusal.is_none() || reply.as_ref().is_some_and(|it| it.status == usual.status) {
                refusal = reply;
            }
        }
        // A step at which the server fails stays, so that the load counts its errors.
        let best = best.or_else(|| has_failed.then(|| (probe.walk.clone(), Vec::new())));
        let (walk, more) = best.ok_or_else(|| refusal.unwrap_or_default())?;
        probe.walk = walk;
        probe.known.extend(more.iter().cloned());
        Ok(more)
    }

    /// It has to be the first to send the visit. `None` if no step works twice.
    pub async fn find_users(&mut self, accounts: Accounts) -> Option<Users> {
        Some(self.find_users_without(accounts, &[]).await).filter(Users::have_steps)
    }

    /// The same, where only the first visit has the steps with the `unwanted` names.
    pub async fn find_users_without(&mut self, accounts: Accounts, unwanted: &[String]) -> Users {
        let (workload, mut walk, mut users) =
            (self.run.workload.clone(), Walk::default(), Users { accounts, ..Users::default() });
        let ([mut ahead, mut behind], mut names) = ([1, 2].map(Probe::new), Vec::new());
        for (index, first) in self.visit_first(&mut walk).await.into_iter().enumerate() {
            let step = &workload.flow[index];
            // Its conditions may hold in another visit.
            let Some(usual) = &first.reply else {
                users.steps.extend((!unwanted.contains(&step.name)).then(|| (index, Vec::new())));
                continue;
            };
            users.bodies.push(usual.sent[1].clone());
            // A step that has never worked is broken, and stays so that the load counts its errors.
            let (is_wanted, first) = (!unwanted.contains(&step.name), (usual, &first.linked[..]));
            if usual.failure.is_none() || !is_wanted {
                let more = match is_wanted {
                    true => self.settle(&users, &mut ahead, index, first).await.map_err(Some),
                    false => Err(None),
                };
                let Ok(more) = more else {
                    users.refused.extend(more.err().flatten().map(|reply| Refused::new(step, usual, &reply)));
                    users.left_out.push(step.name.to_string());
                    for (name, value) in
                        step.gives.iter().filter_map(|it| Some((*it, walk.value(step, *it)?)))
                    {
                        let walks = [&mut ahead.walk, &mut behind.walk, &mut users.start];
                        walks.into_iter().for_each(|it| it.set(step, name, value.clone()));
                    }
                    continue;
                };
                let more = self.settle(&users, &mut behind, index, first).await.unwrap_or_else(|_| {
                    behind.known.extend(more.iter().cloned());
                    more
                });
                names.extend(more.iter().map(|it| match it {
                    Own::Typed(field) => format!("`{}` in `{}`", field.name, step.name),
                    Own::InPath(..) => format!("name in the path of `{}`", step.name),
                    _ => format!("a random key in `{}`", step.name),
                }));
            }
            users.steps.push((index, users.values_in(usual, &behind.known)));
        }
        names.dedup();
        users.notes.extend(
            (!names.is_empty())
                .then(|| format!("these differ from one visit to the next: {}", names.join(", "))),
        );
        users
    }

    /// Sends the next step of a visit that has one to send. It gives whether that has succeeded, and the visit unless
    /// that is over.
    pub async fn go_on(&mut self, users: &Users, mut visit: Visit) -> (Option<bool>, Option<Visit>) {
        while let Some((step, values)) = users.steps.get(visit.place) {
            visit.place += 1;
            if let Some(reply) = self.take(*step, &mut visit.walk, users.edit(values, visit.number)).await {
                let has_succeeded = reply.failure.is_none();
                return (
                    Some(has_succeeded),
                    (has_succeeded && visit.place < users.steps.len()).then_some(visit),
                );
            }
        }
        (None, None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(path: &str, body: &str) -> Reply {
        Reply { sent: [path.into(), body.into()], ..Reply::default() }
    }

    #[test]
    fn a_value_is_changed_alike_in_json_in_a_form_and_in_a_path_and_not_inside_a_word() {
        let (users, sign_up) =
            (Users::default(), request("/users", r#"{"name":"ann","mail":"ann@b.test","password":"ann1"}"#));
        let known = candidates(&sign_up, &[]).pop().unwrap();
        let edited = |path, body| users.edit(&users.values_in(&request(path, body), &known), 28).replacements;
        assert_eq!(
            edited("/channel", "who=ann%40b.test&hi=anna"),
            [("who=ann%40b.test".into(), "who=anncb%40b.test".into())]
        );
        assert_eq!(edited("/u/ann%40b.test", ""), [("/ann%40b.test".into(), "/anncb%40b.test".into())]);
        assert_eq!(edited("/ann/notes?of=annie", ""), [("/ann".into(), "/anncb".into())]);
    }

    #[test]
    fn a_drawn_key_is_tried_first_and_a_linked_one_never() {
        let (key, cart) = ("9c9e6679-7425-40de-944b-e07fc1f90ae7", "0f8fad5b0f8fad5b");
        let tries =
            candidates(&request(&format!("/carts/{cart}"), &format!(r#"{{"key":"{key}"}}"#)), &[cart.into()]);
        let edits = Vec::from_iter(tries.iter().map(|it| Users::default().edit(it, 255).replacements));
        assert_eq!(edits, [vec![(key.into(), "9c9e6679-7425-40de-944b-e07fc10000ff".into())], vec![]]);
    }

    #[test]
    fn visits_take_turns_with_the_accounts_of_the_file() {
        let users = Users { accounts: vec![vec![("ann".into(), "b b".into())]], ..Users::default() };
        let values = users.values_in(&request("/login", "user=ann&remember=on"), &[]);
        let edits = [0, 1].map(|it| users.edit(&values, it).replacements);
        assert_eq!(edits, [vec![("user=ann".into(), "user=b+b".into())], vec![]]);
    }
}
