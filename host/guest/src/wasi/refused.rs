//! Implements `wasi:filesystem` and `wasi:sockets` with stubs that provide no folders and no network.
//!
//! Language runtimes import these interfaces even if a program opens nothing (Python imports both packages in full), so they must link.
//! A function returns a "permission denied" error if its type allows that. The list of preopened folders is empty, and all other functions
//! trap. A guest therefore never obtains a handle.

use wasmtime::component::types::{ComponentFunc, ComponentItem, Type};
use wasmtime::component::{Component, Linker, ResourceType, Val};

use super::VERSION;
use super::io::{Empty, Failure, LogTail, Pollable};
use crate::load::is_version;
use crate::state::CallState;

const PREOPENS: &str = "wasi:filesystem/preopens";

/// The interfaces that the host refuses, without their versions.
pub(super) const INTERFACES: [&str; 9] = [
    PREOPENS,
    "wasi:filesystem/types",
    "wasi:sockets/network",
    "wasi:sockets/instance-network",
    "wasi:sockets/ip-name-lookup",
    "wasi:sockets/tcp",
    "wasi:sockets/tcp-create-socket",
    "wasi:sockets/udp",
    "wasi:sockets/udp-create-socket",
];

/// The error codes for "permission denied" in the two packages.
const DENIALS: [&str; 2] = ["not-permitted", "access-denied"];

/// A file, folder or socket. The type is uninhabited, because guests never get one.
enum Handle {}

/// Defines stubs for the refused interfaces that a component imports, in the version that it imports.
pub(super) fn stub(component: &Component, linker: &mut Linker<CallState>) -> wasmtime::Result<()> {
    let engine = component.engine();
    for (import, item) in component.component_type().imports(engine) {
        let ComponentItem::ComponentInstance(instance) = item.ty else {
            continue;
        };
        let Some((interface, version)) = import.split_once('@') else {
            continue;
        };
        if !INTERFACES.contains(&interface) || !is_version(version, VERSION) {
            continue;
        }
        let mut stubs = linker.instance(import)?;
        for (name, item) in instance.exports(engine) {
            match item.ty {
                ComponentItem::Resource(_) => {
                    stubs.resource(name, resource(name), |_, _| Ok(()))?;
                }
                ComponentItem::ComponentFunc(function) => {
                    let stub_result = stub_result(interface, &function);
                    let message = format!("{import} {name}: a module has no files and no network");
                    stubs.func_new(name, move |_, _, _, results| {
                        match (results, &stub_result) {
                            ([result], Some(stub_result)) => {
                                *result = stub_result.clone();
                                Ok(())
                            }
                            _ => Err(wasmtime::Error::msg(message.clone())),
                        }
                    })?;
                }
                _ => {}
            }
        }
    }
    Ok(())
}

/// Returns the host type of a resource. These interfaces re-export the resources of `wasi:io` that they use.
fn resource(name: &str) -> ResourceType {
    match name {
        "error" => ResourceType::host::<Failure>(),
        "pollable" => ResourceType::host::<Pollable>(),
        "input-stream" => ResourceType::host::<Empty>(),
        "output-stream" => ResourceType::host::<LogTail>(),
        _ => ResourceType::host::<Handle>(),
    }
}

/// Returns the result of a stub: an empty list of folders, or a "permission denied" error if the function can return that error. `None`
/// means that the stub traps.
fn stub_result(interface: &str, function: &ComponentFunc) -> Option<Val> {
    match function.results().next()? {
        Type::List(_) if interface == PREOPENS => Some(Val::List(Vec::new())),
        Type::Result(result) => match result.err()? {
            Type::Enum(codes) => codes
                .names()
                .find(|name| DENIALS.contains(name))
                .map(|name| Val::Result(Err(Some(Box::new(Val::Enum(name.to_owned())))))),
            _ => None,
        },
        _ => None,
    }
}
