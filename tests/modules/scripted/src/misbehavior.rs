//! The ways in which a script can panic, exceed the limits of a call, or return invalid output.

use configurator_sdk::configstore::Basic;
use configurator_sdk::{Output, Request, log};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Misbehavior {
    Panic,
    Loop,
    Recurse,
    Allocate,
    LargeOutput,
    FloodLog,
    SameNames,
    InvalidJson,
    DeepJson,
    /// A status of a megabyte.
    LargeStatus,
}

pub(crate) fn misbehave(misbehavior: &Misbehavior) -> Output {
    let put = |name: &str, value: String| Request::new(name, Basic::new("never").put(value));
    match misbehavior {
        Misbehavior::Panic => {
            #[allow(clippy::panic, reason = "the test needs this panic")]
            {
                panic!("the script requested a panic")
            }
        }
        Misbehavior::Loop => loop {
            std::hint::black_box(());
        },
        Misbehavior::Recurse => {
            recurse(std::hint::black_box(u64::MAX));
            Output::new()
        }
        Misbehavior::Allocate => {
            let mut blocks: Vec<Vec<u8>> = Vec::new();
            loop {
                blocks.push(vec![1; 1 << 20]);
                std::hint::black_box(&blocks);
            }
        }
        Misbehavior::LargeOutput => Output::new().request(put("much", "x".repeat(40 << 20))),
        Misbehavior::FloodLog => {
            for _ in 0..100_000 {
                log::warn(&"flood ".repeat(100));
            }
            Output::new()
        }
        Misbehavior::SameNames => Output::new()
            .request(put("twice", "1".into()))
            .request(put("twice", "2".into())),
        Misbehavior::InvalidJson => Output::new().status("{\"phase\": "),
        Misbehavior::LargeStatus => {
            let status = serde_json::json!({"message": "x".repeat(1_000_000)});
            Output::new().status(status)
        }
        Misbehavior::DeepJson => {
            Output::new().status(format!("{}{}", "[".repeat(20_000), "]".repeat(20_000)))
        }
    }
}

fn recurse(remaining: u64) -> u64 {
    if remaining == 0 {
        return 0;
    }
    std::hint::black_box(recurse(remaining - 1)).wrapping_add(remaining)
}
