//! A verdict does not depend on what a value looks like, how a reply is encoded, which status refuses a retry, or how the
//! visit finds its reads.

use crate::Sandbox;

/// A step is a method and a path, and perhaps the name and the pointer of a value that it gives.
fn application(technique: &str, mode: &str, steps: &[&str]) -> (Sandbox, String) {
    let step = |step: &&str| match Vec::from_iter(step.split(' '))[..] {
        [method, path] => format!("[[flow.step]]\nmethod = '{method}'\npath = '{path}'\n"),
        [method, path, name, pointer] => {
            format!("[[flow.step]]\nmethod = '{method}'\npath = '{path}'\nextract.{name} = '{pointer}'\n")
        }
        _ => panic!("{step}"),
    };
    let sandbox = Sandbox::new();
    sandbox.write("exact.py", include_str!("exact.py"));
    sandbox.write("visit.toml", format!("[[flow]]\n{}", String::from_iter(steps.iter().map(step))));
    let file = format!(
        "faults.kinds = ['{technique}']\n[[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'exact.py', '{mode}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    (sandbox, file)
}

#[track_caller]
fn run(technique: &str, mode: &str, steps: &[&str], code: i32) -> String {
    let (sandbox, file) = application(technique, mode, steps);
    let writes = steps.iter().filter(|step| step.starts_with("POST")).count() as u32;
    sandbox.test(&file, 1 + writes, code)
}

#[track_caller]
fn assert_only_the_bug_fails(technique: &str, steps: &[&str], words: &str) {
    let screen = run(technique, "broken", steps, 1);
    assert!(screen.contains(words), "{steps:?}: {screen}");
    let screen = run(technique, "fixed", steps, 0);
    assert!(!screen.contains("-damage"), "{steps:?}: {screen}");
}

#[test]
fn a_lost_update_fails_although_its_value_looks_like_a_time_or_a_token() {
    for name in ["cents", "wei", "parked", "cart", "meter", "graced", "capped", "rented", "moment"] {
        let steps = [format!("POST /update/{name}"), format!("GET /cell/{name}")];
        assert_only_the_bug_fails("races", &steps.each_ref().map(String::as_str), "cell.value");
    }
}

#[test]
fn a_time_that_is_cut_to_its_minute_and_a_token_that_is_drawn_in_memory_stay_noise() {
    for name in ["expiry", "lease", "idle", "etag", "card"] {
        let steps = [format!("POST /update/{name}"), format!("GET /cell/{name}")];
        for technique in ["races", "interruptions"] {
            let screen = run(technique, "broken", &steps.each_ref().map(String::as_str), 0);
            assert!(!screen.contains("-damage"), "{name}: {screen}");
        }
    }
}

#[test]
fn the_report_names_each_mask_that_has_hidden_a_difference_and_each_read_that_is_left_out() {
    let steps = ["POST /update/idle", "POST /codes id /id", "GET /item/${id}", "GET /cell/idle"];
    let (sandbox, file) = application("races", "fixed", &steps);
    sandbox.test(&file, 3, 0);
    let report = sandbox.read("out/report.json");
    assert!(report.contains("tokens or other noise: api: cell value"), "{report}");
    assert!(report.contains("from a later step that writes: `GET /item/${id}`"), "{report}");
}

#[test]
fn a_read_shows_damage_in_any_encoding_and_in_its_last_digit() {
    for encoding in ["cp1252", "utf-16", "binary"] {
        let read = format!("GET /votes/{encoding}");
        assert_only_the_bug_fails("races", &["POST /update/votes", &read], "at 41");
    }
    assert_only_the_bug_fails("races", &["POST /update/wei", "GET /number/wei"], "cell.value");
}

#[test]
fn damage_in_one_column_comes_with_the_entry_that_ignores_it() {
    let (sandbox, file) = application("races", "broken", &["POST /update/votes", "GET /cell/votes"]);
    let screen = sandbox.test(&file, 2, 1);
    let entry = r#"ignore = ["GET /cell/votes value", "api: cell value"]"#;
    assert!(screen.contains(entry), "{screen}");
    sandbox.test(&format!("{file}{entry}"), 6, 0);
}

#[test]
fn a_read_shows_damage_by_the_order_of_its_entries() {
    assert_only_the_bug_fails("interruptions", &["POST /swap", "GET /places"], "order");
    assert_only_the_bug_fails("races", &["POST /update/queue", "GET /queue"], "b, c, a");
}

#[test]
fn a_total_of_random_amounts_has_to_be_their_sum() {
    assert_only_the_bug_fails("races", &["POST /spend", "GET /statement"], "GET /statement");
}

#[test]
fn two_acceptances_fail_if_both_take_effect_and_warn_if_only_a_log_has_two_rows() {
    assert_only_the_bug_fails("races", &["POST /book id /id", "GET /item/${id}"], "make 2 rows in `item`");
    assert_only_the_bug_fails("races", &["POST /sell", "GET /cell/votes"], "at -1");
    assert!(run("races", "broken", &["POST /like", "GET /cell/like"], 0).contains("hidden-damage"));
    assert!(run("races", "broken", &["POST /archive", "GET /cell/votes"], 0).contains("hidden-damage"));
}

#[test]
fn new_rows_that_have_got_each_others_ids_are_no_damage() {
    run("races", "broken", &["POST /tags", "GET /export"], 0);
}

#[test]
fn a_retry_that_is_refused_for_good_fails_with_any_status() {
    for status in [404, 423, 429] {
        let steps = [&format!("POST /redeem/{status}"), "GET /cell/reward"];
        assert_only_the_bug_fails("interruptions", &steps, &format!("a retry gets {status}"));
    }
}

#[test]
fn a_user_may_ask_for_another_code_but_a_second_order_does_not_mend_the_first() {
    for first in [
        &["POST /codes id /id"][..],
        &["POST /codes/seldom id /id"],
        &["POST /codes", "GET /mailbox id /code"],
    ] {
        let screen = run(
            "interruptions",
            "broken",
            &[first, &["POST /confirm/${id}", "GET /cell/reward"]].concat(),
            0,
        );
        assert!(screen.contains("only if its user starts over at `POST /codes"), "{screen}");
    }
    let steps = ["POST /gifts", "GET /index token /cursor", "POST /redeem/402/${token}", "GET /cell/reward"];
    assert_only_the_bug_fails("interruptions", &steps, "a retry gets 402");
    let steps = ["POST /codes id /id", "POST /pay/${id}", "GET /paid/${id}"];
    assert_only_the_bug_fails("interruptions", &steps, "a retry gets 409");
}

#[test]
fn reads_follow_a_cursor_to_a_list_and_the_list_to_a_detail() {
    let steps =
        ["POST /order", "GET /index cursor /cursor", "GET /page/${cursor} id /0/id", "GET /parts/${id}"];
    assert_only_the_bug_fails("interruptions", &steps, "GET /parts");
    // These two write an access log.
    let steps = steps.map(|step| step.replace("/index", "/index?log").replace("cursor}", "cursor}?log"));
    assert_only_the_bug_fails("interruptions", &steps.each_ref().map(String::as_str), "GET /parts");
}

#[test]
fn a_list_may_lead_to_another_entry_when_a_race_has_skipped_an_id() {
    let steps = ["POST /optimistic", "GET /hashed id /0/id", "GET /label/${id}"];
    let (sandbox, file) = application("races", "broken", &steps);
    sandbox.test(&file, 2, 0);
    assert!(sandbox.read("out/report.json").contains("whose link has led to another entry"));
    // This link leads to the same entry, whose total is as much too high as the id of the retry.
    let steps = ["POST /buy", "GET /signatures", "GET /index name /cursor", "GET /cell/${name}"];
    assert_only_the_bug_fails("interruptions", &steps, "GET /cell");
}

#[test]
fn a_form_whose_token_ends_with_a_restart_hides_no_damage_and_makes_none_of_a_drawn_word() {
    let form = "GET /form token /token";
    assert_only_the_bug_fails("races", &[form, "POST /append/${token}", "GET /cell/list"], "milk");
    for technique in ["races", "interruptions"] {
        let (sandbox, file) =
            application(technique, "broken", &[form, "POST /dye/${token}", "GET /cell/colour"]);
        sandbox.test(&file, 6, 0);
    }
    // Here the token is a cookie, which no read needs.
    let (sandbox, file) = application("races", "broken", &["GET /welcome", "POST /dye", "GET /cell/colour"]);
    sandbox.test(&file, 6, 0);
}

#[test]
fn a_ticket_that_ends_with_a_restart_hides_no_damage_and_makes_none_of_a_drawn_word() {
    // The second stores a row, so it is not sent again after a restart. The step is then refused with a 200.
    for ticket in ["POST /ticket token /token", "POST /ticket/logged token /token"] {
        let (sandbox, file) =
            application("races", "broken", &[ticket, "POST /jot/${token}", "GET /cell/list"]);
        assert!(sandbox.test(&file, 6, 1).contains("milk"), "{ticket}");
    }
    let steps = ["POST /ticket token /token", "POST /dye/${token}", "GET /cell/colour"];
    let (sandbox, file) = application("races", "broken", &steps);
    sandbox.test(&file, 6, 0);
}

#[test]
fn a_basket_that_a_restart_empties_or_fills_twice_hides_no_damage() {
    let in_a_cookie =
        ["POST /basket", "POST /ticket token /token", "POST /append/${token}", "GET /cell/list"];
    let in_memory = ["POST /trolley", "POST /trolley/logged"].map(|it| [it, "POST /wheel", "GET /cell/list"]);
    for steps in [&in_a_cookie[..], &in_memory[0], &in_memory[1]] {
        let (sandbox, file) = application("races", "broken", steps);
        assert!(sandbox.test(&file, 6, 1).contains("milk"), "{steps:?}");
    }
}

#[test]
fn a_drawn_number_is_noise_although_its_step_stores_less_or_draws_none_after_a_restart() {
    for [first, second] in [["GET /promo", "POST /pin"], ["POST /trolley", "POST /lock"]] {
        let (sandbox, file) = application("races", "broken", &[first, second, "GET /cell/pin"]);
        sandbox.test(&file, 8, 0);
    }
}

#[test]
fn an_amount_that_rests_on_a_basket_in_memory_is_data_however_the_basket_was_filled() {
    for basket in ["GET /product", "POST /trolley/logged"] {
        for [step, read] in [["POST /update/bill", "GET /cell/bill"], ["POST /checkout", "GET /signatures"]] {
            let (sandbox, file) = application("races", "broken", &[basket, step, read]);
            assert!(sandbox.test(&file, 6, 1).contains("1650"), "{basket}, {step}");
        }
    }
}

#[test]
fn a_payment_that_works_once_must_not_charge_twice_for_a_basket_in_a_cookie() {
    let steps = ["POST /basket", "POST /settle", "GET /cell/bill"];
    let (sandbox, file) = application("races", "broken", &steps);
    assert!(sandbox.test(&file, 6, 1).contains("cell.value"));
}

#[test]
fn what_a_process_counts_in_its_memory_is_noise_and_so_is_a_word_that_it_draws_only_for_a_basket() {
    for name in ["number", "letters", "thread", "word"] {
        let (step, read) = (format!("POST /update/{name}"), format!("GET /cell/{name}"));
        let (sandbox, file) = application("races", "broken", &["GET /product", &step, &read]);
        sandbox.test(&file, 4, 0);
        assert!(sandbox.read("out/report.json").contains("api: cell value"), "{name}");
    }
}

#[test]
fn a_skipped_id_does_not_excuse_a_count_that_has_lost_an_update() {
    let (sandbox, file) = application("races", "broken", &["POST /comment", "GET /cell/comments"]);
    sandbox.write("exact.py", sandbox.read("exact.py").replace("value + 100", "value - 40"));
    assert!(sandbox.test(&file, 2, 1).contains("at 1"));
}

#[test]
fn a_power_loss_must_not_take_a_time_that_was_bought_with_an_idempotency_key() {
    for (query, code) in [("?unsynced", 1), ("", 0)] {
        let update = format!("POST /update/meter{query}");
        let (sandbox, file) =
            application("durability", "fixed", &["POST /update/meter", &update, "GET /cell/meter"]);
        let with_a_key =
            "headers = { x-once = 'a3f9c2d41b7e-200', x-version = 'v2' }\n[[flow.step]]\nmethod = 'GET'";
        sandbox.write(
            "visit.toml",
            sandbox.read("visit.toml").replace("[[flow.step]]\nmethod = 'GET'", with_a_key),
        );
        sandbox.test(&file, 3, code);
    }
}

#[test]
fn a_race_with_another_key_must_not_lose_a_time_that_is_all_of_its_known_effect() {
    for (mode, code) in [("broken", 1), ("fixed", 0)] {
        for key in ["a3f9c2d41b7e5086", "${key}"] {
            let (sandbox, file) =
                application("races", mode, &["GET /key key /key", "POST /rent", "GET /rental"]);
            let with_a_key = format!("path = '/rent'\nheaders.x-rental = '{key}'");
            sandbox.write("visit.toml", sandbox.read("visit.toml").replace("path = '/rent'", &with_a_key));
            sandbox.test(&file, 2, code);
        }
    }
}

#[test]
fn a_read_that_alone_tells_of_a_logout_does_not_erase_the_damage() {
    let steps = ["GET /welcome", "POST /update/votes", "GET /cell/votes", "GET /inbox"];
    let (sandbox, file) = application("races", "broken", &steps);
    assert!(sandbox.test(&file, 6, 1).contains("at 41"));
}

#[test]
fn a_mail_that_its_server_refuses_does_not_count() {
    for (mode, code) in [("drops", 1), ("retries", 0)] {
        let (sandbox, file) = application("races", mode, &["POST /invite", "GET /"]);
        sandbox.write("exact.py", include_str!("mail.py"));
        let relay = "[[machine]]\nname = 'relay'\nexternal = true\nready.tcp = 25\n\
                     command = ['/usr/bin/python3', '-S', '-B', 'exact.py', 'relay']\n";
        let screen = sandbox.test(&format!("{file}promises = ['relay']\nmachines = 'api'\n{relay}"), 2, code);
        assert_eq!(screen.contains("too few mails through relay"), code == 1, "{screen}");
    }
}

#[test]
fn a_stale_copy_in_each_worker_fails_and_the_name_of_a_worker_only_warns() {
    assert!(run("races", "workers", &["POST /copy", "GET /cell/votes"], 1).contains("`cell.value` at 41"));
    assert!(run("races", "workers", &["POST /sign", "GET /signatures"], 0).contains("worker-state"));
}

#[test]
fn a_retry_may_round_a_time_to_the_next_quarter_of_an_hour() {
    for seconds in [10, 15, 20] {
        run("interruptions", "broken", &[&format!("POST /align/{seconds}"), "POST /park", "GET /ticket"], 0);
    }
}

#[test]
fn a_page_is_read_in_each_way_that_has_given_another_reply() {
    let (sandbox, file) =
        application("races", "broken", &["POST /update/votes", "GET /fresh/votes", "GET /fresh/votes"]);
    sandbox.write("visit.toml", sandbox.read("visit.toml") + "headers.cache-control = 'no-cache'\n");
    assert!(sandbox.test(&file, 2, 1).contains("at 41"));
}

#[test]
fn a_read_shows_damage_when_its_cache_has_expired() {
    assert_only_the_bug_fails(
        "races",
        &["GET /cached/votes", "POST /update/votes", "GET /cached/votes"],
        "at 41",
    );
}

#[test]
fn the_sweep_of_a_long_visit_races_with_another_key_however_a_repetition_is_answered() {
    for status in [200, 202, 409] {
        let others = ["/tags", "/gifts", "/codes", "/sign", "/align/1", "/archive", "/copy"]
            .map(|path| format!("POST {path}"));
        let steps = Vec::from_iter(
            others.iter().map(String::as_str).chain(["POST /update/meter", "GET /cell/meter"]),
        );
        let (sandbox, file) = application("races", "broken", &steps);
        let with_a_key =
            format!("path = '/update/meter'\nheaders = {{ x-once = 'pay-{status}', x-version = 'v2' }}");
        sandbox
            .write("visit.toml", sandbox.read("visit.toml").replace("path = '/update/meter'", &with_a_key));
        sandbox.write(
            "seedstorm.toml",
            file.replace(
                "faults.kinds = ['races']",
                "faults.without = ['interruptions', 'durability', 'pools', 'lifetimes']",
            ),
        );
        let screen = sandbox.sweep("test --jobs 1", 1);
        assert!(screen.contains("Two `POST /update/meter` at once"), "{status}: {screen}");
    }
}
