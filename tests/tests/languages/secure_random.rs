//! A fresh token is new after a restart. A stable one depends only on the host's key. Both stay out of recordings.

use anyhow::Result;
use configurator_tests::shell;

/// Runs the module five times on the same objects. The last run has an empty secret store, and therefore a new key.
const CHECK: &str = r#"
configurator build --no-revision
token() {
  configurator run --data-dir data --record recordings --listen 127.0.0.1:0 --modules . -f configurator.yaml > host.log 2>&1 &
  until grep -qs 'processed all' host.log; do kill -0 $!; sleep 0.2; done
  kubectl --kubeconfig data/kubeconfig get configmap hello -o 'jsonpath={.data.greeting}' > "$1"
  kill $!; wait $!; rm host.log
}
configurator inspect tokens.wasm | grep '^random  Fresh'
token fresh; token second
test "$(cat fresh)" != "$(cat second)"
test -z "$(grep -rlF -f fresh -f second recordings)"
echo '  secureRandom: Stable' >> configurator.yaml
token first; token restarted; rm data/secrets.redb; token rekeyed
cmp first restarted
test "$(cat first)" != "$(cat rekeyed)"
test -z "$(grep -rlFf first recordings)"
configurator replay recordings | grep ' 0 different'
"#;

fn check(language: &str, edit: &str) -> Result<()> {
    let folder = shell::empty_folder(&format!("secure-random-{language}"))?;
    shell::run(
        &folder,
        &format!("configurator new {language} tokens --template chain; cd tokens; {edit}{CHECK}"),
    )
    .map(drop)
}

#[test]
fn go() -> Result<()> {
    check(
        "go",
        r#"sed -i 's/"hello, " + name/rand.Text()/; s|^import (|&"crypto/rand"|' $(grep -l 'func root' *.go)"#,
    )
}

#[test]
fn python() -> Result<()> {
    check(
        "python",
        r#"python3 -m venv .venv; sed -i 's/f"hello, {name}"/secrets.token_urlsafe()/; 1a import secrets' tokens.py"#,
    )
}

#[test]
fn javascript() -> Result<()> {
    check(
        "javascript",
        r#"npm install; sed -i 's/`hello, ${name}`/crypto.randomUUID()/' index.js"#,
    )
}

#[test]
fn rust() -> Result<()> {
    let _lock = shell::lock_cargo_target()?;
    check(
        "rust",
        r#"cargo add getrandom@0.4; sed -i 's/format!("hello, {name}")/getrandom::u64().unwrap().to_string()/' src/lib.rs"#,
    )
}
