//! A text that is as it was before the step tells of a failed job only if the application has put it back.

use super::trials_of;

const VISIT: &str = "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/ship'\n\
                     [[flow.step]]\npath = '/a'\n[[flow.step]]\npath = '/b'\n[[flow.step]]\npath = '/c'\n";

#[test]
fn a_job_that_leaves_no_trace_is_lost_and_one_that_is_taken_back_has_failed() {
    let crash = |way, code| trials_of("interruptions", include_str!("lost_jobs.py"), way, VISIT, code);
    assert!(crash("lost", 1).contains("`orders.state` at \"draft\""));
    for way in ["taken back", "in a new row"] {
        assert!(crash(way, 0).contains("failed-job"), "{way}");
    }
}
