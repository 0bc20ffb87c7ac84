//! `node backup`: the rows of all groups of a running cluster, in one file.
//!
//! One group after the other, each from a member that holds it; if that one fails, the next one is asked. What was
//! acknowledged before the back-up began is in it whole. Writes go on meanwhile: each group stands as of its own index,
//! which the file says, and of what was written while it was made a later group may hold more than an earlier one.
//!
//! The file gets its name when it is whole and durable. Leaves out what becomes of it ([`crate::restore`]).

mod output;

use self::output::Output;
use crate::restore::Content;
use bytes::Bytes;
use client::problem::Problem;
use http::{Request, StatusCode, header};
use platform::backup::{
    Begin, CLUSTER_ID, ClusterId, FormatError, Group, Held, Manifest, Parser, PartCheck, Piece,
};
use replica::GroupId;
use rt::http::{Client, ClientOptions, RequestError};
use rt::time::{self, Instant};
use rt::tls::Connector;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long nobody may know which groups there are: a wrong address is to be told soon.
const FIRST_PATIENCE: Duration = Duration::from_secs(20);
/// How long nobody may be able to send a group before the back-up is given up: leaders change, nodes start again.
const PATIENCE: Duration = Duration::from_secs(60);
/// Between two rounds of asking everybody.
const PAUSE: Duration = Duration::from_millis(500);
/// Longest wait for the beginning of an answer.
const ANSWER: Duration = Duration::from_secs(20);
/// Longest wait for more of it.
const MORE: Duration = Duration::from_secs(20);

/// Whom to ask, and where to put it.
#[derive(Clone)]
pub struct BackupOptions {
    /// API addresses of nodes; one is enough, and others help while it is down.
    pub apis: Vec<String>,
    /// Bearer token.
    pub token: String,
    /// For addresses that begin with `https://`: whose certificates are believed.
    pub tls: Option<Connector>,
    /// The file. There must be none yet.
    pub file: PathBuf,
}

/// How far it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Groups that are in the file.
    pub groups: usize,
    /// All groups.
    pub of: usize,
    /// Bytes in the file.
    pub bytes: u64,
}

/// Why there is no back-up.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// Something lies there already.
    #[error("{0} exists, and is not overwritten")]
    Exists(PathBuf),
    /// The file cannot be written.
    #[error("cannot write {path}: {source}")]
    File { path: PathBuf, source: io::Error },
    /// A node refuses, and would again.
    #[error("{host} refuses: {reason}")]
    Refused { host: String, reason: String },
    /// A node belongs to another cluster than the one that the back-up was begun of.
    #[error(
        "{host} belongs to cluster {found}, and this is a back-up of cluster {of}: name only nodes of one cluster"
    )]
    OtherCluster {
        host: String,
        /// The id of its cluster.
        found: ClusterId,
        /// The id of the one that was begun with.
        of: ClusterId,
    },
    /// Nobody could help for long.
    #[error("{what} could not be had from anybody for {patience:?}: {reason}")]
    Unavailable {
        /// A group, or the list of all groups.
        what: String,
        /// For how long.
        patience: Duration,
        /// What those said who were asked last.
        reason: String,
    },
}

/// One attempt that failed.
enum Failure {
    /// Another node, or the same one later, may help.
    Again(String),
    /// Nothing will.
    For(BackupError),
}

impl From<RequestError> for Failure {
    fn from(error: RequestError) -> Self {
        Failure::Again(error.to_string())
    }
}

impl From<FormatError> for Failure {
    fn from(error: FormatError) -> Self {
        Failure::Again(format!("what came is not whole: {error}"))
    }
}

/// Whoever lives at `host` must belong to the cluster `of`: an address may have been taken over meanwhile.
fn same_cluster(host: &str, found: ClusterId, of: ClusterId) -> Result<(), Failure> {
    if found == of {
        return Ok(());
    }
    Err(Failure::For(BackupError::OtherCluster { host: host.into(), found, of }))
}

/// Makes a back-up. Nothing is left of one that fails.
///
/// # Errors
/// [`BackupError`].
pub async fn take(
    options: &BackupOptions,
    progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<Content, BackupError> {
    let failed = |source| BackupError::File { path: options.file.clone(), source };
    if exists(&options.file).await.map_err(failed)? {
        return Err(BackupError::Exists(options.file.clone()));
    }
    let source =
        Cluster { options, http: Client::new(ClientOptions::default()).with_tls(options.tls.clone()) };
    // First, so that a wrong folder is told at once.
    let mut output = Output::create(&options.file).await.map_err(failed)?;
    let manifest = source.manifest().await?;
    let (begin, groups) = source.fill(manifest, &mut output, progress).await?;
    // Whoever made one meanwhile keeps it.
    if exists(&options.file).await.map_err(failed)? {
        return Err(BackupError::Exists(options.file.clone()));
    }
    let size_bytes = output.finish(&options.file).await.map_err(failed)?;
    Ok(Content { begin, groups, size_bytes })
}

async fn exists(file: &Path) -> io::Result<bool> {
    let file = file.to_owned();
    match rt::task::blocking(move || rt::disk::open_to_read(&file)).await {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

struct Cluster<'a> {
    options: &'a BackupOptions,
    http: Client,
}

impl Cluster<'_> {
    fn request(&self, path: &str) -> Result<Request<Bytes>, Failure> {
        let request = Request::get(path)
            .header(header::AUTHORIZATION, format!("Bearer {}", self.options.token).into_bytes());
        request.body(Bytes::new()).map_err(|_| {
            let reason = "the token holds characters that no header may have".into();
            Failure::For(BackupError::Refused { host: "this program".into(), reason })
        })
    }

    /// Which groups there are, from whoever can tell.
    async fn manifest(&self) -> Result<Manifest, BackupError> {
        let (began, mut told) = (Instant::now(), String::new());
        loop {
            let reason = match self.ask_all(None).await {
                Ok(manifest) => return Ok(manifest),
                Err(Failure::For(error)) => return Err(error),
                Err(Failure::Again(reason)) => reason,
            };
            if began.elapsed() >= FIRST_PATIENCE {
                let (what, patience) = ("the list of groups".into(), FIRST_PATIENCE);
                return Err(BackupError::Unavailable { what, patience, reason });
            }
            if reason != told {
                tracing::warn!(reason, "nobody tells what there is; asking again");
                told = reason;
            }
            time::sleep(PAUSE).await;
        }
    }

    /// The same from the first one that answers, which has to belong to the cluster `of`, if that is known.
    async fn ask_all(&self, of: Option<ClusterId>) -> Result<Manifest, Failure> {
        let mut reasons = Vec::new();
        for host in &self.options.apis {
            let asked = self.ask(host).await.and_then(|manifest| {
                of.map_or(Ok(()), |of| same_cluster(host, manifest.cluster, of))?;
                Ok(manifest)
            });
            match asked {
                Err(Failure::Again(reason)) => reasons.push(reason),
                other => return other,
            }
        }
        Err(Failure::Again(reasons.join("; ")))
    }

    async fn ask(&self, host: &str) -> Result<Manifest, Failure> {
        let answer = self.http.send(host, self.request("/cluster/backup")?, ANSWER).await?;
        match answer.status() {
            status if status.is_success() => {}
            StatusCode::NOT_FOUND => {
                let reason = "its version knows no back-ups".into();
                return Err(Failure::For(BackupError::Refused { host: host.into(), reason }));
            }
            status => return Err(refusal(host, status, answer.body())),
        }
        let manifest = serde_json::from_slice(answer.body());
        manifest.map_err(|error| {
            Failure::Again(format!("{host} answers what this version does not know: {error}"))
        })
    }

    async fn fill(
        &self,
        mut manifest: Manifest,
        output: &mut Output,
        progress: &mut (dyn FnMut(Progress) + Send),
    ) -> Result<(Begin, Vec<Group>), BackupError> {
        let begin = Begin {
            cluster: manifest.cluster.get(),
            format: manifest.format,
            at_ms: manifest.time_ms,
            program: env!("CARGO_PKG_VERSION").into(),
            groups: manifest.groups.iter().map(|held| held.group).collect(),
        };
        let failed = |source| BackupError::File { path: self.options.file.clone(), source };
        output.write(&platform::backup::format::magic()).await.map_err(failed)?;
        output.write(&Piece::Begin(begin.clone()).encode()).await.map_err(failed)?;
        let mut groups = Vec::new();
        for group in &begin.groups {
            let done = Progress { groups: groups.len(), of: begin.groups.len(), bytes: 0 };
            let mut tell = |bytes| progress(Progress { bytes, ..done });
            groups.push(self.part(*group, &mut manifest, output, &mut tell).await?);
        }
        output.write(&Piece::End(groups.len() as u64).encode()).await.map_err(failed)?;
        Ok((begin, groups))
    }

    /// The part of a group, from whoever has it.
    async fn part(
        &self,
        group: GroupId,
        manifest: &mut Manifest,
        output: &mut Output,
        tell: &mut (dyn FnMut(u64) + Send),
    ) -> Result<Group, BackupError> {
        let (began, start) = (Instant::now(), output.size_bytes());
        let mut told = Vec::new();
        loop {
            let held = manifest.groups.iter().filter(|held: &&Held| held.group == group);
            let holders = held.flat_map(|held| &held.holders);
            let mut reasons = Vec::new();
            // Those that were named may be reached where others are not.
            for host in holders.chain(&self.options.apis) {
                match self.part_from(host, group, manifest.cluster, output, tell).await {
                    Ok(group) => return Ok(group),
                    Err(Failure::For(error)) => return Err(error),
                    Err(Failure::Again(why)) => {
                        if !told.contains(&why) {
                            tracing::info!(group, host, why, "asking another node");
                        }
                        reasons.push(why);
                        output.back_to(start);
                    }
                }
            }
            if began.elapsed() >= PATIENCE {
                let (what, reason) = (format!("group {group}"), reasons.join("; "));
                return Err(BackupError::Unavailable { what, patience: PATIENCE, reason });
            }
            told = reasons;
            time::sleep(PAUSE).await;
            // It may have moved.
            match self.ask_all(Some(manifest.cluster)).await {
                Ok(newer) => *manifest = newer,
                Err(Failure::For(error)) => return Err(error),
                Err(Failure::Again(_)) => {}
            }
        }
    }

    async fn part_from(
        &self,
        host: &str,
        group: GroupId,
        cluster: ClusterId,
        output: &mut Output,
        tell: &mut (dyn FnMut(u64) + Send),
    ) -> Result<Group, Failure> {
        let answer = self.http.open(host, self.request(&format!("/cluster/backup/{group}"))?, ANSWER).await?;
        let status = answer.status();
        let theirs = answer.headers().get(CLUSTER_ID).and_then(ClusterId::said_by);
        let mut body = answer.into_body();
        if !status.is_success() {
            // A problem comes in one piece.
            let problem = body.next(MORE).await?.unwrap_or_default();
            return Err(refusal(host, status, &problem));
        }
        let theirs =
            theirs.ok_or_else(|| Failure::Again(format!("{host} does not say whose part it sends")))?;
        same_cluster(host, theirs, cluster)?;
        let (mut parser, mut check) = (Parser::default(), PartCheck::of(group));
        while let Some(bytes) = body.next(MORE).await? {
            parser.push(&bytes);
            while let Some(piece) = parser.next_piece()? {
                check.take(&piece)?;
            }
            let written = output.write(&bytes).await;
            written.map_err(|source| {
                Failure::For(BackupError::File { path: self.options.file.clone(), source })
            })?;
            tell(output.size_bytes());
        }
        let whole = check.whole().filter(|_| parser.is_empty());
        whole.ok_or_else(|| Failure::Again(format!("{host} sent a part of group {group} and no end")))
    }
}

/// What an answer that is no success means.
fn refusal(host: &str, status: StatusCode, body: &[u8]) -> Failure {
    let problem = serde_json::from_slice::<Problem>(body);
    let reason = problem.map_or_else(|_| status.to_string(), |problem| problem.detail);
    match status {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
            Failure::For(BackupError::Refused { host: host.into(), reason })
        }
        _ => Failure::Again(format!("{host}: {reason}")),
    }
}
