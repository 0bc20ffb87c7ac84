//! The further public items of `seedstorm_reports`.

mod _causes {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::causes::{Cause, LAST_WORDS, could_meet, counts_as, is_alike, stands_for};

    value!(LAST_WORDS: &str);
    call!(Cause::needs(&Cause<'_>) -> Option<seedstorm_reports::marks::Needs>);
    call!(Cause::story(&Cause<'_>) -> Option<seedstorm_reports::story::Story>);
    call!(Cause::entry(&Cause<'_>) -> Option<String>);
    implements!(Cause: Clone, Debug, PartialEq, Send, Sync);
    call!(counts_as(&str, &str) -> bool);
    call!(stands_for(&str, &str) -> bool);
    call!(is_alike(&str, &str) -> bool);
    call!(
        could_meet(
            &seedstorm_reports::model::SeedResult,
            &[&str],
            Option<seedstorm_reports::marks::Age>,
        ) -> bool
    );
}

mod _model {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::model::{
        BuildInfo, ByteCount, Expected, Judged, LoadStep, SeedResult, StepBreakdown, Transfer,
    };

    fields!(ByteCount: sent_bytes: u64, received_bytes: u64);
    call!(ByteCount::new(u64, u64) -> ByteCount);
    implements!(ByteCount: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    fields!(StepBreakdown: offered_seconds: Option<f64>, generator_late: Option<String>,
        transfer: Option<Transfer>, bytes_by_second: Vec<ByteCount>);
    fields!(Transfer: sent_bytes: u64, received_bytes: u64, sent_bytes_per_second: f64,
        received_bytes_per_second: f64);
    implements!(Transfer: Clone, Copy, Debug, Default, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    call!(Judged::add_set_aside(&mut Judged, &str, &str));
    call!(BuildInfo::system_file_hash(&BuildInfo) -> Option<&str>);
    call!(Expected::add_note(&mut Expected, &str));
    call!(Expected::notes(&Expected) -> _);
    call!(Expected::add_input(&mut Expected, &str, u64));
    call!(SeedResult::points(&SeedResult) -> _);
    call!(SeedResult::age(&SeedResult) -> Option<seedstorm_reports::marks::Age>);
    call!(SeedResult::set_age(&mut SeedResult, seedstorm_reports::marks::Age));
    call!(SeedResult::needs(&SeedResult) -> Option<seedstorm_reports::marks::Needs>);
    call!(SeedResult::set_needs(&mut SeedResult, seedstorm_reports::marks::Needs));
    call!(SeedResult::set_aside(&SeedResult) -> Vec<String>);
    call!(SeedResult::add_set_aside(&mut SeedResult, &str));
    call!(SeedResult::set_cut_short(&mut SeedResult, &str));
    call!(SeedResult::offer_entry(&mut SeedResult, &str, bool));
    call!(SeedResult::story(&SeedResult) -> Option<seedstorm_reports::story::Story>);
    call!(SeedResult::set_story(&mut SeedResult, &seedstorm_reports::story::Story));
    call!(SeedResult::is_set_aside(&SeedResult) -> bool);
    value!(LoadStep::ON_TIME_SHARE: f64);
    call!(LoadStep::is_sustained_late(&LoadStep) -> bool);
}

mod _csv {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::csv::seconds_by_request;

    call!(seconds_by_request(&seedstorm_reports::model::LoadReport,
        &[seedstorm_reports::model::StepBreakdown]) -> String);
}

mod _markdown {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::markdown::account;

    call!(account(&seedstorm_reports::story::Account) -> String);
}

mod _marks {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::marks::{Age, Needs, is_entry, is_mark, is_story, known_entry};

    call!(is_mark(&str) -> bool);
    call!(is_story(&str) -> bool);
    call!(is_entry(&str) -> bool);
    call!(known_entry(&str, &str) -> String);
    variants!(Age: FirstStart, GrownUp, Survivor);
    implements!(Age: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    variants!(Needs: FirstStart, GrownUp, EarlierFaults, AnyAge);
    call!(Needs::is_met_at(Needs, Age) -> bool);
    implements!(Needs: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
}

mod _story {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::story::{Account, Entry, EntryKind, Line, Stacks, Story, Thread, Tone, Twin};

    fields!(Account: story: Story, entries: Vec<Entry>, left_out: u64, twin: Option<Twin>,
        stacks: Vec<Stacks>);
    implements!(Account: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    fields!(Story: lines: Vec<Line>, notes: Vec<String>, page: Option<String>);
    call!(Story::is_empty(&Story) -> bool);
    call!(Story::text(&Story) -> String);
    implements!(Story: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Line: at_ns: u64, who: String, text: String, tone: Tone, entry: Option<usize>);
    implements!(Line: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    all_variants!(Tone: Plain, Fault, Violation);
    implements!(Tone: Clone, Copy, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Entry: at_ns: u64, machine: String, to: Option<String>, kind: EntryKind, text: String,
        detail: String, is_related: bool);
    implements!(Entry: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    all_variants!(EntryKind: Log, Message, Disk, Process, Fault, Violation);
    implements!(EntryKind: Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Send, Sync,
        serde::Serialize, serde::de::DeserializeOwned);
    literal!(Twin: without: String, parts_at_ns: u64, failing: Vec<Line>, passing: Vec<Line>,
        only_failing: Vec<Line>);
    implements!(Twin: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Stacks: at_ns: u64, machine: String, process: String, threads: Vec<Thread>,
        language: Option<String>, own_threads: Vec<Thread>);
    implements!(Stacks: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Thread: name: String, count: u32, waits_for: String, frames: Vec<String>,
        own_frame: Option<usize>);
    implements!(Thread: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
}

mod _terminal {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::terminal::story;

    call!(story(&seedstorm_reports::story::Story, bool) -> String);
}

mod _cycle {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::cycle::Link;

    implements!(Link: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
}

mod _html_history {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::html::history::Anomaly;

    implements!(Anomaly: Send, Sync);
}

mod _html_recording {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_reports::html::recording::told;

    call!(told(&seedstorm_reports::model::SeedResult, &seedstorm_reports::recording::Recording,
        &seedstorm_reports::story::Account) -> String);
}
