//! SMTP, as RFC 5321 has it, with `BDAT` of RFC 3030. A mail counts with its last byte, however it is cut into writes,
//! unless the server then refuses it.

use crate::decoder::{Decoder, Said};
use crate::row::{Opening, Row};
use crate::statement::Command;
use crate::stream::{Cursor, Stop, decimal, first};
use crate::text::previews::size;
use seedstorm_template::secrets::MASK;
use std::collections::VecDeque;

/// The shape of the statement that hands a mail over.
pub const MAIL: &str = "a mail";
const GREETINGS: [&str; 3] = ["EHLO", "HELO", "LHLO"];
/// The codes by which a server asks for more.
const SEND_THE_TEXT: u64 = 354;
const SEND_CREDENTIALS: u64 = 334;

pub(crate) const ROW: Row =
    Row { recognises: is_its, decoder: |_| Box::<Smtp>::default(), has_statements: true, store: None };

/// FTP begins with the same code, and only its client's first word differs.
fn is_its(opening: &Opening<'_>) -> bool {
    matches!(opening.answered, [b'2', b'2', b'0', b' ' | b'-' | b'\r', ..])
        && (opening.asked.is_empty() || is_a_greeting(opening.asked))
}

fn is_a_greeting(line: &[u8]) -> bool {
    GREETINGS.iter().any(|greeting| first(line, 4).eq_ignore_ascii_case(greeting.as_bytes()))
}

/// What the client sends next.
#[derive(Default)]
enum Turn {
    #[default]
    Greeting,
    Command,
    Credentials,
    /// The text of a mail, of which the last bytes so far are kept: its end may be cut anywhere.
    Text([u8; 4]),
}

#[derive(Default)]
struct Smtp {
    turn: Turn,
    /// The places of the messages that wait for their replies, each with whether it hands a mail over.
    unanswered: VecDeque<(usize, bool)>,
}

impl Decoder for Smtp {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if !said.is_client {
            return self.reply(cursor, said);
        }
        let ends_a_mail = match &mut self.turn {
            Turn::Text(last) => text(last, cursor, said).map(|()| true)?,
            Turn::Credentials => {
                cursor.line()?;
                said.name("credentials");
                said.text.say(&format!(" {MASK}"));
                false
            }
            Turn::Greeting | Turn::Command => self.command(cursor, said)?,
        };
        if let Some(session) = said.session.as_mut().filter(|_| ends_a_mail) {
            session.execute(&Command { shape: MAIL.into(), writes: vec![MAIL.into()], ..Command::default() });
        }
        (self.turn, said.is_request) = (Turn::Command, true);
        self.unanswered.push_back((said.place, ends_a_mail));
        Ok(())
    }
}

impl Smtp {
    /// True for the last chunk of a mail.
    fn command(&self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<bool, Stop> {
        // After `STARTTLS`, the next bytes are those of a handshake.
        if !first(cursor.rest(), 4).iter().all(u8::is_ascii_alphabetic) {
            return Err(Stop::Nonsense);
        }
        let line = cursor.line()?;
        if matches!(self.turn, Turn::Greeting) && !is_a_greeting(line) {
            return Err(Stop::Nonsense);
        }
        let words = Vec::from_iter(line.split(u8::is_ascii_whitespace));
        let verb = String::from_utf8_lossy(words[0]).to_ascii_uppercase();
        if !verb.bytes().all(|letter| letter.is_ascii_alphabetic()) {
            return Err(Stop::Nonsense);
        }
        said.name(&verb);
        match (verb.as_str(), &words[1..]) {
            ("AUTH", _) => said.text.say(&format!(" {MASK}")),
            ("BDAT", [length, rest @ ..]) => {
                let length = decimal(length).ok_or(Stop::Nonsense)?;
                cursor.content(length)?;
                said.text.say(&format!(" ({})", size(length)));
                return Ok(rest.first().is_some_and(|word| word.eq_ignore_ascii_case(b"LAST")));
            }
            _ => said.text.quote(&line[words[0].len()..]),
        }
        Ok(false)
    }

    /// All lines of a reply but its last have a dash after their code.
    fn reply(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let (code, line) = loop {
            if !first(cursor.rest(), 3).iter().all(u8::is_ascii_digit) {
                return Err(Stop::Nonsense);
            }
            let line = cursor.line()?;
            let code = line.get(..3).and_then(decimal).ok_or(Stop::Nonsense)?;
            if line.get(3) != Some(&b'-') {
                break (code, line);
            }
        };
        said.name(&code.to_string());
        said.text.quote(&line[3..]);
        let (place, ends_a_mail) = self.unanswered.pop_front().unzip();
        (said.answers, said.is_error) = (place, code >= 400);
        if let Some(session) = said.session.as_mut().filter(|_| said.is_error && ends_a_mail == Some(true)) {
            session.refuse(line, false);
        }
        self.turn = match self.turn {
            _ if code == SEND_THE_TEXT => Turn::Text(*b"\0\0\r\n"),
            _ if code == SEND_CREDENTIALS => Turn::Credentials,
            Turn::Greeting => Turn::Greeting,
            _ => Turn::Command,
        };
        Ok(())
    }
}

/// Up to the line that has only a dot. A mail may hold a link that grants access, so none of it is shown.
fn text(last: &mut [u8; 4], cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
    said.name(MAIL);
    let rest = cursor.rest();
    let end = rest.iter().position(|byte| {
        *last = [last[1], last[2], last[3], *byte];
        matches!(last, [b'\n', b'.', b'\r', b'\n'] | [_, b'\n', b'.', b'\n'])
    });
    cursor.take(end.map_or(rest.len(), |end| end + 1) as u64);
    cursor.settle();
    end.map(drop).ok_or(Stop::Short)
}
