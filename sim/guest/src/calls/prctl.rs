//! `prctl`. An option that is not known is refused as by a kernel that is too old for it.

use super::signals::check_signal;
use crate::abi::{Record, Result, fail, fail_if};
use crate::tasks::{Controls, Thread};
use libc::*;

calls! { |thread|
    prctl(option: Int, value: Pointer, third: Size, fourth: Size, fifth: Size) =>
        thread.prctl(option, value, [third, fourth, fifth]);
}

/// `CAP_LAST_CAP`.
const LAST_CAPABILITY: u64 = 40;

impl Thread {
    fn prctl(&self, option: i32, value: u64, rest: [u64; 3]) -> Result {
        let (process, memory) = (&self.process, self.memory());
        let mut controls = process.state().controls;
        let (switch, is_alone) = (|| fail_if(value > 1, EINVAL).map(|()| value == 1), rest == [0; 3]);
        match option {
            PR_SET_NAME => self.rename(&memory.string(value, 15)?),
            PR_GET_NAME => memory.put_record(value, Record::default().text(self.name().as_bytes(), 16))?,
            PR_SET_PDEATHSIG => {
                process.parent_death_signal.set(check_signal(value.try_into().unwrap_or(-1))?)
            }
            PR_GET_PDEATHSIG => memory.put(value, process.parent_death_signal.get())?,
            PR_SET_CHILD_SUBREAPER => process.is_subreaper.set(value != 0),
            PR_GET_CHILD_SUBREAPER => memory.put(value, i32::from(process.is_subreaper.get()))?,
            PR_GET_TID_ADDRESS => memory.put(value, self.clear_tid_at.get())?,
            PR_SET_DUMPABLE => controls.is_dumpable = switch()?,
            PR_GET_DUMPABLE => return Ok(controls.is_dumpable.into()),
            PR_SET_NO_NEW_PRIVS if value == 1 && is_alone => controls.gains_no_privileges = true,
            PR_GET_NO_NEW_PRIVS if value == 0 && is_alone => return Ok(controls.gains_no_privileges.into()),
            PR_SET_KEEPCAPS => controls.keeps_capabilities = switch()?,
            PR_GET_KEEPCAPS => return Ok(controls.keeps_capabilities.into()),
            PR_GET_SECUREBITS => return Ok(u64::from(controls.keeps_capabilities) << 4),
            PR_SET_THP_DISABLE if is_alone => controls.has_no_huge_pages = value != 0,
            PR_GET_THP_DISABLE if value == 0 && is_alone => return Ok(controls.has_no_huge_pages.into()),
            PR_SET_TIMERSLACK if value == 0 => controls.timer_slack_ns = Controls::default().timer_slack_ns,
            PR_SET_TIMERSLACK => controls.timer_slack_ns = value,
            PR_GET_TIMERSLACK => return Ok(controls.timer_slack_ns),
            PR_CAPBSET_READ if value <= LAST_CAPABILITY => return Ok(1),
            PR_CAPBSET_DROP | PR_SET_SECUREBITS | PR_SET_MM => return fail(EPERM),
            // The ambient set is empty, and stays so.
            PR_CAP_AMBIENT if rest[0] <= LAST_CAPABILITY => match value as i32 {
                PR_CAP_AMBIENT_IS_SET | PR_CAP_AMBIENT_LOWER | PR_CAP_AMBIENT_CLEAR_ALL => {}
                PR_CAP_AMBIENT_RAISE => return fail(EPERM),
                _ => return fail(EINVAL),
            },
            // No filter is installed, and nobody can trace.
            PR_GET_SECCOMP | PR_SET_PTRACER => {}
            _ => return fail(EINVAL),
        }
        process.state().controls = controls;
        Ok(0)
    }
}
