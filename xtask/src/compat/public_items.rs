//! Keeps the lists of public items in `tests/compat/api`, so that each new promise shows in a diff.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::rustdoc::{self, CHILDREN, at, list, name_of};
use crate::cargo;

/// Checks that the lists match the libraries.
///
/// # Errors
/// Fails with the added and the removed items, or if a build fails.
pub fn check() -> Result<()> {
    let mut changes = String::new();
    for (file, items) in current()? {
        let text = fs::read_to_string(file).unwrap_or_default();
        let listed = BTreeSet::from_iter(text.lines().map(String::from));
        changes.extend(items.difference(&listed).map(|item| format!("+ {item}\n")));
        changes.extend(listed.difference(&items).map(|item| format!("- {item}\n")));
    }
    ensure!(
        changes.is_empty(),
        "the public items have changed:\n{changes}A released item must stay forever. Make a new one private, or `#[doc(hidden)]` if only \
         this workspace uses it. If an embedder needs it, run `cargo xtask generate`"
    );
    Ok(())
}

/// Rewrites the lists.
pub fn write() -> Result<()> {
    for (file, items) in current()? {
        let text = String::from_iter(items.into_iter().map(|item| item + "\n"));
        fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

/// Returns the items of the SDK and of each library in `host`, by the file that lists them.
fn current() -> Result<BTreeMap<PathBuf, BTreeSet<String>>> {
    let (workspace, documented) = (cargo::workspace(), rustdoc::of_workspace()?);
    let mut names = vec!["host".to_owned(), "sdk".to_owned()];
    for folder in fs::read_dir(workspace.join("host"))? {
        let folder = folder?;
        if folder.path().join("src/lib.rs").exists() {
            names.push(folder.file_name().to_string_lossy().into_owned());
        }
    }
    let of_crate = |name: &String| {
        let documentation = rustdoc::read(&rustdoc::json_file(&documented, name))?;
        let file = workspace.join(format!("tests/compat/api/{name}.txt"));
        Ok((file, paths(&documentation, name)))
    };
    names.iter().map(of_crate).collect()
}

/// Returns each path by which a user can name an item of a crate, followed by the kind of the item.
fn paths(documentation: &Value, name: &str) -> BTreeSet<String> {
    let mut walk = Walk {
        index: at(documentation, "/index"),
        paths: BTreeSet::new(),
    };
    if let Some(root) = walk.item(at(documentation, "/root")) {
        walk.add_members(root, name);
    }
    walk.paths
}

struct Walk<'a> {
    index: &'a Value,
    paths: BTreeSet<String>,
}

impl<'a> Walk<'a> {
    /// Returns an item, unless it is private or belongs to another crate.
    fn item(&self, id: &Value) -> Option<&'a Value> {
        let item = self.index.get(id.to_string())?;
        (at(item, "/crate_id") == 0).then_some(item)
    }

    fn add_members(&mut self, parent: &Value, path: &str) {
        let places = CHILDREN.iter().chain(&["/inner/module/items"]);
        for id in places.flat_map(|place| list(parent, place)) {
            if let Some(member) = self.item(id) {
                self.add(member, path, name_of(member));
            }
        }
    }

    fn add(&mut self, item: &Value, parent: &str, name: &str) {
        for (kind, inner) in at(item, "/inner").as_object().into_iter().flatten() {
            match kind.as_str() {
                "use" => self.add_import(inner, parent),
                "impl" if at(inner, "/trait").is_null() => self.add_members(item, parent),
                // A trait determines the items of its implementations.
                "impl" => {}
                _ => {
                    self.paths.insert(format!("{parent}::{name} {kind}"));
                    self.add_members(item, &format!("{parent}::{name}"));
                }
            }
        }
    }

    fn add_import(&mut self, import: &Value, parent: &str) {
        let is_glob = at(import, "/is_glob") == true;
        match self.item(at(import, "/id")) {
            Some(item) if is_glob => self.add_members(item, parent),
            Some(item) => self.add(item, parent, name_of(import)),
            None => {
                let name = if is_glob { "*" } else { name_of(import) };
                self.paths.insert(format!("{parent}::{name} use"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn the_list_has_the_paths_that_a_user_can_name() -> Result<()> {
        let documentation = rustdoc::of_source(
            "mod folder {
                pub mod moved { pub fn open() {} }
                pub(crate) mod inner { pub enum Mode { On } pub(crate) fn internal() {} }
                pub fn unreachable() {}
            }
            pub use folder::moved;
            pub mod facade { pub use crate::folder::inner::*; }
            pub use std::time::Duration as Wait;
            #[derive(Clone)] pub struct Options { pub size: u32, private: u8 }
            impl Options { pub fn get(&self) {} #[doc(hidden)] pub fn hidden(&self) {} }",
        )?;
        expect![[r"
            lib::Options struct
            lib::Options::get function
            lib::Options::size struct_field
            lib::Wait use
            lib::facade module
            lib::facade::Mode enum
            lib::facade::Mode::On variant
            lib::moved module
            lib::moved::open function"]]
        .assert_eq(&Vec::from_iter(paths(&documentation, "lib")).join("\n"));
        Ok(())
    }
}
