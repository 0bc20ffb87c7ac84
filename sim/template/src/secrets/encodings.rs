//! The escapes in which a secret is written in a file, or repeated by a program. Base64 is not among them.

/// One way to escape characters.
#[derive(Clone, Copy)]
pub(super) enum Encoding {
    /// `%2F`, in URLs.
    Percent,
    /// The same with `+` for a space, in forms.
    Form,
    /// `\"` and `\u00e4`, in JSON and most languages.
    Backslash,
    /// `&amp;` and `&#39;`, in XML and HTML.
    Entity,
    /// `''`, in SQL and YAML.
    Doubled,
}

/// A text without its escapes.
pub(super) struct Decoded {
    pub(super) text: String,
    /// For each of its bytes, and for its end, the offset in the original.
    pub(super) origins: Vec<usize>,
}

/// The text under each encoding that it may have.
pub(super) fn decodings(text: &str) -> impl Iterator<Item = Decoded> {
    let marks = [
        (Encoding::Percent, "%"),
        (Encoding::Form, "+"),
        (Encoding::Backslash, "\\"),
        (Encoding::Entity, "&"),
        (Encoding::Doubled, "''"),
    ];
    marks.into_iter().filter(|(_, mark)| text.contains(mark)).map(|(encoding, _)| encoding.decode(text))
}

impl Encoding {
    fn decode(self, text: &str) -> Decoded {
        let (mut decoded, mut at) = (Decoded { text: String::new(), origins: Vec::new() }, 0);
        while let Some(first) = text[at..].chars().next() {
            let (letter, length) = self.escape(&text[at..]).unwrap_or((first, first.len_utf8()));
            decoded.text.push(letter);
            decoded.origins.resize(decoded.text.len(), at);
            at += length;
        }
        decoded.origins.push(at);
        decoded
    }

    /// The character that a text begins with an escape of, and the length of that.
    fn escape(self, text: &str) -> Option<(char, usize)> {
        match self {
            Self::Form if text.starts_with('+') => Some((' ', 1)),
            Self::Percent | Self::Form => percent(text),
            Self::Backslash => backslash(text),
            Self::Entity => entity(text),
            Self::Doubled => text.starts_with("''").then_some(('\'', 2)),
        }
    }
}

fn percent(text: &str) -> Option<(char, usize)> {
    let mut bytes = Vec::new();
    for at in [0, 3, 6, 9] {
        bytes.push(u8::from_str_radix(text.get(at..at + 3)?.strip_prefix('%')?, 16).ok()?);
        if let Ok(letter) = str::from_utf8(&bytes) {
            return Some((letter.chars().next()?, at + 3));
        }
    }
    None
}

fn backslash(text: &str) -> Option<(char, usize)> {
    let unit = |at: usize| u16::from_str_radix(text.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
    let letter = match text.strip_prefix('\\')?.chars().next()? {
        'u' => {
            let letter = char::decode_utf16([unit(0)?].into_iter().chain(unit(6))).next()?.ok()?;
            return Some((letter, 6 * letter.len_utf16()));
        }
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        other => Some(other).filter(char::is_ascii_punctuation)?,
    };
    Some((letter, 2))
}

fn entity(text: &str) -> Option<(char, usize)> {
    let length = text.strip_prefix('&')?.bytes().take(10).position(|byte| byte == b';')?;
    let letter = match &text[1..=length] {
        "amp" => '&',
        "lt" => '<',
        "gt" => '>',
        "quot" => '"',
        "apos" => '\'',
        number => {
            let (digits, radix) =
                number.strip_prefix("#x").map_or((number.strip_prefix('#')?, 10), |hex| (hex, 16));
            char::from_u32(u32::from_str_radix(digits, radix).ok()?)?
        }
    };
    Some((letter, length + 2))
}
