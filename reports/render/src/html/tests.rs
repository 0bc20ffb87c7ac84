//! The page as a whole: self-contained, escaped, complete with any part missing, and free of coordinates
//! that are no numbers.

use super::document::{SCRIPT, STYLE};
use super::*;
use crate::model::{
    LoadFault, LoadReport, LoadSecond, LoadStep, SeedVerdict, SimulationReport, Timeline, Validity,
    ViolationReport, WindowOperation,
};
use crate::mutants::{MutantCampaign, MutantReport, MutantScore, ShrunkCase};
use crate::sample;
use crate::terminal::{DUE, Options, screen};

/// Attributes that hold coordinates or sizes.
const GEOMETRY: [&str; 14] =
    ["x", "y", "x1", "x2", "y1", "y2", "cx", "cy", "r", "rx", "width", "height", "d", "viewBox"];

/// Fails at the first coordinate that is not a finite number. Returns how many there are.
fn check_coordinates(page: &str) -> usize {
    let mut checked = 0;
    for svg in page.split("<svg").skip(1) {
        let svg = svg.split("</svg>").next().unwrap();
        for name in GEOMETRY {
            for value in svg.split(&format!(" {name}=\"")).skip(1) {
                let value = value.split('"').next().unwrap();
                let numbers =
                    value.split(|letter: char| letter.is_whitespace() || "MmLlHhVvZz".contains(letter));
                for number in numbers.flat_map(split_signs).filter(|number| !number.is_empty()) {
                    let parsed: f64 = number.parse().unwrap_or(f64::NAN);
                    assert!(parsed.is_finite() && parsed.abs() < 1e5, "{name}=\"{value}\"");
                    checked += 1;
                }
            }
        }
    }
    checked
}

/// `2.6-5` is two numbers in path data.
fn split_signs(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut from = 0;
    for (at, _) in text.match_indices('-').filter(|(at, _)| *at > 0) {
        parts.push(&text[from..at]);
        from = at;
    }
    parts.push(&text[from..]);
    parts
}

/// Every link within the page leads somewhere.
fn check_links(page: &str) {
    let values = |opening| page.split(opening).skip(1).map(|rest| rest.split('"').next().unwrap());
    let ids = std::collections::BTreeSet::from_iter(values("id=\""));
    for id in values("href=\"#") {
        assert!(ids.contains(id), "nothing has the id {id}");
    }
}

#[test]
fn is_one_file_that_loads_nothing() {
    let page = page(&sample::report());
    assert!(page.starts_with("<!DOCTYPE html>"));
    for reference in ["http://", "https://", "src=", "url(", "@import", "<link", "//cdn"] {
        assert!(!page.contains(reference), "{reference}");
    }
    assert!(page.contains("default-src 'none'"));
    assert!(page.len() < 1_000_000, "{} bytes", page.len());
    assert!(!STYLE.contains("</") && !SCRIPT.contains("</"));
}

#[test]
fn a_window_is_drawn_in_the_report_and_above_the_timeline() {
    let mut report = sample::report();
    assert!(!page(&report).contains("No order explains"));
    let operation = |begin_ns, end_ns| WindowOperation { begin_ns, end_ns, ..WindowOperation::default() };
    let seed = &mut report.simulation.as_mut().unwrap().seeds[17];
    seed.violations[1].window = vec![operation(1, 2), operation(3, 900)];
    let timeline = super::recording::page(seed, &sample::recording::of(18, 100));
    for drawn in [timeline, page(&report)] {
        assert!(drawn.contains("margin-left:0%;width:33%") && drawn.contains("margin-left:66%;width:34%"));
    }
}

#[test]
fn text_of_the_run_is_escaped() {
    let mut report = sample::report();
    let hostile = "<script>alert(1)</script>\"><img src=x onerror=alert(2)>";
    report.build.commit = hostile.to_owned();
    report.started_at = hostile.to_owned();
    let simulation = report.simulation.as_mut().unwrap();
    simulation.scenario = hostile.to_owned();
    let seed = &mut simulation.seeds[17];
    (seed.replay, seed.event_hash) = (hostile.to_owned(), hostile.to_owned());
    seed.artifacts[0] = hostile.to_owned();
    seed.violations[0].judge = hostile.to_owned();
    seed.violations[0].evidence = hostile.to_owned();
    seed.faults[0].kind = hostile.to_owned();
    let timeline = seed.timeline.as_mut().unwrap();
    timeline.nodes[0] = hostile.to_owned();
    timeline.faults[0].kind = hostile.to_owned();
    let load = report.load.as_mut().unwrap();
    load.target = hostile.to_owned();
    load.steps[0].validity = Validity::Invalid(hostile.to_owned());
    load.steps[5].missed = Some(hostile.to_owned());
    load.steps[5].errors[0].class = hostile.to_owned();
    let page = page(&report);
    assert_eq!(page.matches("<script>").count(), 1, "the page's own");
    assert!(!page.contains("<img"));
    assert!(page.contains("&lt;script&gt;alert(1)&lt;/script&gt;"));
}

#[test]
fn shows_what_matters() {
    let page = page(&sample::report());
    for text in [
        ">FAIL<",
        "<title>FAIL · cluster · Seedstorm</title>",
        "TARGET MISSED",
        "cargo storm replay --scenario cluster --seed 18",
        "Never took effect: clock_jump; never reached: a snapshot was installed while entries were appended",
        "<strong>durability</strong> at 31.407 s",
        "INVALID: 97.30 %",
        "highest sustained",
        "worker-2 leads group 1 in term 2",
        "faults in seed 18",
    ] {
        assert!(page.contains(text), "{text}");
    }
    assert!(!page.contains("INTERRUPTED"));
    check_links(&page);
    assert!(check_coordinates(&page) > 5_000);
}

#[test]
fn the_timeline_of_a_failing_seed_can_be_opened() {
    let mut report = sample::report();
    let seed = &mut report.simulation.as_mut().unwrap().seeds[17];
    seed.artifacts =
        ["timeline.html", "events.log"].map(|name| format!("reports/out/failures/seed-18/{name}")).into();
    let elsewhere = page_with_links(&report, &|_| false);
    assert!(elsewhere.contains("seed-18/timeline.html") && !elsewhere.contains(r#"<a href="failures/"#));
    let page = page_with_links(&report, &|path| path.starts_with("failures/seed-18/"));
    assert!(page.contains(r#"<a href="failures/seed-18/timeline.html">"#));
    assert!(!page.contains(r#"<a href="failures/seed-18/events.log">"#));
}

#[test]
fn the_first_timeline_that_exists_is_shown_in_a_frame() {
    let report = sample::bare::scenario();
    let frame = |seed: u64| {
        format!(r#"<iframe class="timeline" name="embedded" src="failures/seed-{seed}/timeline.html""#)
    };
    let all = page_with_links(&report, &|_| true);
    assert!(all.contains(&frame(7)) && all.contains("frame-src 'self' file:"));
    assert!(all.contains(r#"href="failures/seed-7/timeline.html">Open timeline"#));
    assert_eq!(all.matches("<iframe").count(), 1);
    check_links(&all);
    assert!(page_with_links(&report, &|path| path.contains("seed-13")).contains(&frame(13)));
    let alone = page(&report);
    assert!(!alone.contains("<iframe") && !alone.contains("frame-src") && !alone.contains("Open timeline"));
    assert!(alone.contains(r#"<code>power_loss</code></th><td>server</td><td class="number">3.400 s<"#));
    check_links(&alone);
}

#[test]
fn only_what_was_measured_is_shown() {
    let never = [
        "cluster",
        "cargo storm",
        "loadgen",
        "election",
        "leader",
        "raft",
        "operation",
        "coverage",
        "commit",
    ];
    let cases = [
        (sample::bare::scenario(), "counter", ["load", "latency", "outage", "harness faults<"]),
        (
            sample::bare::load(),
            "http://127.0.0.1:8080/orders",
            ["simulat", "consistency", "checkers", "not measured"],
        ),
    ];
    for (report, subject, unused) in cases {
        let page = page(&report);
        assert!(
            page.contains(&format!("<h1>{subject}</h1>"))
                && page.contains(&format!("{subject} · Seedstorm<"))
        );
        let body = page.split_once("<body>").unwrap().1.split_once("<script>").unwrap().0;
        for text in [body, &crate::markdown::summary(&report, None), &screen(&report, &Options::default())] {
            for word in never.iter().chain(&unused) {
                assert!(!text.to_lowercase().contains(word), "{word}: {text}");
            }
        }
    }
}

#[test]
fn faults_under_load_are_shaded_and_listed() {
    let mut report = sample::report();
    assert!(!page(&report).contains("Faults under load"));
    let kind = "<b>crash</b>".to_owned();
    let (from_seconds, to_seconds) = (30.0, 32.0);
    let fault = LoadFault { kind, from_seconds, to_seconds, ..LoadFault::default() };
    let odd = LoadFault { from_seconds: f64::NAN, silence_seconds: f64::INFINITY, ..fault.clone() };
    report.load.as_mut().unwrap().faults = vec![fault, odd];
    let with = page(&report);
    let bands = |page: &str| page.matches("class=\"fault-band\"").count();
    assert_eq!(bands(&with), bands(&page(&sample::report())) + 10, "one in each chart over time");
    assert!(with.contains("&lt;b&gt;crash&lt;/b&gt; (no machine)") && !with.contains("<b>crash"));
    check_coordinates(&with);
}

#[test]
fn where_nothing_succeeds_there_is_no_latency() {
    let step = LoadStep { target_rps: 5.0, offered: 9, ..LoadStep::default() };
    let second = LoadSecond { offered: 5, failed: 5, ..LoadSecond::default() };
    let load = LoadReport { steps: vec![step], seconds: vec![second], ..LoadReport::default() };
    let report = Report { load: Some(load), ..Report::default() };
    let all = [page(&report), crate::markdown::summary(&report, None), screen(&report, &Options::default())];
    assert!(all.iter().all(|text| !text.contains(" 0 µs") && !text.contains(">0 µs")), "{all:?}");
}

#[test]
fn pages_of_loads_say_where_latency_counts_from_below_their_titles() {
    for page in [page(&sample::report()), loads::page(&[]), journey::page("", &[])] {
        let (header, main) = page.split_once("<main>").unwrap();
        assert!(!header.contains(DUE) && main.contains(DUE));
    }
    assert!(!page(&Report::default()).contains(DUE));
}

#[test]
fn says_when_it_was_interrupted() {
    let report = Report { interrupted: true, ..sample::report() };
    assert!(page(&report).contains("<strong>INTERRUPTED</strong>"));
}

#[test]
fn any_part_may_be_missing() {
    let simulation = SimulationReport { seeds_requested: 10, ..SimulationReport::default() };
    let bare_steps = LoadReport {
        steps: vec![Default::default(); 3],
        seconds: vec![Default::default()],
        ..LoadReport::default()
    };
    let with_seed = |timeline: Option<Timeline>, verdict: SeedVerdict| {
        let seed = crate::model::SeedResult { timeline, verdict, ..Default::default() };
        SimulationReport { seeds: vec![seed], ..SimulationReport::default() }
    };
    let reports = [
        Report::default(),
        Report { simulation: Some(simulation), ..Report::default() },
        Report { load: Some(LoadReport::default()), ..Report::default() },
        Report { load: Some(bare_steps), ..Report::default() },
        Report { simulation: Some(with_seed(None, SeedVerdict::Violated)), ..Report::default() },
        Report {
            simulation: Some(with_seed(Some(Timeline::default()), SeedVerdict::HarnessFault)),
            ..Report::default()
        },
        Report {
            simulation: Some(with_seed(Some(Timeline::default()), SeedVerdict::Held)),
            ..Report::default()
        },
    ];
    for report in reports {
        let page = page(&report);
        check_links(&page);
        check_coordinates(&page);
        assert!(page.contains("Glossary"));
    }
}

#[test]
fn no_value_becomes_a_bad_coordinate() {
    for odd in [f64::NAN, f64::INFINITY, f64::NEG_INFINITY, -1.0, 0.0, 1e300, 1e-300] {
        let mut report = sample::report();
        report.elapsed_seconds = odd;
        let simulation = report.simulation.as_mut().unwrap();
        simulation.elapsed_seconds = odd;
        for seed in &mut simulation.seeds {
            seed.simulated_seconds = odd;
            seed.violations.iter_mut().for_each(|violation| violation.at_seconds = Some(odd));
            if let Some(timeline) = &mut seed.timeline {
                distort(timeline, odd, seed.seed == 61);
            }
        }
        let load = report.load.as_mut().unwrap();
        load.target_rps = odd;
        for (index, step) in load.steps.iter_mut().enumerate() {
            step.duration_seconds = odd;
            (step.client_cpus, step.cluster_cpus) = (odd, Some(odd));
            step.intended.mean_us = odd;
            step.intended.curve.push((odd, u64::MAX));
            if index % 2 == 0 {
                step.target_rps = odd;
            }
        }
        load.seconds.iter_mut().step_by(3).for_each(|second| second.at_seconds = odd);
        load.seconds[7].offered = u64::MAX;
        let page = page(&report);
        check_coordinates(&page);
        assert!(!page.contains("NaN"), "{odd}");
    }
}

fn distort(timeline: &mut Timeline, odd: f64, end_too: bool) {
    timeline.faults.iter_mut().step_by(2).for_each(|fault| fault.from_seconds = odd);
    timeline.faults.iter_mut().step_by(3).for_each(|fault| fault.to_seconds = odd);
    timeline.leaderships.iter_mut().step_by(2).for_each(|bar| bar.to_seconds = odd);
    timeline.operations.iter_mut().step_by(5).for_each(|dot| dot.latency_ms = odd);
    timeline.operations.iter_mut().step_by(7).for_each(|dot| dot.at_seconds = odd);
    if end_too {
        timeline.end_seconds = odd;
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_large_campaign_stays_a_page_that_opens() {
    let mut report = sample::report();
    let simulation = report.simulation.as_mut().unwrap();
    let bare = crate::model::SeedResult { timeline: None, ..simulation.seeds[17].clone() };
    simulation.seeds.extend((101..=10_000).map(|seed| crate::model::SeedResult { seed, ..bare.clone() }));
    let load = report.load.as_mut().unwrap();
    load.seconds = std::iter::repeat_n(load.seconds.clone(), 50).flatten().collect();
    let page = page(&report);
    assert!(page.len() < 3_000_000, "{} bytes", page.len());
    check_links(&page);
}

#[test]
fn the_page_of_campaigns_is_whole_from_the_first_one_on() {
    let mut known = crate::trend::Trend::default();
    assert!(trend::page(&known).contains("No campaign has run yet."));
    let mut report = sample::report();
    for commit in ["one", "two", "<img src=x>"] {
        report.build.commit = commit.to_owned();
        known.add(&report);
        let page = trend::page(&known);
        assert!(check_coordinates(&page) > 50);
        assert!(page.contains("default-src 'none'") && !page.contains("<img"));
        assert!(page.contains(&known.cases[0].file));
    }
}

#[test]
fn a_law_that_is_broken_again_and_again_is_shown_once() {
    let mut report = sample::report();
    let seeds = &mut report.simulation.as_mut().unwrap().seeds;
    let seed = seeds.iter_mut().find(|seed| seed.seed == 18).unwrap();
    let first = seed.violations[0].clone();
    let again = |number| ViolationReport { evidence: format!("loss {number}"), ..first.clone() };
    seed.violations = (0..5).map(again).collect();
    let page = page(&report);
    let places = ["loss 0", "4 more findings", "loss 1"].map(|text| page.find(text).unwrap());
    assert!(places.is_sorted(), "{places:?}");
}

/// A bug, with the seeds that each strategy took, and whether it was found then.
fn hunted(name: &str, campaigns: &[(&str, u64, bool)]) -> MutantScore {
    let campaign = |(strategy, seeds, is_found): &(&str, u64, bool)| MutantCampaign {
        strategy: (*strategy).to_owned(),
        seeds: *seeds,
        core_seconds: *seeds as f64 / 4.0,
        found_by: is_found.then(|| "durability".to_owned()),
        evidence: if *is_found { format!("what {name} lost") } else { String::new() },
        ..MutantCampaign::default()
    };
    let campaigns = campaigns.iter().map(campaign).collect();
    MutantScore { name: name.into(), judge: "monotonic".into(), campaigns, ..MutantScore::default() }
}

#[test]
fn the_score_begins_with_what_is_not_found() {
    let missed = MutantScore { missing: Some("a slow disk".into()), ..hunted("x", &[("swarm", 70, false)]) };
    let mutants =
        vec![hunted("quick", &[("swarm", 1, true)]), hunted("slow", &[("swarm", 40, true)]), missed];
    let mut report = MutantReport { mutants, ..MutantReport::default() };
    let page = score::page(&report);
    let place = |text: &str| page.find(text).unwrap_or_else(|| panic!("no {text}: {page}"));
    let order = [
        "2 of 3",
        "NOT RUN",
        "<p>a slow disk</p>",
        "<strong>slow</strong>",
        "what slow lost",
        "expected: monotonic",
        "width:100%",
        "<strong>quick</strong>",
    ];
    assert!(order.map(place).is_sorted(), "{:?}", order.map(place));
    check_links(&page);

    report.control = Some(MutantCampaign { seeds: 43, ..MutantCampaign::default() });
    assert!(score::page(&report).contains("43 seeds passed, as expected."));
    report.control = hunted("control", &[("", 5, true)]).campaigns.pop();
    assert!(score::page(&report).contains("FALSE ALARM"));
    check_links(&score::page(&MutantReport::default()));
}

#[test]
fn strategies_have_their_figures_side_by_side() {
    let mutants = vec![
        MutantScore {
            scenario: "storm --faults disk".into(),
            ..hunted("rare", &[("swarm", 400, true), ("guided", 80, true)])
        },
        hunted("rarest", &[("swarm", 900, false), ("guided", 500, true)]),
    ];
    let page = score::page(&MutantReport { mutants, ..MutantReport::default() });
    for text in [
        "Found only by guided: rarest.",
        r#"<th scope="col">swarm: seeds</th>"#,
        r#"data-label="swarm: seeds" data-value="Infinity""#,
        r#"data-label="guided: seeds" data-value="500""#,
        r#"data-label="guided: seconds" data-value="20""#,
        r#"data-label="swarm: campaigns" data-value="0">0 <span class="remark">of 1<"#,
        "run with <code>storm --faults disk</code>",
    ] {
        assert!(page.contains(text), "{text}\n{page}");
    }
}

#[test]
fn what_is_left_of_failing_cases_has_columns_where_somebody_looked() {
    let mut mutants = vec![hunted("lost", &[("swarm", 4, true)]), hunted("twice", &[("swarm", 5, true)])];
    let page = |mutants: &[MutantScore]| {
        score::page(&MutantReport { mutants: mutants.to_vec(), ..MutantReport::default() })
    };
    assert!(!page(&mutants).contains("Faults left"));
    mutants[0].campaigns[0].shrunk = Some(ShrunkCase { faults_before: 14, faults: 2, lines: 17 });
    let page = page(&mutants);
    for text in ["2 of 14 faults", r#"data-value="2">2 "#, r#"data-value="17">17<"#] {
        assert!(page.contains(text), "{text}\n{page}");
    }
    assert_eq!(page.matches(r#"data-value="Infinity""#).count(), 2, "nobody looked at the other one");
}

#[test]
fn text_of_patches_is_escaped() {
    let hostile = "<script>alert(1)</script>\"><img src=x onerror=alert(2)>";
    let mut found = hunted(hostile, &[(hostile, 3, true)]);
    (found.bug, found.seen, found.judge) = (hostile.into(), hostile.into(), hostile.into());
    let missed = MutantScore { missing: Some(hostile.into()), campaigns: Vec::new(), ..found.clone() };
    let report = MutantReport { mutants: vec![found, missed], ..MutantReport::default() };
    let page = score::page(&report);
    assert_eq!(page.matches("<script>").count(), 1, "the page's own");
    assert!(!page.contains("<img"));
}

#[test]
fn a_load_alone_is_as_correct_as_its_judges_say() {
    let card = |load: LoadReport| {
        let text = page(&Report { load: Some(load), ..Report::default() });
        let (_, card) = text.split_once("Does it stay correct?")?;
        card.split("</section>").next().map(str::to_owned)
    };
    let mut load = sample::report().load.unwrap();
    let held = card(load.clone()).unwrap();
    assert!(held.contains(">PASS<") && held.contains("Every acknowledged write is stored"), "{held}");
    load.consistency = None;
    assert_eq!(card(load.clone()), None);
    load.judged.judges = ["no-stop", "recovery"].map(str::to_owned).into();
    assert_eq!(card(load.clone()), None, "no data was checked");
    load.judged.violations.push(ViolationReport::default());
    assert!(card(load).unwrap().contains(">FAIL<"));
}
