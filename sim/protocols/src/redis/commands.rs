//! What the commands of Redis do to keys and to a transaction.

use crate::Protocol;
use crate::pattern::key_pattern;
use crate::statement::{Command, Control, Login, Session, UNKNOWN};
use crate::stream::{decimal, text};

/// Commands whose replies are messages from a queue.
const TAKES: &str = "BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN LMOVE LMPOP LPOP RPOP RPOPLPUSH XREAD \
    XREADGROUP ZMPOP ZPOPMAX ZPOPMIN";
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

/// Gives the queue from which the command takes a message.
pub(super) fn execute(name: &str, arguments: &[&[u8]], session: &mut Session) -> Option<String> {
    let login = session.login.get_or_insert_with(|| Login::anonymous(Protocol::Resp));
    match (name, if name == "HELLO" { behind("AUTH", arguments) } else { arguments }) {
        ("AUTH", [password]) => login.password = text(password),
        ("AUTH" | "HELLO", [user, password, ..]) => {
            (login.user, login.password) = (text(user), text(password))
        }
        _ => {}
    }
    let is_among = |names: &str| names.split(' ').any(|it| it == name);
    if is_among(IDLE) {
        return None;
    }
    let step = if name.starts_with("MSET") { 2 } else { 1 };
    let keys = Vec::from_iter(keys(name, arguments).iter().step_by(step).map(|key| key_pattern(key)));
    let shape = keys.first().map_or_else(|| name.to_owned(), |key| format!("{name} {key}"));
    let queue = keys.first().filter(|_| is_among(TAKES)).cloned();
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
    queue
}

fn keys<'a>(name: &str, arguments: &'a [&'a [u8]]) -> &'a [&'a [u8]] {
    let counted =
        |at: usize| (at + 1, arguments.get(at).and_then(|count| decimal(count)).unwrap_or(0) as usize);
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

fn behind<'a>(word: &str, arguments: &'a [&'a [u8]]) -> &'a [&'a [u8]] {
    arguments
        .iter()
        .position(|it| it.eq_ignore_ascii_case(word.as_bytes()))
        .map_or(&[], |at| &arguments[at + 1..])
}
