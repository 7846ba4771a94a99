//! A 409 does not prove that another writer came first.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_sinks::configstore::ConfigStore as _;
use http::{Method, Request, Response};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};
use tower::BoxError;

use super::wire::{Wire, put};
use crate::sink_conformance::fixture::Stores;

const KEY: &str = "states/c/u/phase";

/// Returns a connection on which these writes get a 409. With `is_delivered` they take effect first, as if a proxy had repeated them.
fn conflicting(wire: &Wire, writes: Range<usize>, is_delivered: bool, mut status: Value) -> Wire {
    status["code"] = json!(409);
    let (direct, count) = (wire.direct.clone(), Arc::new(AtomicUsize::new(0)));
    let send = tower::service_fn(move |request: Request<Body>| {
        let is_hit = [Method::POST, Method::PUT].contains(request.method())
            && writes.contains(&count.fetch_add(1, Ordering::Relaxed));
        let (direct, body) = (direct.clone(), status.to_string().into_bytes());
        async move {
            if !is_hit {
                return Ok::<_, BoxError>(direct.send(request).await?);
            }
            if is_delivered {
                direct.send(request).await?;
            }
            Ok(Response::builder().status(409).body(Body::from(body))?)
        }
    });
    Wire::new(Client::new(send, "default"), &wire.namespace)
}

#[tokio::test]
async fn a_record_never_points_at_a_missing_chunk() -> Result<()> {
    let quota = json!({"reason": "Conflict", "message": "the quota has changed", "details": {"kind": "resourcequotas", "name": "all"}});
    let (exists, changed) = (
        json!({"reason": "AlreadyExists"}),
        json!({"reason": "Conflict"}),
    );
    let large = "x".repeat(800_000);
    // The writes are the chunk and the head.
    for (writes, is_delivered, status, succeeds) in [
        (0..1, false, &quota, true),
        (0..1, false, &exists, false),
        (0..1, true, &exists, true),
        (1..2, true, &changed, true),
        (0..usize::MAX, false, &changed, false),
        (1..usize::MAX, false, &quota, false),
    ] {
        let case = format!("{writes:?}, {is_delivered}, {status}");
        let wire = Wire::open(Stores::Embedded).await?;
        wire.records().write(put(KEY, "old"), &[]).await?;
        let store = conflicting(&wire, writes, is_delivered, status.clone()).records();
        let written = store.write(put(KEY, &large), &[]).await;
        assert_eq!(written.is_ok(), succeeds, "{case}: {written:?}");
        let stored = wire.records().get(KEY).await?.unwrap();
        assert!(
            stored == if succeeds { large.as_str() } else { "old" },
            "{case}"
        );
        wire.records().write(put(KEY, "new"), &[]).await?;
        assert_eq!(wire.names("chunk").await?.len(), 0, "{case}");
    }
    Ok(())
}

#[tokio::test]
async fn a_writer_whose_chunk_was_swept_cannot_switch_the_head() -> Result<()> {
    let large = "x".repeat(800_000);
    for overtaking in [put(KEY, "other"), vec![Write::Delete(KEY.into())]] {
        let wire = Wire::open(Stores::Embedded).await?;
        let (slow, other) = (wire.records(), wire.another().records());
        slow.write(put(KEY, "old"), &[]).await?;
        wire.hold_after(1);
        let (written, ()) = tokio::join!(slow.write(put(KEY, &large), &[]), async {
            wire.until_held().await;
            other.write(overtaking, &[]).await.unwrap();
            assert_eq!(wire.names("chunk").await.unwrap().len(), 0);
            wire.release();
        });
        written?;
        assert!(other.get(KEY).await?.as_ref() == Some(&large));
    }
    Ok(())
}
