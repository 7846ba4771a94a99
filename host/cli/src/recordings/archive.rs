//! A tar archive of recordings, with their index and their modules.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Component, Path};

use anyhow::{Context as _, Result, ensure};
use configurator_host::internal::recording::{INDEX, IndexEntry, create_folder, module_path};
use tar::{Archive, Builder, Header};
use tempfile::NamedTempFile;

/// Writes an archive with the recordings in `folder` that `entries` list. Skips files that the host removes meanwhile.
pub fn pack(folder: &Path, entries: &[IndexEntry], output: impl Write) -> Result<()> {
    let mut archive = Builder::new(output);
    archive.sparse(false);
    let mut index = Vec::new();
    let mut files = BTreeSet::new();
    for entry in entries {
        writeln!(index, "{}", serde_json::to_string(entry)?)?;
        files.insert(folder.join(&entry.file));
        files.extend(
            entry
                .digests
                .iter()
                .map(|digest| module_path(folder, digest)),
        );
    }
    for path in files {
        let mut file = match File::open(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            file => file.with_context(|| format!("cannot read {}", path.display()))?,
        };
        archive.append_file(path.strip_prefix(folder)?, &mut file)?;
    }
    let mut header = Header::new_gnu();
    header.set_mode(0o600);
    header.set_size(index.len() as u64);
    archive.append_data(&mut header, INDEX, index.as_slice())?;
    Ok(archive.into_inner()?.flush()?)
}

/// Unpacks an untrusted archive, and returns the number of its recordings. Writes only complete regular files inside `folder`. Only the
/// owner of the files can read them.
pub fn unpack(input: impl Read, folder: &Path) -> Result<usize> {
    let (mut recordings, mut has_index) = (0, false);
    for entry in Archive::new(input).entries()? {
        let mut entry = entry?;
        let name = entry.path()?.into_owned();
        let is_inside = name
            .components()
            .all(|part| matches!(part, Component::Normal(_)));
        ensure!(
            is_inside && name.file_name().is_some() && entry.header().entry_type().is_file(),
            "the archive is unsafe: {name:?} is a special file, or is outside the folder"
        );
        let path = folder.join(&name);
        let failure = || format!("cannot write {}", path.display());
        create_folder(path.parent().unwrap_or(folder)).with_context(failure)?;
        let mut file = NamedTempFile::new_in(folder).with_context(failure)?;
        let size = io::copy(&mut entry, &mut file).with_context(failure)?;
        ensure!(
            size == entry.size(),
            "the archive is truncated inside {name:?}; fetch the recordings again"
        );
        file.persist(&path).with_context(failure)?;
        recordings += usize::from(
            name.extension()
                .is_some_and(|extension| extension == "json"),
        );
        has_index = name == Path::new(INDEX);
    }
    ensure!(
        has_index,
        "the archive has no index; fetch the recordings again"
    );
    Ok(recordings)
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use tar::EntryType;

    use super::*;

    /// Unpacks the first bytes of an archive with one entry and no index. Expects the error and the number of files that remain.
    fn check(name: &str, kind: EntryType, length: usize, expected: Expect) {
        let mut header = Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_entry_type(kind);
        header.set_size(2);
        header.set_cksum();
        let mut archive = Builder::new(Vec::new());
        archive.append(&header, &b"{}"[..]).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let error = unpack(&archive.get_ref()[..length], folder.path()).unwrap_err();
        let files = folder.path().read_dir().unwrap().count();
        expected.assert_eq(&format!("{error}; {files} left"));
    }

    #[test]
    fn an_archive_cannot_write_outside_its_folder() {
        check(
            "../a",
            EntryType::Regular,
            1024,
            expect![[
                r#"the archive is unsafe: "../a" is a special file, or is outside the folder; 0 left"#
            ]],
        );
        check(
            "/a",
            EntryType::Regular,
            1024,
            expect![[
                r#"the archive is unsafe: "/a" is a special file, or is outside the folder; 0 left"#
            ]],
        );
        check(
            "a",
            EntryType::Symlink,
            1024,
            expect![[
                r#"the archive is unsafe: "a" is a special file, or is outside the folder; 0 left"#
            ]],
        );
    }

    #[test]
    fn a_truncated_archive_fails_and_leaves_no_partial_file() {
        check(
            "a",
            EntryType::Regular,
            513,
            expect![[r#"the archive is truncated inside "a"; fetch the recordings again; 0 left"#]],
        );
        check(
            "a",
            EntryType::Regular,
            1024,
            expect!["the archive has no index; fetch the recordings again; 1 left"],
        );
    }
}
