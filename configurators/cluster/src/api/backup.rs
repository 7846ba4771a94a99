//! Backups and their templates.

use serde::{Deserialize, Serialize};

use super::{Object, is_default};

pub type Backup = Object<BackupSpec, BackupStatus>;

/// The spec of a Backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct BackupSpec {
    pub deletion_policy: String,
}

/// The status of a Backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct BackupStatus {
    pub phase: String,
    pub targets: Vec<String>,
}

/// The spec of a BackupPolicyTemplate.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct BackupPolicyTemplate {
    pub component_defs: Vec<String>,
    pub default: bool,
    pub methods: Vec<String>,
    pub schedules: Vec<Schedule>,
}

/// The schedule of one backup method.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Schedule {
    pub method: String,
    pub enabled: bool,
    pub cron_expression: String,
    #[serde(skip_serializing_if = "is_default")]
    pub retention_period: Option<String>,
}
