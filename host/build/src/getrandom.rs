//! The custom backend of the crate `getrandom`.
//!
//! The linker turns the undefined backend into an import, which an adapter implements. A definition in the SDK would be exported, so every
//! module would import WASI, and it would collide with a module's own backend.

use wasm_encoder::{
    BlockType, CodeSection, EntityType, ExportKind, ExportSection, Function, FunctionSection,
    ImportSection, MemArg, MemoryType, Module, TypeSection, ValType,
};
use wit_component::{ComponentEncoder, StringEncoding};
use wit_parser::Resolve;

/// The interface that the backend imports.
pub(crate) const INTERFACE: &str = "wasi:random/random@0.2.0";
/// The definition of [`INTERFACE`].
pub(crate) const WIT: &str = include_str!("random.wit");
/// The names of the backend in `getrandom` 0.2, and in later versions.
const SYMBOLS: [&str; 2] = ["__getrandom_custom", "__getrandom_v03_custom"];

/// Adds the backend to a component, if the core module names it.
pub(crate) fn link(encoder: &mut ComponentEncoder, core: &[u8]) -> Result<(), String> {
    let text = String::from_utf8_lossy(core);
    if !SYMBOLS.iter().any(|symbol| text.contains(symbol)) {
        return Ok(());
    }
    let (mut resolve, mut adapter) = (Resolve::default(), adapter());
    let failed = |error: &dyn std::fmt::Display| format!("cannot link getrandom: {error:#}");
    let package = resolve
        .push_str("random.wit", WIT)
        .map_err(|error| failed(&error))?;
    let world = resolve
        .select_world(&[package], None)
        .map_err(|error| failed(&error))?;
    wit_component::embed_component_metadata(
        &mut adapter,
        &resolve,
        world,
        StringEncoding::UTF8,
        false,
    )
    .and_then(|()| encoder.adapter("env", &adapter).map(drop))
    .map_err(|error| failed(&error))
}

/// Returns a core module that exports [`fill`] under the names of the backend.
fn adapter() -> Vec<u8> {
    let mut types = TypeSection::new();
    types.ty().function([], [ValType::I64]);
    types.ty().function([ValType::I32; 2], [ValType::I32]);
    let memory = MemoryType {
        minimum: 0,
        maximum: None,
        memory64: false,
        shared: false,
        page_size_log2: None,
    };
    let mut imports = ImportSection::new();
    imports.import("env", "memory", memory);
    imports.import(INTERFACE, "get-random-u64", EntityType::Function(0));
    let mut exports = ExportSection::new();
    for symbol in SYMBOLS {
        exports.export(symbol, ExportKind::Func, 1);
    }
    let mut module = Module::new();
    module.section(&types).section(&imports);
    module.section(FunctionSection::new().function(1));
    module.section(&exports);
    module.section(CodeSection::new().function(&fill()));
    module.finish()
}

/// Returns the function that fills `len` bytes at `start`, and returns 0 for success.
fn fill() -> Function {
    let (start, len, index, bits) = (0, 1, 2, 3);
    let byte = MemArg {
        offset: 0,
        align: 0,
        memory_index: 0,
    };
    let mut function = Function::new([(1, ValType::I32), (1, ValType::I64)]);
    let mut code = function.instructions();
    code.block(BlockType::Empty).loop_(BlockType::Empty);
    code.local_get(index).local_get(len).i32_eq().br_if(1);
    // One number supplies eight bytes.
    code.local_get(index).i32_const(7).i32_and().i32_eqz();
    code.if_(BlockType::Empty).call(0).local_set(bits).end();
    code.local_get(start).local_get(index).i32_add();
    code.local_get(bits).i64_store8(byte);
    code.local_get(bits)
        .i64_const(8)
        .i64_shr_u()
        .local_set(bits);
    code.local_get(index)
        .i32_const(1)
        .i32_add()
        .local_set(index);
    code.br(0).end().end().i32_const(0).end();
    function
}
