//! Reads the core instances of a component, and resolves their imports.

use std::collections::BTreeMap;

use wasmparser::{
    CanonicalFunction, ComponentAlias, ConstExpr, Data, Element, ElementKind, Export, ExternalKind,
    FromReader, FuncType, FunctionBody, Import, Instance, KnownCustom, MemoryType, Name, Operator,
    Parser, Payload, SectionLimited, TableType, TypeRef,
};

/// The reason why the build cannot link a component.
pub(crate) type Unsupported = Box<dyn std::error::Error + Send + Sync>;

/// The table through which the generated glue of a component forwards calls to the host.
const GLUE_TABLE: &str = "$imports";
/// The module from which the glue imports the functions for that table.
const GLUE_FUNCTIONS: &str = "actual";

/// The definitions of all core instances, except for the glue.
#[derive(Default)]
pub(super) struct Libraries<'a> {
    pub(super) instances: Vec<Library<'a>>,
    pub(super) types: Vec<FuncType>,
    pub(super) functions: Vec<Function<'a>>,
    /// The initial value of each global.
    pub(super) globals: Vec<i32>,
    pub(super) memories: Vec<MemoryType>,
    pub(super) tables: Vec<TableType>,
}

/// A core instance. Its lists of numbers map its own indexes to those of [`Libraries`].
#[derive(Default)]
pub(super) struct Library<'a> {
    pub(super) types: Vec<usize>,
    pub(super) functions: Vec<usize>,
    pub(super) globals: Vec<usize>,
    pub(super) exports: Exports<'a>,
    pub(super) elements: Vec<Element<'a>>,
    pub(super) data: Vec<Data<'a>>,
}

pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    pub(super) signature: usize,
    pub(super) source: Source<'a>,
}

pub(super) enum Source<'a> {
    /// The interface of the host that provides the function.
    Host(&'a str),
    /// The index of the library that defines the function, and the code.
    Library(usize, FunctionBody<'a>),
}

/// The indexes of the exported functions and globals that libraries define, by name.
type Exports<'a> = BTreeMap<&'a str, usize>;

impl<'a> Libraries<'a> {
    /// Reads a valid component.
    pub(super) fn read(component: &'a [u8]) -> Result<Self, Unsupported> {
        let mut libraries = Self::default();
        let mut modules: Vec<Vec<Payload<'a>>> = Vec::new();
        let mut instances: Vec<Exports<'a>> = Vec::new();
        let (mut functions, mut globals) = (Vec::new(), Vec::new());
        let mut payloads = Parser::new(0).parse_all(component);
        while let Some(payload) = payloads.next() {
            match payload? {
                Payload::ModuleSection { .. } => modules.push(nested(&mut payloads)?),
                Payload::ComponentSection { .. } => drop(nested(&mut payloads)?),
                Payload::ComponentCanonicalSection(section) => {
                    for function in section {
                        if !matches!(function?, CanonicalFunction::Lift { .. }) {
                            functions.push(None);
                        }
                    }
                }
                Payload::ComponentAliasSection(section) => {
                    for alias in section {
                        if let ComponentAlias::CoreInstanceExport {
                            kind,
                            instance_index,
                            name,
                        } = alias?
                        {
                            let found = at(&instances, instance_index)?.get(name).copied();
                            match kind {
                                ExternalKind::Func => functions.push(found),
                                ExternalKind::Global => globals.push(found),
                                _ => {}
                            }
                        }
                    }
                }
                Payload::InstanceSection(section) => {
                    for instance in section {
                        instances.push(match instance? {
                            Instance::FromExports(list) => exports(&list, &functions, &globals)?,
                            Instance::Instantiate { module_index, args } => libraries.instantiate(
                                at(&modules, module_index)?,
                                |module, name| {
                                    let argument = args.iter().find(|one| one.name == module)?;
                                    at(&instances, argument.index).ok()?.get(name).copied()
                                },
                            )?,
                        });
                    }
                }
                _ => {}
            }
        }
        Ok(libraries)
    }

    /// Adds the definitions of a module. `resolve` returns `None` for an import that no library defines.
    fn instantiate(
        &mut self,
        module: &[Payload<'a>],
        resolve: impl Fn(&str, &str) -> Option<usize>,
    ) -> Result<Exports<'a>, Unsupported> {
        // The glue may also fill the table of the libraries.
        let tables = imported_tables(module);
        if module.iter().any(is_glue) && tables.iter().all(|name| *name == GLUE_TABLE) {
            return Ok(Exports::new());
        }
        let mut library = Library::default();
        let mut bodies = module.iter().filter_map(|payload| match payload {
            Payload::CodeSectionEntry(body) => Some(body.clone()),
            _ => None,
        });
        for payload in module {
            match payload {
                Payload::TypeSection(section) => {
                    for signature in section.clone().into_iter_err_on_gc_types() {
                        library
                            .types
                            .push(find_or_add(&mut self.types, signature?, PartialEq::eq));
                    }
                }
                Payload::ImportSection(section) => {
                    for import in section.clone().into_imports() {
                        let import = import?;
                        self.import(&mut library, import, resolve(import.module, import.name))?;
                    }
                }
                Payload::FunctionSection(section) => {
                    for (signature, body) in section.clone().into_iter().zip(&mut bodies) {
                        library.functions.push(self.functions.len());
                        self.functions.push(Function {
                            name: "",
                            signature: *at(&library.types, signature?)?,
                            source: Source::Library(self.instances.len(), body),
                        });
                    }
                }
                Payload::GlobalSection(section) => {
                    for global in section.clone() {
                        let value = self.evaluate(&library, &global?.init_expr)?;
                        library.globals.push(self.globals.len());
                        self.globals.push(value);
                    }
                }
                Payload::TableSection(section) => {
                    self.tables
                        .extend(items(section)?.iter().map(|table| table.ty));
                }
                Payload::MemorySection(section) => self.memories.extend(items(section)?),
                Payload::ExportSection(section) => {
                    library.exports =
                        exports(&items(section)?, &library.functions, &library.globals)?;
                }
                Payload::ElementSection(section) => {
                    library.elements = items(section)?;
                    library.elements.retain(|segment| {
                        !matches!(segment.kind, ElementKind::Active { table_index, .. }
                            if at(&tables, table_index.unwrap_or(0)).is_ok_and(|name| *name == GLUE_TABLE))
                    });
                }
                Payload::DataSection(section) => library.data = items(section)?,
                Payload::CustomSection(section) => self.name(&library, section.as_known())?,
                Payload::StartSection { .. } => return Err("a library has a start function".into()),
                Payload::TagSection(_) => return Err("a library uses exceptions".into()),
                _ => {}
            }
        }
        let exports = library.exports.clone();
        self.instances.push(library);
        Ok(exports)
    }

    fn import(
        &mut self,
        library: &mut Library<'a>,
        import: Import<'a>,
        definition: Option<usize>,
    ) -> Result<(), Unsupported> {
        match (import.ty, definition) {
            (TypeRef::Func(_), Some(function)) => library.functions.push(function),
            // Only the glue's own table has these functions, so any other use is out of bounds.
            (TypeRef::Func(_), None) if import.module == GLUE_FUNCTIONS => {
                library.functions.push(usize::MAX)
            }
            (TypeRef::Func(signature), None) => {
                let function = Function {
                    name: import.name,
                    signature: *at(&library.types, signature)?,
                    source: Source::Host(import.module),
                };
                library
                    .functions
                    .push(find_or_add(&mut self.functions, function, |old, new| {
                        matches!(old.source, Source::Host(from) if from == import.module)
                            && old.name == new.name
                    }));
            }
            (TypeRef::Global(_), Some(global)) => library.globals.push(global),
            (TypeRef::Memory(_) | TypeRef::Table(_), _) => {}
            _ => return Err(format!("no library defines {}", import.name).into()),
        }
        Ok(())
    }

    /// Keeps the names of the library's own functions, which the message of a trap shows.
    fn name(&mut self, library: &Library<'a>, section: KnownCustom<'a>) -> Result<(), Unsupported> {
        let KnownCustom::Name(section) = section else {
            return Ok(());
        };
        for names in section {
            if let Name::Function(names) = names? {
                for naming in names {
                    let naming = naming?;
                    let function = self
                        .functions
                        .get_mut(*at(&library.functions, naming.index)?);
                    if let Some(function) = function.filter(|function| function.name.is_empty()) {
                        function.name = naming.name;
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the value of an expression that is a sum of 32-bit constants and globals.
    pub(super) fn evaluate(
        &self,
        library: &Library<'_>,
        sum: &ConstExpr<'_>,
    ) -> Result<i32, Unsupported> {
        let mut total = 0_i32;
        for operator in sum.get_operators_reader() {
            total = total.wrapping_add(match operator? {
                Operator::I32Const { value } => value,
                Operator::GlobalGet { global_index } => {
                    *at(&self.globals, *at(&library.globals, global_index)?)?
                }
                Operator::I32Add | Operator::End => 0,
                other => return Err(format!("a constant uses {other:?}").into()),
            });
        }
        Ok(total)
    }
}

/// Takes the payloads of a nested module or component.
fn nested<'a>(
    payloads: impl Iterator<Item = wasmparser::Result<Payload<'a>>>,
) -> Result<Vec<Payload<'a>>, Unsupported> {
    let inner = payloads.take_while(|payload| !matches!(payload, Ok(Payload::End(_))));
    let checked = inner.map(|payload| match payload? {
        Payload::ModuleSection { .. } | Payload::ComponentSection { .. } => {
            Err("it consists of several components".into())
        }
        payload => Ok(payload),
    });
    checked.collect()
}

/// Returns the names of the tables that a module imports, in the order of their indexes.
fn imported_tables<'a>(module: &[Payload<'a>]) -> Vec<&'a str> {
    let sections = module.iter().filter_map(|payload| match payload {
        Payload::ImportSection(section) => Some(section.clone()),
        _ => None,
    });
    let imports = sections.flat_map(|section| section.into_imports().flatten());
    let tables = imports.filter(|import| matches!(import.ty, TypeRef::Table(_)));
    tables.map(|import| import.name).collect()
}

fn is_glue(payload: &Payload<'_>) -> bool {
    match payload {
        Payload::ImportSection(section) => {
            let mut imports = section.clone().into_imports().flatten();
            imports.any(|import| import.name == GLUE_TABLE)
        }
        Payload::ExportSection(section) => {
            let mut exports = section.clone().into_iter().flatten();
            exports.any(|export| export.name == GLUE_TABLE)
        }
        _ => false,
    }
}

fn exports<'a, T: Copy + Into<Option<usize>>>(
    list: &[Export<'a>],
    functions: &[T],
    globals: &[T],
) -> Result<Exports<'a>, Unsupported> {
    let mut exports = Exports::new();
    for export in list {
        let definition = match export.kind {
            ExternalKind::Func => *at(functions, export.index)?,
            ExternalKind::Global => *at(globals, export.index)?,
            _ => continue,
        };
        exports.extend(definition.into().map(|index| (export.name, index)));
    }
    Ok(exports)
}

fn items<'a, T: FromReader<'a>>(section: &SectionLimited<'a, T>) -> wasmparser::Result<Vec<T>> {
    section.clone().into_iter().collect()
}

fn find_or_add<T>(list: &mut Vec<T>, new: T, is_same: impl Fn(&T, &T) -> bool) -> usize {
    let found = list.iter().position(|old| is_same(old, &new));
    found.unwrap_or_else(|| {
        list.push(new);
        list.len() - 1
    })
}

pub(super) fn at<T>(list: &[T], index: impl TryInto<usize>) -> Result<&T, Unsupported> {
    let found = index.try_into().ok().and_then(|index| list.get(index));
    found.ok_or_else(|| "an index is out of bounds".into())
}
