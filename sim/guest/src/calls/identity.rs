//! Users, groups and capabilities.

use crate::abi::{Result, fail, fail_if};
use crate::tasks::{Credentials, Thread, capability};
use libc::{AT_FDCWD, EINVAL, EPERM};

calls! { |thread|
    getuid() => Ok(thread.credentials().uids[0]);
    geteuid() => Ok(thread.credentials().uids[1]);
    getgid() => Ok(thread.credentials().gids[0]);
    getegid() => Ok(thread.credentials().gids[1]);
    setfsuid(_uid: Int) => Ok(thread.credentials().uids[1]);
    setfsgid(_gid: Int) => Ok(thread.credentials().gids[1]);
    getresuid(real: Pointer, effective: Pointer, saved: Pointer) => thread.put_ids(USERS, [real, effective, saved]);
    getresgid(real: Pointer, effective: Pointer, saved: Pointer) => thread.put_ids(GROUPS, [real, effective, saved]);
    setuid(id: Int) => thread.set_id(USERS, id);
    setgid(id: Int) => thread.set_id(GROUPS, id);
    setreuid(real: Int, effective: Int) => thread.set_ids(USERS, with_saved(real, effective));
    setregid(real: Int, effective: Int) => thread.set_ids(GROUPS, with_saved(real, effective));
    setresuid(real: Int, effective: Int, saved: Int) => thread.set_ids(USERS, [real, effective, saved]);
    setresgid(real: Int, effective: Int, saved: Int) => thread.set_ids(GROUPS, [real, effective, saved]);
    getgroups(room: Int, list: Pointer) => thread.get_groups(room, list);
    setgroups(count: Int, list: Pointer) => thread.set_groups(count, list);
    capget(header: Pointer, sets: Pointer) => thread.get_capabilities(header, sets);
    capset(header: Pointer, sets: Pointer) => thread.set_capabilities(header, sets);
    chroot(path: Text) => thread.change_root(path);
    umask(mask: Mode) => Ok(std::mem::replace(&mut thread.process.state().umask, mask & 0o777));
}

/// The users or the groups of a process.
#[derive(Clone, Copy)]
struct Ids {
    get: fn(&Credentials) -> [u32; 3],
    set: fn(&mut Credentials, [u32; 3]),
    /// What it takes to choose any.
    capability: u64,
}

const USERS: Ids = Ids { get: |it| it.uids, set: Credentials::change_user, capability: capability::SETUID };
const GROUPS: Ids = Ids { get: |it| it.gids, set: |it, gids| it.gids = gids, capability: capability::SETGID };
const UNCHANGED: i32 = -1;

fn with_saved(real: i32, effective: i32) -> [i32; 3] {
    [real, effective, if real == UNCHANGED { UNCHANGED } else { effective }]
}

impl Thread {
    fn credentials(&self) -> Credentials {
        self.process.state().credentials.clone()
    }

    pub(super) fn is_root(&self) -> bool {
        self.process.owner()[0] == 0
    }

    fn can(&self, capability: u64) -> bool {
        self.process.state().credentials.can(capability)
    }

    fn put_ids(&self, which: Ids, places: [u64; 3]) -> Result<()> {
        places
            .into_iter()
            .zip((which.get)(&self.credentials()))
            .try_for_each(|(place, id)| self.memory().put(place, id))
    }

    fn set_id(&self, which: Ids, id: i32) -> Result<()> {
        fail_if(id == UNCHANGED, EINVAL)?;
        self.set_ids(which, if self.can(which.capability) { [id; 3] } else { [UNCHANGED, id, UNCHANGED] })
    }

    fn set_ids(&self, which: Ids, wanted: [i32; 3]) -> Result<()> {
        let old = (which.get)(&self.credentials());
        let new =
            [0, 1, 2].map(|index| if wanted[index] == UNCHANGED { old[index] } else { wanted[index] as u32 });
        fail_if(!self.can(which.capability) && !new.iter().all(|id| old.contains(id)), EPERM)?;
        (which.set)(&mut self.process.state().credentials, new);
        Ok(())
    }

    fn get_groups(&self, room: i32, list: u64) -> Result<usize> {
        let groups = self.credentials().groups;
        if room != 0 {
            fail_if(room < groups.len() as i32, EINVAL)?;
            self.memory().write(list, bytemuck::cast_slice(&groups))?;
        }
        Ok(groups.len())
    }

    fn set_groups(&self, count: i32, list: u64) -> Result<()> {
        fail_if(!self.can(capability::SETGID), EPERM)?;
        fail_if(!(0..=65_536).contains(&count), EINVAL)?;
        self.process.state().credentials.groups = self.memory().read(list, count as u64)?;
        Ok(())
    }

    /// How many words of each set go with a header.
    fn capability_words(&self, header: u64) -> Result {
        const VERSION_1: u32 = 0x1998_0330;
        const VERSION_2: u32 = 0x2007_1026;
        const VERSION_3: u32 = 0x2008_0522;
        match self.memory().get(header)? {
            VERSION_1 => Ok(1),
            VERSION_2 | VERSION_3 => Ok(2),
            _ => self.memory().put(header, VERSION_3).and(fail(EINVAL)),
        }
    }

    fn get_capabilities(&self, header: u64, sets: u64) -> Result<()> {
        let words = self.capability_words(header);
        if sets == 0 {
            return words.map(drop).or_else(|stop| if stop.is(EINVAL) { Ok(()) } else { Err(stop) });
        }
        let (words, pid) = (words?, self.memory().get::<i32>(header + 4)?);
        fail_if(pid < 0, EINVAL)?;
        let process = self.named_process(pid)?;
        let Credentials { effective, permitted, inheritable, .. } = process.state().credentials;
        let halves =
            [0, 32].map(|shift| [effective, permitted, inheritable].map(|set| (set >> shift) as u32));
        self.memory().write(sets, bytemuck::cast_slice(&halves[..words as usize]))
    }

    fn set_capabilities(&self, header: u64, sets: u64) -> Result<()> {
        let (words, pid) = (self.capability_words(header)?, self.memory().get::<i32>(header + 4)?);
        fail_if(pid != 0 && pid != self.tid(), EPERM)?;
        let halves = self.memory().read::<u32>(sets, 3 * words)?;
        let half = |index: usize| u64::from(halves.get(index).copied().unwrap_or(0));
        let sets = [0, 1, 2].map(|index| half(index) | (half(index + 3) << 32));
        self.process.state().credentials.set_capabilities(sets)
    }

    /// A machine has one root. Entry scripts change their user with `chroot --userspec=USER /`.
    fn change_root(&self, path: u64) -> Result<()> {
        fail_if(!self.can(capability::SYS_CHROOT), EPERM)?;
        let root = self.find(AT_FDCWD, &self.path(path)?, true)?.directory()?;
        fail_if(root.path.parent().is_some(), EPERM)
    }
}
