//! What a plain campaign does around a leader and during a commit, and how a single machine gets more preemption.

use crate::Sandbox;
use seedstorm::Plan;

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const PROBE: &str = "leader.log = 'leads'";
const IDLE: &str = "echo is up; exec sleep infinity";

fn group(count: u32, command: &str, faults: &str) -> String {
    format!(
        "faults = {{ {faults} }}\n[[machine]]\nname = 'box'\ncount = {count}\nready.log = 'is up'\n\
         command = '''{command}'''\n{TRUE}"
    )
}

impl Sandbox {
    /// The faults of a seed, each as its kind, its machines and its moment.
    fn drawn(&self, file: &str, seed: u64) -> Vec<String> {
        self.write("seedstorm.toml", file);
        let plan = Plan::from_toml(&self.line(&format!("plan --seed {seed}"), 0)).unwrap();
        let describe = |fault: &seedstorm::Fault| {
            let when = fault.when().map(|when| format!(" at {when}")).unwrap_or_default();
            format!("{} {}{when}", fault.kind.name(), fault.unaimed().kind.machines().join(" "))
        };
        plan.faults.iter().map(describe).collect()
    }

    /// The screen of a campaign of this seed alone.
    #[track_caller]
    fn one_seed(&self, file: &str, seed: u64, code: i32) -> String {
        self.write("seedstorm.toml", file);
        self.line(
            &format!("test --first-seed {seed} --seeds 1 --no-shrink --seed-wall-limit 1h --out out"),
            code,
        )
    }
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
    for (faults, seed) in [(PROBE, 16), ("", 19)] {
        let screen = sandbox.one_seed(&group(2, command, faults), seed, 1);
        assert!(screen.contains("half a leader"), "{screen}");
    }
}

#[test]
fn a_successor_is_paused_too_and_what_a_file_leaves_out_is_not_drawn() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.drawn(&group(3, IDLE, PROBE), 19), ["pause @leader"; 2]);
    assert_eq!(sandbox.drawn(&group(2, IDLE, ""), 44), ["pause box-1", "pause box-2"]);

    let without = |kind: &str| sandbox.drawn(&group(3, IDLE, &format!("{PROBE}, without = ['{kind}']")), 16);
    let stops = without("power_loss");
    assert!(
        stops.contains(&r#"crash box-3 at a sync of "*" on box-3, occurrence 2"#.to_owned()),
        "{stops:?}"
    );
    assert!(!stops.iter().any(|fault| fault.starts_with("power_loss")), "{stops:?}");
    let rest = without("isolate");
    assert!(rest.len() == 3 && rest.iter().all(|fault| fault.starts_with("preemption")), "{rest:?}");
}

#[test]
fn an_operation_is_sent_to_a_leader_that_has_just_been_cut_off() {
    let sandbox = Sandbox::new();
    let leads = "[ ${index} != 2 ] || echo leads; echo is up; exec sleep infinity";
    let operation = "[[operation]]\nname = 'tell'\nmachine = 'box'\ncommand = 'true'\n";
    let file = group(3, leads, PROBE) + operation;
    assert_eq!(sandbox.drawn(&file, 10), ["isolate @leader", "operation @leader"]);
    let screen = sandbox.line("replay --seed 10 --save saved", 0);
    assert!(
        sandbox.read("saved/timeline.html").contains("operation tell on box-2 has succeeded"),
        "{screen}"
    );

    // The probe may name a machine that the operation is not for.
    let other =
        "[[machine]]\nname = 'other'\nready.log = 'is up'\ncommand = 'echo is up; exec sleep infinity'\n";
    for file in [file + other, group(3, IDLE, "") + operation] {
        let faults = sandbox.drawn(&file, 10);
        let node = faults[0].strip_prefix("isolate box-").unwrap();
        assert_eq!(faults[1..], [format!("operation box-{node}")]);
    }
}

#[test]
fn a_caller_loses_its_connection_and_then_its_life_while_a_commit_waits_for_the_disk() {
    let sandbox = Sandbox::new();
    let app =
        format!("[[machine]]\nname = 'app'\nafter = ['box']\nready.log = 'is up'\ncommand = '{IDLE}'\n");
    let faults = sandbox.drawn(&(group(1, IDLE, "") + &app), 18);
    let expected = [
        "stalled_disk box-1",
        "stalled_disk app",
        "reset_connections box-1 app",
        "stalled_disk box-1",
        "crash app",
    ];
    assert_eq!(faults[..5], expected);
    let plan = Plan::from_toml(&sandbox.line("plan --seed 18", 0)).unwrap();
    for (stall, blow) in [(0, 2), (3, 4)].map(|(stall, blow)| (&plan.faults[stall], &plan.faults[blow])) {
        assert!(stall.at_ms < blow.at_ms && blow.at_ms + blow.for_ms < stall.at_ms + stall.for_ms);
    }
}

#[test]
fn later_seeds_of_a_single_machine_are_preempted_beside_their_faults() {
    let sandbox = Sandbox::new();
    let drawn = |faults, seed| sandbox.drawn(&group(1, IDLE, faults), seed);
    let is_preemption = |fault: &String| fault.starts_with("preemption");
    assert!(!drawn("", 17).iter().any(is_preemption));
    let later = drawn("", 42);
    assert!(is_preemption(&later[0]) && later.len() > 1, "{later:?}");
    assert!(!drawn("without = ['preemption']", 43).iter().any(is_preemption));
}
