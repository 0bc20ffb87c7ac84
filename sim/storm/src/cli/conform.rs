//! `storm conform`: whether a running system answers as its documents say.

use ::conform::session::{Options, Outcome};
use ::conform::systems::{SYSTEMS, System};
use anyhow::ensure;
use clap::Args;
use loadgen::CancelToken;
use scenarios::models::document;
use std::time::Duration;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo run -- dev                                             a cluster to ask; then, in another terminal,
  cargo storm conform --target http://127.0.0.1:8080           all systems, 1000 requests each
  cargo storm conform --target http://127.0.0.1:8080 --system raft3d --requests 20000
  cargo storm conform --target http://10.0.0.1:8080 --target http://10.0.0.2:8080 --token \"$TOKEN\"

Everything it makes has a name that begins with `conform-`, and stays; it deletes nothing of others. Raft3D's
leadership moves now and then.

Exit codes: 0 every answer was as documented; 1 one was not; 2 wrong usage, or nobody answered to the end.";

/// Operations, parameters and values that were not compared, of which no more are named.
const MOST_NAMED: usize = 5;

#[derive(Args)]
pub(super) struct Conform {
    /// Address of an API; several are asked in turn.
    #[arg(long = "target", required = true)]
    targets: Vec<String>,
    /// System whose documents are meant; without it, all.
    #[arg(long, value_parser = system)]
    system: Option<&'static System>,
    /// Requests for each system.
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u64).range(1..))]
    requests: u64,
    /// Draws the same requests again.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Bearer token.
    #[arg(long, env = "STORM_TOKEN", default_value = client::DEV_TOKEN, hide_env_values = true)]
    token: String,
    /// How long an answer is tried for.
    #[arg(long, default_value = "10s", value_parser = humantime::parse_duration)]
    patience: Duration,
}

fn system(name: &str) -> Result<&'static System, String> {
    let known = SYSTEMS.iter().map(|system| system.name).collect::<Vec<_>>().join(", ");
    System::named(name).ok_or_else(|| format!("unknown system; expected one of {known}"))
}

impl Conform {
    pub(super) fn run(self) -> anyhow::Result<u8> {
        let document = document().map_err(|error| anyhow::anyhow!("{error}"))?;
        let stop = CancelToken::on_ctrl_c().flag();
        let options = Options {
            endpoints: self.targets.iter().map(|target| target.trim_end_matches('/').to_owned()).collect(),
            token: self.token,
            seed: self.seed,
            // An earlier run of the same seed has left its objects behind.
            name: format!("conform-{:x}", rt::time::wall_ms()),
            requests: self.requests,
            largest_body: usize::MAX,
            patience: self.patience,
            pause: Duration::ZERO,
            stop,
            now_ns: None,
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (mut wrong, mut judged, mut silent) = (0, 0, Vec::new());
        for system in SYSTEMS.iter().filter(|system| self.system.is_none_or(|only| only.name == system.name))
        {
            let outcome = runtime.block_on(system.run(document, &options));
            seedstorm_console::print!("{}", text(system.name, &outcome));
            wrong += outcome.wrong.len();
            judged += outcome.judged;
            if outcome.judged == 0 || outcome.is_given_up {
                silent.push(system.name);
            }
            if judged == 0 {
                break;
            }
        }
        ensure!(
            judged > 0,
            "nobody answered at {}: is a cluster running there?",
            options.endpoints.join(", ")
        );
        // What was wrong is wrong, whatever nobody answered.
        ensure!(wrong > 0 || silent.is_empty(), "nobody answered to the end: {}", silent.join(", "));
        Ok(u8::from(wrong > 0))
    }
}

fn text(system: &str, outcome: &Outcome) -> String {
    let Outcome { wrong, judged, unanswered, left_out, .. } = outcome;
    let mut text = format!(
        "{system}: {judged} answers compared, {} wrong, {unanswered} without an answer\n",
        wrong.len()
    );
    for one in wrong {
        text +=
            &format!("  {}\n    answered: {}\n    expected: {}\n", one.question, one.answer, one.expected);
    }
    if *judged > 0 && !left_out.is_empty() {
        let named = left_out.iter().take(MOST_NAMED).map(String::as_str).collect::<Vec<_>>().join("; ");
        let more = left_out.len().saturating_sub(MOST_NAMED);
        let more = if more > 0 { format!("; and {more} more") } else { String::new() };
        text += &format!("  not compared: {named}{more}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_not_compared_is_said() {
        let said = |parts: usize| {
            let left_out = (1..=parts).map(|part| format!("GET /{part}")).collect();
            text("shop", &Outcome { judged: 9, left_out, ..Outcome::default() })
        };
        assert_eq!(said(0), "shop: 9 answers compared, 0 wrong, 0 without an answer\n");
        assert!(said(2).ends_with("\n  not compared: GET /1; GET /2\n"), "{}", said(2));
        assert!(said(7).ends_with("; GET /5; and 2 more\n"), "{}", said(7));
    }
}
