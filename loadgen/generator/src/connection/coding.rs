//! Undoes the compression of a body. Pure.

use super::BODY_BYTES_MAX;
use super::failure::Failure;
use flate2::bufread::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use std::borrow::Cow;
use std::io::Read;

/// Codings on top of each other; as many as curl takes.
const LAYERS_MAX: usize = 5;

type Decoder = fn(&[u8]) -> Result<Vec<u8>, Failure>;

/// The `body` before the `codings` were applied to it, in their order.
pub(super) fn undo<'a>(
    codings: impl Iterator<Item = &'a [u8]>,
    body: &'a [u8],
) -> Result<Cow<'a, [u8]>, Failure> {
    let layers: Vec<Decoder> = codings.filter_map(decoder).take(LAYERS_MAX + 1).collect();
    if layers.len() > LAYERS_MAX {
        return Err(Failure::Undecodable);
    }
    let mut body = Cow::Borrowed(body);
    for decode in layers.iter().rev() {
        // The answer to HEAD names the coding of a body that it does not have.
        if !body.is_empty() {
            body = Cow::Owned(decode(&body)?);
        }
    }
    Ok(body)
}

/// `None` for `identity`, `chunked`, and words that servers put there by mistake, such as `utf-8`.
fn decoder(coding: &[u8]) -> Option<Decoder> {
    Some(match &coding.to_ascii_lowercase()[..] {
        b"gzip" | b"x-gzip" => |body| bounded(MultiGzDecoder::new(body)),
        // The standard means zlib's format; some servers send what is inside it.
        b"deflate" => |body| match bounded(ZlibDecoder::new(body)) {
            Err(Failure::Undecodable) => bounded(DeflateDecoder::new(body)),
            result => result,
        },
        b"br" => |body| bounded(brotli_decompressor::Decompressor::new(body, 4096)),
        b"zstd" => |body| bounded(zstd::Decoder::with_buffer(body).map_err(|_| Failure::Undecodable)?),
        _ => return None,
    })
}

fn bounded(decoder: impl Read) -> Result<Vec<u8>, Failure> {
    let mut body = Vec::new();
    decoder.take(BODY_BYTES_MAX as u64 + 1).read_to_end(&mut body).map_err(|_| Failure::Undecodable)?;
    if body.len() > BODY_BYTES_MAX { Err(Failure::TooLong) } else { Ok(body) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection::Answer;
    use flate2::Compression;
    use flate2::bufread::{DeflateEncoder, GzEncoder, ZlibEncoder};

    fn all(mut encoder: impl Read) -> Vec<u8> {
        let mut bytes = Vec::new();
        encoder.read_to_end(&mut bytes).expect("it is in memory");
        bytes
    }

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        all(GzEncoder::new(bytes, Compression::fast()))
    }

    fn decoded(coding: &str, body: &[u8]) -> Result<Vec<u8>, Failure> {
        Answer::new(200, body).with_header("Content-Encoding", coding).decoded().map(Cow::into_owned)
    }

    #[test]
    fn every_coding_is_undone_and_damage_is_noticed() {
        let text = &b"hello"[..];
        let zstd = |bytes: &[u8]| zstd::encode_all(bytes, 1).expect("it is in memory");
        for (coding, body) in [
            ("GZIP", gzip(text)),
            ("gzip", [gzip(b"hel"), gzip(b"lo")].concat()),
            ("deflate", all(ZlibEncoder::new(text, Compression::fast()))),
            ("deflate", all(DeflateEncoder::new(text, Compression::fast()))),
            // One block that is stored as it is, and an empty last one.
            ("br", b"\x0b\x02\x80hello\x03".to_vec()),
            ("zstd", zstd(text)),
            ("gzip, identity, zstd", zstd(&gzip(text))),
        ] {
            assert_eq!(decoded(coding, &body).as_deref(), Ok(text), "{coding}");
            assert_eq!(decoded(coding, &body[..body.len() - 3]), Err(Failure::Undecodable), "{coding}");
            assert_eq!(decoded(coding, b""), Ok(Vec::new()), "{coding}");
        }
        assert_eq!(decoded("utf-8", text).as_deref(), Ok(text));
    }

    #[test]
    fn a_bomb_is_not_unpacked() {
        let bomb = gzip(&vec![0; BODY_BYTES_MAX + 1]);
        assert_eq!(decoded("gzip", &bomb), Err(Failure::TooLong));
        let layers = (0..6).fold(b"a".to_vec(), |body, _| gzip(&body));
        assert_eq!(decoded(&"gzip,".repeat(6), &layers), Err(Failure::Undecodable));
    }
}
