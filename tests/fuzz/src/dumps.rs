//! What programs print when they crash, and when they are asked for their stacks.

use crate::Target;
use seedstorm_story::dumps::{Language, Process, calls_in_dump, calls_of_error, error_of, reason, stacks_of};

const SEEDS: [&str; 5] = [
    "panic: a\n\ngoroutine 1 [IO wait]:\ninternal/poll.runtime_pollWait(0x7f, 0x72)\n\t/a.go:1\nmain.f()\n\t/b/c.go:2\n",
    "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n    g()\nKeyError: a\n\
     Thread 0x01 (most recent call first):\n  File \"a.py\", line 1 in f\n",
    "\"a\" nid=0x1 b\n\tat a.B.c(B.java:1)\n\t- waiting to lock <0x1> (a B)\n\t- locked <0x2> (a B)\n\n\
     Caused by: a.Error\n\tat a.B.c(B.java:1)\n",
    "thread 'main' panicked at src/a.rs:1:2:\nb\n{\"level\":\"fatal\"}\n<Error> a b\n\n0. c\n",
    "a: b.c:1: f: Assertion `0' failed.\na (pid 1) crashed with SIGABRT\n  #0 f (b.c:1)\n",
];

/// The decoders.
pub const TARGETS: &[Target] =
    &[Target { name: "crash_output", run: read, seeds: || SEEDS.map(Vec::from).into() }];

fn read(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let lines = Vec::from_iter(text.lines());
    assert!(error_of(&lines).is_none_or(|error| error.lines.iter().all(|index| *index < lines.len())));
    assert!(reason(&lines, 0, true, |_| false).is_none_or(|words| text.contains(words)));
    for language in [Language::Go, Language::Java, Language::Python] {
        assert!(calls_in_dump(language, &text, (1, 1)).iter().all(|it| text.contains(&it.file)));
    }
    assert!(calls_of_error(&text, &["error"]).len() <= text.len());
    let process = |language| Process { dump: Some((language, text.to_string())), ..Process::default() };
    let stacks = stacks_of(&[Language::Go, Language::Java, Language::Python].map(process), 0);
    for thread in stacks.iter().flat_map(|stacks| &stacks.own_threads) {
        assert!(thread.own_frame.is_none_or(|own| own < thread.frames.len()));
    }
}
