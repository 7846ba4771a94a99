//! Generates `docs/appendix/conformance.md` from the cases.

use crate::api_conformance::suite::Topic;

const HEAD: &str = "\
# Conformance of the embedded API

A test generates this page from the cases in `tests/conformance/`. Each case runs against the embedded API and a real kube-apiserver.
It passes if the status codes, warnings and bodies match. That includes the reasons, messages and details of errors, every field of an
object, and the order of events. If a step selects parts of a response, the test compares only those parts.

The test masks times, ages, uids, resource versions, `continue` tokens and the random suffixes of generated names. Equal values get the same
mask. The comparison ignores the order of two lists, which varies on a real server: the causes of an error, and managed fields that
were written within the same second.
The module `api_conformance` of the test program `real` runs the cases. `UPDATE_EXPECT=1` rewrites this page.

";

/// Renders the page.
pub fn page(topics: &[Topic]) -> String {
    let cases = || topics.iter().flat_map(|topic| &topic.cases);
    let left_out = cases().filter(|case| case.left_out.is_some()).count();
    let agree = cases().count() - left_out;
    let mut text = format!(
        "{HEAD}{agree} cases agree. {left_out} are known to differ. These cases also run, and fail if they start to agree.\n\n\
         | topic | agree | differ |\n|---|---|---|\n"
    );
    for topic in topics {
        let differing = topic.cases.iter().filter(|c| c.left_out.is_some()).count();
        let row = format!(
            "| {} | {} | {differing} |\n",
            topic.topic,
            topic.cases.len() - differing
        );
        text.push_str(&row);
    }
    text.push_str("\n## Known differences\n");
    for topic in topics {
        let differing: Vec<_> = topic
            .cases
            .iter()
            .filter_map(|case| Some((&case.name, case.left_out.as_ref()?)))
            .collect();
        if !differing.is_empty() {
            text.push_str(&format!("\n### Differences: {}\n\n", topic.topic));
        }
        for (name, reason) in differing {
            text.push_str(&format!("- {name}: {reason}\n"));
        }
    }
    text
}
