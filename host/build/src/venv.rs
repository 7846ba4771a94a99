//! Python virtual environments, which hold the programs that build modules.

use std::path::{Path, PathBuf};

/// A description of where [`search_paths`] searches, for error messages.
pub(crate) const SEARCH_LOCATIONS: &str = "the `.venv` of the module's folder or a parent folder";

/// Returns the environments to search: those in the folder and its ancestors, then the fallback.
pub(crate) fn search_paths(folder: &Path, fallback: Option<&Path>) -> Vec<PathBuf> {
    let local = folder.ancestors().map(|folder| folder.join(".venv"));
    local
        .filter(|venv| venv.is_dir())
        .chain(fallback.map(Path::to_owned))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn an_environment_nearer_to_the_module_comes_first() {
        let root = tempfile::tempdir().unwrap();
        let module = root.path().join("modules/one");
        for folder in [&module, root.path()] {
            fs::create_dir_all(folder.join(".venv")).unwrap();
        }
        let fallback = Path::new("/given");
        assert_eq!(
            search_paths(&module, Some(fallback))[..],
            [
                module.join(".venv"),
                root.path().join(".venv"),
                fallback.to_owned()
            ]
        );
    }
}
