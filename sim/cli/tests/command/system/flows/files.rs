//! An application that keeps its data in plain files, and loses so much of it that it no longer knows the user.

use crate::Sandbox;

const NOTES: &str = r#"[[flow]]
step = [
    { path = "/notes", extract.first = "/first" },
    { path = "/note?id=${first}" },
    { method = "POST", path = "/notes", body = '{"text":"pears"}' },
    { path = "/notes?page=1" },
    { path = "/notes?page=2" },
]"#;
const PROFILE: &str = r#"[[flow]]
step = [
    { method = "POST", path = "/login", body = '{"password":"open-sesame"}', extract.token = "/token" },
    { method = "POST", path = "/profile", headers.x-session = "${token}", body = '{"city":"Lille"}' },
    { path = "/profile", headers.x-session = "${token}" },
]"#;
/// The first change ends the old session, and the login that the visit has.
const PASSWORD: &str = r#"[[flow]]
step = [
    { method = "POST", path = "/lasting/login", body = '{"password":"open-sesame"}', extract.token = "/token" },
    { method = "POST", path = "/lasting/password", headers.x-session = "${token}", body = '{"password":"other-words"}', extract.token = "/token" },
    { path = "/lasting/profile?first", headers.x-session = "${token}" },
    { method = "POST", path = "/lasting/password", headers.x-session = "${token}", body = '{"password":"open-sesame"}', extract.token = "/token" },
    { path = "/lasting/profile", headers.x-session = "${token}" },
]"#;
/// Its last read is turned away in every trial of its first step, which also sets a cookie.
const GUEST: &str = r#"[[flow]]
step = [
    { method = "POST", path = "/notes?renew", body = '{"text":"pears"}' },
    { path = "/notes" },
    { method = "POST", path = "/guest", body = "{}" },
    { path = "/guest" },
]"#;

/// `unknown` is the status for an id that is not there.
fn test(visit: &str, writes: &str, unknown: u16, code: i32) -> String {
    let sandbox = Sandbox::new();
    sandbox.write("ledger.py", include_str!("ledger.py"));
    sandbox.write("visit.toml", visit);
    let file = format!(
        "faults.kinds = ['interruptions', 'durability']\n[[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'ledger.py']\nenv = {{ WRITES = '{writes}', UNKNOWN = '{unknown}' }}\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    sandbox.write("seedstorm.toml", file);
    let screen = sandbox.line("test --seeds 6 --jobs 1 --no-shrink --seed-wall-limit 1h --all-notes", code);
    Vec::from_iter(screen.split_whitespace()).join(" ")
}

#[test]
#[cfg(feature = "second-tier")]
fn an_id_that_is_no_longer_found_is_no_logout() {
    for unknown in [404, 400] {
        let screen = test(NOTES, "in place", unknown, 1);
        for words in ["crash 1 failed", "`/data/notes` with 0 of the 10 bytes", "temporary file"] {
            assert!(screen.contains(words), "{words}: {screen}");
        }
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_login_that_no_longer_works_is_damage() {
    let screen = test(PROFILE, "in place", 404, 1);
    assert!(screen.contains("crash 1 failed") && screen.contains("older data is destroyed"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_that_is_renamed_into_place_passes() {
    for visit in [NOTES, PROFILE, GUEST] {
        assert!(!test(visit, "atomic", 404, 0).contains("-damage"));
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_login_that_a_step_ends_on_purpose_is_no_damage() {
    test(PASSWORD, "atomic", 404, 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_user_who_logs_in_later_excuses_no_damage() {
    let screen = test(GUEST, "in place", 404, 1);
    assert!(screen.contains("crash 1 failed") && !screen.contains("passing-damage"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_long_visit_with_one_write_has_its_trials_before_any_survey_with_a_fault() {
    let (sandbox, reads) = (Sandbox::new(), "{ path = '/notes' },".repeat(24));
    sandbox
        .write("visit.toml", format!("[[flow]]\nstep = [{{ method = 'POST', path = '/notes' }}, {reads}]"));
    sandbox.write(
        "seedstorm.toml",
        "[[machine]]\nname = 'api'\ncommand = ['/bin/sleep', '1000']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n",
    );
    assert!(!sandbox.line("plan --seed 0", 0).contains("[[fault]]"));
    sandbox
        .write("visit.toml", "[[flow]]\nstep = [{ method = 'POST', path = '/notes' }, { path = '/notes' }]");
    assert!(sandbox.line("plan --seed 0", 0).contains("[[fault]]"));
}
