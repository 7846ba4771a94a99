//! Clients of PostgreSQL and S3 that share no code with the host.

use std::io::{Seek as _, Write as _};
use std::process::Command;

use configurator_tests::controlplane::ConnectionInfo;

/// Runs a script as the superuser, and returns its rows.
#[track_caller]
pub fn sql(info: &ConnectionInfo, database: &str, script: &str) -> String {
    run(
        psql(info, database, "postgres").env("PGHOST", &info.dir),
        script,
    )
    .unwrap()
}

/// Logs in over TCP, and runs a script.
pub fn sql_as(
    info: &ConnectionInfo,
    (user, password): (&str, &str),
    database: &str,
    script: &str,
) -> Result<String, String> {
    run(
        psql(info, database, user).envs([("PGHOST", "127.0.0.1"), ("PGPASSWORD", password)]),
        script,
    )
}

fn psql(info: &ConnectionInfo, database: &str, user: &str) -> Command {
    let server = info.postgres.as_ref().unwrap();
    let mut command = Command::new(server.programs.join("psql"));
    command.env_clear().env("PGPORT", server.port.to_string());
    command.envs([
        ("PGDATABASE", database),
        ("PGUSER", user),
        ("PGGSSENCMODE", "disable"),
    ]);
    command.args(["-XAqtw", "--set=ON_ERROR_STOP=1"]);
    command
}

/// Returns an object of the bucket, or the store's refusal. Signs the request if it has a key.
pub fn download(
    info: &ConnectionInfo,
    name: &str,
    secret_key: Option<&str>,
) -> Result<String, String> {
    let store = info.s3.as_ref().unwrap();
    let mut curl = Command::new("curl");
    curl.args([
        "-q",
        "-sS",
        "--fail-with-body",
        "--noproxy",
        "*",
        "--cacert",
    ])
    .arg(&info.ca);
    if let Some(key) = secret_key {
        curl.args(["--aws-sigv4", "aws:amz:us-east-1:s3"]);
        curl.args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]);
        curl.args(["--user", &format!("{}:{key}", store.access_key)]);
    }
    run(curl.arg(format!("{}/backups/{name}", store.url)), "")
}

fn run(command: &mut Command, input: &str) -> Result<String, String> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(input.as_bytes()).unwrap();
    file.rewind().unwrap();
    let output = command.stdin(file).output().unwrap();
    let stdout = String::from_utf8(output.stdout).unwrap();
    match output.status.success() {
        true => Ok(stdout),
        false => Err(stdout + &String::from_utf8_lossy(&output.stderr)),
    }
}
