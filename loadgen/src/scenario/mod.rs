//! `loadgen scenario`: the engine's command, under this program's name.

pub(crate) use seedstorm_load::cli::ScenarioCommand as ScenarioArguments;

pub(crate) const EXAMPLES: &str = seedstorm_load::scenario_examples!("loadgen");

/// Prints the requests of a scenario, or a draft.
pub(crate) fn show(arguments: &ScenarioArguments) -> anyhow::Result<u8> {
    arguments.run("loadgen --target")
}
