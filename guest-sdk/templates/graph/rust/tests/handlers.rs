//! The tests call a handler like any function.

use configurator_sdk::Input;
use my_module::HANDLERS;
use serde_json::json;

#[test]
fn the_service_waits_for_the_deployment() {
    let myobject =
        json!({"metadata": {"namespace": "shop", "name": "web"}, "spec": {"image": "nginx:1"}});
    let input = Input::builder().object(myobject).build();
    let set = HANDLERS.call("root", &input).unwrap().desired.unwrap();
    assert_eq!(set.entries[1].depends_on, ["deployment"]);
}
