//! Leaks: what programs keep while the same thing happens again and again.
//!
//! | module | what it holds |
//! |---|---|
//! | `repetition` | the fault of that name, on a copy of the run |
//! | `trail` | which counts grow steadily |

mod repetition;
mod trail;
