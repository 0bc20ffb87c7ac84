//! Stands in for the modules that need x86-64 Linux with glibc: nothing is intercepted, and no thread is interrupted.

pub(crate) mod counter {
    /// No guests run on this platform.
    pub fn trap_counter() {}

    /// No guests run on this platform.
    pub fn release_counter() {}
}

pub(crate) mod detour {
    pub(crate) fn substitute(_: crate::host::Substitutes) {}
}

pub(crate) mod dispatch {
    use crate::host::Answerer;

    pub(crate) struct Dispatch;

    impl Dispatch {
        pub(crate) fn enable(_: Answerer) -> std::io::Result<Self> {
            Err(std::io::ErrorKind::Unsupported.into())
        }
    }

    pub(crate) fn renew() -> std::io::Result<()> {
        Ok(())
    }

    pub(crate) fn intercept(_: bool) -> bool {
        false
    }

    pub(crate) fn end_thread() -> ! {
        loop {
            std::thread::park();
        }
    }
}

pub(crate) mod interrupt {
    use crate::host::stack::Stack;

    #[derive(Clone, Copy)]
    pub(crate) struct Thread;

    impl Thread {
        pub(crate) fn current() -> Self {
            Thread
        }

        pub(crate) fn cpu_time(self) -> Option<std::time::Duration> {
            None
        }

        pub(crate) fn sample(self, _: impl FnOnce(&Stack) -> Option<fn() -> bool>) -> bool {
            false
        }
    }

    pub(crate) fn process_cpu_time() -> Option<std::time::Duration> {
        None
    }
}

pub(crate) mod unwind {
    pub(crate) fn contain(code: &mut dyn FnMut()) -> std::thread::Result<()> {
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(code))
    }

    pub(crate) fn may_skip_frames() {}
}
