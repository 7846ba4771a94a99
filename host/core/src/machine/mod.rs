//! Machines, which move an object from phase to phase. In each active phase, a tree of handlers does the work.
//!
//! [`apply`](apply::apply) is the entry point. It takes a [`State`](state::State), an [`Event`](event::Event) and the time, and returns the
//! next state and [`Action`](action::Action)s. The state is the only thing that persists, so a host can continue from a stored state after
//! a crash or on another computer. This module is independent of Kubernetes.
//!
//! - A *phase* is active, stable or terminal. An active phase has a tree. When the tree completes or fails permanently, another phase
//!   follows.
//! - A *leaf* of the tree is a handler. The machine *enters* a leaf to invoke that handler, and each invocation is an *entry*. The children
//!   of a `serial` node run one after another, and those of a `parallel` node run concurrently. A `flow` is a serial node with a name and
//!   its own rules.
//! - A composite node derives its state from its children. It is done when all children are done. It fails when any child fails, and a
//!   fatal failure of a child is also fatal for the node.
//! - The machine does not enter a completed node again. It retries a failed node unless the failure is fatal. Only a fatal failure
//!   cancels the leaves that run in parallel with that node.
//! - A waiting leaf uses no resources apart from its state.

pub mod action;
pub mod apply;
pub mod command;
pub mod event;
pub mod memento;
pub mod phase;
pub mod state;
pub mod tree;

#[cfg(test)]
mod tests;
