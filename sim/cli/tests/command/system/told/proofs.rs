//! A story states only what the run, or an experiment with it, shows.

use super::lines::assert_has;
use super::words;
use crate::Sandbox;

/// Follows the definitions of `add` and `read`.
const SERVER: &str = r#"
listener = socket.socket()
listener.bind(("", 80)), listener.listen(64)
while True:
    peer, request = listener._accept()[0], b""
    try:
        while not request.endswith(b"\r\n\r\n") and (more := os.read(peer, 999)):
            request += more
        if request.endswith(b"\r\n\r\n"):
            method, path = request.decode().split()[:2]
            body = str(add(path.split("/")[-1]) if method == "PUT" else read()).replace("'", '"').encode()
            os.write(peer, b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    except OSError: pass
    os.close(peer)"#;
const PRELUDE: &str = "
import _socket as socket, os, time
os.chdir('/data')
items = []
def read(): return items
def put(name, text):
    with open(name, 'a') as file: file.write(text)
";
const POWER_LOSS: &str = "{ at_ms = 1200, for_ms = 50, kind = 'power_loss', nodes = ['db'] }";
const REPLAY: &str = "replay plan.toml --seed-wall-limit 1h";

/// `workload` has the request that adds, and further keys.
fn store(code: &str, workload: &str, faults: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", format!("{PRELUDE}{code}{SERVER}"));
    let file = "faults = { kinds = ['power_loss'], duration = '2s', recovery = '2s' }\n\
        [[machine]]\nname = 'db'\nready.tcp = 80\ncommand = ['/usr/bin/python3', '-ISu', 'server.py']\n\
        [workload]\nkind = 'set'\nprotocol = 'http'\nread = '/v1/'\nrate = 20\nclients = 2\n";
    sandbox.write("seedstorm.toml", format!("{file}{workload}"));
    sandbox.write("plan.toml", format!("scenario = 'db'\nseed = 1\nduration_ms = 2000\nfault = [{faults}]"));
    sandbox
}

const NUMBERS: &str = "add = 'PUT /v1/items/${value}'\n";
const WORDS: &str = "add = 'PUT /v1/item-${value}'\n";

#[test]
fn no_counter_is_taken_for_a_value_that_was_never_stored() {
    let code = "
def add(value):
    put('requests', f'served={value}\\nitems={value}\\n')
    if value == '7': return
    items.append(value), put('log', f'entry {value}\\n'), put('rows', f'rows_total={len(items)}\\n')
    if len(items) % 7 == 0: put('gauge', f'size: {len(items)}\\n')";
    let screen = words(&store(code, NUMBERS, "").line(REPLAY, 1));
    assert_has(
        &screen,
        &["7 is missing", "/data/log`; 7 never was"],
        &["the value 7", "is still in", "/data/requests"],
    );
}

#[test]
fn a_value_is_followed_as_the_word_that_was_sent_and_innocent_files_are_not_named() {
    let code = "def add(value): put(f'upload-{len(items)}.csv', 'a,b\\n2,1\\n'), items.append(value)";
    let screen = words(&store(code, WORDS, POWER_LOSS).line(REPLAY, 1));
    let has = ["The value item-1 was never written to a file", "remains if every file keeps"];
    assert_has(&screen, &has, &[".csv"]);
}

#[test]
fn the_write_for_the_next_request_is_not_told_as_that_of_a_slow_one() {
    let code =
        "def add(value): time.sleep(value == '99'), put('log', '\\0' * int(value)), items.append(value)";
    let sandbox = store(code, &format!("{NUMBERS}max_latency = '500ms'"), "");
    let plan = sandbox.read("plan.toml").replace("2000", "9000");
    sandbox.write("plan.toml", plan);

    let screen = words(&sandbox.line(REPLAY, 1));
    let (before, after) = screen.split_once("(acknowledged)").expect(&screen);
    assert!(before.contains("writes 99 bytes") && !after.contains(" writes "), "{screen}");
}

#[test]
fn a_request_of_which_a_program_has_read_a_part_is_not_shown_as_whole() {
    let code = "
whole = os.read
def add(value): os.read = lambda peer, _: os._exit(len(whole(peer, 3)))";
    let screen = words(&store(code, NUMBERS, "").line(REPLAY, 1));
    assert_has(&screen, &["(only a part is read: 3 of "], &[]);
}

#[test]
fn a_fault_that_does_not_matter_is_called_so() {
    let sandbox = store(
        "def add(value): value == '7' or items.append(value)",
        NUMBERS,
        "{ at_ms = 9, for_ms = 9, kind = 'pause', node = 'db' }",
    );
    let screen = words(&sandbox.line(&format!("{REPLAY} --save saved"), 1));
    assert_has(&screen, &["also fails without any fault"], &["No single fault"]);
}

/// The files that show the values are never read, and the one that is read does not show them.
const AMONG_DECOYS: &str = "
put('state', ''), os.sync()
items = [f'item-{ord(letter)}' for letter in open('state', newline='').read()]
def add(value):
    put('access.log', f'added {value}\\n'), put('state', chr(int(value[5:]))), items.append(value)
    os.makedirs(f'trash/{value}', exist_ok=True), put('new', value), os.rename('new', f'trash/{value}/copy')";

#[test]
#[cfg(feature = "second-tier")]
fn of_many_damaged_files_a_campaign_names_the_one_that_matters_whether_or_not_it_minimizes() {
    for flag in ["", " --no-shrink"] {
        let line = format!("test --seeds 4 --fail-fast --jobs 1 --seed-wall-limit 1h{flag}");
        let screen = words(&store(AMONG_DECOYS, WORDS, "").line(&line, 1));
        let has = ["damaged files, /data/state on db matters: the run passes if the power loss"];
        assert_has(&screen, &has, &["to /data/access.log", "of /data/access.log", "It is not known which"]);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn where_each_value_has_its_file_that_of_the_missed_value_is_named() {
    let code = "
def add(value): os.makedirs('all', exist_ok=True), put('new', '\\0'), os.rename('new', f'all/{value}')
def read(): return [it for it in os.listdir('all') if os.path.getsize(f'all/{it}')] if os.path.isdir('all') else []";
    let screen = words(&store(code, WORDS, POWER_LOSS).line(REPLAY, 1));
    let missed = screen.split_once(" is missing").expect(&screen).0.rsplit(' ').next().unwrap();
    assert_has(&screen, &[&format!("/data/all/{missed} on db matters: the violation remains")], &[]);
}

#[test]
fn an_invariant_is_told_with_its_own_output_and_without_the_advice_about_it() {
    let invariant =
        "[[invariant]]\nname = 'calm'\nmachine = 'db'\nwhen = 'always'\ncommand = '! grep -s odd /data/log'";
    let code = "def add(value): items.append(value), value == '45' and put('log', 'odd entry\\n')";
    let pause = "{ at_ms = 300, for_ms = 9, kind = 'pause', node = 'db' }";
    let screen = words(&store(code, &format!("{NUMBERS}{invariant}"), pause).line(REPLAY, 1));
    assert_has(&screen, &["let it exit with 75", "violation invariant calm: odd entry"], &["odd entry;"]);
}

#[test]
fn a_file_that_is_linked_into_place_and_left_empty_is_named_although_no_error_names_it() {
    let code = "
if any(os.path.getsize(it) == 0 for it in os.listdir() if it.startswith('object')): os._exit(1)
def add(value):
    put('history', value), put('new', '\\0'), os.link('new', f'object-{value}'), os.remove('new')
    os.fsync(os.open('.', 0)), items.append(value)";
    let screen = words(&store(code, NUMBERS, POWER_LOSS).line(REPLAY, 1));
    let has =
        ["to /data/new at 0, and does not sync", "links that file as /data/object-", "the file is empty"];
    assert_has(&screen, &has, &["/data/history"]);
}
