//! The terminal, taken for a dashboard and given back however the run ends.
//!
//! It stays out of raw mode, so that Ctrl-C is a signal as always.

use super::tty;
use console::{Style, Term, truncate_str};
use std::io::{self, Write, stdout};
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};

/// Switches to the alternate screen, and hides the cursor.
const ENTER: &str = "\x1b[?1049h\x1b[?25l";
/// Undoes both.
const LEAVE: &str = "\x1b[?1049l\x1b[?25h";

/// A process has one terminal.
static IS_TAKEN: AtomicBool = AtomicBool::new(false);
/// What is typed was shown before.
static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Takes the terminal. A panic gives it back before it prints its message, and so does a second Ctrl-C.
pub(super) fn take() -> io::Result<()> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        seedstorm_console::before_forced_exit(give_back);
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            give_back();
            before(panic);
        }));
    });
    IS_TAKEN.store(true, Ordering::Release);
    IS_MUTED.store(tty::echo(false), Ordering::Release);
    send(ENTER)
}

/// One row of the screen.
pub(super) struct Line {
    pub(super) text: String,
    pub(super) style: Style,
}

/// Replaces what the terminal shows with the lines that `lines` gives for its width and height.
pub(super) fn draw(lines: impl FnOnce(usize, usize) -> Vec<Line>) {
    // After a panic the terminal belongs to its message.
    if IS_TAKEN.load(Ordering::Acquire) {
        let (height, width) = Term::stdout().size();
        let (width, height) = (usize::from(width), usize::from(height));
        // What fails now is tried again in a second.
        let _drawn = send(&frame(&lines(width, height), width, height));
    }
}

/// The text that overwrites every row. No line wraps or scrolls, and none can send the terminal a command, although a
/// line may quote a server.
fn frame(lines: &[Line], width: usize, height: usize) -> String {
    let row = |number: usize| {
        let shown = lines.get(number).map(|Line { text, style }| {
            style.apply_to(truncate_str(&text.replace(char::is_control, " "), width, "")).to_string()
        });
        format!("\x1b[{};1H\x1b[K{}", number + 1, shown.unwrap_or_default())
    };
    (0..height).map(row).collect()
}

fn send(text: &str) -> io::Result<()> {
    let mut terminal = stdout().lock();
    terminal.write_all(text.as_bytes())?;
    terminal.flush()
}

/// Makes the terminal what it was, if it was taken.
pub(super) fn give_back() {
    if IS_TAKEN.swap(false, Ordering::AcqRel) {
        // Whoever closed the terminal needs nothing back.
        let _done = send(LEAVE);
        if IS_MUTED.swap(false, Ordering::AcqRel) {
            tty::echo(true);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_fills_the_screen_and_stays_text() {
        let lines =
            ["a\x1b[2Jb\n", "日本語のテキスト"].map(|text| Line { text: text.into(), style: Style::new() });
        assert_eq!(frame(&lines, 7, 3), "\x1b[1;1H\x1b[Ka [2Jb \x1b[2;1H\x1b[K日本語\x1b[3;1H\x1b[K");
        assert_eq!(frame(&lines, 1, 1), "\x1b[1;1H\x1b[Ka");
    }
}
