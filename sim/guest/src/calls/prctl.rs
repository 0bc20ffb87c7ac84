//! `prctl`. An option that is not known is refused as by a kernel that is too old for it.

use super::signals::check_signal;
use crate::abi::{Record, Result, fail, fail_if};
use crate::tasks::{Controls, Credentials, Thread, capability};
use libc::*;

calls! { |thread|
    prctl(option: Int, value: Pointer, third: Size, fourth: Size, fifth: Size) =>
        thread.prctl(option, value, [third, fourth, fifth]);
}

fn capability_bit(number: u64) -> Result<u64> {
    fail_if(number > capability::LAST, EINVAL).map(|()| 1 << number)
}

fn control_capabilities(own: &mut Credentials, option: i32, value: u64, third: u64) -> Result {
    match (option, value as i32) {
        (PR_SET_KEEPCAPS, _) if value <= 1 => own.keep_capabilities(value == 1)?,
        (PR_GET_KEEPCAPS, _) => return Ok(own.keeps_capabilities().into()),
        (PR_SET_SECUREBITS, _) => own.set_secure_bits(value)?,
        (PR_GET_SECUREBITS, _) => return Ok(own.secure_bits),
        (PR_CAPBSET_READ, _) => return Ok(u64::from(own.bounding & capability_bit(value)? != 0)),
        (PR_CAPBSET_DROP, _) => {
            fail_if(!own.can(capability::SETPCAP), EPERM)?;
            own.bounding &= !capability_bit(value)?;
        }
        (PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET) => {
            return Ok(u64::from(own.ambient & capability_bit(third)? != 0));
        }
        (PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE) => own.raise_ambient(capability_bit(third)?)?,
        (PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER) => own.ambient &= !capability_bit(third)?,
        (PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL) => own.ambient = 0,
        _ => return fail(EINVAL),
    }
    Ok(0)
}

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
            PR_SET_THP_DISABLE if is_alone => controls.has_no_huge_pages = value != 0,
            PR_GET_THP_DISABLE if value == 0 && is_alone => return Ok(controls.has_no_huge_pages.into()),
            PR_SET_TIMERSLACK if value == 0 => controls.timer_slack_ns = Controls::default().timer_slack_ns,
            PR_SET_TIMERSLACK => controls.timer_slack_ns = value,
            PR_GET_TIMERSLACK => return Ok(controls.timer_slack_ns),
            PR_SET_KEEPCAPS | PR_GET_KEEPCAPS | PR_SET_SECUREBITS | PR_GET_SECUREBITS | PR_CAPBSET_READ
            | PR_CAPBSET_DROP | PR_CAP_AMBIENT => {
                return control_capabilities(&mut process.state().credentials, option, value, rest[0]);
            }
            PR_SET_MM => return fail(EPERM),
            // No filter is installed, and nobody can trace.
            PR_GET_SECCOMP | PR_SET_PTRACER => {}
            _ => return fail(EINVAL),
        }
        process.state().controls = controls;
        Ok(0)
    }
}
