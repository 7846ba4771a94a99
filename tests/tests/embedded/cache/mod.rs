//! Cached reads and automatic dependencies, in virtual time.

mod dependencies;
mod fixture;
mod kinds;
mod loops;
mod options;
mod reads;
mod sharing;
mod watches;
