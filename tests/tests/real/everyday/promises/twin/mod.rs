//! Plays a user's history twice, undisturbed and with interruptions, and compares the two.
//!
//! Both plays have the same timeline, so the undisturbed *twin* says what the other must come to. The only differences that this module
//! excuses are the rows of "After an interruption" in `docs/explanation/guarantees.md`.

mod history;
mod hosts;
mod kubernetes;
mod play;
mod tokens;

use anyhow::Result;

use self::history::History;
use self::play::Play;
use super::dice::Dice;
use super::journal::Journal;
use super::oracles::Promise;
use super::{Verdict, replay};

#[test]
fn an_interruption_changes_nothing() -> Result<()> {
    let seeds = configurator_tiers::seeds(4, 300);
    replay::check_promises(seeds.start..seeds.start.midpoint(seeds.end), play_seed)
}

/// The second half of the seeds, for a second core.
#[test]
fn an_interruption_changes_nothing_in_further_histories() -> Result<()> {
    let seeds = configurator_tiers::seeds(4, 300);
    replay::check_promises(seeds.start.midpoint(seeds.end)..seeds.end, play_seed)
}

/// Few drawn histories keep a claim by a label, and drop its entry, within one interruption.
#[test]
fn a_label_that_no_handler_has_seen_keeps_a_claim() -> Result<()> {
    replay::check_promises(0..3, |seed| {
        play_history(seed, &History::of_missed_label(seed))
    })
}

fn play_seed(seed: u64) -> Result<Verdict> {
    play_history(seed, &History::draw(&Dice::new(seed)))
}

fn play_history(seed: u64, history: &History) -> Result<Verdict> {
    let play = |is_disturbed| {
        replay::runtime(seed)?.block_on(async {
            let journal = Journal::start();
            let played = Play::run(seed, history, is_disturbed, journal.clone()).await;
            anyhow::Ok((journal, played))
        })
    };
    let ((twin_journal, twin), (journal, disturbed)) = (play(false)?, play(true)?);
    let mut broken = String::new();
    if let (Ok(twin), Ok(disturbed)) = (&twin, &disturbed) {
        for (step, snapshot) in disturbed {
            let difference = snapshot.difference(&twin[step], history, *step);
            if let Some(difference) = difference {
                let promise = Promise::InterruptionChangesNothing;
                broken += &format!("  {promise:?}: after step {step}: {difference}\n");
                break;
            }
        }
    }
    let mut lines = Vec::new();
    for (name, journal, played) in [
        ("undisturbed", twin_journal, twin),
        ("disturbed", journal, disturbed),
    ] {
        let records = journal.lock();
        let before = broken.len();
        for (promise, evidence) in &records.broken {
            broken += &format!("  {promise:?} ({name}): {evidence}\n");
        }
        if let Err(error) = played {
            broken += &format!("  the test failed ({name}): {error:#}\n");
        }
        if broken.len() > before || name == "disturbed" {
            lines.extend(records.history.iter().cloned());
        }
    }
    Ok(Verdict {
        title: format!("seed-{seed}: {:?}", history.operator),
        history: lines,
        broken,
    })
}
