//! A number that a process counts in its memory is noise, but it excuses no damage to data.

use crate::Sandbox;

/// Each step is a method and a path.
#[track_caller]
fn run(technique: &str, steps: [&str; 3], code: i32) -> String {
    let step = |step: &str| {
        let (method, path) = step.split_once(' ').unwrap();
        format!("[[flow.step]]\nmethod = '{method}'\npath = '{path}'\n")
    };
    let machine = |name: &str, port: u16| {
        format!(
            "[[machine]]\nname = '{name}'\nready.tcp = {port}\n\
             command = ['/usr/bin/python3', '-S', '-B', 'counts.py', '{name}']\n"
        )
    };
    let sandbox = Sandbox::new();
    sandbox.write("counts.py", include_str!("counts.py"));
    sandbox.write("visit.toml", format!("[[flow]]\n{}", steps.map(step).concat()));
    let (store, api) = (machine("store", 7000), machine("api", 8080));
    let file = format!(
        "faults.kinds = ['{technique}']\n{store}{api}\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    sandbox.test(&file, 6, code)
}

#[test]
fn the_number_of_a_request_is_no_total_although_each_request_adds_one() {
    let screen = run("races", ["POST /write", "POST /edit", "GET /note"], 0);
    assert!(!screen.contains("-damage"), "{screen}");
}

#[test]
fn a_total_of_views_is_data_although_reads_advance_it() {
    assert!(run("races", ["GET /note", "POST /flush", "GET /note"], 1).contains("note.views"));
}

#[test]
fn a_count_of_writes_hides_no_double_charge_in_its_row() {
    assert!(run("interruptions", ["POST /open", "POST /topup", "GET /wallet"], 1).contains("8000"));
}
