//! One suite for every implementation of a store. The embedded stores and the real servers must behave the same.

mod concurrency;
pub mod fixture;
mod partitions;
mod restores;
mod secrets;
mod transactions;
