//! The command `seedstorm`.
fn main() {}
