//! A history checked against a specification of one's own.

use rt::http::Client;
use seedstorm::prelude::*;

/// A visit adds one, and is answered with the new number.
struct Visits;

impl Specification for Visits {
    type Call = ();
    type Answer = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    /// The state after a visit; `None` if it cannot have been answered so.
    fn step(&self, state: &u64, _: &(), answer: Option<&u64>) -> Option<u64> {
        let after = state + 1;
        answer.is_none_or(|answer| *answer == after).then_some(after)
    }
}

#[seedstorm::test(seeds = 10, faults = "crash, power_loss, power_loss_at_write, pause")]
async fn every_visit_counts_once(stage: Stage) -> Verdict {
    stage.machine("counter", || compat::serve("0.0.0.0:80", "/data"));
    let history = stage.recorder();
    stage.keep_history(&history);
    let clients = [0, 1].map(|number| stage.client(visitor(number, history.clone())));
    stage.inject_faults(Duration::from_secs(5)).await;
    for client in clients {
        // No fault hits a client.
        let _ = client.await;
    }
    let judgement = judge(&Visits, &history.history(), Limits::default());
    Verdict::from(judgement).and(stage.client(comes_back()).await.unwrap_or(Err("no answer".into())).into())
}

async fn visitor(number: u32, history: Recorder<(), u64>) {
    let client = Client::new(Default::default());
    for _ in 0..60 {
        let id = history.call(number, ());
        history.answer(id, visit(&client).await);
        rt::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn visit(client: &Client) -> Outcome<u64> {
    let request = http::Request::post("/visits").body(Default::default()).unwrap();
    match client.send("counter:80", request, Duration::from_secs(1)).await {
        Ok(answer) => match std::str::from_utf8(answer.body()).ok().and_then(|text| text.parse().ok()) {
            Some(count) => Outcome::Ok(count),
            None => Outcome::Unknown(answer.status().to_string()),
        },
        Err(error) if error.may_have_arrived() => Outcome::Unknown(error.to_string()),
        Err(error) => Outcome::Rejected(error.to_string()),
    }
}

async fn comes_back() -> Result<(), String> {
    let client = Client::new(Default::default());
    for _ in 0..5 {
        if let Outcome::Ok(_) = visit(&client).await {
            return Ok(());
        }
        rt::time::sleep(Duration::from_secs(1)).await;
    }
    Err("five seconds after the last fault it does not answer".into())
}
