//! The cases in `tests/conformance/*.yaml`.

use std::collections::BTreeMap;
use std::fs;

use configurator_tests::guests::workspace;
use serde::Deserialize;
use serde_json::Value;

/// A file with the cases of one topic.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Topic {
    /// The file name without its extension. The ID of each case starts with this name.
    #[serde(skip)]
    pub file: String,
    pub topic: String,
    /// True if the real server's namespace controller and garbage collector run during the cases.
    #[serde(default)]
    pub controllers: bool,
    /// The values of placeholders, in addition to those that every case has.
    #[serde(default, rename = "let")]
    pub variables: BTreeMap<String, Value>,
    /// Steps that run once before the cases and are not part of them.
    #[serde(default)]
    pub setup: Vec<Step>,
    pub cases: Vec<Case>,
}

/// A sequence of steps to which both servers must respond identically.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    /// The name, as a sentence.
    pub name: String,
    /// The reason why the responses differ, or `None` if they must match.
    pub left_out: Option<String>,
    pub steps: Vec<Step>,
}

/// One request. Exactly one of the verb fields is set, and its value is the path.
#[derive(Debug, Default, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    #[serde(rename = "GET")]
    pub get: Option<String>,
    #[serde(rename = "POST")]
    pub post: Option<String>,
    #[serde(rename = "PUT")]
    pub put: Option<String>,
    #[serde(rename = "DELETE")]
    pub delete: Option<String>,
    /// The path of a PATCH with a JSON merge patch.
    #[serde(rename = "MERGE")]
    pub merge: Option<String>,
    /// The path of a PATCH with a strategic merge patch.
    #[serde(rename = "STRATEGIC")]
    pub strategic: Option<String>,
    /// The path of a PATCH with a JSON Patch.
    #[serde(rename = "JSON")]
    pub json: Option<String>,
    /// The path of a PATCH with server-side apply.
    #[serde(rename = "APPLY")]
    pub apply: Option<String>,
    /// The path of a PATCH with a custom media type.
    #[serde(rename = "PATCH")]
    pub patch: Option<String>,
    /// The path of a watch. The steps in `during` run while the watch is open.
    #[serde(rename = "WATCH")]
    pub watch: Option<String>,

    /// The request body. A lone placeholder stands for a whole document.
    pub body: Option<Value>,
    /// A merge patch of the body.
    pub with: Option<Value>,
    /// A body to send as text, such as YAML or malformed JSON.
    pub raw: Option<String>,
    #[serde(rename = "type")]
    pub media: Option<String>,
    pub accept: Option<String>,
    /// The client's User-Agent.
    pub agent: Option<String>,
    /// A name for the response, which later placeholders use.
    #[serde(rename = "as")]
    pub name: Option<String>,
    /// Repeats the GET until the response contains this value. `gone` means a 404.
    pub until: Option<Value>,
    /// JSON pointers to the only parts of the response to compare.
    pub show: Option<Vec<String>>,
    /// The number of watch events to wait for before the steps in `during` run.
    #[serde(default)]
    pub first: usize,
    /// The steps to run while the watch is open.
    #[serde(default)]
    pub during: Vec<Step>,
    /// The number of watch events to wait for, including those that `first` counts. If `None`, reads until the watch ends.
    pub take: Option<usize>,
}

impl Step {
    /// Returns the verb, its media type and the path.
    pub fn request(&self) -> (&'static str, &str, &str) {
        let json = "application/json";
        let all = [
            ("GET", json, &self.get),
            ("POST", json, &self.post),
            ("PUT", json, &self.put),
            ("DELETE", json, &self.delete),
            ("PATCH", "application/merge-patch+json", &self.merge),
            (
                "PATCH",
                "application/strategic-merge-patch+json",
                &self.strategic,
            ),
            ("PATCH", "application/json-patch+json", &self.json),
            ("PATCH", "application/apply-patch+yaml", &self.apply),
            ("PATCH", "", &self.patch),
            ("GET", json, &self.watch),
        ];
        let mut chosen = all
            .into_iter()
            .filter_map(|(verb, media, path)| Some((verb, media, path.as_deref()?)));
        let request = chosen.next().expect("a step names a verb");
        assert!(chosen.next().is_none(), "{} has two verbs", request.2);
        request
    }
}

/// Reads all topics, in file order.
pub fn read() -> Vec<Topic> {
    let folder = workspace().join("tests/conformance");
    let mut files: Vec<_> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "yaml")
        })
        .collect();
    files.sort();
    files
        .into_iter()
        .map(|path| {
            let text = fs::read_to_string(&path).unwrap();
            let mut topic: Topic = configurator_yaml::from_str(&text)
                .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            topic.file = path.file_stem().unwrap().to_string_lossy().into_owned();
            topic
        })
        .collect()
}
