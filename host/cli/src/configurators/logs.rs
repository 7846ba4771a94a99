//! `configurator logs`.

use std::fmt;
use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Args;
use futures::stream::{self, LocalBoxStream};
use futures::{AsyncBufReadExt as _, StreamExt as _, TryFutureExt as _, TryStreamExt as _};
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, LogParams};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{ConfiguratorArgs, explain};
use crate::escape::Escaped;
use crate::host_pods::HostPodsArgs;
use crate::output;
use crate::serialized::Serialized;

/// Print log lines.
#[derive(Args)]
pub struct LogsArgs {
    #[command(flatten)]
    configurator: ConfiguratorArgs,
    /// Print only the host's lines about this object: NAMESPACE/NAME, or NAME if it is cluster-scoped.
    #[arg(long)]
    object: Option<String>,
    /// Print only the lines of this run, including those of its handlers.
    #[arg(long, value_name = "ID")]
    run: Option<String>,
    /// Print only lines that are newer than this, such as 30s or 2h.
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    since: Option<i64>,
    /// Keep printing new lines until the current Pods terminate.
    #[arg(short, long)]
    follow: bool,
    /// Print each line as a JSON object.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    hosts: HostPodsArgs,
}

/// One line of a host's log in the `json` format.
#[derive(Serialize, Deserialize)]
struct Line {
    /// The time in RFC 3339 format. It is in UTC and has a fixed precision, so that it sorts as text.
    timestamp: String,
    #[serde(default)]
    pod: String,
    level: String,
    target: String,
    message: String,
    configurator: Option<String>,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

/// Prints the lines that the hosts have logged about a Configurator, oldest first. With `--follow`, prints them as they arrive.
///
/// If the log of a Pod is unavailable, prints the other logs and exits with 1.
///
/// # Errors
/// Fails if the command cannot read the Configurator or the Pods, if no Pod matches, or if the hosts do not log JSON.
pub fn logs(args: &LogsArgs) -> Result<ExitCode> {
    args.configurator.run(async |client, found| {
        let api = args.hosts.api(client);
        let pods = args.hosts.names(client).await?;
        let mut texts = stream::select_all(
            pods.iter()
                .map(|pod| args.read(&api, pod).map(move |text| (pod, text))),
        );
        let key = found.key().to_string();
        let (mut lines, mut code) = (Vec::new(), ExitCode::SUCCESS);
        let (mut has_json, mut has_text) = (false, false);
        while !output::is_stdout_broken()
            && let Some((pod, text)) = texts.next().await
        {
            match text.map(|text| serde_json::from_str::<Line>(&text)) {
                Ok(Ok(line)) => {
                    has_json = true;
                    let line = Line {
                        pod: pod.clone(),
                        ..line
                    };
                    match args.selects(&key, &line) {
                        true if args.follow => args.print(&line)?,
                        true => lines.push(line),
                        false => {}
                    }
                }
                Ok(Err(_)) => has_text = true,
                Err(error) => {
                    errln!("warning: cannot read the log of {pod}: {}", Escaped(error));
                    code = ExitCode::FAILURE;
                }
            }
        }
        ensure!(
            has_json || !has_text,
            "the hosts do not log JSON; set log_format to json, or use `kubectl logs`"
        );
        lines.sort_by(|a, b| a.timestamp.cmp(&b.timestamp));
        lines.iter().try_for_each(|line| args.print(line))?;
        Ok(code)
    })
}

impl LogsArgs {
    /// Streams the lines of one Pod. The stream ends after its first error.
    fn read<'a>(&self, api: &'a Api<Pod>, pod: &'a str) -> LocalBoxStream<'a, Result<String>> {
        let params = LogParams {
            container: Some(self.hosts.container.clone()),
            follow: self.follow,
            since_seconds: self.since,
            ..LogParams::default()
        };
        let open = async move {
            let log = api.log_stream(pod, &params).await;
            anyhow::Ok(log.map_err(|error| explain(&error))?.lines().err_into())
        };
        let lines = open.try_flatten_stream().scan(true, |is_open, line| {
            std::future::ready(std::mem::replace(is_open, line.is_ok()).then_some(line))
        });
        lines.boxed_local()
    }

    fn selects(&self, configurator: &str, line: &Line) -> bool {
        let has = |field, expected: &Option<String>| {
            expected.is_none()
                || line.fields.get(field).and_then(Value::as_str) == expected.as_deref()
        };
        line.configurator.as_deref() == Some(configurator)
            && has("object", &self.object)
            && has("run", &self.run)
    }

    fn print(&self, line: &Line) -> Result<()> {
        match self.json {
            true => output::data(&Serialized::json_line(line)?),
            false => outln!("{}", Escaped(line)),
        }
        Ok(())
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {} {} {}: {}",
            self.timestamp, self.pod, self.level, self.target, self.message
        )?;
        let mut fields = self.fields.iter().filter(|(_, value)| *value != "");
        fields.try_for_each(|(name, value)| write!(f, " {name}={value}"))
    }
}

fn parse_seconds(text: &str) -> Result<i64> {
    let seconds = text.parse::<SignedDuration>()?.as_secs();
    ensure!(seconds > 0, "the duration must be at least 1s");
    Ok(seconds)
}
