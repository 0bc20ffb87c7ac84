//! Text with words like `${counter}` in it, which stand for something else in each request.

use super::json::{Cursor, Slot};
use super::letters::{self, LETTERS_MAX};
use super::stamps::{TimeFormat, uuid};
use super::zipf::{KEYS_MAX, Zipf};
use crate::lexer::{self, Piece, UNCLOSED};
use crate::random::Random;
use std::fmt::Write;
use std::str::FromStr;

/// Every word, as errors list them.
const WORDS: &str = "${counter}, ${run}, ${token}, ${int:1..100}, ${float:0..1}, ${string:12}, ${choice:a|b|c}, \
    ${uniform:1000}, ${zipf:1000}, ${uuid}, ${now}, ${$} for a dollar sign";
/// Words that a file may also use as names of its own, or send as plain text after `$$`.
const UNRESERVED: [&str; 2] = ["uuid", "now"];
/// What the placeholders of one request may add up to. Each request in flight holds a copy.
const DRAWN_MIB_MAX: u64 = 256;

/// Text with words in it.
#[derive(Debug)]
pub struct Template(Vec<Part>);

#[derive(Debug)]
enum Part {
    Text(String),
    Word(Word, Slot),
}

#[derive(Debug)]
enum Word {
    /// Number of the request.
    Counter,
    /// What no other run has.
    Run,
    Token,
    Int(i64, i64),
    Float(f64, f64),
    /// The least and the most.
    Letters(u64, u64),
    Choice(Vec<String>),
    Zipf(Zipf),
    Uuid,
    Now(TimeFormat),
    /// A value of the scenario, by the number of its name.
    Value(usize),
    /// Another word in Base64, as JSON gateways to gRPC want bytes.
    Base64(Box<Word>),
}

/// What words stand for in one request.
pub struct Context<'a> {
    /// `${counter}`.
    pub counter: u64,
    /// `${run}`.
    pub run: &'a str,
    /// `${token}`.
    pub token: &'a str,
    /// By the number of their names.
    pub values: Vec<String>,
    /// Draws the random words.
    pub random: Random,
}

/// Where a text goes, which decides how what stands for a word is written. What was typed stays as it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// Percent-encoded.
    Path,
    /// Without control characters.
    Header,
    /// Escaped within a string. As a whole value, it is written as it is if it is JSON, and otherwise as a string.
    Json,
    /// Between the single quotes of a string in SQL, or as a number.
    Sql,
    /// In an element or an attribute of XML.
    Xml,
    /// As it is.
    Plain,
}

impl Template {
    /// Reads a text. `names` are those of the scenario's values.
    pub fn parse(text: &str, names: &[String]) -> Result<Self, String> {
        let part = |piece| match piece {
            Piece::Text(text) | Piece::Escape { meant: text, .. } => Ok(Part::Text(text.to_owned())),
            Piece::Placeholder(word) => Word::parse(word, names).map(|word| Part::Word(word, Slot::Within)),
            Piece::Unclosed(_) => Err(UNCLOSED.to_owned()),
        };
        let mut parts = Self::pieces(text, names).map(part).collect::<Result<Vec<Part>, String>>()?;
        let (mut cursor, mut rest) = (Cursor::default(), parts.as_mut_slice());
        while let [part, after @ ..] = rest {
            match (part, after.first()) {
                (Part::Text(text), _) => cursor.pass(text),
                (Part::Word(_, slot), Some(Part::Text(next))) => *slot = cursor.placeholder(next),
                (Part::Word(_, slot), _) => *slot = cursor.placeholder(""),
            }
            rest = after;
        }
        let template = Self(parts);
        Self::check_size(template.drawn_bytes(&|_| 0))?;
        Ok(template)
    }

    /// Refuses placeholders that give so many bytes in one request that the memory might run out.
    #[doc(hidden)]
    pub fn check_size(drawn_bytes: u64) -> Result<(), String> {
        match drawn_bytes.div_ceil(1 << 20) {
            ..=DRAWN_MIB_MAX => Ok(()),
            size => Err(format!(
                "its placeholders add up to {size} MiB, and the limit is {DRAWN_MIB_MAX} MiB; use fewer or shorter ones"
            )),
        }
    }

    /// How [`Template::parse`] cuts a text.
    pub fn pieces<'a>(text: &'a str, names: &[String]) -> impl Iterator<Item = Piece<'a>> {
        lexer::request_pieces(text, |word| {
            Word::parse(word, names).is_ok_and(|word| !matches!(word.inner(), Word::Uuid | Word::Now(_)))
        })
    }

    /// Text in which nothing is a placeholder.
    pub fn literal(text: String) -> Self {
        Self(vec![Part::Text(text)])
    }

    fn words(&self) -> impl Iterator<Item = &Word> {
        self.0.iter().filter_map(|part| match part {
            Part::Word(word, _) => Some(word.inner()),
            Part::Text(_) => None,
        })
    }

    /// True if it has `${token}` in it.
    pub fn uses_token(&self) -> bool {
        self.words().any(|word| matches!(word, Word::Token))
    }

    /// The values that it needs, by the numbers of their names.
    pub fn uses(&self) -> impl Iterator<Item = usize> + '_ {
        self.words().filter_map(|word| match word {
            Word::Value(name) => Some(*name),
            _ => None,
        })
    }

    /// About how many bytes its placeholders give at most, if `value` says so for each name.
    #[doc(hidden)]
    pub fn drawn_bytes(&self, value: &dyn Fn(usize) -> u64) -> u64 {
        let bytes = |word: &Word| match word {
            Word::Letters(_, most) => *most,
            Word::Choice(texts) => texts.iter().map(String::len).max().unwrap_or(0) as u64,
            Word::Value(name) => value(*name),
            _ => 0,
        };
        self.words().map(bytes).fold(0, u64::saturating_add)
    }

    /// What was typed, without the words.
    pub fn typed(&self) -> impl Iterator<Item = &str> + '_ {
        self.0.iter().filter_map(|part| match part {
            Part::Text(text) => Some(text.as_str()),
            Part::Word(..) => None,
        })
    }

    /// Adds the text of one request to `out`.
    pub fn write(&self, out: &mut String, place: Place, context: &mut Context<'_>) {
        for part in &self.0 {
            match part {
                Part::Text(text) => out.push_str(text),
                // Neither needs a copy in between, and both can be long.
                Part::Word(Word::Letters(least, most), slot)
                    if place != Place::Json || matches!(slot, Slot::Within | Slot::Outside) =>
                {
                    letters::write(out, *least, *most, &mut context.random)
                }
                Part::Word(Word::Value(name), slot) => place.write(out, *slot, &context.values[*name]),
                Part::Word(word, slot) => place.write(out, *slot, &word.text(context)),
            }
        }
    }
}

impl Word {
    fn parse<'a>(word: &'a str, names: &'a [String]) -> Result<Self, String> {
        // A variable's default may be a secret.
        let shown = |word: &'a str| word.split(":-").next().filter(|_| word.contains("env:")).unwrap_or(word);
        let allowed = |what: &str| format!("`${{{}}}`: {what}", shown(word));
        if word.contains("${") {
            return Err(allowed("in a request, a placeholder cannot stand inside another"));
        } else if let Some(name) = names.iter().position(|name| name == word) {
            return Ok(Self::Value(name));
        }
        let (kind, rest) = word.split_once(':').unwrap_or((word, ""));
        let up_to = |most: u64| {
            let number: Option<u64> = rest.parse().ok();
            let number = number.filter(|number| (1..=most).contains(number));
            number.ok_or_else(|| allowed(&format!("expected a number from 1 to {most} after the colon")))
        };
        Ok(match kind {
            "counter" if rest.is_empty() => Self::Counter,
            "run" if rest.is_empty() => Self::Run,
            "token" if rest.is_empty() => Self::Token,
            "uuid" if rest.is_empty() => Self::Uuid,
            "now" => Self::Now(match rest {
                "" => TimeFormat::Rfc3339,
                "s" => TimeFormat::Seconds,
                "ms" => TimeFormat::Milliseconds,
                _ => return Err(allowed("expected ${now}, or since 1970 ${now:s} or ${now:ms}")),
            }),
            "int" => {
                let (low, high) = range(rest).ok_or_else(|| allowed("for example ${int:1..100}"))?;
                Self::Int(low, high)
            }
            "float" => {
                let (low, high) = range(rest).ok_or_else(|| allowed("for example ${float:0..1}"))?;
                Self::Float(low, high)
            }
            "string" if rest.contains("..") => {
                let lengths = range::<u64>(rest).filter(|(_, most)| *most <= LETTERS_MAX);
                let example = || allowed(&format!("for example ${{string:100..10000}}, up to {LETTERS_MAX}"));
                let (least, most) = lengths.ok_or_else(example)?;
                Self::letters(least, most)
            }
            "string" => up_to(LETTERS_MAX).map(|length| Self::letters(length, length))?,
            "choice" if !rest.is_empty() => Self::Choice(rest.split('|').map(str::to_owned).collect()),
            "uniform" => Self::Int(0, up_to(i64::MAX as u64)? as i64 - 1),
            "zipf" => Self::Zipf(Zipf::new(up_to(KEYS_MAX)?)),
            "base64" if !rest.starts_with("base64:") => Self::Base64(Box::new(Self::parse(rest, names)?)),
            _ if names.is_empty() => return Err(allowed(&format!("allowed are {WORDS}"))),
            _ => {
                let names = Vec::from_iter(names.iter().map(|name| shown(name))).join(", ");
                return Err(allowed(&format!("allowed are {WORDS}, and this file's {names}")));
            }
        })
    }

    /// Without its encoding.
    fn inner(&self) -> &Self {
        if let Self::Base64(word) = self { word } else { self }
    }

    fn letters(least: u64, most: u64) -> Self {
        letters::prepare(most);
        Self::Letters(least, most)
    }

    fn text(&self, context: &mut Context<'_>) -> String {
        let random = &mut context.random;
        match self {
            Self::Counter => context.counter.to_string(),
            Self::Run => context.run.to_owned(),
            Self::Token => context.token.to_owned(),
            Self::Int(low, high) => {
                let more = random.below(high.abs_diff(*low).saturating_add(1));
                low.wrapping_add_unsigned(more).to_string()
            }
            Self::Float(low, high) => (low + (high - low) * random.share()).to_string(),
            Self::Letters(least, most) => {
                let mut text = String::new();
                letters::write(&mut text, *least, *most, random);
                text
            }
            Self::Choice(texts) => texts[random.below(texts.len() as u64) as usize].clone(),
            Self::Zipf(zipf) => zipf.key(random).to_string(),
            Self::Uuid => uuid(context.run, random),
            Self::Now(format) => format.now(),
            Self::Value(name) => context.values[*name].clone(),
            Self::Base64(word) => data_encoding::BASE64.encode(word.text(context).as_bytes()),
        }
    }
}

/// Is this how a word begins, so that no value can have the name?
pub fn is_word(name: &str) -> bool {
    is_built_in(name) && !UNRESERVED.contains(&name)
}

/// Is this how a placeholder begins that no file has to define?
pub fn is_built_in(name: &str) -> bool {
    WORDS.split(", ").any(|word| word.trim_matches(['$', '{', '}']).split(':').next() == Some(name))
}

/// `1..100`, the lower end first.
fn range<T: FromStr + PartialOrd>(text: &str) -> Option<(T, T)> {
    let (low, high) = text.split_once("..")?;
    let (low, high): (T, T) = (low.parse().ok()?, high.parse().ok()?);
    (low <= high).then_some((low, high))
}

impl Place {
    fn write(self, out: &mut String, slot: Slot, text: &str) {
        match self {
            Self::Json => slot.write(out, text),
            Self::Plain => out.push_str(text),
            _ if text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) => {
                out.push_str(text)
            }
            Self::Path => {
                for byte in text.bytes() {
                    if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
                        out.push(char::from(byte));
                    } else {
                        // Writing to a string has no way to fail.
                        let _written = write!(out, "%{byte:02X}");
                    }
                }
            }
            // What no header may carry would end it.
            Self::Header => out.extend(text.chars().filter(|letter| !letter.is_control())),
            Self::Sql => out.push_str(&text.replace('\'', "''")),
            Self::Xml => {
                for letter in text.chars() {
                    if "<>&\"'".contains(letter) {
                        let _written = write!(out, "&#{};", u32::from(letter));
                    } else {
                        out.push(letter);
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::escape;
    use std::collections::BTreeSet;

    fn written(text: &str, place: Place, stream: u64) -> String {
        let names = ["id".to_owned()];
        let template = Template::parse(text, &names).unwrap_or_else(|error| panic!("{text}: {error}"));
        let values = vec!["a b/\"ü\"\n".to_owned()];
        let random = Random::new(1, stream);
        let mut context = Context { counter: 17, run: "7f", token: "secret", values, random };
        let mut out = String::new();
        template.write(&mut out, place, &mut context);
        out
    }

    #[test]
    fn words_are_replaced_and_all_else_stays() {
        assert_eq!(
            written("{\"a\":{\"n\":${counter}}, \"$\":1}", Place::Json, 0),
            "{\"a\":{\"n\":17}, \"$\":1}"
        );
        assert_eq!(written("/${run}-${counter}?t=${token}", Place::Path, 0), "/7f-17?t=secret");
        // One request after the other draws anew, and the same request the same.
        let words = "${int:-5..5} ${float:0..1} ${string:12} ${choice:a|b|c} ${uniform:1000} ${zipf:1000}";
        assert_eq!(written(words, Place::Plain, 1), written(words, Place::Plain, 1));
        assert_ne!(written(words, Place::Plain, 1), written(words, Place::Plain, 2));
        for stream in 0..200 {
            let text = written(words, Place::Plain, stream);
            let drawn: Vec<&str> = text.split(' ').collect();
            assert!(drawn[0].parse::<i64>().is_ok_and(|number| (-5..=5).contains(&number)), "{text}");
            assert!(drawn[1].parse::<f64>().is_ok_and(|number| (0.0..1.0).contains(&number)), "{text}");
            assert!(drawn[2].len() == 12 && ["a", "b", "c"].contains(&drawn[3]), "{text}");
            assert!(drawn[4..].iter().all(|key| key.parse::<u64>().is_ok_and(|key| key < 1_000)), "{text}");
        }
    }

    #[test]
    fn a_value_cannot_break_out_of_its_place() {
        assert_eq!(written("/x/${id}", Place::Path, 0), "/x/a%20b%2F%22%C3%BC%22%0A");
        assert_eq!(written("\"${id}\"", Place::Json, 0), "\"a b/\\\"ü\\\"\\n\"");
        assert_eq!(written("${id}", Place::Header, 0), "a b/\"ü\"");
        assert_eq!(written("'${choice:it's}'", Place::Sql, 0), "'it''s'");
        assert_eq!(written("<a>${choice:<&'}</a>", Place::Xml, 0), "<a>&#60;&#38;&#39;</a>");
        assert_eq!(written("/${base64:counter}", Place::Path, 0), "/MTc%3D");
        assert_eq!(written("${id}", Place::Plain, 0), "a b/\"ü\"\n");
    }

    #[test]
    fn any_text_can_be_escaped() {
        for text in ["${counter}", "$${id}", "${", "${$}", "a $ {b} $", "${${}}"] {
            assert_eq!(written(&escape(text), Place::Path, 0), text);
        }
        assert_eq!(written("$${counter} $${int:5..5} $${HOME} $${", Place::Plain, 0), "$17 $5 ${HOME} ${");
    }

    #[test]
    fn an_unknown_word_is_answered_with_all_that_there_are() {
        let table = [
            ("${count}", "`${count}`: allowed are ${counter}, "),
            ("${count}", "and this file's id"),
            ("${int:9..1}", "`${int:9..1}`: for example ${int:1..100}"),
            ("${string:none}", "a number from 1 to 1048576"),
            ("${string:9..1}", "for example ${string:100..10000}"),
            ("${string:1..2000000}", "up to 1048576"),
            ("${zipf:2000000}", "a number from 1 to 1000000"),
            ("${counter:5}", "allowed are"),
            ("${counter", "not closed"),
            ("${choice:${id}|b}", "inside another"),
        ];
        for (text, expected) in table {
            let error = Template::parse(text, &["id".to_owned()]).expect_err(text);
            assert!(error.contains(expected), "{text}: {error}");
        }
        assert!(is_word("zipf") && is_word("counter") && !is_word("id"));
        assert!(is_built_in("uuid") && !is_word("uuid") && written("$${uuid}", Place::Plain, 0) == "${uuid}");
    }

    #[test]
    fn a_text_has_every_length_of_its_range() {
        let lengths = (0..100).map(|stream| written("${string:2..4}", Place::Plain, stream).len());
        assert_eq!(lengths.collect::<BTreeSet<usize>>(), BTreeSet::from([2, 3, 4]));
    }
}
