//! Who a process is: its users, groups and capabilities, by the rules of `capabilities(7)`.
//!
//! Capabilities decide only who may change these. For all else, root may do everything. Files have no capabilities.

use crate::abi::{Result, fail_if};
use libc::EPERM;

/// `CAP_*`, as bits of a set.
pub(crate) mod capability {
    pub(crate) const SETGID: u64 = 1 << 6;
    pub(crate) const SETUID: u64 = 1 << 7;
    pub(crate) const SETPCAP: u64 = 1 << 8;
    pub(crate) const SYS_CHROOT: u64 = 1 << 18;
    pub(crate) const LAST: u64 = 40;
    pub(crate) const ALL: u64 = (2 << LAST) - 1;
}

// `SECBIT_*`. The bit above each one locks it.
const NO_ROOT: u64 = 1;
const NO_SETUID_FIXUP: u64 = 1 << 2;
const KEEPS_CAPABILITIES: u64 = 1 << 4;
const NO_AMBIENT_RAISE: u64 = 1 << 6;
const LOCKS: u64 = 0xaa;

#[derive(Clone, Hash)]
pub(crate) struct Credentials {
    /// Real, effective and saved.
    pub(crate) uids: [u32; 3],
    pub(crate) gids: [u32; 3],
    pub(crate) groups: Vec<u32>,
    pub(crate) effective: u64,
    pub(crate) permitted: u64,
    pub(crate) inheritable: u64,
    pub(crate) bounding: u64,
    pub(crate) ambient: u64,
    pub(crate) secure_bits: u64,
}

impl Credentials {
    pub(crate) fn new([uid, gid]: [u32; 2]) -> Self {
        let held = if uid == 0 { capability::ALL } else { 0 };
        Credentials {
            uids: [uid; 3],
            gids: [gid; 3],
            groups: Vec::new(),
            effective: held,
            permitted: held,
            inheritable: 0,
            bounding: capability::ALL,
            ambient: 0,
            secure_bits: 0,
        }
    }

    pub(crate) fn can(&self, capability: u64) -> bool {
        self.effective & capability != 0
    }

    pub(crate) fn keeps_capabilities(&self) -> bool {
        self.secure_bits & KEEPS_CAPABILITIES != 0
    }

    /// Capabilities go with root, unless the process has asked to keep them: `setpriv` changes its groups afterwards.
    pub(crate) fn change_user(&mut self, uids: [u32; 3]) {
        let old = std::mem::replace(&mut self.uids, uids);
        if self.secure_bits & NO_SETUID_FIXUP != 0 {
            return;
        }
        if old.contains(&0) && !uids.contains(&0) {
            self.ambient = 0;
            if !self.keeps_capabilities() {
                (self.permitted, self.effective) = (0, 0);
            }
        }
        match (old[1], uids[1]) {
            (0, 1..) => self.effective = 0,
            (1.., 0) => self.effective = self.permitted,
            _ => {}
        }
    }

    /// At `execve`, root gets all that the bounding set has left, and everybody else keeps only the ambient ones.
    pub(crate) fn start_program(&mut self, may_gain: bool) {
        let is_root = self.uids[..2].contains(&0) && self.secure_bits & NO_ROOT == 0;
        let of_root = if is_root { self.bounding | self.inheritable } else { 0 };
        self.permitted = self.ambient | if may_gain { of_root } else { of_root & self.permitted };
        self.effective = if is_root && self.uids[1] == 0 { self.permitted } else { self.ambient };
        self.secure_bits &= !KEEPS_CAPABILITIES;
    }

    /// `capset(2)`.
    pub(crate) fn set_capabilities(&mut self, sets: [u64; 3]) -> Result<()> {
        let [effective, permitted, inheritable] = sets.map(|set| set & capability::ALL);
        let may_add =
            if self.can(capability::SETPCAP) { self.bounding } else { self.bounding & self.permitted };
        fail_if(inheritable & !(self.inheritable | may_add) != 0, EPERM)?;
        fail_if(permitted & !self.permitted != 0 || effective & !permitted != 0, EPERM)?;
        (self.effective, self.permitted, self.inheritable) = (effective, permitted, inheritable);
        self.ambient &= permitted & inheritable;
        Ok(())
    }

    pub(crate) fn raise_ambient(&mut self, capability: u64) -> Result<()> {
        let is_held = self.permitted & self.inheritable & capability != 0;
        fail_if(!is_held || self.secure_bits & NO_AMBIENT_RAISE != 0, EPERM)?;
        self.ambient |= capability;
        Ok(())
    }

    pub(crate) fn keep_capabilities(&mut self, keeps: bool) -> Result<()> {
        fail_if(self.secure_bits & (KEEPS_CAPABILITIES << 1) != 0, EPERM)?;
        self.secure_bits &= !KEEPS_CAPABILITIES;
        self.secure_bits |= if keeps { KEEPS_CAPABILITIES } else { 0 };
        Ok(())
    }

    pub(crate) fn set_secure_bits(&mut self, bits: u64) -> Result<()> {
        let locks = self.secure_bits & LOCKS;
        let changes_locked = (bits ^ self.secure_bits) & (locks | (locks >> 1)) != 0;
        fail_if(!self.can(capability::SETPCAP) || changes_locked || bits > 0xff, EPERM)?;
        self.secure_bits = bits;
        Ok(())
    }
}
