//! Runs a client as a child process.

use std::io::Write as _;
use std::process::{ChildStdin, Command, Stdio};

use configurator_tests::guests;
use configurator_tests::program::Running;
use serde_json::Value;

use crate::foreign_clients::cluster::Cluster;

/// A client that prints one document per line, and exits when its standard input closes.
pub struct Program {
    running: Running,
    stdin: Option<ChildStdin>,
}

impl Program {
    /// Starts one of the clients in `tests/servers/controlplane/clients`.
    pub fn start(cluster: &Cluster, client: &str, flags: &[&str]) -> Self {
        let path = guests::cache().unwrap().join("controlplane/clients");
        assert!(
            path.is_file(),
            "the clients are not built: run the tests with `cargo xtask test --full upstream`"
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
        let stdin = running.stdin();
        Self { running, stdin }
    }

    /// Returns the documents printed so far.
    pub fn printed(&self) -> Vec<Value> {
        documents(&self.running.stdout())
    }

    /// Waits until the client has printed `count` documents for which `predicate` returns true.
    #[track_caller]
    pub fn until(&self, count: usize, description: &str, predicate: impl Fn(&Value) -> bool) {
        let enough = |text: &str| {
            documents(text)
                .iter()
                .filter(|document| predicate(document))
                .count()
                >= count
        };
        self.running.until_stdout(description, enough).unwrap();
    }

    /// Sends a query and returns the next document for which `is_response` returns true.
    #[track_caller]
    pub fn request(&mut self, query: &str, is_response: impl Fn(&Value) -> bool) -> Value {
        let before = self
            .printed()
            .iter()
            .filter(|document| is_response(document))
            .count();
        let stdin = self.stdin.as_mut().unwrap();
        writeln!(stdin, "{query}").unwrap();
        self.until(before + 1, query, &is_response);
        let mut responses = self
            .printed()
            .into_iter()
            .filter(|document| is_response(document));
        responses.nth(before).unwrap()
    }

    /// Closes the client's standard input, waits for it to exit, and returns its output.
    #[track_caller]
    pub fn end(mut self) -> ClientOutput {
        drop(self.stdin.take());
        self.finish()
    }

    /// Stops the client with SIGTERM and returns its output.
    #[track_caller]
    pub fn terminate(self) -> ClientOutput {
        self.running.signal("TERM").unwrap();
        self.finish()
    }

    #[track_caller]
    fn finish(mut self) -> ClientOutput {
        let status = self.running.wait_for_exit().unwrap();
        let log = self.running.stderr();
        assert!(status.success(), "{status}: {log}");
        ClientOutput {
            printed: self.printed(),
            log,
        }
    }
}

/// The output of a client that has exited.
pub struct ClientOutput {
    /// The documents that the client printed.
    pub printed: Vec<Value>,
    log: String,
}

impl ClientOutput {
    /// Returns the logged warnings and errors, each as its message followed by its error.
    pub fn warnings(&self) -> Vec<String> {
        self.log
            .lines()
            .filter_map(|line| {
                let line: Value = serde_json::from_str(line)
                    .unwrap_or_else(|error| panic!("{error}: {line}: {}", self.log));
                let field = |names: [&str; 2]| names.iter().find_map(|name| line[name].as_str());
                let level = field(["level", "severity"]).unwrap();
                let message = field(["msg", "message"]).unwrap();
                let error = line["error"].as_str();
                let error = error.map(|error| format!(": {error}")).unwrap_or_default();
                (!matches!(level, "info" | "debug")).then(|| format!("{message}{error}"))
            })
            .collect()
    }
}

fn documents(text: &str) -> Vec<Value> {
    // The last line may be incomplete.
    let complete_lines = text.rfind('\n').map_or("", |end| &text[..end]);
    complete_lines
        .lines()
        .map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}")))
        .collect()
}
