//! Calls on sockets, processes, signals and timers: as on Linux, and what only a simulation shows of them.

use super::linux::is_as_on_linux;
use super::{built, output};
use seedstorm::guest::Command;

families! {
    sockets: opening, paths, options;
    messages: credentials, rights, headers;
    epoll: edges, exclusive, sigio;
    netlink: tables, diagnosis, routes;
    timers: cpu, overruns;
    processes: pidfds, orphans, controls, priorities;
}

fn simulated(guest: &'static str, area: &str, uid: u32) -> Vec<String> {
    let text = output(1, Command::new(built(guest)).arg(area).user(uid, uid)).text();
    text.lines().map(|line| line.rsplit(" = ").next().unwrap().to_owned()).collect()
}

fn refusals(errors: &[i32]) -> Vec<String> {
    errors.iter().map(|errno| format!("-1 {errno}")).collect()
}

#[test]
fn a_probe_gets_an_error_and_the_run_goes_on() {
    assert_eq!(
        simulated("processes", "probes", 1000),
        refusals(&[libc::EPERM, libc::EPERM, libc::ENOSYS, libc::ENOSYS])
    );
}

#[test]
fn a_user_cannot_signal_another() {
    assert_eq!(simulated("processes", "strangers", 0), refusals(&[libc::EPERM; 2]));
}

#[test]
fn root_gives_up_its_privileges_as_on_linux() {
    let text = output(1, Command::new(built("privileges")).arg("all").user(0, 0)).text();
    assert_eq!(text, include_str!("guests/privileges.txt").trim_end());
    assert_eq!(simulated("privileges", "jail", 0), refusals(&[libc::EPERM]));
}

#[test]
fn an_option_whose_effect_is_not_simulated_is_refused() {
    assert_eq!(simulated("sockets", "unsimulated", 1000), refusals(&[libc::ENOPROTOOPT; 4]));
}

#[test]
fn a_datagram_that_must_stay_whole_has_to_fit_into_a_packet() {
    assert_eq!(
        simulated("sockets", "fragments", 1000),
        ["1473 0", "1472 0", &format!("-1 {}", libc::EMSGSIZE)]
    );
}

#[test]
fn a_spin_uses_cpu_time() {
    assert_eq!(simulated("timers", "spin", 1000), [format!("{} 0", libc::SIGVTALRM)]);
}
