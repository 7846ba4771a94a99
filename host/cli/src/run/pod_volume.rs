//! Prepares the folders for modules on a Pod's volume. The kubelet gives the Pod's group write access at each mount, and the image has no
//! shell to undo that.

use std::fs::{self, Metadata, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use rustix::process::{getegid, geteuid, getgroups};

const GROUP_WRITE: u32 = 0o020;
const OTHERS_WRITE: u32 = 0o002;

/// Returns whether only this user and one of its groups can write a file or a folder.
fn is_own(found: &Metadata) -> bool {
    let mut groups = getgroups()
        .unwrap_or_default()
        .into_iter()
        .chain([getegid()]);
    found.uid() == geteuid().as_raw()
        && !found.is_symlink()
        && found.mode() & OTHERS_WRITE == 0
        && (found.mode() & GROUP_WRITE == 0 || groups.any(|group| group.as_raw() == found.gid()))
}

/// Takes write access from the group, and returns whether the path is now private. Leaves the paths of others alone.
fn make_private(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|found| {
        is_own(&found)
            && (found.mode() & GROUP_WRITE == 0
                || fs::set_permissions(path, Permissions::from_mode(found.mode() & !GROUP_WRITE))
                    .is_ok())
    })
}

/// Returns the folder, unless a Pod must run without it. The files stay trusted only in a Pod, whose group has no other member.
pub(super) fn usable(folder: PathBuf, is_in_pod: bool) -> Option<PathBuf> {
    if !folder.exists() {
        let _ =
            std::os::unix::fs::DirBuilderExt::mode(fs::DirBuilder::new().recursive(true), 0o700)
                .create(&folder);
    }
    match (make_private(&folder), is_in_pod) {
        (true, true) => fs::read_dir(&folder)
            .into_iter()
            .flatten()
            .flatten()
            .for_each(|entry| _ = make_private(&entry.path())),
        (false, true) => {
            tracing::warn!(folder = %folder.display(), "the host does not use this folder, because other users can write to it; mount a volume that only the Pod's user and group can write");
            return None;
        }
        (_, false) => {}
    }
    Some(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_group_may_have_written() {
        for (mode, is_in_pod, expected) in [
            (0o2770, true, Some([0o750, 0o640])),
            (0o770, false, Some([0o750, 0o660])),
            (0o777, false, Some([0o777, 0o660])),
            (0o777, true, None),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let paths = [folder.path().to_owned(), folder.path().join("code")];
            fs::write(&paths[1], "").unwrap();
            for (path, mode) in paths.iter().zip([mode, 0o660]) {
                fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
            }
            let modes = |_| {
                paths
                    .clone()
                    .map(|path| fs::metadata(path).unwrap().mode() & 0o777)
            };
            assert_eq!(
                usable(paths[0].clone(), is_in_pod).map(modes),
                expected,
                "{mode:o}"
            );
        }
    }
}
