//! What a NATS server asks of a client: the password or token of its URL, and TLS.

use async_nats::ConnectOptions;
use async_nats::rustls::crypto::ring;
use percent_encoding::percent_decode_str;

/// The address in a URL, which may be shown, and the options that log in there. The library sends no credentials
/// that it finds in a URL, and logs the URL as it is.
pub(super) fn options(url: &str) -> (String, ConnectOptions) {
    // Where rustls is built with two providers it panics unless one is the default. One that is there already stays.
    #[allow(deprecated, reason = "only aws-lc has post-quantum key exchange, and it takes long to build")]
    let _ = ring::default_provider().install_default();
    let (address, credentials) = super::without_credentials(url);
    let decoded = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let options = match credentials.map(|text| (text, text.split_once(':'))) {
        Some((_, Some((user, password)))) => {
            ConnectOptions::with_user_and_password(decoded(user), decoded(password))
        }
        Some((token, None)) => ConnectOptions::with_token(decoded(token)),
        None => ConnectOptions::new(),
    };
    (address, options)
}
