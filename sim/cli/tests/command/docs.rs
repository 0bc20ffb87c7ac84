//! `seedstorm docs`.

use crate::Sandbox;
use std::path::Path;

#[test]
fn every_listed_topic_prints_its_page() {
    let (sandbox, manual) = (Sandbox::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs"));
    let contents = sandbox.run(&["docs"]).exits_with(0);
    let topics = Vec::from_iter(contents.lines().filter_map(|it| it.strip_prefix("  ")?.split(' ').next()));
    let summary = std::fs::read_to_string(manual.join("SUMMARY.md")).unwrap();
    assert_eq!(topics.len(), summary.matches(".md)").count());
    for topic in topics {
        let page = std::fs::read_to_string(manual.join(format!("{topic}.md"))).unwrap();
        assert_eq!(sandbox.run(&["docs", topic]).exits_with(0), page);
    }
}

#[test]
fn a_link_of_a_page_can_be_followed() {
    let sandbox = Sandbox::new();
    assert!(sandbox.run(&["docs", "flows.md#limits"]).exits_with(0).contains("\n## Limits\n"));
    assert!(sandbox.run(&["docs", "call-sites"]).exits_with(0).contains("\n## Call sites\n"));
    assert!(sandbox.run(&["docs", "examples/shop/compose.yaml"]).exits_with(0).contains("services:"));
}

#[test]
fn the_topics_of_earlier_releases_print_a_page() {
    let topics = "actors agents antithesis bounds call-sites calls causes checkers cluster containers coverage \
        disks families files gdb hangs images introduction jobs load-flows load-import load-protocols \
        load-results long-faults mutants network operations pools preemption processes programs-limits \
        protocols requests rt rust-coverage rust-faults rust-programs services shards shortcuts \
        stability stories strategies time trends verification when-a-seed-fails yardstick";
    let sandbox = Sandbox::new();
    for topic in topics.split(' ') {
        assert!(sandbox.run(&["docs", topic]).exits_with(0).starts_with("# "), "{topic}");
    }
}

#[test]
fn other_words_are_looked_for() {
    let sandbox = Sandbox::new();
    let found = sandbox.run(&["docs", "Idempotency", "key"]).exits_with(0);
    assert!(
        found.lines().all(|it| it.to_lowercase().contains("idempotency key")) && found.contains("flows: "),
        "{found}"
    );
    sandbox.run(&["docs", "../../etc/passwd"]).assert_error("`seedstorm docs` lists its pages");
}
