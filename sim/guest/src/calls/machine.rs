//! What a process learns of its machine, its limits and its use of them.

use super::io::MOST_BYTES;
use crate::abi::{OrErrno, Record, Result, SECOND_NS, Unit, fail, fail_if};
use crate::generated::RELEASE;
use crate::tasks::Thread;
use crate::time::ClockId;
use libc::*;

calls! { |thread|
    uname(names: Pointer) => thread.uname(names);
    sysinfo(info: Pointer) => thread.sysinfo(info);
    getrandom(buffer: Pointer, len: Size, flags: Flags) => {
        fail_if(flags.cast_unsigned() & !GRND_NONBLOCK > GRND_INSECURE, EINVAL)?;
        thread.fill_random(buffer, len)
    };
    getrlimit(resource: Int, old: Pointer) => thread.limit(0, resource, 0, old);
    setrlimit(resource: Int, new: Pointer) => thread.limit(0, resource, new, 0);
    prlimit64(pid: Int, resource: Int, new: Pointer, old: Pointer) => thread.limit(pid, resource, new, old);
    getrusage(who: Int, usage: Pointer) => thread.put_usage(usage, match who {
        RUSAGE_THREAD => thread.cpu_ns.get(),
        RUSAGE_CHILDREN => thread.process.children_cpu_ns.get(),
        RUSAGE_SELF => thread.process.cpu_ns.get(),
        _ => return fail(EINVAL),
    });
    times(usage: Pointer) => thread.times(usage);
    arch_prctl(option: Flags, value: Pointer) => thread.arch_prctl(option, value);
    personality(_persona: Flags) => Ok(ADDR_NO_RANDOMIZE);
    getcpu(cpu: Pointer, node: Pointer) =>
        [cpu, node].iter().try_for_each(|at| thread.memory().put_optional(*at, 0u32));
}

const TICK_NS: u64 = SECOND_NS / 100;

impl Thread {
    fn uname(&self, address: u64) -> Result<()> {
        let names = ["Linux", self.system.hostname(), RELEASE, "#1 SMP", "x86_64", "(none)"];
        self.memory().put_record(
            address,
            names.iter().fold(Record::default(), |all, name| all.text(name.as_bytes(), 65)),
        )
    }

    fn sysinfo(&self, address: u64) -> Result<()> {
        let (uptime_s, memory) =
            (self.system.clock.now_ns(ClockId::Monotonic) / SECOND_NS, self.system.hardware.memory_bytes);
        let tasks = self.system.threads.borrow().len() as u64;
        self.memory().put(address, [uptime_s, 0, 0, 0, memory, memory / 4 * 3, 0, 0, 0, 0, tasks, 0, 0, 1])
    }

    fn fill_random(&self, buffer: u64, len: u64) -> Result<usize> {
        let mut bytes = vec![0; len.min(MOST_BYTES) as usize];
        match self.process.recording.borrow_mut().as_mut().and_then(|it| it.rng.as_mut()) {
            Some(rng) => bytes.fill_with(|| rng.bits() as u8),
            None => self.system.world.fill_random(&mut bytes),
        }
        self.memory().write(buffer, &bytes).map(|()| bytes.len())
    }

    fn limit(&self, pid: i32, resource: i32, new: u64, old: u64) -> Result<()> {
        const MOST_DESCRIPTORS: u64 = 1 << 20;
        let process = self.named_process(pid)?;
        let before = *process.state().limits.get(resource as usize).or_errno(EINVAL)?;
        if let Some([soft, hard]) = self.memory().get_optional::<[u64; 2]>(new)? {
            fail_if(soft > hard, EINVAL)?;
            fail_if(hard > before[1] && !self.is_root(), EPERM)?;
            fail_if(resource as u32 == RLIMIT_NOFILE && hard > MOST_DESCRIPTORS, EPERM)?;
            process.state().limits[resource as usize] = [soft, hard];
        }
        self.memory().put_optional(old, before)
    }

    /// A `rusage`, unless the address is null.
    pub(super) fn put_usage(&self, address: u64, cpu_ns: u64) -> Result<()> {
        let mut usage = [[0; 2]; 9];
        usage[0] = Unit::Micros.encode(cpu_ns);
        self.memory().put_optional(address, usage)
    }

    fn times(&self, address: u64) -> Result {
        let used_ns = [self.process.cpu_ns.get(), 0, self.process.children_cpu_ns.get(), 0];
        self.memory().put_optional(address, used_ns.map(|ns| ns / TICK_NS))?;
        Ok(self.system.clock.now_ns(ClockId::Monotonic) / TICK_NS)
    }

    fn arch_prctl(&self, option: i32, value: u64) -> Result<()> {
        const SET_GS: i32 = 0x1001;
        const SET_FS: i32 = 0x1002;
        const GET_FS: i32 = 0x1003;
        const GET_GS: i32 = 0x1004;
        let mut registers = self.registers.borrow_mut();
        match option {
            SET_FS | SET_GS if value >> 47 != 0 => return fail(EPERM),
            SET_FS => registers.fs_base = value,
            SET_GS => registers.gs_base = value,
            GET_FS => self.memory().put(value, registers.fs_base)?,
            GET_GS => self.memory().put(value, registers.gs_base)?,
            _ => return fail(EINVAL),
        }
        Ok(())
    }
}
