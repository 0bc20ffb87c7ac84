//! Overload: a system that has carried a rate before a short fault must carry it again afterwards.
//!
//! | module | what it holds |
//! |---|---|
//! | `load` | the faults `open_load` and `surge` |
//! | `gauges` | calls, answers and queues, second by second |
//! | `confirmation` | the further runs that make a storm a violation, and the command for real processes |

mod confirmation;
mod gauges;
mod load;

pub(super) use confirmation::ANSWER_US;
