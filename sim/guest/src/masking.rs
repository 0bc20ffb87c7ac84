//! The secrets of all programs of a run, for masking them in bytes that were recorded of it.

use seedstorm_template::secrets::Secrets;
use std::cell::RefCell;

/// A shorter piece of a secret gives nothing away, and would match by chance.
const SHORTEST_PIECE: usize = 4;
/// So many bytes are searched at once, which takes many times as much memory.
const WINDOW_BYTES: usize = 1 << 20;
/// An escape such as `\u0041` has so many bytes for one.
const ESCAPE_BYTES: usize = 6;

thread_local! {
    static MET: RefCell<Secrets> = RefCell::default();
}

pub(crate) fn note(secret: &str) {
    MET.with_borrow_mut(|secrets| secrets.insert(secret));
}

/// Takes the secrets of a run out of texts and bytes.
#[derive(Clone, Debug, Default)]
pub struct Mask(Secrets);

impl Mask {
    /// For the secrets so far. Call it on the simulation's thread.
    pub fn of_this_run() -> Self {
        Mask(
            MET.try_with(|secrets| Some(secrets.try_borrow().ok()?.clone()))
                .ok()
                .flatten()
                .unwrap_or_default(),
        )
    }

    /// For texts that are decoded from those bytes later.
    pub fn secrets(&self) -> &Secrets {
        &self.0
    }

    /// True if the run has no secret.
    pub fn is_empty(&self) -> bool {
        self.0.all().next().is_none()
    }

    /// Hides them as in a program's log.
    pub fn text(&self, text: &mut String) {
        *text = self.0.hide(text);
    }

    /// Puts a `*` in the place of each byte of a secret, also of one that either end of `bytes` cuts through.
    pub fn bytes(&self, bytes: &mut [u8]) {
        let Some(longest) = self.0.all().map(String::len).max() else { return };
        let mut places = Vec::new();
        for start in (0..bytes.len()).step_by(WINDOW_BYTES) {
            let window = &bytes[start..bytes.len().min(start + WINDOW_BYTES + ESCAPE_BYTES * longest)];
            let found = self.0.places(&as_text(window));
            places.extend(found.into_iter().map(|place| start + place.start..start + place.end));
        }
        for secret in self.0.all().map(String::as_bytes) {
            let pieces = || (SHORTEST_PIECE..secret.len()).rev();
            let first = pieces().find(|len| bytes.starts_with(&secret[secret.len() - len..]));
            let last = pieces().find(|len| bytes.ends_with(&secret[..*len]));
            places.extend(
                first.map(|len| 0..len).into_iter().chain(last.map(|len| bytes.len() - len..bytes.len())),
            );
        }
        places.into_iter().for_each(|place| bytes[place].fill(b'*'));
    }
}

/// A text of the same length.
fn as_text(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(|_| '\0'));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_go_byte_for_byte_also_between_binary_data_and_at_a_cut() {
        note("open sesame");
        let mut bytes = b"esame\xff\xfeopen sesame\x80?q=open%20sesame open s".to_vec();
        Mask::of_this_run().bytes(&mut bytes);
        assert_eq!(bytes, b"*****\xff\xfe***********\x80?q=************* ******");
    }
}
