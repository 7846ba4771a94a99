//! Compares the reader and the writer of YAML with the real kubectl.

use std::process::Command;

use anyhow::{Result, ensure};
use configurator_yaml::list;
use serde_json::{Value, json};

const HEAD: &str = "apiVersion: example.com/v1\nkind: Sample\nmetadata: {name: a}\n";
const JSON: &str = r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}"#;

const WORDS: &str = "y Y yes Yes YES yEs n N no No NO on On ON oN off Off OFF true True TRUE tRUE false False nULL inf nan -inf +nan = \
    0400 0644 -0400 0o17 0O17 0x1F 0Xff -0x1 0b101 0b-1 0x-1 089 1_000 1__0 0_400 1e3 1E+3 1e-7 1.10 .5_0 12e4567 1234e56 100000.0 1000000.0 \
    9007199254740993 9223372036854775807 -9223372036854775808 12:30 1:30:00 2026-01-31 2026-01-31T08:00:00.000+01:00 1.2.3 100m 1Gi";

/// Returns the words, and all texts of up to three characters that could be numbers.
fn scalars() -> Vec<String> {
    let mut scalars = triples(&["", "0", "1", "8", "_", ".", "+", "-", "e", "x"]);
    scalars.retain(|text| !matches!(text.as_str(), "" | "-"));
    scalars.extend(WORDS.split(' ').map(String::from));
    scalars
}

fn triples(parts: &[&str]) -> Vec<String> {
    (0..3).fold(vec![String::new()], |texts, _| {
        Vec::from_iter(
            texts
                .iter()
                .flat_map(|text| parts.iter().map(move |part| format!("{text}{part}"))),
        )
    })
}

/// Returns the objects that kubectl reads from these files. It contacts no server.
fn kubectl(files: &[Vec<u8>]) -> Result<Vec<Value>> {
    let folder = tempfile::tempdir()?;
    for (index, file) in files.iter().enumerate() {
        std::fs::write(folder.path().join(format!("{index:04}.yaml")), file)?;
    }
    let output = Command::new("kubectl")
        .args("patch --local --type=merge --patch={} --output=json --filename=.".split(' '))
        .env("KUBECONFIG", "absent")
        .env("HOME", folder.path())
        .current_dir(folder.path())
        .output()
        .expect("kubectl is installed");
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let objects = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
    Ok(objects.collect::<Result<_, _>>()?)
}

/// Checks that kubectl and the reader find the same objects, and returns them.
fn compare(files: &[Vec<u8>]) -> Result<Vec<Value>> {
    let mut objects = Vec::new();
    for file in files {
        let (documents, _) = configurator_yaml::read::<Value>(file)?;
        objects.extend(
            documents
                .into_iter()
                .flat_map(|document| list::objects(document.value)),
        );
    }
    let expected = kubectl(files)?;
    for (object, expected) in objects.iter().zip(&expected) {
        // Both sides pass through serde_json's parser, which may round the last digit of a number.
        assert_eq!(
            &serde_json::from_str::<Value>(&object.to_string())?,
            expected
        );
    }
    assert_eq!(objects.len(), expected.len());
    Ok(objects)
}

#[test]
fn scalars_and_keys_match_kubectl() -> Result<()> {
    let documents = scalars()
        .into_iter()
        .map(|text| format!("---\n{HEAD}text: '{text}'\nspec:\n  {text}: {text}\n"));
    compare(&[String::from_iter(documents).into()]).map(drop)
}

#[test]
fn syntax_matches_kubectl() -> Result<()> {
    let bodies = [
        "a: [~, null, Null, NULL, '', <<, 18446744073709551615, 1000000000000000000000000]",
        "a: [!!str 1, !!int '0400', !!float 1, !!bool 'yes', !!null '', !!binary aGk=, !!timestamp 2026-01-31, !own 1, ! 1, !!set {b}]",
        "a: {b: 1}\na: {c: 2}",
        "a: &a {b: 1, c: 1}\nd: {b: 2, <<: *a, c: 2}\ne: {<<: [{b: 3}, *a]}\nf: {<<: *a, <<: {b: 4}}\ng: {'<<': *a}",
        "a: &a 1\nb: *a\nc: &a 2\nd: {*a : *a}",
        "a:\n  b: \"één \\\"\n  two\n\nthree\"\n  c: 'it''s\n\tfour'",
        "a: \"it\\'s \\\\'\"# comment\nb: [-f, -]# comment",
        "a:\n  b: [\n\t1,\n\t{\n\t\t\"c\": \"d\"\n\t}\n]",
        "a:\n  b:\n  |-\n    c: d\n  e: 1",
        "a: |\n  b\n  ---\nc: >\n  no final\n  line end",
        "a: |+\n  b\n ",
        "a: 1\n...\n",
    ];
    compare(&bodies.map(|body| format!("{HEAD}{body}").into_bytes())).map(drop)
}

#[test]
fn encodings_streams_and_lists_match_kubectl() -> Result<()> {
    let windows = format!("\u{feff}{HEAD}a: |\n  é😀\n  b\n---\n{HEAD}").replace('\n', "\r\n");
    let texts = [
        windows.clone(),
        format!("\u{feff}{HEAD}---\n\u{feff}{HEAD}"),
        format!("# a\n---\n---  # b\n{HEAD}---#c\nnull\n---\n{HEAD}---"),
        format!("{JSON}{JSON}\n\t{JSON}"),
        format!("{JSON}\n---\n{HEAD}---\n{JSON}"),
        JSON.replace(
            "}}",
            "},\n\t\"a\":[1.0, 1e3, \"\\ud83d\\ude00\\/\u{7f}\u{85}\u{90}\u{ffff}\"]}",
        ),
        JSON.replace("}}", &format!("}}, \"{}\": 1}}", "k".repeat(2_000))),
        format!("apiVersion: v1\nkind: List\nitems: [{JSON}, {JSON}]"),
        format!("apiVersion: v1\nkind: Bundle\nitems: [{JSON}]"),
        "apiVersion: v1\nkind: SecretList\nitems: [{metadata: {name: a}}]".to_owned(),
        "apiVersion: v1\nkind: List\nitems: []\n---\napiVersion: v1\nkind: RoleList\nitems:"
            .to_owned(),
    ];
    let mut files = Vec::from(texts.map(String::into_bytes));
    files.push(windows.encode_utf16().flat_map(u16::to_le_bytes).collect());
    files.push(windows.encode_utf16().flat_map(u16::to_be_bytes).collect());
    compare(&files).map(drop)
}

#[test]
fn refusals_match_kubectl() {
    for body in [
        "a: .nan",
        "~: a",
        "[a]: b",
        "a: !!int b",
        "<<: 1",
        "a: &a [*a]",
        "a: &a 1\n---\nb: *a",
        "a:\n\tb: 1",
        "a: 'b\nc: d",
    ] {
        let file = format!("{HEAD}{body}").into_bytes();
        assert!(configurator_yaml::read::<Value>(&file).is_err(), "{body}");
        assert!(kubectl(&[file]).is_err(), "{body}");
    }
}

#[test]
fn written_yaml_keeps_its_meaning_in_kubectl() -> Result<()> {
    let long = "word ".repeat(20);
    let mut texts = triples(&["", " ", "\t", "\n", "#", ":", "---", "\u{85}", &long]);
    texts.extend(scalars());
    texts.extend(["~", "null", "<<", ".inf", "\r\n", "\u{1b}", "\u{2028}"].map(String::from));
    let objects = Vec::from_iter(texts.iter().map(|text| {
        json!({"apiVersion": "example.com/v1", "kind": "Sample", "metadata": {"name": "a"}, "spec": {text: [text]}, "text": text})
    }));
    let written = objects
        .iter()
        .map(configurator_yaml::to_string)
        .collect::<Result<Vec<_>, _>>()?;
    let read = compare(&[written.join("---\n").into()])?;
    assert_eq!(read.len(), objects.len());
    for (read, object) in read.iter().zip(&objects) {
        assert_eq!(read, object);
    }
    Ok(())
}
