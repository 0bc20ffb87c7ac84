//! Calls that the stub answers without the harness are calls like any other.

use super::linux::is_as_on_linux;
use super::{assert_has, built, edges, output, play};
use seedstorm::guest::{Command, inspect};

#[test]
fn they_give_what_linux_gives() {
    ["polls", "reads", "timers", "wakes"].into_iter().for_each(|area| is_as_on_linux("local", area, 6));
}

#[test]
fn a_bad_pointer_is_the_programs_error() {
    is_as_on_linux("local", "pointers", 1);
}

#[test]
fn a_loop_of_them_takes_time_and_lets_others_run() {
    for seed in 0..4 {
        let text = output(seed, edges("ask_on")).text();
        let (calls, spent_us) = text.split_once(' ').unwrap();
        assert!((100..=spent_us.parse().unwrap()).contains(&calls.parse::<u64>().unwrap()), "{text}");
    }
}

#[test]
fn threads_are_preempted_at_them() {
    for total in ["1", "2"] {
        assert!(
            (0..400).any(|seed| output(seed, edges("race local")).text() == total),
            "no seed gives {total}"
        );
    }
}

#[test]
fn they_are_shown_and_counted_without_a_change_of_the_run() {
    let program = Command::new(built("local")).arg("polls");
    let (again, (sender, lines)) = (program.clone(), std::sync::mpsc::channel());
    let traced = play(2, async move |stage| {
        inspect::on_call(move |line| sender.send(format!("{line}\n")).unwrap());
        (stage.output(program).await, inspect::usage()[0].calls)
    });
    assert_eq!(traced, play(2, async move |stage| (stage.output(again).await, inspect::usage()[0].calls)));
    let lines: Vec<String> = lines.try_iter().collect();
    assert_has(&lines.concat(), &["[100] gettid() = 100", "[101] getpid() = 100", "epoll_pwait(3<"]);
    assert!(lines.iter().filter(|line| line.contains(") = ")).count() as u64 <= traced.0.1);
}
