//! `execve`, for programs and for scripts that begin with `#!`.

use crate::abi::{OrErrno, Result, Stop, fail, fail_if};
use crate::exit::Exit;
use crate::fs::path_of;
use crate::host::Blob;
use crate::memory::{self, Backing, Elf, Executable, STACK_BYTES, Space, Start};
use crate::tasks::{Action, Controls, Program, Thread};
use libc::*;
use std::rc::Rc;

calls! { |thread|
    execve(path: Text, arguments: Texts, environment: Pointer) =>
        thread.execve(thread.path(path)?, arguments, environment);
    execveat(directory: Fd, path: Text, arguments: Texts, environment: Pointer) => {
        let path = path_of(format!("/dev/fd/{directory}").as_bytes()).join(path_of(&thread.path(path)?));
        thread.execve(path.components().as_path().as_os_str().as_encoded_bytes().to_vec(), arguments, environment)
    };
}

/// Linux's limits: for all arguments and the environment, for the `#!` line, and for scripts that name scripts.
const MOST_ARGUMENT_BYTES: usize = STACK_BYTES as usize / 4;
const SCRIPT_LINE_BYTES: u64 = 256;
const MOST_SCRIPTS: usize = 5;

fn stack_bytes(text: &[u8]) -> usize {
    text.len() + 1 + size_of::<u64>()
}

/// The interpreter that a script names, and its argument if there is one.
fn script_line(head: &[u8]) -> Option<Vec<Vec<u8>>> {
    let line = head.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?.trim_ascii();
    let words = line.splitn(2, u8::is_ascii_whitespace).map(|word| word.trim_ascii().to_vec());
    (!line.is_empty()).then(|| words.collect())
}

impl Thread {
    /// An array of C strings that ends with a null pointer.
    pub(super) fn strings(&self, array: u64) -> Result<Vec<Vec<u8>>> {
        let (memory, mut texts, mut bytes) = (self.memory(), Vec::new(), 0);
        while let Some(text @ 1..) = memory.get_optional::<u64>(array.wrapping_add(8 * texts.len() as u64))? {
            let text = memory.string(text, MOST_ARGUMENT_BYTES)?;
            bytes += stack_bytes(&text);
            fail_if(bytes > MOST_ARGUMENT_BYTES, E2BIG)?;
            texts.push(text);
        }
        Ok(texts)
    }

    fn execve(&self, path: Vec<u8>, arguments: u64, environment: u64) -> Result {
        self.execute(path, self.strings(arguments)?, self.strings(environment)?).and(Err(Stop::NoReturn))
    }

    fn open_executable(&self, path: &[u8]) -> Result<(Blob, Rc<Backing>)> {
        let found = self.find(AT_FDCWD, path, true)?;
        let mode = self.status_of(&found)?.mode;
        fail_if(mode & S_IFMT != S_IFREG || mode & 0o111 == 0 || !found.mount.is_executable, EACCES)?;
        found.permit(&self.tree().caller, X_OK)?;
        let backing = self.open_found(&found, O_RDONLY, 0)?.file.backing()?;
        Ok((backing.blob.clone().or_errno(ENOEXEC)?, Rc::new(backing)))
    }

    /// The program behind `path` and any scripts, whose interpreters are put before the arguments.
    fn find_program(&self, mut path: Vec<u8>, arguments: &mut Vec<Vec<u8>>) -> Result<Executable> {
        for _ in 0..=MOST_SCRIPTS {
            let (blob, file) = self.open_executable(&path)?;
            let Some(line) = script_line(&blob.read(0, SCRIPT_LINE_BYTES)?) else {
                return Ok(Executable { elf: Elf::read(&blob)?, file });
            };
            let script = std::mem::replace(&mut path, line[0].clone());
            arguments.splice(..arguments.len().min(1), line.into_iter().chain([script]));
        }
        fail(ELOOP)
    }

    /// Replaces the program of this thread's process.
    pub(crate) fn execute(
        &self,
        path: Vec<u8>,
        mut arguments: Vec<Vec<u8>>,
        environment: Vec<Vec<u8>>,
    ) -> Result<()> {
        let program = self.find_program(path.clone(), &mut arguments)?;
        let bytes: usize = arguments.iter().chain(&environment).map(|text| stack_bytes(text)).sum();
        fail_if(bytes > MOST_ARGUMENT_BYTES, E2BIG)?;
        let interpreter = program
            .elf
            .interpreter
            .clone()
            .map(|path| self.find_program(path, &mut Vec::new()))
            .transpose()?;
        let (owner, random) = (self.process.owner(), self.system.random());
        let start = Start { program, interpreter, path, arguments, environment, owner, random };

        self.become_only_thread();
        // After `vfork`, the old one is the parent's.
        if Rc::strong_count(&self.space.borrow()) > 1 {
            self.space
                .replace(Rc::new(Space::new(self.system.next_id(), self.system.hardware.patches_code)?));
        }
        let loaded = memory::load(&self.space(), &start);
        if let Err(Stop::Errno(_)) = loaded {
            // As on Linux: there is no program left to return to.
            self.process.exit(Exit::Killed(SIGSEGV));
        }
        let (registers, auxiliary) = loaded?;
        self.registers.replace(registers);
        self.rename(start.path.rsplit(|byte| *byte == b'/').next().unwrap_or_default());
        let Start { program, arguments, environment, .. } = start;
        self.process.state().program =
            Rc::new(Program { path: program.file.name.clone(), arguments, environment, auxiliary });
        self.forget_old_program();
        self.system.world.record(self.system.machine.number(), "exec", self.process.pid as u64, 0);
        Ok(())
    }

    fn forget_old_program(&self) {
        for action in
            self.process.state().actions.iter_mut().filter(|action| action.handler != SIG_IGN as u64)
        {
            *action = Action::default();
        }
        self.signals.stack.take();
        self.signals.interrupted.take();
        self.process.timers.borrow_mut().retain(|id, _| *id < 0);
        self.process.close_where(|_, closes_on_exec| closes_on_exec);
        self.process.overruns.take();
        self.process.has_executed.set(true);
        self.process.exit_signal.set(SIGCHLD);
        let controls = self.process.state().controls;
        self.process.state().controls = Controls { is_dumpable: true, ..controls };
        self.process.state().credentials.start_program(!controls.gains_no_privileges);
        self.process.release_parent();
        self.expect_a_start();
    }
}
