//! Helpers to run `configurator` and other programs in tests.

use std::ffi::OsStr;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, ExitStatus, Output, Stdio};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};

/// The key of secret stores in tests.
pub const SECRET_KEY: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

/// The default timeout for waiting on a child process.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(90);

/// A command line of the program.
pub struct Program {
    command: Command,
}

impl Program {
    /// Creates a command line with this subcommand. `cargo xtask test` builds the program next to the tests.
    #[must_use]
    pub fn new(subcommand: &str) -> Self {
        Self::at(&path(), subcommand)
    }

    /// Creates a command line for another build of the program.
    #[must_use]
    pub fn at(file: &Path, subcommand: &str) -> Self {
        Self::from_command(Command::new(file), subcommand)
    }

    /// Creates a command line that `bash` starts after running `lines`. Use it for limits that only a shell can set.
    #[must_use]
    pub fn with_shell_setup(lines: &str, subcommand: &str) -> Self {
        let mut command = Command::new("bash");
        command
            .arg("-c")
            .arg(format!("{lines}\nexec \"$0\" \"$@\""))
            .arg(path());
        Self::from_command(command, subcommand)
    }

    fn from_command(mut command: Command, subcommand: &str) -> Self {
        command
            .arg(subcommand)
            .stdin(Stdio::null())
            .env("NO_COLOR", "1");
        // Do not inherit settings from the user's environment.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("CONFIGURATOR_") {
                command.env_remove(name);
            }
        }
        Self { command }
    }

    /// Adds an argument.
    #[must_use]
    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.command.arg(argument);
        self
    }

    /// Adds one argument per word.
    #[must_use]
    pub fn args(mut self, words: &str) -> Self {
        self.command.args(words.split_whitespace());
        self
    }

    /// Sets an environment variable.
    #[must_use]
    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    /// Sets several environment variables.
    #[must_use]
    pub fn envs(mut self, variables: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        self.command.envs(variables);
        self
    }

    /// Removes an environment variable.
    #[must_use]
    pub fn without_env(mut self, name: &str) -> Self {
        self.command.env_remove(name);
        self
    }

    /// Sets the working directory.
    #[must_use]
    pub fn folder(mut self, folder: &Path) -> Self {
        self.command.current_dir(folder);
        self
    }

    /// Starts the program and discards its output.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn spawn(mut self) -> Result<Child> {
        let program = format!("{:?}", self.command);
        self.command
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .with_context(|| program)
    }

    /// Starts the program and captures its output.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn start(self) -> Result<Running> {
        Running::start(self.command)
    }

    /// Runs the program to completion.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn output(mut self) -> Result<Output> {
        let program = format!("{:?}", self.command);
        self.command
            .output()
            .with_context(|| format!("{program}; build it with `cargo build --bin configurator`"))
    }

    /// Runs the program to completion, expecting success, and returns its output.
    ///
    /// # Errors
    /// Fails if the program cannot be started or exits with a failure.
    pub fn succeeds(self) -> Result<String> {
        let output = self.output()?;
        let text = combined_output(&output);
        ensure!(output.status.success(), "it failed: {text}");
        Ok(text)
    }

    /// Runs the program to completion, expecting failure, and returns its output.
    ///
    /// # Errors
    /// Fails if the program cannot be started or exits successfully.
    pub fn fails(self) -> Result<String> {
        let output = self.output()?;
        let text = combined_output(&output);
        ensure!(!output.status.success(), "it succeeded: {text}");
        Ok(text)
    }
}

fn combined_output(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

/// Returns the path of the program.
fn path() -> PathBuf {
    target_path("configurator")
}

/// Returns the path of a file in cargo's output folder.
#[must_use]
pub fn target_path(name: &str) -> PathBuf {
    let test = std::env::current_exe().unwrap_or_default();
    // Cargo puts a test into `PROFILE/build/PACKAGE/HASH/out`.
    let profile = test.ancestors().nth(5);
    profile.map(|folder| folder.join(name)).unwrap_or_default()
}

/// Replaces the durations in a text, which differ between runs, with `TIME`.
#[must_use]
pub fn mask_durations(text: &str) -> String {
    let words = text.split_inclusive([' ', '\n']).map(|word| {
        let bare = word.trim_end();
        let number = bare.trim_end_matches(['n', 'µ', 'm', 's']);
        let is_time = number.len() < bare.len() && number.parse::<f64>().is_ok();
        match word.strip_prefix(bare) {
            Some(end) if is_time => format!("TIME{end}"),
            _ => word.to_owned(),
        }
    });
    words.collect()
}

/// A running process. Dropping this value kills the process, including when a test fails.
pub struct Running {
    child: Child,
    stdout: CapturedOutput,
    stderr: CapturedOutput,
}

impl Running {
    /// Starts a command and captures its output.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn start(mut command: Command) -> Result<Self> {
        let mut child = command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| format!("{command:?}"))?;
        let stdout = CapturedOutput::capture(child.stdout.take());
        let stderr = CapturedOutput::capture(child.stderr.take());
        Ok(Self {
            child,
            stdout,
            stderr,
        })
    }

    /// Takes the process's standard input, if it is piped.
    pub fn stdin(&mut self) -> Option<ChildStdin> {
        self.child.stdin.take()
    }

    /// Returns the process ID.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Returns the standard output so far.
    #[must_use]
    pub fn stdout(&self) -> String {
        self.stdout.text()
    }

    /// Returns the standard error so far.
    #[must_use]
    pub fn stderr(&self) -> String {
        self.stderr.text()
    }

    /// Waits until standard output contains `part`, and returns the output.
    ///
    /// # Errors
    /// Fails if the process exits first, or after [`WAIT_TIMEOUT`].
    pub fn until_printed(&self, part: &str) -> Result<String> {
        self.until_stdout(part, |text| text.contains(part))
    }

    /// Waits until `condition` returns true for standard output, and returns the output.
    ///
    /// # Errors
    /// Fails in the same cases as [`until_printed`](Self::until_printed).
    pub fn until_stdout(
        &self,
        description: &str,
        condition: impl Fn(&str) -> bool,
    ) -> Result<String> {
        self.until_stdout_within(description, WAIT_TIMEOUT, condition)
    }

    /// Like [`until_stdout`](Self::until_stdout), with a custom timeout.
    ///
    /// # Errors
    /// Fails on timeout.
    pub fn until_stdout_within(
        &self,
        description: &str,
        timeout: Duration,
        condition: impl Fn(&str) -> bool,
    ) -> Result<String> {
        let found = self.stdout.until(timeout, condition);
        found.with_context(|| format!("{description:?} was not printed; stderr: {}", self.stderr()))
    }

    /// Waits until standard error contains `part`, and returns standard error.
    ///
    /// # Errors
    /// Fails if the process exits first, or after [`WAIT_TIMEOUT`].
    pub fn until_stderr(&self, part: &str) -> Result<String> {
        self.until_stderr_within(part, WAIT_TIMEOUT)
    }

    /// Like [`until_stderr`](Self::until_stderr), with a custom timeout.
    ///
    /// # Errors
    /// Fails on timeout.
    pub fn until_stderr_within(&self, part: &str, timeout: Duration) -> Result<String> {
        let found = self.stderr.until(timeout, |text| text.contains(part));
        found.with_context(|| {
            format!(
                "{part:?} did not appear on stderr; stdout: {}",
                self.stdout()
            )
        })
    }

    /// Sends a signal, such as `TERM`.
    ///
    /// # Errors
    /// Fails if the process has ended.
    pub fn signal(&self, name: &str) -> Result<()> {
        // Every shell has `kill` built in.
        let sent = Command::new("sh")
            .args(["-c", &format!("kill -{name} {}", self.id())])
            .status()?;
        ensure!(sent.success(), "SIG{name} could not be sent");
        Ok(())
    }

    /// Returns whether the process has exited.
    ///
    /// # Errors
    /// Fails if the operating system cannot report the status.
    pub fn has_exited(&mut self) -> Result<bool> {
        Ok(self.child.try_wait()?.is_some())
    }

    /// Waits until the process has exited and all its output is read, and returns the exit status.
    ///
    /// # Errors
    /// Fails if the wait takes longer than [`WAIT_TIMEOUT`].
    pub fn wait_for_exit(&mut self) -> Result<ExitStatus> {
        self.wait_for_exit_within(WAIT_TIMEOUT)
    }

    /// Like [`wait_for_exit`](Self::wait_for_exit), with a custom timeout.
    ///
    /// # Errors
    /// Fails on timeout.
    pub fn wait_for_exit_within(&mut self, timeout: Duration) -> Result<ExitStatus> {
        let status = until("the process ends", timeout, || self.child.try_wait())?;
        self.stdout.until_closed(WAIT_TIMEOUT)?;
        self.stderr.until_closed(WAIT_TIMEOUT)?;
        Ok(status)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // An error means that the process has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Polls `poll` until it returns a value, and returns that value.
///
/// # Errors
/// Fails if that takes longer than `timeout`, or `poll` fails.
pub fn until<T, E>(
    description: &str,
    timeout: Duration,
    mut poll: impl FnMut() -> Result<Option<T>, E>,
) -> Result<T>
where
    E: Into<anyhow::Error>,
{
    let deadline = Instant::now() + timeout;
    loop {
        if let Some(found) = poll().map_err(Into::into)? {
            return Ok(found);
        }
        ensure!(
            Instant::now() < deadline,
            "timed out waiting for: {description}"
        );
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// The output captured from a pipe.
struct CapturedOutput {
    shared: Arc<(Mutex<OutputBuffer>, Condvar)>,
}

#[derive(Default)]
struct OutputBuffer {
    bytes: Vec<u8>,
    is_closed: bool,
}

impl CapturedOutput {
    fn capture(pipe: Option<impl Read + Send + 'static>) -> Self {
        let shared = Arc::new((Mutex::new(OutputBuffer::default()), Condvar::new()));
        let listener = shared.clone();
        std::thread::spawn(move || {
            let (output, changed) = &*listener;
            let mut chunk = [0; 4096];
            let mut pipe = pipe;
            loop {
                // Treat a read error as the end of the output.
                let read = pipe
                    .as_mut()
                    .map_or(0, |pipe| pipe.read(&mut chunk).unwrap_or(0));
                let mut output = output.lock().unwrap_or_else(PoisonError::into_inner);
                output.bytes.extend(chunk.iter().take(read));
                output.is_closed = read == 0;
                changed.notify_all();
                if read == 0 {
                    return;
                }
            }
        });
        Self { shared }
    }

    fn text(&self) -> String {
        let output = self.shared.0.lock().unwrap_or_else(PoisonError::into_inner);
        String::from_utf8_lossy(&output.bytes).into_owned()
    }

    fn until(&self, timeout: Duration, condition: impl Fn(&str) -> bool) -> Result<String> {
        let (output, changed) = &*self.shared;
        let deadline = Instant::now() + timeout;
        let mut output = output.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            let text = String::from_utf8_lossy(&output.bytes).into_owned();
            if condition(&text) {
                return Ok(text);
            }
            let remaining = deadline.saturating_duration_since(Instant::now());
            if output.is_closed || remaining.is_zero() {
                bail!("printed: {text}");
            }
            output = changed
                .wait_timeout(output, remaining)
                .unwrap_or_else(PoisonError::into_inner)
                .0;
        }
    }

    fn until_closed(&self, timeout: Duration) -> Result<()> {
        let (output, changed) = &*self.shared;
        let output = output.lock().unwrap_or_else(PoisonError::into_inner);
        let (output, _) = changed
            .wait_timeout_while(output, timeout, |output| !output.is_closed)
            .unwrap_or_else(PoisonError::into_inner);
        ensure!(
            output.is_closed,
            "the process ended, but one of its children still holds the output open"
        );
        Ok(())
    }
}
