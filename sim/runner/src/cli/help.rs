//! The examples and exit codes at the end of each `--help`. `storm` stands for the command that runs the program.

const VERDICTS: &str = "\
Exit codes: 0 pass; 1 an invariant was violated; 2 wrong usage, a harness fault, or inconclusive.";

const MAIN: &str = "\
  storm                                      100 seeds, with a report in reports/out
  storm --seeds 1000                         more seeds
  storm sweep --for 30m                      half an hour of seeds, without a page
  storm sweep --shard 2/8 --seeds 9999       one machine's part; `merge` puts the parts together
  storm campaign --state DIR                 what failed before, then new seeds; a page over time
  storm replay --seed 17 --trace             one seed again, with its logs
  storm shrink CASE                          the smallest plan that fails the same way
  storm explain CASE                         which fault decides, and when
  storm debug --seed 17 --at 3.5s            stops there, and prints the state of every machine
  storm check-determinism --seeds 20         one seed, one history
  storm mutants                              which known bugs the simulation finds, and how soon
  storm list                                 the scenarios; `list faults`, `list knobs`";

const SWEEP: &str = "\
  storm sweep --seeds 200                    200 seeds
  storm sweep --for 30m                      half an hour of seeds
  storm sweep --cases tests/kept             the kept cases first, as regression tests
  storm sweep --faults disk                  only disk faults
  storm sweep --strategy guided --for 1h     varies the plans that reached rare coverage points
  storm sweep --strategy guided --edges api  or that took rare edges in the package `api`
  storm sweep --shard 2/8 --seeds 9999       one machine's part; `merge` puts the parts together";

const CAMPAIGN: &str = "\
  storm campaign --state DIR --seeds 2000    what failed before, then 2,000 new seeds
  storm campaign --state DIR --for 8h        the same for a night; DIR/index.html shows all nights
  storm campaign --queue nats://10.0.0.1 --seeds 20000     hands out seeds, and writes the report
  storm campaign --queue nats://10.0.0.1 --work            on each worker; they may come and go

A queue needs a NATS server with JetStream.

Exit codes: 0 pass; 1 an invariant was violated, or a known case still fails; 2 wrong usage or a
harness fault.";

const RUN: &str = "\
  storm run --seed 17                        one seed
  storm plan --seed 17 > my-case.toml        its plan, to edit
  storm run --plan my-case.toml              and to run";

const REPLAY: &str = "\
  storm replay reports/out/failures/seed-17/case.toml
  storm replay --seed 17 --trace --node worker-2 --from 3s --until 4s
  storm replay --seed 17 --save DIR          with its timeline and every event, even if it passes
  storm replay CASE --strace --node db --from 3s           the system calls of a stock program
  storm replay CASE --copy-out DIR --at 3.2s               every machine's files at that moment";

const CRASH_POINTS: &str = "\
  storm crash-points --seed 3 --faults calm --node db      a power loss after each change
  storm crash-points my-case.toml --node db --list         only lists them

The machine starts again a second later, and the scenario's own checks decide.";

const SHRINK: &str = "\
  storm shrink reports/out/failures/seed-17/case.toml      writes smallest.toml beside it
  storm shrink my-case.toml --for 10m                      searches for longer
  storm shrink my-case.toml --out tests/cases/lost.toml    keeps it for good

Ctrl-C ends the search with the smallest plan so far.

Exit codes: 0 the smallest plan is written; 2 wrong usage, or the case does not fail.";

const RENEW: &str = "\
  storm renew old-case.toml                        writes renewed.toml beside it
  storm renew old-case.toml --out old-case.toml    replaces it
  storm renew old-case.toml --checker lost-write --for 1h --seeds 9999

It tries the plan as it is, then with other seeds, at other times and at similar call sites.

Exit codes: 0 a case that fails is written; 2 wrong usage, or none was found.";

const EXPLAIN: &str = "\
  storm explain reports/out/failures/seed-17/smallest.toml   one screen of text
  storm explain my-case.toml --for 10m                       searches for longer
  storm explain my-case.toml --no-shrink                     with all of its faults
  storm explain my-case.toml --json > why.json               for programs

It runs the case a few hundred times, with other latencies and without one of its faults. Ctrl-C
ends that with what is known so far.

Exit codes: 0 it is explained; 2 wrong usage, or the case does not fail.";

const DEBUG: &str = "\
  storm debug --seed 17 --at 3.5s            at a simulated time
  storm debug my-case.toml --at 12000        at an event, as events.log counts them
  storm debug --seed 17 --at 12000 --gdb     waits there for `gdb -p`

At each stop it reads commands from standard input: `h` lists them.

Exit codes: 0 pass, or you quit; 1 an invariant was violated; 2 wrong usage or a harness fault.";

const DETERMINISM: &str = "\
  storm check-determinism --seeds 20

Exit codes: 0 every seed repeats; 1 one does not; 2 wrong usage, or a seed gave no result.";

const MUTANTS: &str = "\
  storm mutants                              all known bugs, a minute each
  storm mutants --only ack-before-sync       one of them
  storm mutants --shard 2/7 --budget 20s     a seventh of them, 20 s each
  storm mutants --baseline score.json        fails if a bug is no longer found
  storm mutants --strategy swarm,guided      both side by side
  storm mutants --shrink 20s --explain 60s   also shrinks and explains the first failure of each

Exit codes: 0 as many were found as before; 1 a bug of the baseline is no longer found, or a seed
failed without any bug; 2 wrong usage, a patch is gone or does not apply or compile, or Ctrl-C
before all were hunted.";

const COVERAGE: &str = "\
  storm coverage                             this package, under 100 seeds
  storm coverage --package store --package api --seeds 300

It needs LLVM's tools: `rustup component add llvm-tools`.

Exit codes: 0 every seed was measured, even if it failed; 2 wrong usage, a tool is missing, or a
seed was not measured.";

const LIST: &str = "\
  storm list                                 the scenarios
  storm list faults --markdown               every kind of fault, as a table";

/// The end of the help of a subcommand, or of the program itself. `command` is what runs the program.
pub(super) fn epilogue(subcommand: Option<&str>, command: &str) -> String {
    let heading = format!("Examples (`storm` is short for `{command}`)");
    let (examples, has_verdict) = match subcommand {
        Some("sweep") => (SWEEP, true),
        Some("campaign") => (CAMPAIGN, false),
        Some("merge") => (crate::merge::EXAMPLES, false),
        Some("run" | "plan") => (RUN, true),
        Some("replay") => (REPLAY, true),
        Some("crash-points") => (CRASH_POINTS, true),
        Some("shrink") => (SHRINK, false),
        Some("renew") => (RENEW, false),
        Some("explain") => (EXPLAIN, false),
        Some("debug") => (DEBUG, false),
        Some("check-determinism") => (DETERMINISM, false),
        Some("mutants") => (MUTANTS, false),
        Some("coverage") => (COVERAGE, false),
        Some("list") => (LIST, false),
        Some("check") => return crate::check::examples("storm check").replacen("Examples", &heading, 1),
        _ => (MAIN, true),
    };
    let verdicts = if has_verdict { format!("\n\n{VERDICTS}") } else { String::new() };
    format!("{heading}:\n  {examples}{verdicts}")
}
