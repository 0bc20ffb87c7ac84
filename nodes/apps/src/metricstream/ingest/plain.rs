//! Batches in plain JSON, read without an allocation a metric.
//!
//! The scanner never says what is wrong. At anything unusual (an escape, a `null`, a field that is unknown
//! or comes twice, a mistake) it gives up, and serde reads the whole body. What it does read are the metrics
//! that serde would have read, and they go through the same checks.

use super::super::command::{Kind, MAX_TAGS};
use super::{Given, MAX_METRICS, Metric, Tags, Text, TimeVisitor, gauge};
use serde::de::Visitor;
use std::borrow::Cow;

/// What a metric with one tag takes of a body, as a rule.
const USUAL_BYTES: usize = 64;
/// A float holds every number of fewer digits than there are powers here, and each of these, exactly.
const POWERS_OF_TEN: [f64; 16] =
    [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15];
/// Digits that always fit 64 bits.
const MAX_DIGITS: usize = 19;

/// A batch that was read to its end.
pub(super) struct Scanned<'a> {
    metrics: Vec<Found<'a>>,
    /// Those of all metrics, one after the other; each metric's in the order of their keys.
    tags: Vec<(&'a str, &'a str)>,
}

struct Found<'a> {
    name: &'a str,
    value: Given<'a>,
    kind: Kind,
    /// How many.
    tags: usize,
    timestamp: Option<u64>,
}

impl<'a> Scanned<'a> {
    /// Number of metrics.
    pub(super) fn count(&self) -> usize {
        self.metrics.len()
    }

    /// Shows every metric, with its number.
    pub(super) fn each(self, mut take: impl FnMut(u32, &Metric<'a>)) {
        let text = |text: &'a str| Text(Cow::Borrowed(text));
        let (mut all, mut tags) = (self.tags.into_iter(), Tags::default());
        for (number, found) in (0..).zip(self.metrics) {
            tags.0.clear();
            tags.0.extend(all.by_ref().take(found.tags).map(|(key, value)| (text(key), text(value))));
            let Found { name, value, kind, timestamp, .. } = found;
            let metric = Metric { name: text(name), value, kind, tags, timestamp };
            take(number, &metric);
            tags = metric.tags;
        }
    }
}

/// The batch in `text`, if it is plain and has 1 to [`MAX_METRICS`] metrics.
pub(super) fn scan(text: &str) -> Option<Scanned<'_>> {
    let mut scanner = Scanner { text, at: 0 };
    scanner.token(b'{')?;
    require(scanner.key()? == "metrics")?;
    scanner.token(b'[')?;
    let room = MAX_METRICS.min(text.len() / USUAL_BYTES);
    let (mut metrics, mut tags) = (Vec::with_capacity(room), Vec::with_capacity(room));
    loop {
        require(metrics.len() < MAX_METRICS)?;
        metrics.push(scanner.metric(&mut tags)?);
        if scanner.ends_with(b']')? {
            break;
        }
    }
    scanner.token(b'}')?;
    scanner.peek().is_none().then_some(Scanned { metrics, tags })
}

fn require(holds: bool) -> Option<()> {
    holds.then_some(())
}

/// Fills in a field that has not come before.
fn once<T>(field: &mut Option<T>, value: T) -> Option<()> {
    require(field.replace(value).is_none())
}

/// Where the first quote, backslash or control byte is. Eight bytes are looked at together.
#[inline]
fn first_special(bytes: &[u8]) -> Option<usize> {
    let all = |byte: u8| u64::from_le_bytes([byte; 8]);
    // The high bit of the first byte below `bound` is set, and none before it.
    let below = |word: u64, bound: u8| word.wrapping_sub(all(bound)) & !word & all(0x80);
    let (words, rest) = bytes.as_chunks::<8>();
    for (place, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = below(word, b' ') | below(word ^ all(b'"'), 1) | below(word ^ all(b'\\'), 1);
        if found != 0 {
            return Some(place * 8 + found.trailing_zeros() as usize / 8);
        }
    }
    let place = rest.iter().position(|byte| matches!(*byte, 0..=0x1f | b'"' | b'\\'))?;
    Some(words.len() * 8 + place)
}

struct Scanner<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Scanner<'a> {
    fn metric(&mut self, all_tags: &mut Vec<(&'a str, &'a str)>) -> Option<Found<'a>> {
        let (mut name, mut value, mut kind, mut tags, mut timestamp) = (None, None, None, None, None);
        self.token(b'{')?;
        loop {
            match self.key()? {
                "name" => once(&mut name, self.string()?)?,
                "value" => once(&mut value, self.value()?)?,
                "type" => once(&mut kind, self.kind()?)?,
                "tags" => once(&mut tags, self.tags(all_tags)?)?,
                "timestamp" => once(&mut timestamp, self.time()?)?,
                _ => return None,
            }
            if self.ends_with(b'}')? {
                break;
            }
        }
        let (kind, tags) = (kind.unwrap_or_else(gauge), tags.unwrap_or(0));
        Some(Found { name: name?, value: value?, kind, tags, timestamp })
    }

    fn kind(&mut self) -> Option<Kind> {
        match self.string()? {
            "counter" => Some(Kind::Counter),
            "gauge" => Some(Kind::Gauge),
            "histogram" => Some(Kind::Histogram),
            "summary" => Some(Kind::Summary),
            "set" => Some(Kind::Set),
            _ => None,
        }
    }

    /// Puts a metric's tags behind the others; gives how many they are.
    fn tags(&mut self, all: &mut Vec<(&'a str, &'a str)>) -> Option<usize> {
        self.token(b'{')?;
        if self.token(b'}').is_some() {
            return Some(0);
        }
        let begin = all.len();
        loop {
            require(all.len() - begin < MAX_TAGS)?;
            all.push((self.key()?, self.string()?));
            if self.ends_with(b'}')? {
                break;
            }
        }
        let own = &mut all[begin..];
        own.sort_unstable_by_key(|tag| tag.0);
        own.windows(2).all(|two| two[0].0 != two[1].0).then_some(own.len())
    }

    fn time(&mut self) -> Option<u64> {
        if self.peek()? == b'"' {
            return TimeVisitor.visit_str::<serde_json::Error>(self.string()?).ok().map(|time| time.0);
        }
        let (at_ms, count) = self.integer()?;
        (count <= MAX_DIGITS).then_some(at_ms)
    }

    fn value(&mut self) -> Option<Given<'a>> {
        if self.peek()? == b'"' {
            return Some(Given::Text(Cow::Borrowed(self.string()?)));
        }
        let begin = self.at;
        let negative = self.skip(b'-');
        let (mut digits, whole) = self.integer()?;
        let mut places = 0;
        if self.skip(b'.') {
            (digits, places) = self.digits(digits)?;
        }
        if whole + places < POWERS_OF_TEN.len() && !matches!(self.byte(), Some(b'e' | b'E')) {
            // Both are exact, so the division is the only rounding (Clinger 1990).
            let size = digits as f64 / POWERS_OF_TEN[places];
            return Some(Given::Number(if negative { -size } else { size }));
        }
        while matches!(self.byte(), Some(b'0'..=b'9' | b'e' | b'E' | b'+' | b'-')) {
            self.at += 1;
        }
        serde_json::from_str(self.text.get(begin..self.at)?).ok()
    }

    /// Like [`Scanner::digits`], at the beginning of a number, where a zero stands alone.
    fn integer(&mut self) -> Option<(u64, usize)> {
        let first = self.byte()?;
        self.digits(0).filter(|(_, count)| first != b'0' || *count == 1)
    }

    /// `number` with at least one digit more, and how many more. It wraps beyond [`MAX_DIGITS`] in all.
    fn digits(&mut self, mut number: u64) -> Option<(u64, usize)> {
        let begin = self.at;
        while let Some(digit) = self.byte().filter(u8::is_ascii_digit) {
            number = number.wrapping_mul(10).wrapping_add(u64::from(digit - b'0'));
            self.at += 1;
        }
        (self.at > begin).then_some((number, self.at - begin))
    }

    #[inline]
    fn key(&mut self) -> Option<&'a str> {
        let key = self.string()?;
        self.token(b':').map(|()| key)
    }

    #[inline(always)]
    fn string(&mut self) -> Option<&'a str> {
        self.token(b'"')?;
        let begin = self.at;
        self.at += first_special(self.text.as_bytes().get(begin..)?)?;
        let string = self.text.get(begin..self.at)?;
        self.skip(b'"').then_some(string)
    }

    /// What follows an item: true for `end`, false for a comma.
    #[inline]
    fn ends_with(&mut self, end: u8) -> Option<bool> {
        let byte = self.peek()?;
        self.at += 1;
        (byte == end || byte == b',').then_some(byte == end)
    }

    /// Goes past white space and `byte`, if that comes next.
    #[inline]
    fn token(&mut self, byte: u8) -> Option<()> {
        require(self.skip(byte) || (self.peek()? == byte && self.skip(byte)))
    }

    /// Goes past white space; gives the byte behind it.
    #[inline]
    fn peek(&mut self) -> Option<u8> {
        while matches!(self.byte()?, b' ' | b'\n' | b'\r' | b'\t') {
            self.at += 1;
        }
        self.byte()
    }

    /// Goes past `byte`, if that is the very next one.
    #[inline]
    fn skip(&mut self, byte: u8) -> bool {
        let is_next = self.byte() == Some(byte);
        if is_next {
            self.at += 1;
        }
        is_next
    }

    #[inline]
    fn byte(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Batch, sort};
    use super::*;
    use platform::partition;
    use proptest::prelude::*;

    /// All of a metric, with the bits of its number.
    fn shown(metric: &Metric<'_>) -> String {
        let value = match &metric.value {
            Given::Number(number) => format!("{:x}", number.to_bits()),
            Given::Text(text) => format!("{text:?}"),
        };
        let tags: Vec<_> = metric.tags.0.iter().map(|(key, value)| (&key.0, &value.0)).collect();
        format!("{:?} {value} {:?} {tags:?} {:?}", metric.name.0, metric.kind, metric.timestamp)
    }

    fn by_scanner(body: &str) -> Option<Vec<String>> {
        let mut all = Vec::new();
        scan(body)?.each(|_, metric| all.push(shown(metric)));
        Some(all)
    }

    fn by_serde(body: &str) -> Option<Vec<String>> {
        let batch: Batch<'_> = serde_json::from_str(body).ok()?;
        Some(batch.metrics.iter().map(shown).collect())
    }

    const STRING: &str = "\"[a-c !#~\u{7f}é€]{0,20}\"";
    const SHORT: &str = r"-?(0|[1-9][0-9]{0,8})(\.[0-9]{1,9})?";
    const LONG: &str = r"-?(0|[1-9][0-9]{0,22})(\.[0-9]{1,22})?([eE][+-]?[0-9]{1,2})?";
    const KIND: &str = "\"(counter|gauge|histogram|summary|set)\"";
    const TIME: &str = "0|[1-9][0-9]{0,18}|\"2024-11-25T20:59:2[0-9]Z\"";
    const SPACE: &str = "[ \n\r\t]{0,2}";

    fn metric() -> impl Strategy<Value = String> {
        let tags = proptest::collection::btree_map("[a-d]{0,2}", STRING, 0..4)
            .prop_map(|tags| tags.iter().map(|(key, value)| format!("\"{key}\":{value}")).collect::<Vec<_>>())
            .prop_shuffle()
            .prop_map(|tags| format!("{{{}}}", tags.join(",")));
        let others = (proptest::option::of(KIND), proptest::option::of(tags), proptest::option::of(TIME));
        (STRING, prop_oneof![SHORT, LONG, STRING], others, SPACE)
            .prop_map(|(name, value, (kind, tags, time), space)| {
                let keys = ["name", "value", "type", "tags", "timestamp"];
                let fields = keys.into_iter().zip([Some(name), Some(value), kind, tags, time]);
                let written = fields.filter_map(|(key, value)| {
                    value.map(|value| format!("{space}\"{key}\"{space}:{space}{value}{space}"))
                });
                written.collect::<Vec<_>>()
            })
            .prop_shuffle()
            .prop_map(|fields| format!("{{{}}}", fields.join(",")))
    }

    fn batch(metrics: &[String]) -> String {
        format!("{{\"metrics\": [{}]}}\n", metrics.join(", "))
    }

    fn body() -> impl Strategy<Value = String> {
        proptest::collection::vec(metric(), 1..4).prop_map(|metrics| batch(&metrics))
    }

    /// What is put into a body to spoil it, or not.
    fn piece() -> impl Strategy<Value = String> {
        prop_oneof![
            r#"[\x00\x0c\x1f\n "\\,:{}\[\]0-9.eE+-]{0,2}"#,
            r#"null|\\u0061|"name":"n",|"a":"",|"x":1,"#
        ]
    }

    proptest! {
        #[test]
        fn plain_bodies_are_read_as_serde_reads_them(body in body()) {
            let found = by_scanner(&body);
            prop_assert!(found.is_some());
            prop_assert_eq!(found, by_serde(&body));
        }

        #[test]
        fn nothing_else_is_read_otherwise(body in body(), piece in piece(), cut in 0usize..3) {
            let places: Vec<usize> = (0..=body.len()).filter(|at| body.is_char_boundary(*at)).collect();
            for (from, to) in places.iter().zip(&places[cut..]) {
                let changed = [&body[..*from], piece.as_str(), &body[*to..]].concat();
                if let Some(found) = by_scanner(&changed) {
                    prop_assert_eq!(Some(found), by_serde(&changed), "{}", changed);
                }
            }
        }

        #[test]
        fn numbers_have_the_same_bits(numbers in proptest::collection::vec(prop_oneof![SHORT, LONG], 50)) {
            let metric = |number: &String| format!("{{\"name\":\"n\",\"value\":{number}}}");
            let body = batch(&numbers.iter().map(metric).collect::<Vec<_>>());
            prop_assert_eq!(by_scanner(&body), by_serde(&body));
        }
    }

    #[test]
    fn what_serde_refuses_is_left_to_it() {
        let tags = |count: usize| {
            let tags: Vec<String> = (0..count).map(|key| format!(r#""{key}":"""#)).collect();
            format!(r#"1,"tags":{{{}}}"#, tags.join(","))
        };
        let body = |rest: &str| batch(&[format!(r#"{{"name":"n","value":{rest}}}"#)]);
        assert!(by_scanner(&body(&tags(MAX_TAGS))).is_some());
        let too_many = tags(MAX_TAGS + 1);
        let numbers = ["01", "1.", ".5", "-", "- 1", "+1", "1e", "1e999", "1,"];
        let fields = [
            too_many.as_str(),
            r#"1,"value":1"#,
            r#"1,"tags":{"a":"1","b":"","a":"2"}"#,
            r#"1,"timestamp":18446744073709551616"#,
            r#"1,"timestamp":1.0"#,
        ];
        for rest in numbers.into_iter().chain(fields) {
            assert_eq!((by_scanner(&body(rest)), by_serde(&body(rest))), (None, None), "{rest}");
        }
    }

    #[test]
    fn more_names_than_are_remembered_go_to_their_groups() {
        let name = |number: u32| format!("n{}", number % 300);
        let metric = |number: u32| format!(r#"{{"name":"{}","value":1}}"#, name(number));
        let body = batch(&(0..900).map(metric).collect::<Vec<_>>());
        let sorted = sort(body.as_bytes(), 7).unwrap();
        for group in 1..=7 {
            let expected = (0..900).filter(|number| partition::group_of(&name(*number), 7) == group);
            assert!((0..900).map_while(|point| sorted.metric(group, point)).eq(expected), "{group}");
        }
    }
}
