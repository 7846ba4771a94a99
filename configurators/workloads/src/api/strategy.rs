//! The update strategy of a Deployment, StatefulSet or DaemonSet.

use serde::Deserialize;

use super::IntOrString;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Strategy {
    #[serde(rename = "type")]
    kind: String,
    pub rolling_update: RollingUpdate,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RollingUpdate {
    pub max_surge: IntOrString,
    pub max_unavailable: IntOrString,
    pub partition: i64,
}

impl Strategy {
    pub fn is_rolling(&self) -> bool {
        self.kind == "RollingUpdate"
    }
}
