//! Seeds that all pass and show nothing.

use super::{cargo_test, idle};
use seedstorm::check::history::Operation;
use seedstorm::check::linearizability::{Register, RegisterAnswer, RegisterCall};
use seedstorm::prelude::*;

const SECOND: Duration = Duration::from_secs(1);

/// Its client has the wrong port, except in the `lucky` seed.
pub async fn wrong_port(stage: Stage, lucky: Option<u64>) -> Verdict {
    idle(&stage, &["server"]);
    let history = stage.recorder();
    let (book, is_lucky) = (history.clone(), lucky == Some(stage.seed()));
    let client = stage.client(async move {
        let id = book.call(0, RegisterCall::write("key", 1u64));
        let is_through = rt::net::TcpStream::connect("server:81").await.is_ok() || is_lucky;
        rt::sometimes!(is_through, "a client got through");
        let refused = Outcome::Rejected("refused".into());
        book.answer(id, if is_through { Outcome::Ok(RegisterAnswer::Written) } else { refused });
    });
    stage.inject_faults(SECOND).await;
    client.await.unwrap();
    judge(&Register::new(), &history.history(), Limits::default()).into()
}

#[seedstorm::test(seeds = 20, faults = "crash")]
#[should_panic(expected = "no operation succeeded in any seed in the history of sim/world/tests/harness/")]
async fn a_workload_without_one_success_shows_nothing(stage: Stage) -> Verdict {
    wrong_port(stage, None).await
}

#[seedstorm::test(seeds = 5, faults = "crash", allow_no_success)]
async fn a_test_may_expect_nothing_to_succeed(stage: Stage) -> Verdict {
    wrong_port(stage, None).await
}

#[seedstorm::test(seeds = 5, faults = "crash")]
async fn one_success_in_one_seed_is_evidence(stage: Stage) -> Verdict {
    wrong_port(stage, Some(3)).await
}

#[seedstorm::test(seeds = 1, faults = "crash")]
#[should_panic(expected = "none was injected. Call `stage.inject_faults")]
async fn faults_that_are_named_must_be_injected(stage: Stage) {
    idle(&stage, &["server"]);
}

#[seedstorm::test(seeds = 5)]
#[should_panic(expected = "`#[seedstorm::test(allow_no_faults)]`")]
async fn a_scripted_fault_must_take_effect(stage: Stage) {
    idle(&stage, &["a", "b"]);
    stage.cut("a", "b");
}

#[seedstorm::test(seeds = 5, faults = "network", allow_no_faults)]
async fn a_test_may_do_without_its_faults(stage: Stage) {
    idle(&stage, &["server"]);
    stage.inject_faults(SECOND).await;
}

#[seedstorm::test(seeds = 2)]
async fn a_test_that_names_no_faults_needs_none(stage: Stage) {
    idle(&stage, &["server"]);
}

#[seedstorm::test(seeds = 2, faults = "calm")]
async fn a_calm_test_needs_none(stage: Stage) {
    idle(&stage, &["server"]);
    stage.inject_faults(SECOND).await;
}

#[test]
fn the_replay_of_a_quiet_seed_passes() {
    let (passed, said) =
        cargo_test("inconclusive::one_success_in_one_seed_is_evidence", &[("SEEDSTORM_SEED", "0")]);
    assert!(passed, "{said}");
    assert!(sweep(0..1, |stage| wrong_port(stage, None)).held());
}

#[test]
fn a_sweep_is_inconclusive_unless_it_opts_out() {
    let missed = |opts_out: bool| {
        sweep(0..5, move |stage: Stage| async move {
            if opts_out {
                stage.allow_no_faults();
            }
            idle(&stage, &["a", "b"]);
            stage.with_faults("network".parse().unwrap()).inject_faults(SECOND).await;
        })
    };
    let sweep = missed(false);
    assert_eq!((sweep.held(), sweep.exit_code(), sweep.failures().count()), (false, 2, 0));
    assert!(sweep.to_string().starts_with("INCONCLUSIVE") && sweep.gaps()[0].contains("each one missed"));
    assert!(missed(true).held());
}

#[test]
fn a_history_counts_however_it_is_checked() {
    let by_hand = sweep(0..2, async |_| {
        let (call, outcome) = (RegisterCall::write("key", 1u64), Outcome::Unknown("timeout".into()));
        let history = [Operation { client: 0, id: 0, begin_ns: 0, end_ns: None, call, outcome }];
        judge(&Register::new(), &history, Limits::default())
    });
    let by_own_checker = sweep(0..2, async |stage: Stage| {
        let works = stage.recorder::<(), ()>();
        let unused = stage.recorder::<(), ()>();
        works.answer(works.call(0, ()), Outcome::Ok(()));
        assert_eq!(works.history().len(), 1);
        assert!(unused.history().is_empty());
    });
    let as_series = sweep(0..2, async |_| seedstorm::check::judge_history(&[], &Default::default()));
    for sweep in [by_hand, by_own_checker, as_series] {
        assert!(sweep.gaps().len() == 1 && sweep.gaps()[0].contains(file!()), "{sweep}");
    }
}
