//! `seedstorm test`, and the runner's commands for what it finds, on a `seedstorm.toml`.

#[cfg(stock_programs)]
mod answers;
#[cfg(stock_programs)]
mod beside;
mod commands;
#[cfg(stock_programs)]
mod dry_run;
#[cfg(stock_programs)]
mod export;
#[cfg(stock_programs)]
mod flags;
mod help;
#[cfg(target_os = "linux")]
mod locate;
#[cfg(stock_programs)]
mod record;
#[cfg(stock_programs)]
mod runner;
#[cfg(stock_programs)]
mod shell;

#[cfg(stock_programs)]
pub(crate) use beside::simulate;
pub(crate) use commands::SystemCommand;
#[cfg(target_os = "linux")]
pub(crate) use locate::{read_system, system_file};

#[cfg(not(stock_programs))]
impl SystemCommand {
    pub(crate) fn run(self) -> anyhow::Result<u8> {
        anyhow::bail!("this build has no simulation: {}", crate::exec::HOW_TO_INSTALL)
    }
}

#[cfg(all(not(stock_programs), target_os = "linux"))]
pub(crate) fn simulate(
    _: [&std::path::Path; 2],
    _: seedstorm_plan::Plan,
    _: String,
    _: Vec<String>,
) -> anyhow::Result<seedstorm_load::cli::Simulated> {
    anyhow::bail!("--plan needs the simulation, and this build has none: {}", crate::exec::HOW_TO_INSTALL)
}
