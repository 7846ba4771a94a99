//! Shares the processors and the memory of a process.
//!
//! Work that uses the processor for more than a few milliseconds must not run on the threads of an async runtime, because all other tasks
//! would wait for it. It runs on a thread of low [priority] instead, when its [owner](owners::Owner) gets a [turn](fair_queue).
//!
//! Work that needs much memory first reserves it from a [budget], which is a share of the process's [memory].

pub mod fair_queue;

pub mod owners;

pub mod priority;

pub mod pause;

pub mod work;

pub mod budget;

pub mod memory;

pub mod platform;
