//! The chart's dashboard and alerts, with a real Prometheus.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};
use configurator_tests::incidents::{self, ALL, Incidents};
use configurator_tests::program::{Running, WAIT_TIMEOUT, until};
use configurator_tests::{guests, shell};
use regex::Regex;
use serde_json::{Value, json};

/// Renders one template for the release `shop` in the namespace `platform`.
pub fn render(template: &str, values: &str) -> Result<Value> {
    let helm = guests::cache()?.join("bin/helm");
    let flags =
        format!("--namespace platform --show-only templates/{template}.yaml --set '{values}'");
    let script =
        format!("KUBECONFIG=/nonexistent {helm:?} template shop deploy/helm/configurator {flags}");
    let mut objects: Vec<Value> =
        configurator_yaml::from_multiple(&shell::run(&guests::workspace(), &script)?)?;
    objects.pop().context("the template is empty")
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn rules(object: &Value) -> impl Iterator<Item = &Value> {
    items(&object["spec"]["groups"][0]["rules"])
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

#[test]
fn every_alert_fires_and_has_a_runbook_entry() -> Result<()> {
    shell::run(&incidents::folder(), "promtool test rules alerts.test.yaml")?;
    let file: Vec<Value> = configurator_yaml::from_multiple(&fs::read_to_string(
        incidents::folder().join("alerts.test.yaml"),
    )?)?;
    let cases = items(&file[0]["tests"]).flat_map(|test| items(&test["alert_rule_test"]));
    let fired = cases
        .filter(|case| case["exp_alerts"][0].is_object())
        .map(|case| text(&case["alertname"]));
    let runbook = fs::read_to_string(guests::workspace().join("docs/how-to/runbook.md"))?;
    let entries = runbook.lines().filter_map(|line| line.strip_prefix("## "));

    let object = render("prometheus-rule", "prometheusRule.enabled=true")?;
    let alerts = BTreeSet::from_iter(rules(&object).map(|rule| text(&rule["alert"])));
    assert_eq!(alerts, BTreeSet::from_iter(fired));
    assert_eq!(alerts, BTreeSet::from_iter(entries));
    Ok(())
}

#[test]
fn values_disable_alerts_and_link_the_runbook() -> Result<()> {
    let without = |alert: &str| {
        let values =
            "prometheusRule.enabled=true,prometheusRule.runbookUrl=https://example.com/runbook";
        render(
            "prometheus-rule",
            &format!("{values},prometheusRule.disabled[0]={alert}"),
        )
    };
    let object = without("ConfiguratorDown")?;
    assert!(rules(&object).all(|rule| rule["alert"] != "ConfiguratorDown"));
    let first = rules(&object).next().unwrap();
    assert_eq!(
        first["annotations"]["runbook_url"],
        "https://example.com/runbook#configuratorsinkparked"
    );
    let error = without("Down").unwrap_err().to_string();
    assert!(error.contains("names the unknown alert Down"), "{error}");
    Ok(())
}

/// Returns the queries of the dashboard's panels and variables, and those of the alerts without their thresholds. A fallback to zero would
/// hide a wrong name, so no query keeps one.
fn queries(alerts: &Value) -> Result<Vec<String>> {
    let config_map = render("dashboard", "grafanaDashboard.enabled=true")?;
    let dashboard: Value = serde_json::from_str(text(&config_map["data"]["configurator.json"]))?;
    let targets = items(&dashboard["panels"]).flat_map(|panel| items(&panel["targets"]));
    let mut queries = Vec::from_iter(targets.map(|target| text(&target["expr"]).to_owned()));
    assert!(!queries.is_empty());
    let threshold = Regex::new(r" [<>] [\d.]+$")?;
    queries
        .extend(rules(alerts).map(|rule| threshold.replace(text(&rule["expr"]), "").into_owned()));

    let variables = Vec::from_iter(
        items(&dashboard["templating"]["list"]).filter(|variable| variable["type"] == "query"),
    );
    let label_values = Regex::new(r"^label_values\((.*), (\w+)\)$")?;
    for variable in &variables {
        queries.push(
            label_values
                .replace(
                    text(&variable["query"]),
                    "count by ($2) ($1) unless vector(1)",
                )
                .into_owned(),
        );
    }
    for query in &mut queries {
        *query = query
            .replace("$__rate_interval", "5m")
            .replace(" or vector(0)", "");
        for variable in &variables {
            *query = query.replace(
                &format!("${}", text(&variable["name"])),
                text(&variable["allValue"]),
            );
        }
    }
    Ok(queries)
}

pub struct Prometheus {
    address: String,
    _process: Running,
}

impl Prometheus {
    /// Scrapes the host, with the labels that the chart's ServiceMonitor gives it.
    pub fn start(host: &Running, folder: &Path, rules: &Value) -> Result<Self> {
        let bound = Regex::new(r"127\.0\.0\.1:[1-9]\d*")?;
        let address_in = |log: String| bound.find(&log).map(|found| found.as_str().to_owned());
        let target = address_in(host.until_printed("/readyz\n")?);
        let settings = json!({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["rules.json"],
            "scrape_configs": [{
                "job_name": "shop-configurator",
                "static_configs": [{"targets": [target], "labels": {"namespace": "platform"}}],
            }],
        });
        fs::write(folder.join("prometheus.json"), settings.to_string())?;
        fs::write(folder.join("rules.json"), rules.to_string())?;
        let mut command = Command::new("prometheus");
        command.current_dir(folder).args([
            "--config.file=prometheus.json",
            "--storage.tsdb.path=tsdb",
            "--web.listen-address=127.0.0.1:0",
        ]);
        let process = Running::start(command)?;
        process.until_stderr("Listening on")?;
        let address = address_in(process.until_stderr("ready to receive")?)
            .context("Prometheus logged no address")?;
        Ok(Self {
            address,
            _process: process,
        })
    }

    /// Returns whether the result of a query has a number.
    pub fn answers(&self, query: &str) -> bool {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--noproxy", "*", "--data-urlencode"])
            .arg(format!("query={query}"));
        let output = curl
            .arg(format!("http://{}/api/v1/query", self.address))
            .output()
            .unwrap();
        let response: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(response["status"], "success", "{query}: {response}");
        items(&response["data"]["result"]).any(|series| series["value"][1] != "NaN")
    }

    pub fn until(&self, query: &str) -> Result<()> {
        until(query, WAIT_TIMEOUT, || {
            anyhow::Ok(self.answers(query).then_some(()))
        })
    }
}

#[tokio::test]
async fn prometheus_answers_every_query() -> Result<()> {
    let alerts = render("prometheus-rule", "prometheusRule.enabled=true")?;
    let mut unanswered = queries(&alerts)?;
    let incidents = Incidents::start(ALL).await?;
    incidents.run(r#"kubectl apply --filename "$INCIDENTS/webhook.yaml""#)?;
    let prometheus = Prometheus::start(
        &incidents.host,
        &incidents.plane.info().dir,
        &alerts["spec"],
    )?;
    let answered = until("every query has a result", WAIT_TIMEOUT, || {
        incidents.run(r#". "$INCIDENTS/traffic.bash""#)?;
        if prometheus.answers("up") {
            unanswered.retain(|query| !prometheus.answers(query));
        }
        anyhow::Ok(unanswered.is_empty().then_some(()))
    });
    answered.with_context(|| unanswered.join("\n"))?;
    for labels in [
        r#"alertname="ConfiguratorSinkParked", sink="secretstore""#,
        r#"alertname="ConfiguratorPermissionsDenied", configurator="backups""#,
        r#"alertname="ConfiguratorObjectsFailed", configurator="websites""#,
        r#"alertname="ConfiguratorCallFaults", configurator="reports""#,
    ] {
        prometheus.until(&format!("ALERTS{{{labels}}}"))?;
    }

    let has_vanished =
        r#"up == 1 unless on () {__name__=~"configurator_.*", configurator="websites"}"#;
    assert!(!prometheus.answers(has_vanished));
    incidents.run("kubectl delete clusterconfigurator websites")?;
    prometheus.until(has_vanished)
}
