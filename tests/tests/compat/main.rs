//! Everything that users of a release rely on keeps working. The fixtures are in `tests/compat`.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod contract;
mod first;
mod format;
mod modules;
mod released;

/// Runs the unit tests of a released project, after the edit that the upgrade guide names for today's Node.js.
const NPM_TEST: &str =
    "sed -i 's/node --test node_modules/node node_modules/' package.json; npm install; npm test";
