//! What a worker process does: tasks from standard input, answers to standard output, until the input ends, which it
//! does when the campaign is over or dead.

use super::ANSWER;
use super::order::Order;
use super::task::FOR_EVER;
use crate::scenario::Selection;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::{self, BufRead, ErrorKind, Write};

/// Makes this process a worker until its input ends, which it does when the campaign is over or dead.
///
/// # Errors
/// If a line is no task, or the campaign is gone.
pub fn serve_tasks(
    scenario: &Selection,
    input: impl BufRead + Send + 'static,
    output: impl Write,
) -> io::Result<()> {
    #[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    let mut snapshots = super::snapshots::Snapshots::default();
    super::status::become_worker();
    serve(input, output, |order: Order| {
        let order = Order { wall_limit: order.wall_limit.or(Some(FOR_EVER)), ..order };
        #[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
        if let Some(room) = order.room {
            return snapshots.carry_out(scenario, &order, room);
        }
        order.carry_out(scenario)
    })
}

/// Answers each task that comes with what `work` makes of it, until the input ends.
///
/// # Errors
/// If a line is no task, or the campaign is gone.
pub fn serve<T: DeserializeOwned, A: Serialize>(
    input: impl BufRead + Send + 'static,
    mut output: impl Write,
    mut work: impl FnMut(T) -> A,
) -> io::Result<()> {
    let (sender, tasks) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for line in input.lines().map_while(Result::ok) {
            if sender.send(line).is_err() {
                return;
            }
        }
        // The campaign is gone. Nobody would stop a seed that hangs.
        #[cfg(target_os = "linux")]
        rt::sim::fork::end_all_copies();
        std::process::exit(0);
    });
    for line in tasks {
        let task =
            serde_json::from_str(&line).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?;
        let answer = serde_json::to_string(&work(task))?;
        // On a line of its own, whatever was said before.
        output.write_all(format!("\n{ANSWER}{answer}\n").as_bytes())?;
        output.flush()?;
    }
    Ok(())
}
