//! A client as a process.

use std::io::Write as _;
use std::process::{ChildStdin, Command, Stdio};

use configurator_tests::guests;
use configurator_tests::program::Running;
use serde_json::Value;

use crate::cluster::Cluster;

/// A client that prints one document per line, and exits when its standard input closes.
pub struct Program {
    running: Running,
    questions: Option<ChildStdin>,
}

impl Program {
    /// Starts one of `tests/servers/clients`.
    pub fn start(cluster: &Cluster, client: &str, flags: &[&str]) -> Self {
        let path = guests::cache().unwrap().join("controlplane/clients");
        assert!(
            path.is_file(),
            "the clients are not built: run the tests with `cargo xtask test`"
        );
        let mut command = Command::new(path);
        command
            .arg(client)
            .arg("-kubeconfig")
            .arg(&cluster.kubeconfig)
            .args(["-namespace", &cluster.namespace])
            .args(flags);
        Self::of(command)
    }

    /// Starts any command that follows the same protocol.
    pub fn of(mut command: Command) -> Self {
        command.stdin(Stdio::piped());
        let mut running = Running::start(command).unwrap();
        let questions = running.stdin();
        Self { running, questions }
    }

    /// Returns the documents printed so far.
    pub fn printed(&self) -> Vec<Value> {
        documents(&self.running.stdout())
    }

    /// Waits until the client has printed `count` documents for which `holds` returns true.
    #[track_caller]
    pub fn until(&self, count: usize, what: &str, holds: impl Fn(&Value) -> bool) {
        let enough = |text: &str| {
            documents(text)
                .iter()
                .filter(|document| holds(document))
                .count()
                >= count
        };
        self.running.until_stdout(what, enough).unwrap();
    }

    /// Sends a query and returns the next document for which `is_answer` returns true.
    #[track_caller]
    pub fn ask(&mut self, question: &str, is_answer: impl Fn(&Value) -> bool) -> Value {
        let before = self
            .printed()
            .iter()
            .filter(|document| is_answer(document))
            .count();
        let questions = self.questions.as_mut().unwrap();
        writeln!(questions, "{question}").unwrap();
        self.until(before + 1, question, &is_answer);
        let mut answers = self
            .printed()
            .into_iter()
            .filter(|document| is_answer(document));
        answers.nth(before).unwrap()
    }

    /// Closes the client's standard input, waits for it to exit, and returns its output.
    #[track_caller]
    pub fn end(mut self) -> Ended {
        drop(self.questions.take());
        self.finish()
    }

    /// Stops the client with SIGTERM and returns its output.
    #[track_caller]
    pub fn terminate(self) -> Ended {
        self.running.signal("TERM").unwrap();
        self.finish()
    }

    #[track_caller]
    fn finish(mut self) -> Ended {
        let status = self.running.ended().unwrap();
        let log = self.running.stderr();
        assert!(status.success(), "{status}: {log}");
        Ended {
            printed: self.printed(),
            log,
        }
    }
}

/// The output of a client that has exited.
pub struct Ended {
    /// The documents that the client printed.
    pub printed: Vec<Value>,
    log: String,
}

impl Ended {
    /// Returns the logged warnings and errors, each as its message followed by its error.
    pub fn complaints(&self) -> Vec<String> {
        self.log
            .lines()
            .filter_map(|line| {
                let line: Value = serde_json::from_str(line)
                    .unwrap_or_else(|error| panic!("{error}: {line}: {}", self.log));
                let of = |names: [&str; 2]| names.iter().find_map(|name| line[name].as_str());
                let level = of(["level", "severity"]).unwrap();
                let message = of(["msg", "message"]).unwrap();
                let error = line["error"].as_str();
                let error = error.map(|error| format!(": {error}")).unwrap_or_default();
                (!matches!(level, "info" | "debug")).then(|| format!("{message}{error}"))
            })
            .collect()
    }
}

fn documents(text: &str) -> Vec<Value> {
    // The last line may be incomplete.
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    whole
        .lines()
        .map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}")))
        .collect()
}
