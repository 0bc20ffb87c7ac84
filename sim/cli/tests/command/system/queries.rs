//! Invariants in SQL, on a stand-in for PostgreSQL.

use super::several::CRASH;
use crate::Sandbox;

const SERVER: &str = include_str!("../../../../../tests/manual/project/postgres.py");
const TWICE: &str = "sql = 'SELECT order_id, NULL FROM charges GROUP BY 1 HAVING count(*) > 1'";

impl Sandbox {
    /// The workload runs `charge` again and again, and logs in as the invariant does.
    fn shop(&self, charge: &str, invariant: &str) -> String {
        self.write("postgres.py", SERVER);
        format!(
            "faults.recovery = '3s'\n[[machine]]\nname = 'web'\ncommand = ['/usr/bin/python3', '-S', 'postgres.py']\n\
             env = {{ POSTGRES_USER = 'shop', POSTGRES_PASSWORD = 'hunter2secret', PGPORT = 5433 }}\n\
             [[invariant]]\nname = 'once'\nmachine = 'web'\n{invariant}\n\
             [workload]\nkind = 'availability'\nprotocol = 'postgres'\nport = 5433\nrate = 5\nclients = 1\n\
             user = 'shop'\ndatabase = 'shop'\npassword = 'hunter2secret'\n\
             requests = ['INSERT INTO charges VALUES ({charge})']\n"
        )
    }
}

#[test]
fn rows_are_the_evidence_and_a_server_that_is_down_cannot_tell() {
    let sandbox = Sandbox::new();
    sandbox.assert_after(&sandbox.shop("${value}", &format!("{TWICE}\nwhen = 'always'")), CRASH, 0, &[]);
    sandbox.assert_after(&sandbox.shop("7", TWICE), "", 1, &["\"once\" on web gave 1 row:", "7, NULL"]);
}

#[test]
fn it_logs_in_as_the_machine_says_and_its_own_mistakes_are_no_violations() {
    let sandbox = Sandbox::new();
    for (invariant, code, words) in [
        (TWICE, 0, ""),
        ("sql = 'SELEKT'", 2, "42601"),
        ("sql = 'SELECT * FROM chrages'", 2, "no such table: chrages"),
        ("sql = 'DELETE FROM charges'", 2, "it is no query"),
        ("sql = 'SELECT 1'\nuser = 'nobody'", 2, "password authentication failed"),
    ] {
        let file = sandbox.shop("", invariant);
        sandbox.assert_after(file.split("[workload]").next().unwrap(), "", code, &[words]);
    }
}

#[test]
fn rows_that_go_away_by_themselves_break_only_a_rule_that_holds_always() {
    let sandbox = Sandbox::new();
    // As if a worker needed two seconds for each charge.
    let late = "sql = 'SELECT max(order_id) FROM charges HAVING max(order_id) + 2 > unixepoch()'";
    sandbox.assert_after(&sandbox.shop("unixepoch()", late), "", 0, &[]);
    sandbox.assert_after(
        &sandbox.shop("unixepoch()", &format!("{late}\nwhen = 'always'")),
        "",
        1,
        &["gave 1 row"],
    );
}
