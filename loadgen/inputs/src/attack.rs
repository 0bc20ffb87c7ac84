//! Goose's main loop, which starts and ends the users.

use goose::{GooseAttack, GooseError};
use std::pin::Pin;

/// Runs `attack` to its end. The future is boxed, so that goose's controllers and reports are compiled here, and not in
/// the generator.
pub fn execute(attack: GooseAttack) -> Pin<Box<dyn Future<Output = Result<(), GooseError>> + Send>> {
    Box::pin(async move { attack.execute().await.map(drop) })
}
