//! Follows values through the messages, files and log lines of all machines.
//!
//! A value that was sent within a word, as in `item-7`, is followed as that word. Others are small numbers, and so are
//! lengths, indices and ports. What tells them apart is the text before them: `"order":` is followed by values if the
//! numbers after it are values, none of which comes before its operation. In a file, they must also be no counter.

use crate::counters::{FEWEST, Firsts, Series, is_in_hand};
use crate::facts::What;
use crate::operations::written;
use crate::run::{Id, Run};
use crate::shape::without_numbers;
use crate::tokens::{Tokens, numbers};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The letters before a number that say what it is.
const CONTEXT: usize = 10;
/// Values come to most places within this time. A counter that lags behind them falls back further.
const LAG_NS: u64 = 5_000_000_000;

/// A number of so many digits is an identifier, and cannot be mistaken for another.
const LONG_NUMBER: usize = 12;
/// Words after which a number is no value.
const POSITIONS: [&str; 6] = ["index", "term", "offset", "revision", "line", "code"];

/// What is followed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Value {
    /// One that an operation writes.
    Number(u64),
    /// An identifier that the system has made up.
    Word(String),
}

/// An event that has a value, and the byte of its payload at which that stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sighting {
    pub(crate) event: Id,
    pub(crate) place: usize,
}

pub(crate) struct Trails {
    /// Each value that one operation alone writes, with that operation.
    pub(crate) writers: BTreeMap<u64, usize>,
    pub(crate) tokens: Tokens,
    /// In order of time, and once for each event.
    numbers: BTreeMap<u64, Vec<Sighting>>,
}

/// A group of machines, a kind of event, and the text before a number.
type Context<'a> = (&'a str, u8, [u8; CONTEXT]);

impl Run<'_> {
    /// What a program has sent, stored or printed with this event.
    pub(crate) fn payload(&self, id: Id) -> Option<&[u8]> {
        match (self.message(id), self.what(id)) {
            (Some(message), _) => Some(message.text.as_bytes()),
            (_, Some(What::Writes { bytes, .. } | What::Datagram { bytes, .. })) => Some(&bytes.kept),
            (_, Some(What::Prints(line))) => Some(line.as_bytes()),
            _ => None,
        }
    }

    /// Whether it is a reply to a client, which may list every value there is.
    pub(crate) fn is_answer_to_client(&self, id: Id) -> bool {
        self.events[id].to.is_some_and(|to| self.is_client(to))
    }
}

impl Trails {
    pub(crate) fn of(run: &Run<'_>) -> Self {
        let mut all = BTreeMap::<u64, Vec<usize>>::new();
        for (place, operation) in run.facts.operations.iter().enumerate() {
            written(operation).into_iter().for_each(|value| all.entry(value).or_default().push(place));
        }
        let writers = BTreeMap::from_iter(
            all.into_iter().filter(|(_, all)| all.len() == 1).map(|(it, all)| (it, all[0])),
        );
        let mut trails = Trails { tokens: Tokens::of(run, &writers), writers, numbers: BTreeMap::new() };
        trails.numbers = trails.sightings(run);
        trails
    }

    fn sightings(&self, run: &Run<'_>) -> BTreeMap<u64, Vec<Sighting>> {
        let Trails { writers, tokens, .. } = self;
        let mut words = Vec::new();
        let begin_ns = |number: &u64| Some(run.facts.operations[*writers.get(number)?].begin_ns);
        let (mut contexts, mut found) = (HashMap::<_, Firsts>::new(), Vec::new());
        for event in run.all().filter(|id| !writers.is_empty() && !run.is_answer_to_client(*id)) {
            let (payload, at_ns) = (run.payload(event).unwrap_or_default(), run.at(event));
            for (place, number) in numbers(payload) {
                let context = context_of(run, &Sighting { event, place });
                contexts.entry(context).or_default().entry(number).or_insert(at_ns);
                if begin_ns(&number).is_none_or(|begin_ns| begin_ns > at_ns) {
                    continue;
                }
                if tokens.is_word_at(number, payload, place) {
                    words.push((number, Sighting { event, place }));
                } else if tokens.is_plain(number) {
                    found.push((number, Sighting { event, place }, context));
                }
            }
        }
        let verdicts = HashMap::<_, _>::from_iter(
            contexts.iter().map(|(key, firsts)| (*key, has_values(firsts, begin_ns))),
        );
        found.retain(|(.., context)| verdicts[context] != Some(false));
        self.drop_counters(run, &mut found);
        let mut numbers = BTreeMap::<u64, Vec<Sighting>>::new();
        let rivals = Rivals::of(run, found.iter().map(|(_, it, _)| it));
        for (number, sighting, context) in found.into_iter().filter(|(_, it, _)| !rivals.outrank(run, it)) {
            // In a short run, or in a line that is printed once, only its time speaks for it.
            let operation = &run.facts.operations[writers[&number]];
            let until_ns = match number {
                0..10 => operation.end_ns.unwrap_or(operation.begin_ns),
                10..1000 => operation.begin_ns + LAG_NS,
                _ => u64::MAX,
            };
            let is_known = |it: &Sighting| context_of(run, it) == context;
            let trail = numbers.entry(number).or_default();
            if verdicts[&context].unwrap_or_else(|| {
                !context.2.starts_with(&[0])
                    && (run.at(sighting.event) <= until_ns || trail.iter().any(is_known))
            }) && trail.last().is_none_or(|last| last.event != sighting.event)
            {
                trail.push(sighting);
            }
        }
        for (number, sighting) in words.into_iter().rev() {
            numbers.entry(number).or_default().insert(0, sighting);
        }
        for trail in numbers.values_mut() {
            trail.sort_by_key(|it| it.event);
            trail.dedup_by_key(|it| it.event);
        }
        numbers
    }

    /// Leaves out the numbers in files that may be something else.
    fn drop_counters(&self, run: &Run<'_>, found: &mut Vec<(u64, Sighting, Context<'_>)>) {
        let shape = |id| match run.what(id)? {
            What::Writes { path, .. } => Some((id, without_numbers(path, usize::MAX))),
            _ => None,
        };
        let files = HashMap::<Id, String>::from_iter(run.all().filter_map(shape));
        let mut places = HashMap::<_, (Firsts, u64)>::new();
        for (number, Sighting { event, .. }, context) in &*found {
            if let Some(file) = files.get(event) {
                let (firsts, last_ns) = places.entry((file, *context)).or_default();
                *last_ns = run.at(*event);
                firsts.entry(*number).or_insert(*last_ns);
            }
        }
        let series =
            HashMap::<_, _>::from_iter(places.iter().map(|(place, (firsts, last_ns))| {
                (*place, Series::of(firsts, run, &self.writers, *last_ns))
            }));
        let proven = Vec::from_iter(
            places
                .iter()
                .filter(|(place, _)| series[*place] == Series::Values)
                .map(|(place, (firsts, _))| (place.1.0, firsts)),
        );
        found.retain(|(number, Sighting { event, place }, context)| {
            let Some(file) = files.get(event) else { return true };
            // Where the machine's values skip this one, a series that has it counts something else.
            let skips = |(group, firsts): &(&str, &Firsts)| {
                *group == context.0
                    && !firsts.contains_key(number)
                    && firsts.contains_key(&number.saturating_add(1))
            };
            match series[&(file, *context)] {
                Series::Values => true,
                Series::Sparse => false,
                Series::Regular => {
                    self.tokens.ends_with_a_sent_word(&run.payload(*event).unwrap_or_default()[..*place])
                        && !proven.iter().any(skips)
                        && is_in_hand(
                            run,
                            &run.facts.operations[self.writers[number]],
                            places[&(file, *context)].0[number],
                        )
                }
            }
        });
    }

    pub(crate) fn name(&self, value: &Value) -> String {
        match value {
            Value::Number(number) => self.tokens.name(*number),
            Value::Word(word) => word.clone(),
        }
    }

    pub(crate) fn follow(&self, run: &Run<'_>, value: &Value) -> Vec<Sighting> {
        match value {
            Value::Number(number) => self.numbers.get(number).cloned().unwrap_or_default(),
            Value::Word(word) => {
                let sighting = |event| Some(Sighting { event, place: find_word(run.payload(event)?, word)? });
                run.all().filter_map(sighting).collect()
            }
        }
    }

    /// The values in a text, such as an invariant's output, the first one first.
    pub(crate) fn values_in(&self, text: &str) -> Vec<Value> {
        let is_part = |letter: char| letter.is_alphanumeric() || "-_.".contains(letter);
        let value = |word: &str| match word.parse::<f64>() {
            Ok(_) if word.len() >= LONG_NUMBER && !word.contains('.') => Some(Value::Word(word.into())),
            Ok(_) => word.parse().ok().filter(|number| self.writers.contains_key(number)).map(Value::Number),
            Err(_) => (word.len() >= 3
                && word.contains(char::is_alphabetic)
                && word.contains(|it: char| it.is_ascii_digit()))
            .then(|| Value::Word(word.into())),
        };
        let mut seen = BTreeSet::new();
        let words = text.split(|letter| !is_part(letter)).map(|word| word.trim_matches(['.', '-']));
        let mut before = "";
        let words = words
            .filter(|word| !word.is_empty() && !POSITIONS.contains(&std::mem::replace(&mut before, word)));
        words.filter_map(value).filter(|value| seen.insert(value.clone())).collect()
    }
}

/// A serial number keeps step with the values until one is lost, and then has the number of that very value. So where a
/// record has numbers under several keys, those of the clients' requests count, and `id` counts last.
struct Rivals {
    of_requests: BTreeSet<Vec<u8>>,
    /// The highest rank of a key in each event.
    best: HashMap<Id, u8>,
}

impl Rivals {
    fn of<'s>(run: &Run<'_>, all: impl Iterator<Item = &'s Sighting> + Clone) -> Self {
        let requests = all
            .clone()
            .filter(|it| run.is_client(run.events[it.event].machine) && run.message(it.event).is_some());
        let mut rivals =
            Rivals { of_requests: requests.filter_map(|it| key_of(run, it)).collect(), best: HashMap::new() };
        for sighting in all {
            let rank = rivals.rank(run, sighting).unwrap_or(0);
            rivals.best.entry(sighting.event).and_modify(|best| *best = rank.max(*best)).or_insert(rank);
        }
        rivals
    }

    fn rank(&self, run: &Run<'_>, sighting: &Sighting) -> Option<u8> {
        let key = key_of(run, sighting)?;
        Some(if self.of_requests.contains(&key) { 2 } else { u8::from(key != b"id") })
    }

    fn outrank(&self, run: &Run<'_>, sighting: &Sighting) -> bool {
        self.rank(run, sighting)
            .is_some_and(|rank| self.best.get(&sighting.event).is_some_and(|best| *best > rank))
    }
}

/// The `order` of `"order": 7` or `order=7`, in lower case.
fn key_of(run: &Run<'_>, sighting: &Sighting) -> Option<Vec<u8>> {
    let before = &run.payload(sighting.event)?[..sighting.place];
    let gap = before.iter().rev().take_while(|byte| b"\"': =".contains(byte)).count();
    let (before, gap) = before.split_at(before.len() - gap);
    let letters = before.iter().rev().take(4 * CONTEXT).take_while(|byte| byte.is_ascii_alphabetic()).count();
    (letters > 0 && gap.iter().any(|byte| b":=".contains(byte)))
        .then(|| before[before.len() - letters..].to_ascii_lowercase())
}

/// Whether the numbers after a context are values; `None` if they are too few to tell.
fn has_values(firsts: &Firsts, begin_ns: impl Fn(&u64) -> Option<u64>) -> Option<bool> {
    let lag_ns = |(number, at_ns): (&u64, &u64)| at_ns.checked_sub(begin_ns(number)?);
    let mut lags = Vec::from_iter(firsts.iter().filter_map(lag_ns));
    lags.sort_unstable();
    let most_are = lags.len() * 10 >= firsts.len() * 9;
    (firsts.len() >= FEWEST || !most_are).then(|| most_are && lags[lags.len() / 4] < LAG_NS)
}

fn context_of<'a>(run: &'a Run<'_>, &Sighting { event, place }: &Sighting) -> Context<'a> {
    (
        run.group(run.events[event].machine),
        run.kind(event) as u8,
        context(&run.payload(event).unwrap_or_default()[..place]),
    )
}

/// The end of the text before a number, with one `#` for the digits of each earlier number.
fn context(before: &[u8]) -> [u8; CONTEXT] {
    let is_text = |byte: &&u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
    let (mut context, mut length) = ([0; CONTEXT], 0_usize);
    for byte in before.iter().rev().take(4 * CONTEXT).take_while(is_text) {
        let letter = if byte.is_ascii_digit() { b'#' } else { *byte };
        if length < CONTEXT && !(letter == b'#' && context[..length].ends_with(b"#")) {
            context[length] = letter;
            length += 1;
        }
    }
    context
}

fn find_word(bytes: &[u8], word: &str) -> Option<usize> {
    let is_letter =
        |place: Option<usize>| place.and_then(|it| bytes.get(it)).is_some_and(u8::is_ascii_alphanumeric);
    let mut places = memchr::memmem::find_iter(bytes, word);
    places.find(|place| !is_letter(place.checked_sub(1)) && !is_letter(Some(place + word.len())))
}
