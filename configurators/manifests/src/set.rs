//! Builds a desired set from objects.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Readiness};

use crate::application::{
    ObjectOptions, OnConflict, OnDelete, OnExisting, OnImmutable, Rule, Selector,
};
use crate::dependencies::{Dependencies, deletion};
use crate::helm;
use crate::object::Object;

/// Returns the set of these objects.
///
/// # Errors
/// Fails fatally if the list of objects is empty, two objects have the same name, a rule matches no object, or an address names a Service
/// that is neither among the objects nor in `addresses.external`.
pub fn of(mut objects: Vec<Object>, options: &ObjectOptions) -> Result<DesiredSet, HandlerError> {
    let hooks = Vec::from_iter(objects.extract_if(.., |object| !helm::is_installed(object)));
    if objects.is_empty() {
        return Err(HandlerError::fatal("the manifests have no objects"));
    }
    let names: Vec<String> = objects.iter().map(Object::entry_name).collect();
    check_names(&names, &objects)?;
    let mut dependencies = Dependencies::of(&objects, options.addresses.as_ref())?;
    let mut rules: Vec<Vec<&Rule>> = vec![Vec::new(); objects.len()];
    for (number, rule) in options.rules.iter().enumerate() {
        if hooks.iter().any(|hook| rule.objects.matches(hook))
            && !objects.iter().any(|object| rule.objects.matches(object))
        {
            continue;
        }
        let matched = select(&objects, &rule.objects, || format!("rules[{number}].match"))?;
        for (index, selector) in rule.depends_on.iter().enumerate() {
            let location = || format!("rules[{number}].dependsOn[{index}]");
            let needed = select(&objects, selector, location)?;
            for object in &matched {
                dependencies.add(*object, needed.iter().copied());
            }
        }
        for object in matched {
            if let Some(rules) = rules.get_mut(object) {
                rules.push(rule);
            }
        }
    }
    let mut set = DesiredSet::new();
    if let Some(order) = deletion::order(&objects, &dependencies) {
        let name_of = |index: usize| names.get(index).map(String::as_str);
        let groups: Vec<Vec<&str>> = order
            .into_iter()
            .map(|group| group.into_iter().filter_map(name_of).collect())
            .collect();
        let slices: Vec<&[&str]> = groups.iter().map(Vec::as_slice).collect();
        set = set.terminate(&slices);
    }
    let described = names.iter().zip(objects).zip(rules).enumerate();
    for (index, ((name, object), rules)) in described {
        let is_kept = helm::is_kept(&object);
        let mut entry = DesiredEntry::new(name, object.content);
        if is_kept {
            entry = entry.on_delete(configurator_sdk::OnDelete::Retain);
        }
        for needed in dependencies.of_object(index) {
            if let Some(name) = names.get(needed) {
                entry = entry.depends_on(name);
            }
        }
        set.push(rules.into_iter().fold(entry, apply_rule));
    }
    Ok(set)
}

fn check_names(names: &[String], objects: &[Object]) -> Result<(), HandlerError> {
    let mut locations: HashMap<&str, &str> = HashMap::new();
    for (name, object) in names.iter().zip(objects) {
        if let Some(first) = locations.insert(name, &object.location) {
            return Err(HandlerError::fatal(format!(
                "{name} is defined twice: in {first} and in {}; remove one definition",
                object.location
            )));
        }
    }
    Ok(())
}

fn select(
    objects: &[Object],
    selector: &Selector,
    location: impl FnOnce() -> String,
) -> Result<BTreeSet<usize>, HandlerError> {
    let matches = |(_, object): &(usize, &Object)| selector.matches(object);
    let found = objects.iter().enumerate().filter(matches);
    let found: BTreeSet<usize> = found.map(|(index, _)| index).collect();
    match found.is_empty() {
        true => Err(HandlerError::fatal(format!(
            "{} matches none of the objects; correct or remove it",
            location()
        ))),
        false => Ok(found),
    }
}

fn apply_rule(mut entry: DesiredEntry, rule: &Rule) -> DesiredEntry {
    if let Some(ready_when) = &rule.ready_when {
        entry = entry.ready_when(match ready_when.as_str() {
            "Exists" => Readiness::Exists,
            "Observed" => Readiness::Observed,
            "Healthy" => Readiness::Healthy,
            expression => Readiness::Expression(expression.to_owned()),
        });
    }
    if let Some(failed_when) = &rule.failed_when {
        entry = entry.failed_when(failed_when);
    }
    if let Some(seconds) = rule.timeout_seconds {
        entry = entry.timeout(Duration::from_secs(seconds));
    }
    if let Some(on_existing) = rule.on_existing {
        entry = entry.on_existing(match on_existing {
            OnExisting::Refuse => configurator_sdk::OnExisting::Refuse,
            OnExisting::Adopt => configurator_sdk::OnExisting::Adopt,
            OnExisting::CreateOnly => configurator_sdk::OnExisting::CreateOnly,
        });
    }
    if let Some(on_conflict) = rule.on_conflict {
        entry = entry.on_conflict(match on_conflict {
            OnConflict::Fail => configurator_sdk::OnConflict::Fail,
            OnConflict::Force => configurator_sdk::OnConflict::Force,
        });
    }
    if let Some(on_immutable) = rule.on_immutable {
        entry = entry.on_immutable(match on_immutable {
            OnImmutable::Fail => configurator_sdk::OnImmutable::Fail,
            OnImmutable::Recreate => configurator_sdk::OnImmutable::Recreate,
        });
    }
    if let Some(on_delete) = rule.on_delete {
        entry = entry.on_delete(match on_delete {
            OnDelete::WithOwner => configurator_sdk::OnDelete::WithOwner,
            OnDelete::Retain => configurator_sdk::OnDelete::Retain,
            OnDelete::OnlyUnderWipeOut => configurator_sdk::OnDelete::OnlyUnderWipeOut,
        });
    }
    rule.ignored_paths
        .iter()
        .fold(entry, DesiredEntry::ignore_path)
}
