//! What a server wrote while it handled a request whose value cannot be seen in files.

use super::syncs::Spot;
use super::violation::Subject;
use super::{Plot, Weight};
use crate::facts::What;
use crate::operations::{is_read, written};
use crate::run::Id;
use crate::trail::Value;
use crate::words::file_of;

impl Plot<'_> {
    /// A write is told only if it cannot be that of another request, and if there is no choice between files.
    pub(super) fn tell_writes_during(&mut self, subject: &Subject<'_>) {
        let run = self.run;
        let Some(operation) = subject.operations.first().filter(|it| !is_read(it)) else { return };
        let (requests, value) = (run.requests_of(operation), written(operation));
        let (Some(&first), Some(reply)) =
            (requests.first(), requests.last().and_then(|id| run.reply_to(*id)))
        else {
            return;
        };
        let server = run.events[reply].machine;
        let spot = |write: Id| match run.what(write) {
            Some(What::Writes { file, path, offset, .. }) if run.events[write].machine == server => {
                Some(Spot { write, file: *file, path, offset: *offset })
            }
            _ => None,
        };
        let mut spots = Vec::from_iter(
            (first..reply).filter(|id| run.read_before(first, *id).is_some()).filter_map(spot),
        );
        if spots.is_empty() && subject.is_loss {
            let server = run.name(server);
            self.notes.push(format!(
                "No write to a file of {server} was recorded between that request and its reply."
            ));
        }
        let is_suspect = self.suspects();
        spots.retain(|spot| is_suspect(spot.file) && value.is_none_or(|it| self.may_hold(spot.write, it)));
        if value.is_some_and(|it| self.is_passed_over(it)) {
            spots.clear();
        }
        let spot = spots.last().filter(|last| spots.iter().all(|it| it.file == last.file));
        if let Some(spot) = spot.filter(|it| !self.may_be_anothers(it.write, reply)) {
            let text = self.write_in_words(spot.write);
            self.add(spot.write, if subject.is_loss { Weight::Odd } else { Weight::Context }).text = text;
            if subject.is_loss {
                self.tell_fate(spot, None);
            }
        } else if let Some(value) = value.filter(|_| subject.is_loss) {
            self.note_unwritten(value, operation.begin_ns);
        }
    }

    /// Whether files show most values, and not this one. What was written for it is then something else.
    fn is_passed_over(&self, value: u64) -> bool {
        let is_stored = |value: &&u64| {
            let trail = self.trails.follow(self.run, &Value::Number(**value));
            trail.iter().any(|it| matches!(self.run.what(it.event), Some(What::Writes { .. })))
        };
        let all = &self.trails.writers;
        !is_stored(&&value) && all.keys().filter(is_stored).count() * 2 > all.len()
    }

    /// False for plain text without the value.
    fn may_hold(&self, write: Id, value: u64) -> bool {
        let Some(What::Writes { bytes, .. }) = self.run.what(write) else { return false };
        let is_binary = |byte: &u8| !byte.is_ascii_graphic() && !byte.is_ascii_whitespace();
        bytes.length > bytes.kept.len() as u64
            || bytes.kept.iter().any(is_binary)
            || self.trails.tokens.is_in(value, &bytes.kept)
    }

    /// Whether the server had another request in hand, unless each has a thread of its own.
    fn may_be_anothers(&self, write: Id, reply: Id) -> bool {
        let (run, event) = (self.run, self.run.events[write]);
        let is_of_the_writer = |id: Id| run.events[id].thread == event.thread;
        let is_in_hand = |request: Id| {
            run.events[request].to == Some(event.machine)
                && run.read_before(request, write).is_some()
                && run.reply_to(request).is_none_or(|other| {
                    other > write && (is_of_the_writer(other) || !is_of_the_writer(reply))
                })
        };
        let under_way = run
            .facts
            .operations
            .iter()
            .filter(|it| it.begin_ns <= event.at_ns && it.end_ns.is_none_or(|ns| ns >= event.at_ns));
        let born_ns = (0..write)
            .rev()
            .find(|id| {
                run.events[*id].machine == event.machine && matches!(run.what(*id), Some(What::Starts { .. }))
            })
            .map_or(0, |id| run.at(id));
        let requests =
            under_way.filter(|it| it.begin_ns >= born_ns && !is_read(it)).map(|it| run.requests_of(it));
        requests.filter(|all| !all.contains(&run.request_of(reply))).flatten().any(is_in_hand)
    }

    /// Says so if neither the content nor the name of any file has had the value.
    fn note_unwritten(&mut self, value: u64, since_ns: u64) {
        let (run, tokens) = (self.run, &self.trails.tokens);
        let may_have = |id: Id| {
            let path = run.what(id).and_then(file_of).map(|(_, path)| path);
            self.may_hold(id, value) || path.is_some_and(|path| tokens.is_in(value, path.as_bytes()))
        };
        if !run.facts.is_cut && !run.between(since_ns, self.seen_ns).any(may_have) {
            let name = run.quote(|| tokens.name(value)).unwrap_or("in question".into());
            self.notes.push(format!(
                "The value {name} was never written to a file in the form in which it was sent."
            ));
        }
    }
}
