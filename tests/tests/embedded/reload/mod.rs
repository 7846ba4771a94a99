//! The host swaps a module while its runs are in progress.

mod canary;
mod files;
mod held;
mod last_good;
mod machine;
mod rejections;
mod restart;
mod source_code;
mod storm;
pub mod swap;
