//! Questions to Raft3D over HTTP: one object, or a list of them.

use super::APP;
use super::command::{MAX_ID_BYTES, MAX_TEXT_BYTES};
use super::query::{Page, Query};
use super::routes::{Counted, PathId, id_of, unknown};
use axum::extract::Query as UrlQuery;
use axum::extract::rejection::QueryRejection;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use client::APPLIED_INDEX;
use client::raft3d::{Filament, JobStatus, MAX_PAGE, PrintJob, Printer};
use http::header;
use platform::META_GROUP;
use platform::cluster::Cluster;
use platform::http::account::Account;
use platform::http::error::ApiError;
use platform::http::list::{List, Pages};
use replica::frame::Consistency;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OneOptions {
    #[serde(default)]
    consistency: Consistency,
}

pub(super) type OneQuery = Result<UrlQuery<OneOptions>, QueryRejection>;

/// Answers one object.
async fn one<T: DeserializeOwned + Serialize + Send + 'static>(
    cluster: &Cluster,
    kind: &str,
    path: PathId,
    query: OneQuery,
    ask: fn(String) -> Query,
) -> Result<Response, ApiError> {
    let id = id_of(path)?;
    let UrlQuery(options) = query.map_err(|error| {
        let text = format!("{}; allowed is consistency=linearizable|stale", error.body_text());
        ApiError::invalid("invalid-query", text)
    })?;
    let answer = cluster.query(&APP, META_GROUP, &ask(id.clone()), options.consistency).await?;
    let (object, applied): (Option<T>, u64) = answer;
    let object = object.ok_or_else(|| unknown(kind, &id))?;
    Ok(([(APPLIED_INDEX, applied.to_string())], Json(object)).into_response())
}

pub(super) async fn printer(
    Counted(cluster): Counted,
    path: PathId,
    query: OneQuery,
) -> Result<Response, ApiError> {
    one::<Printer>(&cluster, "printer", path, query, Query::Printer).await
}

pub(super) async fn filament(
    Counted(cluster): Counted,
    path: PathId,
    query: OneQuery,
) -> Result<Response, ApiError> {
    one::<Filament>(&cluster, "filament", path, query, Query::Filament).await
}

pub(super) async fn job(
    Counted(cluster): Counted,
    path: PathId,
    query: OneQuery,
) -> Result<Response, ApiError> {
    one::<PrintJob>(&cluster, "print job", path, query, Query::Job).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ListOptions {
    #[serde(default)]
    consistency: Consistency,
    after: Option<String>,
    limit: Option<usize>,
    status: Option<String>,
}

pub(super) type ListQuery = Result<UrlQuery<ListOptions>, QueryRejection>;

fn list_options(query: ListQuery, jobs: bool) -> Result<(ListOptions, Option<JobStatus>), ApiError> {
    let invalid = |text: String| {
        let more = if jobs { ", status=Queued|Running|Done|Canceled" } else { "" };
        let allowed = format!("allowed are consistency=linearizable|stale, after=ID, limit=N{more}");
        ApiError::invalid("invalid-query", format!("{text}; {allowed}"))
    };
    let UrlQuery(options) = query.map_err(|error| invalid(error.body_text()))?;
    // `?status=` asks for no status: a form with nothing chosen sends it.
    let status = options.status.as_deref().filter(|status| !status.is_empty());
    let status = status.map(str::parse).transpose().map_err(invalid)?;
    if options.status.is_some() && !jobs {
        return Err(invalid("only jobs have a `status`".into()));
    }
    if options.limit.is_some_and(|limit| !(1..=MAX_PAGE).contains(&limit)) {
        return Err(invalid(format!("`limit` must lie in 1..={MAX_PAGE}")));
    }
    Ok((options, status))
}

/// What an object takes at most, in memory or as JSON: three ids and two texts, of which each byte may be escaped.
const OBJECT_BYTES: usize = 2 * (3 * MAX_ID_BYTES + 2 * MAX_TEXT_BYTES);

/// Answers all objects, or a page of them where a limit was asked for.
async fn list<T: DeserializeOwned + Serialize + Send + 'static>(
    cluster: &Cluster,
    account: Account,
    options: ListOptions,
    id: fn(&T) -> &String,
    ask: impl Fn(Page) -> Query + Send + 'static,
) -> Result<Response, ApiError> {
    let mut all = List::<T>::within(&[(); 0])?;
    let mut after = options.after;
    loop {
        let limit = options.limit.unwrap_or(MAX_PAGE);
        let page = Page { after: after.clone(), limit: limit as u64 };
        let (objects, applied): (Vec<T>, u64) =
            cluster.query(&APP, META_GROUP, &ask(page), options.consistency).await?;
        let last = objects.len() < limit || options.limit.is_some();
        after = objects.last().map(|object| id(object).clone());
        all.extend(objects)?;
        let body = if last {
            all.into_body(&account, |_| OBJECT_BYTES)?
        } else if all.is_long() {
            let pages = pages(cluster.clone(), options.consistency, after, id, ask);
            all.with_pages(&account, MAX_PAGE * OBJECT_BYTES, pages)?
        } else {
            // Before more is waited for: any number of clients may ask for everything.
            account.hold_answer(all.written_bytes())?;
            continue;
        };
        let headers = [(APPLIED_INDEX, applied.to_string())];
        return Ok((headers, [(header::CONTENT_TYPE, "application/json")], body).into_response());
    }
}

/// The pages that follow the id `after`; without one, none.
fn pages<T: DeserializeOwned + Send + 'static>(
    cluster: Cluster,
    consistency: Consistency,
    after: Option<String>,
    id: fn(&T) -> &String,
    ask: impl Fn(Page) -> Query + Send + 'static,
) -> Pages<T> {
    let next = move |after: Option<String>| {
        let cluster = cluster.clone();
        let query = after.map(|after| ask(Page { after: Some(after), limit: MAX_PAGE as u64 }));
        async move {
            let Some(query) = query else { return Ok(None) };
            let (objects, _): (Vec<T>, u64) = cluster.query(&APP, META_GROUP, &query, consistency).await?;
            let after = objects.get(MAX_PAGE - 1).map(|object| id(object).clone());
            Ok::<_, ApiError>(Some((objects, after)))
        }
    };
    Box::pin(futures::stream::try_unfold(after, next))
}

pub(super) async fn printers(
    Counted(cluster): Counted,
    Extension(account): Extension<Account>,
    query: ListQuery,
) -> Result<Response, ApiError> {
    let (options, _) = list_options(query, false)?;
    list::<Printer>(&cluster, account, options, |printer| &printer.id, Query::Printers).await
}

pub(super) async fn filaments(
    Counted(cluster): Counted,
    Extension(account): Extension<Account>,
    query: ListQuery,
) -> Result<Response, ApiError> {
    let (options, _) = list_options(query, false)?;
    list::<Filament>(&cluster, account, options, |filament| &filament.id, Query::Filaments).await
}

pub(super) async fn jobs(
    Counted(cluster): Counted,
    Extension(account): Extension<Account>,
    query: ListQuery,
) -> Result<Response, ApiError> {
    let (options, status) = list_options(query, true)?;
    list::<PrintJob>(&cluster, account, options, |job| &job.id, move |page| Query::Jobs { page, status })
        .await
}
