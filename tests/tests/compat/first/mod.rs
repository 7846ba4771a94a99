//! Opens and runs what a user of commit 18dd30a has.

mod cluster;
mod folder;
mod work;
