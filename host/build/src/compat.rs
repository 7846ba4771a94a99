//! Recognizes the SDK copies of release 0.0.1, which do not fit the bindings that a build generates.

use std::path::Path;

use crate::error::BuildError;
use crate::language::Language;

/// Fails if the module has such a copy. The Rust SDK brings its own bindings, so its old copies still build.
pub(crate) fn check_sdk(folder: &Path, language: Language) -> Result<(), BuildError> {
    let (in_every_copy, in_later_copies) = match language {
        Language::Rust => return Ok(()),
        Language::Go => ("request_line.go", "desired.go"),
        Language::JavaScript => ("src/configstore.js", "src/desired.js"),
        Language::Python => ("configurator_sdk/outputs.py", "configurator_sdk/desired.py"),
        Language::C => (
            "include/configurator_sdk.h",
            "include/configurator/desired.h",
        ),
    };
    let sdk = folder.join("sdk");
    if !sdk.join(in_every_copy).is_file() || sdk.join(in_later_copies).is_file() {
        return Ok(());
    }
    let message = format!(
        "this copy of the SDK is from 0.0.1; run `configurator new {} fresh` in another folder, and replace the copy with fresh/sdk",
        language.name()
    );
    Err(BuildError::manifest(sdk, message))
}
