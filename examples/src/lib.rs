//! Examples of embedding the host: `embed.rs`, `custom-sink.rs` and `demo/`, next to this folder.
