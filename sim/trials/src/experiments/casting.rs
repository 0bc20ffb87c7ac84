//! What each step is good for, by what the experiments have seen of it. Pure.

use crate::jobs::is_a_worker;
use crate::lab::Asset;
use crate::observation::Answer;
use crate::rehearsal::{ANY_TABLE, Effect, Footprint, Rehearsal, StepProfile, Touch, bare};
use seedstorm_load::walk::Walk;
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::trace::{Act, Cause, Event, Peer};
use std::collections::BTreeSet;

/// So many pages are put on trial for a change that none of them can be shown to make. Short replies come first.
const MOST_SUSPECTS: usize = 2;
/// Fewer pages that write files may each do so on purpose, as a counter of downloads does.
const MANY_PAGES: usize = 6;

/// The changes during a read that workers have made. A page may meanwhile write its session or fill a cache.
fn changes_of_workers(all: &Rehearsal, read: &StepProfile) -> Footprint {
    let may_write = |event: &&Event| {
        let said = &event.statement;
        !said.writes.is_empty() || said.is_opaque || said.calls_a_function || all.is_in_a_journal(event)
    };
    let is_by_a_worker = |event: &Event| is_a_worker(event.actor, &read.own, &all.fronts);
    let are_by_workers = |events: Vec<&Event>| !events.is_empty() && events.into_iter().all(is_by_a_worker);
    if are_by_workers(read.own.iter().filter(may_write).collect()) {
        return read.changes.clone();
    }
    let changes_it = |event: &Event, asset: &Asset| match asset {
        Asset::File(machine, path) => event.actor == *machine && event.file() == Some(path),
        Asset::Table(_, own) | Asset::Keys(_, own) => {
            let is_it = |name: &String| [own, bare(own), ANY_TABLE].contains(&name.as_str());
            let is_with_its_store =
                matches!(event.peer, Peer::Server(server, _) if server == asset.machine());
            let may_reach_it = is_with_its_store || !is_by_a_worker(event);
            event.statement.is_opaque && may_reach_it || event.statement.writes.iter().any(is_it)
        }
    };
    // It takes time to read the stores, so they may already show the first events after the reply.
    let is_theirs = |(asset, _): &&(Asset, Touch)| {
        are_by_workers(read.own.iter().chain(&read.late).filter(|event| changes_it(event, asset)).collect())
    };
    read.changes.iter().filter(is_theirs).cloned().collect()
}

/// What a worker changes during a read belongs to the last command.
fn credit_the_jobs(all: &mut Rehearsal) {
    let mut command = None;
    for number in 0..all.profiles.len() {
        let profile = &all.profiles[number];
        if !profile.is_safe || profile.redirects() {
            command = Some(number);
        } else if let Some(command) = command {
            let changes = changes_of_workers(all, profile);
            all.profiles[number].changes.retain(|change| !changes.contains(change));
            all.profiles[command].late_changes.extend(changes);
        }
    }
}

/// Takes away the changes that happen without any request, and finds those that happen with every request.
pub(super) fn leave_out(all: &mut Rehearsal, answers: &[(Answer, Walk)], restless: &Footprint) {
    let (background, mut suspects) = (&all.background, Vec::new());
    for number in 0..all.profiles.len() {
        let profile = &mut all.profiles[number];
        // A step that has said nothing new has changed nothing, whatever has happened meanwhile.
        let is_active = profile.late.iter().any(|it| !background.contains(it.shape()));
        let is_own = |it: &Event| it.cause == Cause::Request && !background.contains(it.shape());
        let has_spoken = profile.own.iter().any(is_own) || !profile.is_safe;
        // A worker may change the same things as a step, but the step then does so before its reply.
        profile.changes.retain(|it| has_spoken && (!restless.contains(it) || !profile.is_safe));
        profile.late_changes.retain(|it| is_active && !restless.contains(it));
        if !profile.is_safe || profile.redirects() {
            suspects.clear();
            continue;
        }
        // A page has no pause of its own, so a change after it may be the late work of any page since the last command.
        suspects.push(number);
        if std::mem::take(&mut profile.late_changes)
            .iter()
            .any(|(asset, _)| !matches!(asset, Asset::File(..)))
        {
            suspects.sort_by_key(|it| answers[*it].0.cells.len());
            suspects.drain(..).take(MOST_SUSPECTS).for_each(|it| all.profiles[it].may_work_late = true);
        }
    }
    credit_the_jobs(all);
    let working =
        Vec::from_iter(all.profiles.iter().filter(|it| it.failure.is_none() && it.status.is_some()));
    let pages = Vec::from_iter(working.iter().copied().filter(|it| it.is_safe && !it.redirects()));
    let touches = Footprint::from_iter(working.iter().flat_map(|it| it.changes.iter().cloned()));
    let is_usual = |touch: &&_| {
        let count =
            |profiles: &[&StepProfile]| profiles.iter().filter(|it| it.changes.contains(touch)).count();
        let is_in_all = 4 * count(&working) >= 3 * working.len()
            && working.last().is_some_and(|it| it.changes.contains(touch));
        2 * count(&pages) > pages.len().max(2) || is_in_all
    };
    let usual = Footprint::from_iter(touches.iter().filter(is_usual).cloned());
    // If the steps change nothing else, then this is their data. Without a store, only its loss tells a log from that.
    let is_file = |(asset, _): &(Asset, _)| matches!(asset, Asset::File(..));
    let is_beside_the_data = usual.len() < touches.len() && !touches.iter().all(is_file);
    all.bookkeeping = if is_beside_the_data { usual } else { Footprint::new() };
    // A file without a name is gone with its process, as the one is by which a worker of gunicorn shows that it lives.
    let is_unlinked =
        |(asset, _): &(Asset, _)| matches!(asset, Asset::File(_, path) if path.ends_with(" (deleted)"));
    all.bookkeeping.extend(touches.into_iter().filter(is_unlinked));
}

/// `answers` has the answer to each step.
pub(super) fn cast(all: &mut Rehearsal, answers: &[(Answer, Walk)]) {
    let login = all
        .credentials
        .as_ref()
        .filter(|it| it.refusal.is_explicit())
        .and_then(|it| it.login.last().copied());
    let mut tried = BTreeSet::new();
    for (number, (answer, _)) in answers.iter().enumerate() {
        let profile = &all.profiles[number];
        let is_same_as = |login: usize| {
            answer.sent[0] == answers[login].0.sent[0]
                && profile.changes == all.profiles[login].changes
                && (number == login || !profile.changes.is_empty() && profile.sets_a_cookie)
        };
        let (mut effect, mut shows) = match () {
            () if profile.failure.is_some()
                || profile.status.is_none_or(|it| it >= 400 && !profile.is_safe) =>
            {
                (Effect::Failed, false)
            }
            () if login.is_some_and(is_same_as) => (Effect::LogsIn, false),
            () => by_its_changes(all, profile, answer),
        };
        // What every page changes may still be data, such as a count of views. One trial of it tells.
        let keeps_rows = profile.changes.iter().any(|it| match it.0 {
            Asset::File(..) => {
                profile.is_safe && !all.has_stores() && all.data_changes(profile).any(|own| own == it)
            }
            _ => all.bookkeeping.contains(it),
        });
        // A file does not tell which of its parts a page changes, so each route gets that trial.
        let is_in_a_file = !all.has_stores();
        if effect == Effect::None && keeps_rows && tried.insert(is_in_a_file.then(|| route(profile))) {
            (effect, shows) = (Effect::Unknown, true);
        }
        (all.profiles[number].effect, all.profiles[number].shows) = (effect, shows);
        all.profiles[number].is_like_a_refusal =
            all.credentials.as_ref().is_some_and(|it| it.refusal.fits(answer));
    }
    // Where every request is a POST that may change something, those with the longest replies are the best reads.
    if all.reads().next().is_none() {
        let is_unknown = |step: &usize| {
            let profile = &all.profiles[*step];
            let has_a_list = answers[*step].0.rows > 1;
            profile.may_write()
                && (has_a_list
                    || all.data_changes(profile).all(|(asset, _)| matches!(asset, Asset::File(..))))
        };
        let unknown = Vec::from_iter((0..answers.len()).filter(is_unknown));
        let most = unknown.iter().map(|it| answers[*it].0.cells.len()).max().unwrap_or(0);
        for step in unknown.into_iter().filter(|it| 2 * answers[*it].0.cells.len() > most) {
            all.profiles[step].shows = true;
        }
    }
}

/// The visit may load one page several times, and for several ids.
fn route(page: &StepProfile) -> String {
    without_numbers(page.name.split(" #").next().unwrap_or_default())
}

/// Beside a database, the files that many pages write are sessions, logs and compiled templates. A directory to which only
/// one page writes may hold that page's data.
fn writes_only_what_pages_do(all: &Rehearsal, page: &StepProfile) -> bool {
    fn directory((asset, _): &(Asset, Touch)) -> Option<&str> {
        let Asset::File(_, path) = asset else { return None };
        let (mut directory, _) = path.rsplit_once('/')?;
        // The short parts of a path spread files by their hashes.
        while let Some((parent, _)) = directory.rsplit_once('/').filter(|it| it.1.len() <= 2) {
            directory = parent;
        }
        Some(directory)
    }
    let of = |profile| BTreeSet::from_iter(all.data_changes(profile).filter_map(directory));
    let pages = all.profiles.iter().filter(|it| it.is_safe).map(|it| (it, of(it)));
    let pages = Vec::from_iter(pages.filter(|it| !it.1.is_empty()));
    let is_shared = |own: &str| pages.iter().any(|it| it.1.contains(own) && route(it.0) != route(page));
    let mut stored = all.profiles.iter().filter(|it| !it.is_safe).flat_map(|it| all.data_changes(it));
    pages.len() >= MANY_PAGES
        && all.data_changes(page).all(|it| directory(it).is_some_and(is_shared))
        && stored.any(|(asset, _)| matches!(asset, Asset::Table(..)))
}

/// Such a file may hold all the data, and a count of views beside it.
fn is_changed_by_most_pages(all: &Rehearsal, change: &(Asset, Touch)) -> bool {
    let pages = Vec::from_iter(all.profiles.iter().filter(|it| it.is_safe && !it.redirects()));
    let count = pages.iter().filter(|page| page.changes.contains(change)).count();
    !all.has_stores() && matches!(change.0, Asset::File(..)) && 2 * count > pages.len().max(2)
}

fn by_its_changes(all: &Rehearsal, profile: &StepProfile, answer: &Answer) -> (Effect, bool) {
    let changes = BTreeSet::from_iter(all.data_changes(profile));
    if profile.is_safe {
        let otherwise = if profile.may_work_late { Effect::Unknown } else { Effect::None };
        let is_incidental = !profile.redirects()
            && (writes_only_what_pages_do(all, profile)
                || changes.iter().all(|it| is_changed_by_most_pages(all, it)));
        return (if changes.is_empty() || is_incidental { otherwise } else { Effect::Writes }, true);
    }
    let own = Vec::from_iter(profile.own.iter().filter(|it| all.is_foreground(it)));
    let is_with_a_store =
        |it: &Event| matches!(it.peer, Peer::Server(machine, _) if all.stores.machines.contains(&machine));
    if !changes.is_empty() {
        // A change after the reply may be the work of an earlier step, and a list is then still a read.
        let is_only_late = !changes.iter().any(|it| profile.changes.contains(it));
        return (Effect::Writes, is_only_late && answer.rows > 1);
    } else if own.iter().any(|it| it.is_external && it.statement.commits) {
        return (Effect::Writes, false);
    }
    let is_kept = |table: &String| {
        !all.bookkeeping.iter().any(|(it, _)| it.name() == table)
            && !all.caches.iter().any(|it| it.name() == table)
    };
    // SQLite's statements are not heard. A write that no row accounts for may have changed a definition.
    let is_unexplained = |event: &Event| {
        let is_a_table_there =
            |asset: &Asset| matches!(asset, Asset::Table(machine, _) if *machine == event.actor);
        event.act == Act::Write
            && all.sqlite_of(event).is_some()
            && all.is_in_a_data_file(event)
            && !profile.changes.iter().any(|(asset, _)| is_a_table_there(asset))
    };
    // It has tried to write, or nobody can tell.
    let is_doubtful = |it: &&Event| {
        it.statement.is_opaque
            || is_unexplained(it)
            || is_with_a_store(it) && it.statement.writes.iter().any(is_kept)
    };
    let has_files = all.profiles.iter().any(|it| all.data_changes(it).next().is_some());
    match () {
        () if own.iter().any(is_doubtful) || !all.has_stores() && !has_files => (Effect::Unknown, false),
        () if own.iter().any(|it| !it.statement.reads.is_empty()) && !answer.cells.is_empty() => {
            (Effect::None, true)
        }
        () => (Effect::Unknown, !answer.cells.is_empty()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{DATABASE, REDIS, WEB, WORKER, event, rehearsal, step_that_adds_to, write};
    use seedstorm_load::walk::Reply;
    use seedstorm_protocols::Statement;

    #[test]
    fn a_file_that_every_step_writes_may_be_data_although_one_of_them_also_fills_a_cache() {
        let file = |path: &str| (Asset::File(WEB, path.into()), Touch::Updated(String::new()));
        for (is_safe, status) in [(false, 200), (true, 200), (true, 303)] {
            let (changes, own) = ([file("/data/all")].into(), vec![write(WEB, DATABASE, "any")]);
            let step = StepProfile { status: Some(status), is_safe, changes, own, ..StepProfile::default() };
            let mut all = rehearsal(vec![step; 4]);
            all.profiles[0].changes.insert(file("/data/cache"));
            leave_out(&mut all, &vec![Default::default(); 4], &Footprint::new());
            assert!(all.bookkeeping.is_empty(), "{is_safe}, {status}");
        }
    }

    #[test]
    fn each_route_is_tried_once_if_most_pages_change_the_only_data_file() {
        let page = |name: &str| StepProfile {
            name: name.into(),
            is_safe: true,
            status: Some(200),
            changes: [(Asset::File(WEB, "/data/all".into()), Touch::Updated(String::new()))].into(),
            ..StepProfile::default()
        };
        let profiles = ["GET /", "GET /about", "GET /like/1", "GET /like/2"].map(page).into();
        let mut all = Rehearsal { profiles, ..Rehearsal::default() };
        cast(&mut all, &vec![Default::default(); 4]);
        assert_eq!(
            Vec::from_iter(all.profiles.iter().map(StepProfile::may_write)),
            [true, true, true, false]
        );
    }

    #[test]
    fn a_page_keeps_only_its_own_changes_if_a_job_happens_to_run_meanwhile() {
        let thumbnail =
            Event { peer: Peer::File("/data/small.png".into()), ..write(WORKER, DATABASE, "none") };
        let of_the_job =
            [Asset::Table(DATABASE, "public.pictures".into()), Asset::File(WORKER, "/data/small.png".into())];
        let of_the_page = [Asset::Keys(REDIS, "session".into()), Asset::Table(DATABASE, "log".into())];
        let added =
            |assets: &[Asset]| Footprint::from_iter(assets.iter().map(|asset| (asset.clone(), Touch::Added)));
        let own = vec![
            write(WEB, REDIS, "session"),
            write(WEB, DATABASE, "log"),
            write(WORKER, DATABASE, "log"),
            write(WORKER, DATABASE, "pictures"),
            thumbnail,
        ];
        let changes = &added(&of_the_job) | &added(&of_the_page);
        let page = StepProfile { is_safe: true, own, changes, ..StepProfile::default() };
        let mut all = rehearsal(vec![step_that_adds_to("uploads"), page]);
        credit_the_jobs(&mut all);
        assert!(all.profiles[0].late_changes == added(&of_the_job));
        assert!(all.profiles[1].changes == added(&of_the_page));
    }

    #[test]
    fn a_worker_has_to_touch_the_store_of_a_change_but_may_do_so_while_that_is_read() {
        let count = Statement { calls_a_function: true, ..Statement::default() };
        let unheard = |server| event(WORKER, server, Statement { is_opaque: true, ..Statement::default() });
        let is_the_job_s = |own: Vec<Event>, late: Vec<Event>| {
            let own = [vec![event(WEB, DATABASE, count.clone())], own].concat();
            let changes = [(Asset::Table(DATABASE, "pictures".into()), Touch::Added)].into();
            let page = StepProfile { is_safe: true, own, late, changes, ..StepProfile::default() };
            !changes_of_workers(&rehearsal(Vec::new()), &page).is_empty()
        };
        assert!(is_the_job_s(vec![], vec![write(WORKER, DATABASE, "pictures")]));
        assert!(is_the_job_s(vec![unheard(DATABASE)], vec![]));
        assert!(!is_the_job_s(vec![unheard(REDIS)], vec![]));
        assert!(!is_the_job_s(vec![], vec![write(WEB, DATABASE, "pictures")]));
        assert!(!is_the_job_s(
            vec![write(WEB, DATABASE, "pictures")],
            vec![write(WORKER, DATABASE, "pictures")]
        ));
    }

    #[test]
    fn a_command_that_writes_to_sqlite_is_no_read_even_if_no_row_changes() {
        let sessions = (Asset::Table(WEB, "sessions".into()), Touch::Added);
        let role = |file: &str, act, changes: &[(Asset, Touch)]| {
            let event = Event { peer: Peer::File(file.into()), act, ..event(WEB, WEB, Default::default()) };
            let changes = changes.iter().cloned().collect();
            let command = StepProfile { own: vec![event], changes, ..StepProfile::default() };
            let mut all = Rehearsal { bookkeeping: [sessions.clone()].into(), ..Rehearsal::default() };
            all.stores.sqlite.insert((WEB, "/app.db".into()));
            let page = Reply { status: Some(200), body: r#"{"a": 1}"#.into(), ..Reply::default() };
            by_its_changes(&all, &command, &Answer::of(Some(page), [0; 2]))
        };
        let (is_a_read, is_no_read) = ((Effect::Unknown, true), (Effect::Unknown, false));
        for file in ["/app.db-journal", "/app.db-wal", "/app.db"] {
            assert!(role(file, Act::Write, &[]) == is_no_read, "{file}");
            assert!(role(file, Act::Write, std::slice::from_ref(&sessions)) == is_a_read, "{file}");
        }
        // A connection that only reads takes locks, makes an empty log, and keeps the index.
        for (file, act) in [("/app.db", Act::Lock), ("/app.db-wal", Act::Change), ("/app.db-shm", Act::Write)]
        {
            assert!(role(file, act, &[]) == is_a_read, "{file}");
        }
    }

    #[test]
    fn a_page_with_a_directory_of_its_own_writes_data() {
        let profile = |name: &str, asset| StepProfile {
            name: name.into(),
            is_safe: name.starts_with("GET"),
            changes: [(asset, Touch::Added)].into(),
            ..StepProfile::default()
        };
        let pages =
            ('a'..='z').take(MANY_PAGES).map(|it| (format!("GET /{it}"), format!("/tmp/cache/{it}/page")));
        let downloads = ["GET /files/1", "GET /files/2 #2"].map(|it| (it.into(), "/data/downloads".into()));
        let profiles = pages.chain(downloads).map(|(name, file)| profile(&name, Asset::File(0, file)));
        let profiles = profiles.chain([profile("POST /a", Asset::Table(1, "a".into()))]);
        let all = Rehearsal { profiles: profiles.collect(), ..Rehearsal::default() };
        let effect = |page: usize| by_its_changes(&all, &all.profiles[page], &Answer::default()).0;
        assert!(effect(0) == Effect::None && effect(MANY_PAGES) == Effect::Writes);
    }
}
