//! What events of one sort have in common, whatever their numbers, times and replicas.

use crate::facts::What;
use crate::run::{Id, Run};
use crate::wire::Protocol;
use crate::words::file_of;

/// The text with `#` for each run of words that have digits, up to so many letters.
pub(crate) fn without_numbers(text: &str, most: usize) -> String {
    let (mut shape, mut gap) = (String::new(), String::new());
    for piece in text.split_inclusive(|letter: char| !letter.is_alphanumeric()) {
        let word = piece.trim_end_matches(|letter: char| !letter.is_alphanumeric());
        let is_number = word.contains(|letter: char| letter.is_ascii_digit());
        if !word.is_empty() {
            let before = std::mem::take(&mut gap);
            if !(is_number && shape.ends_with('#')) {
                shape.extend([before.as_str(), if is_number { "#" } else { word }]);
            }
        }
        gap.push_str(&piece[word.len()..]);
        if shape.len() >= most {
            return shape;
        }
    }
    shape + &gap
}

impl Run<'_> {
    /// The name that a machine shares with its replicas.
    pub(crate) fn group(&self, machine: usize) -> &str {
        let name = self.name(machine);
        name.rsplit_once('-')
            .filter(|(_, number)| number.parse::<u32>().is_ok())
            .map_or(name, |(group, _)| group)
    }

    pub(crate) fn are_replicas(&self, one: usize, other: usize) -> bool {
        one != other && self.group(one) == self.group(other)
    }

    /// Who does what. It may quote the program.
    pub(crate) fn shape(&self, id: Id) -> String {
        let event = self.events[id];
        let to = event.to.map(|to| format!(" → {}", self.group(to))).unwrap_or_default();
        let deed = match (self.message(id), self.what(id)) {
            (Some(message), _) if message.answers.is_some() => {
                let error = if message.is_error { without_numbers(&message.text, 40) } else { String::new() };
                format!("{} {error} to {}", message.kind, self.heading(self.request_of(id)))
            }
            (Some(_), _) => self.heading(id),
            (_, Some(What::Prints(line) | What::Note(line))) => without_numbers(line, 160),
            (_, Some(What::Writes { path, .. })) => format!("writes to {}", without_numbers(path, 160)),
            (_, Some(What::Datagram { port, .. })) => format!("a datagram to port {port}"),
            (_, Some(what)) if file_of(what).is_some() => without_numbers(&self.text(id), 160),
            _ => without_numbers(&self.text(id), 60),
        };
        format!("{}{to} {deed}", self.group(event.machine))
    }

    /// The part of a request that says what is asked for.
    fn heading(&self, request: Id) -> String {
        let Some(message) = self.message(request) else { return String::new() };
        let words = match message.protocol {
            Protocol::Postgres | Protocol::Mysql => 4,
            Protocol::Http | Protocol::Mongodb => 2,
            _ => return message.kind.clone(),
        };
        let heading = Vec::from_iter(message.text.split(' ').take(words)).join(" ");
        without_numbers(heading.split('?').next().unwrap_or_default(), 60)
    }
}
