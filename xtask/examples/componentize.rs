//! `componentize CORE COMPONENT` encodes a Rust module as a component, for `cargo xtask guests`.
//!
//! It is an example, so that it shares its dependencies with the demo and the tests.

use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result, anyhow, bail};
use configurator_build::component::{self, Imports};

fn main() -> Result<()> {
    let [core, output] = &Vec::from_iter(env::args_os().skip(1).map(PathBuf::from))[..] else {
        bail!("usage: componentize CORE COMPONENT");
    };
    let bytes = fs::read(core).with_context(|| format!("cannot read {}", core.display()))?;
    let encoded = component::encode(&bytes, Imports::Nothing).map_err(|error| anyhow!(error))?;
    Ok(component::write(output, &encoded)?)
}
