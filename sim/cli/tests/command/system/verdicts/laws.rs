//! What holds for any flaws and any faults, which are drawn from a fixed seed.

use super::{Flawed, SET, violated, visits};
use proptest::prelude::*;
use proptest::sample::{Index, select, subsequence};
use reports::model::SeedVerdict;

const BOUNDS: &str = "max_latency = '500ms'\nmax_outage = '3s'\n";

fn flaws() -> impl Strategy<Value = String> {
    subsequence(&["drop", "slow", "worker", "session"][..], 2..=4).prop_map(|all| all.join(" "))
}

/// It comes after the flaws have shown.
fn fault() -> impl Strategy<Value = String> {
    (select(&["crash", "power_loss", "terminate"][..]), 8500..9500).prop_map(|(kind, at_ms)| {
        format!("{{ kind = '{kind}', nodes = ['web'], at_ms = {at_ms}, for_ms = 300 }}")
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 10,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..ProptestConfig::default()
    })]

    #[test]
    #[cfg(feature = "second-tier")]
    fn a_known_entry_changes_no_other_finding(flaws in flaws(), fault in fault(), chosen: Index) {
        let (server, file) = (Flawed::new(), format!("{SET}{BOUNDS}"));
        let before = server.run(&flaws, &file, &fault);
        let signature = chosen.get(&before.findings).signature.clone();
        let mut others = violated(&before);
        others.retain(|it| *it != signature.to_string());
        let entry = reports::record::Offer { signature, ..Default::default() };
        let after = violated(&server.run(&flaws, &format!("{file}{entry}"), &fault));
        // Only a run that goes on to its final reads can tell that a missing write is lost.
        prop_assert_eq!(
            after.join(", ").replace("stale-read", "lost-write"),
            others.join(", ").replace("stale-read", "lost-write")
        );
    }

    #[test]
    #[cfg(feature = "second-tier")]
    fn a_further_bound_or_workload_never_makes_a_pass(
        flaws in flaws(),
        fault in fault(),
        bounds in select(&["", BOUNDS][..]),
        requests in select(&["'/ok'", "'/flaky'", "'/private'", "'/ok', '/fragile'"][..]),
    ) {
        let server = Flawed::new();
        prop_assert_eq!(server.run(&flaws, SET, &fault).verdict(), SeedVerdict::Violated);
        let more = format!("{SET}{bounds}{}", visits(requests));
        prop_assert_ne!(server.run(&flaws, &more, &fault).verdict(), SeedVerdict::Held);
    }
}
