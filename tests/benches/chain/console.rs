//! Warm pages of the console, with many objects and a large set on a real API server.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::incidents::Incidents;
use configurator_tests::program::{Program, Running};
use futures::{StreamExt as _, TryStreamExt as _};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, PostParams};
use regex::Regex;

use crate::measure::median;
use crate::row;

const OBJECTS: usize = 10_000;
const ROUNDS: usize = 20;
const TIMEOUT: Duration = Duration::from_secs(1800);
/// The name and path of each page, and a text that shows that the page has its content.
const PAGES: [(&str, &str, &str); 5] = [
    ("overview", "", "shop/upgrade-"),
    ("list", "configurators/-/upgrades", "upgrade-0000"),
    (
        "filtered list",
        "configurators/-/upgrades?filter=999",
        "upgrade-9999",
    ),
    (
        "machine",
        "configurators/-/upgrades/objects/shop/upgrade-5000",
        "Confirming",
    ),
    (
        "set",
        "configurators/-/databases/objects/shop/orders",
        "shard-",
    ),
];

pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let cluster = Incidents::start(&[]).await?;
    let info = cluster.plane.info();
    let kind = ApiResource::from_gvk(&GroupVersionKind::gvk("example.com", "v1", "Upgrade"));
    let api = &Api::<DynamicObject>::namespaced_with(info.client().await?, "shop", &kind);
    futures::stream::iter(0..OBJECTS)
        .map(|number| {
            DynamicObject::new(&format!("upgrade-{number:04}"), &kind)
                .data(serde_json::json!({"spec": {}}))
        })
        .map(|object| async move { api.create(&PostParams::default(), &object).await.map(drop) })
        .buffer_unordered(32)
        .try_collect::<()>()
        .await?;
    cluster.run(r#"kubectl apply --filename "$INCIDENTS/large.yaml""#)?;
    let metrics = printed_url(&cluster.host)?;
    let expected = [
        format!("phase=\"Confirming\"}} {OBJECTS}\n"),
        "state=\"ready\"} 1000\n".to_owned(),
    ];
    let settled = async {
        loop {
            tokio::time::sleep(Duration::from_secs(2)).await;
            let (body, _) = get(&metrics)?;
            if expected.iter().all(|line| body.contains(line)) {
                return anyhow::Ok(());
            }
        }
    };
    tokio::time::timeout(TIMEOUT, settled)
        .await
        .context("the host did not process the objects")??;

    let console = Program::new("console")
        .arg("--kubeconfig")
        .arg(&info.kubernetes.kubeconfig)
        .start()?;
    let base = printed_url(&console)?;
    for (name, path, content) in PAGES {
        let url = format!("{base}{path}");
        let is_warm = async || Ok(get(&url).is_ok_and(|(body, _)| body.contains(content)));
        configurator_tests::polling::until(&url, TIMEOUT, is_warm).await?;
        let mut times = Vec::new();
        for _ in 0..ROUNDS {
            let (body, millis) = get(&url)?;
            ensure!(
                body.contains(content),
                "the page {name} lacks {content}: {body}"
            );
            times.push(millis);
        }
        let slowest = times.iter().copied().fold(0.0, f64::max);
        let median = median(times);
        row(
            name,
            &format!("median {median:.0} ms, slowest {slowest:.0} ms"),
        );
        figures.push((format!("ms for the console's {name}"), median));
    }
    Ok(())
}

fn printed_url(program: &Running) -> Result<String> {
    let url = Regex::new(r"(http://[^\s,]+)[\s,]")?;
    let printed = program.until_stdout("a URL", |text| url.is_match(text))?;
    Ok(url.captures(&printed).context("no URL")?[1].to_owned())
}

/// Returns a body, and the milliseconds until its last byte.
fn get(url: &str) -> Result<(String, f64)> {
    let flags = [
        "--silent",
        "--fail",
        "--noproxy",
        "*",
        "--write-out",
        "%{stderr}%{time_total}",
    ];
    let output = Command::new("curl").args(flags).arg(url).output()?;
    ensure!(output.status.success(), "curl {url}: {}", output.status);
    let seconds: f64 = String::from_utf8(output.stderr)?.parse()?;
    Ok((String::from_utf8(output.stdout)?, seconds * 1000.0))
}
