//! Reads a chart, and copies it into the new folder.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use configurator_guest::chart::is_chart;
use configurator_modules::chart;
use configurator_modules::oci::{Reference, parse_reference};

use crate::registry::{self, Access};

pub(super) struct Chart {
    pub bytes: Vec<u8>,
    pub origin: Origin,
}

pub(super) enum Origin {
    Folder,
    Archive,
    Registry(Reference),
}

impl Chart {
    pub fn read(source: &Path, access: &Access) -> Result<Self> {
        let text = source.to_string_lossy();
        let (bytes, origin) = if text.starts_with("oci://") {
            let reference =
                parse_reference(&text).with_context(|| format!("invalid reference {text}"))?;
            ensure!(
                text.rsplit('/')
                    .next()
                    .is_some_and(|name| name.contains(':')),
                "{text} lacks a version; append it, as in {text}:1.2.3"
            );
            (
                registry::download(&reference, access, &[])?.1.to_vec(),
                Origin::Registry(reference),
            )
        } else {
            ensure!(
                source.exists(),
                "{text} does not exist; name a folder, an archive or an oci:// reference, or download the chart with `helm pull`"
            );
            ensure!(
                !source.is_dir() || chart::is_folder(source),
                "{text} has no Chart.yaml; name the folder of a chart"
            );
            (
                chart::read(source)?.to_vec(),
                if source.is_dir() {
                    Origin::Folder
                } else {
                    Origin::Archive
                },
            )
        };
        ensure!(
            is_chart(&bytes),
            "{text} is not a Helm chart; name a folder with a Chart.yaml, or its .tgz archive"
        );
        Ok(Self { bytes, origin })
    }

    /// Returns the name of the copy.
    pub const fn file(&self) -> &'static str {
        match self.origin {
            Origin::Folder => "chart",
            Origin::Archive | Origin::Registry(_) => "chart.tgz",
        }
    }

    pub fn write(&self, folder: &Path) -> std::io::Result<()> {
        match self.origin {
            // This program has packed the tar, with regular files below chart/. Only the sandbox unpacks the archives of others.
            Origin::Folder => {
                let mut archive = tar::Archive::new(self.bytes.as_slice());
                archive.set_preserve_mtime(false);
                archive.unpack(folder)
            }
            Origin::Archive | Origin::Registry(_) => {
                configurator_files::write(folder.join(self.file()), &self.bytes)
            }
        }
    }
}
