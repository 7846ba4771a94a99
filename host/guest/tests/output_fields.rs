//! Every field of an output is converted from the types of the guest.

use expect_test::expect;
use serde_json::Value;

use crate::determinism::call;
use crate::fixture::{Guest, input, runtime};

#[test]
fn every_output_field_is_converted() {
    let runtime = runtime();
    let module = runtime
        .load_blocking(Guest::new().returns(everything()).build(), "all")
        .unwrap();
    let output = call(&runtime, &module, &input("{}")).0;
    expect![[r#"
        HandlerOutput {
            requests: Requests {
                execute_strategy: Graph,
                resource_requests: [
                    Request {
                        name: "apply",
                        is_declarative: true,
                        group_by: Some(
                            "g",
                        ),
                        bootstrap_dep: true,
                        of: Some(
                            ObjectRef {
                                namespace: "ns",
                                name: "n",
                            },
                        ),
                        on_error: Some(
                            DropError,
                        ),
                        depends_on: [
                            "get",
                        ],
                        ready_when: Some(
                            Expression(
                                "object.ok",
                            ),
                        ),
                        once: true,
                        timeout: Some(
                            1.5s,
                        ),
                        operation: Kubernetes(
                            KubernetesRequest {
                                group: "apps",
                                version: "v1",
                                plural: "deployments",
                                kind: "Deployment",
                                namespace: "ns",
                                name: "n",
                                verb: Patch,
                                subresource: Some(
                                    "status",
                                ),
                                field_selector: Some(
                                    "f",
                                ),
                                label_selector: Some(
                                    "l",
                                ),
                                body: Some(
                                    {"a": 9007199254740993},
                                ),
                                patch_type: Json,
                                precheck_exist: false,
                                force: true,
                                cached: true,
                                propagation_policy: Orphan,
                                precondition: Some(
                                    Precondition {
                                        uid: Some(
                                            "u",
                                        ),
                                        resource_version: Some(
                                            "7",
                                        ),
                                    },
                                ),
                            },
                        ),
                    },
                    Request {
                        name: "get",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Kubernetes(
                            KubernetesRequest {
                                group: "",
                                version: "v1",
                                plural: "pods",
                                kind: "",
                                namespace: "",
                                name: "",
                                verb: Get,
                                subresource: None,
                                field_selector: None,
                                label_selector: None,
                                body: None,
                                patch_type: Merge,
                                precheck_exist: true,
                                force: false,
                                cached: false,
                                propagation_policy: Background,
                                precondition: None,
                            },
                        ),
                    },
                    Request {
                        name: "resource",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Config(
                            ConfigRequest {
                                is_transaction: false,
                                operations: [
                                    Resource(
                                        ConfigResource {
                                            config_type: Workload,
                                            verb: Update,
                                            name: "w",
                                            uid: Some(
                                                "u",
                                            ),
                                            namespace: Some(
                                                "ns",
                                            ),
                                            workload_kind: Some(
                                                "Deployment",
                                            ),
                                            value: Some(
                                                "v",
                                            ),
                                        },
                                    ),
                                ],
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "app",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Config(
                            ConfigRequest {
                                is_transaction: false,
                                operations: [
                                    AppConf(
                                        ConfigAppConf {
                                            verb: Delete,
                                            pod_name: "p",
                                            namespace: Some(
                                                "ns",
                                            ),
                                            key: "k",
                                            value: None,
                                        },
                                    ),
                                ],
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "basic",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Config(
                            ConfigRequest {
                                is_transaction: false,
                                operations: [
                                    Basic(
                                        ConfigBasic {
                                            verb: Update,
                                            key: "k",
                                            value: Some(
                                                "v",
                                            ),
                                        },
                                    ),
                                ],
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "two",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Config(
                            ConfigRequest {
                                is_transaction: false,
                                operations: [
                                    TwoLayers(
                                        ConfigTwoLayers {
                                            verb: Create,
                                            second_path: "a",
                                            third_path: "b",
                                            value: Some(
                                                "v",
                                            ),
                                        },
                                    ),
                                ],
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "all",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Config(
                            ConfigRequest {
                                is_transaction: true,
                                operations: [
                                    TwoLayers(
                                        ConfigTwoLayers {
                                            verb: Delete,
                                            second_path: "a",
                                            third_path: "b",
                                            value: None,
                                        },
                                    ),
                                    Basic(
                                        ConfigBasic {
                                            verb: Get,
                                            key: "k",
                                            value: None,
                                        },
                                    ),
                                    AppConf(
                                        ConfigAppConf {
                                            verb: Create,
                                            pod_name: "p",
                                            namespace: None,
                                            key: "k",
                                            value: Some(
                                                "v",
                                            ),
                                        },
                                    ),
                                    Resource(
                                        ConfigResource {
                                            config_type: Node,
                                            verb: Get,
                                            name: "n",
                                            uid: None,
                                            namespace: None,
                                            workload_kind: None,
                                            value: None,
                                        },
                                    ),
                                ],
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "secret",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Secret(
                            SecretRequest {
                                name: "s",
                                verb: Create,
                                value: Some(
                                    [1],
                                ),
                                version: None,
                                partition: None,
                            },
                        ),
                    },
                    Request {
                        name: "http",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Http(
                            HttpRequest {
                                method: "POST",
                                url: "https://a",
                                headers: [
                                    (
                                        "a",
                                        "b",
                                    ),
                                ],
                                body: Some(
                                    [
                                        1,
                                        2,
                                        255,
                                    ],
                                ),
                            },
                        ),
                    },
                    Request {
                        name: "extension",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Extension(
                            ExtensionRequest {
                                extension: "dns",
                                verb: "upsert",
                                target: "t",
                                body: Some(
                                    [2],
                                ),
                            },
                        ),
                    },
                    Request {
                        name: "update",
                        is_declarative: false,
                        group_by: None,
                        bootstrap_dep: false,
                        of: None,
                        on_error: None,
                        depends_on: [],
                        ready_when: None,
                        once: false,
                        timeout: None,
                        operation: Secret(
                            SecretRequest {
                                name: "s",
                                verb: Update,
                                value: None,
                                version: Some(
                                    3,
                                ),
                                partition: None,
                            },
                        ),
                    },
                ],
                batch_error_strategy: DropError,
            },
            pass_through_args: [
                (
                    "arg",
                    1.10,
                ),
            ],
            outcome: Wait(
                Wake {
                    after: Some(
                        60s,
                    ),
                    signals: [
                        "go",
                    ],
                    objects: [
                        ObjectKey {
                            group: "",
                            version: "v1",
                            plural: "pods",
                            namespace: "ns",
                            name: "n",
                        },
                    ],
                },
            ),
            next: Some(
                "Running",
            ),
            statuses: [
                StatusUpdate {
                    of: Some(
                        ObjectRef {
                            namespace: "",
                            name: "n",
                        },
                    ),
                    status: {},
                },
            ],
            data: Some(
                null,
            ),
            events: [
                Event {
                    of: None,
                    event_type: Warning,
                    reason: "Odd",
                    message: "m",
                },
            ],
            progress: Some(
                Progress {
                    percent: 100,
                    message: "m",
                },
            ),
            output: Some(
                {},
            ),
            details: Some(
                [],
            ),
            desired: Some(
                DesiredSet {
                    entries: [
                        DesiredEntry {
                            name: "d",
                            content: Kubernetes(
                                {},
                            ),
                            depends_on: [
                                "e",
                            ],
                            ready_when: Some(
                                Healthy,
                            ),
                            failed_when: Some(
                                "f",
                            ),
                            timeout: Some(
                                1s,
                            ),
                            on_existing: CreateOnly,
                            on_conflict: Force,
                            on_immutable: Recreate,
                            ignored_paths: [
                                ".spec",
                            ],
                            on_delete: OnlyUnderWipeOut,
                        },
                        DesiredEntry {
                            name: "e",
                            content: Config(
                                ConfigContent {
                                    write: TwoLayers(
                                        ConfigTwoLayers {
                                            verb: Update,
                                            second_path: "a",
                                            third_path: "b",
                                            value: Some(
                                                "v",
                                            ),
                                        },
                                    ),
                                    partition: Some(
                                        "p",
                                    ),
                                },
                            ),
                            depends_on: [],
                            ready_when: Some(
                                Expression(
                                    "x",
                                ),
                            ),
                            failed_when: None,
                            timeout: None,
                            on_existing: Refuse,
                            on_conflict: Fail,
                            on_immutable: Fail,
                            ignored_paths: [],
                            on_delete: WithOwner,
                        },
                        DesiredEntry {
                            name: "f",
                            content: Secret(
                                SecretContent {
                                    name: "s",
                                    value: Some(
                                        [1],
                                    ),
                                    partition: None,
                                },
                            ),
                            depends_on: [],
                            ready_when: None,
                            failed_when: None,
                            timeout: None,
                            on_existing: Refuse,
                            on_conflict: Fail,
                            on_immutable: Fail,
                            ignored_paths: [],
                            on_delete: WithOwner,
                        },
                    ],
                    allow_empty: true,
                    termination_policy: Some(
                        Path(
                            ".spec.p",
                        ),
                    ),
                    orders: Some(
                        Orders {
                            provision: [
                                [
                                    "d",
                                ],
                                [
                                    "e",
                                    "f",
                                ],
                            ],
                            update: [],
                            terminate: [
                                [
                                    "f",
                                ],
                            ],
                        },
                    ),
                    pre_terminate: [
                        Request {
                            name: "before",
                            is_declarative: false,
                            group_by: None,
                            bootstrap_dep: false,
                            of: None,
                            on_error: None,
                            depends_on: [],
                            ready_when: None,
                            once: false,
                            timeout: None,
                            operation: Config(
                                ConfigRequest {
                                    is_transaction: false,
                                    operations: [
                                        Basic(
                                            ConfigBasic {
                                                verb: Delete,
                                                key: "k",
                                                value: None,
                                            },
                                        ),
                                    ],
                                    partition: None,
                                },
                            ),
                        },
                    ],
                },
            ),
            remove_from_plan: [
                "old",
            ],
            reads: [
                Request {
                    name: "read",
                    is_declarative: false,
                    group_by: None,
                    bootstrap_dep: false,
                    of: None,
                    on_error: None,
                    depends_on: [],
                    ready_when: None,
                    once: false,
                    timeout: None,
                    operation: Config(
                        ConfigRequest {
                            is_transaction: false,
                            operations: [
                                Basic(
                                    ConfigBasic {
                                        verb: Get,
                                        key: "k",
                                        value: None,
                                    },
                                ),
                            ],
                            partition: None,
                        },
                    ),
                },
            ],
        }
    "#]]
    .assert_debug_eq(&output);
}

pub fn everything() -> Value {
    serde_json::from_str(include_str!("fixture/everything.json")).unwrap()
}
