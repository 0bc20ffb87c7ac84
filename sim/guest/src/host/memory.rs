//! Copies from and to the memory of a guest. A bad address is the guest's `EFAULT`.

use super::desk::{forget_excerpts, read_excerpt};
use super::process;
use crate::abi::{PAGE, Record, Result, Stop, fail, fail_if};
use bytemuck::Pod;
use std::io;

#[derive(Clone, Copy)]
pub(crate) struct Memory(pub(super) libc::pid_t);

fn vector(address: u64, len: usize) -> libc::iovec {
    libc::iovec { iov_base: address as *mut libc::c_void, iov_len: len }
}

fn outcome(copied: isize, wanted: usize) -> Result<()> {
    match usize::try_from(copied).map_err(|_| io::Error::last_os_error()) {
        Ok(copied) => fail_if(copied != wanted, libc::EFAULT),
        Err(error) if error.raw_os_error() == Some(libc::EFAULT) => fail(libc::EFAULT),
        Err(error) => Err(Stop::host("access a guest's memory (process_vm_readv)")(error)),
    }
}

impl Memory {
    /// Copies once more if the addresses lie in a lazy mapping.
    fn copy(self, address: u64, len: usize, copy: impl Fn() -> isize) -> Result<()> {
        let first = outcome(copy(), len);
        if matches!(first, Err(Stop::Errno(libc::EFAULT)))
            && let Some(process) = process::find(self.0)
            && process.open(address..address.saturating_add(len as u64))?
        {
            return process.flush().and_then(|()| outcome(copy(), len));
        }
        first
    }

    pub(crate) fn read_into(self, address: u64, bytes: &mut [u8]) -> Result<()> {
        if bytes.is_empty() || read_excerpt(self.0, address, bytes) {
            return Ok(());
        }
        let (own, guests) = (vector(bytes.as_mut_ptr() as u64, bytes.len()), vector(address, bytes.len()));
        // SAFETY: in this process the kernel writes only to `bytes`.
        let copy = || unsafe { libc::process_vm_readv(self.0, &raw const own, 1, &raw const guests, 1, 0) };
        self.copy(address, bytes.len(), copy)
    }

    pub(crate) fn write(self, address: u64, bytes: &[u8]) -> Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        forget_excerpts();
        let (own, guests) = (vector(bytes.as_ptr() as u64, bytes.len()), vector(address, bytes.len()));
        // SAFETY: in this process the kernel reads only `bytes`.
        let copy = || unsafe { libc::process_vm_writev(self.0, &raw const own, 1, &raw const guests, 1, 0) };
        self.copy(address, bytes.len(), copy)
    }

    /// The caller bounds `count`.
    pub(crate) fn read<T: Pod>(self, address: u64, count: u64) -> Result<Vec<T>> {
        let mut values = vec![T::zeroed(); count as usize];
        self.read_into(address, bytemuck::cast_slice_mut(&mut values)).map(|()| values)
    }

    pub(crate) fn get<T: Pod>(self, address: u64) -> Result<T> {
        let mut value = T::zeroed();
        self.read_into(address, bytemuck::bytes_of_mut(&mut value)).map(|()| value)
    }

    /// `None` for a null pointer.
    pub(crate) fn get_optional<T: Pod>(self, address: u64) -> Result<Option<T>> {
        (address != 0).then(|| self.get(address)).transpose()
    }

    pub(crate) fn put(self, address: u64, value: impl Pod) -> Result<()> {
        self.write(address, bytemuck::bytes_of(&value))
    }

    /// Does nothing for a null pointer.
    pub(crate) fn put_optional(self, address: u64, value: impl Pod) -> Result<()> {
        if address == 0 { Ok(()) } else { self.put(address, value) }
    }

    pub(crate) fn put_record(self, address: u64, record: Record) -> Result<()> {
        self.write(address, &record.0)
    }

    /// A C string, cut after `limit` bytes.
    pub(crate) fn string(self, address: u64, limit: usize) -> Result<Vec<u8>> {
        let mut text = Vec::new();
        while text.len() < limit {
            // Never across a page border: the next page may be missing.
            let next = address.wrapping_add(text.len() as u64);
            let chunk: Vec<u8> = self.read(next, (PAGE - next % PAGE).min(256 + text.len() as u64))?;
            let end = memchr::memchr(0, &chunk);
            text.extend_from_slice(&chunk[..end.unwrap_or(chunk.len())]);
            if end.is_some() {
                break;
            }
        }
        text.truncate(limit);
        Ok(text)
    }
}
