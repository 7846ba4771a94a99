//! The tests call a handler like any function.

use configurator_sdk::Input;
use my_module::HANDLERS;
use serde_json::json;

#[test]
fn pods_on_one_node_share_a_read() {
    let pod = |name| json!({"metadata": {"namespace": "shop", "name": name}, "spec": {"nodeName": "worker-1"}});
    let input = Input::builder().batch([pod("api"), pod("web")]).build();
    let output = HANDLERS.call("read-nodes", &input).unwrap();
    let reads = output.requests.resource_requests;
    assert_eq!(reads.len(), 1);
    assert_eq!(reads[0].group_by.as_deref(), Some("nodes"));
}
