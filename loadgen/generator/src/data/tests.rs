//! Files as they are saved in practice, files that must be refused, and generated ones.

use super::*;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

fn parse(text: &str) -> Result<Table, DataError> {
    Table::parse(text.as_bytes(), &Layout::default())
}

/// The header and the rows, with `/` between cells.
fn lines(table: Result<Table, DataError>) -> Vec<String> {
    let table = table.expect("a table");
    [table.columns].into_iter().chain(table.rows).map(|row| row.join("/")).collect()
}

fn named(names: &[&str]) -> Layout {
    Layout { columns: Some(names.iter().map(|name| (*name).to_owned()).collect()), ..Layout::default() }
}

#[test]
fn ordinary_files_read_like_a_clean_one() {
    for text in [
        "user,pin\nann,007\nbob,1.10\n",
        "\u{feff}user;pin\r\nann;007\r\nbob;1.10",
        "user\tpin\rann\t007\rbob\t1.10\r",
        "user|pin\nann|007\nbob|1.10\n",
        "sep=:\r\nuser:pin\r\nann:007\r\nbob:1.10\r\n",
        "Test users\n\nuser,pin\nann,007\nbob,1.10\n",
        "Users, staging;\n;\nuser;pin\nann;007\n;\n\n  \nbob;1.10\n;\n",
        "# Exported by Ann, 2027\n#\nuser,pin\nann,007\n# later\nbob,1.10\n",
        " user ,pin ,\nann,007,\nbob,1.10,,\n",
        "\"user\", \"pin\"\nann, \"007\"\nbob, 1.10\n",
        ",user,pin\n0,ann,007\n1,bob,1.10\n",
        "user,,pin\nann,,007\n\u{feff}user,,pin\nbob,,1.10\n",
        "{\"user\":\"ann\",\"pin\":\"007\"}\r\n\r\n{\"pin\":1.10,\"user\":\"b\\u006fb\"}",
        "// users\n[\n {\"user\": \"ann\",\n  \"pin\": \"007\"},\n {\"user\": \"bob\", \"pin\": 1.10}\n]\n",
    ] {
        assert_eq!(lines(parse(text)), ["user/pin", "ann/007", "bob/1.10"], "{text:?}");
    }
}

#[test]
fn cells_stay_as_they_are_written() {
    assert_eq!(lines(parse("a;b\nx;1,5\n y ;2,5\n")), ["a/b", "x/1,5", " y /2,5"]);
    assert_eq!(lines(parse("a,b\n\"1\r\n\"\"2\"\",\",5\"\n#3,\n")), ["a/b", "1\r\n\"2\",/5\"", "#3/"]);
    assert_eq!(lines(parse("term\nred\nred, green\n#fff\n")), ["term", "red", "red, green", "#fff"]);
    assert_eq!(lines(parse("a, b, c\n1, 2, 3\n4,\"5,6\", 7\n")), ["a/b/c", "1/2/3", "4/5,6/7"]);
    assert_eq!(lines(parse("#,id\n1,{0-1}\n")), ["#/id", "1/{0-1}"]);
    let json = "{\"a\":null,\"b\":[1, {}]}\n{\"c\":123456789012345678901234567890}";
    assert_eq!(lines(parse(json)), ["a/b/c", "null/[1, {}]/", "//123456789012345678901234567890"]);
}

#[test]
fn spreadsheets_encodings_are_recognised() {
    let read = |bytes: &[u8]| Table::parse(bytes, &Layout::default());
    for text in ["\u{feff}a\tb\r\nZoë\t€\r\n", "a\tb\r\nZoë\t€\r\n"] {
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            assert_eq!(
                lines(read(&text.encode_utf16().flat_map(order).collect::<Vec<u8>>())),
                ["a/b", "Zoë/€"]
            );
        }
    }
    assert_eq!(lines(read(b"a;b\nZo\xeb;\x80\n")), ["a/b", "Zoë/€"]);
    // UTF-8 with a stray byte, and Russian in Windows-1251.
    for bytes in [&b"a;b\nZo\xc3\xab;\x80\n"[..], b"a;b\n\xcc\xee\xf1\xea\xe2\xe0;1\n"] {
        assert_eq!(read(bytes), Err(DataError { file: None, line: Some(2), cause: Cause::Encoding }));
    }
    assert!(read(b"PK\x03\x04\x14\0").expect_err("a workbook").to_string().contains(".xlsx"));
}

#[test]
fn a_refusal_names_line_and_cause_and_no_cell() {
    let ragged = |found| Cause::Ragged { found, expected: 2, delimiter: ',' };
    for (text, line, cause) in [
        ("a,b;c\nsecret,2;3\n", 1, Cause::TwoDelimiters(',', ';')),
        ("a,b\r\n\"1\r\n\",2\r\n\r\nsecret\r\n", 5, ragged(1)),
        ("a,b\r1,2\rsecret,2,3\r", 3, ragged(3)),
        ("\nsecret,b,secret\n1,2,3\n", 2, Cause::DuplicateColumn(1, 3)),
        ("a,,b\n1,secret,3\n", 2, Cause::UnnamedColumn(2)),
        ("a,b\n1,\"secret\n2,3\n", 2, Cause::OpenQuote),
        ("a,b\n1,\"secret\n2,\"x\"\n", 2, Cause::TextAfterQuote),
        ("#a,b\nsecret,2\n3,4\n", 1, Cause::TwoHeaders { if_header: 0, if_title: 1 }),
        ("name\nsecret, A\nRoe, B\n", 1, Cause::TwoHeaders { if_header: 0, if_title: 1 }),
        ("Users\n\nname\nsecret\n", 1, Cause::TwoHeaders { if_header: 0, if_title: 2 }),
        ("{\"a\":1}\n\"secret\"\n", 2, Cause::NotAnObject),
        ("{\"a\":1}\n{\"a\":secret}\n", 2, Cause::Json("expected value".to_owned())),
        ("{\"secret\":1,\"secret\":2}", 1, Cause::BadKey(2)),
        ("[{\"a\":\"secret\"},", 1, Cause::Json("the array must end where the file does".to_owned())),
    ] {
        let error = parse(text).expect_err(text);
        assert!(!format!("{error} {error:?}").contains("secret"), "{error}");
        assert_eq!((error.line, error.cause), (Some(line), cause), "{text:?}");
    }
    for text in ["", "a,b\n", "a,b\n,\n", "# nothing\n"] {
        assert_eq!(parse(text), Err(Cause::NoRows.into()), "{text:?}");
    }
    assert_eq!(format!("{:?}", parse("secret\nsecret\n").expect("a table")), "Table(1 columns, 1 rows)");
}

#[test]
fn the_layout_settles_what_is_ambiguous() {
    let read = |text: &str, layout: Layout| Table::parse(text.as_bytes(), &layout);
    let skip = |lines| Layout { skip: Some(lines), ..Layout::default() };
    let delimiter = |delimiter| Layout { delimiter: Some(delimiter), ..Layout::default() };
    assert_eq!(lines(read("a,b;c\n1,2;3\n", delimiter(';'))), ["a,b/c", "1,2/3"]);
    assert_eq!(lines(read("#a,b\n1,2\n3,4\n", skip(0))), ["a/b", "1/2", "3/4"]);
    assert_eq!(lines(read("#a,b\n1,2\n3,4\n", skip(1))), ["1/2", "3/4"]);
    assert_eq!(lines(read("name\nDoe, A\nRoe, B\n", skip(0))), ["name", "Doe, A", "Roe, B"]);
    assert_eq!(lines(read("# note\n#1;2\n3;4\n", named(&["a", "b"]))), ["a/b", "#1/2", "3/4"]);
    assert_eq!(lines(read("a,b\n1,2\n", named(&["a", "b"]))), ["a/b", "1/2"]);
    assert_eq!(lines(read("1,2\n", named(&["a"]))), ["a", "1,2"]);
    assert_eq!(lines(read("x,x\n1,2\n", Layout { skip: Some(1), ..named(&["a", "b"]) })), ["a/b", "1/2"]);
    let cause = |text, layout| read(text, layout).expect_err("refused").cause;
    assert_eq!(
        cause("1;2\n", named(&["a", "b", "c"])),
        Cause::Ragged { found: 2, expected: 3, delimiter: ';' }
    );
    assert!(matches!(cause("1\n", named(&["a", "b"])), Cause::Ragged { found: 1, delimiter: ',', .. }));
    assert_eq!(cause("1,2\n", named(&["a", "a"])), Cause::BadColumns);
    assert_eq!(cause("a§b\n1§2\n", delimiter('§')), Cause::BadDelimiter);
    assert_eq!(cause("{\"a\":1}\n", delimiter(',')), Cause::NotCsv);
    assert_eq!(cause("a\n1\n", skip(usize::MAX)), Cause::NoRows);
}

#[test]
fn what_is_past_a_limit_is_refused() {
    let unit = |table: Result<Table, DataError>| match table.expect_err("too large").cause {
        Cause::TooLarge { unit, .. } => unit,
        other => panic!("{other}"),
    };
    assert_eq!(unit(Table::parse(&vec![0; MAX_BYTES + 1], &Layout::default())), "MiB");
    assert_eq!(unit(parse(&format!("a,b\n1,2{}\n", ",".repeat(MAX_COLUMNS)))), "columns");
    // A small file whose table is not: every object has a key of its own.
    assert_eq!(unit(parse(&(0..3000).map(|key| format!("{{\"{key}\":1}}\n")).collect::<String>())), "cells");
}

#[test]
fn an_error_names_the_file() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("users.csv");
    let read = || Table::read(&path, &Layout::default());
    assert!(read().expect_err("missing").to_string().contains("users.csv: cannot be read: "));
    std::fs::write(&path, "a,b\n1\n").expect("written");
    assert!(read().expect_err("ragged").to_string().contains("users.csv: line 2: 1 cell(s)"));
}

fn tables() -> impl Strategy<Value = Table> {
    (2_usize..5)
        .prop_flat_map(|width| vec(vec("[a-zé#\"][a-z0-9é ,;|\t\"\r\n#]{0,6}", width), 1..6))
        .prop_map(|rows| Table {
            columns: (0..rows[0].len()).map(|place| format!("Column{place}")).collect(),
            rows,
        })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn what_a_csv_writer_wrote_is_read_back(
        table in tables(), delimiter in "[,;\t|]", above in "(|\u{feff}|My users\r\n\r\n|# A note\n)", all_quoted: bool,
    ) {
        let style = if all_quoted { csv::QuoteStyle::Always } else { csv::QuoteStyle::Necessary };
        let mut builder = csv::WriterBuilder::new();
        let mut writer = builder.delimiter(delimiter.as_bytes()[0]).quote_style(style).from_writer(above.into_bytes());
        for row in [&table.columns].into_iter().chain(&table.rows) {
            writer.write_record(row)?;
        }
        let read = Table::parse(&writer.into_inner()?, &Layout::default())?;
        prop_assert_eq!((read.columns, read.rows), (table.columns, table.rows));
    }

    #[test]
    fn what_a_json_writer_wrote_is_read_back(table in tables(), as_array: bool) {
        let object = |row: &Vec<String>| table.columns.iter().cloned().zip(row.clone()).collect();
        let objects: Vec<serde_json::Value> = table.rows.iter().map(object).collect();
        let one_a_line = objects.iter().map(|object| format!("{object}\n")).collect();
        let read = parse(&if as_array { serde_json::to_string_pretty(&objects)? } else { one_a_line })?;
        prop_assert_eq!((&read.columns, &read.rows), (&table.columns, &table.rows));
    }

    #[test]
    fn any_text_is_a_whole_table_or_an_error(
        text in "(a|é|,|;|\"|\n|\r| |#|\\{\"|\":|\\}|\\[|\\]|sep=|\u{feff}){0,24}",
        skip in proptest::option::of(0_usize..3),
        has_names: bool,
    ) {
        let layout = Layout { skip, ..if has_names { named(&["x", "y"]) } else { Layout::default() } };
        if let Ok(table) = Table::parse(text.as_bytes(), &layout) {
            prop_assert!(!table.rows.is_empty() && !table.columns.iter().any(String::is_empty));
            prop_assert!(table.rows.iter().all(|row| row.len() == table.columns.len()));
        }
    }
}
