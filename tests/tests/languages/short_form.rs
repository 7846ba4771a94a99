//! Operators in one file, in the short form, through the program.

use std::fs;

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::program::Program;
use serde_json::{Value, json};
use tempfile::TempDir;

const MANAGES: &str = "manages: [{apiVersion: v1, kind: ConfigMap}]";
const GREETS: &str = "return desired(a=config_map('a', text='hello'))";

/// A folder with an operator for the Namespace `shop`.
pub struct Operator(pub TempDir);

impl Operator {
    /// `fields` is a line of the spec, and `body` is the handler's.
    pub fn python(fields: &str, body: &str) -> Result<Self> {
        let body = body.replace('\n', "\n    ");
        let code = format!(
            "import logging, jinja2, yaml\n\
             from configurator_sdk import HandlerError, Output, desired_set\n\
             from configurator_sdk.cluster import desired, reconciler\n\
             from configurator_sdk.kubernetes import CONFIG_MAP, SECRET\n\
             def config_map(name, **data): return dict(apiVersion='v1', kind='ConfigMap', metadata=dict(name=name), data=data)\n\
             @reconciler\n\
             def reconcile(namespace, cluster):\n    {body}\n"
        );
        Self::new(fields, json!({"python": code}))
    }

    fn new(fields: &str, module: Value) -> Result<Self> {
        let mut spec: Value = configurator_yaml::from_slice(format!("{{{fields}}}").as_bytes())?;
        spec["watch"] =
            json!({"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=shop"});
        spec["limits"] = json!({"deadline": "20s"});
        spec["module"] = module;
        let manifest = json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "a"}, "spec": spec});
        let folder = tempfile::tempdir()?;
        let shop = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
        fs::write(
            folder.path().join("configurator.yaml"),
            format!("{shop}\n---\n{manifest}"),
        )?;
        fs::create_dir(folder.path().join("scenarios"))?;
        Ok(Self(folder))
    }

    pub fn program(&self, command: &str) -> Program {
        Program::new(command).folder(self.0.path())
    }

    pub fn simulate(&self, scenario: &str) -> Result<Program> {
        fs::write(self.0.path().join("scenarios/a.yaml"), scenario)?;
        Ok(self.program("simulate").args(". --update"))
    }
}

/// Returns whether a program succeeds, and all that it prints.
fn printed(program: Program) -> Result<(bool, String)> {
    let output = program.output()?;
    Ok((
        output.status.success(),
        String::from_utf8([output.stdout, output.stderr].concat())?,
    ))
}

#[track_caller]
pub fn assert_prints(program: Program, succeeds: bool, parts: &[&str]) {
    let (has_succeeded, text) = printed(program).unwrap();
    assert!(
        has_succeeded == succeeds && parts.iter().all(|part| text.contains(part)),
        "{parts:?}: {text}"
    );
}

#[test]
fn a_read_is_followed_or_named() -> Result<()> {
    let body = "team = cluster.get(CONFIG_MAP, 'shop', 'team')\nreturn desired(a=config_map('a', **team['data']))";
    let team = |name: &str| {
        format!(
            "{{apiVersion: v1, kind: ConfigMap, metadata: {{namespace: shop, name: team}}, data: {{owner: {name}}}}}"
        )
    };
    let scenario = format!(
        "objects: [{}]\nsteps: [{{apply: {}}}]\nexpect: {{objects: [{}]}}",
        team("ann"),
        team("bo"),
        team("bo").replace("team", "a")
    );
    let (passes, text) = printed(Operator::python(MANAGES, body)?.simulate(&scenario)?)?;
    assert!(passes && !text.contains("warning"), "{text}");
    let stale = Operator::python(&format!("{MANAGES}, cache: {{dependencies: false}}"), body)?;
    assert_prints(
        stale.simulate(&scenario)?,
        false,
        &["a handler reads configmaps, and nothing runs it again"],
    );
    Ok(())
}

#[test]
fn a_handler_reads_its_members_after_a_reinstallation() -> Result<()> {
    let body = "old = cluster.member('a')\n\
        since = old['data']['since'] if old else namespace['metadata']['labels']['now']\n\
        from configurator_sdk import OnExisting, desired_entry\n\
        return Output().desired(desired_set(desired_entry('a', config_map('a', since=since), on_existing=OnExisting.ADOPT)))";
    let operator = Operator::python(MANAGES, body)?;
    let file = operator.0.path().join("configurator.yaml");
    let text = fs::read_to_string(&file)?;
    let manifest: Value = serde_json::from_str(text.lines().last().unwrap())?;
    // A scenario cannot delete its own Configurator, so that is one without objects.
    let mut idle = manifest.clone();
    idle["metadata"]["name"] = json!("idle");
    idle["spec"]["watch"]["fieldSelector"] = json!("metadata.name=none");
    fs::write(&file, idle.to_string())?;
    let shop = |now: &str| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"now": now}}});
    let deleted = json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "name": "a"});
    let member = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "a"}, "data": {"since": "first"}});
    let restored = vec![
        json!({"delete": {"apiVersion": "v1", "kind": "ConfigMap", "namespace": "shop", "name": "a"}}),
        json!({"apply": member}),
    ];
    for meanwhile in [Vec::new(), restored] {
        let before = vec![json!({"delete": deleted}), json!({"wait": "1m"})];
        let after = vec![
            json!({"apply": shop("second")}),
            json!({"apply": manifest}),
            json!({"wait": "1m"}),
        ];
        let steps = [before, meanwhile, after].concat();
        let scenario = json!({"objects": [shop("first"), manifest], "steps": steps, "expect": {"objects": [member]}});
        assert_prints(operator.simulate(&scenario.to_string())?, true, &[]);
    }
    Ok(())
}

#[test]
fn rules_hold_only_in_the_namespace_of_the_object() -> Result<()> {
    let reads = |more: &str| format!("{MANAGES}, reads: [{{apiVersion: v1, kind: Secret{more}}}]");
    let body = |namespace: &str| format!("cluster.get(SECRET, '{namespace}', 'a')\n{GREETS}");
    assert_prints(
        Operator::python(&reads(""), &body("shop"))?.simulate("{}")?,
        true,
        &[],
    );
    let outside = Operator::python(&reads(""), &body("default"))?;
    assert_prints(
        outside.simulate("{}")?.args("--full"),
        false,
        &["holds only in the namespace of the watched object"],
    );
    let listed = Operator::python(&reads(", namespaces: [default]"), &body("default"))?;
    assert_prints(listed.simulate("{}")?, true, &[]);
    let member =
        "return desired(a=dict(config_map('a'), metadata=dict(name='a', namespace='default')))";
    assert_prints(
        Operator::python(MANAGES, member)?.simulate("{}")?,
        false,
        &["lacks rules"],
    );

    let (_, roles) = printed(outside.program("rbac").args("-f configurator.yaml"))?;
    assert!(
        roles.contains("secrets") && !roles.contains("SameAsObject"),
        "{roles}"
    );
    let expanded = outside
        .program("validate")
        .args("--expand configurator.yaml")
        .succeeds()?;
    assert!(
        expanded.contains("SameAsObject") && !expanded.contains("manages"),
        "{expanded}"
    );
    fs::write(outside.0.path().join("long.yaml"), &expanded)?;
    assert_eq!(
        outside
            .program("validate")
            .args("--expand long.yaml")
            .succeeds()?,
        expanded
    );
    Ok(())
}

#[test]
fn a_part_without_an_effect_fails_only_the_short_form() -> Result<()> {
    let scenario = "
faults: [{request: configmap shop/a, kind: ApiServerUnavailable, times: 2}]
http: [{url: 'https://a.test'}]
reviews: [{kind: SubjectAccessReview, status: {alowed: true}}]
steps: [{status: {apiVersion: v1, kind: Namespace, metadata: {name: shop}, status: {phaze: Active}}}]
expect: {absent: [{apiVersion: v1, kind: ConfigMap, namespace: shopp, name: a}, {apiVersion: v1, kind: ConfigMap, namespace: shop, name: b}]}";
    let parts = [
        "faults[0]",
        r#""ConfigMap shop/a""#,
        "http[0]",
        "status.alowed",
        "status.phaze",
        "shopp never exists",
    ];
    let (passes, text) = printed(Operator::python(MANAGES, GREETS)?.simulate(scenario)?)?;
    assert!(
        !passes && parts.iter().all(|part| text.contains(part)) && !text.contains("lacks rules"),
        "{text}"
    );
    let long = "chain: {phases: [{name: reconcile}]}, sets: {}, capabilities: {kubernetes: [\
        {apiGroups: [''], resources: [configmaps], namespaces: [SameAsObject], verbs: [apply, delete, get, watch]}]}";
    let (passes, text) = printed(Operator::python(long, GREETS)?.simulate(scenario)?)?;
    assert!(
        passes && parts.iter().all(|part| text.contains(part)) && !text.contains("absent[1]"),
        "{text}"
    );
    Ok(())
}

#[test]
fn an_endless_fault_ends_and_allocated_addresses_are_no_finding() -> Result<()> {
    let service = "return desired(a=dict(apiVersion='v1', kind='Service', metadata=dict(name='a'), spec=dict(type='NodePort', ports=[dict(port=80)])))";
    let operator = Operator::python("manages: [{apiVersion: v1, kind: Service}]", service)?;
    assert_prints(
        operator
            .simulate("{}")?
            .args("--explore --calls 30 --seed 1"),
        true,
        &[],
    );
    let endless =
        operator.simulate("faults: [{request: Service shop/a, kind: ApiServerUnavailable}]")?;
    assert_prints(
        endless,
        false,
        &[r#"the request "Service shop/a" of shop"#, "`times`"],
    );
    Ok(())
}

#[test]
fn python_logs_renders_and_takes_seconds() -> Result<()> {
    let body = "print('printed', yaml.safe_load(jinja2.Template('a: {{ 1 + 1 }}').render()), end='')\n\
        logging.getLogger('own').info('logged %d', 1)\nlogging.error('alarm')\nreturn Output().again(3600)";
    let operator = Operator::python(MANAGES, body)?;
    let (succeeds, text) = printed(
        operator
            .program("run")
            .args("-f configurator.yaml --until-settled"),
    )?;
    assert!(succeeds, "{text}");
    for (level, part) in [
        ("INFO", "printed {'a': 2}"),
        ("INFO", "logged 1"),
        ("ERROR", "alarm"),
    ] {
        let is_line = |line: &&str| {
            [level, part, "object=", "shop"]
                .iter()
                .all(|part| line.contains(part))
        };
        assert_eq!(text.lines().filter(is_line).count(), 1, "{part}: {text}");
    }
    for (wrong, message) in [
        (
            "raise HandlerError('later', retry_after='30')",
            "a duration must be",
        ),
        (
            "return Output().event('Done', 1)",
            "message must be str, not int",
        ),
        ("desired_set(allow_empty='false')", "must be True or False"),
        ("cluster.get(CONFIG_MAP, 'shop', 7)", "must be str, not int"),
    ] {
        assert_prints(
            Operator::python(MANAGES, wrong)?.simulate("{}")?,
            false,
            &["TypeError", message, ".py:8"],
        );
    }
    Ok(())
}

#[test]
fn javascript_has_yaml_and_refuses_time_zones() -> Result<()> {
    let operator = |text: &str| {
        let code = format!(
            "import YAML from 'yaml'; import {{ desired, handlers, reconciler }} from 'configurator-sdk';\n\
             export default handlers({{ reconcile: reconciler(() => desired({{ a: {{ apiVersion: 'v1', kind: 'ConfigMap', metadata: {{ name: 'a' }}, data: {{ text: {text} }} }} }})) }});"
        );
        Operator::new(MANAGES, json!({"javascript": code}))
    };
    let expected = "expect: {objects: [{apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: a}, data: {text: \"a: 1\\n\"}}]}";
    assert_prints(
        operator("YAML.stringify(YAML.parse('{a: 1}'))")?.simulate(expected)?,
        true,
        &[],
    );
    let zoned = operator("new Date(0).toLocaleTimeString('en-GB', { timeZone: 'Asia/Tokyo' })")?;
    assert_prints(
        zoned.simulate("{}")?,
        false,
        &["RangeError: toLocaleTimeString takes no locale"],
    );
    Ok(())
}

#[test]
fn mistakes_in_the_file_say_what_to_do() -> Result<()> {
    let operator = Operator::new(
        MANAGES,
        json!({"python": "def reconcile(namespace, cluster): ..."}),
    )?;
    assert_prints(
        operator.program("validate").args("configurator.yaml"),
        false,
        &["put `@reconciler` above"],
    );
    let manifest = "
apiVersion: v1
kind: ConfigMap
metadata: {name: code-7g8k2m9c4t}
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: a}
spec:
  watch: {apiVersion: v1, kind: Secret}
  reads: []
  module: {source: {language: python, configMap: {name: code, key: a.py}}}
  modules:
    folded:
      python: >
        pass";
    fs::write(operator.0.path().join("other.yaml"), manifest)?;
    let (_, text) = printed(operator.program("validate").args("other.yaml"))?;
    assert!(
        text.contains("other.yaml:15: `>` joins") && text.contains("disableNameSuffixHash"),
        "{text}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_judges_what_the_embedded_api_cannot() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER).await?;
    let judged = |operator: &Operator, scenario: &str| {
        anyhow::Ok(
            operator
                .simulate(scenario)?
                .arg("--kubeconfig")
                .arg(&plane.info().kubernetes.kubeconfig),
        )
    };
    let operator = Operator::python(MANAGES, GREETS)?;
    assert_prints(
        judged(&operator, "{}")?,
        true,
        &["accepts 1 dry run", "the namespace default stood in"],
    );

    let hosts = json!({"type": "array", "items": {"type": "string"}, "x-kubernetes-validations": [{"rule": "self.all(h, h.matches('^[a-z]+$'))"}]});
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object", "properties": {"hosts": hosts}}}});
    let costly = json!({"objects": [{
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "sites.example.org"},
        "spec": {"group": "example.org", "scope": "Namespaced", "names": {"kind": "Site", "plural": "sites"}, "versions": [version]},
    }]});
    assert_prints(
        judged(&operator, &costly.to_string())?,
        false,
        &["refuses CustomResourceDefinition sites.example.org", "cost"],
    );

    let labels = json!({"pod-security.kubernetes.io/enforce": "restricted"});
    let shop = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": labels}});
    configurator_tests::world::apply(&plane.info().client().await?, &shop).await?;
    let job = "return desired(a=dict(apiVersion='batch/v1', kind='Job', metadata=dict(name='a'), spec=dict(template=dict(spec=dict(\
        restartPolicy='Never', containers=[dict(name='a', image='a')])))))";
    let operator = Operator::python("manages: [{apiVersion: batch/v1, kind: Job}]", job)?;
    assert_prints(
        operator
            .simulate("{}")?
            .env("KUBECONFIG", &plane.info().kubernetes.kubeconfig),
        true,
        &[],
    );
    assert_prints(
        judged(&operator, "{}")?,
        false,
        &["refuses the Pods of Job shop/a", "PodSecurity"],
    );
    Ok(())
}

#[test]
fn a_printed_secret_stays_hidden_in_every_form() -> Result<()> {
    let body = r#"import base64, json, pprint, sys
for raw in map(base64.b64decode, cluster.get(SECRET, 'shop', 'login')['data'].values()):
    text = raw.decode()
    print(text)
    print('before', text, 'after', file=sys.stderr)
    print({'a': text}, [raw], ascii(text), [json.dumps(text)], json.dumps(repr(text)))
    print('.' * 4088, text)
    if len(text) > 20:
        pprint.pprint(text, width=30)
        for number, line in enumerate(text.splitlines()):
            print(number, line, [line])
print('}')"#;
    let operator = Operator::python("reads: [{apiVersion: v1, kind: Secret}]", body)?;
    let values = json!({"key": "{\n  user=Zq7shop\r\n  Zq7\\\"é'Lq0\n}\n", "password": "Zq7\\\"é'", "token": "Zq7\nab\ncd"});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "shop", "name": "login"}, "stringData": values});
    let file = operator.0.path().join("configurator.yaml");
    fs::write(
        &file,
        fs::read_to_string(&file)?.replace("\n---\n", &format!("\n---\n{secret}\n---\n")),
    )?;
    let (succeeds, text) = printed(
        operator
            .program("run")
            .args("-f configurator.yaml --until-settled"),
    )?;
    let text = text.replace("....", "");
    assert!(
        succeeds && text.contains("before [redacted] after") && text.contains(": } "),
        "{text}"
    );
    assert!(!text.contains("Zq7"), "{text}");
    Ok(())
}

#[test]
fn a_scenario_warns_once_about_each_object_that_a_workload_lacks() -> Result<()> {
    let operator = Operator::python(MANAGES, GREETS)?;
    let sources = json!([{"configMapRef": {"name": "a"}}, {"secretRef": {"name": "login"}}]);
    let pod = json!({"containers": [{"name": "a", "image": "a", "envFrom": sources}]});
    let (metadata, labels) = (
        json!({"namespace": "shop", "name": "web"}),
        json!({"app": "web"}),
    );
    let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    let scenario = json!({"workloads": true, "objects": [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}},
        {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec},
    ]});
    let (passes, text) = printed(operator.simulate(&scenario.to_string())?)?;
    assert!(passes && text.matches("warning").count() == 2, "{text}");
    for kind in ["Deployment", "Pod"] {
        assert!(
            text.contains(&format!(
                "warning: the {kind} shop/web needs the Secret login"
            )),
            "{text}"
        );
    }
    Ok(())
}

const TOKENS: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: a}
spec:
  watch: {apiVersion: v1, kind: ServiceAccount, fieldSelector: metadata.name=web}
  manages: [{apiVersion: v1, kind: Secret, namespaces: [default]}]
  endpoints: [{name: tokens, url: "https://api.example.com/tokens"}]
  capabilities: {http: [{hosts: [api.example.com], methods: [POST]}]}
  module:
    python: |
      import secrets
      from configurator_sdk.cluster import desired, entry, http, kubernetes, reconciler

      @reconciler
      def reconcile(account, cluster):
          if stored := cluster.get(kubernetes.SECRET, "default", "token"):
              token = stored.decoded("token")
          else:
              token = cluster.send("create", http.post("endpoint://tokens", body=BODY)).response.json()["token"]
          secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token"}, "stringData": {"token": token}}
          return desired(token=entry(secret, on_existing="create-only"))
"#;

/// The server answers once with `first`, and then with `second`. The first write of the Secret fails.
const ONE_FAILED_WRITE: &str = r#"
configurator: ../configurator.yaml
objects: [{apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}]
http:
  - {url: "endpoint://tokens", status: 201, body: '{"token": "first"}', times: 1}
  SECOND
faults: [{request: Secret default/token, kind: ApiServerUnavailable, times: 1}]
steps: [{wait: 2m}]
expect:
  events: [EVENTS]
  objects: [{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: token}, data: {token: TOKEN}}]
"#;

/// A server records no manager for an object that was created with only a name, so the host's finalizer looks like another client's change.
#[test]
fn the_finalizer_of_an_object_with_only_a_name_keeps_the_answer_to_an_equal_request() -> Result<()>
{
    let second = r#"- {url: "endpoint://tokens", status: 201, body: '{"token": "second"}'}"#;
    for (body, second, token, events) in [
        ("'web'", "", "Zmlyc3Q=", ""),
        ("secrets.token_hex()", second, "c2Vjb25k", "OutcomeUnknown"),
    ] {
        let operator = Operator::python(MANAGES, GREETS)?;
        fs::write(
            operator.0.path().join("configurator.yaml"),
            TOKENS.replace("BODY", body),
        )?;
        let scenario = ONE_FAILED_WRITE
            .replace("SECOND", second)
            .replace("TOKEN", token)
            .replace("EVENTS", events);
        assert_prints(operator.simulate(&scenario)?, true, &["1 passed"]);
    }
    Ok(())
}

#[test]
fn a_failed_entry_names_its_option_as_the_language_does() -> Result<()> {
    let scenario =
        "objects: [{apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: a}}]";
    let (_, text) = printed(Operator::python(MANAGES, GREETS)?.simulate(scenario)?)?;
    assert!(text.contains("set `on_existing` to"), "{text}");
    assert!(!text.contains("on-existing"), "{text}");
    Ok(())
}
