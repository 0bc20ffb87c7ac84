//! What campaigns draw, without any simulation.

#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

use super::hand::{Hand, magnitude};
use super::{Site, Survey};
use crate::techniques::{Joins, Technique};
use crate::{System, SystemScenario};
use proptest::prelude::*;
use reports::marks::Age;
use reports::record::Origin;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::model::{Action, CallSite, Step};
use seedstorm::plan::{Family, Kind};
use seedstorm::scenario::Choice;
use seedstorm::scenario::results::age_of;
use seedstorm::{Plan, Scenario, Strategy};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::Range;

const STACK: &str = "
[[machine]]\nname = 'db'\ncount = 2\ncommand = 'db'
[[machine]]\nname = 'app'\ncommand = 'app'\nafter = ['db']\nready.tcp = 80
[workload]\nkind = 'availability'\nprotocol = 'http'\nread = '/'\n";
const MAINTENANCE: &str = "
[[machine]]\nname = 'bank'\ncommand = 'bank'\nexternal = true
[[machine]]\nname = 'cache'\ncommand = 'cache'\ncount = 3\nupgrade = { env.V = 2, downgrade = true }
[[operation]]\nname = 'tidy'\nmachine = 'db'\ncommand = 'tidy'
[[operation]]\nname = 'remove'\nmachine = 'cache'\nsteps = [{ stop = '${name}' }]\n";
const FIRST_SEEDS: [u64; 3] = [0, 1_000_003, u64::MAX - 100_000];
const TIMEOUT_MS: u64 = 30_000;

struct Seed {
    plan: Plan,
    origin: Origin,
    /// Without those of its past.
    steps: Vec<Step>,
}

/// Each group has ten sites that are busy, one of its recovery and one of its first start.
fn findings(survey: &Plan) -> String {
    let site = |(group, machine): (&str, &str), number: usize| Site {
        call: format!("{} /{group}/{number}", ["sync", "write"][number % 2]).parse::<CallSite>().unwrap(),
        group: group.into(),
        machines: vec![machine.into()],
        at_first_start: (number == 10).then_some(0),
        visits: if number < 10 { 40 } else { 0 },
        late_visits: if number < 10 { 20 } else { 0 },
        last_ms: 5000,
        after_fault_ms: if number == 11 { Some(400) } else { (number < 10).then_some(0) },
        is_stray: false,
    };
    let sites = [("db", "db-1"), ("app", "app")]
        .into_iter()
        .flat_map(|it| (0..12).map(move |number| site(it, number)));
    let (sites, fault, timeouts_ms) = (sites.collect(), survey.faults.last().cloned(), vec![TIMEOUT_MS]);
    serde_json::to_string(&Survey { sites, fault, timeouts_ms, ..Survey::default() }).unwrap()
}

fn drawn_with(file: &str, seeds: Range<u64>, choice: Choice) -> Vec<Seed> {
    let scenario = SystemScenario::new(System::parse("seedstorm.toml".as_ref(), file).unwrap());
    let draw = |seed| {
        let findings = scenario.survey_for(seed, choice).map(|it| findings(&scenario.plan(it, choice)));
        let (plan, origin) = scenario.draw_seed(seed, choice, findings.as_deref());
        scenario.check(&plan).unwrap_or_else(|error| panic!("{error}: {origin:?}\n{}", plan.to_toml()));
        let (mut steps, own_ms) = (plan.steps(), plan.past().map_or(0, |past| past.branch_ms));
        steps.retain(|step| step.at_ms >= own_ms);
        Seed { plan, origin: origin.unwrap(), steps }
    };
    seeds.map(draw).collect()
}

fn drawn(file: &str, seeds: Range<u64>) -> Vec<Seed> {
    drawn_with(file, seeds, Choice::default())
}

fn with(faults: &str) -> String {
    format!("faults = {{ {faults} }}\n{STACK}")
}

fn kinds(seeds: &[Seed]) -> BTreeSet<Kind> {
    seeds.iter().flat_map(|seed| seed.plan.steps()).map(|step| step.kind()).collect()
}

/// That there are so many values on each side, and that each has met each.
#[track_caller]
fn assert_all_pairs<A: Ord + Debug, B: Ord + Debug>(pairs: impl Iterator<Item = (A, B)>, counts: [usize; 2]) {
    let pairs = BTreeSet::from_iter(pairs);
    let (left, right): (BTreeSet<_>, BTreeSet<_>) = pairs.iter().map(|(one, other)| (one, other)).unzip();
    assert_eq!(([left.len(), right.len()], pairs.len()), (counts, counts[0] * counts[1]), "{pairs:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(63), cases: 40, ..Default::default() })]

    #[test]
    fn any_two_choices_meet_in_every_pair(counts in prop::collection::vec(1..14usize, 2..8), first in 0..u64::MAX / 2) {
        let deal = |turn| {
            let mut hand = Hand::new(turn);
            Vec::from_iter(counts.iter().map(|count| hand.deal(&Vec::from_iter(0..*count)).unwrap()))
        };
        // The sizes of the two largest decks that seven such choices can need.
        let hands = Vec::from_iter((first..first + 31 * 37).map(deal));
        for (one, other) in (0..counts.len()).flat_map(|one| (0..one).map(move |other| (one, other))) {
            assert_all_pairs(hands.iter().map(|hand| (hand[one], hand[other])), [counts[one], counts[other]]);
        }
    }

    #[test]
    fn a_magnitude_stays_in_its_range_and_has_each_doubling(low in 1..5000u64, times in 1..100_000u64) {
        let rng = &mut Rng::new(low, Purpose::Plan);
        let all = Vec::from_iter((0..1000).map(|_| magnitude(rng, low, low * times)));
        prop_assert!(all.iter().all(|it| (low..=low * times).contains(it)));
        prop_assert!((0..times.ilog2()).all(|power| all.iter().any(|it| (it / low).ilog2() == power)));
    }
}

#[test]
fn each_technique_comes_within_35_seeds_and_meets_each_age_and_companion_within_460() {
    for first in FIRST_SEEDS {
        let seeds = drawn(STACK, first..first + 460);
        for row in seeds.windows(35) {
            assert_eq!(BTreeSet::from_iter(row.iter().map(|it| &it.origin.technique)).len(), 17);
        }
        // Those of services measure a grown system, which nothing else may disturb.
        let usual = || {
            seeds
                .iter()
                .filter(|it| Technique::named("services").iter().all(|own| own.name != it.origin.technique))
        };
        let but =
            |names: [&'static str; 2]| usual().filter(move |it| !names.contains(&&*it.origin.technique));
        let ages = but(["survey", "first_start_sites"]);
        let pairs = Vec::from_iter(
            ages.map(|it| (&*it.origin.technique, (age_of(&it.plan), it.plan.past().is_some()))),
        );
        let forbidden = ("calendar", (Some(Age::Survivor), true));
        assert!(!pairs.contains(&forbidden));
        assert_all_pairs(pairs.into_iter().chain([forbidden]), [12, 4]);

        // Most steps of clocks bear no company, so they come as companions. None is its own.
        let joining =
            Vec::from_iter(Technique::ALL.iter().filter(|it| it.joins != Joins::Never).map(|it| it.name));
        let own = joining.iter().filter(|name| **name != "clock_steps").map(|name| (*name, Some(*name)));
        let pairs =
            but(["survey", "clock_steps"]).map(|it| (&*it.origin.technique, it.origin.companion.as_deref()));
        assert_all_pairs(pairs.chain(own), [12, joining.len() + 1]);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn the_kind_the_target_the_moment_the_length_and_the_age_of_an_outage_meet_within_400_turns() {
    for first in FIRST_SEEDS {
        let file = with("kinds = ['outages', 'first_start_sites'], longest = '50s'");
        let outages =
            drawn(&file, first..first + 900).into_iter().filter(|it| it.origin.technique == "outages");
        let choices = |Seed { plan, steps, .. }| {
            let Step { for_ms, action, when, .. } = &steps[0];
            let (length, age) = (
                [200, 2000, 12_000].partition_point(|ms| ms < for_ms),
                plan.past().map(|it| it.branch_ms > 0),
            );
            [&action.kind() as &dyn Debug, &action.machines(), &when.is_some(), &length, &age]
                .map(|it| format!("{it:?}"))
        };
        let (all, counts) = (Vec::from_iter(outages.take(400).map(choices)), [6, 3, 2, 4, 3]);
        for (one, other) in (0..5).flat_map(|one| (0..one).map(move |other| (one, other))) {
            assert_all_pairs(all.iter().map(|it| (&it[one], &it[other])), [counts[one], counts[other]]);
        }
    }
}

#[test]
fn what_happens_every_day_comes_in_the_first_family() {
    let seeds = drawn(STACK, 0..25);
    assert!(kinds(&seeds).is_superset(&[Kind::Terminate, Kind::RollingTerminate].into()));
    let is_away = |it: &Step| it.for_ms >= 2000 && it.action.machines() == ["db-1"];
    assert!(seeds.iter().any(|it| it.origin.technique == "outages" && it.steps.iter().any(is_away)));
}

#[test]
fn lengths_reach_from_milliseconds_to_minutes_and_to_both_sides_of_a_timeout() {
    let steps = Vec::from_iter(drawn(STACK, 0..500).into_iter().flat_map(|seed| seed.steps));
    for range in [2..10, TIMEOUT_MS * 49 / 50..TIMEOUT_MS, TIMEOUT_MS..TIMEOUT_MS * 11 / 10, 240_000..600_001]
    {
        assert!(steps.iter().any(|step| range.contains(&step.for_ms)), "{range:?}");
    }
    let goes_back = |step: &Step, by: i64| matches!(step.action, Action::ClockJump { ms, .. } if ms < -by);
    assert!(steps.iter().any(|step| goes_back(step, 70_000)));
    let bounded = drawn(&with("longest = '9s'"), 0..500).into_iter().flat_map(|seed| seed.steps);
    assert_eq!(bounded.filter(|step| step.for_ms > 9000 || goes_back(step, 9000)).count(), 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn restarts_and_operations_soon_meet_a_clock_that_goes_back_by_minutes() {
    let file = with("") + &MAINTENANCE.replace("external = true", "");
    for first in FIRST_SEEDS {
        let is_large = |step: &Step| matches!(step.action, Action::ClockJump { ms, .. } if ms < -30_000);
        let seeds = drawn(&file, first..first + 1000).into_iter().filter(|it| it.steps.iter().any(is_large));
        let met = BTreeSet::from_iter(seeds.flat_map(|it| it.steps).map(|it| it.kind()));
        assert!(met.contains(&Kind::Operation) && met.iter().any(|it| it.stop().is_some()), "{met:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn restarts_upgrades_and_operations_meet_cuts_pauses_and_full_disks_at_their_longest() {
    let file = with("") + &MAINTENANCE.replace("external = true", "");
    let deed = |step: &Step| match step.kind() {
        Kind::Operation => Some("operation"),
        Kind::Upgrade | Kind::FullUpgrade => Some("upgrade"),
        kind => kind.stop().filter(|_| step.for_ms < 12_000).map(|_| "restart"),
    };
    let trouble = |step: &Step| match step.kind().family() {
        Family::Network => (step.for_ms > 30_000).then_some("cut"),
        Family::Disk => (step.for_ms > 30_000).then_some("disk"),
        _ => (step.kind() == Kind::Pause && step.for_ms > 5000).then_some("pause"),
    };
    for first in FIRST_SEEDS {
        let mut pairs = Vec::new();
        for Seed { steps, .. } in drawn(&file, first..first + 4000) {
            for long in &steps {
                let is_near = |it: &&Step| {
                    (long.at_ms.saturating_sub(2000)..long.at_ms + long.for_ms).contains(&it.at_ms)
                };
                pairs.extend(steps.iter().filter(is_near).filter_map(|it| deed(it).zip(trouble(long))));
            }
        }
        assert_all_pairs(pairs.into_iter(), [3, 3]);
    }
}

#[test]
fn an_operation_with_steps_is_hit_at_its_changes_of_the_disk_also_where_serving_comes() {
    let file =
        with("") + &MAINTENANCE.replace("[[operation]]\nname = 'tidy'\nmachine = 'db'\ncommand = 'tidy'", "");
    let seeds = drawn(&file, 0..100).into_iter().filter(|it| it.origin.technique == "operation_sites");
    let seeds = seeds.filter(|it| it.steps.iter().any(|it| it.action.operation() == Some("remove")));
    let paths =
        BTreeSet::from_iter(seeds.flat_map(|it| it.steps).filter_map(|it| Some(it.when?.site()?.object)));
    assert!(paths.contains("/app/11") && paths.contains("/app/0"), "{paths:?}");
}

#[test]
fn each_call_site_has_a_fault_before_any_has_two_and_those_of_the_application_come_first() {
    for strategy in [Strategy::Swarm, Strategy::Guided] {
        let seeds = drawn_with(STACK, 0..25, Choice { strategy, faults: None });
        let steps =
            seeds.into_iter().filter(|it| it.origin.technique == "serving_sites").flat_map(|it| it.steps);
        let paths = Vec::from_iter(steps.filter_map(|step| Some(step.when?.site()?.object)).take(20));
        assert_eq!(BTreeSet::from_iter(&paths).len(), 20);
        assert!(paths[..10].iter().all(|path| path.starts_with("/app")), "{paths:?}");
    }
}

#[test]
fn the_first_pass_comes_again_in_a_campaign_that_begins_anywhere() {
    for first in FIRST_SEEDS {
        let seeds = drawn(STACK, first..first + 35);
        let steps =
            seeds.into_iter().filter(|it| it.origin.technique == "serving_sites").flat_map(|it| it.steps);
        let stops = steps.filter(|step| step.kind().stop().is_some());
        assert_eq!(BTreeSet::from_iter(stops.filter_map(|step| Some(step.when?.site()?.object))).len(), 20);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_gets_each_kind_that_it_names_and_none_that_it_leaves_out() {
    // A trial needs a flow, and the command's tests name its techniques.
    let apart = [Kind::Downgrade, Kind::ContainerRestart, Kind::FlowTrial];
    for kind in Kind::ALL.iter().filter(|it| it.is_later() && !apart.contains(it)) {
        let others = if matches!(kind, Kind::Upgrade | Kind::FullUpgrade | Kind::Operation) {
            ""
        } else {
            "'upgrades', 'operations'"
        };
        let file = with(&format!("kinds = ['{}'], without = [{others}]", kind.name())) + MAINTENANCE;
        // Only a machine without peers gets a new address.
        let file = file + "[[machine]]\nname = 'mail'\ncommand = 'mail'";
        assert_eq!(kinds(&drawn(&file, 0..25)), [*kind].into());
    }
    let all = kinds(&drawn(&(with("") + MAINTENANCE), 0..1000));
    for kind in all {
        let file = with(&format!("without = ['{}'], duration = '1s'", kind.name())) + MAINTENANCE;
        assert!(!kinds(&drawn(&file, 0..100)).contains(&kind), "{kind:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn each_entry_of_kinds_gets_as_many_seeds_and_any_technique_can_be_left_out() {
    let seeds = drawn(&with("kinds = ['crash', 'calls', 'time']"), 0..90);
    for name in ["mixture", "one_call"] {
        assert_eq!(seeds.iter().filter(|it| it.origin.technique == name).count(), 30);
    }
    for name in Technique::ALL.iter().flat_map(|it| [it.name.to_owned(), it.class.name()]) {
        let seeds = drawn(&(with(&format!("without = ['{name}']")) + MAINTENANCE), 0..60);
        let used = BTreeSet::from_iter(
            seeds.into_iter().flat_map(|it| it.origin.companion.into_iter().chain([it.origin.technique])),
        );
        assert!(Technique::named(&name).iter().all(|it| !used.contains(it.name)), "{name}: {used:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_seed_takes_only_one_member_away_even_if_that_may_overlap() {
    for more in ["", "overlap = true"] {
        for Seed { steps, plan, .. } in drawn(&(with("leader.tcp = 1") + MAINTENANCE + more), 0..1000) {
            assert!(
                steps.iter().filter(|it| it.action.operation() == Some("remove")).count() < 2,
                "{}",
                plan.to_toml()
            );
        }
    }
}

#[test]
fn the_manual_has_the_table_of_techniques() {
    let row = |Technique { name, class, weights: [one, several], joins, about }: &Technique| {
        let mark = if *joins == Joins::Never { "" } else { " +" };
        format!("| `{name}`{mark} | `{}` | {one} | {several} | {about} |\n", class.name())
    };
    let table = String::from_iter(Technique::ALL.iter().map(row));
    let manual = include_str!("../../../../docs/search.md");
    assert!(manual.contains(&format!("-|\n{table}\n")), "docs/search.md is to have these rows:\n{table}");
}
