//! The refusals of a server that is starting.

use serde_json::json;

use super::fixture::{Fixture, post};

#[tokio::test]
async fn after_an_outage_a_refusal_counts_only_once_the_server_is_ready() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(json!({"token": "one"}));
    fixture.state().is_starting = true;
    for (sent, seen) in [
        ("403", "403"),
        ("502", "502"),
        ("403", "503"),
        ("404", "503"),
        ("409", "409"),
    ] {
        assert_eq!(post(&client, sent).await, seen);
    }
    fixture.state().is_starting = false;
    fixture.state().requests.clear();
    for _ in 0..2 {
        assert_eq!(post(&client, "403").await, "403");
    }
    // Only the first refusal may be older than the server's readiness.
    assert_eq!(fixture.state().requests.len(), 3);
}
