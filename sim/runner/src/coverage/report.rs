//! From counts and source text to lines, branches and paths that never ran, by function.

use super::llvm::{File, Instance, Segment};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

/// In the name of a file or a function, these mark recovery.
const RECOVERY: [&str; 10] =
    ["recover", "restor", "repair", "replay", "snapshot", "backup", "transfer", "retry", "member", "join"];
/// In a path's own text, these mark an error.
const ERROR: [&str; 8] = ["?", "Err(", "Error", "error", "warn!", "bail!", "panic!", "unreachable!"];

/// The user's list of code that cannot run in a simulation.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Excuses {
    code: Vec<Excuse>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Excuse {
    path: PathBuf,
    function: Option<String>,
    reason: String,
}

/// What `coverage.json` holds.
#[derive(Default, Serialize)]
pub(crate) struct Report {
    pub(crate) scenario: String,
    pub(crate) packages: Vec<String>,
    /// Those that left a profile.
    pub(crate) seeds: usize,
    pub(crate) failed_seeds: Vec<u64>,
    pub(super) functions: Vec<Function>,
}

/// A function with its closures, in all its instances.
#[derive(Default, Serialize)]
pub(super) struct Function {
    pub(super) file: PathBuf,
    pub(super) name: String,
    pub(super) line: usize,
    pub(super) seeds: usize,
    pub(super) lines: Share,
    pub(super) branches: Share,
    pub(super) is_recovery: bool,
    /// Why it cannot run in a simulation.
    pub(super) unreachable: Option<String>,
    pub(super) never_ran: Vec<Stretch>,
    #[serde(skip)]
    symbols: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub(super) struct Share {
    pub(super) ran: usize,
    pub(super) of: usize,
}

/// Code that never ran, with the rest of its first and last line.
#[derive(Serialize)]
pub(super) struct Stretch {
    pub(super) line: usize,
    pub(super) is_error: bool,
    pub(super) before: String,
    pub(super) text: String,
    pub(super) after: String,
}

impl Share {
    fn count(&mut self, has_run: bool) {
        self.ran += usize::from(has_run);
        self.of += 1;
    }

    pub(super) fn sum(shares: impl Iterator<Item = Share>) -> Share {
        shares.fold(Share::default(), |sum, it| Share { ran: sum.ran + it.ran, of: sum.of + it.of })
    }
}

impl std::fmt::Display for Share {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Rounded down, so that only all is 100 %.
        let Some(permille) = (self.ran * 1000).checked_div(self.of) else { return out.write_str("none") };
        write!(out, "{}.{} % ({} of {})", permille / 10, permille % 10, self.ran, self.of)
    }
}

/// The name of the function that a line declares.
fn declared(line: &str) -> Option<&str> {
    let (before, after) = line.split_once("fn ")?;
    let is_qualifier = |word: &str| {
        ["pub", "const", "async", "unsafe", "extern", "\""].iter().any(|it| word.starts_with(it))
    };
    before.split_whitespace().all(is_qualifier).then(|| after.split(['(', '<']).next()).flatten()
}

/// The line that declares the function which `line` is in: the nearest above. 0 if there is none.
fn owner(lines: &[&str], line: usize) -> usize {
    lines.iter().take(line).rposition(|text| declared(text).is_some()).map_or(0, |index| index + 1)
}

fn stretch(lines: &[&str], from: (usize, usize), to: (usize, usize)) -> Option<Stretch> {
    let whole = lines.get(from.0.checked_sub(1)?..to.0)?.join("\n");
    let end = whole.len() - lines.get(to.0.checked_sub(1)?)?.len() + to.1.checked_sub(1)?;
    let (head, after) = whole.split_at_checked(end.min(whole.len()))?;
    let (before, text) = head.split_at_checked(from.1.checked_sub(1)?)?;
    let is_error =
        ERROR.iter().any(|word| text.contains(word)) || before.contains("Err(") || before.contains("map_err");
    // The end of a block stands for an `else` that is not written, which the branches count.
    let says_something = text.contains(|c: char| c.is_alphanumeric() || c == '?');
    says_something.then(|| Stretch {
        line: from.0,
        is_error,
        before: before.into(),
        text: text.into(),
        after: after.into(),
    })
}

impl Report {
    pub(super) fn add(
        &mut self,
        path: &Path,
        source: &str,
        file: &File,
        instances: &[Instance],
        excuses: &Excuses,
    ) {
        let lines: Vec<&str> = source.lines().collect();
        let mut functions: BTreeMap<usize, Function> = BTreeMap::new();
        let (mut ran, mut gaps, mut is_open) =
            (BTreeMap::<usize, bool>::new(), Vec::<(Segment, Segment)>::new(), false);
        for (from, to) in file.segments.iter().zip(file.segments.iter().skip(1)).filter(|(from, _)| from.3) {
            (from.0..=to.0).for_each(|line| *ran.entry(line).or_default() |= from.2 > 0);
            match gaps.last_mut() {
                _ if from.2 > 0 => {}
                Some(last) if is_open && owner(&lines, last.0.0) == owner(&lines, from.0) => last.1 = *to,
                _ => gaps.push((*from, *to)),
            }
            is_open = from.2 == 0;
        }
        for (line, has_run) in ran {
            functions.entry(owner(&lines, line)).or_default().lines.count(has_run);
        }
        for (from, to) in gaps {
            let found = stretch(&lines, (from.0, from.1), (to.0, to.1));
            functions.entry(owner(&lines, from.0)).or_default().never_ran.extend(found);
        }
        let mut sides: BTreeMap<(usize, &[u64], usize), bool> = BTreeMap::new();
        for branch in file.branches.iter().filter(|branch| branch.len() >= 6) {
            for side in [4, 5] {
                *sides.entry((branch[0] as usize, &branch[1..4], side)).or_default() |= branch[side] > 0;
            }
        }
        for ((line, ..), has_run) in sides {
            functions.entry(owner(&lines, line)).or_default().branches.count(has_run);
        }
        for instance in instances.iter().filter(|it| it.filenames.first() == Some(&file.filename)) {
            let line =
                instance.regions.first().and_then(|region| region.first()).map_or(0, |line| *line as usize);
            functions.entry(owner(&lines, line)).or_default().symbols.push(instance.name.clone());
        }
        for (line, function) in functions {
            let name =
                lines.get(line.wrapping_sub(1)).and_then(|text| declared(text)).unwrap_or("(top level)");
            let fits =
                |it: &&Excuse| path.starts_with(&it.path) && it.function.as_ref().is_none_or(|it| it == name);
            let unreachable = excuses.code.iter().find(fits).map(|excuse| excuse.reason.clone());
            let is_recovery =
                RECOVERY.iter().any(|word| name.contains(word) || path.to_string_lossy().contains(word));
            self.functions.push(Function {
                file: path.into(),
                name: name.into(),
                line,
                is_recovery,
                unreachable,
                ..function
            });
        }
    }

    /// Notes a seed in which these symbols ran.
    pub(super) fn count_seed(&mut self, ran: &HashSet<&str>) {
        for function in &mut self.functions {
            function.seeds +=
                usize::from(function.symbols.iter().any(|symbol| ran.contains(symbol.as_str())));
        }
    }

    /// The functions that could run in a simulation.
    pub(super) fn reachable(&self) -> impl Iterator<Item = &Function> {
        self.functions.iter().filter(|function| function.unreachable.is_none())
    }

    /// The totals, each with its name.
    pub(crate) fn figures(&self) -> [(&'static str, String); 4] {
        let recovery = self.reachable().filter(|it| it.is_recovery);
        let share = |is_met: bool| Share { ran: is_met.into(), of: 1 };
        [
            ("lines", Share::sum(self.reachable().map(|it| it.lines))),
            ("branches", Share::sum(self.reachable().map(|it| it.branches))),
            ("functions", Share::sum(self.reachable().map(|it| share(it.seeds > 0)))),
            ("recovery functions in 5 seeds or more", Share::sum(recovery.map(|it| share(it.seeds >= 5)))),
        ]
        .map(|(name, share)| (name, share.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    fn report(excuses: &str) -> Report {
        let source = "fn save() {\n    sync()?;\n}\npub fn recover() { a(\"<b>\") }\n";
        let segment = |line, column, count, is_code| json!([line, column, count, is_code, is_code, false]);
        let segments = [
            (1, 1, 3, true),
            (2, 11, 0, true),
            (2, 12, 3, true),
            (3, 2, 0, false),
            (4, 1, 0, true),
            (4, 30, 0, false),
        ];
        let segments = segments.map(|(line, column, count, is_code)| segment(line, column, count, is_code));
        let branches = [[2, 5, 2, 9, 3, 0], [2, 5, 2, 9, 0, 0]];
        let file =
            from_value(json!({ "filename": "a.rs", "segments": segments, "branches": branches })).unwrap();
        let instance =
            from_value(json!({ "name": "_Rsave", "filenames": ["a.rs"], "regions": [[1]] })).unwrap();
        let mut report = Report::default();
        report.add(Path::new("src/a.rs"), source, &file, &[instance], &toml::from_str(excuses).unwrap());
        report.count_seed(&["_Rsave"].into());
        report
    }

    #[test]
    fn paths_that_never_ran_are_found_and_escaped() {
        let report = report("code = []");
        let [save, recover] = &report.functions[..] else { panic!("two functions") };
        assert_eq!((save.seeds, save.never_ran[0].text.as_str(), save.never_ran[0].is_error), (1, "?", true));
        assert_eq!((save.branches, recover.seeds, recover.is_recovery), (Share { ran: 1, of: 2 }, 0, true));
        assert_eq!(report.figures()[0].1, "75.0 % (3 of 4)");
        let page = crate::coverage::page(&report);
        assert!(page.contains("<mark>?</mark>") && page.contains("&lt;b&gt;") && !page.contains("<b>"));
    }

    #[test]
    fn what_cannot_run_is_shown_apart() {
        let report = report("code = [{ path = 'src', function = 'recover', reason = 'needs a tape' }]");
        assert_eq!(report.figures()[0].1, "100.0 % (3 of 3)");
        assert!(crate::coverage::page(&report).contains("needs a tape"));
    }
}
