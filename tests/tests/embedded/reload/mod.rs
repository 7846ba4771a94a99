//! The host swaps a module while its runs are in progress.

mod canary;
mod files;
mod held;
mod machine;
mod rejections;
mod restart;
mod source_code;
mod storm;
mod swap;
