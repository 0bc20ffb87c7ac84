//! A campaign with trials in Markdown: its digest of warnings, what it has covered, and the damage of a cause.

use super::text::{cell, code, fenced, prose};
use crate::digest::Brief;
use crate::findings::MOST_LETTERS;
use crate::format::clip;
use crate::model::SimulationReport;
use crate::record::Damage;

/// Of a warning, which the page has whole.
const LONGEST_BRIEF: usize = 300;

pub(super) fn covered(simulation: &SimulationReport) -> String {
    let line = |Brief { text, next, .. }: &Brief| {
        let next = next.iter().map(|(next, replay)| {
            format!("  - {}. {}\n", prose(next), if replay.is_empty() { String::new() } else { code(replay) })
        });
        format!("- {}\n{}", prose(&clip(text, LONGEST_BRIEF)), String::from_iter(next))
    };
    let mut out = match simulation.digest() {
        Some(digest) => {
            let rest = digest.rest.iter().map(|it| format!("- {it}, listed in the HTML report\n"));
            digest.briefs.iter().map(line).chain(rest).collect()
        }
        None => String::from_iter(simulation.remarks().iter().map(|it| format!("- {}\n", prose(&it.text)))),
    };
    let (title, kinds) = simulation.record().grid.short();
    out += &format!("\n| covered | {title} |\n|---|---|\n");
    out.extend(
        kinds.iter().map(|(kind, text)| format!("| {} | {} |\n", cell(kind), cell(&text.replace('`', "")))),
    );
    out
}

pub(super) fn damage(number: usize, damage: &Damage) -> String {
    let all = damage.to_string();
    let evidence = clip(all.split_once('\n').map_or("", |it| it.1), 4 * MOST_LETTERS);
    format!("\n**Cause {number}:** {}\n\n{}", prose(&damage.headline), fenced("text", &evidence))
}
