//! A bump allocator.
//!
//! A call is short, so freed memory is seldom worth reusing. The allocator hands out memory upward from the end of the module's data, and
//! grows the memory in steps. It can grow or reclaim only the newest block in place. That covers most growing `Vec`s and `String`s.
//!
//! The allocator starts over when all blocks are free. A reused instance therefore needs no more memory than its largest call, unless a
//! global holds a block.

/// The size of a page of linear memory, in bytes.
const PAGE: usize = 64 * 1024;

/// The minimum number of pages to grow by. Each growth costs the host a system call, but untouched pages cost nothing.
const MIN_GROWTH: usize = 16;

/// The state of the allocator. It uses addresses instead of pointers, so that tests can treat it as plain arithmetic.
#[derive(Debug)]
pub(crate) struct Bump {
    first: usize,
    next: usize,
    end: usize,
    /// The number of blocks in use.
    blocks: usize,
}

impl Bump {
    pub(crate) const fn new() -> Bump {
        Bump {
            first: 0,
            next: 0,
            end: 0,
            blocks: 0,
        }
    }

    /// Initializes the allocator with the free memory `from..to`.
    pub(crate) fn start(&mut self, from: usize, to: usize) {
        self.first = from;
        self.next = from;
        self.end = to;
    }

    pub(crate) fn is_started(&self) -> bool {
        self.end != 0
    }

    /// Returns the address of a new block, or `None` if memory is exhausted. `align` is a power of two.
    ///
    /// `grow` adds pages and returns the address of the first new page.
    #[inline]
    pub(crate) fn allocate(
        &mut self,
        size: usize,
        align: usize,
        grow: impl FnMut(usize) -> Option<usize>,
    ) -> Option<usize> {
        let address = self.take(size, align, grow)?;
        self.blocks += 1;
        Some(address)
    }

    /// Takes the next free bytes, and returns their address.
    #[inline]
    fn take(
        &mut self,
        size: usize,
        align: usize,
        mut grow: impl FnMut(usize) -> Option<usize>,
    ) -> Option<usize> {
        loop {
            let address = self.next.checked_add(align - 1)? & !(align - 1);
            let after = address.checked_add(size)?;
            if after <= self.end {
                self.next = after;
                return Some(address);
            }
            let missing = (after - self.end).div_ceil(PAGE);
            let (first, pages) = match grow(missing.max(MIN_GROWTH)) {
                Some(first) => (first, missing.max(MIN_GROWTH)),
                None => (grow(missing)?, missing),
            };
            if first != self.end {
                // Other code grew the memory in the meantime, so the free space below is lost.
                self.first = first;
                self.next = first;
            }
            self.end = first.checked_add(pages.checked_mul(PAGE)?)?;
        }
    }

    /// Resizes the block at `address` in place. Any block can shrink, but only the newest can grow.
    #[inline]
    pub(crate) fn resize(
        &mut self,
        address: usize,
        old: usize,
        new: usize,
        grow: impl FnMut(usize) -> Option<usize>,
    ) -> bool {
        if new <= old {
            if address + old == self.next {
                self.next = address + new;
            }
            return true;
        }
        if address + old != self.next {
            return false;
        }
        let (next, end) = (self.next, self.end);
        if self.take(new - old, 1, grow) == Some(next) {
            return true;
        }
        if self.end == end {
            self.next = next;
        }
        false
    }

    /// Frees a block. The allocator reuses the memory if the block is the newest or the only one.
    #[inline]
    pub(crate) fn release(&mut self, address: usize, size: usize) {
        self.blocks -= 1;
        if self.blocks == 0 {
            self.next = self.first;
        } else if address + size == self.next {
            self.next = address;
        }
    }
}

#[cfg(all(target_arch = "wasm32", feature = "bump-allocator"))]
mod global {
    #![allow(unsafe_code, reason = "an allocator hands out raw memory")]

    use core::alloc::{GlobalAlloc, Layout};
    use core::arch::wasm32::{memory_grow, memory_size};
    use core::cell::UnsafeCell;
    use core::ptr;

    use super::{Bump, PAGE};

    #[global_allocator]
    static GLOBAL: Global = Global(UnsafeCell::new(Bump::new()));

    struct Global(UnsafeCell<Bump>);

    // SAFETY: a module has one thread, because the contract's world has no way to start another.
    unsafe impl Sync for Global {}

    unsafe extern "C" {
        /// The end of the module's data and stack, set by the linker. Only its address is meaningful.
        static __heap_base: u8;
    }

    impl Global {
        #[inline]
        fn bump(&self) -> &mut Bump {
            // SAFETY: a module has one thread, and no method of `Bump` allocates or calls back, so no other borrow is alive.
            let bump = unsafe { &mut *self.0.get() };
            if !bump.is_started() {
                bump.start((&raw const __heap_base).addr(), memory_size(0) * PAGE);
            }
            bump
        }
    }

    fn grow(pages: usize) -> Option<usize> {
        match memory_grow(0, pages) {
            usize::MAX => None,
            before => before.checked_mul(PAGE),
        }
    }

    // SAFETY: `Bump::allocate` returns memory inside the module's own linear memory, with the requested alignment. The memory overlaps no other
    // block, because it lies above every block in use.
    unsafe impl GlobalAlloc for Global {
        #[inline]
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            match self.bump().allocate(layout.size(), layout.align(), grow) {
                Some(address) => ptr::with_exposed_provenance_mut(address),
                None => ptr::null_mut(),
            }
        }

        #[inline]
        unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
            self.bump().release(block.addr(), layout.size());
        }

        #[inline]
        unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
            if self.bump().resize(block.addr(), layout.size(), size, grow) {
                return block;
            }
            // SAFETY: the caller guarantees that `size`, rounded up to the alignment, does not overflow.
            let moved =
                unsafe { self.alloc(Layout::from_size_align_unchecked(size, layout.align())) };
            if !moved.is_null() {
                // SAFETY: both blocks are ours, do not overlap, and hold at least the old size, the smaller of the two.
                unsafe { ptr::copy_nonoverlapping(block, moved, layout.size()) };
                self.bump().release(block.addr(), layout.size());
            }
            moved
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Returns a fake memory that starts with one page and grows to at most `limit` pages.
    fn memory(limit: usize) -> impl FnMut(usize) -> Option<usize> {
        let mut pages = 1;
        move |more| {
            let before = pages;
            (before + more <= limit).then(|| {
                pages += more;
                before * PAGE
            })
        }
    }

    fn started() -> Bump {
        let mut bump = Bump::new();
        assert!(!bump.is_started());
        bump.start(1000, PAGE);
        assert!(bump.is_started());
        bump
    }

    #[test]
    fn the_newest_block_is_resized_and_released_in_place() {
        let (mut bump, mut grow) = (started(), memory(100));
        let a = bump.allocate(10, 8, &mut grow).unwrap();
        let b = bump.allocate(10, 8, &mut grow).unwrap();
        assert!(!bump.resize(a, 10, 11, &mut grow));
        assert!(bump.resize(b, 10, 2 * PAGE, &mut grow));
        bump.release(b, 2 * PAGE);
        assert_eq!(bump.allocate(1, 1, &mut grow), Some(b));
    }

    #[test]
    fn memory_is_used_again_when_all_blocks_are_free() {
        let (mut bump, mut grow) = (started(), memory(100));
        let [a, b] = [(); 2].map(|()| bump.allocate(10, 1, &mut grow).unwrap());
        assert!(bump.resize(b, 10, 20, &mut grow));
        bump.release(a, 10);
        let c = bump.allocate(10, 1, &mut grow).unwrap();
        assert_eq!(c, b + 20);
        bump.release(b, 20);
        bump.release(c, 10);
        assert_eq!(bump.allocate(1, 1, &mut grow), Some(a));
    }

    #[test]
    fn any_block_shrinks_in_place() {
        let (mut bump, mut grow) = (started(), memory(100));
        let a = bump.allocate(100, 1, &mut grow).unwrap();
        bump.allocate(1, 1, &mut grow).unwrap();
        assert!(bump.resize(a, 100, 10, &mut grow));
    }

    #[test]
    fn the_last_page_is_used_when_the_minimum_growth_is_unavailable() {
        let (mut bump, mut grow) = (started(), memory(2));
        assert_eq!(bump.allocate(PAGE, 1, &mut grow), Some(1000));
        assert_eq!(bump.allocate(PAGE, 1, &mut grow), None);
        assert_eq!(
            bump.allocate(1, 1, &mut grow),
            Some(1000 + PAGE),
            "the remaining memory is usable after a failed allocation"
        );
    }

    #[test]
    fn sizes_that_wrap_around_are_refused() {
        let (mut bump, mut grow) = (started(), memory(100));
        assert_eq!(bump.allocate(usize::MAX - 10, 16, &mut grow), None);
    }

    proptest! {
        #[test]
        fn blocks_are_aligned_and_never_overlap(
            steps in proptest::collection::vec((0_usize..200_000, 0_u32..5, any::<bool>(), 0_usize..300_000), 1..60),
        ) {
            let (mut bump, mut grow) = (started(), memory(500));
            let mut blocks: Vec<(usize, usize)> = Vec::new();
            for (size, align, release, resized) in steps {
                let Some(address) = bump.allocate(size, 1 << align, &mut grow) else { continue };
                prop_assert_eq!(address % (1 << align), 0);
                prop_assert!(address >= 1000);
                prop_assert!(blocks.iter().all(|(start, len)| address >= start + len));
                if release {
                    bump.release(address, size);
                } else if bump.resize(address, size, resized, &mut grow) {
                    blocks.push((address, resized));
                } else {
                    blocks.push((address, size));
                }
            }
        }
    }
}
