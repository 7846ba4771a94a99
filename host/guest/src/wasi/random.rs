//! Implements `wasi:random` with deterministic random numbers, derived from the call's key or from the seed in its input.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use configurator_core::backoff::mix;
use configurator_core::handler::HandlerInput;

use super::bindings::wasi::random::{insecure, insecure_seed, random};
use super::keystream::Keystream;
use crate::digest::Digest;
use crate::features::Features;
use crate::origin;
use crate::salts::Salts;
use crate::shares::CallMeter;
use crate::state::CallState;

/// The maximum number of bytes that a guest may request at once.
const MAX_BYTES: u64 = 1 << 20;

/// The secret keys of a call.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CallKeys {
    pub(crate) stable: Option<[u8; 32]>,
    pub(crate) fresh: Option<[u8; 32]>,
}

/// The generators of one call.
#[derive(Default)]
pub(crate) struct Random {
    /// The state of a SplitMix64 generator, which is predictable. Scenarios and recordings depend on its sequence.
    state: u64,
    /// The generator of the secure interface. Without it, all interfaces share the predictable generator.
    secure: Option<Keystream>,
    /// The generator that replaces `secure` once the guest's runtime has seeded itself.
    fresh: Option<Keystream>,
    /// True until the guest marks the end of that seeding.
    is_seeding: bool,
    /// `None` if the call has plain numbers.
    salted: Option<Salted>,
    pub(super) has_drawn_securely: bool,
    meter: Arc<CallMeter>,
}

/// The generator of the draws that have a salt.
struct Salted {
    salts: Arc<Mutex<Salts>>,
    key: [u8; 32],
    /// The number of draws of each length.
    counts: BTreeMap<usize, u64>,
}

impl Salted {
    /// Counts a draw. Returns its own key, if it has a salt.
    fn next_key(&mut self, length: usize) -> Option<[u8; 32]> {
        let count = self.counts.entry(length).or_default();
        *count += 1;
        let mut salts = self.salts.lock().unwrap_or_else(PoisonError::into_inner);
        let salt = salts.of_draw(length, *count)?;
        let parts = [&self.key[..], &count.to_le_bytes(), salt.as_bytes()];
        Some(*Digest::of(&parts.concat()).bytes())
    }
}

impl Random {
    pub(crate) fn for_call(
        input: &HandlerInput,
        keys: CallKeys,
        features: Features,
        meter: Arc<CallMeter>,
    ) -> Self {
        let secret = keys.stable.or(keys.fresh);
        let fresh = match secret {
            Some(_) => keys.fresh,
            None => origin::predictable_key(input),
        };
        let recorded = || Some(Arc::new(Mutex::new(origin::salts_in(input)?)));
        let salted = meter.salts().or_else(recorded).map(|salts| Salted {
            salts,
            key: (fresh.or(secret))
                .unwrap_or_else(|| *Digest::of(&input.context.seed.to_le_bytes()).bytes()),
            counts: BTreeMap::new(),
        });
        Self {
            salted,
            state: input.context.seed,
            secure: secret.map(Keystream::new),
            fresh: fresh.map(Keystream::new),
            is_seeding: features.marks_seeding,
            has_drawn_securely: false,
            meter,
        }
    }

    fn next(&mut self) -> u64 {
        let number = mix(self.state);
        self.state = self.state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        number
    }

    fn fill(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(8) {
            for (to, from) in chunk.iter_mut().zip(self.next().to_le_bytes()) {
                *to = from;
            }
        }
    }

    fn fill_securely(&mut self, zeros: &mut [u8]) -> wasmtime::Result<()> {
        self.has_drawn_securely = true;
        if self.is_seeding && zeros.len() == 1 {
            self.is_seeding = false;
            return Ok(());
        }
        if !self.is_seeding {
            self.meter.note_draw();
        }
        let failed = |_| wasmtime::Error::msg("the host cannot generate random bytes");
        // A salted draw also advances these generators, so that the insecure numbers stay the same.
        let fresh = self.fresh.as_mut().filter(|_| !self.is_seeding);
        match fresh.or(self.secure.as_mut()) {
            Some(secure) => secure.fill(zeros).map_err(failed)?,
            None => self.fill(zeros),
        }
        let salted = self.salted.as_mut().filter(|_| !self.is_seeding);
        if let Some(key) = salted.and_then(|salted| salted.next_key(zeros.len())) {
            zeros.fill(0);
            Keystream::new(key).fill(zeros).map_err(failed)?;
        }
        Ok(())
    }
}

/// Returns a buffer of zeros for a guest's request.
fn buffer(len: u64) -> wasmtime::Result<Vec<u8>> {
    if len > MAX_BYTES {
        return Err(wasmtime::Error::msg(format!(
            "the guest asked for {len} random bytes at once; the limit is {MAX_BYTES}"
        )));
    }
    Ok(vec![0; usize::try_from(len).unwrap_or(0)])
}

impl random::Host for CallState {
    fn get_random_bytes(&mut self, len: u64) -> wasmtime::Result<Vec<u8>> {
        let mut bytes = buffer(len)?;
        self.wasi.random.fill_securely(&mut bytes)?;
        Ok(bytes)
    }

    fn get_random_u64(&mut self) -> wasmtime::Result<u64> {
        let mut bytes = [0; 8];
        self.wasi.random.fill_securely(&mut bytes)?;
        Ok(u64::from_le_bytes(bytes))
    }
}

impl insecure::Host for CallState {
    fn get_insecure_random_bytes(&mut self, len: u64) -> wasmtime::Result<Vec<u8>> {
        let mut bytes = buffer(len)?;
        self.wasi.random.fill(&mut bytes);
        Ok(bytes)
    }

    fn get_insecure_random_u64(&mut self) -> wasmtime::Result<u64> {
        Ok(self.wasi.random.next())
    }
}

impl insecure_seed::Host for CallState {
    fn insecure_seed(&mut self) -> wasmtime::Result<(u64, u64)> {
        Ok((self.wasi.random.next(), self.wasi.random.next()))
    }
}
