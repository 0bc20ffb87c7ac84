//! `seedstorm docs`: the manual of this very build, without a network.

use anyhow::{Context, ensure};
use seedstorm_console::print_result;

pub(crate) const EXAMPLES: &str = "\
Examples:
  seedstorm docs                  the topics
  seedstorm docs flows            one page; a link such as flows.md#limits works too
  seedstorm docs compute_limit    any other word lists the lines that have it
  seedstorm docs skill            short instructions for a coding agent
  seedstorm docs schema           the JSON Schema of what --json prints

Exit codes: 0 it is printed; 2 wrong usage, or the manual does not have that word.";

/// Each file by its path in the manual.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));
const SKILL: &str = include_str!("../SKILL.md");
const CONTENTS: &str = "SUMMARY.md";
/// Pages, each with the topics of earlier releases that it has now.
const MERGED: &[(&str, &[&str])] = &[
    ("building", &["verification"]),
    ("campaigns", &["coverage", "rust-coverage", "shards", "trends"]),
    ("cases", &["causes", "hangs", "stories"]),
    ("cli", &["agents", "files", "stability"]),
    ("compose", &["images"]),
    ("faults", &["calls", "preemption", "time"]),
    ("first-campaign", &["cluster", "when-a-seed-fails"]),
    ("flows", &["actors", "pools"]),
    ("gallery", &["yardstick"]),
    ("install", &["introduction"]),
    ("invariants", &["antithesis", "checkers"]),
    ("load", &["load-results"]),
    ("load-scenarios", &["load-flows", "load-import", "load-protocols"]),
    ("porting", &["processes", "rt"]),
    ("programs", &["disks", "network", "programs-limits"]),
    ("runner", &["mutants", "strategies"]),
    ("scenarios", &["rust-faults", "rust-programs"]),
    ("search", &["call-sites", "families", "long-faults", "services", "shortcuts"]),
    ("system-file", &["containers", "jobs", "operations"]),
    ("walk-in", &["gdb"]),
    ("workloads", &["bounds", "protocols", "requests"]),
];

#[derive(clap::Args)]
pub(crate) struct DocsCommand {
    /// A page, `skill`, `schema`, or words to look for [default: list the pages]
    #[arg(value_name = "TOPIC")]
    topic: Vec<String>,
}

impl DocsCommand {
    pub(crate) fn run(&self) -> anyhow::Result<u8> {
        let text = match self.topic.join(" ").trim() {
            "" => contents(),
            "skill" => SKILL.to_owned(),
            "schema" => crate::answer::schema(),
            topic => page(topic).map_or_else(|| lines_with(topic), |text| Ok(text.to_owned()))?,
        };
        print_result(text.as_bytes()).context("cannot print the manual")?;
        Ok(0)
    }
}

fn page(link: &str) -> Option<&'static str> {
    let name = link.trim_start_matches("docs/").split('#').next()?;
    let name = MERGED.iter().find(|it| it.1.contains(&name.trim_end_matches(".md"))).map_or(name, |it| it.0);
    FILES.iter().find(|(own, _)| *own == name || own.strip_suffix(".md") == Some(name)).map(|(_, text)| *text)
}

fn contents() -> String {
    let line = |line: &str| {
        if let Some(part) = line.strip_prefix("# ").filter(|it| *it != "Summary") {
            return Some(format!("\n{part}\n"));
        }
        let (title, file) = line.trim_start().strip_prefix("- [")?.strip_suffix(".md)")?.rsplit_once("](")?;
        Some(format!("  {file:20} {title}\n"))
    };
    let pages: String = page(CONTENTS).unwrap_or_default().lines().filter_map(line).collect();
    format!(
        "`seedstorm docs TOPIC` prints one of these pages, or else the lines that have that word.\n{pages}"
    )
}

fn lines_with(words: &str) -> anyhow::Result<String> {
    let wanted = words.to_lowercase();
    let pages = FILES.iter().filter(|it| it.0 != CONTENTS);
    let pages = pages.filter_map(|(name, text)| Some((name.strip_suffix(".md")?, text)));
    let lines = pages.flat_map(|(name, text)| text.lines().map(move |line| (name, line)));
    let found = lines.filter(|(_, line)| line.to_lowercase().contains(&wanted));
    let found: String = found.map(|(name, line)| format!("{name}: {}\n", line.trim())).collect();
    ensure!(
        !found.is_empty(),
        "the manual has no page {words:?}, and no line with that; `seedstorm docs` lists its pages"
    );
    Ok(found)
}
