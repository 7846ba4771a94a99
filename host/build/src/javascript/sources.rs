//! Bundles a JavaScript or TypeScript project for the interpreter.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::Project;
use crate::component;
use crate::error::BuildError;
use crate::module::BuildContext;
use crate::scaffold::{Sdks, embedded};
use crate::sources::{NeedsBuild, Sources};

/// The maximum size of a bundle, in bytes. Each call evaluates the bundle again, so a build soon is the faster way to a result.
const MAX_CODE: usize = 128 << 10;

/// The output of the script.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Bundle {
    code: String,
    source_map: String,
    /// The files that the code comes from.
    inputs: Vec<PathBuf>,
    /// The folder `src` of the SDK that a build would use.
    sdk: PathBuf,
    /// A module that the code loads, other than by an `import` of the SDK.
    foreign_import: Option<String>,
    /// A global that the code names, and for which a build finds no polyfill.
    missing_global: Option<String>,
}

/// Returns one module and its source map.
pub(crate) fn sources(context: &mut BuildContext<'_>) -> Result<Sources, BuildError> {
    let output = context.work.join("bundle.json");
    Project::find(context)?.run_script(context, "sources", &output)?;
    let bundle: Bundle = serde_json::from_slice(&component::read(&output)?)
        .map_err(|error| BuildError::manifest(&output, error))?;
    Ok(match bundle.obstacle() {
        Some(reason) => Sources::NeedsBuild(reason),
        None => Sources::Files(vec![
            ("bundle.js".into(), bundle.code),
            ("bundle.js.map".into(), bundle.source_map),
        ]),
    })
}

impl Bundle {
    fn obstacle(&self) -> Option<NeedsBuild> {
        if !is_own_sdk(&self.sdk) {
            return Some(NeedsBuild::Sdk);
        }
        // An import by path bundles a second copy of the SDK's classes.
        let of_sdk = self.inputs.iter().find(|file| file.starts_with(&self.sdk));
        (of_sdk.cloned().map(NeedsBuild::File))
            .or_else(|| self.foreign_import.clone().map(NeedsBuild::Import))
            .or_else(|| self.missing_global.clone().map(NeedsBuild::Polyfill))
            .or_else(|| (self.code.len() > MAX_CODE).then_some(NeedsBuild::Size))
    }
}

/// Returns whether a folder has the code of this program's SDK. A version number would miss edits to a project's copy.
fn is_own_sdk(folder: &Path) -> bool {
    embedded::<Sdks>("javascript/src")
        .into_iter()
        .filter(|(name, _)| !name.ends_with(".d.ts"))
        .all(|(name, own)| component::read(&folder.join(name)).is_ok_and(|found| found == own))
}
