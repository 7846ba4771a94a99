//! A suite: the tests from a set of files, and the objects that they need.

use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;

use anyhow::ensure;
use configurator_cluster::objects::text;
use configurator_host::internal::testplane::TestKind;
use serde_json::Value;

use super::case::Case;
use super::options::Options;
use crate::manifests::{self, Manifest};

pub struct Suite {
    /// The tests that the options select.
    pub cases: Vec<Case>,
    /// All other objects, except namespaces that belong to individual tests.
    pub setup: Vec<Manifest>,
}

impl Suite {
    pub fn read(paths: &[PathBuf], options: &Options) -> anyhow::Result<Self> {
        options.check()?;
        let (mut cases, mut setup) = (Vec::new(), Vec::new());
        for manifest in manifests::read(paths)? {
            match TestKind::of(&manifest.object) {
                Some(kind) => cases.push(Case {
                    kind,
                    manifest,
                    own_namespace: None,
                }),
                None => setup.push(manifest),
            }
        }
        ensure!(
            !cases.is_empty(),
            "these files have no IntegrationTest and no LoadTest"
        );
        take_namespaces(&mut cases, &mut setup);
        cases.retain(|Case { manifest, .. }| {
            let labels = manifest
                .object
                .pointer("/metadata/labels")
                .unwrap_or(&Value::Null);
            (options.filter.iter()).all(|text| manifest.name().contains(text))
                && (options.selector.iter()).all(|(key, value)| labels[key] == **value)
        });
        ensure!(!cases.is_empty(), "no test matches --filter and --selector");
        Ok(Self { cases, setup })
    }

    /// Returns the namespaces that contain setup objects.
    pub fn namespaces(&self) -> BTreeSet<&str> {
        namespaces_of(&self.setup)
    }

    /// Returns the names of the Configurators under test, in the form that steps use.
    pub fn configurators(&self) -> Vec<String> {
        let manifests = self
            .setup
            .iter()
            .filter(|manifest| manifest.is_configurator());
        manifests
            .filter_map(|manifest| Some(manifest.configurator().ok()?.key().to_string()))
            .collect()
    }
}

fn namespaces_of(manifests: &[Manifest]) -> BTreeSet<&str> {
    let namespaces = manifests
        .iter()
        .map(|one| text(&one.object, "/metadata/namespace"));
    namespaces
        .filter(|namespace| !namespace.is_empty())
        .collect()
}

/// Moves a Namespace from the setup to the tests in its file, if nothing else uses it. This keeps a sandbox from growing with the suite.
fn take_namespaces(cases: &mut [Case], setup: &mut Vec<Manifest>) {
    let shared = BTreeSet::from_iter(namespaces_of(setup).into_iter().map(str::to_owned));
    let mut users: HashMap<String, Vec<&mut Case>> = HashMap::new();
    for case in cases {
        users
            .entry(case.namespace().to_owned())
            .or_default()
            .push(case);
    }
    setup.retain(|manifest| {
        let is_free = manifest.kind() == "Namespace" && !shared.contains(manifest.name());
        let cases = users.get_mut(manifest.name());
        let owners = cases.filter(|cases| {
            is_free && cases.iter().all(|case| case.manifest.file == manifest.file)
        });
        owners
            .map(|cases| {
                cases
                    .iter_mut()
                    .for_each(|case| case.own_namespace = Some(manifest.clone()))
            })
            .is_none()
    });
}
