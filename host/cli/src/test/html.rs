//! Renders test outcomes as one HTML file, without scripts or links to other files.

use configurator_cluster::objects::{items, text};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use plotters::prelude::*;
use serde_json::{Value, json};

use super::report::{Outcome, Verdict, summary};

const STYLE: &str = include_str!("html.css");
const MIB: f64 = 1_048_576.0;
/// The plots. Each has the field to read from a point, a title, and the divisor that converts the field to the displayed unit.
const PLOTS: [(&str, &str, f64); 5] = [
    ("throughput", "Settled objects per second", 1.0),
    ("latencyMillis", "Highest latency, ms", 1.0),
    ("queueDepth", "Queue depth", 1.0),
    ("cpuPercent", "CPU of the host, % of a core", 1.0),
    ("memoryBytes", "Memory of the host, MiB", MIB),
];
const DISTRIBUTIONS: [(&str, &str); 4] = [
    ("latencyMillis", "latency from the acknowledged write, ms"),
    ("responseMillis", "latency from the intended start, ms"),
    ("lagMillis", "lag of the generator, ms"),
    ("throughput", "settled objects per second"),
];
const RANKS: [&str; 5] = ["p50", "p90", "p95", "p99", "max"];
const GRAY: RGBColor = RGBColor(128, 128, 128);
const LINE: RGBColor = RGBColor(47, 129, 247);

pub fn report(outcomes: &[Outcome]) -> anyhow::Result<String> {
    let mut sorted = Vec::from_iter(outcomes);
    sorted.sort_by_key(|outcome| std::cmp::Reverse(outcome.verdict));
    let tests = sorted
        .into_iter()
        .map(test_section)
        .collect::<anyhow::Result<Vec<_>>>()?;
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width";
                title { "Tests: " (summary(outcomes)) }
                style { (PreEscaped(STYLE)) }
            }
            body {
                h1 { (summary(outcomes)) }
                @for test in tests { (test) }
            }
        }
    };
    Ok(page.into_string())
}

fn test_section(outcome: &Outcome) -> anyhow::Result<Markup> {
    let Outcome {
        name, kind, status, ..
    } = outcome;
    let verdict = format!("{:?}", outcome.verdict);
    let measurements = status.get("measurements").map(measurements).transpose()?;
    let objects = items(status, "/artifacts/objects").iter();
    let objects = objects.map(|object| Ok((object, configurator_yaml::to_string(object)?)));
    let objects = objects.collect::<anyhow::Result<Vec<_>>>()?;
    Ok(html! {
        details open[outcome.verdict > Verdict::Skipped || measurements.is_some()] {
            summary {
                b class=(verdict) { (verdict) } " " (name) " "
                small { (kind) ", " (outcome.file.display()) ", " (format!("{:.2} s", outcome.seconds)) }
            }
            p { (outcome.message) }
            @if let Some(seed) = outcome.seed { p { small { "Seed: " (seed) } } }
            @if let Some(folder) = &outcome.recording { pre { "configurator replay " (folder.display()) } }
            (timeline(status))
            (table("Faults", items(status, "/faults"), &["step", "configurator", "hits"]))
            @if let rounds @ [_, _, ..] = items(status, "/roundHistory") {
                (table("Rounds", rounds, &["round", "matrix", "succeeded", "failedStep", "durationSeconds"]))
            }
            @if let Some(measurements) = measurements { (measurements) }
            @for leak in items(status, "/leaks") { p .Failed { "Not deleted: " (plain_text(Some(leak))) } }
            (table("Events", items(status, "/artifacts/events"), &["time", "type", "object", "reason", "message"]))
            @if !objects.is_empty() { h2 { "Objects at the failure" } }
            @for (object, yaml) in objects {
                details { summary { (text(object, "/kind")) " " (text(object, "/metadata/name")) } pre { (yaml) } }
            }
        }
    })
}

/// Renders each step with a bar for its duration, and with the diffs of its unmet expectations.
fn timeline(status: &Value) -> Markup {
    let second = |value: &Value, pointer| {
        text(value, pointer)
            .parse()
            .ok()
            .map(jiff::Timestamp::as_second)
    };
    let single = |field| status.get(field).map(|step| (field, step));
    let list = |pointer| {
        items(status, pointer)
            .iter()
            .map(|step| (text(step, "/name"), step))
    };
    let load = load_steps(status);
    let steps = single("target")
        .into_iter()
        .chain(load.iter().map(|(name, step)| (*name, step)))
        .chain(list("/steps"))
        .chain(single("finalExpectations"));
    let steps = Vec::from_iter(steps.chain(list("/catch")).chain(list("/finally")));
    let start = steps
        .iter()
        .find_map(|(_, step)| second(step, "/startedAt"))
        .unwrap_or_default();
    let end = second(status, "/completionTime").unwrap_or(start);
    let percent = |seconds: i64| (seconds * 99 / (end - start).max(1)).clamp(0, 99);
    html! {
        table {
            @for (name, step) in steps {
                tr {
                    td class=(text(step, "/state")) { (name) }
                    @if let Some(from) = second(step, "/startedAt") {
                        @let elapsed = second(step, "/finishedAt").unwrap_or(end) - from;
                        @let bar = format!("margin-left:{}%;width:{}%", percent(from - start), percent(elapsed));
                        td class=(text(step, "/state")) { div .track { div style=(bar) {} } }
                        td { (elapsed) "\u{a0}s" }
                    } @else { td colspan="2" {} }
                    td {
                        b { (text(step, "/state")) } " " (text(step, "/message"))
                        @let results = items(step, "/readyConditionStatus/results").iter().chain(items(step, "/expectationResults"));
                        @for result in results.filter(|result| result.get("passed") == Some(&Value::Bool(false))) {
                            pre {
                                (text(result, "/expect")) ": " (text(result, "/message"))
                                @for line in items(result, "/diff") { "\n  " (plain_text(Some(line))) }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the parts of a LoadTest that follow its target, in the form of steps. The last part has the outcome of the test.
fn load_steps(status: &Value) -> Vec<(&'static str, Value)> {
    if text(status, "/target/state") != "Succeeded" {
        return Vec::new();
    }
    let step = |state: &str, message: &str, results: &[Value]| {
        json!({
            "state": state,
            "message": message,
            "startedAt": status.pointer("/target/finishedAt"),
            "finishedAt": status.pointer("/finally/0/startedAt"),
            "expectationResults": results,
        })
    };
    let checks = status.get("expectationsStatus").map(|checks| {
        let [passed, all, failing] =
            ["passCount", "checkCount", "consecutiveFailures"].map(|field| {
                checks
                    .get(field)
                    .and_then(Value::as_u64)
                    .unwrap_or_default()
            });
        let state = if failing == 0 { "Succeeded" } else { "Failed" };
        (
            "checks",
            step(
                state,
                &format!("{passed} of {all} passed"),
                items(checks, "/lastResults"),
            ),
        )
    });
    let test = step(text(status, "/verdict"), text(status, "/message"), &[]);
    checks.into_iter().chain([("test", test)]).collect()
}

fn measurements(measurements: &Value) -> anyhow::Result<Markup> {
    let mut plots = Vec::new();
    for (field, title, unit) in PLOTS {
        let point = |point: &Value| {
            Some((
                point.get("second")?.as_f64()?,
                point.get(field)?.as_f64()? / unit,
            ))
        };
        let points = Vec::from_iter(items(measurements, "/series").iter().filter_map(point));
        if !points.is_empty() {
            plots.push((title, plot(&points)?));
        }
    }
    let totals = [
        "samples",
        "requestsPerObject",
        "errorPercent",
        "queueDepth",
        "cpuSeconds",
        "memory",
    ];
    let mut row = measurements.as_object().cloned().unwrap_or_default();
    if let Some(bytes) = row.get("memoryBytes").and_then(Value::as_f64) {
        row.insert(
            "memory".to_owned(),
            json!(format!("{:.1} MiB", bytes / MIB)),
        );
    }
    Ok(html! {
        (table("Measurements", &[Value::Object(row)], &totals))
        table {
            tr { th {} @for rank in RANKS { th { (rank) } } }
            @for (field, title) in DISTRIBUTIONS {
                tr {
                    td { (title) }
                    @for rank in RANKS { td { (plain_text(measurements.get(field).and_then(|all| all.get(rank)))) } }
                }
            }
        }
        @for (title, svg) in plots { figure { figcaption { (title) } (PreEscaped(svg)) } }
        (table("Requests", items(measurements, "/requests"), &["target", "verb", "resource", "status", "count", "perObject"]))
    })
}

/// Draws a time series as SVG. The SVG contains only numbers, so it needs no escaping.
fn plot(points: &[(f64, f64)]) -> anyhow::Result<String> {
    let (right, top) = points
        .iter()
        .fold((1.0, 1.0), |(x, y), point| (point.0.max(x), point.1.max(y)));
    let mut svg = String::new();
    let area = SVGBackend::with_string(&mut svg, (350, 190)).into_drawing_area();
    let mut chart = ChartBuilder::on(&area)
        .margin(10)
        .x_label_area_size(24)
        .y_label_area_size(44)
        .build_cartesian_2d(0.0..right, 0.0..top * 1.1)?;
    chart
        .configure_mesh()
        .x_labels(6)
        .y_labels(5)
        .x_label_formatter(&|second| format!("{second} s"))
        .max_light_lines(0)
        .bold_line_style(GRAY.mix(0.2))
        .axis_style(GRAY)
        .label_style(("sans-serif", 14).into_font().color(&GRAY))
        .draw()?;
    chart.draw_series(
        LineSeries::new(points.iter().copied(), LINE.filled().stroke_width(2)).point_size(2),
    )?;
    area.present()?;
    drop((chart, area));
    Ok(svg)
}

/// Renders the given fields of each row as a table. Renders nothing if `rows` is empty.
fn table(title: &str, rows: &[Value], fields: &[&str]) -> Markup {
    html! {
        @if !rows.is_empty() {
            h2 { (title) }
            table {
                tr { @for field in fields { th { (field) } } }
                @for row in rows { tr { @for field in fields { td { (plain_text(row.get(field))) } } } }
            }
        }
    }
}

fn plain_text(value: Option<&Value>) -> String {
    match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(Value::Number(number)) => number.as_f64().unwrap_or_default().to_string(),
        Some(value) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeline_of_a_load_test_shows_why_it_failed() {
        let result = json!({"expect": "PodReady", "passed": false, "message": "not ready"});
        let checks = json!({"checkCount": 5, "passCount": 2, "consecutiveFailures": 3, "lastResults": [result]});
        let status = json!({"verdict": "Failed", "target": {"state": "Succeeded"}, "expectationsStatus": checks});
        let page = timeline(&status).into_string();
        assert!(
            page.contains("<b>Failed</b> 2 of 5 passed<pre>PodReady: not ready"),
            "{page}"
        );
    }

    #[test]
    fn memory_is_shown_in_mebibytes() {
        let page = measurements(&json!({"memoryBytes": 3 << 19})).unwrap();
        assert!(page.into_string().contains("<td>1.5 MiB</td>"));
    }
}
