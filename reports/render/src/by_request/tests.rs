//! Requests, limits and reasons reach every format, and stay text there.

use super::*;
use crate::model::Report;
use crate::sample::shop;
use crate::verdict::Verdict;
use crate::{csv, html, json, junit, markdown, sarif, terminal};

fn text(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes).unwrap()
}

/// Terminal, page, Markdown, JUnit, SARIF, CSV and JSON.
fn formats((report, breakdowns): &(Report, Vec<StepBreakdown>)) -> [String; 7] {
    [
        terminal::screen_by_request(report, breakdowns, &terminal::Options::default()),
        html::page_by_request(report, breakdowns),
        markdown::summary_by_request(report, breakdowns, None),
        text(junit::to_bytes_by_request(report, breakdowns).unwrap()),
        text(sarif::to_bytes_by_request(report, breakdowns, Some("shop.toml")).unwrap()),
        csv::requests(report.load.as_ref().unwrap(), breakdowns),
        text(json::to_bytes_by_request(report, breakdowns).unwrap()),
    ]
}

#[test]
fn every_format_names_the_request_its_limit_and_why_it_failed() {
    for format in formats(&shop::missed()) {
        for expected in ["checkout", "checkout:p95", "status 500", "out of stock"] {
            assert!(format.contains(expected), "{expected} is not in {format}");
        }
    }
}

#[test]
fn json_keeps_the_released_keys_and_reads_back() {
    let (report, breakdowns) = shop::missed();
    let bytes = json::to_bytes_by_request(&report, &breakdowns).unwrap();
    assert_eq!(json::from_bytes(&bytes).unwrap(), report);
    assert_eq!(json::from_bytes_by_request(&bytes).unwrap(), (report.clone(), breakdowns));
    let value: serde_json::Value = serde_json::from_slice(&bytes).unwrap();
    assert_eq!(value["load"]["steps"][0]["requests"][2]["name"], "checkout");
    let older = json::to_bytes(&report).unwrap();
    assert_eq!(json::from_bytes_by_request(&older).unwrap(), (report, Vec::new()));
}

#[test]
fn a_users_text_stays_text() {
    let hostile = "=cmd|`x`,\"<img src=x>\n\u{1b}[2J@all $a$";
    let (report, mut breakdowns) = shop::missed();
    let request = &mut breakdowns[0].requests[2];
    request.name = hostile.to_owned();
    request.reasons.insert("status 500".to_owned(), hostile.to_owned());
    breakdowns[0].limits[1].text = hostile.to_owned();
    let [screen, page, summary, junit, _, csv, _] = formats(&(report, breakdowns));
    assert!([&screen, &summary, &junit].iter().all(|text| !text.contains('\u{1b}')));
    assert!(!page.contains("<img") && !junit.contains("<img"));
    assert!(summary.contains("| `` =cmd\\|`x`,\"<img src=x>  [2J@all $a$ `` |"), "{summary}");
    assert!(csv.contains(",\"'=cmd|`x`,\"\"<img src=x>  [2J@all $a$\","), "{csv}");
}

#[test]
fn a_closed_loop_has_users_and_no_target() {
    for is_sustained in [true, false] {
        let (mut report, breakdowns) = shop::closed_loop();
        let step = &mut report.load.as_mut().unwrap().steps[0];
        (step.carried, step.missed) = (is_sustained, (!is_sustained).then(|| "too slow".to_owned()));
        assert_eq!(Verdict::of(&report).exit_code(), if is_sustained { 0 } else { 3 });
        let [screen, page, summary, junit, ..] = formats(&(report, breakdowns));
        for text in [screen, page, summary, junit] {
            let text = text.replace("failed 0/s", "");
            assert!(text.contains("8 users"), "{text}");
            for wrong in [" 0/s", ">0/s", " 0 requests/s", "target/s", "on time", "pacer"] {
                assert!(!text.contains(wrong), "{wrong} is in {text}");
            }
        }
    }
}

#[test]
fn whole_flows_are_not_called_requests() {
    let (report, mut breakdowns) = shop::closed_loop();
    let titles = |breakdowns: &[StepBreakdown], title: &str| {
        let [screen, page, ..] = formats(&(report.clone(), breakdowns.to_vec()));
        assert!(screen.contains(&format!("load  {title}")), "{screen}");
        let (_, steps) = page.split_once("id=\"steps\"").unwrap();
        let (head, _) = steps.split_once("</thead>").unwrap();
        assert!(head.contains(&format!(">{title}<")), "{head}");
        assert!(page.contains(&format!("Total {title}")));
    };
    titles(&breakdowns, "requests");
    breakdowns[0].requests.iter_mut().for_each(|request| request.sent *= 3);
    titles(&breakdowns, "arrivals");
}

#[test]
fn a_missed_repeat_of_a_closed_loop_decides() {
    let (mut report, breakdowns) = shop::closed_loop();
    let load = report.load.as_mut().unwrap();
    load.steps.push(LoadStep { carried: false, missed: Some("slow".to_owned()), ..load.steps[0].clone() });
    load.repeats_from = vec![1];
    assert_eq!(decisive(load, &breakdowns).unwrap().number, 2);
    assert_eq!(Verdict::of(&report).load.sentence, "Limits missed in 1 of 2 repeats: slow.");
}

#[test]
fn of_many_requests_the_worst_are_on_the_screen() {
    let (report, mut breakdowns) = shop::missed();
    let quick = breakdowns[0].requests[0].clone();
    let more = (0..500).map(|number| RequestFigures { name: format!("{number:x<200}"), ..quick.clone() });
    breakdowns[0].requests.splice(..0, more);
    let screen = terminal::screen_by_request(&report, &breakdowns, &terminal::Options::default());
    assert!(screen.contains("\n  checkout ") && screen.contains("491 more requests"), "{screen}");
    assert!(
        screen.lines().count() < 45 && screen.lines().all(|line| line.chars().count() <= 100),
        "{screen}"
    );
}

#[test]
fn the_page_of_a_users_service_has_no_dashes_and_no_jargon() {
    let (report, breakdowns) = shop::missed();
    let page = html::page_by_request(&report, &breakdowns);
    let body = page.split_once("<body>").unwrap().1.split_once("<script>").unwrap().0;
    for word in ["ambiguous", "cluster", ">–<", ">none<"] {
        assert!(!body.contains(word), "{word}");
    }
    assert!(body.contains("server error"));
}

#[test]
fn faults_come_with_their_cost_and_what_became_of_the_writes() {
    let says = |report: &Report, expected: &str| {
        let [screen, page, summary, ..] = formats(&(report.clone(), Vec::new()));
        for text in [screen, page, summary] {
            assert!(text.contains(expected) && text.contains("1.84 s"), "{expected} is not in {text}");
        }
    };
    let (mut report, _) = shop::with_faults();
    says(&report, "No checker found a lost write in 5,800 recorded operations.");
    report.load.as_mut().unwrap().judged = crate::model::Judged::default();
    says(&report, "Whether acknowledged writes survived was not checked.");
    let lost = crate::model::LoadConsistency { acknowledged: 10, unknown: 0, stored: 7, held: false };
    report.load.as_mut().unwrap().consistency = Some(lost);
    says(&report, "Acknowledged writes were lost");
}
