//! What the programs of a host print: its last lines, and the probes that look for one.

use super::error::RealError;
use super::leaders::Leaders;
use crate::common::quoted;
use crate::system::{Probe, Question, System};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeWriter, Read, Write};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

const LAST_LINES: usize = 12;
const LONGEST_LINE: u64 = 1 << 20;

/// One pipe serves every start of a program. Its reader ends when this and all programs are gone.
pub(super) struct Log {
    name: String,
    writer: PipeWriter,
    heard: Arc<Heard>,
}

#[derive(Default)]
struct Heard {
    last_lines: Mutex<VecDeque<String>>,
    is_announced: AtomicBool,
}

impl Log {
    /// That of a machine, or else that of the clients.
    pub(super) fn open(
        system: &Arc<System>,
        machine: Option<(usize, Arc<Mutex<Leaders>>)>,
        save: Option<&Path>,
    ) -> Result<Self, RealError> {
        let name = machine.as_ref().map_or("clients", |(index, _)| &system.machines[*index].name).to_owned();
        let create = |path| File::create(&path).map_err(|source| RealError::Save { path, source });
        let mut saved = save.map(|directory| create(directory.join(format!("{name}.log")))).transpose()?;
        let (heard, system) = (Arc::<Heard>::default(), system.clone());
        let shared = heard.clone();
        let take = move |line: &str| {
            let says = |probe: &Option<Probe>| match probe.as_ref().map(|probe| &probe.question) {
                Some(Question::Log(text)) => line.to_lowercase().contains(&text.to_lowercase()),
                _ => false,
            };
            if let Some((index, leaders)) = &machine {
                shared.is_announced.fetch_or(says(&system.machines[*index].ready), Ordering::AcqRel);
                if says(&system.machines[*index].leads) {
                    leaders.lock().elect(*index, Instant::now());
                }
            }
            let line = system.secrets.hide(line);
            // A full disk must not stop the program that prints.
            let _ = saved.as_mut().map(|file| file.write_all(format!("{line}\n").as_bytes()));
            let last = &mut *shared.last_lines.lock();
            last.push_back(line);
            last.drain(..last.len().saturating_sub(LAST_LINES));
        };
        let writer = listen(take).map_err(|source| RealError::Machine { name: name.clone(), source })?;
        Ok(Log { name, writer, heard })
    }

    pub(super) fn stream(&self) -> io::Result<Stdio> {
        self.writer.try_clone().map(Into::into)
    }

    /// Whether the program has said that it is ready, or has ended as a job does.
    pub(super) fn is_announced(&self) -> bool {
        self.heard.is_announced.load(Ordering::Acquire)
    }

    pub(super) fn set_announced(&self, is_announced: bool) {
        self.heard.is_announced.store(is_announced, Ordering::Release);
    }

    /// To follow a sentence.
    pub(super) fn last_lines(&self) -> String {
        match &*self.heard.last_lines.lock() {
            lines if lines.is_empty() => format!("\n{} printed nothing.", self.name),
            lines => format!("\nThe last lines of {}:{}", self.name, quoted(lines)),
        }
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
