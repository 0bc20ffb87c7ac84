//! Makes a golden data folder: `cargo run -p tests --example golden -- FOLDER [FORMAT]`, of the newest cluster format
//! that the nodes speak or of an older one. With `backup` in place of the format: a golden back-up of such a cluster.
//!
//! A real cluster of one control node and three workers takes some thousand small writes, keyed and
//! plain, with logs cut so short that compaction happens many times. Then it ends, and the folder gets
//! each node's store and log, compressed, and `expected.json`: every value that was acknowledged, by series. Since format 3
//! the other four systems have data too, and `answers.json` says what they answered.
//! To be run once, before a format changes; what it made is never made again.

#![allow(clippy::disallowed_methods, reason = "a tool beside the nodes, not a part of them")]

use anyhow::Context;
use client::{Client, ClientOptions};
use flate2::Compression;
use flate2::write::GzEncoder;
use server::backup::BackupOptions;
use server::options::Tuning;
use server::{Cluster, EmbeddedOptions};
use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

/// How the names of a store's files begin. Without its log it counts as damaged.
const KEPT: [&str; 3] = ["replica.store", "replica.journal", "replica.log-"];
const SERIES: u64 = 24;
const VALUES: u64 = 100;

fn main() -> anyhow::Result<()> {
    let Some(folder) = std::env::args().nth(1) else { anyhow::bail!("name the folder to write") };
    let newest = Tuning::default().format;
    let what = std::env::args().nth(2);
    let backup = what.as_deref() == Some("backup");
    let format = what.filter(|_| !backup).map_or(Ok(newest), |format| format.parse());
    let format = format.context("FORMAT is a number, or `backup`")?;
    let data = std::env::temp_dir().join(format!("golden-{}", std::process::id()));
    let tuning = Tuning {
        compact_after_entries: 64,
        trailing_entries: 8,
        snapshot_chunk_bytes: 4096,
        format,
        ..Tuning::default()
    };
    // Nodes live in regions since format 4.
    let regions = if format >= 4 { vec!["eu".into(), "us".into(), "ap".into()] } else { Vec::new() };
    // The points are older than what is kept by default, and do not get older with the years.
    let settings = [("metricstream".into(), serde_json::json!({ "retention_hours": 1_000_000 }))].into();
    let options =
        EmbeddedOptions { data: data.clone(), tuning, regions, settings, ..EmbeddedOptions::default() };
    let cluster = Cluster::start(options)?;
    let endpoints = cluster.api_addresses();
    let token = cluster.token().to_owned();
    let deadline = Duration::from_secs(10);
    let client = Client::new(ClientOptions { endpoints, token, deadline });
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let expected = runtime.block_on(write_all(&client))?;
    let answers = if format >= 3 { fill_the_others(&cluster.api_addresses()[0]) } else { BTreeMap::new() };
    let names = if backup { Vec::new() } else { cluster.names() };
    let folder = Path::new(&folder);
    std::fs::create_dir_all(folder)?;
    if backup {
        let (apis, token) = (cluster.api_addresses(), cluster.token().to_owned());
        let options = BackupOptions { apis, token, tls: None, file: folder.join("cluster.backup") };
        runtime.block_on(server::backup::take(&options, &mut |_| ()))?;
        pack(&options.file, &folder.join("cluster.backup.gz"))?;
        std::fs::remove_file(&options.file)?;
    }
    cluster.stop();
    std::fs::write(folder.join("expected.json"), serde_json::to_vec(&expected)?)?;
    if format >= 3 {
        std::fs::write(folder.join("answers.json"), serde_json::to_vec_pretty(&answers)?)?;
    }
    for name in names {
        for entry in std::fs::read_dir(data.join(&name))? {
            let entry = entry?;
            // What else lies there is made anew by whoever needs it.
            if !KEPT.iter().any(|kept| entry.file_name().to_string_lossy().starts_with(kept)) {
                continue;
            }
            let to = folder.join(format!("{name}.{}.gz", entry.file_name().to_string_lossy()));
            pack(&entry.path(), &to)?;
        }
    }
    std::fs::remove_dir_all(&data)?;
    Ok(())
}

fn pack(file: &Path, to: &Path) -> anyhow::Result<()> {
    let mut packed = GzEncoder::new(std::fs::File::create(to)?, Compression::best());
    packed.write_all(&std::fs::read(file)?)?;
    packed.finish()?;
    Ok(())
}

async fn write_all(client: &Client) -> anyhow::Result<BTreeMap<String, Vec<f64>>> {
    let writers = (0..SERIES).map(|series| tokio::spawn(write_series(client.clone(), series)));
    let writers: Vec<_> = writers.collect();
    let mut expected = BTreeMap::new();
    for writer in writers {
        let (name, values) = writer.await??;
        expected.insert(name, values);
    }
    Ok(expected)
}

async fn write_series(client: Client, series: u64) -> anyhow::Result<(String, Vec<f64>)> {
    let name = format!("golden.series-{series}");
    let mut values = Vec::new();
    for number in 0..VALUES {
        let value = (series * VALUES + number) as f64 + 0.1;
        let key = (number % 2 == 0).then(|| format!("golden-{series}-{number}"));
        client.record(&name, value, key.as_deref()).await?;
        values.push(value);
    }
    Ok((name, values))
}

/// Data of the four other systems. Gives what the questions of `ASKED` are answered.
fn fill_the_others(address: &str) -> BTreeMap<String, serde_json::Value> {
    tests::golden::fill(address);
    tests::golden::ASKED.iter().map(|path| ((*path).to_owned(), tests::golden::ask(address, path))).collect()
}
