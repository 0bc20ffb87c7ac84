//! Leaks: what programs keep while the same thing happens again and again.
//!
//! | module | what it holds |
//! |---|---|
//! | `repetition` | the fault of that name, on a copy of the run |
//! | `repeater` | the requests and the outages |
//! | `pursuit`, `trail` | how far a count is followed, and whether it grows steadily |

mod pursuit;
mod repeater;
mod repetition;
mod trail;
