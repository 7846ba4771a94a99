//! Gives each claim, key and outside record a token, which may vanish only if the history says so.
//!
//! Comparing two histories misses a loss that both have, so this oracle judges one history alone.

mod controller;
mod history;
mod play;

use anyhow::Result;

use self::history::History;
use self::play::Play;
use crate::everyday::promises::dice::Dice;
use crate::everyday::promises::journal::Journal;
use crate::everyday::promises::{Verdict, replay};

#[test]
fn data_goes_only_on_the_users_word() -> Result<()> {
    let seeds = configurator_tiers::seeds(4, 300);
    replay::check_promises(seeds.start..seeds.start.midpoint(seeds.end), play_seed)
}

/// The second half of the seeds, for a second core.
#[test]
fn data_goes_only_on_the_users_word_in_further_histories() -> Result<()> {
    let seeds = configurator_tiers::seeds(4, 300);
    replay::check_promises(seeds.start.midpoint(seeds.end)..seeds.end, play_seed)
}

fn play_seed(seed: u64) -> Result<Verdict> {
    let history = History::draw(&Dice::new(seed));
    let (journal, played) = replay::runtime(seed)?.block_on(async {
        let journal = Journal::start();
        (journal.clone(), Play::run(seed, &history, journal).await)
    });
    let records = journal.lock();
    let promises = records.broken.iter();
    let mut broken =
        String::from_iter(promises.map(|(it, evidence)| format!("  {it:?}: {evidence}\n")));
    if let Err(error) = played {
        broken += &format!("  the test failed: {error:#}\n");
    }
    Ok(Verdict {
        title: format!("seed-{seed}: Databases"),
        history: records.history.clone(),
        broken,
    })
}
