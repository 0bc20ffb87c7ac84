//! A campaign with trials on the screen: what it has covered, its digest of warnings, and the damage of each cause.

use super::failure::{commands, story_lines};
use super::paint::{Colour, Paint, plain};
use super::{MOST_CAUSES, WIDTH, remark_lines, wrap};
use crate::causes::Cause;
use crate::digest::{Brief, Digest, MOST_LINES};
use crate::format::{clip, duration};
use crate::model::SimulationReport;
use crate::record::Damage;

/// Of one sentence.
const MOST_ROWS: usize = 5;

fn indented(text: &str, indent: usize, most: usize) -> impl Iterator<Item = String> + use<> {
    let rows = wrap(text, WIDTH - indent - 2, most).into_iter().enumerate();
    rows.map(move |(place, row)| format!("{:indent$}{}{row}", "", if place > 0 { "  " } else { "" }))
}

pub(super) fn lines(simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let (title, kinds) = simulation.record().grid.short();
    let title = format!("{}: {title}, in {}", simulation.subject(), duration(simulation.elapsed_seconds));
    let mut lines =
        vec![String::new(), format!("{}  {}", paint.bold("Covered"), clip(&plain(&title), WIDTH - 9))];
    let width = kinds.iter().map(|it| it.0.len()).max().unwrap_or(0);
    for (kind, text) in &kinds {
        let rows = wrap(text, WIDTH - width - 4, 3).into_iter().zip([kind, "", ""]);
        lines.extend(rows.map(|(row, kind)| format!("  {kind:width$}  {row}")));
    }
    let notes = match simulation.digest() {
        Some(digest) => digest_lines(&digest, paint),
        None => simulation.remarks().iter().flat_map(|it| remark_lines(it, paint)).collect(),
    };
    lines.extend(notes.first().map(|_| String::new()));
    [lines, notes].concat()
}

/// A sentence gets further rows as long as there are any to spare.
fn digest_lines(Digest { briefs, rest }: &Digest, paint: Paint) -> Vec<String> {
    let mut spare = (MOST_LINES - 1).saturating_sub(briefs.iter().map(Brief::lines).sum());
    let mut lines = Vec::new();
    for brief @ Brief { text, next, is_warning } in briefs {
        let rows = Vec::from_iter(indented(text, 2, brief.rows() + spare.min(1)));
        spare = spare + brief.rows() - rows.len();
        lines.extend(
            rows.iter().map(|it| if *is_warning { paint.colour(Colour::Yellow, it) } else { it.clone() }),
        );
        lines.extend(
            next.iter()
                .map(|(next, replay)| format!("    {next}. {}", paint.bold(replay)).trim_end().to_owned()),
        );
    }
    lines.extend(rest.iter().map(|it| paint.dim(&format!("  {it}: on the page, or here with --all-notes"))));
    lines
}

/// The first causes have all their evidence, and the later ones only their lines and their replay.
pub(super) fn cause(
    (number, cause, damage): (usize, &Cause<'_>, &Damage),
    simulation: &SimulationReport,
    paint: Paint,
) -> Vec<String> {
    let mut lines = vec![String::new()];
    let checker = cause.shown.violations.first().map_or("", |it| &it.judge);
    let title = indented(&format!("cause {number} ({checker}): {}", damage.headline), 2, MOST_ROWS);
    lines.extend(title.map(|it| paint.colour(Colour::Red, &it)));
    let is_whole = number <= MOST_CAUSES;
    let short = Damage { statements: Vec::new(), differences: Vec::new(), ..damage.clone() };
    for line in (if is_whole { damage } else { &short }).to_string().lines().skip(1) {
        match line.starts_with(' ') {
            true => lines.push(format!("    {}", plain(line))),
            false => lines.extend(indented(line, 4, MOST_ROWS)),
        }
    }
    if let Some(story) = cause.story().filter(|_| is_whole) {
        lines.extend([String::new()].into_iter().chain(story_lines(&story, paint)).chain([String::new()]));
    }
    [lines, commands(cause, simulation, paint)].concat()
}
