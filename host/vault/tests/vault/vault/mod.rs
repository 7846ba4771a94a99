//! The tests. This module gives their names the prefix by which `tests/tiers/real.toml` selects them.

mod data;
mod expiry;
mod grants;
mod logins;
mod outages;
mod proxy;
mod redaction;
mod refusals;
mod tenant;
