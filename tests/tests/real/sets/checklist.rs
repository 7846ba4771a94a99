//! The checklist in `README.md` matches the tests.

use configurator_tests::guests::workspace;
use configurator_tests::world::read;

/// The row that a benchmark covers.
const BENCHMARK_ROW: u32 = 11;

/// Returns whether a source defines this test in `on_both!`, or as one function for each API.
fn runs_on_both(source: &str, name: &str) -> bool {
    let lines = source.lines().map(str::trim);
    let code: String = lines.filter(|line| !line.starts_with("//")).collect();
    let has_function = |api: &str| code.contains(&format!("async fn {name}_{api}()"));
    code.contains(&format!("on_both!({name},"))
        || (has_function("embedded") && has_function("real"))
}

fn parse_row(line: &str) -> Option<(u32, &str)> {
    let cells = line.strip_prefix("| ")?.strip_suffix(" |")?;
    let (number, tests) = cells.split_once(" | ")?;
    Some((number.parse().ok()?, tests))
}

#[test]
fn every_row_has_a_test_that_runs_on_both_apis() -> anyhow::Result<()> {
    let rows = Vec::from_iter(include_str!("README.md").lines().filter_map(parse_row));
    let numbers = Vec::from_iter(rows.iter().map(|(row, _)| *row));
    assert_eq!(numbers, Vec::from_iter(1..=70_u32));
    for (row, tests) in rows.into_iter().filter(|(row, _)| *row != BENCHMARK_ROW) {
        for test in tests.split(", ") {
            let (module, name) = test.trim_matches('`').split_once("::").unwrap();
            let source = read(&workspace().join(format!("tests/tests/sets/{module}.rs")))?;
            assert!(
                runs_on_both(&source, name),
                "row {row}: {test} is missing, or runs on only one API"
            );
        }
    }
    Ok(())
}
