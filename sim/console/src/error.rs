//! Errors as one line.

/// An error and its causes, without those that an outer message already quotes.
///
/// ```
/// let error = anyhow::anyhow!("no such file").context("a.toml: no such file").context("cannot replay");
/// assert_eq!(seedstorm_console::error_line(&error), "cannot replay: a.toml: no such file");
/// ```
pub fn error_line(error: &anyhow::Error) -> String {
    let mut text = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}
