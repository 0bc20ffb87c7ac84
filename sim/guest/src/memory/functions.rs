//! The functions of a program or a library, which may be stripped.
//!
//! Their extents come from the tables that unwinders need, `.eh_frame` and Go's own. A symbol only lends its name: it
//! may also cover data, or code that a runtime copies elsewhere.

use super::elf::{Elf, Section};
use super::go;
use crate::abi::{Result, field};
use crate::host::{Blob, Identity};
use gimli::{BaseAddresses, CieOrFde, EhFrame, LittleEndian, UnwindSection};
use object::LittleEndian as LE;
use object::elf::Sym64;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

pub(crate) struct Function {
    /// As it was linked.
    pub(crate) address: u64,
    /// Of the file.
    pub(crate) bytes: Range<u64>,
    pub(crate) is_go: bool,
    /// Where it begins in [`Functions::names`].
    name: Option<usize>,
}

#[derive(Default)]
pub(crate) struct Functions {
    /// In the order of their addresses. None overlap.
    pub(crate) all: Vec<Function>,
    /// The path of a Go program's main module.
    pub(crate) go_module: Option<String>,
    /// The address and the name of each symbol, of data too, in the order of their addresses.
    symbols: Vec<(u64, usize)>,
    /// C strings.
    names: Vec<u8>,
    rust_crate: OnceLock<Option<String>>,
}

impl Functions {
    /// None for what is no ELF file. Each file is read once in a process.
    pub(crate) fn of(blob: &Blob) -> Result<Arc<Self>> {
        static KNOWN: Mutex<BTreeMap<Identity, Arc<Functions>>> = Mutex::new(BTreeMap::new());
        if let Some(known) = blob.identity.and_then(|identity| KNOWN.lock().get(&identity).cloned()) {
            return Ok(known);
        }
        let functions = Arc::new(match Elf::read(blob) {
            Err(stop) if stop.is(libc::ENOEXEC) => Functions::default(),
            elf => Functions::read(blob, &elf?)?,
        });
        KNOWN.lock().extend(blob.identity.map(|identity| (identity, functions.clone())));
        Ok(functions)
    }

    fn read(blob: &Blob, elf: &Elf) -> Result<Self> {
        let (sections, mut functions) = (elf.sections(blob)?, Functions::default());
        // Go puts `.data.rel.ro` before the name of its table in a position-independent program.
        let find = |name: &str| sections.iter().find(|section| section.name.ends_with(name.as_bytes()));
        let read = |name| find(name).map_or(Ok(Vec::new()), |it: &Section| blob.read(it.offset, it.len));
        let address = |name| find(name).map_or(0, |section| section.address);
        functions.add_symbols(&read(".symtab")?, read(".strtab")?);
        functions.add_symbols(&read(".dynsym")?, read(".dynstr")?);
        functions.symbols.sort_unstable();

        let (table, first_name) = (read(".gopclntab")?, functions.names.len());
        let text = go::text_start(&table, &read(".go.module")?);
        let of_go = text.and_then(|text| go::functions(&table, text)).unwrap_or_default();
        let mut found = Vec::from_iter(of_go.into_iter().map(|(range, name)| {
            let name = Some(first_name + name);
            (range, name, true)
        }));
        functions.names.extend(table.get(..go::end_of_names(&table)).unwrap_or_default());
        functions.go_module = go::main_module(&read(".go.buildinfo")?);
        for range in unwound(&read(".eh_frame")?, address(".eh_frame")) {
            let symbol = functions.symbols.binary_search_by_key(&range.start, |(address, _)| *address);
            found.push((range, symbol.ok().map(|index| functions.symbols[index].1), false));
        }

        found.sort_by_key(|(range, ..)| range.start);
        let mut end = 0;
        for (range, name, is_go) in found {
            if let Some(bytes) = elf.bytes_of(&range).filter(|_| range.start >= end) {
                functions.all.push(Function { address: range.start, bytes, is_go, name });
                end = range.end;
            }
        }
        Ok(functions)
    }

    fn add_symbols(&mut self, table: &[u8], names: Vec<u8>) {
        let first = self.names.len();
        for row in table.as_chunks::<{ size_of::<Sym64<LE>>() }>().0 {
            let name = field::<u32>(row, std::mem::offset_of!(Sym64<LE>, st_name)).unwrap_or(0) as usize;
            let [address, len] = field(row, std::mem::offset_of!(Sym64<LE>, st_value)).unwrap_or([0u64; 2]);
            if len > 0 && (1..names.len()).contains(&name) {
                self.symbols.push((address, first + name));
            }
        }
        self.names.extend(names);
        self.names.push(0);
    }

    fn text(&self, start: usize) -> &str {
        let name = self.names.get(start..).and_then(|rest| std::ffi::CStr::from_bytes_until_nul(rest).ok());
        name.and_then(|name| name.to_str().ok()).unwrap_or_default()
    }

    /// As the linker knows it; empty if it has none.
    pub(crate) fn symbol(&self, function: &Function) -> &str {
        function.name.map_or("", |start| self.text(start))
    }

    /// Whether the name that begins at `start` is this one. Far cheaper than to look for its end.
    fn is_named(&self, start: usize, symbol: &str) -> bool {
        let rest = self.names.get(start..).and_then(|rest| rest.strip_prefix(symbol.as_bytes()));
        rest.is_some_and(|rest| rest.first() == Some(&0))
    }

    pub(crate) fn named(&self, symbol: &str) -> Option<&Function> {
        self.all.iter().find(|it| it.name.is_some_and(|start| self.is_named(start, symbol)))
    }

    /// The crate that has the `main` of a Rust program.
    pub(crate) fn rust_crate(&self) -> Option<&str> {
        let of_main = |it: &Function| {
            let symbol = Some(self.symbol(it)).filter(|symbol| symbol.contains("4main"))?;
            let name = format!("{:#}", rustc_demangle::try_demangle(symbol).ok()?);
            name.strip_suffix("::main").filter(|path| !path.contains(':')).map(str::to_owned)
        };
        self.rust_crate.get_or_init(|| self.all.iter().filter(|it| !it.is_go).find_map(of_main)).as_deref()
    }

    /// For people. `file` is the name of its file.
    pub(crate) fn name(&self, function: &Function, file: &str) -> String {
        let name = match self.symbol(function) {
            "" => format!("{file}+{:#x}", function.address),
            symbol => format!("{:#}", rustc_demangle::demangle(symbol)),
        };
        name.replace(char::is_control, " ")
    }

    /// Where a symbol was linked to lie.
    pub(crate) fn address_of(&self, symbol: &str) -> Option<u64> {
        self.symbols.iter().find(|(_, name)| self.is_named(*name, symbol)).map(|(address, _)| *address)
    }
}

/// The addresses that the entries of an `.eh_frame` cover, as far as it can be read.
fn unwound(section: &[u8], address: u64) -> Vec<Range<u64>> {
    let (table, bases) =
        (EhFrame::new(section, LittleEndian), BaseAddresses::default().set_eh_frame(address));
    let (mut entries, mut ranges) = (table.entries(&bases), Vec::new());
    while let Ok(Some(entry)) = entries.next() {
        let CieOrFde::Fde(entry) = entry else { continue };
        // Unwinders know the code that ends a signal handler by its bytes.
        let entry = entry.parse(EhFrame::cie_from_offset).ok().filter(|it| !it.is_signal_trampoline());
        ranges.extend(entry.map(|entry| entry.initial_address()..entry.end_address()));
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    #[test]
    fn the_functions_of_a_damaged_file_stay_within_it_and_apart() {
        let (whole, mut rng) = (std::fs::read("/bin/sh").unwrap(), Rng::new(1, Purpose::Node));
        assert!(Functions::of(&Blob::of(&whole).unwrap()).unwrap().all.len() > 50);
        for _ in 0..100 {
            let mut bytes = whole.clone();
            // The headers of the sections are at the end.
            for span in [bytes.len(), 2048].repeat(20) {
                bytes[whole.len() - 1 - rng.below(span as u64) as usize] = rng.bits() as u8;
            }
            let functions = Functions::of(&Blob::of(&bytes).unwrap()).unwrap();
            let is_sound =
                |it: &Function| it.bytes.end <= bytes.len() as u64 && !functions.name(it, "sh").is_empty();
            assert!(functions.all.iter().all(is_sound));
            assert!(functions.all.is_sorted_by(|one, next| one.bytes.end <= next.bytes.start));
        }
    }
}
