//! The commands that run a new operator, and its README.

use super::Operator;
use super::source::Origin;

pub(super) const OFFLINE: &str = "configurator simulate .
configurator dev --workloads -f crd.yaml -f stand-ins.yaml -f sample.yaml";

impl Operator<'_> {
    /// Returns the commands that bring the chart to a host, and install the sample.
    pub(super) fn cluster_steps(&self) -> String {
        let source = match &self.chart.origin {
            Origin::Folder | Origin::Archive => String::new(),
            Origin::Registry(reference) => format!(" --oci '{reference}'"),
        };
        format!(
            "mkdir -p deploy && configurator pack -f configurator.yaml{source} > deploy/configurator.yaml
configurator rbac --separate -f crd.yaml -f deploy | kubectl apply --server-side -f - -f crd.yaml
kubectl wait --for=condition=Established -f crd.yaml
kubectl apply --server-side --force-conflicts -f deploy
kubectl apply --server-side -f sample.yaml"
        )
    }

    pub(super) fn readme(&self) -> String {
        let Self {
            name,
            group,
            kind,
            plural,
            ..
        } = self;
        format!(
            r#"# {name}

Each {kind} is a release of the Helm chart in `{file}`, and its `spec` has the values. Many charts render templates and objects from their
values. Assume that whoever writes a spec can use every rule in `configurator.yaml`, and read the lines there that say CAUTION.

## Run it without a cluster

```sh
{OFFLINE}
```

## Run it in a cluster

These commands expect a host in the namespace `configurator`.

```sh
{cluster}
kubectl get -f sample.yaml
```

`pack` puts the chart into a ConfigMap, which holds 1 MiB. Upload a larger chart with `configurator push {file} REFERENCE`, and add
`--oci REFERENCE` to `pack`. A private registry also needs `pullSecret: {{namespace: configurator, name: SECRET}}` next to `reference`.

## Update the chart

A new version may need other rules and another CRD. Generate them again, with `--values` for the features that your releases use:

```sh
configurator new --from-chart NEW_CHART --group {group} --kind {kind} --plural {plural} {name} --folder ../{name}-next
diff -u configurator.yaml ../{name}-next/configurator.yaml
```

Take the new chart, `crd.yaml`, `stand-ins.yaml` and this file, and add the new rules. Keep an old rule until no release has such objects.
Then run `configurator simulate . --update`, and repeat the commands for the cluster. Their digest replaces that of a `configurator rollback`.
"#,
            file = self.chart.file(),
            cluster = self.cluster_steps(),
        )
    }
}
