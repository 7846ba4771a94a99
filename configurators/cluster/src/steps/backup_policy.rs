//! Plans BackupPolicies and BackupSchedules from templates.

use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Output, Request};
use serde_json::json;

use crate::api::backup::{BackupPolicyTemplate, Schedule};
use crate::api::cluster::{Cluster, ClusterBackup};
use crate::api::{BACKUP_POLICY, BACKUP_POLICY_TEMPLATE, BACKUP_SCHEDULE, Object, manifest};
use crate::context::{GROUPS, Group, PlannedComponent, is_first_call, read_result};
use crate::pattern::any_matches;
use crate::refusal::{invalid, missing, run_and_report};

type Template = Object<BackupPolicyTemplate>;

/// Plans a BackupPolicy for each template that matches a component or sharding, and a BackupSchedule from the default template.
/// `spec.backup` of the Cluster overrides the template.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when templates conflict, or `spec.backup` matches no template.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    if is_first_call(input) {
        return Ok(Output::new().read(Request::new("templates", BACKUP_POLICY_TEMPLATE.list(""))));
    }
    let templates: Vec<Template> = read_result(input, "templates")?.objects()?;
    let mut set = DesiredSet::new();
    let mut unmatched_backup = cluster.spec.backup.as_ref();
    for group in &input.arg::<Vec<Group>>(GROUPS)? {
        let fits = |template: &&Template| {
            any_matches(&template.spec.component_defs, &group.spec.component_def)
        };
        let matching: Vec<&Template> = templates.iter().filter(fits).collect();
        let Some(default) = default_template(&matching, group)? else {
            continue;
        };
        set = set.with_entries(
            matching
                .iter()
                .map(|template| policy(cluster, group, template)),
        );
        let mut schedules = default.spec.schedules.clone();
        if let Some(backup) = &cluster.spec.backup
            && default.spec.methods.contains(&backup.method)
        {
            override_schedule(&mut schedules, backup)?;
            unmatched_backup = None;
        }
        if !schedules.is_empty() {
            set.push(schedule(&name_of(cluster, group, default), &schedules));
        }
    }
    match unmatched_backup {
        Some(backup) => Err(missing(format!(
            "no BackupPolicyTemplate of this Cluster has the method {:?}; correct spec.backup.method",
            backup.method
        ))),
        None => Ok(Output::new().desired(set)),
    }
}

fn default_template<'a>(
    matching: &[&'a Template],
    group: &Group,
) -> Result<Option<&'a Template>, HandlerError> {
    let defaults: Vec<&Template> = matching
        .iter()
        .copied()
        .filter(|one| one.spec.default)
        .collect();
    match (matching, defaults.as_slice()) {
        ([], _) => Ok(None),
        ([only], _) | (_, [only]) => Ok(Some(only)),
        _ => {
            let names: Vec<&str> = matching
                .iter()
                .map(|one| one.metadata.name.as_str())
                .collect();
            Err(invalid(format!(
                "{}: the BackupPolicyTemplates {} match; set `default` on exactly one",
                group.name,
                names.join(", ")
            )))
        }
    }
}

fn override_schedule(
    schedules: &mut Vec<Schedule>,
    backup: &ClusterBackup,
) -> Result<(), HandlerError> {
    let ClusterBackup {
        method,
        enabled,
        cron_expression,
        retention_period,
    } = backup.clone();
    let base = schedules
        .extract_if(.., |schedule| schedule.method == method)
        .next();
    let base = base.unwrap_or(Schedule {
        method,
        enabled: true,
        ..Schedule::default()
    });
    let schedule = Schedule {
        enabled: enabled.unwrap_or(base.enabled),
        cron_expression: cron_expression.unwrap_or(base.cron_expression),
        retention_period: retention_period.or(base.retention_period),
        method: base.method,
    };
    if schedule.cron_expression.is_empty() {
        return Err(invalid(format!(
            "the template has no schedule for {:?}; set spec.backup.cronExpression",
            schedule.method
        )));
    }
    schedules.push(schedule);
    Ok(())
}

fn name_of(cluster: &Cluster, group: &Group, template: &Template) -> String {
    cluster.child(&format!("{}-{}", group.name, template.metadata.name))
}

fn policy(cluster: &Cluster, group: &Group, template: &Template) -> DesiredEntry {
    let name = name_of(cluster, group, template);
    let targets: Vec<&String> = group.components.iter().map(|one| &one.name).collect();
    let object = manifest(
        &BACKUP_POLICY,
        &name,
        json!({"targets": targets, "methods": template.spec.methods}),
    );
    let mut entry = DesiredEntry::new(format!("BackupPolicy {name}"), object);
    entry.depends_on = group
        .components
        .iter()
        .map(PlannedComponent::entry)
        .collect();
    entry
}

/// Returns the entry of a BackupSchedule. The schedule has the same name as its policy, and depends on that policy.
fn schedule(name: &str, schedules: &[Schedule]) -> DesiredEntry {
    let object = manifest(
        &BACKUP_SCHEDULE,
        name,
        json!({"backupPolicyName": name, "schedules": schedules}),
    );
    DesiredEntry::new(format!("BackupSchedule {name}"), object)
        .depends_on(format!("BackupPolicy {name}"))
}
