//! A thread that makes the same few system calls for ever, and gets nowhere.
//!
//! A simulated second of that costs the host many, so no timeout would ever come. Such a thread is slowed down. Whether
//! its loop does harm is left to those who wait for its program.

use super::by_number;
use super::table::Argument;
use crate::files::Socket;
use crate::tasks::{Answered, PATIENCE, Rut, Thread};
use kernel::net::Address;
use syscalls::Sysno;
use xxhash_rust::xxh3::Xxh3;

/// Different calls in one loop.
const MOST_CALLS: usize = 16;
/// After so many calls in vain, and after each doubling, it is tried to prove that the loop's state comes round.
const FIRST_PROOF: u64 = 30_000;
/// For one proof: how often memory is compared, and how much of it at most.
const COMPARISONS: u32 = 2;
const MOST_BYTES: u64 = 128 << 20;
const CHUNK_BYTES: usize = 64 << 10;
/// What a call takes at most.
const PAUSE_NS: u64 = 1_000_000;

impl Thread {
    /// After a call that began at `began_ns`. Gives the time for which the thread is to stand still.
    pub(super) fn note_call(
        &self,
        number: u64,
        mut arguments: [u64; 6],
        result: i64,
        began_ns: u64,
    ) -> Option<u64> {
        let (declared, now_ns) = (by_number(number)?, self.system.world.now_ns());
        arguments.iter_mut().skip(declared.arguments.len()).for_each(|unused| *unused = 0);
        let has_descriptor = matches!(declared.arguments.first(), Some(Argument::Fd));
        let call = Answered { number: declared.number, arguments, has_descriptor, result };
        let rut = &mut *self.rut.borrow_mut();
        let is_in_vain = call.is_in_vain().filter(|_| now_ns == began_ns);
        if is_in_vain.is_none() || !rut.calls.contains(&call) {
            if is_in_vain.is_none() || rut.calls.len() == MOST_CALLS {
                rut.calls.clear();
            }
            rut.calls.extend(is_in_vain.map(|_| call));
            rut.begin_anew();
            return None;
        }
        is_in_vain.filter(|it| *it)?;
        rut.count += 1;
        rut.first.get_or_insert((now_ns, call));
        rut.is_endless = rut.is_endless || self.has_come_round(rut);
        rut.owed_ns +=
            if rut.is_endless { PAUSE_NS } else { rut.count.saturating_sub(PATIENCE).min(PAUSE_NS) };
        (rut.owed_ns >= PAUSE_NS).then(|| std::mem::take(&mut rut.owed_ns))
    }

    /// With the same registers, memory and answers, only something from outside can end the loop.
    fn has_come_round(&self, rut: &mut Rut) -> bool {
        let registers = self.registers.borrow().general;
        if rut.count.is_multiple_of(FIRST_PROOF) && (rut.count / FIRST_PROOF).is_power_of_two() {
            rut.state = self.hash_of_memory().map(|hash| (registers, hash, COMPARISONS));
            return false;
        }
        let Some((_, hash, left)) = rut.state.as_mut().filter(|it| it.0 == registers && it.2 > 0) else {
            return false;
        };
        *left -= 1;
        self.hash_of_memory() == Some(*hash)
    }

    /// Of all that its process can write to. `None` if that is too much.
    fn hash_of_memory(&self) -> Option<u64> {
        let space = self.space();
        let regions = space.regions();
        let writable = || regions.iter().filter(|region| region.protection & libc::PROT_WRITE != 0);
        (writable().map(|region| region.range.end - region.range.start).sum::<u64>() <= MOST_BYTES)
            .then_some(())?;
        let (mut hash, mut buffer) = (Xxh3::new(), vec![0; CHUNK_BYTES]);
        for range in writable().map(|region| &region.range) {
            for start in range.clone().step_by(CHUNK_BYTES) {
                let chunk = &mut buffer[..CHUNK_BYTES.min((range.end - start) as usize)];
                self.memory().read_into(start, chunk).ok()?;
                hash.update(chunk);
            }
        }
        Some(hash.digest())
    }

    /// Before a call. One that sends to another machine is a sign of life.
    pub(super) fn count_if_it_sends(&self, number: u64, fd: i32) {
        use Sysno::{sendfile, sendmmsg, sendmsg, sendto, write, writev};
        if !matches!(
            Sysno::new(number as usize),
            Some(write | writev | sendto | sendmsg | sendmmsg | sendfile)
        ) {
            return;
        }
        let Ok(file) = self.process.file(fd) else { return };
        let Some(socket) = file.downcast::<Socket>().filter(|it| !it.is_unix()) else { return };
        let is_far = match socket.inner.peer_address() {
            Ok(Address::Ip(peer)) => {
                let peer = peer.ip().to_canonical();
                !peer.is_loopback() && peer != self.system.address
            }
            _ => !socket.is_stream(),
        };
        self.system.sends.update(|sends| sends + u64::from(is_far));
    }
}
