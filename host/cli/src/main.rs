//! The `configurator` binary. All of its commands are in the library.

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod name_service;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    // A release sets `crt-static` only for this crate, so the library cannot tell.
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    if cfg!(target_feature = "crt-static") {
        name_service::use_builtin_services();
    }
    configurator_cli::main()
}
