//! What the application shows at the end of a scene: the replies to the flow's reads.

use super::user::{ask, insist, is_unserved};
use super::{Player, QUIET};
use crate::lab::Lab;
use crate::observation::{Answer, Observation};
use crate::rehearsal::Credentials;
use crate::scene::{Fault, Request, Scene, Variation};
use crate::state::{STATUS, State, Table, of_body};
use rt::time::Instant;
use seedstorm_load::walk::{Reply, Step, Walk};
use seedstorm_template::secrets::MASK;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub(crate) const MOST_READS: usize = 40;
/// The column for the messages on a WebSocket that have come before the answer.
const EARLIER: &str = "(earlier)";
/// For one round of one user.
const MOST_LOGINS: usize = 3;
/// A longer reply is not looked at for a refusal, unless its status says so.
const LONGEST_REFUSAL: usize = 2000;
/// A read that shows one of two things at random agrees with itself so often once in 8,000 times.
const REREADS: usize = 14;

/// What the rounds of one scene share.
struct Reading {
    deadline: Instant,
    /// The values that the scene's requests give. Only those make a read distinct, and no new credential does.
    given: Vec<usize>,
    /// These are sent twice in a row.
    doubled: Vec<usize>,
    /// The user keeps the values that replies give, for the reads that follow.
    keeps_links: bool,
}

impl Reading {
    /// Gives `walk` the values that it lacks, and that its copy has got from a `step`.
    fn keep_links(&self, step: &Step, copy: &Walk, walk: &mut Walk) {
        for name in step.gives.iter().filter(|_| self.keeps_links) {
            if let (None, Some(value)) = (walk.value(step, *name), copy.value(step, *name)) {
                walk.set(step, *name, value.clone());
            }
        }
    }
}

fn add(state: &mut State, read: Table, reply: &Reply) {
    // Errors have traces and ids of their own.
    let body = reply.status.is_some_and(|status| status < 300).then(|| of_body(&reply.body));
    let mut row = json!({ STATUS: reply.status, "": body });
    if !reply.earlier.is_empty() {
        row[EARLIER] = reply.earlier.iter().map(|message| of_body(message)).collect();
    }
    state.add(read, [row.to_string()]);
}

impl<L: Lab> Player<'_, L> {
    /// Sends a read `count` times. A later one that writes nothing is the least likely to change what the scene works on.
    pub(super) async fn read_first(&self, scene: &Scene, preferred: Option<usize>, count: usize) {
        let can_be_sent = |read: &usize| {
            self.walk.values_for(&self.lab.steps()[*read]).is_some()
                && scene.requests.iter().all(|request| request.step != *read)
        };
        let risk = |read: &usize| {
            (self.rehearsal.profiles[*read].may_write(), Some(*read) != preferred, *read < self.step)
        };
        let Some(read) = self.rehearsal.reads().filter(can_be_sent).min_by_key(risk) else { return };
        for _ in 0..count {
            self.lab
                .send(&Request { is_unhurried: true, ..self.request(read) }, &mut self.walk.clone())
                .await;
        }
    }

    /// Whether the application no longer knows the user, as far as a read can tell.
    pub(super) async fn is_probe_refused(&self, walk: &Walk) -> bool {
        let Some(known) =
            self.rehearsal.credentials.as_ref().filter(|it| self.rehearsal.profiles[it.probe].shows)
        else {
            return false;
        };
        let answer =
            ask(self.lab, &Request { is_unhurried: true, ..self.request(known.probe) }, &mut walk.clone())
                .await;
        self.rehearsal.is_turned_away(known.probe, &answer)
    }

    /// The first user had `before` at the beginning, and each request has left its sender one of the `walks`.
    pub(super) async fn read_as_each_user(
        &self,
        scene: &Scene,
        (before, walks): (Walk, Vec<Walk>),
        has_restarted: bool,
        seen: &mut Observation,
    ) {
        let second = self.second_user();
        for (user, before) in [(self, &before)].into_iter().chain(second.iter().map(|it| (it, &it.walk))) {
            let is_own = |it: &(&Request, &Walk)| {
                it.0.is_second == user.is_second && (!user.is_second || it.0.step == self.step)
            };
            let (mut requests, mut walks): (Vec<_>, Vec<_>) = scene
                .requests
                .iter()
                .zip(&walks)
                .filter(is_own)
                .map(|(it, walk)| (it.clone(), walk.clone()))
                .unzip();
            if scene.keeps_first_cookies {
                requests.reverse();
                walks.reverse();
            }
            walks.extend(walks.is_empty().then(|| before.clone()));
            let (mut own, listed) =
                (Observation::default(), if user.is_second { Vec::new() } else { scene.listed.clone() });
            user.read(&Scene { requests, listed, ..scene.clone() }, walks, has_restarted, &mut own).await;
            seen.state.absorb(own.state);
            seen.unserved.extend(own.unserved);
            seen.turned_away.extend(own.turned_away);
            seen.links.extend(own.links.into_iter().filter(|_| !user.is_second));
            seen.rereads.resize_with(own.rereads.len(), State::default);
            seen.rereads.iter_mut().zip(own.rereads).for_each(|(all, own)| all.absorb(own));
        }
    }

    /// Each distinct read, the nearest first. One that needs a new id is sent for each request that has got one.
    async fn read(&self, scene: &Scene, mut walks: Vec<Walk>, has_restarted: bool, seen: &mut Observation) {
        let (profiles, steps) = (&self.rehearsal.profiles, self.lab.steps());
        // Only the probe may tell that the user is logged out, and it is not sent while it is on trial.
        if has_restarted && self.rehearsal.credentials.as_ref().is_some_and(|it| it.probe == self.step) {
            self.log_in(&mut walks[0]).await;
        }
        // A page takes away the messages that are shown only once, also those of the steps before the trial.
        let own = scene.requests.iter().map(|it| it.step).chain([self.step]).filter(|it| *it < steps.len());
        for (step, walk) in own.zip(&mut walks) {
            self.load_the_next_page(step, walk).await;
        }
        // So may a page that writes, which is why it is loaded only once.
        if let [own, next, ..] = &profiles[self.step..]
            && own.leads_to_a_page
            && next.is_safe
            && !next.redirects()
            && next.may_write()
        {
            self.lab.send(&self.request(self.step + 1), &mut walks[0].clone()).await;
        }
        walks.extend(self.with_listed_ids(scene, &walks[0]));
        let is_shaken = has_restarted || matches!(scene.fault(), Some(Fault::Outage | Fault::LostReply));
        let patience = if is_shaken { self.lab.recovery() } else { Duration::ZERO };
        let given = Vec::from_iter(scene.requests.iter().flat_map(|it| &steps[it.step].gives).copied());
        let mut reading =
            Reading { deadline: Instant::now() + patience, given, doubled: Vec::new(), keeps_links: false };
        let mut reads = self.reads_of(scene);
        // A `POST` that ends the visit and seems to read may be its logout.
        let last =
            Vec::from_iter(reads.extract_if(.., |it| *it + 1 == steps.len() && !profiles[*it].is_safe));
        let (writing, plain): (Vec<usize>, Vec<usize>) =
            reads.iter().partition(|it| profiles[**it].may_write());
        if scene.variation == Variation::OtherRandomness {
            let harmless = plain
                .iter()
                .chain(&last)
                .filter(|it| !profiles[**it].redirects() && !profiles[**it].sets_a_cookie);
            // A `POST` that seems to read may log the user out, so it must not come before any other read.
            let (pages, others): (Vec<usize>, _) = harmless.partition(|read| profiles[**read].is_safe);
            self.read_each(&pages, &mut walks, &reading, &mut Observation::default()).await;
            reading.doubled = others;
        }
        if let Some(probe) = writing.iter().find(|read| self.is_the_only_sign_of_a_logout(**read))
            && self.would_be_turned_away(*probe, &walks, reading.deadline).await
        {
            for walk in &mut walks {
                self.log_in(walk).await;
            }
        }
        let linked = self.lacking_a_value(&plain, &walks);
        self.read_each(&plain, &mut walks, &reading, seen).await;
        for walk in &mut walks {
            self.follow_links(scene, &[&reads[..], &last].concat(), walk).await;
        }
        self.read_each(&linked, &mut walks, &reading, seen).await;
        let again =
            Vec::from_iter(scene.rereads.iter().copied().filter(|it| self.rehearsal.can_be_reread(*it)));
        for _ in (0..REREADS).filter(|_| !again.is_empty()) {
            let mut round = Observation::default();
            // A read that fails once by chance would make all that it shows look like noise.
            reading.deadline = reading.deadline.max(Instant::now() + QUIET);
            self.read_each(&again, &mut walks, &reading, &mut round).await;
            seen.rereads.push(round.state);
        }
        let rest = [self.lacking_a_value(&linked, &walks), writing].concat();
        self.read_the_rest([rest, last], &mut walks, reading, seen).await;
    }

    /// A copy of the `walk` for each listed id that a request of the scene might have given.
    fn with_listed_ids(&self, scene: &Scene, walk: &Walk) -> Vec<Walk> {
        let steps = self.lab.steps();
        let with_id = |(name, id): &(usize, String)| {
            let giver = scene.requests.iter().find(|request| steps[request.step].gives.contains(name))?;
            let mut walk = walk.clone();
            walk.set(&steps[giver.step], *name, id.clone());
            Some(walk)
        };
        scene.listed.iter().filter_map(with_id).collect()
    }

    /// Whether no other read would show that the user has to log in again.
    fn is_the_only_sign_of_a_logout(&self, read: usize) -> bool {
        let is_its_own = |known: &Credentials| known.probe == read && !known.refusal.lacks.is_empty();
        self.rehearsal.credentials.as_ref().is_some_and(is_its_own)
            && !self.rehearsal.login_before(self.step).is_empty()
    }

    /// It asks in a fork, since a read that writes may take away what the others would show.
    async fn would_be_turned_away(&self, read: usize, walks: &[Walk], deadline: Instant) -> bool {
        let request = Request { is_unhurried: true, ..self.request(read) };
        let can_send = |walk: &&Walk| walk.values_for(&self.lab.steps()[read]).is_some();
        let Some(mut walk) = walks.iter().rfind(can_send).cloned() else { return false };
        let experiment = async {
            let reply = insist(self.lab, &request, &mut walk, deadline).await;
            self.rehearsal.is_turned_away(read, &Answer::of(reply, [self.lab.now_ns(); 2]))
        };
        self.lab.fork(Box::pin(experiment)).await == Ok(Some(true))
    }

    /// In the order in which they are sent.
    fn reads_of(&self, scene: &Scene) -> Vec<usize> {
        let profiles = &self.rehearsal.profiles;
        // To send the step on trial once more would be a retry.
        let mut reads = Vec::from_iter(self.rehearsal.reads().filter(|it| *it != self.step));
        reads.retain(|read| scene.only_reads.is_empty() || scene.only_reads.contains(read));
        let mut paths = BTreeSet::new();
        reads.sort_by_key(|it| (*it < self.step, it.abs_diff(self.step)));
        // A read that redirects or sets a cookie may log out. One that differs only in its headers is rarely news.
        reads.sort_by_cached_key(|it| {
            (
                profiles[*it].redirects(),
                profiles[*it].is_safe && !paths.insert(&profiles[*it].path),
                profiles[*it].sets_a_cookie,
            )
        });
        reads
    }

    /// Those of the `reads` that no user can send yet.
    fn lacking_a_value(&self, reads: &[usize], walks: &[Walk]) -> Vec<usize> {
        let steps = self.lab.steps();
        let lacks = |read: &usize| walks.iter().all(|walk| walk.values_for(&steps[*read]).is_none());
        reads.iter().copied().filter(lacks).collect()
    }

    /// The reads that write, and those that have their links from such. Each is sent only once, so the sources come first.
    /// The `last` wait until the others were sent for every request.
    async fn read_the_rest(
        &self,
        [mut reads, last]: [Vec<usize>; 2],
        walks: &mut [Walk],
        mut reading: Reading,
        seen: &mut Observation,
    ) {
        let is_a_read = |giver: usize| self.rehearsal.profiles[giver].shows;
        let all = [&reads[..], &last].concat();
        let sources = BTreeSet::from_iter(walks.iter().flat_map(|walk| self.sources(&all, walk, &is_a_read)));
        reading.keeps_links = true;
        for source in &sources {
            let mut unasked = Observation::default();
            let notes = if reads.contains(source) { &mut *seen } else { &mut unasked };
            self.read_each(&[*source], walks, &reading, notes).await;
        }
        reads.retain(|read| !sources.contains(read));
        // A link that redirects may leave a message for the next page, which must not be that of another request.
        let links = Vec::from_iter(reads.extract_if(.., |read| self.rehearsal.profiles[*read].redirects()));
        for round in [reads, links, last] {
            self.read_each(&round, walks, &reading, seen).await;
        }
        for step in self.rehearsal.reads().map(|read| &self.lab.steps()[read]) {
            let values =
                |name: &usize| walks.iter().find_map(|walk| Some((*name, walk.value(step, *name)?.clone())));
            seen.links.extend(step.gives.iter().filter_map(values));
        }
    }

    /// The steps that `may_be_sent` for the values which `reads` lack, and for those which they lack in turn.
    fn sources(&self, reads: &[usize], walk: &Walk, may_be_sent: &dyn Fn(usize) -> bool) -> BTreeSet<usize> {
        let steps = self.lab.steps();
        let (mut sources, mut ahead) = (BTreeSet::new(), reads.to_vec());
        while let Some(read) = ahead.pop() {
            let lacking = steps[read].needs.iter().filter(|name| walk.value(&steps[read], **name).is_none());
            let givers: Option<Vec<usize>> = lacking
                .map(|name| self.rehearsal.giver_of(*name, read))
                .map(|giver| giver.filter(|giver| *giver != self.step && may_be_sent(*giver)))
                .collect();
            ahead.extend(givers.into_iter().flatten().filter(|giver| sources.insert(*giver)));
        }
        sources
    }

    /// Gets the values that `reads` have from other reads, such as an id from a list, or the cursor of the next page.
    async fn follow_links(&self, scene: &Scene, reads: &[usize], walk: &mut Walk) {
        let steps = self.lab.steps();
        for source in self.sources(reads, walk, &|giver| self.rehearsal.can_be_reread(giver)) {
            // A read may log the user out, so its cookies are not kept.
            let answer =
                ask(self.lab, &Request { is_unhurried: true, ..self.request(source) }, &mut walk.clone())
                    .await;
            for (name, value) in answer.given {
                let listed = scene.listed.iter().find(|(own, _)| *own == name);
                walk.set(&steps[source], name, listed.map_or(value, |(_, id)| id.clone()));
            }
        }
    }

    /// Adds a read to those of its user and path that were `asked`, unless it repeats one. A browser's way to a page, such as
    /// its `referer`, counts only if the visit has got another kind of reply with it.
    fn is_another_read(&self, read: usize, asked: &mut Vec<usize>) -> bool {
        let (steps, profiles) = (self.lab.steps(), &self.rehearsal.profiles);
        let is_new = asked.iter().all(|other| {
            steps[*other].navigation != steps[read].navigation
                && profiles[*other].columns != profiles[read].columns
        });
        asked.extend(is_new.then_some(read));
        is_new
    }

    async fn read_each(
        &self,
        reads: &[usize],
        walks: &mut [Walk],
        reading: &Reading,
        seen: &mut Observation,
    ) {
        let (lab, mut asked, probe) =
            (self.lab, BTreeMap::new(), self.rehearsal.credentials.as_ref().map(|it| it.probe));
        let mut has_logged_in = false;
        for walk in walks.iter_mut().rev() {
            // The probe is sent only once, and all requests are one user's.
            if has_logged_in {
                self.log_in(walk).await;
            }
            let is_new = |number: &usize| {
                let step = &lab.steps()[*number];
                let given = step.needs.iter().filter(|it| reading.given.contains(it));
                let values = Vec::from_iter(given.map(|name| walk.value(step, *name).cloned()));
                let may_differ = !step.is_safe() || step.path.contains(MASK);
                let read = (&step.path, step.sender, may_differ.then_some(*number), values);
                walk.values_for(step).is_some()
                    && self.is_another_read(*number, asked.entry(read).or_default())
            };
            let mut own = Vec::from_iter(reads.iter().copied().filter(is_new));
            // The probe comes first, since only its refusal may be known.
            own.sort_by_key(|it| Some(*it) != probe);
            // A restart may have logged the user out, and so may any read.
            let mut logins = if self.rehearsal.login_before(self.step).is_empty() { 0 } else { MOST_LOGINS };
            for number in own.into_iter().take(MOST_READS) {
                let (request, mut sender) =
                    (Request { is_unhurried: true, ..self.request(number) }, walk.clone());
                if reading.doubled.contains(&number) {
                    lab.send(&request, &mut walk.clone()).await;
                }
                let mut may_log_in = logins > 0;
                while let Some(reply) = insist(lab, &request, &mut sender, reading.deadline).await {
                    let (mut state, is_unserved) = (State::default(), is_unserved(&reply));
                    let read = Table::Read {
                        step: self.rehearsal.name(number).to_owned(),
                        is_second: self.is_second,
                    };
                    add(&mut state, read.clone(), &reply);
                    let is_short = reply.body.len() < LONGEST_REFUSAL;
                    let answer = (reply.failure.is_some()
                        || reply.location.is_some()
                        || is_short
                        || probe == Some(number))
                    .then(|| Answer::of(Some(reply), [lab.now_ns(); 2]));
                    let is_turned_away =
                        answer.as_ref().is_some_and(|it| self.rehearsal.is_turned_away(number, it));
                    let is_doubtful = is_turned_away
                        || answer.as_ref().is_some_and(|it| self.rehearsal.may_be_turned_away(number, it));
                    if is_doubtful && std::mem::take(&mut may_log_in) {
                        (logins, has_logged_in) = (logins - 1, true);
                        sender.clone_from(walk);
                        self.log_in(&mut sender).await;
                        walk.clone_from(&sender);
                        continue;
                    }
                    reading.keep_links(&lab.steps()[number], &sender, walk);
                    seen.state.absorb(state);
                    *seen.turned_away.entry(read.to_string()).or_default() |= is_turned_away;
                    seen.unserved.extend(answer.filter(|_| is_unserved).map(|it| (number, it)));
                    break;
                }
            }
        }
    }
}
