//! Options that make an embedded API deterministic.

use std::sync::Arc;

use configurator_apiserver::ApiServerOptions;
use configurator_core::backoff::mix;
use configurator_tasks::clock::{Clock as _, VirtualClock};
use parking_lot::Mutex;

/// Returns the options for an embedded API in virtual time. The API derives its uids and generated names from a seed.
pub fn api_options(clock: VirtualClock, seed: u64) -> ApiServerOptions {
    options_with(clock, Random::new(seed))
}

/// Derives the uids and generated names of an API from a seed.
pub fn seeded(options: ApiServerOptions, seed: u64) -> ApiServerOptions {
    let random = Random::new(seed);
    options.with_random(move |buffer| random.fill(buffer))
}

pub(crate) fn options_with(clock: VirtualClock, random: Arc<Random>) -> ApiServerOptions {
    let now =
        move || jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap_or_default();
    ApiServerOptions::new(now).with_random(move |buffer| random.fill(buffer))
}

/// A seeded generator of bytes.
pub(crate) struct Random(Mutex<u64>);

impl Random {
    pub(crate) fn new(seed: u64) -> Arc<Self> {
        Arc::new(Self(Mutex::new(seed)))
    }

    /// Returns an independent generator that continues the same sequence.
    pub(crate) fn fork(&self) -> Arc<Self> {
        Self::new(*self.0.lock())
    }

    fn fill(&self, buffer: &mut [u8]) {
        let mut state = self.0.lock();
        for byte in buffer {
            *state = mix(*state);
            *byte = state.to_be_bytes()[0];
        }
    }
}
