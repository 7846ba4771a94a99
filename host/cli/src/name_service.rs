//! Keeps a statically linked glibc from loading the computer's modules of the Name Service Switch (NSS).
//!
//! Such a module brings a second C library into the process. Some, such as systemd's `myhostname`, then crash it.

use std::ffi::{c_char, c_int};

/// Limits lookups of hosts and users to the services that glibc has built in since 2.34. Call it before the first lookup.
#[allow(unsafe_code, reason = "no crate wraps this function of nss.h")]
pub(crate) fn use_builtin_services() {
    unsafe extern "C" {
        fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
    }
    for (database, services) in [(c"hosts", c"files dns"), (c"passwd", c"files")] {
        // SAFETY: Both arguments are static C strings. After a failure, `/etc/nsswitch.conf` still applies.
        unsafe { __nss_configure_lookup(database.as_ptr(), services.as_ptr()) };
    }
}
