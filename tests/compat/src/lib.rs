//! Counts visits, on disk.

use axum::{Router, extract::State, http::StatusCode, routing::post};
use std::{io, path::Path, sync::Arc};
use tokio::sync::Mutex;

struct Counter {
    folder: &'static Path,
    visits: Mutex<u64>,
}

/// Serves until its process ends.
pub async fn serve(listen: &str, folder: &'static str) -> io::Result<()> {
    let folder = Path::new(folder);
    let visits = Mutex::new(rt::task::blocking(move || load(folder)).await?);
    let router = Router::new().route("/visits", post(visit)).with_state(Arc::new(Counter { folder, visits }));
    let _server = rt::http::serve(rt::net::TcpListener::bind(listen).await?, router, Default::default())?;
    std::future::pending().await
}

async fn visit(State(counter): State<Arc<Counter>>) -> Result<String, StatusCode> {
    let mut visits = counter.visits.lock().await;
    let (folder, next) = (counter.folder, *visits + 1);
    rt::task::blocking(move || save(folder, next)).await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)?;
    *visits = next;
    Ok(next.to_string())
}

fn save(folder: &Path, visits: u64) -> io::Result<()> {
    let file = rt::disk::open(&folder.join("visits"))?;
    file.write_at(0, &visits.to_be_bytes())?;
    file.sync()
}

fn load(folder: &Path) -> io::Result<u64> {
    rt::disk::create_durable_dir(folder)?;
    let file = rt::disk::open(&folder.join("visits"))?;
    rt::disk::sync_dir(folder)?;
    let mut bytes = [0; 8];
    if file.size_bytes()? == 8 {
        file.read_at(0, &mut bytes)?;
    }
    Ok(u64::from_be_bytes(bytes))
}
