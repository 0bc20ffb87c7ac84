//! The test of the tutorial.

use seedstorm::Stage;
use std::time::Duration;

/// Whatever goes wrong, no visit is counted twice.
#[seedstorm::test(seeds = 10, faults = "crash, power_loss, power_loss_at_write, pause")]
async fn no_visit_is_counted_twice(stage: Stage) -> Result<(), String> {
    stage.machine("counter", || compat::serve("0.0.0.0:80", "/data"));
    let visitor = stage.client(visitor());
    stage.inject_faults(Duration::from_secs(10)).await;
    let answers = visitor.await.map_err(|stopped| stopped.to_string())?;
    match answers.windows(2).find(|pair| pair[1] <= pair[0]) {
        Some(pair) => Err(format!("after {} came {}", pair[0], pair[1])),
        None => Ok(()),
    }
}

async fn visitor() -> Vec<u64> {
    let client = rt::http::Client::new(Default::default());
    let mut answers = Vec::new();
    for _ in 0..100 {
        let request = http::Request::post("/visits").body(Default::default()).unwrap();
        if let Ok(answer) = client.send("counter:80", request, Duration::from_secs(1)).await {
            answers.extend(std::str::from_utf8(answer.body()).ok().and_then(|text| text.parse::<u64>().ok()));
        }
        rt::time::sleep(Duration::from_millis(100)).await;
    }
    answers
}
