//! A fault at a call site, for a program that has been built again: its stacks are others then.

use crate::plan::Fault;

/// The same fault at that call from any stack. `None` unless it waits for one stack.
pub fn from_any_stack(fault: &Fault) -> Option<Fault> {
    let when = fault.when()?;
    let mut site = when.site()?;
    site.stack.take()?;
    Some(fault.clone().aimed(&when.at_site(&site)))
}
