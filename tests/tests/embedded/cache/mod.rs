//! Cached reads and automatic dependencies, in virtual time.

mod dependencies;
mod fixture;
mod kinds;
mod options;
mod reads;
mod watches;
