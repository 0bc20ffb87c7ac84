//! What programs have printed, for a message.

use seedstorm_story::dumps::{Error, error_of};
use seedstorm_template::secrets::Secrets;

const LAST_LINES: usize = 10;
/// At the end of a stream, among which its error is looked for.
const SEARCHED_LINES: usize = 2_000;
const QUOTE: &str = "\n  | ";

pub(super) fn clipped(line: &str) -> String {
    format!("{:.300}", line.replace(char::is_control, " "))
}

/// A program's output, to follow a sentence.
pub(crate) fn quoted(lines: impl IntoIterator<Item: AsRef<str>>) -> String {
    lines.into_iter().map(|line| format!("{QUOTE}{}", clipped(line.as_ref()))).collect()
}

/// The same for the [`last_lines`] of a stream.
pub(crate) fn tail(bytes: &[u8], secrets: &Secrets) -> String {
    quoted(last_lines(bytes, secrets))
}

/// The last lines of a stream, after its error if that is further up.
pub(crate) fn last_lines(bytes: &[u8], secrets: &Secrets) -> Vec<String> {
    let text = secrets.hide(&String::from_utf8_lossy(bytes));
    let lines = Vec::from_iter(text.lines().skip(text.lines().count().saturating_sub(SEARCHED_LINES)));
    let first = lines.len().saturating_sub(LAST_LINES);
    let error = (first > 0).then(|| error_of(&lines)).flatten().map(|error| error.lines).unwrap_or_default();
    let above = Vec::from_iter(error.into_iter().filter(|index| *index < first).map(|index| lines[index]));
    let gap = (!above.is_empty()).then_some("…");
    above.into_iter().chain(gap).chain(lines[first..].iter().copied()).map(clipped).collect()
}

/// A sentence and the output after it, in one line: with the error in that output, or else with its last line.
pub(super) fn in_one_line(text: &str) -> String {
    let mut parts = text.split(QUOTE);
    let (sentence, lines) = (parts.next().unwrap_or_default(), Vec::from_iter(parts));
    let said = match error_of(&lines) {
        Some(Error { headline, place: Some(place), .. }) => Some(format!("{}, in {place}", lines[headline])),
        Some(Error { headline, .. }) => Some(lines[headline].to_owned()),
        None => lines.iter().rfind(|line| !line.trim().is_empty()).map(|line| (*line).to_owned()),
    };
    said.map_or_else(|| sentence.to_owned(), |said| format!("{sentence}; {said}"))
}
