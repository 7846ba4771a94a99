//! What the console and Prometheus show of the incidents in `tests/incidents`.

mod browser;
mod dependencies;
mod monitoring;
