//! Whatever is appended, replaced, compacted and copied, logs are what plain vectors would be, and take bounded room.

use super::*;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Step {
    /// A round: so many entries of so many bytes, in place of the last `back` ones.
    Append {
        group: usize,
        back: usize,
        count: u64,
        bytes: usize,
    },
    /// A transaction that brings an entry, in place of the last `back` ones.
    Bring {
        group: usize,
        back: usize,
    },
    /// One that leaves so many entries; `beside` rounds come between its beginning and its end.
    Compact {
        group: usize,
        left: usize,
        beside: usize,
    },
    Snapshot {
        group: usize,
    },
    Restart,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let group = || 0..3_usize;
    let back = || prop_oneof![8 => Just(0), 1 => 0..6_usize];
    let bytes = prop_oneof![8 => 0..200_usize, 1 => 0..30_000_usize];
    let append = (group(), back(), 1..4_u64, bytes);
    let compact = (group(), 0..40_usize, 0..4_usize);
    let step = prop_oneof![
        40 => append.prop_map(|(group, back, count, bytes)| Step::Append { group, back, count, bytes }),
        3 => (group(), back()).prop_map(|(group, back)| Step::Bring { group, back }),
        6 => compact.prop_map(|(group, left, beside)| Step::Compact { group, left, beside }),
        1 => group().prop_map(|group| Step::Snapshot { group }),
        1 => Just(Step::Restart),
    ];
    prop::collection::vec(step, 100..250)
}

/// A store, and what it should hold.
struct Pair {
    store: Store,
    model: Vec<FoundGroup>,
}

impl Pair {
    fn new(folder: &Folder) -> Self {
        let spec = |group| GroupSpec { group, voters: vec![2], learners: vec![], home: 2 };
        let group = |id| FoundGroup { record: GroupRecord::new(spec(id)), entries: Vec::new() };
        let pair = Pair { store: folder.open().unwrap(), model: (0..3).map(group).collect() };
        let groups = (0..3).map(|group| pair.changes(group)).collect();
        pair.store.commit(&Changes { groups, staged: Vec::new() }).unwrap();
        pair
    }

    fn changes(&self, group: usize) -> GroupChanges {
        GroupChanges::of(self.model[group].record.clone())
    }

    fn commit(&self, changes: GroupChanges) {
        self.store.commit(&Changes { groups: vec![changes], staged: Vec::new() }).unwrap();
        assert!(self.store.groups().unwrap() == self.model);
    }

    /// Adds to the model. No two rounds have the same term, so that a replaced entry shows.
    fn add(&mut self, group: usize, back: usize, count: u64, bytes: usize) -> Appended {
        let found = &mut self.model[group];
        let last_index_before = last_index(found);
        found.entries.truncate(found.entries.len().saturating_sub(back));
        found.record.term += 1;
        let (first, term) = (last_index(found) + 1, found.record.term);
        let entry = |index| Entry { index, term, data: vec![7; bytes].into(), ..Entry::default() };
        let entries: Vec<Entry> = (first..first + count).map(entry).collect();
        found.entries.extend(entries.iter().cloned());
        Appended { entries, last_index_before, ..Appended::of(&found.record) }
    }

    fn append(&mut self, group: usize, back: usize, count: u64, bytes: usize) {
        let round = self.add(group, back, count, bytes);
        self.store.append(vec![round]).unwrap();
    }

    fn compact(&mut self, group: usize, left: usize, beside: usize) {
        let found = &mut self.model[group];
        let first_index_before = found.record.truncated.index + 1;
        let gone = found.entries.len().saturating_sub(left);
        found.entries.drain(..gone);
        found.record.truncated.index += gone as u64;
        let compact_to = found.record.truncated.index;
        let changes = GroupChanges { compact_to, first_index_before, ..self.changes(group) };
        let taken = self.store.take_appended().unwrap();
        (0..beside).for_each(|round| self.append(round % 3, round, 1, 10));
        self.store.commit_taken(&taken, &Changes { groups: vec![changes], staged: Vec::new() }).unwrap();
    }

    fn step(mut self, folder: &Folder, step: &Step) -> Self {
        match *step {
            Step::Append { group, back, count, bytes } => self.append(group, back, count, bytes),
            Step::Bring { group, back } => {
                let Appended { entries, last_index_before, .. } = self.add(group, back, 1, 50);
                self.commit(GroupChanges { entries, last_index_before, ..self.changes(group) });
            }
            Step::Compact { group, left, beside } => self.compact(group, left, beside),
            Step::Snapshot { group } => {
                let found = &mut self.model[group];
                found.record.truncated.index += found.entries.drain(..).len() as u64 / 2;
                self.commit(GroupChanges { install_snapshot: true, ..self.changes(group) });
            }
            Step::Restart => {
                drop(self.store);
                self.store = folder.open().unwrap();
                assert!(self.store.groups().unwrap() == self.model);
            }
        }
        self
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn logs_are_what_was_written(steps in steps()) {
        let folder = Folder::new();
        let steps = steps.iter().chain([&Step::Restart]);
        steps.fold(Pair::new(&folder), |pair, step| {
            pair.store.scrub(16).unwrap();
            pair.step(&folder, step)
        });
    }
}

#[test]
fn a_quiet_group_holds_no_segments() {
    let folder = Folder::new();
    let mut pair = Pair::new(&folder);
    // 8 MB of records, with an entry in each segment that is never compacted.
    for _ in 0..100 {
        pair.append(0, 0, 1, 20);
        (0..19).for_each(|_| pair.append(1, 0, 1, 20));
        pair.compact(1, 5, 0);
    }
    pair.step(&folder, &Step::Restart);
    assert!(log_bytes(&folder) < 1 << 20, "{} bytes", log_bytes(&folder));
}

fn log_bytes(folder: &Folder) -> usize {
    let files = disk::list(&folder.data).unwrap();
    let segments = files.iter().filter(|file| super::super::wal::is_segment(file));
    segments.map(|file| disk::read(file).unwrap().len()).sum()
}

#[test]
fn a_disk_that_is_nearly_full_gets_the_spare_segments_back() {
    let folder = Folder::new();
    let mut pair = Pair::new(&folder);
    (0..10).for_each(|_| pair.append(0, 0, 1, 1 << 20));
    let mut pair = pair.step(&folder, &Step::Restart);
    pair.compact(0, 0, 0);
    assert!(log_bytes(&folder) > 8 << 20);
    pair.store.room_is_scarce(true).unwrap();
    assert!(log_bytes(&folder) <= 128 << 10);
    pair.append(0, 0, 1, 20);
    pair.step(&folder, &Step::Restart);
}

/// A simulation runs each transaction in one piece; threads do not.
#[test]
fn rounds_go_on_while_segments_are_copied_freed_and_filled() {
    let folder = Folder::new();
    let mut pair = Pair::new(&folder);
    let store = pair.store.clone();
    let pair = tokio::runtime::Runtime::new().unwrap().block_on(async {
        let rounds = rt::task::spawn_blocking(move || {
            (0..1500).for_each(|round| pair.append(round % 3, round % 7 / 6, 1, 20));
            pair
        });
        while !rounds.is_finished() {
            store.commit(&Changes::default()).unwrap();
            store.scrub(8).unwrap();
        }
        rounds.await.unwrap()
    });
    drop(store);
    pair.step(&folder, &Step::Restart);
}
