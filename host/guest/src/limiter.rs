//! Keeps the memory of one call within its limit, and the memory of all calls within the budget of the process.

use configurator_background::budget::Reservation;
use wasmtime::ResourceLimiter;

use crate::instance_size::table_elements;
use crate::options::GuestOptions;

/// Size of an element of a table, in bytes.
const TABLE_ELEMENT: usize = size_of::<usize>();

/// Returns the maximum total size of the tables of a call, in bytes.
pub(crate) fn tables_limit(options: &GuestOptions) -> u64 {
    (table_elements(options) * TABLE_ELEMENT) as u64
}

/// The memory accounting of one call. The guest traps if its linear memory grows past the limit. It also traps if its memory or tables grow
/// beyond the free budget of the process.
#[derive(Debug)]
pub(crate) struct MemoryLimiter {
    limit: u64,
    reservation: Reservation,
    /// Linear memory, in bytes.
    used: u64,
    /// The peak value of `used`.
    peak: u64,
    last_growth: u64,
    /// The size of the tables, in bytes. The memory limit does not apply to tables.
    tables: u64,
    tables_limit: u64,
    /// The total that the budget of the process had no room for, in bytes.
    denied: Option<u64>,
}

/// The guest requested more memory than its limit allows.
#[derive(Debug, thiserror::Error)]
#[error("it asked for {requested} bytes of memory in total")]
pub(crate) struct MemoryExceeded {
    pub(crate) requested: u64,
}

/// Other calls are using the memory that the guest requested.
#[derive(Debug, thiserror::Error)]
#[error("other calls are using the memory that it asked for")]
struct BudgetExhausted;

impl MemoryLimiter {
    /// Creates a limiter for at most `limit` bytes of linear memory and `tables_limit` bytes of tables, starting with an existing reservation.
    pub(crate) const fn new(limit: u64, tables_limit: u64, reservation: Reservation) -> Self {
        Self {
            limit,
            reservation,
            used: 0,
            peak: 0,
            last_growth: 0,
            tables: 0,
            tables_limit,
            denied: None,
        }
    }

    /// Returns the bytes that the call asked for in total, if growth failed because the budget of the process had no room.
    pub(crate) const fn denied(&self) -> Option<u64> {
        self.denied
    }

    /// Gives the unused part of the reservation back to the budget.
    pub(crate) fn return_unused(&mut self) {
        self.reservation
            .shrink_to(self.used.saturating_add(self.tables));
    }

    /// Grows the reservation to cover this many bytes of linear memory and tables.
    fn reserve(&mut self, memory: u64, tables: u64) -> wasmtime::Result<()> {
        let requested = memory.saturating_add(tables);
        let missing = requested.saturating_sub(self.reservation.bytes());
        if missing == 0 || self.reservation.try_grow(missing) {
            return Ok(());
        }
        if self.reservation.is_whole_budget() {
            return Err(wasmtime::Error::new(MemoryExceeded { requested }));
        }
        self.denied = Some(requested);
        Err(wasmtime::Error::new(BudgetExhausted))
    }

    /// Returns the limit, in bytes.
    pub(crate) const fn limit(&self) -> u64 {
        self.limit
    }

    /// Returns the peak linear memory of the call, in bytes.
    pub(crate) const fn peak(&self) -> u64 {
        self.peak
    }
}

impl ResourceLimiter for MemoryLimiter {
    fn memory_growing(
        &mut self,
        current: usize,
        desired: usize,
        _maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        self.last_growth = desired.saturating_sub(current) as u64;
        let requested = self.used.saturating_add(self.last_growth);
        if requested > self.limit {
            return Err(wasmtime::Error::new(MemoryExceeded { requested }));
        }
        self.reserve(requested, self.tables)?;
        self.used = requested;
        self.peak = self.peak.max(requested);
        Ok(true)
    }

    fn memory_grow_failed(&mut self, _error: wasmtime::Error) -> wasmtime::Result<()> {
        self.used = self.used.saturating_sub(self.last_growth);
        Ok(())
    }

    fn table_growing(
        &mut self,
        current: usize,
        desired: usize,
        maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        let elements = desired.saturating_sub(current);
        let growth = elements.saturating_mul(TABLE_ELEMENT) as u64;
        let requested = self.tables.saturating_add(growth);
        if requested > self.tables_limit || maximum.is_some_and(|maximum| desired > maximum) {
            return Ok(false);
        }
        self.reserve(self.used, requested)?;
        self.tables = requested;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use configurator_background::budget::MemoryBudget;

    use super::*;

    fn limiter(limit: u64, budget: &MemoryBudget) -> MemoryLimiter {
        MemoryLimiter::new(limit, 160, budget.try_reserve(0).unwrap())
    }

    #[test]
    fn all_memories_of_a_call_count_together() {
        let mut limiter = limiter(100, &MemoryBudget::new(1000));
        assert!(limiter.memory_growing(0, 60, None).unwrap());
        assert!(limiter.memory_growing(0, 40, None).unwrap());
        let error = limiter.memory_growing(40, 41, None).unwrap_err();
        assert_eq!(
            error.downcast_ref::<MemoryExceeded>().unwrap().requested,
            101
        );
        assert_eq!(limiter.peak(), 100);
    }

    #[test]
    fn tables_count_in_the_budget() {
        let budget = MemoryBudget::new(1000);
        let mut limiter = limiter(100, &budget);
        assert!(limiter.memory_growing(0, 100, None).unwrap());
        assert!(limiter.table_growing(0, 10, None).unwrap());
        assert_eq!((limiter.peak(), budget.reserved()), (100, 180));
        assert!(!limiter.table_growing(0, 11, None).unwrap());
    }

    #[test]
    fn a_call_that_holds_the_whole_budget_fails_instead_of_waiting() {
        let budget = MemoryBudget::new(100);
        let mut limiter = MemoryLimiter::new(100, 160, budget.try_reserve(100).unwrap());
        assert!(limiter.memory_growing(0, 100, None).unwrap());
        let error = limiter.table_growing(0, 1, None).unwrap_err();
        assert_eq!(
            error.downcast_ref::<MemoryExceeded>().unwrap().requested,
            108
        );
        assert!(limiter.denied().is_none());
    }

    #[test]
    fn growth_that_fails_does_not_count() {
        let mut limiter = limiter(100, &MemoryBudget::new(1000));
        assert!(limiter.memory_growing(0, 60, None).unwrap());
        limiter
            .memory_grow_failed(wasmtime::Error::msg("no room"))
            .unwrap();
        assert!(limiter.memory_growing(0, 90, None).unwrap());
    }

    #[test]
    fn growth_beyond_the_reservation_takes_from_the_budget() {
        let budget = MemoryBudget::new(100);
        let mut first = MemoryLimiter::new(100, 160, budget.try_reserve(50).unwrap());
        let mut second = limiter(100, &budget);
        assert!(first.memory_growing(0, 50, None).unwrap());
        assert_eq!(budget.reserved(), 50);
        assert!(first.memory_growing(50, 60, None).unwrap());
        assert_eq!(budget.reserved(), 60);
        assert!(second.memory_growing(0, 41, None).is_err());
        assert!(second.denied().is_some() && first.denied().is_none());
        drop(first);
        assert_eq!(budget.reserved(), 0);
    }

    #[test]
    fn unused_memory_is_returned_to_the_budget() {
        let budget = MemoryBudget::new(100);
        let mut limiter = MemoryLimiter::new(100, 160, budget.try_reserve(80).unwrap());
        assert!(limiter.memory_growing(0, 30, None).unwrap());
        limiter.return_unused();
        assert_eq!(budget.reserved(), 30);
    }
}
