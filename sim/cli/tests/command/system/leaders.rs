//! What a campaign does around a leader, and during a commit.

use crate::Sandbox;

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const PROBE: &str = "leader.log = 'leads'";
const IDLE: &str = "echo is up; exec sleep infinity";

fn group(count: u32, command: &str, faults: &str) -> String {
    format!(
        "faults = {{ {faults} }}\n[[machine]]\nname = 'box'\ncount = {count}\nready.log = 'is up'\n\
         command = '''{command}'''\n{TRUE}"
    )
}

/// `box-1` leads, and calls `box-2` five times a second. That takes over when a second has passed without a call, and
/// stores its term and then its claim in two steps.
const ELECTION: &str = r#"
import os, socket, sys, time
def store(name: str) -> None:
    file = os.open('/data/' + name, os.O_CREAT | os.O_WRONLY)
    os.close(file)
    os.fsync(os.open('/data', os.O_RDONLY))
line = socket.socket(type=socket.SOCK_DGRAM)
line.bind(('', 7))
if os.path.exists('/data/claim') and not os.path.exists('/data/settled'):
    sys.exit('half a leader')
print('is up', flush=True)
if sys.argv[1] == '1':
    print('leads', flush=True)
    while True:
        line.sendto(b'.', (sys.argv[2], 7))
        time.sleep(0.2)
line.settimeout(1)
try:
    while True:
        line.recv(1)
except TimeoutError:
    for name in ['term', 'claim', 'settled']:
        store(name)
    print('leads', flush=True)
    time.sleep(999)
"#;

#[test]
fn a_successor_loses_power_between_its_first_syncs_with_a_probe_and_without() {
    let sandbox = Sandbox::new();
    sandbox.write("election.py", ELECTION);
    let command = "exec /usr/bin/python3 -S election.py ${index} ${host:box-2}";
    for probe in [format!(", {PROBE}"), String::new()] {
        sandbox.assert_says(
            &group(2, command, &format!("kinds = ['succession']{probe}")),
            5,
            1,
            &["half a leader"],
        );
    }
}

#[test]
fn a_successor_is_paused_too() {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", group(3, IDLE, &format!("kinds = ['succession'], {PROBE}")));
    let [first, second] = &sandbox.plan_of("succession", &["pause"]).steps()[..] else {
        panic!("two faults")
    };
    assert!([first, second].iter().all(|it| it.action.machines() == ["@leader"]));
    assert!((second.at_ms..second.at_ms + second.for_ms).contains(&(first.at_ms + first.for_ms)));
}

#[test]
fn an_operation_is_sent_to_a_leader_that_is_cut_off() {
    let sandbox = Sandbox::new();
    let leads = "[ ${index} != 2 ] || echo leads; echo is up; exec sleep infinity";
    let operation = "[[operation]]\nname = 'tell'\nmachine = 'box'\ncommand = 'true'\n";
    sandbox.write(
        "seedstorm.toml",
        group(3, leads, &format!("kinds = ['overlaps', 'isolate'], {PROBE}")) + operation,
    );
    let seed = sandbox.plan_of("overlaps", &["isolate\"\nnode = \"@leader", "tell\"\nnode = \"@leader"]).seed;
    let screen = sandbox.line(&format!("replay --seed {seed} --save saved"), 0);
    assert!(
        sandbox.read("saved/timeline.html").contains("operation tell on box-2 has succeeded"),
        "{screen}"
    );
}

#[test]
fn a_caller_loses_its_life_and_then_its_connection_while_a_commit_waits_for_the_disk() {
    let sandbox = Sandbox::new();
    let app =
        format!("[[machine]]\nname = 'app'\nafter = ['box']\nready.log = 'is up'\ncommand = '{IDLE}'\n");
    sandbox.write("seedstorm.toml", group(1, IDLE, "kinds = ['stalls']") + &app);
    let steps = sandbox.plan_of("stalls", &["crash\"\nnodes = [\"app"]).steps();
    let faults = Vec::from_iter(
        steps.iter().map(|it| format!("{} {}", it.kind().name(), it.action.machines().join(" "))),
    );
    let stall = "stalled_disk box-1";
    assert_eq!(faults, [stall, "crash app", stall, "stalled_disk app", "reset_connections box-1 app"]);
    for (stall, other) in [(&steps[0], &steps[1]), (&steps[2], &steps[4])] {
        assert!(stall.at_ms < other.at_ms && other.at_ms + other.for_ms < stall.at_ms + stall.for_ms);
    }
}
