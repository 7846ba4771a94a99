//! `cargo xtask generate`.

use anyhow::Result;

use crate::stages::Stages;
use crate::test;

/// Rewrites the generated files. The tests that check them also write them, and `tests/tiers/generated.toml` lists those tests.
#[derive(clap::Args)]
pub struct Generate {
    /// Also rewrite the SDKs' constants for built-in kinds. They change only with Kubernetes, which this builds from source.
    #[arg(long)]
    kinds: bool,
}

impl Generate {
    /// Rewrites the files.
    pub fn run(self) -> Result<()> {
        let mut stages = Stages::default();
        // The program embeds the definitions, so it must be built again before it prints the other files.
        test::update("generated-definitions", &mut stages)?;
        test::update("generated-files", &mut stages)?;
        if self.kinds {
            test::update("reference::kinds", &mut stages)?;
        }
        println!("The generated files are current. Read `git diff` before you commit them.");
        Ok(())
    }
}
