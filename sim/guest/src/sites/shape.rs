//! What stays the same in a path, a line of a log or a message from one visit of a call site to the next.

/// Of a message, so many bytes are looked at.
const HEAD_BYTES: usize = 96;
const WORDS_OF_A_MESSAGE: usize = 3;
const WORDS_OF_A_LINE: usize = 10;
const LONGEST_WORD: usize = 24;
const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// False for a number, an id or a random name.
fn is_word(token: &str) -> bool {
    let is_random = token.len() >= 6
        && token.bytes().any(|byte| byte.is_ascii_lowercase())
        && token.bytes().skip(1).filter(u8::is_ascii_uppercase).count() * 4 >= token.len();
    !is_random && token.len() <= LONGEST_WORD && !token.bytes().any(|byte| byte.is_ascii_digit())
}

/// With one `#` for what varies: `/data/wal/#.log`.
pub(super) fn of_path(path: &str) -> String {
    let mut shape = String::new();
    for piece in path.split_inclusive(|it: char| !it.is_alphanumeric()) {
        let token = piece.trim_end_matches(|it: char| !it.is_alphanumeric());
        match is_word(token) {
            true => shape.push_str(token),
            false if shape.ends_with("#-") || shape.ends_with("#_") => drop(shape.pop()),
            false => shape.push('#'),
        }
        shape.extend(piece[token.len()..].chars().map(|it| if it.is_control() { '?' } else { it }));
    }
    shape
}

fn words(text: &str, most: usize) -> String {
    const DATES: &str = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun";
    let is_kept = |token: &&str| token.len() >= 3 && is_word(token) && !DATES.contains(token);
    Vec::from_iter(text.split(|it: char| !it.is_ascii_alphanumeric()).filter(is_kept).take(most)).join(" ")
}

/// Its first words.
pub(super) fn of_line(line: &str) -> String {
    words(line, WORDS_OF_A_LINE)
}

/// What may be shown of a message, and what tells it from others. Only the latter can have a password in it.
pub(super) fn of_message(bytes: &[u8]) -> (String, String) {
    let head = &bytes[..bytes.len().min(HEAD_BYTES)];
    let is_text = |byte: &&u8| byte.is_ascii_graphic() || b" \r\n\0".contains(byte);
    if head.iter().filter(is_text).count() * 4 < head.len() * 3 {
        return Default::default();
    }
    let head = String::from_utf8_lossy(head);
    let mut first = head.split([' ', '?', '\r', '\n']);
    match (first.next(), first.next()) {
        (Some(method), Some(path)) if METHODS.contains(&method) && path.starts_with('/') => {
            let path = of_path(path);
            (format!("{method} /{}", path.split('/').nth(1).unwrap_or_default()), path)
        }
        (Some("HTTP/1.1" | "HTTP/1.0"), Some(status)) if status.parse::<u16>().is_ok() => {
            (format!("HTTP {status}"), String::new())
        }
        _ => (String::new(), words(&head, WORDS_OF_A_MESSAGE)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    #[test]
    fn what_varies_is_left_out() {
        assert_eq!(of_path("/data/wal/000000a1-00000f00.wal"), "/data/wal/#.wal");
        assert_eq!(of_path("/tmp/state.XqZtRw/Makefile"), "/tmp/state.#/Makefile");
        let line = "17:M 03 Feb 2031 10:00:01.123 * DB saved on disk by worker7";
        assert_eq!(of_line(line), "saved disk");
        let request = of_message(b"POST /orders/17/pay?token=abcdef HTTP/1.1\r\n");
        assert_eq!(request, ("POST /orders".into(), "/orders/#/pay".into()));
        assert_eq!(of_message(b"*2\r\n$4\r\nAUTH\r\n$6\r\nsesame\r\n").0, "");
        assert_eq!(of_message(&[0x17, 3, 3, 0x80, 0x91, b'a', b'b', b'c', 0xff]), Default::default());
    }

    #[test]
    fn any_bytes_have_a_shape_without_control_characters() {
        let mut rng = Rng::new(1, Purpose::Node);
        let pieces: [&[u8]; 10] =
            [b"GET ", b"/", b"#", b"-", b"7", b"\n", b"\xff", "ü".as_bytes(), b"word", b"HTTP/1.1 "];
        for _ in 0..5000 {
            let bytes = Vec::from_iter((0..rng.below(60)).flat_map(|_| rng.pick(&pieces).unwrap().to_vec()));
            let text = String::from_utf8_lossy(&bytes);
            for shape in [of_path(&text), of_line(&text), of_message(&bytes).0] {
                assert!(!shape.contains(char::is_control), "{shape:?}");
            }
        }
    }
}
