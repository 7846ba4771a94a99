//! Examples of embedding the host: `embed.rs` and `demo/`, next to this folder.
