//! Many reloads while objects change continuously. The host must not drop or duplicate a run, and no run may use two modules.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_host::observer::Notice;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::RunRecorder;
use serde_json::json;

use crate::fixture::{Guest, handler};
use crate::reload::swap::{config_map, configurator, world};
use configurator_tests::fake_module_source::FakeModuleSource;

const RELOADS: usize = 1000;
const OBJECTS: usize = 8;

/// Returns the next module and whether it is good. Every second module is good, and each good one differs from the previous one.
fn next_module(number: usize, good: &[Vec<u8>]) -> (Result<Vec<u8>, String>, bool) {
    let intact = &good[number % good.len()];
    match number % 8 {
        1 => (Ok(intact[..intact.len() - 7].to_vec()), false),
        3 => (Ok(format!("garbage {number}").into_bytes()), false),
        5 => match number % 3 {
            0 => (Ok(Guest::new().describe_body("unreachable").build()), false),
            1 => (Ok(b"\0asm\x0d\0\x01\0".to_vec()), false),
            _ => {
                let other = json!({"handlers": [handler("other")]});
                (Ok(Guest::new().describe(other).build()), false)
            }
        },
        7 => (Err(format!("unavailable {number}")), false),
        _ => (Ok(intact.clone()), true),
    }
}

#[tokio::test]
async fn reloads_under_load_lose_no_run() -> Result<()> {
    let good: Vec<Vec<u8>> = (0..6).map(|number| variant(&scripted(), number)).collect();
    let (module_source, recorder) = (FakeModuleSource::with(good[5].clone()), RunRecorder::new());
    let world = world(&module_source, &recorder).await?;
    world.apply(&configurator()).await?;
    let mut changes = BTreeMap::new();
    let mut swaps = 0;
    let mut running = digest(&good[5]);
    let reloads = configurator_tiers::cases(50, RELOADS);
    for number in 0..reloads {
        let object = format!("o{}", number % OBJECTS);
        let content = number.to_string();
        world.apply(&config_map(&object, &content)).await?;
        let contents: &mut Vec<String> = changes.entry(object).or_default();
        contents.push(content);

        let seen = recorder.notices().len();
        let (module, is_good) = next_module(number, &good);
        let expected = module.as_ref().map(|module| digest(module)).ok();
        if let (true, Some(expected)) = (is_good, &expected) {
            recorder.until_unused(expected, &changes).await?;
        }
        module_source.put(module);
        if is_good {
            let expected = expected.unwrap();
            if running != expected {
                let is_outcome = |notice: &Notice| matches!(notice, Notice::Swapped { digest, .. } if *digest == expected);
                recorder.next(seen, is_outcome).await;
                running = expected;
                swaps += 1;
            }
        } else {
            let is_outcome =
                |notice: &Notice| matches!(notice, Notice::Refused { .. } | Notice::Waiting { .. });
            recorder.next(seen, is_outcome).await;
        }
    }
    recorder.until_caught_up(&running, &changes).await?;
    world.settled(&["scripted"]).await?;
    assert!(swaps > reloads / 3, "{swaps}");
    recorder.assert_consistent(&changes, &["root", "write"], &running);
    world.stop().await
}
