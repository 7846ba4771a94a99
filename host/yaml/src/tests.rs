//! The tests `manifest_files::oracle::*` of the program compare the values with those of the real kubectl.

use std::collections::BTreeMap;

use expect_test::expect;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::limits::{MAX_BYTES, MAX_DEPTH, MAX_DOCUMENTS};
use crate::{from_multiple, from_slice, from_str, list, read};

/// Returns the objects and the warnings of each file, or its error.
fn show(files: &[impl AsRef<[u8]>]) -> String {
    let mut lines = Vec::new();
    for file in files {
        match read::<Value>(file.as_ref()) {
            Ok((documents, warnings)) => {
                let objects = documents
                    .into_iter()
                    .flat_map(|document| list::objects(document.value));
                lines.push(Value::from_iter(objects).to_string());
                lines.extend(warnings.iter().map(|warning| format!("  {warning}")));
            }
            Err(error) => lines.push(error.to_string()),
        }
    }
    lines.join("\n")
}

#[test]
fn scalars_have_the_meaning_of_kubectl() {
    let text = "[0400, 0x1F, 089, 1_000, 1e3, 1.50, 12e4567, yes, yEs, N, ~, 12:30, 2026-01-31, !!str 1, !!int '1', !!binary aGk=]";
    expect![[r#"[[256,31,89,1000,1000,1.5,"12e4567",true,"yEs",false,null,"12:30","2026-01-31","1",1,"hi"]]"#]].assert_eq(&show(&[text]));
}

#[test]
fn surprising_input_causes_a_warning() {
    let files: [&[u8]; 5] = [
        b"a: 1\na: 2",
        b"on: 1\n80: 2",
        b"a: 1\n<<: {a: 2}",
        b"<<: [{a: 1, b: 1}, {a: 2}]\nb: 3",
        b"a: 1\n# caf\xe9",
    ];
    expect![[r#"
        [{"a":2}]
          line 2, column 1: the key "a" is repeated, and its last value wins; remove one of them
        [{"80":2,"true":1}]
          line 1, column 1: Kubernetes reads the key on as "true"; put it in quotes to keep it
        [{"a":2}]
          line 2, column 5: `<<` replaces the key "a" above it; move the key below `<<` to keep it
        [{"a":1,"b":3}]
        line 2, column 6: the text has an invalid encoding; save the file as UTF-8"#]]
    .assert_eq(&show(&files));
    assert_eq!(show(&["a: 1\n".repeat(1_000)]).lines().count(), 22);
}

#[test]
fn a_caller_without_warnings_loses_no_data() {
    assert!(from_str::<Value>("a: 1\na: 2").is_err());
    assert!(from_str::<Value>("a: 1\n---\nb: 2").is_err());
    assert!(from_multiple::<Value>("a: 1\na: 2").is_err());
    assert!(from_slice::<Value>(b"a: caf\xe9").is_err());
}

#[test]
fn errors_have_a_position_in_the_file_and_quote_no_value() {
    expect![[r#"
        line 3, column 11: invalid YAML: unclosed bracket '['
        line 3, column 10: the value is not a valid !!int; correct it, or remove the tag
        line 2, column 10: invalid YAML: mismatched bracket '{' closed by ']'
        line 1, column 5: a key cannot be null, a list or a map; put it in quotes, or render the file if it is a template
        line 1, column 4: JSON has no infinity or NaN; put the value in quotes
        line 2, column 2: invalid YAML: mapping values are not allowed in this context; replace the no-break space (U+00A0) in or above this line with a space
        line 1, column 8: the alias is inside the value that it repeats; move it out of that value
        line 2, column 2: invalid YAML: tabs disallowed within this context (block indentation)
        line 2, column 1: the file has a zero byte, so it is binary or has an unsupported encoding; save it as UTF-8 text"#]].assert_eq(&show(&[
        "a: 1\n---\npassword: [hunter2",
        "a: 'wrapped\ntext'\nb: !!int hunter2",
        "{\"a\": 1}\n{\"a\": 2} {\"a\": ]",
        "a: {{ .Values.a }}",
        "a: .inf",
        "a:\u{a0}1\nb: 2",
        "a: &a [*a]",
        "a:\n\tb: 1",
        "a: 1\n\0b: 2",
    ]));
}

#[test]
fn valid_yaml_that_kubectl_refuses_is_read() {
    expect![[r#"
        [{"a":1},{"b":2}]
        [{"a":1},{"b":2}]
        [{"a":1},{"b":2}]
        [{"items":[{"cidr":"b"}],"kind":"AllowList","metadata":{"name":"a"}}]"#]]
    .assert_eq(&show(&[
        "%YAML 1.2\n---\na: 1\n--- {b: 2}",
        "--- # a\ra: 1\r---\rb: 2",
        "\u{feff}---\na: 1\n\u{feff}---\nb: 2",
        "{kind: AllowList, metadata: {name: a}, items: [{cidr: b}]}",
    ]));
}

#[test]
fn large_files_are_within_the_limits() {
    for text in [
        "---\na: 1\n".repeat(5_000),
        format!("a:\n{}  b: 1", "  # comment\n".repeat(5_000)),
        format!("- &a {{a: 1}}\n{}", "- <<: *a\n".repeat(20_000)),
        format!("a: '{}'", "wrapped\n".repeat(5_000)),
        "- ".repeat(MAX_DEPTH),
    ] {
        from_multiple::<Value>(&text).unwrap();
    }
}

#[test]
fn a_file_over_a_limit_is_refused() {
    let doublings = (0..64).map(|level| format!("- &a{} [*a{level}, *a{level}]\n", level + 1));
    expect![[r#"
        the file has more than 64 MiB; split it
        line 100001, column 5: the file has more than 100000 documents; split it
        line 1, column 257: the document has more than 128 levels of lists and maps; reduce the nesting
        line 1, column 256: the document has more than 128 levels of lists and maps; reduce the nesting
        line 4, column 201: the document has more than 128 levels of lists and maps; reduce the nesting
        line 19, column 15: the aliases repeat more than 1000000 values; use fewer aliases, or split the file
        line 1026, column 3: the aliases repeat more than 64 MiB; use fewer aliases, or split the file
        line 1, column 182: the merge keys repeat more than 64 MiB; use fewer merge keys, or split the file
        line 9, column 6: invalid YAML: comments must be separated from other tokens by whitespace"#]].assert_eq(&show(&[
        " ".repeat(MAX_BYTES + 1),
        "--- a\n".repeat(MAX_DOCUMENTS + 1),
        "- ".repeat(MAX_DEPTH + 1),
        "[".repeat(100_000),
        format!("a: &a\n{0}a\nb:\n{0}*a", "- ".repeat(100)),
        format!("- &a0 a\n{}", String::from_iter(doublings)),
        format!("- &a {}\n{}", "a".repeat(1 << 16), "- *a\n".repeat(2_000)),
        format!("{}{{a: {}}}{}", "{<<: ".repeat(100), "a".repeat(1 << 20), "}".repeat(100)),
        "- 'a'# b\n".repeat(100_000),
    ]));
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Typed {
    seed: u64,
    config: BTreeMap<String, Option<String>>,
    steps: Vec<Step>,
}

#[derive(Debug, PartialEq, Deserialize)]
enum Step {
    Apply(Value),
    Restart {},
    Stop,
}

#[test]
fn typed_fields_get_their_type_and_errors_keep_their_line() {
    let results = [
        "seed: 18446744073709551615\nconfig: {on: 1.10, n: 0400, a: .inf, b: ~}",
        "seed: '7'\nconfig:\nsteps:",
        "steps: [Stop, {Restart: }, {Apply: 0400}, !Apply {a: yes}]",
        "steps: []\nseed: hunter2",
        "steps: []\nsed: 1",
        "steps: []\nsteps: []",
        "steps:\n- Stop\n- Start",
        "steps:\n- {Stop: , Restart: }",
    ]
    .map(|text| match from_str::<Typed>(text) {
        Ok(typed) => format!("{typed:?}"),
        Err(error) => error.to_string(),
    });
    expect![[r#"
        Typed { seed: 18446744073709551615, config: {"a": Some(".inf"), "b": None, "n": Some("0400"), "on": Some("1.10")}, steps: [] }
        Typed { seed: 7, config: {}, steps: [] }
        Typed { seed: 0, config: {}, steps: [Stop, Restart, Apply(Number(256)), Apply(Object {"a": Bool(true)})] }
        line 2, column 7: expected a whole number, but found a string
        line 2, column 1: unknown field `sed`, expected one of `seed`, `config`, `steps`
        line 2, column 1: duplicate field `steps`
        line 3, column 3: unknown variant `Start`, expected one of `Apply`, `Restart`, `Stop`
        line 2, column 3: expected a map with exactly one key"#]].assert_eq(&results.join("\n"));
}

#[test]
fn written_strings_stay_strings() {
    for text in [
        "0400",
        "yes",
        "n",
        "1_000",
        "1e3",
        "~",
        "<<",
        "",
        "\ta\nb",
        "a\n---\nb\n\n",
    ] {
        let value = json!({text: [text]});
        assert_eq!(from_str(&crate::to_string(&value).unwrap()), Ok(value));
    }
}
