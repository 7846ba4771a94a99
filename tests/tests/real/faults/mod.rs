//! Complete hosts on real servers that refuse requests or are disconnected, slowed, paused or killed. The end state must match a fault-free
//! run, with few extra requests and no repeat of a successful change. The request counts come from the servers and the proxies, not from
//! the host's reports.

mod clocks;
mod connections;
mod kubernetes;
mod refusals;
mod scene;
mod stores;
mod storms;
mod tokens;
mod watches;
