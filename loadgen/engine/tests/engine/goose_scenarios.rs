//! Scenarios that were written for goose, under our pacer and in our report.

use crate::finish;
use crate::server::Server;
use goose::prelude::*;

async fn log_in(user: &mut GooseUser) -> TransactionResult {
    user.post("/login", "ann").await?;
    user.set_session_data("ann".to_owned());
    Ok(())
}

async fn browse(user: &mut GooseUser) -> TransactionResult {
    let path = format!("/items/{}", user.get_session_data_unchecked::<String>());
    user.get(&path).await?;
    user.get_named("/picture", "picture").await?;
    Ok(())
}

async fn pay(user: &mut GooseUser) -> TransactionResult {
    let mut paid = user.post("/pay", "").await?;
    user.set_failure("no receipt", &mut paid.request, None, None)
}

async fn expect_refusal(user: &mut GooseUser) -> TransactionResult {
    let mut denied = user.get("/deny").await?;
    user.set_success(&mut denied.request)
}

async fn log_out(user: &mut GooseUser) -> TransactionResult {
    user.get("/logout").await.map(drop)
}

#[test]
fn each_arrival_runs_the_next_transaction_and_its_requests_get_rows() {
    let shopper = scenario!("shopper")
        .register_transaction(transaction!(log_in).set_on_start())
        .register_transaction(transaction!(expect_refusal))
        .register_transaction(
            transaction!(browse)
                .set_name_for_transaction_and_requests("items")
                .set_sequence(1)
                .set_weight(2)
                .unwrap(),
        )
        .register_transaction(transaction!(pay).set_sequence(2))
        .register_transaction(transaction!(log_out).set_on_stop());
    let server = Server::start();
    let arguments = [&server.url(""), "-k", "--users", "1", "--duration", "100ms"];
    let finished = finish(&arguments, |command| command.run_goose(vec![shopper]));
    let sent: Vec<String> = server.received().into_iter().map(|request| request.uri).collect();
    let browsed = "/items/ann /picture";
    assert_eq!(sent.join(" "), format!("/login {browsed} {browsed} /pay /deny {browsed} /logout"));
    let rows: Vec<_> = finished.breakdown.requests.iter().map(|row| (&*row.name, row.sent, row.ok)).collect();
    assert_eq!(
        rows,
        [("POST /login", 1, 1), ("items", 3, 3), ("picture", 3, 3), ("POST /pay", 1, 0), ("GET /deny", 1, 1)]
    );
    assert_eq!(finished.row("POST /pay").reasons["unexpected body"], "no receipt");
    assert_eq!((finished.load.steps[0].offered, finished.load.steps[0].ok, finished.code), (5, 4, 3));
}
