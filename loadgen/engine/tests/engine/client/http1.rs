//! Answers that come while the request is still on its way.

use super::*;
use tokio::io::AsyncWriteExt;

/// More than the buffers of two sockets hold.
const UPLOAD_BYTES: usize = 16 << 20;

pub(super) fn upload() -> String {
    let head = format!("POST / HTTP/1.1\r\nhost: shop.test\r\ncontent-length: {UPLOAD_BYTES}\r\n\r\n");
    head + &"x".repeat(UPLOAD_BYTES)
}

#[tokio::test]
async fn a_refusal_during_an_upload_is_the_answer() {
    for closes in [true, false] {
        let server = Listener::start(move |mut stream, _| async move {
            read_head(&mut stream).await?;
            stream.write_all(b"HTTP/1.1 413 Too Large\r\ncontent-length: 2\r\n\r\nno").await?;
            if !closes {
                std::future::pending::<()>().await;
            }
            Ok(())
        })
        .await;
        let (mut user, target) = (Connections::new(PATIENCE), server.target("http"));
        for _ in 0..2 {
            assert_eq!(ask(&mut user, &target, &upload()).await, Ok((413, "no".to_owned())));
        }
        assert_eq!(server.connections(), 2, "half a request spoils a connection");
    }
}

#[tokio::test]
async fn an_upload_is_finished_after_an_early_success() {
    let server = Listener::start(|mut stream, _| async move {
        loop {
            read_head(&mut stream).await?;
            stream.write_all(GOOD).await?;
            stream.read_exact(&mut vec![0; UPLOAD_BYTES]).await?;
        }
    })
    .await;
    let (mut user, target) = (Connections::new(PATIENCE), server.target("http"));
    for _ in 0..2 {
        assert_eq!(ask(&mut user, &target, &upload()).await, ok("good"));
    }
    assert_eq!(server.connections(), 1);
}
