use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use expect_test::expect;
use tempfile::TempDir;

use super::*;

/// Creates a module folder with these files.
fn folder(names: &[&str]) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    for name in names {
        let path = root.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "text").unwrap();
    }
    root
}

fn list(root: &TempDir) -> Result<Listing, SourceError> {
    Listing::of(&root.path().join("a"), &[root.path().to_owned()])
}

fn packed(root: &TempDir) -> ModuleBytes {
    pack(&list(root).unwrap()).unwrap().unwrap()
}

#[test]
fn the_digest_of_a_folder_never_changes() {
    let long = format!("a/templates/{}.yaml", "é".repeat(60));
    let root = folder(&[&long, "a/Chart.yaml", "a/templates.txt"]);
    expect!["sha256:80b20f1006f584084ce14d12802fa218f7ddce3bc488876989bfcd2067d31b8f"]
        .assert_eq(&packed(&root).digest().to_string());
    let (old, new) = (packed(&root), root.path().join("b"));
    fs::rename(root.path().join("a"), &new).unwrap();
    fs::set_permissions(new.join("Chart.yaml"), fs::Permissions::from_mode(0o700)).unwrap();
    fs::create_dir(new.join("empty")).unwrap();
    assert_eq!(read(&new).unwrap(), old);
    assert!(configurator_guest::chart::is_chart(&old));
}

#[test]
fn a_mounted_volume_with_a_linked_subchart_equals_a_plain_folder() {
    let root = folder(&[
        "a/..2027/Chart.yaml",
        "a/.git/config",
        "shared/b/Chart.yaml",
    ]);
    for (link, target) in [
        ("a/..data", "..2027"),
        ("a/Chart.yaml", "..data/Chart.yaml"),
        ("a/charts", "../shared"),
    ] {
        symlink(target, root.path().join(link)).unwrap();
    }
    let plain = folder(&["a/Chart.yaml", "a/charts/b/Chart.yaml"]);
    assert_eq!(packed(&root), packed(&plain));
}

#[test]
fn a_bad_entry_is_refused_by_name_unless_it_is_ignored() {
    let outside = folder(&["key"]);
    for (target, expected) in [
        (outside.path(), "a/bad: the link is broken or leaves"),
        (Path::new("missing"), "a/bad: the link is broken or leaves"),
        (Path::new("."), "a/bad: links form a loop"),
        (Path::new("../large"), "a/bad: it is larger than 5 MiB"),
    ] {
        let root = folder(&["a/Chart.yaml"]);
        let large = fs::File::create(root.path().join("large")).unwrap();
        large.set_len(6 << 20).unwrap();
        symlink(target, root.path().join("a/bad")).unwrap();
        let error = list(&root).err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
        fs::write(root.path().join("a/.helmignore"), "\u{feff}bad\r\n").unwrap();
        let listing = list(&root).unwrap();
        let names = Vec::from_iter(listing.files().keys());
        assert_eq!(names, [".helmignore", "Chart.yaml"]);
    }
}

#[test]
fn a_folder_that_changes_after_its_listing_is_not_packed() {
    let changes: [fn(PathBuf) -> std::io::Result<()>; 3] = [
        fs::remove_file,
        |file| fs::write(file, "more text"),
        |file| fs::write(file.with_extension("new"), ""),
    ];
    for change in changes {
        let root = folder(&["a/Chart.yaml", "a/templates/b"]);
        let listing = list(&root).unwrap();
        change(root.path().join("a/templates/b")).unwrap();
        assert_eq!(pack(&listing).unwrap(), None);
        assert_ne!(list(&root).unwrap().version(), listing.version());
    }
}
