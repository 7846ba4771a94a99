//! Desired sets, and requests that wait for one another. Most tests run on the embedded API and on a real one.


mod abandonment;
mod apply;
mod checklist;
mod clusters;
mod configurator_deletion;
mod deletion;
mod failures;
mod idle;
mod imports;
mod kills;
mod kinds;
mod machines;
mod orders;
mod ownership;
mod pages;
mod pipelines;
mod plan_property;
mod plans;
mod pre_terminate;
mod previewing;
mod progress;
mod prune;
mod readiness;
mod requests;
mod scene;
mod scopes;
mod stores;
mod suspend;
mod undo;
mod validation;
mod watches;
