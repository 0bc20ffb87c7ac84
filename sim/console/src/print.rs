//! Printing that survives a closed pipe: `… | head -1` causes no panic and changes no exit code.
//!
//! The macros have the names of those in `std`, which clippy refuses in crates with a command line.

/// [`std::println!`] that ignores a closed pipe.
///
/// ```
/// seedstorm_console::println!("{} of {} seeds", 99, 100);
/// ```
#[macro_export]
macro_rules! println {
    ($($text:tt)*) => {{
        use ::std::io::Write as _;
        let _ = ::std::writeln!(::std::io::stdout().lock(), $($text)*);
    }};
}

/// [`std::print!`], likewise.
#[macro_export]
macro_rules! print {
    ($($text:tt)*) => {{
        use ::std::io::Write as _;
        let _ = ::std::write!(::std::io::stdout().lock(), $($text)*);
    }};
}

/// [`std::eprintln!`], likewise.
#[macro_export]
macro_rules! eprintln {
    ($($text:tt)*) => {{
        use ::std::io::Write as _;
        let _ = ::std::writeln!(::std::io::stderr().lock(), $($text)*);
    }};
}
