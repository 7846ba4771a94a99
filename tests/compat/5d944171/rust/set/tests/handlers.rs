//! The tests call a handler like any function.

use configurator_sdk::FakeCluster;
use released_set::reconcile;
use serde_json::json;

#[test]
fn the_owner_is_greeted() {
    let metadata = json!({"namespace": "shop", "name": "team"});
    let team = json!({"kind": "ConfigMap", "metadata": metadata, "data": {"owner": "ann"}});
    let cluster = FakeCluster::new().object(team).build();
    let output = reconcile(json!({"metadata": {"name": "shop"}}), &cluster).unwrap();
    assert!(output.to_string().contains("hello, ann"), "{output}");
}
