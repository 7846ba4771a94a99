//! Fixes the seed of Python's string hashes, so that a set has the same order in every build and in the interpreter.
//!
//! Python reads the seed from its environment when it starts, and componentize-py passes no variables. It does link the native extensions
//! on the search path, whose initializers run earlier.

use wasm_encoder::{
    CodeSection, ConstExpr, CustomSection, DataSection, Encode as _, EntityType, ExportKind,
    ExportSection, Function, FunctionSection, GlobalType, ImportSection, MemoryType, Module,
    TypeSection, ValType,
};

/// The file of the extension, in the work folder.
pub(super) const FILE: &str = "python/_configurator_hash_seed.abi3.so";
const VARIABLE: &[u8] = b"PYTHONHASHSEED=0\0";
/// The part of the section `dylink.0` that has the size and alignment of a library's memory and table.
const MEMORY_INFO: u8 = 1;

/// Returns a shared library whose initializer calls `putenv(VARIABLE)`.
pub(super) fn library() -> Vec<u8> {
    let mut needs = vec![MEMORY_INFO];
    // Each number takes one byte, so their count is also their size.
    [VARIABLE.len(), 0, 0, 0].encode(&mut needs);
    let mut types = TypeSection::new();
    types.ty().function([ValType::I32], [ValType::I32]);
    types.ty().function([], []);
    let memory = MemoryType {
        minimum: 0,
        maximum: None,
        memory64: false,
        shared: false,
        page_size_log2: None,
    };
    let address = GlobalType {
        val_type: ValType::I32,
        mutable: false,
        shared: false,
    };
    let mut imports = ImportSection::new();
    imports
        .import("env", "memory", memory)
        .import("env", "__memory_base", address)
        .import("env", "putenv", EntityType::Function(0));
    let mut initialize = Function::new([]);
    initialize.instructions().global_get(0).call(0).drop().end();
    let mut module = Module::new();
    module
        .section(&CustomSection {
            name: "dylink.0".into(),
            data: needs.into(),
        })
        .section(&types)
        .section(&imports)
        .section(FunctionSection::new().function(1))
        .section(ExportSection::new().export("_initialize", ExportKind::Func, 1))
        .section(CodeSection::new().function(&initialize))
        .section(DataSection::new().active(0, &ConstExpr::global_get(0), VARIABLE.iter().copied()));
    module.finish()
}
