//! The types and functions of a released contract never change. Comments may change, and `wit/` may gain interfaces.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_tests::guests;
use wit_bindgen_core::{Files, WorldGenerator as _};
use wit_parser::{Resolve, Type, TypeDefKind, WorldItem};

/// Spells out a type, down to its primitive parts.
fn shape(resolve: &Resolve, of: &Type) -> String {
    let Type::Id(id) = of else {
        return format!("{of:?}");
    };
    let part = |of: &Type| shape(resolve, of);
    let optional = |of: &Option<Type>| of.as_ref().map(part).unwrap_or_default();
    let kind = &resolve.types[*id].kind;
    let parts: Vec<String> = match kind {
        TypeDefKind::Type(of) => return part(of),
        TypeDefKind::List(of) | TypeDefKind::Option(of) => vec![part(of)],
        TypeDefKind::Result(result) => vec![optional(&result.ok), optional(&result.err)],
        TypeDefKind::Tuple(tuple) => tuple.types.iter().map(part).collect(),
        TypeDefKind::Enum(of) => of.cases.iter().map(|case| case.name.clone()).collect(),
        TypeDefKind::Flags(of) => of.flags.iter().map(|flag| flag.name.clone()).collect(),
        TypeDefKind::Record(of) => (of.fields.iter())
            .map(|field| format!("{}: {}", field.name, part(&field.ty)))
            .collect(),
        TypeDefKind::Variant(of) => (of.cases.iter())
            .map(|case| format!("{}: {}", case.name, optional(&case.ty)))
            .collect(),
        // No released contract uses the other kinds.
        other => vec![format!("{other:?}")],
    };
    format!("{}<{}>", kind.as_str(), parts.join(", "))
}

/// Returns everything that a module can depend on, by name.
fn items(resolve: &Resolve) -> BTreeMap<String, String> {
    let mut items = BTreeMap::new();
    for (id, interface) in resolve.interfaces.iter() {
        let owner = resolve.id_of(id).unwrap_or_default();
        for (name, id) in &interface.types {
            items.insert(format!("{owner} {name}"), shape(resolve, &Type::Id(*id)));
        }
        for (name, function) in &interface.functions {
            let parameters = function
                .params
                .iter()
                .map(|parameter| (&parameter.name, shape(resolve, &parameter.ty)));
            let result = function.result.map(|result| shape(resolve, &result));
            let signature = (&function.kind, Vec::from_iter(parameters), result);
            items.insert(format!("{owner} {name}"), format!("{signature:?}"));
        }
    }
    for (_, world) in resolve.worlds.iter() {
        for key in world.imports.keys() {
            items.insert(
                format!("{} imports {}", world.name, resolve.name_world_key(key)),
                String::new(),
            );
        }
        // A released module lacks any function that an exported interface gains.
        for (key, item) in &world.exports {
            if let WorldItem::Interface { id, .. } = item {
                let mut functions = Vec::from_iter(resolve.interfaces[*id].functions.keys());
                functions.sort();
                items.insert(
                    format!("{} exports {}", world.name, resolve.name_world_key(key)),
                    format!("{functions:?}"),
                );
            }
        }
    }
    items
}

/// Returns the names of the released items that are missing or different.
fn broken(released: &Resolve, current: &Resolve) -> Vec<String> {
    let (mut released, current) = (items(released), items(current));
    assert!(!released.is_empty());
    released.retain(|name, shape| current.get(name) != Some(shape));
    released.into_keys().collect()
}

#[test]
fn the_contract_keeps_every_released_type() -> Result<()> {
    let read = |folder: &str| {
        let mut resolve = Resolve::new();
        resolve.push_dir(guests::workspace().join(folder))?;
        anyhow::Ok(resolve)
    };
    let broken = broken(&read("tests/compat/v0_1/wit")?, &read("wit")?);
    assert!(
        broken.is_empty(),
        "{broken:#?} changed, which needs a new version of the contract; see docs/versioning.md"
    );
    Ok(())
}

#[test]
fn the_comparison_allows_additions_and_finds_changes() -> Result<()> {
    const RELEASED: &str = "package a:b;
        interface log { enum level { info, warn } log: func(level: level); }
        interface run { record input { size: u32 } run: func() -> list<input>; }
        world w { import log; export run; }";
    let parse = |text: &str| {
        let mut resolve = Resolve::new();
        resolve.push_str("contract.wit", text)?;
        anyhow::Ok(resolve)
    };
    for (old, new, expected) in [
        (
            "world w {",
            "interface more { f: func(); } world w { export more;",
            "",
        ),
        ("log: func", "flush: func();\n/// A comment.\nlog: func", ""),
        ("run: func", "stop: func(); run: func", "w exports a:b/run"),
        ("info, warn", "warn, info", "a:b/log level, a:b/log log"),
        ("u32", "u64", "a:b/run input, a:b/run run"),
        ("u32", "u32, more: bool", "a:b/run input, a:b/run run"),
        ("import log;", "", "w imports a:b/log"),
    ] {
        let broken = broken(&parse(RELEASED)?, &parse(&RELEASED.replace(old, new))?);
        assert_eq!(broken.join(", "), expected, "{new}");
    }
    Ok(())
}

#[test]
fn the_bindings_of_the_rust_sdk_match_the_contract() -> Result<()> {
    let mut resolve = Resolve::default();
    let (package, _) = resolve.push_dir(guests::workspace().join("wit"))?;
    let world = resolve.select_world(&[package], Some("configurator"))?;
    let options = wit_bindgen_rust::Opts {
        generate_all: true,
        pub_export_macro: true,
        default_bindings_module: Some("configurator_sdk::bindings".into()),
        additional_derive_attributes: vec!["PartialEq".into(), "Eq".into()],
        ..wit_bindgen_rust::Opts::default()
    };
    let mut files = Files::default();
    options.build().generate(&mut resolve, world, &mut files)?;
    let (_, bindings) = files.iter().next().unwrap();
    let file = guests::workspace().join("guest-sdk/rust/src/bindings/generated.rs");
    // Indentation would double the size of a file that each new project gets.
    let lines = str::from_utf8(bindings)?.lines();
    let bindings = String::from_iter(lines.flat_map(|line| [line.trim_start(), "\n"]));
    expect_test::expect_file![file].assert_eq(&bindings);
    Ok(())
}
