//! Short events that the hosts must absorb.

use std::sync::atomic::Ordering::Relaxed;

use anyhow::Result;
use kube::ResourceExt as _;
use kube::api::DeleteParams;

use super::dice::Dice;
use super::scene::{Place, Scene};
use crate::everyday::pass;

#[derive(Debug, Clone, Copy)]
pub enum Disturbance {
    Edit,
    ChangeSettings,
    DeleteFromPool,
    /// A consumer takes an object out of the pool by removing its label.
    ClaimFromPool,
    Overwrite,
    /// About half of the watches deliver nothing for some time.
    Lag {
        seconds: u64,
    },
    CutWatches,
    ExpireWatches,
    LoseResponses,
    Restart {
        is_killed: bool,
        seconds: u64,
    },
    /// Time passes until the next tick, so that the next disturbance meets its runs.
    AwaitTick,
}

impl Disturbance {
    pub fn draw(dice: &Dice) -> Self {
        match dice.below(20) {
            0..3 => Self::Edit,
            3..6 => Self::ChangeSettings,
            6 => Self::DeleteFromPool,
            7 => Self::ClaimFromPool,
            8 => Self::Overwrite,
            9..12 => Self::Lag {
                seconds: dice.pick(&[2, 10, 45]),
            },
            12 => Self::CutWatches,
            13 => Self::ExpireWatches,
            14..16 => Self::LoseResponses,
            16..18 => Self::Restart {
                is_killed: dice.one_in(2),
                seconds: dice.pick(&[0, 0, 10]),
            },
            _ => Self::AwaitTick,
        }
    }

    pub async fn perform(self, scene: &mut Scene) -> Result<()> {
        let (dice, faults) = (scene.dice.clone(), scene.tap.faults.clone());
        let index = dice.below(scene.revisions.len());
        let (site, _) = scene.revisions[index];
        let bits = u8::try_from(dice.below(256))?;
        scene.journal.note(format!("{self:?} ({site})"));
        match self {
            Self::Edit => scene.edit(index, None).await?,
            Self::ChangeSettings => scene.change_settings().await?,
            Self::DeleteFromPool => {
                if let Some(map) = scene.generated(site, "pool").await?.first() {
                    scene
                        .maps
                        .delete(&map.name_any(), &DeleteParams::default())
                        .await?;
                }
            }
            Self::ClaimFromPool => {
                let patch =
                    kube::api::Patch::Merge(serde_json::json!({"metadata": {"labels": null}}));
                if let Some(map) = scene.generated(site, "pool").await?.first() {
                    scene
                        .maps
                        .patch(&map.name_any(), &Default::default(), &patch)
                        .await?;
                }
            }
            Self::Overwrite => {
                scene
                    .overwrite(site, dice.pick(&Place::all(&scene.combination)))
                    .await?;
            }
            Self::Lag { seconds } => {
                faults.send_modify(|faults| faults.lagging |= bits);
                scene.lags.spawn(async move {
                    pass(seconds).await;
                    faults.send_modify(|faults| faults.lagging &= !bits);
                });
            }
            Self::CutWatches => faults.send_modify(|faults| faults.cuts += 1),
            Self::ExpireWatches => faults.send_modify(|faults| faults.expiries += 1),
            Self::LoseResponses => scene.wire.losses.store(bits.into(), Relaxed),
            Self::Restart { is_killed, seconds } => {
                scene.end_host(is_killed).await?;
                pass(seconds).await;
                scene.start_hosts().await?;
            }
            Self::AwaitTick => {
                scene.await_tick().await;
            }
        }
        Ok(())
    }
}
