//! What the operating system says about the terminal, and its echo.

use std::io;

/// Is standard output a terminal on which this process may draw? Not if it runs in the background of its shell, nor if
/// the terminal cannot move its cursor.
pub(super) fn has_terminal() -> bool {
    #[cfg(unix)]
    {
        let can_draw = std::env::var_os("TERM").is_some_and(|name| !name.is_empty() && name != "dumb");
        let group = rustix::termios::tcgetpgrp(io::stdout());
        can_draw && group.is_ok_and(|group| group == rustix::process::getpgrp())
    }
    #[cfg(not(unix))]
    io::IsTerminal::is_terminal(&io::stdout())
}

/// Lets the terminal show what is typed, or not. Says whether that is a change.
pub(super) fn echo(is_shown: bool) -> bool {
    #[cfg(unix)]
    {
        use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
        let Ok(mut modes) = tcgetattr(io::stdin()) else { return false };
        let was_shown = modes.local_modes.contains(LocalModes::ECHO);
        modes.local_modes.set(LocalModes::ECHO, is_shown);
        was_shown != is_shown && tcsetattr(io::stdin(), OptionalActions::Now, &modes).is_ok()
    }
    #[cfg(not(unix))]
    {
        let _known_only_there = is_shown;
        false
    }
}
