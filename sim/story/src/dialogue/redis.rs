//! The commands of Redis, word by word.

use super::frames::{Reader, Stop, decimal, line, part, text};
use super::pattern::{LONGEST_KEY, key_pattern};
use super::statement::{Command, Control, Dialect, Login, Session, UNKNOWN};

const MOST_WORDS: usize = 256;
/// Commands that touch no data.
const IDLE: &str = "ACL ASKING AUTH CLIENT CLUSTER COMMAND CONFIG ECHO FUNCTION HELLO INFO MODULE MONITOR PING \
    PSUBSCRIBE PSYNC PUBSUB PUNSUBSCRIBE QUIT READONLY READWRITE REPLCONF ROLE SCRIPT SELECT SENTINEL SLOWLOG SSUBSCRIBE \
    SUBSCRIBE SUNSUBSCRIBE SYNC TIME UNSUBSCRIBE";
/// Any other command is taken to write.
const READS: &str = "BITCOUNT BITPOS DUMP EXISTS EXPIRETIME FT.AGGREGATE FT.SEARCH GEODIST GEOHASH GEOPOS GEOSEARCH GET \
    GETBIT GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HRANDFIELD HSCAN HSTRLEN HTTL HVALS JSON.GET JSON.MGET KEYS \
    LINDEX LLEN LPOS LRANGE MEMORY MGET OBJECT PEXPIRETIME PFCOUNT PTTL SCARD SDIFF SINTER SINTERCARD SISMEMBER SMEMBERS \
    SMISMEMBER SRANDMEMBER SSCAN STRLEN SUNION TOUCH TTL TYPE WATCH XINFO XLEN XPENDING XRANGE XREAD XREVRANGE ZCARD ZCOUNT \
    ZDIFF ZINTER ZLEXCOUNT ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX \
    ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION";

#[derive(Default)]
pub(super) struct Redis {
    words: Vec<Vec<u8>>,
    words_to_come: usize,
}

impl Reader for Redis {
    fn request(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        match (bytes[0], self.words_to_come) {
            (b'*', 0) | (b'$', 1..) => {}
            (b'\r' | b'\n', 0) => return Ok(1),
            _ => return Err(Stop::Opaque),
        }
        let head = line(bytes)?;
        let number = decimal(&head[1..])?;
        if self.words_to_come == 0 {
            self.words_to_come = number;
            return Ok(head.len());
        }
        if self.words.len() < MOST_WORDS {
            self.words.push(part(bytes, head.len(), number.min(LONGEST_KEY))?.to_vec());
        }
        self.words_to_come -= 1;
        if self.words_to_come == 0 {
            execute(&String::from_utf8_lossy(&self.words[0]).to_ascii_uppercase(), &self.words[1..], session);
            self.words.clear();
        }
        Ok(number.saturating_add(head.len() + 2))
    }
}

fn execute(name: &str, arguments: &[Vec<u8>], session: &mut Session) {
    let login = session.login.get_or_insert_with(|| Login::anonymous(Dialect::Redis));
    match (name, if name == "HELLO" { behind("AUTH", arguments) } else { arguments }) {
        ("AUTH", [password]) => login.password = text(password),
        ("AUTH" | "HELLO", [user, password, ..]) => {
            (login.user, login.password) = (text(user), text(password))
        }
        _ => {}
    }
    let is_among = |names: &str| names.split(' ').any(|it| it == name);
    if is_among(IDLE) {
        return;
    }
    let step = if name.starts_with("MSET") { 2 } else { 1 };
    let keys = Vec::from_iter(keys(name, arguments).iter().step_by(step).map(|key| key_pattern(key)));
    let shape = keys.first().map_or_else(|| name.to_owned(), |key| format!("{name} {key}"));
    let mut command = Command { shape, ..Command::default() };
    match name {
        "MULTI" => command.control = Some(Control::Begin),
        "EXEC" => command.control = Some(Control::COMMIT),
        "DISCARD" | "RESET" => command.control = Some(Control::ROLLBACK),
        "EVAL" | "EVALSHA" | "FCALL" | "FLUSHALL" | "FLUSHDB" => {
            command.writes = [vec![UNKNOWN.into()], keys].concat()
        }
        _ if is_among(READS) || name.ends_with("_RO") => command.reads = keys,
        _ => command.writes = keys,
    }
    session.execute(&command);
}

fn keys<'a>(name: &str, arguments: &'a [Vec<u8>]) -> &'a [Vec<u8>] {
    let counted = |at: usize| (at + 1, arguments.get(at).and_then(|count| decimal(count).ok()).unwrap_or(0));
    let (start, count) = match name.trim_end_matches("_RO") {
        "SCAN" | "WAIT" | "WAITAOF" | "FLUSHALL" | "FLUSHDB" => (0, 0),
        "EVAL" | "EVALSHA" | "FCALL" | "BLMPOP" | "BZMPOP" => counted(1),
        "LMPOP" | "ZMPOP" | "SINTERCARD" | "ZDIFF" | "ZINTER" | "ZUNION" => counted(0),
        "DEL" | "UNLINK" | "EXISTS" | "WATCH" | "MGET" | "MSET" | "MSETNX" | "SDIFF" | "SINTER"
        | "SUNION" => (0, arguments.len()),
        "BLPOP" | "BRPOP" | "BZPOPMIN" | "BZPOPMAX" => (0, arguments.len().saturating_sub(1)),
        "RENAME" | "RENAMENX" | "COPY" | "SMOVE" | "LMOVE" | "BLMOVE" | "RPOPLPUSH" | "BRPOPLPUSH" => (0, 2),
        "BITOP" | "MEMORY" | "OBJECT" | "XGROUP" | "XINFO" => (1, 1),
        "XREAD" | "XREADGROUP" => {
            let keys_and_ids = behind("STREAMS", arguments).len();
            (arguments.len() - keys_and_ids, keys_and_ids / 2)
        }
        _ => (0, 1),
    };
    let rest = arguments.get(start..).unwrap_or_default();
    &rest[..count.min(rest.len())]
}

fn behind<'a>(word: &str, arguments: &'a [Vec<u8>]) -> &'a [Vec<u8>] {
    arguments
        .iter()
        .position(|it| it.eq_ignore_ascii_case(word.as_bytes()))
        .map_or(&[], |at| &arguments[at + 1..])
}
