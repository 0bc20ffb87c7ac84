//! This command as a child of itself. Such a child simulates for minutes, so it must not outlive its parent.

use rustix::process::{Signal, set_parent_process_death_signal};
use seedstorm::campaign::still_running;
use std::process::Command;

/// Holds the id of the parent. The child's own children inherit it, and have another parent.
const PARENT: &str = "SEEDSTORM_PARENT";

/// The thread that starts it has to wait for it, since Linux ties a child to that thread.
pub(crate) fn command() -> std::io::Result<Command> {
    let mut command = Command::new(still_running(&std::env::current_exe()?));
    command.env(PARENT, std::process::id().to_string());
    Ok(command)
}

/// Does nothing unless this process comes from [`command`].
pub(crate) fn end_with_the_parent() {
    if std::env::var(PARENT).is_ok_and(|it| it == std::os::unix::process::parent_id().to_string()) {
        // If Linux refuses, the child still ends when its run does.
        let _accepted = set_parent_process_death_signal(Some(Signal::KILL));
    }
}
