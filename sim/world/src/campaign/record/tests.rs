//! Records as text, and beside other runs.

use super::*;
use crate::Plan;
use crate::campaign::fixture::{fragile, options, staged};
use crate::scenario::Keep;
use rt::sim::rng::{Purpose, Rng};

const PLAN: &str = "scenario = 'any'\nseed = 1\nduration_ms = 0\n";

#[test]
fn any_name_and_value_stays_within_the_comments() {
    let (mut rng, plan) = (Rng::new(1, Purpose::Node), Plan::from_toml(PLAN));
    for _ in 0..2000 {
        let mut text = || (0..rng.below(12)).map(|_| char::from(rng.below(200) as u8)).collect::<String>();
        let environment =
            Surroundings { variables: [(text(), text() + "\n\n" + &text())].into(), ..Default::default() };
        let record =
            Record { environment: Some(environment), read: [(text(), text())].into(), ..Record::default() };
        let case = format!("{PLAN}{}", record.comments()).replace('\n', "\r\n");
        assert_eq!((Plan::from_toml(&case), Record::in_case(&case).unwrap()), (plan.clone(), record));
    }
    assert!(Record::in_case("#: [run").unwrap_err().to_string().contains("mend or delete"));
}

/// A project with a script, and a thousand files of libraries.
fn project(directory: &Path) -> (Program, Inputs) {
    let libraries = (0..1000).map(|number| format!("modules/{}/{number}.js", number % 50));
    let read = Vec::from_iter(libraries.chain(["server.js".to_owned()]).map(|name| directory.join(name)));
    for file in read.iter().chain([&directory.join("flag")]) {
        fs::create_dir_all(file.parent().unwrap()).and_then(|()| fs::write(file, "1")).unwrap();
    }
    let mut program = options(staged("fragile", fragile)).scenario.program;
    let places = vec![("${dir}".to_owned(), directory.to_owned())];
    program.surroundings = Some(Surroundings { places, ..Default::default() });
    (program, Inputs { seen: [&read[..], &[directory.join("flag")]].concat(), read })
}

#[test]
fn a_short_record_names_what_differs_wherever_the_files_lie() {
    let scenario = options(staged("fragile", fragile)).scenario;
    let outcome = scenario.run(scenario.plan(1), Keep::default(), String::new()).unwrap();
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [(found_by, inputs), (program, moved)] = directories.each_ref().map(|it| project(it.path()));
    let text = Record::of_run(&found_by, &outcome, &inputs).comments();
    assert!(text.lines().count() < 25 && text.contains("of 1000 files"), "{text}");
    let record = Record::in_case(&text).unwrap();
    assert_eq!(record.compare(&program, &outcome, &moved), Some(Comparison::Same));

    let mut other = outcome.clone();
    other.result.event_hash = "1".into();
    let reasons = |outcome: &Outcome| match record.compare(&program, outcome, &moved) {
        Some(Comparison::Other { reasons, .. }) => reasons.join("; "),
        same => panic!("{same:?}"),
    };
    assert_eq!(reasons(&other), "");
    let top = directories[1].path().display();
    for (file, expected) in [
        ("modules/7/57.js", format!("changed: a file below {top}/modules")),
        ("server.js", format!("changed: {top}/server.js")),
        ("flag", format!("changed: {top}/flag")),
    ] {
        fs::write(directories[1].path().join(file), "22").unwrap();
        assert_eq!(reasons(&other), expected);
        fs::write(directories[1].path().join(file), "1").unwrap();
    }
    other.plan.duration_ms += 1;
    assert_eq!(reasons(&other), "the plan was edited");
}
