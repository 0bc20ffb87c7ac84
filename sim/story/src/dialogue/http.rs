//! The requests of HTTP/1.

use super::frames::{Reader, Stop, decimal, line};
use super::pattern::key_pattern;
use super::statement::{Command, Session};
use httparse::Status;

const MOST_HEADERS: usize = 128;

/// What the client sends next.
#[derive(Default)]
pub(super) enum Http {
    #[default]
    FirstHead,
    Head,
    Chunk,
    Trailer,
}

impl Reader for Http {
    fn request(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        match self {
            Http::FirstHead | Http::Head => self.head(bytes, session),
            Http::Chunk => match complete(httparse::parse_chunk_size(bytes))? {
                (head, 0) => {
                    *self = Http::Trailer;
                    Ok(head)
                }
                (head, size) => Ok((size as usize).saturating_add(head + 2)),
            },
            Http::Trailer => {
                let line = line(bytes)?;
                if line.trim_ascii().is_empty() {
                    *self = Http::Head;
                }
                Ok(line.len())
            }
        }
    }

    /// What is answered before it is a whole head has only begun like one.
    fn reply(&mut self, bytes: &[u8], _: &mut Session) -> Result<usize, Stop> {
        if matches!(self, Http::FirstHead) { Err(Stop::Opaque) } else { Ok(bytes.len()) }
    }
}

impl Http {
    fn head(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        let mut headers = [httparse::EMPTY_HEADER; MOST_HEADERS];
        let mut request = httparse::Request::new(&mut headers);
        let head = complete(request.parse(bytes))?;
        let header = |name| request.headers.iter().find(|it| it.name.eq_ignore_ascii_case(name));
        let body = header("content-length").map_or(Ok(0), |it| decimal(it.value))?;
        *self = if header("transfer-encoding").is_some() { Http::Chunk } else { Http::Head };
        let method = request.method.unwrap_or_default();
        let path =
            key_pattern(request.path.and_then(|it| it.split('?').next()).unwrap_or_default().as_bytes());
        let mut command = Command { shape: format!("{method} {path}"), ..Command::default() };
        match method {
            "GET" | "HEAD" => command.reads.push(path),
            _ => command.writes.push(path),
        }
        session.execute(&command);
        Ok(head.saturating_add(body))
    }
}

fn complete<T, E>(parsed: Result<Status<T>, E>) -> Result<T, Stop> {
    match parsed {
        Ok(Status::Complete(found)) => Ok(found),
        Ok(Status::Partial) => Err(Stop::Short),
        Err(_) => Err(Stop::Opaque),
    }
}
