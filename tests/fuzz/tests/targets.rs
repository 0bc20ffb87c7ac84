//! Every decoder with its corpus, and with some thousand inputs made of that: the same ones each time.

use fuzz::{Target, corpus, targets};
use std::ops::Range;

/// Counts what decoders ask for.
#[cfg(feature = "sim")]
#[global_allocator]
static ALLOCATOR: rt::profile::CountingAllocator = rt::profile::CountingAllocator;

#[track_caller]
fn check(name: &str, inputs: Range<u64>) {
    let Some(target) = Target::named(name) else { panic!("there is no target {name}") };
    let corpus = corpus::all(target).unwrap();
    assert!(!corpus.is_empty(), "{name} has neither seeds nor files in its corpus");
    corpus.iter().for_each(|input| target.feed(input));
    corpus::feed(target, &corpus, inputs);
}

macro_rules! each {
    ($($(#[$condition:meta])? $name:ident)+) => {
        $($(#[$condition])?
        mod $name {
            #[test]
            fn first_inputs() {
                super::check(stringify!($name), 0..1_000);
            }

            /// `fuzz --inputs` gives still more.
            #[test]
            #[cfg(feature = "second-tier")]
            fn further_inputs() {
                super::check(stringify!($name), 1_000..10_000);
            }
        })+

        const TESTED: &[&str] = &[$(stringify!($name)),+];
    };
}

each! {
    handshake frame raft_message log_entry batch members
    group_record journal snapshot_rows key_row backup certificate
    store_head store_blocks log_row
    command query group_rows
    http analytics_message distri_frame distri_proof distri_selector metric_batch queue_message
    history exposition rate_limit
    system_file compose_file env_file placeholders secrets client_lines workload_history
    image_name image_accounts image_archive
    http_answer data_file curl_command har_file postman_collection imported_flow http_traffic
    connection dialogue crash_output
    #[cfg(feature = "sim")] plan
    #[cfg(feature = "sim")] request
}

#[test]
fn no_decoder_and_no_file_is_forgotten() {
    let is_tested = |name: &str| TESTED.contains(&name);
    let programs = include_str!("../libfuzzer/Cargo.toml");
    for target in targets() {
        assert!(is_tested(target.name), "{} has no test here", target.name);
        let has_program = programs.contains(&format!("name = \"{}\"\n", target.name));
        assert!(has_program, "{} has no program in tests/fuzz/libfuzzer/Cargo.toml", target.name);
    }
    for entry in corpus::folder().read_dir().unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        assert!(is_tested(&name), "tests/fuzz/corpus/{name} belongs to no target");
    }
}

#[test]
fn few_seeds_are_kept_and_each_once() {
    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        corpus::keep_seeds(folder.path(), Target::named("frame").unwrap()).unwrap();
        assert_eq!(folder.path().join("frame").read_dir().unwrap().count(), 4);
    }
}
