//! The lines of the application that send the deciding statements.
//!
//! A fork plays the scene up to a statement, and the lab takes the stack there. Which frame is *the* line follows from
//! the stacks of other statements: a helper that sends them all, and a dispatcher that calls all handlers, are in those too.

use super::Wording;
use crate::judge::{Alarm, Observations};
use crate::lab::{Lab, Sample, Stack};
use crate::observation::Observation;
use crate::player::{Player, effect_of};
use crate::rehearsal::bare;
use crate::scene::{Depth, Fault, Scene};
use crate::state::Change;
use reports::record::{Frame, Source};
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;

/// With the line itself.
const MOST_FRAMES: usize = 4;
const MOST_SIBLINGS: usize = 2;
const MOST_STRANGERS: usize = 3;
/// They start a server, and are in every stack.
const ENTRY_POINTS: [&str; 2] = ["<module>", "main.main"];

/// The part that a statement has in the damage, and its place among the events.
type Wanted = (&'static str, usize);

fn directory(frame: &Frame) -> &str {
    frame.file.rsplit_once('/').map_or("", |it| it.0)
}

fn is_named_after(frame: &Frame, table: &str) -> bool {
    let letters = |text: &str| text.to_lowercase().replace(['_', '-'], "");
    let name = frame.file.rsplit('/').next().unwrap_or_default();
    letters(&format!("{name} {}", frame.function)).contains(letters(table).trim_end_matches('s'))
}

/// Whether it is named like the function of a driver that it wraps, or calls one of its own name, as a hook calls the one
/// that it overrides.
fn only_passes_it_on(frame: &Frame) -> bool {
    let name = frame.function.rsplit(['.', ':']).next().unwrap_or_default().to_lowercase();
    let line = frame.text.to_lowercase();
    let calls_its_namesake = [")", "super", "parent", "model"]
        .iter()
        .any(|base| [".", "::"].iter().any(|separator| line.contains(&format!("{base}{separator}{name}("))));
    ["exec", "execute", "query", "queryrow"].contains(&name.trim_end_matches("context")) || calls_its_namesake
}

/// The frames by which `another` step sends the same write. Those in a function that also sends one of the `other`
/// deciding statements are left out: the defect may well be there.
fn shared_helpers(another: Stack, other: &[Stack]) -> Stack {
    let decides = |frame: &Frame| {
        other.iter().flatten().any(|(own, _)| (&own.file, &own.function) == (&frame.file, &frame.function))
    };
    another.into_iter().filter(|(frame, _)| !decides(frame)).collect()
}

async fn take<L: Lab>(
    player: &Player<'_, L>,
    scene: &Scene,
    (place, event): (usize, &Event),
    provokes: bool,
) -> Stack {
    let play = Box::pin(async { drop(player.play(scene).await) });
    player.lab.stack_at(Sample { place, event: event.clone(), provokes }, play).await
}

/// The line of a stack, and its callers. `siblings` are of the same request, and the `stranger` has the frames of other steps.
fn choose(stack: &Stack, (siblings, stranger): (&[&Stack], &Stack), table: Option<&str>) -> Vec<Frame> {
    let is_in = |other: &Stack, frame: &Frame| {
        other.iter().any(|it| (&it.0.file, it.0.line) == (&frame.file, frame.line))
    };
    let is_shared = |frame: &Frame| is_in(stranger, frame) || siblings.iter().any(|it| is_in(it, frame));
    let among = |takes_installed: bool| {
        let own =
            stack.iter().filter(|it| (takes_installed || !it.1) && !ENTRY_POINTS.contains(&&*it.0.function));
        let own = Vec::from_iter(own.map(|it| &it.0));
        // One line may send several statements.
        let mut first = own
            .iter()
            .position(|it| !is_shared(it))
            .or_else(|| own.iter().position(|it| !is_in(stranger, it)))?;
        // A library that was copied into the repository has further frames beside its shared ones.
        let beside = |frame: &Frame| {
            BTreeSet::from_iter(
                own[..first].iter().filter(|it| directory(it) == directory(frame)).map(|it| &it.file),
            )
        };
        let is_a_library =
            Some(beside(own[first])).is_some_and(|it| it.len() > 1 && it.contains(&own[first].file));
        let is_telling = |frame: &Frame| table.is_some_and(|it| is_named_after(frame, it));
        let beyond = (first..own.len()).find(|it| beside(own[*it]).is_empty() || is_telling(own[*it]));
        first = beyond
            .filter(|it| (is_a_library || is_telling(own[*it])) && !is_in(stranger, own[*it]))
            .unwrap_or(first);
        let is_passed = |it: &usize| {
            only_passes_it_on(own[*it]) && own.get(it + 1).is_some_and(|it| !is_in(stranger, it))
        };
        first += (first..own.len()).take_while(is_passed).count();
        let frames = own[first..].iter().filter(|it| !is_in(stranger, it)).take(MOST_FRAMES);
        Some(frames.map(|it| (*it).clone()).collect())
    };
    among(false).or_else(|| among(true)).unwrap_or_default()
}

impl Wording<'_> {
    fn changes(&self, event: &Event, lead: &Change) -> bool {
        match lead.call() {
            Some(call) => effect_of(event, &self.setting.machines).is_some_and(|it| it == call),
            None => event.statement.writes.iter().any(|it| Some(bare(it)) == lead.table()),
        }
    }

    fn deciding(
        &self,
        alarm: &Alarm,
        seen: &Observation,
        lead: Option<&Change>,
        all: &Observations,
    ) -> Vec<Wanted> {
        let events = &seen.events;
        let is_own = |it: &usize| !seen.is_of_the_rival(&events[*it]) && events[*it].act == Act::Send;
        let writes = Vec::from_iter(
            (0..events.len())
                .filter(is_own)
                .filter(|it| lead.is_some_and(|lead| self.changes(&events[*it], lead))),
        );
        let is_one = BTreeSet::from_iter(writes.iter().map(|it| events[*it].shape())).len() == 1;
        let only = writes.first().filter(|_| is_one).map(|it| ("The write", *it));
        let Some(caught) = seen.caught else {
            return match alarm.scene.is_a_power_loss() {
                true => Vec::from_iter(
                    self.unsynced_change(events).map(|it| ("The write that is not synced", it)),
                ),
                false => Vec::from_iter(only),
            };
        };
        let is_with_it = |it: &usize| {
            let [own, aimed] =
                [*it, caught].map(|it| (events[it].connection, events[it].statement.transaction));
            own == aimed
        };
        // A commit is often the framework's, so the first write of its transaction stands for it.
        let is_a_commit = events[caught].act == Act::Send && !events[caught].statement.does_work;
        let first =
            (0..caught).filter(is_with_it).find(|it| is_a_commit && !events[*it].statement.writes.is_empty());
        let mut unheard = self.transactions_until_the_point(seen);
        let first = first.or(unheard.pop().map(|it| it.write));
        let point = first.or(Some(caught).filter(|it| !is_a_commit && events[*it].act != Act::Callback));
        if alarm.scene.is_a_race() {
            let write = writes.iter().min_by_key(|it| (**it != caught, **it < caught && !is_with_it(it)));
            let write = write
                .map(|it| ("The write", *it))
                .or(point.map(|it| ("The write that the other request overtakes", it)));
            let read = self.stale_read(alarm, seen, lead, all).map(|it| ("The read that goes stale", it));
            return write.into_iter().chain(read).collect();
        }
        let is_done = |it: &&usize| match alarm.scene.fault() {
            Some(Fault::Kill | Fault::Outage) => **it < caught && !(is_a_commit && is_with_it(it)),
            Some(Fault::LostReply) => **it <= caught,
            _ => true,
        };
        let done = writes.iter().find(is_done).filter(|_| lead.is_some_and(|it| it.got.is_some()));
        let role = if matches!(alarm.scene.fault(), Some(Fault::Kill | Fault::Outage | Fault::LostReply)) {
            "Where it breaks off"
        } else {
            "Where it is held"
        };
        let point = point.filter(|it| Some(it) != done).map(|it| (role, it));
        let stays =
            unheard.first().filter(|_| unheard.len() == 1).map(|it| ("The write that stays", it.write));
        done.map(|it| ("The write", *it)).or(stays).into_iter().chain(point).collect()
    }

    /// A read of the held request, of a table that its rival then writes.
    fn stale_read(
        &self,
        alarm: &Alarm,
        seen: &Observation,
        lead: Option<&Change>,
        all: &Observations,
    ) -> Option<usize> {
        let (events, caught) = (&seen.events, seen.caught?);
        let of_the_rival = events.iter().filter(|it| seen.is_of_the_rival(it));
        let written = BTreeSet::from_iter(of_the_rival.flat_map(|it| &it.statement.writes));
        let is_stale = |it: &usize| {
            events[*it].statement.writes.is_empty()
                && events[*it].statement.reads.iter().any(|it| written.contains(it))
        };
        let reads = Vec::from_iter((0..caught).filter(is_stale));
        let is_of_the_damage = |it: &&usize| {
            events[**it].statement.reads.iter().any(|it| Some(bare(it)) == lead.and_then(Change::table))
        };
        let only = |own: Vec<&usize>| {
            own.last()
                .filter(|last| own.iter().all(|it| events[**it].shape() == events[***last].shape()))
                .map(|it| **it)
        };
        // After its rival, the request takes another course. The read before that is the check.
        let turned = Vec::from_iter(alarm.scene.requests.iter().rev().cloned());
        let check = [Depth::Shown, Depth::Stored]
            .into_iter()
            .find_map(|it| all.of(&Scene::reference(&turned, it)))
            .and_then(|serial| {
                let is_said = |it: &Event| {
                    it.act == Act::Send && it.statement.does_work && self.setting.rehearsal.is_foreground(it)
                };
                let second = serial.get().answers.get(1)?;
                let mut later = serial
                    .get()
                    .events
                    .iter()
                    .filter(|it| (second.sent_ns..=second.at_ns).contains(&it.at_ns) && is_said(it));
                let mut own = (0..events.len())
                    .filter(|it| is_said(&events[*it]) && !seen.is_of_the_rival(&events[*it]))
                    .peekable();
                let mut last = None;
                while let Some(place) =
                    own.next_if(|it| later.next().is_some_and(|other| other.shape() == events[*it].shape()))
                {
                    last = Some(place);
                }
                last.filter(|it| own.peek().is_some() && reads.contains(it))
            });
        let of_the_damage = || only(reads.iter().filter(is_of_the_damage).collect());
        check.or_else(of_the_damage).or_else(|| only(reads.iter().collect()))
    }

    /// Other statements of the same request, the nearest writes first.
    fn siblings(&self, seen: &Observation, wanted: &[Wanted]) -> Vec<usize> {
        let (events, first) = (&seen.events, wanted[0].1);
        let mut shapes = BTreeSet::from_iter(wanted.iter().map(|it| events[it.1].shape()));
        let unheard = Vec::from_iter(self.transactions(seen, false).iter().map(|it| it.write));
        let is_a_sibling = |it: &usize| {
            let own = &events[*it];
            (unheard.contains(it)
                || own.act == Act::Send
                    && own.statement.does_work
                    && self.setting.rehearsal.is_foreground(own))
                && own.actor == events[first].actor
                && !seen.is_of_the_rival(own)
                && wanted.iter().all(|own| own.1 != *it)
        };
        let mut all = Vec::from_iter((0..events.len()).filter(is_a_sibling));
        all.sort_by_key(|it| (events[*it].statement.writes.is_empty(), it.abs_diff(first)));
        all.retain(|it| unheard.contains(it) || shapes.insert(events[*it].shape()));
        all.into_iter().take(MOST_SIBLINGS).collect()
    }

    /// The steps that can be sent now, and have another handler than this one.
    fn other_steps(&self, step: usize) -> impl Iterator<Item = usize> {
        let rehearsal = &self.setting.rehearsal;
        let is_given =
            |name: &usize| rehearsal.profiles[..self.setting.step].iter().any(|it| it.gives.contains(name));
        // Steps that send much the same to one route have one handler.
        let request =
            |it: usize| (&rehearsal.profiles[it].method, rehearsal.profiles[it].path.split('?').next());
        let tables =
            |it: usize| BTreeSet::from_iter(rehearsal.data_changes(&rehearsal.profiles[it]).map(|it| &it.0));
        let is_alike = move |it: usize| {
            rehearsal.action_name(it) == rehearsal.action_name(step)
                || request(it) == request(step) && tables(it) == tables(step)
        };
        (0..rehearsal.profiles.len()).filter(move |other| {
            let profile = &rehearsal.profiles[*other];
            !is_alike(*other) && profile.failure.is_none() && profile.needs.iter().all(is_given)
        })
    }

    /// Another step that sends the same statement, with its event.
    fn namesake(&self, step: usize, like: &Event) -> Option<(Scene, &Event)> {
        self.other_steps(step).find_map(|other| {
            let mut events = self.setting.rehearsal.profiles[other].own.iter();
            let event = events.find(|event| (event.actor, event.shape()) == (like.actor, like.shape()))?;
            Some((Scene::reference(&[other.into()], Depth::Stored), event))
        })
    }

    /// Other steps that can be sent now, if possible with a statement unlike any of the scene. One may be refused before that.
    fn strangers(
        &self,
        (step, seen): (usize, &Observation),
        like: &Event,
        writes: bool,
    ) -> Vec<(Scene, &Event)> {
        let rehearsal = &self.setting.rehearsal;
        let is_new = |it: &Event| seen.events.iter().all(|own| own.shape() != it.shape());
        let fits = |it: &&Event| match it.act {
            _ if it.actor != like.actor || it.peer != like.peer && it.file().is_none() => false,
            Act::Send if writes == it.statement.writes.is_empty() => false,
            Act::Send => it.statement.does_work && (writes || is_new(it)),
            act => writes && act == like.act && it.file().is_some() == like.file().is_some(),
        };
        // A layer over the database has one function for each verb.
        let unlikeness =
            |it: &Event| (!is_new(it), it.shape().split(' ').next() != like.shape().split(' ').next());
        let mut all = Vec::from_iter(self.other_steps(step).filter_map(|it| {
            Some((it, rehearsal.profiles[it].own.iter().filter(fits).min_by_key(|it| unlikeness(it))?))
        }));
        all.sort_by_key(|(it, event)| {
            (unlikeness(event), rehearsal.writes(*it) != writes, *it < step, it.abs_diff(step))
        });
        all.into_iter()
            .take(MOST_STRANGERS)
            .map(|(it, event)| (Scene::reference(&[it.into()], Depth::Stored), event))
            .collect()
    }

    /// The statements that matter in a failure.
    fn wanted<'o>(
        &self,
        alarm: &'o Alarm,
        all: &'o Observations,
    ) -> Option<(&'o Observation, Option<&'o Change>, Vec<Wanted>)> {
        let seen = all.of(&alarm.scene)?.get();
        let changes = self.by_weight(&alarm.damage.changes, seen);
        let lead = self.only_log(&changes).or(changes.first().copied());
        Some((seen, lead, self.deciding(alarm, seen, lead, all)))
    }

    /// All of the application's frames at the deciding statement, which takes one copy of the run, or two.
    pub(crate) async fn first_stack<L: Lab>(
        &self,
        (player, all): (&Player<'_, L>, &Observations),
        alarm: &Alarm,
    ) -> Option<Source> {
        let (seen, _, wanted) = self.wanted(alarm, all)?;
        let place = wanted.first()?.1;
        for provokes in [false, true] {
            let stack = take(player, &alarm.scene, (place, &seen.events[place]), provokes).await;
            if !stack.is_empty() {
                return Some(Source {
                    role: String::new(),
                    frames: stack.into_iter().map(|it| it.0).collect(),
                });
            }
        }
        None
    }

    /// For a failure, before the run itself has played its scene. There are none where no line is known.
    pub(crate) async fn sources<L: Lab>(
        &self,
        (player, all): (&Player<'_, L>, &Observations),
        alarm: &Alarm,
    ) -> Vec<Source> {
        let Some((seen, lead, wanted)) = self.wanted(alarm, all) else { return Vec::new() };
        let own = async |place: usize, provokes| {
            take(player, &alarm.scene, (place, &seen.events[place]), provokes).await
        };
        let (mut stacks, mut provokes) = (Vec::new(), false);
        for (_, place) in &wanted {
            let mut stack = own(*place, provokes).await;
            if stack.is_empty() && stacks.is_empty() {
                provokes = true;
                stack = own(*place, provokes).await;
            }
            stacks.push(stack);
        }
        if stacks.iter().all(Vec::is_empty) {
            return Vec::new();
        }
        let mut stranger = Stack::new();
        for place in self.siblings(seen, &wanted) {
            stacks.push(own(place, provokes).await);
        }
        // An error that is thrown anew has the line of its handler, whichever statement has failed.
        if provokes
            && (1..stacks.len()).any(|it| !stacks[it].is_empty() && stacks[..it].contains(&stacks[it]))
        {
            return Vec::new();
        }
        let step =
            if alarm.scene.strain().is_some() { alarm.scene.requests[0].step } else { self.setting.step };
        // Reads and writes may have helpers of their own.
        for writes in [false, true] {
            for (scene, event) in self.strangers((step, seen), &seen.events[wanted[0].1], writes) {
                let stack = take(player, &scene, (0, event), provokes).await;
                stranger.extend(stack.iter().cloned());
                if !stack.is_empty() {
                    break;
                }
            }
        }
        let (write, others) = (&seen.events[wanted[0].1], &stacks[1..wanted.len()]);
        if write.act == Act::Send
            && others.iter().any(|stack| !stack.is_empty())
            && let Some((scene, event)) = self.namesake(step, write)
        {
            stranger.extend(shared_helpers(take(player, &scene, (0, event), provokes).await, others));
        }
        let source = |(index, (role, _)): (usize, &Wanted)| {
            let siblings =
                Vec::from_iter(stacks.iter().enumerate().filter(|it| it.0 != index).map(|it| it.1));
            let frames = choose(&stacks[index], (&siblings, &stranger), lead.and_then(Change::table));
            (!frames.is_empty()).then(|| Source { role: (*role).to_owned(), frames })
        };
        wanted.iter().enumerate().filter_map(source).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each frame is a file, a line and a function. One in `site` is installed.
    fn stack(text: &str) -> Stack {
        let frame = |text: &str| {
            let profiles = Vec::from_iter(text.split(':'));
            let (file, line, function) =
                (profiles[0].to_owned(), profiles[1].parse().unwrap(), profiles[2].to_owned());
            (Frame { file, line, function, ..Frame::default() }, text.starts_with("site"))
        };
        text.split_whitespace().map(frame).collect()
    }

    fn line(own: &str, sibling: &str, stranger: &str) -> Option<String> {
        choose(&stack(own), (&[&stack(sibling)], &stack(stranger)), Some("tasks"))
            .first()
            .map(Frame::to_string)
    }

    #[test]
    fn a_helper_and_a_dispatcher_are_not_the_line() {
        let (own, stranger) = ("a:1:run a:20:pay a:90:route", "a:1:run a:50:list a:90:route");
        assert_eq!(line(own, "a:1:run a:19:pay a:90:route", "").unwrap(), "a:20 in pay");
        assert_eq!(line(own, own, stranger).unwrap(), "a:20 in pay");
        assert_eq!(line("a:90:route", "a:20:pay a:90:route", stranger), None);
        assert_eq!(line("db:5:DB.ExecContext a:20:pay", "", "").unwrap(), "a:20 in pay");
        assert_eq!(line("db:5:execute a:90:route", "", stranger).unwrap(), "db:5 in execute");
        assert_eq!(line("a:99:<module>", "", ""), None);
    }

    #[test]
    fn a_copied_library_is_passed_if_its_files_are_shared_or_a_frame_is_about_the_table() {
        let sibling = "lib/db:1:run lib/table:7:update app/user:3:touch";
        assert_eq!(
            line("lib/db:1:run lib/table:5:insert app/TaskModel:9:create", sibling, "").unwrap(),
            "app/TaskModel:9 in create"
        );
        assert_eq!(
            line("lib/db:1:run lib/table:5:insert app/views:9:post", sibling, "").unwrap(),
            "lib/table:5 in insert"
        );
        let own = "lib/db:1:run lib/table:7:update lib/table:9:save app/views:9:post";
        assert_eq!(line(own, sibling, "").unwrap(), "app/views:9 in post");
    }

    #[test]
    fn a_method_that_other_routes_save_through_is_the_line_only_if_it_also_reads() {
        let (write, another) = (stack("m:9:store a:21:toggle"), stack("m:9:store a:40:edit"));
        let line = |read: &str| {
            let read = stack(read);
            let shared = shared_helpers(another.clone(), std::slice::from_ref(&read));
            choose(&write, (&[&read], &shared), Some("tasks"))[0].to_string()
        };
        assert_eq!(line("a:20:toggle"), "a:21 in toggle");
        assert_eq!(line("m:7:store a:21:toggle"), "m:9 in store");
    }

    #[test]
    fn a_hook_that_calls_the_method_which_it_overrides_is_not_the_line() {
        let calls =
            ["super().save()", "super(Task, self).save()", "super.save(x);", "parent::save($options);"];
        for text in calls.into_iter().chain(["models.Model.save(self)"]) {
            let mut own = stack("m:9:Task.save a:21:toggle");
            own[0].0.text = text.into();
            assert_eq!(choose(&own, (&[], &Stack::new()), Some("tasks"))[0].to_string(), "a:21 in toggle");
        }
    }

    #[test]
    fn an_installed_application_counts_if_no_other_line_does() {
        assert_eq!(
            line("site/a:5:save main:2:serve", "", "site/a:9:get main:2:serve").unwrap(),
            "site/a:5 in save"
        );
        assert_eq!(line("site/a:5:save views:2:pay", "", "site/a:9:get").unwrap(), "views:2 in pay");
    }
}
