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

/// The handler draws a password, and makes the mistake that its Namespace names, until a ConfigMap appears. A random name is no secret.
const MISTAKES: &str = r#"
cat > operator.yaml <<'END'
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: logins}
spec:
  watch: {apiVersion: v1, kind: Namespace, labelSelector: {matchLabels: {test: leak}}}
  manages: [{apiVersion: v1, kind: Secret}]
  reads: [{apiVersion: v1, kind: ConfigMap}]
  capabilities: {kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply]}]}
  limits: {deadline: 20s}
  module:
    python: |
      import secrets, string
      from configurator_sdk.cluster import desired, entry, kubernetes, reconciler

      @reconciler
      def reconcile(namespace, cluster):
          name = namespace.name
          mistake = None if cluster.get(kubernetes.CONFIG_MAP, name, "mended") else name
          # These bytes start the numbers of the host's first repetition, which therefore succeeds.
          if mistake == "gambles" and secrets.token_hex(4) != "76051ffd":
              raise ValueError("has lost its bet")
          password = "Q" + "".join(secrets.choice(string.ascii_letters) for _ in range(15))
          login = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"password": password}}
          if mistake == "sends":
              cluster.send("user", kubernetes.CONFIG_MAP.apply(name, "user", {"metadata": {"labels": {"login": f"app:{password}"}}}))
          if mistake == "escapes":
              cluster.send("user", kubernetes.CONFIG_MAP.apply(name, "user", {"metadata": {"labels": {"login": f'Z!"{password[1:5]}\\'}}}))
          if mistake == "swaps":
              cluster.send("user", kubernetes.CONFIG_MAP.apply(name, "user", {"data": {f"{password}!": "login"}}))
          if mistake == "labels":
              cluster.send("user", kubernetes.CONFIG_MAP.apply(name, "user", {"metadata": {"labels": {"name": f"{password}_"}}}))
          print(name, "has drawn", password)
          if mistake == "raises":
              raise ValueError(f"no port in postgres://app:{password}@db of {name}")
          if mistake == "reads":
              cluster.get(kubernetes.NODE, "", "forbidden")
          if mistake == "misspells":
              login["kind"] = "secret"
          if mistake == "names":
              login["metadata"]["name"] = f"login-{secrets.token_hex(8)}"
              print("creates", login["metadata"]["name"])
          return desired(login=entry(login, on_existing="create-only"))
END
mistakes='raises reads sends escapes swaps labels gambles misspells names'
for name in $mistakes; do
  printf -- '---\n{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {test: leak}}}\n' $name >> operator.yaml
done
configurator run --data-dir data --record recordings --listen 127.0.0.1:0 -f operator.yaml > host.log 2>&1 &
trap 'cat host.log; kill $!' EXIT
export KUBECONFIG=data/kubeconfig
until grep -qs 'processed all' host.log; do kill -0 $!; sleep 0.2; done
kubectl create configmap mended -n raises
until kubectl get secret login -n raises -o 'jsonpath={.data.password}' > encoded 2> /dev/null; do sleep 0.2; done
base64 -d encoded > password
kubectl get events -A -o yaml > events
test -z "$(grep -rlFf password recordings)"
test -z "$(grep -E '\bQ[a-zA-Z]{15}_?\b|Z!' host.log events)"
grep -F 'no port in [redacted] of raises' host.log
grep -F 'misspells has drawn [redacted]' host.log
grep -F 'Invalid value: "[redacted]"' host.log
grep -F 'has lost its bet' host.log
grep -E 'creates login-[0-9a-f]{16}' host.log
"#;

#[test]
fn a_mistake_shows_no_password_that_its_call_has_drawn() -> Result<()> {
    shell::run(&shell::empty_folder("drawn-passwords")?, MISTAKES).map(drop)
}
