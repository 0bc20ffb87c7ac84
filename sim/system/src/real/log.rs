//! What the programs of a host print, for the driver and for `--save`.

use super::error::RealError;
use super::history::History;
use crate::driver::Notes;
use crate::system::System;
use parking_lot::Mutex;
use seedstorm_story::dumps::Omens;
use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeWriter, Read, Write};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

const LONGEST_LINE: u64 = 1 << 20;

/// One pipe serves every start of a program. Its reader ends when this and all programs are gone.
pub(super) struct Log {
    writer: PipeWriter,
    /// How often its machine was stopped. What a program has said counts only until then.
    deaths: Arc<AtomicU32>,
    /// Of its program's latest start.
    pub(super) omens: Arc<Mutex<Omens>>,
}

impl Log {
    pub(super) fn open(
        name: &str,
        (system, notes, history): (Arc<System>, Arc<Mutex<Notes>>, Arc<History>),
        save: Option<&Path>,
    ) -> Result<Self, RealError> {
        let create = |path| File::create(&path).map_err(|source| RealError::Save { path, source });
        let mut saved = save.map(|directory| create(directory.join(format!("{name}.log")))).transpose()?;
        let deaths = Arc::<AtomicU32>::default();
        let (machine, shared) = (name.to_owned(), deaths.clone());
        let omens = Arc::<Mutex<Omens>>::default();
        let heard = omens.clone();
        let take = move |line: &str| {
            heard.lock().hear(line, history.now_ns());
            let line = notes.lock().outputs.secrets(&system).hide(line);
            // A full disk must not stop the program that prints.
            let _ = saved.as_mut().map(|file| file.write_all(format!("{line}\n").as_bytes()));
            notes.lock().hear(&system, &machine, &line, shared.load(Ordering::Acquire), history.now_ns());
        };
        let writer = listen(take).map_err(|source| RealError::Machine { name: name.to_owned(), source })?;
        Ok(Log { writer, deaths, omens })
    }

    pub(super) fn stream(&self) -> io::Result<Stdio> {
        self.writer.try_clone().map(Into::into)
    }

    pub(super) fn deaths(&self) -> u32 {
        self.deaths.load(Ordering::Acquire)
    }

    pub(super) fn count_death(&self) {
        self.deaths.fetch_add(1, Ordering::AcqRel);
    }
}

fn listen(mut take: impl FnMut(&str) + Send + 'static) -> io::Result<PipeWriter> {
    let (reader, writer) = io::pipe()?;
    let (mut reader, mut line) = (BufReader::new(reader), Vec::new());
    std::thread::Builder::new().name("log".into()).spawn(move || {
        while reader.by_ref().take(LONGEST_LINE).read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
            take(String::from_utf8_lossy(&line).trim_end());
            line.clear();
        }
    })?;
    Ok(writer)
}
