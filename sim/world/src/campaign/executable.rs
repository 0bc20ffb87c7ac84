//! The file that this process was started from.

use std::path::Path;

/// `program`, unless that was this process's own file and an upgrade or a build has replaced it since. The path would
/// then lead to nothing, or to a release whose histories differ.
#[doc(hidden)]
pub fn still_running(program: &Path) -> &Path {
    let own = std::env::current_exe().unwrap_or_default();
    // Linux appends this to the name of a file that has been unlinked; see proc_pid_exe(5).
    let former = own.as_os_str().as_encoded_bytes().strip_suffix(b" (deleted)");
    let is_gone =
        former.is_some_and(|former| own == program || former == program.as_os_str().as_encoded_bytes());
    if is_gone { Path::new("/proc/self/exe") } else { program }
}
