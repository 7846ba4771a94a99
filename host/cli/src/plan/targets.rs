//! Divides the manifests of `configurator plan` among their Configurators.

use std::collections::{BTreeMap, HashSet};

use anyhow::{Result, bail, ensure};
use configurator_cluster::objects::text;
use configurator_core::request::ObjectRef;
use configurator_modules::source_code::text_in_manifest;
use configurator_resource::Configurator;
use kube::core::{Selector, SelectorExt as _};
use serde_json::Value;

use crate::manifests::Manifest;
use crate::{input, validate};

/// A Configurator to plan, with its part of the manifests.
pub(super) struct Target {
    pub(super) configurator: ObjectRef,
    pub(super) declaration: Option<Value>,
    pub(super) objects: Vec<Value>,
}

/// Returns the `named` Configurator, or else all of those in the manifests. The file of a Configurator may hold unwatched objects, such as
/// CRDs. With `has_owners`, its samples do not count either.
pub(super) fn targets(
    manifests: Vec<Manifest>,
    named: Option<ObjectRef>,
    has_owners: bool,
) -> Result<Vec<Target>> {
    let (declarations, objects): (Vec<_>, Vec<_>) =
        manifests.into_iter().partition(Manifest::is_configurator);
    if declarations.is_empty() {
        let Some(configurator) = named else {
            bail!("name a Configurator, or pass its manifest with -f");
        };
        let objects = objects
            .into_iter()
            .map(|manifest| manifest.object)
            .collect();
        return Ok(vec![Target {
            configurator,
            declaration: None,
            objects,
        }]);
    }
    let bundles: HashSet<_> = declarations.iter().map(|manifest| &manifest.file).collect();
    let mut targets = Vec::new();
    for manifest in &declarations {
        validate::check_schema(manifest)?;
        let declared = manifest.configurator()?;
        let configurator = named.clone().unwrap_or_else(|| declared.key());
        // The host refuses a single Configurator that has another name.
        if configurator == declared.key() || declarations.len() == 1 {
            targets.push((
                declared,
                Target {
                    configurator,
                    declaration: Some(manifest.object.clone()),
                    objects: Vec::new(),
                },
            ));
        }
    }
    ensure!(
        !targets.is_empty(),
        "the files have no Configurator of this name; omit the name to plan all of them"
    );
    for manifest in &objects {
        let is_bundled = bundles.contains(&manifest.file);
        let is_used_by = |declared: &Configurator| {
            let mut sources = declared
                .spec
                .all_modules()
                .filter_map(|module| module.spec.source_config_map());
            sources.any(|location| text_in_manifest(&manifest.object, location).is_some())
                || (!(is_bundled && has_owners) && watches(declared, &manifest.object))
        };
        let is_used = targets.iter().any(|(declared, _)| is_used_by(declared));
        if is_bundled && !is_used {
            input::warn(format_args!(
                "the plan leaves out the {} {:?} of {}",
                manifest.kind(),
                manifest.name(),
                manifest.file.display()
            ));
            continue;
        }
        for (declared, target) in &mut targets {
            // A request has either names or objects.
            if let (true, Some(declaration)) = (has_owners, &mut target.declaration)
                && crate::source_code::inline(declared, &manifest.object, declaration)?
            {
                continue;
            }
            // The host explains why it cannot plan an unwatched object.
            if !is_used || is_used_by(declared) {
                target.objects.push(manifest.object.clone());
            }
        }
    }
    Ok(targets.into_iter().map(|(_, target)| target).collect())
}

/// Returns whether the kind, the namespace and the labels of an object match `spec.watch`.
fn watches(configurator: &Configurator, object: &Value) -> bool {
    let (watch, own) = (&configurator.spec.watch, configurator.key().namespace);
    let namespace = text(object, "/metadata/namespace");
    let is_in_reach = (own.is_empty() || own == namespace)
        && (watch.namespaces.is_empty() || watch.namespaces.iter().any(|one| one == namespace));
    let labels = object
        .pointer("/metadata/labels")
        .cloned()
        .unwrap_or_default();
    let labels: BTreeMap<String, String> = serde_json::from_value(labels).unwrap_or_default();
    watch.api_version == text(object, "/apiVersion")
        && watch.kind == text(object, "/kind")
        && (namespace.is_empty() || is_in_reach)
        && Selector::try_from(watch.label_selector.clone())
            .is_ok_and(|selector| selector.matches(&labels))
}
