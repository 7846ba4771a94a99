//! Real servers that are unreachable, are untrusted, deny access or misbehave. Tests the message for each case, and that the host recovers
//! by itself once the cause is fixed.

mod access;
mod cluster;
mod kinds;
mod permissions;
mod stores;
mod tls_proxy;
mod writes;
