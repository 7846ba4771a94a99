//! Ten public charts, with their default values.
//!
//! None has an APIService, a conversion webhook or a webhook for its own objects, because the API server would connect to their Services.

use std::path::PathBuf;

use anyhow::Result;
use serde_json::json;

use super::lifecycle;
use super::scene::Scene;

/// `field` is the path of a map in the values that reaches a Pod template.
async fn check(chart: &str, field: &str) -> Result<()> {
    let upgrade =
        (field.rsplit('.')).fold(json!({"upgraded": "yes"}), |inner, key| json!({key: inner}));
    let rendered = PathBuf::from(std::env::var(configurator_tiers::CHARTS)?);
    let mut scene = Scene::new(rendered.with_file_name(chart), |_, _| Ok(())).await?;
    lifecycle::run(&mut scene, &upgrade).await?;
    scene.stop("TERM")
}

macro_rules! charts {
    ($($name:ident: $chart:literal, $field:literal;)*) => {$(
        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        async fn $name() -> Result<()> {
            check($chart, $field).await
        }
    )*};
}

charts! {
    redis_with_lookups_and_checksums: "bitnami/redis", "master.podAnnotations";
    kafka_with_many_passwords: "bitnami/kafka", "controller.podAnnotations";
    wordpress_with_a_database_and_a_claim: "bitnami/wordpress", "podAnnotations";
    nginx_with_certificates: "bitnami/nginx", "podAnnotations";
    etcd_with_a_key_and_an_upgrade_hook: "bitnami/etcd", "podAnnotations";
    influxdb_with_a_claim_as_a_hook: "bitnami/influxdb", "podAnnotations";
    kong_with_crds_and_a_migration: "bitnami/kong", "podAnnotations";
    argo_cd_with_large_kept_crds: "argoproj/argo-cd", "server.podAnnotations";
    prometheus_with_four_subcharts: "prometheus-community/prometheus", "server.podAnnotations";
    a_webhook_with_roles_as_hooks: "prometheus-community/prometheus-operator-admission-webhook", "commonLabels";
}
