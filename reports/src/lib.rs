//! [`seedstorm_reports`] under the name that programs outside this workspace depend on by path or by git.

pub use seedstorm_reports::*;
