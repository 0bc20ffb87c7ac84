//! Request templates: text with placeholders such as `${int:1..100}`, escaped for the place where it goes. Load
//! scenarios and the workloads of `seedstorm.toml` share them.

mod letters;
mod random;
mod template;
mod zipf;

pub use random::Random;
pub use template::{Context, Place, Template, escape, is_word};
