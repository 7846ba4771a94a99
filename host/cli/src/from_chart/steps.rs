//! The commands that run a new operator, and its README.

use configurator_guest::digest::Digest;

use super::Operator;
use super::source::Origin;

pub(super) const OFFLINE: &str = "configurator simulate .
configurator dev --workloads -f crd.yaml -f stand-ins.yaml -f sample.yaml";

impl Operator<'_> {
    /// Returns the commands that bring the chart to a host, and install the sample.
    pub(super) fn cluster_steps(&self) -> String {
        let name = self.name;
        let upload = format!(
            "# A ConfigMap holds 1 MiB. README.md shows how to use a registry for a larger chart.
kubectl create configmap {name}-chart -n configurator --from-file=chart.tgz --dry-run=client -o yaml | kubectl apply --server-side -f -\n"
        );
        let config_map = format!(
            "configMap: {{namespace: configurator, name: {name}-chart, key: chart.tgz}}, digest: sha256:$(sha256sum chart.tgz | cut -c1-64)"
        );
        let (upload, module) = match &self.chart.origin {
            Origin::Folder => (
                format!("COPYFILE_DISABLE=1 tar -czf chart.tgz chart\n{upload}"),
                config_map,
            ),
            Origin::Archive => (upload, config_map),
            Origin::Registry(reference) => (
                String::new(),
                format!(
                    "oci: {{reference: '{reference}'}}, digest: {}",
                    Digest::of(&self.chart.bytes)
                ),
            ),
        };
        format!(
            r#"{upload}module="{module}"
mkdir -p deploy && sed "s|{{file: {file}}}|{{$module}}|" configurator.yaml > deploy/configurator.yaml
configurator rbac --separate -f crd.yaml -f deploy | kubectl apply --server-side -f - -f crd.yaml
kubectl wait --for=condition=Established -f crd.yaml
kubectl apply --server-side --force-conflicts -f deploy
kubectl apply --server-side -f sample.yaml"#,
            file = self.chart.file(),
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

For a chart in a registry, skip the ConfigMap and set `module="oci: {{reference: REGISTRY/CHART:VERSION}}"`. A private registry also needs
`pullSecret: {{namespace: configurator, name: SECRET}}` next to `reference`.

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
