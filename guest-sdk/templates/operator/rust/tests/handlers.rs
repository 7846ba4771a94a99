//! The tests call a handler like any function.

use configurator_sdk::FakeCluster;
use my_module::myobject::{MyType, MyKindStatus};
use my_module::{cleanup, reconcile};
use serde_json::json;

fn myobject() -> MyType {
    let metadata = json!({"namespace": "shop", "name": "web", "uid": "1"});
    serde_json::from_value(json!({"metadata": metadata, "spec": {"image": "nginx:1"}})).unwrap()
}

#[test]
fn a_myobject_is_available_when_its_deployment_is() {
    for value in ["True", "False"] {
        let member = json!({"status": {"conditions": [{"type": "Available", "status": value}]}});
        let cluster = FakeCluster::new().member("deployment", member).build();
        let output = reconcile(myobject(), &cluster).unwrap();
        let status: MyKindStatus = serde_json::from_str(&output.statuses[0].status).unwrap();
        assert_eq!(status.conditions[0].status, value);
    }
}

#[test]
fn the_cleanup_deletes_the_config_map() {
    let output = cleanup(myobject(), &FakeCluster::new().build()).unwrap();
    let request = output.requests.resource_requests[0].to_string();
    assert_eq!(request, "unpublish: kubernetes delete configmaps default/mykinds.shop.web");
}
