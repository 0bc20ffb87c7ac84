//! `loadgen URL`: load on anybody's service, with the flags and the modest defaults of `seedstorm load URL`.

use clap::{Args, Command, FromArgMatches};
use seedstorm_load::cli::{LOAD_EXAMPLES, LoadCommand};
use std::ffi::OsString;

/// Whether a URL stands on its own among the arguments, which mean something else to the `usual` command line.
pub(super) fn is_among(arguments: &[OsString], usual: &Command) -> bool {
    let words: Vec<_> = arguments.iter().map(|word| word.to_string_lossy()).collect();
    let takes_value = |word: &str| {
        let flag = usual
            .get_arguments()
            .find(|flag| word.strip_prefix("--").is_some_and(|name| flag.get_long() == Some(name)));
        flag.is_some_and(|flag| flag.get_action().takes_values())
    };
    words.get(1).is_some_and(|first| usual.find_subcommand(&**first).is_none())
        && !words.iter().any(|word| word.split('=').next() == Some("--target"))
        && words.windows(2).any(|pair| is_url(&pair[1]) && !takes_value(&pair[0]))
}

fn is_url(word: &str) -> bool {
    word.contains("://") && !word.starts_with('-')
}

pub(super) fn parse(arguments: Vec<OsString>) -> Result<LoadCommand, clap::Error> {
    let command = Command::new("loadgen").after_help(LOAD_EXAMPLES.replace("seedstorm load", "loadgen"));
    LoadCommand::from_arg_matches(&LoadCommand::augment_args(command).try_get_matches_from(arguments)?)
}
