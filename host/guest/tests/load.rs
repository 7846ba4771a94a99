//! Files that the runtime cannot load as a module, each with its error message.

use std::sync::LazyLock;
use std::time::Duration;

use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use expect_test::{Expect, expect};
use proptest::prelude::*;
use serde_json::json;

use crate::fixture::{Guest, handler};

#[track_caller]
fn check(bytes: &[u8], expected: Expect) {
    let runtime = GuestRuntime::new(GuestOptions {
        memory: 1 << 30,
        ..GuestOptions::default()
    });
    let error = runtime.unwrap().load_blocking(bytes, "a.wasm").unwrap_err();
    expected.assert_eq(&error.to_string());
}

#[track_caller]
fn check_text(wat: &str, expected: Expect) {
    check(&wat::parse_str(wat).unwrap(), expected);
}

#[test]
fn a_file_that_is_not_wasm_is_refused() {
    check(
        b"",
        expect![
            "a.wasm is not a WebAssembly file: it is empty. A module is a component of the world configurator:handler/configurator@0.1.0"
        ],
    );
    check(
        b"#!/bin/sh\n",
        expect![[
            r#"a.wasm is not a WebAssembly file: it does not begin with \0asm. A module is a component of the world configurator:handler/configurator@0.1.0"#
        ]],
    );
    check(
        b"(module)",
        expect![
            "a.wasm is not a WebAssembly file: it seems to be WebAssembly text; convert it with `wasm-tools parse`. A module is a component of the world configurator:handler/configurator@0.1.0"
        ],
    );
    check(
        b"\x7fELF\x02\x01",
        expect![
            "a.wasm is not a WebAssembly file: it is a native binary or a precompiled module, and the host runs only machine code that it compiled itself. A module is a component of the world configurator:handler/configurator@0.1.0"
        ],
    );
    check(
        b"\0asm",
        expect![[
            r#"a.wasm is not a WebAssembly file: it does not begin with \0asm. A module is a component of the world configurator:handler/configurator@0.1.0"#
        ]],
    );
    check(
        b"\0asm\x0d\0\x01\0garbage",
        expect![
            "a.wasm is not a valid component: failed to parse WebAssembly module: unexpected end-of-file (at offset 0xa)"
        ],
    );
    check(
        b"\0asm\xff\0\x01\0",
        expect![
            "a.wasm is not a valid component: failed to parse WebAssembly module: unknown binary version:    0x100ff (at offset 0x4)"
        ],
    );
}

#[test]
fn a_core_module_is_refused() {
    check_text(
        "(module (func (export \"root\")))",
        expect![
            "a.wasm is a core WebAssembly module, not a component. Convert it with `wasm-tools component new`"
        ],
    );
}

#[test]
fn a_component_of_another_world_is_refused() {
    check_text(
        "(component)",
        expect![
            "a.wasm is a component of another world: it does not export configurator:handler/handler. It exports: nothing. A module implements the world configurator:handler/configurator@0.1.0"
        ],
    );
    check_text(
        r#"(component (instance $i) (export "wasi:cli/run@0.2.0" (instance $i)) (export "b" (instance $i)))"#,
        expect![
            "a.wasm is a component of another world: it does not export configurator:handler/handler. It exports: wasi:cli/run@0.2.0, b. A module implements the world configurator:handler/configurator@0.1.0"
        ],
    );
}

#[test]
fn a_component_of_another_version_is_refused() {
    check_text(
        r#"(component (instance $i) (export "configurator:handler/handler@0.2.0" (instance $i)))"#,
        expect![
            "a.wasm is built for configurator:handler@0.2.0; this host runs 0.1.x. Build it against a supported version, or use a newer host"
        ],
    );
    check_text(
        r#"(component (instance $i) (export "configurator:handler/handler@0.1.0-rc1" (instance $i)))"#,
        expect![
            "a.wasm is built for configurator:handler@0.1.0-rc1; this host runs 0.1.x. Build it against a supported version, or use a newer host"
        ],
    );
}

#[test]
fn a_component_with_other_types_is_refused() {
    check_text(
        r#"(component (instance $i) (export "configurator:handler/handler@0.1.0" (instance $i)))"#,
        expect![[
            r#"a.wasm does not implement configurator:handler/configurator@0.1.0: it has no function "describe". Build it against the wit folder of this version"#
        ]],
    );
    check_text(
        r#"(component
            (core module $m (func (export "f") (result i32) (i32.const 0)))
            (core instance $c (instantiate $m))
            (func $f (result u32) (canon lift (core func $c "f")))
            (instance $i (export "describe" (func $f)) (export "handle" (func $f)))
            (export "configurator:handler/handler@0.1.0" (instance $i)))"#,
        expect![[
            r#"a.wasm does not implement configurator:handler/configurator@0.1.0: the function "describe" has the wrong type: expected `record` found `u32`. Build it against the wit folder of this version"#
        ]],
    );
}

#[test]
fn an_import_that_is_not_offered_is_refused() {
    let guest = Guest::new()
        .imports(
            "import wasi:http/outgoing@0.2.0; import wasi:cli/stdin@0.2.0;",
            "package wasi:http@0.2.0 { interface outgoing { send: func(); } }",
        )
        .items(r#"(import "wasi:http/outgoing@0.2.0" "send" (func $send))"#)
        .body("(call $send)");
    check(
        &guest.build(),
        expect![
            "a.wasm imports wasi:http/outgoing@0.2.0, which the host does not offer: a module may import only logging, cached reads and WASI 0.2, without file or network access. If it was built with a newer SDK, upgrade the host"
        ],
    );
    check_text(
        r#"(component
            (import "env" (func $f))
            (instance $i)
            (export "configurator:handler/handler@0.1.0" (instance $i)))"#,
        expect![
            "a.wasm imports env, which the host does not offer: a module may import only logging, cached reads and WASI 0.2, without file or network access. If it was built with a newer SDK, upgrade the host"
        ],
    );
}

#[test]
fn disabled_features_are_refused() {
    check_text(
        r#"(component (core module (memory 1 1 shared)))"#,
        expect![
            "a.wasm is not a valid component: failed to parse WebAssembly module: threads must be enabled for shared memories (at offset 0x15)"
        ],
    );
    check_text(
        r#"(component (core module (func (param v128 v128 v128) (result v128)
            (f32x4.relaxed_madd (local.get 0) (local.get 1) (local.get 2)))))"#,
        expect![
            "a.wasm is not a valid component: failed to compile: wasm[0]::function[0]: WebAssembly translation error: Invalid input WebAssembly code at offset 43: relaxed SIMD support is not enabled"
        ],
    );
}

#[test]
fn a_module_that_exceeds_the_instance_limits_is_refused_before_compiling() {
    let runtime = GuestRuntime::new(GuestOptions {
        memory: 64 << 20,
        ..GuestOptions::default()
    })
    .unwrap();
    let messages = [
        ("(table 80001 funcref)", 2, 1),
        ("(table 1 funcref)", 9, 1),
        ("(memory 1)", 5, 1),
        ("(memory 2000)", 1, 1),
        ("(memory 5000)", 1, 1),
        ("", 0, 40),
    ]
    .map(|(item, items, instances)| {
        // The compiler would refuse the function.
        let text = format!(
            "(component (core module $m {} (func drop)) {})",
            item.repeat(items),
            "(core instance (instantiate $m))".repeat(instances)
        );
        let loaded = runtime.load_blocking(wat::parse_str(text).unwrap(), "a.wasm");
        format!("{}\n", loaded.unwrap_err())
    });
    expect![[r#"
        a.wasm does not fit into an instance of this host: it has 160002 table elements, and the limit is 160000; raise the host's max_functions
        a.wasm does not fit into an instance of this host: it has 9 tables, and the limit is 8; link its parts statically
        a.wasm does not fit into an instance of this host: it has 5 memories, and the limit is 4; link its parts statically
        a.wasm does not fit into an instance of this host: it has 131072000 bytes of initial memory, and the limit is 67108864; raise the host's guest_memory
        a.wasm does not fit into an instance of this host: it has 327680000 bytes of initial memory, and the limit is 268435456; allocate large values in a handler instead of during initialization
        a.wasm does not fit into an instance of this host: it has 40 core instances, and the limit is 32; link its parts statically
    "#]]
    .assert_eq(&messages.concat());
}

#[test]
fn an_instance_has_room_for_as_many_functions_as_max_functions_allows() {
    for (limit, functions) in [(100_000, 100_000), (200_000, 200_000), (u64::MAX, 1)] {
        let mut options = GuestOptions::default();
        options.code.functions = limit;
        // Two globals take the room of one function in a table, and need no compiling.
        let globals = "(global i32 (i32.const 0))".repeat(2 * functions);
        let items = format!("(table {} funcref) {globals}", functions + 4096);
        let runtime = GuestRuntime::new(options).unwrap();
        let module = runtime.load_blocking(Guest::new().items(&items).build(), "a.wasm");
        assert_eq!(module.err(), None);
    }
}

#[test]
fn a_module_that_is_too_large_is_refused() {
    let runtime = GuestRuntime::new(GuestOptions {
        max_module_size: 10,
        ..GuestOptions::default()
    })
    .unwrap();
    let error = runtime.load_blocking(&[0; 11], "big.wasm").unwrap_err();
    expect!["big.wasm has 11 bytes; the host's max_module_size allows 10"]
        .assert_eq(&error.to_string());
}

#[test]
fn a_module_whose_describe_fails_is_refused() {
    check(
        &Guest::new().describe_body("(unreachable)").build(),
        expect![[r#"
            a.wasm failed to list its handlers: the handler trapped: wasm trap: wasm `unreachable` instruction executed
              in describe"#]],
    );
    let error = GuestRuntime::new(GuestOptions {
        describe: configurator_core::handler::CallLimits {
            deadline: std::time::Duration::from_millis(50),
            ..GuestOptions::default().describe
        },
        ..GuestOptions::default()
    })
    .unwrap()
    .load_blocking(
        Guest::new()
            .describe_body("(loop $again (br $again))")
            .build(),
        "a.wasm",
    )
    .unwrap_err()
    .to_string();
    assert!(
        error.starts_with(
            "a.wasm failed to list its handlers: the handler exceeded its deadline of 50ms"
        ),
        "{error}"
    );
}

#[test]
fn an_invalid_description_is_refused() {
    check(
        &Guest::new().describe(json!({"handlers": []})).build(),
        expect![
            "a.wasm has an invalid description: it lists no handler; in Python, put `@reconciler` above the function, and in JavaScript, name it in `handlers({…})`"
        ],
    );
    check(
        &Guest::new()
            .describe(json!({"handlers": [handler("a"), handler("b"), handler("a")]}))
            .build(),
        expect![[r#"a.wasm has an invalid description: it lists the handler "a" twice"#]],
    );
    check(
        &Guest::new()
            .describe(json!({"handlers": [handler("")]}))
            .build(),
        expect!["a.wasm has an invalid description: it lists a handler without a name"],
    );
    check(
        &Guest::new()
            .describe(json!({"handlers": [{"name": "a", "parameters-schema": "{"}]}))
            .build(),
        expect![[
            r#"a.wasm failed to list its handlers: the output is invalid: handler "a": parameters-schema is not well-formed JSON: EOF while parsing an object at line 1 column 1"#
        ]],
    );
    check(
        &Guest::new()
            .describe(json!({"handlers": [{"name": "a", "capabilities": "{"}]}))
            .build(),
        expect![[
            r#"a.wasm failed to list its handlers: the output is invalid: handler "a": capabilities is not well-formed JSON: EOF while parsing an object at line 1 column 1"#
        ]],
    );
}

#[test]
fn invalid_options_are_refused() {
    let error = GuestRuntime::new(GuestOptions {
        parallel_calls: 0,
        ..GuestOptions::default()
    });
    let error = error.err().unwrap();
    expect!["the option parallel_calls is 0; it must be 1 to 1024"].assert_eq(&error.to_string());
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(200) })]

    #[test]
    fn a_damaged_module_never_harms_the_host(
        damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..4),
        cut in prop::option::of(any::<prop::sample::Index>()),
    ) {
        let mut bytes = MODULE.clone();
        for (at, byte) in damage {
            let at = at.index(bytes.len());
            bytes[at] = byte;
        }
        if let Some(cut) = cut {
            bytes.truncate(cut.index(bytes.len()));
        }
        // The load returns whether or not it succeeds, and a valid module still loads afterward.
        let _ = RUNTIME.load_blocking(&bytes, "damaged");
        RUNTIME.load_blocking(&*MODULE, "good").unwrap();
    }
}

static MODULE: LazyLock<Vec<u8>> = LazyLock::new(|| Guest::new().build());

static RUNTIME: LazyLock<GuestRuntime> = LazyLock::new(|| {
    let mut options = GuestOptions::default();
    options.describe.deadline = Duration::from_millis(100);
    GuestRuntime::new(options).unwrap()
});
