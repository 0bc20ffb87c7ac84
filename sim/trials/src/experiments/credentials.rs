//! A credential is a value without which a request is refused. That refusal is what "logged out" means, and the step
//! that ends it is the login.

use crate::lab::{Asset, Lab};
use crate::observation::{Answer, Refusal};
use crate::player::user::ask;
use crate::rehearsal::{Credentials, Effect, Rehearsal, Touch};
use crate::scene::Request;
use crate::state::another;
use seedstorm_load::walk::Walk;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// So many requests are sent without their credentials, and so many steps are tried as the login.
const MOST_PROBES: usize = 4;
const MOST_CANDIDATES: usize = 8;
/// A shorter value in a query or a body is an id.
const SHORTEST_TOKEN: usize = 12;

/// The answer to each step with what the user had before it, and what the user has at the end.
type Visit<'v> = (&'v [(Answer, Walk)], &'v Walk);

struct Inquiry<'a, L> {
    lab: &'a L,
    all: &'a Rehearsal,
    answers: &'a [(Answer, Walk)],
    last: &'a Walk,
}

/// `None` if every request works without cookies and tokens.
pub(super) async fn find(lab: &impl Lab, all: &Rehearsal, (answers, last): Visit<'_>) -> Option<Credentials> {
    let inquiry = Inquiry { lab, all, answers, last };
    let probes = Some(inquiry.probes()).filter(|it| !it.is_empty())?;
    lab.fork(Box::pin(inquiry.run(&probes))).await.ok()??
}

impl<L: Lab> Inquiry<'_, L> {
    /// The values of a step that may be credentials. A value in the path names a resource.
    fn tokens(&self, step: usize) -> Vec<(usize, &String)> {
        let ((answer, walk), own) = (&self.answers[step], &self.lab.steps()[step]);
        let [path, body] = &answer.sent;
        let is_a_token = |(_, value): &(usize, &String)| {
            let is_in_a_header = !path.contains(*value) && !body.contains(*value);
            let is_in_the_path = path.split('?').next().is_some_and(|it| it.contains(*value));
            is_in_a_header || !is_in_the_path && value.len() >= SHORTEST_TOKEN
        };
        own.needs
            .iter()
            .filter_map(|name| Some((*name, walk.value(own, *name)?)))
            .filter(is_a_token)
            .collect()
    }

    /// Steps that carry cookies or tokens: reads before writes, and those without ids first.
    fn probes(&self) -> Vec<usize> {
        let (profiles, mut paths) = (&self.all.profiles, BTreeSet::new());
        let carries = |it: &usize| !self.tokens(*it).is_empty() || !self.answers[*it].1.cookies().is_empty();
        let mut all = Vec::from_iter(
            (0..profiles.len()).rev().filter(|it| profiles[*it].effect != Effect::Failed).filter(carries),
        );
        all.retain(|it| !profiles[*it].is_safe || paths.insert(&profiles[*it].path));
        all.sort_by_key(|it| (profiles[*it].redirects(), profiles[*it].needs.len()));
        let (mut reads, writes): (Vec<usize>, Vec<usize>) =
            all.iter().partition(|it| self.all.can_be_reread(**it));
        reads.truncate(MOST_PROBES);
        reads.into_iter().chain(writes.into_iter().take(1)).collect()
    }

    /// The user at the end of the visit, without cookies, and with other values for these tokens of a step.
    fn anonymous(&self, probe: usize, spoiled: &[usize]) -> Walk {
        let mut walk = self.last.clone();
        walk.drop_cookies();
        for (name, value) in self.tokens(probe).into_iter().filter(|it| spoiled.contains(&it.0)) {
            walk.set(&self.lab.steps()[probe], name, another(value));
        }
        walk
    }

    /// The refusal of a step, and the anonymous user who gets it. That user lacks as little as will do, since a long id
    /// looks like a token.
    async fn refusal_of(&self, probe: usize) -> Option<(Refusal, Walk)> {
        let mut names = Vec::from_iter(self.tokens(probe).into_iter().map(|it| it.0));
        names.sort_by_key(|name| {
            Reverse(self.all.profiles.iter().filter(|it| it.needs.contains(name)).count())
        });
        let first = usize::from(self.answers[probe].1.cookies().is_empty());
        for count in first..=names.len() {
            let walk = self.anonymous(probe, &names[..count]);
            // A write to something that is not there, or that breaks the server, says nothing about its sender.
            let is_about_the_user = |it: &Refusal| {
                self.all.profiles[probe].shows || !matches!(it.status, Some(404 | 410 | 500..))
            };
            let refusal = Refusal::between(&self.answers[probe].0, &self.send(probe, &walk).await);
            if let Some(refusal) = refusal.filter(is_about_the_user) {
                return Some((refusal, walk));
            }
        }
        None
    }

    async fn send(&self, step: usize, walk: &Walk) -> Answer {
        ask(self.lab, &Request { is_unhurried: true, ..step.into() }, &mut walk.clone()).await
    }

    async fn run(&self, probes: &[usize]) -> Option<Credentials> {
        let mut best = None;
        for probe in probes.iter().copied() {
            let Some((refusal, walk)) = self.refusal_of(probe).await else { continue };
            let is_explicit = refusal.is_explicit();
            // Later steps may have deleted what a read has shown, and a write may work only once.
            let is_doubtful =
                !is_explicit && refusal.has.is_empty() && refusal.fits(&self.send(probe, self.last).await);
            let is_final = is_explicit && (self.all.profiles[probe].shows || best.is_none());
            if is_final || best.as_ref().is_none_or(|(_, _, was_doubtful)| *was_doubtful && !is_doubtful) {
                best = Some((Credentials { probe, refusal, login: Vec::new() }, walk, is_doubtful));
            }
            if is_final {
                break;
            }
        }
        let (known, anonymous, is_doubtful) = best?;
        let has_an_id = !known.refusal.is_explicit() && self.names_a_resource(&known, &anonymous);
        let login = self.login(&known, anonymous.clone()).await;
        if is_doubtful && !self.has_logged_out(&known, login.as_deref()?, anonymous).await {
            return None;
        }
        // A list that is empty for a wrong id is no refusal.
        let is_sure = login.is_some() || known.refusal.lacks.is_empty() && !has_an_id;
        is_sure.then(|| Credentials { login: login.unwrap_or_default(), ..known })
    }

    /// Whether the `anonymous` user lacks a value in the query or the body that is an id: it is not found, or most requests
    /// do without it. Lost data gets the same refusal, and must not pass for a logout.
    fn names_a_resource(&self, Credentials { probe, refusal, .. }: &Credentials, anonymous: &Walk) -> bool {
        let (step, sent) = (&self.lab.steps()[*probe], &self.answers[*probe].0.sent);
        self.tokens(*probe).into_iter().any(|(name, value)| {
            let later = || self.all.profiles.iter().skip_while(|it| !it.gives.contains(&name)).skip(1);
            let is_rare = 2 * later().filter(|it| it.needs.contains(&name)).count() < later().count();
            anonymous.value(step, name) != self.last.value(step, name)
                && sent.iter().any(|it| it.contains(value))
                && (is_rare || matches!(refusal.status, Some(404 | 410)))
        })
    }

    /// Whether the visit's own user is refused for a logout. If it were for deleted data, the `login` would be the step
    /// that makes that data again. So it may change only what the last step does too, such as a log.
    async fn has_logged_out(&self, known: &Credentials, login: &[usize], anonymous: Walk) -> bool {
        let Some(last) = self.all.profiles.last() else { return false };
        let changes = login.iter().flat_map(|it| self.all.data_changes(&self.all.profiles[*it]));
        // The first request creates what later ones update.
        let is_bookkeeping = |asset| self.all.bookkeeping.iter().any(|(own, _)| own == asset);
        let own = changes.filter(|it| !is_bookkeeping(&it.0) && !last.changes.contains(it));
        let assets = BTreeSet::from_iter(own.map(|(asset, _)| asset));
        // So it is with a log in a key, to which the last step would add a row in a table.
        let may_be_a_log = |asset: &&Asset| {
            matches!(asset, Asset::Keys(..))
                && last.changes.iter().any(|(own, touch)| own == *asset && matches!(touch, Touch::Updated(_)))
        };
        assets.iter().all(may_be_a_log)
            && known.refusal.fits(&self.send(known.probe, self.last).await)
            && (assets.is_empty() || self.is_served_without(&assets, known, login, anonymous).await)
    }

    /// Whether a user who has logged in is still served when these keys are lost. If not, they are more than a log.
    async fn is_served_without(
        &self,
        keys: &BTreeSet<&Asset>,
        known: &Credentials,
        login: &[usize],
        anonymous: Walk,
    ) -> bool {
        let (_, user) = self.follow(known, &login.iter().copied().collect(), anonymous).await;
        for asset in keys {
            self.lab.lose(asset).await;
        }
        self.follow(known, &BTreeSet::new(), user).await.0.is_some()
    }

    /// The steps that may give a credential, in their order. Beyond the first few, only those with a password are tried.
    fn candidates(&self, probe: usize) -> Vec<usize> {
        let (profiles, tokens) = (&self.all.profiles, self.tokens(probe));
        let gives = |it: &usize| {
            profiles[*it].sets_a_cookie || tokens.iter().any(|(name, _)| profiles[*it].gives.contains(name))
        };
        let has_a_password = |it: &usize| self.answers[*it].0.sent[1].to_ascii_lowercase().contains("pass");
        let mut all =
            Vec::from_iter((0..probe).filter(|it| {
                profiles[*it].effect != Effect::Failed && (gives(it) || !profiles[*it].is_safe)
            }));
        // Where no read needs the credential, it may be that of one comment, say, and the step that gives it makes data.
        let (asked, path) = (&self.lab.steps()[probe], &self.answers[probe].0.sent[0]);
        let is_in_the_path = |name: &usize| {
            let value = self.answers[probe].1.value(asked, *name).filter(|_| asked.needs.contains(name));
            value.is_some_and(|value| {
                path.split('?').take(1).flat_map(|it| it.split('/')).any(|it| it == value)
            })
        };
        all.retain(|it| profiles[probe].shows || !profiles[*it].gives.iter().any(is_in_the_path));
        all.sort_by_key(|it| !gives(it));
        let mut more = all.split_off(all.len().min(MOST_CANDIDATES));
        more.retain(has_a_password);
        all.extend(more.into_iter().take(MOST_CANDIDATES / 2));
        all.sort_unstable();
        all
    }

    /// The forms of a step, and the step.
    fn with_forms(&self, step: usize) -> impl Iterator<Item = usize> {
        self.all.forms_of(step).into_iter().chain([step])
    }

    /// Whether these steps get an anonymous user served, and what that user then has.
    async fn follow(
        &self,
        known: &Credentials,
        steps: &BTreeSet<usize>,
        mut walk: Walk,
    ) -> (Option<Answer>, Walk) {
        for step in steps {
            self.lab.send(&(*step).into(), &mut walk).await;
        }
        let mut own = walk.clone();
        for form in
            self.all.forms_of(known.probe).into_iter().filter(|_| !self.all.profiles[known.probe].is_safe)
        {
            self.lab.send(&form.into(), &mut own).await;
        }
        let answer = self.send(known.probe, &own).await;
        (Some(answer).filter(|it| it.status.is_some() && !known.refusal.fits(it)), walk)
    }

    async fn login(&self, known: &Credentials, anonymous: Walk) -> Option<Vec<usize>> {
        let profiles = &self.all.profiles;
        let (mut walk, mut sent) = (anonymous.clone(), BTreeSet::new());
        for candidate in self.candidates(known.probe) {
            let (own, served) = (BTreeSet::from_iter(self.with_forms(candidate)), walk);
            let (answer, after) = self.follow(known, &own, served).await;
            sent.extend(own.iter().copied());
            walk = after;
            if answer.is_none() {
                continue;
            }
            // Most logins need only their pages. One with a second factor needs the steps before it too.
            let pages = BTreeSet::from_iter(
                sent.iter().copied().filter(|it| profiles[*it].is_safe || *it == candidate),
            );
            for steps in [pages, std::mem::take(&mut sent)] {
                if let (Some(first), user) = self.follow(known, &steps, anonymous.clone()).await {
                    let again = self.follow(known, &own, user).await.0;
                    if !profiles[known.probe].shows
                        || self.is_a_substitute(known, &first, again.as_ref()).await
                    {
                        return Some(steps.into_iter().collect());
                    }
                    break;
                }
            }
            walk = anonymous.clone();
        }
        None
    }

    /// A new credential shows what the old one does, however often it is got. A new cart does not.
    async fn is_a_substitute(&self, known: &Credentials, first: &Answer, again: Option<&Answer>) -> bool {
        let old = self.send(known.probe, self.last).await;
        let is_alike = |other: &Answer| {
            first.rows == other.rows || known.refusal.is_explicit() && first.rows.abs_diff(other.rows) <= 2
        };
        again.is_some_and(is_alike) && (known.refusal.fits(&old) || is_alike(&old))
    }
}
