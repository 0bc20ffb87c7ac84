//! The function in which a program has ended, in words that outlast a rebuild.

/// Libraries, and functions of a static one, that only pass a crash on.
const RUNTIMES: [&str; 5] = ["libc.so", "libstdc++", "libgcc", "libpthread", "ld-musl"];
const MESSENGERS: [&str; 7] = ["__", "_start ", "raise ", "gsignal ", "abort ", "pthread_kill ", "kill "];
/// Mangled names in `std` and `__gnu_cxx`. Without optimisation, their templates are functions of the program's file.
const TEMPLATES: [&str; 5] = ["_ZNSt", "_ZNKSt", "_ZSt", "_ZN9__gnu_cxx", "_ZNK9__gnu_cxx"];

/// `append (src/log.c:17)` without its directory and its line. A frame without a name has only its address to go by.
pub fn steady_function(frame: &str) -> String {
    let (name, place) = frame.strip_suffix(')').and_then(|it| it.rsplit_once(" (")).unwrap_or(("", frame));
    let place = place.rsplit('/').next().unwrap_or(place);
    let file = place.split(':').next().and_then(|it| it.split("+0x").next()).unwrap_or(place);
    // An optimiser makes `append.cold` or `append.constprop.0` of it.
    let clone = [".cold", ".constprop.", ".isra.", ".part."].iter().filter_map(|it| name.find(it)).min();
    match &name[..clone.unwrap_or(name.len())] {
        "" | "??" | "<anonymous>" => place.to_owned(),
        name => format!("{name} ({file})"),
    }
}

/// The innermost function of a backtrace that is the program's own. If a handler has raised the signal again, it is the
/// one that the handler has interrupted. Many callers may share the function that aborts, so it comes with its own.
pub fn crashed_function(frames: &[String], is_raised_again: bool, is_deliberate: bool) -> Option<String> {
    let is_own = |frame: &String| {
        !(RUNTIMES.iter().any(|it| frame.contains(it))
            || MESSENGERS.iter().chain(&TEMPLATES).any(|it| frame.starts_with(it))
            || frame.starts_with("?? (0x"))
    };
    let own = frames.split(|frame| !is_own(frame)).filter(|own| !own.is_empty());
    let own = own.take(1 + usize::from(is_raised_again)).last()?;
    Some(
        Vec::from_iter(own.iter().take(1 + usize::from(is_deliberate)).map(|it| steady_function(it)))
            .join(" from "),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_addresses_and_clones_are_left_out() {
        assert_eq!(steady_function("append.cold (./src/log.c:17)"), "append (log.c)");
        assert_eq!(steady_function("append (server+0x11d9)"), "append (server)");
        assert_eq!(steady_function("main.(*Log).Add (app/main.go:88)"), "main.(*Log).Add (main.go)");
        assert_eq!(steady_function("?? (server+0x11d9)"), "server+0x11d9");
    }

    #[test]
    fn the_handler_of_a_signal_is_not_where_it_came_from() {
        let frames = ["raise (libc.so.6+0x1)", "report (debug.c:1)", "?? (libc.so.6+0x2)", "add (set.c:2)"]
            .map(String::from);
        assert_eq!(crashed_function(&frames, true, false).unwrap(), "add (set.c)");
        assert_eq!(crashed_function(&frames, false, false).unwrap(), "report (debug.c)");
        let frames =
            ["abort (libc.so.6+0x1)", "die (a.c:1)", "add (a.c:2)", "main (a.c:3)"].map(String::from);
        assert_eq!(crashed_function(&frames, false, true).unwrap(), "die (a.c) from add (a.c)");
        let frames = ["_ZNKSt6vectorIiSaIiEE4sizeEv (stl_vector.h:9)", "_Z3addi (a.cc:2)"].map(String::from);
        assert_eq!(crashed_function(&frames, false, false).unwrap(), "_Z3addi (a.cc)");
    }
}
