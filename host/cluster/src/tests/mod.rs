//! Tests of the client against servers on loopback.

mod credentials;
mod fixture;
mod lists;
mod proxies;
mod startup;
