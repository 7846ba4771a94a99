//! Links the shared libraries of a component into one core module.
//!
//! The tools link dynamically, so each instance resolves thousands of imports and fills a table of thousands of functions. In a
//! single module, the engine fills the table lazily, and addresses are constants. Every address in the memory and the table stays the same.

mod libraries;

use std::collections::{BTreeMap, BTreeSet};

use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, EntityType, ExportKind, ExportSection,
    FunctionSection, GlobalSection, GlobalType, ImportSection, Instruction, MemorySection, Module,
    NameMap, NameSection, TableSection, TypeSection, ValType,
};
use wasmparser::{DataKind, ElementKind, Operator};
use wit_component::{ComponentEncoder, DecodedWasm, StringEncoding};
use wit_parser::WorldItem;

use self::libraries::{Libraries, Library, Source, Unsupported, at};
use crate::interpreter;

/// The export through which the host allocates memory.
const REALLOC: &str = "cabi_realloc";
/// The import of WASI 0.1, which the glue forwards to an adapter.
const ADAPTER: &str = "wasi_snapshot_preview1";
/// The allocator of that adapter. The adapter's imports work with no other allocator.
const ADAPTER_REALLOC: &str = "cabi_import_realloc";
/// The package of the types with which componentize-py starts a module at build time.
const INITIALIZATION: &str = "componentize-py:init/";

/// Returns an equivalent component that exports only the interface `exported`, and that of an interpreter. It lacks the import
/// `unused`, whose functions trap instead.
///
/// # Errors
/// Fails if the libraries need more than one memory and one table, a start function, exceptions, passive segments or WASI 0.1.
pub(crate) fn statically(
    component: &[u8],
    exported: &str,
    unused: Option<&str>,
) -> Result<Vec<u8>, Unsupported> {
    let DecodedWasm::Component(mut resolve, world) = wit_component::decode(component)? else {
        return Err("it is a WIT package".into());
    };
    let names = resolve.clone();
    if let Some(world) = resolve.worlds.get_mut(world) {
        world
            .exports
            .retain(|key, _| is_kept(&names.name_world_key(key), exported));
        world.imports.retain(|key, item| {
            let name = names.name_world_key(key);
            // Only the dropped exports need types of the world itself.
            let is_type = matches!(item, WorldItem::Type { .. });
            Some(&*name) != unused && !name.starts_with(INITIALIZATION) && !is_type
        });
    }
    let libraries = Libraries::read(component)?;
    let has_export = |library: &&Library<'_>| {
        library
            .exports
            .keys()
            .any(|name| name.starts_with(exported))
    };
    let main = libraries.instances.iter().find(has_export);
    let linker = Linker {
        all: &libraries,
        library: main.ok_or_else(|| format!("no library exports {exported}"))?,
        functions: Numbering::default(),
        globals: Numbering::default(),
        written: BTreeSet::new(),
    };
    let mut core = linker.module(exported, unused)?;
    wit_component::embed_component_metadata(
        &mut core,
        &resolve,
        world,
        StringEncoding::UTF8,
        false,
    )?;
    Ok(ComponentEncoder::default()
        .validate(true)
        .module(&core)?
        .encode()?)
}

/// Returns whether the linked component has an exported interface or function.
fn is_kept(name: &str, exported: &str) -> bool {
    name.contains(exported) || name.contains(interpreter::EXPORT)
}

struct Linker<'a> {
    all: &'a Libraries<'a>,
    /// The library whose indexes the linker is translating.
    library: &'a Library<'a>,
    functions: Numbering,
    globals: Numbering,
    /// The globals that some code sets. All others become constants.
    written: BTreeSet<u32>,
}

/// New indexes in the order of first use, so that unused definitions get none.
#[derive(Default)]
struct Numbering {
    old: Vec<usize>,
    new: BTreeMap<usize, u32>,
}

impl Numbering {
    fn of(&mut self, old: usize) -> Result<u32, Unsupported> {
        let next = self.old.len().try_into()?;
        Ok(*self.new.entry(old).or_insert_with(|| {
            self.old.push(old);
            next
        }))
    }
}

impl Linker<'_> {
    fn module(mut self, exported: &str, unused: Option<&str>) -> Result<Vec<u8>, Unsupported> {
        let (&[memory], &[table]) = (&*self.all.memories, &*self.all.tables) else {
            return Err("its libraries do not share one memory and one table".into());
        };
        let mut types = TypeSection::new();
        for signature in &self.all.types {
            types.ty().func_type(&signature.clone().try_into()?);
        }
        let imports = self.imports(unused)?;
        let mut exports = ExportSection::new();
        exports.export("memory", ExportKind::Memory, 0);
        for (&name, &function) in &self.library.exports {
            if is_kept(name, exported) || name == REALLOC {
                exports.export(name, ExportKind::Func, self.functions.of(function)?);
            }
        }
        let (elements, data) = self.segments()?;
        let (functions, code, names) = self.code(imports.len())?;
        let mut module = Module::new();
        module
            .section(&types)
            .section(&imports)
            .section(&functions)
            .section(TableSection::new().table(table.try_into()?))
            .section(MemorySection::new().memory(memory.into()))
            .section(&self.globals()?)
            .section(&exports)
            .section(&elements)
            .section(&code)
            .section(&data)
            .section(&names);
        Ok(module.finish())
    }

    fn imports(&mut self, unused: Option<&str>) -> Result<ImportSection, Unsupported> {
        let mut imports = ImportSection::new();
        for (index, function) in self.all.functions.iter().enumerate() {
            if let Source::Host(interface) = function.source
                && Some(interface) != unused
                && interface != ADAPTER
            {
                self.functions.of(index)?;
                let signature = EntityType::Function(function.signature.try_into()?);
                imports.import(interface, function.name, signature);
            }
        }
        Ok(imports)
    }

    fn segments(&mut self) -> Result<(ElementSection, DataSection), Unsupported> {
        let (mut elements, mut data) = (ElementSection::new(), DataSection::new());
        for library in &self.all.instances {
            self.library = library;
            let offset = |sum| self.all.evaluate(library, sum).map(ConstExpr::i32_const);
            for segment in &library.elements {
                if let ElementKind::Active { offset_expr, .. } = &segment.kind {
                    let functions = self.element_items(segment.items.clone()).map_err(text)?;
                    elements.active(None, &offset(offset_expr)?, functions);
                }
            }
            for segment in &library.data {
                if let DataKind::Active { offset_expr, .. } = &segment.kind {
                    data.active(0, &offset(offset_expr)?, segment.data.iter().copied());
                }
            }
        }
        Ok((elements, data))
    }

    /// Translates the functions from the index `next` on. Each translation numbers the functions that it calls.
    fn code(
        &mut self,
        mut next: u32,
    ) -> Result<(FunctionSection, CodeSection, NameSection), Unsupported> {
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        let mut names = NameMap::new();
        while let Ok(&index) = at(&self.functions.old, next) {
            let function = at(&self.all.functions, index)?;
            functions.function(function.signature.try_into()?);
            if !function.name.is_empty() {
                names.append(next, function.name);
            }
            match &function.source {
                Source::Library(library, body) => {
                    self.library = at(&self.all.instances, *library)?;
                    self.parse_function_body(&mut code, body.clone())
                        .map_err(text)?;
                }
                Source::Host(ADAPTER) => return Err("a library uses WASI 0.1".into()),
                Source::Host(_) => {
                    let mut trap = wasm_encoder::Function::new([]);
                    trap.instructions().unreachable().end();
                    code.function(&trap);
                }
            }
            if self.library.exports.contains_key(ADAPTER_REALLOC) {
                return Err("a library uses WASI 0.1".into());
            }
            next += 1;
        }
        let mut section = NameSection::new();
        section.functions(&names);
        Ok((functions, code, section))
    }

    fn globals(&self) -> Result<GlobalSection, Unsupported> {
        let mut globals = GlobalSection::new();
        for &old in &self.globals.old {
            let kind = GlobalType {
                val_type: ValType::I32,
                mutable: self.written.contains(&globals.len()),
                shared: false,
            };
            globals.global(kind, &ConstExpr::i32_const(*at(&self.all.globals, old)?));
        }
        Ok(globals)
    }
}

type Translated<T> = Result<T, reencode::Error<Unsupported>>;

impl Reencode for Linker<'_> {
    type Error = Unsupported;

    fn type_index(&mut self, index: u32) -> Translated<u32> {
        let new = at(&self.library.types, index).and_then(|&old| Ok(old.try_into()?));
        new.map_err(reencode::Error::UserError)
    }

    fn function_index(&mut self, index: u32) -> Translated<u32> {
        let new = at(&self.library.functions, index).and_then(|&old| self.functions.of(old));
        new.map_err(reencode::Error::UserError)
    }

    fn global_index(&mut self, index: u32) -> Translated<u32> {
        let new = at(&self.library.globals, index).and_then(|&old| self.globals.of(old));
        new.map_err(reencode::Error::UserError)
    }

    fn data_index(&mut self, _: u32) -> Translated<u32> {
        Err(reencode::Error::UserError("code uses a segment".into()))
    }

    fn element_index(&mut self, index: u32) -> Translated<u32> {
        self.data_index(index)
    }

    fn instruction<'a>(&mut self, operator: Operator<'a>) -> Translated<Instruction<'a>> {
        let instruction = reencode::utils::instruction(self, operator)?;
        if let Instruction::GlobalSet(global) = instruction {
            self.written.insert(global);
        }
        Ok(instruction)
    }
}

fn text(error: reencode::Error<Unsupported>) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests {
    use wasmtime::component::{Component, Linker};
    use wasmtime::{Engine, Store};

    use super::*;

    const EXPORTED: &str = "test:link/sum";
    const HOST: &str = "test:link/host";

    /// Returns a component whose result adds a byte of memory, a counter and an answer of the host. The libraries call each other.
    fn component(extra: &str) -> Vec<u8> {
        let text = format!(
            r#"(component
                (import "{HOST}" (instance $host (export "ask" (func (result u32)))))
                (core func $ask (canon lower (func $host "ask")))
                (core module $main
                    (memory (export "memory") 1)
                    (table (export "table") 8 funcref)
                    (global (export "base") i32 (i32.const 4))
                    (global (export "counter") (mut i32) (i32.const 10))
                    (func (export "back") (result i32) (call_indirect (result i32) (i32.const 4)))
                    (data (i32.const 6) "\03"))
                (core module $library
                    (type (func (param i64)))
                    (import "env" "back" (func $back (result i32)))
                    (import "{HOST}" "ask" (func $ask (result i32)))
                    (import "env" "memory" (memory 1))
                    (import "env" "table" (table 1 funcref))
                    (import "env" "counter" (global $counter (mut i32)))
                    (import "env" "base" (global $base i32))
                    (global $address i32 (i32.add (global.get $base) (i32.const 2)))
                    (elem (global.get $base) $load)
                    (func $load (result i32) (i32.load8_u (global.get $address)))
                    (func $total (export "{EXPORTED}#get") (result i32)
                        (global.set $counter (i32.add (global.get $counter) (i32.const 10)))
                        (i32.add (i32.add (call $back) (global.get $counter)) (call $ask)))
                    {extra})
                (core instance $main (instantiate $main))
                (core instance $library (instantiate $library
                    (with "env" (instance $main))
                    (with "{HOST}" (instance (export "ask" (func $ask))))))
                (func $get (result u32) (canon lift (core func $library "{EXPORTED}#get")))
                (instance $sum (export "get" (func $get)))
                (export "{EXPORTED}" (instance $sum)))"#
        );
        wat::parse_str(text).unwrap()
    }

    fn call(component: &[u8], has_host: bool) -> wasmtime::Result<u32> {
        let engine = Engine::default();
        let component = Component::new(&engine, component)?;
        let (mut linker, mut store) = (Linker::new(&engine), Store::new(&engine, ()));
        if has_host {
            linker
                .instance(HOST)?
                .func_wrap("ask", |_, ()| Ok((100_u32,)))?;
        }
        let instance = linker.instantiate(&mut store, &component).unwrap();
        let interface = component.get_export_index(None, EXPORTED);
        let get = component
            .get_export_index(interface.as_ref(), "get")
            .unwrap();
        let get = instance.get_typed_func::<(), (u32,)>(&mut store, get)?;
        Ok(get.call(&mut store, ())?.0)
    }

    #[test]
    fn one_module_computes_the_same_as_the_libraries() {
        let shared = component("");
        let linked = statically(&shared, EXPORTED, None).unwrap();
        assert_eq!(Libraries::read(&linked).unwrap().instances.len(), 1);
        assert_eq!(
            [shared, linked].map(|one| call(&one, true).unwrap()),
            [123; 2]
        );
    }

    #[test]
    fn an_unused_import_is_removed_and_a_trap_names_its_functions() {
        let linked = statically(&component(""), EXPORTED, Some(HOST)).unwrap();
        let trap = format!("{:?}", call(&linked, false).unwrap_err());
        assert!(trap.contains("!ask") && trap.contains("!total"), "{trap}");
    }

    #[test]
    fn unsupported_libraries_are_refused() {
        for (extra, reason) in [
            ("(func $start) (start $start)", "start function"),
            ("(memory 1)", "one memory"),
            (
                "(global i32 (i32.sub (i32.const 2) (i32.const 1)))",
                "I32Sub",
            ),
            (
                r#"(data $d "a") (func $f (data.drop $d)) (elem (i32.const 0) $f)"#,
                "segment",
            ),
            (r#"(func (export "cabi_import_realloc"))"#, "WASI 0.1"),
        ] {
            let error = statically(&component(extra), EXPORTED, None).unwrap_err();
            assert!(error.to_string().contains(reason), "{error}");
        }
    }
}
