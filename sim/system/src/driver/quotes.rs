//! What programs have printed, for a message.

use seedstorm_template::secrets::Secrets;

const LAST_LINES: usize = 10;

/// A program's output, to follow a sentence.
pub(crate) fn quoted(lines: impl IntoIterator<Item: AsRef<str>>) -> String {
    lines
        .into_iter()
        .map(|line| format!("\n  | {:.300}", line.as_ref().replace(char::is_control, " ")))
        .collect()
}

/// The same for the last lines of a stream.
pub(crate) fn tail(bytes: &[u8], secrets: &Secrets) -> String {
    let text = secrets.hide(&String::from_utf8_lossy(bytes));
    quoted(text.lines().skip(text.lines().count().saturating_sub(LAST_LINES)))
}
