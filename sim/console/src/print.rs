//! Printing that survives a closed pipe: `… | head -1` causes no panic and changes no exit code.
//!
//! The macros have the names of those in `std`, which clippy refuses in crates with a command line.

use std::fmt;
use std::io::{self, ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};

static IS_RESERVED: AtomicBool = AtomicBool::new(false);

/// Keeps standard output for [`print_result`]. From now on, the macros print to standard error.
#[doc(hidden)]
pub fn reserve_output() {
    IS_RESERVED.store(true, Ordering::Relaxed);
}

/// What the macros for standard output call.
#[doc(hidden)]
pub fn print_text(text: fmt::Arguments<'_>) {
    let _ = match IS_RESERVED.load(Ordering::Relaxed) {
        true => io::stderr().lock().write_fmt(text),
        false => io::stdout().lock().write_fmt(text),
    };
}

/// Prints the whole result of a command.
///
/// # Errors
/// If it is lost, as on a full disk. A closed pipe is no error.
#[doc(hidden)]
pub fn print_result(bytes: &[u8]) -> io::Result<()> {
    match io::stdout().write_all(bytes).and_then(|()| io::stdout().flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

/// [`std::println!`] that ignores a closed pipe.
///
/// ```
/// seedstorm_console::println!("{} of {} seeds", 99, 100);
/// ```
#[macro_export]
macro_rules! println {
    () => {
        $crate::print!("\n")
    };
    ($($text:tt)*) => {
        $crate::print!("{}\n", ::std::format_args!($($text)*))
    };
}

/// [`std::print!`], likewise.
#[macro_export]
macro_rules! print {
    ($($text:tt)*) => {
        $crate::print_text(::std::format_args!($($text)*))
    };
}

/// [`std::eprintln!`], likewise.
#[macro_export]
macro_rules! eprintln {
    ($($text:tt)*) => {{
        use ::std::io::Write as _;
        let _ = ::std::writeln!(::std::io::stderr().lock(), $($text)*);
    }};
}
