//! Provides the credentials of [named endpoints](configurator_core::endpoint), and removes them from responses.
//!
//! - Only this module and the HTTP sink that it wraps see a credential, or a response that may echo it.
//! - Only the core's `run/endpoints.rs` completes an endpoint, from the run's own object. The authorization of a request covers the `POST`
//!   of its login.
//! - `secrets` checks a Secret's consent before any use, also before that of a cached token.
//! - A request waits for its endpoint before the checks of its shard and its policies. After a 401, this module repeats it once, with a new
//!   token.

#[cfg(feature = "http")]
mod cache;
#[cfg(feature = "http")]
mod call;
#[cfg(feature = "http")]
mod echo;
mod escapes;
#[cfg(feature = "http")]
mod history;
#[cfg(feature = "http")]
mod last_credentials;
#[cfg(feature = "http")]
mod login;
pub(crate) mod pacing;
pub(crate) mod placeholder;
#[cfg(feature = "http")]
mod secrets;
#[cfg(feature = "http")]
mod sessions;
#[cfg(feature = "http")]
mod sigv4;
#[cfg_attr(not(feature = "http"), path = "absent.rs")]
mod sink;

pub(crate) use self::sink::EndpointSink;
#[cfg(feature = "http")]
pub(crate) use self::sink::with_credentials;
