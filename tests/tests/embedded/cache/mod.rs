//! Cached reads and automatic dependencies, in virtual time.

mod dependencies;
mod fixture;
mod reads;
