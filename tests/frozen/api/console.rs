//! The public items of `seedstorm_console`.

mod _root {
    use ::seedstorm_console::{
        CancelToken, before_forced_exit, check_writable, eprintln as _, error_line, print as _, println as _,
        read_text,
    };

    implements!(CancelToken: Clone, Debug, Default, Send, Sync);
    fn _cancel_token_new() -> CancelToken {
        CancelToken::new()
    }
    fn _cancel_token_on_ctrl_c() -> CancelToken {
        CancelToken::on_ctrl_c()
    }
    fn _cancel_token_cancel(it: &CancelToken) {
        CancelToken::cancel(it)
    }
    fn _cancel_token_flag(it: CancelToken) -> std::sync::Arc<std::sync::atomic::AtomicBool> {
        CancelToken::flag(it)
    }
    fn _cancel_token_is_cancelled(it: &CancelToken) -> bool {
        CancelToken::is_cancelled(it)
    }

    fn _before_forced_exit(clean_up: fn()) {
        before_forced_exit(clean_up)
    }

    fn _error_line(error: &anyhow::Error) -> String {
        error_line(error)
    }

    fn _read_text(path: impl AsRef<std::path::Path>) -> std::io::Result<String> {
        read_text(path)
    }

    fn _check_writable(path: &std::path::Path) -> anyhow::Result<()> {
        check_writable(path)
    }
}
