//! An upgrade of an operator: its parameters, its canary, its rehearsal and its steps.

mod canaries;
mod commits;
mod histories;
mod rehearsals;
mod site;
mod steps;
mod waits;
