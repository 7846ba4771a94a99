//! Today's program and chart have the flags, settings, metrics and values of the release.

use std::fs;

use anyhow::Result;
use configurator_tests::program::Program;
use configurator_tests::{guests, shell};
use regex::Regex;

use super::files::sources;
use crate::released::interface::{promises, required};

#[test]
fn every_command_keeps_its_flags() -> Result<()> {
    let text = sources()?.read("commands.txt")?;
    let mut checked = 0;
    let mut lost = Vec::new();
    for section in text.split("$ configurator").skip(1) {
        let (command, released) = section.split_once('\n').unwrap();
        let mut promised = promises(released)?;
        // The help hides the alias, and the Kubernetes client reads the variable.
        let alias = promised.remove("--by VALUE").then_some("--by=tester");
        promised.retain(|promise| !promise.contains("env: KUBECONFIG"));
        let mut words = command.split_whitespace().chain(alias).chain(["-h"]);
        let program = Program::new(words.next().unwrap());
        let current = words.fold(program, Program::arg).succeeds()?;
        lost.extend(
            promised
                .difference(&promises(&current)?)
                .map(|promise| format!("{command}: {promise}")),
        );
        assert!(required(&current) <= required(released), "{current}");
        checked += promised.len();
    }
    assert!(lost.is_empty(), "{lost:#?}");
    assert!(checked > 150, "{checked}");
    Ok(())
}

/// Other tests generate today's pages from the program.
#[test]
fn every_documented_setting_and_metric_exists() -> Result<()> {
    let manual = sources()?.read("checkout/docs/program.md")?;
    let row = Regex::new(r"(?m)^\| (`[a-z_.]+`) \|")?;
    for (heading, page) in [
        ("# Settings\n", "settings.md"),
        ("# Metrics\n", "metrics.md"),
    ] {
        let section = manual
            .split_once(heading)
            .unwrap()
            .1
            .split("\n##")
            .next()
            .unwrap();
        let section = section.replace("http_inner_hosts", "http_internal_hosts");
        let current = fs::read_to_string(guests::workspace().join("docs/reference").join(page))?;
        let mut names = Vec::from_iter(row.captures_iter(&section).map(|row| row[1].to_owned()));
        assert!(names.len() > 10, "{section}");
        names.retain(|name| !current.contains(name.as_str()));
        assert!(names.is_empty(), "{names:?}");
    }
    Ok(())
}

#[test]
fn the_old_name_of_internal_hosts_is_read() -> Result<()> {
    let fixture = sources()?;
    for (host, is_valid) in [("hooks.example", true), ("hooks.example = nowhere", false)] {
        fs::write(
            fixture.path("old.toml"),
            format!("http_inner_hosts = [{host:?}]"),
        )?;
        fs::write(fixture.path("empty.toml"), "")?;
        for validate in [
            fixture.program("validate").args("--config old.toml"),
            fixture
                .program("validate")
                .args("--config empty.toml")
                .env("CONFIGURATOR_HTTP_INNER_HOSTS", format!("[{host:?}]")),
        ] {
            let output = validate.output()?;
            assert_eq!(output.status.success(), is_valid, "{output:?}");
        }
    }
    Ok(())
}

/// `helm upgrade --reuse-values` also replaces the chart's defaults with the old ones.
#[test]
fn the_chart_renders_with_the_old_values() -> Result<()> {
    let fixture = sources()?;
    let script = format!(
        "cp -r '{}/deploy/helm/configurator' chart; cp checkout/deploy/helm/configurator/values.yaml chart
         '{}/bin/helm' template shop chart --set replicas=1,shards=0",
        guests::workspace().display(),
        guests::cache()?.display()
    );
    let printed = shell::run(&fixture.path(""), &script)?;
    assert!(printed.contains("kind: Deployment"), "{printed}");
    Ok(())
}
