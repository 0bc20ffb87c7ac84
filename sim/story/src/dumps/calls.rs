//! The stack of one thread with whole paths: from a runtime's dump, or from the traceback of one error in a log.

use super::frame::{Frame, Owner};
use super::{Language, errors, go, java, python};

/// A message may have so many lines before its first frame.
const LONGEST_MESSAGE: usize = 6;

/// One frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// As the program has it.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// With its class or its package.
    pub function: String,
    /// Its file belongs to a package that was installed. The frames of runtimes are left out.
    pub is_installed: bool,
}

fn calls<'a>(frames: impl IntoIterator<Item = Frame<'a>>) -> Vec<Call> {
    let call = |frame: Frame<'_>| {
        let (file, line) = frame.source.filter(|_| frame.owner != Owner::Runtime)?;
        let (function, is_installed) =
            (frame.function.trim_start_matches("async ").to_owned(), frame.owner == Owner::Library);
        Some(Call { file: file.to_owned(), line, function, is_installed })
    };
    frames.into_iter().filter_map(call).collect()
}

/// Of the thread with this id and this pointer, the innermost first. Go prints the goroutine that a signal has hit first.
pub fn calls_in_dump(language: Language, dump: &str, (id, pointer): (u32, u64)) -> Vec<Call> {
    let lines = Vec::from_iter(dump.lines());
    let after = |is_its: &dyn Fn(&str) -> bool| {
        lines.iter().position(|it| is_its(it)).map_or(lines.len(), |it| it + 1)
    };
    calls(match language {
        Language::Go => go::frames(&lines, after(&|it| go::header(it).is_some_and(|(id, _)| id > 0))),
        Language::Python => python::frames(&lines, after(&|it| python::header(it) == Some(pointer))),
        Language::Java => java::frames_of(&lines, id.into()),
    })
}

/// Of the first error in a log whose message has one of these `signs`, in small letters. A log in JSON may hold it too.
pub fn calls_of_error(log: &str, signs: &[&str]) -> Vec<Call> {
    let log = log.replace("\\n", "\n").replace("\\\"", "\"").replace("\\t", "\t");
    let lines = Vec::from_iter(log.lines());
    let of = |at: usize| {
        let mut next = (at + 1..lines.len()).take(LONGEST_MESSAGE);
        let later = next.find(|it| errors::is_call(lines[*it])).into_iter().flat_map(|first| &lines[first..]);
        let later = later.take_while(|it| errors::is_call(it)).filter_map(|it| errors::call(it, 0));
        let earlier = lines[..at].iter().rev().take_while(|it| it.starts_with(' '));
        [calls(earlier.filter_map(|it| python::frame(it, 0))), calls(later)]
            .into_iter()
            .find(|it| !it.is_empty())
    };
    let has_a_sign = |at: &usize| signs.iter().any(|sign| lines[*at].to_lowercase().contains(sign));
    (0..lines.len()).filter(has_a_sign).find_map(of).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn places(calls: &[Call]) -> Vec<String> {
        let own = calls.iter().filter(|it| !it.is_installed);
        own.map(|it| format!("{}:{} {}", it.file, it.line, it.function)).collect()
    }

    #[test]
    fn a_dump_gives_the_one_thread() {
        let python = "Thread 0x10 (most recent call first):\n  File \"/app/a.py\", line 1 in idle\n\n\
            Thread 0x20 (most recent call first):\n  File \"/usr/lib/python3.11/socket.py\", line 5 in send\n  \
            File \"/app/shop.py\", line 7 in pay\n";
        assert_eq!(places(&calls_in_dump(Language::Python, python, (1, 0x20))), ["/app/shop.py:7 pay"]);
        assert_eq!(calls_in_dump(Language::Python, python, (1, 0x30)), []);
        let go = "goroutine 0 [idle]:\n\ngoroutine 9 [syscall]:\nnet.(*conn).Write(0x1)\n\t/go/src/net/net.go:9 +0x1\n\
            main.pay(0x1)\n\t/src/main.go:40 +0x2\n\ngoroutine 1 [IO wait]:\nmain.main()\n\t/src/main.go:3\n";
        assert_eq!(places(&calls_in_dump(Language::Go, go, (1, 0))), ["/src/main.go:40 main.pay"]);
    }

    #[test]
    fn only_the_error_with_the_sign_counts() {
        let node = "Error: other\n    at tick (/app/timer.js:1:1)\nerror: syntax error at or near \"QZDATE\"\n    \
            at /app/node_modules/pg/lib/client.js:5:1\n    at async pay (file:///app/shop.js:12:3) {\n";
        assert_eq!(places(&calls_of_error(node, &["qzdate"])), ["/app/shop.js:12 pay"]);
        assert_eq!(calls_of_error(node, &["qzsert"]), []);
        let json = r#"{"stack":"Error: EIO: i/o error\n    at save (/app/store.js:4:9)","level":50}"#;
        assert_eq!(places(&calls_of_error(json, &["i/o error"])), ["/app/store.js:4 save"]);
        let python = "Traceback (most recent call last):\n  File \"/app/web.py\", line 2, in serve\n    pay()\n  \
            File \"/app/shop.py\", line 7, in pay\n    run()\nSyntaxError: near QZDATE\n";
        assert_eq!(
            places(&calls_of_error(python, &["qzdate"])),
            ["/app/shop.py:7 pay", "/app/web.py:2 serve"]
        );
    }
}
