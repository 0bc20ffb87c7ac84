//! The damage and its line, in every form of the report.

use crate::Sandbox;
use reports::causes::causes;
use serde_json::Value;

const FILE: &str = include_str!("../../../../../../tests/flows/lines/python.toml");
const TILL: &str = include_str!("../../../../../../tests/flows/lines/till.py");
const TEST: &str = "test --jobs 1 --no-shrink --seed-wall-limit 1h --out out";
const WITHDRAWAL: &str = r#"def transfer(body):
    cents = query("SELECT cents FROM wallet")[0]
    query("UPDATE wallet SET cents = ?", cents - 7, *dict(password="hunter2Xk29fjq8Zp").get("none", []))
    return 200"#;

fn line_of(words: &str) -> u32 {
    1 + TILL.lines().position(|it| it.contains(words)).unwrap() as u32
}

#[test]
#[cfg(feature = "second-tier")]
fn each_defect_is_one_cause_at_its_line_and_its_entry_sets_it_aside() {
    let (sandbox, file) = (
        Sandbox::new(),
        format!("faults.without = ['durability', 'edge_values', 'pools', 'lifetimes', 'more_data']\n{FILE}"),
    );
    sandbox.write("seedstorm.toml", &file);
    sandbox.write("till.py", TILL);
    sandbox.write("visit.toml", include_str!("../../../../../../tests/flows/lines/visit.toml"));
    let screen = sandbox.line(TEST, 1);
    let simulation = sandbox.report("out/report.json").simulation.unwrap();
    let causes = causes(&simulation);
    let all = Vec::from_iter(causes.iter().map(|it| it.shown.damage().unwrap()));
    let lines = |route: &str| {
        let damage = all.iter().find(|it| it.headline.contains(route)).expect(&screen);
        Vec::from_iter(damage.sources.iter().map(|it| it.frames[0].line))
    };
    assert_eq!(all.len(), 3, "{screen}");
    assert_eq!(lines("/deposits"), [line_of("UPDATE wallet")]);
    assert_eq!(lines("/payments"), [line_of("INSERT INTO payments")]);
    assert_eq!(lines("/transfers"), ["UPDATE checking", "UPDATE savings"].map(line_of));

    let doubled = "make 2 rows in";
    for name in ["index.html", "summary.md", "junit.xml", "report.json", "findings.sarif"] {
        assert!(sandbox.read(&format!("out/{name}")).contains(doubled), "{name}");
    }
    let sarif: Value = serde_json::from_str(&sandbox.read("out/findings.sarif")).unwrap();
    let mut results = sarif["runs"][0]["results"].as_array().unwrap().iter();
    let place = &results.find(|it| it["message"].to_string().contains(doubled)).unwrap()["locations"][0];
    assert_eq!(place["physicalLocation"]["artifactLocation"]["uri"], "till.py");
    assert_eq!(place["physicalLocation"]["region"]["startLine"], line_of("INSERT INTO payments"));

    let entries = Vec::from_iter(causes.iter().map(|it| it.entry().unwrap()));
    sandbox.write("seedstorm.toml", format!("{file}\n{}", entries[1..].join("\n")));
    let screen = sandbox.line(TEST, 1);
    assert!(screen.contains("cause 1:") && !screen.contains("cause 2:"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn two_defects_with_the_same_damage_are_two_causes_and_the_entry_of_one_leaves_the_other() {
    let (sandbox, file) = (Sandbox::new(), format!("faults.kinds = ['races']\n{FILE}"));
    let step = |path| format!("[[flow.step]]\npath = '{path}'\nbody = '{{\"cents\": 30}}'\n");
    let till = TILL.replace("def transfer(body: Any) -> int:", WITHDRAWAL);
    sandbox.write("seedstorm.toml", &file);
    sandbox.write("till.py", till);
    let steps = ["/deposits", "/transfers"].map(step).concat();
    sandbox.write("visit.toml", format!("[[flow]]\n{steps}[[flow.step]]\npath = '/statement'"));
    let line = format!("{TEST} --seeds 3");
    let screen = sandbox.line(&line, 1);
    assert!(screen.contains("2 causes found") && !screen.contains("hunter2"), "{screen}");
    let entry = causes(&sandbox.report("out/report.json").simulation.unwrap())[0].entry().unwrap();
    sandbox.write("seedstorm.toml", format!("{file}\n{entry}"));
    assert!(sandbox.line(&line, 1).contains("1 cause found"));
}

#[test]
fn a_program_that_exits_at_its_start_is_reported_with_its_own_error() {
    let sandbox = Sandbox::new();
    sandbox.write("visit.toml", "[[flow]]\n[[flow.step]]\npath = '/'");
    sandbox.write("till.py", "raise SystemExit('SECRET_KEY is not set')");
    for more in ["", "ready.tcp = 8080"] {
        sandbox.write(
            "seedstorm.toml",
            FILE.replace("[workload]", &format!("on_exit = 'restart'\n{more}\n[workload]")),
        );
        let screen = sandbox.line("test --dry-run", 2);
        assert!(
            screen.contains("api exits at its start, 3 times") && screen.contains("is not set"),
            "{screen}"
        );
        assert!(!screen.contains("its port"), "{screen}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_power_loss_takes_what_a_volume_has_not_synced_although_an_external_machine_shares_it() {
    let (sandbox, volume) = (Sandbox::new(), "volumes = ['uploads:/uploads:open']");
    let sharer =
        format!("[[machine]]\nname = 'backup'\ncommand = 'sleep infinity'\nexternal = true\n{volume}");
    sandbox.write(
        "visit.toml",
        "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/'\n[[flow.step]]\npath = '/'",
    );
    sandbox.write(
        "till.py",
        r#"
import http.server, json, os, pathlib
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        pathlib.Path("/uploads/photo").write_text("hello")
        self.do_GET()
    def do_GET(self):
        sizes = {name: os.path.getsize("/uploads/" + name) for name in os.listdir("/uploads")}
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(sizes).encode())
http.server.HTTPServer(("", 8080), Handler).serve_forever()
"#,
    );
    let file = FILE.replace("[workload]", &format!("{volume}\n{sharer}\n[workload]"));
    sandbox.assert_says(&format!("faults.kinds = ['durability']\n{file}"), 3, 1, &["lost-write"]);
}
