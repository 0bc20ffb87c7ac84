//! Splits text into commands and words as bash does, without running anything.
//!
//! The shlex crate knows neither variables nor `$'…'`, in which browsers write every body with a line break.

use std::iter::Peekable;
use std::str::Chars;

pub(super) type Commands = Vec<Vec<String>>;

const UNCLOSED: &str = "a quote is not closed";
const SUBSTITUTION: &str = "`$(…)`, backticks and `${…}` with operators are not run; use a plain variable";

/// Collects words, and commands of words.
#[derive(Default)]
pub(super) struct Words {
    commands: Commands,
    command: Vec<String>,
    /// Bytes, because `\xc3\xa4` is one character.
    word: Option<Vec<u8>>,
    /// Within a pipe or a redirection, which do not concern the request.
    is_ignoring: bool,
}

impl Words {
    pub(super) fn push(&mut self, text: &str) {
        self.word.get_or_insert_default().extend(text.as_bytes());
    }

    pub(super) fn push_char(&mut self, letter: char) {
        self.push(letter.encode_utf8(&mut [0; 4]));
    }

    pub(super) fn end_word(&mut self) -> Result<(), &'static str> {
        if let Some(word) = self.word.take().filter(|_| !self.is_ignoring) {
            let binary = "an argument is not UTF-8; save the body as a file and use --data-binary @FILE";
            self.command.push(String::from_utf8(word).map_err(|_| binary)?);
        }
        Ok(())
    }

    pub(super) fn end_command(&mut self) -> Result<(), &'static str> {
        self.end_word()?;
        self.is_ignoring = false;
        self.commands.extend(Some(std::mem::take(&mut self.command)).filter(|words| !words.is_empty()));
        Ok(())
    }

    pub(super) fn finish(mut self) -> Result<Commands, &'static str> {
        self.end_command()?;
        Ok(self.commands)
    }
}

struct Shell<'a> {
    rest: Peekable<Chars<'a>>,
    words: Words,
    variable: &'a mut dyn FnMut(&str) -> String,
}

/// `variable` returns the text that stands for a variable of this name.
pub(super) fn split(text: &str, variable: &mut dyn FnMut(&str) -> String) -> Result<Commands, &'static str> {
    let mut shell = Shell { rest: text.chars().peekable(), words: Words::default(), variable };
    while let Some(letter) = shell.rest.next() {
        shell.unquoted(letter)?;
    }
    shell.words.finish()
}

impl Shell<'_> {
    fn unquoted(&mut self, letter: char) -> Result<(), &'static str> {
        match letter {
            ' ' | '\t' => self.words.end_word()?,
            '\n' | ';' | '&' => self.words.end_command()?,
            '|' | '>' => {
                // The 2 of `2>&1` is no argument.
                self.words.word.take_if(|word| letter == '>' && matches!(word[..], [b'1' | b'2']));
                self.words.end_word()?;
                self.rest.next_if_eq(&'&');
                self.words.is_ignoring = true;
            }
            '<' => return Err("`<` reads standard input; quote it, or name the file with @FILE"),
            '#' if self.words.word.is_none() => while self.rest.next_if(|next| *next != '\n').is_some() {},
            '\\' => self
                .rest
                .next()
                .filter(|next| *next != '\n')
                .into_iter()
                .for_each(|it| self.words.push_char(it)),
            '\'' | '"' => self.quoted(letter, false)?,
            '$' if self.rest.next_if_eq(&'\'').is_some() => self.quoted('\'', true)?,
            '$' => self.dollar()?,
            '`' => return Err(SUBSTITUTION),
            _ => self.words.push_char(letter),
        }
        Ok(())
    }

    fn quoted(&mut self, quote: char, has_escapes: bool) -> Result<(), &'static str> {
        self.words.push("");
        loop {
            match self.rest.next().ok_or(UNCLOSED)? {
                letter if letter == quote => return Ok(()),
                '\\' if has_escapes => self.escape()?,
                '\\' if quote == '"' => match self.rest.next_if(|next| "$`\"\\\n".contains(*next)) {
                    Some('\n') => {}
                    escaped => self.words.push_char(escaped.unwrap_or('\\')),
                },
                '$' if quote == '"' => self.dollar()?,
                '`' if quote == '"' => return Err(SUBSTITUTION),
                letter => self.words.push_char(letter),
            }
        }
    }

    fn dollar(&mut self) -> Result<(), &'static str> {
        let is_braced = self.rest.next_if_eq(&'{').is_some();
        let mut name = String::new();
        while let Some(letter) = self
            .rest
            .next_if(|it| it.is_ascii_alphabetic() || *it == '_' || it.is_ascii_digit() && !name.is_empty())
        {
            name.push(letter);
        }
        let is_closed = !is_braced || !name.is_empty() && self.rest.next_if_eq(&'}').is_some();
        if !is_closed || name.is_empty() && self.rest.peek() == Some(&'(') {
            return Err(SUBSTITUTION);
        }
        self.words.push(&if name.is_empty() { "$".to_owned() } else { (self.variable)(&name) });
        Ok(())
    }

    /// What follows a backslash in `$'…'`.
    fn escape(&mut self) -> Result<(), &'static str> {
        let byte = match self.number(8, 3) {
            Some(octal) => Some(octal),
            None => match self.rest.next().ok_or(UNCLOSED)? {
                'x' => self.number(16, 2),
                kind @ ('u' | 'U') => return self.code_point(if kind == 'u' { 4 } else { 8 }),
                letter @ ('\\' | '\'' | '"' | '?') => Some(letter.into()),
                letter => match "abtnvfr".find(letter) {
                    // These are the codes 7 to 13, in order.
                    Some(place) => Some(7 + place as u32),
                    None if letter == 'e' => Some(0x1b),
                    None => {
                        self.words.push(&format!("\\{letter}"));
                        return Ok(());
                    }
                },
            },
        };
        self.words.word.get_or_insert_default().push(byte.ok_or("`\\x` has no digits")? as u8);
        Ok(())
    }

    fn code_point(&mut self, digits: usize) -> Result<(), &'static str> {
        let invalid = "a `\\u` escape is not a character";
        let mut code = self.number(16, digits).ok_or(invalid)?;
        // A browser may write a character beyond U+FFFF as its two UTF-16 units.
        if (0xd800..0xdc00).contains(&code) && self.rest.next() == Some('\\') && self.rest.next() == Some('u')
        {
            let low = self.number(16, 4).filter(|low| (0xdc00..0xe000).contains(low)).ok_or(invalid)?;
            code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
        }
        self.words.push_char(char::from_u32(code).ok_or(invalid)?);
        Ok(())
    }

    fn number(&mut self, radix: u32, digits: usize) -> Option<u32> {
        let all = (0..digits).map_while(|_| self.rest.next_if(|it| it.is_digit(radix))?.to_digit(radix));
        all.reduce(|number, digit| number * radix + digit)
    }
}
