//! Raft3D over HTTP, under `/api/v1`: all routes, and those that write. `reads` has the others.

use super::command::{
    self, Command, MAX_GRAMS, MAX_HELD_BYTES, MAX_ID_BYTES, MAX_TEXT_BYTES, Refused, Reply,
};
use super::{APP, Counts, admin, given, reads};
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{FromRequestParts, Path, Query as UrlQuery, Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use client::raft3d::{Filament, JobStatus, Leadership, MATERIALS, PrintJob, Printer};
use http::request::Parts;
use http::{Extensions, HeaderMap, StatusCode};
use platform::META_GROUP;
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::http::{body, exposition, idempotency, text};
use replica::WriteError;
use replica::format::BUDGETS;
use serde::{Deserialize, Serialize};
use std::convert::Infallible;

/// Everything under `/api/v1`.
pub fn routes() -> Router<Cluster> {
    let routes = Router::new()
        .route("/printers", get(reads::printers).post(add_printer))
        .route("/printers/{id}", get(reads::printer))
        .route("/filaments", get(reads::filaments).post(add_filament))
        .route("/filaments/{id}", get(reads::filament))
        .route("/print_jobs", get(reads::jobs).post(add_job))
        .route("/print_jobs/{id}", get(reads::job))
        .route("/print_jobs/{id}/status", post(set_status))
        .route("/metrics", get(metrics))
        .route("/admin/become_leader", post(become_leader))
        .route("/admin/resign_leader", post(resign_leader));
    Router::new().nest("/api/v1", routes)
}

/// The cluster, of a request that was counted.
pub(super) struct Counted(pub(super) Cluster);

impl FromRequestParts<Cluster> for Counted {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, cluster: &Cluster) -> Result<Self, Infallible> {
        cluster.own::<Counts>().requests.inc();
        Ok(Counted(cluster.clone()))
    }
}

fn check_weight(field: &str, grams: u32) -> Result<(), ApiError> {
    let wrong = || format!("`{field}` is {grams}; allowed are whole grams from 1 to {MAX_GRAMS}");
    if (1..=MAX_GRAMS).contains(&grams) { Ok(()) } else { Err(ApiError::invalid("invalid-value", wrong())) }
}

async fn add_printer(Counted(cluster): Counted, request: Request) -> Result<Response, ApiError> {
    let (headers, body) = body::take(&cluster, request).await?;
    let printer: Printer = given::parse(&cluster, &headers, &body)?;
    text::check("invalid-value", "id", &printer.id, MAX_ID_BYTES)?;
    text::check("invalid-value", "company", &printer.company, MAX_TEXT_BYTES)?;
    text::check("invalid-value", "model", &printer.model, MAX_TEXT_BYTES)?;
    create(&cluster, &headers, Command::AddPrinter(printer.clone()), &printer, &printer.id).await
}

async fn add_filament(Counted(cluster): Counted, request: Request) -> Result<Response, ApiError> {
    let (headers, body) = body::take(&cluster, request).await?;
    let filament: Filament = given::parse(&cluster, &headers, &body)?;
    text::check("invalid-value", "id", &filament.id, MAX_ID_BYTES)?;
    if !MATERIALS.contains(&filament.material.as_str()) {
        let text = format!("`type` is {:?}; there are {}", filament.material, MATERIALS.join(", "));
        return Err(ApiError::invalid("invalid-value", text));
    }
    text::check("invalid-value", "color", &filament.color, MAX_TEXT_BYTES)?;
    let (total, left) = (filament.total_weight_in_grams, filament.remaining_weight_in_grams);
    check_weight("total_weight_in_grams", total)?;
    if left > total {
        let text = format!("`remaining_weight_in_grams` is {left}, more than the whole roll of {total}");
        return Err(ApiError::invalid("invalid-value", text));
    }
    create(&cluster, &headers, Command::AddFilament(filament.clone()), &filament, &filament.id).await
}

async fn add_job(Counted(cluster): Counted, request: Request) -> Result<Response, ApiError> {
    let (headers, body) = body::take(&cluster, request).await?;
    let job: PrintJob = given::parse(&cluster, &headers, &body)?;
    text::check("invalid-value", "id", &job.id, MAX_ID_BYTES)?;
    text::check("invalid-value", "printer_id", &job.printer_id, MAX_ID_BYTES)?;
    text::check("invalid-value", "filament_id", &job.filament_id, MAX_ID_BYTES)?;
    text::check("invalid-value", "filepath", &job.filepath, MAX_TEXT_BYTES)?;
    check_weight("print_weight_in_grams", job.print_weight_in_grams)?;
    if job.status != JobStatus::Queued {
        let text = format!("`status` is {}; a new job is Queued, or says nothing of it", job.status);
        return Err(ApiError::invalid("invalid-value", text));
    }
    create(&cluster, &headers, Command::AddJob(job.clone()), &job, &job.id).await
}

/// Puts a new object into the log; answers it.
async fn create(
    cluster: &Cluster,
    headers: &HeaderMap,
    command: Command,
    object: &impl Serialize,
    id: &str,
) -> Result<Response, ApiError> {
    text::check_addressable("invalid-value", "id", id)?;
    match write(cluster, headers, &command).await? {
        Reply::Done => Ok((StatusCode::CREATED, Json(object)).into_response()),
        Reply::Refused(refused) => Err(refusal(refused, &command, id)),
        Reply::Job(_) => Err(ApiError::Internal),
    }
}

async fn write(cluster: &Cluster, headers: &HeaderMap, command: &Command) -> Result<Reply, ApiError> {
    let key = idempotency::key_of(headers)?;
    cluster.command(&APP, META_GROUP, key, command).await
}

fn refusal(refused: Refused, command: &Command, id: &str) -> ApiError {
    use StatusCode as S;
    let app = ApiError::app;
    match refused {
        Refused::Known => {
            app(S::CONFLICT, "known-id", "Known already", format!("there is one with the id {id:?} already"))
        }
        Refused::TooMany { limit } => {
            let text = format!("there are {limit} already, and no more may be");
            app(S::UNPROCESSABLE_ENTITY, "too-many-objects", "Too many objects", text)
        }
        Refused::NoPrinter | Refused::NoFilament => {
            let Command::AddJob(job) = command else { return ApiError::Internal };
            let is_printer = refused == Refused::NoPrinter;
            let (part, id) =
                if is_printer { ("printer", &job.printer_id) } else { ("filament", &job.filament_id) };
            let text = format!("`{part}_id`: there is no {part} with the id {id:?}");
            app(S::UNPROCESSABLE_ENTITY, &format!("unknown-{part}"), &format!("No such {part}"), text)
        }
        Refused::TooHeavy { remaining, reserved } => {
            rt::reachable!("raft3d: a job was refused for want of filament");
            let free = u64::from(remaining).saturating_sub(reserved);
            let text = format!(
                "the filament has {free} g free: {remaining} g are left of it, of which queued and running \
                 jobs will take {reserved} g"
            );
            app(S::CONFLICT, "not-enough-filament", "Not enough filament", text)
                .with("remaining_weight_in_grams", remaining)
                .with("reserved_weight_in_grams", reserved)
        }
        Refused::NoJob => unknown("print job", id),
        Refused::NotNext { now } => {
            let next: Vec<_> = now.next().iter().map(|status| status.name()).collect();
            let next = if next.is_empty() { "nothing".into() } else { next.join(" or ") };
            let text = format!("the job is {now}; what may follow is {next}");
            app(S::CONFLICT, "not-next", "Status cannot follow", text).with("job_status", now.name())
        }
        Refused::Invalid => ApiError::invalid("invalid-value", "the object breaks a limit"),
        Refused::Full => {
            let mib = MAX_HELD_BYTES >> 20;
            let text = format!("all objects together take {mib} MiB, or all that the nodes have memory for");
            app(S::UNPROCESSABLE_ENTITY, "too-many-objects", "Too many objects", text)
        }
    }
}

pub(super) fn unknown(kind: &str, id: &str) -> ApiError {
    let text = format!("there is no {kind} with the id {id:?}");
    ApiError::app(StatusCode::NOT_FOUND, "unknown-object", "No such object", text)
}

pub(super) type PathId = Result<Path<String>, PathRejection>;

pub(super) fn id_of(path: PathId) -> Result<String, ApiError> {
    let Path(id) = path.map_err(|error| ApiError::invalid("invalid-id", error.body_text()))?;
    // No object has a longer one, or an empty one.
    if command::is_id(&id) {
        Ok(id)
    } else {
        Err(ApiError::invalid("invalid-id", format!("an id has 1 to {MAX_ID_BYTES} bytes")))
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StatusOptions {
    status: String,
}

async fn set_status(
    Counted(cluster): Counted,
    path: PathId,
    query: Result<UrlQuery<StatusOptions>, QueryRejection>,
    request: Request,
) -> Result<Response, ApiError> {
    let id = id_of(path)?;
    let names = JobStatus::ALL.map(JobStatus::name).join("|");
    let invalid = |text: String| ApiError::invalid("invalid-query", format!("{text}; send ?status={names}"));
    let UrlQuery(options) = query.map_err(|error| invalid(error.body_text()))?;
    let status: JobStatus = options.status.parse().map_err(invalid)?;
    // A body says nothing here; one that is too large is refused like any other.
    let (headers, _) = body::take(&cluster, request).await?;
    let command = Command::SetStatus { id: id.clone(), status };
    let reply = if status == JobStatus::Canceled {
        // Nodes of an older version cancel running jobs only.
        cluster.check_format(BUDGETS).await?;
        match write(&cluster, &headers, &Command::Cancel(id.clone())).await {
            // A retry of what an older version took in: the log has it under the older command.
            Err(ApiError::Write(WriteError::KeyReused)) => write(&cluster, &headers, &command).await?,
            reply => reply?,
        }
    } else {
        write(&cluster, &headers, &command).await?
    };
    match reply {
        Reply::Job(job) => Ok((StatusCode::CREATED, Json(job)).into_response()),
        Reply::Refused(refused) => Err(refusal(refused, &command, &id)),
        Reply::Done => Err(ApiError::Internal),
    }
}

/// `GET /api/v1/metrics`: the Prometheus text, whatever the profile.
async fn metrics(Counted(cluster): Counted, headers: HeaderMap, extensions: Extensions) -> Response {
    exposition::prometheus(State(cluster), headers, extensions).await
}

async fn become_leader(Counted(cluster): Counted) -> Result<Json<Leadership>, ApiError> {
    admin::become_leader(&cluster).await.map(Json)
}

async fn resign_leader(Counted(cluster): Counted) -> Result<Json<Leadership>, ApiError> {
    admin::resign_leader(&cluster).await.map(Json)
}
