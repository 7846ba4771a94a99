//! Calls the handlers natively, for tests whose steps each wait for a second.

use configurator_sdk::{Input, Output};
use serde_json::{Value, json};

/// The start of each test, up to its spec.
const HEADER: &str =
    r#"{"apiVersion":"v1","kind":"IntegrationTest","metadata":{"name":"t","generation":1},"spec":"#;

fn spec(count: usize) -> Value {
    let steps = (0..count).map(|index| json!({"name": format!("s{index}"), "waitSeconds": 1}));
    json!({"steps": Value::from_iter(steps)})
}

/// A test in the phase `Running`.
struct Running {
    object: String,
    /// The output of the first phase.
    checked: Output,
    last: Output,
    second: usize,
}

impl Running {
    fn start(count: usize) -> Self {
        let object = format!("{HEADER}{}}}", spec(count));
        let mut test = Self {
            object,
            checked: Output::new(),
            last: Output::new(),
            second: 0,
        };
        test.checked = test.call("check");
        test.last = test.call("run");
        test
    }

    fn call(&self, handler: &str) -> Output {
        let now = format!(
            "2026-01-01T00:{:02}:{:02}Z",
            self.second / 60,
            self.second % 60
        );
        let input = Input::builder()
            .object(self.object.as_str())
            .after(&self.last, [])
            .args_of(&self.checked);
        crate::HANDLERS
            .call(handler, &input.context(|context| context.now = now).build())
            .unwrap()
    }

    /// Runs this many steps, and returns the status.
    fn advance(&mut self, steps: usize) -> Value {
        for _ in 0..steps {
            self.second += 1;
            self.last = self.call("run");
        }
        serde_json::from_str(&self.last.statuses[0].status).unwrap()
    }

    fn edit_arguments(&mut self, from: &str, to: &str) {
        assert!(
            self.checked
                .pass_through_args
                .iter()
                .any(|(_, text)| text.contains(from))
        );
        for (_, text) in &mut self.checked.pass_through_args {
            *text = text.replace(from, to);
        }
    }
}

#[test]
fn the_bytes_that_a_call_returns_grow_neither_with_the_steps_nor_with_the_progress() {
    let size = |count, progress| {
        let mut test = Running::start(count);
        test.advance(progress).to_string().len() + test.last.data.unwrap().len()
    };
    let (short, long) = (size(100, 70), size(1_000, 140));
    assert!(long < short + short / 20, "{short} and {long} bytes");
}

#[test]
fn a_call_parses_neither_the_live_spec_nor_other_steps() {
    let mut test = Running::start(1_000);
    test.object = format!("{HEADER} malformed");
    test.edit_arguments(r#"{"name":"s4""#, r#"}"name":"s4""#);
    assert_eq!(test.advance(3)["currentStepIndex"], 3);
    test.second += 1;
    let notes = test.call("run").data.unwrap();
    assert!(notes.contains("the stored step is unreadable"), "{notes}");
}

#[test]
fn steps_stay_readable_after_a_redaction_has_moved_them() {
    let mut test = Running::start(65);
    test.edit_arguments("s0", "[redacted]");
    assert_eq!(test.advance(3)["steps"][3]["state"], "Running");
}

#[test]
fn a_test_continues_from_notes_that_hold_all_its_steps() {
    let mut test = Running::start(100);
    test.advance(70);
    let mut notes: Value = serde_json::from_str(test.last.data.as_ref().unwrap()).unwrap();
    notes["execution"]["spec"] = spec(100);
    notes.as_object_mut().unwrap().remove("generation");
    (test.checked, test.last.data) = (Output::new(), Some(notes.to_string()));
    assert_eq!(test.advance(30)["verdict"], "Passed");
}
