//! Series by their definitions, names and tags.
//!
//! A clone is cheap and stays as it is: queries look through one while new series come.

use super::command::{Definition, Kind, MAX_HELD_BYTES, MAX_SERIES};
use super::query::Select;
use columns::SharedMap;
use replica::machine::Room;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Numbers of series in rising order.
type Numbers = Arc<Vec<u32>>;

/// What a series takes in memory, about, beside its texts, which are there three times: in the log's form, in the
/// definition and as keys. All replicas must come to the same, so no machine is asked.
const SERIES_BYTES: usize = 300;
const TAG_BYTES: usize = 200;
const COPIES: usize = 3;

/// All series of a partition, numbered in the order in which they came.
#[derive(Clone, Default)]
pub struct Index {
    definitions: SharedMap<u32, Arc<Definition>>,
    numbers: Numbers,
    /// No number is used twice.
    next: u32,
    by_name: SharedMap<String, Numbers>,
    by_tag: SharedMap<(String, String), Numbers>,
    held_bytes: usize,
    /// What they may take.
    room: Room,
}

fn add<K: Ord + Clone>(lists: &mut SharedMap<K, Numbers>, key: &K, number: u32) {
    match lists.get_mut(key) {
        Some(list) => Arc::make_mut(list).push(number),
        None => drop(lists.insert(key.clone(), Arc::new(vec![number]))),
    }
}

fn except(list: &[u32], gone: &[u32]) -> Numbers {
    Arc::new(list.iter().copied().filter(|number| gone.binary_search(number).is_err()).collect())
}

fn prune<K: Ord + Clone>(lists: &mut SharedMap<K, Numbers>, keys: BTreeSet<&K>, gone: &[u32]) {
    for key in keys {
        let Some(list) = lists.get_mut(key) else { continue };
        *list = except(list.as_slice(), gone);
        if list.is_empty() {
            lists.remove(key);
        }
    }
}

fn bytes_of(definition: &Definition) -> usize {
    let tags = definition.tags.iter().map(|(key, value)| TAG_BYTES + COPIES * (key.len() + value.len()));
    SERIES_BYTES + COPIES * definition.name.len() + tags.sum::<usize>()
}

impl Index {
    /// Number of series.
    pub fn len(&self) -> usize {
        self.definitions.len()
    }

    /// What they take in memory.
    pub fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    /// From now on they may take that much.
    pub fn memory_is(&mut self, room: Room) {
        self.room = room;
    }

    /// True if no new series fits.
    pub fn is_full(&self) -> bool {
        self.len() >= MAX_SERIES
            || self.next == u32::MAX
            || self.held_bytes >= self.room.limit(MAX_HELD_BYTES)
    }

    /// True without series.
    pub fn is_empty(&self) -> bool {
        self.definitions.is_empty()
    }

    /// What a series is.
    pub fn definition(&self, number: u32) -> Option<&Definition> {
        self.definitions.get(&number).map(|definition| &**definition)
    }

    /// True if the series is a set.
    pub fn is_set(&self, number: u32) -> bool {
        self.definition(number).is_some_and(|definition| definition.kind == Kind::Set)
    }

    /// Takes a new series in; gives its number.
    pub fn insert(&mut self, definition: Definition) -> u32 {
        let number = self.next;
        self.put(number, definition);
        number
    }

    /// Takes a series back; false if its number cannot follow those before it.
    pub fn restore(&mut self, number: u32, definition: Definition) -> bool {
        let follows = number <= self.next && self.numbers.last().is_none_or(|last| *last < number);
        if follows {
            self.put(number, definition);
        }
        follows
    }

    /// Numbers below `next` were used, though their series may be gone.
    pub fn skip_to(&mut self, next: u32) {
        self.next = self.next.max(next);
    }

    fn put(&mut self, number: u32, definition: Definition) {
        self.skip_to(number.saturating_add(1));
        self.held_bytes += bytes_of(&definition);
        add(&mut self.by_name, &definition.name, number);
        for tag in &definition.tags {
            add(&mut self.by_tag, tag, number);
        }
        Arc::make_mut(&mut self.numbers).push(number);
        self.definitions.insert(number, Arc::new(definition));
    }

    /// Forgets the series with these numbers, which rise.
    pub fn remove(&mut self, numbers: &[u32]) {
        let gone: Vec<Arc<Definition>> =
            numbers.iter().filter_map(|number| self.definitions.remove(number)).collect();
        for definition in &gone {
            self.held_bytes -= bytes_of(definition);
        }
        prune(&mut self.by_name, gone.iter().map(|definition| &definition.name).collect(), numbers);
        prune(&mut self.by_tag, gone.iter().flat_map(|definition| &definition.tags).collect(), numbers);
        self.numbers = except(&self.numbers, numbers);
    }

    /// The number that the next new series gets.
    pub fn next_number(&self) -> u32 {
        self.next
    }

    /// Numbers of all series, in rising order.
    pub fn numbers(&self) -> &[u32] {
        &self.numbers
    }

    /// Where a series is among [`Index::numbers`]: at its number, until one before it is forgotten.
    pub fn place(&self, number: u32) -> Option<usize> {
        if self.numbers.get(number as usize) == Some(&number) {
            return Some(number as usize);
        }
        self.numbers.binary_search(&number).ok()
    }

    /// Numbers of the series that are selected, in rising order.
    pub fn select(&self, select: &Select) -> Vec<u32> {
        let none = Numbers::default();
        let mut lists: Vec<&Numbers> = Vec::new();
        if let Some(name) = &select.name {
            lists.push(self.by_name.get(name).unwrap_or(&none));
        }
        lists.extend(select.tags.iter().map(|tag| self.by_tag.get(tag).unwrap_or(&none)));
        lists.sort_by_key(|list| list.len());
        let Some((shortest, others)) = lists.split_first() else {
            return self.numbers().to_vec();
        };
        let in_all = |number: &&u32| others.iter().all(|list| list.binary_search(number).is_ok());
        shortest.iter().filter(in_all).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_tags_fill_it_before_many_series_do() {
        let mut index = Index::default();
        index.memory_is(Room::Bounded);
        while !index.is_full() {
            let number = index.len();
            let tag = |place: usize| (format!("{place:0256}"), format!("{number:0256}"));
            let tags = (0..32).map(tag).collect();
            index.insert(Definition { kind: Kind::Gauge, name: "m".into(), tags });
        }
        assert!((500..1_000).contains(&index.len()), "{}", index.len());
        index.memory_is(Room::Unbounded);
        assert!(!index.is_full(), "older logs count series only");
        index.memory_is(Room::Full);
        assert!(index.is_full());
    }

    #[test]
    fn name_and_tags_meet() {
        let mut index = Index::default();
        for (name, tags) in [("a", "x1"), ("a", "x2"), ("b", "x1"), ("a", "")] {
            let tags = tags.chars().collect::<Vec<_>>();
            let tags = tags.chunks(2).map(|tag| (tag[0].to_string(), tag[1].to_string())).collect();
            let definition = Definition { kind: Kind::Gauge, name: name.into(), tags };
            index.insert(definition);
        }
        let select = |name: Option<&str>, tags: &[(&str, &str)]| {
            let tags = tags.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect();
            index.select(&Select { name: name.map(Into::into), tags, ..Select::default() })
        };
        assert_eq!(select(Some("a"), &[]), [0, 1, 3]);
        assert_eq!(select(Some("a"), &[("x", "1")]), [0]);
        assert_eq!(select(None, &[("x", "1")]), [0, 2]);
        assert_eq!(select(None, &[]), [0, 1, 2, 3]);
        assert!(select(Some("a"), &[("y", "1")]).is_empty());
        assert!(select(Some("c"), &[]).is_empty());
    }
}
