//! The score of made-up hunts.

use super::*;

fn campaign(seeds: u64, found_by: Option<&str>) -> MutantCampaign {
    let found_by = found_by.map(str::to_owned);
    MutantCampaign { seeds, core_seconds: seeds as f64 / 10.0, found_by, ..MutantCampaign::default() }
}

fn score(name: &str, campaigns: Vec<MutantCampaign>) -> MutantScore {
    MutantScore {
        name: name.into(),
        bug: "a | b".into(),
        judge: "durability".into(),
        campaigns,
        ..MutantScore::default()
    }
}

#[test]
fn what_was_not_found_comes_first_and_is_noticed_later() {
    let found =
        vec![campaign(4, Some("durability")), campaign(90, Some("panic")), campaign(7, Some("durability"))];
    let missed = vec![campaign(800, None)];
    let before = MutantReport { mutants: vec![score("x", found.clone())], ..MutantReport::default() };
    let now =
        MutantReport { mutants: vec![score("x", missed), score("y", found)], ..MutantReport::default() };
    assert_eq!(now.lost_since(&before), ["x"]);
    assert!(before.lost_since(&now).is_empty());
    let text = now.to_markdown();
    assert!(text.contains("1 of 2 known bugs found; the median bug takes 7 seeds"), "{text}");
    assert!(text.find("**x**: a \\| b").unwrap() < text.find("**y**").unwrap(), "{text}");
    assert!(text.contains("| durability, panic | 7"), "{text}");
}

#[test]
fn shrunk_cases_have_their_medians_on_top() {
    let shrunk = |faults_before, faults, text| {
        let shrunk = Some(ShrunkCase::of(faults_before, faults, text));
        vec![MutantCampaign { shrunk, ..campaign(4, Some("durability")) }, campaign(9, Some("panic"))]
    };
    let mutants = vec![
        score("a", shrunk(12, 1, "# durability: lost\nseed = 1\n\n[[fault]]\nat_ms = 2\n")),
        score("b", shrunk(14, 2, "seed = 1\n")),
        score("c", shrunk(20, 9, "a = 1\nb = 2\nc = 3\nd = 4\n")),
        score("d", vec![campaign(1, Some("a test"))]),
    ];
    let report = MutantReport { mutants, ..MutantReport::default() };
    let text = report.to_markdown();
    for part in [
        "\nThe median of 3 failing cases shrinks from 14 faults to 2, in 3 lines.\n",
        "\n| a | 1 of 12 | 3 | – | – | – |\n",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    let json = serde_json::to_string(&report).unwrap();
    assert!(json.contains(r#""shrunk":{"faults_before":12,"faults":1,"lines":3}"#), "{json}");
    assert_eq!(serde_json::from_str::<MutantReport>(&json).unwrap(), report);
}

#[test]
fn strategies_stand_beside_each_other() {
    let by = |strategy: &str, seeds, found_by| {
        let strategy = strategy.to_owned();
        MutantCampaign { strategy, ..campaign(seeds, found_by) }
    };
    let found = Some("durability");
    let mutants = vec![
        score("rare", vec![by("swarm", 400, found), by("guided", 80, found)]),
        score("common", vec![by("swarm", 10, found), by("guided", 12, found)]),
        score("rarest", vec![by("swarm", 900, None), by("guided", 500, found)]),
        score("tested", vec![campaign(1, found)]),
    ];
    let report = MutantReport { mutants, ..MutantReport::default() };
    let text = report.to_markdown();
    for part in [
        "4 of 4 known bugs found; the median bug takes 10 seeds and 1 CPU seconds with swarm.",
        "- Median for bugs that take swarm over 50 seeds (1): swarm 40 CPU seconds, guided 8.",
        "- At worst guided takes 1.2 times as long as swarm: common.",
        "- Found only by guided: rarest.",
        "| swarm: CPU seconds | swarm: campaigns that found it | guided: seeds (median, range) |",
        "| – | – | 0 of 1 | 500 (500 to 500) | 50 (50 to 50) | 1 of 1 |",
        "| 1 (1 to 1) | 0.1 (0.1 to 0.1) | 1 of 1 | 1 (1 to 1) | 0.1 (0.1 to 0.1) | 1 of 1 |",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert!(report.lost_since(&report).is_empty());
}

#[test]
fn a_campaign_that_ran_out_of_time_never_makes_a_bug_look_easier() {
    let cut_after = |seeds| score("x", vec![campaign(4, Some("durability")), campaign(seeds, None)]);
    assert_eq!(cut_after(800).seeds(""), Some([800.0, 4.0, 800.0]));
    assert_eq!(cut_after(1).seeds(""), Some([4.0; 3]));
    assert_eq!(cut_after(1).finds(""), (1, 2));
}

#[test]
fn a_row_says_what_its_figures_rest_on() {
    let hunted = |name: &str, campaigns| MutantScore {
        scenario: "distri --faults disk".into(),
        ..score(name, campaigns)
    };
    let found = campaign(4, Some("durability"));
    let mutants = vec![
        hunted("x", vec![found.clone(), found]),
        MutantScore { missing: Some("a judge".into()), ..hunted("y", vec![campaign(9, None)]) },
        MutantScore { judge: "test t".into(), ..hunted("z", vec![campaign(1, Some("test t"))]) },
    ];
    let text = MutantReport { mutants, ..MutantReport::default() }.to_markdown();
    for part in [
        "| distri --faults disk | durability | 4 (4 to 4) | 0.4 (0.4 to 0.4) | 2 of 2 |\n",
        "| distri --faults disk | durability | 9 | a judge |\n",
        "| – | test t |",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
fn bugs_that_tests_find_are_counted_apart() {
    let tested =
        || MutantScore { judge: "test a::b".into(), ..score("t", vec![campaign(1, Some("test a::b"))]) };
    let mutants = vec![tested(), tested(), score("x", vec![campaign(40, Some("durability"))])];
    let text = MutantReport { mutants, ..MutantReport::default() }.to_markdown();
    assert!(
        text.contains("takes 40 seeds") && text.contains("Seeds find 1 of 1; tests find 2 of 2"),
        "{text}"
    );
}
