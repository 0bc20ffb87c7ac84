//! A prepared disk as bytes: first what its set-up has had from the host, and then the files.

use super::recipe::{Prepared, Recipe};
use crate::fs::Answers;
use kernel::disk::Snapshot;
use memchr::memmem;
use seedstorm_template::secrets::Secrets;
use std::ffi::OsString;
use std::iter;

/// In pieces. `None` if they would hold a secret, or more than `most_bytes`.
pub(super) fn encode(made: &Prepared, recipe: &Recipe, most_bytes: u64) -> Option<Vec<Vec<u8>>> {
    let mut secrets = Secrets::default();
    recipe.steps.iter().flat_map(|step| &step.secrets).for_each(|secret| secrets.insert(secret));
    let head = postcard::to_stdvec(&(&made.answers, &made.host_files)).ok()?;
    let mut left = most_bytes;
    let kept = |piece: Vec<u8>| {
        left = left.checked_sub(piece.len() as u64)?;
        (!reveals(&piece, &secrets)).then_some(piece)
    };
    iter::once(head).chain(made.disk.encode()).map(kept).collect()
}

/// `None` if the host would answer the set-up otherwise today.
pub(super) fn decode(bytes: &[u8], recipe: &Recipe) -> Option<Prepared> {
    let ((answers, host_files), disk) = postcard::take_from_bytes::<(Answers, Vec<OsString>)>(bytes).ok()?;
    let disk = answers.still_hold(&recipe.unlisted()).then(|| Snapshot::decode(disk))??;
    Some(Prepared { disk, host_files, answers })
}

fn reveals(bytes: &[u8], secrets: &Secrets) -> bool {
    // Looking for escapes takes much longer, and letters and digits need none.
    let may_be_escaped = secrets.all().any(|secret| !secret.bytes().all(|byte| byte.is_ascii_alphanumeric()));
    let is_hidden = |text: &str| text.contains(['%', '+', '\\', '&', '\'']) && secrets.hide(text) != text;
    secrets.all().any(|secret| memmem::find(bytes, secret.as_bytes()).is_some())
        || may_be_escaped && bytes.utf8_chunks().flat_map(|chunk| chunk.valid().split('\0')).any(is_hidden)
}
