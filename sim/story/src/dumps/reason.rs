//! The words by which a program says why it gives up, without what differs from run to run. Pure, and a guess.

use super::errors::{ErrorKind, error_of, is_numbered_frame};
use super::go;

/// Sentences at the end of a log among which the reason is looked for. What comes after a reason is a farewell.
const SENTENCES: usize = 6;
const MOST_LETTERS: usize = 100;
/// Words after which a small number says which error it is, and so is the same in every run.
const CODES: [&str; 7] = ["state", "status", "code", "errcode", "errno", "rc", "signal"];
/// What marks a reason, the surest first.
const SIGNS: [&[&str]; 2] = [
    &["panic", "fatal", "assert", "exception", "error:", "corrupt"],
    &["error", "fail", "cannot", "can't", "could not", "unable", "invalid"],
];

/// A part of one of `lines`, the oldest of which comes first. Only those from `recent` on are searched for an
/// [error](error_of); the last ones count however old they are. Without any sign it is of the last, if `takes_any`.
/// It is never a part of a banner, which good starts print too.
pub fn reason<'a>(
    lines: &[&'a str],
    recent: usize,
    takes_any: bool,
    is_banner: impl Fn(&str) -> bool,
) -> Option<&'a str> {
    let recent = lines.get(recent..).unwrap_or_default();
    let error = error_of(recent).filter(|error| error.kind != ErrorKind::Signal).and_then(|error| {
        let words = steady_part(recent[error.headline]).filter(|words| !is_banner(words))?;
        let is_last = sentences(&recent[error.end.min(recent.len())..]).count() < SENTENCES;
        Some((words, error.kind == ErrorKind::Fatal || error.kind == ErrorKind::Exception && is_last))
    });
    if let Some((words, true)) = error {
        return Some(words);
    }
    let last = Vec::from_iter(sentences(lines).take(SENTENCES).filter(|(_, part)| !is_banner(part)));
    let marked = |signs: &[&str]| {
        last.iter().find(|(line, _)| signs.iter().any(|sign| line.to_lowercase().contains(sign)))
    };
    let any = || {
        let mut parts = outside_stacks(lines).filter_map(steady_part).take(SENTENCES);
        parts.find(|part| takes_any && !is_banner(part))
    };
    SIGNS.into_iter().find_map(marked).map(|(_, part)| *part).or(error.map(|(words, _)| words)).or_else(any)
}

/// The newest first.
fn outside_stacks<'a>(lines: &[&'a str]) -> impl Iterator<Item = &'a str> {
    let is_frame = |line: &str| {
        line.starts_with([' ', '\t'])
            || line.starts_with("created by ")
            || go::header(line).is_some()
            || is_numbered_frame(line)
    };
    lines.iter().rev().copied().filter(move |line| !is_frame(line))
}

/// Each with its steady part, the newest first. A frame of Go is a single word.
fn sentences<'a>(lines: &[&'a str]) -> impl Iterator<Item = (&'a str, &'a str)> {
    outside_stacks(lines)
        .filter_map(|line| Some((line, steady_part(line).filter(|part| part.contains(' '))?)))
}

/// The longest stretch of a line without numbers, paths, names of threads and quoted values. The code of an error
/// stays, as in `bad state: 11`.
pub fn steady_part(line: &str) -> Option<&str> {
    let (mut longest, mut from, mut at) = ((0, ""), 0, 0);
    let (mut before, mut codes) = ("", Vec::new());
    let is_break = |letter: char| letter == '"' || letter.is_control();
    for piece in line.split_inclusive(|letter| letter == ' ' || is_break(letter)) {
        let word = piece.trim_end_matches(|letter| letter == ' ' || is_break(letter));
        let is_code = is_code(before, word);
        codes.extend(is_code.then_some(at + word.len()));
        let is_steady = is_code || !varies(word);
        let stretch = if is_steady { line[from..at + word.len()].trim_start() } else { "" };
        if stretch.trim_end().len() > longest.1.len() {
            longest = (at + word.len() - stretch.len(), stretch.trim_end());
        }
        at += piece.len();
        before = if piece.ends_with(is_break) { "" } else { word };
        if !is_steady || piece.ends_with(is_break) {
            from = at;
        }
    }
    let (start, longest) = longest;
    // Between words, since a part of a secret would not be recognised.
    let end = longest
        .char_indices()
        .nth(MOST_LETTERS)
        .map_or(longest.len(), |(end, _)| longest[..end].rfind(' ').unwrap_or(0));
    let ends = codes.into_iter().filter_map(|end| end.checked_sub(start));
    let end = ends.filter(|end| *end <= longest.len().min(3 * MOST_LETTERS)).fold(end, usize::max);
    Some(longest[..end].trim_end()).filter(|part| part.chars().filter(|it| it.is_alphabetic()).count() >= 4)
}

/// `state: 11`, `(os error 5)` or `errno=-5`.
fn is_code(before: &str, word: &str) -> bool {
    let (name, number) = word.split_once('=').unwrap_or((before, word));
    let last =
        name.trim_end_matches(':').rsplit(|letter: char| !letter.is_alphabetic()).next().unwrap_or_default();
    // A process id may follow `ERROR`, and a count `error:`.
    (name == "error" || CODES.iter().any(|code| code.eq_ignore_ascii_case(last)))
        && number.trim_matches(['(', ')', ',', '.', ':', ';']).parse::<i16>().is_ok()
}

fn varies(word: &str) -> bool {
    // A place in the sources has a number and is the same in every run.
    let is_place = [".rs:", ".go:", ".c:", ".cc:", ".cpp:"].iter().any(|end| word.contains(end));
    !is_place && (word.contains(|it: char| it.is_ascii_digit() || "/[]".contains(it)) || word.contains("***"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(log: &str, takes_any: bool) -> Option<&str> {
        reason(&Vec::from_iter(log.lines()), 0, takes_any, |_| false)
    }

    #[test]
    fn the_reason_is_found_behind_stack_traces_and_farewells() {
        let java = "[main] ERROR Unable to load database on disk\n\
            Caused by: java.io.IOException: No snapshot found, but there are log entries.\n\
            \tat org.apache.zookeeper.server.ZKDatabase.loadDataBase(ZKDatabase.java:285)\n\t... 4 more\n\
            [main] INFO org.apache.zookeeper.audit.ZKAuditProvider - ZooKeeper audit is disabled.\n\
            [main] ERROR org.apache.zookeeper.util.ServiceUtils - Exiting JVM with code 1";
        let go = "panic: wal: max entry size limit exceeded, recBytes: 908\n\ngoroutine 1 [running]:\n\
            go.uber.org/zap.(*Logger).Panic(0xc0001, {0x11, 0x2})\n\tgo.uber.org/zap/logger.go:227 +0x52";
        let json = r#"{"level":"fatal","ts":"2026-01-01","msg":"cannot open the backend","path":"/data/db"}"#;
        let rust =
            "thread 'main' (17) panicked at src/log.rs:17:5:\nindex 7 is gone\nnote: run with a backtrace";
        let redis = "1:M 29 Dec 2026 10:00:00.100 # Bad file format reading the append only file a.1.aof";
        for (log, expected) in [
            (java, "Caused by: java.io.IOException: No snapshot found, but there are log entries."),
            (go, "panic: wal: max entry size limit exceeded, recBytes:"),
            (json, "cannot open the backend"),
            (rust, "panicked at src/log.rs:17:5:"),
            (redis, "# Bad file format reading the append only file"),
            ("starting up\nboom", "boom"),
        ] {
            assert_eq!(of(log, true), Some(expected));
        }
    }

    #[test]
    fn an_ordinary_line_or_an_old_error_is_no_reason() {
        assert_eq!(of("serving a request", false), None);
        assert_eq!(
            of(&format!("an error long ago\n{}", "serving a request\n".repeat(SENTENCES)), false),
            None
        );
        assert_eq!(of("12:00 7 ok", true), None);
    }

    #[test]
    fn the_code_of_an_error_stays_and_other_numbers_go() {
        let long = format!("{}state 7", "it is in a bad ".repeat(8));
        for (line, expected) in [
            ("12:00 [7] server in bad state: 11", "server in bad state: 11"),
            ("cannot write (os error 5) at 4096", "cannot write (os error 5) at"),
            ("7 the read has failed, errno=-5", "the read has failed, errno=-5"),
            ("the record is cut at offset 11", "the record is cut at offset"),
            ("the log has a bad state: 20260101", "the log has a bad state:"),
            (&long, &long),
        ] {
            assert_eq!(steady_part(line), Some(expected));
        }
    }

    #[test]
    fn a_steady_part_is_a_part_of_its_line() {
        let long = format!("é{}", "\u{a0}é ".repeat(99));
        for line in ["", "\"\"", "\u{1b}[31mrød fejl\u{85}på disken\u{1b}[0m", &long] {
            assert!(
                steady_part(line).is_none_or(|part| line.contains(part) && !part.contains(char::is_control))
            );
        }
    }
}
