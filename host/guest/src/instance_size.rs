//! Limits on the memories and tables of an instance. The host checks them before it compiles anything.

use wasmparser::{Instance, Parser, Payload};

use crate::options::GuestOptions;

/// The maximum number of core instances in one component. A Python module with shared libraries has 14.
pub(crate) const CORE_INSTANCES: u32 = 32;
/// The maximum number of linear memories in one component.
pub(crate) const MEMORIES: u32 = 4;
/// The maximum number of tables in one component.
pub(crate) const TABLES: u32 = 8;
/// The size of a memory page, in bytes.
pub(crate) const PAGE: u64 = 64 << 10;
/// The table elements that an instance may have in addition to one for each function. Go leaves the first 4,096 unused.
const SPARE_ELEMENTS: usize = 60_000;
/// The range of `max_functions` that tables follow. WebAssembly allows a million functions in a core module.
const FUNCTIONS: (usize, usize) = (100_000, 1_000_000);

/// Returns the maximum number of elements in all tables of an instance together. Go puts every function into its table.
pub(crate) fn table_elements(options: &GuestOptions) -> usize {
    let functions = usize::try_from(options.code.functions).unwrap_or(usize::MAX);
    functions.clamp(FUNCTIONS.0, FUNCTIONS.1) + SPARE_ELEMENTS
}

/// The limits that follow from the options.
#[derive(Debug, Clone, Copy)]
pub(crate) struct InstanceLimits {
    table_elements: u64,
    guest_memory: u64,
    describe_memory: u64,
}

/// The totals of what a component declares.
#[derive(Default)]
struct Declared {
    instances: u64,
    memories: u64,
    tables: u64,
    table_elements: u64,
    pages: u64,
}

impl InstanceLimits {
    pub(crate) fn new(options: &GuestOptions) -> Self {
        Self {
            table_elements: table_elements(options) as u64,
            guest_memory: options.memory,
            describe_memory: options.describe.memory,
        }
    }

    /// Checks the declarations of a component. The engine enforces the same limits on a component that instantiates a part several times.
    ///
    /// # Errors
    /// Returns the exceeded limit, and what to do.
    pub(crate) fn check(&self, bytes: &[u8]) -> Result<(), String> {
        const LINK: &str = "link its parts statically";
        const MEMORY: &str = "bytes of initial memory";
        let declared = Declared::read(bytes);
        let memory = declared.pages.saturating_mul(PAGE);
        let check = |count: u64, unit: &str, limit: u64, remedy: &str| match count > limit {
            true => Err(format!(
                "it has {count} {unit}, and the limit is {limit}; {remedy}"
            )),
            false => Ok(()),
        };
        check(
            declared.instances,
            "core instances",
            CORE_INSTANCES.into(),
            LINK,
        )?;
        check(declared.memories, "memories", MEMORIES.into(), LINK)?;
        check(declared.tables, "tables", TABLES.into(), LINK)?;
        check(
            declared.table_elements,
            "table elements",
            self.table_elements,
            "raise the host's max_functions",
        )?;
        check(
            memory,
            MEMORY,
            self.describe_memory,
            "allocate large values in a handler instead of during initialization",
        )?;
        check(
            memory,
            MEMORY,
            self.guest_memory,
            "raise the host's guest_memory",
        )
    }
}

impl Declared {
    /// Reads a component up to the first malformed section, which the compiler reports.
    fn read(bytes: &[u8]) -> Self {
        let mut total = Self::default();
        for payload in Parser::new(0).parse_all(bytes).map_while(Result::ok) {
            match payload {
                Payload::InstanceSection(section) => {
                    for instance in section.into_iter().map_while(Result::ok) {
                        total.instances +=
                            u64::from(matches!(instance, Instance::Instantiate { .. }));
                    }
                }
                Payload::MemorySection(section) => {
                    for memory in section.into_iter().map_while(Result::ok) {
                        total.memories += 1;
                        total.pages = total.pages.saturating_add(memory.initial);
                    }
                }
                Payload::TableSection(section) => {
                    for table in section.into_iter().map_while(Result::ok) {
                        total.tables += 1;
                        total.table_elements =
                            total.table_elements.saturating_add(table.ty.initial);
                    }
                }
                _ => {}
            }
        }
        total
    }
}
