//! Builds a desired set from objects.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use configurator_sdk::{
    Cluster, DesiredEntry, DesiredSet, EventType, HandlerError, Output, Readiness,
};

use crate::application::{
    Application, ObjectOptions, OnConflict, OnDelete, OnExisting, OnImmutable, Rule, Selector,
};
use crate::dependencies::{Dependencies, deletion};
use crate::helm;
use crate::helm::facts::Facts;
use crate::helm::plan::Plan;
use crate::object::Object;

/// Returns the set of these objects, for a cluster that has none of them.
///
/// # Errors
/// Fails fatally if the list of objects is empty, two objects have the same name, a rule matches no object, or an address names a Service
/// that is neither among the objects nor in `addresses.external`.
pub fn of(objects: Vec<Object>, options: &ObjectOptions) -> Result<DesiredSet, HandlerError> {
    build(objects, options, None, None).map(|(set, _)| set)
}

/// Returns the set, and an output with its warnings.
pub(crate) fn build(
    mut objects: Vec<Object>,
    options: &ObjectOptions,
    application: Option<&Application>,
    cluster: Option<&Cluster>,
) -> Result<(DesiredSet, Output), HandlerError> {
    let hooks = Vec::from_iter(objects.extract_if(.., |object| !helm::is_installed(object)));
    if objects.is_empty() {
        return Err(HandlerError::fatal("the manifests have no objects"));
    }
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
    let plan = Plan::of(
        &mut objects,
        &mut dependencies,
        application,
        |objects, wanted| match cluster {
            Some(cluster) => Facts::read(cluster, application, objects, wanted),
            None => Ok(Facts::default()),
        },
    )?;
    let set = assemble(objects, &dependencies, &rules, &plan)?;
    let mut warnings = plan.warnings;
    if !hooks.is_empty() {
        let names = Vec::from_iter(hooks.iter().map(Object::entry_name)).join(", ");
        warnings.push((
            "HookSkipped",
            format!("only hooks of installations and upgrades run; skipped {names}"),
        ));
    }
    let warn =
        |output: Output, (reason, message)| output.event(EventType::Warning, reason, message);
    Ok((set, warnings.into_iter().fold(Output::new(), warn)))
}

fn assemble(
    objects: Vec<Object>,
    dependencies: &Dependencies,
    rules: &[Vec<&Rule>],
    plan: &Plan,
) -> Result<DesiredSet, HandlerError> {
    let names: Vec<String> = objects.iter().map(Object::entry_name).collect();
    check_names(&names, &objects)?;
    let is_entry = |index: &usize| !plan.omitted.contains(index);
    let name_of = |index: usize| {
        names
            .get(index)
            .filter(|_| is_entry(&index))
            .map(String::as_str)
    };
    let mut set = DesiredSet::new();
    if let Some(order) = deletion::order(&objects, dependencies) {
        let mut groups: Vec<Vec<&str>> = order
            .into_iter()
            .map(|group| group.into_iter().filter_map(name_of).collect())
            .collect();
        groups.retain(|group| !group.is_empty());
        let slices: Vec<&[&str]> = groups.iter().map(Vec::as_slice).collect();
        set = set.terminate(&slices);
    }
    for (index, object) in objects
        .into_iter()
        .enumerate()
        .filter(|(index, _)| is_entry(index))
    {
        let mut entry = plan.entry(index, object);
        let needed = dependencies.of_object(index);
        // The waits come last, because the host recognizes the completed Job of an older entry only if dependencies were appended.
        let waits = plan.waits.get(index).into_iter().flatten();
        let all = needed
            .iter()
            .chain(waits.filter(|wait| !needed.contains(wait)));
        entry = all
            .copied()
            .filter_map(name_of)
            .fold(entry, DesiredEntry::depends_on);
        entry = rules
            .get(index)
            .into_iter()
            .flatten()
            .copied()
            .fold(entry, apply_rule);
        if plan.frozen.contains(&index) {
            entry = entry.on_existing(configurator_sdk::OnExisting::CreateOnly);
        }
        set.push(entry);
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
