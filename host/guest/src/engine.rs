//! Configures wasmtime for deterministic results, cheap fresh instances, and bounded resources.

use configurator_background::fair_queue::MAX_SUSPENDED;
use wasmtime::{Config, Enabled, Engine, InstanceAllocationStrategy, PoolingAllocationConfig};

use crate::instance_size::{CORE_INSTANCES, MEMORIES, PAGE, TABLES, table_elements};
use crate::options::GuestOptions;

/// The bytes of a memory that a slot may always keep resident. They cover the pages that a typical call writes in any language.
const MIN_RESIDENT_MEMORY: u64 = 1 << 20;
/// The maximum of those bytes. After one large call, the slot resets this much for every later call.
const MAX_RESIDENT_MEMORY: u64 = 4 << 20;
/// The largest linear memory, in bytes.
const MAX_MEMORY: u64 = 1 << 32;
/// The bytes of a table that a slot keeps resident between instances. They do not count against the budget.
const MAX_RESIDENT_TABLE: usize = 160 << 10;
/// The stack space that a fiber reserves for the host, in addition to the guest's. The host uses it to convert inputs and outputs.
const HOST_STACK: usize = 2 << 20;
/// The bytes of bookkeeping that an instance may have for each element of its tables. A function in a table takes this much.
const BOOKKEEPING: usize = 32;

/// Creates an engine with room for `slots` concurrent instances, and for those of long calls between their slices.
pub(crate) fn engine(options: &GuestOptions, slots: u32) -> wasmtime::Result<Engine> {
    let strategy = InstanceAllocationStrategy::Pooling(pool(options, slots));
    Engine::new(config(options)?.allocation_strategy(strategy))
}

/// Returns the settings that machine code depends on.
///
/// They remove sources of nondeterminism: NaNs are canonical, and relaxed SIMD is off. Threads and concurrency are also off.
pub(crate) fn config(options: &GuestOptions) -> wasmtime::Result<Config> {
    let mut config = Config::new();
    config
        .cranelift_nan_canonicalization(true)
        .wasm_relaxed_simd(false)
        .concurrency_support(false)
        .epoch_interruption(true)
        // Trap messages need only function names, and nothing else walks guest stacks. Without address maps and unwind information, a
        // precompiled module is an eighth smaller and starts faster.
        .generate_address_map(false)
        .native_unwind_info(false)
        .max_wasm_stack(options.stack)
        .async_stack_size(options.stack.saturating_add(HOST_STACK));
    if let Some(functions) = &options.functions {
        config.enable_incremental_compilation(functions.store())?;
    }
    Ok(config)
}

fn pool(options: &GuestOptions, slots: u32) -> PoolingAllocationConfig {
    let finds_written_pages = PoolingAllocationConfig::is_pagemap_scan_available();
    let resident = resident_memory(
        options.memory,
        slots.saturating_mul(MEMORIES),
        finds_written_pages,
    );
    // Few hosts use these slots, so they do not reduce the share of the others.
    let slots = slots.saturating_add(MAX_SUSPENDED);
    let memories = slots.saturating_mul(MEMORIES);
    let size = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
    // The pool reserves only address space for these elements. An instance pays for the size of its own tables.
    let elements = table_elements(options);
    let mut pool = PoolingAllocationConfig::new();
    pool.total_component_instances(slots)
        .total_stacks(slots)
        .total_core_instances(slots.saturating_mul(CORE_INSTANCES))
        .total_memories(memories)
        .total_tables(slots.saturating_mul(TABLES))
        .max_core_instances_per_component(CORE_INSTANCES)
        .max_memories_per_component(MEMORIES)
        .max_tables_per_component(TABLES)
        .max_memories_per_module(MEMORIES)
        .max_tables_per_module(TABLES)
        .table_elements(elements)
        .max_core_instance_size(elements * BOOKKEEPING)
        .max_component_instance_size(elements * BOOKKEEPING)
        .max_memory_size(size(options.memory.min(MAX_MEMORY).next_multiple_of(PAGE)))
        .linear_memory_keep_resident(size(resident))
        .table_keep_resident(MAX_RESIDENT_TABLE)
        .pagemap_scan(Enabled::Auto);
    pool
}

/// Returns the bytes of a memory that a slot resets in place and keeps resident, because page faults dominate the cost of an instance. The
/// memories share an eighth of the budget, unless that is too little. These bytes do not count against the budget.
fn resident_memory(budget: u64, memories: u32, finds_written_pages: bool) -> u64 {
    let share = budget / 8 / u64::from(memories.max(1));
    match finds_written_pages {
        true => share.clamp(MIN_RESIDENT_MEMORY, MAX_RESIDENT_MEMORY) / PAGE * PAGE,
        // The slot resets this much from the start of the memory, even if the call did not write to it.
        false => MIN_RESIDENT_MEMORY,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resident_memory_is_bounded_for_any_budget_and_number_of_cores() {
        for (mebibytes, memories, finds_written_pages, kibibytes) in [
            (1024, 44, true, 2944),
            (256, 1036, true, 1024),
            (8192, 44, true, 4096),
            (8192, 44, false, 1024),
        ] {
            let resident = resident_memory(mebibytes << 20, memories, finds_written_pages);
            assert_eq!(resident, kibibytes << 10);
        }
    }
}
