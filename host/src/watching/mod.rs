//! Receives the changes of objects, and passes them to the tasks that wait for them.

pub(crate) mod informers;
pub(crate) mod mailbox;
pub(crate) mod metadata;
pub(crate) mod watched;
