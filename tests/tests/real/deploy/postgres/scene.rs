//! The operator as a tenant with the printed roles, and the sample's server.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs;

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_host::internal::recording::Recording;
use configurator_tests::container::{self, Container};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlaneOptions};
use configurator_tests::program::{Program, Running, WAIT_TIMEOUT, until};
use configurator_tests::world::read;
use serde_json::{Value, json};

use super::clients::sql_as;
use crate::deploy::cluster::{Cluster, file, rbac};
use crate::deploy::least_privilege::Account;

const POD: &str = "shop-postgres-0";

/// Runs `$real`. The file `hook` replaces it once, for the first script that lacks the password in the file `old`. A hook
/// with the word `query` also replaces a query.
const PSQL: &str = r#"
cat > script.$$
if [ -e hook ] && { grep -qF COMMIT script.$$ || grep -qw query hook; } && ! grep -qFf old script.$$ && mv hook hook.$$; then
    (. ./hook.$$) < script.$$ > output.$$ 2>&1
    code=$?
    cat output.$$
    mv output.$$ output
    exit $code
fi
exec "$real" "$@" < script.$$"#;

pub struct Scene {
    host: Option<Running>,
    pub cluster: Cluster,
    pub container: Container,
    account: Account,
    /// The host and the port of the store.
    store: String,
    /// The output of the hosts that have ended.
    log: String,
    /// The passwords and keys that the test has seen.
    secrets: RefCell<BTreeSet<String>>,
}

/// The content of a user's Secret. A missing key is empty.
#[derive(Debug, PartialEq)]
pub struct Login {
    pub user: String,
    pub password: String,
    pub pending: String,
}

impl Scene {
    /// Installs the operator as its README does, and waits until the sample is ready.
    pub async fn start() -> Result<Self> {
        let options = ControlPlaneOptions {
            kwok: true,
            audit: true,
            postgres: true,
            s3: true,
            ..ControlPlaneOptions::CLUSTER
        };
        let cluster = Cluster::private(&options).await;
        let (info, s3) = (cluster.info.clone(), cluster.info.s3.clone().unwrap());
        let store = s3.url.replace("https://", "");
        let apply = |text: &str| cluster.kubectl("apply --server-side -f -", text);
        let operator = cluster.kubectl(
            &format!("kustomize {}", file("examples/postgres").display()),
            "",
        );
        let operator = operator.replace("s3.example.com", &store);
        let manifest = info.dir.join("operator.yaml");
        fs::write(&manifest, &operator)?;
        let permissions = rbac(&[&manifest], "--name host --namespace host --cluster-store");
        let account = Account::new(&cluster, "host", &permissions);
        for manifests in [Program::new("crds").succeeds()?, operator] {
            apply(&manifests);
            cluster.kubectl("wait --for=condition=Established crd --all", "");
        }
        let sample = read(&file("examples/postgres/sample.yaml"))?
            .replace("s3.example.com", &store)
            .replace("your-access-key", &s3.access_key)
            .replace("your-secret-key", &s3.secret_key);
        apply(&format!("{sample}    caPem: {:?}\n", read(&info.ca)?));

        let mut scene = Self {
            host: None,
            container: create_container(&info)?,
            cluster,
            account,
            store,
            log: String::new(),
            secrets: RefCell::new([s3.secret_key].into()),
        };
        let authority = json!({"stringData": {"ca.crt": read(&info.ca)?}});
        scene.patch("secret/shop-store", &authority);
        scene.start_host();
        scene.until_ready("False", "");
        container::schedule(&info, "default", POD).await.unwrap();
        scene.until_ready("True", "");
        Ok(scene)
    }

    pub fn start_host(&mut self) {
        let program = Program::new("run")
            .arg("--kubeconfig")
            .arg(&self.account.kubeconfig)
            .arg("--record")
            .arg(self.cluster.info.dir.join("recordings"))
            .args("--log-format json --log debug --cluster-store-namespace host")
            .env(
                "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
                format!("{}=127.0.0.1", self.store),
            );
        self.host = Some(program.start().unwrap());
    }

    pub fn kill_host(&mut self) {
        let mut host = self.host.take().unwrap();
        host.signal("KILL").unwrap();
        host.wait_for_exit().unwrap();
        self.log += &(host.stdout() + &host.stderr());
    }

    /// Returns an object such as `postgres/shop`, or null.
    pub fn get(&self, object: &str) -> Value {
        let text = self
            .cluster
            .kubectl(&format!("get {object} --ignore-not-found -o json"), "");
        serde_json::from_str(&text).unwrap_or_default()
    }

    pub fn patch(&self, object: &str, patch: &Value) {
        let arguments = format!("patch {object} --type=merge --patch-file=/dev/stdin");
        self.cluster.kubectl(&arguments, &patch.to_string());
    }

    /// Changes the spec without an effect, so that [`until_ready`](Self::until_ready) waits for a new run.
    pub fn run_again(&self) {
        let hours = self.get("postgres/shop")["spec"]["rotationHours"]
            .as_u64()
            .unwrap();
        self.patch(
            "postgres/shop",
            &json!({"spec": {"rotationHours": hours + 1}}),
        );
    }

    pub fn make_rotation_due(&self, secret: &str) {
        let annotations = json!({"example.com/rotated-at": "2020-01-01T00:00:00Z"});
        self.patch(
            &format!("secret/{secret}"),
            &json!({"metadata": {"annotations": annotations}}),
        );
    }

    pub fn login(&self, secret: &str) -> Login {
        let secret = self.get(&format!("secret/{secret}"));
        let user = secret["metadata"]["annotations"]["example.com/user"].as_str();
        let user = user.unwrap_or_default().to_owned();
        let [password, pending] = ["password", "pending"].map(|key| {
            let encoded = secret["data"][key].as_str().unwrap_or_default();
            String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap()
        });
        self.secrets
            .borrow_mut()
            .extend([password.clone(), pending.clone()]);
        Login {
            user,
            password,
            pending,
        }
    }

    /// Returns whether the server accepts a password over TCP.
    pub fn accepts(&self, user: &str, password: &str) -> bool {
        let result = sql_as(&self.cluster.info, (user, password), "postgres", "");
        result
            .inspect_err(|error| assert!(error.contains("authentication failed"), "{error}"))
            .is_ok()
    }

    /// Waits for a new password, and checks that the server accepts it instead of the old one.
    pub fn until_rotated(&self, secret: &str, old: &Login) -> Login {
        self.until("a new password", || {
            self.login(secret).password != old.password
        });
        let new = self.login(secret);
        assert_eq!(new.pending, "");
        assert!(self.accepts(&new.user, &new.password));
        assert!(!self.accepts(&old.user, &old.password));
        new
    }

    /// Waits until the handler has reported on the current generation.
    pub fn until_observed(&self) {
        self.until("the handler's condition is current", || {
            self.condition("configurator.dev/Ready").is_some()
        });
    }

    /// Returns a condition of the sample, if it describes the current generation.
    fn condition(&self, name: &str) -> Option<Value> {
        let object = self.get("postgres/shop");
        let mut conditions = object["status"]["conditions"].as_array()?.iter();
        let found = conditions.find(|one| one["type"] == name)?;
        let observed = found.get("observedGeneration");
        let observed = observed.unwrap_or(&object["status"]["observedGeneration"]);
        (*observed == object["metadata"]["generation"]).then(|| found.clone())
    }

    /// Waits until `Ready` has this status for the current generation, and its message contains `message`.
    #[track_caller]
    pub fn until_ready(&self, status: &str, message: &str) {
        self.until(&format!("Ready is {status}: {message}"), || {
            let ready = self.condition("Ready").unwrap_or_default();
            ready["status"] == status && ready["message"].to_string().contains(message)
        });
    }

    #[track_caller]
    pub fn until(&self, description: &str, condition: impl Fn() -> bool) {
        let result = until(description, WAIT_TIMEOUT, || {
            anyhow::Ok(condition().then_some(()))
        });
        assert!(
            result.is_ok(),
            "{result:?}: {:#}\n{:#}",
            self.get("postgres/shop")["status"],
            self.get("configurator/postgres")["status"]
        );
    }

    /// Returns whether a call that has sent this request is recorded with another path.
    pub fn has_diverged_at(&self, request: &str) -> Result<bool> {
        let paths = Recording::find(&self.cluster.info.dir.join("recordings"))?;
        let all: Result<Vec<_>, _> = paths.iter().map(|path| Recording::read(path)).collect();
        Ok(all?
            .iter()
            .flat_map(|run| &run.calls)
            .filter(|call| call.has_diverged())
            .flat_map(|call| &call.results)
            .any(|result| result.request_name.starts_with(request)))
    }

    /// Checks that the cluster has denied no request, and that only Secrets hold a password or a key.
    pub fn finish(mut self) -> Result<()> {
        self.kill_host();
        let mut denied = self.account.audited_requests(&self.cluster);
        denied.retain(|(code, _)| *code == 403);
        assert_eq!(denied, []);

        let info = &self.cluster.info;
        let recordings = Recording::find(&info.dir.join("recordings"))?;
        let recordings: Result<String> = recordings.iter().map(|path| read(path)).collect();
        let kinds = "events,postgreses,configurators,objectsets,statefulsets";
        let audit = read(&info.kubernetes.audit)?;
        for (place, text, sign) in [
            ("the host's log", self.log.clone(), "default/shop"),
            (
                "the server's log",
                read(&info.postgres.as_ref().unwrap().log)?,
                "statement: SET",
            ),
            ("the recordings", recordings?, "--no-psqlrc"),
            (
                "the objects",
                self.cluster.kubectl(&format!("get {kinds} -A -o json"), ""),
                "conditions",
            ),
            (
                "the audited commands",
                audit
                    .lines()
                    .filter(|line| line.contains("/exec?"))
                    .collect(),
                "psql",
            ),
        ] {
            assert!(text.contains(sign), "no `{sign}` in {place}");
            for secret in self.secrets.borrow().iter().filter(|one| !one.is_empty()) {
                for form in [secret, &STANDARD.encode(secret)] {
                    assert!(!text.contains(form), "{form} is in {place}");
                }
            }
        }
        Ok(())
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        if let Some(host) = self.host.as_ref().filter(|_| std::thread::panicking()) {
            eprintln!("{}{}", host.stdout(), host.stderr());
        }
    }
}

fn create_container(info: &ConnectionInfo) -> Result<Container> {
    let server = info.postgres.as_ref().unwrap();
    let container = Container::new(info, "default", POD, "postgres")?;
    for (name, script) in [("psql", PSQL), ("pg_dumpall", r#"exec "$real" "$@""#)] {
        let (real, socket, port) = (server.programs.join(name), &info.dir, server.port);
        container.add_script(
            name,
            &format!("export real={real:?} PGHOST={socket:?} PGPORT={port}\n{script}"),
        )?;
    }
    container.add_script(
        "pause",
        "touch paused; while [ -e paused ]; do sleep 0.1; done",
    )?;
    Ok(container)
}
