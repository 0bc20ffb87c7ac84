//! Splits what browsers copy for `cmd.exe`: carets for the shell, then quotes and backslashes for the program.

use super::shell::{Commands, Words};

/// Whether the first line has carets where only `cmd.exe` would.
pub(super) fn is_for_cmd(text: &str) -> bool {
    let line = text.trim_start().lines().next().unwrap_or_default();
    line.ends_with(" ^")
        || line
            .split_once(' ')
            .is_some_and(|(_, rest)| rest.starts_with("^\"") || rest.starts_with("--url ^\""))
}

pub(super) fn split(text: &str) -> Result<Commands, &'static str> {
    let mut words = Words::default();
    for line in lines(text) {
        let (mut rest, mut is_quoted) = (line.chars().peekable(), false);
        while let Some(letter) = rest.next() {
            match letter {
                // Browsers double every backslash, not only those before a quote.
                '\\' => words.push_char(rest.next_if(|next| ['\\', '"'].contains(next)).unwrap_or('\\')),
                '"' if is_quoted && rest.next_if_eq(&'"').is_some() => words.push("\""),
                '"' => {
                    is_quoted = !is_quoted;
                    words.push("");
                }
                ' ' | '\t' if !is_quoted => words.end_word()?,
                _ => words.push_char(letter),
            }
        }
        if is_quoted {
            return Err("a quote is not closed");
        }
        words.end_command()?;
    }
    words.finish()
}

/// The command lines that the programs get.
fn lines(text: &str) -> Vec<String> {
    let (mut all, mut line, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut rest = text.chars().peekable();
    while let Some(letter) = rest.next() {
        match letter {
            '^' if !is_quoted => {
                // At the end of a line, it escapes the first character of the next.
                rest.next_if_eq(&'\n');
                line.extend(rest.next());
            }
            '\n' | '&' if !is_quoted => all.push(std::mem::take(&mut line)),
            _ => {
                is_quoted ^= letter == '"';
                line.push(letter);
            }
        }
    }
    all.push(line);
    all
}
