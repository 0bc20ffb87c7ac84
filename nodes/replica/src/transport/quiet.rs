//! When a side of a connection has said nothing for so long that it has to say that it lives.

use rt::time::{self, Instant, Sleep};
use std::pin::Pin;
use std::time::Duration;

/// One timer for all waits of a connection. Nearly all of them end early: it is moved only when it has run out.
pub(super) struct Quiet {
    longest: Duration,
    sleep: Sleep,
}

impl Quiet {
    pub(super) fn new(longest: Duration) -> Self {
        Quiet { longest, sleep: time::sleep(longest) }
    }

    /// Ends when it has been waited for as long as a side may be quiet. Safe to drop before.
    pub(super) async fn too_long(&mut self) {
        let until = Instant::now() + self.longest;
        loop {
            (&mut self.sleep).await;
            if self.sleep.deadline() >= until {
                return;
            }
            Pin::new(&mut self.sleep).reset(until);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wait_counts_from_its_own_beginning() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let longest = Duration::from_millis(40);
            let mut quiet = Quiet::new(longest);
            let _ = time::timeout(longest / 2, quiet.too_long()).await;
            for _ in 0..2 {
                let began = Instant::now();
                quiet.too_long().await;
                assert!(began.elapsed() >= longest);
            }
        });
    }
}
