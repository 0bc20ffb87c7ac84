//! Jobs, the order of starts, and what goes with a start: hooks, first words, outputs, aliases and mounts.

use crate::{Outcome, Sandbox};

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const CALM: &str = "faults = { kinds = [], duration = '100ms', recovery = '3s' }\n";
const SERVER: &str =
    r#"command = ["${seedstorm}", "example-server", "--listen", "${host}:80", "--data", "${data}"]"#;
const SET: &str = "[workload]\nkind = 'set'\nprotocol = 'http'\nport = 80\nrate = 10\nmachines = 'store'\n\
    add = 'PUT /items/${value}'\nread = 'GET /items'\n";
/// Sends the method, the host and the path that follow it, and exits with 0 after a 2xx.
pub(super) const CALL: &str = "import socket, sys\nmethod, host, path = sys.argv[1:]\n\
    link = socket.create_connection((host, 80), 1)\n\
    link.send(f'{method} {path} HTTP/1.1\\r\\nhost: a\\r\\ncontent-length: 0\\r\\n\\r\\n'.encode())\n\
    sys.exit(link.recv(99)[9:10] != b'2')\n";

/// A machine that runs `script`, and then says that it is up.
fn idle(name: &str, script: &str, more: &str) -> String {
    format!(
        "[[machine]]\nname = '{name}'\nready.log = 'is up'\n{more}\n\
         command = '''set -e; {script}; echo is up; exec sleep infinity'''\n"
    )
}

fn job(name: &str, script: &str, more: &str) -> String {
    format!("[[job]]\nname = '{name}'\ncommand = '''{script}'''\n{more}\n")
}

impl Sandbox {
    /// Replays these faults on the system `name`. Gives the screen, with what the programs print.
    fn replay_on(&self, name: &str, file: &str, faults: &str, code: i32) -> String {
        self.write("seedstorm.toml", format!("name = '{name}'\n{file}"));
        self.write(
            "case.toml",
            format!("scenario = '{name}'\nseed = 1\nduration_ms = 3000\nfault = [{faults}]"),
        );
        self.line("replay case.toml --save saved", code) + &self.everything_in("saved")
    }

    pub(super) fn everything_in(&self, directory: &str) -> String {
        let text = |entry: std::fs::DirEntry| match entry.path().is_dir() {
            true => self.everything_in(entry.path().to_str().unwrap()),
            false => String::from_utf8_lossy(&std::fs::read(entry.path()).unwrap()).into_owned(),
        };
        std::fs::read_dir(self.path(directory)).unwrap().flatten().map(text).collect()
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn machines_and_jobs_wait_for_each_other_in_any_order_and_keep_their_addresses() {
    let sandbox = Sandbox::new();
    sandbox.write("call.py", CALL);
    // The store is ready only once the job has given it an item.
    let file = |port: &str| {
        let web = idle("web", "[ ${host} = 10.0.0.1 ]; [ ${output:last} = 10.0.0.2 ]", "after = 'store'");
        let store = format!(
            "[[machine]]\nname = 'store'\n{SERVER}\nready = {{ http = '80/items', contains = '77' }}\n"
        );
        let last = job("last", "getent hosts store | cut -d' ' -f1", "after = 'form'");
        let form =
            job("form", "/usr/bin/python3 -S call.py PUT store /items/77", &format!("after = 'store{port}'"));
        format!("{CALM}{web}{last}{store}{form}{TRUE}")
    };
    sandbox.test(&file(":80"), 1, 0);
    sandbox.assert_says(&file(""), 1, 2, &["store did not become ready", "after = [\"store:PORT\"]"]);
}

#[test]
fn a_job_that_fails_without_a_fault_says_why_and_is_no_violation() {
    let file =
        format!("{CALM}{}{}{TRUE}", idle("box", "true", ""), job("migrate", "echo no table >&2; exit 3", ""));
    Sandbox::new().assert_says(&file, 1, 2, &["the job migrate exited with code 3", "no table"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_job_is_run_again_if_a_fault_of_another_machine_makes_it_fail() {
    let sandbox = Sandbox::new();
    sandbox.write("call.py", CALL);
    let file = |script: &str| {
        let fill = job(
            "fill",
            &format!("{script} /usr/bin/python3 -S call.py PUT store /items/77"),
            "after = 'store'",
        );
        format!("faults.recovery = '5s'\n[[machine]]\nname = 'store'\n{SERVER}\nready.tcp = 80\n{fill}{TRUE}")
    };
    let crash = "{ kind = 'crash', nodes = ['store'], at_ms = 0, for_ms = 500, \
        when = { write = '*', on = 'store', whole_run = true } }";
    let screen = sandbox.replay_on("store", &file(""), crash, 0);
    assert!(screen.contains("the job fill has failed after a fault, and runs again"), "{screen}");
    let screen = sandbox.replay_on("store", &file("mkdir /data/once &&"), crash, 2);
    assert!(screen.contains("File exists"), "{screen}");
}

#[test]
fn a_job_waits_for_the_end_of_faults_at_the_start() {
    let sandbox = Sandbox::new();
    sandbox.write("call.py", CALL);
    let fill = job("fill", "sleep 1; /usr/bin/python3 -S call.py PUT store /items/77", "after = 'store'");
    let file = format!(
        "faults.at_start = true\n[[machine]]\nname = 'store'\n{SERVER}\nready.tcp = 80\n{fill}{TRUE}"
    );
    let screen = sandbox.replay_on(
        "store",
        &file,
        "{ kind = 'crash', nodes = ['store'], at_ms = 500, for_ms = 2000 }",
        0,
    );
    assert!(screen.contains("job fill") && !screen.contains("runs again"), "{screen}");
}

#[test]
fn a_mounted_directory_does_not_list_the_reports_of_earlier_runs() {
    let sandbox = Sandbox::new();
    let file =
        format!("{CALM}{}{TRUE}", idle("box", "[ \"$(ls /app)\" = seedstorm.toml ]", "mounts.'/app' = '.'"));
    sandbox.test(&file, 1, 0);
    sandbox.test(&file, 1, 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_machine_is_ready_only_once_its_hook_has_succeeded_after_each_start() {
    let sandbox = Sandbox::new();
    let file = |hook: &str| {
        let sealed =
            idle("box", "rm -f /tmp/open; sleep 1; touch /tmp/listens", &format!("after_start = '{hook}'"));
        format!(
            "faults.recovery = '5s'\n{}[[invariant]]\nname = 'open'\nmachine = 'box'\ncommand = 'test -e /tmp/open'\n",
            sealed.replace("set -e;", "set -e; rm -f /tmp/listens;")
        )
    };
    let unseal = "sleep 0.1; rm /tmp/listens && sleep 2 && touch /tmp/open";
    let crash = "{ kind = 'crash', nodes = ['box'], at_ms = 2900, for_ms = 100 }";
    let screen = sandbox.replay_on("box", &file(unseal), crash, 0);
    assert!(screen.contains("the `after_start` of box has succeeded"), "{screen}");
    let screen = sandbox.replay_on("box", &file("mkdir /data/once || { echo wrong key; exit 1; }"), crash, 1);
    assert!(["starts-again", "`after_start`", "wrong key"].iter().all(|it| screen.contains(it)), "{screen}");
}

#[test]
fn only_the_first_start_of_the_named_machine_founds_the_cluster() {
    let sandbox = Sandbox::new();
    sandbox.write("start.sh", "echo \"[$*$MODE]\" >>/data/starts; sync; echo is up; exec sleep infinity");
    let file = "faults.at_start = true\n[[machine]]\nname = 'db'\ncount = 2\ncommand = ['sh', 'start.sh']\n\
        ready.log = 'is up'\nafter = 'db-1'\n\
        first_start = { machine = 'db-1', words = ['--new', '${name}'], env.MODE = '!' }\n\
        [[invariant]]\nname = 'starts'\nmachine = 'db'\n\
        command = '''cat /data/starts; [ ${index} = 1 ] && first='--new db-1!'; \
        [ \"$(echo $(cat /data/starts))\" = \"[$first] []\" ]'''\n";
    sandbox.replay_on(
        "db",
        file,
        "{ kind = 'crash', nodes = ['db-1', 'db-2'], at_ms = 1000, for_ms = 100 }",
        0,
    );
}

#[test]
fn a_first_start_is_repeated_until_its_machine_has_been_ready() {
    let sandbox = Sandbox::new();
    let script = "echo \"[$NEW]\" >>/data/starts; sync; sleep 1";
    let file = format!(
        "faults.at_start = true\n{}[[invariant]]\nname = 'starts'\nmachine = 'db'\n\
         command = '''cat /data/starts; [ \"$(echo $(cat /data/starts))\" = '[1] [1] []' ]'''\n",
        idle("db", script, "first_start.env.NEW = 1")
    );
    let crash = |at_ms| format!("{{ kind = 'crash', nodes = ['db'], at_ms = {at_ms}, for_ms = 100 }}");
    sandbox.replay_on("db", &file, &[500, 2800].map(crash).join(", "), 0);
}

/// Everything that this module is about, in a file that passes only if all of it works. No output may show `tok-`.
fn everything(sandbox: &Sandbox) -> String {
    sandbox.write("conf/own.conf", "own");
    sandbox.write("motd", "hello");
    let init = job(
        "init",
        r#"test -e /etc/apt/own.conf && echo "{\"token\": \"$(echo tok)-$(cat ids)\", \"shard\": 7, \"path\": \"it\", \"end\": \"ems\"}""#,
        "after = 'store'\nfiles.ids = '${each store \"-\": ${index}}'\nmounts.'/etc/apt' = 'conf'",
    );
    let checks = "echo token $TOKEN; [ \"$(cat /data/token)\" = $TOKEN -a ${output:init/shard} = 7 ]; \
        [ $(echo $TOKEN | cut -d- -f2) = 1 ]; getent hosts api.store.test store-1.test; \
        [ $(ls /etc/apt) = own.conf -a $(cat /srv/motd) = hello ]; echo changed >/etc/apt/own.conf";
    // Without both values the path is another, and nothing is read back.
    let set =
        SET.replace("GET /items", "GET /${output:init/path}${end}") + "values.end = '${output:init/end}'\n";
    let more = "env.TOKEN = '${output:init/token}'\nfiles.token = '${output:init/token}'\n\
        mounts = { '/etc/apt' = 'conf', '/srv/motd' = 'motd' }\nafter_start = 'touch /tmp/${output:init/shard}'";
    // It runs before the token is made, and prints it afterwards.
    let hook = "after_start = 'echo ${output:init/token} >/tmp/new; mv /tmp/new /tmp/token'";
    let early =
        idle("early", "until [ -e /tmp/token ]; do sleep 0.1; done; echo told $(cat /tmp/token)", hook);
    format!(
        "{CALM}{}{early}{init}[[machine]]\nname = 'store'\ncount = 1\n{SERVER}\naliases = ['api.store.test', '${{name}}.test']\n\
         {set}[[invariant]]\nname = 'hooked'\nmachine = 'web'\ncommand = ['test', '-e', '/tmp/${{output:init/shard}}']\n",
        idle("web", checks, more)
    )
}

#[test]
fn outputs_aliases_and_mounts_reach_machines_and_no_token_is_shown() {
    let sandbox = Sandbox::new();
    let screen = sandbox.replay_on("web", &everything(&sandbox), "", 0);
    assert!(
        screen.contains("token ***") && screen.contains("told ***") && !screen.contains("tok-"),
        "{screen}"
    );
    assert_eq!(sandbox.read("conf/own.conf"), "own");
}

#[test]
fn they_do_so_for_real_too() {
    let sandbox = Sandbox::new();
    let file = everything(&sandbox).replace("recovery = '3s'", "recovery = '10m'");
    sandbox.write("seedstorm.toml", file);
    let mut load = sandbox.command(&["load", "--duration", "1s", "--settle", "100ms", "--save", "saved"]);
    Outcome::of(load.args(["--fault", "at 100ms crash web for 100ms"]).env("PATH", "/usr/bin:/bin"))
        .assert_load_ran();
    let saved = sandbox.everything_in("saved");
    assert!(saved.contains("token ***") && saved.contains("told ***") && !saved.contains("tok-"), "{saved}");
    assert_eq!(sandbox.read("conf/own.conf"), "own");
}

#[test]
fn a_job_that_fails_shows_its_complaint_and_no_token() {
    let script = "echo $(echo tok)-0123456789abcdef; echo ROOT_TOKEN=$(echo tok)-2 >&2; \
        echo token $(echo expired) >&2; false";
    let db = idle("db", "true", "env.A = '${output:init}'");
    let sandbox = Sandbox::new();
    let screen = sandbox.test(&format!("{CALM}{db}{}{TRUE}", job("init", script, "")), 1, 2);
    assert!(screen.contains("ROOT_TOKEN=***") && screen.contains("token expired"), "{screen}");
    assert!(!(screen + &sandbox.everything_in(".")).contains("tok-"));
}

#[test]
fn a_value_stays_text_wherever_it_stands_in_a_script() {
    let init = job("init", "cat value", r#"files.value = """it's "a" $HOME `b` \\ (c); #d *""""#);
    let script = r#"same() { [ "$*" = "$VALUE" ]; } # it's a comment
same '${output:init}'; same "${output:init}"; same ${output:init}
same "$(printf %s '${output:init}')"
cat <<END >/tmp/one; cat <<'END' >/tmp/two
'${output:init}
END
${output:init}
END
same "$(cut -c2- /tmp/one)"; same "$(cat /tmp/two)"; same '${output:init}'; true"#;
    let db = idle("db", script, "env.VALUE = '${output:init}'");
    Sandbox::new().test(&format!("{CALM}{db}{init}{TRUE}"), 1, 0);
}

#[test]
fn a_finding_that_is_set_aside_shows_no_token() {
    let forgetful = "[[machine]]\nname = 'box'\nready = { command = 'cat /data/answer', contains = '${output:init}' }\n\
        command = 'mkdir /data/once && echo ${output:init} >/data/answer || : >/data/answer; exec sleep infinity'\n";
    let init = job("init", "echo $(echo tok)-0123456789abcdef", "");
    let known = "[[known]]\nchecker = 'starts-again'\nevidence = 'the answer lacks'\nreason = 'it forgets'\n";
    let file = format!("faults.recovery = '3s'\n{forgetful}{}{init}{TRUE}{known}", idle("other", "true", ""));
    let crash = "{ kind = 'crash', nodes = ['box'], at_ms = 500, for_ms = 100 }";
    let screen = Sandbox::new().replay_on("box", &file, crash, 0);
    assert!(screen.contains("set aside as known") && !screen.contains("tok-"), "{screen}");
}

#[test]
fn a_probe_finds_its_line_although_a_job_has_made_a_secret_of_a_word_in_it() {
    let db = idle("db", "echo postgres is up", "after = 'init'").replace("'is up'", "'postgres is up'");
    let init = job("init", "echo app://app:$(echo postgres)@db/app", "");
    Sandbox::new().test(&format!("{CALM}{db}{init}{TRUE}"), 1, 0);
}

#[test]
fn a_separator_of_spaces_makes_words_in_a_list() {
    let count = r#"command = ["sh", "-c", "[ \"$0 $# $4\" = 'db-1;db-2 4 10.0.0.2' ]", "${each db ';': ${name}}",
        "${each db ' ': --join ${host}}"]"#;
    let file = format!("{CALM}{}[[job]]\nname = 'count'\n{count}\n{TRUE}", idle("db", "true", "count = 2"));
    Sandbox::new().test(&file, 1, 0);
}

#[test]
fn mistakes_are_refused_with_their_lines() {
    let sandbox = Sandbox::new();
    for (keys, job_keys, expected) in [
        (
            "after = 'init'",
            "after = 'db'",
            "line 4: this goes round in a circle: db waits for init, which waits for db",
        ),
        ("after = 'db'", "", "line 4: this goes round in a circle: db waits for db"),
        ("after_start = 'echo ${output:init}'", "after = 'db'", "a job waits for its port: \"db:PORT\""),
        ("", "env.A = '${output:init}'", "init waits for init"),
        ("after = 'inti'", "", "line 4: unknown machine or job `inti`; did you mean `init`?"),
        ("", "after = 'db:http'", "line 8: expected a name, or a machine and its port"),
        ("env.A = '${output:inti/a}'", "", "line 4: unknown job `inti`"),
        ("directory = '${output:init}'", "", "line 4: this is needed before any job has run"),
        ("setup = 'echo ${output:init}'", "", "line 4: a `setup` runs before every job"),
        ("first_start = {}", "", "line 4: `first_start` changes nothing"),
        ("aliases = 'init'", "", "line 4: `init` is the name of another machine"),
        ("aliases = \"a\\n1.2.3.4 b\"", "", "line 4: an alias is a host name"),
        ("mounts.etc = '.'", "", "line 4: a mount is written"),
        ("mounts.'/a/../..' = '.'", "", "line 4: the place of a mount"),
        ("", "mounts.'/etc/a' = 'missing'", "line 8: cannot use"),
        ("env.A = \"${each db ';: a}\"", "", "line 4: a separator stands in quotes"),
        ("", "[[job]]\nname = 'db'\ncommand = 'true'", "line 9: a machine or another job is called `db`"),
    ] {
        let table = |kind, name| format!("[[{kind}]]\nname = '{name}'\ncommand = 'true'");
        sandbox.write(
            "seedstorm.toml",
            format!("{}\n{keys}\n{}\n{job_keys}", table("machine", "db"), table("job", "init")),
        );
        sandbox.run(&["plan", "--seed", "0"]).assert_error(expected);
    }
}
